#include "cluster/pins/gc.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/context/log_events.h"
#include "cluster/context/request.h"
#include "store/versions/records.h"
#include "tracker/space.h"
#include "tracker/tracker.h"
#include "util/clock.h"
#include "util/container.h"

#define LOG_AREA "cluster"
#include "util/log.h"

#define STALLED_MS 10000 /* A collection starts if no awaited unpin has ended for this time. */

static const struct record_choice unallocated = { .is_unallocated = true };

struct gc_requests {
	struct list waiting; /* struct gc_request */
};

/* A request that has ended records, or is about to. */
struct gc_request {
	struct list link;
	struct tracker_batch batch;
	struct cluster_request *rq;
	void (*collect)(struct cluster_request *rq);
	/* It waits for the entries of the unpin queue from @first on and below @end. */
	uint64_t first, end;
	int64_t progress_ms; /* the monotonic time at which @first last advanced */
};

int gc_new(struct cluster *cluster)
{
	cluster->gc_requests = malloc(sizeof(*cluster->gc_requests));
	if (!cluster->gc_requests)
		return -ENOMEM;
	list_init(&cluster->gc_requests->waiting);
	return 0;
}

void gc_free(struct cluster *cluster)
{
	free(cluster->gc_requests);
}

/* ---- ending records ---- */

static bool awaits_unpins(struct cluster *cluster, struct gc_request *request)
{
	struct store_txn *txn;
	struct unpin_row row;
	int r;

	if (cluster->closing || tracker_unpin_refusal(cluster->tracker) ||
	    store_read(cluster->opt.store, &txn) < 0)
		return false;
	r = unpin_next(txn, request->first - 1, &row);
	store_read_end(txn);
	if (r < 0 || row.sequence >= request->end)
		return false;
	tracker_note_gc_waiter(cluster->tracker);
	if (row.sequence > request->first)
		request->progress_ms = clock_mono_ms();
	request->first = row.sequence;
	return clock_mono_ms() < request->progress_ms + STALLED_MS;
}

void gc_tick(struct cluster *cluster)
{
	list_each_entry_safe (struct gc_request, request, &cluster->gc_requests->waiting, link) {
		if (awaits_unpins(cluster, request))
			continue;
		list_del(&request->link);
		request->collect(request->rq);
		free(request);
	}
}

/* Runs on the writer's thread. */
static int end_records(struct store_txn *txn, struct tracker_batch *batch)
{
	struct gc_request *request = container_of(batch, struct gc_request, batch);
	int r;

	request->first = store_info(txn)->next_serial;
	r = records_end_chosen(txn, &unallocated);
	request->end = store_info(txn)->next_serial;
	return r;
}

/* A full disk can refuse the change. The collection must run then too. */
static void on_records_ended(struct tracker_batch *batch, int status)
{
	struct gc_request *request = container_of(batch, struct gc_request, batch);
	struct cluster *cluster = request->rq->cluster;

	if (status < 0) {
		log_warn("could not end the records of removed versions: %s; repeat the garbage "
			 "collection when it has made room",
			 strerror(-status));
		request->end = 0;
	}
	request->progress_ms = clock_mono_ms();
	list_add_tail(&cluster->gc_requests->waiting, &request->link);
	gc_tick(cluster);
}

static bool has_records_to_end(struct cluster *cluster)
{
	struct store_txn *txn;
	bool has_records;

	if (store_read(cluster->opt.store, &txn) < 0)
		return false;
	has_records = records_have(txn, &unallocated);
	store_read_end(txn);
	return has_records;
}

/* Ends the records, and calls @collect when their versions are unpinned. */
static void free_records(struct cluster_request *rq, void (*collect)(struct cluster_request *rq))
{
	struct gc_request *request = calloc(1, sizeof(*request));

	if (!request) {
		request_end(rq, -ENOMEM);
		return;
	}
	request->rq = rq;
	request->collect = collect;
	request->batch.fn = end_records;
	request->batch.done = on_records_ended;
	tracker_submit(rq->cluster->tracker, &request->batch);
}

