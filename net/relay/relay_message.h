/*
 * Reads and writes the messages of the protocols hop and stop (relay.h). Each direction of a stream
 * begins with one message in a frame (frame.h), and all further bytes belong to the circuit.
 *
 * Threads: any thread. A message owns nothing.
 * Source: libp2p specs, circuit relay v2; "Circuit relay" in docs/dev/formats.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "net/connection/frame.h"
#include "types/peerid.h"
#include "util/buf.h"

#define RELAY_MESSAGE_MAX 4096 /* Maximum bytes of a message, as in go-libp2p. */

enum relay_protocol {
	RELAY_HOP,
	RELAY_STOP
};

/* The values are those of hop. Stop has no RELAY_RESERVE, and counts from RELAY_CONNECT. */
enum relay_type {
	RELAY_RESERVE,
	RELAY_CONNECT,
	RELAY_STATUS
};

enum relay_status {
	RELAY_OK = 100,
	RELAY_RESERVATION_REFUSED = 200,
	RELAY_RESOURCE_LIMIT_EXCEEDED = 201,
	RELAY_PERMISSION_DENIED = 202,
	RELAY_CONNECTION_FAILED = 203,
	RELAY_NO_RESERVATION = 204,
	RELAY_MALFORMED_MESSAGE = 400,
	RELAY_UNEXPECTED_MESSAGE = 401,
};

struct relay_message {
	enum relay_type type;
	struct peerid peer; /* RELAY_CONNECT names the other end of the circuit. */
	uint64_t status;    /* RELAY_STATUS has an enum relay_status, or an unknown value. */
	/* True if the relay will cut the circuit after some time or data. It is never written. */
	bool is_limited;
};

/* Appends the frame of @message to @out. Returns 0, -ENOMEM or -EFBIG. */
int relay_message_write(enum relay_protocol protocol, const struct relay_message *message,
			struct buf *out);

/* Feeds up to @n received bytes to @reader, whose limit is RELAY_MESSAGE_MAX. If they complete the
 * message, stores it in @ret, and returns how many of them belonged to it. Otherwise returns 0,
 * -EBADMSG, or an error of frame_feed. */
int relay_message_feed(enum relay_protocol protocol, struct frame_reader *reader,
		       const uint8_t *data, size_t n, struct relay_message *ret);
