#include "types/reach.h"

#include <string.h>

#include "util/container.h"

/* Networks that are not public: @bits of a prefix, for addresses of @n bytes. */
static const struct {
	uint8_t n, bits, prefix[2];
	enum reach reach;
} networks[] = {
	{ 4, 8, { 0 }, REACH_NOWHERE },
	{ 4, 4, { 224 }, REACH_NOWHERE },
	{ 4, 4, { 240 }, REACH_NOWHERE },
	{ 4, 8, { 127 }, REACH_MACHINE },
	{ 4, 8, { 10 }, REACH_NETWORK },
	{ 4, 10, { 100, 64 }, REACH_NETWORK },
	{ 4, 16, { 169, 254 }, REACH_NETWORK },
	{ 4, 12, { 172, 16 }, REACH_NETWORK },
	{ 4, 16, { 192, 168 }, REACH_NETWORK },
	{ 16, 8, { 0xff }, REACH_NOWHERE },
	{ 16, 10, { 0xfe, 0x80 }, REACH_NETWORK },
	{ 16, 7, { 0xfc }, REACH_NETWORK },
};

static bool in_network(const uint8_t ip[16], const uint8_t prefix[2], unsigned bits)
{
	unsigned front = (unsigned)ip[0] << 8 | ip[1], want = (unsigned)prefix[0] << 8 | prefix[1];

	return front >> (16 - bits) == want >> (16 - bits);
}

/* Like multiaddr_ip, but an IPv4 address that is mapped to IPv6 has 4 bytes. */
static size_t reach_ip(const struct multiaddr *address, uint8_t ip[16])
{
	static const uint8_t mapped[12] = { [10] = 0xff, [11] = 0xff };
	size_t n = multiaddr_ip(address, ip);

	if (n < 16 || memcmp(ip, mapped, sizeof(mapped)) != 0)
		return n;
	memmove(ip, ip + sizeof(mapped), 4);
	return 4;
}

enum reach reach_of(const struct multiaddr *address)
{
	static const uint8_t unspecified[16] = { 0 }, loopback[16] = { [15] = 1 };
	uint8_t ip[16];
	size_t n = reach_ip(address, ip);

	if (n == 16 && memcmp(ip, unspecified, n) == 0)
		return REACH_NOWHERE;
	if (n == 16 && memcmp(ip, loopback, n) == 0)
		return REACH_MACHINE;
	for (size_t i = 0; i < ARRAY_LEN(networks); i++)
		if (networks[i].n == n && in_network(ip, networks[i].prefix, networks[i].bits))
			return networks[i].reach;
	return REACH_WORLD;
}

unsigned reach_closeness(const struct multiaddr *address, const struct multiaddr *from)
{
	uint8_t ip[16], from_ip[16];
	size_t n = reach_ip(address, ip);
	enum reach reach = reach_of(address);
	unsigned bits = 0;

	if (reach != reach_of(from))
		return reach;
	if (n == reach_ip(from, from_ip))
		while (bits < n * 8 && !((ip[bits / 8] ^ from_ip[bits / 8]) & 0x80 >> bits % 8))
			bits++;
	return REACH_WORLD + 1 + bits;
}

bool reach_is_useful(const struct multiaddr *said, const struct multiaddr *remote)
{
	enum reach r = reach_of(said);

	return r != REACH_NOWHERE && r >= reach_of(remote);
}
