/* What the tree shows of the node: a copy of its state, updated on the loop by
 * node_status_update. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "consensus/raft/raft_node_internal.h"
#include "util/clock.h"
#include "util/path.h"
#include "util/program.h"
#include "util/quote.h"
#include "util/timer.h"

#define HEARD_MS 5000 /* time for which states of peers are shown */
/* Silence after which a voter is reported as a problem. */
#define SILENT_MS timer_ms("voter_silence", 30000)

static const char *role_name(int role)
{
	switch (role) {
	case RAFT_LEADER:
		return "leader";
	case RAFT_CANDIDATE:
		return "candidate";
	case RAFT_FOLLOWER:
		return "follower";
	default:
		return "down";
	}
}

static const char *member_name(int role)
{
	switch (role) {
	case RAFT_VOTER:
		return "voter";
	case RAFT_STANDBY:
		return "standby";
	default:
		return "spare";
	}
}

/* Called before the view changes, on the loop, which alone writes it. */
static void report_leader(const struct raft_node *r, const char *leader)
{
	struct core_state now = { 0 };
	char more[PEERID_TEXT_MAX + 64];

	if (strcmp(leader, r->view.leader) == 0)
		return;
	if (r->core)
		core_state(r->core, &now);
	snprintf(more, sizeof(more), "\"peer\":\"%s\",\"term\":%llu", leader,
		 (unsigned long long)now.term);
	r->opt.events->happened(r->opt.events->arg, leader[0] ? "leader" : "no_leader", more);
}

static size_t list_members(const struct raft_node *r, struct member_view *ret)
{
	const struct raft_configuration *c = r->core ? core_members(r->core) : NULL;
	size_t n = 0;

	for (unsigned i = 0; c && i < c->n && n < CONSENSUS_PEERS_MAX; i++) {
		const char *address = c->servers[i].address;

		if (peerid_parse(address, strlen(address), &ret[n].peer, NULL) < 0)
			continue;
		ret[n].id = c->servers[i].id;
		ret[n++].role = c->servers[i].role;
	}
	return n;
}

static const struct member_view *member_of(const struct member_view *v, size_t n, uint64_t id)
{
	for (size_t i = 0; i < n; i++)
		if (v[i].id == id)
			return &v[i];
	return NULL;
}

static void report_member(const struct raft_node *r, const char *event, const struct member_view *m)
{
	char more[PEERID_TEXT_MAX + 64];

	snprintf(more, sizeof(more), "\"peer\":\"%s\",\"member\":\"%s\"", peerid_text(&m->peer).s,
		 member_name(m->role));
	r->opt.events->happened(r->opt.events->arg, event, more);
}

/* An empty list means that this peer left the cluster, not that the members were removed. */
static void report_member_changes(const struct raft_node *r, const struct member_view *v, size_t n)
{
	const struct node_view *s = &r->view;

	for (size_t i = 0; i < n; i++) {
		const struct member_view *old = member_of(s->members, s->n_members, v[i].id);

		if (!old || old->role != v[i].role)
			report_member(r, "member", &v[i]);
	}
	for (size_t i = 0; n > 0 && i < s->n_members; i++) {
		if (member_of(v, n, s->members[i].id))
			continue;
		report_member(r, "member_removed", &s->members[i]);
		r->opt.events->removed(r->opt.events->arg, &s->members[i].peer);
	}
}

/* The commit index in the leader's last state; 0: unknown. */
static uint64_t leader_commit_index(const struct raft_node *r)
{
	struct peerid leader;

	for (size_t i = 0; raft_node_leader(r, &leader) && i < r->peerset.n_reports; i++) {
		const struct peer_report *h = &r->peerset.reports[i];

		if (peerid_equal(&h->peer, &leader) && h->received_ms >= r->started_ms)
			return h->state.committed;
	}
	return 0;
}

/* Whether this peer has all pins: a new member becomes a voter before it has applied all
 * entries. */
static bool is_complete(const struct raft_node *r)
{
	const struct raft_server *self = peerset_find(r, r->peer.id);
	struct core_state s;
	uint64_t there;

	if (r->phase != PHASE_MEMBER || !r->core || r->core_stopping || r->awaits_import || !self ||
	    self->role != RAFT_VOTER)
		return false;
	if (r->complete || !apply_is_idle(r->apply))
		return r->complete;
	raft_node_state(r, &s);
	there = core_leads(r->core) ? s.committed : leader_commit_index(r);
	return there > 0 && s.applied >= there;
}

