/*
 * Whether this peer is the newcomer, which joins the cluster of other peers, and the steps of
 * joining. Part of cluster/cluster.h.
 *
 * A peer is the newcomer if its configuration folder has NEWCOMER_FILE, or if it has never had a
 * member and newcomer_rule.h says so when it meets the first one. It then fetches the pins of the
 * cluster, fits its own pins and unstored changes in (cluster/versions/own_names.h), and only then
 * announces its own history. The file `membership` of the data folder keeps the state.
 * Source: "Who joins whom" in docs/crdt.md.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "types/pin.h"
#include "util/buf.h"

struct cluster;

/* These two are files of the configuration folder. The second one is a dump of the own pins that
 * were set aside, and are to be added when the peer has joined. */
#define NEWCOMER_FILE "joining"
#define NEWCOMER_PINS_FILE "joining.pins"

enum newcomer_state {
	NEWCOMER_ALONE,   /* The peer has never met a member, and has no NEWCOMER_FILE. */
	NEWCOMER_JOINING, /* It is the one that joins the others, and has not finished yet. */
	/* It has finished that in this run, or in an earlier one while NEWCOMER_FILE stayed. */
	NEWCOMER_JOINED,
	NEWCOMER_MEMBER, /* These are all other cases, such as the founder. */
};

/* ---- any thread ---- */

enum newcomer_state newcomer_state(struct cluster *c);
/* Appends a line for each own folder that joining has renamed. */
int newcomer_renamed(struct cluster *c, struct buf *out);
/* Prepares a pin of NEWCOMER_PINS_FILE for an import that merges; the state is NEWCOMER_JOINED. The
 * function gives the pin a free name if the cluster has another folder of its name, and
 * newcomer_renamed then reports that. 1: the pin is to be added. 0: it is to be left out, because
 * the cluster has its CID. The function reads the disk. */
int newcomer_fit_pin(struct cluster *c, struct pin *pin);
/* Whether files/ must not store versions at the moment, because their names may be about to change.
 * That lasts until NEWCOMER_PINS_FILE is removed, but not for long after joining. */
bool newcomer_pauses_files(struct cluster *c);

/* ---- loop's thread ---- */

/* To be called when the network has the configured addresses, before it runs. @is_taken_over:
 * ipfs-cluster-service has run in this folder. */
int newcomer_start(struct cluster *c, bool is_taken_over);

/* ---- private to cluster/; loop's thread ---- */

int newcomer_new(struct cluster *c);
void newcomer_tick(struct cluster *c);
void newcomer_abort(struct cluster *c);
void newcomer_free(struct cluster *c);
void newcomer_note_connected(struct cluster *c);
/* A user has given this peer the address of another one, which it is about to dial. */
void newcomer_note_address(struct cluster *c);
int newcomer_add_to_ping(struct cluster *c, json_t *ping);
/* Whether other peers must not learn of this peer's history yet. */
bool newcomer_withholds(struct cluster *c);
