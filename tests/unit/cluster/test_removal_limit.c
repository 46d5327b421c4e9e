#include "tests/lib/unit.h"

#include <errno.h>

#include "cluster/context/context.h"
#include "cluster/events.h"
#include "cluster/safety/catch_up.h"
#include "cluster/safety/complete.h"
#include "cluster/safety/new_pins.h"
#include "cluster/safety/removal_limit.h"
#include "consensus/consensus.h"
#include "tests/lib/store_fixture.h"
#include "tests/unit/cluster/safety_checks.h"
#include "types/pin_json.h"
#include "types/versions/version_info.h"
#include "util/clock.h"

struct fix {
	struct store_fix store;
	struct removal_limit *limit;
	struct cluster member;
};

/* The clock of the limit. */
static _Atomic int64_t now_ms; /* the writer of the store reads it, too */

int64_t __wrap_clock_mono_ms(void);

int64_t __wrap_clock_mono_ms(void)
{
	return now_ms;
}

static void have_brake(struct fix *f, int64_t max_unpins)
{
	removal_limit_free(f->limit);
	assert_int_equal(0, removal_limit_new(f->store.store, max_unpins, &f->limit));
}

static int setup(void **state)
{
	static struct fix f;

	f = (struct fix){ 0 };
	now_ms = 1000000;
	store_fix_setup(&f.store);
	have_brake(&f, 0);
	*state = &f;
	return 0;
}

static int teardown(void **state)
{
	struct fix *f = *state;

	removal_limit_free(f->limit);
	store_fix_teardown(&f->store);
	return 0;
}

/* Sets only the counter of the pinset, which is all that the limit reads. */
static void have_pins(struct fix *f, uint64_t n)
{
	struct store_txn *t = store_fix_write(&f->store);

	store_info_edit(t)->pins = n;
	assert_int_equal(0, store_commit(t));
}

static int count(struct fix *f, uint64_t n, uint64_t *spent, struct err *e)
{
	const struct removal_limit_removals rm = { .n = n };
	struct store_txn *t = store_fix_read(&f->store);
	int r = removal_limit_count(f->limit, t, &rm, spent, e);

	assert_limit_invariants(f->limit);
	store_read_end(t);
	return r;
}

static int remove_pins(struct fix *f, uint64_t n, struct err *e)
{
	uint64_t spent;

	return count(f, n, &spent, e);
}

TEST_WITH(a_small_pinset_may_lose_a_hundred_pins_at_once, setup, teardown)
{
	struct fix *f = *state;
	struct err e = { 0 };

	have_pins(f, 500);
	for (unsigned i = 0; i < 100; i++)
		assert_int_equal(0, remove_pins(f, 1, &e));
	assert_int_equal(-EPERM, remove_pins(f, 1, &e));
	assert_int_equal(-EPERM, removal_limit_refusal(f->limit, NULL));
}

TEST_WITH(a_large_pinset_may_lose_a_tenth_of_its_pins_at_once, setup, teardown)
{
	struct fix *f = *state;
	struct err e = { 0 };

	have_pins(f, 5000);
	assert_int_equal(0, remove_pins(f, 500, &e));
	assert_int_equal(-EPERM, remove_pins(f, 1, &e));
}

TEST_WITH(a_permission_is_valid_for_one_burst, setup, teardown)
{
	struct fix *f = *state;
	struct err e = { 0 };

	have_pins(f, 500);
	removal_limit_allow(f->limit, 200);
	assert_limit_invariants(f->limit);
	assert_int_equal(0, remove_pins(f, 200, &e));
	assert_int_equal(-EPERM, remove_pins(f, 1, &e));
}

