/*
 * A struct announce announces this peer's heads, which are the latest blocks of its history. A
 * struct heard remembers the heads that other peers announce.
 *
 * This peer announces all of its heads after a local change, and to each peer that connects. It
 * also announces its heads periodically. A periodic announcement normally omits the heads that
 * other peers have announced since the previous one.
 *
 * The crdt engine (crdt.h) owns both structs. Only the loop thread calls the functions, except for
 * heard_get. See "Broadcasts" in docs/dev/crdt.md.
 */
#pragma once

#include <pthread.h>

#include "consensus/crdt/crdt_net.h"

/* Maximum number of other peers' heads that are remembered between two periodic announcements. */
#define ANNOUNCE_SEEN_MAX 4096

/* One in every ANNOUNCE_ROUNDS periodic announcements includes all heads. The rest omit the heads
 * that other peers have announced. A receiver that does not trust those peers ignores their
 * announcements, so it needs the complete announcement to learn these heads. */
#define ANNOUNCE_ROUNDS 5

/* A burst of local changes ends after a pause of this length. This peer then announces its heads
 * again, with delays that double up to the setting crdt.rebroadcast_interval. The repeats are for
 * receivers that run ipfs-cluster-service. Such a receiver queues only 32 incoming announcements,
 * so it can drop the last ones of a burst, which contain the newest heads. */
#define ANNOUNCE_PAUSE_MS 5000

/* Minimum number of consecutive local changes that count as a burst. */
#define ANNOUNCE_BURST 16

struct announce;

/* Creates the announcer and starts its periodic timer. The arguments must outlive it. Returns 0 or
 * -ENOMEM. */
int announce_new(struct store *store, uv_loop_t *loop, const struct crdt_config *cfg,
		 const struct crdt_net *net, struct announce **ret);

/* Stops the timer, frees @announce asynchronously, and then calls @closed. */
void announce_close(struct announce *announce, void (*closed)(void *arg), void *arg);

/* Announces all heads immediately. Call it after a local change. A failure is only logged. */
void announce_now(struct announce *announce);

/* Appends to @out an announcement of all heads, for a peer that has just connected. Appends nothing
 * if there are no heads. Returns 0 or -errno. */
int announce_greet(struct announce *announce, struct buf *out);

/* Records that another peer has announced @heads, so that the next periodic announcement can omit
 * them. */
void announce_note_heads(struct announce *announce, const struct cid *heads, size_t n);

/* Maximum number of peers in struct heard. Beyond it, the peer with the oldest announcement is
 * evicted. */
#define HEARD_PEERS_MAX 512

struct heard_peer;

/* A table with the latest announcement of each peer. An announcement may lack some heads of its
 * sender, because peers omit heads that others have announced recently. */
struct heard {
	pthread_mutex_t lock; /* guards the other fields */
	/* An array of HEARD_PEERS_MAX entries, of which @n are used. NULL until the first
	 * announcement. */
	struct heard_peer *peers;
	size_t n;
};

/* Initializes an empty table of announcements. */
void heard_init(struct heard *heard);

/* Frees the memory of the table of announcements. */
void heard_deinit(struct heard *heard);

/* Records @heads as the latest announcement of @peer, received at the Unix time @now_s. Does
 * nothing if memory cannot be allocated. */
void heard_note(struct heard *heard, const struct peerid *peer, const struct cid *heads, size_t n,
		int64_t now_s);

/* Sets consensus_heads.is_outdated in the latest announcement of @peer, or of all peers if @peer is
 * NULL. */
void heard_mark_outdated(struct heard *heard, const struct peerid *peer);

/* Copies the latest announcement of @peer to *ret. Returns false if none is known. Any thread may
 * call it. */
bool heard_get(struct heard *heard, const struct peerid *peer, struct consensus_heads *ret);
