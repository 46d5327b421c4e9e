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

int thread_start(struct content *c, uv_thread_cb run, void *arg)
{
	uv_thread_t thread;
	const int r = uv_thread_create(&thread, run, arg); /* some C libraries give a small stack */

	if (r == 0) {
		pthread_detach(thread);
		c->threads++;
	}
	return r;
}

void thread_end(struct content *c)
{
	c->threads--;
	uv_cond_broadcast(&c->changed);
	pthread_mutex_unlock(&c->lock);
}

bool threads_stop(struct content *c)
{
	const int64_t until = clock_mono_ms() + STOP_MS;

	pthread_mutex_lock(&c->lock);
	c->log.ends = true;
	uv_cond_broadcast(&c->early.wake);
	uv_sem_post(&c->leases.wake);
	uv_cond_broadcast(&c->blocks.wake_reader);
	uv_cond_broadcast(&c->changed);
	uv_cond_broadcast(&c->log.synced);
	uv_cond_signal(&c->log.wake);
	while (c->threads > 0 && (c->threads > c->log.waits || clock_mono_ms() < until))
		uv_cond_timedwait(&c->changed, &c->lock, TICK_MS * NS_PER_MS);
	c->left = c->threads > 0;
	pthread_mutex_unlock(&c->lock);
	if (c->left)
		log_warn(
		    "the disk is still writing changes of files/: the process ends when it has "
		    "finished, and the next start stores them in the cluster");
	return !c->left;
}

static void begin_wait(void *arg)
{
	struct content *c = arg;

	c->log.waits++;
	pthread_mutex_unlock(&c->lock);
}

static void end_wait(void *arg)
{
	struct content *c = arg;

	content_lock(c, NULL);
	c->log.waits--;
	while (c->left) /* until the process ends */
		uv_cond_wait(&c->changed, &c->lock);
}

/* ---- syncs ---- */

/* 0: the batches up to @seq are on disk; CONTENT_WAIT: the thread has been asked for that. */
static int ask_for_sync(struct content *c, uint64_t seq, struct err *e)
{
	const struct redo *log = &c->overlay.log;

	if (log->synced >= seq)
		return 0;
	if (log->sync_error < 0)
		return err_set(
		    e, log->sync_error,
		    "the disk with the data folder has failed to write changes of files/ "
		    "(%s): check the disk, and restart pinfs",
		    strerror(-log->sync_error));
	if (c->log.wanted < seq) {
		c->log.wanted = seq;
		uv_cond_signal(&c->log.wake);
	}
	return CONTENT_WAIT;
}

int durable_sync_task(struct content_task *t)
{
	struct content *c = t->content;
	int r;

	if (!t->progress.disk_seq)
		t->progress.disk_seq = c->overlay.log.changed;
	r = ask_for_sync(c, t->progress.disk_seq, &t->error);
	if (r == CONTENT_WAIT && !c->stopping)
		return task_wait(t, &c->log.tasks);
	return r == CONTENT_WAIT ? task_may_wait(t) : r;
}

int durable_sync_thread(struct content *c, struct err *e)
{
	const uint64_t seq = c->overlay.log.changed;
	int r;

	while ((r = ask_for_sync(c, seq, e)) == CONTENT_WAIT && !c->log.ends)
		uv_cond_wait(&c->log.synced, &c->lock);
	content_enter(c, e);
	return r == CONTENT_WAIT ? err_set(e, -ESHUTDOWN, "the peer is shutting down") : r;
}

void durable_sync_soon(struct content *c)
{
	ask_for_sync(c, c->overlay.log.changed, NULL);
}

void durable_note_batches(struct content *c)
{
	const struct redo *log = &c->overlay.log;
	const uint32_t last = log->n_segments > 0 ? log->segments[log->n_segments - 1].number : 0;

	if (last != c->log.last_segment) /* so that a version does not wait for all segments */
		durable_sync_soon(c);
	c->log.last_segment = last;
	if (c->log.rests && log->seq != c->log.cleaned) {
		c->log.rests = false;
		uv_cond_signal(&c->log.wake);
	}
}

void durable_clean_soon(struct content *c)
{
	uv_cond_signal(&c->log.wake);
}

/* ---- the thread ---- */

static int run_exposure(struct content_task *t)
{
	return overlay_expose_drafts(&t->content->overlay, false);
}

static void end_exposure(struct content_task *t)
{
	t->content->log.exposes = false;
	uv_cond_signal(&t->content->log.wake);
}

/* Returns the time until the next draft is old. That needs a task, which can wait for blocks. */
static int64_t expose_drafts(struct content *c)
{
	const int64_t due_ns = c->overlay.drafts_due_ns, now_ns = c->overlay.now_ns;

	if (c->log.exposes || c->stopping || c->overlay.log.unchecked ||
	    due_ns > now_ns + REST_MS * NS_PER_MS)
		return REST_MS;
	if (due_ns > now_ns)
		return (due_ns - now_ns) / NS_PER_MS + 1;
	c->log.exposes = true;
	c->log.exposure =
	    (struct content_task){ .run = run_exposure, .end = end_exposure, .changes = true };
	content_post(c, &c->log.exposure);
	return REST_MS;
}

