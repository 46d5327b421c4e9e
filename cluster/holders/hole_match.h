/*
 * Decides whether a holder's partial copy (store/holes.h) *matches*: it is usable and current, and
 * this peer's Kubo has none of its holes. This peer then has nothing that the holder lacks, and may
 * give up its log or its own copy.
 *
 * Invariant: a failure or a doubt never gives a match.
 *
 * Call the functions on the loop's thread, except where noted. The module owns each comparison.
 */
#pragma once

#include "types/peerid.h"
#include "types/rpc_holes.h"

struct cluster;
struct store_txn;

/* Returns whether this peer holds @cid, and its copy is partial, usable, current and fully listed.
 * Any thread may call it. */
bool hole_match_is_usable(const struct store_txn *txn, const struct cid *cid);

/* Describes this peer's copy of @cid in @reply, without its @first holes. reply->holes then points
 * into the empty buffer @page. Returns 0 or -errno. */
int hole_match_read_page(struct cluster *cluster, const struct cid *cid, uint64_t first,
			 struct buf *page, struct rpc_holes_reply *reply);

/*
 * Compares the copy of @cid on @holder, which can be this peer, and calls @done exactly once,
 * perhaps before returning. If Kubo has one of the holes, the holder is told to fetch it.
 *
 * @replaced is NULL, or another version that this peer wants to give up. A new hole can hide files
 * of that version, so each hole must then also be a hole of this peer's copy of @replaced.
 */
void hole_match_start(struct cluster *cluster, const struct peerid *holder, const struct cid *cid,
		      const struct cid *replaced, void (*done)(void *arg, bool matches), void *arg);
