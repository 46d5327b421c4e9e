#include "cluster/versions/retention.h"

#include <assert.h>
#include <stdlib.h>

#include "util/rfc3339.h"

#define SHRINK_PART 10
/* If no member confirms the clock for so long, as after the others have left for good, a pending
 * expiry begins by this peer's own clock. */
#define UNCONFIRMED_SHORT_S RETENTION_DAY_S
#define UNCONFIRMED_LONG_S (30 * RETENTION_DAY_S)
/* A needed version that has less time left gets another hour. Thus a short absence of this peer
 * and the clocks of others do not matter. */
#define NEEDED_MARGIN_S (RETENTION_HOUR_S / 2)

/* ---- a new version ---- */

/* A clock counts as another one while the cluster does not confirm it. Thus a member that is cut
 * off takes no version for brief that the others have: for them, it remains the present one. */
static uint64_t clock_id(const struct retention_clock *clock)
{
	assert(clock->run > 0);
	return 2 * clock->run + clock->confirmed;
}

/* Whether a version that files/ has made began and ends within one hour of the same clock. Times of
 * different clocks prove nothing, even if both were confirmed: of two members, the one whose clock
 * is ahead counts as right. */
static bool is_within_hour(const struct version_info *v, const struct retention_clock *clock)
{
	return v->clock == clock_id(clock) && v->since > 0 &&
	       v->since / RETENTION_HOUR_S == clock->now / RETENTION_HOUR_S;
}

static bool shrinks(const struct version_info *v, const struct retention_edit *edit)
{
	return v->size == 0 ||
	       (edit->size < v->size && v->size - edit->size > v->size / SHRINK_PART);
}

/* For how many seconds the version stays; 0: it gets no expiry. */
static int64_t time_to_stay(const struct version_info *v, enum version_end end,
			    const struct retention_edit *edit, const struct retention_clock *clock)
{
	const int64_t days_s = clock->days * RETENTION_DAY_S;

	if (!version_is_made(v))
		return end == VERSION_REMOVED || end == VERSION_DISPLACED ? days_s : 0;
	if (end != VERSION_REPLACED || edit->anew || !is_within_hour(v, clock))
		return days_s;
	return shrinks(v, edit) && !v->shrunk ? days_s : RETENTION_HOUR_S;
}

static void expire_by(struct pin *pin, int64_t time)
{
	if (time > RFC3339_MAX)
		time = RFC3339_MAX;
	if (pin->expire_at == PIN_TIME_UNSET || pin->expire_at > time)
		pin->expire_at = time;
}

static void begin_pending(struct pin *pin, struct version_info *v, int64_t now)
{
	assert(v->pending_s > 0);
	expire_by(pin, now + v->pending_s);
	v->dated = now;
	v->pending_s = 0;
}

int retention_retire(struct pin *pin, enum version_end end, const struct retention_edit *edit,
		     const struct retention_clock *clock)
{
	struct version_info v;

	assert(end != VERSION_PRESENT && (end == VERSION_REPLACED) == (edit != NULL));
	version_info_read(pin, &v);
	v.pending_s = time_to_stay(&v, end, edit, clock);
	v.end = end;
	v.replaced = clock->now;
	v.dated = 0;
	v.suffixed = false;
	if (v.pending_s > 0 && clock->confirmed)
		begin_pending(pin, &v, clock->now);
	return version_info_write(pin, &v);
}

int retention_mark(struct pin *pin, const struct version_info *before,
		   const struct retention_edit *edit, const struct retention_clock *clock)
{
	/* Changes wait for some time until they are stored. Those from before a full hour were in
	 * the folder then, so their version counts as present at that time. */
	struct version_info v = { .stored = pin->timestamp,
				  .writer = clock->self,
				  .since = edit->returns ? 0 : clock->now - edit->age_s,
				  .clock = clock_id(clock),
				  .size = edit->size,
				  .untimed = edit->untimed };

	if (edit->borrows)
		v.borrowed = clock->now;
	else if (before)
		v.borrowed = before->borrowed;
	v.shrunk =
	    before && version_is_made(before) && is_within_hour(before, clock) &&
	    (before->shrunk || (edit->size > 0 && before->size > 0 && shrinks(before, edit)));
	return version_info_write(pin, &v);
}

/* ---- earlier versions, as time passes ---- */

/* The time from which the expiry was counted, or else the time at which the version was replaced.
 */
static int64_t counted_from(const struct version_info *v)
{
	return v->dated > 0 ? v->dated : v->replaced;
}

/* When the cluster learned that the version was replaced; INT64_MAX: it is only learning that. */
static int64_t known_since(const struct version_info *v)
{
	return v->pending_s > 0 ? INT64_MAX : counted_from(v);
}

