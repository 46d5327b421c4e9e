/* Membership changes on the leader, one step at a time. A new member becomes a spare, then a
 * standby, which receives the log, and then a voter. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/raft/raft_node_internal.h"
#include "util/clock.h"

#define LOG_AREA "raft"
#include "util/log.h"

#define CHANGE_MS (10 * 60 * 1000) /* time limit for a change */
#define CAUGHT_UP_ENTRIES 64       /* missing entries with which a standby may become a voter */
#define REMOVAL_CHECK_MS 2000      /* minimum time between two checks whether a peer was removed */
#define CONFIRM_MS 10000           /* time limit for the entry that such a check proposes */

struct change {
	struct list item;
	bool removal;
	struct peerid peer;
	char address[PEERID_TEXT_MAX];
	uint64_t id; /* server ID of a new member */
	struct peerid asker;
	uint64_t request;
	int64_t until_ms;
	uint64_t removed; /* server ID that was removed */
	uint64_t probe;   /* index of the entry that shows which voters are up, or 0 */
};

/* ---- answers ---- */

void peerset_send_answer(struct raft_node *node, const struct peerid *asker, uint64_t request,
			 int status, const char *text)
{
	struct answer answer = { .request = request, .status = status };
	size_t n = strnlen(text, ANSWER_TEXT_MAX);

	if (peerid_equal(asker, &node->opt.self)) {
		node->peerset.answered(node, request, status, text);
		return;
	}
	memcpy(answer.text, text, n);
	transport_send(node->transport, asker, FRAME_ANSWER, &answer,
		       offsetof(struct answer, text) + n, NULL, 0, NULL);
}

static void finish_change(struct raft_node *node, struct change *change, int status,
			  const char *text)
{
	list_del(&change->item);
	peerset_send_answer(node, &change->asker, change->request, status, text);
	if (status == 0)
		log_info("%s is %s", change->address, change->removal ? "removed" : "added");
	free(change);
}

/* ---- steps ---- */

static void send_removed(struct raft_node *node, const struct peerid *peer, uint64_t id)
{
	if (!peerid_equal(peer, &node->opt.self))
		transport_send(node->transport, peer, FRAME_REMOVED, &id, sizeof(id), NULL, 0,
			       NULL);
}

static int take_step(struct raft_node *node, const struct change *change, enum core_change what,
		     uint64_t id)
{
	int status = core_change(node->core, what, id, change->address);

	return status == -EBUSY || status == -EAGAIN ? 0 : status;
}

/* @server: the server that the configuration has for the peer; NULL: none. 1: the change is
 * complete, once the configuration is committed; 0: it is not; -errno: refused, as @e says. */
static int advance_removal(struct raft_node *node, struct change *change,
			   const struct raft_server *server, struct err *e)
{
	if (!server && change->removed == 0)
		return err_set(e, -ENOENT, "the peer is not in the cluster");
	if (!server)
		return 1;
	if (removal_check_majority(node, server, e) < 0)
		return e->code;
	/* New members count as soon as their entry is in the log, and only their own majority can
	 * take that back. A voter may have died a moment ago, so they first have to answer. */
	if (change->probe == 0)
		change->probe = core_probe(node->core);
	if (change->probe == 0 || !removal_is_confirmed(node, server, change->probe))
		return 0;
	change->removed = server->id;
	return take_step(node, change, CORE_REMOVE, server->id);
}

static int advance_addition(struct raft_node *node, const struct change *change,
			    const struct raft_server *server, uint64_t last, struct err *e)
{
	/* Members refuse to read a larger configuration. */
	if (!server && core_members(node->core)->n >= CONSENSUS_PEERS_MAX)
		return err_set(e, -ENOSPC, "the cluster has the maximum of 64 peers");
	if (!server)
		return take_step(node, change, CORE_ADD, change->id);
	if (server->id != change->id) /* the peer lost its data and has a new identity */
		return take_step(node, change, CORE_REMOVE, server->id);
	if (server->role == RAFT_SPARE)
		return take_step(node, change, CORE_FOLLOW, server->id);
	if (server->role == RAFT_VOTER)
		return 1;
	return last > core_match(node->core, server->id) + CAUGHT_UP_ENTRIES
		   ? 0
		   : take_step(node, change, CORE_PROMOTE, server->id);
}

static void advance_change(struct raft_node *node, struct change *change)
{
	const struct raft_server *server = peerset_find_address(node, change->address);
	struct err e = { 0 };
	struct core_state state;
	int status;

	/* A peer without a vote asks to join until it has one, also after its removal. Server IDs
	 * are never used again. While a change is not committed, this is unknown, and no peer can
	 * be added. */
	if (!change->removal && core_has_removed(node->core, change->id)) {
		send_removed(node, &change->peer, change->id);
		finish_change(node, change, -ECANCELED, "the peer was removed");
		return;
	}
	core_state(node->core, &state);
	status = change->removal ? advance_removal(node, change, server, &e)
				 : advance_addition(node, change, server, state.last, &e);
	if (status < 0) {
		finish_change(node, change, status, e.code ? e.msg : strerror(-status));
	} else if (status == 1 && state.uncommitted == 0) {
		if (change->removal)
			send_removed(node, &change->peer, change->removed);
		finish_change(node, change, 0, "");
	} else if (clock_mono_ms() >= change->until_ms) {
		finish_change(
		    node, change, -ETIMEDOUT,
		    "timed out; the change may still be committed, check before retrying");
	} else if (!core_is_changing(node->core)) { /* this one waits: others may proceed */
		list_del(&change->item);
		list_add_tail(&node->peerset.changes, &change->item);
	}
}

