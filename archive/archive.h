/*
 * Complete backups of pins and content: the interface of the layer for the front ends and daemon/.
 * It runs one job at a time (job.h), each on a thread of its own, starts the daily backups
 * (daily_plan.h), and remembers the last save.
 *
 * The life cycle has these steps, which run on the loop's thread:
 *   1. archive_new, after cluster_new.
 *   2. archive_tick, at each tick of the peer.
 *   3. archive_drain, until it returns true, before cluster_close.
 *   4. archive_free, when the loop has ended.
 *
 * Invariants:
 * - No worker uses the peer after archive_drain has returned true.
 * - Each request gets exactly one answer, even if the archive's disk hangs for good.
 * - The path of an archive is the owner's secret. Neither a problem, the log nor the audit has it.
 */
#pragma once

#include "archive/job.h"
#include "cluster/context/request.h"
#include "types/problem.h"

struct archive;
struct content;

struct archive_options {
	struct cluster *cluster;
	char *const *daily_paths; /* the setting fuse.daily_archives, which is copied */
	size_t n_daily_paths;
};

/* Asks for one run of a command. The caller owns it, and keeps it until @done is called. */
struct archive_request {
	enum archive_command command;
	/* The path that the user has written. For ARCHIVE_DAILY, it can be "off" or "off PATH". */
	struct path line;
	struct cluster_who who;
	const char *mount_point; /* the absolute path of this peer's mount, or NULL */
	struct content *content; /* the tree of files/, or NULL */
	/* Returns 0 while the user waits, or the -errno with which the job is to be cancelled. The
	 * loop calls it several times a second. */
	int (*check)(struct archive_request *rq, struct err *e);
	/* Receives the verdict on the loop's thread: 0, or -errno with the reason in @e. */
	void (*done)(struct archive_request *rq, int status, const struct err *e);

	/* private */
	struct archive *archive;
	struct mbox_msg msg;
	bool is_daily; /* It is a step of a daily run. */
};

/* The running or last job. */
struct archive_latest {
	struct archive_job *job; /* NULL if no command has run */
	uint64_t number;         /* It counts the jobs of this process. */
	int64_t started_ns;
};

/* What this peer knows about its saves, also after a restart. Times are Unix times, or 0. */
struct archive_saves {
	int64_t complete_ms; /* when the last complete save began */
	/* The last save that has ended: when it began, its verdict, and its -errno or 0. One that
	 * was killed has failed with -ECANCELED. */
	int64_t attempt_ms;
	enum archive_state verdict;
	int status;
};

/* ---- the loop's thread ---- */

/* Creates the layer, and reads the record of the last save and the daily paths. Returns 0, -EINVAL
 * for a wrong setting, or another -errno. */
int archive_new(const struct archive_options *options, struct archive **ret, struct err *e);

/* Begins a daily backup if one is due. The last two arguments are as in struct archive_request, and
 * must stay valid until archive_drain has returned true. */
void archive_tick(struct archive *archive, struct content *content, const char *mount_point);

/* Cancels the job, and refuses further ones. Returns true once the worker has ended, or was
 * abandoned in a call to the archive's disk. Call it repeatedly while the loop runs. */
bool archive_drain(struct archive *archive);

/* Frees @archive, which may be NULL. */
void archive_free(struct archive *archive);

/* ---- any thread ---- */

/* Starts the command. Besides its own errors, the verdict can be -EBUSY if another one runs,
 * -ETIMEDOUT after ten minutes without progress, -ECANCELED at a stop, or the result of @check. */
void archive_post(struct archive *archive, struct archive_request *rq);

/* Returns whether the folder @path holds an archive. It reads the disk, so the loop must not call
 * it. */
bool archive_is_in(const char *path);

/* Returns the running or last job. The caller drops the reference to it. */
struct archive_latest archive_latest(struct archive *archive);

/* Returns the facts about the last saves. */
struct archive_saves archive_saves(struct archive *archive);

/* Returns the number of archives that get daily backups. */
size_t archive_daily_count(struct archive *archive);

/* Gives the path of the daily archive @n, counted from 0. Returns 0 or -ENOENT. */
int archive_daily_path(struct archive *archive, size_t n, struct path *ret);

/* Appends the text of `archive/daily`. Returns 0 or -ENOMEM. */
int archive_daily_render(struct archive *archive, struct buf *out);

/* Reports the backups that have failed, are damaged, or are late. */
void archive_problems(struct archive *archive, struct problems *problems);

/* Appends the metrics of the last saves in the text format of Prometheus. Returns 0 or -errno. */
int archive_write_prometheus(struct archive *archive, struct buf *out);
