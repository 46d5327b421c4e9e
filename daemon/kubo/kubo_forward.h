/*
 * Lets the owner's programs keep using Kubo's port while its API is a socket (kubo_socket.h). The
 * peer listens at that port, and passes the connections of its own user and of root to the socket,
 * byte for byte. Every other client gets the status 403, and none of its bytes reach Kubo.
 *
 * A thread of its own moves the bytes, so that a large transfer does not delay the peer. Call the
 * functions on the main thread.
 */
#pragma once

#include "daemon/kubo/kubo_socket.h"

struct kubo_forward;

/* Starts to listen. After a failure, such as a port that is taken, it logs the cause, and returns
 * NULL. */
struct kubo_forward *kubo_forward_start(const struct kubo_socket *socket);

/* Closes the port and all connections, and frees @forward, which may be NULL. */
void kubo_forward_stop(struct kubo_forward *forward);
