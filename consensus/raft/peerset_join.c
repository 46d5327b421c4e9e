/* This peer's own membership: joining a cluster, being removed, and requests to remove others. */
#include <errno.h>
#include <string.h>

#include "consensus/raft/raft_node_internal.h"
#include "util/clock.h"

#define LOG_AREA "raft"
#include "util/log.h"

#define MIGRATE_MS 10000   /* longer than another peer needs to do the same */
#define JOIN_RETRY_MS 1000 /* minimum time between two requests to join */
#define LOSS_MS 5000       /* average time between lost connections that are restored at once */
#define RESEND_MS 3000     /* until an unanswered request is sent again */
/* Until the caller gets an error; the peer keeps trying to join. */
#define JOIN_MS (10 * 60 * 1000)
#define RESET_RETRY_MS 10000  /* delay after a failed reset, or after peer.json was not written */
#define REFUSAL_LINES 3       /* lines of the log about refused requests to join, at once... */
#define REFUSAL_LINE_MS 60000 /* ...then one per interval */
#define NO_LEADER                                                                                  \
	"no leader is known: a change of the members needs a majority of the peers, running with " \
	"the same secret; start them, and try again"

static void finish_request(struct raft_node *node, struct consensus_peer *request, int status,
			   const char *why)
{
	list_del(&request->item);
	if (status < 0 && request->error.code == 0)
		err_set(&request->error, status, "%s", why);
	if (!node->closing)
		node_status_update(node); /* the caller reads the members next */
	request->done(request, status);
}

/* ---- peer.json ---- */

/* An earlier task may have changed the peer's cluster since this one was queued. */
static int write_peer(struct raft_node *node)
{
	const struct folder_peer *was = &node->peerset.expected;
	struct err e = { 0 };
	int status = 0;

	if (was->id != node->stored.id || memcmp(was->cluster, node->stored.cluster, 16) != 0 ||
	    memcmp(was->founding, node->stored.founding, 16) != 0)
		return -ECANCELED;
	if (folder_is_blank(was))
		status = reset_for_join(node, node->peerset.to_write.cluster, &e);
	if (status == 0)
		status = node_identity_write(node, &node->peerset.to_write, &e);
	if (status < 0 && node->peerset.write_ms == 0) /* the first failure */
		log_err("%s", e.msg);
	return status;
}

static void peer_written(struct raft_node *node, int status)
{
	bool joins = folder_is_blank(&node->peer);

	if (status != -ECANCELED)
		node->peerset.write_ms = status < 0 ? clock_mono_ms() + RESET_RETRY_MS : 0;
	if (status < 0 || node->closing)
		return;
	node->peer = node->peerset.to_write;
	if (!joins)
		return;
	node->peerset.lost = NULL;
	/* reset_for_join may have emptied the store. */
	node->opt.events->all_changed(node->opt.events->arg);
	raft_node_announce(node);
	node->phase = PHASE_MEMBER;
	raft_node_restart_core(node);
}

static void write_peer_later(struct raft_node *node, const struct folder_peer *identity)
{
	if (clock_mono_ms() < node->peerset.write_ms)
		return;
	node->peerset.expected = node->peer;
	node->peerset.to_write = *identity;
	raft_node_run_task(node, write_peer, peer_written);
}

/* ---- joining ---- */

void peerset_set_connected(struct raft_node *node, const struct peerid *peer, bool up)
{
	struct peerset *peerset = &node->peerset;
	size_t i = 0;

	while (i < peerset->n_connected && !peerid_equal(&peerset->connected[i], peer))
		i++;
	if (up && i == peerset->n_connected && i < CONSENSUS_PEERS_MAX)
		peerset->connected[peerset->n_connected++] = *peer;
	else if (!up && i < peerset->n_connected)
		peerset->connected[i] = peerset->connected[--peerset->n_connected];
	peerset->join_ms = 0;
	/* Dial the peer before an election begins. */
	if (!up &&
	    rate_take(&peerset->losses, CONSENSUS_PEERS_MAX, LOSS_MS, (uint64_t)clock_mono_ms()))
		peerset->state_ms = peerset->dial_ms = 0;
	raft_node_wake(node);
}

