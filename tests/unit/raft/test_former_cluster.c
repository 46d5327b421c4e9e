/* Peers that replace those of a former cluster: one of them takes its pins over and starts a
 * cluster, the others join it. */
#include "tests/lib/problems.h"
#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "store/bulk.h"
#include "tests/lib/store_fixture.h"
#include "tests/unit/raft/members_fixture.h"
#include "util/path.h"

#define PEERS 3
#define LONG_MS 20000 /* enough for everything that a peer does by itself */

/* A peer with the end of its former log. It has as many pins as the index. */
struct replaced {
	struct member *m;
	struct raft_former former;
	int error; /* of reading the pins */
};

struct takeovers {
	struct members *f;
	struct peerid ids[PEERS];
	struct replaced v[PEERS];
};

static int fill(void *arg, struct bulk *b, struct err *e)
{
	const struct replaced *x = arg;
	struct buf value = BUF_INIT(0);
	struct pin p;
	int r = x->error;

	if (r < 0)
		return err_set(e, r, "raft.db is damaged");
	pin_init(&p);
	for (unsigned i = 0; r == 0 && i < x->former.index; i++) {
		store_fix_pin(&p, i, "former");
		buf_reset(&value);
		assert_int_equal(0, pin_pb_encode(&p, &value));
		r = bulk_add_value(b, &p.cid, value.data, value.len, 0);
	}
	pin_deinit(&p);
	buf_deinit(&value);
	return r;
}

static int takeovers_setup(void **state)
{
	struct takeovers *t = calloc(1, sizeof(*t));
	void *members;

	if (!t || members_setup(&members) < 0)
		return -1;
	t->f = members;
	node_stop(t->f->a.node);
	node_stop(t->f->b.node);
	t->v[0].m = &t->f->a;
	t->v[1].m = &t->f->b;
	t->v[2].m = &t->f->c;
	for (unsigned i = 0; i < PEERS; i++) {
		struct replaced *x = &t->v[i];

		t->ids[i] = *node_id(x->m->node);
		x->former = (struct raft_former){ .term = 7,
						  .index = 3 + i,
						  .members = t->ids,
						  .n_members = PEERS,
						  .fill = fill,
						  .arg = x,
						  .name = "raft" };
		x->m->former = &x->former;
	}
	*state = t;
	return 0;
}

static int takeovers_teardown(void **state)
{
	struct takeovers *t = *state;
	void *members = t->f;
	int r = members_teardown(&members);

	free(t);
	return r;
}

#define TAKEOVER_TEST(name) TEST_OF(name, struct takeovers, t, takeovers_setup, takeovers_teardown)

/* Starts the process of a peer, which connects to all others. */
static void run(struct takeovers *t, unsigned i, const struct peerid *join)
{
	struct member *m = t->v[i].m;

	node_start(m->node);
	member_start(m, join);
	for (unsigned k = 0; k < PEERS; k++)
		if (k != i && t->v[k].m->c)
			member_connect(m, t->v[k].m);
}

static void run_all(struct takeovers *t)
{
	for (unsigned i = 0; i < PEERS; i++)
		run(t, i, NULL);
}

static void stop(struct takeovers *t, unsigned i)
{
	member_stop(t->v[i].m);
	node_stop(t->v[i].m->node);
}

static void pass(struct takeovers *t, unsigned ms)
{
	for (unsigned i = 0; i < ms; i += 100)
		hosts_time(t->f->hosts, 100);
}

static unsigned count_clusters(const struct takeovers *t)
{
	unsigned n = 0;

	for (unsigned i = 0; i < PEERS; i++) {
		const struct raft_node *r = t->v[i].m->r;
		bool first = r && r->phase == PHASE_MEMBER;

		for (unsigned k = 0; first && k < i; k++)
			first = !t->v[k].m->r ||
				!folder_same_cluster(t->v[k].m->r->peer.cluster, r->peer.cluster);
		n += first;
	}
	return n;
}

static bool is_complete(const struct takeovers *t, uint64_t pins)
{
	for (unsigned i = 0; i < PEERS; i++) {
		const struct member *m = t->v[i].m;

		if (!m->r || !m->r->core || !m->r->peer.voted ||
		    core_members(m->r->core)->n != PEERS || member_pins(m) != pins)
			return false;
	}
	return true;
}

static void becomes_one_cluster(struct takeovers *t, uint64_t pins)
{
	while (!is_complete(t, pins)) {
		hosts_time(t->f->hosts, 50);
		assert_in_range(count_clusters(t), 0, 1);
	}
	assert_int_equal(1, count_clusters(t));
}

