#include "consensus/crdt/dag.h"

#include <errno.h>
#include <stdlib.h>

#include "consensus/crdt/dag_internal.h"
#include "consensus/crdt/run.h"
#include "util/clock.h"

#define LOG_AREA "crdt"
#include "util/log.h"

#define TICK_MS 5000

/* ---- requesting blocks ---- */

static bool can_request(const struct dag *dag, size_t max)
{
	const struct fetches *fs = &dag->fetches;

	return fs->n[FETCH_REQUESTED] < max && fs->n[FETCH_RECEIVED] < DAG_HERE_MAX &&
	       fs->held < DAG_HELD_MAX;
}

/* Requests a block, unless its bytes were stored before a crash. Returns -EAGAIN if there are too
 * many requests. */
static int dag_request(struct dag *dag, const struct store_txn *txn, struct fetch *fetch)
{
	struct block_row row;
	int r = merge_was_done(txn, &fetch->cid, &row);

	if (r < 0)
		return r;
	if (r == 1) {
		fetch_free(&dag->fetches, fetch);
		return 0;
	}
	if (row.stored)
		return fetch_take(&dag->fetches, fetch, row.data, row.len);
	r = dag->net->want(dag->net->arg, &fetch->cid, fetch->from.len ? &fetch->from : NULL);
	if (r == 0)
		fetch_enter(&dag->fetches, fetch, FETCH_REQUESTED);
	return r;
}

/* Requests announced blocks, the oldest first, but limits the requests for blocks of one author. */
static int request_announced(struct dag *dag, const struct store_txn *txn)
{
	const struct list *waiting = &dag->fetches.of[FETCH_WAITING];
	struct peerid full = { 0 }; /* the last author that has reached its limit */
	int r = 0;

	list_each_entry_safe (struct fetch, fetch, waiting, item) {
		if (r < 0 || !can_request(dag, DAG_FLIGHT_MAX))
			break;
		if (full.len > 0 && peerid_equal(&full, &fetch->author))
			continue;
		if (fetch->author.len > 0 &&
		    fetch_count_of(&dag->fetches, FETCH_REQUESTED, &fetch->author) >=
			DAG_FLIGHT_OF_ONE_MAX)
			full = fetch->author;
		else
			r = dag_request(dag, txn, fetch);
	}
	return r;
}

/* Records the unknown block @cid, to which a block at @height links. @from has sent that block, or
 * is NULL. @may_wait says whether there is room for a request by bitswap. Returns NULL if a limit
 * is reached. */
static struct fetch *add_linked(struct dag *dag, const struct cid *cid, bool is_stored,
				const struct peerid *from, uint64_t height, bool may_wait)
{
	struct fetches *fs = &dag->fetches;
	const bool is_deferred = !is_stored && dag_walk_covers(dag, from, height);
	struct fetch *fetch;

	if (is_deferred && fs->n[FETCH_DEFERRED] >= RUN_NAMED_MAX)
		return NULL;
	if (!is_deferred && !may_wait)
		return NULL;
	fetch = fetch_new(fs, cid, NULL, from);
	if (fetch && is_deferred)
		fetch_enter(fs, fetch, FETCH_DEFERRED);
	return fetch;
}

/* Requests one block that a merged block links to. */
static int request_linked(struct dag *dag, const struct store_txn *txn, uint64_t number)
{
	struct block_row row;
	struct fetch *fetch;
	int r = blocks_row(txn, number, &row);

	if (r < 0)
		return r;
	fetch = fetch_find(&dag->fetches, &row.cid);
	if (fetch) {
		fetch_mark_linked(&dag->fetches, fetch);
		return 0;
	}
	fetch = add_linked(dag, &row.cid, row.stored, NULL, 0, true);
	if (!fetch)
		return -EAGAIN;
	fetch_mark_linked(&dag->fetches, fetch);
	return fetch->state == FETCH_DEFERRED ? 0 : dag_request(dag, txn, fetch);
}