TEST_WITH(the_refusal_names_a_number_that_lets_it_pass, setup, teardown)
{
	struct fix *f = *state;
	struct err e = { 0 };
	const char *number;
	uint64_t n;

	/* The burst removes more pins than existed before it, because others are added
	 * meanwhile. */
	have_pins(f, 120);
	removal_limit_allow(f->limit, 1000);
	assert_limit_invariants(f->limit);
	for (unsigned i = 0; i < 4; i++)
		assert_int_equal(0, remove_pins(f, 100, &e));
	removal_limit_allow(f->limit, 0);
	assert_limit_invariants(f->limit);
	assert_int_equal(-EPERM, remove_pins(f, 50, &e));
	number = strstr(e.msg, "echo ");
	assert_non_null(number);
	n = strtoull(number + 5, NULL, 10);
	assert_in_range(n, 50, 1000);
	removal_limit_allow(f->limit, n);
	assert_limit_invariants(f->limit);
	assert_int_equal(0, remove_pins(f, 50, &e));
}

TEST_WITH(an_import_uses_up_what_is_allowed, setup, teardown)
{
	struct fix *f = *state;
	struct err e = { 0 };

	assert_int_equal(-EPERM, removal_limit_check_import(f->limit, 8000, 5000, &e));
	removal_limit_allow(f->limit, 6000);
	assert_limit_invariants(f->limit);
	assert_int_equal(0, removal_limit_check_import(f->limit, 8000, 5000, &e));
	assert_int_equal(6000, removal_limit_allowance(f->limit)); /* the change may still fail */
	removal_limit_count_import(f->limit, 5000);
	assert_limit_invariants(f->limit);
	assert_int_equal(1000, removal_limit_allowance(f->limit));
	assert_int_equal(-EPERM, removal_limit_check_import(f->limit, 8000, 5000, &e));
	removal_limit_count_import(f->limit, 5000);
	assert_limit_invariants(f->limit);
	assert_int_equal(0, removal_limit_allowance(f->limit));
}

TEST_WITH(what_did_not_become_durable_may_go_again, setup, teardown)
{
	struct fix *f = *state;
	struct err e = { 0 };
	uint64_t free, allowed;

	have_pins(f, 500);
	removal_limit_allow(f->limit, 30);
	assert_limit_invariants(f->limit);
	assert_int_equal(0, count(f, 100, &free, &e));
	assert_int_equal(0, count(f, 30, &allowed, &e));
	assert_int_equal(0, removal_limit_allowance(f->limit));
	assert_int_equal(-EPERM, remove_pins(f, 1, &e));
	removal_limit_uncount(f->limit, 100, free);
	assert_limit_invariants(f->limit);
	removal_limit_uncount(f->limit, 30, allowed);
	assert_limit_invariants(f->limit);
	assert_int_equal(30, removal_limit_allowance(f->limit));
	assert_int_equal(0, remove_pins(f, 100, &e));
	assert_int_equal(0, remove_pins(f, 30, &e));
	assert_int_equal(-EPERM, remove_pins(f, 1, &e));
}

/* ---- new pins ---- */

/* Removes @n pins by a request that lists its changes, and that also makes @added new pins. */
static int unpin(struct fix *f, uint64_t n, uint64_t added)
{
	const struct consensus_change change = { 0 };
	const struct removal_limit_removals listed = { .n = n, .changes = &change, .added = added };
	struct store_txn *t = store_fix_read(&f->store);
	uint64_t spent;
	int r = removal_limit_count(f->limit, t, &listed, &spent, NULL);

	assert_limit_invariants(f->limit);
	store_read_end(t);
	return r;
}

static void add_pins(struct fix *f, uint64_t n)
{
	removal_limit_note_new_pins(f->limit, n);
	assert_limit_invariants(f->limit);
}

static void assert_room(struct fix *f, uint64_t n)
{
	assert_int_equal(0, unpin(f, n, 0));
	assert_int_equal(-EPERM, unpin(f, 1, 0));
}

static void write_dump(struct fix *f)
{
	assert_true(removal_limit_wants_dump(f->limit));
	burst_snapshot_free(removal_limit_take_snapshot(f->limit));
}