/* Not while a member could readmit this peer, or one that it is to join may still come. */
static bool can_found(const struct raft_node *r, const struct node_view *s)
{
	return r->phase == PHASE_BLANK && node_is_founder(r) && s->n_foreign == 0 &&
	       (r->peerset.lost || r->peerset.join_target.len == 0);
}

void node_status_update(struct raft_node *r)
{
	struct node_view *s = &r->view;
	const char *leader = r->core ? core_leader(r->core) : NULL;
	struct member_view members[CONSENSUS_PEERS_MAX];
	struct err e = { 0 };
	size_t n = list_members(r, members);
	/* While libraft is stopped, the last known members stay. */
	bool known = n > 0 || r->phase == PHASE_BLANK;

	report_leader(r, leader ? leader : "");
	if (known)
		report_member_changes(r, members, n);
	for (size_t i = 0; i < n; i++) {
		const struct member_view *old = member_of(s->members, s->n_members, members[i].id);
		bool same = old && old->role == members[i].role;

		members[i].since_ms = same ? old->since_ms : clock_mono_ms();
	}
	r->complete = is_complete(r);
	pthread_mutex_lock(&r->lock);
	s->complete = r->complete;
	s->blocked = raft_node_blocked(r, &e);
	s->phase = r->phase;
	s->id = r->peer.id;
	memcpy(s->cluster, r->peer.cluster, sizeof(s->cluster));
	snprintf(s->why, sizeof(s->why), "%s", e.msg);
	snprintf(s->leader, sizeof(s->leader), "%s", leader ? leader : "");
	if (r->core)
		raft_node_state(r, &s->core);
	if (known) {
		s->n_members = n;
		memcpy(s->members, members, n * sizeof(members[0]));
	}
	s->started_ms = r->core && !r->core_stopping ? r->started_ms : 0;
	s->n_foreign = 0;
	for (size_t i = 0; i < r->peerset.n_foreign; i++)
		if (peerset_find_foreign(r, &r->peerset.foreign[i].peer))
			s->foreign[s->n_foreign++] = r->peerset.foreign[i].peer;
	s->can_found = can_found(r, s);
	s->former = r->former;
	s->n_reports = r->peerset.n_reports;
	memcpy(s->reports, r->peerset.reports, s->n_reports * sizeof(s->reports[0]));
	pthread_mutex_unlock(&r->lock);
}

static json_t *json_number(uint64_t n)
{
	return json_integer((json_int_t)n);
}

/* ---- one peer ---- */

/* NULL: the peer has sent none for so long. */
static const struct peer_report *recent_report(const struct node_view *s, const struct peerid *peer,
					       int64_t ms)
{
	for (size_t i = 0; i < s->n_reports; i++)
		if (peerid_equal(&s->reports[i].peer, peer) &&
		    clock_mono_ms() - s->reports[i].received_ms < ms)
			return &s->reports[i];
	return NULL;
}

static int describe_peer(const struct node_view *s, const struct peerid *peer,
			 const struct peerid *self, json_t *into)
{
	const struct peer_report *h = recent_report(s, peer, HEARD_MS);
	bool own = peerid_equal(peer, self);
	json_t *raft = json_object();
	int r = 0;

	for (size_t i = 0; i < s->n_members; i++)
		if (peerid_equal(&s->members[i].peer, peer))
			r |= json_object_set_new(raft, "member",
						 json_string(member_name(s->members[i].role)));
	if (own || h) {
		uint64_t applied = own ? s->core.applied : h->state.applied;
		int role = own ? s->core.role : h->state.role;

		r |= json_object_set_new(raft, "role", json_string(role_name(role)));
		r |= json_object_set_new(raft, "applied", json_number(applied));
		r |= json_object_set_new(
		    raft, "lag",
		    json_number(s->core.committed > applied ? s->core.committed - applied : 0));
	}
	return r | json_object_set_new(into, "raft", raft);
}

/* ---- state/info.json ---- */

static json_t *members_of(const struct node_view *s)
{
	json_t *all = json_array();

	for (size_t i = 0; i < s->n_members; i++) {
		json_array_append_new(all, json_pack("{s:s,s:s}", "peer",
						     peerid_text(&s->members[i].peer).s, "member",
						     member_name(s->members[i].role)));
	}
	return all;
}

static const char *const phase_names[] = { [PHASE_OFFLINE] = "offline",
					   [PHASE_BLANK] = "blank",
					   [PHASE_MEMBER] = "member",
					   [PHASE_FAILED] = "failed" };

