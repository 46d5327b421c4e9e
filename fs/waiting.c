#include "fs/waiting.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/pins/change.h"
#include "fs/caller.h"
#include "fs/internal.h"
#include "fs/ops/previous.h"
#include "util/backoff.h"
#include "util/clock.h"

#define CHECK_MS 250 /* interval between two checks of the deadlines */
/* The timeout while the kernel holds a folder's lock. Together with CHECK_MS, it is below 2 s. */
#define FOLDER_MS 1700
/* assumed speed of reading or writing a dump on a very slow disk */
#define BULK_BYTES_PER_S (4u << 20)
#define RESTORE_MS_MAX 30000 /* longest pause between two attempts to restore a pin */

struct waiting_set {
	uv_timer_t timer; /* runs only while requests wait */
	uv_async_t added; /* starts the timer from any thread */
	int64_t deadline_ms;
	pthread_mutex_t lock; /* protects the fields below */
	bool is_open;         /* the handles can be used; only the loop changes it */
	bool is_asleep;       /* the timer has stopped, and @added was not sent since */
	struct list list;
};

/* A pending cluster request, and the actions that follow its result. After the request is posted,
 * only the loop thread uses this struct. */
struct waiting {
	struct list link; /* entry in waiting_set.list, protected by its lock */
	struct fs *fs;
	/* The kernel's request, or NULL if it was answered or no program waits for the result. */
	struct fuse_req *req;
	struct cluster_request *rq; /* NULL between two attempts to restore a pin */
	struct call_after after;
	struct stat attr; /* the attributes for REPLY_ATTR */
	int64_t began_ms, until_ms;
	int64_t pause_ms; /* the last retry delay, or 0 before the first retry */
	bool large;       /* the request is a bulk operation: commits extend its deadline */
	bool interrupted; /* the request was cancelled before it started */
	bool recorded;    /* an error was recorded before the request had finished */
	bool restores;    /* the request restores a pin that the program has removed */
	char path[CALL_PATH_MAX];
};

/* ---- the set ---- */

struct waiting_set *waiting_set_new(int64_t deadline_ms)
{
	struct waiting_set *set = calloc(1, sizeof(*set));

	if (!set)
		return NULL;
	set->deadline_ms = deadline_ms;
	list_init(&set->list);
	pthread_mutex_init(&set->lock, NULL);
	return set;
}

void waiting_set_free(struct waiting_set *set)
{
	if (!set)
		return;
	pthread_mutex_destroy(&set->lock);
	free(set);
}

static struct waiting *waiting_new(struct fs *fs, const struct call_after *after, const char *path)
{
	struct waiting *waiting = calloc(1, sizeof(*waiting));

	if (!waiting)
		return NULL;
	waiting->fs = fs;
	waiting->after = *after;
	snprintf(waiting->path, sizeof(waiting->path), "%s", path);
	if (after->handle)
		handle_ref(after->handle);
	if (after->busy)
		atomic_store(after->busy, true);
	return waiting;
}

static void end_busy(struct waiting *waiting)
{
	if (waiting->after.busy)
		atomic_store(waiting->after.busy, false);
	waiting->after.busy = NULL;
}

static void waiting_free(struct waiting *waiting)
{
	end_busy(waiting);
	handle_unref(waiting->after.handle);
	free(waiting);
}

static void waiting_add(struct waiting *waiting)
{
	struct waiting_set *set = waiting->fs->waiting;

	pthread_mutex_lock(&set->lock);
	list_add_tail(&set->list, &waiting->link);
	if (set->is_open && set->is_asleep)
		uv_async_send(&set->added);
	set->is_asleep = false;
	pthread_mutex_unlock(&set->lock);
}

static void waiting_remove(struct waiting *waiting)
{
	struct waiting_set *set = waiting->fs->waiting;

	pthread_mutex_lock(&set->lock);
	list_del(&waiting->link);
	pthread_mutex_unlock(&set->lock);
}

static void request_done(struct cluster_request *rq, int status);

