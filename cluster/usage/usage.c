#include "cluster/usage/usage.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/usage/count.h"
#include "ipfs/kubo_disk.h"
#include "store/holes.h"
#include "tracker/space.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/memory_limit.h"

#define MEMORY_PART 2 /* A count may take half of the memory, since Kubo needs some too. */
#define WITHOUT_COUNT "; ipfs/repo.json has the size of the whole repository"

struct count_request {
	struct cluster_request rq;
	atomic_bool is_cancelled;
	atomic_bool is_storing;
	struct usage_count count;
	struct usage_report *report;
};

/* cluster.lock protects all fields. */
struct usage {
	struct count_request *running;
	struct usage_report *report;
	struct err error;
};

static struct count_request *request_of(struct cluster_request *rq)
{
	return container_of(rq, struct count_request, rq);
}

static void cancel_request(struct cluster_request *rq)
{
	atomic_store(&request_of(rq)->is_cancelled, true);
}

static void free_request(struct cluster_request *rq)
{
	usage_report_unref(request_of(rq)->report);
}

struct cluster_request *usage_request(void)
{
	static const struct request_kind kind = { .free = free_request, .cancel = cancel_request };
	struct count_request *request = calloc(1, sizeof(*request));

	if (!request || !request_init(&request->rq, CLUSTER_COUNT_SPACE, 0, &kind))
		return NULL;
	request->rq.lasts_while_awaited = true;
	return &request->rq;
}

int usage_new(struct cluster *cluster)
{
	cluster->usage = calloc(1, sizeof(*cluster->usage));
	return cluster->usage ? 0 : -ENOMEM;
}

void usage_abort(struct cluster *cluster)
{
	if (cluster->usage->running)
		cancel_request(&cluster->usage->running->rq);
}

void usage_free(struct cluster *cluster)
{
	if (cluster->usage)
		usage_report_unref(cluster->usage->report);
	free(cluster->usage);
}

/* Returns a number that changes with each commit of the store, or 0 if that cannot be read. */
static uint64_t last_commit(const struct cluster *cluster)
{
	struct store_txn *txn;
	uint64_t commit;

	if (store_read(cluster->opt.store, &txn) < 0)
		return 0;
	commit = holes_revision(txn);
	store_read_end(txn);
	return commit;
}

static void read_progress(struct count_request *request, struct usage_state *ret)
{
	struct usage_count *count = &request->count;

	ret->n_blocks = count->owners.n_marked;
	if (request->is_storing) {
		ret->stage = USAGE_STORING;
	} else if (count->is_sweeping) {
		ret->stage = USAGE_MEASURING;
		ret->n_done = count->owners.n_swept;
		ret->n_steps = ret->n_blocks > ret->n_done ? ret->n_blocks : ret->n_done;
	} else {
		ret->stage = USAGE_MARKING;
		ret->n_done = count->n_marked_roots;
		ret->n_steps = count->n_roots;
	}
}

void usage_state(struct cluster *cluster, struct usage_state *ret)
{
	const struct usage *usage = cluster->usage;

	pthread_mutex_lock(&cluster->lock);
	*ret = (struct usage_state){ .error = usage->error,
				     .report = usage_report_ref(usage->report) };
	if (usage->running)
		read_progress(usage->running, ret);
	pthread_mutex_unlock(&cluster->lock);
	ret->is_outdated = ret->report && ret->report->commit != last_commit(cluster);
}

/* ---- the worker thread ---- */

