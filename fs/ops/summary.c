/* status/summary: the number of pins in each status, and the rates of change. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/journal/journal.h"
#include "cluster/members/members_json.h"
#include "cluster/members/space.h"
#include "cluster/replicas/no_copies_self.h"
#include "cluster/shown.h"
#include "folders/copies/folder_copies.h"
#include "fs/internal.h"
#include "fs/ops/views.h"
#include "store/versions/notes.h"
#include "store/versions/records.h"
#include "tracker/tracker.h"
#include "util/clock.h"
#include "util/rfc3339.h"

/* ---- rates of the last minute, from the end of the event log ---- */

#define RATE_BYTES (1u << 20) /* bytes of the log that are read at most */
#define RATE_WINDOW_S 60
#define KEPT_MAX 100000 /* pins that are counted at most */

struct rates {
	uint64_t pins, unpins, pinned, errors;
	int64_t first_s; /* time of the first line that was read */
};

/* Whether the line contains @member, for values that the log writes without escapes. */
static bool member_is(const char *line, size_t n, const char *member)
{
	return memmem(line, n, member, strlen(member));
}

static void count_line(const char *line, size_t n, int64_t since_s, struct rates *ret)
{
	static const char lead[] = "{\"time\":\"";
	size_t skip = strlen(lead);
	const char *end;
	int64_t at;

	if (n < skip || memcmp(line, lead, skip) != 0)
		return;
	end = memchr(line + skip, '"', n - skip);
	if (!end || rfc3339_parse(line + skip, (size_t)(end - line) - skip, &at) < 0)
		return;
	if (ret->first_s == 0)
		ret->first_s = at;
	if (at < since_s)
		return;
	n -= (size_t)(end - line);
	if (member_is(end, n, "\"event\":\"pin\""))
		ret->pins++;
	else if (member_is(end, n, "\"event\":\"unpin\""))
		ret->unpins++;
	else if (member_is(end, n, "\"status\":\"pinned\""))
		ret->pinned++;
	else if (member_is(end, n, "\"status\":\"pin_error\""))
		ret->errors++;
}

/* @whole: @text begins at the start of a line. */
static void count_lines(const char *text, size_t n, bool whole, int64_t since_s, struct rates *ret)
{
	while (n > 0) {
		const char *end = memchr(text, '\n', n);

		if (!end)
			return;
		if (whole)
			count_line(text, (size_t)(end - text), since_s, ret);
		whole = true;
		n -= (size_t)(end + 1 - text);
		text = end + 1;
	}
}

static int64_t per_minute(uint64_t n, int64_t window_s)
{
	return (int64_t)n * 60 / window_s;
}

static json_t *rates_object(struct fs *fs)
{
	struct journal *log = cluster_events_log(fs->cluster);
	int64_t now = clock_now_s(), window = RATE_WINDOW_S, mtime_ns;
	struct rates rates = { 0 };
	uint64_t start, end, from;
	char *text;
	ssize_t n;

	journal_range(log, &start, &end, &mtime_ns);
	from = end - start > RATE_BYTES ? end - RATE_BYTES : start;
	text = malloc(RATE_BYTES);
	if (!text)
		return NULL;
	n = journal_read(log, start, from - start, text, (size_t)(end - from));
	if (n > 0)
		count_lines(text, (size_t)n, from == start, now - window, &rates);
	free(text);
	if (from > start && now - rates.first_s < window)
		window = now - rates.first_s +
			 1; /* the log is busy, and less than a minute of it was read */
	return json_pack("{s:I,s:I,s:I,s:I,s:I}", "window_s", (json_int_t)window, "pins_per_minute",
			 (json_int_t)per_minute(rates.pins, window), "unpins_per_minute",
			 (json_int_t)per_minute(rates.unpins, window), "pinned_per_minute",
			 (json_int_t)per_minute(rates.pinned, window), "pin_errors_per_minute",
			 (json_int_t)per_minute(rates.errors, window));
}

/* ---- free space ---- */

static json_t *time_or_null(int64_t unix_s)
{
	char text[RFC3339_LEN];

	return unix_s > 0 && rfc3339_format(unix_s, text) == 0 ? json_stringn(text, RFC3339_LEN)
							       : json_null();
}

static json_t *space_object(struct fs *fs)
{
	struct cluster_space space;

	cluster_space(fs->cluster, &space);
	return json_pack("{s:I,s:o,s:o,s:o,s:o}", "free", (json_int_t)space.free, "growth_per_day",
			 space.since_s > 0 ? json_integer(space.growth) : json_null(), "full_at",
			 time_or_null(space.full_s), "first_full",
			 space.first.len > 0 ? json_string(peerid_text(&space.first).s)
					     : json_null(),
			 "first_full_at", time_or_null(space.first_full_s));
}

/* ---- the file ---- */

/* Whether this peer is out of service, and has nothing that the other peers still need from it.
 * @kept is the number of copies that it keeps for them. */
static bool has_handed_over(struct fs *fs, const struct store_txn *txn, json_int_t kept)
{
	const struct store_info *info = store_info(txn);
	const uint64_t of_others = info->by_status[STATUS_REMOTE] + info->by_status[STATUS_SHARDED];
	struct buf waiting = BUF_INIT(0);
	bool has_no_changes;

	if (!no_copies_is_out_of_service(fs->cluster) || kept > 0 || of_others < info->pins ||
	    (info->pins > 0 && status_history_is_lost(txn)))
		return false;
	has_no_changes = files_status(fs, &waiting) == 0 && waiting.len == 0;
	buf_deinit(&waiting);
	return has_no_changes;
}

static int render_summary(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	const struct store_info *info = call_info(call);
	const int32_t copies = folder_copies_default(call->fs->folders);
	char self[PEERID_TEXT_MAX];
	uint64_t unpins = 0, serial = 0;
	struct note_place place = { 0 };
	struct note note;
	json_int_t kept = 0;
	int r = info ? unpin_count(call->txn, &unpins) : -EMFILE;

	if (r < 0)
		return r;
	while (kept < KEPT_MAX && tracker_next_handover(call->txn, serial, &serial) == 0)
		kept++;
	while (kept < KEPT_MAX &&
	       notes_next(call->txn, NOTE_LAST_VERSION, NULL, &place, &note) == 0)
		kept++;
	peerid_format(&cluster_options(call->fs->cluster)->self, self);
	return text_json_new(
	    out,
	    json_pack("{s:s,s:o,s:I,s:o,s:I,s:I,s:I,s:o,s:o,s:o,s:b}", "peer", self, "peername",
		      shown_text(view_peername(call->fs)), "pins", (json_int_t)info->pins, "status",
		      cluster_status_counts(call->fs->cluster, call->txn), "unpins",
		      (json_int_t)unpins, "kept", kept, "recorded",
		      (json_int_t)records_count_postponed(call->txn, KEPT_MAX), "rates",
		      rates_object(call->fs), "space", space_object(call->fs), "default_copies",
		      copies != 0 ? json_integer(copies) : json_null(), "handed_over",
		      has_handed_over(call->fs, call->txn, kept)));
}
TEXT_OPS(summary);
