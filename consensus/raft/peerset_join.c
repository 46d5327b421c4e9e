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

static void finish_request(struct raft_node *r, struct consensus_peer *p, int status,
			   const char *why)
{
	list_del(&p->item);
	if (status < 0 && p->error.code == 0)
		err_set(&p->error, status, "%s", why);
	if (!r->closing)
		node_status_update(r); /* the caller reads the members next */
	p->done(p, status);
}

/* ---- peer.json ---- */

/* An earlier task may have changed the peer's cluster since this one was queued. */
static int write_peer(struct raft_node *r)
{
	const struct folder_peer *was = &r->peerset.expected;
	struct err e = { 0 };
	int status = 0;

	if (was->id != r->stored.id || memcmp(was->cluster, r->stored.cluster, 16) != 0 ||
	    memcmp(was->founding, r->stored.founding, 16) != 0)
		return -ECANCELED;
	if (folder_is_blank(was))
		status = reset_for_join(r, r->peerset.to_write.cluster, &e);
	if (status == 0)
		status = node_identity_write(r, &r->peerset.to_write, &e);
	if (status < 0 && r->peerset.write_ms == 0) /* the first failure */
		log_err("%s", e.msg);
	return status;
}

static void peer_written(struct raft_node *r, int status)
{
	bool joins = folder_is_blank(&r->peer);

	if (status != -ECANCELED)
		r->peerset.write_ms = status < 0 ? clock_mono_ms() + RESET_RETRY_MS : 0;
	if (status < 0 || r->closing)
		return;
	r->peer = r->peerset.to_write;
	if (!joins)
		return;
	r->peerset.lost = NULL;
	r->opt.events->all_changed(
	    r->opt.events->arg); /* reset_for_join may have emptied the store */
	raft_node_announce(r);
	r->phase = PHASE_MEMBER;
	raft_node_restart_core(r);
}

static void write_peer_later(struct raft_node *r, const struct folder_peer *p)
{
	if (clock_mono_ms() < r->peerset.write_ms)
		return;
	r->peerset.expected = r->peer;
	r->peerset.to_write = *p;
	raft_node_run_task(r, write_peer, peer_written);
}

/* ---- joining ---- */

void peerset_set_connected(struct raft_node *r, const struct peerid *peer, bool up)
{
	struct peerset *s = &r->peerset;
	size_t i = 0;

	while (i < s->n_connected && !peerid_equal(&s->connected[i], peer))
		i++;
	if (up && i == s->n_connected && i < CONSENSUS_PEERS_MAX)
		s->connected[s->n_connected++] = *peer;
	else if (!up && i < s->n_connected)
		s->connected[i] = s->connected[--s->n_connected];
	s->join_ms = 0;
	if (!up && rate_take(&s->losses, CONSENSUS_PEERS_MAX, LOSS_MS, (uint64_t)clock_mono_ms()))
		s->state_ms = s->dial_ms = 0; /* dial the peer before an election begins */
	raft_node_wake(r);
}

void peerset_handle_accepted(struct raft_node *r, const uint8_t cluster[16])
{
	struct folder_peer p = r->peer;

	if (r->phase != PHASE_BLANK || !r->peerset.want_join || r->peerset.busy)
		return;
	memcpy(p.cluster, cluster, sizeof(p.cluster));
	memset(p.founding, 0, sizeof(p.founding));
	p.begins = false;
	if (!folder_is_blank(&p))
		write_peer_later(r, &p);
}

/* The leader if it is known and connected, otherwise the connected peers in turn. */
static const struct peerid *next_contact(struct raft_node *r)
{
	struct peerset *s = &r->peerset;

	if (peerid_is_among(s->connected, s->n_connected, &s->contact))
		return &s->contact;
	for (size_t i = 0; i < s->n_connected; i++) {
		const struct peerid *one = &s->connected[s->contact_turn++ % s->n_connected];

		if (peerset_is_join_target(r, one))
			return one;
	}
	return NULL;
}

static void send_join_request(struct raft_node *r)
{
	struct peerset *s = &r->peerset;
	uint64_t frame[2] = { s->last_request + 1, s->lost != NULL };
	const struct peerid *whom;

	if (clock_mono_ms() < s->join_ms)
		return;
	s->join_ms = clock_mono_ms() + JOIN_RETRY_MS;
	whom = next_contact(r);
	if (!whom)
		return;
	s->join_request = ++s->last_request;
	transport_send(r->transport, whom, FRAME_JOIN, frame, sizeof(frame), NULL, 0, NULL);
}

