#include "fs/requests.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cluster/context/options.h"
#include "content/content.h"
#include "content/task.h"
#include "folders/folders.h"
#include "fs/internal.h"
#include "fs/ops/drafts.h"
#include "fs/ops/plain.h"
#include "util/clock.h"
#include "util/pace.h"

#define LOG_AREA "fs"
#include "util/log.h"

/* The standby thread checks the FUSE thread at this interval, and takes over if one task has run
 * for a whole interval. */
#define RELIEF_NS (5 * NS_PER_MS)
/* During a burst of requests, the FUSE thread polls this long for the next one before it sleeps. */
#define POLL_NS (NS_PER_MS / 10)
/* A task or a poll that takes longer than SLOW_NS shows that the disk is slow or the machine is
 * busy. The FUSE thread then stops running changes itself, or stops polling, for PAUSE_FACTOR times
 * the measured duration. */
#define SLOW_NS NS_PER_MS
#define PAUSE_FACTOR 20
/* A single task can be slow just because its thread was preempted. So a slow task adds SLOW_POINTS
 * to a score, a fast task subtracts one, and only a score above SLOW_POINTS_MAX causes a pause. */
#define SLOW_POINTS 8
#define SLOW_POINTS_MAX 16

/* The flag FUSE_EXPIRE_ONLY is part of version 7.38 of the FUSE protocol. */
#define EXPIRE_MINOR 38

/* The two threads that take turns as the FUSE thread and the standby thread. */
struct requests {
	uv_thread_t threads[2];
	unsigned n_threads;

	/* Protects the fields up to @tasks, and hands the state of the mount over from one FUSE
	 * thread to the next. */
	uv_mutex_t lock;
	uv_cond_t wake; /* wakes the standby thread */
	uv_thread_t fuse_thread;
	bool has_fuse_thread, has_ended;
	bool is_in_task;    /* The FUSE thread is posting a task. */
	bool standby_rests; /* The standby thread sleeps without a timeout. */
	uint64_t tasks;     /* number of tasks posted so far */

	/* Only the FUSE thread uses the following fields. Their times are monotonic. */
	int64_t task_ended_ns; /* 0 if the last request was not for files/ */
	bool is_in_burst;      /* The last request arrived right after a task. */
	/* the ends of the pauses; see SLOW_NS */
	int64_t no_polls_until_ns, no_changes_until_ns;
	unsigned slow_points;
	bool can_expire; /* The kernel supports FUSE_EXPIRE_ONLY. */
};

static int64_t monotonic_ns(void)
{
	return (int64_t)uv_hrtime();
}

/* Sets *@until_ns to the end of a pause if more than SLOW_NS have passed since @began_ns. */
static void pause_if_slow(int64_t began_ns, int64_t now_ns, int64_t *until_ns)
{
	if (now_ns - began_ns > SLOW_NS)
		*until_ns = now_ns + PAUSE_FACTOR * (now_ns - began_ns);
}

/* ---- the first request ---- */

/* Returns the arguments of a FUSE_INIT request, or NULL if @buf is another request. */
static const struct fuse_init_in *init_of(const struct fuse_buf *buf)
{
	const struct fuse_in_header *header = buf->mem;

	if ((buf->flags & FUSE_BUF_IS_FD) || header->opcode != FUSE_INIT)
		return NULL;
	return (const struct fuse_init_in *)(header + 1);
}

/* Duplicates @fd as dup(2) does. ThreadSanitizer does not see libuv close its sockets, so it
 * reports a race if dup or fcntl reuses the number of such a socket. It does see that eventfd
 * returns a new descriptor. */
static int duplicate(int fd)
{
	const int copy = eventfd(0, EFD_CLOEXEC);

	if (copy < 0 || dup3(fd, copy, O_CLOEXEC) >= 0)
		return copy;
	close(copy);
	return -1;
}

/* Answers the first request, and accepts parallel lookups. Without them, a lookup that waits for
 * missing content blocks all other lookups in its folder. libfuse 3.14 does not pass
 * FUSE_CAP_PARALLEL_DIROPS on to the kernel, so its reply is diverted to a socket and amended. */
