#include "folders/versions/retention.h"

#include <assert.h>
#include <stdlib.h>

#include "util/rfc3339.h"

/* A folder shrinks if it loses more than 1/SHRINK_PART of its size. */
#define SHRINK_PART 10
/* If no member confirms the clock for this long, as after the others have left for good, this peer
 * sets a pending expiry by its own clock. The short wait is for a retention period of an hour. */
#define UNCONFIRMED_SHORT_S RETENTION_DAY_S
#define UNCONFIRMED_LONG_S (30 * RETENTION_DAY_S)
/* A needed version is extended when it has less than this time left. The margin covers a short
 * downtime of this peer, and differences between the members' clocks. */
#define NEEDED_MARGIN_S (RETENTION_HOUR_S / 2)

/* ---- a new version ---- */

/* Returns the ID of the clock for version_info.clock. The ID differs while the clock is
 * unconfirmed. So a member that is cut off never treats a version from before the partition as
 * short-lived: for the other members, that version is still the present one. */
static uint64_t clock_id(const struct retention_clock *clock)
{
	assert(clock->run > 0);
	return 2 * clock->run + clock->confirmed;
}

/* Returns whether a version of files/ began in the current hour of the same clock. Times of
 * different clocks prove nothing, even if both were confirmed: between two members, the clock that
 * is ahead counts as right. */
static bool is_within_hour(const struct version_info *info, const struct retention_clock *clock)
{
	return info->clock == clock_id(clock) && info->since > 0 &&
	       info->since / RETENTION_HOUR_S == clock->now / RETENTION_HOUR_S;
}

/* Returns whether @edit makes the folder shrink. An unknown size counts as shrinking. */
static bool shrinks(const struct version_info *info, const struct retention_edit *edit)
{
	return info->size == 0 ||
	       (edit->size < info->size && info->size - edit->size > info->size / SHRINK_PART);
}

/* Returns for how many seconds a superseded version stays, or 0 if it gets no expiry. */
static int64_t retention_period(const struct version_info *info, enum version_end end,
				const struct retention_edit *edit,
				const struct retention_clock *clock)
{
	const int64_t days_s = clock->days * RETENTION_DAY_S;

	if (!version_is_made(info))
		return end == VERSION_REMOVED || end == VERSION_DISPLACED ? days_s : 0;
	if (end != VERSION_REPLACED || edit->anew || !is_within_hour(info, clock))
		return days_s;
	return shrinks(info, edit) && !info->shrunk ? days_s : RETENTION_HOUR_S;
}

/* Makes @pin expire at @time, unless it expires earlier. */
static void expire_by(struct pin *pin, int64_t time)
{
	if (time > RFC3339_MAX)
		time = RFC3339_MAX;
	if (pin->expire_at == PIN_TIME_UNSET || pin->expire_at > time)
		pin->expire_at = time;
}

/* Only the expiry is rounded. @info->dated stays exact, because it orders the versions. */
static void set_pending_expiry(struct pin *pin, struct version_info *info, int64_t now)
{
	const int64_t step_s = info->end == VERSION_REPLACED ? RETENTION_STEP_S : 1;

	assert(info->pending_s > 0);
	expire_by(pin, (now + step_s - 1) / step_s * step_s + info->pending_s);
	info->dated = now;
	info->pending_s = 0;
}

int retention_supersede(struct pin *pin, enum version_end end, const struct retention_edit *edit,
			const struct retention_clock *clock)
{
	struct version_info info;

	assert(end != VERSION_PRESENT && (end != VERSION_REPLACED || edit));
	version_info_read(pin, &info);
	info.pending_s = retention_period(&info, end, edit, clock);
	info.end = end;
	info.replaced = clock->now;
	info.dated = 0;
	info.suffixed = false;
	info.shrunk = end == VERSION_REPLACED && version_is_made(&info) && shrinks(&info, edit);
	if (end == VERSION_REMOVED && edit && edit->borrows)
		info.borrowed = info.stored + 1;
	if (info.pending_s > 0 && clock->confirmed)
		set_pending_expiry(pin, &info, clock->now);
	return version_info_write(pin, &info);
}

