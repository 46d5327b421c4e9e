/* The judge watches each scenario, so it needs an expectation only for what the judge's rules do
 * not say. */
#include "tests/sim/world/scenarios.h"

#include <stdio.h>

#include "cluster/members/newcomer_transitions.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"

int share_a_folder(unsigned n)
{
	int plan;

	set_up_cluster(n);
	plan = save(alice, "trip/plan.txt");
	settle();
	return plan;
}

/* ---- merging ---- */

static void changes_of_different_files_are_merged(void)
{
	int plan, hotel;

	share_a_folder(2);
	unplug(bob);
	plan = save(alice, "trip/plan.txt");
	hotel = save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	settle();
	expect_file("trip/plan.txt", plan);
	expect_file("trip/hotel.txt", hotel);
	expect_conflicts(0);
}

static void two_machines_that_keep_adding_files_get_one_folder_with_all_of_them(void)
{
	share_a_folder(2);
	for (int i = 0; i < 16; i++) {
		char path[NAME_BYTES];

		snprintf(path, sizeof(path), "trip/%d.jpg", i);
		save(i % 2 ? bob : alice, path);
		if (i % 2)
			wait_for(2 * SECOND + i * SECOND / 10);
	}
	settle();
	expect_conflicts(0);
}

static void the_later_of_two_writes_keeps_the_name_and_the_other_is_a_conflict_copy(void)
{
	int later;

	share_a_folder(2);
	unplug(bob);
	save(alice, "trip/plan.txt");
	wait_for(STORE_TIME);
	later = save(bob, "trip/plan.txt");
	wait_for(STORE_TIME);
	settle();
	expect_file("trip/plan.txt", later);
	expect_conflicts(1);
}

static void a_folder_that_is_renamed_while_another_machine_changes_it_has_the_new_name(void)
{
	const int plan = share_a_folder(2);
	int hotel;

	unplug(bob);
	rename_folder(alice, "trip", "summer");
	hotel = save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	settle();
	expect_file("summer/plan.txt", plan);
	expect_file("summer/hotel.txt", hotel);
}

static void a_folder_that_is_removed_while_another_machine_changes_it_stays_whole(void)
{
	const int plan = share_a_folder(2);

	unplug(bob);
	remove_folder(alice, "trip");
	save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	settle();
	expect_file("trip/plan.txt", plan);
}

static void without_merging_too_a_removal_does_not_undo_a_concurrent_change(void)
{
	peers_configure(json_pack("{s{sb}}", "fuse", "merge", false));
	a_folder_that_is_removed_while_another_machine_changes_it_stays_whole();
}

static void two_new_folders_with_the_same_name_become_one(void)
{
	int plan, hotel;

	set_up_cluster(2);
	unplug(bob);
	plan = save(alice, "trip/plan.txt");
	hotel = save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	settle();
	expect_file("trip/plan.txt", plan);
	expect_file("trip/hotel.txt", hotel);
}

static void two_new_folders_become_one_after_a_power_failure_too(void)
{
	set_up_cluster(2);
	unplug(bob);
	cut_power(bob);
	start(bob);
	save(alice, "trip/plan.txt");
	save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	settle();
}

static void a_temporary_file_does_not_keep_the_old_name_of_a_renamed_folder(void)
{
	share_a_folder(2);
	save(alice, "trip/.plan.txt.swp");
	remove_file(alice, "trip/.plan.txt.swp");
	wait_for(STORE_TIME);
	rename_folder(bob, "trip", "summer");
	wait_for(STORE_TIME);
	if (is_listed(alice, "trip"))
		wrong("alice still lists trip");
}

static void a_machine_that_was_away_for_months_brings_no_removed_file_back(void)
{
	share_a_folder(2);
	unplug(bob);
	save(bob, "trip/hotel.txt");
	remove_file(alice, "trip/plan.txt");
	wait_for(STORE_TIME);
	sleep_for(90 * DAY);
	collect_garbage(alice);
	settle();
	expect_file("trip/plan.txt", NO_WRITE);
}

/* ---- backups and dumps ---- */

