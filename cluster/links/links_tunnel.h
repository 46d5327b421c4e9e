/*
 * Decides when the Kubo nodes of two members use a tunnel (net/relay/tunnel.h), and finds the local
 * Kubo for the requests of other members. links_kubo.c makes the dials and the probes, which test
 * whether a direct connection has become possible. See "Tunnels" in docs/dev/pinning.md.
 *
 * All functions run on the loop's thread. The state is a part of that of links.h. Times are values
 * of clock_mono_ms.
 */
#pragma once

#include "cluster/context/context.h"

struct member_link;
struct tunnels;

/* The plans for the tunnel to one member. */
struct tunnel_plan {
	int64_t due_ms;    /* From this time on, a dial uses a tunnel. 0: none is wanted. */
	unsigned attempts; /* So many tunnels were tried since one became wanted. */
	/* Since this time, a tunnel is open although the nodes are not connected; otherwise 0. */
	int64_t unused_ms;
	bool is_spare; /* This peer needs no tunnel to the member (links_spare.h). */
	/* This peer has opened the present tunnel, and has had it while none was spare. */
	bool was_needed;
	bool has_ended;      /* A tunnel has ended since the last poll. */
	int64_t opened_ms;   /* when the last tunnel began */
	int64_t probe_ms;    /* No probe starts before this time. */
	unsigned doublings;  /* So many probes in a row have led to no lasting direct connection. */
	size_t next_address; /* The next probe begins with this one of links_candidates. */
};

/* The tunnels of this peer, and the search for its Kubo that answers requests. */
struct tunnel_service {
	struct tunnels *tunnels; /* It is NULL if tunnels are off, and during the shutdown. */
	struct pending_kubo_call search; /* The search runs while search.call is set. */
	struct multiaddr address;        /* Kubo says that it listens here. */
	int64_t needed_until_ms;         /* No tunnel is spare before this time. */
	bool is_local;                   /* Kubo has connected to the port of the test. */
};

/* Offers tunnels on cluster.host, if the configuration allows them. Returns 0 or -errno. */
int links_tunnel_start(struct cluster *cluster, struct err *e);

/* Plans new tunnels, and ends unused and spare ones. Call it each second, before links_tick. */
void links_tunnel_tick(struct cluster *cluster);

/* Ends all tunnels, and refuses further ones. */
void links_tunnel_stop(struct cluster *cluster);

/* If a tunnel to the member @link is due, opens it and appends its entrance to @addresses, as
 * link_add_address does. The caller then makes Kubo dial. */
void links_tunnel_offer(struct cluster *cluster, struct member_link *link, struct buf *addresses);

/* Returns whether the member @link has an open tunnel, and probes are not suspended. */
bool links_tunnel_wants_probe(const struct cluster *cluster, const struct member_link *link,
			      int64_t now);

/* Checks the tunnel to the member @link against the result of a poll: @nodes has an entry for each
 * of Kubo's @n connections. May set link->is_stalled. */
void links_tunnel_note_poll(struct cluster *cluster, struct member_link *link,
			    const struct peerid *nodes, size_t n);

/* Gives up the tunnel to the member @link, because a probe has succeeded. */
void links_tunnel_leave(struct cluster *cluster, struct member_link *link);
