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

uint64_t host_now(const struct host *h)
{
	return uv_now(h->opt.loop);
}

static void on_timer(uv_timer_t *t);

void host_wake(struct host *h, uint64_t ms)
{
	uint64_t now = host_now(h);

	if (h->timer_closing || ms >= h->wake_at)
		return;
	h->wake_at = ms;
	uv_timer_start(&h->timer, on_timer, ms > now ? ms - now : 0, 0);
}

/* Periodic checks for changes that no event reports. */
static void run_periodic_checks(struct host *h, uint64_t now)
{
	if (now >= h->look_at) {
		h->look_at = now + HOST_CHECK_MS;
		if (announce_update(h))
			identify_push_all(h);
		links_trim(h);
	}
	host_wake(h, h->look_at);
}

static void on_timer(uv_timer_t *t)
{
	struct host *h = container_of(t, struct host, timer);
	uint64_t now = host_now(h);

	h->wake_at = UINT64_MAX;
	waiters_run(h);
	if (h->closing) {
		host_check_closed(h);
		return;
	}
	listen_tick(h, now);
	dial_tick(h, now);
	identify_tick(h, now);
	peers_tick(h, now);
	run_periodic_checks(h, now);
}

/* ---- public functions ---- */

int host_serve(struct host *h, const struct stream_protocol *p)
{
	size_t i = 0;

	while (i < h->n_offers && strcmp(h->offers[i].name, p->name) != 0)
		i++;
	if (i == HOST_PROTOCOLS_MAX)
		return -ENOSPC;
	h->offers[i] = *p;
	h->n_offers += i == h->n_offers;
	return 0;
}

/* A stream that no handler takes is reset by stream.c. */
static void reject_stream(void *arg, struct stream *s)
{
}

void host_unserve(struct host *h, const char *name)
{
	for (size_t i = 0; i < h->n_offers; i++) {
		if (strcmp(h->offers[i].name, name) != 0)
			continue;
		h->offers[i].accepted = reject_stream;
		h->offers[i].arg = NULL;
	}
}

void host_watch(struct host *h, struct host_watch *w)
{
	list_add_tail(&h->watches, &w->item);
}

void host_unwatch(struct host *h, struct host_watch *w)
{
	if (h->next_watch == &w->item)
		h->next_watch = w->item.next;
	list_del(&w->item);
}

const struct peerid *host_self(const struct host *h)
{
	return &h->opt.self->id;
}

static bool is_self(const struct host *h, const struct peerid *peer)
{
	return peerid_equal(peer, &h->opt.self->id);
}

const struct multiaddr *host_addresses(const struct host *h, size_t *ret_n)
{
	*ret_n = h->n_addresses;
	return h->addresses;
}

/* How long to let @peer dial first: 0, or HOST_YIELD_MS. */
static uint64_t yield_ms(const struct host *h, const struct peerid *peer)
{
	const struct peerid *self = &h->opt.self->id;
	size_t n = self->len < peer->len ? self->len : peer->len;

	return memcmp(self->bytes, peer->bytes, n) > 0 ? HOST_YIELD_MS : 0;
}

/* A peer that could not be dialled so far has a new address, or shows signs of life: ends the
 * backoff. */
static void end_backoff(struct host *h, struct peer *p)
{
	uint64_t at = host_now(h) + yield_ms(h, &p->id);

	if (!p->kept || p->dial || peer_link(p) || p->next_dial <= at)
		return;
	p->backoff = h->backoff_first_ms;
	p->next_dial = at;
	host_wake(h, at);
}

int host_learn(struct host *h, const struct peerid *peer, const struct multiaddr *a,
	       enum addrbook_source source)
{
	struct peer *p;
	bool known;
	int r;

	if (is_self(h, peer))
		return 0;
	known = addrbook_has(h->book, peer, a, host_now(h));
	r = addrbook_add(h->book, peer, a, source, host_now(h));
	p = peer_find(h, peer);
	if (!peer_link(p))
		addrbook_disconnected(h->book, peer, host_now(h));
	if (r == 0 && !known && p)
		end_backoff(h, p);
	return r;
}

void host_each_known(struct host *h,
		     bool (*fn)(void *arg, const struct peerid *peer, const struct multiaddr *v,
				size_t n),
		     void *arg)
{
	addrbook_each(h->book, host_now(h), fn, arg);
}

