#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>

#include "tests/unit/tracker/tracker_fixture.h"

static void pass(struct fix *f, unsigned seconds)
{
	for (unsigned i = 0; i < seconds; i++)
		fix_after(f, 1);
}

/* Another user of the same Kubo unpins a CID. */
static void unpin_elsewhere(struct fix *f, unsigned i, bool told)
{
	struct cid cid;

	store_fix_cid(i, &cid);
	kubo_fake_set(f->kubo, &cid, KUBO_UNPINNED);
	kubo_fake_command(f->kubo, "pin/rm", &cid, told);
}

static void begin(struct fix *f)
{
	fix_run(f);
	for (unsigned i = 0; i < 5; i++)
		fix_pinned(f, i);
	pass(f, 20);
	assert_int_equal(2, kubo_fake_calls(f->kubo, KUBO_FAKE_LS)); /* recursive and direct */
}

static void what_another_user_unpins_is_pinned_again_within_seconds(void **state)
{
	struct fix *f = *state;

	begin(f);
	unpin_elsewhere(f, 1, true);
	pass(f, 2);
	assert_int_equal(1, f->changed[STATUS_UNEXPECTEDLY_UNPINNED]);
	pass(f, 2);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	assert_int_equal(5, fix_count(f, STATUS_PINNED));
	assert_int_equal(2, kubo_fake_calls(f->kubo, KUBO_FAKE_LS));
}

/* While the disk is busy: passes time, and waits for Kubo's list of commands each second. */
static void watch(struct fix *f, unsigned seconds)
{
	for (unsigned i = 0; i < seconds; i++) {
		fix_pass(f, 1);
		while (f->t->watch.call)
			fix_step(f);
	}
}

static void what_another_user_unpins_before_its_state_is_saved_is_pinned_again(void **state)
{
	struct fix *f = *state;

	begin(f);
	pthread_mutex_lock(&fix_disk);
	fix_add(f, 5);
	while (!f->t->results.pinned.busy)
		fix_step(f);
	unpin_elsewhere(f, 5, true);
	watch(f, 3);
	pthread_mutex_unlock(&fix_disk);
	fix_settle(f, 0);
	pass(f, 5);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 5));
}

static void what_another_user_unpins_during_a_comparison_is_pinned_again(void **state)
{
	struct fix *f = *state;

	fix_pin(f, 1);
	fix_store(f);
	fix_set_kubo(f, 1, KUBO_RECURSIVE);
	fix_now_ns += NS_PER_S;
	pthread_mutex_lock(&fix_disk);
	fix_start(f);
	while (list_empty(&f->t->results.syncing))
		fix_step(f);
	watch(f, 1);
	unpin_elsewhere(f, 1, true);
	watch(f, 3);
	pthread_mutex_unlock(&fix_disk);
	fix_settle(f, 0);
	assert_int_equal(1, fix_count(f, STATUS_PINNED));
	pass(f, 5);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
}

/* Reallocates a pin to another peer, which does not have the content yet. */
static uint64_t keep(struct fix *f, unsigned i)
{
	uint64_t serial;

	fix_pin(f, i);
	fix_leave_to_other(f);
	serial = fix_put(f);
	fix_settle(f, 0);
	return serial;
}

static bool is_kept(struct fix *f, uint64_t serial)
{
	struct store_txn *t = store_fix_read(&f->s);
	uint64_t kept = 0;
	int r = tracker_next_handover(t, serial - 1, &kept);

	store_read_end(t);
	return r == 0 && kept == serial;
}

static void a_copy_kept_for_others_that_another_user_unpins_is_pinned_again(void **state)
{
	struct fix *f = *state;
	uint64_t serial;

	begin(f);
	serial = keep(f, 1);
	unpin_elsewhere(f, 1, true);
	pass(f, 2);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	assert_true(is_kept(f, serial));
	unpin_elsewhere(f, 1, false); /* found by comparing all pins */
	pass(f, 15);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	assert_true(is_kept(f, serial));
	assert_int_equal(STATUS_REMOTE, fix_status(f, serial).status);
	assert_int_equal(0, f->changed[STATUS_PIN_ERROR]);
}

static void
a_kept_copy_that_kubo_fails_to_pin_again_is_tried_again_until_others_have_theirs(void **state)
{
	struct fix *f = *state;
	struct store_txn *t;
	uint64_t serial;
	unsigned before;

	begin(f);
	serial = keep(f, 1);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -EREMOTEIO, "no space left on device");
	before = kubo_fake_calls(f->kubo, KUBO_FAKE_ADD);
	unpin_elsewhere(f, 1, true);
	pass(f, 60);
	assert_in_range(kubo_fake_calls(f->kubo, KUBO_FAKE_ADD) - before, 3, 5);
	assert_true(is_kept(f, serial));
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, 0, NULL);
	pass(f, 60);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -EREMOTEIO, "no space left on device");
	unpin_elsewhere(f, 1, true);
	pass(f, 2);
	t = store_fix_write(&f->s);
	assert_int_equal(0, tracker_release(t, serial, &f->pin.cid, true));
	assert_int_equal(0, store_commit(t));
	before = kubo_fake_calls(f->kubo, KUBO_FAKE_ADD);
	pass(f, 60);
	assert_int_equal(before, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));
	assert_int_equal(0, fix_unpins(f));
}

