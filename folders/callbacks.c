/*
 * Implements struct content_cluster, the callbacks through which content/ pins and unpins the
 * versions of files/. Callbacks that post a cluster request block their thread of content/ until
 * the result arrives.
 */
#include <errno.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/members/seen.h"
#include "cluster/pins/change.h"
#include "cluster/pins/uploads.h"
#include "cluster/replicas/no_copies_self.h"
#include "cluster/rpc/query.h"
#include "cluster/shown.h"
#include "cluster/tracker/tracker.h"
#include "content/content.h"
#include "content/overlay/stamping.h"
#include "folders/joining/newcomer_steps.h"
#include "folders/versions/versions.h"
#include "fs/internal.h"
#include "util/clock.h"

/* ---- requests ---- */

/* What a waiting thread and the answer to its request share. During the shutdown, the thread gives
 * up before the answer arrives, so the last of the two frees the request and this structure. */
struct answer {
	struct cluster_request *rq;
	sem_t arrived;
	int status;
	atomic_int references;
};

static void release_answer(struct answer *answer)
{
	if (atomic_fetch_sub(&answer->references, 1) > 1)
		return;
	cluster_request_free(answer->rq);
	sem_destroy(&answer->arrived);
	free(answer);
}

static void on_ended(struct cluster_request *rq, int status)
{
	struct answer *answer = rq->arg;

	answer->status = status;
	sem_post(&answer->arrived);
	release_answer(answer);
}

/* Returns false if the shutdown has ended the wait. */
static bool wait_for_answer(struct fs *fs, struct answer *answer)
{
	while (!atomic_load(&fs->flushed)) {
		const struct timespec until = clock_timespec(clock_now_ns() + 100 * NS_PER_MS);

		if (sem_timedwait(&answer->arrived, &until) == 0)
			return true;
	}
	return false;
}

/* Posts @rq, waits for it, and returns its status, or -EROFS during the shutdown. Takes ownership
 * of @rq; NULL gives -ENOMEM. If @ret is not NULL, it receives the replies to a query. Several
 * threads may wait at once, so a query that waits for a vanished member delays only its caller. */
static int run_request(struct fs *fs, struct cluster_request *rq, struct cluster_replies **ret,
		       struct err *e)
{
	struct answer *answer;
	int r;

	if (atomic_load(&fs->flushed)) {
		cluster_request_free(rq);
		return err_sys(e, -EROFS, "cannot ask the peer");
	}
	answer = rq ? calloc(1, sizeof(*answer)) : NULL;
	if (!answer) {
		cluster_request_free(rq);
		return err_sys(e, -ENOMEM, "cannot ask the peer");
	}
	answer->rq = rq;
	sem_init(&answer->arrived, 0, 0);
	atomic_init(&answer->references, 2);
	rq->done = on_ended;
	rq->arg = answer;
	cluster_post(fs->cluster, rq);
	if (wait_for_answer(fs, answer)) {
		r = answer->status;
		*e = rq->error;
		if (ret)
			*ret = cluster_query_take(rq);
	} else {
		r = err_set(e, -EROFS, "the peer is shutting down");
	}
	release_answer(answer);
	return r;
}

_Static_assert(CHANGE_OTHER_UIDS_MAX == CLUSTER_OTHER_UIDS_MAX, "the lists are copied");

/* Runs the change @rq with run_request, and attributes it to @caller in the audit log. */
static int run_change(struct fs *fs, struct cluster_request *rq, const struct change_caller *caller,
		      struct err *e)
{
	if (rq) {
		rq->who = (struct cluster_who){ .uid = caller->uid,
						.pid = caller->pid,
						.n_other_uids = caller->n_other_uids };
		snprintf(rq->who.program, sizeof(rq->who.program), "%s", caller->program);
		snprintf(rq->who.address, sizeof(rq->who.address), "%s", caller->address);
		snprintf(rq->who.user, sizeof(rq->who.user), "%s", caller->user);
		memcpy(rq->who.other_uids, caller->other_uids, sizeof(rq->who.other_uids));
	}
	return run_request(fs, rq, NULL, e);
}

/* ---- whether members have a version ---- */

/* Returns whether the pin is meant for all peers, but no peer that holds copies has reported a
 * status. This peer then holds no copies either. */
static bool lacks_holders(const struct pin *pin, uint32_t statuses)
{
	return pin_is_for_all(pin) && (statuses & ~(1u << STATUS_CLUSTER_ERROR)) == 0;
}

