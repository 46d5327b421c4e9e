/*
 * Normal path: runner_submit starts a worker. The worker runs the command, and posts its end to the
 * loop, which joins it and answers.
 *
 * Meanwhile, a timer looks for reasons to cancel the job. If the worker does not end soon after
 * that, the request is answered without it, and the next request waits a while for the worker.
 */
#include "archive/runner.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "archive/disk/check.h"
#include "archive/disk/folder.h"
#include "archive/disk/prune.h"
#include "archive/disk/tickets.h"
#include "archive/peer/commands.h"
#include "cluster/context/options.h"
#include "util/clock.h"
#include "util/list.h"
#include "util/pace.h"
#include "util/timer.h"

#define LOG_AREA "archive"
#include "util/log.h"

#define WATCH_MS 100
/* A job that makes no progress for this long is cancelled. */
#define IDLE_MS timer_ms("archive_idle", 600000)
/* For this long after a cancellation, the answer and a stop wait for the worker. */
#define CANCEL_MS timer_ms("archive_cancel", 1000)
/* For this long, the next request waits for a cancelled worker, which may be syncing a pack to a
 * slow disk. A look for a disk may take as long. */
#define ENDING_MS timer_ms("archive_ending", 30000)

struct worker {
	struct list link; /* entry in runner->set_aside */
	struct runner *runner;
	uv_thread_t thread;
	struct archive_peer peer; /* It does not change, and has a reference to its job. */
	bool is_daily;
	int64_t cancelled_ms;  /* It is valid if the job is cancelled. */
	struct mbox_msg ended; /* The thread posts it as its last action. */
};

struct runner {
	struct cluster *cluster;
	struct runner_hooks hooks;
	bool is_stopping;
	uv_timer_t watch;      /* It runs while there is a @worker. */
	struct worker *worker; /* or NULL */
	struct list set_aside;
	struct archive_request *current; /* the request of @worker, until it is answered */
	struct archive_request *next;    /* a request that waits for a worker that is ending */

	pthread_mutex_t lock; /* Other threads take it to read @latest. */
	struct archive_latest latest;
};

/* ---- the worker ---- */

static int run_command(const struct archive_peer *peer, struct err *e)
{
	switch (peer->job->command) {
	case ARCHIVE_SAVE:
		return archive_peer_save(peer, e);
	case ARCHIVE_RESTORE:
		return archive_peer_restore(peer, e);
	case ARCHIVE_CHECK:
		return archive_check_run(peer->job, e);
	case ARCHIVE_HEAL:
		return archive_peer_heal(peer, e);
	case ARCHIVE_PRUNE:
		return archive_prune_run(peer->job, e);
	case ARCHIVE_DAILY:
		return archive_tickets_look(peer->job, e);
	case ARCHIVE_LOOK:
		return archive_peer_look(peer, e);
	case ARCHIVE_COMMAND_NR:
		break;
	}
	abort();
}

static void work(void *arg)
{
	struct worker *worker = arg;
	const struct archive_peer peer = worker->peer;
	struct archive_job *job = peer.job;
	struct err e = { 0 };
	int r;

	pthread_setname_np(pthread_self(), "archive");
	r = run_command(&peer, &e);
	/* With -EINVAL, the path can lead into the mount. With -ENODEV, an automount has just
	 * failed, and must not be tried again. */
	if (r < 0 && r != -EINVAL && job->daily.is_step && !job->is_cancelled)
		job->findings.is_absent =
		    (r == -ENODEV && job->command == ARCHIVE_LOOK) || archive_folder_is_absent(job);
	archive_job_end(job, r, &e);
	mbox_post(cluster_options(peer.cluster)->mbox, &worker->ended);
}

/* ---- answers ---- */

static void refuse(struct runner *runner, struct archive_request *rq, const struct err *e)
{
	runner->hooks.answer(runner->hooks.arg, rq, NULL, ARCHIVE_FAILED, e);
}

/* Makes the outcome of the job known, and answers @rq unless that is NULL. */
static void announce(const struct worker *worker, struct archive_request *rq,
		     enum archive_state verdict, const struct err *e)
{
	const struct runner *runner = worker->runner;
	struct archive_job *job = worker->peer.job;

