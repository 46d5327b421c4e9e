/*
 * Resolves a peer's multiaddrs to targets: the socket addresses that a dial tries.
 *
 * Threads: any thread, but targets_look_up blocks and belongs in libuv's thread pool.
 * Ownership: all results are stored in memory of the caller.
 *
 * Source: go-multiaddr-dns 0.4; "Dialling" in docs/dev/network.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include "types/multiaddr.h"
#include "types/peerid.h"
#include "util/err.h"

#define TARGETS_MAX 64
/* A multiaddr /dnsaddr/NAME resolves to a list of multiaddrs, which can again begin with /dnsaddr.
 * This is the maximum number of such levels that are followed. */
#define TARGETS_DEPTH_MAX 4
#define TARGETS_QUERIES_MAX 16 /* Maximum number of DNS queries to resolve one multiaddr. */
/* Maximum number of multiaddrs that are collected while one /dnsaddr multiaddr is resolved. The
 * count includes that first multiaddr and the results of all levels. Further ones are ignored. */
#define TARGETS_ADDRESSES_MAX 100

/* A list of distinct socket addresses. A zeroed struct is an empty list. */
struct targets {
	struct sockaddr_storage v[TARGETS_MAX];
	size_t n;
};

/* Adds an IPv4 or IPv6 socket address, unless the list already has it or is full. */
void targets_add(struct targets *targets, const struct sockaddr *address);

/* Converts @address to a socket address, and adds that to @targets. @address must consist of an IP
 * address, a TCP port and optionally a peer ID. Returns 0, or -EINVAL for any other multiaddr. */
int targets_add_ip(struct targets *targets, const struct multiaddr *address);

/* Returns true if @address contains a DNS name that targets_look_up can resolve. */
bool targets_is_name(const struct multiaddr *address);

/* Resolves the DNS name in @address, an address of @peer, and adds the results to @targets. A
 * /dnsaddr name can list several peers; only the addresses of @peer are used. The call can block
 * for seconds. Returns 0, -ENOENT if no address was added, or -ENOMEM. */
int targets_look_up(struct targets *targets, const struct multiaddr *address,
		    const struct peerid *peer, struct err *e);

/* A /dnsaddr/NAME address is resolved through the TXT records of _dnsaddr.NAME. Each record holds
 * "dnsaddr=" and a multiaddr. Source: multiformats/multiaddr, DNSADDR; RFC 1035 3.3.14. */

#define DNSADDR_TEXT_MAX 1024 /* TXT records with more bytes are skipped. */

/* Reads the multiaddrs in the TXT records of the DNS response @answer. Copies to @ret the
 * multiaddrs that end in the ID of @peer, at most @cap. Malformed records are skipped. Returns the
 * number of addresses, or -EBADMSG if @answer is not a DNS message. */
int dnsaddr_read(const uint8_t *answer, size_t n, const struct peerid *peer, struct multiaddr *ret,
		 size_t cap);
