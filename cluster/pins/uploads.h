/*
 * Pins that Kubo makes for a client of this peer, outside of the tracker (POST /add). Any thread
 * that may post requests.
 *
 * Between the two calls nothing unpins them here. The store has a note of each, so that they are
 * not forgotten when the process is killed: the next start then does what uploads_end does.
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

/* The peers to which the CID of @item is allocated. If it is not pinned: those that the options of
 * @item would select, or the error that pinning it would cause. Content that is pinned everywhere
 * has all live members that hold copies. An undefined CID stands for any new one. The caller frees
 * *ret. */
int uploads_peers(struct cluster *c, const struct cluster_item *item, struct peerid **ret,
		  size_t *ret_n, struct err *e);

/* Records that Kubo pins these CIDs, now or soon. Each call needs a call of uploads_end with the
 * same CIDs. */
void uploads_begin(struct cluster *c, const struct cid *cids, size_t n);
/* Hands the pins over to the tracker: what the pinset requires of this peer stays pinned, what it
 * allocates to other peers stays until they have it, and the rest is unpinned. A request that pins
 * the CIDs in the cluster does so at its end, however it ends, for items with uploaded. */
void uploads_end(struct cluster *c, const struct cid *cids, size_t n);
void uploads_end_request(struct cluster_request *rq, int status); /* loop's thread */
/* In place of uploads_end, for CIDs that are no longer pinned in Kubo. */
void uploads_forget(struct cluster *c, const struct cid *cids, size_t n);
/* Whether Kubo has pinned @cid because of this peer, and the pin will be removed unless it is
 * needed. Of other pins only their users know when to remove them. */
bool uploads_owns(struct cluster *c, const struct cid *cid);
/* Between the two calls. Loop's thread. */
bool uploads_is_running(const struct cluster *c, const struct cid *cid);
int uploads_new(struct cluster *c);
void uploads_free(struct cluster *c);