static int describe_self(const struct node_view *s, json_t *into)
{
	const struct core_state *e = &s->core;
	char cluster[33];
	int r;

	for (unsigned i = 0; i < 16; i++)
		snprintf(cluster + 2 * i, 3, "%02x", s->cluster[i]);
	r = json_object_set_new(into, "raft", json_string(phase_names[s->phase]));
	r |= json_object_set_new(into, "complete", json_boolean(s->complete));
	r |= json_object_set_new(into, "why", json_string(s->why));
	if (s->phase != PHASE_MEMBER)
		return r;
	r |= json_object_set_new(into, "role", json_string(role_name(e->role)));
	r |= json_object_set_new(into, "leader", json_string(s->leader));
	r |= json_object_set_new(into, "term", json_number(e->term));
	r |= json_object_set_new(into, "last_index", json_number(e->last));
	r |= json_object_set_new(into, "commit_index", json_number(e->committed));
	r |= json_object_set_new(into, "applied_index", json_number(e->applied));
	r |= json_object_set_new(into, "snapshot_index", json_number(e->snapshot));
	r |= json_object_set_new(into, "peerset", members_of(s));
	r |= json_object_set_new(into, "lineage", json_string(cluster));
	r |= json_object_set_new(into, "guard",
				 json_pack("{s:I,s:I,s:I,s:I}", "held", (json_int_t)e->guard.queued,
					   "held_max", (json_int_t)e->guard.queued_max,
					   "ticks_skipped", (json_int_t)e->guard.ticks_skipped,
					   "terms_led", (json_int_t)e->guard.terms_led));
	return r;
}

int node_status_blocked(struct consensus *c, struct err *e)
{
	struct raft_node *r = raft_node_of(c);
	int status;

	pthread_mutex_lock(&r->lock);
	status = r->view.blocked;
	if (status < 0)
		err_set(e, status, "%s", r->view.why);
	pthread_mutex_unlock(&r->lock);
	return status;
}

bool node_status_complete(struct consensus *c)
{
	struct raft_node *r = raft_node_of(c);
	bool complete;

	pthread_mutex_lock(&r->lock);
	complete = r->view.complete;
	pthread_mutex_unlock(&r->lock);
	return complete;
}

size_t node_status_members(struct consensus *c, struct peerid *ret, size_t max)
{
	struct raft_node *r = raft_node_of(c);
	size_t n = 0;

	pthread_mutex_lock(&r->lock);
	for (; n < r->view.n_members && n < max; n++)
		ret[n] = r->view.members[n].peer;
	pthread_mutex_unlock(&r->lock);
	return n;
}

int node_status_describe(struct consensus *c, const struct peerid *peer, json_t *into)
{
	struct raft_node *r = raft_node_of(c);
	int status;

	pthread_mutex_lock(&r->lock);
	status = peer ? describe_peer(&r->view, peer, &r->opt.self, into)
		      : describe_self(&r->view, into);
	pthread_mutex_unlock(&r->lock);
	return status < 0 ? -ENOMEM : 0;
}

/* ---- health/problems ---- */

/* Counts from when the member got its role or libraft started, whichever was later. */
static int64_t silent_ms(const struct node_view *s, const struct member_view *m)
{
	const struct peer_report *h = recent_report(s, &m->peer, INT64_MAX);
	int64_t last = s->started_ms > m->since_ms ? s->started_ms : m->since_ms;

	if (h && h->received_ms > last)
		last = h->received_ms;
	return s->started_ms > 0 ? clock_mono_ms() - last : 0;
}

/* A lost voter still counts towards the quorum, and can be removed only while there is one. */
static bool has_lost_quorum(const struct node_view *s)
{
	unsigned voters = 0, silent = 0;

	for (size_t i = 0; i < s->n_members; i++) {
		const struct member_view *m = &s->members[i];

		voters += m->role == RAFT_VOTER;
		silent += m->role == RAFT_VOTER && m->id != s->id && silent_ms(s, m) >= SILENT_MS;
	}
	return !s->leader[0] && silent > 0 && silent * 2 >= voters;
}