void peerset_handle_accepted(struct raft_node *node, const uint8_t cluster[16])
{
	struct folder_peer identity = node->peer;

	if (node->phase != PHASE_BLANK || !node->peerset.want_join || node->peerset.busy)
		return;
	memcpy(identity.cluster, cluster, sizeof(identity.cluster));
	memset(identity.founding, 0, sizeof(identity.founding));
	identity.begins = false;
	if (!folder_is_blank(&identity))
		write_peer_later(node, &identity);
}

/* The leader if it is known and connected, otherwise the connected peers in turn. */
static const struct peerid *next_contact(struct raft_node *node)
{
	struct peerset *peerset = &node->peerset;

	if (peerid_is_among(peerset->connected, peerset->n_connected, &peerset->contact))
		return &peerset->contact;
	for (size_t i = 0; i < peerset->n_connected; i++) {
		const struct peerid *one =
		    &peerset->connected[peerset->contact_turn++ % peerset->n_connected];

		if (peerset_is_join_target(node, one))
			return one;
	}
	return NULL;
}

static void send_join_request(struct raft_node *node)
{
	struct peerset *peerset = &node->peerset;
	uint64_t frame[2] = { peerset->last_request + 1, peerset->lost != NULL };
	const struct peerid *whom;

	if (clock_mono_ms() < peerset->join_ms)
		return;
	peerset->join_ms = clock_mono_ms() + JOIN_RETRY_MS;
	whom = next_contact(node);
	if (!whom)
		return;
	peerset_note_partner(node, whom);
	peerset->join_request = ++peerset->last_request;
	transport_send(node->transport, whom, FRAME_JOIN, frame, sizeof(frame), NULL, 0, NULL);
}

/* This peer is a voter now. If its cluster is not the one that was asked for, as after an import,
 * the request fails. */
static void complete_join_requests(struct raft_node *node)
{
	node->peerset.want_join = false;
	list_each_entry_safe (struct consensus_peer, request, &node->peerset.requests, item) {
		if (request->joining && peerset_find_address(node, peerid_text(&request->peer).s))
			finish_request(node, request, 0, "");
		else if (request->joining)
			finish_request(node, request, reset_refuse_join(&request->error), "");
	}
}

static void update_own_membership(struct raft_node *node)
{
	const struct raft_server *self = peerset_find(node, node->peer.id);
	bool voter = self && self->role == RAFT_VOTER;
	struct folder_peer identity = node->peer;
	struct core_state state;

	if (node->peerset.busy)
		return;
	if (node->phase == PHASE_BLANK && node->peerset.want_join)
		send_join_request(node);
	if (node->phase != PHASE_MEMBER || !node->core)
		return;
	core_state(node->core, &state);
	if (!voter && (!identity.voted || self)) {
		/* After a start libraft does not know whether this peer's promotion was committed:
		 * a member that is no voter asks again. */
		send_join_request(node);
	} else if (!identity.voted && state.uncommitted == 0) {
		identity.voted = true; /* recorded before this peer's first vote counts */
		write_peer_later(node, &identity);
	} else if (voter) {
		complete_join_requests(node);
	} else if (state.uncommitted == 0 && core_members(node->core)->n > 0) {
		peerset_handle_removal(node);
	}
}

/* This peer waits for that one anyway (former_cluster.c), and needed only its address. */
static bool knows_already(const struct raft_node *node, const struct peerid *peer)
{
	return node->former.waiting && peerset_is_join_target(node, peer);
}

bool peerset_joins_with(struct consensus *consensus, const struct peerid *peer)
{
	const struct raft_node *node = raft_node_of(consensus);
	const struct peerset *peerset = &node->peerset;

	for (size_t i = 0; i < CONSENSUS_PEERS_MAX; i++)
		if (peerid_equal(&peerset->partners[i].peer, peer) &&
		    clock_mono_ms() < peerset->partners[i].until_ms)
			return true;
	return knows_already(node, peer);
}

