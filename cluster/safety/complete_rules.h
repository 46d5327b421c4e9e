/*
 * The rules that decide whether this peer's store holds the pins of the cluster, or is still
 * missing them (see complete.h). The first part is a state machine. The second part evaluates the
 * answers of other peers that were asked for their pins.
 *
 * The functions do no I/O and keep no state, so any thread may call them.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* ---- the state machine ---- */

/* Whether the store (the local database) that this process has opened holds the pinset. The file
 * store-id in the configuration folder records the ID of the store that has the pinset, and the
 * path of that store's data folder. At startup, the peer derives its state from that file. */
enum complete_state {
	/* Nothing suggests that pins are missing, but store-id has yet to be written: the file is
	 * absent, or has the former path of a store that was moved. Pins can be listed. */
	COMPLETE_UNRECORDED,
	/* This store has the pinset, and store-id says so. Pins can be listed. */
	COMPLETE_RECORDED,
	/* This peer is new and waits for the pins of the other peers. Listing is refused, unless
	 * the store has pins and no further pins are arriving (COMPLETE_IF_ONLY_OWN_PINS). */
	COMPLETE_NEW,
	/* This crdt peer is new, and pins were added to it while no other peer was connected. It
	 * has not compared pins with the other peers yet. Pins can be listed all the same, so that
	 * the user can back up the added pins. */
	COMPLETE_UNCOMPARED,
	/* store-id names another store, for example on a disk that is not mounted. Listing is
	 * refused. */
	COMPLETE_MISSING,
	COMPLETE_STATE_NR,
};

/* The events that can change the state. */
enum complete_event {
	/* An import has succeeded, or a comparison with the other peers found no missing pins. */
	COMPLETE_ON_CONFIRMED,
	/* The user has emptied the pinset (CLUSTER_CLEAN). */
	COMPLETE_ON_CLEANED,
	/* The consensus engine (raft or crdt) has replaced the whole pinset. */
	COMPLETE_ON_REPLACED,
	/* At startup, this peer is known to lack pins. */
	COMPLETE_ON_PINS_LACKING,
	/* It is time to check whether the address of another peer is known. This event occurs at
	 * startup, and before COMPLETE_ON_TICK. */
	COMPLETE_ON_PEER_CHECK,
	/* A second has passed. */
	COMPLETE_ON_TICK,
	/* COMPLETE_ON_TICK was handled, and the other peers were asked for their pins if that was
	 * due. */
	COMPLETE_ON_TICK_END,
	/* Other peers are joining this peer, which makes it the founder of the cluster. */
	COMPLETE_ON_FOUNDED,
	/* This peer shuts down. */
	COMPLETE_ON_STOP,
	COMPLETE_EVENT_NR,
};

/* The conditions on which a transition can depend. */
enum complete_condition {
	COMPLETE_IF_RAFT = 1,     /* The peer runs in raft mode. */
	COMPLETE_IF_WRITABLE,     /* The peer was not started read-only. */
	COMPLETE_IF_HAS_PINS,     /* The store has at least one pin. */
	COMPLETE_IF_KNOWS_OTHERS, /* The address of another trusted peer is known. */
	COMPLETE_IF_CAUGHT_UP,    /* The consensus engine has applied all known changes. */
	COMPLETE_IF_FILE_REMOVED, /* The user has removed store-id. */
	/* In crdt mode, the store has pins, and none are arriving from other peers: no peer is
	 * connected, and this peer has merged all CRDT blocks that it knows of. */
	COMPLETE_IF_ONLY_OWN_PINS,
	/* This peer has been waiting for the pins of other peers for 3 s. By then it should be
	 * connected to each peer that is running and whose address it knows. */
	COMPLETE_IF_CONNECT_TIMEOUT,
	/* This peer has been waiting for the pins of other peers for a minute. By then other peers
	 * should have discovered this peer. */
	COMPLETE_IF_DISCOVERY_TIMEOUT,
	COMPLETE_CONDITION_END,
};

/* Returns whether @condition is true. Some conditions need I/O, so they are evaluated on demand. */
typedef bool (*complete_condition_fn)(const void *arg, enum complete_condition condition);

/* Looks up the transition for @event in @state, and calls @holds with @arg for its conditions.
 * Returns false if the event has no effect. Otherwise returns true and stores the next state in
 * *ret. The next state can be @state again. */
bool complete_next_state(enum complete_state state, enum complete_event event,
			 complete_condition_fn holds, const void *arg, enum complete_state *ret);

/* ---- the comparison with other peers, in crdt mode ---- */

/* The largest number of peers that one comparison asks for their pins. */
#define COMPLETE_ASKED_MAX 16

/* When a new peer is asked for its list of pins (PinTracker.StatusAll), it refuses with an error
 * that begins with these bytes. The RPC protocol has no code for that error. Released versions send
 * and expect this prefix, so it must never change. */
#define COMPLETE_WIRE_NEW_PEER "this peer is new"

