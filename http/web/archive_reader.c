#include "http/web/archive_reader.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdalign.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "http/web/job.h"
#include "util/clock.h"
#include "util/list.h"
#include "util/timer.h"

#define READERS_MAX 16 /* as many as there can be daily archives */
#define USERS_MAX 12   /* the most requests that use one reader */
static_assert(READERS_MAX * USERS_MAX < JOBS_MAX, "disks that hang must not occupy all jobs");

/* A disk that is busy with one call for this long counts as hanging. */
#define PATIENCE_MS timer_ms("web_archive_patience", 30000)
#define REST_MS 1000 /* After this time without calls, the disk can be unmounted. */
/* An unused view keeps its indexes and listings for this long. */
#define KEEP_MS timer_ms("web_archive_keep", 120000)
#define CHECK_MS 100
#define STOP_MS 1000

/* The job that waits for a call owns it. If the job leaves while the call runs, the reader does. */
struct call {
	struct list link; /* in the reader's queue, until the call begins */
	archive_reader_fn fn;
	bool has_begun, has_ended, is_left;
	int result;
	struct buf out;
	alignas(max_align_t) char arg[];
};

/* An entry of @readers is free if it has neither a thread nor users. */
struct archive_reader {
	uv_cond_t changed;
	struct path path;
	struct archive_view *view; /* NULL once the thread has begun to free it */
	struct list calls;
	unsigned n_users;
	bool has_thread;
	bool is_ending;   /* It gets no further users. */
	bool is_busy;     /* The thread uses the view. */
	int64_t since_ms; /* when @is_busy has last changed */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* guards @readers and their calls */
static struct archive_reader readers[READERS_MAX];

static void wait_ms(struct archive_reader *reader, int64_t ms)
{
	uv_cond_timedwait(&reader->changed, &lock, (uint64_t)ms * NS_PER_MS);
}

static void call_free(struct call *call)
{
	buf_deinit(&call->out);
	free(call);
}

/* ---- the reader's thread ---- */

static void enter_view(struct archive_reader *reader)
{
	reader->is_busy = true;
	reader->since_ms = clock_mono_ms();
	pthread_mutex_unlock(&lock);
}

static void leave_view(struct archive_reader *reader)
{
	pthread_mutex_lock(&lock);
	reader->is_busy = false;
	reader->since_ms = clock_mono_ms();
}

static void run_next_call(struct archive_reader *reader)
{
	struct call *call = container_of(reader->calls.next, struct call, link);

	list_del(&call->link);
	call->has_begun = true;
	enter_view(reader);
	call->result = call->fn(reader->view, call->arg, &call->out);
	leave_view(reader);
	call->has_ended = true;
	if (call->is_left)
		call_free(call);
	uv_cond_broadcast(&reader->changed);
}

static void close_files(struct archive_reader *reader)
{
	enter_view(reader);
	archive_view_rest(reader->view);
	leave_view(reader);
}

/* Runs calls until the reader is stopped, or has long been unused. */
static void serve(struct archive_reader *reader)
{
	bool has_files = false;

	while (!reader->is_ending) {
		const int64_t idle_ms = clock_mono_ms() - reader->since_ms;

		if (!list_empty(&reader->calls)) {
			run_next_call(reader);
			has_files = true;
		} else if (has_files && idle_ms >= REST_MS) {
			close_files(reader);
			has_files = false;
		} else if (has_files) {
			wait_ms(reader, REST_MS - idle_ms);
		} else if (reader->n_users > 0) {
			uv_cond_wait(&reader->changed, &lock);
		} else if (idle_ms < KEEP_MS) {
			wait_ms(reader, KEEP_MS - idle_ms);
		} else {
			reader->is_ending = true;
		}
	}
	if (has_files) /* Closing can hang too, and a stop needs the view to abandon it. */
		close_files(reader);
}

static void run_thread(void *arg)
{
	struct archive_reader *reader = arg;
	struct archive_view *view;

	pthread_setname_np(pthread_self(), "web archive");
	pthread_mutex_lock(&lock);
	serve(reader);
	assert(reader->n_users == 0 && list_empty(&reader->calls));
	view = reader->view;
	reader->view = NULL;
	enter_view(reader);
	archive_view_free(view);
	leave_view(reader);
	reader->has_thread = false;
	uv_cond_broadcast(&reader->changed);
	pthread_mutex_unlock(&lock);
}

/* ---- users ---- */

static void init_readers(void)
{
	for (size_t i = 0; i < READERS_MAX; i++) {
		if (uv_cond_init(&readers[i].changed) < 0)
			abort(); /* It allocates nothing on Linux. */
		list_init(&readers[i].calls);
	}
}

static int start_reader(struct archive_reader *reader, const struct path *path,
			const char *spool_folder)
{
	const struct archive_view_options options = { .path = path->s,
						      .spool_folder = spool_folder,
						      .hides_paths = true };
	uv_thread_t thread;
	int r = archive_view_new(&options, &reader->view, NULL);

	if (r < 0)
		return r;
	r = uv_thread_create(&thread, run_thread, reader);
	if (r < 0) {
		archive_view_free(reader->view);
		reader->view = NULL;
		return r;
	}
	pthread_detach(thread);
	reader->path = *path;
	reader->has_thread = true;
	reader->is_ending = false;
	reader->since_ms = clock_mono_ms();
	return 0;
}

/* Returns the reader of @path, or else a free entry, or NULL. */
static struct archive_reader *find_reader(const struct path *path)
{
	struct archive_reader *unused = NULL;

