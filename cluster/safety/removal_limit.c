#include "cluster/safety/removal_limit.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>

#include "types/hash.h"
#include "util/clock.h"
#include "util/container.h"

#define LOG_AREA "cluster"
#include "util/log.h"

#define BRAKE_BURST_MS (60 * 1000)
#define BRAKE_UNLIMITED_MS (60 * 60 * 1000)
#define BRAKE_ALLOW_MS (10 * 60 * 1000)
#define BRAKE_FLOOR 100 /* removals that are always allowed */

/* A removal that was counted and committed. */
struct recent_removal {
	uint64_t cid_hash;
	int64_t at_ms;
	bool spent;     /* it used the allowance */
	bool uncounted; /* the pin has been written again */
};

struct removal_limit {
	struct store *store;
	int64_t max_unpins;

	pthread_mutex_t lock;          /* for the fields below */
	uint64_t burst;                /* removals in the current burst */
	uint64_t pins_before;          /* the burst */
	int64_t begun_ms;              /* time of its first removal */
	int64_t last_ms;               /* time of the last removal or refusal */
	struct err refusal;            /* the last one in this burst; code 0: none */
	struct burst_snapshot *before; /* NULL: nothing to retain, or dumped already */
	uint64_t allowance;
	int64_t allowance_until_ms;
	struct recent_removal recent[REMOVAL_LIMIT_RECENT]; /* a ring with the latest removals */
	uint64_t n_recent;                                  /* added to the ring in this burst */

	struct store_keeper keeper;
};

/* ---- the pinset from before a burst ---- */

void burst_snapshot_free(struct burst_snapshot *p)
{
	if (!p)
		return;
	if (p->view)
		store_read_end(p->view);
	removed_clear(&p->removed);
	free(p);
}

/* Up to a limit, removed pins are copied one by one. Beyond it, or if they are not listed, a read
 * transaction retains the whole pinset as the writer has committed it so far. */
static int removal_limit_remember(struct removal_limit *b, const struct store_txn *t,
				  const struct removal_limit_removals *rm)
{
	struct burst_snapshot *p = b->before;
	int r = rm->changes ? 1 : 0;

	if (!p || p->view || p->cut)
		return 0;
	for (size_t i = 0; r == 1 && i < rm->n_changes; i++)
		if (rm->changes[i].unpin)
			r = removed_add(&p->removed, t, &rm->changes[i].cid);
	if (r == 0)
		r = store_read(b->store, &p->view);
	return r < 0 ? r : 0;
}

/* The disk is full: ends the read transaction, which loses what was removed after the first pins.
 */
static void removal_limit_release(struct store_keeper *k)
{
	struct removal_limit *b = container_of(k, struct removal_limit, keeper);
	struct store_txn *view = NULL;

	pthread_mutex_lock(&b->lock);
	if (b->before && b->before->view && store_need(b->before->view) == STORE_NEED_NOW) {
		view = b->before->view;
		b->before->view = NULL;
		b->before->cut = true;
	}
	pthread_mutex_unlock(&b->lock);
	if (!view)
		return;
	store_read_end(view);
	log_warn(
	    "the disk is full: the pinset from before the latest removals can no longer be dumped");
}

int removal_limit_new(struct store *s, int64_t max_unpins, struct removal_limit **ret)
{
	struct removal_limit *b = calloc(1, sizeof(*b));

	if (!b)
		return -ENOMEM;
	b->store = s;
	b->max_unpins = max_unpins;
	b->last_ms = INT64_MIN / 2;
	pthread_mutex_init(&b->lock, NULL);
	b->keeper.release = removal_limit_release;
	store_keeper_add(s, &b->keeper);
	*ret = b;
	return 0;
}

void removal_limit_free(struct removal_limit *b)
{
	if (!b)
		return;
	store_keeper_del(&b->keeper);
	burst_snapshot_free(b->before);
	pthread_mutex_destroy(&b->lock);
	free(b);
}

/* Without a limit, nothing else ends a burst of steady removals, which has one dump at most. */
static bool burst_over(const struct removal_limit *b, int64_t now)
{
	return now - b->last_ms >= BRAKE_BURST_MS ||
	       (b->max_unpins < 0 && now - b->begun_ms >= BRAKE_UNLIMITED_MS);
}

static void burst_end(struct removal_limit *b)
{
	burst_snapshot_free(b->before);
	b->before = NULL;
	b->burst = 0;
	b->n_recent = 0;
	b->refusal.code = 0;
}

