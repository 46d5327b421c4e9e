/*
 * Serves and requests identify and identify push.
 *
 * Normal path: identify_request sends a request on each new connection; when the answer is
 * complete, the peer is up and watches are notified. Peers also send changes by themselves (push).
 * Failure cases:
 * - No answer within IDENTIFY_TIMEOUT_MS, or a malformed one: callers of host_connect get -EPROTO,
 *   and the request is repeated after HOST_IDENTIFY_RETRY_MS. A circuit is closed instead.
 * - The connection ends: its requests end with it.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "net/connection/yamux.h"
#include "net/host/host_internal.h"
#include "types/reach.h"

#define LOG_AREA "host"
#include "util/log.h"

static const char *const ask_protocol[] = { IDENTIFY_PROTOCOL };
static const char *const push_protocol[] = { IDENTIFY_PUSH_PROTOCOL };

/* An identify message being received, requested or pushed. Ends with its stream. */
struct query {
	struct list item; /* in host->queries */
	struct link *link;
	struct stream *stream;
	bool asked;
	struct identify_reader reader;
};

/* ---- sending ---- */

/* Returns the narrowest scope that the two peers may share. The peer behind a circuit counts as
 * another machine, which may be in the same network. */
static enum reach shared_reach(const struct conn *conn)
{
	struct multiaddr remote;

	if (conn_is_relayed(conn))
		return REACH_NETWORK;
	announce_address_of(conn_remote(conn), &remote);
	return reach_of(&remote);
}

static size_t put_addresses(const struct host *host, const struct conn *conn,
			    struct identify_bytes *out)
{
	bool far = shared_reach(conn) != REACH_MACHINE;
	size_t n = 0;

	for (size_t i = 0; i < host->n_addresses; i++) {
		const struct multiaddr *address = &host->addresses[i];

		if (!far || reach_of(address) != REACH_MACHINE)
			out[n++] = (struct identify_bytes){ address->bytes, address->len };
	}
	return n;
}

/* `observed` has the address of the remote socket and nothing else, since the peer may announce it
 * as its own. */
static int host_write_identify(const struct host *host, const struct conn *conn, struct buf *out)
{
	struct identify_bytes addrs[HOST_ANNOUNCED_MAX], protocols[HOST_PROTOCOLS_MAX];
	struct identify id = { .addrs = addrs, .protocols = protocols };
	/* protobuf PublicKey: type Ed25519, then the bytes of the key */
	uint8_t key[4 + 32] = { 0x08, 0x01, 0x12, 0x20 };
	struct multiaddr observed;
	int r;

	memcpy(key + 4, host->opt.self->public_key, 32);
	id.public_key = (struct identify_bytes){ key, sizeof(key) };
	id.agent =
	    (struct identify_bytes){ (const uint8_t *)host->opt.agent, strlen(host->opt.agent) };
	if (!conn_is_relayed(conn)) {
		announce_address_of(conn_remote(conn), &observed);
		id.observed = (struct identify_bytes){ observed.bytes, observed.len };
	}
	id.n_addrs = put_addresses(host, conn, addrs);
	for (size_t i = 0; i < host->n_offers; i++) {
		const char *name = host->offers[i].name;

		protocols[id.n_protocols++] =
		    (struct identify_bytes){ (const uint8_t *)name, strlen(name) };
	}
	do { /* if the message is too large, leave out addresses, the last ones first */
		r = identify_write(&id, out);
	} while (r == -EFBIG && id.n_addrs-- > 0);
	return r;
}

/* Sends our message and closes the stream. */
static void send_ours(struct host *host, struct stream *stream)
{
	struct buf out = BUF_INIT(0);
	int r = host_write_identify(host, stream_conn(stream), &out);

	if (r == 0)
		r = stream_write(stream, out.data, out.len);
	buf_deinit(&out);
	if (r < 0)
		stream_reset(stream, YAMUX_RESET_PROTOCOL);
	else
		stream_close(stream);
}

