/* The peers that the host knows, notification of watches, and callers of host_connect.
 *
 * Normal path: a peer is created by host_connect, host_keep or its first connection. It is up when
 * identify is complete (peer_identified), and freed when nothing uses it (peer_free_if_unused).
 * Failure cases:
 * - The last connection ends (peer_lost): watches get `down`, callers of host_connect get
 *   -ECONNRESET unless a dial is in progress, and a kept peer is dialled again
 * (peer_schedule_dial).
 * - The dial fails: host_dial.c passes its error to peer_finish_waiters, and calls
 * peer_schedule_dial. */
#include <assert.h>
#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "net/host/host_internal.h"

/* These times limit the pause between two dials of a missing peer (longest_pause). */
#define PAUSE_URGENT_MS 10000
#define PAUSE_USUAL_MS 30000
#define PAUSE_PER_PEER_MS 2500

/* A caller of host_connect. */
struct waiter {
	struct list item; /* in peer->waiters; once its callback is due, in host->told */
	struct peerid peer;
	host_connect_done done;
	void *arg;
	int status;
	struct err why;
};

/* ---- life cycle ---- */

struct peer *peer_find(const struct host *host, const struct peerid *id)
{
	list_each_entry (struct peer, peer, &host->peers, item)
		if (peerid_equal(&peer->id, id))
			return peer;
	return NULL;
}

int peer_make(struct host *host, const struct peerid *id, struct peer **ret)
{
	struct peer *peer = peer_find(host, id);

	if (!peer) {
		peer = calloc(1, sizeof(*peer));
		if (!peer)
			return -ENOMEM;
		peer->id = *id;
		peer->backoff = host->backoff_first_ms;
		buf_init(&peer->protocols, HOST_SPOKEN_BYTES_MAX);
		list_init(&peer->links);
		list_init(&peer->waiters);
		list_add_tail(&host->peers, &peer->item);
	}
	*ret = peer;
	return 0;
}

void peer_free_if_unused(struct host *host, struct peer *peer)
{
	if (peer->n_links > 0 || peer->kept || peer->dial || peer->held ||
	    !list_empty(&peer->waiters))
		return;
	assert(list_empty(&peer->links));
	list_del(&peer->item);
	buf_deinit(&peer->protocols);
	free(peer);
}

struct link *peer_link(const struct peer *peer)
{
	struct link *best = NULL;

	if (!peer)
		return NULL;
	list_each_entry (struct link, link, &peer->links, of_peer) {
		if (!conn_is_open(link->conn))
			continue;
		if (!conn_is_relayed(link->conn))
			return link;
		if (!best || link_rank(link) >= link_rank(best))
			best = link;
	}
	return best;
}

struct link *peer_direct_link(const struct peer *peer)
{
	struct link *link = peer_link(peer);

	return link && !conn_is_relayed(link->conn) ? link : NULL;
}

bool peer_speaks(const struct peer *peer, const char *protocol)
{
	const char *name = (const char *)peer->protocols.data;
	size_t left = peer->protocols.len;

	while (left > 0) {
		size_t n = strlen(name) + 1;

		if (strcmp(name, protocol) == 0)
			return true;
		name += n;
		left -= n;
	}
	return false;
}

/* ---- watches ---- */

enum event {
	PEER_UP,
	PEER_CHANGED,
	PEER_DOWN
};

/* Never nested: events of peers come from turns of connections. */
static void notify_watches(struct host *host, struct peer *peer, enum event what)
{
	assert(!peer->held && host->next_watch == &host->watches);
	peer->held = true;
	host->next_watch = host->watches.next;
	while (host->next_watch != &host->watches) {
		struct host_watch *watch = container_of(host->next_watch, struct host_watch, item);
		void (*const calls[])(struct host_watch *,
				      const struct peerid *) = { [PEER_UP] = watch->up,
								 [PEER_CHANGED] = watch->changed,
								 [PEER_DOWN] = watch->down };

		host->next_watch = watch->item.next;
		if (calls[what])
			calls[what](watch, &peer->id);
	}
	peer->held = false;
}

void peer_identified(struct host *host, struct peer *peer, bool changed)
{
	peer->backoff = host->backoff_first_ms;
	peer->other_secret_ns = 0;
	if (!peer->up) {
		peer->up = true;
		notify_watches(host, peer, PEER_UP);
	} else if (changed) {
		notify_watches(host, peer, PEER_CHANGED);
	}
	if (peer_link(peer)) /* a watch may have disconnected it */
		peer_finish_waiters(host, peer, 0, NULL);
}

