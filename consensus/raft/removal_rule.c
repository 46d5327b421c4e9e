/* Decides whether the members that remain after a removal can still elect a leader. */
#include <errno.h>
#include <string.h>

#include "consensus/raft/raft_node_internal.h"

#define SILENT_MS 5000 /* Members send their state every second. */

/* The voters that would remain. */
struct remaining {
	unsigned all;
	unsigned fit;           /* They are heard, and can write to their disks. */
	unsigned least_relayed; /* the lowest peer_state.relayed among the fit ones */
	struct buf unfit;       /* the IDs of the others */
};

static bool is_silent(const struct raft_node *node, const struct raft_server *server)
{
	return server->id != node->peer.id && node_status_silent_ms(node, server->id) >= SILENT_MS;
}

/* Returns the last state of @server, which is zeroed if it has sent none. */
static struct peer_state state_of(const struct raft_node *node, const struct raft_server *server)
{
	if (server->id == node->peer.id)
		return peerset_own_state(node);
	for (size_t i = 0; i < node->peerset.n_reports; i++)
		if (node->peerset.reports[i].state.id == server->id)
			return node->peerset.reports[i].state;
	return (struct peer_state){ .id = server->id };
}

static void count_voter(const struct raft_node *node, const struct raft_server *server,
			struct remaining *voters)
{
	const struct peer_state state = state_of(node, server);

	voters->all++;
	if (is_silent(node, server) || state.disk_error) {
		buf_printf(&voters->unfit, "%s%s", voters->unfit.len > 0 ? ", " : "",
			   server->address);
		return;
	}
	voters->fit++;
	if (state.relayed < voters->least_relayed)
		voters->least_relayed = state.relayed;
}

int removal_check_majority(const struct raft_node *node, const struct raft_server *leaving,
			   struct err *e)
{
	const struct raft_configuration *configuration = core_members(node->core);
	struct remaining voters = { .least_relayed = UINT8_MAX,
				    .unfit = BUF_INIT(ANSWER_TEXT_MAX / 2) };
	int r = 0;

	if (is_silent(node, leaving)) /* The others already do without its vote and its circuits. */
		return 0;
	for (unsigned i = 0; i < configuration->n; i++)
		if (configuration->servers[i].role == RAFT_VOTER &&
		    &configuration->servers[i] != leaving)
			count_voter(node, &configuration->servers[i], &voters);
	if (voters.all == 0)
		r = err_set(e, -EPERM,
			    "the peer is the only voter; to remove its pins, use rm -r state");
	else if (voters.fit <= voters.all / 2)
		r = err_set(e, -EHOSTUNREACH,
			    "the removal would leave no majority, because %u of the %u remaining "
			    "peers cannot be reached or cannot write (%.*s): first start, repair "
			    "or remove those",
			    voters.all - voters.fit, voters.all, (int)voters.unfit.len,
			    (const char *)voters.unfit.data);
	else if (voters.fit <= voters.all / 2 + voters.least_relayed)
		r = err_set(
		    e, -EHOSTUNREACH,
		    "the removal would leave no majority, because the remaining peers reach "
		    "each other only through a relay: first open the port of one of them, "
		    "and wait until its peers/list shows no \"via:\"");
	buf_deinit(&voters.unfit);
	return r;
}

bool removal_is_confirmed(const struct raft_node *node, const struct raft_server *leaving,
			  uint64_t index)
{
	const struct raft_configuration *configuration = core_members(node->core);
	unsigned voters = 0, confirmed = 0;

	for (unsigned i = 0; i < configuration->n; i++) {
		const struct raft_server *server = &configuration->servers[i];

		if (server->role != RAFT_VOTER || server == leaving)
			continue;
		voters++;
		confirmed +=
		    server->id == node->peer.id || core_match(node->core, server->id) >= index;
	}
	return confirmed > voters / 2;
}

int removal_may_begin(struct consensus *consensus, const struct peerid *peer, struct err *e)
{
	const struct raft_node *node = raft_node_of(consensus);
	const struct raft_server *leaving = peerset_find_address(node, peerid_text(peer).s);
	struct peerid leader;

	return leaving && raft_node_leader(node, &leader) ? removal_check_majority(node, leaving, e)
							  : 0;
}
