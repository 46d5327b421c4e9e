/*
 * Checks one copy, and heals it: syncs Kubo's disk, and then hashes the blocks that neither the
 * memory of verified subtrees nor the base has (ipfs/walk/kubo_walk.h). If blocks had to be
 * fetched, it syncs and hashes these again. So a check that succeeds has read each of its blocks
 * back from the disk. Attempts to pin and scrubs both use it.
 *
 * If the copy has a frame, and a hole is filled, the check pins the root and begins again.
 *
 * A garbage collection that has met an empty block deletes the blocks below it, even if the block
 * is healed meanwhile. So the check waits for a running collection before each sync.
 *
 * Call the functions on the loop's thread. The owner embeds the struct, zeroes it before each
 * check, and must not free it before @done is called.
 */
#pragma once

#include "tracker/core/check_state.h"

/* Starts the check. */
void copy_check_start(struct tracker *tracker, struct copy_check *check);

/* Continues a check after its callback `synced`. The owner must also call it if the check was
 * cancelled meanwhile. It can call check->done before it returns. */
void copy_check_read(struct copy_check *check);

/* Returns whether a check that has ended with @status has seen a block that is wrong or missing,
 * and has not healed it. Any other failure says nothing about the copy. */
bool copy_check_has_evidence(const struct copy_check *check, int status);

/* Writes the error text for a pin whose check has ended with the reason @e. */
void copy_check_error(const struct tracker *tracker, const struct copy_check *check,
		      const struct err *e, char ret[STATUS_ERROR_MAX]);

/* Returns the options for any walk of @cid in this Kubo. They point into the arguments. */
struct kubo_walk_options copy_check_walk_options(const struct tracker *tracker,
						 const struct cid *cid);

/* Works like kubo_walk, but skips what the memory or @base has. */
int copy_check_walk(struct tracker *tracker, const struct kubo_walk_options *opt,
		    const struct walk_base *base, kubo_walk_done done, void *arg,
		    struct kubo_call **ret_call);
