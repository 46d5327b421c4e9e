/*
 * A gossip router whose peers are played by the test: sent frames and delivered messages are
 * recorded as text. The router is peer 0. Include after cmocka.h.
 */
#pragma once

#include "net/gossip/gossip_internal.h"
#include "tests/unit/net/gossip_text.h"

#define HEARTBEAT_MS 10000
#define OUR_SEQNO 1000

struct router {
	struct gossip *g;
	struct gossip_config cfg;
	uint64_t now;
	/* "2:graft topic;": a frame for peer 2. */
	struct buf sent;
	/* "1 via 2:data;" */
	struct buf delivered;
	struct buf last; /* the last frame, as bytes */
	bool full;       /* all queues are full */
	unsigned reject; /* the validator of HEADS rejects this author; 0: none */
	size_t n_sent, n_delivered;
	bool quiet;                       /* count frames without recording them */
	unsigned relay_of[FIXTURE_PEERS]; /* the relay of the circuit to each peer; 0: direct */
	bool lacks_neighbour;             /* a peer that needs METRICS is not connected */
};

/* Starts without subscriptions. */
void router_start(struct router *r, unsigned d_factor);
void router_stop(struct router *r);
void router_subscribe(struct router *r, const char *topic);
/* Starts with both topics; peers 1 to @peers are connected, subscribed to both and in both
 * meshes. */
void router_start_among(struct router *r, unsigned d_factor, unsigned peers);
/* @start: an expression that starts r. */
#define ROUTER_TEST(name, start) TEST_ON(name, struct router, r, start, router_stop(r))

int router_up(struct router *r, unsigned peer);
int router_feed(struct router *r, unsigned peer, const char *text);
int router_feed_bytes(struct router *r, unsigned peer, const void *p, size_t n);
int router_feed_message(struct router *r, unsigned peer, unsigned author, uint64_t seqno,
			const char *topic, const char *data);
/* Advances the clock to the next heartbeat and runs it. */
void router_heartbeat(struct router *r);

/* Frames sent, or messages delivered, since the last call. */
const char *router_sent(struct router *r);
const char *router_delivered(struct router *r);
struct gossip_counts router_counts(const struct router *r);
