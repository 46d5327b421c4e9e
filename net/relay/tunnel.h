/*
 * A tunnel carries one TCP connection between the Kubo nodes of two peers, in a stream between
 * these peers. The peer that opens it listens on a loopback port, its "entrance", which accepts a
 * single connection. The other peer connects the stream to its own Kubo. The stream has only the
 * bytes of the two nodes, so a request cannot name an address.
 *
 * Two peers have at most one tunnel. A request replaces an existing one, unless the local peer has
 * opened that one and has the smaller ID. So one tunnel remains when two requests cross.
 *
 * Threads: only the event loop's thread.
 * Ownership: the module owns its streams and sockets. The host must outlive it.
 *
 * Source: "Tunnels" in docs/dev/pinning.md.
 */
#pragma once

#include "net/host/host.h"

#define TUNNEL_PROTOCOL "/pinfs/kubo/1.0.0"
#define TUNNELS_MAX 128 /* Maximum number of tunnels, including those that are not open yet. */
#define TUNNEL_SETUP_MS 10000 /* A tunnel ends unless it is open after this time. */
/* Maximum number of bytes that a peer may send before its stream is connected to Kubo. A node sends
 * less than 100 before it needs an answer. */
#define TUNNEL_EARLY_MAX 4096

struct tunnels;

/* Opening a tunnel leads from TUNNEL_LISTENING to TUNNEL_OPEN. A request leads from
 * TUNNEL_REQUESTED through TUNNEL_CONNECTING to TUNNEL_OPEN. A tunnel can end in each state. */
enum tunnel_state {
	TUNNEL_NONE,
	TUNNEL_LISTENING,  /* The entrance waits for the local Kubo. */
	TUNNEL_REQUESTED,  /* The stream of the peer waits for tunnels_answer. */
	TUNNEL_CONNECTING, /* The module connects to the local Kubo. */
	TUNNEL_OPEN,       /* Bytes are copied. The other peer may still refuse them. */
};

struct tunnel_options {
	uv_loop_t *loop;
	struct host *host;
	/* Returns whether @peer may be the other end of a tunnel. */
	bool (*admits)(void *arg, const struct peerid *peer);
	/* Called when a request has arrived. The owner calls tunnels_answer, now or later. */
	void (*requested)(void *arg);
	/* Called when the port of tunnels_open_test has received a connection. */
	void (*tested)(void *arg);
	/* Called when an open tunnel to @peer has ended. It must not call this module. */
	void (*ended)(void *arg, const struct peerid *peer);
	void *arg;
};

/* Starts to serve TUNNEL_PROTOCOL. @opt is copied. Returns 0, -ENOMEM, or an error of
 * host_serve. */
int tunnels_new(const struct tunnel_options *opt, struct tunnels **ret);

/* Ends all tunnels, and frees @tunnels. The loop must still run to close the sockets. */
void tunnels_free(struct tunnels *tunnels);

/* Ends the tunnels whose peer is no longer admitted, or whose TUNNEL_SETUP_MS have passed. Call it
 * each second. */
void tunnels_tick(struct tunnels *tunnels);

/* Opens a loopback port that leads nowhere, and stores its address in @ret. A Kubo that can connect
 * there shares the loopback interface with this process. The port stays open until its first
 * connection or tunnels_answer. Returns 0 or -errno. */
int tunnels_open_test(struct tunnels *tunnels, struct multiaddr *ret);

/* Connects all waiting requests to @kubo, an IP address with a TCP port. NULL refuses them. */
void tunnels_answer(struct tunnels *tunnels, const struct multiaddr *kubo);

/* Opens an entrance that leads to the Kubo of @peer, and stores its address in @ret. Returns 0,
 * -EPERM if @peer is not admitted, -EEXIST if it has a tunnel, -EMFILE at TUNNELS_MAX, or another
 * -errno. */
int tunnel_open(struct tunnels *tunnels, const struct peerid *peer, struct multiaddr *ret);

/* Ends the tunnel to @peer, if there is one. */
void tunnel_close(struct tunnels *tunnels, const struct peerid *peer);

/* Returns the state of the tunnel to @peer, whichever side has opened it. */
enum tunnel_state tunnel_state(const struct tunnels *tunnels, const struct peerid *peer);

/* Returns whether there is a tunnel to @peer that the local peer has opened. */
bool tunnel_is_ours(const struct tunnels *tunnels, const struct peerid *peer);
