/*
 * Keeps `ls` and `rm -r` responsive when content is unavailable. If the first block of an entry,
 * which has its type and size, does not arrive soon (a miss), the program gets a guess: provisional
 * attributes, marked by attr.provisional.
 *
 * Invariant: a guess never makes a program such as cp report success for an incomplete copy. A
 * guessed folder cannot be listed without its block. A guessed file cannot be opened without its
 * block, and the open fails if a program may have seen a size that was too small.
 *
 * Threads: call the functions from a task.
 */
#pragma once

#include "content/block_cache.h"
#include "content/operations.h"
#include "content/overlay/overlay.h"

/* Misses are counted by kind, so that missing content of one kind does not use up the budget for
 * another kind. */
enum miss_kind {
	MISS_PINNED,   /* a pin that the local Kubo should have */
	MISS_UNPINNED, /* a pin that Kubo has yet to fetch, or that only other peers store */
	MISS_HINTED,   /* a file whose size is stated in its folder */
	MISS_KINDS
};

/* The number of calling threads whose misses are tracked at the same time. */
#define MISS_BUDGETS 16

/* The recent misses of one calling thread. The more misses it has, the less time and the fewer
 * requests are spent on its next missing block. Other threads are not affected. */
struct miss_budget {
	pid_t thread;
	int64_t until_ms; /* monotonic time at which this record expires */
	unsigned waits;   /* number of waits that timed out; each halves the next wait */
	unsigned misses[MISS_KINDS];
	bool has_short_timeout; /* All lookups of the thread wait only CONTENT_MOMENT_MS. */
};

/* Gets the attributes of the pin at @place, or guesses them if its first block is overdue. @reach
 * limits the search for that block. If the calling thread has recent misses, its struct miss_budget
 * sets the limit instead. Returns 0, CONTENT_WAIT or -errno. */
int guess_pin_attr(struct content_task *task, const struct place *place, enum block_reach reach,
		   struct attr *ret);

/* Gets the attributes of an entry inside a pinned folder. Guesses them for a raw block that Kubo
 * does not have locally, and for any missing block if the caller is `rm -r`. Returns 0,
 * CONTENT_WAIT or -errno. */
int guess_entry_attr(struct content_task *task, const struct place *place, struct attr *ret);

/* Makes the task wait only CONTENT_MOMENT_MS for blocks (the short timeout) if a recent lookup of
 * its calling thread has timed out. */
void guess_begin_lookup(struct content_task *task);

/* Records that a lookup has timed out, so that the next lookups of the calling thread use the short
 * timeout. */
void guess_note_timeout(struct content_task *task);

/* Returns whether to ignore the entries that @folder has in IPFS. That is done if its blocks are
 * unavailable and the caller is `rm -r`, which can then still remove the folder. Remembers that
 * decision in the node. @result is the result of reading the folder, or 0 before the attempt.
 * Returns false if @folder is NULL. */
bool guess_skips_folder(struct content_task *task, struct node *folder, int result);

/* Returns the task's target if it is a folder that guess_skips_folder has skipped for the calling
 * thread, and otherwise NULL. */
const struct node *guess_skipped_folder(struct content_task *task);

/* Marks @shown as provisional, with short cache timeouts, if the attributes of the node @number are
 * a guess. Records the guessed size for guess_check_open. */
void guess_show(struct content_task *task, uint64_t number, struct content_node *shown);

/* Fetches the real size of a file before it is opened, unless the open @empties the file. Returns
 * 0; CONTENT_WAIT; -EIO if a size that was too small has been shown; -ESTALE if the kernel must
 * look up the file again to correct its size; or the error of the fetch. */
int guess_check_open(struct content_task *task, struct node *node, bool empties);
