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
#include "util/clock.h"

#define CHECK_MS 250 /* interval between two checks of the deadlines */
/* deadline while the kernel holds a folder's lock; with CHECK_MS at most 2 s */
#define FOLDER_MS 1700
/* assumed speed of reading or writing a dump on a very slow disk */
#define BULK_BYTES_PER_S (4u << 20)
#define RESTORE_MS_MAX 30000 /* longest pause between two attempts to restore a pin */

struct waiting_set {
	uv_timer_t timer;
	bool timer_open;
	int64_t deadline_ms;
	pthread_mutex_t lock; /* protects the list */
	struct list list;
};

/* A request to the peer, and what follows its result. Loop's thread, once it is posted. */
struct waiting {
	struct list link; /* in waiting_set.list, under its lock */
	struct fs *fs;
	struct fuse_req *req;       /* NULL: it was answered, or no program waits for its result */
	struct cluster_request *rq; /* NULL: a pause until the next attempt to restore a pin */
	struct call_after after;
	struct stat attr; /* REPLY_ATTR */
	int64_t began_ms, until_ms;
	int64_t pause_ms; /* the last pause; 0: none yet */
	bool large;       /* reads or writes many pins: it may take longer while it commits */
	bool interrupted; /* cancelled before it started */
	bool recorded;    /* the reason of its refusal, before the peer had finished */
	bool restores;    /* the request pins again what the program has removed */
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
	struct waiting *w = calloc(1, sizeof(*w));

	if (!w)
		return NULL;
	w->fs = fs;
	w->after = *after;
	snprintf(w->path, sizeof(w->path), "%s", path);
	if (after->handle)
		handle_ref(after->handle);
	if (after->busy)
		atomic_store(after->busy, true);
	return w;
}

static void end_busy(struct waiting *w)
{
	if (w->after.busy)
		atomic_store(w->after.busy, false);
	w->after.busy = NULL;
}

static void waiting_free(struct waiting *w)
{
	end_busy(w);
	handle_unref(w->after.handle);
	free(w);
}

static void waiting_add(struct waiting *w)
{
	struct waiting_set *set = w->fs->waiting;

	pthread_mutex_lock(&set->lock);
	list_add_tail(&set->list, &w->link);
	pthread_mutex_unlock(&set->lock);
}

static void waiting_remove(struct waiting *w)
{
	struct waiting_set *set = w->fs->waiting;

	pthread_mutex_lock(&set->lock);
	list_del(&w->link);
	pthread_mutex_unlock(&set->lock);
}

static void request_done(struct cluster_request *rq, int status);

/* From here on, the loop's thread has the request, and may answer the kernel. */
static void waiting_post(struct waiting *w, struct cluster_request *rq)
{
	rq->arg = w;
	rq->done = request_done;
	w->rq = rq;
	waiting_add(w);
	cluster_post(w->fs->cluster, rq);
}

/* ---- the answer ---- */

/* A failed open gets no RELEASE from the kernel: marks its handle for the FUSE thread to free. */
static void answer_error(struct waiting *w, int code)
{
	if (w->after.reply == REPLY_OPEN)
		atomic_store(&w->after.handle->abandoned, true);
	else if (w->after.handle)
		atomic_store(&w->after.handle->failed, code);
	fuse_reply_err(w->req, -code);
}

static void waiting_answer(struct waiting *w, int status)
{
	if (status < 0) {
		answer_error(w, status);
		return;
	}
	switch (w->after.reply) {
	case REPLY_NOTHING:
		fuse_reply_err(w->req, 0);
		break;
	case REPLY_WRITTEN:
		fuse_reply_write(w->req, w->after.written);
		break;
	case REPLY_ATTR:
		fuse_reply_attr(w->req, &w->attr, 0);
		break;
	case REPLY_OPEN:
		/* The kernel knows the size of another text: it looks up the name again, and
		 * files_publish_prepared has made a revision of this text. */
		if (fuse_reply_err(w->req, ESTALE) < 0)
			atomic_store(&w->after.handle->abandoned, true);
		break;
	}
}

/* ---- pins that return, because the program that removed them has not written them again ---- */

/* False: out of memory. */
static bool restore(struct waiting *w)
{
	const struct handle *h = w->after.handle;
	struct cluster_request *rq = previous_request(h, h->old_serial);

	if (!rq)
		return false;
	w->restores = true;
	w->recorded = false;
	rq->who = h->who;
	waiting_post(w, rq);
	return true;
}

/* Without the pin, its content would be lost on all peers: a running import or a full disk must not
 * prevent its return for ever. */
static bool will_repeat(const struct waiting *w, int status)
{
	return w->restores && status < 0 && w->fs->waiting->timer_open && status != -EROFS &&
	       status != -EINVAL;
}

