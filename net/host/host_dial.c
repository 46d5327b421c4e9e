/*
 * Dials a peer.
 *
 * Normal path: dial_start collects the peer's addresses and looks up names; host_dial_step connects
 * to one address after the other, and to the next one in parallel if that takes more than
 * HOST_STAGGER_MS. The first connection that opens wins, the others are closed.
 * Failure cases:
 * - All addresses failed, or there is none: the callers of host_connect get -EHOSTUNREACH with the
 *   error of each address, and a kept peer is dialled again later.
 * - The peer connected to us meanwhile: the dial ends successfully.
 * - The dial was cancelled: its connections and lookups end by themselves, then it is freed.
 * No callback runs from within these functions, only from the host's timer.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/host/host_internal.h"
#include "util/clock.h"

/* ---- Name lookups for dials, in a limited number of threads of libuv's pool ---- */

struct lookup {
	struct list item; /* in host->lookups */
	struct host *host;
	struct dial *dial;
	bool begun;
	uv_work_t work;
	/* Used by the pool's thread between `begun` and its end. */
	struct multiaddr address;
	struct peerid peer;
	struct targets found;
	struct err why;
	int r;
};

static void work(uv_work_t *w)
{
	struct lookup *lookup = container_of(w, struct lookup, work);

	lookup->r = targets_look_up(&lookup->found, &lookup->address, &lookup->peer, &lookup->why);
}

static void start_queued(struct host *host);

static void after(uv_work_t *work, int status)
{
	struct lookup *lookup = container_of(work, struct lookup, work);
	struct host *host = lookup->host;

	if (status < 0)
		lookup->r = err_sys(&lookup->why, status, "name lookup");
	list_del(&lookup->item);
	host->n_lookups--;
	start_queued(host);
	dial_found(lookup->dial, lookup->r < 0 ? NULL : &lookup->found, &lookup->why);
	free(lookup);
}

static void start_queued(struct host *host)
{
	list_each_entry (struct lookup, lookup, &host->lookups, item) {
		if (host->n_lookups == HOST_LOOKUPS_MAX)
			return;
		if (lookup->begun)
			continue;
		lookup->begun = true;
		host->n_lookups++;
		uv_queue_work(host->opt.loop, &lookup->work, work, after);
	}
}

static int lookup_start(struct host *host, struct dial *dial, const struct multiaddr *address,
			const struct peerid *peer)
{
	struct lookup *lookup = calloc(1, sizeof(*lookup));

	if (!lookup)
		return -ENOMEM;
	lookup->host = host;
	lookup->dial = dial;
	lookup->address = *address;
	lookup->peer = *peer;
	list_add_tail(&host->lookups, &lookup->item);
	start_queued(host);
	return 0;
}

/* Cancels the lookups of @dial; returns for how many of them dial_found will not be called. */
static size_t lookup_drop(struct host *host, const struct dial *dial)
{
	size_t n = 0;

	list_each_entry_safe (struct lookup, lookup, &host->lookups, item) {
		if (lookup->dial != dial)
			continue;
		if (lookup->begun) {
			/* `after` is still called, soon if the work had not started. */
			uv_cancel((uv_req_t *)&lookup->work);
			continue;
		}
		list_del(&lookup->item);
		free(lookup);
		n++;
	}
	return n;
}

struct dial {
	struct list item; /* in host->dials */
	struct host *host;
	struct peer *peer; /* NULL: cancelled or complete */
	struct targets targets;
	size_t next;               /* index of the next target */
	size_t n_links, n_lookups; /* in progress */
	uint64_t next_at;          /* ms: when to try the next target */
	bool waiting;              /* queued until fewer than HOST_DIALS_MAX are in progress */
	bool is_additional;        /* the peer had a direct connection when the dial began */
	struct err why;            /* all errors so far, joined */
};

/* ---- ending ---- */

static void free_dial_if_done(struct dial *dial)
{
	struct host *host = dial->host;

	if (dial->peer || dial->n_links > 0 || dial->n_lookups > 0)
		return;
	list_del(&dial->item);
	host->n_dials--;
	free(dial);
	host_wake(host, host_now(host)); /* another dial may be queued */
	host_check_closed(host);
}

/* Detaches the dial from its peer. Connections and lookups in progress end by themselves. */
static void detach_dial(struct dial *dial)
{
	dial->peer->dial = NULL;
	dial->peer = NULL;
	dial->n_lookups -= lookup_drop(dial->host, dial);
	list_each_entry (struct link, link, &dial->host->links, item)
		if (link->dial == dial && !link->peer)
			conn_close(link->conn);
}

/* No address is left to try. The peer may have connected to us meanwhile. */
static void fail_dial(struct dial *dial)
{
	struct host *host = dial->host;
	struct peer *peer = dial->peer;

	if (dial->why.code == 0)
		err_set(&dial->why, -EHOSTUNREACH, "no known address of the peer can be dialled");
	detach_dial(dial);
	if (peer_link(peer))
		peer_serve_waiters(host, peer);
	else
		peer_finish_waiters(host, peer, dial->why.code, &dial->why);
	peer_schedule_dial(host, peer);
	peer_free_if_unused(host, peer);
	free_dial_if_done(dial);
}

void dial_cancel(struct dial *dial, const char *why)
{
	struct host *host = dial->host;
	struct peer *peer = dial->peer;
	struct err e = { 0 };

	err_set(&e, -ECANCELED, "%s", why);
	detach_dial(dial);
	peer_finish_waiters(host, peer, e.code, &e);
	free_dial_if_done(dial);
}

/* ---- connecting ---- */

