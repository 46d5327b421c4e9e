/* Imports on one member, while other members are asked to change pins. */
#include "tests/lib/unit.h"

#include <errno.h>

#include "tests/lib/raft_node_fixture.h"
#include "tests/lib/store_fixture.h"
#include "tests/unit/raft/members_fixture.h"

#define PINS 3

static void join(struct member *m, struct member *to)
{
	member_start(m, node_id(to->node));
	member_connect(m, to);
	until(m->all->hosts, m->r->peer.voted);
}

static void be_two(struct members *f)
{
	member_found(&f->a);
	join(&f->b, &f->a);
	member_pin(&f->b, 100);
}

static void until_pins(struct member *m, uint64_t pins)
{
	while (member_pins(m) != pins)
		hosts_time(m->all->hosts, 20);
}

TEST_WITH(an_import_does_not_undo_what_another_member_accepts, members_setup, members_teardown)
{
	struct members *f = *state;
	struct import im;
	int status;

	be_two(f);
	member_import(&f->a, PINS, &im);
	status = member_try_pin(&f->b, 101);
	import_end(f, &im);
	assert_int_equal(0, im.status);
	assert_int_equal(PINS + (status == 0), member_pins(&f->a));
	assert_int_equal(-EBUSY, status);
	until_pins(&f->b, PINS);
	member_pin(&f->b, 101);
}

/* It is of an older version, or has not received the first part yet. */
TEST_WITH(the_leader_refuses_what_a_member_still_proposes, members_setup, members_teardown)
{
	struct entry_head h = { .kind = ENTRY_CHANGES };
	struct entry_change ch = { 0 };
	struct members *f = *state;
	struct buf entry = BUF_INIT(0);
	struct core_state before, after;
	struct import im;

	be_two(f);
	h.id = (struct entry_id){ f->b.r->peer.id, UINT64_MAX };
	store_fix_cid(101, &ch.cid);
	assert_int_equal(0, entry_begin(&entry, &h));
	assert_int_equal(0, entry_add_operation(&entry, 1));
	assert_int_equal(0, entry_add_change(&entry, &ch));
	assert_int_equal(0, entry_end(&entry));
	member_import(&f->a, PINS, &im);
	assert_true(core_leads(f->a.r->core));
	core_state(f->a.r->core, &before);
	assert_int_equal(0, transport_send(f->b.r->transport, node_id(f->a.node), FRAME_PROPOSE,
					   entry.data, entry.len, NULL, 0, NULL));
	hosts_time(f->hosts, 2000);
	core_state(f->a.r->core, &after);
	assert_int_equal(before.last, after.last);
	import_end(f, &im);
	assert_int_equal(0, im.status);
	buf_deinit(&entry);
}

TEST_WITH(a_refused_import_leaves_nothing_behind, members_setup, members_teardown)
{
	struct members *f = *state;
	struct import im;

	be_two(f);
	member_import(&f->b, PINS, &im);
	im.refusal = -EPERM;
	import_end(f, &im);
	assert_int_equal(-EPERM, im.status);
	assert_int_equal(1, member_pins(&f->a));
	assert_int_equal(0, load_is_open(f->b.r, NULL));
	member_pin(&f->b, 101);
	member_pin(&f->a, 102);
}

/* An import leaves out the pins that were removed while its dump was written, which may be all. */
TEST_WITH(an_import_without_pins_removes_the_present_ones, members_setup, members_teardown)
{
	struct members *f = *state;
	struct import im;

	be_two(f);
	member_import(&f->b, 0, &im);
	import_end(f, &im);
	assert_int_equal(0, im.status);
	assert_int_equal(0, member_pins(&f->b));
	until_pins(&f->a, 0);
	member_pin(&f->a, 101);
}

TEST_WITH(only_one_member_imports_at_a_time, members_setup, members_teardown)
{
	struct members *f = *state;
	struct import im, other = { .status = 1 };

	be_two(f);
	member_import(&f->a, PINS, &im);
	member_import(&f->b, PINS + 1, &other);
	import_end(f, &other);
	assert_int_equal(-EBUSY, other.status);
	import_end(f, &im);
	assert_int_equal(0, im.status);
	until_pins(&f->b, PINS);
}

