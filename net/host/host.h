/*
 * The host is the local peer's endpoint on the libp2p network. It listens, dials, maintains
 * connections, and selects the connection for each stream. It serves the identify and ping
 * protocols, and other modules register further protocols.
 *
 * Identify is the protocol by which a peer reports its addresses and the protocols that it
 * supports. A peer is "connected" while it has an open connection, and "up" once it has also
 * reported its protocols through identify. A "kept" peer is redialled whenever it is not connected
 * (host_keep). A connection is "direct", or it is a "circuit" through a relay (net/relay/relay.h).
 *
 * Threads: only the event loop's thread.
 * Ownership: the host owns its listeners, connections and address book. host_close frees the host
 * with all of these.
 *
 * Source: go-libp2p 0.48 as ipfs-cluster 1.1.6 configures it; "Dialling" in docs/dev/network.md.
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

/* Incoming connections are rejected while the host has this many connections. flood.h has further
 * limits for each IP address. */
#define HOST_CONNECTIONS_MAX 512
/* Maximum number of incoming connections that have not completed their handshake. */
#define HOST_UPGRADING_MAX 64
#define HOST_PER_PEER_MAX 4 /* Maximum number of connections with one peer. */
#define HOST_KEPT_MAX 1024  /* Maximum number of peers that host_keep keeps connected. */
/* When two peers are likely to dial each other at the same time (host_keep_mutual), the peer with
 * the greater ID delays its dial by this time, so that only one connection is made. */
#define HOST_YIELD_MS 2000
#define HOST_DIALS_MAX 16 /* Maximum number of concurrent dials. Further dials are queued. */

struct host;

struct host_options {
	uv_loop_t *loop;
	const struct identity *self;
	/* The cluster secret: a pre-shared key of 32 bytes. Only peers with the same key can
	 * connect. It is NULL if the cluster has no secret. */
	const uint8_t *psk;
	const struct multiaddr *listen;
	size_t n_listen;
	/* The addresses to announce to peers. If there are none, the listen addresses are
	 * announced. */
	const struct multiaddr *announce;
	size_t n_announce;
	/* Addresses and networks that are never announced. */
	const struct multiaddr *no_announce;
	size_t n_no_announce;
	const char *agent; /* The agent version sent to peers, for example "pinfs/1.0". */
	/* Timeout for connecting to one address, including the handshake. */
	uint64_t dial_timeout_ms;
	/* When more than @high_water connections are open, the host closes connections until
	 * @low_water remain. It starts with the connections that have the fewest streams. A
	 * @high_water of 0 disables this. */
	uint32_t low_water, high_water;
	/* Connections younger than this are spared when the host closes connections to get from
	 * @high_water down to @low_water. */
	uint64_t grace_ms;
};

/* Callbacks that notify a module when peers connect and disconnect. The module owns the struct,
 * which must stay valid until host_unwatch. The callbacks may call any function of this header. */
struct host_watch {
	/* Called when @peer has become connected and has reported its protocols. */
	void (*up)(struct host_watch *watch, const struct peerid *peer);
	/* Called when @peer has reported a different list of protocols. May be NULL. */
	void (*changed)(struct host_watch *watch, const struct peerid *peer);
	/* Called when the last connection to a peer that was up has ended. */
	void (*down)(struct host_watch *watch, const struct peerid *peer);
	struct list item; /* Private: links the watch into the host's list. */
};

/* Creates a host and starts listening on the addresses opt->listen. Skips addresses of unsupported
 * transports (udp, quic), and logs each address on which it cannot listen. @opt is copied, but the
 * data that it points to must outlive the host.
 *
 * Returns 0, -ENOMEM, or the socket's error if every attempt to listen has failed. After an error,
 * the caller must still run the loop, so that libuv can finish closing the handles that host_new
 * has created. */
int host_new(const struct host_options *opt, struct host **ret, struct err *e);