/* A full disk can keep Kubo from starting, so the repository of a stopped Kubo counts too. */
static int find_repository(struct cluster *cluster, struct path *ret, struct err *e)
{
	struct path blocks;

	if (!cluster->tracker)
		return err_set(e, -EROFS,
			       "cannot count, because this peer runs offline; start it normally");
	if (!tracker_room_repository(cluster->tracker, ret) &&
	    kubo_disk_find(cluster->opt.kubo_config, ret) == KUBO_DISK_NONE)
		return err_set(
		    e, -ENOTSUP,
		    "cannot count, because pinfs cannot read Kubo's repository: run both "
		    "as one user on one machine, with the same IPFS_PATH" WITHOUT_COUNT);
	if (!kubo_disk_blocks(ret, &blocks) || !kubo_disk_has_default_names(ret))
		return err_set(
		    e, -ENOTSUP,
		    "cannot count, because Kubo's repository does not store its blocks in the "
		    "default layout, flatfs with next-to-last/2" WITHOUT_COUNT);
	return 0;
}

static int explain_failure(const struct usage_count *count, int r, struct err *e)
{
	if (r == -ECANCELED)
		return err_set(e, r, "the count was stopped");
	if (r == -ENOMEM)
		return err_sys(e, r, "cannot count");
	if (r == -EFBIG)
		return err_set(
		    e, -ENOMEM,
		    "cannot count, because over %llu pins and %llu blocks need more than "
		    "%llu MB, which is half of the memory: give pinfs more" WITHOUT_COUNT,
		    (unsigned long long)count->n_roots, (unsigned long long)count->owners.n_marked,
		    (unsigned long long)count->memory_max / 1000000);
	return err_set(e, r, "cannot count the blocks of Kubo's repository: %s; %s", strerror(-r),
		       r == -EACCES ? "let the user of pinfs read all its files"
				    : "check its disk, and count again");
}

static int count_space(struct count_request *request, struct err *e)
{
	struct cluster *cluster = request->rq.cluster;
	const struct cluster_hooks *hooks = &cluster->hooks;
	struct usage_count *count = &request->count;
	int r = find_repository(cluster, &count->repository, e);

	if (r < 0)
		return r;
	request->report = usage_report_new(cluster->opt.data_folder);
	if (!request->report)
		return err_sys(e, -ENOMEM, "cannot count");
	request->report->has_unstored =
	    hooks->store_changes && !hooks->store_changes(hooks->arg, &request->is_cancelled);
	request->report->time_ns = clock_now_ns();
	request->report->commit = last_commit(cluster);
	request->is_storing = false;
	count->store = cluster->opt.store;
	count->tracker = cluster->tracker;
	count->stop = &request->is_cancelled;
	count->memory_max = memory_limit() / MEMORY_PART;
	r = usage_count_run(count, request->report);
	return r < 0 ? explain_failure(count, r, e) : 0;
}

static void run_count(uv_work_t *work)
{
	struct cluster_request *rq = container_of(work, struct cluster_request, work);

	rq->work_status = count_space(request_of(rq), &rq->error);
}

/* ---- the loop ---- */

static void on_counted(uv_work_t *work, int status)
{
	struct cluster_request *rq = container_of(work, struct cluster_request, work);
	struct count_request *request = request_of(rq);
	struct cluster *cluster = rq->cluster;
	struct usage *usage = cluster->usage;
	struct usage_report *previous = usage->report;

	pthread_mutex_lock(&cluster->lock);
	usage->running = NULL;
	if (rq->work_status == 0) {
		request->report->number = previous ? previous->number + 1 : 1;
		usage->report = request->report;
		request->report = previous;
	} else if (rq->work_status != -ECANCELED) {
		usage->error = rq->error;
	}
	pthread_mutex_unlock(&cluster->lock);
	request_end(rq, rq->work_status);
}

int usage_ready(struct cluster_request *rq)
{
	return rq->cluster->usage->running ? -EAGAIN : 0;
}

void usage_start(struct cluster_request *rq)
{
	struct cluster *cluster = rq->cluster;

	request_of(rq)->is_storing = true;
	pthread_mutex_lock(&cluster->lock);
	cluster->usage->running = request_of(rq);
	cluster->usage->error = (struct err){ 0 };
	pthread_mutex_unlock(&cluster->lock);
	uv_queue_work(cluster->opt.loop, &rq->work, run_count, on_counted);
}
