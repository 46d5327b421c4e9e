/*
 * A *partial pin* protects a tree that has holes: Kubo pins a *frame* in place of its root. Kubo
 * collects no garbage at all while a recursive pin lacks a block, but it follows no link that has
 * the raw codec. So a frame links each whole subtree normally, and the holes and the blocks above
 * them by the raw codec. It protects a hole that returns, but not the blocks below a hole.
 *
 * A frame consists of dag-cbor lists: a top block that links to parts, which have those links. Each
 * list begins with a random text, so that no two frames share a block or a pin.
 *
 * Use the calls on the loop's thread, like those of kubo.h.
 */
#pragma once

#include "ipfs/walk/kubo_walk.h"

/* A frame in memory. A zeroed struct is empty. The owner frees both buffers. */
struct kubo_partial_pin {
	struct cid cid;
	struct buf bytes; /* the parts, and then the top block */
	struct buf ends;  /* size_t: the end of each block in @bytes */
};

struct kubo_partial_pin_options {
	const struct cid *root;
	const struct block_marks *marks; /* from a check of @root that has reached its end */
	const struct path *repository;   /* see kubo_walk_options */
	bool confirms_holes;             /* The call fails if Kubo has one of the holes by now. */
};

/* Reads the blocks above the holes, and fills the empty @frame. The call borrows @frame and the
 * marks. It ends with -ENOENT if one of those blocks is bad, and with -EEXIST if a hole is filled.
 */
int kubo_partial_pin_build(struct kubo *kubo, const struct kubo_partial_pin_options *opt,
			   struct kubo_partial_pin *frame, kubo_done done, void *arg,
			   struct kubo_call **ret_call);

/* Stores and pins @frame, which the call borrows. */
int kubo_partial_pin_add(struct kubo *kubo, struct kubo_partial_pin *frame, kubo_done done,
			 void *arg, struct kubo_call **ret_call);

/* Hashes the own blocks of the frame @cid. It ends with -ENOENT or -EIO if one of them is bad. */
int kubo_partial_pin_check(struct kubo *kubo, const struct cid *cid, kubo_done done, void *arg,
			   struct kubo_call **ret_call);
