/* Notices that the machine may be in another network: its addresses have changed, or it has
 * slept. */
#include <string.h>

#include "net/host/host_internal.h"
#include "util/clock.h"

#define SLEEP_MIN_MS 5000
/* An interface that keeps changing must not cancel the backoff of all peers each time. */
#define RESETS_BURST 6
#define RESETS_PACE_MS 60000

bool roam_is_same_ip(const struct sockaddr *a, const struct sockaddr *b)
{
	const struct sockaddr_in6 *a6 = (const void *)a, *b6 = (const void *)b;
	const struct sockaddr_in *a4 = (const void *)a, *b4 = (const void *)b;

	if (a->sa_family != b->sa_family)
		return false;
	if (a->sa_family == AF_INET6)
		return memcmp(&a6->sin6_addr, &b6->sin6_addr, sizeof(a6->sin6_addr)) == 0;
	return a4->sin_addr.s_addr == b4->sin_addr.s_addr;
}

static bool place_has(const struct host_place *place, const struct sockaddr *address)
{
	for (int i = 0; i < place->n_faces; i++)
		if (roam_is_same_ip((const void *)&place->faces[i].address, address))
			return true;
	return false;
}

/* Link-local addresses do not count, because they come and go with each container. */
static bool place_includes(const struct host_place *place, const struct host_place *other)
{
	for (int i = 0; i < other->n_faces; i++) {
		const struct sockaddr_in6 *six = &other->faces[i].address.address6;

		if (six->sin6_family == AF_INET6 && IN6_IS_ADDR_LINKLOCAL(&six->sin6_addr))
			continue;
		if (!place_has(place, (const void *)six))
			return false;
	}
	return true;
}

static void reset_backoffs(struct host *host)
{
	if (!rate_take(&host->resets, RESETS_BURST, RESETS_PACE_MS, host_now(host)))
		return;
	list_each_entry (struct peer, peer, &host->peers, item) {
		peer->backoff = host->backoff_first_ms;
		host_end_backoff(host, peer);
	}
}

/* A working address need not be that of an interface, as 127.0.0.2 shows. So an address is gone
 * only if @before has it. */
static enum host_change review_links(struct host *host, const struct host_place *before)
{
	enum host_change change = HOST_CHANGED;

	list_each_entry (struct link, link, &host->links, item) {
		const struct sockaddr *local = conn_local(link->conn);

		if (!place_has(before, local) || place_has(&host->place, local)) {
			conn_check(link->conn);
			continue;
		}
		change = HOST_MOVED;
		conn_close(link->conn);
		if (link->peer && peer_needs_dial(link->peer))
			dial_start(host, link->peer);
	}
	return change;
}

enum host_change host_check_network(struct host *host)
{
	const struct host_place before = host->place;
	struct host_place now = { .is_known = true, .slept_ms = clock_boot_ms() - clock_mono_ms() };
	enum host_change change = HOST_UNCHANGED;

	if (host->closing || uv_interface_addresses(&now.faces, &now.n_faces) < 0)
		return HOST_UNCHANGED;
	host->place = now;
	if (!before.is_known)
		return HOST_UNCHANGED;
	if (now.slept_ms - before.slept_ms >= SLEEP_MIN_MS || !place_includes(&now, &before) ||
	    !place_includes(&before, &now)) {
		change = review_links(host, &before);
		reset_backoffs(host);
		if (announce_update(host))
			identify_push_all(host);
	}
	uv_free_interface_addresses(before.faces, before.n_faces);
	return change;
}