/* ---- removing ---- */

void peerset_remove(struct consensus *consensus, struct consensus_peer *request)
{
	struct raft_node *node = raft_node_of(consensus);

	request->joining = request->again = false;
	request->number = 0;
	request->sent_ms = 0;
	request->until_ms = clock_mono_ms() + node->opt.config->wait_for_leader_timeout_ms;
	if (node->phase != PHASE_MEMBER)
		raft_node_blocked(node, &request->error);
	list_add_tail(&node->peerset.requests, &request->item);
	raft_node_wake(node);
}

static void send_removal(struct raft_node *node, struct consensus_peer *request)
{
	struct peerid leader;
	struct buf body = BUF_INIT(0);

	if (request->number == 0)
		request->number = ++node->peerset.last_request;
	/* The answer to an earlier attempt may have been lost. */
	request->again = request->again || request->sent_ms != 0;
	if (core_leads(node->core)) {
		request->sent_ms = clock_mono_ms();
		peerset_request_change(node, &node->opt.self, request->number, true, &request->peer,
				       0);
		return;
	}
	if (!raft_node_leader(node, &leader) ||
	    buf_append(&body, &request->number, sizeof(request->number)) < 0)
		return;
	if (buf_append(&body, request->peer.bytes, request->peer.len) == 0 &&
	    transport_send(node->transport, &leader, FRAME_REMOVE, body.data, body.len, NULL, 0,
			   NULL) == 0)
		request->sent_ms = clock_mono_ms();
	buf_deinit(&body);
}

void peerset_handle_answer(struct raft_node *node, uint64_t request, int status, const char *text)
{
	struct peerset *peerset = &node->peerset;
	struct peerid leader;

	if (request == peerset->join_request && status == -EAGAIN) {
		if (peerid_parse(text, strlen(text), &leader, NULL) == 0) {
			peerset->contact = leader;
			if (peerid_is_among(peerset->connected, peerset->n_connected, &leader))
				peerset->join_ms = 0;
		}
		return;
	}
	if (request == peerset->join_request && status < 0) {
		if (rate_take(&peerset->refusal_lines, REFUSAL_LINES, REFUSAL_LINE_MS,
			      (uint64_t)clock_mono_ms()))
			log_warn("could not join the cluster: %s", text);
		peerset->want_join = peerset->want_join && !peerset->lost;
	}
	list_each_entry_safe (struct consensus_peer, pending, &peerset->requests, item) {
		if (pending->joining) {
			/* Other reasons pass while the peer keeps asking. */
			if (request == peerset->join_request && status == -ENOSPC)
				finish_request(node, pending, status, text);
			continue;
		}
		if (pending->number != request)
			continue;
		if (status == -EAGAIN) {
			pending->sent_ms = 0;
			pending->again = true;
		} else {
			finish_request(node, pending,
				       status == -ENOENT && pending->again ? 0 : status, text);
		}
		return;
	}
}

void peerset_join_update(struct raft_node *node)
{
	int64_t now = clock_mono_ms();

	list_each_entry_safe (struct consensus_peer, request, &node->peerset.requests, item) {
		if (request->error.code < 0)
			finish_request(node, request, request->error.code, "");
		else if (request->joining
			     ? knows_already(node, &request->peer)
			     : node->phase == PHASE_BLANK) /* the removed peer was this one */
			finish_request(node, request, 0, "");
		else if (now >= request->until_ms)
			finish_request(node, request, request->sent_ms ? -ETIMEDOUT : -EHOSTUNREACH,
				       request->sent_ms ? "timed out waiting for a quorum"
							: NO_LEADER);
		else if (!request->joining && node->core && now - request->sent_ms >= RESEND_MS)
			send_removal(node, request);
	}
	update_own_membership(node);
}

/* ---- resetting a member ---- */

static void set_join_target(struct raft_node *node, const struct peerid *via)
{
	if (knows_already(node, via))
		return;
	node->peerset.want_join = true;
	node->peerset.yields = false;
	node->peerset.lost = NULL;
	node->peerset.join_target = node->peerset.contact = *via;
	node->peerset.join_ms = 0;
}

