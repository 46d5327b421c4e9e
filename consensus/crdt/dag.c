#include "consensus/crdt/dag.h"

#include <errno.h>
#include <stdlib.h>

#include "consensus/crdt/dag_internal.h"
#include "util/clock.h"

#define LOG_AREA "crdt"
#include "util/log.h"

#define TICK_MS 5000

/* ---- state shown to users ---- */

static void count_missing(const struct dag *d, struct consensus_sync *ret)
{
	const struct fetches *fs = &d->fetches;
	const struct list *requested = &fs->of[FETCH_REQUESTED];
	size_t coming = fs->n[FETCH_WAITING] + fs->n[FETCH_REQUESTED] + fs->n[FETCH_RECEIVED] +
			fs->n[FETCH_MERGING];
	size_t lost = fs->n[FETCH_FAILED], known = coming + lost;
	struct store_txn *t;
	uint64_t n = 0;

	if (store_read(d->store, &t) == 0) {
		wanted_count(t, &n);
		store_read_end(t);
	}
	list_each_entry (struct fetch, f, requested, item) {
		lost += f->again;
		coming -= f->again;
	}
	ret->wanted = n > known ? n : known;
	ret->coming = coming + (n > fs->n_linked ? n - fs->n_linked : 0);
	ret->lost = lost;
}

void dag_count(struct dag *d, unsigned merged, unsigned failed)
{
	struct consensus_sync now;

	count_missing(d, &now);
	pthread_mutex_lock(&d->lock);
	d->state.merged += merged;
	d->state.failed += failed;
	if (merged)
		d->state.last_merge_s = clock_now_s();
	d->state.wanted = now.wanted;
	d->state.coming = now.coming;
	if (now.lost > d->state.lost)
		d->state.lost_ms = clock_mono_ms();
	d->state.lost = now.lost;
	pthread_mutex_unlock(&d->lock);
}

void dag_state(struct dag *d, struct consensus_sync *ret)
{
	pthread_mutex_lock(&d->lock);
	*ret = d->state;
	pthread_mutex_unlock(&d->lock);
}

/* ---- requesting blocks ---- */

static bool can_request(const struct dag *d, size_t max)
{
	const struct fetches *fs = &d->fetches;

	return fs->n[FETCH_REQUESTED] < max && fs->n[FETCH_RECEIVED] < DAG_HERE_MAX &&
	       fs->held < DAG_HELD_MAX;
}

/* Requests a block, unless its bytes are in the store since before a crash. -EAGAIN: too many
 * requests. */
static int dag_request(struct dag *d, const struct store_txn *t, struct fetch *f)
{
	struct block_row row;
	int r = merge_was_done(t, &f->cid, &row);

	if (r < 0)
		return r;
	if (r == 1) {
		fetch_free(&d->fetches, f);
		return 0;
	}
	if (row.stored)
		return fetch_take(&d->fetches, f, row.data, row.len);
	r = d->net->want(d->net->arg, &f->cid, f->from.len ? &f->from : NULL);
	if (r == 0)
		fetch_enter(&d->fetches, f, FETCH_REQUESTED);
	return r;
}

/* Requests announced blocks, the oldest first, but limits the requests for blocks of one author. */
static int request_announced(struct dag *d, const struct store_txn *t)
{
	const struct list *waiting = &d->fetches.of[FETCH_WAITING];
	struct peerid full = { 0 }; /* the last author that has reached its limit */
	int r = 0;

	list_each_entry_safe (struct fetch, f, waiting, item) {
		if (r < 0 || !can_request(d, DAG_FLIGHT_MAX))
			break;
		if (full.len > 0 && peerid_equal(&full, &f->author))
			continue;
		if (f->author.len > 0 && fetch_count_of(&d->fetches, FETCH_REQUESTED, &f->author) >=
					     DAG_FLIGHT_OF_ONE_MAX)
			full = f->author;
		else
			r = dag_request(d, t, f);
	}
	return r;
}

/* Requests one block that a merged block links to. */
static int request_linked(struct dag *d, const struct store_txn *t, uint64_t number)
{
	struct block_row row;
	struct fetch *f;
	int r = blocks_row(t, number, &row);

	if (r < 0)
		return r;
	f = fetch_find(&d->fetches, &row.cid);
	if (f) {
		fetch_mark_linked(&d->fetches, f);
		return 0;
	}
	f = fetch_new(&d->fetches, &row.cid, NULL, NULL);
	if (!f)
		return -EAGAIN;
	fetch_mark_linked(&d->fetches, f);
	return dag_request(d, t, f);
}

