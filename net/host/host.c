#include "net/host/host.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "net/host/host_internal.h"
#include "types/reach.h"

#define BACKOFF_FIRST_MS 5000
#define BACKOFF_MOST_MS (5 * 60 * 1000)

/* ---- timer ---- */

uint64_t host_now(const struct host *host)
{
	return uv_now(host->opt.loop);
}

static void on_timer(uv_timer_t *timer);

void host_wake(struct host *host, uint64_t ms)
{
	uint64_t now = host_now(host);

	if (host->timer_closing || ms >= host->wake_at)
		return;
	host->wake_at = ms;
	uv_timer_start(&host->timer, on_timer, ms > now ? ms - now : 0, 0);
}

/* Periodic checks for changes that no event reports. */
static void run_periodic_checks(struct host *host, uint64_t now)
{
	if (now >= host->look_at) {
		host->look_at = now + HOST_CHECK_MS;
		if (announce_update(host))
			identify_push_all(host);
		links_trim(host);
	}
	host_wake(host, host->look_at);
}

static void on_timer(uv_timer_t *timer)
{
	struct host *host = container_of(timer, struct host, timer);
	uint64_t now = host_now(host);

	host->wake_at = UINT64_MAX;
	waiters_run(host);
	if (host->closing) {
		host_check_closed(host);
		return;
	}
	listen_tick(host, now);
	dial_tick(host, now);
	identify_tick(host, now);
	peers_tick(host, now);
	circuits_tick(host, now);
	run_periodic_checks(host, now);
}

/* ---- public functions ---- */

int host_serve(struct host *host, const struct stream_protocol *protocol)
{
	size_t i = 0;

	while (i < host->n_offers && strcmp(host->offers[i].name, protocol->name) != 0)
		i++;
	if (i == HOST_PROTOCOLS_MAX)
		return -ENOSPC;
	host->offers[i] = *protocol;
	host->n_offers += i == host->n_offers;
	return 0;
}

/* A stream that no handler takes is reset by stream.c. */
static void reject_stream(void *arg, struct stream *stream)
{
}

void host_unserve(struct host *host, const char *name)
{
	for (size_t i = 0; i < host->n_offers; i++) {
		if (strcmp(host->offers[i].name, name) != 0)
			continue;
		host->offers[i].accepted = reject_stream;
		host->offers[i].arg = NULL;
	}
}

void host_watch(struct host *host, struct host_watch *watch)
{
	list_add_tail(&host->watches, &watch->item);
}

void host_unwatch(struct host *host, struct host_watch *watch)
{
	if (host->next_watch == &watch->item)
		host->next_watch = watch->item.next;
	list_del(&watch->item);
}

const struct peerid *host_self(const struct host *host)
{
	return &host->opt.self->id;
}

static bool is_self(const struct host *host, const struct peerid *peer)
{
	return peerid_equal(peer, &host->opt.self->id);
}

const struct multiaddr *host_addresses(const struct host *host, size_t *ret_n)
{
	*ret_n = host->n_addresses;
	return host->addresses;
}

/* How long to let @peer dial first: 0, or HOST_YIELD_MS. */
static uint64_t yield_ms(const struct host *host, const struct peerid *peer)
{
	const struct peerid *self = &host->opt.self->id;
	size_t n = self->len < peer->len ? self->len : peer->len;

	return memcmp(self->bytes, peer->bytes, n) > 0 ? HOST_YIELD_MS : 0;
}

void host_end_backoff(struct host *host, struct peer *peer)
{
	uint64_t at = host_now(host) + yield_ms(host, &peer->id);

	/* A running dial lacks the new address, so the next one must follow soon. */
	if (peer_link(peer))
		peer->backoff = host->backoff_first_ms;
	if (!peer_needs_dial(peer) || peer->next_dial <= at)
		return;
	peer->backoff = host->backoff_first_ms;
	peer->next_dial = at;
	host_wake(host, at);
}

int host_learn(struct host *host, const struct peerid *peer, const struct multiaddr *address,
	       enum addrbook_source source)
{
	struct peer *entry;
	bool known;
	int r;

	if (is_self(host, peer))
		return 0;
	known = addrbook_has(host->book, peer, address, host_now(host));
	r = addrbook_add(host->book, peer, address, source, host_now(host));
	entry = peer_find(host, peer);
	if (!peer_link(entry))
		addrbook_disconnected(host->book, peer, host_now(host));
	if (r == 0 && !known && entry)
		host_end_backoff(host, entry);
	return r;
}

void host_each_known(struct host *host,
		     bool (*fn)(void *arg, const struct peerid *peer,
				const struct multiaddr *addresses, size_t n),
		     void *arg)
{
	addrbook_each(host->book, host_now(host), fn, arg);
}

