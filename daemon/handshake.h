/*
 * Makes a test connection for --join to the member that has issued the invitation. This proves that
 * the invitation works before any file is changed.
 *
 * handshake_run blocks while it runs its own event loop. A DNS lookup starts libuv's thread pool,
 * so the process may have additional threads afterwards. The result owns no memory.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "types/identity.h"
#include "types/invitation.h"
#include "util/err.h"

#define HANDSHAKE_TEXT_MAX 256

/* What the test connection has found out about the inviting member. */
struct handshake {
	char name[HANDSHAKE_TEXT_MAX]; /* The member's peername, or its ID if it has none. */
	char host[HANDSHAKE_TEXT_MAX]; /* The IP address at which the member has answered. */
	uint16_t port;
	uint16_t kubo_port; /* The TCP port of the member's Kubo, or 0 if no port is known. */
	bool reaches_kubo;  /* True if a TCP connection to the member's Kubo has succeeded. */
	bool offers_tunnel; /* True if the member passes connections on to its Kubo. */
	/* True if the member's Kubo is known to run without a swarm key, the key of a private IPFS
	 * network. The evidence is a QUIC address, which Kubo cannot use in a private
	 * network. */
	bool kubo_lacks_key;
};

/* Connects to the inviting member, asks for its name, and probes its Kubo. This can take several
 * seconds. Returns 0, -EHOSTUNREACH with the error of each address in @e, or another -errno. */
int handshake_run(const struct invitation *invitation, const struct identity *self,
		  struct handshake *ret, struct err *e);

/* Returns a static text that advises the user on the dial error @why. @is_invited tells whether the
 * peer's address came from an invitation. */
const char *handshake_advice(const struct err *why, bool is_invited);