static void process_init(struct fs *fs, const struct fuse_buf *buf)
{
	const int fd = fuse_session_fd(fs->session), device = duplicate(fd);
	struct {
		struct fuse_out_header header;
		struct fuse_init_out init;
		char newer_fields[256];
	} reply;
	int ends[2];
	ssize_t n;

	if (device < 0 ||
	    socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) < 0) {
		fuse_session_process_buf(fs->session, buf);
		goto out;
	}
	dup3(ends[1], fd, O_CLOEXEC);
	fuse_session_process_buf(fs->session, buf);
	dup3(device, fd, O_CLOEXEC);
	while ((n = read(ends[0], &reply, sizeof(reply))) > 0) {
		/* Drop notifications: the kernel has cached nothing yet. */
		if (reply.header.unique == 0)
			continue;
		if (reply.header.error == 0)
			reply.init.flags |= FUSE_PARALLEL_DIROPS;
		if (write(fd, &reply, (size_t)n) < 0)
			log_dbg("cannot answer the kernel's first request: %s", strerror(errno));
	}
	close(ends[0]);
	close(ends[1]);
out:
	if (device >= 0)
		close(device);
}

/* ---- the two threads ---- */

/* Returns whether the calling thread is the FUSE thread. The caller holds requests.lock. */
static bool is_fuse_thread(const struct requests *requests)
{
	return requests->has_fuse_thread && pthread_equal(requests->fuse_thread, pthread_self());
}

/* Blocks until the calling thread is the FUSE thread, and returns true. The standby thread takes
 * over here when the other thread is stuck in a task. Returns false if the mount has ended. */
static bool await_turn(struct requests *requests)
{
	bool has_turn;

	uv_mutex_lock(&requests->lock);
	while (requests->has_fuse_thread && !is_fuse_thread(requests) && !requests->has_ended) {
		const uint64_t tasks = requests->tasks;

		if (uv_cond_timedwait(&requests->wake, &requests->lock, RELIEF_NS) == 0 ||
		    tasks != requests->tasks || requests->has_ended)
			continue;
		if (requests->is_in_task) {
			requests->is_in_task = false;
			requests->no_changes_until_ns = monotonic_ns() + PAUSE_FACTOR * RELIEF_NS;
			break;
		}
		requests->standby_rests = true;
		uv_cond_wait(&requests->wake, &requests->lock);
		requests->standby_rests = false;
	}
	has_turn = !requests->has_ended;
	if (has_turn) {
		requests->fuse_thread = pthread_self();
		requests->has_fuse_thread = true;
	}
	uv_mutex_unlock(&requests->lock);
	return has_turn;
}

/* Records how long a task took. After several slow tasks, changes are left to the content thread
 * for a while. */
static void note_task(struct requests *requests, int64_t began_ns, int64_t now_ns)
{
	requests->task_ended_ns = now_ns;
	if (now_ns - began_ns <= SLOW_NS)
		requests->slow_points -= requests->slow_points > 0;
	else if (requests->slow_points <= SLOW_POINTS_MAX)
		requests->slow_points += SLOW_POINTS;
	if (requests->slow_points > SLOW_POINTS_MAX)
		pause_if_slow(began_ns, now_ns, &requests->no_changes_until_ns);
}

void requests_post_task(struct fs *fs, struct content_task *task)
{
	struct requests *requests = fs->requests;
	const int64_t began_ns = monotonic_ns();

	uv_mutex_lock(&requests->lock);
	/* A batch of forgets posts many tasks, and the standby thread may have taken over during an
	 * earlier one. */
	if (is_fuse_thread(requests)) {
		task->changes_at_once = began_ns >= requests->no_changes_until_ns;
		requests->is_in_task = true;
		requests->tasks++;
		if (requests->standby_rests)
			uv_cond_signal(&requests->wake);
	}
	uv_mutex_unlock(&requests->lock);
	content_post(folders_content(fs->folders), task);
	uv_mutex_lock(&requests->lock);
	if (is_fuse_thread(requests)) {
		requests->is_in_task = false;
		note_task(requests, began_ns, monotonic_ns());
	}
	uv_mutex_unlock(&requests->lock);
}

/* ---- reading ---- */

/* Polls for the next request for up to POLL_NS. A program that works through many files sends it
 * sooner than a sleeping processor wakes up. The loop yields the processor to other threads. */
static void poll_briefly(struct requests *requests, struct pollfd *device)
{
	const int64_t began_ns = requests->task_ended_ns;
	int64_t now_ns = began_ns;

	while (now_ns >= requests->no_polls_until_ns && now_ns - began_ns < POLL_NS &&
	       poll(device, 1, 0) == 0) {
		sched_yield();
		now_ns = monotonic_ns();
	}
	pause_if_slow(began_ns, now_ns, &requests->no_polls_until_ns);
}