static void repeat_later(struct waiting *w)
{
	w->rq = NULL;
	w->pause_ms = w->pause_ms ? 2 * w->pause_ms : CHECK_MS;
	if (w->pause_ms > RESTORE_MS_MAX)
		w->pause_ms = RESTORE_MS_MAX;
	w->until_ms = clock_mono_ms() + w->pause_ms;
	waiting_add(w);
}

/* An edit is undone if its second half was refused, or if the program cannot make it after the
 * first one, because it or the mount is ending. */
static bool must_restore(const struct waiting *w, int status)
{
	const struct handle *h = w->after.handle;

	if (!w->after.returns || w->restores || h->old.len == 0)
		return false;
	if (!w->rq->items[0].unpin)
		return status < 0 && !atomic_load(&h->committed) && previous_was_edit(h, status);
	return status == 0 && w->req &&
	       (atomic_load(&w->fs->frozen) || caller_is_dying(fuse_req_ctx(w->req)->pid));
}

/* ---- the result ---- */

static void record_refusal(struct waiting *w, int status, bool repeats)
{
	char reason[sizeof(w->rq->error.msg) + 128];

	if (status >= 0 || w->recorded || (repeats && w->pause_ms > 0))
		return;
	snprintf(reason, sizeof(reason), "%s%s", w->rq->error.msg,
		 repeats ? " (the previous pin returns as soon as possible: to unpin, remove it "
			   "then)"
			 : "");
	fs_record(w->fs, &w->rq->who, w->path, status, reason);
}

static void note_result(struct waiting *w, int status)
{
	struct handle *h = w->after.handle;

	if (h && status == 0) {
		/* the request may succeed although a timeout was reported before */
		atomic_store(&h->failed, 0);
		atomic_store(&h->committed, true);
	}
	if (h && status < 0 && !w->req) /* it was cancelled, or failed later */
		atomic_store(&h->failed, status);
	if (status < 0 &&
	    w->after.reply == REPLY_OPEN) /* before the FUSE thread can read the text */
		atomic_store(&h->abandoned, true);
	if (status == 0 && w->rq->verb == CLUSTER_CLEAN) /* state/ gets a new node */
		atomic_fetch_add(&w->fs->state_removed, 1);
	if (h && w->rq->verb == CLUSTER_CHANGE)
		atomic_store(&h->refused, cluster_change_of(w->rq)->refused);
	if (w->after.then)
		w->after.then(h, w->rq, status);
}

static void request_done(struct cluster_request *rq, int status) /* loop's thread */
{
	struct waiting *w = rq->arg;
	bool repeats = will_repeat(w, status), restores;

	waiting_remove(w);
	record_refusal(w, status, repeats);
	if (!w->restores)
		note_result(w, status);
	restores = must_restore(w, status) && restore(w);
	if (restores && status == 0 && atomic_load(&w->fs->frozen))
		status = -EROFS;
	/* From here on, the FUSE thread can change the handle, and previous_take the document of a
	 * removal, which is needed until the pin is back. */
	if (!restores && !(repeats && w->after.then))
		end_busy(w);
	if (w->req && w->after.reply != REPLY_OPEN)
		call_forget_seen(w->fs, fuse_req_ctx(w->req)->pid);
	if (w->req)
		waiting_answer(w, status);
	w->req = NULL;
	cluster_request_free(rq);
	if (repeats)
		repeat_later(w);
	else if (!restores)
		waiting_free(w);
}

/* ---- deadlines ---- */

int64_t waiting_deadline(int64_t configured_ms, bool folder, uint64_t bytes)
{
	int64_t bulk = (int64_t)(bytes / BULK_BYTES_PER_S) * 1000;

	if (bytes > 0)
		return configured_ms + bulk;
	return folder && configured_ms > FOLDER_MS ? FOLDER_MS : configured_ms;
}

static void set_deadline(struct call *c, struct waiting *w, const struct cluster_request *rq)
{
	bool dumps = rq->verb == CLUSTER_IMPORT || rq->verb == CLUSTER_CLEAN ||
		     rq->verb == CLUSTER_BACKUP || rq->verb == CLUSTER_ALLOW;
	const struct store_info *info = dumps ? call_info(c) : NULL;
	uint64_t bytes = rq->input_bytes + (info ? info->export_bytes + 1 : 0);

	w->large = bytes > 0;
	w->began_ms = clock_mono_ms();
	w->until_ms =
	    w->began_ms + waiting_deadline(c->fs->waiting->deadline_ms, c->holds_folder, bytes);
}

static void answer_early(struct waiting *w, int code, const char *reason)
{
	w->recorded = true;
	fs_record(w->fs, &w->rq->who, w->path, code, reason);
	answer_error(w, code);
	w->req = NULL;
}