size_t host_addresses_of(struct host *host, const struct peerid *peer, struct multiaddr *ret,
			 size_t cap)
{
	return addrbook_get(host->book, peer, host_now(host), ret, cap);
}

int host_connect(struct host *host, const struct peerid *peer, host_connect_done done, void *arg)
{
	struct peer *entry;
	int r;

	if (is_self(host, peer))
		return -EINVAL;
	if (host->closing)
		return -ECANCELED;
	r = peer_make(host, peer, &entry);
	if (r < 0)
		return r;
	if (done)
		r = peer_wait(host, entry, done, arg);
	if (r == 0)
		peer_serve_waiters(host, entry);
	peer_free_if_unused(host, entry);
	return r;
}

void host_add_connection(struct host *host, const struct peerid *peer)
{
	struct peer *entry = peer_find(host, peer);

	if (!host->closing && peer_link(entry) && !entry->dial &&
	    entry->n_links < HOST_PER_PEER_MAX)
		dial_start(host, entry);
}

static size_t count_kept(const struct host *host)
{
	size_t n = 0;

	list_each_entry (struct peer, peer, &host->peers, item)
		n += peer->kept;
	return n;
}

/* Makes room among the kept peers. The oldest ones stay, so that a flood of new peers cannot
 * displace them. */
static void drop_last_kept(struct host *host)
{
	for (struct list *it = host->peers.prev; it != &host->peers; it = it->prev) {
		struct peer *peer = container_of(it, struct peer, item);

		if (!peer->kept || peer_link(peer))
			continue;
		peer->kept = false;
		addrbook_keep(host->book, &peer->id, false, host_now(host));
		peer_free_if_unused(host, peer);
		return;
	}
}

static void keep_peer(struct host *host, const struct peerid *peer, uint64_t delay_ms)
{
	struct peer *entry;

	if (host->closing || is_self(host, peer) || peer_make(host, peer, &entry) < 0)
		return;
	if (!entry->kept && count_kept(host) == HOST_KEPT_MAX)
		drop_last_kept(host);
	addrbook_keep(host->book, peer, true, host_now(host));
	if (!entry->kept) {
		entry->kept = true;
		entry->backoff = host->backoff_first_ms;
		entry->next_dial = host_now(host) + delay_ms;
	}
	host_wake(host, entry->next_dial);
}

void host_keep(struct host *host, const struct peerid *peer)
{
	keep_peer(host, peer, 0);
}

void host_keep_mutual(struct host *host, const struct peerid *peer)
{
	struct peer *entry = peer_find(host, peer);

	if (!entry || !entry->kept)
		keep_peer(host, peer, yield_ms(host, peer));
	else if (!peer_link(entry))
		host_end_backoff(host, entry);
}

bool host_is_connected(const struct host *host, const struct peerid *peer)
{
	return peer_link(peer_find(host, peer)) != NULL;
}

int64_t host_other_secret_ns(const struct host *host, const struct peerid *peer)
{
	const struct peer *known = peer_find(host, peer);

	return known ? known->other_secret_ns : 0;
}

bool host_speaks(const struct host *host, const struct peerid *peer, const char *protocol)
{
	const struct peer *entry = peer_find(host, peer);

	return entry && entry->up && peer_speaks(entry, protocol);
}

void host_each(struct host *host, bool (*fn)(void *arg, const struct peerid *peer), void *arg)
{
	list_each_entry (const struct peer, p, &host->peers, item)
		if (p->up && !fn(arg, &p->id))
			return;
}

const char *host_agent(const struct host *host, const struct peerid *peer)
{
	const struct peer *entry = peer_find(host, peer);

	return entry ? entry->agent : "";
}

size_t host_seen_from(const struct host *host, const struct peerid *peer, uint8_t ret[16])
{
	const struct peer *entry = peer_find(host, peer);

	if (!entry || !peer_direct_link(entry) || entry->seen_len == 0)
		return 0;
	memcpy(ret, entry->seen_ip, entry->seen_len);
	return entry->seen_len;
}

bool host_is_reached(const struct host *host)
{
	return host->reached;
}

bool host_remote_address(const struct host *host, const struct peerid *peer, struct multiaddr *ret)
{
	const struct link *link = peer_direct_link(peer_find(host, peer));

	if (link)
		announce_address_of(conn_remote(link->conn), ret);
	return link != NULL;
}

bool host_has_dialled(const struct host *host, const struct peerid *peer)
{
	const struct link *link = peer_direct_link(peer_find(host, peer));

	return link && conn_is_dialer(link->conn);
}

