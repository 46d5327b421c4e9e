/* A member is removed only if the remaining voters can reach a majority. */
#include "tests/lib/unit.h"

#include <errno.h>

#include "tests/unit/raft/members_fixture.h"

struct removal {
	struct consensus_peer request;
	int status; /* 1: in progress */
};

static void on_removed(struct consensus_peer *request, int status)
{
	container_of(request, struct removal, request)->status = status;
}

static void begin_removal(struct member *asker, struct member *leaving, struct removal *ret)
{
	*ret = (struct removal){ .request = { .peer = *node_id(leaving->node), .done = on_removed },
				 .status = 1 };
	asker->c->ops->remove(asker->c, &ret->request);
}

static int remove_member(struct member *asker, struct member *leaving, const char *reason)
{
	struct removal removal;

	begin_removal(asker, leaving, &removal);
	until(asker->all->hosts, removal.status != 1);
	assert_non_null(strstr(removal.request.error.msg, reason));
	return removal.status;
}

static bool is_voter_at(const struct member *viewer, const struct member *member)
{
	const struct raft_server *server = peerset_find(viewer->r, member->r->peer.id);

	return server && server->role == RAFT_VOTER;
}

/* a leads. */
static void three_members(struct members *f)
{
	member_found(&f->a);
	member_start(&f->b, node_id(f->a.node));
	member_connect(&f->b, &f->a);
	node_start(f->c.node);
	member_start(&f->c, node_id(f->a.node));
	member_connect(&f->c, &f->a);
	member_connect(&f->c, &f->b);
	until(f->hosts, f->b.r->peer.voted && f->c.r->peer.voted && is_voter_at(&f->b, &f->c) &&
			    f->a.r->peerset.n_reports == 2 && f->b.r->peerset.n_reports == 2);
	member_pin(&f->a, 1);
}

/* The first request comes while the last state of c is still fresh. */
TEST_WITH(no_running_member_is_removed_while_one_of_three_is_lost, members_setup, members_teardown)
{
	struct members *f = *state;
	const struct peerid_text lost = peerid_text(node_id(f->c.node));

	three_members(f);
	member_stop(&f->c);
	assert_int_equal(0, removal_may_begin(f->a.c, node_id(f->b.node), NULL));
	assert_int_equal(-EHOSTUNREACH, remove_member(&f->a, &f->b, lost.s));
	assert_int_equal(-EHOSTUNREACH, removal_may_begin(f->a.c, node_id(f->b.node), NULL));
	assert_int_equal(-EHOSTUNREACH, remove_member(&f->a, &f->a, lost.s));
	assert_int_equal(-EHOSTUNREACH, remove_member(&f->b, &f->a, lost.s));
	assert_int_equal(-EHOSTUNREACH, remove_member(&f->b, &f->b, lost.s));
	assert_true(core_leads(f->a.r->core));
	member_pin(&f->b, 2);

	assert_int_equal(0, remove_member(&f->b, &f->c, ""));
	assert_int_equal(0, remove_member(&f->a, &f->b, ""));
	assert_int_equal(-EPERM, remove_member(&f->a, &f->a, "only voter"));
	member_pin(&f->a, 3);
}

TEST_WITH(a_removal_waits_for_a_member_that_restarts, members_setup, members_teardown)
{
	struct members *f = *state;
	struct removal removal;
	struct core_state before, now;

	three_members(f);
	member_stop(&f->c);
	core_state(f->a.r->core, &before);
	begin_removal(&f->a, &f->b, &removal);
	until(f->hosts, (core_state(f->a.r->core, &now), now.last > before.last));
	assert_int_equal(3, core_members(f->a.r->core)->n);
	member_start(&f->c, node_id(f->a.node));
	until(f->hosts, removal.status != 1);
	assert_int_equal(0, removal.status);
	member_pin(&f->c, 2);
}

static struct peer_state *state_at(struct member *viewer, const struct member *member)
{
	struct peer_report *reports = viewer->r->peerset.reports;

	return &reports[reports[0].state.id == member->r->peer.id ? 0 : 1].state;
}

TEST_WITH(a_member_that_cannot_write_does_not_count_for_the_remaining_majority, members_setup,
	  members_teardown)
{
	struct members *f = *state;

	three_members(f);
	state_at(&f->a, &f->c)->disk_error = ENOSPC;
	assert_int_equal(-EHOSTUNREACH, removal_may_begin(f->a.c, node_id(f->b.node), NULL));
	assert_int_equal(0, removal_may_begin(f->a.c, node_id(f->c.node), NULL));
}

TEST_WITH(one_remaining_member_must_reach_a_majority_without_a_relay, members_setup,
	  members_teardown)
{
	struct members *f = *state;

	three_members(f);
	state_at(&f->a, &f->b)->relayed = 1;
	assert_int_equal(0, removal_may_begin(f->a.c, node_id(f->a.node), NULL));
	state_at(&f->a, &f->c)->relayed = 1;
	assert_int_equal(-EHOSTUNREACH, removal_may_begin(f->a.c, node_id(f->a.node), NULL));
	assert_int_equal(0, removal_may_begin(f->a.c, node_id(f->b.node), NULL));
}