/* Posts @rq. The loop thread then owns @waiting, and may answer the kernel at any time. */
static void waiting_post(struct waiting *waiting, struct cluster_request *rq)
{
	rq->arg = waiting;
	rq->done = request_done;
	waiting->rq = rq;
	waiting_add(waiting);
	cluster_post(waiting->fs->cluster, rq);
}

/* ---- the answer ---- */

/* Answers with an error. The kernel sends no RELEASE after a failed open, so the handle of an open
 * is marked for the FUSE thread to free. */
static void answer_error(struct waiting *waiting, int code)
{
	if (waiting->after.reply == REPLY_OPEN)
		atomic_store(&waiting->after.handle->abandoned, true);
	else if (waiting->after.handle)
		atomic_store(&waiting->after.handle->failed, code);
	fuse_reply_err(waiting->req, -code);
}

static void waiting_answer(struct waiting *waiting, int status)
{
	if (status < 0) {
		answer_error(waiting, status);
		return;
	}
	switch (waiting->after.reply) {
	case REPLY_NOTHING:
		fuse_reply_err(waiting->req, 0);
		break;
	case REPLY_WRITTEN:
		fuse_reply_write(waiting->req, waiting->after.written);
		break;
	case REPLY_ATTR:
		fuse_reply_attr(waiting->req, &waiting->attr, 0);
		break;
	case REPLY_OPEN:
		/* The kernel has cached the size of another text. ESTALE makes it look up the name
		 * again, and find the revision that files_publish_prepared makes of this text. */
		if (fuse_reply_err(waiting->req, ESTALE) < 0)
			atomic_store(&waiting->after.handle->abandoned, true);
		break;
	}
}

/* Answers as after a success, although the request has failed with @code, or still runs. The end of
 * the request then concerns nobody. */
static void answer_anyway(struct waiting *waiting, int code)
{
	if (waiting->req) {
		waiting->after.then(waiting->after.handle, waiting->rq, code);
		end_busy(waiting);
		waiting_answer(waiting, 0);
	}
	end_busy(waiting);
	handle_unref(waiting->after.handle);
	waiting->after = (struct call_after){ .reply = REPLY_NOTHING };
	waiting->req = NULL;
	waiting->recorded = true;
}

/* ---- restoring pins that a program has removed and not written again ---- */

/* Posts a request that restores the removed pin. Returns false if out of memory. */
static bool restore(struct waiting *waiting)
{
	const struct handle *handle = waiting->after.handle;
	struct cluster_request *rq = previous_request(handle, handle->old_serial);

	if (!rq)
		return false;
	waiting->restores = true;
	waiting->recorded = false;
	rq->who = handle->who;
	waiting_post(waiting, rq);
	return true;
}

/* Returns whether a failed restore is retried. Without the pin, all peers would lose its content,
 * so a running import or a full disk must only delay the restore. */
static bool will_repeat(const struct waiting *waiting, int status)
{
	return waiting->restores && status < 0 && waiting->fs->waiting->is_open &&
	       status != -EROFS && status != -EINVAL;
}

static void repeat_later(struct waiting *waiting)
{
	waiting->rq = NULL;
	waiting->pause_ms = backoff_next_ms(waiting->pause_ms, CHECK_MS, RESTORE_MS_MAX);
	waiting->until_ms = clock_mono_ms() + waiting->pause_ms;
	waiting_add(waiting);
}

/* Returns whether to roll back an edit, which is an unpin followed by a pin. That is necessary if
 * the pin was refused, or if the program or the mount is ending after the unpin. */
static bool must_restore(const struct waiting *waiting, int status)
{
	const struct handle *handle = waiting->after.handle;

	if (!waiting->after.returns || waiting->restores || handle->old.len == 0)
		return false;
	if (!waiting->rq->items[0].unpin)
		return status < 0 && !atomic_load(&handle->committed) &&
		       previous_was_edit(handle, status);
	return status == 0 && waiting->req &&
	       (atomic_load(&waiting->fs->frozen) ||
		caller_is_dying(fuse_req_ctx(waiting->req)->pid));
}

/* ---- the result ---- */