/* This peer is a voter now. If its cluster is not the one that was asked for, as after an import,
 * the request fails. */
static void complete_join_requests(struct raft_node *r)
{
	r->peerset.want_join = false;
	list_each_entry_safe (struct consensus_peer, p, &r->peerset.requests, item) {
		if (p->joining && peerset_find_address(r, peerid_text(&p->peer).s))
			finish_request(r, p, 0, "");
		else if (p->joining)
			finish_request(r, p, reset_refuse_join(&p->error), "");
	}
}

static void update_own_membership(struct raft_node *r)
{
	const struct raft_server *self = peerset_find(r, r->peer.id);
	bool voter = self && self->role == RAFT_VOTER;
	struct folder_peer p = r->peer;
	struct core_state state;

	if (r->peerset.busy)
		return;
	if (r->phase == PHASE_BLANK && r->peerset.want_join)
		send_join_request(r);
	if (r->phase != PHASE_MEMBER || !r->core)
		return;
	core_state(r->core, &state);
	if (!voter && (!p.voted || self)) {
		/* After a start libraft does not know whether this peer's promotion was committed:
		 * a member that is no voter asks again. */
		send_join_request(r);
	} else if (!p.voted && state.uncommitted == 0) {
		p.voted = true; /* recorded before this peer's first vote counts */
		write_peer_later(r, &p);
	} else if (voter) {
		complete_join_requests(r);
	} else if (state.uncommitted == 0 && core_members(r->core)->n > 0) {
		peerset_handle_removal(r);
	}
}

/* ---- removing ---- */

void peerset_remove(struct consensus *c, struct consensus_peer *p)
{
	struct raft_node *r = raft_node_of(c);

	p->joining = p->again = false;
	p->number = 0;
	p->sent_ms = 0;
	p->until_ms = clock_mono_ms() + r->opt.config->wait_for_leader_timeout_ms;
	if (r->phase != PHASE_MEMBER)
		raft_node_blocked(r, &p->error);
	list_add_tail(&r->peerset.requests, &p->item);
	raft_node_wake(r);
}

static void send_removal(struct raft_node *r, struct consensus_peer *p)
{
	struct peerid leader;
	struct buf b = BUF_INIT(0);

	if (p->number == 0)
		p->number = ++r->peerset.last_request;
	p->again = p->again || p->sent_ms != 0; /* the answer may have been lost */
	if (core_leads(r->core)) {
		p->sent_ms = clock_mono_ms();
		peerset_request_change(r, &r->opt.self, p->number, true, &p->peer, 0);
		return;
	}
	if (!raft_node_leader(r, &leader) || buf_append(&b, &p->number, sizeof(p->number)) < 0)
		return;
	if (buf_append(&b, p->peer.bytes, p->peer.len) == 0 &&
	    transport_send(r->transport, &leader, FRAME_REMOVE, b.data, b.len, NULL, 0, NULL) == 0)
		p->sent_ms = clock_mono_ms();
	buf_deinit(&b);
}

void peerset_handle_answer(struct raft_node *r, uint64_t request, int status, const char *text)
{
	struct peerset *s = &r->peerset;
	struct peerid leader;

	if (request == s->join_request && status == -EAGAIN) {
		if (peerid_parse(text, strlen(text), &leader, NULL) == 0) {
			s->contact = leader;
			s->join_ms = 0;
		}
		return;
	}
	if (request == s->join_request && status < 0) {
		if (rate_take(&s->refusal_lines, REFUSAL_LINES, REFUSAL_LINE_MS,
			      (uint64_t)clock_mono_ms()))
			log_warn("could not join the cluster: %s", text);
		s->want_join = s->want_join && !s->lost;
	}
	list_each_entry_safe (struct consensus_peer, p, &s->requests, item) {
		if (p->joining) {
			/* Other reasons pass while the peer keeps asking. */
			if (request == s->join_request && status == -ENOSPC)
				finish_request(r, p, status, text);
			continue;
		}
		if (p->number != request)
			continue;
		if (status == -EAGAIN) {
			p->sent_ms = 0;
			p->again = true;
		} else {
			finish_request(r, p, status == -ENOENT && p->again ? 0 : status, text);
		}
		return;
	}
}

/* This peer waits for that one anyway (former_cluster.c), and needed only its address. */
static bool knows_already(const struct raft_node *r, const struct peerid *peer)
{
	return r->former.waiting && peerset_is_join_target(r, peer);
}