static void start_in_order(struct takeovers *t, const unsigned order[PEERS])
{
	for (unsigned i = 0; i < PEERS; i++) {
		run(t, order[i], NULL);
		if (i + 1 == PEERS)
			break;
		pass(t, 3000);
		assert_int_equal(0, count_clusters(t));
	}
	becomes_one_cluster(t, t->v[2].former.index);
}

/* The last peer has the latest log. */
TAKEOVER_TEST(the_latest_log_counts_if_its_peer_starts_last)
{
	start_in_order(t, (const unsigned[]){ 0, 1, 2 });
}

TAKEOVER_TEST(the_latest_log_counts_if_its_peer_starts_second)
{
	start_in_order(t, (const unsigned[]){ 1, 2, 0 });
}

TAKEOVER_TEST(the_latest_log_counts_if_its_peer_starts_first)
{
	start_in_order(t, (const unsigned[]){ 2, 0, 1 });
}

/* peer.json names the new cluster, and the store has nothing yet. */
TAKEOVER_TEST(a_crash_before_the_pins_are_stored_changes_nothing)
{
	struct folder_peer p;

	folder_peer_new(&t->ids[2], &p);
	assert_int_equal(0, folder_make_epoch(NULL, 1, p.founding));
	assert_int_equal(0, folder_write(t->v[2].m->raft, &p, NULL));
	run(t, 2, NULL);
	pass(t, 3000);
	assert_int_equal(0, count_clusters(t));
	stop(t, 2);
	run(t, 2, NULL);
	run(t, 0, NULL);
	run(t, 1, NULL);
	becomes_one_cluster(t, t->v[2].former.index);
}

/* The store has the pins, and libraft has no folder yet. */
TAKEOVER_TEST(a_crash_after_the_pins_are_stored_is_completed)
{
	struct replaced *x = &t->v[2];
	struct folder_peer p;
	uint8_t cluster[16];

	run_all(t);
	until(t->f->hosts, x->m->r->phase == PHASE_MEMBER);
	stop(t, 0);
	stop(t, 1);
	stop(t, 2);
	assert_int_equal(0, folder_read(x->m->raft, &p, NULL));
	memcpy(cluster, p.cluster, sizeof(cluster));
	memcpy(p.founding, p.cluster, sizeof(p.founding));
	memset(p.cluster, 0, sizeof(p.cluster));
	p.voted = false;
	assert_int_equal(0, folder_archive(x->m->raft, FOLDER_DISK, 6, NULL));
	assert_int_equal(0, folder_write(x->m->raft, &p, NULL));
	run(t, 2, NULL);
	assert_int_equal(PHASE_MEMBER, x->m->r->phase);
	assert_memory_equal(cluster, x->m->r->peer.cluster, sizeof(cluster));
	assert_int_equal(x->former.index, member_pins(x->m));
}

/* Its former program has run again, and made changes, while another peer was waiting. */
TAKEOVER_TEST(a_peer_whose_log_has_grown_is_asked_again)
{
	run(t, 1, NULL);
	run(t, 0, NULL);
	pass(t, 3000);
	stop(t, 0);
	t->v[0].former.index = 10;
	run(t, 2, NULL);
	pass(t, LONG_MS);
	assert_int_equal(0, count_clusters(t));
	run(t, 0, NULL);
	becomes_one_cluster(t, 10);
}

TAKEOVER_TEST(a_peer_that_was_the_only_member_takes_its_pins_over_at_once)
{
	struct replaced *x = &t->v[1];

	x->former.members = &t->ids[1];
	x->former.n_members = 1;
	run(t, 1, NULL);
	assert_int_equal(PHASE_MEMBER, x->m->r->phase);
	assert_int_equal(x->former.index, member_pins(x->m));
	stop(t, 1);
	run(t, 1, NULL);
	until(t->f->hosts, x->m->r->core && core_leads(x->m->r->core));
	assert_int_equal(x->former.index, member_pins(x->m));
}

/* Its disk was replaced, and it is told to join. */
TAKEOVER_TEST(a_member_without_a_former_log_does_not_delay_the_others)
{
	t->v[2].m->former = NULL;
	run(t, 0, NULL);
	run(t, 1, NULL);
	run(t, 2, &t->ids[0]);
	becomes_one_cluster(t, t->v[1].former.index);
}