/* Walks through the list of missing blocks, at most once. Blocks that failed are remembered and
 * skipped; when there are too many to remember, all of them take turns. */
static int request_missing(struct dag *dag, const struct store_txn *txn)
{
	uint64_t n, stop = dag->place;
	bool around = false;
	int r = wanted_count(txn, &n);

	while (r == 0 && n > dag->fetches.n_linked && can_request(dag, DAG_FLIGHT_LINKED_MAX)) {
		r = wanted_next(txn, &dag->place);
		if (r == -ENOENT && !around && stop > 0) {
			around = true;
			dag->place = 0;
			r = 0;
			continue;
		}
		if (r == -ENOENT)
			dag->place = 0;
		if (r < 0 || (around && dag->place > stop))
			break;
		r = request_linked(dag, txn, dag->place);
	}
	return r == -ENOENT ? 0 : r;
}

/* Requests failed blocks again. Blocks that were never requested have priority over them. */
static int request_again(struct dag *dag, const struct store_txn *txn)
{
	struct fetch *fetch;
	int r = 0;

	while (r == 0 && (fetch = fetch_first(&dag->fetches, FETCH_FAILED)) && fetch->again &&
	       can_request(dag, DAG_FLIGHT_LINKED_MAX))
		r = dag_request(dag, txn, fetch);
	return r;
}

static void request_blocks(struct dag *dag)
{
	struct store_txn *txn;
	int r = store_read(dag->store, &txn);

	if (r == 0) {
		r = request_announced(dag, txn);
		if (r == 0)
			r = request_missing(dag, txn);
		if (r == 0)
			r = request_again(dag, txn);
		store_read_end(txn);
	}
	if (r < 0 && r != -EAGAIN)
		log_warn("could not request missing blocks (%s); retrying later", strerror(-r));
}

void dag_refill(struct dag *dag)
{
	if (dag->closing)
		return;
	dag_walk_take(dag);
	request_blocks(dag);
	if (!dag_walk_ask(dag))
		request_blocks(dag);
	dag_merge(dag);
	dag_count(dag, 0, 0);
}

/* ---- announcements ---- */

/* Returns true if the block @cid can be fetched, and is neither merged nor being fetched. *ret is
 * then its normalised CID, and *ret_row the result of merge_was_done. */
static bool is_unknown(const struct dag *dag, const struct store_txn *txn, const struct cid *cid,
		       struct cid *ret, struct block_row *ret_row)
{
	return fetch_normalise(cid, ret) == 0 && !fetch_find(&dag->fetches, ret) &&
	       merge_was_done(txn, ret, ret_row) == 0;
}

/* Records an announced block. Returns true if the block was unknown and has been recorded. */
static bool add_announced(struct dag *dag, const struct store_txn *txn, const struct cid *cid,
			  const struct peerid *author, const struct peerid *from)
{
	struct block_row row;
	struct cid plain;

	return is_unknown(dag, txn, cid, &plain, &row) &&
	       fetch_new(&dag->fetches, &plain, author, from);
}

static void add_heads(struct dag *dag, const struct cid *heads, size_t n,
		      const struct peerid *author, const struct peerid *from)
{
	size_t waiting = author ? fetch_count_of(&dag->fetches, FETCH_WAITING, author) : 0;
	struct store_txn *txn;

	if (store_read(dag->store, &txn) == 0) {
		for (size_t i = 0; i < n && waiting < FETCH_WAITING_OF_ONE_MAX; i++)
			waiting += add_announced(dag, txn, &heads[i], author, from);
		store_read_end(txn);
	}
	dag_refill(dag);
}

static void remember_last(struct dag *dag, const struct cid *heads, size_t n)
{
	struct cid *copy = malloc((n + 1) * sizeof(*copy));

	if (!copy)
		return;
	for (size_t i = 0; i < n; i++)
		cid_copy(&copy[i], &heads[i]);
	free(dag->last);
	dag->last = copy;
	dag->n_last = n;
}