void peerset_join_update(struct raft_node *r)
{
	int64_t now = clock_mono_ms();

	list_each_entry_safe (struct consensus_peer, p, &r->peerset.requests, item) {
		if (p->error.code < 0)
			finish_request(r, p, p->error.code, "");
		else if (p->joining ? knows_already(r, &p->peer)
				    : r->phase == PHASE_BLANK) /* the removed peer was this one */
			finish_request(r, p, 0, "");
		else if (now >= p->until_ms)
			finish_request(r, p, p->sent_ms ? -ETIMEDOUT : -EHOSTUNREACH,
				       p->sent_ms ? "timed out waiting for a quorum"
						  : "no leader is known");
		else if (!p->joining && r->core && now - p->sent_ms >= RESEND_MS)
			send_removal(r, p);
	}
	update_own_membership(r);
}

/* ---- resetting a member ---- */

static void set_join_target(struct raft_node *r, const struct peerid *via)
{
	if (knows_already(r, via))
		return;
	r->peerset.want_join = true;
	r->peerset.yields = false;
	r->peerset.lost = NULL;
	r->peerset.join_target = r->peerset.contact = *via;
	r->peerset.join_ms = 0;
}

void peerset_ask_readmission(struct raft_node *r, const struct peerid *member)
{
	if (r->phase != PHASE_BLANK || !r->peerset.lost)
		return;
	r->peerset.want_join = true;
	r->peerset.join_target = *member;
}

/* The peer has left its cluster, in order to join another one or because it was removed. A request
 * by which it joined the cluster ends with the removal; a later one lets it return. */
static void continue_join_request(struct raft_node *r, struct consensus_peer *p)
{
	if (r->phase != PHASE_BLANK)
		p->error = r->peerset.error;
	else if (r->peerset.only_if_empty || p->again)
		set_join_target(r, &p->peer);
	else
		err_set(&p->error, -ECANCELED,
			"this peer was removed from the cluster while it was joining");
}

static void on_reset_done(struct raft_node *r, int status)
{
	bool blank =
	    r->phase == PHASE_BLANK; /* the peer can be reset although emptying the store failed */

	r->peerset.want_join = blank && r->peerset.only_if_empty;
	r->peerset.reset_ms = blank ? 0 : clock_mono_ms() + RESET_RETRY_MS;
	/* After a start with an older disk, the members know this peer as another server. */
	if (blank && !r->peerset.only_if_empty)
		r->peerset.lost = "it was removed from its cluster";
	list_each_entry (struct consensus_peer, p, &r->peerset.requests, item)
		if (p->joining)
			continue_join_request(r, p);
	if (blank)
		r->opt.events->all_changed(r->opt.events->arg);
	raft_node_wake(r);
}

static void reset_peer_later(struct raft_node *r, bool only_new)
{
	r->peerset.only_if_empty = only_new;
	raft_node_run_stopped(r, only_new ? reset_if_empty : reset_removed,
			      "move the peer's data to a backup", on_reset_done);
}

void peerset_handle_removal(struct raft_node *r)
{
	if (r->peerset.busy || r->phase != PHASE_MEMBER || clock_mono_ms() < r->peerset.reset_ms)
		return;
	log_warn("this peer was removed from its cluster: moving its pinset and log to %s.old.0; "
		 "to join again, write the address of one of its peers to peers/add",
		 r->opt.folder);
	reset_peer_later(r, false);
}

/* ---- two peers that join each other ---- */

static int start_if_unaffiliated(struct raft_node *r, void *arg, struct err *e)
{
	return folder_is_blank(&r->stored) ? bootstrap_cluster(r, e) : 0;
}

/* The other peer joins this one. */
static void on_cluster_started(struct raft_node *r, int status)
{
	list_each_entry_safe (struct consensus_peer, p, &r->peerset.requests, item)
		if (status == 0 && p->joining && peerid_equal(&p->peer, &r->peerset.join_target))
			finish_request(r, p, 0, "");
}

/* Among peers that wait to join each other, the one with the lowest ID starts the cluster. */
static bool is_mutual_founder(const struct raft_node *r, const struct peerid *peer)
{
	const struct peerset *s = &r->peerset;

	if (s->yields)
		return false;
	if (peerid_equal(peer, &s->join_target))
		return peerid_compare(&r->opt.self, peer) < 0;
	for (size_t i = 0; i < r->opt.n_join; i++)
		if (peerid_compare(&r->opt.self, &r->opt.join[i]) > 0)
			return false;
	return s->migrated && peerid_is_among(r->opt.join, r->opt.n_join, peer);
}

