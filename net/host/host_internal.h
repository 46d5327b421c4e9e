/*
 * The private state of the host, for its files and their tests. host.c has the public functions,
 * host_peer.c tracks peers and pending host_connect calls, and host_link.c tracks connections.
 * host_dial.c dials, and host_listen.c accepts connections and collects the local addresses.
 * host_identify.c and host_ping.c serve the host's own protocols, and host_session.c sends pings.
 * host_circuit.c adds connections through a relay, and closes them when there is a better one.
 * host_roam.c reacts when the machine changes its network.
 *
 * "Identify" is the libp2p protocol by which a peer reports its protocols and addresses: on
 * request, or unasked after a change ("identify push"). A "watch" is a set of callbacks with which
 * a module learns that peers connect and disconnect (struct host_watch). A "dial" is an attempt to
 * connect to one peer, which can try several addresses at once.
 *
 * Callbacks of other modules may call any function of host.h, and can thereby free objects of the
 * host. Such callbacks run at these points:
 * - The callbacks of a watch run while a connection handles an event.
 * - The callbacks of a stream run while its connection handles an event, and during conn_close.
 *   They belong to the stream's owner: the module that has opened or accepted the stream.
 * - The callbacks that were passed to host_connect run only in the function waiters_run (below),
 *   which the host's timer calls.
 *
 * So when the host's code calls conn_close, waiters_run or a watch's callback, objects that it
 * is using can be freed. Only these objects are sure to survive such a call:
 * - every connection, because even a closed one is not freed until the code returns to the loop;
 * - every struct peer that has a connection, or whose `held` flag is set.
 *
 * host.h describes threads and ownership. Times are in ms of the loop's clock (host_now).
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "net/connection/conn.h"
#include "net/host/addrbook.h"
#include "net/host/flood.h"
#include "net/host/host.h"
#include "net/host/identify.h"
#include "net/host/targets.h"
#include "util/buf.h"

#define HOST_PROTOCOLS_MAX 16 /* Maximum number of protocols registered with host_serve. */
/* Maximum number of listening sockets. Further listen addresses are ignored. */
#define HOST_LISTENERS_MAX 16
#define HOST_ANNOUNCED_MAX 64       /* Maximum number of addresses that the host announces. */
#define HOST_SPOKEN_BYTES_MAX 65536 /* Maximum bytes of protocol names stored for a peer. */
/* The size of the buffer for the name and version of a peer's software. Longer texts are
 * truncated. */
#define HOST_AGENT_BYTES_MAX 128
/* If a connection attempt takes longer than this, the peer's next address is tried in parallel. */
#define HOST_STAGGER_MS 250
#define HOST_LOOKUPS_MAX 2 /* Maximum number of concurrent DNS lookups in libuv's thread pool. */
#define HOST_PUSHES_MAX 2  /* Maximum number of concurrent identify push streams from a peer. */
/* The interval for checking the local addresses and the connection limits. */
#define HOST_CHECK_MS 60000
#define HOST_IDENTIFY_RETRY_MS 60000 /* The delay before a failed identify request is retried. */

/* An attempt to connect to one peer, at any of its addresses. */
struct dial;

/* The DNS lookup of one address for a dial. */
struct lookup;

/* The host's record of one connection, from the dial or accept until the connection has ended. */
struct link {
	struct list item; /* The entry in host.links. */
	struct host *host;
	struct conn *conn;
	/* The remote peer, or NULL until the connection is open. It stays NULL if the host rejects
	 * the connection after the handshake, for example because the peer has too many
	 * connections. */
	struct peer *peer;
	struct list of_peer; /* The entry in peer.links. */
	/* The origin of an incoming connection: its IPv4 address, or the prefix of its IPv6
	 * address. The host limits the connections from each origin (flood.h). */
	struct flood_key from;
	/* The dial that has started the connection. It is NULL for an incoming connection, and
	 * becomes NULL when the host has accepted the handshake. */
	struct dial *dial;
	/* A round trip has failed on some connection, and this one has not answered since. */
	bool is_suspect;
	struct stream *ping; /* The ping that this host has sent, until it is answered; or NULL. */
	/* The owner of a relayed connection. It is NULL for a direct one, and after
	 * host_close_circuit. */
	struct host_circuit *circuit;
	uint64_t retire_at; /* When a circuit gives way to a better connection, or 0. */
};

