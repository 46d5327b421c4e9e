/*
 * The proof that an archive has a whole tree. It follows the links within the archive, and marks
 * each block with the result (packs.h), so that a subtree is visited once for all pins. It visits
 * all that it can reach, also after a missing block. Only the worker of the job calls it.
 */
#pragma once

#include "archive/disk/packs.h"

/* The most bytes of the links that wait for their turn, and of those that lead to them. A usual
 * link takes 52. They are in a temporary file, so this is the only limit on the depth of a tree. */
#define PROOF_STACK_MAX ((size_t)1 << 30)

enum proof_method {
	/* Reads and hashes the blocks with links, and looks leaves up. */
	PROOF_QUICK,
	/* Like PROOF_QUICK, but damaged packs do not count. */
	PROOF_WITHOUT_DAMAGED,
	/* Reads and hashes each block, and counts its bytes in the job. */
	PROOF_HASHING,
};

/* Returns 1 if the archive has all of the tree @root, 0 if not, or -errno. */
int proof_tree(struct packs *packs, const struct cid *root, enum proof_method method,
	       struct err *e);

/* Walks the tree @root like a quick proof, but gives @mark to its blocks, and no other mark. It
 * does not enter a block that has @mark already, or one of the marks @skipped. Returns 1 if the
 * archive has each block that it has entered, 0 if not, or -errno. */
int proof_mark_tree(struct packs *packs, const struct cid *root, unsigned mark, unsigned skipped,
		    struct err *e);

/* Forgets which trees were incomplete, because blocks were added. */
void proof_forget_failures(struct packs *packs);
