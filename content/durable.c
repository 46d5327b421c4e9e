/*
 * Opens the overlay's log, and has the thread that syncs and cleans it. One sync serves all who
 * wait.
 *
 * The disk may need longer than a stop may last. The thread is then left behind: no program was
 * told that this data is safe, and the next start finds the changes.
 */

#include <errno.h>
#include <sched.h>
#include <string.h>
#include <unistd.h>

#include "content/internal.h"
#include "util/clock.h"
#include "util/quote.h"

#define LOG_AREA "files"
#include "util/log.h"

#define STOP_MS 3000 /* for the disk */
#define TICK_MS 50
#define IDLE_MS 1000 /* without a batch, after which the log is cleaned thoroughly */
#define REST_MS (5 * 60 * 1000)
#define DAMAGED_LIST SEGMENTS_DAMAGED "/files"

/* ---- threads ---- */

int thread_start(struct content *content, uv_thread_cb run, void *arg)
{
	uv_thread_t thread;
	const int r = uv_thread_create(&thread, run, arg); /* some C libraries give a small stack */

	if (r == 0) {
		pthread_detach(thread);
		content->threads++;
	}
	return r;
}

void thread_end(struct content *content)
{
	content->threads--;
	uv_cond_broadcast(&content->changed);
	pthread_mutex_unlock(&content->lock);
}

bool threads_stop(struct content *content)
{
	const int64_t until = clock_mono_ms() + STOP_MS;

	pthread_mutex_lock(&content->lock);
	content->log.ends = true;
	uv_cond_broadcast(&content->early.wake);
	uv_sem_post(&content->leases.wake);
	uv_cond_broadcast(&content->blocks.wake_reader);
	uv_cond_broadcast(&content->changed);
	uv_cond_broadcast(&content->log.synced);
	uv_cond_signal(&content->log.wake);
	while (content->threads > 0 &&
	       (content->threads > content->log.waits || clock_mono_ms() < until))
		uv_cond_timedwait(&content->changed, &content->lock, TICK_MS * NS_PER_MS);
	content->threads_abandoned = content->threads > 0;
	pthread_mutex_unlock(&content->lock);
	if (content->threads_abandoned)
		log_warn(
		    "the disk is still writing changes of files/: the process ends when it has "
		    "finished, and the next start stores them in the cluster");
	return !content->threads_abandoned;
}

static void begin_wait(void *arg)
{
	struct content *content = arg;

	content->log.waits++;
	pthread_mutex_unlock(&content->lock);
}

static void end_wait(void *arg)
{
	struct content *content = arg;

	content_lock(content, NULL);
	content->log.waits--;
	while (content->threads_abandoned) /* until the process ends */
		uv_cond_wait(&content->changed, &content->lock);
}

/* ---- syncs ---- */

/* 0: the batches up to @seq are on disk; CONTENT_WAIT: the thread has been asked for that. */
static int request_sync(struct content *content, uint64_t seq, struct err *e)
{
	const struct redo *log = &content->overlay.log;

	if (log->synced >= seq)
		return 0;
	if (log->sync_error < 0)
		return err_set(
		    e, log->sync_error,
		    "the disk with the data folder has failed to write changes of files/ "
		    "(%s): check the disk, and restart pinfs",
		    strerror(-log->sync_error));
	if (content->log.wanted < seq) {
		content->log.wanted = seq;
		uv_cond_signal(&content->log.wake);
	}
	return CONTENT_WAIT;
}

int durable_sync_task(struct content_task *task)
{
	struct content *content = task->content;
	int r;

	if (!task->progress.disk_seq)
		task->progress.disk_seq = content->overlay.log.changed;
	r = request_sync(content, task->progress.disk_seq, &task->error);
	if (r == CONTENT_WAIT && !content->stopping)
		return task_wait(task, &content->log.tasks);
	return r == CONTENT_WAIT ? task_may_wait(task) : r;
}

int durable_sync_thread(struct content *content, struct err *e)
{
	const uint64_t seq = content->overlay.log.changed;
	int r;

	while ((r = request_sync(content, seq, e)) == CONTENT_WAIT && !content->log.ends)
		uv_cond_wait(&content->log.synced, &content->lock);
	content_enter(content, e);
	return r == CONTENT_WAIT ? err_set(e, -ESHUTDOWN, "the peer is shutting down") : r;
}

void durable_sync_soon(struct content *content)
{
	request_sync(content, content->overlay.log.changed, NULL);
}

void durable_note_batches(struct content *content)
{
	const struct redo *log = &content->overlay.log;
	const uint32_t last = log->n_segments > 0 ? log->segments[log->n_segments - 1].number : 0;

	if (last !=
	    content->log.last_segment) /* so that a version does not wait for all segments */
		durable_sync_soon(content);
	content->log.last_segment = last;
	if (content->log.rests && log->seq != content->log.cleaned) {
		content->log.rests = false;
		uv_cond_signal(&content->log.wake);
	}
}

void durable_clean_soon(struct content *content)
{
	uv_cond_signal(&content->log.wake);
}

/* ---- the thread ---- */

static int run_exposure(struct content_task *task)
{
	return overlay_expose_drafts(&task->content->overlay, false);
}

static void end_exposure(struct content_task *task)
{
	task->content->log.exposes = false;
	uv_cond_signal(&task->content->log.wake);
}