int retention_describe(struct pin *pin, const struct version_info *before,
		       const struct retention_edit *edit, const struct retention_clock *clock)
{
	/* Changes are stored after a delay. Changes made before a full hour were already in the
	 * folder at that hour, so their version counts as present then. */
	struct version_info info = { .stored = pin->timestamp,
				     .author = clock->self,
				     .since = edit->returns ? 0 : clock->now - edit->age_s,
				     .clock = clock_id(clock),
				     .size = edit->size,
				     .untimed = edit->untimed };

	if (edit->borrows)
		info.borrowed = info.stored;
	else if (before)
		info.borrowed = before->borrowed;
	info.shrunk =
	    before && version_is_made(before) && is_within_hour(before, clock) &&
	    (before->shrunk || (edit->size > 0 && before->size > 0 && shrinks(before, edit)));
	return version_info_write(pin, &info);
}

/* ---- earlier versions, as time passes ---- */

/* Returns the start of the retention period, or else the time at which the version was superseded.
 */
static int64_t counted_from(const struct version_info *info)
{
	return info->dated > 0 ? info->dated : info->replaced;
}

/* Returns whether a period that has begun, and ends at @expire_at, is at most the rounded hour. */
static bool is_hour_long(const struct version_info *info, int64_t expire_at)
{
	return expire_at < info->dated + RETENTION_HOUR_S + RETENTION_STEP_S;
}

/* Returns when the cluster learned that the version was superseded, or INT64_MAX while its expiry
 * is pending. */
static int64_t known_since(const struct version_info *info)
{
	return info->pending_s > 0 ? INT64_MAX : counted_from(info);
}

static int oldest_first(const void *a, const void *b)
{
	const struct version_info *first = &((const struct retention_entry *)a)->info,
				  *second = &((const struct retention_entry *)b)->info;

	if (known_since(first) != known_since(second))
		return known_since(first) < known_since(second) ? -1 : 1;
	return (first->stored > second->stored) - (first->stored < second->stored);
}

static bool is_needed(const struct version_info *info, const struct retention_demand *demand)
{
	return demand->needed_since != INT64_MAX && known_since(info) >= demand->needed_since;
}

/* Returns whether this peer may set the pending expiry of the version. */
static bool may_date(const struct version_info *info, const struct retention_clock *clock)
{
	const int64_t wait_s =
	    info->pending_s <= RETENTION_HOUR_S ? UNCONFIRMED_SHORT_S : UNCONFIRMED_LONG_S;

	return clock->confirmed || clock->now - info->replaced >= wait_s;
}

/* Returns the tier that the pin alone suggests. */
static enum span_tier tier_of_pin(const struct retention_entry *entry)
{
	const struct version_info *info = &entry->info;
	const bool is_short = info->pending_s > 0
				  ? info->pending_s <= RETENTION_HOUR_S
				  : info->dated > 0 && is_hour_long(info, entry->expire_at);

	if (info->end != VERSION_REPLACED ||
	    (!is_short && info->stored / RETENTION_DAY_S != info->replaced / RETENTION_DAY_S))
		return TIER_DAILY;
	return is_short ? TIER_BRIEF : TIER_HOURLY;
}

/* Only the records know for certain which states are daily ones. */
enum span_tier retention_tier(const struct retention_entry *entry)
{
	if (entry->recorded == TIER_UNKNOWN)
		return tier_of_pin(entry);
	if (entry->recorded == TIER_BRIEF && !entry->is_only_recorded &&
	    tier_of_pin(entry) != TIER_BRIEF)
		return TIER_HOURLY;
	return entry->recorded;
}

/* A version that expires within minutes anyway is not evicted again. */
static bool is_evictable(const struct retention_entry *entry, const struct retention_clock *clock)
{
	const bool expires_soon = clock->confirmed && entry->info.pending_s == 0 &&
				  entry->expire_at <= clock->now + RETENTION_EVICTED_S;

	return retention_will_free_space(entry) && !expires_soon;
}

/* Returns the index at which eviction stops in the sorted @entries. The newest version is spared
 * for an hour: it can be a folder that was removed by mistake, and a cluster that is full must not
 * make that final. */
static size_t evictable_end(const struct retention_entry *entries, size_t n,
			    const struct retention_clock *clock)
{
	while (n > 0 && !is_evictable(&entries[n - 1], clock))
		n--;
	if (n > 0 && clock->now - counted_from(&entries[n - 1].info) < RETENTION_HOUR_S)
		n--;
	return n;
}

/* Returns the highest tier that may be evicted gradually. */
static enum span_tier highest_evictable(const struct retention_entry *entries, size_t n,
					const struct retention_demand *demand)
{
	for (size_t i = 0; i < n; i++)
		if (retention_will_free_space(&entries[i]) &&
		    retention_tier(&entries[i]) == TIER_BRIEF)
			return TIER_BRIEF;
	if (demand->awaits_collection)
		return TIER_BRIEF;
	return demand->spares_days ? TIER_HOURLY : TIER_DAILY;
}