/* Whether the ballast was created or removed. */
static bool adjust_ballast(struct content *c)
{
	struct redo *log = &c->overlay.log;
	const bool is_needed = log->live_data > 0 || changes_safe_until(&c->overlay) != INT64_MAX;

	if (c->segments.has_ballast == is_needed ||
	    (is_needed && !redo_has_room(log, 2 * log->segment_bytes)))
		return false;
	segments_set_ballast(&c->segments, is_needed ? log->segment_bytes : 0);
	return true;
}

/* Does the most urgent work. False: there is none. */
static bool work(struct content *c, bool idle)
{
	struct redo *log = &c->overlay.log;
	const uint64_t synced = log->synced;
	bool has_worked = true;

	if (c->log.wanted > log->synced && log->sync_error == 0)
		redo_sync(log);
	else
		has_worked = redo_clean(log, idle) == 1 || adjust_ballast(c);
	if (log->synced != synced || log->sync_error < 0) {
		uv_cond_broadcast(&c->log.synced);
		tasks_continue(c, &c->log.tasks);
	}
	return has_worked;
}

static void log_run(void *arg)
{
	struct content *c = arg;
	struct redo *log = &c->overlay.log;
	bool idle = false;

	pthread_setname_np(pthread_self(), "log");
	content_lock(c, NULL);
	while (!c->log.ends) {
		int64_t wait_ms;

		if (work(c, idle)) {
			pthread_mutex_unlock(&c->lock);
			sched_yield();
			content_lock(c, NULL);
			continue;
		}
		c->log.cleaned = log->seq;
		c->log.rests = idle;
		wait_ms = expose_drafts(c);
		if (!idle && wait_ms > IDLE_MS)
			wait_ms = IDLE_MS;
		idle =
		    uv_cond_timedwait(&c->log.wake, &c->lock, (uint64_t)wait_ms * NS_PER_MS) != 0 &&
		    log->seq == c->log.cleaned;
		content_enter(c, NULL);
	}
	redo_seal(log);
	while (!log->map && work(c, true))
		;
	adjust_ballast(c);
	thread_end(c);
}

/* ---- opening ---- */

/* The list stays beside the kept segments until a user removes them. */
void durable_report_damage(struct content *c)
{
	const struct path list = path_in(c->folder, DAMAGED_LIST);
	struct overlay *o = &c->overlay;
	struct buf text = BUF_INIT(0);
	const int r = path_read(list.s, (size_t)16 << 20, &text, NULL);

	for (size_t at = 0; at < o->damaged.len; at += strlen((char *)o->damaged.data + at) + 1)
		if (buf_str(&text, "files/") == 0 &&
		    quote_append(&text, (char *)o->damaged.data + at) == 0)
			buf_byte(&text, '\n');
	if (o->was_damaged) {
		path_mkdirs(path_in(c->folder, SEGMENTS_DAMAGED).s, 0700, NULL);
		path_write_atomic(list.s, text.data, text.len, 0600, NULL);
		log_warn("the log of the changes in files/ is damaged; see health/problems");
	}
	c->log.is_damaged |= r == 0 || o->was_damaged;
	buf_deinit(&c->log.damaged);
	c->log.damaged = text;
	o->was_damaged = false;
	buf_deinit(&o->damaged);
}

static int start_threads(struct content *c, struct err *e)
{
	int r = c->log.runs ? 0 : thread_start(c, log_run, c);

	c->log.runs = r == 0;
	if (r == 0)
		r = publish_start(c);
	c->log.is_open = r == 0;
	return r < 0 ? err_sys(e, r, "cannot start the threads that store files/") : 0;
}

int durable_open(struct content *c, struct err *e)
{
	int r;

	if (c->log.is_open)
		return 0;
	if (!c->folder)
		return err_set(e, -EROFS, "files/ is read-only here");
	if (c->log.failure.code < 0)
		return err_set(e, -EROFS, "%s", c->log.failure.msg);
	r = c->segments.folder < 0 ? segments_open(&c->segments, true, e) : 0;
	if (r < 0)
		return r;
	atomic_store(&c->used, true);
	return start_threads(c, e);
}

static int recover_and_start(struct content *c, struct err *e)
{
	int r = segments_open(&c->segments, true, e);

	if (r != 0)
		return r;
	r = overlay_recover(&c->overlay, e);
	if (r != 0)
		return r;
	r = convert_local_copies(c, e);
	if (r != 0)
		return r;
	*e = (struct err){ 0 };
	durable_report_damage(c);
	return start_threads(c, e);
}

void durable_load(struct content *c)
{
	struct err *e = &c->log.failure;
	const int r = recover_and_start(c, e);

	if (r == 0 || c->log.runs)
		return;
	err_wrap(e, r, "files/ cannot be changed, and shows only what the cluster has");
	log_warn("%s", e->msg);
	overlay_forget(&c->overlay);
}

void durable_init(struct content *c)
{
	segments_init(&c->segments, c->folder);
	c->segments.begin_wait = begin_wait;
	c->segments.end_wait = end_wait;
	c->segments.arg = c;
	list_init(&c->log.tasks);
	uv_cond_init(&c->log.wake);
	uv_cond_init(&c->log.synced);
}
