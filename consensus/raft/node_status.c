/* Keeps a copy of the node's state for the mount to show. node_status_update refreshes the copy on
 * the loop thread. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "consensus/raft/raft_node_internal.h"
#include "store/lost.h"
#include "util/clock.h"
#include "util/path.h"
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

/* Reports a change of leader. Call it before updating the view, on the loop thread, which is the
 * view's only writer. */
static void report_leader(const struct raft_node *node, const char *leader)
{
	struct core_state now = { 0 };
	char more[PEERID_TEXT_MAX + 64];

	if (strcmp(leader, node->view.leader) == 0)
		return;
	if (node->core)
		core_state(node->core, &now);
	snprintf(more, sizeof(more), "\"peer\":\"%s\",\"term\":%llu", leader,
		 (unsigned long long)now.term);
	node->opt.events->happened(node->opt.events->arg, leader[0] ? "leader" : "no_leader", more);
}

static size_t list_members(const struct raft_node *node, struct member_view *ret)
{
	const struct raft_configuration *configuration =
	    node->core ? core_members(node->core) : NULL;
	size_t n = 0;

	for (unsigned i = 0; configuration && i < configuration->n && n < CONSENSUS_PEERS_MAX;
	     i++) {
		const char *address = configuration->servers[i].address;

		if (peerid_parse(address, strlen(address), &ret[n].peer, NULL) < 0)
			continue;
		ret[n].id = configuration->servers[i].id;
		ret[n++].role = configuration->servers[i].role;
	}
	return n;
}

static const struct member_view *member_of(const struct member_view *members, size_t n, uint64_t id)
{
	for (size_t i = 0; i < n; i++)
		if (members[i].id == id)
			return &members[i];
	return NULL;
}

static void report_member(const struct raft_node *node, const char *event,
			  const struct member_view *member)
{
	char more[PEERID_TEXT_MAX + 64];

	snprintf(more, sizeof(more), "\"peer\":\"%s\",\"member\":\"%s\"",
		 peerid_text(&member->peer).s, member_name(member->role));
	node->opt.events->happened(node->opt.events->arg, event, more);
}

/* An empty list means that this peer left the cluster, not that the members were removed. */
static void report_member_changes(struct raft_node *node, const struct member_view *members,
				  size_t n)
{
	const struct node_view *view = &node->view;

	for (size_t i = 0; i < n; i++) {
		const struct member_view *old =
		    member_of(view->members, view->n_members, members[i].id);

		if (!old || old->role != members[i].role)
			report_member(node, "member", &members[i]);
	}
	for (size_t i = 0; n > 0 && i < view->n_members; i++) {
		if (member_of(members, n, view->members[i].id))
			continue;
		/* A readmission begins with a removal, which may need that peer as a relay. */
		peerset_note_partner(node, &view->members[i].peer);
		report_member(node, "member_removed", &view->members[i]);
		node->opt.events->removed(node->opt.events->arg, &view->members[i].peer);
	}
}

/* Returns the commit index that the leader last reported, or 0 if it is unknown. */
static uint64_t leader_commit_index(const struct raft_node *node)
{
	struct peerid leader;

	for (size_t i = 0; raft_node_leader(node, &leader) && i < node->peerset.n_reports; i++) {
		const struct peer_report *report = &node->peerset.reports[i];

		if (peerid_equal(&report->peer, &leader) && report->received_ms >= node->started_ms)
			return report->state.committed;
	}
	return 0;
}

/* Whether this peer has all pins: a new member becomes a voter before it has applied all
 * entries. */
static bool is_complete(const struct raft_node *node)
{
	const struct raft_server *self = peerset_find(node, node->peer.id);
	struct core_state core;
	uint64_t there;

	if (node->phase != PHASE_MEMBER || !node->core || node->core_stopping ||
	    node->awaits_import || !self || self->role != RAFT_VOTER)
		return false;
	if (node->complete || !apply_is_idle(node->apply))
		return node->complete;
	raft_node_state(node, &core);
	there = core_leads(node->core) ? core.committed : leader_commit_index(node);
	return there > 0 && core.applied >= there;
}

