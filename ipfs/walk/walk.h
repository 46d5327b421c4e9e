/*
 * Decides which blocks of a tree have to be read, and in which order. A walk compares the tree with
 * a *base*, another tree that is known to be complete, and reads only what the base lacks. This
 * module does no I/O: the caller takes blocks with walk_next, reads any number of them at the same
 * time, and reports each result. kubo_walk.h does that with Kubo.
 *
 * A block of the tree is skipped, with all below it, once a link to it has been seen in the base.
 * Links state the size of what is below them, and a parent is larger than its children. So both
 * trees are read from the largest subtree to the smallest, and a block of the tree waits while an
 * unread block of the base is large enough to contain it. That recognises moved content without
 * names or positions. Wrong sizes cost only time. The base is no longer read when that has cost
 * more than the tree has left. What the base cannot contain is read depth first, in little memory.
 *
 * A base need not be intact. The *marks* of an earlier walk of the base name its bad blocks and
 * those that lead to them, and these are never skipped.
 *
 * Invariant: when a walk has ended, each block of the tree was given to the caller, or is an
 * unmarked part of the base, or precedes the position at which the walk was resumed.
 *
 * One thread at a time may use a walk, which owns its blocks.
 */
#pragma once

#include "ipfs/block_marks.h"
#include "types/dag_links.h"
#include "util/list.h"

#define WALK_POSITION_MAX 32
/* The most blocks that are given again for further paths. A few blocks can form 2^100 paths. */
#define WALK_REPEATS_MAX 100000

/* A place in a tree: the index of a link on each level. An empty position is the root. */
struct walk_position {
	uint32_t n;
	uint32_t indexes[WALK_POSITION_MAX];
};

struct walk_options {
	const struct cid *root;
	const struct cid *base;             /* It may be NULL or undefined. */
	const struct block_marks *marks;    /* from walk_export_marks for @base, or NULL */
	const struct walk_position *resume; /* from walk_position for @root, or NULL */
	/* The caller recognises repeated blocks itself, so the walk needs no memory for that. */
	bool gives_repeats;
	/* A block in @marks is given once for each of its paths, up to WALK_REPEATS_MAX. */
	bool gives_all_paths;
};

/* A block that the caller is to read. */
struct walk_block {
	bool is_of_base; /* Only its links are needed. Without them, less is skipped. */
	bool is_leaf;    /* see dag_link.is_leaf */
	uint64_t size;   /* see dag_link.size */
	/* It was bad or replaced, or may lead to or lie below such a block. */
	bool must_be_read;
	/* Before it ends a block of the tree, the caller may set the time at which that was hashed.
	 * If it gives no links, the time applies to all below the block too. */
	int64_t hashed_ns;

	/* private */
	struct list link;
	struct walk_block *parent;
	unsigned refs; /* one until it has ended, and one for each child that still exists */
	uint32_t index, depth;
	uint64_t path_number; /* The blocks with one path share this number. */
	bool is_taken, is_marked, is_resumed;
	bool is_exposed; /* It is a replaced block, or below one. */
	struct block_key key;
	uint16_t cid_len, name_len;
	uint8_t bytes[]; /* the CID and the name */
};

/* The blocks that wait for their turn, with the largest on top. */
struct walk_heap {
	struct walk_block **blocks;
	size_t n, capacity;
};

/* The fields are private, except for the first four. */
struct walk {
	/* The claimed size of all that may still have to be read. */
	uint64_t bytes_left;
	/* A further link to a newly marked block was skipped. With the exported marks and
	 * gives_all_paths, another walk follows it. */
	bool lacks_paths;
	/* If the caller sets this, it gets each block that has ended with a time, as has all below
	 * it. The block then has the oldest of these times. With @has_repeats, links to blocks in
	 * other parts of the tree are left out, so the report is true only if @is_verified is set
	 * later. */
	void (*verified)(struct walk *walk, const struct walk_block *block, bool has_repeats);
	bool is_verified; /* The root was reported in that way. */

	struct block_marks marks;     /* The links that were seen, and the marks of the base. */
	struct block_marks new_marks; /* The marks for walk_export_marks. */
	bool has_lost_marks;          /* @new_marks was too small. */
	struct walk_position resume;
	/* The blocks of the tree that the base cannot spare, taken or not, in depth-first order. */
	struct list ready;
	struct walk_heap undecided; /* The blocks of the tree that the base may contain. */
	uint64_t undecided_bytes;
	struct walk_heap base;  /* The blocks of the base that were not taken yet. */
	struct list base_taken; /* The blocks of the base that the caller is reading. */
	uint64_t base_cost;     /* The bytes that were spent on the base. */
	uint64_t sweep_cost;    /* The @base_cost at which @undecided is swept next. */
	uint64_t n_paths;
	unsigned repeats_left;
	bool has_base, gives_repeats;
};

/* Begins a walk, which keeps no pointer to the options. Returns 0 or -ENOMEM; call walk_deinit in
 * both cases. */
int walk_init(struct walk *walk, const struct walk_options *opt);

/* Frees the walk with all its blocks. */
void walk_deinit(struct walk *walk);

/* Takes the next block to read. Returns NULL if the blocks that were taken have to end first, or if
 * the walk has ended. The root is always read. */
struct walk_block *walk_next(struct walk *walk);

/* Copies the CID of @block to @ret. */
void walk_block_cid(const struct walk_block *block, struct cid *ret);

/* Appends the names that lead from the root to @block, with slashes between them. Returns 0 or an
 * error of @out. */
int walk_block_path(const struct walk_block *block, struct buf *out);

/* Returns the key of the first block of the file or folder at the path of @block. */
struct block_key walk_block_entry(const struct walk_block *block);

/* Returns whether walk_mark has called @block bad, at any of its paths. */
bool walk_block_is_bad(const struct walk *walk, const struct walk_block *block);

/* Ends a taken block of @n bytes that has the given @links, or none if @links is NULL. Returns 0,
 * -ENOMEM, or -EBADMSG if a block of the tree has a malformed link. */
int walk_end_block(struct walk *walk, struct walk_block *block, struct dag_links *links, size_t n);

/* Marks a taken block of the tree, so that the next walk reads it again. With @is_bad, the block
 * could not be read, so nothing is known about the blocks below it. Otherwise it was replaced, and
 * the blocks that this walk reads below it are marked too: a garbage collection that has seen the
 * damaged block may still delete them. */
void walk_mark(struct walk *walk, struct walk_block *block, bool is_bad);

/* Adds the marks that a later walk needs if this tree is its base. They are complete only after the
 * walk has ended. Returns 0, -ENOMEM, or -EFBIG if there were too many. */
int walk_export_marks(const struct walk *walk, struct block_marks *ret);

/* Returns whether a block with these exported @marks could not be read. */
bool walk_marks_are_bad(uint8_t marks);

/* Finds the position before which all blocks have ended. Returns false if the walk has a base, or
 * has ended. */
bool walk_position(const struct walk *walk, struct walk_position *ret);