	for (struct archive_reader *reader = readers; reader < readers + READERS_MAX; reader++) {
		if (!reader->has_thread)
			unused = reader;
		else if (!reader->is_ending && strcmp(reader->path.s, path->s) == 0)
			return reader;
	}
	return unused;
}

int archive_reading_begin(struct archive_reading *reading, const struct path *path,
			  const char *spool_folder)
{
	static uv_once_t once = UV_ONCE_INIT;
	struct archive_reader *reader;
	int r = 0;

	uv_once(&once, init_readers);
	pthread_mutex_lock(&lock);
	reader = find_reader(path);
	if (!reader || reader->n_users == USERS_MAX)
		r = -EBUSY;
	else if (!reader->has_thread)
		r = start_reader(reader, path, spool_folder);
	if (r == 0) {
		reader->n_users++;
		reading->reader = reader;
	}
	pthread_mutex_unlock(&lock);
	return r;
}

/* Returns 0 when @call has ended. Otherwise the caller has lost @call. */
static int await_call(const struct archive_reading *reading, struct call *call)
{
	struct archive_reader *reader = reading->reader;
	int r = 0;

	while (!call->has_ended && r == 0) {
		if (atomic_load(reading->is_interrupted))
			r = -EINTR;
		else if (reader->is_busy && clock_mono_ms() - reader->since_ms >= PATIENCE_MS)
			r = -ETIMEDOUT;
		else
			wait_ms(reader, CHECK_MS);
	}
	if (r < 0 && call->has_begun) {
		call->is_left = true;
	} else if (r < 0) {
		list_del(&call->link);
		call_free(call);
	}
	return r;
}

int archive_reading_call(struct archive_reading *reading, archive_reader_fn fn, void *arg,
			 size_t size, struct buf *out)
{
	struct archive_reader *reader = reading->reader;
	struct call *call = calloc(1, sizeof(*call) + size);
	int r;

	if (!call)
		return -ENOMEM;
	call->fn = fn;
	memcpy(call->arg, arg, size);
	pthread_mutex_lock(&lock);
	list_add_tail(&reader->calls, &call->link);
	uv_cond_broadcast(&reader->changed);
	r = await_call(reading, call);
	pthread_mutex_unlock(&lock);
	if (r < 0)
		return r;
	memcpy(arg, call->arg, size);
	if (out) {
		const struct buf former = *out;

		*out = call->out;
		call->out = former;
	}
	r = call->result;
	call_free(call);
	return r;
}

void archive_reading_end(struct archive_reading *reading)
{
	struct archive_reader *reader = reading->reader;

	pthread_mutex_lock(&lock);
	assert(reader->has_thread && reader->n_users > 0);
	reader->n_users--;
	uv_cond_broadcast(&reader->changed);
	pthread_mutex_unlock(&lock);
	reading->reader = NULL;
}

/* A thread that is left behind keeps its entry, and so its memory. */
void archive_readers_stop(void)
{
	const int64_t until_ms = clock_mono_ms() + STOP_MS;

	pthread_mutex_lock(&lock);
	for (struct archive_reader *reader = readers; reader < readers + READERS_MAX; reader++) {
		assert(reader->n_users == 0);
		if (!reader->view)
			continue;
		reader->is_ending = true;
		archive_view_cancel(reader->view);
		uv_cond_broadcast(&reader->changed);
	}
	for (struct archive_reader *reader = readers; reader < readers + READERS_MAX; reader++) {
		while (reader->has_thread && clock_mono_ms() < until_ms)
			wait_ms(reader, CHECK_MS);
		if (reader->view)
			archive_view_abandon(reader->view);
	}
	pthread_mutex_unlock(&lock);
}