void peerset_ask_readmission(struct raft_node *node, const struct peerid *member)
{
	if (node->phase != PHASE_BLANK || !node->peerset.lost)
		return;
	node->peerset.want_join = true;
	node->peerset.join_target = *member;
}

/* The peer has left its cluster, in order to join another one or because it was removed. A request
 * by which it joined the cluster ends with the removal; a later one lets it return. */
static void continue_join_request(struct raft_node *node, struct consensus_peer *request)
{
	if (node->phase != PHASE_BLANK)
		request->error = node->peerset.error;
	else if (node->peerset.only_if_empty || request->again)
		set_join_target(node, &request->peer);
	else
		err_set(&request->error, -ECANCELED,
			"this peer was removed from the cluster while it was joining");
}

static void on_reset_done(struct raft_node *node, int status)
{
	/* The peer can be reset although emptying the store failed. */
	bool blank = node->phase == PHASE_BLANK;

	node->peerset.want_join = blank && node->peerset.only_if_empty;
	node->peerset.reset_ms = blank ? 0 : clock_mono_ms() + RESET_RETRY_MS;
	/* After a start with an older disk, the members know this peer as another server. */
	if (blank && !node->peerset.only_if_empty)
		node->peerset.lost = "it was removed from its cluster";
	list_each_entry (struct consensus_peer, request, &node->peerset.requests, item)
		if (request->joining)
			continue_join_request(node, request);
	if (blank)
		node->opt.events->all_changed(node->opt.events->arg);
	raft_node_wake(node);
}

static void reset_peer_later(struct raft_node *node, bool only_new)
{
	node->peerset.only_if_empty = only_new;
	raft_node_run_stopped(node, only_new ? reset_if_empty : reset_removed,
			      "move the peer's data to a backup", on_reset_done);
}

void peerset_handle_removal(struct raft_node *node)
{
	if (node->peerset.busy || node->phase != PHASE_MEMBER ||
	    clock_mono_ms() < node->peerset.reset_ms)
		return;
	log_warn("this peer was removed from its cluster: moving its pinset and log to %s.old.0; "
		 "to join again, write the address of one of its peers to peers/add",
		 node->opt.folder);
	reset_peer_later(node, false);
}

/* ---- two peers that join each other ---- */

static int start_if_unaffiliated(struct raft_node *node, void *arg, struct err *e)
{
	return folder_is_blank(&node->stored) ? bootstrap_cluster(node, e) : 0;
}

/* The other peer joins this one. */
static void on_cluster_started(struct raft_node *node, int status)
{
	list_each_entry_safe (struct consensus_peer, request, &node->peerset.requests, item)
		if (status == 0 && request->joining &&
		    peerid_equal(&request->peer, &node->peerset.join_target))
			finish_request(node, request, 0, "");
}

/* Among peers that wait to join each other, the one with the lowest ID starts the cluster. */
static bool is_mutual_founder(const struct raft_node *node, const struct peerid *peer)
{
	const struct peerset *peerset = &node->peerset;

	if (peerset->yields)
		return false;
	if (peerid_equal(peer, &peerset->join_target))
		return peerid_compare(&node->opt.self, peer) < 0;
	for (size_t i = 0; i < node->opt.n_join; i++)
		if (peerid_compare(&node->opt.self, &node->opt.join[i]) > 0)
			return false;
	return peerset->migrated && peerid_is_among(node->opt.join, node->opt.n_join, peer);
}

/* @peer asks to join us while we try to join it: one of the two must start a cluster. If it had
 * accepted us into a new cluster and then left that one to join us, that cluster no longer
 * exists. */