TEST_WITH(a_new_pin_cancels_two_earlier_removals_and_no_later_ones, setup, teardown)
{
	struct fix *f = *state;

	have_pins(f, 500);
	assert_int_equal(0, unpin(f, 1, 0));
	add_pins(f, 1000);
	assert_room(f, 100);
	add_pins(f, 3);
	assert_room(f, 6);
}

TEST_WITH(steady_work_is_never_refused_and_makes_no_dump, setup, teardown)
{
	static const struct {
		int64_t max_unpins;
		uint64_t pins, at_once;
	} cases[] = {
		{ 0, 500, 1 }, { 0, 10, 4 }, { 0, 500, 100 }, { -1, 1000, 300 }, { 1, 2, 1 }
	};
	struct fix *f = *state;

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		have_brake(f, cases[i].max_unpins);
		have_pins(f, cases[i].pins);
		for (unsigned round = 0; round < 300; round++) {
			add_pins(f, cases[i].at_once);
			now_ms += 20 * 1000;
			assert_int_equal(0, unpin(f, cases[i].at_once, 0));
			assert_false(removal_limit_wants_dump(f->limit));
		}
	}
}

TEST_WITH(a_request_that_replaces_some_pins_makes_no_dump, setup, teardown)
{
	struct fix *f = *state;

	have_pins(f, 20);
	assert_int_equal(0, unpin(f, 5, 5));
	add_pins(f, 5);
	assert_false(removal_limit_wants_dump(f->limit));
}

TEST_WITH(recent_pins_prevent_a_dump_only_for_as_many_removals_and_half_of_all, setup, teardown)
{
	static const struct {
		uint64_t added, age_s, without_dump;
	} cases[] = { { 20, 59, 20 }, { 1000, 0, 30 }, { 20, 120, 6 } };
	struct fix *f = *state;

	have_pins(f, 60);
	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		have_brake(f, 0);
		add_pins(f, cases[i].added);
		now_ms += (int64_t)cases[i].age_s * 1000;
		assert_int_equal(0, unpin(f, cases[i].without_dump, 0));
		assert_false(removal_limit_wants_dump(f->limit));
		assert_int_equal(0, unpin(f, 1, 0));
		assert_true(removal_limit_wants_dump(f->limit));
	}
}

TEST_WITH(a_dump_that_is_due_survives_new_pins_and_does_not_delay_their_credit, setup, teardown)
{
	struct fix *f = *state;

	have_pins(f, 500);
	assert_int_equal(0, unpin(f, 100, 0));
	add_pins(f, 50);
	removal_limit_return_snapshot(removal_limit_take_snapshot(f->limit)); /* The dump fails. */
	assert_true(removal_limit_wants_dump(f->limit));
	assert_room(f, 100);
}

TEST_WITH(a_refusal_ends_after_a_minute_however_many_pins_come_and_go, setup, teardown)
{
	struct fix *f = *state;

	have_pins(f, 500);
	assert_room(f, 100);
	write_dump(f);
	for (unsigned second = 0; second < 60; second++) {
		add_pins(f, 50);
		assert_int_equal(0, unpin(f, 100, 0));
		assert_int_equal(-EPERM, removal_limit_refusal(f->limit, NULL));
		assert_null(removal_limit_take_snapshot(f->limit)); /* It is still one burst. */
		now_ms += 1000;
	}
	assert_int_equal(0, removal_limit_refusal(f->limit, NULL));
	add_pins(f, 50);
	assert_room(f, 100);
	write_dump(f);
}