/* @peer asks to join us while we try to join it: one of the two must start a cluster. If it had
 * accepted us into a new cluster and then left that one to join us, that cluster no longer
 * exists. */
void peerset_resolve_mutual_join(struct raft_node *r, const struct peerid *peer)
{
	struct peerset *s = &r->peerset;
	/* This peer was accepted by a cluster but has received nothing from it, not even the list
	 * of members. */
	bool waits =
	    r->phase == PHASE_MEMBER && r->core && !r->peer.voted && core_members(r->core)->n == 0;

	if (waits && !s->busy &&
	    (peerid_equal(peer, &s->admitted_by) || peerid_equal(peer, &s->join_target))) {
		reset_peer_later(r, true);
		return;
	}
	if (r->phase != PHASE_BLANK || !s->want_join || s->busy || !is_mutual_founder(r, peer))
		return;
	raft_node_run_stopped(r, start_if_unaffiliated, "start a cluster", on_cluster_started);
}

/* ---- requests to join ---- */

static bool is_sole_member(const struct raft_node *r)
{
	return r->phase == PHASE_MEMBER && r->core && !r->core_stopping &&
	       core_members(r->core)->n == 1;
}

/* A cluster of one member without pins can be left without loss. After a start, pins may still be
 * in the log only. */
static bool is_empty_cluster(const struct raft_node *r)
{
	struct store_info info;

	return is_sole_member(r) && apply_is_idle(r->apply) &&
	       store_info_read(r->opt.store, &info) == 0 && info.pins == 0;
}

/* A peer that once started without --bootstrap leads a cluster of its own. While that cluster is
 * empty, the peer leaves it for the cluster of --bootstrap, once it has seen one of its peers
 * there. If two peers name each other, the one with the greater ID leaves first, and the other then
 * is no longer alone. */
void peerset_migrate(struct raft_node *r)
{
	struct peerset *s = &r->peerset;
	int64_t now = clock_mono_ms();
	bool greet = now >= s->hello_ms;

	if (r->opt.n_join == 0 || s->busy || !is_sole_member(r))
		return;
	if (greet)
		s->hello_ms = now + HELLO_AGAIN_MS;
	for (size_t i = 0; i < r->opt.n_join; i++) {
		const struct peerid *peer = &r->opt.join[i];
		const struct foreign_peer *e = peerset_find_foreign(r, peer);
		bool first = peerid_compare(&r->opt.self, peer) > 0;

		if (e && now - e->since_ms >= (first ? 0 : MIGRATE_MS) && is_empty_cluster(r)) {
			s->migrated = true;
			reset_peer_later(r, true);
			return;
		}
		if (!e && greet)
			peerset_send_hello(r, peer);
	}
}

/* Whether this peer has waited for its cluster since the start, without any data of it. */
static bool has_nothing(const struct raft_node *r)
{
	struct store_applied a;

	return r->phase == PHASE_BLANK && r->peerset.lost && raft_node_is_new(r->opt.folder) &&
	       store_applied_read(r->opt.store, &a) == 0 && a.index == 0;
}

/* Otherwise @peer would wait for this one, or join its cluster, and its pins would be left aside.
 */
void peerset_yield(struct raft_node *r, const struct peerid *peer)
{
	if (r->opt.former || r->peerset.busy)
		return;
	if (has_nothing(r)) {
		set_join_target(r, peer);
		r->peerset.yields = true;
	} else if (is_empty_cluster(r)) {
		r->peerset.join_target = r->peerset.contact = *peer;
		r->peerset.yields = true;
		reset_peer_later(r, true);
	}
}

void peerset_join(struct consensus *c, struct consensus_peer *p)
{
	struct raft_node *r = raft_node_of(c);

	p->joining = true;
	p->again = r->phase == PHASE_MEMBER && r->peer.voted;
	p->number = 0;
	p->until_ms = clock_mono_ms() + JOIN_MS;
	list_add_tail(&r->peerset.requests, &p->item);
	if (r->phase == PHASE_BLANK)
		set_join_target(r, &p->peer);
	else if (is_empty_cluster(r) && !r->peerset.busy)
		reset_peer_later(r, true);
	else if (r->phase != PHASE_MEMBER)
		raft_node_blocked(r, &p->error);
	else if (peerset_find_foreign(r, &p->peer) ||
		 (!peerset_find_address(r, peerid_text(&p->peer).s) &&
		  !peerset_is_contact(r, &p->peer)))
		reset_refuse_join(&p->error);
	raft_node_wake(r);
}
