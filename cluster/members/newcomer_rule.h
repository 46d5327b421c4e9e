/*
 * The rule that decides which of two peers is the newcomer, and joins the other one. Each peer
 * describes its membership in a claim, which is part of its pings. Both peers evaluate the rule
 * with the same two claims, so at most one peer is the newcomer. In doubt, a peer is not the
 * newcomer.
 *
 * The functions are pure, so any thread may call them.
 * Source: "Who joins whom" in docs/dev/crdt.md; "Metrics" in docs/dev/formats.md.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "types/peerid.h"

/* Whether a peer belongs to a cluster, according to its pings. */
enum claim_stage {
	/* The peer sends no claim. This applies to ipfs-cluster-service. */
	CLAIM_SILENT,
	CLAIM_ALONE,   /* The peer has never met another member. */
	CLAIM_JOINING, /* The peer is joining a cluster. */
	CLAIM_MEMBER,  /* The peer belongs to a cluster. */
};

/* What @peer says in its pings about its membership. */
struct newcomer_claim {
	struct peerid peer;
	enum claim_stage stage;
	bool has_address; /* a user has given @peer another peer's address */
	/* The Unix time since which @peer has had the cluster secret. If two peers are alone and
	 * equal in @has_address, the one with the later time joins the other. */
	int64_t since_s;
	struct peerid joined; /* the peer that @peer joins or has joined, or empty */
};

/* The result of newcomer_decide. */
enum newcomer_verdict {
	VERDICT_JOINS,     /* This peer joins the other one. */
	VERDICT_IS_JOINED, /* The other one has said that it joins this peer. */
	/* This peer does not join the other one, and the other one has not said that it joins this
	 * peer. */
	VERDICT_STAYS,
};

/* Decides whether the peer @self joins @other. The stage of @self must be CLAIM_ALONE.
 *
 * @was_first says that @other probably had the cluster secret before @self. The caller passes true
 * if @self got the secret only moments ago and has already dialled @other. To be found so
 * quickly, @other was probably running with the secret already.
 *
 * @was_first matters only if @other sends no claim, and so has no since_s to compare. In that case,
 * @self joins @other if @was_first or self->has_address is true. */
enum newcomer_verdict newcomer_decide(const struct newcomer_claim *self,
				      const struct newcomer_claim *other, bool was_first);

/* Adds @claim to the JSON object @doc. @doc is a ping, or the content of the file `membership`, in
 * which a peer keeps its claim across restarts. Returns 0 or -ENOMEM. */
int newcomer_claim_write(const struct newcomer_claim *claim, json_t *doc);

/* Returns the claim of @peer in @doc. Its stage is CLAIM_SILENT if @doc is NULL or has no valid
 * claim. */
struct newcomer_claim newcomer_claim_read(const json_t *doc, const struct peerid *peer);
