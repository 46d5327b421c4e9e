/*
 * Waiting requests with all threads that use them: FUSE threads that post requests and are
 * interrupted, the writer that starts them or finds them cancelled, and the loop that answers. Each
 * request gets exactly one answer, which must match what happened.
 */
#include "tests/lib/unit.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "cluster/context/context.h"
#include "cluster/context/request.h"
#include "cluster/pins/change.h"
#include "fs/caller.h"
#include "fs/internal.h"
#include "fs/ops/pins.h"
#include "fs/waiting.h"
#include "util/clock.h"
#include "util/container.h"

#define DEADLINE_MS 20
#define PATIENCE_MS 10000 /* time limit of the test for an expected event */
#define SLOW 64           /* one in so many programs has its request interrupted */

/* ---- the kernel's side: one request ---- */

struct ask {
	pthread_mutex_t lock; /* protects the members below, like the lock in libfuse */
	unsigned answers;
	int status; /* status of the answer, 0 or negative */
	bool interrupted;
	struct fuse_ctx ctx;
	struct handle *handle;
	atomic_bool begun; /* the writer carries it out */
};

static struct fs fs;
static atomic_uint records; /* number of refusals */
static atomic_bool posting_is_slow;
static atomic_int refusals; /* how many requests without a program are refused */
static int blocked;         /* error that blocks all changes; loop's thread */

static struct ask *ask_of(struct fuse_req *req)
{
	return (struct ask *)req;
}

static bool is_answered(struct ask *a)
{
	bool r;

	pthread_mutex_lock(&a->lock);
	r = a->answers > 0;
	pthread_mutex_unlock(&a->lock);
	return r;
}

static void answer(struct fuse_req *req, int status)
{
	struct ask *a = ask_of(req);

	pthread_mutex_lock(&a->lock);
	a->answers++;
	a->status = status;
	pthread_mutex_unlock(&a->lock);
}

/* Interrupts the program that waits. */
static void interrupt(struct ask *a)
{
	pthread_mutex_lock(&a->lock);
	a->interrupted = true;
	pthread_mutex_unlock(&a->lock);
}

int __wrap_fuse_reply_err(struct fuse_req *req, int err);
int __wrap_fuse_reply_write(struct fuse_req *req, size_t count);
void *__wrap_fuse_req_userdata(struct fuse_req *req);
const struct fuse_ctx *__wrap_fuse_req_ctx(struct fuse_req *req);
int __wrap_fuse_req_interrupted(struct fuse_req *req);
bool __wrap_caller_is_stopping(pid_t tid);
void __wrap_call_who(struct fuse_req *req, struct cluster_who *who);
void __wrap_fs_record(struct fs *f, const struct cluster_who *who, const char *path, int code,
		      const char *reason);
void __wrap_cluster_post(struct cluster *c, struct cluster_request *rq);
int __wrap_cluster_blocked(struct cluster *c, struct err *e);
int __real_uv_timer_start(uv_timer_t *t, uv_timer_cb cb, uint64_t timeout, uint64_t repeat);
int __wrap_uv_timer_start(uv_timer_t *t, uv_timer_cb cb, uint64_t timeout, uint64_t repeat);

int __wrap_fuse_reply_err(struct fuse_req *req, int err)
{
	answer(req, -err);
	return 0;
}

int __wrap_fuse_reply_write(struct fuse_req *req, size_t count)
{
	answer(req, 0);
	return 0;
}

void *__wrap_fuse_req_userdata(struct fuse_req *req)
{
	return &fs;
}

const struct fuse_ctx *__wrap_fuse_req_ctx(struct fuse_req *req)
{
	return &ask_of(req)->ctx;
}

int __wrap_fuse_req_interrupted(struct fuse_req *req)
{
	struct ask *a = ask_of(req);
	int r;

	pthread_mutex_lock(&a->lock);
	r = a->interrupted;
	pthread_mutex_unlock(&a->lock);
	return r;
}

/* Programs with even numbers are stopped by their signals. */
bool __wrap_caller_is_stopping(pid_t tid)
{
	return tid % 2 == 0;
}

void __wrap_call_who(struct fuse_req *req, struct cluster_who *who)
{
	who->pid = ask_of(req)->ctx.pid;
}

void __wrap_fs_record(struct fs *f, const struct cluster_who *who, const char *path, int code,
		      const char *reason)
{
	atomic_fetch_add(&records, 1);
}

