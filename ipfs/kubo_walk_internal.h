/* The state of a walk (kubo_walk.h), which kubo_walk.c shares with kubo_walk_*.c. */
#pragma once

#include "ipfs/kubo_call.h"
#include "ipfs/kubo_walk.h"
#include "ipfs/window.h"

/* All walks of a client together have this many jobs in libuv's pool, which others need too. */
#define JOBS_MAX 2
#define JOB_BLOCKS 64 /* the most steps in a job */

/* Where a block is looked for. */
enum source {
	SOURCE_FILE,
	SOURCE_LOCAL,
	SOURCE_REMOTE,
	SOURCE_NR
};

/* A block that was taken from the walk. */
struct step {
	struct list link;
	struct walk_call *owner;
	struct walk_block *block;
	enum source source;
	struct kubo_call *request;
	unsigned n_requests;       /* for other nodes */
	int64_t first_ms, last_ms; /* the monotonic times of the first and the last of these */
	bool was_lost;             /* Kubo's block was damaged or missing during this step. */
	bool was_leaf;             /* The unreadable block is known to have had no links. */
	/* The result of a job. @data is NULL if the job has only found the file. */
	int status;
	uint8_t *data;
	size_t n;
};

/* Steps whose files a thread reads. It uses nothing else but the options of the walk. */
struct job {
	uv_work_t work;
	struct list steps;
	bool is_running;
	struct walk_call *owner;
};

struct walk_call {
	struct kubo_group group;
	kubo_walk_done done;
	struct kubo_walk_options opt;
	struct path repository;
	struct walk walk;
	struct block_marks holes;

	struct list queued[SOURCE_NR], requested; /* struct step */
	unsigned n_steps, n_local, n_remote;
	struct job jobs[JOBS_MAX];
	bool is_paused;
	bool has_ended; /* Its callback is running, and may still use the call. */

	struct window window;
	int64_t arrived_ms; /* the monotonic time at which another node last sent a block */
	unsigned n_failures;
	int64_t failed_ms;

	struct kubo_progress_report progress;
	uint64_t reported_blocks;
	int64_t reported_ms, active_ms;
	int status;
	struct err
	    unchecked; /* why the links of an intact block are unknown, for the first such block */
	struct kubo_walk_result result;
};

static inline bool is_check(const struct walk_call *call)
{
	return call->opt.purpose == KUBO_WALK_CHECK ||
	       call->opt.purpose == KUBO_WALK_CHECK_UNTIL_BAD;
}

static inline bool is_busy(const struct walk_call *call)
{
	for (const struct job *job = call->jobs; job < call->jobs + JOBS_MAX; job++)
		if (job->is_running)
			return true;
	return !list_empty(&call->requested);
}

static inline bool is_root(const struct step *step)
{
	return !step->block->parent;
}

/* Returns whether the block of @step is a known hole. */
static inline bool is_hole(const struct step *step)
{
	return !is_root(step) && block_marks_get(&step->owner->holes, &step->block->key) != 0;
}

/* Reads the files of the steps of a job. It runs on a thread of libuv's pool. */
void kubo_walk_run_job(uv_work_t *work);

/* Records that the block of @step is damaged if @status is -EIO, and otherwise that it is missing.
 * Returns 0 or -ENOMEM. */
int kubo_walk_note_bad(struct step *step, int status);

/* Records that the blocks below that of @step are unknown, because of @status and @reason. */
void kubo_walk_note_unchecked(struct step *step, int status, const char *reason);
