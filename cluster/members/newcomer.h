/*
 * Records whether this peer is a newcomer: a peer that joins the cluster of other peers. A newcomer
 * has to resolve the conflicts between its own pins and the cluster's pins. For example, it renames
 * its own folder in files/ if the cluster has another folder of that name.
 *
 * Each peer sends a claim in its pings (heartbeats), which says whether the peer is alone, joining
 * or a member. A peer becomes a newcomer in one of two ways:
 * 1. Its configuration folder contains NEWCOMER_FILE.
 * 2. The peer has been alone so far, and meets another peer. The rule in newcomer_rule.h compares
 *    the claims of both, and decides that this peer is the one that joins.
 *
 * The cluster owns this module's state, which folders/joining/newcomer_steps.h changes on the
 * loop's thread.
 * Source: "Who joins whom" in docs/dev/crdt.md.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>

struct cluster;
struct newcomer_claim;

/* A file in the configuration folder whose presence tells the peer to join a cluster. */
#define NEWCOMER_FILE "joining"
/* A file in the configuration folder. It lists the pins that this peer had before joining, in the
 * JSON format of a pinset dump. Once the peer has joined, it adds these pins to the cluster's
 * pinset. */
#define NEWCOMER_PINS_FILE "joining.pins"

/* How far this peer has come in joining a cluster. */
enum newcomer_state {
	/* The peer has never met a member, and has no NEWCOMER_FILE. */
	NEWCOMER_ALONE,
	/* The peer has to join a cluster, but no other peer is connected. */
	NEWCOMER_WAITING,
	/* Another peer is connected, and this peer fetches the pins of the cluster. */
	NEWCOMER_FETCHING,
	/* The peer resolves the conflicts between its own pins and those of the cluster. */
	NEWCOMER_RENAMING,
	/* The peer has finished joining during this run. A peer also starts in this state if its
	 * previous run finished joining, but stopped before it could delete NEWCOMER_FILE. */
	NEWCOMER_JOINED,
	/* The peer is no newcomer: for example, it has founded the cluster, or runs without a
	 * network (-o offline). */
	NEWCOMER_MEMBER,
};

/* The causes of transitions. newcomer_transitions.c has the table. */
enum newcomer_event {
	/* At a start, the saved state and NEWCOMER_FILE decide between these four. */
	NEWCOMER_STARTS_ALONE,
	NEWCOMER_STARTS_JOINING,
	NEWCOMER_STARTS_JOINED,
	NEWCOMER_STARTS_AS_MEMBER,

	NEWCOMER_DECIDES_TO_JOIN, /* newcomer_decide says that this peer joins a connected one. */
	NEWCOMER_DECIDES_TO_STAY, /* The first meeting with other peers has had any other result. */
	NEWCOMER_CONNECTS,        /* Another peer has connected. */
	NEWCOMER_DISCONNECTS,     /* All other peers have disconnected. */
	NEWCOMER_ENDS_FETCHING,   /* The pinset is complete, or fetching has stalled. */
	NEWCOMER_ENDS_RENAMING,   /* The conflicts are resolved, or that has failed for too long. */
};

/* Returns whether @state is one of the three that are saved and sent as `joining`. */
static inline bool newcomer_is_joining(enum newcomer_state state)
{
	return state == NEWCOMER_WAITING || state == NEWCOMER_FETCHING ||
	       state == NEWCOMER_RENAMING;
}

/* Returns how far this peer has come in joining. Any thread may call it. */
enum newcomer_state newcomer_state(struct cluster *cluster);

/* ---- private to cluster/; loop's thread ---- */

/* Allocates cluster.newcomer, with the state NEWCOMER_MEMBER. Returns 0 or -ENOMEM. */
int newcomer_new(struct cluster *cluster);

/* Frees cluster.newcomer, which may be NULL. */
void newcomer_free(struct cluster *cluster);

/* Returns the claim (newcomer_rule.h) that this peer sends in its pings. The caller may change any
 * field except `stage`, which newcomer_move sets. */
struct newcomer_claim *newcomer_own_claim(const struct cluster *cluster);

/* Makes the transition for @event, and aborts if the table has none. Also updates this peer's
 * claim, so that later pings say whether the peer is now alone, joining or a member. Sends no ping
 * itself.
 */
void newcomer_move(struct cluster *cluster, enum newcomer_event event);

/* Sends a ping at once, so that the other peers learn of a changed claim. */
void newcomer_publish(struct cluster *cluster);

/* Adds this peer's claim to @ping. Returns 0 or -ENOMEM. */
int newcomer_add_to_ping(struct cluster *cluster, json_t *ping);

/* Records in the claim that a user has given this peer another peer's address to dial. Of two peers
 * that are alone, the one that was given an address joins the other. Does nothing unless the state
 * is NEWCOMER_ALONE. */
void newcomer_note_address(struct cluster *cluster);

/* Returns whether this peer is alone or still joining, and therefore must not announce its CRDT
 * heads (its newest changes). An announcement would make other peers merge this peer's pins too
 * early: this peer must first resolve the conflicts with the cluster's pins, such as two folders
 * with the same name. */
bool newcomer_withholds(struct cluster *cluster);
