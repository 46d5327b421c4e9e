/*
 * Runs the requests of archive/ as jobs (job.h), one at a time, each on a thread of its own. It
 * cancels a job that makes no progress, and a daily one when a user's request arrives.
 *
 * A cancelled worker whose disk does not answer is *set aside*. It ends when that call returns.
 * Until then, it blocks only the requests for its own archive.
 *
 * Invariants:
 * - At most one worker exists that is not cancelled, and none uses the peer after runner_drain has
 *   returned true.
 * - Each request gets exactly one answer, even if the archive's disk hangs for good.
 *
 * The functions and the hooks run on the loop's thread, unless stated otherwise.
 */
#pragma once

#include "archive/archive.h"

struct runner;

struct runner_hooks {
	/* Returns what the job of @rq, which is about to be created, needs from the daily plan. */
	struct archive_daily_context (*context)(void *arg, const struct archive_request *rq);
	/* A job is about to get its worker. */
	void (*began)(void *arg, const struct archive_request *rq, struct archive_job *job);
	/* The job of a user has this outcome. If its worker outlasts the answer, and no other job
	 * has begun when it ends, a second call brings the final outcome. */
	void (*decided)(void *arg, struct archive_job *job, enum archive_state verdict, int status);
	/* Answers @rq with the code of @e. @job is NULL if none has begun, and can still be
	 * running. The hook may submit a further request. */
	void (*answer)(void *arg, struct archive_request *rq, struct archive_job *job,
		       enum archive_state verdict, const struct err *e);
	void *arg;
};

/* Creates a runner. Returns 0 or -ENOMEM. */
int runner_new(struct cluster *cluster, const struct runner_hooks *hooks, struct runner **ret);

/* Starts @rq, lets it wait for a worker that is ending, or refuses it. */
void runner_submit(struct runner *runner, struct archive_request *rq);

/* Returns whether a request would neither wait for a job nor cancel one. */
bool runner_is_idle(const struct runner *runner);

/* Returns the running or last job, except for those of a daily run that only look for a disk. The
 * caller drops the reference to it. Any thread may call it. */
struct archive_latest runner_latest(struct runner *runner);

/* Works like archive_drain. */
bool runner_drain(struct runner *runner);

/* Frees @runner, which may be NULL, when the loop has ended. */
void runner_free(struct runner *runner);