static void evict_gradually(struct retention_entry *entries, size_t n,
			    const struct retention_demand *demand,
			    const struct retention_clock *clock)
{
	const enum span_tier highest = highest_evictable(entries, n, demand);
	const size_t end = evictable_end(entries, n, clock);
	size_t evicted = 0;

	for (size_t i = 0; i < end && evicted < demand->evict; i++) {
		struct retention_entry *entry = &entries[i];

		if (entry->action != RETENTION_NOTHING || is_needed(&entry->info, demand) ||
		    !is_evictable(entry, clock) || retention_tier(entry) > highest)
			continue;
		entry->action = clock->confirmed ? RETENTION_EVICT : RETENTION_REMOVE;
		evicted++;
	}
}

/* Returns whether removing the version would free space, and it has the @tier. */
static bool can_yield(const struct retention_entry *entry, const struct retention_demand *demand,
		      enum span_tier tier)
{
	return retention_will_free_space(entry) && !is_needed(&entry->info, demand) &&
	       retention_tier(entry) == tier;
}

static void evict_at_once(struct retention_entry *entries, size_t n,
			  const struct retention_demand *demand)
{
	size_t n_hourly = 0;

	for (size_t i = 0; demand->pressure >= TIER_HOURLY && i < n; i++)
		n_hourly += can_yield(&entries[i], demand, TIER_HOURLY);
	n_hourly = (n_hourly + 1) / 2;
	for (size_t i = 0; i < n; i++) {
		const bool is_due = n_hourly > 0 && can_yield(&entries[i], demand, TIER_HOURLY);

		n_hourly -= is_due;
		if (is_due || can_yield(&entries[i], demand, TIER_BRIEF))
			entries[i].action = RETENTION_REMOVE;
	}
}

void retention_plan(struct retention_entry *entries, size_t n,
		    const struct retention_demand *demand, const struct retention_clock *clock)
{
	if (n > 1)
		qsort(entries, n, sizeof(*entries), oldest_first);
	for (size_t i = 0; i < n; i++) {
		struct retention_entry *entry = &entries[i];

		entry->action = RETENTION_NOTHING;
		if (entry->info.pending_s > 0 && may_date(&entry->info, clock))
			entry->action = RETENTION_DATE;
		else if (is_needed(&entry->info, demand) && !clock->cut_off &&
			 entry->info.pending_s == 0 && entry->expire_at != PIN_TIME_UNSET &&
			 entry->expire_at < clock->now + NEEDED_MARGIN_S)
			entry->action = RETENTION_EXTEND;
	}
	if (demand->pressure != TIER_UNKNOWN)
		evict_at_once(entries, n, demand);
	else
		evict_gradually(entries, n, demand, clock);
}

int retention_apply(struct pin *pin, enum retention_action action,
		    const struct retention_clock *clock)
{
	struct version_info info;

	version_info_read(pin, &info);
	assert(version_is_earlier(&info) && action != RETENTION_REMOVE);
	if (action == RETENTION_EXTEND)
		pin->expire_at = clock->now + NEEDED_MARGIN_S + RETENTION_HOUR_S;
	if (action == RETENTION_EVICT)
		expire_by(pin, clock->now + RETENTION_EVICTED_S);
	if (action != RETENTION_DATE)
		return 0;
	set_pending_expiry(pin, &info, clock->now);
	return version_info_write(pin, &info);
}

/* A version with a period of an hour needs no further delay: pins expire on a member that is cut
 * off only after a day (CLOCKS_UNHEARD_NS). */
bool retention_is_overdue(const struct pin *pin, int64_t now)
{
	struct version_info info;

	version_info_read(pin, &info);
	return info.replaced == 0 || is_hour_long(&info, pin->expire_at) ||
	       pin->expire_at <= now - UNCONFIRMED_LONG_S;
}

/* ---- imports ---- */

enum retention_import retention_import(const struct pin *stored, const struct pin *dumped,
				       bool merges, int64_t now)
{
	struct version_info stored_info, dumped_info;

	version_info_read(stored, &stored_info);
	if (dumped) {
		const bool expired =
		    dumped->expire_at != PIN_TIME_UNSET && dumped->expire_at <= now;

		version_info_read(dumped, &dumped_info);
		/* A dump that only lists CIDs asks to keep the content. It must not take the name
		 * or the metadata from a version. */
		if (dumped->name.n == 0 ||
		    (version_is_made(&stored_info) && !dumped_info.has_own_keys))
			return RETENTION_AS_STORED;
		if (!expired && !version_is_earlier(&dumped_info))
			return RETENTION_AS_DUMPED;
	}
	return merges || version_is_earlier(&stored_info) ? RETENTION_AS_STORED
							  : RETENTION_DISPLACED;
}