static int member_problem(const struct node_view *s, const struct member_view *m, struct buf *out)
{
	const struct peer_report *h = recent_report(s, &m->peer, SILENT_MS);
	int64_t ms = silent_ms(s, m);
	char id[PEERID_TEXT_MAX];

	peerid_format(&m->peer, id);
	if (h && h->state.disk_error)
		return buf_printf(out, "peer %s cannot write to its disk: %s\n", id,
				  strerror(h->state.disk_error));
	if (m->role != RAFT_VOTER || ms < SILENT_MS ||
	    peerid_is_among(s->foreign, s->n_foreign, &m->peer))
		return 0;
	buf_printf(out, "voter %s unreachable for %lld s", id, (long long)ms / 1000);
	return has_lost_quorum(s)
		   ? buf_str(out, "\n")
		   : buf_printf(out,
				"; if it is lost for good, rm peers/%s.json, or it keeps "
				"counting towards the quorum\n",
				id);
}

static int founding_problem(const struct raft_node *r, struct buf *out)
{
	char word[PATH_MAX];

	return buf_printf(
	    out,
	    "to start a new raft cluster with the pins that are here, if this peer has none to "
	    "return to, run: touch %s\n",
	    quote_shell(path_in(r->opt.config_folder, RAFT_NEW_CLUSTER).s, word, sizeof(word)));
}

static int foreign_peer_problem(const struct peerid *peer, struct buf *out)
{
	return buf_printf(
	    out,
	    "peer %s belongs to another raft cluster, and neither gets the changes of the other; "
	    "keep the one that has a leader and more pins (see state/info.json): on each peer of "
	    "the other one, run rm -r state, then write the address of a kept peer to peers/add\n",
	    peerid_text(peer).s);
}

static int takeover_problem(const struct former_cluster *t, struct buf *out)
{
	const struct founder_candidate *latest = founder_latest(&t->self, t->others, t->n);
	struct buf missing = BUF_INIT(0); /* members that have not reported their logs */
	int status;

	for (size_t i = 0; i < t->n; i++)
		if (!t->others[i].known)
			buf_printf(&missing, "%s%s", missing.len > 0 ? ", " : "",
				   peerid_text(&t->others[i].peer).s);
	if (t->error[0])
		status = buf_printf(out,
				    "could not take over the pins of ipfs-cluster-service: %s; "
				    "retrying\n",
				    t->error);
	else if (missing.len == 0)
		status =
		    buf_printf(out, "peer %s is taking over the pins of ipfs-cluster-service\n",
			       peerid_text(&latest->peer).s);
	else
		status = buf_printf(out,
				    "waiting to take over the pins of ipfs-cluster-service: start "
				    "pinfs on %.*s, too; if it runs there, write the address to "
				    "peers/add. ",
				    (int)missing.len, (char *)missing.data);
	if (status == 0 && !t->error[0] && missing.len > 0)
		status = latest == &t->self
			     ? buf_printf(out,
					  "If a peer is lost for good, start the cluster here: "
					  "stop pinfs, run %s --export > ~/pins.json, start "
					  "pinfs, and run cp ~/pins.json state/import; the "
					  "others then join it\n",
					  program_command())
			     : buf_printf(out,
					  "If a peer is lost for good, see health/problems on %s, "
					  "which has later changes than this peer\n",
					  peerid_text(&latest->peer).s);
	buf_deinit(&missing);
	return status;
}

int node_status_problems(struct consensus *c, const struct peerid *away, size_t n_away,
			 struct buf *out)
{
	struct raft_node *r = raft_node_of(c);
	const struct node_view *s = &r->view;
	int status = 0;

	pthread_mutex_lock(&r->lock);
	if (s->former.waiting)
		status = takeover_problem(&s->former, out);
	if (s->can_found)
		status = founding_problem(r, out);
	if (s->phase == PHASE_MEMBER && has_lost_quorum(s))
		status = buf_str(
		    out,
		    "most voters are unreachable; if they are lost for good, start a new cluster "
		    "on the remaining peer with the highest applied_index in state/info.json: cp "
		    "state/export ~/pins.json; rm -r state; cp ~/pins.json state/import. Then run "
		    "rm -r state on each other peer before it joins\n");
	for (size_t i = 0; status == 0 && s->phase == PHASE_MEMBER && i < s->n_foreign; i++)
		status = foreign_peer_problem(&s->foreign[i], out);
	for (size_t i = 0; status == 0 && s->phase == PHASE_MEMBER && i < s->n_members; i++)
		if (!peerid_equal(&s->members[i].peer, &r->opt.self) &&
		    !peerid_is_among(away, n_away, &s->members[i].peer))
			status = member_problem(s, &s->members[i], out);
	pthread_mutex_unlock(&r->lock);
	return status;
}
