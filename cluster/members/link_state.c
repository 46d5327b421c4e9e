#include "cluster/members/link_state.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "types/reach.h"

/* A message that arrives so soon may have been sent before the member stopped. */
#define IN_FLIGHT_MS 2000
/* The pause between dials is this part of the time for which they have failed. */
#define PAUSE_DIVISOR 16
#define POLL_MIN_MS 1000
#define POLL_MAX_MS 30000
#define POLL_PER_CONNECTION_MS 20

/* ---- times ---- */

void outage_set(struct outage *outage, bool is_missing, int64_t now_ms)
{
	if (is_missing != outage->is_open)
		*outage =
		    (struct outage){ .is_open = is_missing, .from_ms = is_missing ? now_ms : 0 };
}

void outage_note_sign(struct outage *outage, int64_t now_ms, int64_t grace_ms)
{
	assert(outage->is_open || !outage->is_blamed);
	if (!outage->is_open || now_ms - outage->from_ms < IN_FLIGHT_MS)
		return;
	if (!outage->has_sign)
		outage->sign_ms = now_ms;
	else if (now_ms - outage->sign_ms >= grace_ms)
		outage->is_blamed = true;
	outage->has_sign = true;
}

int64_t link_pause_ms(int64_t failing_ms, int64_t most_ms)
{
	int64_t pause_ms = failing_ms / PAUSE_DIVISOR;

	if (pause_ms > most_ms)
		pause_ms = most_ms;
	return pause_ms < LINK_PAUSE_MIN_MS ? LINK_PAUSE_MIN_MS : pause_ms;
}

int64_t link_poll_ms(size_t connections)
{
	const int64_t pause_ms = (int64_t)connections * POLL_PER_CONNECTION_MS;

	if (pause_ms > POLL_MAX_MS)
		return POLL_MAX_MS;
	return pause_ms < POLL_MIN_MS ? POLL_MIN_MS : pause_ms;
}

/* ---- addresses ---- */

void link_add_address(struct buf *list, const struct multiaddr *address, const struct peerid *node)
{
	const struct multiaddr *listed = (const void *)list->data;
	struct multiaddr whole = { .len = address->len };
	struct peerid named;

	memcpy(whole.bytes, address->bytes, address->len);
	multiaddr_cut_peerid(&whole);
	if (whole.len != address->len &&
	    (multiaddr_peerid(address, &named) < 0 || !peerid_equal(&named, node)))
		return;
	if (whole.len == 0 || multiaddr_add_peerid(&whole, node) < 0)
		return;
	for (size_t i = 0; i < list->len / sizeof(whole); i++)
		if (multiaddr_equal(&listed[i], &whole))
			return;
	buf_append(list, &whole, sizeof(whole));
}

bool link_guess_address(const struct multiaddr *addresses, size_t n, const struct multiaddr *from,
			struct multiaddr *ret)
{
	uint16_t port = LINK_KUBO_PORT;
	uint8_t ip[16];
	const size_t ip_len = multiaddr_ip(from, ip);
	char host[256];

	if (ip_len == 0)
		return false;
	for (size_t i = 0; i < n; i++)
		if (multiaddr_is_plain_tcp(&addresses[i]) &&
		    multiaddr_tcp(&addresses[i], host, sizeof(host), &port, NULL) == 0)
			break;
	multiaddr_from_tcp(ip, ip_len, port, ret);
	return true;
}

/* Public addresses rank highest, followed by addresses near those of this machine. An address that
 * this machine also has, such as that of Docker's bridge, ranks lowest. */
static unsigned rank_of(const struct multiaddr *address, const struct multiaddr *own, size_t n_own)
{
	uint8_t ip[16], own_ip[16];
	const size_t ip_len = multiaddr_ip(address, ip);
	unsigned closest = 0;

	for (size_t i = 0; i < n_own; i++) {
		if (ip_len > 0 && multiaddr_ip(&own[i], own_ip) == ip_len &&
		    memcmp(ip, own_ip, ip_len) == 0)
			return 1;
		if (reach_closeness(address, &own[i]) > closest)
			closest = reach_closeness(address, &own[i]);
	}
	return reach_of(address) << 16 | closest;
}

bool link_place(const struct multiaddr *addresses, size_t n, const struct multiaddr *own,
		size_t n_own, char ret[LINK_PLACE_MAX])
{
	char host[LINK_PLACE_MAX - sizeof("[]:65535") + 1], place[LINK_PLACE_MAX];
	unsigned best = 0;
	uint16_t port;

	for (size_t i = 0; i < n; i++) {
		const unsigned rank = rank_of(&addresses[i], own, n_own);

		if (rank <= best || reach_of(&addresses[i]) == REACH_NOWHERE ||
		    !multiaddr_is_plain_tcp(&addresses[i]) ||
		    multiaddr_tcp(&addresses[i], host, sizeof(host), &port, NULL) < 0)
			continue;
		snprintf(place, sizeof(place), strchr(host, ':') ? "[%s]:%u" : "%s:%u", host, port);
		if (!link_is_place(place))
			continue;
		memcpy(ret, place, strlen(place) + 1);
		best = rank;
	}
	return best > 0;
}

bool link_is_place(const char *text)
{
	static const char allowed[] =
	    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:[]";
	const size_t n = strlen(text);

	return n < LINK_PLACE_MAX && strspn(text, allowed) == n && strchr(text, ':');
}
