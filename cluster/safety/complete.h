/*
 * Tracks whether the pinset of this peer is complete. It is complete if the store (the local
 * database) holds the pins of the cluster, though perhaps not the latest changes.
 *
 * An empty store must not be mistaken for a cluster without pins. The peer may be new, and not have
 * received the pins yet. Or the data disk may not be mounted, so that pinfs has created a second,
 * empty store in the data folder. To tell such stores apart, each has an ID, and the file store-id
 * in the configuration folder records the ID of the store that has the pinset. "The open store" is
 * the one that this process uses. If store-id exists but cannot be read, any store may have the
 * pinset, so the pinset counts as missing.
 *
 * The consensus engine is the module that replicates the pinset between the peers, in raft mode or
 * crdt mode. In crdt mode, the peers exchange their changes as CRDT blocks.
 *
 * The states and their transitions are in complete_rules.h.
 *
 * Call the functions on the loop's thread or before the loop runs, unless their section allows any
 * thread. The cluster owns the state.
 */
#pragma once

#include <stdbool.h>

#include "store/store.h"
#include "types/problem.h"
#include "util/err.h"
#include "util/path.h"

/* The file in the configuration folder that records which store has the pinset. */
#define CLUSTER_STORE_ID "store-id"

struct cluster;

/* ---- any thread ---- */

/*
 * Checks whether the pinset of this peer is complete. Returns:
 *   - 0 if it is complete.
 *   - 0, with a warning in @why, if this peer is new and pins were added to it while no other peer
 *     was connected. The warning ends when this peer has compared its pins with other peers.
 *   - 0, with a warning in @why, if store-id is unreadable, but this peer is offline and has pins.
 *   - -ENODATA otherwise, with the reason and the remedy in @why. The caller must then refuse to
 *     list pins, since the list would look like a smaller pinset.
 *
 * @why may be NULL. The writer thread must pass NULL, because the reason comes from the consensus
 * engine, which is freed while that thread still runs.
 */
int cluster_complete(const struct cluster *cluster, struct err *why);

/* Returns whether this peer has had a pinset in a store other than @except, according to the file
 * store-id in @config_folder. If @except is NULL, any store counts. A new peer has had no pinset.
 * If the file cannot be read, the result is true unless @except has pins. */
bool cluster_had_pins(const char *config_folder, struct store *except);

/* Returns whether the pinset of this peer is in another store than the open one, for example on a
 * disk that is not mounted. */
bool cluster_store_missing(const struct cluster *cluster);

/* Returns whether this peer has finished joining, and has all changes that the members have
 * announced or committed. */
bool cluster_caught_up(const struct cluster *cluster);

/* Returns whether this crdt peer has started with pins, and no member has announced its changes
 * yet. ipfs-cluster-service does that only at its next rebroadcast. The wait ends after one and a
 * half rebroadcast intervals, after 15 seconds while only pinfs peers are connected, and after 3
 * seconds while no trusted peer is. */
bool cluster_awaits_announcement(const struct cluster *cluster);

/* Returns whether the pinset is current, and can be changed. That is health/ready, apart from what
 * concerns only the mount. */
bool cluster_is_ready(const struct cluster *cluster);

/* Returns whether this peer has caught up with a source outside of its store: another peer, or the
 * raft log. A crdt peer that is alone has no such source. */
bool cluster_is_in_step(const struct cluster *cluster);

/* ---- at startup ---- */

/* A copy of another store than the open one, from which a user can restore a missing pinset. */
struct complete_copy {
	struct path folder; /* Its absolute path. */
	uint64_t pins;
	int64_t changed_ns; /* The time of its last change. */
	struct path import; /* The path of state/import. */
	bool knows_others;  /* True if other peers may have a later state. */
};

/* Makes the report of a missing pinset offer @copy. Call it at most once, before cluster_start.
 * Returns 0 or -ENOMEM. */
int cluster_offer_copy(struct cluster *cluster, const struct complete_copy *copy);

/*
 * Decides whether this peer must wait for the pins of other peers. If so, the pinset counts as
 * incomplete until they have arrived. This peer must wait in two cases:
 *   - It never had pins, and knows the address of another peer.
 *   - @lacks is true, which means that the caller has found that pins may be missing. For example,
 *     the store is empty, and pinfs has not imported the pins that ipfs-cluster-service left
 *     behind.
 */
void cluster_expect_pins(struct cluster *cluster, bool lacks);

/* Makes cluster_caught_up return false until this crdt peer has compared its pins with the other
 * peers. Once a minute has passed, this peer also stops waiting if no trusted peer is connected.
 *
 * Call this function if ipfs-cluster-service has run as this peer, in place of pinfs, since pinfs
 * last started. The store may then lack pins that the other peers have. */
void cluster_compare_pins(struct cluster *cluster);

/* ---- private to cluster/ ---- */

/* How this peer relates to its cluster, as folders/joining/newcomer_steps.h determines it. */
enum complete_role {
	/* This peer belongs to a cluster. */
	COMPLETE_AS_MEMBER,
	/* This peer is alone, and the user has given it no address of another peer. If a remote
	 * peer connects, this peer does not begin to wait for that peer's pins, because the remote
	 * peer may be the one that is joining. */
	COMPLETE_AS_LONE,
	/* This peer is joining a cluster. */
	COMPLETE_AS_NEWCOMER,
};

/* Creates cluster->complete, with the state that store-id records. Returns 0 or -ENOMEM. */
int complete_new(struct cluster *cluster);

/* Writes the file store-id if the open store has yet to be recorded there, and frees the state. The
 * store must still be open. */
void complete_free(struct cluster *cluster);

/* Advances the state, and asks other peers for their pins if necessary. Call it each second. */
void complete_tick(struct cluster *cluster);

/* Records that the open store has the pinset, for example after an import. */
void complete_confirm(struct cluster *cluster);

/* Forgets that this peer had a pinset. Call it after the user has emptied the pinset
 * (CLUSTER_CLEAN). */
void complete_reset(struct cluster *cluster);

/* If this peer runs in raft mode and its store is now empty, forgets that the peer had a pinset. A
 * raft peer's store becomes empty when the peer is removed from its cluster. Call this function
 * each time the consensus engine has replaced the whole pinset. */
void complete_check(struct cluster *cluster);

/* Sets the role of this peer. The default is COMPLETE_AS_MEMBER. */
void complete_set_role(struct cluster *cluster, enum complete_role role);

/* Records that this crdt peer founds the cluster: the first peers that connected are joining it.
 * Its pinset is therefore complete, even if it is empty. */
void complete_found(struct cluster *cluster);

/* Returns whether this joining peer has received the pins of the cluster. If not, asks the other
 * peers again when a retry is due. */
bool complete_has_joined(struct cluster *cluster);

/*
 * Returns whether this peer still expects changes from other peers. If so, Kubo should not yet
 * unpin the CIDs that were removed from the pinset, because an expected change could add one of
 * them again. Changes are expected in these cases:
 * - The consensus engine has not applied all known changes.
 * - Some CRDT blocks could not be fetched recently, and may still arrive.
 * - This crdt peer has just started and knows the address of another peer, but no peer has
 *   announced its newest CRDT blocks yet. The caller says with @started whether this peer has just
 *   started.
 */
bool cluster_is_behind(const struct cluster *cluster, bool started);

/* Reports that the pinset is missing or incomplete, or that this peer is catching up. Any thread
 * may call it. */
void complete_problems(const struct cluster *cluster, struct problems *problems);
