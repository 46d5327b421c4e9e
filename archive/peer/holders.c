#include "archive/peer/holders.h"

#include <stdio.h>

#include "util/clock.h"
#include "util/timer.h"

/* The pause before the first retry. It doubles, so that the retries of a supplied pin outlast the
 * time for which a silent member is not asked (FANOUT_UNRESPONSIVE_MS). */
#define RETRY_MS timer_ms("archive_retry", 2500)
#define PAUSE_MIN_MS 50
#define PAUSE_MAX_MS 2000
/* A pause is so many times as long as its question, which burdens the holders. */
#define PAUSE_SHARE 8

struct awaited {
	size_t text_at;
	uint64_t bytes; /* archive_report.bytes at the last question */
	int64_t tried_ms, needed_until;
	uint32_t name_len;
	uint16_t cid_len;
	uint8_t hope, n_retries;
};

enum verdict {
	VERDICT_WAIT,
	VERDICT_RETRY,
	VERDICT_DONE,
	VERDICT_MISSING,
};

void holders_init(struct holders *holders, const struct archive_peer *peer)
{
	holders->peer = peer;
	holders->awaited.folder = holders->texts.folder = peer->job->spool_folder.s;
}

void holders_deinit(struct holders *holders)
{
	spool_deinit(&holders->awaited);
	spool_deinit(&holders->texts);
}

int holders_add(struct holders *holders, const struct pin *pin, enum holders_hope hope,
		int64_t needed_until, struct err *e)
{
	const struct awaited awaited = { .text_at = holders->texts.len,
					 .tried_ms = clock_mono_ms(),
					 .needed_until = needed_until,
					 .name_len = (uint32_t)pin->name.n,
					 .cid_len = pin->cid.len,
					 .hope = (uint8_t)hope };
	int r = spool_reserve(&holders->texts, pin->cid.len + pin->name.n);

	if (r == 0)
		r = spool_append(&holders->awaited, &awaited, sizeof(awaited));
	if (r < 0)
		return archive_job_spool_failure(holders->peer->job, r, e);
	spool_append(&holders->texts, pin->cid.bytes, pin->cid.len);
	spool_append(&holders->texts, pin->name.n > 0 ? pin->name.p : "", pin->name.n);
	holders->n_awaited++;
	holders->progress_ms = awaited.tried_ms;
	return 0;
}

static struct awaited *awaited_at(const struct holders *holders, size_t index)
{
	return (struct awaited *)(void *)holders->awaited.data + index;
}

static void copy_cid(const struct holders *holders, const struct awaited *awaited, struct cid *ret)
{
	ret->len = awaited->cid_len;
	memcpy(ret->bytes, holders->texts.data + awaited->text_at, ret->len);
}

static void note_progress(struct holders *holders, struct awaited *awaited,
			  const struct archive_report *report)
{
	if (report->copy == ARCHIVE_COPY_WHOLE || report->bytes > awaited->bytes ||
	    (report->is_damaged && !report->is_coming) ||
	    (report->is_busy && awaited->hope == HOPE_SUPPLIED)) {
		holders->progress_ms = clock_mono_ms();
		archive_job_touch(holders->peer->job);
	}
	awaited->bytes = report->bytes;
}

static enum verdict judge(const struct holders *holders, const struct awaited *awaited,
			  const struct archive_report *report)
{
	static const uint8_t retries_max[] = {
		[HOPE_SUPPLIED] = 3, [HOPE_REPAIRED] = 1, [HOPE_PARTIAL] = 1, [HOPE_FAINT] = 0
	};
	const int64_t now_ms = clock_mono_ms();
	const int64_t patience_ms = awaited->hope == HOPE_FAINT ? 2 * RETRY_MS : HOLDERS_STALL_MS;

	if (report->copy == ARCHIVE_COPY_WHOLE)
		return VERDICT_DONE;
	if (report->copy == ARCHIVE_COPY_UNPINNED && clock_now_s() >= awaited->needed_until)
		return VERDICT_DONE;
	if (report->is_coming)
		return now_ms < holders->progress_ms + patience_ms ? VERDICT_WAIT : VERDICT_MISSING;
	if (awaited->hope == HOPE_PARTIAL && report->is_damaged)
		return VERDICT_MISSING;
	if (now_ms < awaited->tried_ms + (RETRY_MS << awaited->n_retries))
		return VERDICT_WAIT;
	return awaited->n_retries < retries_max[awaited->hope] ? VERDICT_RETRY : VERDICT_MISSING;
}

