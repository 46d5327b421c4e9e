/*
 * Normal path: archive_post passes a request to the loop, which starts a worker. The worker runs
 * the command, and posts its end to the loop, which joins it and answers.
 *
 * Meanwhile, a timer looks for reasons to cancel the job. If the worker does not end soon after
 * that, the request is answered without it, and the next request waits a while for the worker.
 */
#include "archive/archive.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "archive/disk/check.h"
#include "archive/disk/folder.h"
#include "archive/disk/prune.h"
#include "archive/last_save.h"
#include "archive/peer/commands.h"
#include "cluster/context/log_events.h"
#include "cluster/context/options.h"
#include "cluster/journal/journal.h"
#include "util/clock.h"
#include "util/pace.h"
#include "util/timer.h"

#define LOG_AREA "archive"
#include "util/log.h"

#define WATCH_MS 100
/* A job that makes no progress for this long is cancelled. */
#define IDLE_MS timer_ms("archive_idle", 600000)
/* For this long after a cancellation, the answer and a stop wait for the worker. */
#define CANCEL_MS timer_ms("archive_cancel", 1000)
/* For this long after a cancellation, the next request waits for the worker, which may be syncing a
 * pack to a slow disk. */
#define ENDING_MS timer_ms("archive_ending", 30000)

struct archive {
	struct cluster *cluster;

	/* Only the loop uses these. */
	uv_timer_t watch; /* It runs while there is a worker. */
	uv_thread_t worker;
	bool has_worker, is_stopping;
	int64_t cancelled_ms;            /* It is valid if the job is cancelled. */
	struct archive_request *current; /* the request of the job, until it is answered */
	struct archive_request *next;    /* a request that waits for a worker that is ending */

	struct archive_peer peer; /* It does not change while there is a worker. */
	struct mbox_msg ended;    /* The worker posts it as its last action. */

	pthread_mutex_t lock;         /* guards the following fields */
	struct archive_latest latest; /* It does not change while there is a worker. */
	struct archive_saves saves;
	struct problems restore_report; /* what the last restore has not brought back */
};

/* Returns the facts about the saves if the latest job, a save, has this outcome. */
static struct archive_saves saves_after(struct archive *archive, enum archive_state verdict,
					int status)
{
	struct archive_saves saves = archive_saves(archive);

	saves.attempt_ms = archive->latest.started_ns / 1000000;
	saves.verdict = verdict;
	saves.status = status;
	if (verdict == ARCHIVE_DONE)
		saves.complete_ms = saves.attempt_ms;
	return saves;
}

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
	case ARCHIVE_COMMAND_NR:
		break;
	}
	abort();
}

static void record_save(struct archive *archive, enum archive_state verdict, int status)
{
	if (archive->peer.job->command == ARCHIVE_SAVE) {
		const struct archive_saves saves = saves_after(archive, verdict, status);

		last_save_write(archive->cluster, &saves);
	}
}

static void work(void *arg)
{
	struct archive *archive = arg;
	const struct archive_peer peer = archive->peer;
	struct err e = { 0 };
	int r;

	pthread_setname_np(pthread_self(), "archive");
	/* This verdict stays on the disk if the process ends before the save does. */
	record_save(archive, ARCHIVE_FAILED, -ECANCELED);
	r = run_command(&peer, &e);
	r = archive_job_end(peer.job, r, &e);
	record_save(archive, archive_job_state(peer.job, NULL), r);
	mbox_post(cluster_options(peer.cluster)->mbox, &archive->ended);
}

/* ---- answers ---- */

/* Ends @rq with the code of @e. The audit gets no reason, which could contain the path. */
static void answer(struct archive_request *rq, const struct err *e)
{
	struct cluster *cluster = rq->archive->cluster;
	char more[32];

	snprintf(more, sizeof(more), "\"command\":\"%s\"", archive_command_name(rq->command));
	audit_line(cluster, &rq->who, "archive", more, e->code, NULL);
	journal_flush(cluster_audit(cluster));
	rq->done(rq, e->code, e);
}

