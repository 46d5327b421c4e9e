#include "cluster/safety/removal_limit.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>

#include "util/clock.h"
#include "util/container.h"

#define LOG_AREA "cluster"
#include "util/log.h"

#define BURST_GAP_MS (60 * 1000)
#define UNLIMITED_BURST_MS (60 * 60 * 1000)
#define ALLOWANCE_MS (10 * 60 * 1000)
#define LIMIT_FLOOR 100 /* the smallest default limit */
/* One new pin cancels this many removals. With 1, pins and unpins in random order would
 * drift to the limit. */
#define PIN_CREDIT 2

/* The numbers of new pins in two consecutive minutes of the monotonic clock. */
struct arrivals {
	int64_t minute;
	uint64_t in_minute, in_minute_before;
};

struct refused_removal {
	uint64_t removed, pins, requested, limit, allowance;
};

struct removal_limit {
	struct store *store;
	int64_t max_unpins;

	pthread_mutex_t lock; /* protects the fields below */
	uint64_t n_removed;   /* removals in the current burst that no new pin has cancelled */
	uint64_t authorized;  /* removals in this burst that were confirmed or used the allowance */
	uint64_t pins_before; /* the size of the pinset before the burst */
	int64_t begun_ms;     /* time of the first removal of the burst */
	int64_t last_ms;      /* time of the last removal or refusal */
	struct err refusal;   /* the last refusal in this burst; its code is 0 if there was none */
	struct refused_removal refused; /* its numbers */
	int64_t refused_ms;             /* its time */

	struct arrivals arrivals;
	uint64_t turnover; /* the number of new pins with or shortly before the last removal */

	struct burst_snapshot *snapshot; /* NULL outside of a burst, or if it was taken */
	bool is_snapshot_taken;          /* The snapshot of this burst was handed out for a dump. */

	uint64_t allowance;
	int64_t allowance_until_ms;
	uint64_t spent; /* the part of this allowance that the removals in @n_removed have used */

	struct store_keeper keeper; /* lets the store ask for disk space back */
};

/* ---- the pinset from before a burst ---- */

#define TO(state) (1u << (state))

static const unsigned snapshot_transitions[] = {
	[BURST_SNAPSHOT_COPYING] = TO(BURST_SNAPSHOT_HOLDING),
	[BURST_SNAPSHOT_HOLDING] = TO(BURST_SNAPSHOT_PARTIAL),
	[BURST_SNAPSHOT_PARTIAL] = 0,
};

static void move_snapshot(struct burst_snapshot *snapshot, enum burst_snapshot_state next)
{
	assert(snapshot_transitions[snapshot->state] & TO(next));
	snapshot->state = next;
}

/* Retains the whole pinset, as the writer has committed it so far. */
static int hold_view(struct burst_snapshot *snapshot)
{
	struct store_txn *view;
	int r = store_read(snapshot->owner->store, &view);

	if (r < 0)
		return r;
	snapshot->view = view;
	move_snapshot(snapshot, BURST_SNAPSHOT_HOLDING);
	return 0;
}

/* Returns how urgently the store needs the disk space that @snapshot retains. @snapshot may be
 * NULL. */
static enum store_need space_need(const struct burst_snapshot *snapshot)
{
	if (!snapshot || snapshot->state != BURST_SNAPSHOT_HOLDING)
		return STORE_NEED_NONE;
	return store_need(snapshot->view);
}

void burst_snapshot_free(struct burst_snapshot *snapshot)
{
	if (!snapshot)
		return;
	if (snapshot->view)
		store_read_end(snapshot->view);
	removed_clear(&snapshot->removed);
	free(snapshot);
}

/* Preserves the pins that are about to be removed. A few listed pins are copied; otherwise a read
 * transaction retains them. */
static int preserve_pins(struct removal_limit *limit, const struct store_txn *txn,
			 const struct removal_limit_removals *removals)
{
	struct burst_snapshot *snapshot = limit->snapshot;
	int r = removals->changes ? 1 : 0;

	if (!snapshot || snapshot->state != BURST_SNAPSHOT_COPYING)
		return 0;
	for (size_t i = 0; r == 1 && i < removals->n_changes; i++)
		if (removals->changes[i].unpin)
			r = removed_add(&snapshot->removed, txn, &removals->changes[i].cid);
	if (r == 0)
		r = hold_view(snapshot);
	return r < 0 ? r : 0;
}

