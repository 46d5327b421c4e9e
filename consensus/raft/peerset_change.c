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
};

/* ---- answers ---- */

void peerset_send_answer(struct raft_node *r, const struct peerid *asker, uint64_t request,
			 int status, const char *text)
{
	struct answer a = { .request = request, .status = status };
	size_t n = strnlen(text, ANSWER_TEXT_MAX);

	if (peerid_equal(asker, &r->opt.self)) {
		r->peerset.answered(r, request, status, text);
		return;
	}
	memcpy(a.text, text, n);
	transport_send(r->transport, asker, FRAME_ANSWER, &a, offsetof(struct answer, text) + n,
		       NULL, 0, NULL);
}

static void finish_change(struct raft_node *r, struct change *ch, int status, const char *text)
{
	list_del(&ch->item);
	peerset_send_answer(r, &ch->asker, ch->request, status, text);
	if (status == 0)
		log_info("%s is %s", ch->address, ch->removal ? "removed" : "added");
	free(ch);
}

/* ---- steps ---- */

static void send_removed(struct raft_node *r, const struct peerid *peer, uint64_t id)
{
	if (!peerid_equal(peer, &r->opt.self))
		transport_send(r->transport, peer, FRAME_REMOVED, &id, sizeof(id), NULL, 0, NULL);
}

static bool is_sole_voter(const struct raft_node *r, const struct raft_server *s)
{
	const struct raft_configuration *c = core_members(r->core);

	for (unsigned i = 0; i < c->n; i++)
		if (c->servers[i].role == RAFT_VOTER && &c->servers[i] != s)
			return false;
	return true;
}

static int take_step(struct raft_node *r, const struct change *ch, enum core_change what,
		     uint64_t id)
{
	int status = core_change(r->core, what, id, ch->address);

	return status == -EBUSY || status == -EAGAIN ? 0 : status;
}

/* @s: the server that the configuration has for the peer; NULL: none. 1: the change is complete,
 * once the configuration is committed; 0: it is not; -errno: refused, as *why says. */
static int advance_removal(struct raft_node *r, struct change *ch, const struct raft_server *s,
			   const char **why)
{
	if (!s && ch->removed == 0) {
		*why = "the peer is not in the cluster";
		return -ENOENT;
	}
	if (!s)
		return 1;
	if (is_sole_voter(r, s)) {
		*why = "the peer is the only voter; to remove its pins, use rm -r state";
		return -EPERM;
	}
	ch->removed = s->id;
	return take_step(r, ch, CORE_REMOVE, s->id);
}

static int advance_addition(struct raft_node *r, const struct change *ch,
			    const struct raft_server *s, uint64_t last, const char **why)
{
	if (!s && core_members(r->core)->n >= CONSENSUS_PEERS_MAX) {
		*why = "the cluster has the maximum of 64 peers";
		return -ENOSPC; /* members refuse to read a larger configuration */
	}
	if (!s)
		return take_step(r, ch, CORE_ADD, ch->id);
	if (s->id != ch->id) /* the peer lost its data and has a new identity */
		return take_step(r, ch, CORE_REMOVE, s->id);
	if (s->role == RAFT_SPARE)
		return take_step(r, ch, CORE_FOLLOW, s->id);
	if (s->role == RAFT_VOTER)
		return 1;
	return last > core_match(r->core, s->id) + CAUGHT_UP_ENTRIES
		   ? 0
		   : take_step(r, ch, CORE_PROMOTE, s->id);
}

static void advance_change(struct raft_node *r, struct change *ch)
{
	const struct raft_server *s = peerset_find_address(r, ch->address);
	const char *why = NULL;
	struct core_state state;
	int status;

	/* A peer without a vote asks to join until it has one, also after its removal. Server IDs
	 * are never used again. While a change is not committed, this is unknown, and no peer can
	 * be added. */
	if (!ch->removal && core_has_removed(r->core, ch->id)) {
		send_removed(r, &ch->peer, ch->id);
		finish_change(r, ch, -ECANCELED, "the peer was removed");
		return;
	}
	core_state(r->core, &state);
	status = ch->removal ? advance_removal(r, ch, s, &why)
			     : advance_addition(r, ch, s, state.last, &why);
	if (status < 0) {
		finish_change(r, ch, status, why ? why : strerror(-status));
	} else if (status == 1 && state.uncommitted == 0) {
		if (ch->removal)
			send_removed(r, &ch->peer, ch->removed);
		finish_change(r, ch, 0, "");
	} else if (clock_mono_ms() >= ch->until_ms) {
		finish_change(
		    r, ch, -ETIMEDOUT,
		    "timed out; the change may still be committed, check before retrying");
	} else if (!core_is_changing(r->core)) { /* this one waits: others may proceed */
		list_del(&ch->item);
		list_add_tail(&r->peerset.changes, &ch->item);
	}
}