void peer_lost(struct host *host, struct peer *peer)
{
	struct err why = { 0 };

	if (peer->n_links > 0) {
		if (peer_link(peer))
			peer_schedule_dial(host, peer);
		return;
	}
	addrbook_disconnected(host->book, &peer->id, host_now(host));
	buf_deinit(&peer->protocols);
	peer->agent[0] = '\0';
	if (peer->up) {
		peer->up = false;
		peer->backoff = host->backoff_first_ms; /* It grows while a peer is relayed. */
		notify_watches(host, peer, PEER_DOWN);
	}
	if (!peer->dial) {
		err_set(&why, -ECONNRESET, "connection closed before the peer sent its identity");
		peer_finish_waiters(host, peer, why.code, &why);
	}
	peer_schedule_dial(host, peer);
	peer_free_if_unused(host, peer);
}

/* ---- kept peers ---- */

bool peer_needs_dial(const struct peer *peer)
{
	return (peer->kept || peer_link(peer)) && !peer->dial && !peer_direct_link(peer);
}

/*
 * A missing peer may be unable to dial this host, so the pause decides when the two meet again. It
 * grows with the number of missing peers, which bounds the rate of dials. Peers that were reached
 * are counted apart, so that a peerstore full of dead entries does not delay them.
 *
 * A failed handshake counts against the flood limit that all machines behind our router share, so
 * it gets the whole backoff. So does a relayed peer, for which nobody waits.
 */
static uint64_t longest_pause(const struct host *host, const struct peer *peer)
{
	uint64_t shared_ms = 0, least_ms = PAUSE_URGENT_MS;

	if (peer->was_refused || peer_link(peer))
		return host->backoff_most_ms;
	list_each_entry (const struct peer, other, &host->peers, item) {
		if (other->kept && other->up && !peer->was_reached)
			least_ms = PAUSE_USUAL_MS;
		if (other->kept && !other->up && other->was_reached == peer->was_reached)
			shared_ms += PAUSE_PER_PEER_MS;
	}
	return shared_ms > least_ms ? shared_ms : least_ms;
}

void peer_schedule_dial(struct host *host, struct peer *peer)
{
	uint64_t pause_ms;

	if (!peer_needs_dial(peer) || host->closing)
		return;
	pause_ms = longest_pause(host, peer);
	if (pause_ms > peer->backoff)
		pause_ms = peer->backoff;
	/* 75% to 125% of the delay, so that peers that failed together are not dialled together */
	peer->next_dial =
	    host_now(host) + pause_ms * 3 / 4 + randombytes_uniform((uint32_t)(pause_ms / 2) + 1);
	peer->backoff =
	    peer->backoff * 2 < host->backoff_most_ms ? peer->backoff * 2 : host->backoff_most_ms;
	host_wake(host, peer->next_dial);
}

bool host_is_at_limit(const struct host *host)
{
	size_t most = HOST_CONNECTIONS_MAX - HOST_UPGRADING_MAX;

	if (host->opt.high_water > 0 && host->opt.high_water < most)
		most = host->opt.high_water;
	return host->n_links >= most;
}

void peers_tick(struct host *host, uint64_t now)
{
	list_each_entry (struct peer, peer, &host->peers, item) {
		if (!peer_needs_dial(peer))
			continue;
		if (peer->next_dial <= now && host_is_at_limit(host))
			peer->next_dial = now + HOST_CHECK_MS;
		if (peer->next_dial <= now)
			dial_start(host, peer);
		else
			host_wake(host, peer->next_dial);
	}
}

/* ---- callers of host_connect ---- */

int peer_wait(struct host *host, struct peer *peer, host_connect_done done, void *arg)
{
	struct waiter *waiter = calloc(1, sizeof(*waiter));

	if (!waiter)
		return -ENOMEM;
	waiter->peer = peer->id;
	waiter->done = done;
	waiter->arg = arg;
	list_add_tail(&peer->waiters, &waiter->item);
	return 0;
}

void peer_finish_waiters(struct host *host, struct peer *peer, int status, const struct err *why)
{
	while (!list_empty(&peer->waiters)) {
		struct waiter *waiter = container_of(peer->waiters.next, struct waiter, item);

		waiter->status = status;
		if (why)
			waiter->why = *why;
		list_del(&waiter->item);
		list_add_tail(&host->told, &waiter->item);
		host_wake(host, host_now(host));
	}
}

void peer_serve_waiters(struct host *host, struct peer *peer)
{
	struct link *link = peer_link(peer);

	if (!link && !peer->dial)
		dial_start(host, peer);
	else if (link && peer->up)
		peer_finish_waiters(host, peer, 0, NULL);
	else if (link && peer->asks == 0)
		identify_request(link);
}

void waiters_run(struct host *host)
{
	while (!list_empty(&host->told)) {
		struct waiter *waiter = container_of(host->told.next, struct waiter, item);

		list_del(&waiter->item);
		waiter->done(waiter->arg, &waiter->peer, waiter->status, &waiter->why);
		free(waiter);
	}
}
