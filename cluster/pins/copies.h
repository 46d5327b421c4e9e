/*
 * A snapshot of which CIDs the Kubo nodes of the members have pinned. Allocation uses the snapshot
 * to prefer the peers that already have a pin's content.
 *
 * To collect the snapshot, this peer asks each member that runs pinfs for a Bloom filter of its
 * CIDs. Members that run ipfs-cluster-service, and members that answer too late, are left out.
 *
 * Each import that needs a snapshot collects its own, and owns it. So does each repinning pass, a
 * scan of the pinset that reallocates pins with too few copies.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "types/cid.h"
#include "types/peerid.h"

struct cluster;
struct copies;

/* Maximum number of members in a snapshot. The Bloom filter of each takes up to 2 MiB. */
#define COPIES_PEERS_MAX 64

/* Collects the members' filters, and passes the snapshot to @done, possibly before returning. The
 * snapshot is NULL if out of memory; the caller frees it with copies_free. Runs on the loop's
 * thread. */
void copies_ask(struct cluster *cluster, void (*done)(void *arg, struct copies *ret), void *arg);

/* Returns whether members were asked, and none of them has answered. @copies may be NULL. */
bool copies_are_unanswered(const struct copies *copies);

/* Frees the snapshot @copies, which may be NULL. */
void copies_free(struct copies *copies);

/* Writes the members that probably have @cid to @ret, which needs room for COPIES_PEERS_MAX, and
 * returns their number. @copies may be NULL. Any thread may call it. */
size_t copies_of(const struct copies *copies, const struct cid *cid, struct peerid *ret);
