/* Merges received blocks and reports the changed pins. */
#include "consensus/crdt/dag_internal.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "store/pages.h"
#include "util/clock.h"

#define LOG_AREA "crdt"
#include "util/log.h"

/* The pages that merge_step counts for a small block, whose rows share few real pages. */
#define SMALL_BLOCK_PAGES 8

/* ---- the writer's thread ---- */

static void note(struct dag *dag, const struct cid *cid, uint64_t serial, bool removed)
{
	struct dag_change *change;

	if (dag->n_changes == DAG_PART) {
		dag->flood = true;
		return;
	}
	change = &dag->changes[dag->n_changes++];
	cid_copy(&change->cid, cid);
	change->serial = serial;
	change->removed = removed;
}

static void note_put(void *arg, const struct cid *cid, uint64_t serial)
{
	note(arg, cid, serial, false);
}

static void note_del(void *arg, const struct cid *cid, uint64_t serial)
{
	note(arg, cid, serial, true);
}

static void close_merge(struct fetch *fetch)
{
	merge_close(&fetch->merge);
	fetch->open = false;
}

/* Decodes the block if necessary. Returns 1, 0 if the block is invalid, or -errno. */
static int open_merge(struct fetch *fetch)
{
	int r;

	if (fetch->open)
		return 1;
	r = merge_open(&fetch->merge, &fetch->cid, fetch->bytes, fetch->len, &fetch->why);
	fetch->bad = r == -EBADMSG || r == -EFBIG;
	fetch->open = r == 0;
	if (fetch->open)
		return 1;
	return fetch->bad ? 0 : r;
}

static void prepare(struct dag *dag, struct fetch *fetch, struct store_txn *txn,
		    const struct set_observer *observer)
{
	uint64_t generation = store_info(txn)->generation;
	bool flood = merge_entries(&fetch->merge) > DAG_FLOOD;

	/* A cleanup or an import has replaced the state, so the merge restarts. */
	if (fetch->generation != generation)
		fetch->merge.place = fetch->before = (struct merge_place){ 0 };
	fetch->generation = generation;
	fetch->merge.observer = flood ? NULL : observer;
	dag->flood |= flood;
	if (flood)
		names_later(txn);
}

/* Decodes received blocks, as many as the limits on memory and entries allow. */
static int gather(struct dag *dag, struct store_txn *txn, const struct set_observer *observer,
		  struct merge *set[DAG_BLOCKS_MAX], size_t *ret_n)
{
	size_t bytes = 0, entries = 0, n = 0;

	list_each_entry (struct fetch, fetch, &dag->fetches.of[FETCH_MERGING], item) {
		int r = open_merge(fetch);

		if (r < 0) {
			dag->culprit = fetch;
			return r;
		}
		if (r == 0)
			continue;
		bytes += merge_bytes(&fetch->merge);
		entries += merge_entries(&fetch->merge);
		if ((n > 0 && bytes > DAG_SET_BYTES_MAX) ||
		    (n >= DAG_BLOCKS_SHARED && entries > DAG_PART)) {
			close_merge(fetch);
			break;
		}
		prepare(dag, fetch, txn, observer);
		set[n++] = &fetch->merge;
	}
	*ret_n = n;
	return 0;
}

/* Adds to *removals the living elements that the tombstones of @delta remove. */
static int count_removals(const struct store_txn *txn, const struct delta *delta,
			  uint64_t *removals)
{
	const int64_t now_s = clock_now_s();

	for (size_t i = 0; i < delta->n_tombstones; i++) {
		const int r = set_removes_living(txn, &delta->tombstones[i], now_s);

		if (r < 0)
			return r;
		*removals += (uint64_t)r;
	}
	return 0;
}

/* Warns the cluster layer if the blocks are about to remove many pins. A peer that catches up gets
 * many tombstones of pins that it has never had or that have expired, and these do not count. */
static int announce_removals(const struct dag *dag, const struct store_txn *txn,
			     struct merge *const *set, size_t n)
{
	const struct consensus_events *events = dag->events;
	uint64_t tombstones = 0, removals = 0;

	for (size_t i = 0; i < n; i++)
		tombstones += set[i]->block.delta.n_tombstones;
	if (tombstones <= DAG_FLOOD || !events->removing)
		return 0;
	for (size_t i = 0; i < n; i++) {
		const int r = set[i]->place.stage == MERGE_BEGIN
				  ? count_removals(txn, &set[i]->block.delta, &removals)
				  : 0;

		if (r < 0)
			return r;
	}
	return removals > DAG_FLOOD ? events->removing(events->arg, txn, removals) : 0;
}

static int merge_batch(struct store_txn *txn, struct store_batch *batch)
{
	struct dag *dag = container_of(batch, struct dag, batch);
	const struct set_observer observer = { .put = note_put, .del = note_del, .arg = dag };
	struct merge *set[DAG_BLOCKS_MAX] = { 0 }, *culprit;
	size_t budget = DAG_PART_BYTES / store_page_bytes(txn), n = 0;
	int r = gather(dag, txn, &observer, set, &n);

	if (r == 0)
		r = announce_removals(dag, txn, set, n);
	if (r < 0)
		return r;
	if (n > DAG_BLOCKS_SHARED)
		budget += (n - DAG_BLOCKS_SHARED) * SMALL_BLOCK_PAGES;
	if (!dag->flood)
		pinset_record(txn, &dag->record);
	r = merge_step(set, n, txn, &budget, &culprit);
	if (r < 0) {
		dag->culprit = container_of(culprit, struct fetch, merge);
		return r;
	}
	for (size_t i = 0; i < n; i++) {
		struct fetch *fetch = container_of(set[i], struct fetch, merge);

		fetch->merged = merge_is_done(&fetch->merge);
		if (fetch->merged)
			close_merge(fetch);
	}
	return 0;
}

