#include "store/versions/timeline.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "store/versions/history.h"
#include "types/versions/version_info.h"
#include "util/array.h"
#include "util/order.h"

#define SECOND_MS 1000
#define SET_BACK_MS 60000 /* Smaller steps of the clock are ignored. */

void timeline_deinit(struct timeline *timeline)
{
	free(timeline->spans);
	*timeline = (struct timeline){ .n = 0 };
}

/* ---- the rules ---- */

static int64_t round_down(int64_t time_ms, int64_t unit_ms)
{
	const int64_t rest = time_ms % unit_ms;

	return time_ms - (rest < 0 ? rest + unit_ms : rest);
}

static int64_t round_up(int64_t time_ms, int64_t unit_ms)
{
	return round_down(time_ms + unit_ms - 1, unit_ms);
}

/* Returns the first later span that has outlasted the closed span @i, or NULL. Concurrent versions
 * that a merge replaces together do not follow each other. */
static const struct span *find_follower(const struct timeline *timeline, size_t i)
{
	const int64_t closed_ms = timeline->spans[i].record.closed_ms;

	for (size_t k = i + 1; k < timeline->n; k++) {
		const struct version_record *later = &timeline->spans[k].record;

		if (later->opened_ms >= closed_ms || later->closed_ms - SECOND_MS > closed_ms)
			return &timeline->spans[k];
	}
	return NULL;
}

static bool covers_multiple_of(const struct span *span, int64_t unit_ms)
{
	return round_up(span->record.opened_ms, unit_ms) < span->until_ms;
}

static int64_t proven_length_ms(const struct span *span)
{
	return span->proven_until_ms - span->proven.opened_ms;
}

/* Returns whether the clock was set back between the openings of @span and of its @follower, or
 * before @span has ended. */
static bool was_set_back(const struct span *span, const struct span *follower)
{
	const int64_t opened_ms = span->record.opened_ms - SET_BACK_MS;

	return follower->record.opened_ms < opened_ms ||
	       span->until_ms < opened_ms + proven_length_ms(span);
}

void timeline_judge(struct timeline *timeline)
{
	int64_t last_day_ms = INT64_MIN; /* the start of the last day that a span has reached */

	for (size_t i = 0; i < timeline->n; i++) {
		struct span *span = &timeline->spans[i];
		const struct span *follower =
		    span->record.state == RECORD_OPEN ? NULL : find_follower(timeline, i);
		int64_t day_ms;

		span->is_replaced = follower && record_has_successor(&span->record);
		span->until_ms = span->record.closed_ms;
		if (span->is_replaced && follower->record.opened_ms > span->until_ms)
			span->until_ms = follower->record.opened_ms;
		span->proven_until_ms = span->proven.closed_ms;
		if (span->is_replaced && follower->proven.opened_ms > span->proven_until_ms)
			span->proven_until_ms = follower->proven.opened_ms;
		day_ms = round_down(follower ? span->until_ms - 1 : span->record.opened_ms,
				    TIMELINE_DAY_MS);
		if (!follower || day_ms > last_day_ms ||
		    covers_multiple_of(span, TIMELINE_DAY_MS) ||
		    proven_length_ms(span) > TIMELINE_DAY_MS)
			span->tier = TIER_DAILY;
		else if (!span->is_replaced || covers_multiple_of(span, TIMELINE_HOUR_MS) ||
			 was_set_back(span, follower))
			span->tier = TIER_HOURLY;
		else
			span->tier = TIER_BRIEF;
		last_day_ms = day_ms;
	}
}

bool span_is_over(const struct span *span, int32_t versions_days, int64_t now_ms, int64_t proven_ms)
{
	const int64_t period_ms =
	    span->tier == TIER_BRIEF ? TIMELINE_HOUR_MS : versions_days * TIMELINE_DAY_MS;

	return span->record.state != RECORD_OPEN && span->until_ms + period_ms <= now_ms &&
	       span->proven_until_ms + period_ms <= proven_ms;
}

int64_t span_first_time(const struct span *span, int64_t now_ms)
{
	const int64_t opened_ms = span->record.opened_ms;

	if (opened_ms <= now_ms - TIMELINE_HOUR_MS && covers_multiple_of(span, TIMELINE_HOUR_MS))
		return round_up(opened_ms, TIMELINE_HOUR_MS);
	return covers_multiple_of(span, SECOND_MS) ? round_up(opened_ms, SECOND_MS) : opened_ms;
}