static void a_merge_does_not_undo_an_import(void)
{
	const int plan = share_a_folder(2), ticket = save(alice, "trip/ticket.txt");
	int hotel;

	settle();
	export_pins(alice);
	save(alice, "trip/plan.txt");
	save(alice, "trip/junk.txt");
	remove_file(alice, "trip/ticket.txt");
	settle();
	unplug(bob);
	import_pins(alice);
	hotel = save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	settle();
	expect_file("trip/plan.txt", plan);
	expect_file("trip/ticket.txt", ticket);
	expect_file("trip/junk.txt", NO_WRITE);
	expect_file("trip/hotel.txt", hotel);
}

static void what_an_import_sets_back_is_an_earlier_version_for_a_week(void)
{
	const int plan = share_a_folder(2);
	int newer;

	export_pins(alice);
	newer = save(bob, "trip/plan.txt");
	settle();
	import_pins(alice);
	settle();
	expect_file("trip/plan.txt", plan);
	sleep_for(7 * DAY - HOUR);
	expect_earlier_version("trip", newer);
	expect_versions_to_end(2 * HOUR);
}

static void a_machine_that_is_restored_with_an_unstored_change_keeps_its_later_files(void)
{
	share_a_folder(2);
	save(bob, "trip/plan.txt");
	settle();
	save(bob, "trip/hotel.txt");
	back_up(bob);
	save(bob, "trip/ticket.txt");
	save(bob, "trip/plan.txt");
	settle();
	restore(bob);
	unplug(bob);
	start(bob);
	save(bob, "trip/notes.txt");
	wait_for(STORE_TIME);
	settle();
	expect_conflicts(0);
}

static void a_resumed_snapshot_of_a_machine_loses_no_later_files(void)
{
	share_a_folder(2);
	save(bob, "trip/hotel.txt");
	settle();
	back_up(bob);
	save(bob, "trip/ticket.txt");
	settle();
	unplug(bob);
	resume_snapshot(bob);
	save(bob, "trip/notes.txt");
	wait_for(STORE_TIME);
	settle();
}

static void a_peer_fetches_all_folders_again_after_a_reset(void)
{
	share_a_folder(2);
	reset_state(bob);
	settle();
	expect_own_copy(bob);
}

/* ---- joining ---- */

static void the_folder_of_a_newcomer_gets_its_name_if_the_cluster_has_such_a_folder(void)
{
	const int plan = share_a_folder(1);
	int stored, unstored;

	set_up(bob, HOLDER);
	stored = save(bob, "trip/plan.txt");
	wait_for(STORE_TIME);
	unstored = save(bob, "trip/hotel.txt");
	kill_pinfs(bob);
	join(bob);
	settle();
	expect_file("trip/plan.txt", plan);
	expect_file("trip.bob/plan.txt", stored);
	expect_file("trip.bob/hotel.txt", unstored);
}

/* Each machine is killed in another step of storing a version, and goes on with that when it
 * starts to join. */
static void a_version_that_is_stored_while_its_machine_joins_stays_in_its_folder(void)
{
	share_a_folder(1);
	for (unsigned i = 1; i < MACHINES_MAX; i++) {
		set_up(&machines[i], HOLDER);
		save(&machines[i], "trip/plan.txt");
		wait_for(STORE_TIME);
		save(&machines[i], "trip/plan.txt");
		machines[i].syncs_until_freeze = i + 1;
		wait_for(STORE_TIME);
		kill_pinfs(&machines[i]);
		join(&machines[i]);
		settle();
	}
}

/* The collection delays the pin of the version until carol has heard the time of the cluster. */
static void a_newcomer_whose_clock_is_ahead_keeps_the_version_that_it_stores_meanwhile(void)
{
	share_a_folder(2);
	set_clock_error(carol, 15 * SECOND);
	set_up(carol, HOLDER);
	save(carol, "trip/plan.txt");
	wait_for(STORE_TIME);
	save(carol, "trip/plan.txt");
	carol->syncs_until_freeze = 4;
	wait_for(STORE_TIME);
	kill_pinfs(carol);
	collect_slowly(carol, 60 * MILLISECOND);
	join(carol);
	wait_for(SECOND);
	settle();
}

