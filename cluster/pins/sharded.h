/*
 * Unpins sharded content as a whole. Such content was split into pieces (shards) that have pins of
 * their own. A meta-pin stands for the whole content. The parts of a meta-pin are the shards and
 * the cluster DAG, a further pin that links to the shards. The parts are unpinned together with
 * their meta-pin, never alone.
 *
 * ipfs-cluster-service finds the parts by reading the links of the cluster DAG from Kubo. This
 * module finds them in the pinset alone: the meta-pin's field `reference` has the CID of the
 * cluster DAG, and the pins of the cluster DAG and its shards have names with the same prefix. No
 * call to Kubo is needed, so one change of the pinset can remove the meta-pin and all parts.
 *
 * Only older clusters have sharded content, so the store has no index for it. A change that unpins
 * sharded content therefore scans the whole pinset once, and records the findings in a struct
 * sharded that the caller owns.
 *
 * The functions run on the thread that writes to the store, or on the thread on which the consensus
 * engine does long work, such as an import (consensus_ops.run).
 * Source: ipfs-cluster 1.1.6 cluster.go, Unpin, unpinClusterDag; adder/sharding.
 */
#pragma once

#include "store/pinset.h"
#include "types/pin.h"
#include "util/err.h"

struct sharded;

/* Records that a change asks to unpin @stored. *sharded starts as NULL, and is allocated when
 * needed. Returns:
 * - 1 if the caller is to unpin @stored. If @stored is a meta-pin, sharded_next then lists its
 *   parts.
 * - 0 if the caller is to skip @stored for now, because it is a part of a meta-pin. If the same
 *   change also unpins that meta-pin, earlier or later, sharded_next lists the part. Otherwise
 *   sharded_check fails.
 * - A negative errno. */
int sharded_unpin(const struct store_txn *txn, struct sharded **sharded, const struct pin *stored);

/* Returns the next part that has lost its meta-pin and must be unpinned, or NULL if none is left or
 * @sharded is NULL. The CID is valid until the next call. */
const struct cid *sharded_next(struct sharded *sharded);

/* Checks a change after its last call of sharded_unpin. Returns 0, or -EBUSY if it asks to unpin a
 * part without the meta-pin. @sharded may be NULL. */
int sharded_check(const struct sharded *sharded, struct err *e);

/* Records all sharded content of the pinset in *sharded, before an import. Leaves *sharded
 * unchanged if there is none. Returns 0 or a negative errno. */
int sharded_note(const struct store_txn *txn, struct sharded **sharded);

/* Finds the parts that are still pinned after an import has removed their meta-pin. @sharded comes
 * from sharded_note. Returns the number of these parts; sharded_next then lists them. */
int sharded_select_orphans(const struct store_txn *txn, struct sharded *sharded);

/* Frees @sharded, which may be NULL. */
void sharded_free(struct sharded *sharded);
