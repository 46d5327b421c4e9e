/* Requests with a source, whose items do not fit in memory: one run of the engine for all. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "cluster/pins/change_internal.h"
#include "cluster/pins/sharded.h"
#include "cluster/pins/sorted.h"
#include "cluster/safety/dumps.h"
#include "util/container.h"

#define PROGRESS_EVERY 1000 /* changes */

/* ---- in a run ---- */

/* Returns the items of the source, then the parts of the sharded content that they unpin. */
static int change_many_next_item(struct cluster_change *change, struct cluster_item *item,
				 struct err *e)
{
	int r = change->source.next(change->source.arg, item, e);
	const struct cid *part;

	if (r != 0)
		return r;
	part = sharded_next(change->sharded);
	if (!part)
		return sharded_check(change->sharded, e);
	item->unpin = item->if_pinned = item->is_part = true;
	cid_copy(&item->pin.cid, part);
	return 1;
}

static int decide_one(struct cluster_change *change, const struct store_txn *txn,
		      const struct cluster_item *item, struct err *e)
{
	struct consensus_change decided = { 0 };
	int r = change_decide_item(txn, change, item, &decided, e);

	if (r == 1) {
		r = sorted_add(change->sorted, &decided);
	} else if (r < 0) {
		err_wrap(e, r, "%.80s", cid_text(&item->pin.cid).s);
	}
	buf_deinit(&decided.value);
	return r;
}

static int decide_all(struct cluster_change *change, const struct store_txn *txn, struct err *e)
{
	int r = sorted_new(change->rq.cluster->opt.data_folder, &change->sorted), more = 1;

	for (unsigned i = 1; r == 0 && more; i++) {
		struct cluster_item item = { 0 };

		if (i % PROGRESS_EVERY == 0)
			store_note_progress(change->rq.cluster->opt.store);
		pin_init(&item.pin);
		more = change_many_next_item(change, &item, e);
		r = more == 1 ? decide_one(change, txn, &item, e) : more;
		pin_deinit(&item.pin);
	}
	if (r == 0)
		r = sorted_seal(change->sorted);
	return r < 0 && e->code == 0 ? err_sys(e, r, "could not sort the changes") : r;
}

/* The first call decides all changes, and sorts them. */
static int next_change(void *arg, const struct store_txn *txn, struct consensus_change *out,
		       struct err *e)
{
	struct cluster_change *change = arg;
	int r = change->sorted ? 0 : decide_all(change, txn, e);

	return r < 0 ? r : sorted_next(change->sorted, out);
}

static int change_many_allow(void *arg, const struct store_txn *txn, struct err *e)
{
	struct cluster_change *change = arg;
	struct cluster *cluster = change->rq.cluster;
	int r = 0;

	if (change->pinned + change->unpinned == 0)
		return 0;
	if (cluster->opt.config->follower_mode)
		return err_set(e, -EROFS, CHANGE_FOLLOWER);
	if (change->unpinned > 0)
		r = change_count_removals(change, txn, change->unpinned, e);
	if (r == 0 && change->check)
		return -ECANCELED; /* many_done makes it a success */
	if (r == 0 && store_info(txn)->pins > 0)
		r = dump_before_change(cluster, "batch", &change->before, e);
	/* This precedes the commit, because a batch that a crash interrupts is finished later. */
	if (r == 0)
		change_log_removals(change, change->removed_many.data, change->removed_many.len);
	spool_deinit(&change->removed_many);
	return r;
}

static int many_job(struct store_txn *none, struct store_batch *batch)
{
	struct cluster_change *change = container_of(batch, struct cluster_change, rq.batch);
	struct consensus *consensus = change->rq.cluster->consensus;
	struct consensus_many many = { .next = next_change,
				       .allow = change_many_allow,
				       .arg = change };
	int r = request_begin(&change->rq, &change->rq.error);

	return r < 0 ? r : consensus->ops->apply_many(consensus, &many, &change->rq.error);
}

/* ---- loop's thread ---- */

static void many_done(struct store_batch *batch, int status)
{
	struct cluster_change *change = container_of(batch, struct cluster_change, rq.batch);
	struct cluster *cluster = change->rq.cluster;
	char more[96 + BACKUP_NAME_MAX];

	cluster->large_changes--;
	snprintf(more, sizeof(more),
		 "\"pinned\":%" PRIu64 ",\"unpinned\":%" PRIu64 ",\"backup\":\"%s\"",
		 change->pinned, change->unpinned, change->before.name);
	if (status == -ETIMEDOUT) /* it may still be committed */
		audit_line(cluster, &change->rq.who, "batch", more, status, change->rq.error.msg);
	else if (status < 0 && status != -EINPROGRESS)
		change_uncount_removals(change);
	else if (change->pinned + change->unpinned > 0)
		status = request_finish_bulk_change(&change->rq, "batch", more, status);
	if (change->check && status == -ECANCELED)
		status = 0;
	if (status == -EPERM)
		dump_before_burst(cluster);
	request_end(&change->rq, status);
}

void change_many_start(struct cluster_change *change)
{
	struct cluster *cluster = change->rq.cluster;

	cluster->large_changes++;
	change->removed_many.folder = cluster->opt.data_folder;
	change->rq.batch = (struct store_batch){ .fn = many_job, .done = many_done };
	cluster->consensus->ops->run(cluster->consensus, &change->rq.batch);
}
