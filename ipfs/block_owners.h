/*
 * Finds out who uses each block in Kubo's repository, by mark and sweep. The caller *marks* each
 * tree with a number, its *owner*, and then gets the size of every block file with its owner.
 *
 * - A block that several owners reach belongs to BLOCK_OWNER_SHARED.
 * - A *weak* owner gets only blocks that no strong owner reaches. Mark the strong owners first.
 * - Sizes come from the files, and never from links. So a hole counts as nothing.
 *
 * The module only reads, takes no lock, and checks no hash. So the result is approximate if a block
 * is damaged, or if Kubo changes the repository meanwhile. One thread at a time may call the
 * functions, which wait for the disk.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "types/cid.h"
#include "util/buf.h"
#include "util/path.h"

#define BLOCK_OWNER_NONE 0
#define BLOCK_OWNER_SHARED 1
#define BLOCK_OWNER_FIRST 2 /* The caller's numbers begin here. */
#define BLOCK_OWNER_MAX INT32_MAX

struct block_owner {
	uint32_t number : 31;
	uint32_t is_weak : 1;
};

/* How much of a tree has to be read. */
enum tree_kind {
	TREE_DIRECT,  /* Only its root block is pinned. */
	TREE_FOREIGN, /* The sizes in its links can be false. */
	/* pinfs has written the sizes in the links. So a block that is as large as its whole tree
	 * need not be opened, which spares the disk a seek for each small file. */
	TREE_OWN,
};

/* The caller sets the first three fields, and zeroes the others. */
struct block_owners {
	const struct path *repository;
	const atomic_bool *stop; /* Once it is set, the functions return -ECANCELED. */
	uint64_t memory_max;     /* A mark that needs more bytes fails with -EFBIG. */

	/* Any thread may read how many blocks are marked, and how many files are swept. */
	_Atomic uint64_t n_marked, n_swept;
	/* The links of some blocks are unknown, so the blocks below them may lack their owner. */
	bool has_unreadable; /* Such a block is missing or malformed. */
	bool has_opaque;     /* It has a codec that types/dag_links.h does not know. */

	/* The further fields are private. */
	enum tree_kind kind; /* This is the kind of the tree that is being marked. */
	struct owned_block *slots;
	size_t n_slots;
	struct buf pending; /* a stack of the blocks whose links are still to be marked */
};

/* Marks the tree @root. Unless @ret_size is NULL, it receives the size of the tree as its root
 * states it, up to INT64_MAX. Returns 0 or -errno. */
int block_owners_mark(struct block_owners *owners, const struct cid *root, enum tree_kind kind,
		      struct block_owner owner, uint64_t *ret_size);

/* Returns the size of the block @cid if its file shows that it has no links, and otherwise -1. Such
 * a tree can be marked as TREE_DIRECT, which reads nothing. Any thread may call it. */
int64_t block_owners_leaf_size(const struct path *repository, const struct cid *cid);

/* Calls @add for each block of the repository, also if it has no owner. Returns 0 or -errno. */
int block_owners_sweep(struct block_owners *owners,
		       void (*add)(void *arg, struct block_owner owner, uint64_t bytes), void *arg);

/* Frees the marks. The counters stay. */
void block_owners_deinit(struct block_owners *owners);
