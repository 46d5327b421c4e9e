/*
 * Tracks uploads. An upload is a CID that Kubo pins for a client of this peer, as in POST /add.
 * Normally it is the tracker that asks Kubo to pin content, but an upload bypasses the tracker.
 *
 * This peer does not unpin such a CID between uploads_begin and uploads_end. Each upload is
 * recorded in the store, so if the process is killed, the next start ends the upload.
 *
 * Any thread that may post requests may call these functions, unless stated otherwise. Arrays of
 * CIDs are copied. The cluster owns the module's state.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "types/cid.h"
#include "types/peerid.h"
#include "util/err.h"

struct cluster;
struct cluster_item;
struct cluster_request;

/* Lists the peers to which the CID of @item is allocated. If the CID is not pinned, lists the peers
 * that would be chosen with the options of @item. For a pin on all peers, lists the live members
 * that hold copies. A caller that does not know the CID yet may leave it undefined. The peers are
 * then chosen for a placeholder CID. The caller frees *ret. Returns 0, or a negative errno such as
 * the one that pinning @item would cause. */
int uploads_peers(struct cluster *cluster, const struct cluster_item *item, struct peerid **ret,
		  size_t *ret_n, struct err *e);

/* Records that Kubo pins these CIDs, now or soon. Each call needs a call of uploads_end with the
 * same CIDs. */
void uploads_begin(struct cluster *cluster, const struct cid *cids, size_t n);

/* Ends the uploads of @cids, and hands Kubo's pins over to the tracker:
 * - A CID that is allocated to this peer remains pinned.
 * - A CID that is allocated only to other peers remains pinned until they have the content.
 * - Any other CID is unpinned. */
void uploads_end(struct cluster *cluster, const struct cid *cids, size_t n);

/* Ends the upload of each item of @rq whose content Kubo has pinned for a client (the flag
 * cluster_item.uploaded). @status, the result of @rq, is ignored, so the uploads also end after a
 * failure. Every CLUSTER_CHANGE calls this at its end, on the loop's thread. */
void uploads_end_request(struct cluster_request *rq, int status);

/* Ends the uploads of @cids without queuing an unpin. Use it in place of uploads_end if Kubo no
 * longer pins them. */
void uploads_forget(struct cluster *cluster, const struct cid *cids, size_t n);

/* Returns whether an upload may treat Kubo's existing pin of @cid as its own. That is the case if
 * @cid is in this peer's queue of unpins. Otherwise the upload must leave the pin alone, because
 * another user of Kubo may have made it. */
bool uploads_owns(struct cluster *cluster, const struct cid *cid);

/* Returns whether an upload of @cid has begun and not ended. Runs on the loop's thread. */
bool uploads_is_running(const struct cluster *cluster, const struct cid *cid);

/* Allocates cluster.uploads, the table of running uploads. Returns 0 or -ENOMEM. */
int uploads_new(struct cluster *cluster);

/* Frees cluster.uploads, which may be NULL. */
void uploads_free(struct cluster *cluster);