int64_t span_last_time(const struct span *span)
{
	return covers_multiple_of(span, SECOND_MS) ? round_down(span->until_ms - 1, SECOND_MS)
						   : span->until_ms - 1;
}

bool span_is_lost(const struct store_txn *txn, const struct span *span)
{
	struct pin_row row;
	struct cid cid;
	struct pin pin;
	bool is_lost;

	record_cid(&span->record, &cid);
	if (pinset_find(txn, &cid, &row) < 0)
		return true;
	pin_init(&pin);
	is_lost = pinset_decode(&row, &pin, NULL) == 0 && pin.name.n == 0;
	pin_deinit(&pin);
	return is_lost;
}

/* ---- reading records ---- */

static int add_span(struct timeline *timeline, const struct version_record *record)
{
	if (array_room(timeline->spans, timeline->n) < 0)
		return -ENOMEM;
	timeline->spans[timeline->n++] = (struct span){ .record = *record };
	return 0;
}

/* Reads the records that follow the key @after and have one name, which is @folder unless that is
 * NULL. */
static int read_records(const struct store_txn *txn, const char *folder, struct record_key after,
			struct timeline *ret)
{
	struct version_record record = { .key = after };
	int r = 0;

	timeline_deinit(ret);
	while (r == 0 && (r = records_next(txn, folder, &record.key, &record)) == 0 &&
	       (ret->n == 0 || record_keys_share_name(&record.key, &ret->spans[0].record.key))) {
		r = add_span(ret, &record);
		if (r == 0)
			r = record_times_get(txn, &record, &ret->spans[ret->n - 1].proven);
	}
	timeline_judge(ret);
	return r == -ENOENT ? 0 : r;
}

int timeline_read_records(const struct store_txn *txn, const char *folder, struct timeline *ret)
{
	return read_records(txn, folder, (struct record_key){ { 0 } }, ret);
}

int timeline_read_next(const struct store_txn *txn, struct timeline *timeline)
{
	struct record_key after = { { 0 } };
	int r;

	if (timeline->n > 0)
		after = timeline->spans[timeline->n - 1].record.key;
	r = read_records(txn, NULL, after, timeline);
	return r == 0 && timeline->n == 0 ? -ENOENT : r;
}

/* ---- reading the pinset ---- */

/* Adds a span if @row is a version of files/. @pin is scratch space. */
static int add_version(struct timeline *timeline, const struct pin_row *row, struct pin *pin)
{
	struct version_record record = { .closed_ms = INT64_MAX,
					 .cid = row->cid,
					 .cid_len = row->cid_len,
					 .value = row->value,
					 .value_len = row->value_len };
	struct version_info info;
	int r;

	if (!version_info_may_be_in(row->value, row->value_len))
		return 0;
	pin_reset(pin);
	r = pinset_decode(row, pin, NULL);
	if (r < 0)
		return r;
	version_info_read(pin, &info);
	if (!version_is_of_files(&info))
		return 0;
	record.opened_ms = info.stored * SECOND_MS;
	record.size = info.size;
	if (version_is_earlier(&info)) {
		record.state = info.end == VERSION_REPLACED ? RECORD_REPLACED : RECORD_RETIRED;
		record.closed_ms =
		    (info.replaced > info.stored ? info.replaced : info.stored + 1) * SECOND_MS;
	}
	return add_span(timeline, &record);
}

static int compare_spans(const void *a, const void *b)
{
	const struct version_record *x = &((const struct span *)a)->record,
				    *y = &((const struct span *)b)->record;

	return x->opened_ms != y->opened_ms ? int64_compare(&x->opened_ms, &y->opened_ms)
					    : bytes_compare(y->cid, y->cid_len, x->cid, x->cid_len);
}

int timeline_read_pinset(const struct store_txn *txn, const char *folder, struct timeline *ret)
{
	uint64_t name, serial = 0;
	struct pin_row row;
	struct pin pin;
	int r = names_find(txn, folder, strlen(folder), &name);

	timeline_deinit(ret);
	pin_init(&pin);
	while (r == 0 && ret->n < HISTORY_PINS_MAX &&
	       (r = names_next_pin(txn, name, serial, &serial)) == 0)
		if (pinset_row(txn, serial, &row) == 0)
			r = add_version(ret, &row, &pin);
	pin_deinit(&pin);
	if (ret->n > 1)
		qsort(ret->spans, ret->n, sizeof(*ret->spans), compare_spans);
	timeline_judge(ret);
	return r == -ENOENT ? 0 : r;
}