/* The kinds of connections to a peer, from the worst to the best. */
enum link_rank {
	RANK_FROM_GREATER, /* A circuit that the peer with the greater ID has started. */
	RANK_FROM_SMALLER,
	RANK_DIRECT,
};

enum session_state {
	SESSION_ENDED, /* The next call of host_session begins a new session. */
	SESSION_CONNECTED,
	SESSION_UNCONNECTED,
};

/* The present session (host.h). */
struct session {
	enum session_state state;
	uint64_t number;
	struct link *link; /* The connection of a session in the state SESSION_CONNECTED. */
	/* The caller that waits for the round trip on @link, if @done is not NULL. */
	host_session_done done;
	void *arg;
};

/* A remote peer that is connected, is being dialled, or is to be redialled later (host_keep). */
struct peer {
	struct list item; /* The entry in host.peers. */
	struct peerid id;
	struct list links; /* The connections to the peer, oldest first. */
	size_t n_links;
	/* True if the peer is connected and has reported its protocols. The watches get their `up`
	 * callback when this flag becomes true, and their `down` callback when it becomes false. */
	bool up;
	/* The names of the peer's protocols, each ending in a zero byte. */
	struct buf protocols;
	char agent[HOST_AGENT_BYTES_MAX];
	/* The public IP address of this host, as the remote peer has reported it through
	 * identify. */
	uint8_t seen_ip[16];
	size_t seen_len; /* The number of bytes in @seen_ip, or 0 if it is unknown. */
	unsigned asks;   /* The number of unanswered identify requests to the peer. */
	/* The time at which to retry a failed identify request. There is no retry if the peer has
	 * disconnected, has reported its protocols meanwhile, or has yet to answer another
	 * request. */
	uint64_t ask_at;

	bool kept; /* True if the peer is redialled whenever it is not connected (host_keep). */
	/* While a kept or relayed peer has no direct connection, @next_dial is the time of the next
	 * dial, and @backoff is the longest delay in ms after the next failure. */
	uint64_t next_dial, backoff;
	bool was_reached; /* A dial of the peer has succeeded at some time. */
	bool was_refused; /* In the last dial, a handshake with another machine has failed. */
	int64_t other_secret_ns; /* The result of host_other_secret_ns. */
	struct dial *dial;       /* The dial in progress, or NULL. */
	struct list waiters;     /* The host_connect calls that wait for this peer. */
	bool held;               /* Prevents the peer from being freed while watches are called. */
};

struct listener {
	uv_tcp_t tcp;
	struct host *host;
	/* The listen address, with the port that was actually bound. */
	struct sockaddr_storage at;
	bool again; /* True if accepting a connection has failed and must be retried. */
};

/* The state of the machine at the last host_check_network. */
struct host_place {
	bool is_known;
	uv_interface_address_t *faces;
	int n_faces;
	int64_t slept_ms; /* The machine has been suspended for so long since its boot. */
};

struct host {
	struct host_options opt;
	struct conn_context ctx;
	struct addrbook *book;
	/* The protocols that were registered with host_serve. */
	struct stream_protocol offers[HOST_PROTOCOLS_MAX];
	size_t n_offers;
	struct listener *listeners[HOST_LISTENERS_MAX];
	size_t n_listeners;
	/* The local addresses that are announced to peers. */
	struct multiaddr addresses[HOST_ANNOUNCED_MAX];
	size_t n_addresses;
	struct list links, peers;
	/* @n_links counts the connections in @links, and @n_upgrading the incoming connections that
	 * have not completed their handshake. Neither counts circuits. */
	size_t n_links, n_upgrading;
	/* @watches lists the registered watches. While they are being notified, @next_watch points
	 * to the next one to call, so that a callback can safely remove any watch. */
	struct list watches, *next_watch;
	struct list told; /* The finished host_connect calls whose callback has yet to run. */
	/* The dials, DNS lookups, incoming identify messages and ping streams in progress. */
	struct list dials, lookups, queries, pings;
	/* @n_dials counts all dials, including those that are queued because HOST_DIALS_MAX others
	 * are running. @n_lookups counts only the DNS lookups that have started. */
	size_t n_dials, n_lookups;
	struct flood flood;
	struct session session;
	struct host_place place;
	struct rate resets; /* Limits how often a change of @place resets the backoffs. */
	uv_timer_t timer;
	/* @wake_at is the time at which the timer fires, or UINT64_MAX if the timer is not set.
	 * @look_at is the time of the next periodic check (HOST_CHECK_MS). */
	uint64_t wake_at, look_at;
	bool reached; /* True once a peer has connected from a public IP address. */
	struct host_counts counts;
	/* The initial and the maximum delay before a peer is redialled. */
	uint64_t backoff_first_ms, backoff_most_ms;