/* ---- the loop's thread: reporting changes ---- */

static void report_flood(struct dag *dag)
{
	int64_t now = clock_mono_ms();

	if (!list_empty(&dag->fetches.of[FETCH_RECEIVED]) && now - dag->reported_ms < DAG_QUIET_MS)
		return;
	dag->reported_ms = now;
	dag->flood = false;
	dag->events->all_changed(dag->events->arg);
	if (dag->events->others_changed)
		dag->events->others_changed(dag->events->arg, NULL);
}

static void report_changes(struct dag *dag)
{
	const struct consensus_events *events = dag->events;

	for (size_t i = 0; i < dag->n_changes; i++) {
		const struct dag_change *change = &dag->changes[i];

		if (change->removed)
			events->pin_del(events->arg, &change->cid, change->serial);
		else
			events->pin_put(events->arg, &change->cid, change->serial);
	}
	if (dag->record.len > 0 && events->others_changed)
		events->others_changed(events->arg, &dag->record);
	buf_reset(&dag->record);
	dag->n_changes = 0;
	if (dag->flood)
		report_flood(dag);
}

/* ---- the loop's thread: a batch ---- */

/* Restores the in-memory state after the transaction was rolled back. */
static void undo(struct dag *dag, int status)
{
	list_each_entry (struct fetch, fetch, &dag->fetches.of[FETCH_MERGING], item) {
		fetch->merge.place = fetch->open ? fetch->before : (struct merge_place){ 0 };
		fetch->merged = false;
	}
	dag->n_changes = 0;
	dag->flood = dag->flood_before;
	buf_reset(&dag->record);
	if (!dag->full)
		log_err("could not merge changes of other peers (%s); retrying", strerror(-status));
	dag->full = true;
	dag->again_ms = clock_mono_ms() + DAG_AGAIN_MS;
}

/* Releases merged blocks and puts the others back to the front of the queue. A block that made the
 * batch fail waits for the others and is retried alone. */
static void release_merged(struct dag *dag)
{
	struct list *merging = &dag->fetches.of[FETCH_MERGING];
	unsigned merged = 0, bad = 0;

	while (!list_empty(merging)) {
		struct fetch *fetch = container_of(merging->prev, struct fetch, item);
		struct cid cid;

		if (fetch->bad) {
			dag_bad(dag, fetch, &fetch->why);
			bad++;
		} else if (!fetch->merged && fetch == dag->culprit) {
			fetch->alone = true;
			fetch_enter(&dag->fetches, fetch, FETCH_RECEIVED);
		} else if (!fetch->merged) {
			fetch_return(&dag->fetches, fetch, FETCH_RECEIVED);
		} else {
			cid_copy(&cid, &fetch->cid);
			fetch_free(&dag->fetches, fetch);
			dag->net->have(dag->net->arg, &cid);
			merged++;
		}
	}
	dag->culprit = NULL;
	dag_count(dag, merged, bad);
}

static void merge_done(struct store_batch *batch, int status)
{
	struct dag *dag = container_of(batch, struct dag, batch);

	dag->busy = false;
	if (status < 0)
		undo(dag, status);
	else
		dag->full = false;
	release_merged(dag);
	report_changes(dag);
	dag_refill(dag);
	dag_idle(dag);
}

/* Chooses the blocks of the next batch. Blocks whose merge has begun together are finished first,
 * because the keys of other blocks would lie between theirs. */
static void select_blocks(struct dag *dag)
{
	const unsigned max = clock_mono_ms() < dag->share_ms ? DAG_BLOCKS_SHARED : DAG_BLOCKS_MAX;
	bool alone = false, begun = false;

	assert(list_empty(&dag->fetches.of[FETCH_MERGING])); /* one batch at a time */
	for (unsigned n = 0; n < max && !alone; n++) {
		struct fetch *fetch = fetch_first(&dag->fetches, FETCH_RECEIVED);
		bool has_begun = fetch && fetch->merge.place.stage != MERGE_BEGIN;

		if (!fetch || (fetch->alone && n > 0) || (begun && !has_begun))
			break;
		alone = fetch->alone;
		begun |= has_begun;
		fetch->before = fetch->merge.place;
		fetch_enter(&dag->fetches, fetch, FETCH_MERGING);
		dag->busy = true;
	}
}

void dag_note_local_change(struct dag *dag)
{
	dag->share_ms = clock_mono_ms() + DAG_SHARE_MS;
}

void dag_merge(struct dag *dag)
{
	if (dag->busy || dag->closing || (dag->full && clock_mono_ms() < dag->again_ms))
		return;
	select_blocks(dag);
	if (!dag->busy)
		return;
	dag->flood_before = dag->flood;
	dag->batch = (struct store_batch){ .fn = merge_batch, .done = merge_done };
	store_submit(dag->store, &dag->batch);
}