	if (!worker->is_daily && job == runner->latest.job)
		runner->hooks.decided(runner->hooks.arg, job, verdict, e->code);
	if (rq)
		runner->hooks.answer(runner->hooks.arg, rq, job, verdict, e);
}

static struct archive_request *take_current(struct runner *runner)
{
	struct archive_request *rq = runner->current;

	runner->current = NULL;
	return rq;
}

static int explain_stop(struct err *e)
{
	return err_set(e, -ECANCELED,
		       "cancelled, because the peer is shutting down; repeat the command when the "
		       "peer runs again");
}

/* ---- starting a job ---- */

/* A check or a restore is needed most when a disk has failed, which can be that of the data
 * folder. */
static const char *find_spool_folder(const struct cluster_options *options)
{
	const char *const places[] = { options->read_only ? NULL : options->data_folder,
				       PATH_TEMPORARY_FOLDERS };

	for (size_t i = 0; i < ARRAY_LEN(places); i++)
		if (places[i] && places[i][0] && path_try_write(places[i]) == 0)
			return places[i];
	return options->data_folder; /* A spool of moderate size then stays on the heap. */
}

static void show_job(struct runner *runner, struct archive_job *job)
{
	struct archive_job *before = runner->latest.job;

	archive_job_follow(job, before);
	pthread_mutex_lock(&runner->lock);
	runner->latest = (struct archive_latest){ archive_job_ref(job), runner->latest.number + 1,
						  clock_now_ns() };
	pthread_mutex_unlock(&runner->lock);
	archive_job_unref(before);
}

static void free_worker(struct worker *worker)
{
	archive_job_unref(worker->peer.job);
	free(worker);
}

static void on_watch(uv_timer_t *timer);
static void on_ended(struct mbox_msg *msg);

static void start_job(struct runner *runner, struct archive_request *rq)
{
	const struct cluster_options *cluster = cluster_options(runner->cluster);
	/* This can happen each minute, so it leaves no trace. */
	const bool only_looks =
	    rq->is_daily && (rq->command == ARCHIVE_LOOK || rq->command == ARCHIVE_DAILY);
	const struct archive_job_options options = {
		.command = rq->command,
		.line = rq->line.s,
		.mount_point = rq->mount_point,
		.spool_folder = only_looks ? cluster->data_folder : find_spool_folder(cluster),
		.daily = runner->hooks.context(runner->hooks.arg, rq),
	};
	struct worker *worker = calloc(1, sizeof(*worker));
	struct archive_job *job = NULL;
	struct err e = { 0 };
	int r;

	assert(!runner->worker && !runner->current);
	r = worker ? archive_job_new(&options, &job, &e)
		   : err_sys(&e, -ENOMEM, "cannot start a thread");
	if (!worker || r < 0) {
		free(worker);
		refuse(runner, rq, &e);
		return;
	}
	*worker = (struct worker){
		.runner = runner,
		.peer = { job, runner->cluster, rq->content, rq->who },
		.is_daily = rq->is_daily,
		.ended.fn = on_ended,
	};
	runner->hooks.began(runner->hooks.arg, rq, job);
	if (!only_looks)
		show_job(runner, job);
	/* Use libuv, because the default stack of pthread_create is small in some C libraries. */
	r = uv_thread_create(&worker->thread, work, worker);
	if (r < 0) {
		archive_job_end(job, err_sys(&e, r, "cannot start a thread"), &e);
		announce(worker, rq, ARCHIVE_FAILED, &e);
		free_worker(worker);
		return;
	}
	runner->worker = worker;
	runner->current = rq;
	uv_timer_start(&runner->watch, on_watch, WATCH_MS, WATCH_MS);
}

static void cancel(struct worker *worker, const struct err *reason)
{
	if (worker->peer.job->is_cancelled)
		return;
	worker->cancelled_ms = clock_mono_ms();
	archive_job_cancel(worker->peer.job, reason);
}

/* Returns whether the job was cancelled at least @ms ago. */
static bool is_overdue(const struct worker *worker, int64_t ms)
{
	return worker->peer.job->is_cancelled && clock_mono_ms() - worker->cancelled_ms >= ms;
}

