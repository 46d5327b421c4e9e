/*
 * Keeps `ls` and `rm -r` responsive when content is unavailable. The type and size of a file or
 * folder are in its first block. A "miss" means that this block does not arrive soon. After a miss,
 * the program is shown a "guess": provisional attributes, marked by attr.provisional.
 *
 * Invariant: a guess never makes a program such as cp report success for an incomplete copy.
 *
 *   - Listing a guessed folder, or opening a guessed file, fails unless its first block arrives.
 *   - Opening a file also fails if a program may have seen a guessed size that was too small. The
 *     program might otherwise copy only that many bytes.
 *
 * Threads: call the functions from a task.
 */
#pragma once

#include "content/block_cache.h"
#include "content/operations.h"
#include "content/overlay/overlay.h"

/* After many misses of a program, pinfs searches less thoroughly for that program's next blocks. It
 * counts the misses by kind, so that many misses of one kind do not shorten the search for content
 * of another kind. */
enum miss_kind {
	MISS_PINNED,   /* a pin whose status on this peer says that Kubo has pinned it */
	MISS_UNPINNED, /* a pin that Kubo has yet to fetch, or that only other peers store */
	/* A file that consists of one raw block, which the local Kubo lacks. The file's entry in
	 * its parent folder states a size, which serves as the guess. */
	MISS_HINTED,
	MISS_KINDS
};

/* The number of program threads whose misses pinfs tracks at the same time. */
#define MISS_BUDGETS 16

/* The recent misses of one "calling thread": a thread of a program, such as ls, that accesses
 * files/. As the misses add up, pinfs spends less time and fewer requests on the thread's next
 * missing block. Other threads are not affected. */
struct miss_budget {
	pid_t thread;
	int64_t until_ms; /* monotonic time at which this record expires */
	unsigned waits;   /* number of waits that timed out; each halves the next wait */
	unsigned misses[MISS_KINDS];
	/* If true, the thread waits only one second (CONTENT_MOMENT_MS) for a block when it looks
	 * up a name in a folder. */
	bool has_short_timeout;
};

/*
 * Gets the attributes of the pin place->cid, or guesses them after a miss. Returns 0, CONTENT_WAIT
 * or -errno.
 *
 * @reach says where and for how long to search for the pin's first block. The function ignores
 * @reach if the calling thread has recent misses. As these misses add up, the function first
 * shortens its wait for other IPFS nodes, then asks only the local Kubo, and finally only reads the
 * files of Kubo's repository.
 */
int guess_pin_attr(struct content_task *task, const struct place *place, enum block_reach reach,
		   struct attr *ret);

/*
 * Gets the attributes of an entry inside a pinned folder. Returns 0, CONTENT_WAIT or -errno. The
 * attributes are guessed in three cases:
 *
 *   - The entry is a raw block (plain file bytes) that the local Kubo lacks.
 *   - The entry's first block is missing, and the calling program is `rm -r`.
 *   - The entry's first block is a hole. The result is then a stand-in (missing.h).
 */
int guess_entry_attr(struct content_task *task, const struct place *place, struct attr *ret);

/* Makes the task wait only CONTENT_MOMENT_MS for blocks (the short timeout) if a recent lookup of
 * its calling thread has timed out. */
void guess_begin_lookup(struct content_task *task);

/* Records that a lookup has timed out, so that the next lookups of the calling thread use the short
 * timeout. */
void guess_note_timeout(struct content_task *task);

/* Returns whether to skip @folder, which means to ignore its entries in IPFS. A folder is skipped
 * if its blocks are unavailable and the calling program is `rm -r`, so that rm can still remove the
 * folder. The folder then stays skipped for the calling thread. @result is the result of reading
 * the folder, or 0 if no read was tried yet. Returns false if @folder is NULL. */
bool guess_skips_folder(struct content_task *task, struct node *folder, int result);

/* Returns the node on which the task operates, if guess_skips_folder has skipped that node for the
 * calling thread. Otherwise returns NULL. */
const struct node *guess_skipped_folder(struct content_task *task);

/* Adjusts @shown, the attributes that the kernel is about to get for the node @number. If the
 * node's attributes are a guess, sets shown->provisional and shortens the cache timeouts in @shown.
 * Records the guessed size of a file for guess_check_open. */
void guess_show(struct content_task *task, uint64_t number, struct content_node *shown);

/*
 * Fetches the real size of the file @node before an open, and compares it with the guessed size. If
 * the open truncates the file (@empties), nothing is fetched. Returns 0, CONTENT_WAIT, the error of
 * the fetch, or:
 *
 *   -EIO     A program was shown a guessed size that was too small.
 *   -ESTALE  The kernel still caches a wrong size, and must look up the file again.
 */
int guess_check_open(struct content_task *task, struct node *node, bool empties);