/* Walks through the list of missing blocks, at most once. Blocks that failed are remembered and
 * skipped; when there are too many to remember, all of them take turns. */
static int request_missing(struct dag *d, const struct store_txn *t)
{
	uint64_t n, stop = d->place;
	bool around = false;
	int r = wanted_count(t, &n);

	while (r == 0 && n > d->fetches.n_linked && can_request(d, DAG_FLIGHT_LINKED_MAX)) {
		r = wanted_next(t, &d->place);
		if (r == -ENOENT && !around && stop > 0) {
			around = true;
			d->place = 0;
			r = 0;
			continue;
		}
		if (r == -ENOENT)
			d->place = 0;
		if (r < 0 || (around && d->place > stop))
			break;
		r = request_linked(d, t, d->place);
	}
	return r == -ENOENT ? 0 : r;
}

/* Blocks that were not requested before have priority. */
static int request_again(struct dag *d, const struct store_txn *t)
{
	struct fetch *f;
	int r = 0;

	while (r == 0 && (f = fetch_first(&d->fetches, FETCH_FAILED)) && f->again &&
	       can_request(d, DAG_FLIGHT_LINKED_MAX))
		r = dag_request(d, t, f);
	return r;
}

void dag_refill(struct dag *d)
{
	struct store_txn *t;
	int r;

	if (d->closing)
		return;
	r = store_read(d->store, &t);
	if (r == 0) {
		r = request_announced(d, t);
		if (r == 0)
			r = request_missing(d, t);
		if (r == 0)
			r = request_again(d, t);
		store_read_end(t);
	}
	if (r < 0 && r != -EAGAIN)
		log_warn("could not request missing blocks (%s); retrying later", strerror(-r));
	dag_merge(d);
	dag_count(d, 0, 0);
}

/* ---- announcements ---- */

/* True: the block was unknown before and is recorded now. */
static bool add_announced(struct dag *d, const struct store_txn *t, const struct cid *cid,
			  const struct peerid *author, const struct peerid *from)
{
	struct block_row row;
	struct cid plain;

	return fetch_normalise(cid, &plain) == 0 && !fetch_find(&d->fetches, &plain) &&
	       merge_was_done(t, &plain, &row) == 0 && fetch_new(&d->fetches, &plain, author, from);
}

static void add_heads(struct dag *d, const struct cid *heads, size_t n, const struct peerid *author,
		      const struct peerid *from)
{
	size_t waiting = author ? fetch_count_of(&d->fetches, FETCH_WAITING, author) : 0;
	struct store_txn *t;

	if (store_read(d->store, &t) == 0) {
		for (size_t i = 0; i < n && waiting < FETCH_WAITING_OF_ONE_MAX; i++)
			waiting += add_announced(d, t, &heads[i], author, from);
		store_read_end(t);
	}
	dag_refill(d);
}

static void remember_last(struct dag *d, const struct cid *heads, size_t n)
{
	struct cid *copy = malloc((n + 1) * sizeof(*copy));

	if (!copy)
		return;
	for (size_t i = 0; i < n; i++)
		cid_copy(&copy[i], &heads[i]);
	free(d->last);
	d->last = copy;
	d->n_last = n;
}

/* Retries blocks that have been unavailable for at least @ms. */
static void retry_unavailable(struct dag *d, int64_t ms)
{
	const struct list *failed = &d->fetches.of[FETCH_FAILED];
	int64_t now = clock_mono_ms();

	list_each_entry (struct fetch, f, failed, item)
		f->again |= now - f->since_ms >= ms;
}

void dag_receive_heads(struct dag *d, const struct cid *heads, size_t n,
		       const struct peerid *author, const struct peerid *from)
{
	if (d->closing)
		return;
	pthread_mutex_lock(&d->lock);
	d->state.last_heard_s = clock_now_s();
	pthread_mutex_unlock(&d->lock);
	if (n > 0)
		remember_last(d, heads, n);
	retry_unavailable(d, DAG_FETCH_MS);
	add_heads(d, heads, n, author, from);
}

void dag_retry(struct dag *d)
{
	retry_unavailable(d, 0);
	dag_refill(d);
}

static void forget_all(struct dag *d, enum fetch_state state)
{
	struct fetch *f;

	while ((f = fetch_first(&d->fetches, state))) {
		if (state == FETCH_REQUESTED)
			d->net->cancel(d->net->arg, &f->cid);
		fetch_free(&d->fetches, f);
	}
}

