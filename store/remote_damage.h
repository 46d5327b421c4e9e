/*
 * Stores the *remote damage*: the merged damage reports of the other members
 * (types/damage_report.h). Through it, a peer knows the holes of the folders that it does not hold.
 *
 * Invariants:
 * - Remote damage is no partial copy, and no function of holes.h sees it. It only changes what
 *   programs and reports are shown, and how an ordinary pin is fetched. It is never passed on.
 * - It can be outdated, so a read fails only after a search for the block.
 *
 * Any thread may read; only the writer thread writes. The layout is in docs/dev/formats.md.
 */
#pragma once

#include "store/holes.h"
#include "types/damage_report.h"

/* Returns the remote damage, which is valid until the transaction ends or makes its next change. */
struct damage_report remote_damage_get(const struct store_txn *txn);

/* Replaces the remote damage by @damage_report, which must not point into the store. Returns 0 or
 * -errno. */
int remote_damage_put(struct store_txn *txn, struct damage_report damage_report);

/* Returns whether a member has a partial copy of @cid, which includes the root. */
bool remote_damage_has_copy(const struct store_txn *txn, const struct cid *cid);

/* Works like holes_find, but returns 1 with the facts of a hole that only the remote damage has. */
int remote_damage_find_hole(const struct store_txn *txn, const struct cid *block,
			    struct hole_facts *ret);

/* Works like holes_have_entry, and also looks in the remote damage. */
bool remote_damage_has_entry(const struct store_txn *txn, uint64_t entry);