bool host_is_here(const struct host *host, const struct peerid *peer)
{
	uint8_t remote_ip[16], own_ip[16];
	struct multiaddr remote;
	size_t n;

	if (!host_remote_address(host, peer, &remote))
		return false;
	if (reach_of(&remote) == REACH_MACHINE)
		return true;
	n = multiaddr_ip(&remote, remote_ip);
	for (size_t i = 0; i < host->n_addresses; i++)
		if (multiaddr_ip(&host->addresses[i], own_ip) == n &&
		    memcmp(own_ip, remote_ip, n) == 0)
			return true;
	return false;
}

uint64_t host_bytes_from(const struct host *host, const struct peerid *peer)
{
	const struct peer *entry = peer_find(host, peer);
	uint64_t n = 0;

	if (!entry)
		return 0;
	list_each_entry (struct link, link, &entry->links, of_peer)
		n += conn_bytes_in(link->conn);
	return n;
}

uint64_t host_rtt_ms(const struct host *host, const struct peerid *peer)
{
	const struct link *link = peer_link(peer_find(host, peer));

	return link ? conn_rtt_ms(link->conn) : 0;
}

int host_open(struct host *host, const struct peerid *peer, const char *const *protocols, size_t n,
	      const struct stream_ops *ops, void *arg, struct stream **ret)
{
	const struct peer *entry = peer_find(host, peer);
	const struct link *link = peer_link(entry);
	bool lazy = entry && entry->up && peer_speaks(entry, protocols[0]);

	return link ? stream_open(link->conn, protocols, n, lazy, ops, arg, ret) : -ENOTCONN;
}

void host_counts(const struct host *host, struct host_counts *ret)
{
	*ret = host->counts;
	list_each_entry (const struct link, link, &host->links, item) {
		if (conn_is_relayed(link->conn))
			continue;
		ret->bytes_in += conn_bytes_in(link->conn);
		ret->bytes_out += conn_bytes_out(link->conn);
	}
}

/* ---- life cycle ---- */

static void on_timer_closed(uv_handle_t *handle)
{
	struct host *host = container_of((uv_timer_t *)handle, struct host, timer);
	void (*closed)(void *) = host->closed;
	void *arg = host->closed_arg;

	while (!list_empty(&host->peers))
		peer_free_if_unused(host, container_of(host->peers.next, struct peer, item));
	addrbook_free(host->book);
	uv_free_interface_addresses(host->place.faces, host->place.n_faces);
	free(host);
	if (closed)
		closed(arg);
}

void host_check_closed(struct host *host)
{
	if (!host->closing || host->timer_closing || host->n_conns > 0 || host->n_handles > 0 ||
	    host->n_dials > 0 || !list_empty(&host->told))
		return;
	host->timer_closing = true;
	uv_close((uv_handle_t *)&host->timer, on_timer_closed);
}

static void release_peers(struct host *host)
{
	struct err why = { 0 };

	err_set(&why, -ECANCELED, "stopping");
	list_each_entry_safe (struct peer, peer, &host->peers, item) {
		peer->kept = false;
		if (peer->dial)
			dial_cancel(peer->dial, why.msg);
		peer_finish_waiters(host, peer, why.code, &why);
		peer_free_if_unused(host, peer);
	}
}

void host_close(struct host *host, void (*closed)(void *arg), void *arg)
{
	assert(!host->closing);
	host->closing = true;
	host->closed = closed;
	host->closed_arg = arg;
	listen_close(host);
	release_peers(host);
	list_each_entry (struct link, link, &host->links, item)
		conn_close(link->conn);
	host_check_closed(host);
}

static int host_make(const struct host_options *opt, struct host **ret)
{
	struct host *host = calloc(1, sizeof(*host));
	int r;

	if (!host)
		return -ENOMEM;
	r = addrbook_new(&host->book);
	if (r < 0) {
		free(host);
		return r;
	}
	host->opt = *opt;
	host->backoff_first_ms = BACKOFF_FIRST_MS;
	host->backoff_most_ms = BACKOFF_MOST_MS;
	host->wake_at = UINT64_MAX;
	links_init(host);
	list_init(&host->peers);
	list_init(&host->watches);
	host->next_watch = &host->watches;
	list_init(&host->told);
	list_init(&host->dials);
	list_init(&host->lookups);
	list_init(&host->queries);
	list_init(&host->pings);
	uv_timer_init(opt->loop, &host->timer);
	*ret = host;
	return 0;
}

int host_new(const struct host_options *opt, struct host **ret, struct err *e)
{
	struct host *host;
	int r = host_make(opt, &host);

	if (r < 0)
		return err_sys(e, r, "starting the libp2p host");
	r = identify_serve(host);
	if (r == 0)
		r = ping_serve(host);
	assert(r == 0);
	r = listen_start(host, e);
	if (r < 0) {
		host_close(host, NULL, NULL);
		return r;
	}
	announce_update(host);
	host->look_at = host_now(host) + HOST_CHECK_MS;
	host_wake(host, host->look_at);
	*ret = host;
	return 0;
}
