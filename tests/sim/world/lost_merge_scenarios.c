/* Scenarios in which a merge meets lost content, or brings back what a loss hides. */
#include <stdio.h>
#include <string.h>

#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"

static void the_successor_of_a_dead_machine_gets_the_last_complete_version(void)
{
	const int plan = share_a_folder(2);

	block_kubo(bob);
	save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	destroy_machine(bob);
	let_a_week_pass();
	add_member(carol, HOLDER);
	wait_for(5 * MINUTE);
	look(alice, "trip/plan.txt");
	expect_within(2 * MINUTE, carol, "trip/plan.txt", plan);
}

/* ---- merging ---- */

static void versions_with_a_lost_file_are_merged(void)
{
	struct cid photo;
	int hotel, train;

	share_a_folder(2);
	save(alice, "trip/old/photo");
	settle();
	photo = block_of(alice, "trip/old/photo");
	destroy_block(&photo);
	notice_damage();
	wait_for(MINUTE);
	unplug(bob);
	hotel = save(alice, "trip/hotel.txt");
	train = save(bob, "trip/train.txt");
	wait_for(STORE_TIME);
	settle();
	expect_file("trip/hotel.txt", hotel);
	expect_file("trip/train.txt", train);
	expect_hole("trip/old/photo");
	expect_conflicts(0);
}

/* Lets bob store his changes, send all of them but the first block of @path, and die. */
static void lose_bob_and(const char *path)
{
	struct cid unsent;

	wait_for(STORE_TIME);
	unsent = block_of(bob, path);
	send_all_but(bob, "trip", &unsent);
	wait_for(STORE_TIME);
	destroy_machine(bob);
}

static void a_merge_does_not_wait_for_a_hole_that_it_need_not_read(void)
{
	int hotel, train;

	share_a_folder(3);
	upload_half(bob, "trip/film");
	destroy_machine(bob);
	wait_for(MINUTE);
	unplug(carol);
	hotel = save(alice, "trip/hotel.txt");
	train = save(carol, "trip/train.txt");
	wait_for(STORE_TIME);
	plug_in(carol);
	expect_within(2 * MINUTE, alice, "trip/train.txt", train);
	expect_within(MINUTE, carol, "trip/hotel.txt", hotel);
	revive_machine(bob);
	settle();
	expect_conflicts(0);
}

static void a_merge_waits_for_a_folder_until_it_is_lost_and_the_readable_side_keeps_the_name(void)
{
	int ours, hotel;

	share_a_folder(2);
	save(alice, "trip/days/sunday");
	settle();
	unplug(alice);
	block_kubo(bob);
	ours = save(alice, "trip/days/monday");
	save(bob, "trip/days/friday");
	hotel = save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	plug_in(alice);
	wait_for(MINUTE);
	lose_bob_and("trip/days");
	wait_for(12 * MINUTE);
	if (look(alice, "trip/hotel.txt") == hotel)
		wrong("the merge should wait for bob");
	remove_peer(alice, bob);
	expect_within(MINUTE, alice, "trip/hotel.txt", hotel);
	settle();
	expect_file("trip/days/monday", ours);
}

/* ---- salvaging ---- */

/* Waits until @folder has a name with @part, and returns its path. */
static struct shown await_name(struct machine *machine, const char *folder, const char *part)
{
	struct shown found = { .path = "" };

	for (int i = 0; !*found.path; i++) {
		struct buf names = BUF_INIT(0);

		if (i == 18)
			wrong("files/%s of %s has no name with %s", folder, machine->name, part);
		wait_for(STORE_TIME);
		files_list_folder(machine, folder, &names);
		buf_each_text (name, &names)
			if (strstr(name, part))
				snprintf(found.path, sizeof(found.path), "%s%s%s", folder,
					 *folder ? "/" : "", name);
		buf_deinit(&names);
	}
	return found;
}

static void the_earlier_content_of_a_lost_file_comes_back_once_as_a_conflict_copy(void)
{
	const int plan = share_a_folder(3);
	struct shown copy;

	upload_half(bob, "trip/plan.txt");
	destroy_machine(bob);
	wait_for(MINUTE);
	remove_peer(alice, bob);
	copy = await_name(alice, "trip", ".conflict-");
	settle();
	expect_hole("trip/plan.txt");
	expect_file(copy.path, plan);
	expect_conflicts(1);
	remove_file(alice, copy.path);
	settle();
	notice_damage();
	let_a_week_pass();
	settle();
	expect_conflicts(0);
}

static void the_holder_with_the_kept_version_brings_back_a_lost_folder_and_the_hole_heals(void)
{
	int sunday, friday;

	share_a_folder(2);
	sunday = save(alice, "trip/days/sunday");
	settle();
	block_kubo(bob);
	friday = save(bob, "trip/days/friday");
	lose_bob_and("trip/days");
	sleep_for(DAY);
	add_member(carol, HOLDER);
	wait_for(MINUTE);
	let_a_week_pass();
	await_name(carol, "trip", "days.conflict-");
	settle();
	expect_readable(sunday);
	expect_hole("trip/days");
	revive_machine(bob);
	wait_for(MINUTE);
	settle();
	expect_file("trip/days/friday", friday);
}