/* How a remote peer answered the request for its list of pins. */
enum complete_answer {
	COMPLETE_ANSWER_NO_PINS,     /* Its list is empty. */
	COMPLETE_ANSWER_KNOWN_PINS,  /* All pins that it has sent are in the local store. */
	COMPLETE_ANSWER_UNKNOWN_PIN, /* The local store lacks a pin of its list. */
	COMPLETE_ANSWER_NEW_PEER,    /* It is new, and waits for pins itself. */
	COMPLETE_ANSWER_FORBIDDEN,   /* It does not trust this peer. */
	COMPLETE_ANSWER_FAILED,      /* The call ended with another error, or timed out. */
	COMPLETE_ANSWER_NR,
};

/* What this peer knows about the heads of a remote peer. The changes to the pinset form a history
 * of CRDT blocks, and a peer's heads are its newest blocks. Peers announce their heads, and the
 * other peers then fetch the blocks and merge them into their own history. */
enum complete_heads {
	/* The remote peer has announced no heads. This value is also used if this peer has merged
	 * the announced heads, but still lacks other blocks. Those blocks may contain pins of the
	 * remote peer. */
	COMPLETE_HEADS_UNKNOWN,
	/* Like COMPLETE_HEADS_UNKNOWN, but waiting longer is unlikely to help: the remote peer has
	 * had time for several announcements, and this peer expects no block to arrive soon. */
	COMPLETE_HEADS_OVERDUE,
	/* This peer has merged all heads that the remote peer has announced. */
	COMPLETE_HEADS_MERGED,
	/* The remote peer has announced a head that this peer has not merged. */
	COMPLETE_HEADS_UNMERGED,
	COMPLETE_HEADS_NR,
};

/* The conclusion about one remote peer. */
enum complete_verdict {
	COMPLETE_PEER_AHEAD,  /* It has, or may have, pins that this peer lacks. */
	COMPLETE_PEER_SYNCED, /* This peer has all pins of the remote peer. */
	COMPLETE_PEER_EMPTY,  /* It has an empty pinset. */
	COMPLETE_PEER_NEW,    /* It waits for pins itself. */
	COMPLETE_PEER_SILENT, /* It gave no usable answer. */
	COMPLETE_VERDICT_NR,
};

/* The input for the conclusion about all peers that were asked. */
struct complete_tally {
	size_t peers[COMPLETE_VERDICT_NR]; /* the number of peers with each verdict */
	size_t known_others;       /* trusted peers with a known address, connected or not */
	enum complete_state state; /* the state of this peer */
	bool is_newcomer;          /* This peer is joining a cluster. */
};

/* The result of a comparison. */
enum complete_outcome {
	COMPLETE_KEEP_WAITING, /* Pins may be missing: ask again later. */
	COMPLETE_PINS_ARRIVED, /* This peer has all pins of at least one other peer. */
	COMPLETE_NEW_CLUSTER,  /* The cluster has no pins to wait for. */
};

/* Decodes the error of a failed call of PinTracker.StatusAll. Returns COMPLETE_ANSWER_NEW_PEER or
 * COMPLETE_ANSWER_FAILED. */
enum complete_answer complete_decode_error(const char *wire_error);

/*
 * Returns the verdict about a remote peer. The first matching rule applies:
 * 1. Its list is empty: COMPLETE_PEER_EMPTY.
 * 2. It is new: COMPLETE_PEER_NEW.
 * 3. Its heads are merged: COMPLETE_PEER_SYNCED.
 * 4. The call failed: COMPLETE_PEER_SYNCED if its heads are overdue, or else COMPLETE_PEER_SILENT.
 * 5. It sent only pins that the local store has, and announced no unmerged head:
 *    COMPLETE_PEER_SYNCED.
 * 6. Otherwise: COMPLETE_PEER_AHEAD.
 *
 * Rule 4 keeps this peer from waiting forever for a peer that runs ipfs-cluster-service. The call
 * to such a peer fails while its Kubo is down. And its heads may stay unknown, because it does not
 * announce heads that other peers already announce.
 */
enum complete_verdict complete_judge_peer(enum complete_answer answer, enum complete_heads heads);

/*
 * Returns the result of a comparison, given the verdicts about all peers that were asked. The first
 * matching rule applies:
 *   1. A remote peer is SYNCED: COMPLETE_PINS_ARRIVED.
 *   2. A remote peer is AHEAD, or this peer is neither new (tally->state is COMPLETE_NEW or
 *      COMPLETE_UNCOMPARED) nor joining (tally->is_newcomer): COMPLETE_KEEP_WAITING.
 *   3. A remote peer is EMPTY, or all trusted peers with a known address are NEW (if there are more
 *      than COMPLETE_ASKED_MAX, that many suffice): COMPLETE_NEW_CLUSTER.
 *   4. Otherwise: COMPLETE_KEEP_WAITING.
 */
enum complete_outcome complete_judge_cluster(const struct complete_tally *tally);