TEST_WITH(cancelled_removals_return_to_the_allowance_that_they_used, setup, teardown)
{
	struct fix *f = *state;

	have_pins(f, 500);
	assert_int_equal(0, unpin(f, 100, 0));
	removal_limit_allow(f->limit, 5);
	assert_room(f, 5);
	add_pins(f, 2);
	assert_int_equal(4, removal_limit_allowance(f->limit));
	add_pins(f, 2);
	assert_int_equal(5, removal_limit_allowance(f->limit));
	assert_int_equal(0, unpin(f, 3, 0));
	assert_room(f, 5);
	removal_limit_allow(f->limit, 0);
	add_pins(f, 1);
	assert_int_equal(0, removal_limit_allowance(f->limit));
}

TEST_WITH(steady_work_continues_after_an_allowed_mass_removal, setup, teardown)
{
	struct fix *f = *state;

	have_pins(f, 9000);
	removal_limit_allow(f->limit, 5000);
	assert_int_equal(0, unpin(f, 5000, 0));
	for (unsigned i = 0; i < 40; i++) { /* The allowance ends meanwhile. */
		now_ms += 30 * 1000;
		add_pins(f, 1);
		assert_int_equal(0, unpin(f, 1, 0));
	}
}

/* ---- the view of the state before a burst ---- */

/* Takes the view and returns its number of pins; 0: there is none. */
static uint64_t take_view(struct removal_limit *b)
{
	struct burst_snapshot *before = removal_limit_take_snapshot(b);
	uint64_t n = before && before->view ? store_info(before->view)->pins : 0;

	assert_limit_invariants(b);
	burst_snapshot_free(before);
	return n;
}

/* Commits one removal. */
static void remove_one(struct fix *f, uint64_t left)
{
	struct err e = { 0 };

	assert_int_equal(0, remove_pins(f, 1, &e));
	have_pins(f, left);
}

TEST_WITH(the_view_is_of_before_the_first_removal, setup, teardown)
{
	struct fix *f = *state;

	have_pins(f, 500);
	for (unsigned i = 1; i <= 3; i++) {
		remove_one(f, 500 - i);
		now_ms += 59 * 1000;
		removal_limit_tick(f->limit);
		assert_limit_invariants(f->limit);
	}
	assert_int_equal(500, take_view(f->limit));
}

TEST_WITH(after_a_minute_of_quiet_the_view_is_of_a_new_burst, setup, teardown)
{
	struct fix *f = *state;

	have_pins(f, 500);
	remove_one(f, 499);
	now_ms += 60 * 1000;
	removal_limit_tick(f->limit);
	assert_limit_invariants(f->limit);
	assert_int_equal(0, take_view(f->limit));
	remove_one(f, 498);
	now_ms += 60 * 1000; /* without a tick in between */
	remove_one(f, 497);
	assert_int_equal(498, take_view(f->limit));
}

TEST_WITH(a_view_that_was_dumped_is_not_followed_by_one_of_the_middle, setup, teardown)
{
	struct fix *f = *state;
	struct err e = { 0 };

	have_pins(f, 500);
	remove_one(f, 499);
	assert_int_equal(500, take_view(f->limit));
	for (unsigned i = 2; i <= 100; i++)
		remove_one(f, 500 - i);
	/* all removals of the burst still count */
	assert_int_equal(-EPERM, remove_pins(f, 1, &e));
	assert_false(removal_limit_wants_dump(f->limit));
	assert_int_equal(0, take_view(f->limit));
	now_ms += 60 * 1000;
	remove_one(f, 399);
	assert_int_equal(400, take_view(f->limit));
}

TEST_WITH(a_refusal_wants_the_dump_until_it_is_made, setup, teardown)
{
	struct fix *f = *state;
	struct burst_snapshot *view;
	struct err e = { 0 };

	have_pins(f, 2000);
	assert_int_equal(0, remove_pins(f, 200, &e));
	assert_false(removal_limit_wants_dump(f->limit));
	assert_int_equal(-EPERM, remove_pins(f, 1, &e));
	assert_true(removal_limit_wants_dump(f->limit));
	view = removal_limit_take_snapshot(f->limit);
	assert_limit_invariants(f->limit);
	assert_non_null(view);
	assert_false(removal_limit_wants_dump(f->limit));
	removal_limit_return_snapshot(view); /* the change failed */
	assert_limit_invariants(f->limit);
	assert_true(removal_limit_wants_dump(f->limit));
	assert_int_equal(2000, take_view(f->limit));
	assert_false(removal_limit_wants_dump(f->limit));
}

