/*
 * Compares the pins of this crdt peer with those of its trusted peers. This peer asks each trusted
 * peer for its list of pins, with a call that ipfs-cluster-service answers too. This peer also
 * checks whether it has merged the heads (newest CRDT blocks) that the trusted peer has announced.
 * complete_rules.h evaluates the results.
 *
 * This header also has the state that the comparison shares with complete.c. The cluster owns the
 * state. Only the loop's thread changes it; other threads read the atomic and the constant fields.
 */
#pragma once

#include <stdatomic.h>
#include <stdint.h>

#include "cluster/safety/complete.h"
#include "cluster/safety/complete_rules.h"

/* What this peer knows about the completeness of its pinset. Times are those of uv_now. */
struct complete {
	/* The path of the file store-id, which records which store has the pinset. */
	char *path;
	/* The ID of the open store in hex, or "" if the store could not write an ID yet. */
	char id[2 * STORE_ID_BYTES + 1];
	/* If store-id names another store than the open one: the data folder of that store.
	 * Otherwise NULL. */
	char *missing_folder;
	struct complete_copy *copy; /* What cluster_offer_copy has offered, or NULL. */
	int read_error;             /* why store-id could not be read at the start, or 0 */
	_Atomic enum complete_state state;
	_Atomic enum complete_role role;
	/* When this peer began to wait for the pins of other peers, or 0 if that was before this
	 * process started. The timeouts in enum complete_condition count from this time. */
	uint64_t waiting_since_ms;
	/* When the network started (clock_mono_ms), if this peer had pins and knew other peers
	 * then. They may have changed the pins while it was stopped. */
	_Atomic int64_t resumed_ms;

	/* True if this peer may be behind the other peers although its pinset is complete:
	 * - ipfs-cluster-service has run in place of pinfs, and the pins have yet to be compared.
	 *   cluster_compare_pins sets the flag at startup.
	 * - This peer has started over, and waits for the present heads of a member. */
	atomic_bool must_compare;
	/* When the wait for the present heads ends at the latest, or 0 if there is no such wait. */
	uint64_t heads_until_ms;
	/* True if a comparison since the start of this process had one of these results:
	 * - This peer has all pins of another member, and some peer has announced its heads to this
	 *   peer. Equal CIDs alone are not enough, since a joining peer may have pinned the same
	 *   CIDs by itself.
	 * - The cluster is new, so there are no pins to wait for. */
	bool has_compared;
	/* Since when at least one trusted peer has been connected, or 0 if none is. */
	_Atomic uint64_t connected_ms;
	uint64_t progress_logged_ms; /* the state of catch_up_log */

	bool is_asking;    /* Calls to other peers are in progress. */
	uint64_t retry_ms; /* when to ask the other peers again */
	/* The intermediate results of the running comparison, in which the other peers send their
	 * lists one pin at a time. The array has one element for each peer that has sent at least
	 * one pin. The element says whether the local store has all pins that this remote peer has
	 * sent so far. */
	enum complete_answer answers[COMPLETE_ASKED_MAX];
	size_t n_answers;
};

/* Returns whether this peer knows of CRDT blocks that it has not merged yet. That includes blocks
 * that no peer provides. Any thread may call it. */
bool complete_lacks_blocks(const struct cluster *cluster);

/* Makes cluster_caught_up false until a connected member has announced its present heads, but for
 * at most 10 s. This peer does not wait if no member is connected, or if it knows of no outdated
 * announcement. Call it when this peer starts over with an empty history. */
void complete_await_heads(struct cluster *cluster);

/* Starts a comparison if one is due. If no pins turn out to be missing, the comparison ends by
 * recording that the pinset is complete. Also ends the wait of complete_await_heads. Does nothing
 * in raft mode. */
void complete_ask(struct cluster *cluster);