int __wrap_cluster_blocked(struct cluster *c, struct err *e)
{
	return blocked < 0 ? err_set(e, blocked, "there is no leader") : 0;
}

/* The deadlines are checked every millisecond. */
int __wrap_uv_timer_start(uv_timer_t *t, uv_timer_cb cb, uint64_t timeout, uint64_t repeat)
{
	return __real_uv_timer_start(t, cb, 1, 1);
}

/* ---- the peer's side: a writer that executes one request after the other ---- */

struct peer {
	uv_loop_t loop;
	struct mbox mbox;
	pthread_t writer;
	pthread_mutex_t lock; /* protects the members below */
	pthread_cond_t changed;
	struct mbox_msg *queue, **tail;
	bool held, closing;
	/* loop's thread */
	unsigned posted, done;
};

static struct peer peer;

static struct cluster_request *request_of(struct mbox_msg *m)
{
	return container_of(m, struct cluster_request, msg);
}

static void on_written(struct mbox_msg *m) /* loop's thread */
{
	struct cluster_request *rq = request_of(m);

	peer.done++;
	rq->done(rq, rq->work_status);
}

static void on_posted(struct mbox_msg *m) /* loop's thread */
{
	peer.posted++;
	pthread_mutex_lock(&peer.lock);
	m->next = NULL;
	*peer.tail = m;
	peer.tail = &m->next;
	pthread_cond_signal(&peer.changed);
	pthread_mutex_unlock(&peer.lock);
}

void __wrap_cluster_post(struct cluster *c, struct cluster_request *rq)
{
	int64_t until = clock_mono_ms() + PATIENCE_MS;

	while (atomic_load(&posting_is_slow) && clock_mono_ms() < until &&
	       !is_answered((struct ask *)(uintptr_t)cluster_change_of(rq)->allowed))
		usleep(1000);
	rq->msg.fn = on_posted;
	mbox_post(&peer.mbox, &rq->msg);
}

/* NULL: the writer exits. */
static struct mbox_msg *next_to_write(void)
{
	struct mbox_msg *m;

	pthread_mutex_lock(&peer.lock);
	while (!peer.closing && (peer.held || !peer.queue))
		pthread_cond_wait(&peer.changed, &peer.lock);
	m = peer.closing ? NULL : peer.queue;
	if (m) {
		peer.queue = m->next;
		if (!peer.queue)
			peer.tail = &peer.queue;
	}
	pthread_mutex_unlock(&peer.lock);
	return m;
}

static void *write_all(void *arg)
{
	struct mbox_msg *m;

	while ((m = next_to_write())) {
		struct cluster_request *rq = request_of(m);
		struct ask *a = (struct ask *)(uintptr_t)cluster_change_of(rq)->allowed;

		rq->work_status = request_begin(rq, &rq->error);
		if (!a && atomic_fetch_sub(&refusals, 1) > 0)
			rq->work_status = -EBUSY;
		if (a && rq->work_status == 0)
			atomic_store(&a->begun, true);
		if (a && a->ctx.pid % SLOW == 0)
			/* the change takes longer than every deadline */
			usleep(2000 * DEADLINE_MS);
		m->fn = on_written;
		mbox_post(&peer.mbox, m);
	}
	return NULL;
}

static void hold_writer(bool held)
{
	pthread_mutex_lock(&peer.lock);
	peer.held = held;
	pthread_cond_signal(&peer.changed);
	pthread_mutex_unlock(&peer.lock);
}

/* ---- the fixture ---- */

static int setup_with(int64_t deadline_ms)
{
	peer = (struct peer){ 0 };
	fs = (struct fs){ 0 };
	list_init(&fs.handles);
	atomic_store(&records, 0);
	atomic_store(&posting_is_slow, false);
	blocked = 0;
	assert_int_equal(0, uv_loop_init(&peer.loop));
	assert_int_equal(0, mbox_init(&peer.mbox, &peer.loop));
	pthread_mutex_init(&peer.lock, NULL);
	pthread_cond_init(&peer.changed, NULL);
	peer.tail = &peer.queue;
	fs.waiting = waiting_set_new(deadline_ms);
	assert_non_null(fs.waiting);
	waiting_set_start(fs.waiting, &peer.loop);
	assert_int_equal(0, pthread_create(&peer.writer, NULL, write_all, NULL));
	return 0;
}

static int setup(void **state)
{
	return setup_with(DEADLINE_MS);
}