/* Reads and handles one kernel request. Returns false if the connection has ended. */
static bool serve_request(struct fs *fs, struct pollfd *device, struct fuse_buf *buf)
{
	struct requests *requests = fs->requests;
	const struct fuse_init_in *init;
	int r;

	if (requests->is_in_burst && requests->task_ended_ns)
		poll_briefly(requests, device);
	r = fuse_session_receive_buf(fs->session, buf);
	if (r <= 0 && r != -EINTR)
		return false;
	pace_note_work(cluster_options(fs->cluster)->pace);
	requests->is_in_burst =
	    requests->task_ended_ns && monotonic_ns() - requests->task_ended_ns < 2 * POLL_NS;
	requests->task_ended_ns = 0;
	plain_settle(fs);
	init = r > 0 ? init_of(buf) : NULL;
	if (init)
		requests->can_expire = init->minor >= EXPIRE_MINOR;
	if (init && init->flags & FUSE_PARALLEL_DIROPS)
		process_init(fs, buf);
	else if (r > 0)
		fuse_session_process_buf(fs->session, buf);
	return true;
}

/* Finishes copying renamed drafts, ends both threads, and reports the end of the mount to the
 * loop. */
static void end_mount(struct fs *fs)
{
	while (!list_empty(&fs->copies))
		drafts_copy(fs, true);
	uv_mutex_lock(&fs->requests->lock);
	fs->requests->has_ended = true;
	uv_cond_signal(&fs->requests->wake);
	uv_mutex_unlock(&fs->requests->lock);
	if (fs->opt.mbox)
		mbox_post(fs->opt.mbox, fs->opt.ended);
}

/* Serves requests as fuse_session_loop does, but also copies renamed drafts between requests. */
static void run_thread(void *arg)
{
	struct fs *fs = arg;
	struct pollfd device = { .fd = fuse_session_fd(fs->session), .events = POLLIN };
	struct fuse_buf buf = { 0 };

	pthread_setname_np(pthread_self(), "fuse");
	while (await_turn(fs->requests)) {
		drafts_copy(fs, false);
		if (fuse_session_exited(fs->session) ||
		    ((list_empty(&fs->copies) || poll(&device, 1, 0) != 0) &&
		     !serve_request(fs, &device, &buf)))
			end_mount(fs);
	}
	free(buf.mem);
}

int requests_start(struct fs *fs)
{
	struct requests *requests = calloc(1, sizeof(*requests));
	int r = requests ? 0 : -ENOMEM;

	fs->requests = requests;
	if (r < 0)
		return r;
	uv_mutex_init(&requests->lock);
	uv_cond_init(&requests->wake);
	while (r == 0 && requests->n_threads < ARRAY_LEN(requests->threads)) {
		r = uv_thread_create(&requests->threads[requests->n_threads], run_thread, fs);
		requests->n_threads += r == 0;
	}
	return r;
}

/* Does nothing: the signal only serves to interrupt a blocking read. */
static void on_signal(int number)
{
}

void requests_stop(struct fs *fs)
{
	static const struct timespec moment = { .tv_nsec = 5 * NS_PER_MS };
	const struct sigaction action = { .sa_handler = on_signal };
	struct requests *requests = fs->requests;

	sigaction(SIGUSR1, &action, NULL);
	fuse_session_exit(fs->session);
	if (!requests)
		return;
	/* One of the threads may be blocked in a read of /dev/fuse, which a signal interrupts.
	 * (pthread_timedjoin_np uses the wall clock, which may jump.) */
	while (requests->n_threads > 0) {
		if (pthread_tryjoin_np(requests->threads[requests->n_threads - 1], NULL) != EBUSY) {
			requests->n_threads--;
			continue;
		}
		for (unsigned i = 0; i < requests->n_threads; i++)
			pthread_kill(requests->threads[i], SIGUSR1);
		nanosleep(&moment, NULL);
	}
	uv_cond_destroy(&requests->wake);
	uv_mutex_destroy(&requests->lock);
	free(requests);
	fs->requests = NULL;
}

/* ---- names that expire ---- */

bool requests_can_expire(const struct fs *fs)
{
	return fs->requests->can_expire && fs->notifier;
}