static int import_as(struct member *m, unsigned pins, enum consensus_method method)
{
	struct import im;

	member_import_as(m, pins, method, &im);
	import_end(m->all, &im);
	return im.status;
}

TEST_WITH(the_size_limit_is_for_pins_that_are_replicated, members_setup, members_teardown)
{
	struct members *f = *state;

	member_wait(&f->a);
	f->a.r->load_bytes_max = 400; /* one pin */
	/* This import starts a cluster. */
	assert_int_equal(0, import_as(&f->a, 10, CONSENSUS_DEFAULT));
	until(f->hosts, core_leads(f->a.r->core));
	assert_int_equal(0, import_as(&f->a, 11, CONSENSUS_MERGE));
	assert_int_equal(11, member_pins(&f->a));
	assert_int_equal(-EFBIG, import_as(&f->a, 21, CONSENSUS_MERGE));
	assert_int_equal(-EFBIG, import_as(&f->a, 10, CONSENSUS_REPLACE));
	assert_int_equal(11, member_pins(&f->a));
	member_pin(&f->a, 30);
}

/* ---- abandoned loads ---- */

static void ignore_end(struct proposal *p, enum proposal_fate fate, const struct fsm_report *report)
{
	buf_deinit(&p->entry);
}

static void propose(struct member *m, const struct entry_head *h)
{
	struct proposal p = { .done = ignore_end, .until_ms = INT64_MAX };

	assert_int_equal(0, entry_begin(&p.entry, h));
	if (h->kind == ENTRY_PART)
		assert_int_equal(0, entry_add_operation(&p.entry, 0));
	assert_int_equal(0, entry_end(&p.entry));
	proposals_add(&m->r->proposals, &p);
	until(m->all->hosts, p.entry.len == 0);
}

static void open_load(struct member *m, uint64_t load)
{
	propose(m, &(struct entry_head){ .kind = ENTRY_PART, .load = load });
	assert_int_equal(-EBUSY, load_is_open(m->r, NULL));
}

static void count_changes(void *arg)
{
	++*(unsigned *)arg;
}

/* The import has timed out, or the peer was restarted. */
TEST_WITH(a_late_commit_of_an_import_is_an_event, members_setup, members_teardown)
{
	struct entry_head h = { .kind = ENTRY_COMMIT, .load = 1, .part = 1, .replace = true };
	struct consensus_events events = raft_node_fix_events;
	struct members *f = *state;
	unsigned replaced = 0;
	struct import im;

	events.all_changed = count_changes;
	events.arg = &replaced;
	member_found(&f->a);
	f->a.r->opt.events = &events;
	member_import(&f->a, PINS, &im);
	import_end(f, &im);
	assert_int_equal(0, im.status);
	assert_int_equal(0, replaced); /* the caller knows */
	open_load(&f->a, 1);
	propose(&f->a, &h);
	assert_int_equal(1, replaced);
	member_stop(&f->a);
}

TEST_WITH(a_peer_aborts_what_it_had_begun_before_a_restart, members_setup, members_teardown)
{
	struct members *f = *state;

	be_two(f);
	open_load(&f->b, 1);
	while (load_is_open(f->b.r, NULL) < 0)
		hosts_time(f->hosts, 100);
	member_pin(&f->b, 101);
}

TEST_WITH(the_leader_aborts_the_load_of_a_lost_peer, members_setup, members_teardown)
{
	struct members *f = *state;

	node_start(f->c.node);
	be_two(f);
	join(&f->c, &f->a);
	member_pin(&f->c, 101);
	atomic_store(&f->c.r->replicating, 1);
	open_load(&f->c, 1);
	hosts_time(f->hosts, 2000);
	assert_int_equal(-EBUSY, load_is_open(f->a.r, NULL));
	member_stop(&f->c);
	while (load_is_open(f->a.r, NULL) < 0)
		hosts_time(f->hosts, 100);
	member_pin(&f->a, 102);
}