/* Ends the read transaction if the disk is full. Only the copied pins remain in the snapshot. */
static void release_view(struct store_keeper *keeper)
{
	struct removal_limit *limit = container_of(keeper, struct removal_limit, keeper);
	struct store_txn *view = NULL;

	pthread_mutex_lock(&limit->lock);
	if (space_need(limit->snapshot) == STORE_NEED_NOW) {
		view = limit->snapshot->view;
		limit->snapshot->view = NULL;
		move_snapshot(limit->snapshot, BURST_SNAPSHOT_PARTIAL);
	}
	pthread_mutex_unlock(&limit->lock);
	if (!view)
		return;
	store_read_end(view);
	log_warn(
	    "the disk is full: the pinset from before the latest removals can no longer be dumped");
}

/* ---- bursts ---- */

int removal_limit_new(struct store *store, int64_t max_unpins, struct removal_limit **ret)
{
	struct removal_limit *limit = calloc(1, sizeof(*limit));

	if (!limit)
		return -ENOMEM;
	limit->store = store;
	limit->max_unpins = max_unpins;
	limit->last_ms = INT64_MIN / 2;
	pthread_mutex_init(&limit->lock, NULL);
	limit->keeper.release = release_view;
	store_keeper_add(store, &limit->keeper);
	*ret = limit;
	return 0;
}

void removal_limit_free(struct removal_limit *limit)
{
	if (!limit)
		return;
	store_keeper_del(&limit->keeper);
	burst_snapshot_free(limit->snapshot);
	pthread_mutex_destroy(&limit->lock);
	free(limit);
}

/* A burst gets one dump at most. Without a limit, steady removals would extend it for ever, so it
 * also ends after an hour. */
static bool is_burst_over(const struct removal_limit *limit, int64_t now)
{
	return now - limit->last_ms >= BURST_GAP_MS ||
	       (limit->max_unpins < 0 && now - limit->begun_ms >= UNLIMITED_BURST_MS);
}

/* A burst ends when all its removals are undone or cancelled, unless one was refused. Otherwise a
 * long rm beside new pins would begin many bursts, whose dumps would displace the first one. */
static bool is_in_burst(const struct removal_limit *limit)
{
	return limit->n_removed > 0 || limit->refusal.code != 0;
}

static void burst_end(struct removal_limit *limit)
{
	burst_snapshot_free(limit->snapshot);
	limit->snapshot = NULL;
	limit->n_removed = 0;
	limit->refusal.code = 0;
}

/* Ends the burst and the refusal if their time is over. Steady work can prolong a burst long after
 * its last refusal. */
static void expire(struct removal_limit *limit, int64_t now)
{
	if (is_burst_over(limit, now))
		burst_end(limit);
	if (now - limit->refused_ms >= BURST_GAP_MS)
		limit->refusal.code = 0;
}

static bool is_refusing(const struct removal_limit *limit, int64_t now)
{
	return limit->refusal.code != 0 && now - limit->refused_ms < BURST_GAP_MS;
}