static void format_sockaddr(const struct sockaddr *address, char out[64])
{
	char ip[INET6_ADDRSTRLEN] = "?";

	if (address->sa_family == AF_INET6) {
		const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)(const void *)address;

		uv_ip6_name(six, ip, sizeof(ip));
		snprintf(out, 64, "[%s]:%u", ip, ntohs(six->sin6_port));
	} else {
		const struct sockaddr_in *four = (const struct sockaddr_in *)(const void *)address;

		uv_ip4_name(four, ip, sizeof(ip));
		snprintf(out, 64, "%s:%u", ip, ntohs(four->sin_port));
	}
}

/* Appends an error, as far as there is room. */
static void add_error(struct dial *dial, const char *what)
{
	const struct err before = dial->why;

	err_set_cause(&dial->why, -EHOSTUNREACH, before.cause, "%s%s%s", before.msg,
		      before.msg[0] ? "; " : "", what);
}

static void add_target_error(struct dial *dial, const struct sockaddr *where, const struct err *why)
{
	struct err e = *why;
	char text[64];

	format_sockaddr(where, text);
	err_wrap(&e, e.code, "%s", text);
	add_error(dial, e.msg);
	if (why->code == -ENONET)
		dial->why.cause = ERR_OTHER_SECRET;
}

static void try_next(struct dial *dial)
{
	struct host *host = dial->host;
	const struct sockaddr *to = (const struct sockaddr *)&dial->targets.v[dial->next++];
	struct err e = { 0 };
	struct conn *conn;
	struct link *link;

	host->counts.dialled++;
	dial->next_at = host_now(host) + HOST_STAGGER_MS;
	if (conn_dial(&host->ctx, to, &dial->peer->id, host->opt.dial_timeout_ms, &conn, &e) < 0) {
		host->counts.dial_failures++;
		add_target_error(dial, to, &e);
		return;
	}
	host->n_conns++;
	if (link_make(host, conn, &link) < 0) {
		conn_close(conn);
		return;
	}
	link->dial = dial;
	dial->n_links++;
}

/* Tries the next address when it is due, or ends the dial. */
static void host_dial_step(struct dial *dial, uint64_t now)
{
	bool more;

	if (!dial->peer || dial->waiting)
		return;
	/* The peer may have connected to us meanwhile. */
	more = dial->is_additional || !peer_direct_link(dial->peer);
	while (more && dial->next < dial->targets.n && (dial->n_links == 0 || now >= dial->next_at))
		try_next(dial);
	if (more && dial->next < dial->targets.n)
		host_wake(dial->host, dial->next_at);
	else if (dial->n_links == 0 && !(more && dial->n_lookups > 0))
		fail_dial(dial);
}

void dial_lost(struct dial *dial, const struct link *link, const struct err *why)
{
	dial->n_links--;
	if (!dial->peer) {
		free_dial_if_done(dial);
		return;
	}
	if (conn_bytes_in(link->conn) > 0 && why->code != -ETIMEDOUT &&
	    !roam_is_same_ip(conn_remote(link->conn), conn_local(link->conn)))
		dial->peer->was_refused = true;
	if (why->code == -ENONET && !peer_link(dial->peer))
		dial->peer->other_secret_ns = clock_now_ns();
	add_target_error(dial, conn_remote(link->conn), why);
	host_dial_step(dial, host_now(dial->host));
}

void dial_won(struct dial *dial)
{
	dial->n_links--;
	if (dial->peer) {
		dial->peer->was_reached = true;
		detach_dial(dial);
	}
	free_dial_if_done(dial);
}

void dial_found(struct dial *dial, const struct targets *targets, const struct err *why)
{
	dial->n_lookups--;
	if (!dial->peer) {
		free_dial_if_done(dial);
		return;
	}
	for (size_t i = 0; targets && i < targets->n; i++)
		targets_add(&dial->targets, (const struct sockaddr *)&targets->v[i]);
	if (!targets)
		add_error(dial, why->msg);
	host_dial_step(dial, host_now(dial->host));
}

/* ---- starting ---- */

/* dial_tick continues. */
static void host_dial_begin(struct dial *dial)
{
	struct host *host = dial->host;
	struct multiaddr addresses[ADDRBOOK_PER_PEER_MAX];
	size_t n = addrbook_get(host->book, &dial->peer->id, host_now(host), addresses,
				ADDRBOOK_PER_PEER_MAX);

	dial->waiting = false;
	for (size_t i = 0; i < n; i++) {
		if (targets_add_ip(&dial->targets, &addresses[i]) == 0 ||
		    !targets_is_name(&addresses[i]))
			continue;
		if (lookup_start(host, dial, &addresses[i], &dial->peer->id) == 0)
			dial->n_lookups++;
		else
			add_error(dial, "out of memory for a name lookup");
	}
	host_wake(host, host_now(host));
}

void dial_start(struct host *host, struct peer *peer)
{
	struct dial *dial = calloc(1, sizeof(*dial));
	struct err why = { 0 };

	if (!dial) {
		err_sys(&why, -ENOMEM, "dialling");
		peer_finish_waiters(host, peer, why.code, &why);
		peer_schedule_dial(host, peer);
		return;
	}
	dial->host = host;
	dial->peer = peer;
	dial->is_additional = peer_direct_link(peer) != NULL;
	peer->dial = dial;
	peer->was_refused = false;
	list_add_tail(&host->dials, &dial->item);
	dial->waiting = host->n_dials++ >= HOST_DIALS_MAX;
	if (!dial->waiting)
		host_dial_begin(dial);
}

void dial_tick(struct host *host, uint64_t now)
{
	size_t at = 0;

	list_each_entry_safe (struct dial, dial, &host->dials, item) {
		if (at++ == HOST_DIALS_MAX)
			return;
		if (dial->waiting)
			host_dial_begin(dial);
		host_dial_step(dial, now);
	}
}
