/*
 * Chooses the names in files/ that status/copies lists. The module has no state, and any thread may
 * call it.
 */
#pragma once

struct cid;
struct folders;
struct store_txn;

#define LISTED_MAX 100

/* Writes the CIDs of up to LISTED_MAX present pins with a name to @ret, the newest first. If there
 * are more, the folders that were made in files/ have precedence over other pins. The work does not
 * grow with the number of other pins. Returns the number of CIDs, or -errno. */
int listed_find(struct folders *folders, const struct store_txn *txn, struct cid *ret);