static void ignore_data(void *arg, struct stream *stream, const uint8_t *data, size_t n)
{
}

static void ignore_end(void *arg, struct stream *stream, int why)
{
}

static const struct stream_ops send_ops = { .data = ignore_data, .ended = ignore_end };

static void on_request(void *arg, struct stream *stream)
{
	stream_own(stream, &send_ops, NULL);
	send_ours(arg, stream);
}

void identify_push_all(struct host *host)
{
	list_each_entry (struct peer, peer, &host->peers, item) {
		struct stream *stream;

		if (peer->up && peer_speaks(peer, IDENTIFY_PUSH_PROTOCOL) &&
		    host_open(host, &peer->id, push_protocol, 1, &send_ops, NULL, &stream) == 0)
			send_ours(host, stream);
	}
}

/* ---- receiving ---- */

static void query_free(struct query *query)
{
	query->link->peer->asks -= query->asked;
	list_del(&query->item);
	identify_reader_clear(&query->reader);
	free(query);
}

/* The request failed. Unless another one is pending, callers of host_connect get the error, and
 * identify is sent again later. */
static void retry_later(struct link *link, const struct err *why)
{
	struct host *host = link->host;
	struct peer *peer = link->peer;

	if (conn_is_relayed(link->conn))
		conn_close(link->conn);
	if (peer->up || peer->asks > 0 || !peer_link(peer))
		return;
	peer_finish_waiters(host, peer, -EPROTO, why);
	peer->ask_at = host_now(host) + HOST_IDENTIFY_RETRY_MS;
	host_wake(host, peer->ask_at);
}

static void query_fail(struct query *query, const struct err *why)
{
	struct link *link = query->link;
	bool asked = query->asked;

	log_dbg("%s", why->msg);
	query_free(query);
	if (asked)
		retry_later(link, why);
}

static void learn_addresses(struct host *host, const struct link *link, const struct identify *id)
{
	const enum reach shared = shared_reach(link->conn);
	struct multiaddr address;

	addrbook_expire_announced(host->book, &link->peer->id, host_now(host));
	for (size_t i = 0; i < id->n_addrs; i++)
		if (multiaddr_from_bytes(id->addrs[i].p, id->addrs[i].n, &address, NULL) == 0 &&
		    reach_of(&address) != REACH_NOWHERE && reach_of(&address) >= shared)
			addrbook_add(host->book, &link->peer->id, &address, ADDRBOOK_ANNOUNCED,
				     host_now(host));
}

/* Our address as the peer sees it on a connection that we dialled; with NAT it differs from
 * ours. */
static void take_observed(const struct link *link, const struct identify *id)
{
	struct multiaddr address;

	if (conn_is_dialer(link->conn) && !conn_is_relayed(link->conn) &&
	    multiaddr_from_bytes(id->observed.p, id->observed.n, &address, NULL) == 0 &&
	    reach_of(&address) == REACH_WORLD)
		link->peer->seen_len = multiaddr_ip(&address, link->peer->seen_ip);
}

/* Protocols beyond the size limit are left out. */
static void take_protocols(const struct identify *id, struct buf *out)
{
	for (size_t i = 0; i < id->n_protocols; i++) {
		const struct identify_bytes *name = &id->protocols[i];

		if (buf_reserve(out, name->n + 1) == 0) {
			buf_append(out, name->p, name->n);
			buf_byte(out, '\0');
		}
	}
}

static void apply_identify(struct host *host, const struct link *link, const struct identify *id)
{
	struct peer *peer = link->peer;
	struct buf now = BUF_INIT(HOST_SPOKEN_BYTES_MAX);
	size_t n = id->agent.n < sizeof(peer->agent) - 1 ? id->agent.n : sizeof(peer->agent) - 1;
	bool changed;

	take_protocols(id, &now);
	changed = now.len != peer->protocols.len ||
		  (now.len > 0 && memcmp(now.data, peer->protocols.data, now.len) != 0);
	buf_deinit(&peer->protocols);
	peer->protocols = now;
	if (n > 0)
		memcpy(peer->agent, id->agent.p, n);
	peer->agent[n] = '\0';
	take_observed(link, id);
	learn_addresses(host, link, id);
	if (conn_is_relayed(link->conn)) {
		/* A new circuit or a push means that one of the peers may have moved. */
		host_end_backoff(host, peer);
		host_wake(host, peer->next_dial);
	}
	peer_identified(host, peer, changed);
}