	bool closing, timer_closing;
	/* The number of connections that have not ended. The host is not freed until it is 0. It
	 * can exceed @n_links: an incoming connection beyond a limit gets no struct link, but is
	 * counted here until it has closed. */
	size_t n_conns;
	size_t n_handles; /* The number of listening sockets that are open or still closing. */
	void (*closed)(void *arg);
	void *closed_arg;
};

/* ---- host.c ---- */

/* Returns the loop's current time in ms (uv_now). */
uint64_t host_now(const struct host *host);

/* Makes the host's timer fire no later than at the time @ms. */
void host_wake(struct host *host, uint64_t ms);

/* Cuts the wait for the next dial of @peer short, because it has a new address or shows signs of
 * life. */
void host_end_backoff(struct host *host, struct peer *peer);

/* Completes host_close if all connections, listeners, dials and host_connect callbacks have ended:
 * the loop then frees the host. Does nothing otherwise, or before host_close. */
void host_check_closed(struct host *host);

/* ---- host_peer.c ---- */

/* Returns the peer with this ID, or NULL if the host has no record of it. */
struct peer *peer_find(const struct host *host, const struct peerid *id);

/* Finds or creates the record of the peer @id. Returns 0 or -ENOMEM. */
int peer_make(struct host *host, const struct peerid *id, struct peer **ret);

/* Frees @peer, unless one of these still needs it:
 * - a connection, a dial or a pending host_connect call;
 * - the flag peer.kept or peer.held. */
void peer_free_if_unused(struct host *host, struct peer *peer);

/* Returns the open connection that new streams use: the oldest direct one, or else the newest
 * circuit of the best rank. Returns NULL if there is none or @peer is NULL. */
struct link *peer_link(const struct peer *peer);

/* Returns the peer's oldest open direct connection, or NULL if there is none or @peer is NULL. */
struct link *peer_direct_link(const struct peer *peer);

/* Returns true if @peer is kept or relayed, has no direct connection, and is not being dialled. */
bool peer_needs_dial(const struct peer *peer);

/* Returns true if the peer's last identify message listed @protocol. */
bool peer_speaks(const struct peer *peer, const char *protocol);

/* Handles an identify message from @peer. If it is the first since the peer connected, calls the
 * watches' `up` callback. Otherwise calls their `changed` callback if @changed is true, which means
 * that the peer's protocols differ from before. Pending host_connect calls then succeed, unless a
 * watch has disconnected the peer. */
void peer_identified(struct host *host, struct peer *peer, bool changed);

/* Handles the end of a connection to @peer. If it was the last one,
 * calls the watches' `down` callback if peer.up was true, and may free @peer. */
void peer_lost(struct host *host, struct peer *peer);

/* Schedules the next dial of @peer if it needs one (peer_needs_dial), and doubles the delay for
 * the dial after that. */
void peer_schedule_dial(struct host *host, struct peer *peer);

/* Takes the next step for the pending host_connect calls for @peer:
 * - If @peer is not connected, starts a dial, unless one is in progress.
 * - If @peer is connected but has not reported its protocols, sends an identify request, unless one
 *   is in progress.
 * - Otherwise, completes the calls with success. */
void peer_serve_waiters(struct host *host, struct peer *peer);

/* Adds the callback of a host_connect call to the peer's waiters. Returns 0 or -ENOMEM. */
int peer_wait(struct host *host, struct peer *peer, host_connect_done done, void *arg);

/* Completes all pending host_connect calls for @peer. @status is their result: 0 or -errno. @why
 * describes the error, and may be NULL. The host's timer runs their callbacks later. */
void peer_finish_waiters(struct host *host, struct peer *peer, int status, const struct err *why);

/* Redials each peer that needs it (peer_needs_dial), if the time for its next dial has come. */
void peers_tick(struct host *host, uint64_t now);

/* Calls the callbacks of the completed host_connect calls. */
void waiters_run(struct host *host);