/* Answers a request whose deadline has passed. One that has not started is cancelled: no change
 * is better than one that is made after its error was reported. */
static void waiting_time_out(struct waiting *w)
{
	bool never = cluster_request_cancel(w->rq);
	struct err e = { 0 };
	bool blocked = cluster_blocked(w->fs->cluster, &e) < 0;
	char reason[sizeof(e.msg) + 128];

	/* These requests need the agreement of other peers. */
	if (never && blocked && (w->rq->verb == CLUSTER_CHANGE || w->rq->verb == CLUSTER_IMPORT)) {
		snprintf(reason, sizeof(reason), "%s (nothing was changed)", e.msg);
		answer_early(w, e.code, reason);
		return;
	}
	snprintf(reason, sizeof(reason), "timed out after %" PRId64 ".%" PRId64 " s: %s; %s",
		 (w->until_ms - w->began_ms) / 1000, (w->until_ms - w->began_ms) % 1000 / 100,
		 blocked ? e.msg : "the disk is slow, or a long operation is running",
		 never ? "cancelled before it started, nothing was changed"
		       : "the change may still be committed, check before retrying");
	answer_early(w, -ETIMEDOUT, reason);
}

/* The kernel reports every signal; SIGCHLD or SIGWINCH must not cancel anything. */
static bool cancel_interrupted(struct waiting *w)
{
	return fuse_req_interrupted(w->req) && caller_is_stopping(fuse_req_ctx(w->req)->pid) &&
	       cluster_request_cancel(w->rq);
}

static bool is_due(struct waiting *w, int64_t now)
{
	if (!w->req)
		return !w->rq && w->until_ms <= now;
	w->interrupted = cancel_interrupted(w);
	if (w->large) {
		int64_t until = store_progress_ms(w->fs->store) + w->fs->waiting->deadline_ms;

		w->until_ms = until > w->until_ms ? until : w->until_ms;
	}
	return w->interrupted || w->until_ms <= now;
}

static struct waiting *next_due(struct waiting_set *set, int64_t now)
{
	struct waiting *due = NULL;

	pthread_mutex_lock(&set->lock);
	list_each_entry (struct waiting, w, &set->list, link) {
		if (is_due(w, now)) {
			due = w;
			break;
		}
	}
	pthread_mutex_unlock(&set->lock);
	return due;
}

static void waiting_check(struct waiting_set *set, int64_t now)
{
	struct waiting *w;

	/* Only this thread removes requests, so @w stays valid. */
	while ((w = next_due(set, now))) {
		if (!w->rq) {
			waiting_remove(w);
			if (!restore(w))
				waiting_free(w);
		} else if (w->interrupted) {
			answer_early(w, -EINTR,
				     "cancelled before it started, because the calling program was "
				     "interrupted");
		} else {
			waiting_time_out(w);
		}
	}
}

static void on_timer(uv_timer_t *timer)
{
	waiting_check(container_of(timer, struct waiting_set, timer), clock_mono_ms());
}

void waiting_set_start(struct waiting_set *set, uv_loop_t *loop)
{
	uv_timer_init(loop, &set->timer);
	set->timer_open = true;
	uv_timer_start(&set->timer, on_timer, CHECK_MS, CHECK_MS);
}

void waiting_set_stop(struct waiting_set *set)
{
	if (set->timer_open)
		uv_close((uv_handle_t *)&set->timer, NULL);
	set->timer_open = false;
	waiting_check(set, INT64_MAX); /* the last attempts */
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

#define LATE_MS 1500 /* other users' requests wait for this thread too */
#define LATE_CHECK_US 1000

/* No deadlock: the loop waits for the FUSE thread only at the end, after setting frozen. */
static void wait_for_end(const struct handle *h)
{
	int64_t until = clock_mono_ms() + LATE_MS;

	while (atomic_load(&h->busy) && !atomic_load(&h->fs->frozen) && clock_mono_ms() < until)
		usleep(LATE_CHECK_US);
}

void waiting_post_late(struct handle *h, struct cluster_request *rq)
{
	const struct call_after after = { .handle = h, .busy = &h->busy, .returns = true };
	struct waiting *w;
	char path[CALL_PATH_MAX];

	handle_path(h, path);
	w = waiting_new(h->fs, &after, path);
	if (w && rq) {
		rq->who = h->who;
		waiting_post(w, rq);
	} else if (!w || !restore(w)) {
		fs_record(h->fs, &h->who, path, -ENOMEM, "out of memory: nothing was changed");
		cluster_request_free(rq);
		if (w)
			waiting_free(w);
		return;
	}
	if (cluster_blocked(h->fs->cluster, NULL) == 0)
		wait_for_end(h);
	call_forget_seen(h->fs, h->opener);
}
