/*
 * The rule that says which of two peers joins the other. Each peer describes itself in its pings,
 * and both evaluate the rule with the same two claims, so at most one of them is the newcomer. In
 * doubt, a peer is not the newcomer. Pure functions.
 * Source: "Who joins whom" in docs/crdt.md; "Metrics" in docs/formats.md.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "types/peerid.h"

enum claim_stage {
	CLAIM_SILENT, /* The peer makes no claim, as Go peers and earlier releases do. */
	CLAIM_ALONE,  /* It has never had a member. */
	CLAIM_JOINING,
	CLAIM_MEMBER,
};

struct newcomer_claim {
	struct peerid peer;
	enum claim_stage stage;
	bool has_address;     /* A user has given it the address of another peer. */
	int64_t since_s;      /* It has had its secret since this time. */
	struct peerid joined; /* It joins or has joined this peer. Empty: there is none. */
};

enum newcomer_verdict {
	VERDICT_JOINS,     /* This peer joins the other one. */
	VERDICT_IS_JOINED, /* The other one has said that it joins this peer. */
	VERDICT_STAYS,     /* This peer does not join the other one. */
};

/* Decides for the peer @self, which is alone. @was_first: @other evidently had the secret before
 * @self. That only counts if @other is silent. */
enum newcomer_verdict newcomer_decide(const struct newcomer_claim *self,
				      const struct newcomer_claim *other, bool was_first);

/* Adds the claim to a ping, or to the file of the state. -ENOMEM. */
int newcomer_claim_write(const struct newcomer_claim *claim, json_t *doc);
/* Reads the claim of @peer. It is silent if @doc, which may be NULL, has no valid one. */
struct newcomer_claim newcomer_claim_read(const json_t *doc, const struct peerid *peer);