static uint64_t limit_of(const struct removal_limit *b)
{
	uint64_t tenth = b->pins_before / 10;

	if (b->max_unpins != 0)
		return (uint64_t)b->max_unpins; /* -1 is the largest number: no limit */
	return tenth > BRAKE_FLOOR ? tenth : BRAKE_FLOOR;
}

/* For fewer removals, the audit log is enough, which has each removed pin. On a peer with a few
 * pins, dumps for single ones would displace all others. */
static bool is_mass_removal(const struct removal_limit *b)
{
	return b->refusal.code || (b->burst > 1 && b->burst > b->pins_before / 10);
}

static uint64_t allowance_now(const struct removal_limit *b, int64_t now)
{
	return now < b->allowance_until_ms ? b->allowance : 0;
}

static uint64_t removal_limit_spend(struct removal_limit *b, uint64_t n)
{
	uint64_t spent = n < b->allowance ? n : b->allowance;

	b->allowance -= spent;
	return spent;
}

static int removal_limit_refuse(struct removal_limit *b, const struct store_txn *t, uint64_t n,
				uint64_t limit, struct err *e)
{
	uint64_t left = store_info(t)->pins; /* pins may have been added meanwhile */

	err_set(&b->refusal, -EPERM,
		"mass-removal limit: %llu of %llu pins already removed in this burst, %llu more "
		"requested, the limit is %llu; to allow it: echo %llu > state/allow",
		(unsigned long long)b->burst, (unsigned long long)b->pins_before,
		(unsigned long long)n, (unsigned long long)limit,
		(unsigned long long)(left > n ? left : n));
	return err_set(e, -EPERM, "%s", b->refusal.msg);
}

static int burst_begin(struct removal_limit *b, const struct store_txn *t, int64_t now)
{
	b->pins_before = store_info(t)->pins;
	b->begun_ms = now;
	if (b->before)
		return 0;
	b->before = calloc(1, sizeof(*b->before));
	if (!b->before)
		return -ENOMEM;
	b->before->of = b;
	return 0;
}

int removal_limit_count(struct removal_limit *b, const struct store_txn *t,
			const struct removal_limit_removals *rm, uint64_t *ret_spent, struct err *e)
{
	int64_t now = clock_mono_ms();
	bool agreed = rm->allowed >= rm->n;
	uint64_t n = rm->n;
	uint64_t limit;
	int r = 0;

	*ret_spent = 0;
	pthread_mutex_lock(&b->lock);
	if (burst_over(b, now))
		burst_end(b);
	if (b->burst == 0 && b->refusal.code == 0)
		r = burst_begin(b, t, now);
	limit = limit_of(b);
	if (r == 0 && b->burst + n > limit && n > allowance_now(b, now) && !agreed)
		r = removal_limit_refuse(b, t, n, limit, e);
	else if (r == 0)
		r = removal_limit_remember(b, t, rm);
	if (r < 0 && r != -EPERM)
		err_sys(e, r, "could not retain the pinset for a dump before the removal");
	if (r == 0)
		b->burst += n;
	if (r == 0 && agreed)
		b->refusal.code = 0;
	else if (r == 0 && b->burst > limit)
		*ret_spent = removal_limit_spend(b, n);
	b->last_ms = now;
	pthread_mutex_unlock(&b->lock);
	return r;
}

bool removal_limit_is_reached(struct removal_limit *b)
{
	const int64_t now = clock_mono_ms();
	bool reached;

	pthread_mutex_lock(&b->lock);
	reached = !burst_over(b, now) && b->burst >= limit_of(b) && allowance_now(b, now) == 0;
	pthread_mutex_unlock(&b->lock);
	return reached;
}

void removal_limit_uncount(struct removal_limit *b, uint64_t n, uint64_t spent)
{
	pthread_mutex_lock(&b->lock);
	b->allowance += spent;
	b->burst -= n < b->burst ? n : b->burst;
	pthread_mutex_unlock(&b->lock);
}

void removal_limit_note_unpin(struct removal_limit *b, const struct cid *cid, bool spent)
{
	const struct recent_removal removal = { .cid_hash = hash_short(cid->bytes, cid->len),
						.at_ms = clock_mono_ms(),
						.spent = spent };

	pthread_mutex_lock(&b->lock);
	b->recent[b->n_recent++ % REMOVAL_LIMIT_RECENT] = removal;
	pthread_mutex_unlock(&b->lock);
}