/* Returns the time until the next draft is old. That needs a task, which can wait for blocks. */
static int64_t expose_drafts(struct content *content)
{
	const int64_t due_ns = content->overlay.drafts_due_ns, now_ns = content->overlay.now_ns;

	if (content->log.exposes || content->stopping || content->overlay.log.unchecked ||
	    due_ns > now_ns + REST_MS * NS_PER_MS)
		return REST_MS;
	if (due_ns > now_ns)
		return (due_ns - now_ns) / NS_PER_MS + 1;
	content->log.exposes = true;
	content->log.exposure =
	    (struct content_task){ .run = run_exposure, .end = end_exposure, .changes = true };
	content_post(content, &content->log.exposure);
	return REST_MS;
}

/* Whether the ballast was created or removed. */
static bool adjust_ballast(struct content *content)
{
	struct redo *log = &content->overlay.log;
	const bool is_needed =
	    log->live_data > 0 || changes_safe_until(&content->overlay) != INT64_MAX;

	if (content->segments.has_ballast == is_needed ||
	    (is_needed && !redo_has_room(log, 2 * log->segment_bytes)))
		return false;
	segments_set_ballast(&content->segments, is_needed ? log->segment_bytes : 0);
	return true;
}

/* Does the most urgent work. False: there is none. */
static bool work(struct content *content, bool idle)
{
	struct redo *log = &content->overlay.log;
	const uint64_t synced = log->synced;
	bool has_worked = true;

	if (content->log.wanted > log->synced && log->sync_error == 0)
		redo_sync(log);
	else
		has_worked = redo_clean(log, idle) == 1 || adjust_ballast(content);
	if (log->synced != synced || log->sync_error < 0) {
		uv_cond_broadcast(&content->log.synced);
		tasks_resume(content, &content->log.tasks);
	}
	return has_worked;
}

static void log_run(void *arg)
{
	struct content *content = arg;
	struct redo *log = &content->overlay.log;
	bool idle = false;

	pthread_setname_np(pthread_self(), "log");
	content_lock(content, NULL);
	while (!content->log.ends) {
		int64_t wait_ms;

		if (work(content, idle)) {
			pthread_mutex_unlock(&content->lock);
			sched_yield();
			content_lock(content, NULL);
			continue;
		}
		content->log.cleaned = log->seq;
		content->log.rests = idle;
		wait_ms = expose_drafts(content);
		if (!idle && wait_ms > IDLE_MS)
			wait_ms = IDLE_MS;
		idle = uv_cond_timedwait(&content->log.wake, &content->lock,
					 (uint64_t)wait_ms * NS_PER_MS) != 0 &&
		       log->seq == content->log.cleaned;
		content_enter(content, NULL);
	}
	redo_seal(log);
	while (!log->map && work(content, true))
		;
	adjust_ballast(content);
	thread_end(content);
}

/* ---- opening ---- */

/* The list stays beside the kept segments until a user removes them. */
void durable_report_damage(struct content *content)
{
	const struct path list = path_in(content->data_folder, DAMAGED_LIST);
	struct overlay *overlay = &content->overlay;
	struct buf text = BUF_INIT(0);
	const int r = path_read(list.s, (size_t)16 << 20, &text, NULL);

	for (size_t at = 0; at < overlay->damaged.len;
	     at += strlen((char *)overlay->damaged.data + at) + 1)
		if (buf_str(&text, "files/") == 0 &&
		    quote_append(&text, (char *)overlay->damaged.data + at) == 0)
			buf_byte(&text, '\n');
	if (overlay->was_damaged) {
		path_mkdirs(path_in(content->data_folder, SEGMENTS_DAMAGED).s, 0700, NULL);
		path_write_atomic(list.s, text.data, text.len, 0600, NULL);
		log_warn("the log of the changes in files/ is damaged; see health/problems");
	}
	content->log.is_damaged |= r == 0 || overlay->was_damaged;
	buf_deinit(&content->log.damaged);
	content->log.damaged = text;
	overlay->was_damaged = false;
	buf_deinit(&overlay->damaged);
}

static int start_threads(struct content *content, struct err *e)
{
	int r = content->log.runs ? 0 : thread_start(content, log_run, content);

	content->log.runs = r == 0;
	if (r == 0)
		r = publish_start(content);
	content->log.is_open = r == 0;
	return r < 0 ? err_sys(e, r, "cannot start the threads that store files/") : 0;
}

int durable_open(struct content *content, struct err *e)
{
	int r;

	if (content->log.is_open)
		return 0;
	if (!content->data_folder)
		return err_set(e, -EROFS, "files/ is read-only here");
	if (content->log.failure.code < 0)
		return err_set(e, -EROFS, "%s", content->log.failure.msg);
	r = content->segments.folder < 0 ? segments_open(&content->segments, true, e) : 0;
	if (r < 0)
		return r;
	atomic_store(&content->used, true);
	return start_threads(content, e);
}

static int recover_and_start(struct content *content, struct err *e)
{
	int r = segments_open(&content->segments, true, e);

	if (r != 0)
		return r;
	r = overlay_recover(&content->overlay, e);
	if (r != 0)
		return r;
	r = convert_local_copies(content, e);
	if (r != 0)
		return r;
	*e = (struct err){ 0 };
	durable_report_damage(content);
	return start_threads(content, e);
}

void durable_load(struct content *content)
{
	struct err *e = &content->log.failure;
	const int r = recover_and_start(content, e);

	if (r == 0 || content->log.runs)
		return;
	err_wrap(e, r, "files/ cannot be changed, and shows only what the cluster has");
	log_warn("%s", e->msg);
	overlay_forget(&content->overlay);
}

void durable_init(struct content *content)
{
	segments_init(&content->segments, content->data_folder);
	content->segments.begin_wait = begin_wait;
	content->segments.end_wait = end_wait;
	content->segments.arg = content;
	list_init(&content->log.tasks);
	uv_cond_init(&content->log.wake);
	uv_cond_init(&content->log.synced);
}