/* ---- invariants ---- */

/* One change of a version, as the invariants see it. */
struct transition {
	struct version_info before, after;
	/* INT64_MAX stands for a pin without an expiry, and INT64_MIN for a removed pin. */
	int64_t old_expiry, new_expiry;
};

static int64_t expiry_of(const struct pin *pin)
{
	if (!pin)
		return INT64_MIN;
	return pin->expire_at == PIN_TIME_UNSET ? INT64_MAX : pin->expire_at;
}

/* Returns whether the version has got a retention period of at least @period_s. */
static bool grants_period(const struct transition *change, int64_t period_s, int64_t now)
{
	const bool is_unchanged = change->new_expiry == change->old_expiry;

	if (change->after.pending_s > 0)
		return is_unchanged && change->after.pending_s >= period_s;
	return change->after.dated > 0 && (is_unchanged || change->new_expiry >= now + period_s ||
					   change->new_expiry == RFC3339_MAX);
}

static const char *check_superseding(const struct transition *change,
				     const struct retention_clock *clock)
{
	const enum version_end end = change->after.end;
	const bool sets_expiry = change->new_expiry < change->old_expiry;
	int64_t period_s = clock->days * RETENTION_DAY_S;

	if (!version_is_made(&change->before) &&
	    (end == VERSION_REPLACED || end == VERSION_MOVED)) {
		if (sets_expiry || change->after.pending_s > 0)
			return "1: a pin that files/ did not make has got an expiry";
		return NULL;
	}
	if (end == VERSION_REPLACED &&
	    change->before.since / RETENTION_HOUR_S == clock->now / RETENTION_HOUR_S)
		period_s = RETENTION_HOUR_S;
	if (!grants_period(change, period_s, clock->now))
		return "2: a superseded version has not got its retention period";
	if (sets_expiry && !clock->confirmed)
		return "3: an unconfirmed clock has set the expiry of a superseded version";
	return NULL;
}

static const char *check_dating(const struct transition *change,
				const struct retention_clock *clock)
{
	if (!may_date(&change->before, clock))
		return "3: an unconfirmed clock has set a pending expiry";
	if (!grants_period(change, change->before.pending_s, clock->now))
		return "4: a pending expiry was set without the whole retention period";
	return NULL;
}

static const char *check_eviction(const struct transition *change,
				  const struct retention_demand *demand,
				  const struct retention_clock *clock)
{
	if (change->new_expiry != INT64_MIN && !clock->confirmed)
		return "3: an unconfirmed clock has set the expiry of an evicted version";
	if (!demand || (demand->evict == 0 && demand->pressure == TIER_UNKNOWN))
		return "8: a version was evicted although Kubo has space";
	if (change->before.dated == 0 && change->before.pending_s == 0)
		return "8: a version without a retention period was evicted";
	if (is_needed(&change->before, demand))
		return "8: a version was evicted although unstored changes need it";
	return NULL;
}

const char *retention_check_invariants(const struct pin *before, const struct pin *after,
				       const struct retention_demand *demand,
				       const struct retention_clock *clock)
{
	struct transition change = { .old_expiry = expiry_of(before),
				     .new_expiry = expiry_of(after) };
	const char *violated = NULL;

	if (!after && !demand) {
		if (clock->cut_off && !retention_is_overdue(before, clock->now))
			return "5: a member that is cut off has let a version expire";
		return NULL;
	}
	version_info_read(before, &change.before);
	if (after)
		version_info_read(after, &change.after);

	if (after && !version_is_earlier(&change.before))
		violated = check_superseding(&change, clock);
	else if (after && change.before.pending_s != change.after.pending_s)
		violated = check_dating(&change, clock);
	else if (change.new_expiry < change.old_expiry)
		violated = check_eviction(&change, demand, clock);
	if (violated || change.new_expiry <= change.old_expiry)
		return violated;

	if (clock->cut_off)
		return "6: a member that is cut off has extended an expiry";
	if (!demand || !is_needed(&change.before, demand))
		return "7: an expiry was extended although no unstored changes need the version";
	return NULL;
}