static void cancel_changes(struct raft_node *node)
{
	const char *leader = node->core ? core_leader(node->core) : NULL;

	list_each_entry_safe (struct change, change, &node->peerset.changes, item)
		finish_change(node, change, -EAGAIN, leader ? leader : "");
}

void peerset_change_update(struct raft_node *node)
{
	struct peerset *peerset = &node->peerset;

	if (!node->core || !core_leads(node->core))
		cancel_changes(node);
	else if (!core_is_changing(node->core) && !list_empty(&peerset->changes))
		advance_change(node, container_of(peerset->changes.next, struct change, item));
}

void peerset_cancel_requests(struct raft_node *node, const char *why)
{
	cancel_changes(node);
	list_each_entry_safe (struct consensus_peer, peer, &node->peerset.requests, item) {
		list_del(&peer->item);
		peer->done(peer, err_set(&peer->error, -EROFS, "%s", why));
	}
}

/* ---- requests ---- */

static struct change *find_change(struct raft_node *node, const struct peerid *peer, bool removal)
{
	list_each_entry (struct change, change, &node->peerset.changes, item)
		if (change->removal == removal && peerid_equal(&change->peer, peer))
			return change;
	return NULL;
}

/* Names the next peer on the way to the leader. A relay serves a new peer only after that has asked
 * it to join. */
static void redirect(struct raft_node *node, const struct peerid *asker, uint64_t request)
{
	char text[PEERID_TEXT_MAX] = "";
	struct peerid leader;

	if (raft_node_leader(node, &leader)) {
		const struct peerid hop = transport_first_hop(node->transport, &leader);

		peerid_format(peerid_equal(&hop, asker) ? &leader : &hop, text);
	}
	peerset_send_answer(node, asker, request, -EAGAIN, text);
}

void peerset_request_change(struct raft_node *node, const struct peerid *asker, uint64_t request,
			    bool removal, const struct peerid *peer, uint64_t id)
{
	struct change *change;

	if (!node->core || !core_leads(node->core)) {
		redirect(node, asker, request);
		return;
	}
	if (!removal && find_change(node, peer, true)) {
		peerset_send_answer(node, asker, request, -ECANCELED, "the peer is being removed");
		return;
	}
	change = removal ? find_change(node, peer, false) : NULL;
	if (change)
		finish_change(node, change, -ECANCELED, "the peer is being removed");
	change = find_change(node, peer, removal);
	if (!change) {
		change = calloc(1, sizeof(*change));
		if (!change) {
			peerset_send_answer(node, asker, request, -ENOMEM, "out of memory");
			return;
		}
		list_add_tail(&node->peerset.changes, &change->item);
	}
	change->removal = removal;
	change->peer = *peer;
	peerid_format(peer, change->address);
	change->id = id;
	change->asker = *asker;
	change->request = request;
	change->until_ms = clock_mono_ms() + CHANGE_MS;
	if (!removal)
		transport_send(node->transport, asker, FRAME_ACCEPTED, node->peer.cluster,
			       sizeof(node->peer.cluster), NULL, 0, NULL);
	raft_node_wake(node);
}

/* ---- peers that were removed while offline ---- */

struct removal_check {
	struct proposal proposal;
	struct raft_node *node;
	struct peerid peer;
	uint64_t id;
};

/* An entry that was proposed after the check began has been applied, so this peer's configuration
 * is current, except for a change that is not committed. */
static void on_membership_confirmed(struct proposal *proposal, enum proposal_fate fate,
				    const struct fsm_report *report)
{
	struct removal_check *check = container_of(proposal, struct removal_check, proposal);
	struct raft_node *node = check->node;
	struct core_state state;

	if (fate == PROPOSAL_APPLIED && node->core) {
		core_state(node->core, &state);
		if (state.uncommitted == 0 && !peerset_find(node, check->id) &&
		    !find_change(node, &check->peer, false))
			send_removed(node, &check->peer, check->id);
	}
	buf_deinit(&proposal->entry);
	free(check);
}

/* Any member checks this, since a peer that was offline knows only the members of that time. */
void peerset_check_nonmember(struct raft_node *node, const struct peerid *from, uint64_t id)
{
	const struct entry_head head = { .kind = ENTRY_CHANGES, .id = { node->peer.id, 0 } };
	int64_t now = clock_mono_ms();
	struct peerid leader;
	struct removal_check *check;

	if (node->core_stopping || !peerset_find(node, node->peer.id) ||
	    !raft_node_leader(node, &leader) || now < node->peerset.removal_check_ms)
		return;
	node->peerset.removal_check_ms = now + REMOVAL_CHECK_MS;
	check = calloc(1, sizeof(*check));
	if (!check)
		return;
	*check = (struct removal_check){ .node = node, .peer = *from, .id = id };
	check->proposal.done = on_membership_confirmed;
	check->proposal.until_ms = now + CONFIRM_MS;
	if (entry_begin(&check->proposal.entry, &head) == 0 &&
	    entry_end(&check->proposal.entry) == 0)
		proposals_add(&node->proposals, &check->proposal);
	else
		on_membership_confirmed(&check->proposal, PROPOSAL_DROPPED, NULL);
}
