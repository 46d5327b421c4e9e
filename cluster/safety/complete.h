/*
 * Whether this peer has its pinset, see cluster_complete.
 *
 * A small file in the configuration folder names the store that has the pinset, so that neither a
 * data disk that is not mounted nor a new peer is mistaken for an empty pinset. The file is written
 * when a peer without others has its first pins, and when a new peer knows of others, whose pins it
 * lacks. This store becomes the named one when the peer has the pins of the others (crdt:
 * complete_ask.c), after an import, and (crdt) after the user has removed the file.
 *
 * A new crdt peer that gets its first pins while the others are offline lists them, because its
 * backups would fail otherwise. When such lists have worked for some time, they always do
 * (COMPLETE_OWN): the peer is as one that was offline while the others made changes.
 *
 * Loop's thread, or before the loop runs. Private to cluster/.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "store/store.h"
#include "util/err.h"

struct cluster;

/* ---- any thread ---- */

/* 0: this peer has its pinset, though perhaps not the latest changes. -ENODATA: it does not. Then
 * lists of pins are refused, since they would look like an empty or smaller pinset. @why has the
 * reason and what to do; it is also set with 0 if the pins were not compared with the others yet.
 */
int cluster_complete(const struct cluster *c, struct err *why);
/* Whether the peer with this configuration folder has its pinset in a store other than @except,
 * which may be NULL. False for a new peer. */
bool cluster_had_pins(const char *config_folder, struct store *except);
/* The pinset of this peer is in another store, which is missing. */
bool cluster_store_missing(const struct cluster *c);
/* A new peer that knows addresses of others lacks their pins. @lacks: it does in any case. */
void cluster_expect_pins(struct cluster *c, bool lacks);
/* ipfs-cluster-service has run here: this peer is not ready until it has compared its pins. */
void cluster_compare_pins(struct cluster *c);
/* False: this peer still lacks changes that the members have announced or committed. */
bool cluster_caught_up(const struct cluster *c);

/* ---- private to cluster/ ---- */

#define CLUSTER_STORE_ID "store-id" /* the file */

/* See tracker_events.is_behind. */
bool cluster_is_behind(const struct cluster *c, bool started);

enum complete_state {
	COMPLETE,
	COMPLETE_NEW,     /* the other peers have the pinset */
	COMPLETE_OWN,     /* crdt: so has this one, but it has not compared it with them */
	COMPLETE_MISSING, /* the file names another store */
};

/* This is what versions/newcomer_steps.h has found out about this peer. */
enum complete_role {
	COMPLETE_AS_MEMBER,
	COMPLETE_AS_LONE, /* It was given no address, so a peer that connects may be joining it. */
	COMPLETE_AS_NEWCOMER,
};

struct complete {
	char *path; /* of the file */
	char id[2 * STORE_ID_BYTES + 1];
	char *missing;         /* folder of the missing store */
	atomic_int state;      /* enum complete_state */
	bool named;            /* the file names this store */
	atomic_bool comparing; /* see cluster_compare_pins */
	atomic_int role;       /* enum complete_role */
	bool has_compared;     /* The pins and the history of a member have arrived in this run. */
	bool asking;
	uint64_t new_ms; /* time of the change to COMPLETE_NEW; 0: before this start */
	uint64_t ask_ms; /* when to ask the other peers again */
	_Atomic uint64_t connected_ms; /* since when there are any; 0: there are none */
};

int complete_new(struct cluster *c);
/* While the store is still open. */
void complete_free(struct cluster *c);
/* Each second. */
void complete_tick(struct cluster *c);
/* This store has the pinset from now on. */
void complete_confirm(struct cluster *c);
/* The user has emptied this peer: it is new again. */
void complete_reset(struct cluster *c);

void complete_set_role(struct cluster *c, enum complete_role role);
/* The first members have connected, and are newcomers. So this peer has the pinset, even if that is
 * empty. */
void complete_found(struct cluster *c);
/* Whether a newcomer has the pins of the cluster. If not, it asks for them when that is due. */
bool complete_has_joined(struct cluster *c);

/* The pinset was replaced: a raft peer that was removed from its cluster is new again. */
void complete_check(struct cluster *c);

/* How the answer of a new peer to the question of complete_ask begins. */
#define COMPLETE_NEW_TEXT "this peer is new"

/* crdt: blocks are missing that the history of this peer refers to, perhaps for ever. */
bool complete_lacks_blocks(const struct cluster *c);
/* crdt: asks the trusted peers for their pins, and calls complete_confirm if all are here. */
void complete_ask(struct cluster *c);