/* This scenario also takes each transition of joining. */
static void a_join_goes_on_after_a_lost_connection_and_a_restart(void)
{
	int own;

	share_a_folder(1);
	set_up(bob, HOLDER);
	own = save(bob, "trip/plan.txt");
	unplug(bob);
	join(bob);
	plug_in(bob);
	while (!peers_took_transition(
		   newcomer_transition_row(NEWCOMER_DECIDES_TO_JOIN, NEWCOMER_ALONE)) ||
	       !peers_took_transition(
		   newcomer_transition_row(NEWCOMER_DECIDES_TO_STAY, NEWCOMER_ALONE)))
		wait_for(MILLISECOND);
	kill_pinfs(alice);
	wait_for(5 * SECOND);
	stop(bob);
	start(bob);
	settle();
	stop(alice);
	stop(bob);
	peer_create_joining_file(bob); /* as if bob had ended before it could remove the file */
	settle();
	expect_file("trip.bob/plan.txt", own);
	for (int row = 0; row < NEWCOMER_TRANSITION_ROWS; row++)
		if (!peers_took_transition(row))
			wrong("no peer has taken row %d of the table of joining", row);
}

/* ---- storing and copies ---- */

static void what_is_written_while_kubo_is_down_is_stored_when_it_is_back(void)
{
	share_a_folder(2);
	stop_kubo(alice);
	save(alice, "photos/1.jpg");
	wait_for(STORE_TIME);
	cut_power(alice);
	settle();
}

static void unstored_changes_survive_a_stop_and_a_kill(void)
{
	int hotel, photo;

	share_a_folder(2);
	stop_kubo(alice);
	hotel = write_file(alice, "trip/hotel.txt");
	stop(alice);
	start(alice);
	stop_kubo(alice);
	photo = write_file(alice, "photos/1.jpg");
	kill_pinfs(alice);
	start(alice);
	expect_within(0, alice, "trip/hotel.txt", hotel);
	expect_within(0, alice, "photos/1.jpg", photo);
	settle();
}

static void a_stop_waits_until_another_machine_has_what_was_just_written(void)
{
	int photo;

	share_a_folder(2);
	photo = write_file(bob, "photos/1.jpg");
	stop(bob);
	stop_kubo(bob);
	expect_within(0, alice, "photos/1.jpg", photo);
}

static void a_machine_without_copies_keeps_its_changes_until_a_holder_has_them(void)
{
	share_a_folder(1);
	add_member(bob, ON_DEMAND);
	settle();
	unplug(bob);
	save(bob, "photos/1.jpg");
	wait_for(MINUTE);
	collect_garbage(bob);
	settle();
	expect_versions_to_end(8 * DAY);
}

/* carol goes offline with a change, and alice replaces the version that carol has edited. That
 * version then expires, and each Kubo deletes its blocks. */
static void let_the_base_of_carol_expire(void)
{
	unplug(carol);
	save(alice, "trip/old/ticket.txt");
	wait_for(STORE_TIME);
	sleep_for(40 * DAY);
	collect_garbage(alice);
	collect_garbage(bob);
	collect_garbage(carol);
}

static int change_without_a_copy(void)
{
	share_a_folder(2);
	add_member(carol, ON_DEMAND);
	save(alice, "trip/old/ticket.txt");
	settle();
	collect_garbage(carol);
	return save(carol, "trip/hotel.txt");
}

/* After the restart, carol tries to build the version again. */
static void a_change_that_is_merged_after_its_base_has_expired_counts_as_stored(void)
{
	change_without_a_copy();
	let_the_base_of_carol_expire();
	kill_pinfs(carol);
	start(carol);
	wait_for(MINUTE);
	settle();
}

