/*
 * The rules for the mode of Kubo's network: what pings say about it, when a peer takes the mode of
 * the members, and when the keys of two Kubo nodes differ. Pure functions.
 * Source: "The key of Kubo's network" in docs/formats.md.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "ipfs/swarm_key.h"

enum privacy_mode {
	/* There is no file with the mode, or the ping is that of a Go peer or an earlier release.
	 */
	PRIVACY_UNSAID,
	PRIVACY_UNDECIDED, /* The peer may still take the mode of other members. */
	PRIVACY_OPEN,
	PRIVACY_PRIVATE,
	PRIVACY_MODES_NR
};

/* Returns "undecided", "open" or "private", or an empty text for PRIVACY_UNSAID. */
const char *privacy_mode_name(enum privacy_mode mode);
/* Ignores white space at the end. Returns PRIVACY_UNSAID for a text that is no name of a mode. */
enum privacy_mode privacy_mode_parse(const char *text, size_t n);

/* A ping says this about its sender. */
struct privacy_claim {
	enum privacy_mode mode;
	bool kubo_runs;
	struct swarm_key key; /* It is unknown unless Kubo runs. */
};

int privacy_claim_write(const struct privacy_claim *claim, json_t *ping);
/* @ping may be NULL, or any JSON value. */
struct privacy_claim privacy_claim_read(const json_t *ping);

/* Whether both keys are known, and differ. */
bool privacy_keys_differ(const struct swarm_key *a, const struct swarm_key *b);
/* Whether the keys can be the reason why two nodes do not connect: one is set, and the other one is
 * not known to be the same. */
bool privacy_keys_may_differ(const struct swarm_key *a, const struct swarm_key *b);

/* A peer that follows the cluster has heard this of the live members. */
struct privacy_tally {
	size_t members[PRIVACY_MODES_NR]; /* They are counted by the mode in their pings. */
	enum privacy_mode own;            /* It is PRIVACY_OPEN or PRIVACY_PRIVATE. */
	bool invited;                     /* An invitation has set the own mode. */
	/* The first interval is long enough to hear the members that this peer can dial, and the
	 * second one to hear all members. */
	bool short_wait_over, long_wait_over;
};

/* Returns the mode that the peer is to have from now on, or PRIVACY_UNDECIDED if it has to wait. */
enum privacy_mode privacy_decide(const struct privacy_tally *tally);