/* Returns whether this peer can start a cluster. It cannot while a member could readmit it, or
 * while its join target may still come online. */
static bool can_found(const struct raft_node *node, const struct node_view *view)
{
	return node->phase == PHASE_BLANK && node_is_founder(node) && view->n_foreign == 0 &&
	       (node->peerset.lost || node->peerset.join_target.len == 0);
}

void node_status_update(struct raft_node *node)
{
	struct node_view *view = &node->view;
	const char *leader = node->core ? core_leader(node->core) : NULL;
	struct member_view members[CONSENSUS_PEERS_MAX];
	struct err e = { 0 };
	size_t n = list_members(node, members);
	/* While libraft is stopped, the last known members stay. */
	bool known = n > 0 || node->phase == PHASE_BLANK;

	report_leader(node, leader ? leader : "");
	if (known) {
		lost_set_shared(node->opt.store, n > 1);
		report_member_changes(node, members, n);
	}
	for (size_t i = 0; i < n; i++) {
		const struct member_view *old =
		    member_of(view->members, view->n_members, members[i].id);
		bool same = old && old->role == members[i].role;

		members[i].since_ms = same ? old->since_ms : clock_mono_ms();
	}
	node->complete = is_complete(node);
	pthread_mutex_lock(&node->lock);
	view->complete = node->complete;
	view->blocked = raft_node_blocked(node, &e);
	view->phase = node->phase;
	view->id = node->peer.id;
	memcpy(view->cluster, node->peer.cluster, sizeof(view->cluster));
	snprintf(view->why, sizeof(view->why), "%s", e.msg);
	snprintf(view->leader, sizeof(view->leader), "%s", leader ? leader : "");
	if (node->core)
		raft_node_state(node, &view->core);
	if (known) {
		view->n_members = n;
		memcpy(view->members, members, n * sizeof(members[0]));
	}
	view->started_ms = node->core && !node->core_stopping ? node->started_ms : 0;
	view->n_foreign = 0;
	for (size_t i = 0; i < node->peerset.n_foreign; i++)
		if (peerset_find_foreign(node, &node->peerset.foreign[i].peer))
			view->foreign[view->n_foreign++] = node->peerset.foreign[i].peer;
	view->can_found = can_found(node, view);
	view->former = node->former;
	view->n_reports = node->peerset.n_reports;
	memcpy(view->reports, node->peerset.reports, view->n_reports * sizeof(view->reports[0]));
	pthread_mutex_unlock(&node->lock);
}

static json_t *json_number(uint64_t n)
{
	return json_integer((json_int_t)n);
}

/* ---- one peer ---- */

/* Returns the report of @peer, or NULL if none arrived in the last @ms. */
static const struct peer_report *recent_report(const struct node_view *view,
					       const struct peerid *peer, int64_t ms)
{
	for (size_t i = 0; i < view->n_reports; i++)
		if (peerid_equal(&view->reports[i].peer, peer) &&
		    clock_mono_ms() - view->reports[i].received_ms < ms)
			return &view->reports[i];
	return NULL;
}

static int describe_peer(const struct node_view *view, const struct peerid *peer,
			 const struct peerid *self, json_t *into)
{
	const struct peer_report *report = recent_report(view, peer, HEARD_MS);
	bool own = peerid_equal(peer, self);
	json_t *raft = json_object();
	int r = 0;

	for (size_t i = 0; i < view->n_members; i++)
		if (peerid_equal(&view->members[i].peer, peer))
			r |= json_object_set_new(raft, "member",
						 json_string(member_name(view->members[i].role)));
	if (own || report) {
		uint64_t applied = own ? view->core.applied : report->state.applied;
		int role = own ? view->core.role : report->state.role;

		r |= json_object_set_new(raft, "role", json_string(role_name(role)));
		r |= json_object_set_new(raft, "applied", json_number(applied));
		r |= json_object_set_new(raft, "lag",
					 json_number(view->core.committed > applied
							 ? view->core.committed - applied
							 : 0));
	}
	return r | json_object_set_new(into, "raft", raft);
}

/* ---- state/info.json ---- */