/* Returns 1 if a peer to which the pin is allocated has pinned it, 0 if none has yet, or -errno.
 * @replies has the statuses of the other peers; with NULL, only this peer counts. */
static int is_held(struct fs *fs, const struct cid *cid, struct cluster_replies *replies,
		   struct err *e)
{
	char reason[CLUSTER_REASON_MAX] = "";
	uint32_t statuses = 0;
	struct store_txn *txn;
	struct pin_row row;
	struct pin pin;
	int r = store_read(fs->store, &txn);

	if (r < 0)
		return r;
	pin_init(&pin);
	r = pinset_find(txn, cid, &row);
	if (r == 0)
		r = pinset_decode(&row, &pin, e);
	if (r == 0)
		r = cluster_holders(fs->cluster, txn, &row, &pin, replies, &statuses, reason);
	if (r == 0 && replies && lacks_holders(&pin, statuses)) {
		reason[0] = '\0';
		r = no_copies_keep(fs->cluster, txn, row.serial, &pin, e);
	}
	pin_deinit(&pin);
	store_read_end(txn);
	if (r == -ENOENT) /* the pin was removed meanwhile, so nothing has to be stored */
		return 1;
	if (r < 0)
		return r;
	if (r > 0 || statuses & 1u << STATUS_PINNED)
		return 1;
	return replies && *reason ? err_set(e, -EIO, "%s", reason) : 0;
}

/* Returns the result of is_held. Queries the other peers only if this peer lacks the pin. */
static int is_safe(void *arg, const struct cid *cid, struct err *e)
{
	struct fs *fs = arg;
	struct cluster_replies *replies = NULL;
	struct cluster_request *rq;
	int r = is_held(fs, cid, NULL, e);

	if (r != 0)
		return r;
	rq = cluster_query_pin(cid, false);
	r = run_request(fs, rq, &replies, e);
	if (r == 0)
		r = is_held(fs, cid, replies, e);
	cluster_replies_free(replies);
	return r;
}

/* ---- changes ---- */

static int pin(void *arg, const struct version_pin *version, struct err *e)
{
	struct version_change change = { .name = version->name,
					 .replaces = version->replaces,
					 .moved = version->moved,
					 .partial = version->partial,
					 .size = version->size,
					 .age_s = version->age_s,
					 .borrows = version->borrows,
					 .anew = version->anew,
					 .lineage = version->lineage,
					 .abandons = version->abandons };
	struct err unsafe;

	if (!cid_defined(version->cid) && !version->replaces)
		return 0; /* the name never was a pin, or another member has changed it */
	cid_copy(&change.cid, version->cid);
	cid_copy(&change.base, version->base);
	cid_copy(&change.source, version->source);
	change.base_is_safe = cid_defined(version->cid) && cid_defined(version->base) &&
			      is_safe(arg, version->base, &unsafe) == 1;
	return run_change(arg, versions_change_new(&change), &version->caller, e);
}

static int pin_merge(void *arg, const struct merged *results, size_t n_results,
		     const struct lineage *heads, size_t n_heads, struct err *e)
{
	struct merge_result *pins = calloc(n_results, sizeof(*pins));
	struct cluster_request *rq;

	for (size_t i = 0; pins && i < n_results; i++)
		pins[i] = (struct merge_result){ &results[i].lineage, results[i].root.blocks };
	rq = pins ? versions_merge_new(pins, n_results, heads, n_heads) : NULL;
	free(pins);
	return run_request(arg, rq, NULL, e);
}

static int unpin(void *arg, const struct cid *cid, const struct change_caller *caller,
		 struct err *e)
{
	return run_change(arg, versions_removal_new(cid), caller, e);
}

/* ---- callbacks that do not block ---- */

static struct cluster *cluster_of(void *arg)
{
	return ((struct fs *)arg)->cluster;
}

static int may_change(void *arg, struct err *e)
{
	struct err reason;

	if (change_check_peer(cluster_of(arg), CHANGE_INPUT_FILES, &reason) == 0)
		return 0;
	return err_set(e, -EROFS, "%s", reason.msg);
}

static void keep(void *arg, int64_t since)
{
	versions_set_needed(cluster_of(arg), since);
}

static void hold(void *arg, const struct cid *cid)
{
	uploads_begin(cluster_of(arg), cid, 1);
}

static void release(void *arg, const struct cid *cid)
{
	struct fs *fs = arg;

	if (!atomic_load(&fs->flushed))
		uploads_end(fs->cluster, cid, 1);
}