/* For requests that have to begin, however slow the machine is. */
static int setup_patient(void **state)
{
	return setup_with(PATIENCE_MS);
}

static int teardown(void **state)
{
	pthread_mutex_lock(&peer.lock);
	peer.closing = true;
	pthread_cond_signal(&peer.changed);
	pthread_mutex_unlock(&peer.lock);
	pthread_join(peer.writer, NULL);
	waiting_set_stop(fs.waiting);
	mbox_close(&peer.mbox);
	uv_run(&peer.loop, UV_RUN_DEFAULT);
	waiting_set_free(fs.waiting);
	pthread_cond_destroy(&peer.changed);
	pthread_mutex_destroy(&peer.lock);
	return uv_loop_close(&peer.loop);
}

static void asks_init(struct ask *asks, unsigned n)
{
	for (unsigned i = 0; i < n; i++) {
		pthread_mutex_init(&asks[i].lock, NULL);
		asks[i].ctx.pid = (pid_t)i + 1;
		asks[i].handle = handle_new(&fs, FUSE_ROOT_ID, 0);
		assert_non_null(asks[i].handle);
	}
}

static void then(struct handle *h, struct cluster_request *rq, int status) /* loop's thread */
{
	atomic_store(&h->busy, false);
}

/* FUSE thread. */
static void post(struct ask *a)
{
	struct call c = { .fs = &fs, .req = (struct fuse_req *)a };
	struct call_after after = { .reply = a->ctx.pid % 3 ? REPLY_NOTHING : REPLY_WRITTEN,
				    .handle = a->handle,
				    .then = then };
	struct cluster_request *rq = cluster_change_new(0);

	if (!rq)
		abort();
	cluster_change_of(rq)->allowed = (uintptr_t)a;
	atomic_store(&a->handle->busy, true);
	if (call_post(&c, rq, &after) != CALL_LATER)
		abort();
}

static void run_until_done(unsigned n)
{
	int64_t until = clock_mono_ms() + PATIENCE_MS;

	while (peer.done < n && clock_mono_ms() < until)
		uv_run(&peer.loop, UV_RUN_ONCE);
	assert_in_range(peer.done, n, UINT_MAX);
}

static void run_until_answered(struct ask *asks, unsigned n)
{
	int64_t until = clock_mono_ms() + PATIENCE_MS;

	for (unsigned i = 0; i < n; i++)
		while (!is_answered(&asks[i]) && clock_mono_ms() < until)
			uv_run(&peer.loop, UV_RUN_ONCE);
}

/* Checks the conditions that hold at the end for any order of events. */
static void check(struct ask *asks, unsigned n)
{
	unsigned refused = 0;

	for (unsigned i = 0; i < n; i++) {
		struct ask *a = &asks[i];

		assert_int_equal(1, a->answers);
		if (a->status == 0)
			assert_true(atomic_load(&a->begun));
		if (a->status == -EINTR)
			assert_true(a->interrupted && !atomic_load(&a->begun) &&
				    a->ctx.pid % 2 == 0);
		else if (a->status != 0)
			assert_int_equal(blocked ? blocked : -ETIMEDOUT, a->status);
		refused += a->status < 0;
		assert_false(atomic_load(&a->handle->busy));
		assert_int_equal(1, atomic_load(&a->handle->refs));
		handle_unref(a->handle);
		pthread_mutex_destroy(&a->lock);
	}
	assert_int_equal(refused, atomic_load(&records));
}

/* ---- one at a time ---- */

#define FEW 12

TEST_WITH(what_the_writer_does_not_reach_is_given_up_and_never_begins, setup, teardown)
{
	struct ask asks[FEW] = { 0 };

	asks_init(asks, FEW);
	hold_writer(true);
	for (unsigned i = 0; i < FEW; i++)
		post(&asks[i]);
	run_until_answered(asks, FEW);
	hold_writer(false);
	run_until_done(FEW);
	for (unsigned i = 0; i < FEW; i++) {
		assert_int_equal(-ETIMEDOUT, asks[i].status);
		assert_false(atomic_load(&asks[i].begun));
	}
	check(asks, FEW);
}