static void a_single_machine_brings_back_the_earlier_content_of_a_rotten_file(void)
{
	const int plan = share_a_folder(1);
	struct cid block;

	save(alice, "trip/plan.txt");
	settle();
	block = block_of(alice, "trip/plan.txt");
	destroy_block(&block);
	notice_damage();
	await_name(alice, "trip", ".conflict-");
	settle();
	expect_readable(plan);
}

/* Returns the write that only the lost head has. */
static int lose_a_root(void)
{
	int hotel;

	share_a_folder(3);
	block_kubo(bob);
	hotel = save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	destroy_machine(bob);
	wait_for(MINUTE);
	let_a_week_pass();
	return hotel;
}

static void a_head_whose_root_is_lost_stays_apart_and_is_merged_when_it_returns(void)
{
	const int hotel = lose_a_root();
	int bus, train;

	await_name(alice, "", "trip~");
	settle();
	unplug(carol);
	bus = save(alice, "trip/bus.txt");
	train = save(carol, "trip/train.txt");
	wait_for(STORE_TIME);
	settle();
	revive_machine(bob);
	settle();
	expect_file("trip/hotel.txt", hotel);
	expect_file("trip/bus.txt", bus);
	expect_file("trip/train.txt", train);
	expect_conflicts(0);
}

static void a_head_whose_root_is_lost_can_be_removed(void)
{
	struct shown head;

	lose_a_root();
	head = await_name(alice, "", "trip~");
	remove_unreadable(alice, head.path);
	settle();
	if (is_listed(carol, head.path) || look(carol, "trip/plan.txt") <= 0)
		wrong("carol should have only trip");
}

static void a_folder_without_stamps_comes_back_if_its_root_is_lost(void)
{
	const int plan = share_a_folder(1);
	struct cid root;

	save(alice, "trip/hotel.txt");
	settle();
	root = block_of(alice, "trip");
	destroy_block(&root);
	notice_damage();
	wait_for(MINUTE);
	let_a_week_pass();
	await_name(alice, "", "trip~");
	settle();
	expect_file("trip/plan.txt", plan);
}

static void an_older_head_takes_the_name_from_one_whose_root_is_lost(void)
{
	int train;

	share_a_folder(2);
	add_member(carol, ON_DEMAND);
	settle();
	unplug(alice);
	block_kubo(bob);
	train = save(alice, "trip/train.txt");
	wait_for(STORE_TIME);
	save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	destroy_machine(bob);
	plug_in(alice);
	wait_for(5 * MINUTE);
	remove_peer(alice, bob);
	expect_within(2 * MINUTE, carol, "trip/train.txt", train);
	settle();
}

static void a_head_whose_root_is_lost_does_not_keep_two_new_folders_of_one_name_apart(void)
{
	int plan, train;

	set_up_cluster(3);
	unplug(carol);
	train = save(carol, "trip/train.txt");
	plan = save(alice, "trip/plan.txt");
	expect_within(MINUTE, bob, "trip/plan.txt", plan);
	block_kubo(bob);
	save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	destroy_machine(bob);
	wait_for(MINUTE);
	save(alice, "trip/bus.txt");
	await_name(alice, "", "trip~");
	settle();
	expect_file("trip/plan.txt", plan);
	expect_file("trip/train.txt", train);
}

/* A peer that hears no other one lets nothing expire for a long time. */
static void the_only_survivor_replaces_a_root_that_never_arrived_without_waiting_for_an_expiry(void)
{
	const int plan = share_a_folder(2);

	block_kubo(bob);
	save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	destroy_machine(bob);
	wait_for(5 * MINUTE);
	remove_peer(alice, bob);
	await_name(alice, "", "trip~");
	settle();
	expect_file("trip/plan.txt", plan);
}

static void a_lost_folder_that_a_merge_has_renamed_is_brought_back(void)
{
	int ours, theirs;

	share_a_folder(3);
	save(alice, "trip/days/sunday");
	settle();
	unplug(carol);
	ours = save(carol, "trip/days/monday");
	theirs = save(bob, "trip/days/thursday");
	expect_within(MINUTE, alice, "trip/days/thursday", theirs);
	wait_for(STORE_TIME);
	block_kubo(bob);
	save(bob, "trip/days/friday");
	lose_bob_and("trip/days");
	plug_in(carol);
	settle();
	expect_file("trip/days/monday", ours);
	expect_readable(theirs);
}

static void the_earlier_content_of_a_moved_file_comes_back_beside_its_hole(void)
{
	const int plan = share_a_folder(2);
	struct cid block;

	save(alice, "trip/plan.txt");
	save(alice, "trip/old/photo");
	settle();
	move_file(alice, "trip/plan.txt", "trip/old/draft.txt");
	settle();
	block = block_of(alice, "trip/old/draft.txt");
	destroy_block(&block);
	notice_damage();
	await_name(alice, "trip/old", "draft.conflict-");
	settle();
	expect_readable(plan);
	expect_conflicts(1);
}