static void query_data(void *arg, struct stream *stream, const uint8_t *data, size_t n)
{
	struct query *query = arg;
	struct err e = { 0 };

	if (identify_feed(&query->reader, data, n, &e) == 0)
		return;
	stream_reset(stream, YAMUX_RESET_PROTOCOL);
	query_fail(query, &e);
}

static void query_eof(void *arg, struct stream *stream)
{
	struct query *query = arg;
	struct link *link = query->link;
	const bool asked = query->asked;
	struct identify id;
	struct err e = { 0 };
	int r = identify_finish(&query->reader, &id, &e);

	stream_close(stream);
	if (r < 0) {
		query_fail(query, &e);
		return;
	}
	query_free(query);
	apply_identify(link->host, link, &id);
	identify_clear(&id);
	if (asked && conn_is_open(link->conn))
		circuits_note_answer(link);
}

static void query_ended(void *arg, struct stream *stream, int why)
{
	struct err e = { 0 };

	err_sys(&e, why, "identify");
	query_fail(arg, &e);
}

static const struct stream_ops query_ops = { .data = query_data,
					     .eof = query_eof,
					     .ended = query_ended };

static struct query *query_new(struct link *link, bool asked)
{
	struct query *query = calloc(1, sizeof(*query));

	if (!query)
		return NULL;
	query->link = link;
	query->asked = asked;
	link->peer->asks += asked;
	identify_reader_init(&query->reader);
	list_add_tail(&link->host->queries, &query->item);
	return query;
}

void identify_request(struct link *link)
{
	struct query *query = query_new(link, true);
	struct err e = { 0 };
	int r = -ENOMEM;

	if (query)
		r = stream_open(link->conn, ask_protocol, 1, false, &query_ops, query,
				&query->stream);
	if (r == 0) {
		stream_end_within(query->stream, IDENTIFY_TIMEOUT_MS);
		return;
	}
	err_sys(&e, r, "identify");
	if (query)
		query_fail(query, &e);
	else
		retry_later(link, &e);
}

static size_t count_pushes(const struct host *host, const struct peer *peer)
{
	size_t n = 0;

	list_each_entry (const struct query, query, &host->queries, item)
		n += !query->asked && query->link->peer == peer;
	return n;
}

static void push_accepted(void *arg, struct stream *stream)
{
	struct link *link = conn_arg(stream_conn(stream));
	struct query *query = NULL;

	if (count_pushes(link->host, link->peer) < HOST_PUSHES_MAX)
		query = query_new(link, false);
	if (!query) {
		stream_reset(stream, YAMUX_RESET_LIMIT);
		return;
	}
	query->stream = stream;
	stream_own(stream, &query_ops, query);
	stream_end_within(stream, IDENTIFY_TIMEOUT_MS);
}

void identify_tick(struct host *host, uint64_t now)
{
	list_each_entry (struct peer, peer, &host->peers, item) {
		struct link *link = peer_link(peer);

		if (!link || peer->up || peer->asks > 0)
			continue;
		if (now >= peer->ask_at)
			identify_request(link);
		else
			host_wake(host, peer->ask_at);
	}
}

int identify_serve(struct host *host)
{
	const struct stream_protocol ask = { IDENTIFY_PROTOCOL, on_request, host };
	const struct stream_protocol push = { IDENTIFY_PUSH_PROTOCOL, push_accepted, host };
	int r = host_serve(host, &ask);

	return r < 0 ? r : host_serve(host, &push);
}