static int oldest_first(const void *a, const void *b)
{
	const struct version_info *x = &((const struct retention_entry *)a)->info,
				  *y = &((const struct retention_entry *)b)->info;

	if (known_since(x) != known_since(y))
		return known_since(x) < known_since(y) ? -1 : 1;
	return (x->stored > y->stored) - (x->stored < y->stored);
}

static bool is_needed(const struct retention_entry *x, const struct retention_demand *demand)
{
	return demand->needed_since != INT64_MAX && known_since(&x->info) >= demand->needed_since;
}

static bool may_date(const struct version_info *v, const struct retention_clock *clock)
{
	const int64_t wait_s =
	    v->pending_s <= RETENTION_HOUR_S ? UNCONFIRMED_SHORT_S : UNCONFIRMED_LONG_S;

	return clock->confirmed || clock->now - v->replaced >= wait_s;
}

/* A version that expires within minutes anyway is not evicted again. */
static bool is_evictable(const struct retention_entry *x, const struct retention_clock *clock)
{
	const bool expires_soon = clock->confirmed && x->info.pending_s == 0 &&
				  x->expire_at <= clock->now + RETENTION_EVICTED_S;

	return retention_will_free_space(x) && !expires_soon;
}

/* The number of entries, from the oldest one, that can be evicted. The newest version is spared for
 * an hour: it can be a folder that was removed by mistake, and a cluster that is full must not make
 * that final. */
static size_t evictable_end(const struct retention_entry *entries, size_t n,
			    const struct retention_clock *clock)
{
	while (n > 0 && !is_evictable(&entries[n - 1], clock))
		n--;
	if (n > 0 && clock->now - counted_from(&entries[n - 1].info) < RETENTION_HOUR_S)
		n--;
	return n;
}

void retention_plan(struct retention_entry *entries, size_t n,
		    const struct retention_demand *demand, const struct retention_clock *clock)
{
	size_t evicted = 0, end;

	if (n > 1)
		qsort(entries, n, sizeof(*entries), oldest_first);
	end = evictable_end(entries, n, clock);
	for (size_t i = 0; i < n; i++) {
		struct retention_entry *x = &entries[i];

		x->action = RETENTION_NOTHING;
		if (x->info.pending_s > 0 && may_date(&x->info, clock)) {
			x->action = RETENTION_DATE;
		} else if (is_needed(x, demand)) {
			if (!clock->cut_off && x->info.pending_s == 0 &&
			    x->expire_at != PIN_TIME_UNSET &&
			    x->expire_at < clock->now + NEEDED_MARGIN_S)
				x->action = RETENTION_EXTEND;
		} else if (evicted < demand->evict && i < end && is_evictable(x, clock)) {
			x->action = clock->confirmed ? RETENTION_EVICT : RETENTION_REMOVE;
			evicted++;
		}
	}
}

int retention_apply(struct pin *pin, enum retention_action action,
		    const struct retention_clock *clock)
{
	struct version_info v;

	version_info_read(pin, &v);
	assert(version_is_earlier(&v) && action != RETENTION_REMOVE);
	if (action == RETENTION_EXTEND)
		pin->expire_at = clock->now + NEEDED_MARGIN_S + RETENTION_HOUR_S;
	if (action == RETENTION_EVICT)
		expire_by(pin, clock->now + RETENTION_EVICTED_S);
	if (action != RETENTION_DATE)
		return 0;
	begin_pending(pin, &v, clock->now);
	return version_info_write(pin, &v);
}

/* A version that was to stay for an hour has had that: pins expire on such a member only after it
 * has been cut off for a day. */
bool retention_is_overdue(const struct pin *pin, int64_t now)
{
	struct version_info v;

	version_info_read(pin, &v);
	return v.replaced == 0 || pin->expire_at - v.dated <= RETENTION_HOUR_S ||
	       now - pin->expire_at >= UNCONFIRMED_LONG_S;
}

/* ---- imports ---- */

enum retention_import retention_import(const struct pin *stored, const struct pin *dumped,
				       bool merges, int64_t now)
{
	struct version_info was, dump;

	version_info_read(stored, &was);
	if (dumped) {
		const bool expired =
		    dumped->expire_at != PIN_TIME_UNSET && dumped->expire_at <= now;

		version_info_read(dumped, &dump);
		/* A listing of CIDs says that the content is to stay, and nothing about folders. */
		if (dumped->name.n == 0 || (version_is_made(&was) && !dump.marked))
			return RETENTION_AS_STORED;
		if (!expired && !version_is_earlier(&dump))
			return RETENTION_AS_DUMPED;
	}
	return merges || version_is_earlier(&was) ? RETENTION_AS_STORED : RETENTION_DISPLACED;
}
