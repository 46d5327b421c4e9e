/*
 * Walks a tree in Kubo (walk.h), as one call that consists of many. The same walk fetches, checks,
 * scrubs, heals and copies. Use it on the loop's thread, like the calls of kubo.h.
 *
 * A walk with a memory (subtrees.h) skips the subtrees that other walks have verified.
 *
 * Each block comes from the first of these that has it:
 *   1. its file, if pinfs can read the repository. Threads of libuv's pool read and hash the files.
 *      A damaged file is moved away if pinfs has created the repository (kubo_disk.h);
 *   2. Kubo's RPC, without the network;
 *   3. other nodes. Kubo stores what arrives.
 *
 * The requests to other nodes fill a *window* of bytes. It grows while blocks arrive quickly, and
 * shrinks while they queue up, so that a slow link stays usable for other transfers. A request
 * without an answer is repeated, because Kubo does not end it if the block is imported meanwhile.
 * The timeouts double, except in a check.
 *
 * A walk takes no lock of Kubo. So it delays no garbage collection, but a collection can delete
 * what it has fetched until the tree is pinned.
 */
#pragma once

#include <stdlib.h>

#include "ipfs/kubo.h"
#include "ipfs/walk/walk.h"
#include "types/hash.h"
#include "util/path.h"

/* The largest number of bad blocks that a result lists. */
#define KUBO_WALK_LISTED_MAX 100000

enum kubo_walk_purpose {
	/* Makes sure that Kubo has each block. Leaves are not read. The first block that is missing
	 * or damaged ends the walk, with -ENOENT, -ETIMEDOUT or -EIO. But the options can let it
	 * pass holes, which are then bad, as in a check. */
	KUBO_WALK_FIND,
	/* Hashes each block, and bypasses the page cache where it can. A block that is missing or
	 * damaged, and cannot be fetched, is *bad*. The walk continues, and then ends with -EIO. */
	KUBO_WALK_CHECK,
	/* Like KUBO_WALK_CHECK, but the first bad block ends the walk. */
	KUBO_WALK_CHECK_UNTIL_BAD,
	/* Hashes each block that a sink lacks, and passes it on. The walk has no base. It only
	 * counts the bad blocks, and ends with 0 despite them. A block that Kubo lacks is no
	 * damage. */
	KUBO_WALK_COPY,
};

/* Receives the blocks of copies. Several walks can share a sink, which must outlive them. The
 * callbacks can run within kubo_walk, and an error of theirs ends the walk. */
struct kubo_walk_sink {
	/* Returns 0 if the walk is to get the block @cid. Otherwise returns 1, with the links that
	 * the walk is to follow in @ret, or -errno. */
	int (*has)(struct kubo_walk_sink *sink, const struct cid *cid, struct dag_links *ret,
		   struct err *e);
	/* Takes a block with its @links. Returns 0 or -errno. */
	int (*receive)(struct kubo_walk_sink *sink, const struct cid *cid, const void *data,
		       size_t n, const struct dag_links *links, struct err *e);
	/* The monotonic time from which the patience of all its walks counts. They set it after
	 * each block, and the owner sets it after blocking the loop. */
	int64_t active_ms;
	/* The walks put here why a block was bad, unless it was missing or damaged. The code is
	 * -EFBIG if it exceeds KUBO_BLOCK_MAX. */
	struct err refusal;
	/* The walks count in @requested the bytes that they expect from other nodes. Unless
	 * @requested_max is 0, a walk that is waiting for a block asks for no more beyond that sum.
	 * The owner may change the limit at any time. */
	uint64_t requested, requested_max;
};

/* How a fetch or a check uses the memory of verified subtrees. The times are Unix times. */
struct kubo_walk_memory {
	struct subtrees *subtrees; /* It must outlive the walk, and may be NULL. */
	int64_t since_ns;          /* Older entries are not used. */
	/* Entries from this time on need no cover, because the pin of the root has protected them.
	 * With 0, all need one. */
	int64_t pinned_ns;
	uint64_t cover; /* A check gives this cover, or 0, to the entries that it makes or uses. */
};

