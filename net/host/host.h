/*
 * The host: this peer on the libp2p network. It listens, dials, keeps connections, knows which
 * peers are connected and which protocols they support (identify), and selects the connection for
 * each stream. Other modules register their protocols; the host itself serves identify and ping.
 *
 * Loop's thread.
 * Source: go-libp2p 0.48 as ipfs-cluster 1.1.6 configures it; "Dialling" in docs/network.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "net/connection/stream.h"
#include "net/host/addrbook.h"
#include "types/identity.h"
#include "types/multiaddr.h"
#include "types/peerid.h"
#include "util/buf.h"
#include "util/err.h"
#include "util/list.h"

/* Connections beyond these limits are closed at accept, as are floods (flood.h). */
#define HOST_CONNECTIONS_MAX 512 /* in total */
#define HOST_UPGRADING_MAX 64    /* inbound ones before the end of their upgrade */
#define HOST_PER_PEER_MAX 4      /* connections of one peer */
#define HOST_KEPT_MAX 1024       /* peers of host_keep */
#define HOST_YIELD_MS 2000
#define HOST_DIALS_MAX 16 /* peers dialled concurrently; others are queued */

struct host;

struct host_options {
	uv_loop_t *loop;
	const struct identity *self;
	const uint8_t *psk; /* NULL: no private network */
	const struct multiaddr *listen;
	size_t n_listen;
	const struct multiaddr *announce; /* replaces the listen addresses if not empty */
	size_t n_announce;
	const struct multiaddr *no_announce;
	size_t n_no_announce;
	const char *agent; /* for example "pinfs/1.0" */
	uint64_t dial_timeout_ms;
	uint32_t low_water, high_water;
	uint64_t grace_ms; /* younger connections are not closed by the connection limits */
};

/* Notifies a module of connected peers. Embedded in that module; valid until host_unwatch. The
 * functions may call everything in this header. */
struct host_watch {
	/* The first connection to @peer is open, and the peer has sent its protocols. */
	void (*up)(struct host_watch *w, const struct peerid *peer);
	/* The peer's protocols have changed (identify push). May be NULL. */
	void (*changed)(struct host_watch *w, const struct peerid *peer);
	/* The last connection to @peer has ended. */
	void (*down)(struct host_watch *w, const struct peerid *peer);
	struct list item;
};

/* Starts listening. Succeeds if at least one address can be listened on (each failure is logged),
 * or if there is none to listen on. Addresses of unsupported transports (udp, quic) are skipped.
 * @opt is copied, but what it points to must outlive the host. After a failure the loop must run
 * until its handles are closed. */
int host_new(const struct host_options *opt, struct host **ret, struct err *e);
/* Closes all connections and listeners, then calls @closed; watches, owners of streams and callers
 * of host_connect are notified before. Only once. */
void host_close(struct host *h, void (*closed)(void *arg), void *arg);

/* Registers a protocol, or replaces one of the same name. Before the first connection. @name and
 * @arg must outlive the host. */
int host_serve(struct host *h, const struct stream_protocol *p);
/* The server of @name is about to end: its arg is no longer used, and new streams are reset. */
void host_unserve(struct host *h, const char *name);
/* @w is notified of events from now on, not of peers that are connected already. */
void host_watch(struct host *h, struct host_watch *w);
void host_unwatch(struct host *h, struct host_watch *w);

const struct peerid *host_self(const struct host *h);
/* The addresses we announce, without /p2p; valid until the loop's next turn. */
const struct multiaddr *host_addresses(const struct host *h, size_t *ret_n);

/* ---- the address book ---- */

/* Adds an address, with or without the matching /p2p; also one that cannot be dialled. -EINVAL: the
 * address of another peer; -ENOSPC (ADDRBOOK_PEERS_MAX, ADDRBOOK_PER_PEER_MAX); -ENOMEM. */
int host_learn(struct host *h, const struct peerid *peer, const struct multiaddr *a,
	       enum addrbook_source source);
/* Calls @fn for each peer with a known address, unless that comes from mDNS alone, until @fn
 * returns false. @fn may not call the host. */
