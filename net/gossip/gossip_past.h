/*
 * Computes the IDs of the recent messages of a newly seen author (a peer that publishes gossip
 * messages), so that the messages can be requested.
 *
 * This speeds up the first sync with a peer that runs ipfs-cluster-service, the Go implementation
 * of IPFS Cluster. To sync, pinfs needs that peer's CRDT heads (the newest blocks of the pinset's
 * history). The Go peer cannot be asked for them, and publishes them only every one or two minutes.
 * But it caches each message for one minute, so the last message with heads can often still be
 * requested by ID.
 *
 * A message ID consists of the author and a sequence number, and an author numbers its messages
 * consecutively across all topics. So any message reveals the earlier IDs: if message 100 arrives
 * first, the IDs with 99, 98 and so on are requested. That first message is usually one of the
 * author's periodic metrics, and arrives within 15 s. Peers answer a request for an ID (IWANT) even
 * if they have not offered the ID (IHAVE).
 *
 * One thread at a time may use the struct, which starts zeroed and owns no memory.
 *
 * Source: go-libp2p-pubsub 0.16, where seqnos are assigned and IWANT is answered.
 */
#pragma once

#include "net/gossip/gossip_rpc.h"

/* The number of earlier messages to request. They should cover the one minute for which messages
 * are cached. In that time, a cluster member publishes about 16 messages, plus one for each pin
 * that it adds. */
#define GOSSIP_PAST_IDS 64
/* Maximum number of authors whose earlier messages are requested. */
#define GOSSIP_PAST_AUTHORS_MAX 64

struct gossip_past {
	/* The ID of the first message that was received from each author. */
	struct gossip_id first[GOSSIP_PAST_AUTHORS_MAX];
	size_t n;
};

/* Returns true if @id is one of the IDs to request: the GOSSIP_PAST_IDS IDs that precede the first
 * message received from the same author. */
bool gossip_past_has(const struct gossip_past *past, const struct gossip_id *id);

/* Records @id as the first message received from its author, and appends the preceding IDs to @out,
 * newest first. Does nothing if the author is already recorded or the table is full. */
void gossip_past_ask(struct gossip_past *past, const struct gossip_id *id, struct buf *out);