static void delay_unpins(void *arg, bool delays)
{
	struct fs *fs = arg;

	if (!atomic_load(&fs->flushed))
		uploads_delay_unpins(fs->cluster, delays);
}

static int count_removal(void *arg, const struct cid *cid, struct err *e)
{
	return versions_count_removal(cluster_of(arg), cid, e);
}

static int check_removal(void *arg, const struct cid *cid, struct err *e)
{
	return versions_check_removal(cluster_of(arg), cid, e);
}

static void uncount_removal(void *arg)
{
	versions_uncount_removal(cluster_of(arg));
}

/* Returns the tracker, or NULL if the peer runs offline or the shutdown may have freed the
 * tracker. */
static struct tracker *tracker_of(void *arg)
{
	return atomic_load(&((struct fs *)arg)->flushed) ? NULL : cluster_tracker(cluster_of(arg));
}

static int request_room(void *arg, uint64_t bytes, struct err *e)
{
	struct tracker *tracker = tracker_of(arg);

	return tracker ? tracker_room_ask(tracker, bytes, e) : 0;
}

static uint64_t disk_floor(void *arg)
{
	struct tracker *tracker = tracker_of(arg);

	return tracker ? tracker_room_floor(tracker) : 0;
}

static int check_room_of(void *arg, const struct cid *cid, struct err *e)
{
	struct status_row status;
	struct store_txn *txn;
	struct pin_row row;
	int r = 0;

	if (store_read(((struct fs *)arg)->store, &txn) < 0)
		return 0;
	if (pinset_find(txn, cid, &row) == 0 && status_get(txn, row.serial, &status) == 0 &&
	    tracker_lacks_room(&status))
		r = err_set(e, -ENOSPC, "%.*s", (int)status.error_len, status.error);
	store_read_end(txn);
	return r;
}

static bool is_up(void *arg, const struct peerid *member)
{
	return seen_is_up(cluster_of(arg), member);
}

static bool wants_stamps(void *arg)
{
	return versions_are_stamped(cluster_of(arg));
}

static bool is_paused(void *arg)
{
	return newcomer_pauses_files(cluster_of(arg));
}

static bool has_relative(void *arg, const struct lineage *lineage)
{
	return versions_have_relative(cluster_of(arg), lineage);
}

static bool take_merge(void *arg, struct lineage **ret, size_t *ret_n)
{
	return versions_take_merge(cluster_of(arg), ret, ret_n);
}

static void end_merge(void *arg, const struct lineage *own, const struct err *e)
{
	struct fs *fs = arg;

	if (!atomic_load(&fs->flushed))
		versions_end_merge(fs->cluster, own, e);
}

void files_cluster(struct fs *fs, struct content_cluster *ret)
{
	const struct cluster_options *options = cluster_options(fs->cluster);

	*ret = (struct content_cluster){ .pin = pin,
					 .pin_merge = pin_merge,
					 .unpin = unpin,
					 .is_safe = is_safe,
					 .may_change = may_change,
					 .keep = keep,
					 .hold = hold,
					 .release = release,
					 .delay_unpins = delay_unpins,
					 .count_removal = count_removal,
					 .check_removal = check_removal,
					 .uncount_removal = uncount_removal,
					 .request_room = request_room,
					 .disk_floor = disk_floor,
					 .check_room_of = check_room_of,
					 .is_up = is_up,
					 .wants_stamps = wants_stamps,
					 .is_paused = is_paused,
					 .has_relative = has_relative,
					 .take_merge = take_merge,
					 .end_merge = end_merge,
					 .self = options->self,
					 .host = options->config->peername,
					 .is_follower = options->config->follower_mode,
					 .arg = fs };
}

/* ---- for a peer that joins a cluster ---- */

static int add_unstored(void *arg, const char *name, const struct cid *base, mode_t mode)
{
	struct unstored_name entry = { .is_file = S_ISREG(mode), .is_removed = mode == 0 };

	snprintf(entry.name, sizeof(entry.name), "%s", name);
	cid_copy(&entry.base, base);
	return buf_append(arg, &entry, sizeof(entry));
}

int files_list_unstored(void *fs, struct buf *ret)
{
	return content_each_unstored(((struct fs *)fs)->content, add_unstored, ret);
}

int files_rename_unstored(void *fs, const char *from, const char *to)
{
	return content_rename_unstored(((struct fs *)fs)->content, from, to);
}