size_t host_addresses_of(struct host *h, const struct peerid *peer, struct multiaddr *ret,
			 size_t cap)
{
	return addrbook_get(h->book, peer, host_now(h), ret, cap);
}

int host_connect(struct host *h, const struct peerid *peer, host_connect_done done, void *arg)
{
	struct peer *p;
	int r;

	if (is_self(h, peer))
		return -EINVAL;
	if (h->closing)
		return -ECANCELED;
	r = peer_make(h, peer, &p);
	if (r < 0)
		return r;
	if (done)
		r = peer_wait(h, p, done, arg);
	if (r == 0)
		peer_serve_waiters(h, p);
	peer_free_if_unused(h, p);
	return r;
}

static size_t count_kept(const struct host *h)
{
	size_t n = 0;

	list_each_entry (struct peer, p, &h->peers, item)
		n += p->kept;
	return n;
}

/* Makes room among the kept peers. The oldest ones stay, so that a flood of new peers cannot
 * displace them. */
static void drop_last_kept(struct host *h)
{
	for (struct list *it = h->peers.prev; it != &h->peers; it = it->prev) {
		struct peer *p = container_of(it, struct peer, item);

		if (!p->kept || peer_link(p))
			continue;
		p->kept = false;
		addrbook_keep(h->book, &p->id, false, host_now(h));
		peer_free_if_unused(h, p);
		return;
	}
}

static void keep_peer(struct host *h, const struct peerid *peer, uint64_t delay_ms)
{
	struct peer *p;

	if (h->closing || is_self(h, peer) || peer_make(h, peer, &p) < 0)
		return;
	if (!p->kept && count_kept(h) == HOST_KEPT_MAX)
		drop_last_kept(h);
	addrbook_keep(h->book, peer, true, host_now(h));
	if (!p->kept) {
		p->kept = true;
		p->backoff = h->backoff_first_ms;
		p->next_dial = host_now(h) + delay_ms;
	}
	host_wake(h, p->next_dial);
}

void host_keep(struct host *h, const struct peerid *peer)
{
	keep_peer(h, peer, 0);
}

void host_keep_mutual(struct host *h, const struct peerid *peer)
{
	struct peer *p = peer_find(h, peer);

	if (p && p->kept)
		end_backoff(h, p);
	else
		keep_peer(h, peer, yield_ms(h, peer));
}

bool host_is_connected(const struct host *h, const struct peerid *peer)
{
	return peer_link(peer_find(h, peer)) != NULL;
}

bool host_speaks(const struct host *h, const struct peerid *peer, const char *protocol)
{
	const struct peer *p = peer_find(h, peer);

	return p && p->up && peer_speaks(p, protocol);
}

void host_each(struct host *h, bool (*fn)(void *arg, const struct peerid *peer), void *arg)
{
	list_each_entry (const struct peer, p, &h->peers, item)
		if (p->up && !fn(arg, &p->id))
			return;
}

const char *host_agent(const struct host *h, const struct peerid *peer)
{
	const struct peer *p = peer_find(h, peer);

	return p ? p->agent : "";
}

size_t host_seen_from(const struct host *h, const struct peerid *peer, uint8_t ret[16])
{
	const struct peer *p = peer_find(h, peer);

	if (!p || !peer_link(p) || p->seen_len == 0)
		return 0;
	memcpy(ret, p->seen_ip, p->seen_len);
	return p->seen_len;
}

bool host_is_reached(const struct host *h)
{
	return h->reached;
}

bool host_remote_address(const struct host *h, const struct peerid *peer, struct multiaddr *ret)
{
	const struct link *l = peer_link(peer_find(h, peer));

	if (l)
		announce_address_of(conn_remote(l->conn), ret);
	return l != NULL;
}

bool host_has_dialled(const struct host *h, const struct peerid *peer)
{
	const struct link *l = peer_link(peer_find(h, peer));

	return l && conn_is_dialer(l->conn);
}

bool host_is_here(const struct host *h, const struct peerid *peer)
{
	uint8_t remote_ip[16], own_ip[16];
	struct multiaddr remote;
	size_t n;

	if (!host_remote_address(h, peer, &remote))
		return false;
	if (reach_of(&remote) == REACH_MACHINE)
		return true;
	n = multiaddr_ip(&remote, remote_ip);
	for (size_t i = 0; i < h->n_addresses; i++)
		if (multiaddr_ip(&h->addresses[i], own_ip) == n &&
		    memcmp(own_ip, remote_ip, n) == 0)
			return true;
	return false;
}

