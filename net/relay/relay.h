/*
 * Connects two peers through a third one. The "source" asks the "relay" with the protocol hop, and
 * the relay asks the "target" with the protocol stop. The relay then splices both streams into a
 * "circuit", over which source and target run the usual handshake. This module plays all three
 * roles. The host treats a circuit as a connection until it has a direct one (host_relay_of).
 *
 * Each of the three peers must admit the other two, and both ends must be connected directly to the
 * relay. The relay never dials, and grants no reservations.
 *
 * Threads: only the event loop's thread.
 * Ownership: the caller frees the module before the host is freed.
 *
 * Source: libp2p specs, circuit relay v2; "Circuits" in docs/dev/network.md.
 */
#pragma once

#include <stdbool.h>

#include "net/host/host.h"
#include "types/peerid.h"
#include "util/err.h"

#define RELAY_HOP_PROTOCOL "/libp2p/circuit/relay/0.2.0/hop"
#define RELAY_STOP_PROTOCOL "/libp2p/circuit/relay/0.2.0/stop"
/* Maximum number of circuits, in any role and stage, on the connections to one peer. */
#define RELAY_PER_PEER_MAX 32
#define RELAY_CIRCUITS_MAX 512 /* Maximum number of circuits, in any role and stage. */
/* Timeout for a request to arrive, and for the target's answer. The source waits twice as long. */
#define RELAY_MESSAGE_MS 5000

struct relay;

/* Returns true if @peer may take part in circuits. If the local peer is one end of the circuit and
 * @peer is the other, @via is the relay, which is admitted. Otherwise @via is NULL. The function is
 * never asked about the local peer, and must not change the host or the relay. */
typedef bool (*relay_admits_fn)(void *arg, const struct peerid *peer, const struct peerid *via);

/* Serves hop and stop on @host. Call it before the first connection. Returns 0, -ENOMEM, or -ENOSPC
 * if the host has too many protocols. */
int relay_new(struct host *host, relay_admits_fn admits, void *arg, struct relay **ret);

/* Stops serving, closes all circuits, and frees @relay, which may be NULL. Pending calls of
 * relay_connect get no callback. The streams inside the circuits end during the call. */
void relay_free(struct relay *relay);

/*
 * Connects to @target through the peer @via. Returns 0, and later calls @done once with @target,
 * unless @done is NULL. Or it returns -ENOMEM or one of these, without a callback:
 *   -EINVAL    two of the three peers are the same
 *   -EACCES    @target or @via is not admitted
 *   -ENOTCONN  @via is not connected directly
 *   -EALREADY  a circuit with @target exists or is being set up, by either side
 *   -EMFILE    there are too many circuits or streams
 *
 * The status of @done is 0 if @target is up. Otherwise `why` has the reason, and the status is an
 * error of a stream or a connection, such as -ETIMEDOUT, or one of these:
 *   -EACCES           one of the three peers does not admit another, or @target accepts no circuits
 *   -EHOSTUNREACH     the relay has no direct connection to @target
 *   -ECONNREFUSED     the target does not answer the relay
 *   -EMFILE           the relay or the target has too many circuits
 *   -EPROTONOSUPPORT  @via is no relay
 * @done may call relay_connect, but not relay_free.
 */
int relay_connect(struct relay *relay, const struct peerid *target, const struct peerid *via,
		  host_connect_done done, void *arg);

/* Closes each circuit of which a peer is no longer admitted. Call it when the answers of `admits`
 * may have changed. Callbacks of streams and of relay_connect can run during the call. */
void relay_recheck(struct relay *relay);
