/*
 * The rules for the mode of Kubo's network. The mode is private if the nodes share a secret swarm
 * key, and otherwise open. The rules define:
 * - how pings (the heartbeats of peers) encode the mode;
 * - when a peer adopts the mode of the members;
 * - when the swarm keys of two Kubo nodes differ, and what is wrong with that of this peer;
 * - when Kubo may get the content of files/.
 *
 * The functions are pure, so any thread may call them.
 * Source: "The key of Kubo's network" in docs/dev/formats.md.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "ipfs/swarm_key.h"
#include "util/buf.h"

/* The file in the configuration folder that stores the mode: the word "private" or "open". */
#define PRIVACY_FILE "kubo-network"
#define PRIVACY_FILE_MAX 64

/* Whether the Kubo of a peer belongs to a private network. */
enum privacy_mode {
	/* No mode is stated: the file kubo-network is missing from the configuration folder, or the
	 * ping comes from ipfs-cluster-service. */
	PRIVACY_UNSAID,
	/* The peer may still adopt the members' mode, for example because it is just joining. */
	PRIVACY_UNDECIDED,
	PRIVACY_OPEN,    /* Any IPFS node can connect to Kubo. */
	PRIVACY_PRIVATE, /* Only nodes with the swarm key can connect. */
	PRIVACY_MODES_NR
};

/* Returns "undecided", "open" or "private", or an empty text for PRIVACY_UNSAID. */
const char *privacy_mode_name(enum privacy_mode mode);

/* Returns the mode that @text names, or PRIVACY_UNSAID if it names none. Trailing white space is
 * ignored. */
enum privacy_mode privacy_mode_parse(const char *text, size_t n);

/* Returns the mode in @text, the content of PRIVACY_FILE, or PRIVACY_UNSAID if it is invalid. */
enum privacy_mode privacy_stored_mode(const struct buf *text);

/* What a ping says about the Kubo network of its sender. */
struct privacy_claim {
	enum privacy_mode mode;
	bool kubo_runs;
	/* Whether the sender's Kubo has a swarm key, and the fingerprint of that key. The key
	 * itself is never sent. If @kubo_runs is false, key.state is SWARM_KEY_UNKNOWN. */
	struct swarm_key key;
};

/* Adds @claim to the JSON object @ping. Returns 0 or -ENOMEM. */
int privacy_claim_write(const struct privacy_claim *claim, json_t *ping);

/* Returns the claim in @ping, which may be NULL or any JSON value. Without a claim, the mode is
 * PRIVACY_UNSAID. */
struct privacy_claim privacy_claim_read(const json_t *ping);

/* Returns whether both swarm keys are known, and differ. */
bool privacy_keys_differ(const struct swarm_key *a, const struct swarm_key *b);

/* Returns whether the swarm keys may be the reason why two nodes do not connect: one node is known
 * to have a key, and the other node's key is different, absent or unknown. */
bool privacy_keys_may_differ(const struct swarm_key *a, const struct swarm_key *b);

/* Returns whether both swarm keys are known, and are the same key. */
bool privacy_keys_match(const struct swarm_key *a, const struct swarm_key *b);

/* What a peer knows about the swarm key of its own Kubo. */
struct privacy_own_key {
	struct swarm_key running; /* the key with which Kubo has started */
	struct swarm_key derived; /* the key of the present secret; unknown if there is no secret */
	bool is_private;          /* Kubo is meant to have a key. */
	bool was_revoked;         /* @running was derived from an earlier secret. */
	bool member_has_derived;  /* The Kubo of a member has @derived. */
};

/* What is wrong with the swarm key of this peer's Kubo. */
enum privacy_fault {
	PRIVACY_NO_FAULT,
	PRIVACY_KEYLESS,   /* The cluster is private, and Kubo has no key. */
	PRIVACY_REVOKED,   /* Kubo has the key of an earlier secret. */
	PRIVACY_OTHER_KEY, /* Kubo has another key, and that of a member has the derived one. */
};

/* Returns the fault of this peer's Kubo. The derived key is always right, because all members have
 * the same secret. A key of the user is right unless a member has the derived one. A peer with a
 * fault must not blame a member, nor advise to copy its key. */
enum privacy_fault privacy_find_fault(const struct privacy_own_key *own);

/* What a peer knows when it decides whether to adopt the mode of the members. */
struct privacy_tally {
	/* The number of live members with each mode, according to their pings. */
	size_t members[PRIVACY_MODES_NR];
	/* This peer's current mode: PRIVACY_OPEN or PRIVACY_PRIVATE. */
	enum privacy_mode own;
	/* @own was set by the invitation with which this peer joins (pinfs --join). */
	bool invited;
	/* Two timeouts limit how long this peer waits for the members' pings before it decides.
	 * Both start when this peer first hears from a member.
	 * - @short_wait_over: 2 seconds have passed.
	 * - @long_wait_over: 17 seconds have passed. Members send a ping every 15 seconds, so every
	 *   live member has had time to send one. */
	bool short_wait_over, long_wait_over;
};

/* Returns the mode that the peer is to have from now on, or PRIVACY_UNDECIDED if it has to wait.
 * The first case that applies gives the result:
 * 1. A member is in the mode tally->own: the peer keeps that mode.
 * 2. A member is in the opposite mode: the peer waits for short_wait_over, and then adopts the
 *    opposite mode.
 * 3. long_wait_over is false: the peer waits.
 * 4. The peer was not invited, and a member states no mode (like ipfs-cluster-service): the result
 *    is PRIVACY_OPEN.
 * 5. Otherwise the peer keeps tally->own. */
enum privacy_mode privacy_decide(const struct privacy_tally *tally);

/* What the addresses of Kubo have last shown (swarm_key_is_excluded_by). */
enum privacy_addresses {
	PRIVACY_ADDRESSES_UNSEEN, /* Kubo has not answered since the start of the peer. */
	PRIVACY_ADDRESSES_ALLOW_KEY,
	PRIVACY_ADDRESSES_EXCLUDE_KEY,
};

/* What a peer knows when it decides whether Kubo may get the content of files/. */
struct privacy_facts {
	enum privacy_mode stored; /* PRIVACY_FILE has this mode. */
	bool chose_public;        /* The user has run "pinfs-kubo public" on this machine. */
	enum swarm_key_state key; /* It is unknown if the peer cannot read the repository. */
	bool runs;                /* The Kubo at the peer's address has that repository. */
	bool key_follows_mode;    /* pinfs-kubo removes the key if the mode is open. */
	enum privacy_addresses addresses;
	bool has_files; /* Content of files/ was admitted before. */
};

enum privacy_verdict {
	PRIVACY_ALLOWED,   /* Kubo is private, or the user accepts that it is not. */
	PRIVACY_EXPOSED,   /* Kubo has no key, or is about to lose it. */
	PRIVACY_UNCHECKED, /* Nothing is known about Kubo yet. */
};

/* Returns whether the user's choice of a public Kubo holds. Joining a private cluster ends it. */
bool privacy_chose_public(const struct privacy_facts *facts);

/* Decides whether Kubo may get new content of files/. The mode open is no choice of the user,
 * because a peer also gets it by joining. */
enum privacy_verdict privacy_judge(const struct privacy_facts *facts);
