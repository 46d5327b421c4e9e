#include "folders/waits.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "cluster/pins/pin_status.h"
#include "folders/internal.h"
#include "tracker/space.h"
#include "types/rpc_types.h"
#include "util/clock.h"
#include "util/duration.h"

#define VERSIONS_MAX 16
#define ASK_MS 1500    /* the shortest pause before each query about a version */
#define VALID_MS 10000 /* how long an answer is shown */
#define ESTIMATE_MAX_S (365 * 24 * 60 * 60)
#define THIS_PEER "this peer"

struct wait {
	struct cid cid;
	int64_t used_ms, ask_ms, answered_ms;
	char peer[PEERID_TEXT_MAX]; /* the name of the holder that @copy describes, or its ID */
	struct rpc_copy copy;
};

struct waits {
	struct wait versions[VERSIONS_MAX]; /* folders.lock protects them. */
	unsigned n_queries;                 /* the running queries; only for the loop's thread */
};

/* ---- the answers of other holders ---- */

/* Returns the entry of @cid, which can replace one that is no longer used. Returns NULL if all are
 * in use. The caller holds folders.lock. */
static struct wait *claim(struct waits *waits, const struct cid *cid)
{
	const int64_t now = clock_mono_ms();
	struct wait *unused = waits->versions;

	for (struct wait *wait = waits->versions; wait < waits->versions + VERSIONS_MAX; wait++) {
		if (cid_equal(&wait->cid, cid)) {
			wait->used_ms = now;
			return wait;
		}
		if (wait->used_ms < unused->used_ms)
			unused = wait;
	}
	if (cid_defined(&unused->cid) && now < unused->used_ms + ASK_MS)
		return NULL;
	*unused = (struct wait){ .used_ms = now, .ask_ms = now + ASK_MS };
	cid_copy(&unused->cid, cid);
	return unused;
}

void waits_note(struct folders *folders, const struct cid *cid, struct cluster_replies *replies)
{
	struct rpc_pin_info info;
	const bool found = cluster_replies_progress(replies, cid, &info);
	struct wait *wait;

	pthread_mutex_lock(&folders->lock);
	wait = claim(folders->waits, cid);
	if (wait)
		wait->answered_ms = found ? clock_mono_ms() : 0;
	if (wait && found) {
		wait->copy = info.copy;
		if (info.peername.n > 0 && info.peername.n < sizeof(wait->peer))
			snprintf(wait->peer, sizeof(wait->peer), "%.*s", (int)info.peername.n,
				 info.peername.p);
		else
			peerid_format(&info.peer, wait->peer);
	}
	pthread_mutex_unlock(&folders->lock);
}

static void on_answered(struct cluster_request *rq, int status)
{
	struct cluster_replies *replies = cluster_query_of(rq)->replies;
	struct folders *folders = rq->arg;

	folders->waits->n_queries--;
	if (status == 0 && replies)
		waits_note(folders, &rq->statuses.cids[0], replies);
	cluster_request_free(rq);
}

void waits_ask(struct folders *folders, const struct cid *cid)
{
	const int64_t now = clock_mono_ms();
	struct cluster_request *rq = NULL;
	struct wait *wait;

	pthread_mutex_lock(&folders->lock);
	wait = claim(folders->waits, cid);
	if (wait && now >= wait->ask_ms && folders->waits->n_queries < VERSIONS_MAX) {
		wait->ask_ms = now + ASK_MS;
		rq = cluster_query_pin(cid, false);
	}
	pthread_mutex_unlock(&folders->lock);
	if (!rq)
		return;
	folders->waits->n_queries++;
	rq->done = on_answered;
	rq->arg = folders;
	cluster_post(folders->cluster, rq);
}

/* ---- the text ---- */

/* Appends @bytes with a unit, between @before and @after. */
static int write_size(struct buf *out, const char *before, uint64_t bytes, const char *after)
{
	static const char *const units[] = { "kB", "MB", "GB", "TB" };
	double size = (double)bytes / 1000;
	size_t unit = 0;

	for (; size >= 1000 && unit + 1 < ARRAY_LEN(units); unit++)
		size /= 1000;
	return buf_printf(out, "%s%.1f %s%s", before, size, units[unit], after);
}

int waits_write(const char *name, const struct rpc_copy *copy, struct buf *out)
{
	const uint64_t left_s = copy->rate > 0 ? copy->bytes_left / copy->rate : 0;
	char duration[DURATION_TEXT_MAX];
	int r;

	if (copy->step == COPY_STEP_COLLECTING)
		return buf_printf(out, "; the Kubo of %s is collecting garbage", name);
	if (copy->step != COPY_STEP_FETCHING && copy->step != COPY_STEP_CHECKING)
		return 0;
	r = buf_printf(out, "; %s is %s", name,
		       copy->step == COPY_STEP_FETCHING ? "fetching it" : "checking its copy");
	if (r == 0 && copy->bytes > 0)
		r = write_size(out, ": ", copy->bytes, " done");
	if (r < 0 || copy->bytes == 0)
		return r;
	r = write_size(out, " at ", copy->rate, "/s");
	if (r == 0 && copy->bytes_left > 0)
		r = write_size(out, ", at most ", copy->bytes_left, " left");
	if (r < 0 || left_s == 0 || left_s > ESTIMATE_MAX_S)
		return r;
	duration_format((int64_t)left_s * NS_PER_S, duration);
	return buf_printf(out, " (%s)", duration);
}

int folders_explain_wait(struct folders *folders, const struct cid *cid, struct buf *out)
{
	struct cluster *cluster = folders->cluster;
	struct rpc_copy own = { .step = COPY_STEP_NONE };
	struct store_txn *txn;
	int r = 0;

	if (atomic_load(&folders->is_drained) || !cluster->tracker)
		return 0;
	if (!cid && tracker_is_collecting(cluster->tracker))
		own.step = COPY_STEP_COLLECTING;
	if (cid && store_read(cluster->opt.store, &txn) == 0) {
		cluster_describe_copy(cluster, txn, cid, &own);
		store_read_end(txn);
	}
	if (!cid || own.step != COPY_STEP_NONE)
		return waits_write(THIS_PEER, &own, out);
	pthread_mutex_lock(&folders->lock);
	for (size_t i = 0; i < VERSIONS_MAX; i++) {
		const struct wait *wait = &folders->waits->versions[i];

		if (wait->answered_ms != 0 && clock_mono_ms() < wait->answered_ms + VALID_MS &&
		    cid_equal(&wait->cid, cid))
			r = waits_write(wait->peer, &wait->copy, out);
	}
	pthread_mutex_unlock(&folders->lock);
	return r;
}

int waits_new(struct folders *folders)
{
	folders->waits = calloc(1, sizeof(*folders->waits));
	return folders->waits ? 0 : -ENOMEM;
}

void waits_free(struct folders *folders)
{
	free(folders->waits);
}