void host_each_known(struct host *h,
		     bool (*fn)(void *arg, const struct peerid *peer, const struct multiaddr *v,
				size_t n),
		     void *arg);
/* Copies at most @cap addresses at which @peer is dialled, and returns their number. */
size_t host_addresses_of(struct host *h, const struct peerid *peer, struct multiaddr *ret,
			 size_t cap);

/* ---- connecting ---- */

/* Dials a peer at its known addresses, unless it is connected. @done (may be NULL) is called once,
 * in a later turn of the loop. 0: the peer is up; otherwise @why has the reason, and the code is
 * -EHOSTUNREACH  no address could be connected to
 * -ECANCELED     host_close
 * -EPROTO        connected, but identify failed (streams can be opened)
 * -ECONNRESET    disconnected before identify was complete
 * -ENOMEM
 * If this returns an error, @done is not called: -EINVAL: @peer is this peer; -ECANCELED: the host
 * is closing; -ENOMEM. */
typedef void (*host_connect_done)(void *arg, const struct peerid *peer, int status,
				  const struct err *why);
int host_connect(struct host *h, const struct peerid *peer, host_connect_done done, void *arg);
/* From now on the peer is dialled whenever it is not connected: at once, then after 5 s, doubling
 * to 5 minutes, with jitter. Its connections are exempt from connection limits, and its addresses
 * do not expire. Beyond HOST_KEPT_MAX, the most recently added peer that is not connected is
 * dropped. */
void host_keep(struct host *h, const struct peerid *peer);
/* The same for a peer that discovers us at the same time: of the two, the one with the greater ID
 * waits HOST_YIELD_MS for the other to dial, so that there is one connection between them. If the
 * peer is kept already, it is dialled without further backoff. */
void host_keep_mutual(struct host *h, const struct peerid *peer);

bool host_is_connected(const struct host *h, const struct peerid *peer);
/* True if the peer is connected and identified, and supports @protocol. */
bool host_speaks(const struct host *h, const struct peerid *peer, const char *protocol);
/* Calls @fn for each peer that is up, until it returns false. @fn may not connect or disconnect. */
void host_each(struct host *h, bool (*fn)(void *arg, const struct peerid *peer), void *arg);
/* The agent version that the peer sent, "" while unknown: untrusted bytes. Valid until the loop's
 * next turn. */
const char *host_agent(const struct host *h, const struct peerid *peer);
/* The public IP address from which @peer sees our connection come. Returns its length; 0:
 * unknown. */
size_t host_seen_from(const struct host *h, const struct peerid *peer, uint8_t ret[16]);
/* Finds the address at the other end of the connection to @peer. False: there is none. */
bool host_remote_address(const struct host *h, const struct peerid *peer, struct multiaddr *ret);
/* True if a peer has connected to us from a public address since the start. */
bool host_is_reached(const struct host *h);
/* True if @peer is connected, and this host has opened the connection. */
bool host_has_dialled(const struct host *h, const struct peerid *peer);
/* True if @peer is connected from this machine. */
bool host_is_here(const struct host *h, const struct peerid *peer);
/* Bytes received on the peer's open connections. */
uint64_t host_bytes_from(const struct host *h, const struct peerid *peer);
uint64_t host_rtt_ms(const struct host *h, const struct peerid *peer); /* 0: unknown */

/* Opens a stream to a connected peer, identified or not. -ENOTCONN. See stream_open; lazy if the
 * peer is known to support the first protocol. */
int host_open(struct host *h, const struct peerid *peer, const char *const *protocols, size_t n,
	      const struct stream_ops *ops, void *arg, struct stream **ret);

/* Counters since the start, for health. */
struct host_counts {
	uint64_t accepted, dialled, dial_failures;
	uint64_t refused;         /* over a limit */
	uint64_t bad_first_token; /* other networks; a wrong cluster secret looks like this */
	uint64_t bad_handshake;
	uint64_t bytes_in, bytes_out;
};
void host_counts(const struct host *h, struct host_counts *ret);
