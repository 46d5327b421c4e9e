/*
 * Fetches linked blocks in runs (run.h). A "walk" is a series of requests to one peer. It begins
 * with the first missing link, and follows the history downwards until no link is missing.
 *
 * Invariant: during a walk, bitswap is not asked for a link below the position of the walk. So
 * blocks arrive the highest first, and a tombstone is merged before its element. Newer blocks,
 * above that position, come by bitswap. In a request they would fill the run with known blocks.
 *
 * If a run fails or has nothing useful, the walk ends, and bitswap fetches the next blocks.
 */
#include "consensus/crdt/dag_internal.h"

#include <assert.h>

#include "consensus/crdt/run.h"
#include "util/clock.h"

/* A request asks for DAG_RUN_BYTES_MIN, plus at most this multiple of the useful bytes of the last
 * run. */
#define GROWTH 4
/* Each further failed walk multiplies the pause by this factor. */
#define PAUSE_FACTOR 4

/* A run leaves room for the announced blocks that bitswap fetches meanwhile. */
static bool has_room(const struct fetches *fs)
{
	return fs->n[FETCH_RECEIVED] < DAG_HERE_MAX - DAG_FLIGHT_MAX &&
	       fs->held < DAG_HELD_MAX - BLOCK_BYTES_MAX;
}

/* Ends the walk. Its missing blocks are found again in the wanted list, as soon as the blocks that
 * link to them are merged. */
static void give_up(struct dag *dag)
{
	struct dag_walk *walk = &dag->walk;
	struct fetch *fetch;

	while ((fetch = fetch_first(&dag->fetches, FETCH_DEFERRED)))
		fetch_free(&dag->fetches, fetch);
	walk->state = DAG_WALK_NONE;
	if (walk->last_pause == 0)
		walk->last_pause = DAG_PAUSE_MIN;
	else if (walk->last_pause < DAG_PAUSE_MAX)
		walk->last_pause *= PAUSE_FACTOR;
	walk->pause = walk->last_pause;
}

bool dag_walk_covers(struct dag *dag, const struct peerid *hint, uint64_t height)
{
	const struct crdt_net *net = dag->net;
	struct dag_walk *walk = &dag->walk;

	if (walk->state != DAG_WALK_NONE)
		return height <= walk->position;
	if (walk->pause > 0 || !net->run_source || !net->run_source(net->arg, hint, &walk->peer))
		return false;
	walk->state = DAG_WALK_READY;
	walk->position = UINT64_MAX;
	walk->n_requests = 0;
	walk->used = 0;
	return true;
}

void dag_receive_run(struct dag *dag, struct buf *run, bool is_complete)
{
	struct dag_walk *walk = &dag->walk;

	assert(walk->state == DAG_WALK_ASKING && !walk->run.data);
	walk->state = DAG_WALK_TAKING;
	walk->run = *run;
	buf_init(run, 0);
	walk->is_complete = is_complete;
	walk->at = 0;
	walk->took_ms = clock_mono_ms() - walk->asked_ms;
	dag_refill(dag);
}

void dag_walk_take(struct dag *dag)
{
	struct dag_walk *walk = &dag->walk;
	const uint8_t *bytes;
	size_t len;

	if (walk->state != DAG_WALK_TAKING)
		return;
	while (has_room(&dag->fetches) && run_next(&walk->run, &walk->at, &bytes, &len)) {
		struct fetch *fetch;
		struct cid cid;

		block_cid(bytes, len, &cid);
		fetch = fetch_awaited(&dag->fetches, &cid);
		if (!fetch)
			continue;
		if (fetch->state == FETCH_REQUESTED)
			dag->net->cancel(dag->net->arg, &cid);
		fetch->from = walk->peer;
		walk->position = block_height(bytes, len);
		walk->used += len;
		dag_take(dag, fetch, bytes, len, walk->position);
	}
	if (!has_room(&dag->fetches))
		return;
	buf_deinit(&walk->run);
	walk->state = DAG_WALK_READY;
	/* Blocks that bitswap has delivered in the meantime may have filled the run. */
	if (!walk->is_complete || (walk->used == 0 && !walk->names_requested))
		give_up(dag);
	else if (walk->used > 0)
		walk->last_pause = 0;
}

/* Names the blocks in @state, as long as *n_named is below the limit. */
static int name_blocks(const struct dag *dag, enum fetch_state state, size_t *n_named,
		       struct buf *request)
{
	list_each_entry (struct fetch, fetch, &dag->fetches.of[state], item) {
		int r;

		if (*n_named == RUN_NAMED_MAX)
			break;
		r = run_request_add(request, &fetch->cid);
		if (r < 0)
			return r;
		++*n_named;
	}
	return 0;
}

static size_t next_limit(const struct dag_walk *walk)
{
	if (walk->took_ms * GROWTH <= DAG_RUN_MS)
		return DAG_RUN_BYTES_MIN + GROWTH * walk->used;
	return DAG_RUN_BYTES_MIN + (size_t)((int64_t)walk->used * DAG_RUN_MS / walk->took_ms);
}

/* The first request also names the blocks that bitswap is fetching, because a head among them may
 * be higher than all links that are known so far. */
static int send_request(struct dag *dag)
{
	struct buf request = BUF_INIT(RUN_REQUEST_MAX);
	struct dag_walk *walk = &dag->walk;
	size_t n_named = 0;
	int r = run_request_begin(&request, next_limit(walk));

	walk->names_requested = walk->n_requests++ == 0 && dag->fetches.n[FETCH_REQUESTED] > 0;
	walk->used = 0;
	walk->asked_ms = clock_mono_ms();
	if (r == 0)
		r = name_blocks(dag, FETCH_DEFERRED, &n_named, &request);
	if (r == 0 && walk->names_requested)
		r = name_blocks(dag, FETCH_REQUESTED, &n_named, &request);
	if (r == 0)
		r = dag->net->ask_run(dag->net->arg, &walk->peer, &request);
	buf_deinit(&request);
	return r;
}

bool dag_walk_ask(struct dag *dag)
{
	struct dag_walk *walk = &dag->walk;

	assert(walk->state != DAG_WALK_NONE || dag->fetches.n[FETCH_DEFERRED] == 0);
	/* Failures count only within one catch-up. */
	if (fetch_count_coming(&dag->fetches) == 0)
		walk->pause = walk->last_pause = 0;
	if (walk->state != DAG_WALK_READY)
		return true;
	if (dag->fetches.n[FETCH_DEFERRED] == 0) {
		walk->state = DAG_WALK_NONE;
		return true;
	}
	if (send_request(dag) < 0) {
		give_up(dag);
		return false;
	}
	walk->state = DAG_WALK_ASKING;
	return true;
}