static void record_refusal(struct waiting *waiting, int status, bool repeats)
{
	char reason[sizeof(waiting->rq->error.msg) + 128];

	if (status >= 0 || waiting->recorded || (repeats && waiting->pause_ms > 0))
		return;
	snprintf(reason, sizeof(reason), "%s%s", waiting->rq->error.msg,
		 repeats ? " (the previous pin returns as soon as possible: to unpin, remove it "
			   "then)"
			 : "");
	fs_record(waiting->fs, &waiting->rq->who, waiting->path, status, reason);
}

static void note_result(struct waiting *waiting, int status)
{
	struct handle *handle = waiting->after.handle;

	if (handle && status == 0) {
		/* the request may succeed although a timeout was reported before */
		atomic_store(&handle->failed, 0);
		atomic_store(&handle->committed, true);
	}
	/* The kernel was answered early, and the request was cancelled or has failed since. */
	if (handle && status < 0 && !waiting->req)
		atomic_store(&handle->failed, status);
	/* Mark a failed open before the FUSE thread can read its text. */
	if (handle && status < 0 && waiting->after.reply == REPLY_OPEN)
		atomic_store(&handle->abandoned, true);
	if (status == 0 && waiting->rq->verb == CLUSTER_CLEAN) /* state/ gets a new node */
		atomic_fetch_add(&waiting->fs->state_removed, 1);
	if (handle && waiting->rq->verb == CLUSTER_CHANGE)
		atomic_store(&handle->refused, cluster_change_of(waiting->rq)->refused);
	if (waiting->after.then)
		waiting->after.then(handle, waiting->rq, status);
}

static void request_done(struct cluster_request *rq, int status) /* loop's thread */
{
	struct waiting *waiting = rq->arg;
	bool repeats = will_repeat(waiting, status), restores;

	waiting_remove(waiting);
	if (status < 0 && waiting->after.never_fails)
		answer_anyway(waiting, status);
	record_refusal(waiting, status, repeats);
	if (!waiting->restores)
		note_result(waiting, status);
	restores = must_restore(waiting, status) && restore(waiting);
	if (restores && status == 0 && atomic_load(&waiting->fs->frozen))
		status = -EROFS;
	/* After end_busy, the FUSE thread can change the handle, and previous_take can take the
	 * removed pin's document, which is needed until the pin is restored. */
	if (!restores && !(repeats && waiting->after.then))
		end_busy(waiting);
	if (waiting->req && waiting->after.reply != REPLY_OPEN)
		call_forget_seen(waiting->fs, fuse_req_ctx(waiting->req)->pid);
	if (waiting->req)
		waiting_answer(waiting, status);
	waiting->req = NULL;
	cluster_request_free(rq);
	if (repeats)
		repeat_later(waiting);
	else if (!restores)
		waiting_free(waiting);
}

/* ---- deadlines ---- */

int64_t waiting_deadline(int64_t configured_ms, bool folder, uint64_t bytes)
{
	int64_t bulk = (int64_t)(bytes / BULK_BYTES_PER_S) * 1000;

	if (bytes > 0)
		return configured_ms + bulk;
	return folder && configured_ms > FOLDER_MS ? FOLDER_MS : configured_ms;
}

static void set_deadline(struct call *call, struct waiting *waiting,
			 const struct cluster_request *rq)
{
	bool dumps = rq->verb == CLUSTER_IMPORT || rq->verb == CLUSTER_CLEAN ||
		     rq->verb == CLUSTER_BACKUP || rq->verb == CLUSTER_ALLOW;
	const struct store_info *info = dumps ? call_info(call) : NULL;
	uint64_t bytes = rq->input_bytes + (info ? info->export_bytes + 1 : 0);
	const int64_t wait_ms =
	    rq->lasts_while_awaited
		? call->fs->request_limit_ms
		: waiting_deadline(call->fs->waiting->deadline_ms, call->holds_folder, bytes);

	waiting->large = bytes > 0;
	waiting->began_ms = clock_mono_ms();
	waiting->until_ms = wait_ms < INT64_MAX ? waiting->began_ms + wait_ms : INT64_MAX;
}

