/*
 * Merges the heads (concurrent versions) of a folder into a new version in the local Kubo, or
 * salvages a head that has lost content. The caller then adds that version to the pinset.
 *
 * Kubo has the whole result before content_merge returns, except for accepted holes
 * (store/holes.h). So a merge that lacks other content never replaces the versions that it was made
 * from.
 *
 * Threads: the functions block, so the caller needs a thread of its own. Several threads may merge
 * at once. content_stop makes their merges fail, and each merge must have ended before
 * content_free.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "ipfs/block_marks.h"
#include "types/cid.h"

struct content;
struct content_merge;
struct err;
struct version_vector;
struct merged;
struct salvage;

/* The flags of merge_input.holes. */
enum {
	MERGE_HOLE_ACCEPTED = 1 << 0,
	MERGE_HOLE_LOST = 1 << 1,
};

/* What is to be merged, and what this peer has of it. */
struct merge_input {
	const struct version_vector *heads; /* The first one is this peer's. */
	size_t n_heads;
	const struct salvage *salvage; /* If this is set, its head is the only one. */
	/* A whole or usable copy with which the result is compared, or an undefined CID. */
	struct cid base;
	struct block_marks base_marks; /* see walk_options.marks */
	struct block_marks holes;      /* the blocks that the result may lack */
};

/*
 * Merges or salvages the heads of @input. files/ must be writable. On
 * success, *ret protects the results from garbage collection, and borrows @input, until
 * content_merge_end. Returns:
 * - 0 on success.
 * - -E2BIG if the heads exceed a limit, so that another attempt would fail too.
 * - Another -errno, such as -ETIMEDOUT if content is missing.
 */
int content_merge(struct content *content, const struct merge_input *input,
		  struct content_merge **ret, struct err *e);

/*
 * Returns the *ret_n versions that are to be pinned (overlay/stamping.h). The first one is the
 * merged version. There are none if the merge has made no blocks.
 *
 * There are further results if a top-level name itself has a conflict. For example, two peers have
 * changed the file files/notes.txt. That file is a whole pin, so the merged version can be only one
 * of the two variants. The other variant becomes a further result, with a pin of its own.
 */
const struct merged *content_merge_results(const struct content_merge *merge, size_t *ret_n);

/* Releases the results, and frees @merge. With @is_undecided, the process ends without knowing
 * whether the pinset gets them. They then stay pinned until the next process knows that. */
void content_merge_end(struct content_merge *merge, bool is_undecided);
