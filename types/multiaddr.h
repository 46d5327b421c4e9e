/*
 * Multiaddresses, such as /ip4/10.0.0.1/tcp/9096: converts between their text and binary forms as
 * go-multiaddr does, and extracts their components. Unknown protocols are rejected. Pure functions.
 * Source: multiformats/multiaddr; tests/vectors/multiaddr.json.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/peerid.h"
#include "util/buf.h"
#include "util/err.h"

#define MULTIADDR_BYTES_MAX 512

/* Multicodec codes of the protocols that pinfs interprets. */
#define MULTIADDR_IP4 4
#define MULTIADDR_TCP 6
#define MULTIADDR_IP6 41
#define MULTIADDR_IPCIDR 43
#define MULTIADDR_DNS 53
#define MULTIADDR_DNS4 54
#define MULTIADDR_DNS6 55
#define MULTIADDR_DNSADDR 56
#define MULTIADDR_UNIX 400
#define MULTIADDR_P2P 421

/* A multiaddress in binary form. It owns no heap memory. */
struct multiaddr {
	uint16_t len;
	uint8_t bytes[MULTIADDR_BYTES_MAX];
};

/* Parses the text form of an address. Returns 0 or -EINVAL. */
int multiaddr_parse(const char *text, size_t n, struct multiaddr *ret, struct err *e);

/* Validates and copies the binary form of an address. Returns 0 or -EBADMSG. */
int multiaddr_from_bytes(const uint8_t *data, size_t n, struct multiaddr *ret, struct err *e);

/* Returns whether two addresses have the same bytes. */
bool multiaddr_equal(const struct multiaddr *a, const struct multiaddr *b);

/* Returns the code of the first protocol in @address, such as MULTIADDR_IP4, or 0 if @address is
 * empty. */
uint32_t multiaddr_first(const struct multiaddr *address);

/* Appends the canonical text of the address. Returns 0, or -errno with @out unchanged. */
int multiaddr_format(const struct multiaddr *address, struct buf *out);

/* If @address begins with an IP address, copies that IP address to @ret and returns its length, 4
 * or 16. Otherwise returns 0. */
size_t multiaddr_ip(const struct multiaddr *address, uint8_t ret[16]);

/* Extracts the peer ID of the last /p2p component. Returns 0, or -ENOENT if there is none. */
int multiaddr_peerid(const struct multiaddr *address, struct peerid *ret);

/* Appends the component /p2p/@id to @address. Returns 0, or -EFBIG if the address would be too
 * long. */
int multiaddr_add_peerid(struct multiaddr *address, const struct peerid *id);

/* Removes a trailing /p2p component, if any. */
void multiaddr_cut_peerid(struct multiaddr *address);

/* Builds a TCP address from an IP address of @n bytes (4 or 16) and a port in host byte order. */
void multiaddr_from_tcp(const uint8_t *ip, size_t n, uint16_t port, struct multiaddr *ret);

/* Extracts NAME from the address /dnsaddr/NAME or /dnsaddr/NAME/p2p/ID. Returns 0, or -EINVAL if
 * @address has another form, or if NAME with its terminating zero does not fit into @cap bytes. */
int multiaddr_dnsaddr(const struct multiaddr *address, char *ret_name, size_t cap);

/* Returns whether @address consists of a host, a TCP port, and optionally /p2p. pinfs can dial only
 * such addresses. */
bool multiaddr_is_plain_tcp(const struct multiaddr *address);

/* Returns whether the IP address of @address is in the subnet @filter, such as
 * /ip4/10.0.0.0/ipcidr/8. */
bool multiaddr_in_network(const struct multiaddr *address, const struct multiaddr *filter);

/*
 * Extracts the host ("127.0.0.1", "::1" or a DNS name) and the port for a TCP client. The first
 * component of @address must be ip4, ip6, dns, dns4 or dns6, and the second must be tcp. The host
 * and its terminating zero must fit into @cap bytes. Returns 0, -ENOMEM, or -EINVAL if a condition
 * is not met.
 */
int multiaddr_tcp(const struct multiaddr *address, char *ret_host, size_t cap, uint16_t *ret_port,
		  struct err *e);
