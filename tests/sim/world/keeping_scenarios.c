/* Scenarios with the records that each holder keeps, with a full Kubo, and with busy files. */
#include <stdio.h>

#include "tests/sim/world/keeping.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "types/versions/time_name.h"

#define LARGE_BYTES 300000 /* about the size of the file of a large write */

/* Without the records, the rewind would not include the version on which carol has built. */
static void a_rewind_is_not_undone_by_a_peer_that_returns_with_a_removed_version(void)
{
	char before[TIME_NAME_MAX];
	int plan, hotel;

	plan = share_a_folder(3);
	keeping_name_time(bob, before);
	save(alice, "trip/plan.txt");
	settle();
	unplug(carol);
	hotel = save(carol, "trip/hotel.txt");
	unpin_all(alice);
	wait_for(STORE_TIME);
	rewind_to(bob, before);
	settle();
	expect_file("trip/plan.txt", plan);
	expect_file("trip/hotel.txt", hotel);
}

/* Both users make a folder "trip". Its merge waits for blocks until after the rewind. */
static void a_rewind_is_not_undone_by_a_merge_that_began_before_it(void)
{
	char before[TIME_NAME_MAX];
	int hotel;

	set_up_cluster(2);
	block_kubo(alice);
	save(alice, "trip/plan.txt");
	hotel = save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	keeping_name_time(bob, before);
	save(alice, "trip/plan.txt");
	wait_for(STORE_TIME / 2);
	rewind_to(bob, before);
	wait_for(SECOND);
	settle();
	expect_file("trip/hotel.txt", hotel);
	if (look(bob, "trip/plan.txt") > 0)
		wrong("trip/plan.txt is back after the rewind");
}

static void records_end_after_a_week_and_free_their_space(void)
{
	keeping_watch(bob);
	share_a_folder(2);
	unpin_all(alice);
	settle();
	sleep_for(6 * DAY);
	if (keeping_check() != 1)
		wrong("bob should be promised the folder");
	expect_versions_to_end(DAY);
}

static void expect_in_past(const char *time)
{
	struct buf tops = BUF_INIT(0);

	files_list_past(bob, time, &tops);
	if (tops.len == 0)
		wrong("files/~versions/%s of bob is empty", time);
	buf_deinit(&tops);
}

/* Bob starts with a clock that is 8 days behind, and is then set to have @last_error. */
static void close_a_record_before_the_clock_is_set(int64_t last_error)
{
	char before[TIME_NAME_MAX];

	share_a_folder(2);
	keeping_name_time(bob, before);
	stop(bob);
	sleep_for(8 * DAY);
	unpin_all(alice);
	set_clock_error(bob, -8 * DAY);
	start(bob);
	wait_for(2 * MINUTE);
	set_clock_error(bob, last_error);
	wait_for(MINUTE);
	set_clocks_right();
	wait_for(5 * MINUTE);
	sleep_for(6 * DAY);
	expect_in_past(before);
	expect_versions_to_end(2 * DAY);
}

static void a_record_that_closes_before_the_clock_is_set_gets_its_week(void)
{
	close_a_record_before_the_clock_is_set(0);
}

static void a_record_gets_its_week_if_the_clock_is_set_in_two_steps(void)
{
	close_a_record_before_the_clock_is_set(-HOUR);
}

static void the_week_of_the_last_complete_version_begins_when_the_next_one_is_complete(void)
{
	char before[TIME_NAME_MAX];

	share_a_folder(2);
	keeping_name_time(bob, before);
	set_kubo_limit(bob, 1);
	wait_for(MINUTE); /* Until pinfs has read the limit, it would pin the next version. */
	save(alice, "trip/plan.txt");
	wait_for(MINUTE);
	sleep_for(8 * DAY);
	set_kubo_limit(bob, 100 * (uint64_t)LARGE_BYTES);
	settle();
	sleep_for(6 * DAY);
	expect_in_past(before);
}

static void with_keep_records_off_a_removed_pin_is_unpinned_at_once(void)
{
	peers_configure(json_pack("{s{sb}}", "fuse", "keep_records", false));
	share_a_folder(2);
	unpin_all(alice);
	settle();
	expect_versions_to_end(MINUTE);
}

static void a_scrub_heals_a_version_that_only_records_keep(void)
{
	struct cid block;

	share_a_folder(2);
	block = spoil(bob, "trip/plan.txt", BLOCK_WRONG);
	unpin_all(alice);
	wait_for(STORE_TIME);
	scrub(bob);
	expect_healed(MINUTE, bob, &block);
}

/* Replaces the one large file of the folder "work", and waits until bob has that version. */
static void rewrite_a_large_file(void)
{
	struct buf tops = BUF_INIT(0);
	const int64_t deadline = time_running() + 2 * MINUTE;
	const struct top *work;

	while (save(alice, "work/database") % FILES_LARGE_EVERY != 0)
		continue;
	save_a_note(alice);
	do {
		if (time_running() > deadline)
			wrong("bob gets no copy of the present version");
		wait_for(3 * SECOND);
		buf_reset(&tops);
		files_list_tops(alice, &tops);
		work = (const struct top *)(const void *)(tops.data + tops.len) - 1;
	} while (*work->unstored || !files_is_pinned(bob, &work->version, "work"));
	buf_deinit(&tops);
}