TEST_WITH(a_dump_during_a_burst_has_the_pins_that_are_removed_meanwhile, setup, teardown)
{
	struct fix *f = *state;
	struct consensus_change change = { .unpin = true };
	const struct removal_limit_removals listed = { .n = 1, .changes = &change, .n_changes = 1 };
	struct burst_snapshot *before;
	struct store_txn *t;
	uint64_t spent;

	store_fix_cid(1, &change.cid);
	have_pins(f, 500);
	t = store_fix_read(&f->store);
	assert_int_equal(0, removal_limit_count(f->limit, t, &listed, &spent, NULL));
	assert_limit_invariants(f->limit);
	store_read_end(t);
	have_pins(f, 499);
	before = removal_limit_take_snapshot(f->limit);
	assert_limit_invariants(f->limit);
	have_pins(f, 400);
	assert_non_null(before->view);
	assert_int_equal(499, store_info(before->view)->pins);
	burst_snapshot_free(before);
}

static const struct {
	int64_t max_unpins;
	uint64_t pins, few, many; /* removals without and with a dump */
} bursts[] = { { 0, 60, 6, 7 },  { 0, 2, 1, 2 },      { 0, 9, 1, 2 },   { 0, 500, 50, 51 },
	       { 10, 60, 6, 7 }, { -1, 500, 50, 51 }, { -1, 60, 6, 60 } };

TEST_WITH(a_burst_that_removes_more_than_a_tenth_leaves_a_dump, setup, teardown)
{
	struct fix *f = *state;
	struct err e = { 0 };

	for (size_t i = 0; i < sizeof(bursts) / sizeof(bursts[0]); i++) {
		have_brake(f, bursts[i].max_unpins);
		have_pins(f, bursts[i].pins);
		assert_int_equal(0, remove_pins(f, bursts[i].few, &e));
		assert_false(removal_limit_wants_dump(f->limit));
		assert_int_equal(0, remove_pins(f, bursts[i].many - bursts[i].few, &e));
		assert_true(removal_limit_wants_dump(f->limit));
		assert_int_equal(bursts[i].pins, take_view(f->limit));
		assert_false(removal_limit_wants_dump(f->limit));
	}
}

/* ---- removals by other members ---- */

/* A peer in a cluster, of which only these limits matter. */
static int setup_member(void **state)
{
	struct fix *f;
	int r = setup(state);

	f = *state;
	f->member = (struct cluster){ .opt.store = f->store.store,
				      .opt.config_folder = f->store.folder,
				      .opt.data_folder = f->store.folder,
				      .removal_limit = f->limit };
	assert_int_equal(0, complete_new(&f->member));
	assert_int_equal(0, removal_limit_new(f->store.store, -1, &f->member.removals_by_others));
	return r;
}

static int teardown_member(void **state)
{
	struct fix *f = *state;

	removal_limit_free(f->member.removals_by_others);
	complete_free(&f->member);
	return teardown(state);
}

static void others_remove(struct fix *f, uint64_t n)
{
	const struct consensus_events ev = events_of_consensus(&f->member);
	struct store_txn *t = store_fix_read(&f->store);

	assert_int_equal(0, ev.removing(ev.arg, t, n));
	assert_limit_invariants(f->member.removals_by_others);
	store_read_end(t);
}

TEST_WITH(removals_by_others_are_not_part_of_a_burst, setup_member, teardown_member)
{
	struct fix *f = *state;
	struct err e = { 0 };

	have_pins(f, 500);
	for (unsigned i = 0; i < 101; i++) {
		assert_int_equal(0, remove_pins(f, 1, &e));
		now_ms += 30 * 1000;
		others_remove(f, 300);
		now_ms += 30 * 1000;
	}
}

