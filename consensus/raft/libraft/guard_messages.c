/* Corrects messages to and from libraft. */
#include <stdlib.h>
#include <string.h>

#include "consensus/raft/libraft/guard_internal.h"

raft_term guard_leader_term(const struct raft_message *m)
{
	switch (m->type) {
	case RAFT_IO_APPEND_ENTRIES:
		return m->append_entries.term;
	case RAFT_IO_INSTALL_SNAPSHOT:
		return m->install_snapshot.term;
	default:
		return 0;
	}
}

/* ---- received entries ---- */

/* Skips entries that our snapshot includes: they are committed, therefore identical. libraft can
 * no longer compare them, and would reject them forever or append them again. */
static void skip_known_entries(const struct raft *r, struct raft_append_entries *a)
{
	raft_index known = libraft_log(r)->snapshot.last_index;
	unsigned n;

	if (a->prev_log_index >= known)
		return;
	n = known - a->prev_log_index < a->n_entries ? (unsigned)(known - a->prev_log_index)
						     : a->n_entries;
	a->prev_log_index = known;
	a->prev_log_term = libraft_log(r)->snapshot.last_term;
	a->n_entries -= n;
	if (a->n_entries > 0) {
		memmove(a->entries, a->entries + n, a->n_entries * sizeof(*a->entries));
	} else if (n > 0) {
		raft_free(a->entries[0].batch);
		raft_free(a->entries);
		a->entries = NULL;
	}
}

/* The first entry that conflicts with ours; libraft will truncate the log there. 0: none. */
static raft_index first_conflict(const struct raft *r, const struct raft_append_entries *a)
{
	const struct raft_log *l = libraft_log(r);

	if (a->prev_log_index > 0 && log_lookup_term(l, a->prev_log_index) != a->prev_log_term)
		return 0; /* libraft rejects the message */
	for (unsigned i = 0; i < a->n_entries; i++) {
		raft_index index = a->prev_log_index + 1 + i;
		raft_term term = log_lookup_term(l, index);

		if (term != a->entries[i].term)
			return term > 0 ? index : 0;
	}
	return 0;
}

/* A committed entry conflicts with the leader's. libraft cannot continue, and might free the
 * message twice. */
static bool conflicts_with_committed(const struct raft *r, const struct raft_append_entries *a,
				     raft_index wrong)
{
	raft_term term = log_lookup_term(libraft_log(r), a->prev_log_index);

	return (wrong > 0 && wrong <= r->commit_index) ||
	       (a->prev_log_index <= r->commit_index && term > 0 && term != a->prev_log_term);
}

/* Reverts to the configuration before a truncation. libraft would revert to a wrong one, or
 * after a start not at all. */
static void revert_members(struct guard *g, raft_index wrong)
{
	struct raft *r = g->raft;
	struct raft_configuration c;
	raft_index index;

	if (log_lookup_members(&g->members, libraft_log(r), wrong - 1, &c, &index) < 0) {
		g->failed = true;
		return;
	}
	raft_configuration_close(&r->configuration);
	r->configuration = c;
	libraft_set_members_index(r, index);
	r->configuration_uncommitted_index = 0;
}

static void receive_entries(struct guard *g, struct raft_message *m)
{
	struct raft_append_entries *a = &m->append_entries;
	raft_index wrong;
	raft_index end = a->prev_log_index + a->n_entries;

	g->verified_index = 0;
	if (a->term >= g->raft->current_term) {
		g->verified_index = end;
		/* Later entries may be those of another leader. */
		if (a->leader_commit > end)
			a->leader_commit = end;
		skip_known_entries(g->raft, a);
		wrong = first_conflict(g->raft, a);
		if (conflicts_with_committed(g->raft, a, wrong))
			g->failed = true;
		else if (wrong > 0)
			revert_members(g, wrong);
	}
	if (g->failed)
		message_clear(m);
	else
		libraft_receive_entries(g, m);
}

/* ---- received answers ---- */

static void on_answered(struct raft_io_send *req, int status)
{
	free(req);
}

/* libraft sends the commit index only with the next entries or heartbeat. Sending it at once
 * completes changes sooner. */
static void send_commit_index(struct guard *g, unsigned i)
{
	struct raft *r = g->raft;
	const struct raft_log *l = libraft_log(r);
	const struct raft_server *s = &r->configuration.servers[i];
	raft_index match = r->leader_state.progress[i].match_index;
	const struct raft_message m = {
		.type = RAFT_IO_APPEND_ENTRIES,
		.server_id = s->id,
		.server_address = s->address,
		.append_entries = { .term = r->current_term,
				    .prev_log_index = match,
				    .prev_log_term = log_lookup_term(l, match),
				    .leader_commit = r->commit_index },
	};
	struct raft_io_send *req;

	if (s->id == r->id || match < r->commit_index || log_lookup_last(l) > r->commit_index ||
	    m.append_entries.prev_log_term == 0)
		return;
	req = malloc(sizeof(*req));
	if (req && g->inner.send(r->io, req, &m, on_answered) != 0)
		free(req);
}

void guard_send_commit_index(struct guard *g, raft_index before)
{
	const struct raft *r = g->raft;

	for (unsigned i = 0;
	     guard_is_leader(g) && r->commit_index > before && i < r->configuration.n; i++)
		send_commit_index(g, i);
}

struct raft_progress *guard_progress(const struct guard *g, raft_id id)
{
	const struct raft *r = g->raft;

	for (unsigned i = 0; guard_is_leader(g) && i < r->configuration.n; i++)
		if (r->configuration.servers[i].id == id)
			return &r->leader_state.progress[i];
	return NULL;
}

