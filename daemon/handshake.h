/*
 * The first contact of --join with the member that has invited this peer. It proves that the
 * invitation works before any file is changed. It has an event loop of its own, and can start the
 * threads of libuv's pool.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "types/identity.h"
#include "types/invitation.h"
#include "util/err.h"

#define HANDSHAKE_TEXT_MAX 256

struct handshake {
	char name[HANDSHAKE_TEXT_MAX]; /* This is the member's peername, or else its ID. */
	char host[HANDSHAKE_TEXT_MAX]; /* The member has answered at this IP address and port. */
	uint16_t port;
	uint16_t kubo_port; /* It is 0 if the member has no Kubo that listens on TCP. */
	bool reaches_kubo;
	bool kubo_lacks_key; /* The addresses of its Kubo show that it is in no private network. */
};

/* Takes a few seconds at most. -EHOSTUNREACH: @e names each address that failed, and why. */
int handshake_run(const struct invitation *invitation, const struct identity *self,
		  struct handshake *ret, struct err *e);
/* Returns what to do about the failed dial @why. */
const char *handshake_advice(const struct err *why, bool is_invited);