static void what_another_user_unpins_of_its_own_is_left_alone(void **state)
{
	struct fix *f = *state;

	begin(f);
	fix_set_kubo(f, 70, KUBO_RECURSIVE);
	unpin_elsewhere(f, 70, true);
	pass(f, 10);
	assert_int_equal(0, f->changed[STATUS_UNEXPECTEDLY_UNPINNED]);
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 70));
}

static void commands_that_kubo_does_not_tell_have_all_pins_compared(void **state)
{
	struct fix *f = *state;

	begin(f);
	unpin_elsewhere(f, 1, false);
	pass(f, 3);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	assert_int_equal(4, kubo_fake_calls(f->kubo, KUBO_FAKE_LS));
	for (unsigned i = 0; i < 5; i++) { /* other users send commands, too */
		unpin_elsewhere(f, 2, false);
		pass(f, 1);
	}
	assert_int_equal(4, kubo_fake_calls(f->kubo, KUBO_FAKE_LS));
	pass(f, 10);
	assert_int_equal(6, kubo_fake_calls(f->kubo, KUBO_FAKE_LS));
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 2));
}

static void a_large_pinset_is_compared_rarely(void **state)
{
	struct fix *f = *state;

	begin(f);
	f->t->reconciler.took_ms = 20000;
	f->t->reconciler.ended_ms = fix_mono_ms;
	for (unsigned i = 0; i < 99; i++) {
		kubo_fake_command(f->kubo, "add", NULL, false);
		pass(f, 10);
	}
	assert_int_equal(2, kubo_fake_calls(f->kubo, KUBO_FAKE_LS));
	pass(f, 20);
	assert_int_equal(4, kubo_fake_calls(f->kubo, KUBO_FAKE_LS));
}

static void a_quick_restart_of_kubo_is_noticed(void **state)
{
	struct fix *f = *state;

	begin(f);
	assert_int_equal(0, f->downs);
	kubo_fake_restart(f->kubo);
	pass(f, 3);
	assert_int_equal(1, f->downs);
	assert_int_equal(2, f->ups);
	pass(f, 20);
	assert_int_equal(1, f->downs);
}

static void a_restart_is_noticed_though_as_many_commands_came_since(void **state)
{
	struct fix *f = *state;

	begin(f);
	kubo_fake_restart(f->kubo);
	for (unsigned i = 0; i < 1000; i++)
		kubo_fake_command(f->kubo, "id", NULL, false);
	pass(f, 3);
	assert_int_equal(1, f->downs);
	assert_int_equal(2, f->ups);
}

static void several_kubos_behind_one_address_are_no_restarts(void **state)
{
	struct fix *f = *state;

	begin(f);
	for (unsigned i = 0; i < 10; i++) {
		kubo_fake_restart(f->kubo);
		pass(f, 5);
	}
	assert_int_equal(5, f->downs);
}

static void a_kubo_that_does_not_tell_its_commands_is_not_asked_again(void **state)
{
	struct fix *f = *state;

	kubo_fake_fail(f->kubo, KUBO_FAKE_COMMANDS, -EREMOTEIO, "404 page not found");
	begin(f);
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_COMMANDS));
	assert_int_equal(0, f->downs);
}

#define T(name) cmocka_unit_test_setup_teardown(name, fix_setup, fix_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(what_another_user_unpins_is_pinned_again_within_seconds),
		T(what_another_user_unpins_before_its_state_is_saved_is_pinned_again),
		T(what_another_user_unpins_during_a_comparison_is_pinned_again),
		T(a_copy_kept_for_others_that_another_user_unpins_is_pinned_again),
		T(a_kept_copy_that_kubo_fails_to_pin_again_is_tried_again_until_others_have_theirs),
		T(what_another_user_unpins_of_its_own_is_left_alone),
		T(commands_that_kubo_does_not_tell_have_all_pins_compared),
		T(a_large_pinset_is_compared_rarely),
		T(a_quick_restart_of_kubo_is_noticed),
		T(a_restart_is_noticed_though_as_many_commands_came_since),
		T(several_kubos_behind_one_address_are_no_restarts),
		T(a_kubo_that_does_not_tell_its_commands_is_not_asked_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