raft_index guard_match(const struct guard *g, raft_id id)
{
	const struct raft_progress *p = guard_progress(g, id);

	return p ? p->match_index : 0;
}

/*
 * While a snapshot is being sent, the member rejects heartbeats, which refer to the end of the log.
 * If that is the snapshot's index, libraft takes the rejection for one of the snapshot, and
 * sends it again and again. Any other index is only a sign of life; a lost snapshot is sent again
 * after its timeout.
 *
 * Otherwise, the member may lack entries that it has acknowledged, because its disk was restored
 * from an older copy. libraft would ignore the rejection as outdated, and send these entries
 * only with the next one. It probes the member's log again instead, like that of a member it knows
 * nothing about. That does no harm if the rejection is in fact outdated.
 */
static void correct_rejection(struct raft_progress *p, struct raft_append_entries_result *a)
{
	if (a->rejected == libraft_sent_snapshot(p)) {
		a->rejected++;
	} else if (libraft_sent_snapshot(p) == 0 && a->last_log_index < p->match_index) {
		p->match_index = 0;
		p->next_index = a->rejected + 1;
		p->state = 0; /* probe */
	}
}

static void receive_result(struct guard *g, struct raft_message *m)
{
	struct raft *r = g->raft;
	raft_index committed = r->commit_index;
	raft_id from = m->server_id;
	raft_index match = guard_match(g, from);

	if (m->append_entries_result.rejected > 0 && guard_progress(g, from))
		correct_rejection(guard_progress(g, from), &m->append_entries_result);
	libraft_receive_result(g, m);
	if (r->state != RAFT_LEADER || guard_match(g, from) <= match)
		return; /* no progress: an answer would cause an endless exchange */
	if (r->commit_index > committed) {
		guard_send_commit_index(g, committed);
		return;
	}
	for (unsigned i = 0; i < r->configuration.n; i++)
		if (r->configuration.servers[i].id == from)
			send_commit_index(g, i);
}

/* A candidate that asks us counts us as a voter, even if we do not know of our promotion yet.
 * Without our vote there might be no majority. */
static void receive_vote_request(struct guard *g, struct raft_message *m)
{
	struct raft_server *self = guard_self(g->raft);
	int role = self ? self->role : 0;

	if (self && raft_last_index(g->raft) > 0)
		self->role = RAFT_VOTER;
	g->recv(g->raft->io, m);
	if (self)
		self->role = role;
}

void guard_deliver(struct guard *g, struct raft_message *m)
{
	/* A term has only one leader. libraft relies on that, and would overwrite its leader's
	 * data. */
	if (g->raft->state == RAFT_LEADER && guard_leader_term(m) == g->raft->current_term) {
		message_clear(m);
		return;
	}
	switch (m->type) {
	case RAFT_IO_APPEND_ENTRIES:
		receive_entries(g, m);
		break;
	case RAFT_IO_INSTALL_SNAPSHOT:
		g->verified_index = m->install_snapshot.term >= g->raft->current_term
					? m->install_snapshot.last_index
					: 0;
		g->recv(g->raft->io, m);
		break;
	case RAFT_IO_APPEND_ENTRIES_RESULT:
		receive_result(g, m);
		break;
	case RAFT_IO_REQUEST_VOTE:
		receive_vote_request(g, m);
		break;
	case RAFT_IO_REQUEST_VOTE_RESULT:
		g->recv(g->raft->io, m);
		break;
	default:
		break;
	}
}

/* ---- outgoing messages ---- */

/* A leader steps down when it hears nothing from a majority. This answer shows that the member is
 * alive although its disk is slow; it acknowledges nothing. */
void guard_send_alive(struct guard *g, const struct raft_message *m)
{
	const struct raft_message alive = { .type = RAFT_IO_APPEND_ENTRIES_RESULT,
					    .server_id = m->server_id,
					    .server_address = m->server_address,
					    .append_entries_result.term = guard_leader_term(m) };
	struct raft_io_send *req;

	if (m->type != RAFT_IO_APPEND_ENTRIES || guard_leader_term(m) < g->raft->current_term ||
	    guard_now(g) - g->alive_sent < g->raft->heartbeat_timeout)
		return;
	g->alive_sent = guard_now(g);
	req = malloc(sizeof(*req));
	if (req && g->inner.send(g->raft->io, req, &alive, on_answered) != 0)
		free(req);
}

int guard_send(struct raft_io *io, struct raft_io_send *req, const struct raft_message *message,
	       raft_io_send_cb cb)
{
	struct guard *g = guard_of(io);
	struct raft_message m = *message;
	struct raft_append_entries_result *a = &m.append_entries_result;
	struct raft_request_vote_result *v = &m.request_vote_result;

	/* The leader of an old term needs only the current term; libraft 0.22 leaves the other
	 * fields uninitialized. */
	if (m.type == RAFT_IO_APPEND_ENTRIES_RESULT && g->verified_index == 0)
		a->rejected = 0;
	/* libraft reports the length of our log, whose end may differ from the leader's. */
	if (m.type == RAFT_IO_APPEND_ENTRIES_RESULT && a->rejected == 0 &&
	    a->last_log_index > g->verified_index)
		a->last_log_index = g->verified_index;
	/* Without the current term, a peer that asks for pre-votes would not learn that its term is
	 * old, and would ask forever. */
	if (m.type == RAFT_IO_REQUEST_VOTE_RESULT && libraft_vote_kind(v) == 1 &&
	    !v->vote_granted && v->term < g->raft->current_term)
		v->term = g->raft->current_term;
	return libraft_send(g, req, &m, cb);
}
