/*
 * Multicast DNS: discovers peers on the local network. Uses one socket per link (an interface and
 * an address family), bound to the multicast group, so that no packet from outside the network
 * arrives; the port is shared with other responders. Checks periodically for new interfaces. A
 * socket that cannot be opened is logged, and the other links continue.
 *
 * Loop's thread.
 * Source: RFC 6762; go-libp2p 0.48 p2p/discovery/mdns; "mDNS" in docs/network.md.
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
#define MDNS_LINKS_MAX 32 /* further links are ignored */
/* The interval for checking the interfaces and our addresses. */
#define MDNS_CHECK_MS timer_ms("mdns_check", 10000)

struct mdns;

struct mdns_options {
	uv_loop_t *loop;
	const struct host *host; /* its addresses are announced; must outlive this object */
	/* A peer was discovered; called again for the same peer at growing intervals. False: not
	 * accepted now; it is called again when the peer is next heard. May not call mdns_close. */
	bool (*found)(void *arg, const struct mdns_found *f);
	void *arg;
};

/* Starts discovery; @found is called in later turns of the loop. */
int mdns_new(const struct mdns_options *opt, struct mdns **ret, struct err *e);
/* Closes all sockets, then calls @closed. Only once. */
void mdns_close(struct mdns *m, void (*closed)(void *arg), void *arg);
