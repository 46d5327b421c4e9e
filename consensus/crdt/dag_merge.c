/* Merges received blocks and reports the changed pins. */
#include "consensus/crdt/dag_internal.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "store/pages.h"
#include "util/clock.h"

#define LOG_AREA "crdt"
#include "util/log.h"

#define BLOCKS_MAX 64 /* per transaction */

/* ---- the writer's thread ---- */

static void note(struct dag *d, const struct cid *cid, uint64_t serial, bool removed)
{
	struct dag_change *ch;

	if (d->n_changes == DAG_PART) {
		d->flood = true;
		return;
	}
	ch = &d->changes[d->n_changes++];
	cid_copy(&ch->cid, cid);
	ch->serial = serial;
	ch->removed = removed;
}

static void note_put(void *arg, const struct cid *cid, uint64_t serial)
{
	note(arg, cid, serial, false);
}

static void note_del(void *arg, const struct cid *cid, uint64_t serial)
{
	note(arg, cid, serial, true);
}

static void close_merge(struct fetch *f)
{
	merge_close(&f->merge);
	f->open = false;
}

/* Decodes the block if necessary. Returns 1, 0 if the block is invalid, or -errno. */
static int open_merge(struct fetch *f)
{
	int r;

	if (f->open)
		return 1;
	r = merge_open(&f->merge, &f->cid, f->bytes, f->len, &f->why);
	f->bad = r == -EBADMSG || r == -EFBIG;
	f->open = r == 0;
	if (f->open)
		return 1;
	return f->bad ? 0 : r;
}

static void prepare(struct dag *d, struct fetch *f, struct store_txn *t,
		    const struct set_observer *o)
{
	uint64_t generation = store_info(t)->generation;
	bool flood = merge_entries(&f->merge) > DAG_FLOOD;

	/* A cleanup or an import came in between: start from the beginning. */
	if (f->generation != generation)
		f->merge.place = f->before = (struct merge_place){ 0 };
	f->generation = generation;
	f->merge.observer = flood ? NULL : o;
	d->flood |= flood;
	if (flood)
		names_later(t);
}

/* Decodes received blocks, as many as the memory limit allows. */
static int gather(struct dag *d, struct store_txn *t, const struct set_observer *o,
		  struct merge *set[BLOCKS_MAX], size_t *ret_n)
{
	size_t bytes = 0, n = 0;

	list_each_entry (struct fetch, f, &d->fetches.of[FETCH_MERGING], item) {
		int r = open_merge(f);

		if (r < 0) {
			d->culprit = f;
			return r;
		}
		if (r == 0)
			continue;
		bytes += merge_bytes(&f->merge);
		if (n > 0 && bytes > DAG_SET_BYTES_MAX) {
			close_merge(f);
			break;
		}
		prepare(d, f, t, o);
		set[n++] = &f->merge;
	}
	*ret_n = n;
	return 0;
}

/* Warns the cluster layer if the blocks are about to remove many pins. */
static int announce_removals(const struct dag *d, const struct store_txn *t,
			     struct merge *const *set, size_t n)
{
	const struct consensus_events *ev = d->events;
	uint64_t removals = 0;

	for (size_t i = 0; i < n; i++)
		if (set[i]->place.stage == MERGE_BEGIN)
			removals += set[i]->block.delta.n_tombstones;
	return removals > DAG_FLOOD && ev->removing ? ev->removing(ev->arg, t, removals) : 0;
}

static int merge_batch(struct store_txn *t, struct store_batch *b)
{
	struct dag *d = container_of(b, struct dag, batch);
	const struct set_observer o = { .put = note_put, .del = note_del, .arg = d };
	struct merge *set[BLOCKS_MAX] = { 0 }, *culprit;
	size_t budget = DAG_PART_BYTES / store_page_bytes(t), n = 0;
	int r = gather(d, t, &o, set, &n);

	if (r == 0)
		r = announce_removals(d, t, set, n);
	if (r < 0)
		return r;
	if (!d->flood)
		pinset_record(t, &d->record);
	r = merge_step(set, n, t, &budget, &culprit);
	if (r < 0) {
		d->culprit = container_of(culprit, struct fetch, merge);
		return r;
	}
	for (size_t i = 0; i < n; i++) {
		struct fetch *f = container_of(set[i], struct fetch, merge);

		f->merged = merge_is_done(&f->merge);
		if (f->merged)
			close_merge(f);
	}
	return 0;
}