static uint64_t smaller(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* Adds @n new pins, and returns the sum of this minute and the minute before. */
static uint64_t arrivals_add(struct arrivals *arrivals, int64_t now, uint64_t n)
{
	const int64_t minute = now / BURST_GAP_MS;

	if (minute > arrivals->minute) {
		arrivals->in_minute_before =
		    minute == arrivals->minute + 1 ? arrivals->in_minute : 0;
		arrivals->in_minute = 0;
		arrivals->minute = minute;
	}
	arrivals->in_minute += n;
	return arrivals->in_minute + arrivals->in_minute_before;
}

static uint64_t max_removals(const struct removal_limit *limit)
{
	uint64_t tenth = limit->pins_before / 10;

	if (limit->max_unpins != 0)
		return (uint64_t)limit->max_unpins; /* -1 is the largest number: no limit */
	return tenth > LIMIT_FLOOR ? tenth : LIMIT_FLOOR;
}

/* Returns whether the burst deserves a dump. For fewer removals the audit log, which has each
 * removed pin, is enough: on a peer with few pins, dumps for single removals would rotate all other
 * dumps out. Turnover would do the same there, since a few unpins in a row are more than a
 * tenth. */
static bool is_mass_removal(const struct removal_limit *limit)
{
	const uint64_t harmless = smaller(limit->turnover, limit->pins_before / 2);

	return limit->refusal.code ||
	       (limit->n_removed > 1 && limit->n_removed > limit->pins_before / 10 &&
		limit->n_removed > harmless);
}

/* Makes sure that a dump which the burst deserves now is written, even if new pins arrive first. */
static void mark_due_dump(struct removal_limit *limit)
{
	if (limit->snapshot && is_mass_removal(limit))
		limit->snapshot->is_due = true;
}

static uint64_t allowance_now(const struct removal_limit *limit, int64_t now)
{
	return now < limit->allowance_until_ms ? limit->allowance : 0;
}

static uint64_t spend_allowance(struct removal_limit *limit, uint64_t n)
{
	uint64_t spent = smaller(n, limit->allowance);

	limit->allowance -= spent;
	return spent;
}

/* Gives up to @n removals back to the allowance that they have used. */
static void refund_allowance(struct removal_limit *limit, uint64_t n)
{
	const uint64_t refund = smaller(n, limit->spent);

	limit->spent -= refund;
	limit->allowance += refund;
}

static int refuse(struct removal_limit *limit, const struct store_txn *txn, uint64_t n, int64_t now,
		  struct err *e)
{
	uint64_t left = store_info(txn)->pins; /* pins may have been added meanwhile */

	limit->refused = (struct refused_removal){ limit->n_removed, limit->pins_before, n,
						   max_removals(limit), left > n ? left : n };
	err_set(&limit->refusal, -EPERM,
		"mass-removal limit: %llu of %llu pins already removed in this burst, %llu more "
		"requested, the limit is %llu; to allow it: echo %llu > state/allow",
		(unsigned long long)limit->n_removed, (unsigned long long)limit->pins_before,
		(unsigned long long)n, (unsigned long long)max_removals(limit),
		(unsigned long long)limit->refused.allowance);
	err_suggest(&limit->refusal, ERR_ALLOW_REMOVALS, limit->refused.allowance);
	limit->refused_ms = now;
	mark_due_dump(limit);
	return err_copy(e, -EPERM, &limit->refusal);
}

static int burst_begin(struct removal_limit *limit, const struct store_txn *txn, int64_t now)
{
	limit->pins_before = store_info(txn)->pins;
	limit->begun_ms = now;
	limit->authorized = 0;
	limit->spent = 0;
	limit->is_snapshot_taken = false;
	if (limit->snapshot)
		return 0;
	limit->snapshot = calloc(1, sizeof(*limit->snapshot));
	if (!limit->snapshot)
		return -ENOMEM;
	limit->snapshot->owner = limit;
	return 0;
}

/* Does the work of removal_limit_count. The caller holds the lock. */
static int admit(struct removal_limit *limit, const struct store_txn *txn,
		 const struct removal_limit_removals *removals, int64_t now, uint64_t *ret_spent,
		 struct err *e)
{
	const bool is_confirmed = removals->allowed >= removals->n;
	bool exceeds;
	int r;

	expire(limit, now);
	r = is_in_burst(limit) ? 0 : burst_begin(limit, txn, now);
	if (r < 0)
		return r;
	exceeds = limit->n_removed + removals->n > max_removals(limit);
	if (exceeds && !is_confirmed && removals->n > allowance_now(limit, now))
		return refuse(limit, txn, removals->n, now, e);
	r = preserve_pins(limit, txn, removals);
	if (r < 0)
		return r;

	limit->n_removed += removals->n;
	/* The audit log may lack removals that are only counted. */
	limit->turnover =
	    removals->changes ? arrivals_add(&limit->arrivals, now, 0) + removals->added : 0;
	if (is_confirmed) {
		limit->refusal.code = 0;
		limit->authorized += removals->n;
	} else if (exceeds) {
		*ret_spent = spend_allowance(limit, removals->n);
		limit->authorized += *ret_spent;
		limit->spent += *ret_spent;
	}
	return 0;
}

int removal_limit_count(struct removal_limit *limit, const struct store_txn *txn,
			const struct removal_limit_removals *removals, uint64_t *ret_spent,
			struct err *e)
{
	const int64_t now = clock_mono_ms();
	int r;

	*ret_spent = 0;
	pthread_mutex_lock(&limit->lock);
	r = admit(limit, txn, removals, now, ret_spent, e);
	limit->last_ms = now;
	pthread_mutex_unlock(&limit->lock);
	if (r < 0 && r != -EPERM)
		err_sys(e, r, "could not retain the pinset for a dump before the removal");
	return r;
}

bool removal_limit_is_reached(struct removal_limit *limit)
{
	const int64_t now = clock_mono_ms();
	bool reached;

	pthread_mutex_lock(&limit->lock);
	reached = !is_burst_over(limit, now) && limit->n_removed >= max_removals(limit) &&
		  allowance_now(limit, now) == 0;
	pthread_mutex_unlock(&limit->lock);
	return reached;
}

void removal_limit_uncount(struct removal_limit *limit, uint64_t n, uint64_t spent)
{
	pthread_mutex_lock(&limit->lock);
	refund_allowance(limit, spent);
	limit->n_removed -= smaller(n, limit->n_removed);
	pthread_mutex_unlock(&limit->lock);
}

/* Cancels the latest @credit removals of the burst. The caller holds the lock. */
static void cancel_removals(struct removal_limit *limit, uint64_t credit, int64_t now)
{
	const uint64_t max = max_removals(limit);

	mark_due_dump(limit);
	if (now >= limit->allowance_until_ms)
		limit->spent = 0;
	/* The user has agreed to the removals beyond the limit. So new pins need not make up for
	 * them, except to get a running allowance back. */
	if (limit->n_removed > max)
		limit->n_removed = max + smaller(limit->n_removed - max, limit->spent);
	refund_allowance(limit, credit);
	limit->n_removed -= smaller(credit, limit->n_removed);
	if (!is_in_burst(limit) && !(limit->snapshot && limit->snapshot->is_due))
		burst_end(limit);
}

void removal_limit_note_new_pins(struct removal_limit *limit, uint64_t n)
{
	const int64_t now = clock_mono_ms();

	if (n == 0)
		return;
	pthread_mutex_lock(&limit->lock);
	expire(limit, now);
	arrivals_add(&limit->arrivals, now, n);
	if (is_in_burst(limit))
		cancel_removals(limit, PIN_CREDIT * n, now);
	pthread_mutex_unlock(&limit->lock);
}

int removal_limit_check_import(struct removal_limit *limit, uint64_t pins, uint64_t removed,
			       struct err *e)
{
	int r = 0;

	if (limit->max_unpins < 0)
		return 0;
	pthread_mutex_lock(&limit->lock);
	if (pins > LIMIT_FLOOR && removed > pins / 2 &&
	    removed > allowance_now(limit, clock_mono_ms()))
		r = err_set(e, -EPERM,
			    "mass-removal limit: the dump would remove %llu of %llu "
			    "pins. " REMOVAL_LIMIT_ADD_INSTEAD ". To allow the removal: "
			    "echo %llu > state/allow, then import again",
			    (unsigned long long)removed, (unsigned long long)pins,
			    (unsigned long long)removed);
	pthread_mutex_unlock(&limit->lock);
	return r;
}

void removal_limit_count_import(struct removal_limit *limit, uint64_t removed)
{
	pthread_mutex_lock(&limit->lock);
	spend_allowance(limit, removed);
	pthread_mutex_unlock(&limit->lock);
}

int removal_limit_refusal(struct removal_limit *limit, struct err *e)
{
	int r = 0;

	pthread_mutex_lock(&limit->lock);
	if (is_refusing(limit, clock_mono_ms()))
		r = err_set(e, limit->refusal.code, "%s", limit->refusal.msg);
	pthread_mutex_unlock(&limit->lock);
	return r;
}

bool removal_limit_wants_dump(struct removal_limit *limit)
{
	const struct burst_snapshot *snapshot;
	bool wanted;

	pthread_mutex_lock(&limit->lock);
	snapshot = limit->snapshot;
	wanted = snapshot && (snapshot->is_due || is_mass_removal(limit) ||
			      space_need(snapshot) != STORE_NEED_NONE);
	pthread_mutex_unlock(&limit->lock);
	return wanted;
}

struct burst_snapshot *removal_limit_take_snapshot(struct removal_limit *limit)
{
	struct burst_snapshot *snapshot;

	pthread_mutex_lock(&limit->lock);
	mark_due_dump(limit);
	snapshot = limit->snapshot;
	limit->snapshot = NULL;
	if (snapshot)
		limit->is_snapshot_taken = true;
	/* Later removals are not copied. If no view can be opened, the dump opens its own. */
	if (snapshot && snapshot->state == BURST_SNAPSHOT_COPYING)
		hold_view(snapshot);
	pthread_mutex_unlock(&limit->lock);
	return snapshot;
}

void removal_limit_return_snapshot(struct burst_snapshot *snapshot)
{
	struct removal_limit *limit = snapshot->owner;

	pthread_mutex_lock(&limit->lock);
	if (!limit->snapshot) {
		limit->snapshot = snapshot;
		snapshot = NULL;
	}
	pthread_mutex_unlock(&limit->lock);
	burst_snapshot_free(snapshot); /* a new burst has begun, which has a pinset of its own */
}

void removal_limit_allow(struct removal_limit *limit, uint64_t n)
{
	pthread_mutex_lock(&limit->lock);
	limit->allowance = n;
	limit->spent = 0;
	limit->allowance_until_ms = clock_mono_ms() + ALLOWANCE_MS;
	limit->refusal.code = 0;
	pthread_mutex_unlock(&limit->lock);
}

uint64_t removal_limit_allowance(struct removal_limit *limit)
{
	uint64_t n;

	pthread_mutex_lock(&limit->lock);
	n = allowance_now(limit, clock_mono_ms());
	pthread_mutex_unlock(&limit->lock);
	return n;
}

void removal_limit_tick(struct removal_limit *limit)
{
	pthread_mutex_lock(&limit->lock);
	expire(limit, clock_mono_ms());
	pthread_mutex_unlock(&limit->lock);
}

/* ---- invariants ---- */

static const char *find_violation(const struct removal_limit *limit)
{
	const struct burst_snapshot *snapshot = limit->snapshot;

	if (limit->n_removed > max_removals(limit) &&
	    limit->n_removed - max_removals(limit) > limit->authorized)
		return "1: the burst exceeds its limit without the consent of the user";
	if (is_in_burst(limit) && !snapshot && !limit->is_snapshot_taken)
		return "2: the burst has no snapshot, and none was taken for a dump";
	if (snapshot && (snapshot->view != NULL) != (snapshot->state == BURST_SNAPSHOT_HOLDING))
		return "3: the view of the snapshot does not match its state";
	if (snapshot && snapshot->removed.n > REMOVED_MAX)
		return "4: the snapshot has copied too many pins";
	if (limit->max_unpins == -1 && limit->refusal.code != 0)
		return "5: a removal was refused although there is no limit";
	return NULL;
}

const char *removal_limit_check_invariants(struct removal_limit *limit)
{
	const char *violation;

	pthread_mutex_lock(&limit->lock);
	violation = find_violation(limit);
	pthread_mutex_unlock(&limit->lock);
	return violation;
}

void removal_limit_problems(struct removal_limit *limit, struct problems *problems)
{
	const struct refused_removal *refused = &limit->refused;

	pthread_mutex_lock(&limit->lock);
	if (is_refusing(limit, clock_mono_ms()))
		problems_add(problems, PROBLEM_REMOVAL_REFUSED,
			     fact_number("removed", refused->removed),
			     fact_number("pins", refused->pins),
			     fact_number("requested", refused->requested),
			     fact_number("limit", refused->limit),
			     fact_number("allowance", refused->allowance));
	pthread_mutex_unlock(&limit->lock);
}