TEST_WITH(what_is_given_up_says_what_all_changes_wait_for, setup, teardown)
{
	struct ask asks[FEW] = { 0 };

	blocked = -EHOSTUNREACH;
	asks_init(asks, FEW);
	hold_writer(true);
	for (unsigned i = 0; i < FEW; i++)
		post(&asks[i]);
	run_until_answered(asks, FEW);
	hold_writer(false);
	run_until_done(FEW);
	for (unsigned i = 0; i < FEW; i++)
		assert_int_equal(-EHOSTUNREACH, asks[i].status);
	check(asks, FEW);
}

TEST_WITH(a_stopped_program_takes_back_what_has_not_begun, setup, teardown)
{
	struct ask asks[FEW] = { 0 };

	asks_init(asks, FEW);
	hold_writer(true);
	for (unsigned i = 0; i < FEW; i++) {
		if (i < FEW / 2)
			interrupt(&asks[i]); /* the signal arrived before the request was posted */
		post(&asks[i]);
		if (i >= FEW / 2)
			interrupt(&asks[i]);
	}
	run_until_answered(asks, FEW);
	hold_writer(false);
	run_until_done(FEW);
	for (unsigned i = 0; i < FEW; i++)
		assert_int_equal(asks[i].ctx.pid % 2 ? -ETIMEDOUT : -EINTR, asks[i].status);
	check(asks, FEW);
}

TEST_WITH(what_has_begun_is_not_taken_back, setup_patient, teardown)
{
	struct ask ask = { 0 };

	asks_init(&ask, 1);
	ask.ctx.pid = SLOW;
	post(&ask);
	while (!atomic_load(&ask.begun))
		uv_run(&peer.loop, UV_RUN_ONCE);
	interrupt(&ask);
	run_until_done(1);
	assert_int_not_equal(-EINTR, ask.status);
	check(&ask, 1);
}

/* ---- refused before they are posted ---- */

/* Otherwise other programs could not write the pin, and the close would try again what the program
 * has reported as failed. */
TEST_WITH(a_file_whose_request_is_refused_is_like_one_whose_request_failed, setup, teardown)
{
	struct ask ask = { 0 };
	struct call c = { .fs = &fs,
			  .req = (struct fuse_req *)&ask,
			  .refused = true /* records no reason */ };

	asks_init(&ask, 1);
	atomic_store(&fs.frozen, true);
	assert_int_equal(-EROFS, document_touch(&c, ask.handle, REPLY_NOTHING));
	assert_false(atomic_load(&ask.handle->busy));
	assert_int_equal(-EROFS, handle_failed(ask.handle));
	handle_unref(ask.handle);
	pthread_mutex_destroy(&ask.lock);
}

/* ---- the deadline passes before the request is posted ---- */

static void *post_one(void *arg)
{
	post(arg);
	return NULL;
}

TEST_WITH(a_request_that_times_out_before_it_is_posted_never_begins, setup, teardown)
{
	struct ask ask = { 0 };
	pthread_t thread;

	asks_init(&ask, 1);
	atomic_store(&posting_is_slow, true);
	assert_int_equal(0, pthread_create(&thread, NULL, post_one, &ask));
	run_until_done(1);
	pthread_join(thread, NULL);
	assert_int_equal(-ETIMEDOUT, ask.status);
	check(&ask, 1);
}

/* ---- changes posted at RELEASE ---- */

struct late_ask {
	struct ask ask;
	atomic_bool returned;
	int64_t ms;
};

static void *post_late(void *arg)
{
	struct late_ask *l = arg;
	bool restores = l->ask.handle->old.len > 0;
	struct cluster_request *rq = restores ? NULL : cluster_change_new(0);
	int64_t began = clock_mono_ms();

	if (!rq && !restores)
		abort();
	if (rq)
		cluster_change_of(rq)->allowed = (uintptr_t)&l->ask;
	waiting_post_late(l->ask.handle, rq);
	l->ms = clock_mono_ms() - began;
	atomic_store(&l->returned, true);
	return NULL;
}

/* Runs the loop until the FUSE thread takes its next request. */
static void run_late(struct late_ask *l)
{
	pthread_t thread;

	assert_int_equal(0, pthread_create(&thread, NULL, post_late, l));
	while (!atomic_load(&l->returned))
		uv_run(&peer.loop, UV_RUN_NOWAIT);
	pthread_join(thread, NULL);
}

static void end_late(struct late_ask *l)
{
	hold_writer(false);
	run_until_done(1);
	handle_unref(l->ask.handle);
	pthread_mutex_destroy(&l->ask.lock);
}