static void a_version_beside_the_lost_one_does_not_prevent_that(void)
{
	int theirs;

	share_a_folder(3);
	save(alice, "trip/days/sunday");
	settle();
	unplug(carol);
	save(carol, "trip/days/monday");
	theirs = save(bob, "trip/days/thursday");
	expect_within(MINUTE, alice, "trip/days/thursday", theirs);
	wait_for(STORE_TIME);
	unplug(alice);
	save(alice, "trip/hotel.txt");
	block_kubo(bob);
	save(bob, "trip/days/friday");
	wait_for(STORE_TIME);
	plug_in(carol);
	unplug(alice);
	wait_for(MINUTE);
	lose_bob_and("trip/days");
	wait_for(MINUTE);
	sleep_for(8 * DAY);
	await_name(carol, "trip", "days.conflict-");
	settle();
	expect_readable(theirs);
}

static void a_report_asks_again_for_a_removal_that_a_restored_disk_has_forgotten(void)
{
	const int plan = share_a_folder(3);

	back_up(alice);
	upload_half(bob, "trip/plan.txt");
	destroy_machine(bob);
	wait_for(MINUTE);
	unplug(carol);
	remove_peer(alice, bob);
	restore(alice);
	mend(alice);
	mend(carol);
	wait_for(5 * MINUTE);
	if (files_has_problem(carol, PROBLEM_FILES_MISSING))
		wrong("carol should still wait for bob");
	remove_again_if_asked(carol);
	await_name(carol, "trip", ".conflict-");
	settle();
	expect_readable(plan);
}

static struct cid agreed_version(void)
{
	settle();
	return block_of(alice, "trip");
}

/* The merge that has moved the hole expires first, and the salvage then reads another version. */
static void a_restart_finds_nothing_to_salvage_that_the_running_peer_has_overlooked(void)
{
	struct cid before, after;

	share_a_folder(3);
	sleep_for(3 * HOUR);
	unplug(bob);
	save(alice, "trip/plan.txt");
	save(bob, "trip/plan.txt");
	wait_for(STORE_TIME);
	sleep_for(3 * HOUR);
	plug_in(bob);
	block_kubo(bob);
	lose_bob_and("trip/plan.txt");
	remove_peer(alice, bob);
	await_name(alice, "trip", ".conflict-");
	for (int i = 0; i < 2; i++) {
		save(alice, "trip/plan.txt");
		wait_for(MINUTE);
	}
	sleep_for(3 * DAY);
	before = agreed_version();
	stop(alice);
	start(alice);
	wait_for(MINUTE);
	after = agreed_version();
	if (!cid_equal(&before, &after))
		wrong("the restart has changed the folder");
}

static void a_clock_that_is_set_back_does_not_keep_a_dead_machine_up(void)
{
	share_a_folder(2);
	set_clock_error(alice, 30 * DAY);
	set_clock_error(bob, 30 * DAY);
	wait_for(MINUTE);
	block_kubo(bob);
	save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	destroy_machine(bob);
	set_clocks_right();
	wait_for(5 * MINUTE);
	let_a_week_pass();
	await_name(alice, "", "trip~");
}

const struct scenario lost_merge_scenarios[] = {
	SCENARIO(the_successor_of_a_dead_machine_gets_the_last_complete_version),
	SCENARIO(versions_with_a_lost_file_are_merged),
	SCENARIO(a_merge_does_not_wait_for_a_hole_that_it_need_not_read),
	SCENARIO(a_merge_waits_for_a_folder_until_it_is_lost_and_the_readable_side_keeps_the_name),
	SCENARIO(the_earlier_content_of_a_lost_file_comes_back_once_as_a_conflict_copy),
	SCENARIO(the_holder_with_the_kept_version_brings_back_a_lost_folder_and_the_hole_heals),
	SCENARIO(a_single_machine_brings_back_the_earlier_content_of_a_rotten_file),
	SCENARIO(a_head_whose_root_is_lost_stays_apart_and_is_merged_when_it_returns),
	SCENARIO(a_head_whose_root_is_lost_can_be_removed),
	SCENARIO(a_folder_without_stamps_comes_back_if_its_root_is_lost),
	SCENARIO(an_older_head_takes_the_name_from_one_whose_root_is_lost),
	SCENARIO(a_head_whose_root_is_lost_does_not_keep_two_new_folders_of_one_name_apart),
	SCENARIO(
	    the_only_survivor_replaces_a_root_that_never_arrived_without_waiting_for_an_expiry),
	SCENARIO(a_lost_folder_that_a_merge_has_renamed_is_brought_back),
	SCENARIO(the_earlier_content_of_a_moved_file_comes_back_beside_its_hole),
	SCENARIO(a_version_beside_the_lost_one_does_not_prevent_that),
	SCENARIO(a_report_asks_again_for_a_removal_that_a_restored_disk_has_forgotten),
	SCENARIO(a_restart_finds_nothing_to_salvage_that_the_running_peer_has_overlooked),
	SCENARIO(a_clock_that_is_set_back_does_not_keep_a_dead_machine_up),
	{ NULL },
};
