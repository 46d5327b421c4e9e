/* When the changes of files/site become a version: beside busy files, and without credit. */
#include "tests/lib/unit.h"

#include <fcntl.h>
#include <stdio.h>

#include "tests/unit/content/overlay_peer.h"

#define SECOND_MS 1000
#define BUSY_S 300
#define DATABASE_BYTES 3200

static uint64_t site;

/* Writes @n bytes that differ from all earlier ones. */
static void write_bytes(const char *name, bool appends, size_t n)
{
	uint8_t bytes[DATABASE_BYTES];
	struct overlay_file open;
	struct node *node;

	for (size_t i = 0; i < n; i++)
		bytes[i] = (uint8_t)sim_roll(256);
	if (overlay_lookup(here, site, name, &node) == 0)
		assert_int_equal(0, overlay_open(here, node, O_RDWR, &open));
	else
		assert_int_equal(0, overlay_create(here, site, name, 0644, O_RDWR, &open));
	assert_int_equal(0,
			 overlay_write(here, &open, appends ? open.node->attr.size : 0, bytes, n));
	overlay_close(here, &open, true);
}

/* Lets @seconds pass, and calls @program, if any, at the beginning of every @period of them.
 * Returns the number of versions that were pinned. */
static unsigned run_for(int seconds, void (*program)(void), int period)
{
	const unsigned before = osim_pins_made();

	for (int tenths = 0; tenths < 10 * seconds; tenths++) {
		if (program && tenths % (10 * period) == 0)
			program();
		osim.now_ms += SECOND_MS / 10;
		while (osim_attempt(&osim.here))
			;
	}
	return osim_pins_made() - before;
}

/* The holder has @space bytes. */
static void begin(uint64_t space)
{
	struct node *node;

	peer_start(1);
	osim.holder_space = space;
	here->limits.busy_ms = (int64_t)BUSY_S * SECOND_MS;
	here->limits.version_bytes = overlay_usual_limits.version_bytes;
	here->limits.version_changes = overlay_usual_limits.version_changes;
	assert_int_equal(0, overlay_make(here, OVERLAY_ROOT, "site", S_IFDIR | 0755, NULL, &node));
	site = node->number;
	write_bytes("db", false, DATABASE_BYTES);
	assert_int_equal(1, run_for(3, NULL, 0));
}

/* ---- busy files ---- */

static void write_log(void)
{
	write_bytes("log", true, 1);
}

static void new_name(char ret[16])
{
	static unsigned number;

	snprintf(ret, 16, "new%u", number++);
}

static void write_new_file(void)
{
	char name[16];

	new_name(name);
	write_bytes(name, false, 1);
}

static void save_by_rename(void)
{
	char name[16];

	new_name(name);
	write_bytes(name, false, 1);
	assert_int_equal(0, overlay_rename(here, site, name, site, "state", 0));
}

static void run_transaction(void)
{
	write_bytes("db-journal", false, 10);
	write_bytes("db", false, DATABASE_BYTES);
	assert_int_equal(0, overlay_remove(here, site, "db-journal", false));
}

TEST(a_quiet_file_is_stored_after_2_seconds_beside_a_busy_one)
{
	void (*const programs[])(void) = { write_log, save_by_rename, run_transaction };

	for (size_t i = 0; i < ARRAY_LEN(programs); i++) {
		begin(0);
		run_for(15, programs[i], 1);
		write_bytes("letter", false, 1);
		assert_int_equal(0, run_for(1, programs[i], 1));
		assert_int_equal(1, run_for(1, programs[i], 1));
		assert_int_equal(0, run_for(60, programs[i], 1));
		peer_stop();
	}
}

TEST(a_busy_file_is_stored_every_5_minutes_and_when_it_pauses)
{
	begin(0);
	assert_int_equal(0, run_for(BUSY_S - 1, write_log, 1));
	assert_int_equal(1, run_for(5, write_log, 1));
	assert_int_equal(1, run_for(2, NULL, 0));
	peer_stop();
}

static void write_log_and_state(void)
{
	write_log();
	save_by_rename();
}