static json_t *members_of(const struct node_view *view)
{
	json_t *all = json_array();

	for (size_t i = 0; i < view->n_members; i++) {
		json_array_append_new(all, json_pack("{s:s,s:s}", "peer",
						     peerid_text(&view->members[i].peer).s,
						     "member", member_name(view->members[i].role)));
	}
	return all;
}

static const char *const phase_names[] = { [PHASE_OFFLINE] = "offline",
					   [PHASE_BLANK] = "blank",
					   [PHASE_MEMBER] = "member",
					   [PHASE_FAILED] = "failed" };

static int describe_self(const struct node_view *view, json_t *into)
{
	const struct core_state *core = &view->core;
	char cluster[33];
	int r;

	for (unsigned i = 0; i < 16; i++)
		snprintf(cluster + 2 * i, 3, "%02x", view->cluster[i]);
	r = json_object_set_new(into, "raft", json_string(phase_names[view->phase]));
	r |= json_object_set_new(into, "complete", json_boolean(view->complete));
	r |= json_object_set_new(into, "why", json_string(view->why));
	if (view->phase != PHASE_MEMBER)
		return r;
	r |= json_object_set_new(into, "role", json_string(role_name(core->role)));
	r |= json_object_set_new(into, "leader", json_string(view->leader));
	r |= json_object_set_new(into, "term", json_number(core->term));
	r |= json_object_set_new(into, "last_index", json_number(core->last));
	r |= json_object_set_new(into, "commit_index", json_number(core->committed));
	r |= json_object_set_new(into, "applied_index", json_number(core->applied));
	r |= json_object_set_new(into, "snapshot_index", json_number(core->snapshot));
	r |= json_object_set_new(into, "peerset", members_of(view));
	r |= json_object_set_new(into, "lineage", json_string(cluster));
	r |= json_object_set_new(into, "guard",
				 json_pack("{s:I,s:I,s:I,s:I}", "held",
					   (json_int_t)core->guard.queued, "held_max",
					   (json_int_t)core->guard.queued_max, "ticks_skipped",
					   (json_int_t)core->guard.ticks_skipped, "terms_led",
					   (json_int_t)core->guard.terms_led));
	return r;
}

int node_status_blocked(struct consensus *consensus, struct err *e)
{
	struct raft_node *node = raft_node_of(consensus);
	int status;

	pthread_mutex_lock(&node->lock);
	status = node->view.blocked;
	if (status < 0)
		err_set(e, status, "%s", node->view.why);
	pthread_mutex_unlock(&node->lock);
	return status;
}

bool node_status_complete(struct consensus *consensus)
{
	struct raft_node *node = raft_node_of(consensus);
	bool complete;

	pthread_mutex_lock(&node->lock);
	complete = node->view.complete;
	pthread_mutex_unlock(&node->lock);
	return complete;
}

size_t node_status_members(struct consensus *consensus, struct peerid *ret, size_t max)
{
	struct raft_node *node = raft_node_of(consensus);
	size_t n = 0;

	pthread_mutex_lock(&node->lock);
	for (; n < node->view.n_members && n < max; n++)
		ret[n] = node->view.members[n].peer;
	pthread_mutex_unlock(&node->lock);
	return n;
}

int node_status_describe(struct consensus *consensus, const struct peerid *peer, json_t *into)
{
	struct raft_node *node = raft_node_of(consensus);
	int status;

	pthread_mutex_lock(&node->lock);
	status = peer ? describe_peer(&node->view, peer, &node->opt.self, into)
		      : describe_self(&node->view, into);
	pthread_mutex_unlock(&node->lock);
	return status < 0 ? -ENOMEM : 0;
}

/* ---- health/problems ---- */

/* Returns how long @member has been silent. Time before the member got its role, or before libraft
 * started, does not count. */
static int64_t silent_ms(const struct node_view *view, const struct member_view *member)
{
	const struct peer_report *report = recent_report(view, &member->peer, INT64_MAX);
	int64_t last = view->started_ms > member->since_ms ? view->started_ms : member->since_ms;

	if (report && report->received_ms > last)
		last = report->received_ms;
	return view->started_ms > 0 ? clock_mono_ms() - last : 0;
}