uint64_t host_bytes_from(const struct host *h, const struct peerid *peer)
{
	const struct peer *p = peer_find(h, peer);
	uint64_t n = 0;

	if (!p)
		return 0;
	list_each_entry (struct link, l, &p->links, of_peer)
		n += conn_bytes_in(l->conn);
	return n;
}

uint64_t host_rtt_ms(const struct host *h, const struct peerid *peer)
{
	const struct link *l = peer_link(peer_find(h, peer));

	return l ? conn_rtt_ms(l->conn) : 0;
}

int host_open(struct host *h, const struct peerid *peer, const char *const *protocols, size_t n,
	      const struct stream_ops *ops, void *arg, struct stream **ret)
{
	const struct peer *p = peer_find(h, peer);
	const struct link *l = peer_link(p);
	bool lazy = p && p->up && peer_speaks(p, protocols[0]);

	return l ? stream_open(l->conn, protocols, n, lazy, ops, arg, ret) : -ENOTCONN;
}

void host_counts(const struct host *h, struct host_counts *ret)
{
	*ret = h->counts;
	list_each_entry (const struct link, l, &h->links, item) {
		ret->bytes_in += conn_bytes_in(l->conn);
		ret->bytes_out += conn_bytes_out(l->conn);
	}
}

/* ---- life cycle ---- */

static void on_timer_closed(uv_handle_t *t)
{
	struct host *h = container_of((uv_timer_t *)t, struct host, timer);
	void (*closed)(void *) = h->closed;
	void *arg = h->closed_arg;

	while (!list_empty(&h->peers))
		peer_free_if_unused(h, container_of(h->peers.next, struct peer, item));
	addrbook_free(h->book);
	free(h);
	if (closed)
		closed(arg);
}

void host_check_closed(struct host *h)
{
	if (!h->closing || h->timer_closing || h->n_conns > 0 || h->n_handles > 0 ||
	    h->n_dials > 0 || !list_empty(&h->told))
		return;
	h->timer_closing = true;
	uv_close((uv_handle_t *)&h->timer, on_timer_closed);
}

static void release_peers(struct host *h)
{
	struct err why = { 0 };

	err_set(&why, -ECANCELED, "stopping");
	list_each_entry_safe (struct peer, p, &h->peers, item) {
		p->kept = false;
		if (p->dial)
			dial_cancel(p->dial, why.msg);
		peer_finish_waiters(h, p, why.code, &why);
		peer_free_if_unused(h, p);
	}
}

void host_close(struct host *h, void (*closed)(void *arg), void *arg)
{
	assert(!h->closing);
	h->closing = true;
	h->closed = closed;
	h->closed_arg = arg;
	listen_close(h);
	release_peers(h);
	list_each_entry (struct link, l, &h->links, item)
		conn_close(l->conn);
	host_check_closed(h);
}

static int host_make(const struct host_options *opt, struct host **ret)
{
	struct host *h = calloc(1, sizeof(*h));
	int r;

	if (!h)
		return -ENOMEM;
	r = addrbook_new(&h->book);
	if (r < 0) {
		free(h);
		return r;
	}
	h->opt = *opt;
	h->backoff_first_ms = BACKOFF_FIRST_MS;
	h->backoff_most_ms = BACKOFF_MOST_MS;
	h->wake_at = UINT64_MAX;
	links_init(h);
	list_init(&h->peers);
	list_init(&h->watches);
	h->next_watch = &h->watches;
	list_init(&h->told);
	list_init(&h->dials);
	list_init(&h->lookups);
	list_init(&h->queries);
	list_init(&h->pings);
	uv_timer_init(opt->loop, &h->timer);
	*ret = h;
	return 0;
}

int host_new(const struct host_options *opt, struct host **ret, struct err *e)
{
	struct host *h;
	int r = host_make(opt, &h);

	if (r < 0)
		return err_sys(e, r, "starting the libp2p host");
	r = identify_serve(h);
	if (r == 0)
		r = ping_serve(h);
	assert(r == 0);
	r = listen_start(h, e);
	if (r < 0) {
		host_close(h, NULL, NULL);
		return r;
	}
	announce_update(h);
	h->look_at = host_now(h) + HOST_CHECK_MS;
	host_wake(h, h->look_at);
	*ret = h;
	return 0;
}