/* Returns the latest removal of @cid since that time, or NULL. */
static struct recent_removal *find_recent(struct removal_limit *b, const struct cid *cid,
					  int64_t since_ms)
{
	const uint64_t hash = hash_short(cid->bytes, cid->len);

	for (uint64_t back = 1; back <= b->n_recent && back <= REMOVAL_LIMIT_RECENT; back++) {
		struct recent_removal *x = &b->recent[(b->n_recent - back) % REMOVAL_LIMIT_RECENT];

		if (x->at_ms < since_ms)
			break;
		if (x->cid_hash == hash)
			return x;
	}
	return NULL;
}

void removal_limit_note_pin(struct removal_limit *b, const struct cid *cid, bool is_edit)
{
	const int64_t since_ms = is_edit ? INT64_MIN : clock_mono_ms() - REMOVAL_LIMIT_REWRITE_MS;
	struct recent_removal *x;

	pthread_mutex_lock(&b->lock);
	x = find_recent(b, cid, since_ms);
	if (x && !x->uncounted) {
		x->uncounted = true;
		b->allowance += x->spent;
		b->burst -= b->burst > 0;
	}
	pthread_mutex_unlock(&b->lock);
}

int removal_limit_check_import(struct removal_limit *b, uint64_t pins, uint64_t removed,
			       struct err *e)
{
	int r = 0;

	if (b->max_unpins < 0)
		return 0;
	pthread_mutex_lock(&b->lock);
	if (pins > BRAKE_FLOOR && removed > pins / 2 && removed > allowance_now(b, clock_mono_ms()))
		r = err_set(
		    e, -EPERM,
		    "mass-removal limit: the dump would remove %llu of %llu pins; to allow it: "
		    "echo %llu > state/allow, then import again",
		    (unsigned long long)removed, (unsigned long long)pins,
		    (unsigned long long)removed);
	pthread_mutex_unlock(&b->lock);
	return r;
}

void removal_limit_count_import(struct removal_limit *b, uint64_t removed)
{
	pthread_mutex_lock(&b->lock);
	removal_limit_spend(b, removed);
	pthread_mutex_unlock(&b->lock);
}

int removal_limit_refusal(struct removal_limit *b, struct err *e)
{
	int r = 0;

	pthread_mutex_lock(&b->lock);
	if (b->refusal.code && !burst_over(b, clock_mono_ms()))
		r = err_set(e, b->refusal.code, "%s", b->refusal.msg);
	pthread_mutex_unlock(&b->lock);
	return r;
}

bool removal_limit_wants_dump(struct removal_limit *b)
{
	const struct burst_snapshot *p;
	bool wanted;

	pthread_mutex_lock(&b->lock);
	p = b->before;
	wanted = p && (is_mass_removal(b) || (p->view && store_need(p->view) != STORE_NEED_NONE));
	pthread_mutex_unlock(&b->lock);
	return wanted;
}

struct burst_snapshot *removal_limit_take_snapshot(struct removal_limit *b)
{
	struct burst_snapshot *p;

	pthread_mutex_lock(&b->lock);
	p = b->before;
	b->before = NULL;
	/* Pins that are removed from now on are not remembered any more. */
	if (p && !p->view && !p->cut && store_read(b->store, &p->view) < 0)
		p->view = NULL;
	pthread_mutex_unlock(&b->lock);
	return p;
}

void removal_limit_return_snapshot(struct burst_snapshot *p)
{
	struct removal_limit *b = p->of;

	pthread_mutex_lock(&b->lock);
	if (!b->before) {
		b->before = p;
		p = NULL;
	}
	pthread_mutex_unlock(&b->lock);
	burst_snapshot_free(p); /* a new burst has begun, which has a pinset of its own */
}

void removal_limit_allow(struct removal_limit *b, uint64_t n)
{
	pthread_mutex_lock(&b->lock);
	b->allowance = n;
	for (size_t i = 0; i < REMOVAL_LIMIT_RECENT; i++) /* these used an earlier allowance */
		b->recent[i].spent = false;
	b->allowance_until_ms = clock_mono_ms() + BRAKE_ALLOW_MS;
	b->refusal.code = 0;
	pthread_mutex_unlock(&b->lock);
}

uint64_t removal_limit_allowance(struct removal_limit *b)
{
	uint64_t n;

	pthread_mutex_lock(&b->lock);
	n = allowance_now(b, clock_mono_ms());
	pthread_mutex_unlock(&b->lock);
	return n;
}

void removal_limit_tick(struct removal_limit *b)
{
	pthread_mutex_lock(&b->lock);
	if (burst_over(b, clock_mono_ms()))
		burst_end(b);
	pthread_mutex_unlock(&b->lock);
}