/* Closes all connections and listeners. Watches and streams learn of this through their callbacks,
 * and each pending host_connect ends with -ECANCELED. The loop then frees the host and calls
 * @closed. Call it only once. */
void host_close(struct host *host, void (*closed)(void *arg), void *arg);

/* Registers the handler of a protocol, replacing any with the same name. Call it before the first
 * connection. @protocol is copied, but protocol->name and protocol->arg must outlive the host.
 * Returns 0, or -ENOSPC if there are too many protocols. */
int host_serve(struct host *host, const struct stream_protocol *protocol);

/* Removes the handler of the protocol @name, so that its `arg` may be freed. New streams for the
 * protocol are reset. */
void host_unserve(struct host *host, const char *name);

/* Registers @watch for future events. Peers that are already up are not reported. */
void host_watch(struct host *host, struct host_watch *watch);

/* Unregisters @watch, which then gets no more callbacks. */
void host_unwatch(struct host *host, struct host_watch *watch);

/* Returns the ID of the local peer. */
const struct peerid *host_self(const struct host *host);

/* Returns the addresses that the host announces, without /p2p/<peer ID>, and sets *ret_n to their
 * number. They are valid until the caller returns to the event loop. */
const struct multiaddr *host_addresses(const struct host *host, size_t *ret_n);

/* ---- the address book ---- */

/* Adds an address of @peer to the address book. It does not check whether the host can dial this
 * kind of address. @address may end in /p2p/<peer ID>. Returns 0, -EINVAL if @address names another
 * peer, -ENOSPC if a limit of the address book is reached, or -ENOMEM. */
int host_learn(struct host *host, const struct peerid *peer, const struct multiaddr *address,
	       enum addrbook_source source);

/* Calls @fn with each peer of the address book and its addresses, until @fn returns false.
 * Unverified addresses (ADDRBOOK_DISCOVERED) are left out. @fn must not call the host. */
void host_each_known(struct host *host,
		     bool (*fn)(void *arg, const struct peerid *peer,
				const struct multiaddr *addresses, size_t n),
		     void *arg);

/* Copies at most @cap known addresses of @peer to @ret, and returns their number. */
size_t host_addresses_of(struct host *host, const struct peerid *peer, struct multiaddr *ret,
			 size_t cap);

/* ---- connecting ---- */

/*
 * Receives the result of host_connect. @status is 0 if the peer is connected and has reported its
 * protocols. Otherwise @why has the reason, and @status is -ENOMEM or one of these:
 *   -EHOSTUNREACH  no address of the peer could be reached, perhaps for ERR_OTHER_SECRET
 *   -ECANCELED     host_close was called
 *   -EPROTO        identify has failed, but the peer is connected and streams can be opened
 *   -ECONNRESET    the peer disconnected before identify was complete
 */
typedef void (*host_connect_done)(void *arg, const struct peerid *peer, int status,
				  const struct err *why);

/* Dials @peer at its known addresses, unless it is connected. Returns 0, and the loop later calls
 * @done once; @done may be NULL. If host_connect itself fails, @done is never called. The errors
 * are -EINVAL if @peer is the local peer, -ECANCELED if the host is closing, or -ENOMEM. */
int host_connect(struct host *host, const struct peerid *peer, host_connect_done done, void *arg);

/* Dials the connected @peer once for a further connection. The present ones stay open. Does nothing
 * if @peer is being dialled, or has HOST_PER_PEER_MAX connections. */
void host_add_connection(struct host *host, const struct peerid *peer);

/* Keeps @peer connected: dials it at once, and redials after each failure or disconnect, with a
 * jittered backoff that doubles from 5 s to a limit between 10 s and 5 minutes (host_peer.c). The
 * peer's connections are not closed when the host has too many (host_options.high_water), and its
 * addresses do not expire.
 *
 * If HOST_KEPT_MAX peers are already kept, the host makes room for @peer: among the kept peers that
 * are not connected, it stops keeping the one that it has known for the shortest time. In a flood
 * of new peers, the new ones therefore displace each other, and the old ones remain kept. */
