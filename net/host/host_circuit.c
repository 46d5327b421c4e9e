/*
 * The host's connections through a relay.
 *
 * Both peers rank their connections in the same way (link_rank), and new streams use the best one.
 * A circuit is closed only after a better connection has answered an identify request. That answer
 * proves that the better connection is alive, and that the other peer has accepted it too. So the
 * peer stays up on both sides, and a dead connection never displaces a circuit.
 */
#include <errno.h>

#include "net/host/host_internal.h"

enum link_rank link_rank(const struct link *link)
{
	bool is_smaller;

	if (!conn_is_relayed(link->conn))
		return RANK_DIRECT;
	is_smaller = peerid_compare(host_self(link->host), &link->peer->id) < 0;
	return is_smaller == conn_is_dialer(link->conn) ? RANK_FROM_SMALLER : RANK_FROM_GREATER;
}

void circuits_note_open(struct link *link)
{
	list_each_entry (struct link, other, &link->peer->links, of_peer)
		if (conn_is_open(other->conn) && link_rank(other) > link_rank(link))
			identify_request(other);
}

void circuits_note_answer(struct link *link)
{
	list_each_entry (struct link, other, &link->peer->links, of_peer) {
		if (link_rank(other) >= link_rank(link) || other->retire_at > 0)
			continue;
		other->retire_at = host_now(link->host) + HOST_RETIRE_MS;
		host_wake(link->host, other->retire_at);
	}
	if (link->circuit)
		link->circuit->answered(link->circuit);
}

void circuits_tick(struct host *host, uint64_t now)
{
	list_each_entry (struct link, link, &host->links, item) {
		if (link->retire_at > now) {
			host_wake(host, link->retire_at);
		} else if (link->retire_at > 0) {
			link->retire_at = 0;
			if (peer_link(link->peer) != link)
				conn_close(link->conn);
		}
	}
}

bool host_is_direct(const struct host *host, const struct peerid *peer)
{
	return peer_direct_link(peer_find(host, peer)) != NULL;
}

bool host_relay_of(const struct host *host, const struct peerid *peer, struct peerid *ret)
{
	const struct link *link = peer_link(peer_find(host, peer));

	if (!link || !link->circuit)
		return false;
	*ret = link->circuit->via;
	return true;
}

int host_open_direct(struct host *host, const struct peerid *peer, const char *const *protocol,
		     const struct stream_ops *ops, void *arg, struct stream **ret)
{
	const struct peer *entry = peer_find(host, peer);
	struct conn *newest = NULL;

	if (!peer_direct_link(entry))
		return -ENOTCONN;
	list_each_entry (const struct link, link, &entry->links, of_peer)
		if (conn_is_open(link->conn) && !conn_is_relayed(link->conn))
			newest = link->conn;
	conn_check(newest);
	return stream_open(newest, protocol, 1, peer_speaks(entry, *protocol), ops, arg, ret);
}

int host_add_circuit(struct host *host, struct host_circuit *circuit, struct stream *stream,
		     const uint8_t *early, size_t n_early)
{
	struct conn *conn;
	struct link *link;
	int r = conn_adopt(&host->ctx, stream, circuit->is_dialer, &circuit->peer, early, n_early,
			   &conn);

	if (r < 0)
		return r;
	host->n_conns++;
	r = link_make(host, conn, &link);
	if (r < 0) {
		conn_close(conn);
		return r;
	}
	link->circuit = circuit;
	circuit->conn = conn;
	return 0;
}

void host_close_circuit(struct host_circuit *circuit)
{
	struct link *link = conn_arg(circuit->conn);

	link->circuit = NULL;
	circuit->conn = NULL;
	conn_close(link->conn);
}
