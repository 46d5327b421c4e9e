/* The state of a walk (kubo_walk.h), which kubo_walk.c shares with kubo_walk_*.c. */
#pragma once

#include "ipfs/kubo_call.h"
#include "ipfs/walk/kubo_walk.h"
#include "ipfs/walk/subtrees.h"
#include "ipfs/walk/window.h"

/* All walks of a client together have this many jobs in libuv's pool, which others need too. */
#define JOBS_MAX 2
#define JOB_BLOCKS 64 /* the most steps in a job */

/* Where a block is looked for. */
enum source {
	SOURCE_FILE,   /* A job looks for its entry in the memory, and then for its file. */
	SOURCE_MEMORY, /* It has an entry, whose cover Kubo may have to confirm. */
	SOURCE_LOCAL,
	SOURCE_REMOTE,
	SOURCE_NR
};

/* What the memory of verified subtrees has said about a block. */
enum lookup {
	LOOKUP_NO_ENTRY,
	LOOKUP_DUE,
	LOOKUP_FOUND,
	LOOKUP_REJECTED, /* The block has an entry that this walk cannot use. */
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
	enum lookup lookup;
	struct subtree_entry entry;
	/* The result of a job. @data is NULL if the job has only found the file. */
	int status;
	uint8_t *data;
	size_t n;
};

/* Steps whose files a thread reads. It uses only the options and the epoch of the walk. */
struct job {
	uv_work_t work;
	struct list steps;
	struct buf entries; /* struct subtree_entry, which the job stores first */
	/* The job has looked up the listed damage up to this number, with this result. */
	uint64_t last_damage;
	bool damage_has_entry;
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

	struct subtrees_epoch epoch;
	int64_t began_ns;
	/* The moments (subtrees_moment) of the start, and of the running question about a cover or
	 * 0. */
	uint64_t began_at, asked_at;
	/* Both are arrays of struct subtree_entry. The next job stores @entries, and @postponed
	 * waits for walk.is_verified. */
	struct buf entries, postponed;
	bool has_lost_postponed;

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

/* Returns whether it is enough to know that Kubo has the block. */
static inline bool needs_no_bytes(const struct step *step)
{
	return step->owner->opt.purpose == KUBO_WALK_FIND && !step->block->is_of_base &&
	       (step->block->is_leaf || step->owner->opt.is_direct);
}

static inline bool may_have_links(const struct step *step)
{
	struct cid cid;

	walk_block_cid(step->block, &cid);
	return !step->block->is_leaf && !step->owner->opt.is_direct && cid_codec(&cid) != CODEC_RAW;
}

/* Reads the files of the steps of a job. It runs on a thread of libuv's pool. */
void kubo_walk_run_job(uv_work_t *work);

/* Records that the block of @step is damaged if @status is -EIO, and otherwise that it is missing.
 * Returns 0 or -ENOMEM. */
int kubo_walk_note_bad(struct step *step, int status);

/* Records that the blocks below that of @step are unknown, because of @status and @reason. */
void kubo_walk_note_unchecked(struct step *step, int status, const char *reason);

/* ---- kubo_walk_patience.c ---- */

/* Returns whether other nodes may be asked for the block of @step. */
bool kubo_walk_may_fetch(const struct step *step);

/* Returns whether a walk that is no check has given a block up, and has got none since. */
bool kubo_walk_is_searching(const struct walk_call *call);

/* Returns how many ms a step may still wait for other nodes. */
int64_t kubo_walk_patience_left(const struct step *step);

/* Records that another node has sent the block of @step. */
void kubo_walk_note_arrival(struct step *step);

/* ---- kubo_walk_memory.c ---- */

/* Connects a walk that has taken no block yet to its memory, if it has one. */
void kubo_walk_begin_memory(struct walk_call *call);

/* Returns whether a walk that has nothing else to do needs one more job to store entries. */
bool kubo_walk_has_last_entries(struct walk_call *call);

/* Stores and frees the entries of @job, on its thread. */
void kubo_walk_store_entries(struct job *job);

/* Sets step->lookup for its block @cid, on the thread of its job. */
void kubo_walk_look_up(struct step *step, const struct cid *cid);

enum entry_use {
	ENTRY_COUNTS,
	ENTRY_IS_USELESS,
	ENTRY_NEEDS_PIN, /* It counts if Kubo still pins the root of its cover. */
};

/* Judges the entry that was found for @step. Sets @ret_root for ENTRY_NEEDS_PIN. */
enum entry_use kubo_walk_judge_entry(const struct step *step, struct cid *ret_root);

/* Records Kubo's answer about that root. */
void kubo_walk_note_cover(const struct step *step, bool is_pinned);

/* Records that the entry of @step takes the place of its subtree. */
void kubo_walk_use_entry(struct step *step);

/* Looks for entries of the blocks that were newly listed as damaged, on the thread of @job. Any
 * reader can list a block, and a walk that skips its parent would never meet it. */
void kubo_walk_look_up_damage(struct job *job);

/* Tells the memory the result, before the walk uses any entry that @job has found. */
void kubo_walk_note_damage(const struct job *job);

/* Tells the memory that the block of @step is or was wrong or lost. */
void kubo_walk_doubt_entries(const struct step *step);