static void answer_early(struct waiting *waiting, int code, const char *reason)
{
	waiting->recorded = true;
	fs_record(waiting->fs, &waiting->rq->who, waiting->path, code, reason);
	answer_error(waiting, code);
	waiting->req = NULL;
}

/* Answers a request whose deadline has passed. Cancels the request if it has not started, so that
 * the change is not made after its error was reported. */
static void waiting_time_out(struct waiting *waiting)
{
	bool never = cluster_request_cancel(waiting->rq);
	struct err e = { 0 };
	bool blocked = cluster_blocked(waiting->fs->cluster, &e) < 0;
	const char *waits_for = waiting->rq->waits_for;
	const char *cause = "the disk is slow, or a long operation is running";
	char reason[sizeof(e.msg) + 128];

	if (waiting->after.never_fails) {
		answer_anyway(waiting, -ETIMEDOUT);
		return;
	}
	if (waiting->rq->lasts_while_awaited) {
		answer_early(waiting, -ETIMEDOUT,
			     waiting->fs->waiting->is_open ? FS_REQUEST_LIMIT_REASON
							   : "the peer is shutting down");
		return;
	}
	/* These requests need the agreement of other peers. */
	if (never && blocked &&
	    (waiting->rq->verb == CLUSTER_CHANGE || waiting->rq->verb == CLUSTER_IMPORT)) {
		snprintf(reason, sizeof(reason), "%s (nothing was changed)", e.msg);
		answer_early(waiting, e.code, reason);
		return;
	}
	if (waits_for)
		cause = waits_for;
	else if (blocked)
		cause = e.msg;
	snprintf(reason, sizeof(reason), "timed out after %" PRId64 ".%" PRId64 " s: %s; %s",
		 (waiting->until_ms - waiting->began_ms) / 1000,
		 (waiting->until_ms - waiting->began_ms) % 1000 / 100, cause,
		 never ? "cancelled before it started, nothing was changed"
		       : "the change may still be committed, check before retrying");
	answer_early(waiting, -ETIMEDOUT, reason);
}

/* The kernel reports every signal; SIGCHLD or SIGWINCH must not cancel anything. */
static bool cancel_interrupted(struct waiting *waiting)
{
	return fuse_req_interrupted(waiting->req) &&
	       caller_is_stopping(fuse_req_ctx(waiting->req)->pid) &&
	       cluster_request_cancel(waiting->rq);
}

static bool is_due(struct waiting *waiting, int64_t now)
{
	if (!waiting->req)
		return !waiting->rq && waiting->until_ms <= now;
	waiting->interrupted = cancel_interrupted(waiting);
	if (waiting->large) {
		int64_t until =
		    store_progress_ms(waiting->fs->store) + waiting->fs->waiting->deadline_ms;

		waiting->until_ms = until > waiting->until_ms ? until : waiting->until_ms;
	}
	return waiting->interrupted || waiting->until_ms <= now;
}

static struct waiting *next_due(struct waiting_set *set, int64_t now)
{
	struct waiting *due = NULL;

	pthread_mutex_lock(&set->lock);
	list_each_entry (struct waiting, waiting, &set->list, link) {
		if (is_due(waiting, now)) {
			due = waiting;
			break;
		}
	}
	pthread_mutex_unlock(&set->lock);
	return due;
}

static void waiting_check(struct waiting_set *set, int64_t now)
{
	struct waiting *waiting;

	/* Only this thread removes requests, so @waiting stays valid. */
	while ((waiting = next_due(set, now))) {
		if (!waiting->rq) {
			waiting_remove(waiting);
			if (!restore(waiting))
				waiting_free(waiting);
		} else if (waiting->interrupted) {
			answer_early(
			    waiting, -EINTR,
			    waiting->rq->lasts_while_awaited
				? "stopped, because the calling program was interrupted"
				: "cancelled before it started, because the calling program was "
				  "interrupted");
		} else {
			waiting_time_out(waiting);
		}
	}
}

