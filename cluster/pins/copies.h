/*
 * A snapshot of what the Kubo nodes of the members have pinned, so that pins are allocated where
 * their content is. Each import and each repinning pass collects one snapshot, and owns it. Members
 * that run pinfs answer with a Bloom filter of their CIDs. Members that run ipfs-cluster-service,
 * and members that answer too late, are left out.
 */
#pragma once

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

/* Frees the snapshot @copies, which may be NULL. */
void copies_free(struct copies *copies);

/* Writes the members that probably have @cid to @ret, which needs room for COPIES_PEERS_MAX, and
 * returns their number. @copies may be NULL. Any thread may call it. */
size_t copies_of(const struct copies *copies, const struct cid *cid, struct peerid *ret);
