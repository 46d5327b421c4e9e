/*
 * Limits the number and the rate of incoming connections from each IP address. IPv6 addresses are
 * grouped by their /56 prefix, which is what one customer of a provider gets. Loopback is not
 * limited. Times are in ms of any monotonic clock.
 *
 * The module does no I/O. One thread at a time may use a struct flood, which owns no memory.
 *
 * Source: go-libp2p 0.48 resource manager; "Resource limits" in docs/dev/network.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include "util/rate.h"

#define FLOOD_AT_ONCE_MAX 8 /* Maximum number of concurrent connections from one address. */
#define FLOOD_BURST 16      /* An address may open this many connections in a burst. */
/* After a burst, an address may open one connection per this interval. */
#define FLOOD_RATE_MS 5000
/* Maximum number of tracked addresses. When the table is full, a new address evicts the least
 * active one: the address that is furthest from reaching its rate limit. */
#define FLOOD_KNOWN_MAX 256

/* The IPv4 address or IPv6 prefix under which a connection is counted. */
struct flood_key {
	/* The number of bytes in @ip. It is 0 for a loopback address, which is not limited. */
	uint8_t n;
	uint8_t ip[16];
};

/* The rate limiters of recently seen addresses. A zeroed struct is ready for use. */
struct flood {
	struct {
		struct flood_key key;
		struct rate rate;
	} known[FLOOD_KNOWN_MAX];
};

/* Computes the key under which connections from the remote @address are counted. */
void flood_key(const struct sockaddr *address, struct flood_key *ret);

/* Returns true if both keys stand for the same address or prefix. */
bool flood_key_equal(const struct flood_key *a, const struct flood_key *b);

/* Decides whether to accept a new connection from the address @key, which already has @n
 * connections. Returns false if the connection exceeds FLOOD_AT_ONCE_MAX or the rate limit, and
 * must be rejected. Otherwise charges the connection to the address's rate limit, and returns
 * true. */
bool flood_admit(struct flood *flood, const struct flood_key *key, size_t n, uint64_t now_ms);

/* Undoes the effect of one successful flood_admit on the rate limit of the address @key. The libp2p
 * host (host.h) calls this function when the handshake shows that the connection comes from a peer
 * to which the host wants to stay connected (see host_keep). Such a peer can therefore reconnect
 * often without using up the limit. */
void flood_excuse(struct flood *flood, const struct flood_key *key);