/* Retries blocks that have been unavailable for at least @ms. */
static void retry_unavailable(struct dag *dag, int64_t ms)
{
	const struct list *failed = &dag->fetches.of[FETCH_FAILED];
	int64_t now = clock_mono_ms();

	list_each_entry (struct fetch, fetch, failed, item)
		fetch->again |= now - fetch->since_ms >= ms;
}

void dag_receive_heads(struct dag *dag, const struct cid *heads, size_t n,
		       const struct peerid *author, const struct peerid *from)
{
	if (dag->closing)
		return;
	if (n > 0)
		remember_last(dag, heads, n);
	retry_unavailable(dag, DAG_FETCH_MS);
	add_heads(dag, heads, n, author, from);
	/* Another thread that sees this time must also see that the blocks are coming. */
	pthread_mutex_lock(&dag->lock);
	dag->state.last_heard_s = clock_now_s();
	pthread_mutex_unlock(&dag->lock);
}

void dag_retry(struct dag *dag)
{
	dag->walk.pause = 0;
	retry_unavailable(dag, 0);
	dag_refill(dag);
}

static void forget_all(struct dag *dag, enum fetch_state state)
{
	struct fetch *fetch;

	while ((fetch = fetch_first(&dag->fetches, state))) {
		if (state == FETCH_REQUESTED)
			dag->net->cancel(dag->net->arg, &fetch->cid);
		fetch_free(&dag->fetches, fetch);
	}
}

bool dag_restart(struct dag *dag)
{
	struct store_info info;

	if (store_info_read(dag->store, &info) < 0 || info.generation == dag->generation) {
		dag_refill(dag);
		return false;
	}
	dag->generation = info.generation;
	dag->place = 0;
	forget_all(dag, FETCH_WAITING);
	forget_all(dag, FETCH_REQUESTED);
	forget_all(dag, FETCH_DEFERRED);
	forget_all(dag, FETCH_FAILED);
	forget_all(dag, FETCH_BAD);
	add_heads(dag, dag->last, dag->n_last, NULL, NULL);
	return true;
}

/* ---- received blocks ---- */

struct arrival {
	struct dag *dag;
	struct store_txn *txn;
	const struct fetch *fetch;
	uint64_t height;
};

/* Prefetches a block that a received block links to, if the limits allow it. Otherwise the link is
 * found again during the merge. */
static void add_link(void *arg, const struct cid *link)
{
	struct arrival *arrival = arg;
	const struct fetches *fs = &arrival->dag->fetches;
	const struct peerid *from = &arrival->fetch->from;
	struct block_row row;
	struct cid plain;

	if (arrival->txn && is_unknown(arrival->dag, arrival->txn, link, &plain, &row))
		add_linked(arrival->dag, &plain, row.stored, from->len ? from : NULL,
			   arrival->height,
			   fs->n[FETCH_WAITING] + fs->n[FETCH_REQUESTED] < DAG_FLIGHT_LINKED_MAX);
}

static int add_links(struct dag *dag, const struct fetch *fetch, uint64_t height, struct err *e)
{
	struct arrival arrival = { .dag = dag, .fetch = fetch, .height = height };
	int r;

	if (store_read(dag->store, &arrival.txn) < 0)
		arrival.txn = NULL;
	r = block_links(fetch->bytes, fetch->len, add_link, &arrival, e);
	if (arrival.txn)
		store_read_end(arrival.txn);
	return r;
}

void dag_bad(struct dag *dag, struct fetch *fetch, const struct err *why)
{
	log_warn("skipping block %s: invalid delta (%s)", cid_text(&fetch->cid).s, why->msg);
	fetch_enter(&dag->fetches, fetch, FETCH_BAD);
}

/* Handles a block that no peer can provide at the moment. */
static void mark_unavailable(struct dag *dag, struct fetch *fetch)
{
	fetch->again = false;
	if (fetch->linked)
		fetch_enter(&dag->fetches, fetch, FETCH_FAILED);
	else
		fetch_free(&dag->fetches, fetch);
}