/* The judge promises all states at full hours, since the disk never has to give them up. */
static void brief_versions_make_room_for_a_busy_file_and_no_others_do(void)
{
	keeping_watch(bob);
	share_a_folder(2);
	set_kubo_limit(bob, 9 * LARGE_BYTES);
	for (int hour = 0; hour < 3; hour++) {
		save(alice, "trip/plan.txt");
		settle();
		sleep_for(HOUR);
		keeping_check();
	}
	for (int i = 0; i < 20; i++)
		rewrite_a_large_file();
	if (keeping_check() < 3)
		wrong("bob should be promised three earlier states");
}

static void a_full_disk_thins_the_history_to_days_and_takes_the_present_version(void)
{
	keeping_watch(bob);
	keeping_note_full_disk(bob);
	share_a_folder(2);
	set_kubo_limit(bob, 9 * LARGE_BYTES);
	for (int i = 0; i < 14; i++) {
		rewrite_a_large_file();
		keeping_check();
		sleep_for(4 * HOUR);
		keeping_check();
	}
	if (keeping_check() < 3)
		wrong("bob should be promised the first states of three days");
}

/* The smallest holder decides, and the last write is stored although nobody waits for it. */
static void a_database_gets_a_version_every_5_minutes_when_its_credit_is_spent(void)
{
	int last = NO_WRITE, versions;

	share_a_folder(2);
	set_kubo_limit(bob, 20 * (uint64_t)LARGE_BYTES);
	wait_for(MINUTE);
	for (int i = 0; i < 40; i++) {
		do
			last = write_file(alice, "trip/database");
		while (last % FILES_LARGE_EVERY != 0);
		wait_for(10 * SECOND);
	}
	versions = files_read_versions(bob, "trip", NULL);
	if (versions != 3)
		wrong("trip has %d earlier versions, and not 3", versions);
	expect_within(5 * MINUTE, bob, "trip/database", last);
	settle();
}

/* Each machine writes a log of its own once a second. */
static void write_logs(int seconds)
{
	for (int i = 0; i < seconds; i++) {
		write_file(alice, "trip/alice.log");
		write_file(bob, "trip/bob.log");
		wait_for(SECOND);
	}
}

static void quiet_files_leave_and_arrive_within_seconds_beside_busy_ones(void)
{
	int plan;

	share_a_folder(2);
	write_logs(30);
	for (int round = 0; round < 4; round++) {
		plan = write_file(round % 2 ? alice : bob, "trip/plan.txt");
		write_logs(6);
		expect_within(0, round % 2 ? bob : alice, "trip/plan.txt", plan);
	}
	sync_files(alice);
	cut_power(alice);
	start(alice);
	settle();
	expect_file("trip/plan.txt", plan);
}

/* Only bob writes his log. Returns the last write. */
static int write_one_log(int seconds)
{
	int last = NO_WRITE;

	for (int i = 0; i < seconds; i++) {
		last = write_file(bob, "trip/bob.log");
		wait_for(SECOND);
	}
	return last;
}

static void begin_a_log_without_copies(void)
{
	share_a_folder(1);
	add_member(bob, ON_DEMAND);
	add_member(carol, ON_DEMAND);
	settle();
	write_one_log(15);
}

static void a_busy_machine_without_copies_gets_the_changes_of_others(void)
{
	int plan;

	begin_a_log_without_copies();
	plan = save(carol, "trip/plan.txt");
	write_one_log(8);
	expect_within(0, bob, "trip/plan.txt", plan);
	settle();
}

/* Only bob can fetch blocks from carol, who then leaves. */
static void unstored_changes_do_not_move_to_a_version_that_no_holder_has(void)
{
	int last;

	begin_a_log_without_copies();
	cut_link(alice, carol);
	save(carol, "trip/photos/1.jpg");
	last = write_one_log(20);
	cut_power(carol);
	wait_for(MINUTE);
	cut_power(bob);
	wait_for(MINUTE);
	expect_within(MINUTE, alice, "trip/bob.log", last);
	settle();
}

const struct scenario keeping_scenarios[] = {
	SCENARIO(a_rewind_is_not_undone_by_a_peer_that_returns_with_a_removed_version),
	SCENARIO(a_rewind_is_not_undone_by_a_merge_that_began_before_it),
	SCENARIO(records_end_after_a_week_and_free_their_space),
	SCENARIO(a_record_that_closes_before_the_clock_is_set_gets_its_week),
	SCENARIO(a_record_gets_its_week_if_the_clock_is_set_in_two_steps),
	SCENARIO(the_week_of_the_last_complete_version_begins_when_the_next_one_is_complete),
	SCENARIO(with_keep_records_off_a_removed_pin_is_unpinned_at_once),
	SCENARIO(a_scrub_heals_a_version_that_only_records_keep),
	SCENARIO(brief_versions_make_room_for_a_busy_file_and_no_others_do),
	SCENARIO(a_full_disk_thins_the_history_to_days_and_takes_the_present_version),
	SCENARIO(a_database_gets_a_version_every_5_minutes_when_its_credit_is_spent),
	SCENARIO(quiet_files_leave_and_arrive_within_seconds_beside_busy_ones),
	SCENARIO(a_busy_machine_without_copies_gets_the_changes_of_others),
	SCENARIO(unstored_changes_do_not_move_to_a_version_that_no_holder_has),
	{ NULL },
};
