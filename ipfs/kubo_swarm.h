/*
 * The calls that find out where Kubo can connect, and where it listens. Threads, ownership and
 * errors are those of the calls in kubo.h.
 */
#pragma once

#include "ipfs/kubo.h"

/* The number of addresses that one probe tries. Kubo reports the results of no more. */
#define KUBO_PROBE_MAX 16

/* Tests whether Kubo could connect to @node at one of the first KUBO_PROBE_MAX of the @n > 0
 * @addresses. The status is 0 if it could. No connection remains, and existing ones are neither
 * used nor disturbed. */
int kubo_swarm_probe(struct kubo *kubo, const struct multiaddr *addresses, size_t n,
		     const struct peerid *node, kubo_done done, void *arg,
		     struct kubo_call **ret_call);

/* Receives an @address, which is valid during the callback if @status is 0. */
typedef void (*kubo_address_done)(void *arg, int status, const struct multiaddr *address,
				  const struct err *e);

/* Asks for an IP address and TCP port at which Kubo listens for other nodes, whatever it announces.
 * Loopback is preferred. The call ends with -EADDRNOTAVAIL if there is none. */
int kubo_swarm_listener(struct kubo *kubo, kubo_address_done done, void *arg,
			struct kubo_call **ret_call);
