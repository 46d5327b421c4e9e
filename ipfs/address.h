/*
 * Converts the multiaddress of Kubo's RPC (ipfs_connector.ipfshttp.node_multiaddress) to the form
 * that an HTTP client needs. The function is pure, so any thread may call it.
 */
#pragma once

#include "types/multiaddr.h"
#include "util/err.h"

#define ADDRESS_HOST_MAX 256   /* size of a buffer for a host name or an IP address */
#define ADDRESS_SOCKET_MAX 108 /* size of sockaddr_un.sun_path, including the terminating zero */

/* Where an HTTP client reaches Kubo. */
struct kubo_address {
	char base[ADDRESS_HOST_MAX + 32]; /* the base URL: "http://host:port/api/v0/" */
	char socket[ADDRESS_SOCKET_MAX];  /* the path of a Unix socket, or "" for TCP */
	/* The host and port to connect to, as "::host:port" (CURLOPT_CONNECT_TO), or "" to connect
	 * to the host in @base. The field is used only for a multiaddress with /tls/sni/NAME, which
	 * gives the server name for TLS. @base then contains NAME in place of the real host. */
	char connect_to[ADDRESS_HOST_MAX + 32];
};

/*
 * Converts @address, which must have one of two forms:
 *  - /unix/PATH.
 *  - A host (ip4, ip6, dns, dns4 or dns6) and a TCP port, such as /ip4/127.0.0.1/tcp/5001. One of
 *    /http, /https, /tls/http and /tls/sni/NAME/http may follow.
 * Returns 0, or -EINVAL with a message that names the address.
 */
int kubo_address_parse(const struct multiaddr *address, struct kubo_address *ret, struct err *e);