struct kubo_walk_options {
	enum kubo_walk_purpose purpose;
	struct walk_options tree;
	struct kubo_walk_memory memory;
	bool is_direct;                /* Only the root counts. */
	const struct path *repository; /* NULL if pinfs cannot read Kubo's files */
	/* The folder of the known leaves (known_leaves.h), which must outlive the walk, or NULL. */
	const char *data_folder;
	/* A block is given up when no block has arrived from other nodes for this time. With 0,
	 * nothing is fetched. */
	int64_t patience_ms;
	/* These blocks are known to be missing, so they are looked for only in this Kubo, and do
	 * not end a search. The root is never among them. The pointer may be NULL. */
	const struct block_marks *holes;
	/* No missing block but the root ends a search, and none is damage (kubo_damage.h). */
	bool expects_holes;
	bool passes_late; /* The walk expects holes once a block has used up its patience. */
	/* It is called at most twice a second while blocks end, and may be NULL. */
	kubo_progress progress;
	struct kubo_walk_sink *sink; /* for KUBO_WALK_COPY, and otherwise NULL */
	bool reads_only_files;       /* A copy asks Kubo nothing. That needs @repository. */
};

struct kubo_bad_block {
	char *cid;      /* as text */
	char *path;     /* below the root; it can be empty, and can have any bytes */
	bool is_leaf;   /* It is known to have no links. */
	uint64_t entry; /* block_key_short of walk_block_entry */
};

/* It owns its memory. A zeroed struct is an empty result. */
struct kubo_walk_result {
	uint64_t bytes;       /* the size of the tree's blocks that were read or found */
	uint64_t n_healed;    /* the blocks of a check that had to be fetched again */
	uint64_t n_unhashed;  /* the blocks that a check could not hash */
	uint64_t n_oversized; /* those of them that exceed KUBO_BLOCK_MAX, and may have links */
	uint64_t n_bad; /* Only this is evidence of damage, whatever the status of the walk. */
	struct kubo_bad_block *listed; /* the first of the bad blocks, once for each path */
	size_t n_listed;
	bool lacks_paths; /* see struct walk */
	bool has_used_entries;
	int64_t hashed_ns; /* the time of the oldest of those entries, or the start of the walk */
	/* If @has_marks is set, a check has reached its end with healed or bad blocks. The tree can
	 * then be the base of another walk, with these @marks. */
	bool has_marks;
	struct block_marks marks;
};

/* @result is freed after the callback. To take it, the callback copies the struct and zeroes the
 * original. */
typedef void (*kubo_walk_done)(void *arg, int status, struct kubo_walk_result *result,
			       const struct err *e);

/* Starts a walk, which stores no pointer to the options, except for the sink, the memory and the
 * data folder. Kubo decodes the blocks that pinfs cannot. If that fails too, the walk ends with an
 * error, but the block is not bad. It ends with -ESTALE if a block of the base is wrong or missing,
 * since nothing may be skipped then. Returns 0 or -ENOMEM. */
int kubo_walk(struct kubo *kubo, const struct kubo_walk_options *opt, kubo_walk_done done,
	      void *arg, struct kubo_call **ret_call);

/* Frees the memory of @result, and leaves an empty one. */
static inline void kubo_walk_result_deinit(struct kubo_walk_result *result)
{
	for (size_t i = 0; i < result->n_listed; i++) {
		free(result->listed[i].cid);
		free(result->listed[i].path);
	}
	free(result->listed);
	block_marks_deinit(&result->marks);
	*result = (struct kubo_walk_result){ .bytes = 0 };
}

/* Makes a running walk start no further reads, or continue. */
void kubo_walk_pause(struct kubo_call *call, bool pauses);

/* What a running walk is doing. */
struct kubo_walk_state {
	uint64_t bytes;    /* see kubo_walk_result.bytes */
	int64_t hashed_ns; /* see kubo_walk_result.hashed_ns */
	int64_t active_ms; /* the monotonic time at which it was last busy, which can be now */
	bool is_fetching;  /* It waits for other nodes. */
	int64_t waited_ms; /* for how long they have sent nothing */
	/* A later walk may resume at @position: all blocks before it were intact at once. */
	bool has_position;
	struct walk_position position;
};

/* Describes a running walk. */
void kubo_walk_state(const struct kubo_call *call, struct kubo_walk_state *ret);

/* Copies at most @max of the blocks below the root for which a running walk waits to @ret, and
 * returns their number. */
size_t kubo_walk_list_awaited(const struct kubo_call *call, struct cid *ret, size_t max);

/* Adds @blocks to the known holes of a running walk, which stops waiting for them. */
void kubo_walk_give_up(struct kubo_call *call, const struct block_marks *blocks);

/* Pins @cid recursively without reading its tree, which the caller has fetched. The call first
 * waits for a garbage collection. If that has deleted the root, Kubo fetches it within
 * @patience_ms.
 *
 * It stores the root again with block/put, whose option `pin` does not traverse the tree. */
int kubo_pin_root(struct kubo *kubo, const struct cid *cid, int64_t patience_ms, kubo_done done,
		  void *arg, struct kubo_call **ret_call);
