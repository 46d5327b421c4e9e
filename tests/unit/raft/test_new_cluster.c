/* Which peer without data starts a cluster: one that was just created, or that the user lets do so.
 */
#include "tests/lib/problems.h"
#include "tests/lib/unit.h"

#include <stdio.h>
#include <unistd.h>

#include "store/applied.h"
#include "tests/unit/raft/members_fixture.h"
#include "util/path.h"

#define LONG_MS 20000 /* enough for everything that a peer does by itself */

static bool is_allowed(const struct member *m)
{
	return path_has(m->folder, RAFT_NEW_CLUSTER);
}

static void forbid(const struct member *m)
{
	assert_int_equal(0, unlink(path_in(m->folder, RAFT_NEW_CLUSTER).s));
}

static bool leads(const struct member *m)
{
	return m->r->phase == PHASE_MEMBER && m->r->core && core_leads(m->r->core);
}

static void stays_blank(struct member *m)
{
	for (unsigned i = 0; i < LONG_MS; i += 1000) {
		hosts_time(m->all->hosts, 1000);
		assert_int_equal(PHASE_BLANK, m->r->phase);
	}
}

/* Whether health/problems has the command that starts a cluster. */
static bool offers(struct member *m)
{
	struct problems problems = { .n = 0 };

	m->c->ops->problems(m->c, NULL, 0, &problems);
	return lines_have(&problems, "run: touch ");
}

TEST_WITH(the_first_start_after_init_begins_a_cluster_and_no_later_one, members_setup,
	  members_teardown)
{
	struct members *f = *state;

	member_found(&f->a);
	assert_false(is_allowed(&f->a));
	assert_false(offers(&f->a));
	member_stop(&f->a);
	assert_int_equal(0, folder_delete(f->a.raft, NULL));
	assert_int_equal(0, store_clean(f->a.store));
	member_start(&f->a, NULL);
	stays_blank(&f->a);
	assert_true(offers(&f->a));
}

TEST_WITH(the_command_in_health_problems_begins_one_while_the_peer_runs, members_setup,
	  members_teardown)
{
	struct members *f = *state;

	forbid(&f->a);
	member_start(&f->a, NULL);
	assert_true(offers(&f->a));
	member_allow(&f->a);
	until(f->hosts, leads(&f->a));
	assert_false(is_allowed(&f->a));
	assert_false(offers(&f->a));
	member_pin(&f->a, 1);
}

TEST_WITH(it_begins_one_at_the_next_start_too, members_setup, members_teardown)
{
	struct members *f = *state;

	forbid(&f->a);
	member_start(&f->a, NULL);
	member_stop(&f->a);
	member_allow(&f->a);
	member_found(&f->a);
}

TEST_WITH(a_cluster_that_replaces_a_lost_one_has_the_pins_that_are_here, members_setup,
	  members_teardown)
{
	struct members *f = *state;

	member_found(&f->a);
	member_pin(&f->a, 1);
	member_stop(&f->a);
	assert_int_equal(0, folder_delete(f->a.raft, NULL));
	member_start(&f->a, NULL);
	stays_blank(&f->a);
	member_allow(&f->a);
	until(f->hosts, leads(&f->a));
	member_pin(&f->a, 2);
	assert_int_equal(2, member_pins(&f->a));
}

/* peer.json names the new cluster, and the store has nothing yet. */
TEST_WITH(a_first_start_that_was_killed_is_repeated, members_setup, members_teardown)
{
	struct members *f = *state;
	struct folder_peer p;

	folder_peer_new(node_id(f->a.node), &p);
	assert_int_equal(0, folder_make_epoch(NULL, 1, p.founding));
	assert_int_equal(0, folder_write(f->a.raft, &p, NULL));
	member_found(&f->a);
	assert_false(is_allowed(&f->a));
}

TEST_WITH(a_start_with_bootstrap_ends_the_permission, members_setup, members_teardown)
{
	struct members *f = *state;

	member_wait(&f->a);
	assert_false(offers(&f->a));
	member_stop(&f->a);
	member_start(&f->a, NULL);
	stays_blank(&f->a);
}

static void join(struct member *m, struct member *other)
{
	member_start(m, node_id(other->node));
	member_connect(m, other);
	until(m->all->hosts, m->r->core && m->r->peer.voted);
}

/* Only the identity and the configuration are left. */
static void lose_all(struct member *m)
{
	assert_int_equal(0, folder_delete(m->raft, NULL));
	assert_int_equal(0, store_clean(m->store));
}

/* As in a copy of the folder that was made while pins changed. */
static void lose_entries(struct member *m)
{
	struct store_applied a;
	struct store_txn *t;

	assert_int_equal(0, store_applied_read(m->store, &a));
	a.logged += 100;
	assert_int_equal(0, store_write(m->store, &t));
	assert_int_equal(0, store_write_end(t, store_applied_set(t, &a)));
}

static void restart(struct member *m, struct member *other, void (*lose)(struct member *m))
{
	member_stop(m);
	node_stop(m->node);
	lose(m);
	node_start(m->node);
	member_start(m, NULL);
	member_connect(m, other);
}

static void is_readmitted(struct members *f, void (*lose)(struct member *m))
{
	uint64_t id;

	member_found(&f->a);
	member_pin(&f->a, 1);
	join(&f->b, &f->a);
	node_start(f->c.node);
	join(&f->c, &f->a);
	id = f->b.r->peer.id;
	restart(&f->b, &f->a, lose);
	until(f->hosts, f->b.r->core && f->b.r->peer.voted);
	until(f->hosts, member_pins(&f->b) == 1);
	assert_int_not_equal(id, f->b.r->peer.id);
}

TEST_WITH(a_restored_member_is_readmitted_and_has_all_pins, members_setup, members_teardown)
{
	is_readmitted(*state, lose_all);
}

TEST_WITH(a_member_whose_log_lacks_entries_is_readmitted, members_setup, members_teardown)
{
	is_readmitted(*state, lose_entries);
}

/* There is no quorum to readmit this one. */
TEST_WITH(no_new_cluster_is_offered_while_a_member_is_connected, members_setup, members_teardown)
{
	struct members *f = *state;

	member_found(&f->a);
	join(&f->b, &f->a);
	member_stop(&f->b);
	member_stop(&f->a);
	member_start(&f->a, NULL);
	restart(&f->b, &f->a, lose_all);
	until(f->hosts, !offers(&f->b));
	stays_blank(&f->b);
	assert_false(offers(&f->b));
}
