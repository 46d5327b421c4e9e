/*
 * Discovers peers on the local network by multicast DNS, and announces the local peer.
 *
 * A link is a pair of a network interface and an IP version, such as eth0 with IPv6. Each link has
 * a socket that is bound to the mDNS multicast address, and so receives only packets sent to that
 * address. Routers do not forward such packets, so none can come from outside the local network.
 * The port is shared with other mDNS programs on this machine. If a socket cannot be opened, the
 * error is logged and the other links continue.
 *
 * Threads: only the event loop's thread.
 * Ownership: the object owns its sockets. mdns_close frees it.
 *
 * Source: RFC 6762; go-libp2p 0.48 p2p/discovery/mdns; "mDNS" in docs/dev/network.md.
 */
#pragma once

#include <uv.h>

#include "net/discovery/mdns_link.h"
#include "net/host/host.h"
#include "util/err.h"
#include "util/timer.h"

#define MDNS_PORT 5353
#define MDNS_GROUP4 "224.0.0.251"
#define MDNS_GROUP6 "ff02::fb"
#define MDNS_LINKS_MAX 32 /* Maximum number of sockets. Further interfaces are ignored. */
/* The interval for checking whether the network interfaces or the host's addresses have changed. */
#define MDNS_CHECK_MS timer_ms("mdns_check", 10000)

struct mdns;

struct mdns_options {
	uv_loop_t *loop;
	/* The host whose addresses are announced. The host must outlive the mdns object. */
	const struct host *host;
	/* The module calls this to report a discovered peer. The callback must not call mdns_close,
	 * and returns:
	 * - true if it has handled the peer. The module then reports the same peer again only after
	 *   a pause, which grows with each report.
	 * - false if it cannot handle the peer now. The module then reports the peer again as soon
	 *   as the next mDNS response from that peer arrives. */
	bool (*found)(void *arg, const struct mdns_found *peer);
	void *arg;
};

/* Starts discovery with a copy of @opt. No callback runs during the call. Returns 0 or -ENOMEM. */
int mdns_new(const struct mdns_options *opt, struct mdns **ret, struct err *e);

/* Closes all sockets. The loop then frees @mdns and calls @closed. Call it only once. */
void mdns_close(struct mdns *mdns, void (*closed)(void *arg), void *arg);
