/* The connections of the host, and their limits. */
#include <errno.h>
#include <stdlib.h>

#include "net/host/host_internal.h"
#include "types/reach.h"

#define LOG_AREA "host"
#include "util/log.h"

int link_make(struct host *host, struct conn *conn, struct link **ret)
{
	struct link *link = calloc(1, sizeof(*link));

	if (!link)
		return -ENOMEM;
	link->host = host;
	link->conn = conn;
	list_init(&link->of_peer);
	list_add_tail(&host->links, &link->item);
	host->n_links += !conn_is_relayed(conn);
	conn_set_arg(conn, link);
	*ret = link;
	return 0;
}

/* ---- connection limits ---- */

/* Circuits have limits of their own (relay.h). */
static bool is_counted(const struct link *link)
{
	return conn_is_open(link->conn) && !conn_is_relayed(link->conn);
}

static bool may_trim(const struct host *host, const struct link *link)
{
	return link->peer && !link->peer->kept && is_counted(link) &&
	       host_now(host) - conn_opened_ms(link->conn) >= host->opt.grace_ms;
}

static size_t count_open(const struct host *host)
{
	size_t n = 0;

	list_each_entry (struct link, link, &host->links, item)
		n += is_counted(link);
	return n;
}

/* The connection with the fewest streams. */
static struct link *find_least_used(const struct host *host)
{
	struct link *least = NULL;

	list_each_entry (struct link, link, &host->links, item)
		if (may_trim(host, link) &&
		    (!least || conn_streams(link->conn) < conn_streams(least->conn)))
			least = link;
	return least;
}

void links_trim(struct host *host)
{
	struct link *least;

	if (host->opt.high_water == 0 || host->n_links <= host->opt.high_water ||
	    count_open(host) <= host->opt.high_water)
		return;
	while (count_open(host) > host->opt.low_water && (least = find_least_used(host)))
		conn_close(least->conn);
}

/* ---- events of connections ---- */

/* Assigns the connection to its peer. -EACCES: rejected. */
static int assign_peer(struct host *host, struct link *link)
{
	const struct peerid *id = conn_peer(link->conn);
	struct peer *peer;
	int r;

	if (host->closing || peerid_equal(id, &host->opt.self->id))
		return -EACCES;
	r = peer_make(host, id, &peer);
	if (r < 0)
		return r;
	if (peer->n_links == HOST_PER_PEER_MAX)
		return -EACCES;
	/* The peer may have a new address, so that nothing ends the older connections. */
	list_each_entry (const struct link, old, &peer->links, of_peer)
		conn_check(old->conn);
	link->peer = peer;
	list_add_tail(&peer->links, &link->of_peer);
	peer->n_links++;
	return 0;
}

static void on_open(void *arg, struct conn *conn)
{
	struct host *host = arg;
	struct link *link = conn_arg(conn);
	struct multiaddr remote;
	int r = assign_peer(host, link);

	if (!conn_is_dialer(conn) && !conn_is_relayed(conn))
		host->n_upgrading--;
	if (r < 0) {
		host->counts.refused++;
		conn_close(conn);
		return;
	}
	if (conn_is_relayed(conn)) {
		identify_request(link);
		circuits_note_open(link);
		return;
	}
	if (link->peer->kept)
		flood_excuse(&host->flood, &link->from);
	announce_address_of(conn_remote(conn), &remote);
	host->reached =
	    host->reached || (!conn_is_dialer(conn) && reach_of(&remote) == REACH_WORLD);
	if (link->dial)
		dial_won(link->dial);
	link->dial = NULL;
	session_note_answer(link);
	identify_request(link);
	links_trim(host);
}

static void count_failure(struct host *host, const struct conn *conn, const struct err *why)
{
	if (!conn_is_dialer(conn))
		host->n_upgrading--;
	else if (why->code != -ECANCELED)
		host->counts.dial_failures++;
	if (why->code == -ENONET)
		host->counts.bad_first_token++;
	else if (why->code == -EPROTO || why->code == -EACCES)
		host->counts.bad_handshake++;
}

/* Logged at debug level only: any stranger can cause it. */
static void log_end(const struct conn *conn, const struct err *why)
{
	struct buf remote = BUF_INIT(0);
	struct multiaddr address;

	if (!log_enabled(LOG_LEVEL_DEBUG))
		return;
	announce_address_of(conn_remote(conn), &address);
	if (multiaddr_format(&address, &remote) == 0 && buf_terminate(&remote) == 0)
		log_dbg("connection with %s ended: %s", (const char *)remote.data, why->msg);
	buf_deinit(&remote);
}

static void host_link_end(struct link *link, const struct err *why)
{
	struct host *host = link->host;
	struct peer *peer = link->peer;
	struct host_circuit *circuit = link->circuit;
	const bool is_direct = !conn_is_relayed(link->conn);

	if (is_direct)
		log_end(link->conn, why);
	if (is_direct && conn_opened_ms(link->conn) == 0)
		count_failure(host, link->conn, why);
	if (circuit) {
		circuit->conn = NULL;
		link->circuit = NULL;
		circuit->ended(circuit, why);
	}
	if (link->dial)
		dial_lost(link->dial, link, why);
	list_del(&link->item);
	list_del(&link->of_peer);
	session_note_end(link);
	free(link);
	host->n_links -= is_direct;
	if (!peer)
		return;
	peer->n_links--;
	peer_lost(host, peer);
}

static void host_link_on_closed(void *arg, struct conn *conn, const struct err *why)
{
	struct host *host = arg;
	struct link *link = conn_arg(conn);

	if (!conn_is_relayed(conn)) {
		host->counts.bytes_in += conn_bytes_in(conn);
		host->counts.bytes_out += conn_bytes_out(conn);
	}
	host->n_conns--;
	if (link)
		host_link_end(link, why);
	host_check_closed(host);
}

static void on_inbound(void *arg, struct conn *conn, struct stream *stream)
{
	struct host *host = arg;

	/* A stream that is not accepted is reset. */
	stream_accept(stream, host->offers, host->n_offers);
}

void links_init(struct host *host)
{
	list_init(&host->links);
	host->ctx = (struct conn_context){ .loop = host->opt.loop,
					   .self = host->opt.self,
					   .psk = host->opt.psk,
					   .open = on_open,
					   .inbound = on_inbound,
					   .closed = host_link_on_closed,
					   .arg = host };
}
