/*
 * Releases copies of pins that were reallocated. When a pin moves to other peers, Kubo keeps the
 * copy here until all new holders that are up, and at least replication_factor_min, report
 * `pinned`, so that the last copy is never removed. A holder that has failed to pin it
 * CONFIRM_ATTEMPTS times counts like one that is down. On a member that holds no copies, the same
 * applies to pins for all peers, of whose holders at least one has to report `pinned`.
 *
 * Normal path: each pass reads the kept copies from the store, in groups (handover_tick,
 * ask_some); asks the present allocations for the status of the pin
 * (confirm.c); and releases the copies that enough of them have confirmed, if the pin has
 * not changed since (handover_release). The store keeps the list, so a restart forgets none.
 *
 * When a holder cannot be asked or is still pinning, the copy is kept and the next pass asks
 * again; after LATE_INTERVALS the copy is reported in health/problems. When holders do not trust
 * this peer, they refuse to answer. Nothing else proves that they have all the content: a provider
 * record is announced for the first block, pinned or not, and a peer with an empty queue may have
 * failed to pin. Such a copy is reported and kept until an operator releases it
 * (release_start).
 *
 * Loop's thread unless stated otherwise.
 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/members/confirm.h"
#include "cluster/members/marks.h"
#include "cluster/replicas/handover.h"
#include "cluster/replicas/requests.h"
#include "cluster/tracker/tracker.h"
#include "store/notes.h"
#include "store/pinset.h"
#include "types/cid_text.h"
#include "util/clock.h"
#include "util/container.h"

#define LOG_AREA "cluster"
#include "util/log.h"

#define REST_MIN_MS 3000 /* Minimum pause between two passes. */
#define REST_MAX_MS 600000
/* The pause is this many times the duration of the last pass, within the limits above. */
#define REST_SHARE 20
/* A copy is reported after this many times pin_recover_interval, by default a day. */
#define LATE_INTERVALS 120
#define READ_MAX 4096 /* Maximum number of kept copies that one transaction reads. */

struct handover {
	struct cluster *c;
	uint64_t after; /* serial of the last copy that was read; 0: the next pass starts */
	int64_t began_ms, next_ms;
	/* The copies whose holders are being queried. Each has its serial, and as its time the
	 * milliseconds for which it has been kept. */
	struct confirms group;
	struct cluster_kept found;     /* The counts of the current pass. */
	struct cluster_kept published; /* The counts of the last pass, under cluster.lock. */
	struct tracker_batch batch;
	struct pin pin; /* scratch memory, used by one thread at a time */
};

static bool is_replaced(const struct confirm *q)
{
	return q->pinned >= q->needed && q->missing == 0;
}

/* ---- writer's thread ---- */

/* Returns whether the pin is still allocated to the peers that were queried. */
static bool is_as_asked(const struct store_txn *t, const struct confirm *q, struct pin *pin)
{
	struct pin_row row;

	if (pinset_row(t, q->serial, &row) < 0 || pinset_decode(&row, pin, NULL) < 0)
		return false;
	if (q->everywhere)
		return pin_is_for_all(pin);
	if (pin->replication_min > q->needed || pin->n_allocations != q->n_holders)
		return false;
	for (size_t i = 0; i < q->n_holders; i++)
		if (!peerid_equal(&pin->allocations[i], &q->holders[i]))
			return false;
	return true;
}

static int handover_release(struct store_txn *t, struct tracker_batch *b)
{
	struct handover *h = container_of(b, struct handover, batch);
	int r = 0;

	for (size_t i = 0; r == 0 && i < h->group.n; i++) {
		const struct confirm *q = &h->group.v[i];

		if (is_replaced(q) && is_as_asked(t, q, &h->pin))
			r = tracker_release(t, q->serial, &q->cid, !q->shared);
	}
	return r;
}

/* ---- loop's thread ---- */

void cluster_kept(struct cluster *c, struct cluster_kept *ret)
{
	pthread_mutex_lock(&c->lock);
	*ret = c->handover->published;
	pthread_mutex_unlock(&c->lock);
}

static void handover_count(struct handover *h, const struct confirm *q)
{
	int64_t interval_ms = h->c->opt.config->pin_recover_interval_ms;
	struct cluster_kept *f = &h->found;

	if (is_replaced(q))
		return;
	if ((int64_t)(q->n_holders - q->refused) < q->needed) {
		if (q->time < interval_ms)
			return;
		f->refused++;
		f->refusing = q->refusing;
	} else if (q->time >= LATE_INTERVALS * interval_ms && interval_ms > 0) {
		f->late++;
	}
}

/* Publishes the result of a pass for health/problems. */
static void handover_publish(struct handover *h)
{
	pthread_mutex_lock(&h->c->lock);
	h->published = h->found;
	pthread_mutex_unlock(&h->c->lock);
	h->found = (struct cluster_kept){ 0 };
}

static void end_pass(struct handover *h)
{
	int64_t now = clock_mono_ms(), rest = REST_SHARE * (now - h->began_ms);

	if (rest < REST_MIN_MS)
		rest = REST_MIN_MS;
	h->next_ms = now + (rest < REST_MAX_MS ? rest : REST_MAX_MS);
	h->after = 0;
}

static void released(struct tracker_batch *b, int status)
{
	struct handover *h = container_of(b, struct handover, batch);

	if (status < 0)
		log_warn("could not release copies of reallocated pins: %s; retrying",
			 strerror(-status));
	confirms_clear(&h->group);
	if (status == 0)
		handover_tick(h->c);
}