/* ---- collecting ---- */

static void end_gc(struct cluster_request *rq, int status)
{
	audit_line(rq->cluster, &rq->who, "gc", NULL, status, status < 0 ? rq->error.msg : NULL);
	request_end(rq, status);
}

static void ignore_key(struct tracker_gc_watch *watch, const char *key, const char *error)
{
}

static void free_watch(struct tracker_gc_watch *watch, int status, const struct err *e)
{
	free(watch);
}

/* An automatic collection can have begun during the unpins. A watch makes another one follow it. */
static void collect_after_unpins(struct cluster_request *rq)
{
	struct tracker_gc_watch *watch = malloc(sizeof(*watch));
	int r;

	if (!watch) {
		request_end(rq, -ENOMEM);
		return;
	}
	*watch = (struct tracker_gc_watch){ .each = ignore_key, .done = free_watch };
	r = tracker_gc(rq->cluster->tracker, watch, &rq->error);
	if (r < 0)
		free(watch);
	end_gc(rq, r);
}

void gc_start(struct cluster_request *rq)
{
	struct cluster *cluster = rq->cluster;
	int r;

	if (!cluster->tracker) {
		end_gc(rq, err_set(&rq->error, -EROFS, "this peer runs offline, without Kubo"));
		return;
	}
	r = tracker_admit_gc(cluster->tracker, &rq->error);
	if (r == 0 && has_records_to_end(cluster))
		free_records(rq, collect_after_unpins);
	else
		end_gc(rq, r < 0 ? r : tracker_gc(cluster->tracker, NULL, &rq->error));
}

void gc_end_records(struct cluster_request *rq, void (*collect)(struct cluster_request *rq))
{
	if (rq->cluster->tracker && has_records_to_end(rq->cluster))
		free_records(rq, collect);
	else
		collect(rq);
}

/* ---- collecting without ending records ---- */

struct awaited_gc {
	struct tracker_gc_watch watch;
	struct cluster_request *rq;
	struct err failure; /* the first error that Kubo has reported */
};

static void refuse_collection(struct cluster_request *rq, const struct err *reason)
{
	request_end(rq, err_set(&rq->error, -EBUSY,
				"the garbage collection has failed: %.350s; see health/problems, "
				"and then repeat the command",
				reason->msg));
}

static void note_failure(struct tracker_gc_watch *watch, const char *key, const char *error)
{
	struct awaited_gc *awaited = container_of(watch, struct awaited_gc, watch);

	if (error && awaited->failure.code == 0)
		err_set(&awaited->failure, -EREMOTEIO, "%s", error);
}

static void on_collected(struct tracker_gc_watch *watch, int status, const struct err *e)
{
	struct awaited_gc *awaited = container_of(watch, struct awaited_gc, watch);
	struct cluster_request *rq = awaited->rq;
	struct err failure = awaited->failure;

	if (failure.code == 0 && status < 0)
		err_set(&failure, status, "%s", e ? e->msg : strerror(-status));
	else if (failure.code == 0 && watch->freed_bytes < 0)
		err_set(&failure, -EIO, "Kubo has not reported the size of its repository");
	else if (failure.code == 0)
		rq->collect.freed_bytes = (uint64_t)watch->freed_bytes;
	free(awaited);
	if (failure.code < 0)
		refuse_collection(rq, &failure);
	else
		request_end(rq, 0);
}

void gc_collect_start(struct cluster_request *rq)
{
	struct tracker *tracker = rq->cluster->tracker;
	struct awaited_gc *awaited = malloc(sizeof(*awaited));
	struct err reason = { 0 };

	if (!awaited) {
		request_end(rq, -ENOMEM);
		return;
	}
	*awaited = (struct awaited_gc){ { .each = note_failure, .done = on_collected }, rq };
	if (tracker_check_gc_is_harmless(tracker, &reason) == 0 &&
	    tracker_gc(tracker, &awaited->watch, &reason) == 0)
		return;
	free(awaited);
	refuse_collection(rq, &reason);
}
