/* CLUSTER_CLEAN: dumps the pinset, then empties it. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster/pins/change_internal.h"
#include "cluster/pins/latest.h"
#include "cluster/safety/backup.h"
#include "cluster/safety/complete_ask.h"
#include "cluster/safety/dumps.h"
#include "util/container.h"

/* Runs in a job of the consensus engine. */
static int clean_job(struct store_txn *none, struct store_batch *batch)
{
	struct cluster_request *rq = container_of(batch, struct cluster_request, batch);
	struct cluster *cluster = rq->cluster;
	uint64_t next = cluster_next_serial(cluster);
	struct backup before;
	int r = request_begin(rq, &rq->error);

	if (r == 0)
		r = dump_before_change(cluster, "cleanup", &before, &rq->error);
	if (r == 0)
		r = cluster->consensus->ops->clean(cluster->consensus, &rq->error);
	if (r == 0) {
		latest_note_emptied(cluster->latest, next);
		rq->clean.backup_name = strdup(before.name);
	}
	return r;
}

/* Runs on the loop's thread. */
static void clean_done(struct store_batch *batch, int status)
{
	struct cluster_request *rq = container_of(batch, struct cluster_request, batch);
	struct cluster *cluster = rq->cluster;
	char more[16 + BACKUP_NAME_MAX];

	if (status == 0) {
		snprintf(more, sizeof(more), "\"backup\":\"%s\"",
			 rq->clean.backup_name ? rq->clean.backup_name : "");
		audit_line(cluster, &rq->who, "cleanup", more, 0, NULL);
		event_line(cluster, "cleanup", NULL);
		complete_reset(cluster);
		pinset_announce(cluster);
		complete_await_heads(cluster);
	}
	request_end(rq, status);
}

void clean_start(struct cluster_request *rq)
{
	struct cluster *cluster = rq->cluster;

	if (cluster_refuses_removals(cluster, &rq->error) < 0) {
		request_end(rq, err_wrap(&rq->error, -EPERM, "the pinset cannot be emptied"));
		return;
	}
	rq->batch = (struct store_batch){ .fn = clean_job, .done = clean_done };
	cluster->consensus->ops->run(cluster->consensus, &rq->batch);
}