static int explain_hang(const struct worker *worker, struct err *e)
{
	return err_set(e, -EBUSY,
		       "archive/%s was cancelled, but has not ended, probably because the disk of "
		       "its archive does not answer; check that disk, or restart pinfs",
		       worker->is_daily ? "daily"
					: archive_command_name(worker->peer.job->command));
}

/* Returns whether one of the two paths is the other one, or lies within it. */
static bool is_same_archive(const struct worker *worker, const struct archive_request *rq)
{
	const char *a = worker->peer.job->line.s, *b = rq->line.s;
	size_t n = 0;

	while (a[n] && a[n] == b[n])
		n++;
	if (a[n] && b[n])
		return false;
	return a[n] == b[n] || a[n] == '/' || b[n] == '/' || (n > 0 && a[n - 1] == '/');
}

/* Returns 0 if @rq may start, or may wait for a worker that is about to end. Else returns -EBUSY.
 */
static int check_workers(struct runner *runner, const struct archive_request *rq, struct err *e)
{
	struct worker *worker = runner->worker;

	list_each_entry (struct worker, stuck, &runner->set_aside, link)
		if (is_same_archive(stuck, rq))
			return explain_hang(stuck, e);
	if (!worker && !runner->next)
		return 0;
	if (worker && !worker->is_daily && is_overdue(worker, ENDING_MS))
		return explain_hang(worker, e);
	if (worker && !runner->next && !rq->is_daily &&
	    (worker->is_daily || worker->peer.job->is_cancelled ||
	     archive_job_state(worker->peer.job, NULL) != ARCHIVE_RUNNING))
		return 0;
	return err_set(
	    e, -EBUSY,
	    "archive/%s is running, and only one command runs at a time; archive/result "
	    "shows its progress",
	    archive_command_name(runner->next ? runner->next->command : worker->peer.job->command));
}

static void admit(struct runner *runner, struct archive_request *rq)
{
	struct err e = { 0 };
	const int r = runner->is_stopping ? explain_stop(&e) : rq->check(rq, &e);

	if (r < 0 || check_workers(runner, rq, &e) < 0) {
		refuse(runner, rq, &e);
	} else if (runner->worker) {
		runner->next = rq;
		err_set(
		    &e, -ECANCELED,
		    "cancelled in favour of a user's command; the daily backup continues later");
		if (runner->worker->is_daily)
			cancel(runner->worker, &e);
	} else {
		start_job(runner, rq);
	}
}

static void admit_next(struct runner *runner)
{
	struct archive_request *rq = runner->next;

	runner->next = NULL;
	if (rq)
		admit(runner, rq);
}

/* ---- watching and ending a job ---- */

static int64_t idle_limit_ms(const struct archive_job *job)
{
	return job->command == ARCHIVE_LOOK && ENDING_MS < IDLE_MS ? ENDING_MS : IDLE_MS;
}

/* Returns whether the cancelled @worker has had enough time to end. @rq waits for it, or is NULL.
 * Behind a daily job, a user waits for a slow disk as long as the user's own job would. */
static bool has_lost_patience(const struct worker *worker, const struct archive_request *rq)
{
	const int64_t idle_ms = archive_job_idle_ms(worker->peer.job);

	if (!worker->is_daily)
		return is_overdue(worker, ENDING_MS);
	if (rq && is_same_archive(worker, rq))
		return idle_ms >= idle_limit_ms(worker->peer.job);
	return idle_ms >= ENDING_MS || is_overdue(worker, ENDING_MS);
}

/* Returns 0, or the reason for which the job must be cancelled. */
static int check_job(struct runner *runner, struct err *e)
{
	const struct archive_job *job = runner->worker->peer.job;
	const int64_t limit_ms = idle_limit_ms(job);

	if (runner->is_stopping)
		return explain_stop(e);
	if (archive_job_idle_ms(job) >= limit_ms)
		return err_set(e, -ETIMEDOUT,
			       "cancelled after %" PRId64 " s without progress; check the disk of "
			       "the archive and health/problems, and repeat the command",
			       limit_ms / 1000);
	return runner->current->check(runner->current, e);
}

static void release_worker(struct runner *runner)
{
	runner->worker = NULL;
	uv_timer_stop(&runner->watch);
}