void host_keep(struct host *host, const struct peerid *peer);

/* Works like host_keep, for a peer that is likely to dial the local peer at the same time. That
 * happens when two cluster members have just learned of each other. To avoid two connections, the
 * peer with the greater ID waits HOST_YIELD_MS before it dials. If @peer is already kept and the
 * host is waiting to redial it, the host cuts that wait short and resets the backoff. */
void host_keep_mutual(struct host *host, const struct peerid *peer);

enum host_change {
	HOST_UNCHANGED,
	HOST_CHANGED, /* The machine has other addresses, or has slept. */
	HOST_MOVED,   /* In addition, a connection has lost its local address. */
};

/* Finds out what has happened to the machine since the last call. After a change, the host closes
 * the connections whose local address is gone, checks the others, resets the backoffs, and
 * announces its addresses. The owners of closed streams get callbacks during the call. */
enum host_change host_check_network(struct host *host);

/* Returns true if a connection to @peer is open, even if the peer has not reported its protocols
 * yet. */
bool host_is_connected(const struct host *host, const struct peerid *peer);

/* Returns the Unix time at which an address of the kept @peer last answered a dial with another
 * cluster secret. Returns 0 if none has, or if @peer has been connected since. The answer is not
 * authenticated: any machine at that address can give it. */
int64_t host_other_secret_ns(const struct host *host, const struct peerid *peer);

/* Returns true if the host has as many direct connections as its limits allow. It then redials no
 * peers: another connection would only displace one in use, here or at the remote peer. */
bool host_is_at_limit(const struct host *host);

/* Returns true if a direct connection to @peer is open. */
bool host_is_direct(const struct host *host, const struct peerid *peer);

/* Returns true if @peer is connected only through a relay, and stores the relay's ID in @ret. */
bool host_relay_of(const struct host *host, const struct peerid *peer, struct peerid *ret);

/* Returns true if @peer is connected and has reported that it supports @protocol. */
bool host_speaks(const struct host *host, const struct peerid *peer, const char *protocol);

/* Calls @fn for each peer that is connected and has reported its protocols, until @fn returns
 * false. @fn must not connect or disconnect peers. */
void host_each(struct host *host, bool (*fn)(void *arg, const struct peerid *peer), void *arg);

/* Returns the software name and version that @peer has reported, such as "pinfs/1.0", or "" if
 * there is no report. The text is untrusted, and is valid until the caller returns to the event
 * loop. */
const char *host_agent(const struct host *host, const struct peerid *peer);

/* Copies to @ret the local peer's public IP address as @peer sees it, such as the address of a NAT
 * router. @peer reports that address through identify. The host uses the report only if it arrives
 * on a direct connection that the local peer has dialled. Returns the length of the address in
 * bytes, or 0 if it is unknown. */
size_t host_seen_from(const struct host *host, const struct peerid *peer, uint8_t ret[16]);

/* Stores the remote address of the oldest direct connection to @peer in @ret. Returns false if
 * there is none. */
bool host_remote_address(const struct host *host, const struct peerid *peer, struct multiaddr *ret);

/* Returns true if the host has ever accepted a peer's connection from a public IP address. That
 * shows that the host can be reached from the internet. */
bool host_is_reached(const struct host *host);

/* Returns true if the local peer has dialled the oldest direct connection to @peer. Returns false
 * if @peer has dialled it, or if there is none. */
bool host_has_dialled(const struct host *host, const struct peerid *peer);

/* Returns true if @peer is connected directly and its IP address belongs to this machine. */
bool host_is_here(const struct host *host, const struct peerid *peer);

/* Returns the number of bytes received on the current connections to @peer. */
uint64_t host_bytes_from(const struct host *host, const struct peerid *peer);

/* Returns the last measured round-trip time to @peer, or 0 if it is unknown. */
uint64_t host_rtt_ms(const struct host *host, const struct peerid *peer);