int64_t node_status_silent_ms(const struct raft_node *node, uint64_t id)
{
	const struct member_view *member = member_of(node->view.members, node->view.n_members, id);

	return member ? silent_ms(&node->view, member) : 0;
}

/* Returns whether there is no leader and at least half of the voters are silent. A lost voter still
 * counts towards the quorum, and removing it needs a quorum. */
static bool has_lost_quorum(const struct node_view *view)
{
	unsigned voters = 0, silent = 0;

	for (size_t i = 0; i < view->n_members; i++) {
		const struct member_view *member = &view->members[i];

		voters += member->role == RAFT_VOTER;
		silent += member->role == RAFT_VOTER && member->id != view->id &&
			  silent_ms(view, member) >= SILENT_MS;
	}
	return !view->leader[0] && silent > 0 && silent * 2 >= voters;
}

static void member_problem(const struct node_view *view, const struct member_view *member,
			   struct problems *problems)
{
	const struct peer_report *report = recent_report(view, &member->peer, SILENT_MS);
	const int64_t ms = silent_ms(view, member);

	if (report && report->state.disk_error)
		problems_add(problems, PROBLEM_RAFT_DISK_FAILED, fact_peer("peer", &member->peer),
			     fact_text("reason", strerror(report->state.disk_error)));
	else if (member->role == RAFT_VOTER && ms >= SILENT_MS &&
		 !peerid_is_among(view->foreign, view->n_foreign, &member->peer))
		problems_add(problems, PROBLEM_RAFT_VOTER_UNREACHABLE,
			     fact_peer("peer", &member->peer), fact_number("seconds", ms / 1000),
			     fact_flag("quorum", !has_lost_quorum(view)));
}

static void takeover_problem(const struct former_cluster *takeover, struct problems *problems)
{
	const struct founder_candidate *latest =
	    founder_latest(&takeover->self, takeover->others, takeover->n);
	bool are_all_known = true; /* All members have reported their logs. */

	if (takeover->error[0]) {
		problems_add(problems, PROBLEM_TAKEOVER_FAILED,
			     fact_text("reason", takeover->error));
		return;
	}
	for (size_t i = 0; i < takeover->n; i++)
		are_all_known &= takeover->others[i].known;
	if (are_all_known) {
		problems_add(problems, PROBLEM_TAKEOVER_RUNNING, fact_peer("peer", &latest->peer));
		return;
	}
	problems_add(problems, PROBLEM_TAKEOVER_WAITING);
	for (size_t i = 0; i < takeover->n; i++)
		if (!takeover->others[i].known)
			problems_add_item(problems, fact_peer("peers", &takeover->others[i].peer));
	if (latest != &takeover->self)
		problems_add_fact(problems, fact_peer("latest_peer", &latest->peer));
}

void node_status_problems(struct consensus *consensus, const struct peerid *away, size_t n_away,
			  struct problems *problems)
{
	struct raft_node *node = raft_node_of(consensus);
	const struct node_view *view = &node->view;

	pthread_mutex_lock(&node->lock);
	if (view->former.waiting)
		takeover_problem(&view->former, problems);
	if (view->can_found)
		problems_add(
		    problems, PROBLEM_RAFT_WITHOUT_CLUSTER,
		    fact_text("path", path_in(node->opt.config_folder, RAFT_NEW_CLUSTER).s));
	if (view->phase == PHASE_MEMBER && has_lost_quorum(view))
		problems_add(problems, PROBLEM_RAFT_QUORUM_LOST);
	for (size_t i = 0; view->phase == PHASE_MEMBER && i < view->n_foreign; i++)
		problems_add(problems, PROBLEM_RAFT_FOREIGN_PEER,
			     fact_peer("peer", &view->foreign[i]));
	for (size_t i = 0; view->phase == PHASE_MEMBER && i < view->n_members; i++)
		if (!peerid_equal(&view->members[i].peer, &node->opt.self) &&
		    !peerid_is_among(away, n_away, &view->members[i].peer))
			member_problem(view, &view->members[i], problems);
	pthread_mutex_unlock(&node->lock);
}