static void on_timer(uv_timer_t *timer)
{
	struct waiting_set *set = container_of(timer, struct waiting_set, timer);

	waiting_check(set, clock_mono_ms());
	pthread_mutex_lock(&set->lock);
	set->is_asleep = list_empty(&set->list);
	if (set->is_asleep)
		uv_timer_stop(timer);
	pthread_mutex_unlock(&set->lock);
}

static void on_added(uv_async_t *added)
{
	uv_timer_start(&container_of(added, struct waiting_set, added)->timer, on_timer, CHECK_MS,
		       CHECK_MS);
}

void waiting_set_start(struct waiting_set *set, uv_loop_t *loop)
{
	uv_timer_init(loop, &set->timer);
	uv_async_init(loop, &set->added, on_added); /* only the first one of a loop can fail */
	pthread_mutex_lock(&set->lock);
	set->is_open = true;
	pthread_mutex_unlock(&set->lock);
	on_added(&set->added);
}

void waiting_set_stop(struct waiting_set *set)
{
	pthread_mutex_lock(&set->lock);
	if (set->is_open) {
		uv_close((uv_handle_t *)&set->timer, NULL);
		uv_close((uv_handle_t *)&set->added, NULL);
	}
	set->is_open = false;
	pthread_mutex_unlock(&set->lock);
	waiting_check(set, INT64_MAX); /* This makes a last attempt to restore pins. */
}

/* ---- posting ---- */

int call_post(struct call *call, struct cluster_request *rq, const struct call_after *after)
{
	bool is_query = rq && (rq->verb == CLUSTER_STATUSES || rq->verb == CLUSTER_ERRORS ||
			       rq->verb == CLUSTER_MISSING);
	bool refused = atomic_load(&call->fs->frozen) || (call->fs->opt.read_only && !is_query);
	struct waiting *waiting =
	    rq && !refused ? waiting_new(call->fs, after, call_path(call)) : NULL;

	if (!waiting) {
		int code = rq && refused ? -EROFS : -ENOMEM;

		cluster_request_free(rq);
		if (after->handle && after->reply != REPLY_OPEN)
			atomic_store(&after->handle->failed, code);
		if (is_query)
			return code;
		if (code == -ENOMEM)
			return call_refuse(call, code, "out of memory");
		return call_refuse(call, code, "%s",
				   call->fs->opt.read_only ? "the mount is read-only (option ro)"
							   : "the peer is shutting down");
	}
	waiting->req = call->req;
	waiting->attr = call->attr;
	set_deadline(call, waiting, rq);
	if (after->by_opener)
		rq->who = after->handle->who;
	else
		call_who(call->req, &rq->who);
	waiting_post(waiting, rq);
	return CALL_LATER;
}

/* ---- changes that no kernel request waits for ---- */

/* The wait is short, because it blocks the FUSE thread for all users. */
#define LATE_MS 1500
#define LATE_CHECK_US 1000

/* This wait cannot deadlock: the loop waits for the FUSE thread only during the shutdown, after it
 * has set fs->frozen. */
bool waiting_await_idle(const struct handle *handle)
{
	int64_t until = clock_mono_ms() + LATE_MS;

	while (atomic_load(&handle->busy) && !atomic_load(&handle->fs->frozen) &&
	       clock_mono_ms() < until)
		usleep(LATE_CHECK_US);
	return !atomic_load(&handle->busy);
}

void waiting_post_late(struct handle *handle, struct cluster_request *rq)
{
	const struct call_after after = { .handle = handle,
					  .busy = &handle->busy,
					  .returns = true };
	struct waiting *waiting;
	char path[CALL_PATH_MAX];

	handle_path(handle, path);
	waiting = waiting_new(handle->fs, &after, path);
	if (waiting && rq) {
		rq->who = handle->who;
		waiting_post(waiting, rq);
	} else if (!waiting || !restore(waiting)) {
		fs_record(handle->fs, &handle->who, path, -ENOMEM,
			  "out of memory: nothing was changed");
		cluster_request_free(rq);
		if (waiting)
			waiting_free(waiting);
		return;
	}
	if (cluster_blocked(handle->fs->cluster, NULL) == 0)
		waiting_await_idle(handle);
	call_forget_seen(handle->fs, handle->opener);
}