/* Only its identity.json and service.json were restored. */
TAKEOVER_TEST(a_member_that_has_lost_its_former_log_does_not_delay_the_others_either)
{
	t->v[2].m->former = NULL;
	assert_int_equal(0, unlink(path_in(t->v[2].m->folder, RAFT_NEW_CLUSTER).s));
	run_all(t);
	becomes_one_cluster(t, t->v[1].former.index);
}

/* Their service runs with --bootstrap, as that of the former program did. */
TAKEOVER_TEST(peers_that_are_told_to_join_each_other_take_over_all_the_same)
{
	run(t, 0, &t->ids[1]);
	run(t, 1, NULL);
	run(t, 2, &t->ids[1]);
	becomes_one_cluster(t, t->v[2].former.index);
}

static bool has_problem(struct member *m, const char *words)
{
	struct problems problems = { .n = 0 };

	m->c->ops->problems(m->c, NULL, 0, &problems);
	return lines_have(&problems, words);
}

TAKEOVER_TEST(a_peer_says_whom_it_waits_for)
{
	char id[PEERID_TEXT_MAX];

	run(t, 0, NULL);
	run(t, 1, NULL);
	pass(t, 3000);
	peerid_format(&t->ids[2], id);
	assert_true(has_problem(t->v[0].m, id));
	assert_true(has_problem(t->v[1].m, id));
	assert_true(has_problem(t->v[1].m, "state/import"));
	assert_false(has_problem(t->v[0].m, "state/import"));
	peerid_format(&t->ids[1], id);
	assert_true(has_problem(t->v[0].m, id));
}

/* The third peer is lost, and the user imports a dump on the latest of the others. */
TAKEOVER_TEST(an_import_ends_the_waiting_of_all)
{
	struct import im;

	run(t, 0, NULL);
	run(t, 1, NULL);
	pass(t, 3000);
	member_import(t->v[1].m, 9, &im);
	import_end(t->f, &im);
	assert_int_equal(0, im.status);
	until(t->f->hosts, t->v[0].m->r->peer.voted);
	run(t, 2, NULL);
	becomes_one_cluster(t, 9);
}

TAKEOVER_TEST(a_refused_import_does_not_end_the_waiting)
{
	struct import im;

	run(t, 1, NULL);
	member_import(t->v[1].m, 9, &im);
	im.refusal = -EPERM;
	import_end(t->f, &im);
	assert_int_equal(-EPERM, im.status);
	run(t, 0, NULL);
	run(t, 2, NULL);
	becomes_one_cluster(t, t->v[2].former.index);
}

TAKEOVER_TEST(a_damaged_store_is_a_problem_and_is_read_again)
{
	struct replaced *x = &t->v[2];

	x->error = -EBADMSG;
	run_all(t);
	while (!has_problem(x->m, "raft.db is damaged"))
		pass(t, 100);
	assert_int_equal(0, count_clusters(t));
	x->error = 0;
	becomes_one_cluster(t, x->former.index);
}

/* The user wrote the address of a member to peers/add, because the peers did not find each other.
 */
TAKEOVER_TEST(an_address_of_a_member_does_not_end_the_waiting)
{
	run(t, 2, NULL);
	member_join(t->v[2].m, &t->ids[0]);
	until(t->f->hosts, t->v[2].m->joined != 1);
	assert_int_equal(0, t->v[2].m->joined);
	run(t, 0, NULL);
	run(t, 1, NULL);
	becomes_one_cluster(t, t->v[2].former.index);
}

/* It was started without its former log, for example with -o fresh. */
TAKEOVER_TEST(an_empty_cluster_gives_way_to_the_pins_of_the_former_one)
{
	t->v[1].m->former = NULL;
	run(t, 1, NULL);
	until(t->f->hosts, t->v[1].m->r->core && core_leads(t->v[1].m->r->core));
	run(t, 0, NULL);
	run(t, 2, NULL);
	while (!is_complete(t, t->v[2].former.index))
		pass(t, 50);
	assert_int_equal(1, count_clusters(t));
}

TAKEOVER_TEST(a_cluster_with_pins_is_joined)
{
	t->v[1].m->former = NULL;
	run(t, 1, NULL);
	until(t->f->hosts, t->v[1].m->r->core && core_leads(t->v[1].m->r->core));
	member_pin(t->v[1].m, 1);
	run(t, 0, NULL);
	run(t, 2, NULL);
	becomes_one_cluster(t, 1);
}