void dag_restart(struct dag *d)
{
	struct store_info info;

	if (store_info_read(d->store, &info) < 0 || info.generation == d->generation) {
		dag_refill(d);
		return;
	}
	d->generation = info.generation;
	d->place = 0;
	forget_all(d, FETCH_WAITING);
	forget_all(d, FETCH_REQUESTED);
	forget_all(d, FETCH_FAILED);
	forget_all(d, FETCH_BAD);
	add_heads(d, d->last, d->n_last, NULL, NULL);
}

/* ---- received blocks ---- */

struct arrival {
	struct dag *d;
	struct store_txn *t;
	const struct fetch *f;
};

/* Requests the blocks that a received one links to before it is merged, as far as the limits allow.
 * Merging finds the others. */
static void add_link(void *arg, const struct cid *link)
{
	struct arrival *a = arg;
	const struct fetches *fs = &a->d->fetches;

	if (a->t && fs->n[FETCH_WAITING] + fs->n[FETCH_REQUESTED] < DAG_FLIGHT_LINKED_MAX)
		add_announced(a->d, a->t, link, NULL, a->f->from.len ? &a->f->from : NULL);
}

static int add_links(struct dag *d, const struct fetch *f, struct err *e)
{
	struct arrival a = { .d = d, .f = f };
	int r;

	if (store_read(d->store, &a.t) < 0)
		a.t = NULL;
	r = block_links(f->bytes, f->len, add_link, &a, e);
	if (a.t)
		store_read_end(a.t);
	return r;
}

void dag_bad(struct dag *d, struct fetch *f, const struct err *why)
{
	log_warn("skipping block %s: invalid delta (%s)", cid_text(&f->cid).s, why->msg);
	fetch_enter(&d->fetches, f, FETCH_BAD);
}

/* No peer can provide it now. */
static void mark_unavailable(struct dag *d, struct fetch *f)
{
	f->again = false;
	if (f->linked)
		fetch_enter(&d->fetches, f, FETCH_FAILED);
	else
		fetch_free(&d->fetches, f);
}

void dag_receive_block(struct dag *d, const struct cid *cid, const uint8_t *p, size_t n)
{
	struct fetch *f = fetch_find(&d->fetches, cid);
	struct err e = { 0 };

	if (d->closing || !f || (f->state != FETCH_REQUESTED && f->state != FETCH_WAITING))
		return;
	f->again = false;
	if (d->fetches.held >= DAG_HELD_MAX) {
		fetch_enter(&d->fetches, f, FETCH_WAITING);
	} else if (fetch_take(&d->fetches, f, p, n) < 0) {
		mark_unavailable(d, f);
	} else if (add_links(d, f, &e) < 0) {
		dag_bad(d, f, &e);
		dag_count(d, 0, 1);
	}
	dag_refill(d);
}

/* ---- timer, opening and closing ---- */

static void dag_tick(uv_timer_t *t)
{
	struct dag *d = container_of(t, struct dag, timer);
	int64_t now = clock_mono_ms();
	struct fetch *f;

	while ((f = fetch_first(&d->fetches, FETCH_REQUESTED)) &&
	       now - f->since_ms >= DAG_FETCH_MS) {
		d->net->cancel(d->net->arg, &f->cid);
		mark_unavailable(d, f);
	}
	dag_refill(d);
}

int dag_new(struct store *s, uv_loop_t *loop, const struct consensus_events *events,
	    const struct crdt_net *net, struct dag **ret)
{
	struct dag *d = calloc(1, sizeof(*d));
	struct store_info info;

	if (!d)
		return -ENOMEM;
	store_info_read(s, &info);
	d->store = s;
	d->events = events;
	d->net = net;
	d->generation = info.generation;
	fetches_init(&d->fetches);
	pthread_mutex_init(&d->lock, NULL);
	uv_timer_init(loop, &d->timer);
	uv_timer_start(&d->timer, dag_tick, 0, TICK_MS);
	dag_count(d, 0, 0); /* users may read the state before the first tick */
	*ret = d;
	return 0;
}

static void on_timer_closed(uv_handle_t *t)
{
	struct dag *d = container_of(t, struct dag, timer);
	void (*closed)(void *) = d->closed;
	void *arg = d->closed_arg;

	fetches_clear(&d->fetches);
	free(d->last);
	pthread_mutex_destroy(&d->lock);
	buf_deinit(&d->record);
	free(d);
	closed(arg);
}

void dag_idle(struct dag *d)
{
	if (d->closing && !d->busy && !uv_is_closing((uv_handle_t *)&d->timer))
		uv_close((uv_handle_t *)&d->timer, on_timer_closed);
}

void dag_close(struct dag *d, void (*closed)(void *arg), void *arg)
{
	d->closing = true;
	d->closed = closed;
	d->closed_arg = arg;
	dag_idle(d);
}