/* Starts to release the copies of the group that enough holders have confirmed. Returns false if
 * there are none. */
static bool end_group(struct handover *h)
{
	bool any = false;

	for (size_t i = 0; i < h->group.n; i++) {
		any |= is_replaced(&h->group.v[i]);
		handover_count(h, &h->group.v[i]);
	}
	if (h->after == 0) /* this was the last group of the pass */
		handover_publish(h);
	if (any && !h->c->closing) {
		h->batch.fn = handover_release;
		h->batch.done = released;
		tracker_submit(h->c->tracker, &h->batch);
		return true;
	}
	confirms_clear(&h->group);
	return false;
}

static void on_answered(void *arg)
{
	struct handover *h = arg;

	if (!end_group(h))
		handover_tick(h->c);
}

/* Reads the next kept copy, and adds it to the group if it has enough holders. Returns -ENOENT
 * after the last copy. */
static int next_copy(struct handover *h, const struct store_txn *t)
{
	struct confirm *q;
	struct pin *pin = &h->pin;
	struct status_row status;
	struct pin_row row;
	int r = tracker_next_kept(t, h->after, &h->after);

	if (r < 0)
		return r;
	if (pinset_row(t, h->after, &row) < 0 || status_get(t, h->after, &status) < 0 ||
	    pinset_decode(&row, pin, NULL) < 0 ||
	    pin->replication_min > (int64_t)pin->n_allocations)
		return 0;
	q = confirms_add_pin(&h->group, h->c, pin);
	if (!q)
		return 0; /* the next pass tries again */
	q->serial = row.serial;
	q->time = (clock_now_ns() - status.since_ns) / NS_PER_MS;
	return 0;
}

static int handover_collect(struct handover *h)
{
	struct store_txn *t;
	int r = store_read(h->c->opt.store, &t);

	if (r < 0)
		return r;
	for (int n = 0; r == 0 && n < READ_MAX && h->group.n < CONFIRMS_MAX; n++)
		r = next_copy(h, t);
	store_read_end(t);
	return r;
}

static void ask_some(struct handover *h)
{
	assert(h->group.n == 0);
	if (handover_collect(h) < 0)
		end_pass(h);
	if (!confirms_ask(&h->group, h->c, on_answered, h))
		end_group(h); /* No peer has to be queried. The next tick continues the pass. */
}

/* Returns whether copies may be released now. Kubo must be up to unpin them at once, because the
 * confirmations of other peers can become stale. A retired peer does not wait for its Kubo. */
static bool can_release(const struct cluster *c)
{
	struct tracker_kubo kubo;

	tracker_kubo(c->tracker, &kubo);
	return kubo.up || marks_has(c->monitor, MARK_RETIRED, &c->opt.self);
}

void handover_tick(struct cluster *c)
{
	struct handover *h = c->handover;

	if (!c->tracker || !c->rpc || c->closing || h->group.n > 0 ||
	    clock_mono_ms() < h->next_ms || !can_release(c))
		return;
	if (h->after == 0)
		h->began_ms = clock_mono_ms();
	ask_some(h);
}

int handover_new(struct cluster *c)
{
	c->handover = calloc(1, sizeof(*c->handover));
	if (!c->handover)
		return -ENOMEM;
	c->handover->c = c;
	pin_init(&c->handover->pin);
	return 0;
}

void handover_free(struct cluster *c)
{
	if (!c->handover)
		return;
	confirms_clear(&c->handover->group);
	pin_deinit(&c->handover->pin);
	free(c->handover);
}

/* ---- release by an operator ---- */

struct release {
	struct tracker_batch batch;
	struct cluster_request *rq;
	struct cid cid;
};

static int release_one(struct store_txn *t, struct tracker_batch *b)
{
	const struct release *x = container_of(b, struct release, batch);
	uint64_t kept = 0;
	struct pin_row row;
	int r = pinset_find(t, &x->cid, &row);

	if (r == 0)
		r = tracker_next_kept(t, row.serial - 1, &kept);
	if (r == 0 && kept != row.serial)
		r = -ENOENT;
	if (r == -ENOENT)
		return notes_release(t, &x->cid);
	return r < 0 ? r : tracker_release(t, row.serial, &x->cid, true);
}

static void release_done(struct tracker_batch *b, int status)
{
	struct release *x = container_of(b, struct release, batch);
	struct cluster_request *rq = x->rq;

	if (status == -ENOENT)
		err_set(&rq->error, status,
			"no copy of %s is kept here for other peers; ipfs/kept lists those "
			"that are",
			rq->release.cid_text);
	free(x);
	request_end_audited(rq, "release", "cid", rq->release.cid_text, status);
}

void release_start(struct cluster_request *rq)
{
	struct cluster *c = rq->cluster;
	struct release *x = calloc(1, sizeof(*x));
	const char *text = rq->release.cid_text;
	int r = x ? cid_text_parse(text, strlen(text), &x->cid, &rq->error) : -ENOMEM;

	if (r == 0 && !c->tracker)
		r = err_set(&rq->error, -EROFS, "this peer is offline and does not use Kubo");
	if (r < 0) {
		free(x);
		request_end(rq, r);
		return;
	}
	x->rq = rq;
	x->batch.fn = release_one;
	x->batch.done = release_done;
	tracker_submit(c->tracker, &x->batch);
}