static void watch_job(struct runner *runner)
{
	struct worker *worker = runner->worker;
	struct err e = { 0 };

	if (!worker)
		return;
	if (runner->current && !worker->peer.job->is_cancelled && check_job(runner, &e) < 0) {
		cancel(worker, &e);
	} else if (runner->current && is_overdue(worker, CANCEL_MS)) {
		archive_job_check(worker->peer.job, &e);
		announce(worker, take_current(runner), ARCHIVE_FAILED, &e);
	}
	if (!runner->current && archive_job_waits_for_disk(worker->peer.job) &&
	    has_lost_patience(worker, runner->next)) {
		assert(worker->peer.job->is_cancelled);
		list_add_tail(&runner->set_aside, &worker->link);
		release_worker(runner);
	}
}

static void on_watch(uv_timer_t *timer)
{
	struct runner *runner = container_of(timer, struct runner, watch);

	pace_note_work(cluster_options(runner->cluster)->pace);
	watch_job(runner);
	admit_next(runner);
}

static void on_ended(struct mbox_msg *msg)
{
	struct worker *worker = container_of(msg, struct worker, ended);
	struct runner *runner = worker->runner;
	struct archive_request *rq = NULL;
	struct err e = { 0 };
	const enum archive_state verdict = archive_job_state(worker->peer.job, &e);

	uv_thread_join(&worker->thread);
	if (worker == runner->worker) {
		rq = take_current(runner);
		release_worker(runner);
	} else {
		list_del(&worker->link);
	}
	announce(worker, rq, verdict, &e);
	free_worker(worker);
	admit_next(runner);
}

void runner_submit(struct runner *runner, struct archive_request *rq)
{
	watch_job(runner); /* Its user may have cancelled since the timer last fired. */
	if (!runner->worker && !rq->is_daily)
		admit_next(runner);
	admit(runner, rq);
}

bool runner_is_idle(const struct runner *runner)
{
	return !runner->worker && !runner->next && !runner->is_stopping;
}

struct archive_latest runner_latest(struct runner *runner)
{
	struct archive_latest latest;

	pthread_mutex_lock(&runner->lock);
	latest = runner->latest;
	if (latest.job)
		archive_job_ref(latest.job);
	pthread_mutex_unlock(&runner->lock);
	return latest;
}

/* ---- the life cycle ---- */

int runner_new(struct cluster *cluster, const struct runner_hooks *hooks, struct runner **ret)
{
	struct runner *runner = calloc(1, sizeof(*runner));

	if (!runner)
		return -ENOMEM;
	runner->cluster = cluster;
	runner->hooks = *hooks;
	list_init(&runner->set_aside);
	pthread_mutex_init(&runner->lock, NULL);
	uv_timer_init(cluster_options(cluster)->loop, &runner->watch);
	*ret = runner;
	return 0;
}

/* Returns whether the worker was within a call to the disk, and now never returns from it. The
 * thread keeps its struct worker and its job, which it reads if the disk answers. */
static bool abandon(struct worker *worker)
{
	if (!archive_job_abandon(worker->peer.job))
		return false;
	log_warn("stopping without the end of archive/%s, which waits for its disk",
		 archive_command_name(worker->peer.job->command));
	pthread_detach(worker->thread);
	return true;
}

bool runner_drain(struct runner *runner)
{
	runner->is_stopping = true;
	watch_job(runner);
	admit_next(runner);
	if (runner->worker && !runner->current && abandon(runner->worker))
		release_worker(runner);
	list_each_entry_safe (struct worker, stuck, &runner->set_aside, link)
		if (abandon(stuck))
			list_del(&stuck->link);
	if (runner->worker || !list_empty(&runner->set_aside))
		return false;
	if (!uv_is_closing((uv_handle_t *)&runner->watch))
		uv_close((uv_handle_t *)&runner->watch, NULL);
	return true;
}

void runner_free(struct runner *runner)
{
	if (!runner)
		return;
	assert(!runner->worker && !runner->current && !runner->next &&
	       list_empty(&runner->set_aside));
	archive_job_unref(runner->latest.job);
	pthread_mutex_destroy(&runner->lock);
	free(runner);
}
