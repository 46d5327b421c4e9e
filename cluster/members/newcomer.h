/*
 * Whether this peer is the newcomer, which joins the cluster of other peers. Part of
 * cluster/cluster.h.
 *
 * A peer is the newcomer if its configuration folder has NEWCOMER_FILE, or if it has never had a
 * member and newcomer_rule.h says so when it meets the first one. This module holds the state, and
 * cluster/versions/newcomer_steps.h changes it.
 * Source: "Who joins whom" in docs/crdt.md.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>

struct cluster;
struct newcomer_claim;

/* These two are files of the configuration folder. The second one is a dump of the own pins that
 * were set aside, and are to be added when the peer has joined. */
#define NEWCOMER_FILE "joining"
#define NEWCOMER_PINS_FILE "joining.pins"

enum newcomer_state {
	NEWCOMER_ALONE,   /* The peer has never met a member, and has no NEWCOMER_FILE. */
	NEWCOMER_JOINING, /* It is the one that joins the others, and has not finished yet. */
	/* It has finished that in this run, or in an earlier one while NEWCOMER_FILE stayed. */
	NEWCOMER_JOINED,
	NEWCOMER_MEMBER, /* These are all other cases, such as the founder, or an offline peer. */
};

enum newcomer_state newcomer_state(struct cluster *c); /* Any thread may call it. */

/* ---- private to cluster/; loop's thread ---- */

int newcomer_new(struct cluster *c);
void newcomer_free(struct cluster *c);
/* Returns what this peer says of itself. The caller may change all but the stage. */
struct newcomer_claim *newcomer_own_claim(const struct cluster *c);
void newcomer_set_state(struct cluster *c, enum newcomer_state state);
/* Sends a ping, because the claim has changed. */
void newcomer_publish(struct cluster *c);
int newcomer_add_to_ping(struct cluster *c, json_t *ping);
/* A user has given this peer the address of another one, which it is about to dial. */
void newcomer_note_address(struct cluster *c);
/* Whether other peers must not learn of this peer's history yet. */
bool newcomer_withholds(struct cluster *c);
