#include "cluster/safety/dumps.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "cluster/context/context.h"
#include "cluster/safety/backup.h"
#include "cluster/safety/complete.h"
#include "cluster/safety/removal_limit.h"
#include "util/container.h"

#define LOG_AREA "cluster"
#include "util/log.h"

#define RESCUE_AFTER_MS 3000 /* after this time, the other program has probably finished */
#define RESCUE_AGAIN_MS 60000

/* While the pinset is missing, old dumps may have the only copy of it, and are not removed. */
static int write_dump(struct cluster *cluster, const struct store_txn *txn,
		      const struct removed *removed, const char *name, struct backup *ret,
		      struct err *e)
{
	int r = backups_make(cluster->backups, txn, removed, name, ret, e);

	if (r == 0 && cluster_complete(cluster, NULL) == 0)
		backups_rotate(cluster->backups);
	return r;
}

/* If @before is NULL, dumps the present pinset. */
static int dump(struct cluster *cluster, const struct burst_snapshot *before, const char *name,
		struct err *e)
{
	struct store_txn *txn = before ? before->view : NULL;
	struct backup backup;
	int r = txn ? 0 : store_read(cluster->opt.store, &txn);

	if (r < 0)
		return err_sys(e, r, "could not read the pinset");
	r = write_dump(cluster, txn, before ? &before->removed : NULL, name, &backup, e);
	if (!before || txn != before->view)
		store_read_end(txn);
	return r;
}

/* ---- backups: work of the pool ---- */

static struct backup_args *backup_args_of(struct cluster_request *rq)
{
	return rq->verb == CLUSTER_ALLOW ? &rq->allow.backup : &rq->backup;
}

static void backup_work(uv_work_t *work)
{
	struct cluster_request *rq = container_of(work, struct cluster_request, work);
	const struct backup_args *args = backup_args_of(rq);

	rq->work_status = request_begin(rq, &rq->error);
	if (rq->work_status == 0)
		rq->work_status = dump(rq->cluster, args->snapshot, args->name, &rq->error);
}

/* Frees the request's snapshot. If the dump failed, gives it back to the removal limit instead. */
static void release_before(struct cluster_request *rq, int status)
{
	struct backup_args *args = backup_args_of(rq);

	if (args->snapshot && status < 0)
		removal_limit_return_snapshot(args->snapshot);
	else
		burst_snapshot_free(args->snapshot);
	args->snapshot = NULL;
}

static void backup_after(uv_work_t *work, int cancelled)
{
	struct cluster_request *rq = container_of(work, struct cluster_request, work);
	char more[48];

	release_before(rq, cancelled ? -ECANCELED : rq->work_status);
	if (rq->verb == CLUSTER_ALLOW && rq->work_status == 0) {
		snprintf(more, sizeof(more), "\"removals\":%llu",
			 (unsigned long long)rq->allow.removals);
		audit_line(rq->cluster, &rq->who, "allow", more, 0, NULL);
		removal_limit_allow(rq->cluster->removal_limit, rq->allow.removals);
	}
	request_end(rq, cancelled ? -ECANCELED : rq->work_status);
}

static void remove_work(uv_work_t *work)
{
	struct cluster_request *rq = container_of(work, struct cluster_request, work);
	struct backups *all = rq->cluster->backups;
	struct backup backup;

	rq->work_status = request_begin(rq, &rq->error);
	if (rq->work_status == 0)
		rq->work_status = backups_find(all, rq->backup.name, &backup);
	if (rq->work_status == 0)
		rq->work_status = backups_remove(all, backup.serial, &rq->error);
}

static void queue(struct cluster_request *rq, uv_work_cb work, const char *what)
{
	int r = uv_queue_work(rq->cluster->opt.loop, &rq->work, work, backup_after);

	if (r < 0) {
		release_before(rq, r);
		request_end(rq, err_sys(&rq->error, r, "%s", what));
	}
}

static void start_dump(struct cluster_request *rq)
{
	queue(rq, backup_work, "could not write the dump");
}

void backup_start(struct cluster_request *rq)
{
	start_dump(rq);
}

void allow_start(struct cluster_request *rq)
{
	rq->allow.backup.snapshot = removal_limit_take_snapshot(rq->cluster->removal_limit);
	start_dump(rq);
}

void backup_remove_start(struct cluster_request *rq)
{
	queue(rq, remove_work, "could not remove the backup");
}

static void kept(struct cluster_request *rq, int status)
{
	rq->cluster->dump_failed = status < 0;
	if (status < 0)
		log_err("could not dump the pinset from before the mass removal: %s; retrying",
			rq->error.msg);
	else
		log_warn("%sthe pinset from before the removals was dumped to backups/",
			 cluster_refuses_removals(rq->cluster, NULL) < 0
			     ? "the mass-removal limit refuses further removals: "
			     : "");
	cluster_request_free(rq);
}

static void dump_before_burst_of(struct cluster *cluster, struct removal_limit *limit)
{
	struct cluster_request *rq;

	if (cluster->dump_failed || !removal_limit_wants_dump(limit))
		return;
	rq = cluster_request_new(CLUSTER_BACKUP);
	if (!rq)
		return; /* the next tick tries again */
	rq->backup.snapshot = removal_limit_take_snapshot(limit);
	rq->done = kept;
	request_start_own(cluster, rq);
}

void dump_before_burst(struct cluster *cluster)
{
	dump_before_burst_of(cluster, cluster->removal_limit);
	dump_before_burst_of(cluster, cluster->removals_by_others);
}

static void rescued(struct cluster_request *rq, int status)
{
	struct cluster *cluster = rq->cluster;

	if (status < 0) {
		log_err("could not dump the pins to backups/: %s. To keep them, copy state/export "
			"to another folder before pinfs is stopped",
			rq->error.msg);
		cluster->rescue_ms = uv_now(cluster->opt.loop) + RESCUE_AGAIN_MS;
	} else {
		log_warn("the pins were dumped to backups/");
	}
	cluster_request_free(rq);
}

void dump_of_replaced_store(struct cluster *cluster)
{
	uint64_t now = uv_now(cluster->opt.loop);
	struct cluster_request *rq;

	if (!store_is_replaced(cluster->opt.store))
		cluster->rescue_ms = 0;
	else if (cluster->rescue_ms == 0)
		cluster->rescue_ms = now + RESCUE_AFTER_MS;
	else if (now >= cluster->rescue_ms && (rq = cluster_request_new(CLUSTER_BACKUP))) {
		cluster->rescue_ms = UINT64_MAX;
		rq->done = rescued;
		request_start_own(cluster, rq);
	}
}

int dump_before_change(struct cluster *cluster, const char *what, struct backup *ret, struct err *e)
{
	struct store_txn *txn;
	int r = store_read(cluster->opt.store, &txn);

	if (r < 0)
		return err_sys(e, r, "could not read the pinset");
	r = write_dump(cluster, txn, NULL, NULL, ret, e);
	store_read_end(txn);
	if (r < 0)
		err_wrap(e, r, "the dump before the %s failed, nothing was changed", what);
	return r;
}

uint64_t cluster_allowance(const struct cluster *cluster)
{
	return removal_limit_allowance(cluster->removal_limit);
}

int cluster_refuses_removals(const struct cluster *cluster, struct err *e)
{
	return removal_limit_refusal(cluster->removal_limit, e);
}