TEST(a_file_that_stops_being_busy_is_stored_beside_one_that_continues)
{
	begin(0);
	assert_int_equal(0, run_for(30, write_log_and_state, 1));
	assert_int_equal(1, run_for(2, write_log, 1));
	peer_stop();
}

static void write_log_and_tree(void)
{
	write_log();
	for (int i = 0; i < ACTIVITY_PATHS_MAX + 1; i++)
		write_new_file();
}

TEST(a_tree_that_is_copied_beside_a_busy_file_is_one_version)
{
	begin(0);
	run_for(15, write_log, 1);
	assert_int_equal(0, run_for(12, write_log_and_tree, 1));
	assert_int_equal(1, run_for(2, write_log, 1));
	peer_stop();
}

/* ---- the budget ---- */

/* The credit is less than the cost of one transaction. */
#define SMALL_SPACE 100000

static void begin_without_credit(void)
{
	begin(SMALL_SPACE);
	assert_int_equal(1, run_for(30, run_transaction, 3));
}

TEST(versions_within_the_budget_are_not_delayed)
{
	begin((uint64_t)1000 * SMALL_SPACE);
	assert_int_equal(10, run_for(30, run_transaction, 3));
	peer_stop();
}

TEST(without_credit_an_overwritten_file_is_stored_every_5_minutes)
{
	begin_without_credit();
	assert_int_equal(0, run_for(BUSY_S - 30, run_transaction, 3));
	assert_int_equal(1, run_for(6, run_transaction, 3));
	assert_int_equal(1, run_for(BUSY_S, NULL, 0));
	assert_true(changes_safe_until(here) == INT64_MAX);
	peer_stop();
}

TEST(the_credit_returns_with_time)
{
	const uint64_t space = (uint64_t)100 * 5 * DATABASE_BYTES;
	unsigned first;

	begin(space);
	first = run_for(30, run_transaction, 3);
	assert_in_range(first, 2, 5);
	run_for(3600 + 2 * BUSY_S, NULL, 0);
	assert_int_equal(first, run_for(30, run_transaction, 3));
	peer_stop();
}

static void append_much(void)
{
	write_bytes("db", true, DATABASE_BYTES);
}

TEST(growth_costs_no_credit)
{
	begin((uint64_t)100 * 4 * DATABASE_BYTES);
	assert_int_equal(10, run_for(30, append_much, 3));
	peer_stop();
}

TEST(the_budget_does_not_delay_a_change_of_another_file)
{
	begin_without_credit();
	write_bytes("letter", false, 1);
	assert_int_equal(1, run_for(3, run_transaction, 3));
	write_bytes("letter", false, 1); /* The last version has only created it. */
	assert_int_equal(1, run_for(3, run_transaction, 3));
	assert_int_equal(0, run_for(30, run_transaction, 3));
	assert_int_equal(0, overlay_remove(here, site, "db", false));
	assert_int_equal(1, run_for(3, NULL, 0));
	peer_stop();
}

TEST(sync_does_not_wait_for_the_budget)
{
	struct change *change;

	begin_without_credit();
	change = change_find(here, "site");
	assert_int_equal(OVERLAY_WAIT,
			 change_await(here, change, redo_next(&here->log), osim.now_ms));
	assert_int_equal(1, run_for(1, NULL, 0));
	assert_true(changes_safe_until(here) == INT64_MAX);
	peer_stop();
}

/* ---- small machines ---- */

#define GOAL_BYTES 8000

/* Writes new files until writers have to wait, but at most @most. Returns their number. */
static unsigned write_until_paced(unsigned most)
{
	unsigned n = 0;

	here->limits.memory_goal = GOAL_BYTES;
	for (; n < most && overlay_pace(here) == 0; n++)
		write_new_file();
	return n;
}

TEST(a_fast_writer_waits_until_a_version_has_freed_memory)
{
	begin(0);
	for (int i = 0; i < 3; i++) {
		assert_in_range(write_until_paced(100), 10, 30);
		assert_int_equal(OVERLAY_WAIT, overlay_pace(here));
		assert_int_equal(1, run_for(1, NULL, 0));
	}
	peer_stop();
}

