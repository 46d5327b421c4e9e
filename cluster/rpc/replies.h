/*
 * The replies of the members about their pins, with a row of 32 bytes for each pin and peer. Many
 * rows are kept in a file, so that they need no memory. Filled on the loop's thread, then used by
 * one thread at a time. Private to cluster/.
 */
#pragma once

#include "cluster/rpc/query.h"
#include "types/rpc_types.h"

#define REPLIES_MAX (UINT32_C(1) << 24) /* rows, half a GiB; a longer reply is an error */

/* @self is one of the peers, which are sorted by the text of their IDs. With @cids, the CIDs
 * are stored as well, for pins that this peer need not have. Files are created in @folder. */
int replies_new(const struct peerid *peers, size_t n, const struct peerid *self, bool cids,
		const char *folder, struct cluster_replies **ret);

/* Whether a reply has described the peer: of further ones only the CID and the state count. */
bool replies_knows(const struct cluster_replies *r, const struct peerid *peer);
int replies_add(struct cluster_replies *r, const struct peerid *peer, const struct rpc_pin_info *i);
/* Adds the reply for a peer that was not asked. */
int replies_assume(struct cluster_replies *r, const struct peerid *peer, const struct cid *cid,
		   enum status status);
/* Adds the peer name and the Kubo node from a ping. Call it before the other functions. */
void replies_name(struct cluster_replies *r, const struct peerid *peer, const json_t *ping);
void replies_fail(struct cluster_replies *r, const struct peerid *peer, const char *error);
/* Omits the peer, because it does not trust this one. */
void replies_drop(struct cluster_replies *r, const struct peerid *peer);
/* The peer is no holder of pins for all peers. */
void replies_no_copies(struct cluster_replies *r, const struct peerid *peer);
/* Ends the replies. Call it before the functions below; it may take seconds for many rows. */
void replies_sort(struct cluster_replies *r);

/* Iterates over the peers that replied about @cid; @at starts at 0. 1: *ret has the peer's part; 0:
 * no more peers. @own is the reply of this peer; NULL: the one that was added for it. */
int replies_next(struct cluster_replies *r, const struct cid *cid, const struct rpc_pin_info *own,
		 size_t *at, struct rpc_pin_info *ret);
/* The peers that are to hold a pin. */
struct replies_holders {
	unsigned n;        /* with this one */
	uint32_t statuses; /* on the others, see cluster_holders */
	/* Others that have all of the content, if the replies are about unfinished pins. */
	unsigned finished;
	/* The reply of the first peer that failed to pin or, if there is none, that is unreachable
	 * or waits. Its error is empty if all are well. */
	struct rpc_pin_info failed;
};
void replies_of_holders(struct cluster_replies *r, const struct pin *pin,
			struct replies_holders *ret);
