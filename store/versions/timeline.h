/*
 * A timeline says which state one name of files/ had at which time. It is made either of this
 * peer's records (records.h), or of the versions in the pinset. Each state is a *span*.
 *
 * The rules for records are:
 *   1. A span lasts from the opening of its record to the closing. If the version was replaced or
 *      edited, it lasts until the next state is complete here. So the span before a record that has
 *      ended takes over its time, and its removal.
 *   2. The first state of each day (in UTC), and the last state of the name, are TIER_DAILY.
 *   3. Any other state at a full hour, and the state before a removal, are TIER_HOURLY.
 *   4. All other states are TIER_BRIEF.
 *   5. A brief record ends an hour after its span, and any other one fuse.versions_days after it. A
 *      full disk ends brief records early, and then hourly ones, but never daily ones. A replaced
 *      version that Kubo keeps for lack of a complete successor keeps its record too.
 *   6. These periods must have passed both by date and in proven time (running_time.h). A state
 *      during which the clock was set back may have seen a full hour, and so is not brief.
 *
 * A timeline points into the transaction that has read it. Any thread may call these functions.
 * Source: docs/dev/decisions/0029.
 */
#pragma once

#include "store/versions/record_times.h"

#define TIMELINE_HOUR_MS ((int64_t)3600 * 1000)
#define TIMELINE_DAY_MS (24 * TIMELINE_HOUR_MS)

/* How much is promised for a state, in ascending order. */
enum span_tier {
	TIER_UNKNOWN,
	TIER_BRIEF,
	TIER_HOURLY,
	TIER_DAILY,
};

/* One state of a name. */
struct span {
	/* The record. For a version in the pinset, the key is zeroed, and the times are those in
	 * its metadata. The span begins at @record.opened_ms. */
	struct version_record record;
	int64_t until_ms; /* the first time after the span, or INT64_MAX */
	bool is_replaced; /* A later state has taken the place of this one. */
	enum span_tier tier;
	/* The times of the record, and the end of a closed span, in proven time. They are 0 for a
	 * version in the pinset. */
	struct record_times proven;
	int64_t proven_until_ms;
};

/* The spans of one name, the oldest first. A zeroed struct is an empty timeline. */
struct timeline {
	struct span *spans;
	size_t n;
};

/* Frees the spans, and leaves an empty timeline. */
void timeline_deinit(struct timeline *timeline);

/* Replaces @ret by the timeline of the records of @folder, a name as name_folder escapes it.
 * Returns 0, even if there are none, or -errno. */
int timeline_read_records(const struct store_txn *txn, const char *folder, struct timeline *ret);

/* Replaces @timeline by that of the next name that has records. An empty timeline is before the
 * first name. Returns 0, or -ENOENT at the end. */
int timeline_read_next(const struct store_txn *txn, struct timeline *timeline);

/* Replaces @ret by the timeline of the present and earlier versions of @folder in the pinset.
 * Returns 0, even if there are none, or -errno. */
int timeline_read_pinset(const struct store_txn *txn, const char *folder, struct timeline *ret);

/* Completes spans of which only the fields @record and @proven are set. */
void timeline_judge(struct timeline *timeline);

/* Returns whether the name had the state @span at the Unix time @time_ms. */
static inline bool span_covers(const struct span *span, int64_t time_ms)
{
	return span->record.opened_ms <= time_ms && time_ms < span->until_ms;
}

/* Returns whether the period of @span has passed (rules 5 and 6) at the Unix time @now_ms and the
 * proven time @proven_ms. */
bool span_is_over(const struct span *span, int32_t versions_days, int64_t now_ms,
		  int64_t proven_ms);

/* Returns a round time soon after the start of @span: a full hour if the span began more than an
 * hour before @now_ms, and otherwise a full second. The result is finer if the span is too short.
 */
int64_t span_first_time(const struct span *span, int64_t now_ms);

/* Returns the last full second of a closed @span, or its last millisecond if it has none. */
int64_t span_last_time(const struct span *span);

/* Returns whether the pinset has no named pin with the CID of @span, so that files/ would not show
 * its content without the record. */
bool span_is_lost(const struct store_txn *txn, const struct span *span);
