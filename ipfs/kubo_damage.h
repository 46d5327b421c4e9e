/*
 * Compares the blocks that pinfs gets from Kubo with their CIDs, and remembers those that are
 * damaged. Kubo does not check the blocks that it reads from its disk. Each function of ipfs/ that
 * returns a block has checked it, so its callers do not.
 *
 * A process has one Kubo, so it has one list of damaged blocks. The list is only in memory, and has
 * at most KUBO_DAMAGE_MAX entries. Any thread may call the functions.
 */
#pragma once

#include "types/cid.h"

#define KUBO_DAMAGE_MAX 1024

/* Hashes the @n bytes at @data, and adds @cid to the list or removes it. Returns 0, or -EIO if the
 * block is damaged (cid_block_is_damaged). */
int kubo_damage_check(const struct cid *cid, const void *data, size_t n, struct err *e);

/* Adds @cid to the list, and returns -EIO with the message for a damaged block. */
int kubo_damage_add(const struct cid *cid, struct err *e);

/* Removes @cid from the list. */
void kubo_damage_remove(const struct cid *cid);

/* Returns -EIO with the message for a damaged block if @cid is in the list, and otherwise 0. */
int kubo_damage_find(const struct cid *cid, struct err *e);

/* Copies the entry @index of the list to @ret. Returns false if the list is shorter. */
bool kubo_damage_at(size_t index, struct cid *ret);

/* Appends a line for health/problems, unless the list is empty. Returns 0 or -errno. */
int kubo_damage_problems(struct buf *out);