/* The version of carol needs the old ticket, so only its merge can become safe. */
static void a_change_that_is_merged_into_a_renamed_folder_counts_as_stored(void)
{
	const int hotel = change_without_a_copy();

	let_the_base_of_carol_expire();
	rename_folder(alice, "trip", "summer");
	wait_for(STORE_TIME);
	settle();
	expect_file("summer/hotel.txt", hotel);
	expect_file("trip", NO_WRITE);
}

static void a_change_that_is_merged_into_a_renamed_folder_counts_as_stored_after_a_restart(void)
{
	const int hotel = change_without_a_copy();

	let_the_base_of_carol_expire();
	rename_folder(alice, "trip", "summer");
	kill_pinfs(carol);
	start(carol);
	wait_for(MINUTE);
	settle();
	expect_file("summer/hotel.txt", hotel);
	expect_file("trip", NO_WRITE);
}

/* The @crash hits each sync of storing a version in turn. */
static void crash_in_each_sync(void (*crash)(struct machine *machine))
{
	share_a_folder(2);
	for (unsigned syncs = 1; syncs <= 8; syncs++) {
		save(alice, "trip/plan.txt");
		alice->syncs_until_freeze = syncs;
		wait_for(STORE_TIME);
		crash(alice);
		settle();
	}
	expect_versions_to_end(8 * DAY);
}

static void a_kill_loses_nothing_and_leaves_no_temporary_pin_in_kubo(void)
{
	crash_in_each_sync(kill_pinfs);
}

static void in_raft_mode_a_power_failure_loses_nothing_and_leaves_no_temporary_pin(void)
{
	peers_use_raft();
	crash_in_each_sync(cut_power);
}

static void a_full_disk_leaves_no_temporary_pin_in_kubo(void)
{
	share_a_folder(1);
	add_member(bob, ON_DEMAND);
	settle();
	block_kubo(bob);
	save(bob, "photos/1.jpg");
	wait_for(STORE_TIME);
	bob->copies_on_write = true;
	fill_the_disk(bob);
	plug_in(bob);
	wait_for(MINUTE);
	settle();
	expect_versions_to_end(8 * DAY);
}

/* A machine without copies has to ask the holders whether a version is safe. */
static void a_vanished_machine_does_not_delay_the_storing_of_other_folders(void)
{
	share_a_folder(2);
	add_member(carol, ON_DEMAND);
	settle();
	cut_power(bob);
	save(carol, "trip/plan.txt");
	wait_for(SECOND / 2);
	expect_within(3 * SECOND, alice, "photos/1.jpg", save(carol, "photos/1.jpg"));
}

static void a_holder_shows_its_last_complete_version_while_it_cannot_fetch_the_present_one(void)
{
	const int plan = share_a_folder(3);

	block_kubo(alice);
	save(alice, "trip/plan.txt");
	wait_for(STORE_TIME);
	cut_power(alice);
	sleep_for(10 * DAY);
	collect_garbage(carol);
	collect_garbage(bob);
	stop(bob);
	start(bob);
	expect_within(MINUTE, bob, "trip/plan.txt", plan);
}

/* ---- earlier versions ---- */

static void what_was_in_a_folder_for_an_hour_stays_for_a_week_and_then_ends(void)
{
	share_a_folder(2);
	save(alice, "trip/hotel.txt");
	settle();
	sleep_for(2 * HOUR);
	settle();
	save(bob, "trip/plan.txt");
	settle();
	sleep_for(6 * DAY);
	settle();
	expect_versions_to_end(2 * DAY);
	expect_own_copy(alice);
	expect_own_copy(bob);
}

static void a_version_that_is_replaced_offline_gets_its_week_from_the_cluster(void)
{
	share_a_folder(2);
	sleep_for(2 * HOUR);
	settle();
	unplug(bob);
	set_clock_error(bob, -30 * DAY);
	wait_for(MINUTE);
	save(bob, "trip/plan.txt");
	wait_for(STORE_TIME);
	set_clocks_right();
	settle();
	sleep_for(6 * DAY);
	settle();
	expect_versions_to_end(2 * DAY);
}