TEST_WITH(the_limit_is_a_part_of_the_pins_that_others_have_left, setup_member, teardown_member)
{
	struct fix *f = *state;
	struct err e = { 0 };

	have_pins(f, 5000);
	others_remove(f, 4000);
	have_pins(f, 1000);
	assert_int_equal(-EPERM, remove_pins(f, 101, &e));
	assert_int_equal(1000, take_view(f->limit));
	assert_int_equal(5000, take_view(f->member.removals_by_others));
}

static uint64_t blocks_coming;

static void read_sync(struct consensus *consensus, struct consensus_sync *ret)
{
	*ret = (struct consensus_sync){ .coming = blocks_coming };
}

/* Reports that another member has changed @before to @after. Returns whether that has cancelled a
 * removal of this peer. */
static bool cancels(struct fix *f, const struct pin *before, const struct pin *after)
{
	struct buf lines = BUF_INIT(0);

	now_ms += 60 * 1000;
	assert_int_equal(0, unpin(f, 100, 0));
	assert_int_equal(0, pin_json_change(before, after, &lines));
	new_pins_note_merged(&f->member, &lines);
	buf_deinit(&lines);
	return !removal_limit_is_reached(f->limit);
}

TEST_WITH(only_the_new_pins_of_other_members_cancel_removals, setup_member, teardown_member)
{
	static const struct consensus_ops ops = { .sync = read_sync };
	static struct consensus engine = { &ops };
	struct version_info version = { .author = { .len = 34, .bytes = { 18, 32, 1 } } };
	struct fix *f = *state;
	struct pin pin;

	f->member.consensus = &engine;
	f->member.members = (struct members *)f; /* cluster_sync only checks that it is set. */
	have_pins(f, 500);
	pin_init(&pin);
	store_fix_pin(&pin, 1, "a \"name\"\n");
	pin.timestamp = clock_now_s() - NEW_PINS_AGE_S - 1; /* as in a dump */
	assert_false(cancels(f, NULL, &pin));
	pin.timestamp = clock_now_s();
	assert_true(cancels(f, NULL, &pin));
	assert_false(cancels(f, &pin, &pin));
	assert_false(cancels(f, &pin, NULL));
	for (unsigned i = 0; i <= 2; i++) { /* a catch-up, until its last block */
		blocks_coming = (uint64_t)CATCH_UP_BLOCKS_MIN * (2 - i) / 2;
		assert_false(cancels(f, NULL, &pin));
	}
	blocks_coming = 1;
	assert_true(cancels(f, NULL, &pin));
	assert_int_equal(0, version_info_write(&pin, &version));
	assert_false(cancels(f, NULL, &pin));
	pin_deinit(&pin);
}

TEST_WITH(turnover_on_other_members_makes_no_dump, setup_member, teardown_member)
{
	struct fix *f = *state;

	have_pins(f, 5000);
	for (unsigned i = 0; i < 10; i++) {
		others_remove(f, 300);
		new_pins_note(&f->member, 300);
	}
	assert_false(removal_limit_wants_dump(f->member.removals_by_others));
	others_remove(f, 501);
	assert_true(removal_limit_wants_dump(f->member.removals_by_others));
}

TEST_WITH(steady_removals_without_a_limit_leave_a_dump_each_hour, setup, teardown)
{
	struct fix *f = *state;
	unsigned dumps = 0;

	have_brake(f, -1);
	for (unsigned i = 0; i < 3 * 60 * 2; i++) {
		have_pins(f, 1000 + i);
		assert_int_equal(0, remove_pins(f, 300, NULL));
		if (removal_limit_wants_dump(f->limit)) {
			assert_int_equal(1000 + i, take_view(f->limit));
			dumps++;
		}
		now_ms += 30 * 1000;
	}
	assert_int_equal(3, dumps);
}