/* ---- host_link.c ---- */

/* Initialises the host's list of connections. Also fills host.ctx with what all connections share:
 * the loop, the keys, and the callbacks for their events. */
void links_init(struct host *host);

/* Adds a connection that was just dialled or accepted to the host. Returns 0 or -ENOMEM. */
int link_make(struct host *host, struct conn *conn, struct link **ret);

/* If more than host_options.high_water connections are open, closes those with the fewest streams.
 * Stops when host_options.low_water remain. Spares recently opened connections, and those of peers
 * that must stay connected (host_keep). The owners of the closed streams get callbacks during the
 * call. */
void links_trim(struct host *host);

/* ---- host_circuit.c ---- */

/* Returns the rank of @link, which must have a peer. */
enum link_rank link_rank(const struct link *link);

/* Notes that @link has opened: asks whether the peer's better connections are still alive. */
void circuits_note_open(struct link *link);

/* Notes that @link has answered an identify request: schedules the end of worse connections. */
void circuits_note_answer(struct link *link);

/* Closes the circuits whose end is due, unless the better connection has ended meanwhile. */
void circuits_tick(struct host *host, uint64_t now);

/* ---- host_dial.c ---- */

/* Starts a dial of @peer, or queues it if there are already HOST_DIALS_MAX dials. If memory is
 * short, the peer's host_connect calls fail. */
void dial_start(struct host *host, struct peer *peer);

/* Records that the connection attempt @link has failed. The dial continues with its other
 * addresses, or fails if none is left. */
void dial_lost(struct dial *dial, const struct link *link, const struct err *why);

/* Ends the dial because one of its connections has opened, and closes its other attempts. */
void dial_won(struct dial *dial);

/* Aborts the dial. The peer's host_connect calls fail with -ECANCELED and the message @why. */
void dial_cancel(struct dial *dial, const char *why);

/* Continues the dial with the addresses @targets from a DNS lookup. If the lookup has failed,
 * @targets is NULL and @why has the reason. */
void dial_found(struct dial *dial, const struct targets *targets, const struct err *why);

/* Starts queued dials, and lets running dials try their next address when it is due. */
void dial_tick(struct host *host, uint64_t now);

/* ---- host_listen.c ---- */

/* Listens on the configured addresses. Returns 0, or -errno if every attempt has failed. */
int listen_start(struct host *host, struct err *e);

/* Starts closing all listening sockets. */
void listen_close(struct host *host);

/* Retries accepting a connection on each listener where that has failed. */
void listen_tick(struct host *host, uint64_t now);

/* Converts an IPv4 or IPv6 socket address to a TCP multiaddr. */
void announce_address_of(const struct sockaddr *address, struct multiaddr *ret);

/* Recomputes the addresses that the host announces. Returns true if they have changed. */
bool announce_update(struct host *host);

/* ---- host_roam.c ---- */

/* Returns true if two socket addresses have the same IP address. */
bool roam_is_same_ip(const struct sockaddr *a, const struct sockaddr *b);

/* ---- host_identify.c ---- */

/* Registers the handlers of identify and identify push. Returns 0, or -ENOSPC if that would exceed
 * HOST_PROTOCOLS_MAX. */
int identify_serve(struct host *host);

/* Sends an identify request on the open connection @link. */
void identify_request(struct link *link);

/* Sends the local addresses and protocols to all peers that support identify push. */
void identify_push_all(struct host *host);

/* Retries the failed identify requests whose delay has expired. */
void identify_tick(struct host *host, uint64_t now);

/* ---- host_session.c ---- */

/* Notes that @link has proved to work: it has just opened, or has answered a ping. */
void session_note_answer(struct link *link);

/* Notes that @link has ended, after its streams. */
void session_note_end(struct link *link);

/* ---- host_ping.c ---- */

/* Registers the handler of the ping protocol, which echoes all data. Returns 0, or -ENOSPC if that
 * would exceed HOST_PROTOCOLS_MAX. */
int ping_serve(struct host *host);

#define PING_PROTOCOL "/ipfs/ping/1.0.0"
#define PING_BYTES 32       /* The size of one ping message. */
#define PING_TOTAL_MS 30000 /* An incoming ping stream is reset after this time. */
#define PING_ACCEPTED_MAX 2 /* Maximum number of concurrent ping streams from one peer. */