static void cancel_changes(struct raft_node *r)
{
	const char *leader = r->core ? core_leader(r->core) : NULL;

	list_each_entry_safe (struct change, ch, &r->peerset.changes, item)
		finish_change(r, ch, -EAGAIN, leader ? leader : "");
}

void peerset_change_update(struct raft_node *r)
{
	struct peerset *s = &r->peerset;

	if (!r->core || !core_leads(r->core))
		cancel_changes(r);
	else if (!core_is_changing(r->core) && !list_empty(&s->changes))
		advance_change(r, container_of(s->changes.next, struct change, item));
}

void peerset_cancel_requests(struct raft_node *r, const char *why)
{
	cancel_changes(r);
	list_each_entry_safe (struct consensus_peer, p, &r->peerset.requests, item) {
		list_del(&p->item);
		p->done(p, err_set(&p->error, -EROFS, "%s", why));
	}
}

/* ---- requests ---- */

static struct change *find_change(struct raft_node *r, const struct peerid *peer, bool removal)
{
	list_each_entry (struct change, ch, &r->peerset.changes, item)
		if (ch->removal == removal && peerid_equal(&ch->peer, peer))
			return ch;
	return NULL;
}

void peerset_request_change(struct raft_node *r, const struct peerid *asker, uint64_t request,
			    bool removal, const struct peerid *peer, uint64_t id)
{
	const char *leader = r->core ? core_leader(r->core) : NULL;
	struct change *ch;

	if (!r->core || !core_leads(r->core)) {
		peerset_send_answer(r, asker, request, -EAGAIN, leader ? leader : "");
		return;
	}
	if (!removal && find_change(r, peer, true)) {
		peerset_send_answer(r, asker, request, -ECANCELED, "the peer is being removed");
		return;
	}
	ch = removal ? find_change(r, peer, false) : NULL;
	if (ch)
		finish_change(r, ch, -ECANCELED, "the peer is being removed");
	ch = find_change(r, peer, removal);
	if (!ch) {
		ch = calloc(1, sizeof(*ch));
		if (!ch) {
			peerset_send_answer(r, asker, request, -ENOMEM, "out of memory");
			return;
		}
		list_add_tail(&r->peerset.changes, &ch->item);
	}
	ch->removal = removal;
	ch->peer = *peer;
	peerid_format(peer, ch->address);
	ch->id = id;
	ch->asker = *asker;
	ch->request = request;
	ch->until_ms = clock_mono_ms() + CHANGE_MS;
	if (!removal)
		transport_send(r->transport, asker, FRAME_ACCEPTED, r->peer.cluster,
			       sizeof(r->peer.cluster), NULL, 0, NULL);
	raft_node_wake(r);
}

/* ---- peers that were removed while offline ---- */

struct removal_check {
	struct proposal proposal;
	struct raft_node *r;
	struct peerid peer;
	uint64_t id;
};

/* An entry that was proposed after the check began has been applied, so this peer's configuration
 * is current, except for a change that is not committed. */
static void on_membership_confirmed(struct proposal *p, enum proposal_fate fate,
				    const struct fsm_report *report)
{
	struct removal_check *d = container_of(p, struct removal_check, proposal);
	struct raft_node *r = d->r;
	struct core_state state;

	if (fate == PROPOSAL_APPLIED && r->core) {
		core_state(r->core, &state);
		if (state.uncommitted == 0 && !peerset_find(r, d->id) &&
		    !find_change(r, &d->peer, false))
			send_removed(r, &d->peer, d->id);
	}
	buf_deinit(&p->entry);
	free(d);
}

/* Any member checks this, since a peer that was offline knows only the members of that time. */
void peerset_check_nonmember(struct raft_node *r, const struct peerid *from, uint64_t id)
{
	const struct entry_head head = { .kind = ENTRY_CHANGES, .id = { r->peer.id, 0 } };
	int64_t now = clock_mono_ms();
	struct peerid leader;
	struct removal_check *d;

	if (r->core_stopping || !peerset_find(r, r->peer.id) || !raft_node_leader(r, &leader) ||
	    now < r->peerset.removal_check_ms)
		return;
	r->peerset.removal_check_ms = now + REMOVAL_CHECK_MS;
	d = calloc(1, sizeof(*d));
	if (!d)
		return;
	*d = (struct removal_check){ .r = r, .peer = *from, .id = id };
	d->proposal.done = on_membership_confirmed;
	d->proposal.until_ms = now + CONFIRM_MS;
	if (entry_begin(&d->proposal.entry, &head) == 0 && entry_end(&d->proposal.entry) == 0)
		proposals_add(&r->proposals, &d->proposal);
	else
		on_membership_confirmed(&d->proposal, PROPOSAL_DROPPED, NULL);
}