static void a_version_that_is_removed_before_it_could_be_fetched_is_an_earlier_version(void)
{
	share_a_folder(2);
	block_kubo(bob);
	save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	stop(bob);
	wait_for(MINUTE);
	remove_folder(alice, "trip");
	wait_for(STORE_TIME);
	settle();
	expect_file("trip", NO_WRITE);
}

/* ---- known faults ---- */

static void a_folder_from_before_the_second_machine_can_be_renamed(void)
{
	share_a_folder(1);
	add_member(bob, HOLDER);
	settle();
	unplug(bob);
	rename_folder(alice, "trip", "summer");
	wait_for(STORE_TIME);
	save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	settle();
}

static void a_busy_folder_gets_the_changes_of_other_machines(void)
{
	int plan;

	share_a_folder(2);
	save(alice, "trip/app.log");
	plan = save(bob, "trip/plan.txt");
	for (int seconds = 0; seconds < 45; seconds++) {
		save(alice, "trip/app.log");
		wait_for(SECOND);
	}
	expect_within(0, alice, "trip/plan.txt", plan);
}

/* The machines take turns at merging, so alice merges only some of the folders. */
static void a_machine_that_leaves_during_a_merge_shows_its_own_edits(void)
{
	set_up_cluster(2);
	for (int i = 1; i <= 20; i++) {
		char letter[NAME_BYTES], other[NAME_BYTES];
		int edit;

		snprintf(letter, sizeof(letter), "folder%d/letter.txt", i);
		snprintf(other, sizeof(other), "folder%d/other.txt", i);
		save(alice, letter);
		settle();
		unplug(bob);
		edit = save(bob, letter);
		wait_for(STORE_TIME);
		save(alice, other);
		wait_for(STORE_TIME);
		exchange_blocks(alice, bob);
		plug_in(bob);
		block_kubo(bob);
		wait_for(MINUTE);
		unplug(bob);
		wait_for(MINUTE);
		expect_within(0, bob, letter, edit);
	}
}

static void a_new_folder_keeps_the_name_that_a_renamed_folder_had(void)
{
	int fresh, hotel;

	share_a_folder(2);
	unplug(bob);
	rename_folder(alice, "trip", "trip-2039");
	wait_for(STORE_TIME);
	fresh = save(alice, "trip/fresh.txt");
	wait_for(STORE_TIME);
	hotel = save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	settle();
	expect_file("trip/fresh.txt", fresh);
	expect_file("trip-2039/hotel.txt", hotel);
}

static void text_files_are_no_database_because_of_their_names(void)
{
	set_up_cluster(2);
	save(alice, "notes/travel");
	save(alice, "notes/travel-journal");
	settle();
	unplug(bob);
	save(bob, "notes/travel");
	wait_for(STORE_TIME);
	save(alice, "notes/travel-journal");
	wait_for(STORE_TIME);
	settle();
}

void save_a_note(struct machine *machine)
{
	static unsigned turn;

	save(machine, turn++ % 2 ? "work/odd.txt" : "work/even.txt");
}

static void a_busy_file_does_not_end_the_promised_versions_of_other_folders(void)
{
	share_a_folder(1);
	set_kubo_limit(alice, 500000);
	sleep_for(2 * HOUR);
	settle();
	remove_folder(alice, "trip");
	for (int i = 0; i < 70; i++) {
		save(alice, "work/database");
		save_a_note(alice);
		wait_for(3 * SECOND);
	}
	sleep_for(15 * MINUTE);
	settle();
}

/* ---- resets ---- */

static void a_reset_keeps_a_change_that_no_holder_has_yet(void)
{
	share_a_folder(2);
	unplug(bob);
	collect_slowly(bob, MINUTE);
	save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	reset_state(bob);
	wait_for(2 * MINUTE);
	settle();
}

static void a_reset_keeps_the_offline_change_of_a_machine_without_copies(void)
{
	share_a_folder(1);
	add_member(bob, ON_DEMAND);
	settle();
	look(bob, "trip/plan.txt");
	unplug(bob);
	save(bob, "trip/hotel.txt");
	wait_for(MINUTE);
	reset_state(bob);
	wait_for(MINUTE);
	settle();
}

