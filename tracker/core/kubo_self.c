/*
 * Extracts the ID and the addresses of this peer's Kubo from a struct tracker_kubo, so that this
 * peer can announce them. Source: ipfs-cluster 1.1.6 cluster.go (sendPingMetric), ipfsconn.
 */
#include "tracker/kubo.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "types/reach.h"

/* Returns whether other hosts can use the address. Private networks count: a cluster may be in one.
 * Source: ipfs-cluster 1.1.6 util.go, publicIPFSAddresses. */
static bool is_reachable(const char *line, const struct multiaddr *address)
{
	uint8_t ip[16];
	size_t n = multiaddr_ip(address, ip);
	bool is_link_local = n == 4 ? ip[0] == 169 && ip[1] == 254
				    : n == 16 && ip[0] == 0xfe && (ip[1] & 0xc0) == 0x80;

	if (n == 0)
		return strncmp(line, "/dns", 4) == 0 &&
		       strncmp(strchrnul(line + 1, '/'), "/localhost/", 11) != 0;
	return reach_of(address) >= REACH_NETWORK && !is_link_local;
}

/* Returns the preference of address @i; lower is better. Public addresses come first, then the
 * first address of each IP, then the second ones. */
static unsigned preference_of(const struct multiaddr *addresses, size_t i)
{
	uint8_t ip[16], other[16];
	size_t n = multiaddr_ip(&addresses[i], ip);
	unsigned preference = 1;

	if (reach_of(&addresses[i]) == REACH_WORLD)
		return 0;
	for (size_t k = 0; k < i; k++)
		preference += multiaddr_ip(&addresses[k], other) == n && memcmp(ip, other, n) == 0;
	return preference;
}

/* Replaces the array @addresses by its @max best entries. */
static int keep_best(struct multiaddr **addresses, size_t n, size_t max)
{
	struct multiaddr *best = calloc(max + 1, sizeof(*best));
	size_t n_best = 0;

	if (!best)
		return -ENOMEM;
	for (unsigned preference = 0; n_best < max; preference++)
		for (size_t i = 0; i < n && n_best < max; i++)
			if (preference_of(*addresses, i) == preference)
				best[n_best++] = (*addresses)[i];
	free(*addresses);
	*addresses = best;
	return 0;
}

void tracker_kubo_peer(const struct tracker_kubo *kubo, struct peerid *ret)
{
	if (peerid_parse(kubo->id, strlen(kubo->id), ret, NULL) < 0)
		ret->len = 0;
}

int tracker_kubo_addresses(const struct tracker_kubo *kubo, bool reachable_only, size_t max,
			   struct multiaddr **ret, size_t *ret_n)
{
	struct multiaddr *addresses;
	size_t lines = 0, n = 0;

	for (const char *at = kubo->addresses; *at; at++)
		lines += *at == '\n';
	addresses = calloc(lines + 1, sizeof(*addresses));
	if (!addresses)
		return -ENOMEM;
	for (const char *at = kubo->addresses; *at;) {
		size_t len = strcspn(at, "\n");

		if (multiaddr_parse(at, len, &addresses[n], NULL) == 0 &&
		    (!reachable_only || is_reachable(at, &addresses[n])))
			n++;
		at += len + (at[len] == '\n');
	}
	if (n > max && keep_best(&addresses, n, max) < 0) {
		free(addresses);
		return -ENOMEM;
	}
	*ret = addresses;
	*ret_n = n < max ? n : max;
	return 0;
}
