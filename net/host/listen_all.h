/*
 * Decides on which of its configured addresses a peer listens, and whether that is enough to start.
 * The host and `pinfs --check` share these rules. Any thread may call the function.
 */
#pragma once

#include <stddef.h>
#include <sys/socket.h>

#include "types/multiaddr.h"
#include "util/err.h"

/* Listens at @at, whose multiaddr is @name. Returns 0 or -errno. */
typedef int (*listen_one)(void *arg, const struct sockaddr *at, const char *name);

/*
 * Calls @listen for each of the @n @addresses that consists of an IP address and a TCP port.
 * Returns 0 if one call succeeds or none is made, and otherwise the error of the first one.
 *
 * The address "::" is skipped if its port was in use at "0.0.0.0". Otherwise a second peer on the
 * machine would start without IPv4, and its user would not learn that it needs another port.
 */
int listen_all(const struct multiaddr *addresses, size_t n, listen_one listen, void *arg,
	       struct err *e);
