/* Keeps members connected, and exchanges their states. Addresses: cluster/members/. */
#include <string.h>

#include "consensus/raft/availability.h"
#include "util/clock.h"

#define STATE_MS 1000
#define DIAL_MS 5000     /* time between two attempts to dial members that are offline */
#define FOREIGN_MS 60000 /* silence after which a peer of another cluster is forgotten */

/* ---- states ---- */

static bool is_relayed(const struct raft_node *node, const struct raft_server *server)
{
	struct peerid peer, hop;

	if (peerid_parse(server->address, strlen(server->address), &peer, NULL) < 0)
		return false;
	hop = transport_first_hop(node->transport, &peer);
	return !peerid_equal(&hop, &peer);
}

struct peer_state peerset_own_state(const struct raft_node *node)
{
	const struct raft_configuration *configuration = core_members(node->core);
	struct peer_state state = { .id = node->peer.id,
				    .disk_error = availability_disk_error(node) };
	struct core_state core;

	raft_node_state(node, &core);
	state.term = core.term;
	state.committed = core.committed;
	state.applied = core.applied;
	state.role = (uint8_t)core.role;
	for (unsigned i = 0; i < configuration->n; i++)
		if (configuration->servers[i].role == RAFT_VOTER &&
		    is_relayed(node, &configuration->servers[i]))
			state.relayed++;
	return state;
}

static void send_state(struct raft_node *node)
{
	const struct raft_configuration *configuration = core_members(node->core);
	const struct peer_state state = peerset_own_state(node);
	bool dial = clock_mono_ms() >= node->peerset.dial_ms;

	for (unsigned i = 0; i < configuration->n; i++) {
		const char *address = configuration->servers[i].address;
		struct peerid peer;

		if (peerid_parse(address, strlen(address), &peer, NULL) < 0 ||
		    peerid_equal(&peer, &node->opt.self))
			continue;
		if (dial)
			transport_keep(node->transport, &peer);
		if (transport_is_up(node->transport, &peer))
			transport_send(node->transport, &peer, FRAME_STATE, &state, sizeof(state),
				       NULL, 0, NULL);
	}
	if (dial)
		node->peerset.dial_ms = clock_mono_ms() + DIAL_MS;
}

void peerset_handle_state(struct raft_node *node, const struct peerid *from, const uint8_t *body,
			  size_t n)
{
	struct peerset *peerset = &node->peerset;
	size_t i = 0;

	if (n != sizeof(struct peer_state))
		return;
	while (i < peerset->n_reports && !peerid_equal(&peerset->reports[i].peer, from))
		i++;
	if (i == CONSENSUS_PEERS_MAX) { /* the peer that was silent for longest is no member */
		i = 0;
		for (size_t k = 1; k < peerset->n_reports; k++)
			if (peerset->reports[k].received_ms < peerset->reports[i].received_ms)
				i = k;
	}
	if (i == peerset->n_reports)
		peerset->n_reports++;
	peerset->reports[i].peer = *from;
	peerset->reports[i].received_ms = clock_mono_ms();
	memcpy(&peerset->reports[i].state, body, n);
}

/* ---- peers of other clusters ---- */

void peerset_note_peer(struct raft_node *node, const struct peerid *peer, bool elsewhere)
{
	struct peerset *peerset = &node->peerset;
	size_t i = 0;

	while (i < peerset->n_foreign && !peerid_equal(&peerset->foreign[i].peer, peer))
		i++;
	if (!elsewhere && i < peerset->n_foreign)
		peerset->foreign[i] = peerset->foreign[--peerset->n_foreign];
	if (!elsewhere)
		return;
	if (i == CONSENSUS_PEERS_MAX) {
		i = 0;
		for (size_t k = 1; k < peerset->n_foreign; k++)
			if (peerset->foreign[k].received_ms < peerset->foreign[i].received_ms)
				i = k;
		peerset->foreign[i] = peerset->foreign[--peerset->n_foreign];
		i = peerset->n_foreign;
	}
	if (i == peerset->n_foreign)
		peerset->foreign[peerset->n_foreign++] =
		    (struct foreign_peer){ .peer = *peer, .since_ms = clock_mono_ms() };
	peerset->foreign[i].received_ms = clock_mono_ms();
	peerset->foreign[i].hellos++;
}

const struct foreign_peer *peerset_find_foreign(const struct raft_node *node,
						const struct peerid *peer)
{
	const struct peerset *peerset = &node->peerset;

	for (size_t i = 0; i < peerset->n_foreign; i++)
		if (peerid_equal(&peerset->foreign[i].peer, peer))
			return clock_mono_ms() - peerset->foreign[i].received_ms < FOREIGN_MS
				   ? &peerset->foreign[i]
				   : NULL;
	return NULL;
}

void peerset_send_hello(struct raft_node *node, const struct peerid *peer)
{
	transport_send(node->transport, peer, FRAME_STATE, NULL, 0, NULL, 0, NULL);
}

/* Members of a cluster that this peer has left keep sending to it, and learn from our hello that it
 * belongs to another one. A single hello may be an answer to ours and is not answered, or two
 * clusters would exchange hellos forever. */
static void greet_foreign_peers(struct raft_node *node)
{
	struct peerset *peerset = &node->peerset;
	int64_t now = clock_mono_ms();

	for (size_t i = 0; i < peerset->n_foreign; i++) {
		struct foreign_peer *foreign = &peerset->foreign[i];

		if (foreign->greeted_ms > 0 &&
		    (foreign->hellos < 2 || now - foreign->greeted_ms < HELLO_AGAIN_MS))
			continue;
		foreign->greeted_ms = now;
		foreign->hellos = 0;
		peerset_send_hello(node, &foreign->peer);
	}
}

void peerset_gossip_update(struct raft_node *node)
{
	struct peerset *peerset = &node->peerset;
	int64_t now = clock_mono_ms();

	if (node->phase != PHASE_BLANK)
		greet_foreign_peers(node);
	if (node->core && now >= peerset->state_ms) {
		peerset->state_ms = now + STATE_MS;
		send_state(node);
	}
}