/* Opens a stream to @peer, and negotiates its protocol: the stream uses the first of the @n
 * @protocols that @peer accepts (see stream_open). The peer need not have reported its protocols
 * yet. If the peer is known to support the first protocol, data is sent without waiting for the
 * negotiation. Returns 0, -ENOTCONN if the peer is not connected, or another error of
 * stream_open. */
int host_open(struct host *host, const struct peerid *peer, const char *const *protocols, size_t n,
	      const struct stream_ops *ops, void *arg, struct stream **ret);

/* ---- circuits, for net/relay/relay.c ---- */

/* The host keeps dialling a peer that has only a circuit. New streams use the best connection: a
 * direct one, or else the circuit that the peer with the smaller ID has started. Once a better
 * connection has answered, a circuit stays open for this time, so that its calls can finish. */
#define HOST_RETIRE_MS 3000

/* The local end of a circuit. The caller owns the struct, which must stay valid until `ended` or
 * host_close_circuit. */
struct host_circuit {
	struct peerid peer; /* The ID that the other end must prove in the handshake. */
	struct peerid via;  /* The relay. */
	bool is_dialer;     /* True if the local peer has asked for the circuit. */
	/* Called whenever the other end has answered an identify request. The peer is then up. */
	void (*answered)(struct host_circuit *circuit);
	/* Called when the circuit has ended. conn.h lists the errors. */
	void (*ended)(struct host_circuit *circuit, const struct err *why);
	struct conn *conn; /* The host sets this while the circuit has a connection. */
};

/* Works like host_open with one protocol, but on the newest direct connection, which is the least
 * likely to be dead. It also checks that connection (conn_check). */
int host_open_direct(struct host *host, const struct peerid *peer, const char *const *protocol,
		     const struct stream_ops *ops, void *arg, struct stream **ret);

/* Takes over @stream, and runs a connection inside it. @early has the first @n_early bytes of that
 * connection. Returns 0, or -errno after ending @stream. No callback runs during the call. */
int host_add_circuit(struct host *host, struct host_circuit *circuit, struct stream *stream,
		     const uint8_t *early, size_t n_early);

/* Closes @circuit, which gets no more callbacks. Its streams end during the call. */
void host_close_circuit(struct host_circuit *circuit);

/* ---- sessions and statistics ---- */

/*
 * A "session" is a period in which this process is known to be the only copy of itself. It begins
 * on the oldest direct connection, and ends when that connection closes or fails a round trip.
 * After a snapshot of the machine is resumed, the other end has moved on, so the round trip fails.
 *
 * A session that begins without a usable connection proves nothing. It ends as soon as a connection
 * opens or answers. Sessions have increasing numbers from 1 on.
 */
#define HOST_ROUND_TRIP_MS 1000 /* A round trip that takes longer counts as failed. */

/* Receives the number of the present session. */
typedef void (*host_session_done)(void *arg, uint64_t session);

/* Calls @done once with the number of the present session, perhaps before it returns. If @proves is
 * true and the session has a connection, it first makes a round trip there. If an earlier call is
 * still waiting for its round trip, the session ends. */
void host_session(struct host *host, bool proves, host_session_done done, void *arg);

/* Statistics on direct connections since the host was created, for health reports. */
struct host_counts {
	/* @accepted counts incoming connections that passed the limits, even if their handshake
	 * then failed. @dialled counts outgoing attempts to connect, and @dial_failures those that
	 * failed. Each IP address and port that is tried is one attempt. */
	uint64_t accepted, dialled, dial_failures;
	/* Connections that the host rejected because of a limit, lack of memory, or shutdown, or
	 * because the other side had the local peer's ID. */
	uint64_t refused;
	/* Connections whose first bytes were those of a peer with another cluster secret. */
	uint64_t bad_first_token;
	uint64_t bad_handshake; /* Handshakes with a protocol error or an unexpected peer ID. */
	uint64_t bytes_in, bytes_out;
};

/* Copies the current statistics to @ret. */
void host_counts(const struct host *host, struct host_counts *ret);
