/*
 * Classifies network addresses by their scope (loopback, private or public), to decide which
 * addresses are useful to a peer. Pure functions.
 * Source: go-multiaddr net/private.go, go-libp2p 0.48 identify (filterAddrs).
 */
#pragma once

#include <stdbool.h>

#include "types/multiaddr.h"

/* The scope from which an address can be reached, from the narrowest to the widest. */
enum reach {
	REACH_NOWHERE, /* unspecified and multicast addresses */
	REACH_MACHINE, /* loopback addresses */
	REACH_NETWORK, /* private and link-local addresses */
	REACH_WORLD,   /* public IP addresses, and DNS names */
};

/* Returns the scope from which the address @address can be reached. */
enum reach reach_of(const struct multiaddr *address);

/*
 * Returns a score for how well a peer at @from can reach @address; higher is better. Addresses with
 * the same scope as @from score higher than all others. Among them, the more leading bits an IP
 * address shares with @from, the higher its score (RFC 6724, rules 2 and 9).
 */
unsigned reach_closeness(const struct multiaddr *address, const struct multiaddr *from);

/*
 * Returns whether the address @said may be reachable from here. @said was announced by a peer whose
 * connection comes from @remote.
 *
 * The result is true if the scope of @said is at least as wide as the scope of @remote, and is not
 * REACH_NOWHERE. For example, a loopback address is useless if the peer connects from another
 * machine.
 */
bool reach_is_useful(const struct multiaddr *said, const struct multiaddr *remote);