void dag_take(struct dag *dag, struct fetch *fetch, const uint8_t *bytes, size_t n, uint64_t height)
{
	struct err e = { 0 };

	/* Heads, and the newer blocks that arrive beside a walk, say nothing about the progress. */
	if (fetch->author.len == 0 &&
	    (dag->walk.state == DAG_WALK_NONE || fetch->state == FETCH_DEFERRED)) {
		dag->descent.n_blocks++;
		dag->descent.position = height;
	}
	fetch->again = false;
	if (dag->fetches.held >= DAG_HELD_MAX) {
		fetch_enter(&dag->fetches, fetch, FETCH_WAITING);
	} else if (fetch_take(&dag->fetches, fetch, bytes, n) < 0) {
		mark_unavailable(dag, fetch);
	} else if (add_links(dag, fetch, height, &e) < 0) {
		dag_bad(dag, fetch, &e);
		dag_count(dag, 0, 1);
	}
}

void dag_receive_block(struct dag *dag, const struct cid *cid, const struct peerid *from,
		       const uint8_t *bytes, size_t n)
{
	struct fetch *fetch = fetch_awaited(&dag->fetches, cid);

	if (dag->closing || !fetch)
		return;
	if (dag->walk.pause > 0)
		dag->walk.pause--;
	fetch->from = *from;
	dag_take(dag, fetch, bytes, n, block_height(bytes, n));
	dag_refill(dag);
}

/* ---- timer, opening and closing ---- */

static void dag_tick(uv_timer_t *timer)
{
	struct dag *dag = container_of(timer, struct dag, timer);
	int64_t now = clock_mono_ms();
	struct fetch *fetch;

	/* The timers of a resting peer fire at multiples of their periods too (util/pace.h). */
	uv_timer_start(timer, dag_tick, TICK_MS - uv_now(timer->loop) % TICK_MS, 0);
	while ((fetch = fetch_first(&dag->fetches, FETCH_REQUESTED)) &&
	       now - fetch->since_ms >= DAG_FETCH_MS) {
		dag->net->cancel(dag->net->arg, &fetch->cid);
		mark_unavailable(dag, fetch);
	}
	dag_refill(dag);
}

int dag_new(struct store *store, uv_loop_t *loop, const struct consensus_events *events,
	    const struct crdt_net *net, struct dag **ret)
{
	struct dag *dag = calloc(1, sizeof(*dag));
	struct store_info info;

	if (!dag)
		return -ENOMEM;
	store_info_read(store, &info);
	dag->store = store;
	dag->events = events;
	dag->net = net;
	dag->generation = info.generation;
	fetches_init(&dag->fetches);
	pthread_mutex_init(&dag->lock, NULL);
	uv_timer_init(loop, &dag->timer);
	uv_timer_start(&dag->timer, dag_tick, 0, 0);
	dag_count(dag, 0, 0); /* users may read the state before the first tick */
	*ret = dag;
	return 0;
}

static void on_timer_closed(uv_handle_t *t)
{
	struct dag *dag = container_of(t, struct dag, timer);
	void (*closed)(void *) = dag->closed;
	void *arg = dag->closed_arg;

	fetches_clear(&dag->fetches);
	free(dag->last);
	pthread_mutex_destroy(&dag->lock);
	buf_deinit(&dag->record);
	buf_deinit(&dag->walk.run);
	free(dag);
	closed(arg);
}

void dag_idle(struct dag *dag)
{
	if (dag->closing && !dag->busy && !uv_is_closing((uv_handle_t *)&dag->timer))
		uv_close((uv_handle_t *)&dag->timer, on_timer_closed);
}

void dag_close(struct dag *dag, void (*closed)(void *arg), void *arg)
{
	dag->closing = true;
	dag->closed = closed;
	dag->closed_arg = arg;
	dag_idle(dag);
}