/* ---- the loop's thread: reporting changes ---- */

static void report_flood(struct dag *d)
{
	int64_t now = clock_mono_ms();

	if (!list_empty(&d->fetches.of[FETCH_RECEIVED]) && now - d->reported_ms < DAG_QUIET_MS)
		return;
	d->reported_ms = now;
	d->flood = false;
	d->events->all_changed(d->events->arg);
	if (d->events->others_changed)
		d->events->others_changed(d->events->arg, NULL);
}

static void report_changes(struct dag *d)
{
	const struct consensus_events *ev = d->events;

	for (size_t i = 0; i < d->n_changes; i++) {
		const struct dag_change *ch = &d->changes[i];

		if (ch->removed)
			ev->pin_del(ev->arg, &ch->cid, ch->serial);
		else
			ev->pin_put(ev->arg, &ch->cid, ch->serial);
	}
	if (d->record.len > 0 && ev->others_changed)
		ev->others_changed(ev->arg, &d->record);
	buf_reset(&d->record);
	d->n_changes = 0;
	if (d->flood)
		report_flood(d);
}

/* ---- the loop's thread: a batch ---- */

/* The transaction was rolled back: restore what was before it. */
static void undo(struct dag *d, int status)
{
	list_each_entry (struct fetch, f, &d->fetches.of[FETCH_MERGING], item) {
		f->merge.place = f->open ? f->before : (struct merge_place){ 0 };
		f->merged = false;
	}
	d->n_changes = 0;
	d->flood = d->flood_before;
	buf_reset(&d->record);
	if (!d->full)
		log_err("could not merge changes of other peers (%s); retrying", strerror(-status));
	d->full = true;
	d->again_ms = clock_mono_ms() + DAG_AGAIN_MS;
}

/* Releases merged blocks and puts the others back to the front of the queue. A block that made the
 * batch fail waits for the others and is retried alone. */
static void release_merged(struct dag *d)
{
	struct list *merging = &d->fetches.of[FETCH_MERGING];
	unsigned merged = 0, bad = 0;

	while (!list_empty(merging)) {
		struct fetch *f = container_of(merging->prev, struct fetch, item);
		struct cid cid;

		if (f->bad) {
			dag_bad(d, f, &f->why);
			bad++;
		} else if (!f->merged && f == d->culprit) {
			f->alone = true;
			fetch_enter(&d->fetches, f, FETCH_RECEIVED);
		} else if (!f->merged) {
			fetch_return(&d->fetches, f, FETCH_RECEIVED);
		} else {
			cid_copy(&cid, &f->cid);
			fetch_free(&d->fetches, f);
			d->net->have(d->net->arg, &cid);
			merged++;
		}
	}
	d->culprit = NULL;
	dag_count(d, merged, bad);
}

static void merge_done(struct store_batch *b, int status)
{
	struct dag *d = container_of(b, struct dag, batch);

	d->busy = false;
	if (status < 0)
		undo(d, status);
	else
		d->full = false;
	release_merged(d);
	report_changes(d);
	dag_refill(d);
	dag_idle(d);
}

/* Chooses the blocks of the next batch. Blocks whose merge has begun together are finished first,
 * because the keys of other blocks would lie between theirs. */
static void select_blocks(struct dag *d)
{
	bool alone = false, begun = false;

	assert(list_empty(&d->fetches.of[FETCH_MERGING])); /* one batch at a time */
	for (unsigned n = 0; n < BLOCKS_MAX && !alone; n++) {
		struct fetch *f = fetch_first(&d->fetches, FETCH_RECEIVED);
		bool has_begun = f && f->merge.place.stage != MERGE_BEGIN;

		if (!f || (f->alone && n > 0) || (begun && !has_begun))
			break;
		alone = f->alone;
		begun |= has_begun;
		f->before = f->merge.place;
		fetch_enter(&d->fetches, f, FETCH_MERGING);
		d->busy = true;
	}
}

void dag_merge(struct dag *d)
{
	if (d->busy || d->closing || (d->full && clock_mono_ms() < d->again_ms))
		return;
	select_blocks(d);
	if (!d->busy)
		return;
	d->flood_before = d->flood;
	d->batch = (struct store_batch){ .fn = merge_batch, .done = merge_done };
	store_submit(d->store, &d->batch);
}
