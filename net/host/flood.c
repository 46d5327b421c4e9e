#include "net/host/flood.h"

#include <netinet/in.h>
#include <string.h>

#define IP6_PREFIX 7 /* bytes of a /56 */

static void key_of_ip4(const uint8_t ip[4], struct flood_key *ret)
{
	if (ip[0] == 127)
		return;
	ret->n = 4;
	memcpy(ret->ip, ip, 4);
}

static void key_of_ip6(const struct in6_addr *ip, struct flood_key *ret)
{
	if (IN6_IS_ADDR_V4MAPPED(ip)) {
		key_of_ip4(ip->s6_addr + 12, ret);
	} else if (!IN6_IS_ADDR_LOOPBACK(ip)) {
		ret->n = IP6_PREFIX;
		memcpy(ret->ip, ip->s6_addr, IP6_PREFIX);
	}
}

void flood_key(const struct sockaddr *address, struct flood_key *ret)
{
	*ret = (struct flood_key){ 0 };
	if (address->sa_family == AF_INET6)
		key_of_ip6(&((const struct sockaddr_in6 *)(const void *)address)->sin6_addr, ret);
	else
		key_of_ip4(
		    (const uint8_t *)&((const struct sockaddr_in *)(const void *)address)->sin_addr,
		    ret);
}

bool flood_key_equal(const struct flood_key *a, const struct flood_key *b)
{
	return a->n == b->n && memcmp(a->ip, b->ip, a->n) == 0;
}

bool flood_admit(struct flood *flood, const struct flood_key *key, size_t n, uint64_t now_ms)
{
	size_t i, oldest = 0;

	if (key->n == 0)
		return true;
	if (n >= FLOOD_AT_ONCE_MAX)
		return false;
	for (i = 0; i < FLOOD_KNOWN_MAX && !flood_key_equal(&flood->known[i].key, key); i++)
		if (flood->known[i].rate.full_ms < flood->known[oldest].rate.full_ms)
			oldest = i;
	if (i == FLOOD_KNOWN_MAX) {
		i = oldest;
		flood->known[i].key = *key;
		flood->known[i].rate = (struct rate){ 0 };
	}
	return rate_take(&flood->known[i].rate, FLOOD_BURST, FLOOD_RATE_MS, now_ms);
}

void flood_excuse(struct flood *flood, const struct flood_key *key)
{
	for (size_t i = 0; key->n > 0 && i < FLOOD_KNOWN_MAX; i++)
		if (flood_key_equal(&flood->known[i].key, key))
			rate_return(&flood->known[i].rate, FLOOD_RATE_MS);
}