void peerset_resolve_mutual_join(struct raft_node *node, const struct peerid *peer)
{
	struct peerset *peerset = &node->peerset;
	/* This peer was accepted by a cluster but has received nothing from it, not even the list
	 * of members. */
	bool waits = node->phase == PHASE_MEMBER && node->core && !node->peer.voted &&
		     core_members(node->core)->n == 0;

	if (waits && !peerset->busy &&
	    (peerid_equal(peer, &peerset->admitted_by) ||
	     peerid_equal(peer, &peerset->join_target))) {
		reset_peer_later(node, true);
		return;
	}
	if (node->phase != PHASE_BLANK || !peerset->want_join || peerset->busy ||
	    !is_mutual_founder(node, peer))
		return;
	raft_node_run_stopped(node, start_if_unaffiliated, "start a cluster", on_cluster_started);
}

/* ---- requests to join ---- */

static bool is_sole_member(const struct raft_node *node)
{
	return node->phase == PHASE_MEMBER && node->core && !node->core_stopping &&
	       core_members(node->core)->n == 1;
}

/* A cluster of one member without pins can be left without loss. After a start, pins may still be
 * in the log only. */
static bool is_empty_cluster(const struct raft_node *node)
{
	struct store_info info;

	return is_sole_member(node) && apply_is_idle(node->apply) &&
	       store_info_read(node->opt.store, &info) == 0 && info.pins == 0;
}

/* A peer that once started without --bootstrap leads a cluster of its own. While that cluster is
 * empty, the peer leaves it for the cluster of --bootstrap, once it has seen one of its peers
 * there. If two peers name each other, the one with the greater ID leaves first, and the other then
 * is no longer alone. */
void peerset_migrate(struct raft_node *node)
{
	struct peerset *peerset = &node->peerset;
	int64_t now = clock_mono_ms();
	bool greet = now >= peerset->hello_ms;

	if (node->opt.n_join == 0 || peerset->busy || !is_sole_member(node))
		return;
	if (greet)
		peerset->hello_ms = now + HELLO_AGAIN_MS;
	for (size_t i = 0; i < node->opt.n_join; i++) {
		const struct peerid *peer = &node->opt.join[i];
		const struct foreign_peer *foreign = peerset_find_foreign(node, peer);
		bool first = peerid_compare(&node->opt.self, peer) > 0;

		if (foreign && now - foreign->since_ms >= (first ? 0 : MIGRATE_MS) &&
		    is_empty_cluster(node)) {
			peerset->migrated = true;
			reset_peer_later(node, true);
			return;
		}
		if (!foreign && greet)
			peerset_send_hello(node, peer);
	}
}

/* Whether this peer has waited for its cluster since the start, without any data of it. */
static bool has_nothing(const struct raft_node *node)
{
	struct store_applied applied;

	return node->phase == PHASE_BLANK && node->peerset.lost &&
	       raft_node_is_new(node->opt.folder) &&
	       store_applied_read(node->opt.store, &applied) == 0 && applied.index == 0;
}

/* Otherwise @peer would wait for this one, or join its cluster, and its pins would be left aside.
 */
void peerset_yield(struct raft_node *node, const struct peerid *peer)
{
	if (node->opt.former || node->peerset.busy)
		return;
	if (has_nothing(node)) {
		set_join_target(node, peer);
		node->peerset.yields = true;
	} else if (is_empty_cluster(node)) {
		node->peerset.join_target = node->peerset.contact = *peer;
		node->peerset.yields = true;
		reset_peer_later(node, true);
	}
}

void peerset_join(struct consensus *consensus, struct consensus_peer *request)
{
	struct raft_node *node = raft_node_of(consensus);

	request->joining = true;
	request->again = node->phase == PHASE_MEMBER && node->peer.voted;
	request->number = 0;
	request->until_ms = clock_mono_ms() + JOIN_MS;
	list_add_tail(&node->peerset.requests, &request->item);
	if (node->phase == PHASE_BLANK)
		set_join_target(node, &request->peer);
	else if (is_empty_cluster(node) && !node->peerset.busy)
		reset_peer_later(node, true);
	else if (node->phase != PHASE_MEMBER)
		raft_node_blocked(node, &request->error);
	else if (peerset_find_foreign(node, &request->peer) ||
		 (!peerset_find_address(node, peerid_text(&request->peer).s) &&
		  !peerset_is_contact(node, &request->peer)))
		reset_refuse_join(&request->error);
	raft_node_wake(node);
}