/* ---- removals that are listed ---- */

static void store_pins(struct fix *f, unsigned n)
{
	struct store_txn *t = store_fix_write(&f->store);
	struct pin p;

	pin_init(&p);
	for (unsigned i = 0; i < n; i++) {
		store_fix_pin(&p, i, "x");
		store_fix_set(t, &p, 1);
	}
	pin_deinit(&p);
	assert_int_equal(0, store_commit(t));
}

static int remove_named(struct fix *f, unsigned i, struct err *e)
{
	struct consensus_change ch = { .unpin = true };
	const struct removal_limit_removals rm = { .n = 1, .changes = &ch, .n_changes = 1 };
	struct store_txn *t = store_fix_read(&f->store);
	uint64_t spent;
	int r;

	store_fix_cid(i, &ch.cid);
	r = removal_limit_count(f->limit, t, &rm, &spent, e);
	assert_limit_invariants(f->limit);
	store_read_end(t);
	return r;
}

TEST_WITH(removals_that_the_user_agreed_to_leave_the_limit_on, setup, teardown)
{
	struct fix *f = *state;
	struct removal_limit_removals rm = { .n = 300, .allowed = 299 };
	struct store_txn *t;
	struct err e = { 0 };
	uint64_t spent;

	have_pins(f, 1000);
	removal_limit_allow(f->limit, 7);
	assert_limit_invariants(f->limit);
	t = store_fix_read(&f->store);
	assert_int_equal(-EPERM, removal_limit_count(f->limit, t, &rm, &spent, &e));
	assert_limit_invariants(f->limit);
	rm.allowed = 300;
	assert_int_equal(0, removal_limit_count(f->limit, t, &rm, &spent, &e));
	assert_limit_invariants(f->limit);
	store_read_end(t);
	assert_int_equal(0, spent);
	assert_int_equal(7, removal_limit_allowance(f->limit));
	assert_int_equal(0, removal_limit_refusal(f->limit, &e));
	assert_int_equal(-EPERM, remove_pins(f, 8, &e));
}

TEST_WITH(single_removals_keep_pins_and_no_view, setup, teardown)
{
	struct fix *f = *state;
	struct burst_snapshot *before;
	struct err e = { 0 };

	store_pins(f, 200);
	for (unsigned i = 0; i < 100; i++)
		assert_int_equal(0, remove_named(f, i, &e));
	assert_int_equal(-EPERM, remove_named(f, 100, &e));
	assert_true(removal_limit_wants_dump(f->limit));
	have_pins(f, 42);
	before = removal_limit_take_snapshot(f->limit);
	assert_limit_invariants(f->limit);
	assert_non_null(before);
	assert_int_equal(42, store_info(before->view)->pins); /* none was kept before */
	assert_int_equal(100, before->removed.n);
	burst_snapshot_free(before);
}

TEST_WITH(more_removals_than_are_remembered_keep_a_view, setup, teardown)
{
	struct fix *f = *state;
	struct burst_snapshot *before;
	struct err e = { 0 };

	store_pins(f, 1200);
	for (unsigned i = 0; i < 101; i++)
		assert_int_equal(0, remove_named(f, i, &e));
	before = removal_limit_take_snapshot(f->limit);
	assert_limit_invariants(f->limit);
	assert_non_null(before);
	assert_non_null(before->view);
	assert_int_equal(100, before->removed.n);
	burst_snapshot_free(before);
}

TEST_WITH(the_invariants_detect_a_snapshot_that_lost_its_view, setup, teardown)
{
	struct fix *f = *state;
	struct burst_snapshot *before;

	have_pins(f, 500);
	remove_one(f, 499);
	before = removal_limit_take_snapshot(f->limit);
	store_read_end(before->view);
	before->view = NULL;
	removal_limit_return_snapshot(before);
	assert_non_null(removal_limit_check_invariants(f->limit));
}