TEST(writers_do_not_wait_for_memory_while_no_version_can_be_stored)
{
	begin(0);
	osim.kubo_stays_down = true;
	write_until_paced(100);
	assert_int_equal(0, run_for(1, NULL, 0));
	assert_int_equal(100, write_until_paced(100));

	osim.kubo_stays_down = false;
	assert_int_equal(1, run_for(15, NULL, 0));
	assert_in_range(write_until_paced(100), 10, 30);
	here->is_paused = true;
	assert_int_equal(100, write_until_paced(100));
	here->is_paused = false;
	peer_stop();
}

TEST(a_holder_that_copies_nothing_delays_writers_once_for_each_share_of_memory)
{
	begin(0);
	osim.holder_stays_away = true;
	write_until_paced(100);
	assert_int_equal(1, run_for(50, NULL, 0));
	assert_int_equal(0, write_until_paced(1));
	run_for(15, NULL, 0);
	assert_int_equal(1, write_until_paced(1));
	assert_int_equal(1, run_for(3, NULL, 0));
	assert_in_range(write_until_paced(100), 10, 30);
	osim.holder_stays_away = false;
	peer_stop();
}

TEST(an_attempt_that_never_ends_delays_writers_for_five_minutes_for_each_share_of_memory)
{
	begin(0);
	write_new_file();
	change_find(here, "site")->busy = true;
	for (int i = 0; i < 2; i++) {
		assert_in_range(write_until_paced(100), 10, 30);
		run_for(290, NULL, 0);
		assert_int_equal(OVERLAY_WAIT, overlay_pace(here));
		run_for(20, NULL, 0);
		assert_int_equal(0, overlay_pace(here));
	}
	change_find(here, "site")->busy = false;
	assert_int_equal(1, run_for(1, NULL, 0));
	peer_stop();
}

/* ---- no room ---- */

/* Returns how many seconds a writer waits for room, but at most @most. */
static int wait_for_room(int most)
{
	int seconds = 0;

	here->limits.room_ms = overlay_usual_limits.room_ms;
	for (; seconds < most; seconds++) {
		here->now_ms = osim.now_ms;
		if (!overlay_may_await_room(here))
			break;
		run_for(1, NULL, 0);
	}
	return seconds;
}

TEST(writers_wait_five_minutes_in_all_for_an_attempt_that_never_ends)
{
	begin(0);
	write_new_file();
	change_find(here, "site")->busy = true;
	run_for(1000, NULL, 0);
	assert_int_equal(300, wait_for_room(1000));
	run_for(60, NULL, 0);
	assert_int_equal(0, wait_for_room(1000));

	change_find(here, "site")->busy = false;
	assert_int_equal(1, run_for(1, NULL, 0));
	assert_int_equal(100, wait_for_room(100));
	peer_stop();
}

TEST(writers_wait_for_room_as_long_as_an_upload_makes_progress)
{
	begin(0);
	write_new_file();
	change_find(here, "site")->busy = true;
	for (int i = 0; i < 10; i++) {
		assert_int_equal(290, wait_for_room(290));
		overlay_note_progress(here, osim.now_ms);
	}
	assert_int_equal(300, wait_for_room(1000));
	change_find(here, "site")->busy = false;
	peer_stop();
}

TEST(writers_wait_five_minutes_for_room_while_storing_is_suspended)
{
	begin(0);
	write_new_file();
	here->is_paused = true;
	assert_int_equal(300, wait_for_room(1000));
	here->is_paused = false;
	peer_stop();
}

/* The checks of the pinned version are no progress. */
TEST(a_holder_has_a_second_for_each_mib_before_writers_stop_waiting_for_room)
{
	const uint64_t more_bytes = (uint64_t)600 << 20;

	begin(0);
	osim.holder_stays_away = true;
	write_new_file();
	assert_int_equal(1, run_for(3, NULL, 0));
	here->log.live_data += more_bytes;
	assert_in_range(wait_for_room(1000), 655, 665);
	here->log.live_data -= more_bytes;
	osim.holder_stays_away = false;
	peer_stop();
}