static const char *explain(const struct archive_report *report)
{
	if (report->copy == ARCHIVE_COPY_UNPINNED)
		return "the pin was removed meanwhile";
	if (report->reason[0])
		return report->reason;
	return report->is_coming ? "its holders make no progress"
				 : "none of its holders is up and confirms a copy";
}

static void give_up(struct holders *holders, const struct awaited *awaited,
		    const struct archive_report *report)
{
	const char *text = (const char *)holders->texts.data + awaited->text_at;
	struct cid cid;

	copy_cid(holders, awaited, &cid);
	archive_job_add_missing(holders->peer->job, &cid,
				&(struct pin_text){ text + cid.len, awaited->name_len });
	if (awaited->hope == HOPE_SUPPLIED && holders->n_failed++ == 0)
		snprintf(holders->reason, sizeof(holders->reason), "%s", explain(report));
}

/* Asks about the next pins in turn. Returns 1 if most of them have ended, 0 if not, or -errno. */
static int ask_next(struct holders *holders, struct err *e)
{
	const size_t first = holders->next < holders->n_awaited ? holders->next : 0;
	const size_t n = holders->n_awaited - first < ARCHIVE_ASK_MAX ? holders->n_awaited - first
								      : ARCHIVE_ASK_MAX;
	size_t n_retries = 0, n_ended = 0;
	int r;

	for (size_t i = 0; i < n; i++)
		copy_cid(holders, awaited_at(holders, first + i), &holders->cids[i]);
	r = archive_ask_reports(holders->peer, holders->cids, n, holders->reports, e);
	if (r < 0)
		return r;
	for (size_t i = 0; i < n; i++)
		note_progress(holders, awaited_at(holders, first + i), &holders->reports[i]);
	for (size_t i = n; i-- > 0;) {
		struct awaited *awaited = awaited_at(holders, first + i);
		const enum verdict verdict = judge(holders, awaited, &holders->reports[i]);

		if (verdict == VERDICT_RETRY) {
			copy_cid(holders, awaited, &holders->cids[n_retries++]);
			awaited->n_retries++;
			awaited->tried_ms = clock_mono_ms();
		} else if (verdict != VERDICT_WAIT) {
			if (verdict == VERDICT_MISSING)
				give_up(holders, awaited, &holders->reports[i]);
			*awaited = *awaited_at(holders, --holders->n_awaited);
			n_ended++;
		}
	}
	holders->awaited.len = holders->n_awaited * sizeof(struct awaited);
	holders->next = first + n;
	archive_job_count(holders->peer->job, ARCHIVE_PINS_DONE, n_ended);
	r = archive_ask_retries(holders->peer, holders->cids, n_retries, e);
	return r < 0 ? r : 2 * n_ended > n;
}

int holders_await(struct holders *holders, size_t n_left, struct err *e)
{
	for (;;) {
		const int64_t began_ms = clock_mono_ms();
		int64_t pause_ms;
		int r = ask_next(holders, e);

		if (r < 0 || holders->n_awaited <= n_left)
			return r < 0 ? r : 0;
		pause_ms = r == 1 ? 0 : PAUSE_MIN_MS + PAUSE_SHARE * (clock_mono_ms() - began_ms);
		r = archive_pause(holders->peer, pause_ms < PAUSE_MAX_MS ? pause_ms : PAUSE_MAX_MS,
				  e);
		if (r < 0)
			return r;
	}
}