/* Makes the outcome of the job known, and answers its request unless that was done before. */
static void announce(struct archive *archive, enum archive_state verdict, const struct err *e)
{
	struct archive_request *rq = archive->current;

	if (archive->peer.job->command == ARCHIVE_SAVE) {
		const struct archive_saves saves = saves_after(archive, verdict, e->code);

		pthread_mutex_lock(&archive->lock);
		archive->saves = saves;
		pthread_mutex_unlock(&archive->lock);
	}
	pthread_mutex_lock(&archive->lock);
	archive_job_take_report(archive->peer.job, &archive->restore_report);
	pthread_mutex_unlock(&archive->lock);
	archive->current = NULL;
	if (rq)
		answer(rq, e);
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

static void on_watch(uv_timer_t *timer);

static void start_job(struct archive *archive, struct archive_request *rq)
{
	const struct archive_job_options options = {
		.command = rq->command,
		.line = rq->line.s,
		.mount_point = rq->mount_point,
		.spool_folder = find_spool_folder(cluster_options(archive->cluster)),
	};
	struct archive_job *job, *before = archive->latest.job;
	struct err e = { 0 };
	int r;

	assert(!archive->has_worker && !archive->current);
	if (archive_job_new(&options, &job, &e) < 0) {
		answer(rq, &e);
		return;
	}
	archive_job_follow(job, before);
	pthread_mutex_lock(&archive->lock);
	archive->latest =
	    (struct archive_latest){ job, archive->latest.number + 1, clock_now_ns() };
	pthread_mutex_unlock(&archive->lock);
	archive_job_unref(before);
	archive->current = rq;
	archive->peer = (struct archive_peer){
		.job = job, .cluster = archive->cluster, .content = rq->content, .who = rq->who
	};
	/* Use libuv, because the default stack of pthread_create is small in some C libraries. */
	r = uv_thread_create(&archive->worker, work, archive);
	if (r < 0) {
		archive_job_end(job, err_sys(&e, r, "cannot start a thread"), &e);
		announce(archive, ARCHIVE_FAILED, &e);
		return;
	}
	archive->has_worker = true;
	uv_timer_start(&archive->watch, on_watch, WATCH_MS, WATCH_MS);
}

/* Returns whether the job was cancelled at least @ms ago. */
static bool is_overdue(const struct archive *archive, int64_t ms)
{
	return archive->peer.job->is_cancelled && clock_mono_ms() - archive->cancelled_ms >= ms;
}

/* Returns 0 if a request may wait for the worker, since that is about to end, or -EBUSY. */
static int check_ending(struct archive *archive, struct err *e)
{
	struct archive_job *job = archive->peer.job;
	const char *name = archive_command_name(job->command);

	if (is_overdue(archive, ENDING_MS))
		return err_set(e, -EBUSY,
			       "archive/%s was cancelled, but has not ended, probably because the "
			       "disk of its archive does not answer; check that disk, or restart "
			       "pinfs",
			       name);
	if (!archive->next &&
	    (job->is_cancelled || archive_job_state(job, NULL) != ARCHIVE_RUNNING))
		return 0;
	return err_set(e, -EBUSY,
		       "archive/%s is running, and only one command runs at a time; archive/result "
		       "shows its progress",
		       name);
}

/* Starts @rq, lets it wait, or refuses it. */
static void admit(struct archive *archive, struct archive_request *rq)
{
	struct err e = { 0 };
	const int r = archive->is_stopping ? explain_stop(&e) : rq->check(rq, &e);

	if (r < 0 || (archive->has_worker && check_ending(archive, &e) < 0))
		answer(rq, &e);
	else if (archive->has_worker)
		archive->next = rq;
	else
		start_job(archive, rq);
}

static void admit_next(struct archive *archive)
{
	struct archive_request *rq = archive->next;

	archive->next = NULL;
	if (rq)
		admit(archive, rq);
}

/* ---- watching and ending a job ---- */

/* Returns 0, or the reason for which the job must be cancelled. */
static int check_job(struct archive *archive, struct err *e)
{
	if (archive->is_stopping)
		return explain_stop(e);
	if (archive_job_idle_ms(archive->peer.job) >= IDLE_MS)
		return err_set(e, -ETIMEDOUT,
			       "cancelled after %" PRId64 " s without progress; check the disk of "
			       "the archive and health/problems, and repeat the command",
			       IDLE_MS / 1000);
	return archive->current->check(archive->current, e);
}

static void watch_job(struct archive *archive)
{
	struct archive_job *job = archive->peer.job;
	struct err e = { 0 };

	if (!archive->current)
		return;
	if (!job->is_cancelled && check_job(archive, &e) < 0) {
		archive->cancelled_ms = clock_mono_ms();
		archive_job_cancel(job, &e);
	} else if (is_overdue(archive, CANCEL_MS)) {
		archive_job_check(job, &e);
		announce(archive, ARCHIVE_FAILED, &e);
	}
}

static void on_watch(uv_timer_t *timer)
{
	struct archive *archive = container_of(timer, struct archive, watch);

	pace_note_work(cluster_options(archive->cluster)->pace);
	watch_job(archive);
	admit_next(archive);
}

static void on_ended(struct mbox_msg *msg)
{
	struct archive *archive = container_of(msg, struct archive, ended);
	struct err e = { 0 };
	const enum archive_state verdict = archive_job_state(archive->peer.job, &e);

	uv_thread_join(&archive->worker);
	archive->has_worker = false;
	uv_timer_stop(&archive->watch);
	announce(archive, verdict, &e);
	admit_next(archive);
}

static void on_posted(struct mbox_msg *msg)
{
	struct archive_request *rq = container_of(msg, struct archive_request, msg);

	watch_job(rq->archive); /* Its user may have cancelled since the timer last fired. */
	admit(rq->archive, rq);
}

void archive_post(struct archive *archive, struct archive_request *rq)
{
	rq->archive = archive;
	rq->msg.fn = on_posted;
	mbox_post(cluster_options(archive->cluster)->mbox, &rq->msg);
}

/* ---- the life cycle ---- */

int archive_new(struct cluster *cluster, struct archive **ret, struct err *e)
{
	struct archive *archive = calloc(1, sizeof(*archive));

	if (!archive)
		return err_sys(e, -ENOMEM, "starting");
	archive->cluster = cluster;
	archive->ended.fn = on_ended;
	archive->saves = last_save_read(cluster);
	pthread_mutex_init(&archive->lock, NULL);
	uv_timer_init(cluster_options(cluster)->loop, &archive->watch);
	*ret = archive;
	return 0;
}

bool archive_drain(struct archive *archive)
{
	archive->is_stopping = true;
	watch_job(archive);
	admit_next(archive);
	if (archive->has_worker) {
		if (archive->current || !archive_job_abandon(archive->peer.job))
			return false;
		log_warn("stopping without the end of archive/%s, which waits for its disk",
			 archive_command_name(archive->peer.job->command));
		archive_job_ref(archive->peer.job); /* The worker reads it if the disk answers. */
		pthread_detach(archive->worker);
		archive->has_worker = false;
	}
	if (!uv_is_closing((uv_handle_t *)&archive->watch))
		uv_close((uv_handle_t *)&archive->watch, NULL);
	return true;
}

void archive_free(struct archive *archive)
{
	if (!archive)
		return;
	assert(!archive->has_worker && !archive->current && !archive->next);
	archive_job_unref(archive->latest.job);
	problems_deinit(&archive->restore_report);
	pthread_mutex_destroy(&archive->lock);
	free(archive);
}

/* ---- reports ---- */

struct archive_latest archive_latest(struct archive *archive)
{
	struct archive_latest latest;

	pthread_mutex_lock(&archive->lock);
	latest = archive->latest;
	if (latest.job)
		archive_job_ref(latest.job);
	pthread_mutex_unlock(&archive->lock);
	return latest;
}

struct archive_saves archive_saves(struct archive *archive)
{
	struct archive_saves saves;

	pthread_mutex_lock(&archive->lock);
	saves = archive->saves;
	pthread_mutex_unlock(&archive->lock);
	return saves;
}

void archive_problems(struct archive *archive, struct problems *problems)
{
	const struct archive_saves saves = archive_saves(archive);

	pthread_mutex_lock(&archive->lock);
	problems_append(problems, &archive->restore_report);
	pthread_mutex_unlock(&archive->lock);
	if (saves.status == 0)
		return;
	problems_add(problems, PROBLEM_SAVE_FAILED, fact_time("time", saves.attempt_ms * 1000000));
	if (saves.verdict == ARCHIVE_INCOMPLETE)
		problems_add_fact(problems, fact_flag("incomplete", true));
	else if (saves.status == -ECANCELED || saves.status == -EINTR)
		problems_add_fact(problems, fact_flag("interrupted", true));
	else
		problems_add_fact(problems, fact_text("reason", strerror(-saves.status)));
	if (saves.status == -ENODATA)
		problems_add_fact(problems, fact_flag("lacks_pins", true));
	if (saves.complete_ms > 0)
		problems_add_fact(problems,
				  fact_time("last_complete", saves.complete_ms * 1000000));
	problems_set_period(problems, saves.attempt_ms, saves.attempt_ms);
}

int archive_write_prometheus(struct archive *archive, struct buf *out)
{
	const struct archive_saves saves = archive_saves(archive);
	const struct {
		const char *name, *help;
		int64_t value;
	} gauges[] = {
		{ "pinfs_save_last_complete_seconds",
		  "Unix time at which the last complete save to an archive began, or 0",
		  saves.complete_ms / 1000 },
		{ "pinfs_save_last_attempt_seconds",
		  "Unix time at which the last save that has ended began, or 0",
		  saves.attempt_ms / 1000 },
		{ "pinfs_save_failed", "1 if the last save has failed or is incomplete, else 0",
		  saves.status < 0 },
	};
	int r = 0;

	for (size_t i = 0; r == 0 && i < ARRAY_LEN(gauges); i++)
		r = buf_printf(out, "# HELP %s %s\n# TYPE %s gauge\n%s %" PRId64 "\n",
			       gauges[i].name, gauges[i].help, gauges[i].name, gauges[i].name,
			       gauges[i].value);
	return r;
}

bool archive_is_in(const char *path)
{
	return archive_folder_exists(path);
}