const struct scenario scenarios[] = {
	SCENARIO(changes_of_different_files_are_merged),
	SCENARIO(two_machines_that_keep_adding_files_get_one_folder_with_all_of_them),
	SCENARIO(the_later_of_two_writes_keeps_the_name_and_the_other_is_a_conflict_copy),
	SCENARIO(a_folder_that_is_renamed_while_another_machine_changes_it_has_the_new_name),
	SCENARIO(a_folder_that_is_removed_while_another_machine_changes_it_stays_whole),
	SCENARIO(without_merging_too_a_removal_does_not_undo_a_concurrent_change),
	SCENARIO(two_new_folders_with_the_same_name_become_one),
	SCENARIO(two_new_folders_become_one_after_a_power_failure_too),
	SCENARIO(a_temporary_file_does_not_keep_the_old_name_of_a_renamed_folder),
	SCENARIO(a_machine_that_was_away_for_months_brings_no_removed_file_back),
	SCENARIO(a_merge_does_not_undo_an_import),
	SCENARIO(what_an_import_sets_back_is_an_earlier_version_for_a_week),
	SCENARIO(a_machine_that_is_restored_with_an_unstored_change_keeps_its_later_files),
	SCENARIO(a_resumed_snapshot_of_a_machine_loses_no_later_files),
	SCENARIO(a_peer_fetches_all_folders_again_after_a_reset),
	SCENARIO(the_folder_of_a_newcomer_gets_its_name_if_the_cluster_has_such_a_folder),
	SCENARIO(a_version_that_is_stored_while_its_machine_joins_stays_in_its_folder),
	SCENARIO(a_newcomer_whose_clock_is_ahead_keeps_the_version_that_it_stores_meanwhile),
	SCENARIO(a_join_goes_on_after_a_lost_connection_and_a_restart),
	SCENARIO(what_is_written_while_kubo_is_down_is_stored_when_it_is_back),
	SCENARIO(unstored_changes_survive_a_stop_and_a_kill),
	SCENARIO(a_stop_waits_until_another_machine_has_what_was_just_written),
	SCENARIO(a_machine_without_copies_keeps_its_changes_until_a_holder_has_them),
	SCENARIO(a_change_that_is_merged_after_its_base_has_expired_counts_as_stored),
	SCENARIO(a_change_that_is_merged_into_a_renamed_folder_counts_as_stored),
	SCENARIO(a_change_that_is_merged_into_a_renamed_folder_counts_as_stored_after_a_restart),
	SCENARIO(a_kill_loses_nothing_and_leaves_no_temporary_pin_in_kubo),
	SCENARIO(in_raft_mode_a_power_failure_loses_nothing_and_leaves_no_temporary_pin),
	SCENARIO(a_full_disk_leaves_no_temporary_pin_in_kubo),
	SCENARIO(a_vanished_machine_does_not_delay_the_storing_of_other_folders),
	SCENARIO(a_holder_shows_its_last_complete_version_while_it_cannot_fetch_the_present_one),
	SCENARIO(what_was_in_a_folder_for_an_hour_stays_for_a_week_and_then_ends),
	SCENARIO(a_version_that_is_replaced_offline_gets_its_week_from_the_cluster),
	SCENARIO(a_version_that_is_removed_before_it_could_be_fetched_is_an_earlier_version),
	SCENARIO(a_busy_file_does_not_end_the_promised_versions_of_other_folders),
	SCENARIO(a_folder_from_before_the_second_machine_can_be_renamed),
	SCENARIO(a_busy_folder_gets_the_changes_of_other_machines),
	SCENARIO(a_machine_that_leaves_during_a_merge_shows_its_own_edits),
	SCENARIO(a_new_folder_keeps_the_name_that_a_renamed_folder_had),
	SCENARIO(text_files_are_no_database_because_of_their_names),
	SCENARIO(a_reset_keeps_a_change_that_no_holder_has_yet),
	SCENARIO(a_reset_keeps_the_offline_change_of_a_machine_without_copies),
	{ NULL },
};