TEST_WITH(the_next_request_finds_made_what_came_with_a_release, setup, teardown)
{
	struct late_ask l = { 0 };

	asks_init(&l.ask, 1);
	run_late(&l);
	assert_true(atomic_load(&l.ask.begun));
	assert_int_equal(1, peer.done);
	end_late(&l);
}

TEST_WITH(the_next_request_does_not_wait_long_for_it, setup, teardown)
{
	struct late_ask l = { 0 };

	asks_init(&l.ask, 1);
	hold_writer(true);
	run_late(&l);
	assert_int_equal(0, peer.done);
	assert_in_range(l.ms, 1000, 5000);
	end_late(&l);
}

TEST_WITH(nothing_waits_for_it_where_no_change_is_made_or_the_mount_ends, setup, teardown)
{
	struct late_ask l = { 0 }, m = { 0 };

	asks_init(&l.ask, 1);
	asks_init(&m.ask, 1);
	hold_writer(true);
	blocked = -EHOSTUNREACH;
	run_late(&l);
	assert_in_range(l.ms, 0, 900);
	blocked = 0;
	atomic_store(&fs.frozen, true);
	run_late(&m);
	assert_in_range(m.ms, 0, 900);
	hold_writer(false);
	run_until_done(2);
	end_late(&l);
	end_late(&m);
}

/* ---- edits that removed the pin before ---- */

#define CID "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku"

/* A file whose program has removed the pin before. */
static struct handle *edit_new(void)
{
	struct handle *h = handle_new(&fs, FUSE_ROOT_ID, 0);

	assert_non_null(h);
	assert_int_equal(0, cid_parse(CID, strlen(CID), &h->cid, NULL));
	assert_int_equal(0, buf_str(&h->old, "{}"));
	blocked = -EHOSTUNREACH; /* waiting_post_late returns at once */
	return h;
}

TEST_WITH(a_previous_pin_returns_when_the_peer_takes_it, setup, teardown)
{
	struct handle *h = edit_new();

	atomic_store(&refusals, 2);
	waiting_post_late(h, NULL);
	run_until_done(3);
	assert_int_equal(1, atomic_load(&records)); /* the first failure */
	handle_unref(h);
}

TEST_WITH(a_previous_pin_returns_if_the_late_change_fails, setup, teardown)
{
	struct handle *h = edit_new();

	atomic_store(&refusals, 1);
	waiting_post_late(h, cluster_change_new(1));
	run_until_done(2);
	atomic_store(&refusals, 0);
	waiting_post_late(h, cluster_change_new(1));
	run_until_done(3);
	assert_int_equal(3, peer.posted);
	handle_unref(h);
}

TEST_WITH(the_next_request_does_not_wait_for_a_pin_that_cannot_return_yet, setup, teardown)
{
	struct late_ask l = { .ask.handle = edit_new() };

	blocked = 0;
	atomic_store(&refusals, 1000);
	run_late(&l);
	assert_in_range(l.ms, 0, 900);
	atomic_store(&refusals, 0);
	while (atomic_load(&l.ask.handle->refs) > 1)
		uv_run(&peer.loop, UV_RUN_ONCE);
	handle_unref(l.ask.handle);
}

/* ---- all at once ---- */

#define MANY 2000
#define HALF (MANY / 2)

static struct ask many[MANY];

/* Posts half of the requests, and interrupts some of its own and of the other thread's. */
static void *post_half(void *arg)
{
	struct ask *mine = arg;
	uint32_t seed = mine == many ? 1 : 2;

	for (unsigned i = 0; i < HALF; i++) {
		post(&mine[i]);
		seed = seed * 1664525 + 1013904223;
		if (seed >> 30 == 0)
			interrupt(&mine[i]);
		if (seed >> 30 == 1)
			interrupt(&many[(seed >> 8) % MANY]);
		if (i % 50 == 0)
			usleep(1000);
	}
	return NULL;
}

TEST_WITH(each_of_many_gets_one_true_answer, setup, teardown)
{
	pthread_t threads[2];

	memset(many, 0, sizeof(many));
	asks_init(many, MANY);
	for (unsigned i = 0; i < 2; i++)
		assert_int_equal(0, pthread_create(&threads[i], NULL, post_half, many + i * HALF));
	run_until_done(MANY);
	for (unsigned i = 0; i < 2; i++)
		pthread_join(threads[i], NULL);
	assert_int_equal(MANY, peer.posted);
	check(many, MANY);
}
