/* Scenarios in which changes outlive the version on which they were made. */
#include "tests/sim/world/earlier.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"

/* alice holds the folder, and bob is a laptop without copies. */
static void share_with_a_laptop(void)
{
	share_a_folder(1);
	add_member(bob, ON_DEMAND);
	settle();
	save(alice, "trip/old/ticket.txt");
	settle();
}

/* bob ends before it stores its changes. Their base then expires, and leaves both Kubos. */
static void let_the_base_expire(void)
{
	kill_pinfs(bob);
	unplug(bob);
	save(alice, "trip/old/map.txt");
	wait_for(STORE_TIME);
	sleep_for(40 * DAY);
	collect_garbage(alice);
	collect_garbage(bob);
}

static void changes_whose_base_has_expired_move_onto_the_present_version(void)
{
	int plan;

	share_with_a_laptop();
	plan = save(bob, "trip/plan.txt");
	remove_file(bob, "trip/old/ticket.txt");
	save(bob, "trip/hotel.txt");
	let_the_base_expire();
	save(alice, "trip/hotel.txt");
	wait_for(STORE_TIME);
	settle();
	expect_file("trip/plan.txt", plan);
	expect_file("trip/old/ticket.txt", NO_WRITE);
	expect_conflicts(1);
}

static void changes_whose_base_has_expired_follow_a_rename_of_their_folder(void)
{
	int hotel;

	share_with_a_laptop();
	hotel = save(bob, "trip/hotel.txt");
	let_the_base_expire();
	rename_folder(alice, "trip", "summer");
	wait_for(STORE_TIME);
	settle();
	expect_file("summer/hotel.txt", hotel);
	expect_file("trip", NO_WRITE);
}

static void changes_move_onto_the_present_version_after_a_crash_in_a_flush(void)
{
	struct cid root;

	share_with_a_laptop();
	save(bob, "trip/hotel.txt");
	wait_for_pin(alice, MINUTE);
	remove_file(bob, "trip/hotel.txt");
	sync_files(bob);
	bob->syncs_until_freeze = 1;
	wait_for(STORE_TIME);
	kill_pinfs(bob);
	root = block_of(alice, "trip");
	save(alice, "trip/map.txt");
	wait_for(STORE_TIME);
	destroy_block(&root);
	notice_damage();
	wait_for(5 * MINUTE);
	settle();
	expect_file("trip/hotel.txt", NO_WRITE);
	expect_conflicts(0);
}

static void changes_of_a_folder_that_has_ended_move_onto_an_empty_folder(void)
{
	int hotel;

	share_with_a_laptop();
	hotel = save(bob, "trip/hotel.txt");
	let_the_base_expire();
	remove_folder(alice, "trip");
	wait_for(STORE_TIME);
	let_a_week_pass();
	settle();
	expect_file("trip/hotel.txt", hotel);
}

static void a_laptop_that_is_only_offline_keeps_its_changes_on_their_base(void)
{
	share_with_a_laptop();
	remove_file(bob, "trip/old/ticket.txt");
	save(bob, "trip/plan.txt");
	kill_pinfs(bob);
	unplug(bob);
	collect_garbage(bob);
	start(bob);
	sleep_for(40 * DAY);
	settle();
	expect_file("trip/old/ticket.txt", NO_WRITE);
	expect_conflicts(0);
}

/* This is the procedure of the manual of 0.2.0. */
static void changes_that_wait_for_their_base_can_be_copied_and_discarded(void)
{
	int hotel;

	share_with_a_laptop();
	hotel = save(bob, "trip/hotel.txt");
	let_the_base_expire();
	plug_in(bob);
	block_kubo(bob);
	start(bob);
	wait_for(5 * MINUTE);
	expect_within(0, bob, "trip/hotel.txt", hotel);
	move_file(bob, "trip/hotel.txt", "hotel.txt");
	discard_folder(bob, "trip");
	settle();
	expect_file("hotel.txt", hotel);
}

static void a_holder_can_rename_a_folder_that_expires_before_it_is_fetched(void)
{
	int photo;

	share_a_folder(2);
	block_kubo(bob);
	save(alice, "photos/1.jpg");
	wait_for(STORE_TIME);
	unplug(bob);
	rename_folder(bob, "photos", "pictures");
	stop(bob);
	photo = save(alice, "photos/1.jpg");
	wait_for(STORE_TIME);
	sleep_for(40 * DAY);
	collect_garbage(alice);
	settle();
	expect_file("pictures/1.jpg", photo);
	expect_file("photos", NO_WRITE);
}

static void changes_in_a_subfolder_whose_block_is_lost_are_stored_beside_it(void)
{
	struct cid folder;
	int hotel;

	share_with_a_laptop();
	folder = block_of(alice, "trip/old");
	hotel = save(alice, "trip/old/hotel.txt");
	kill_pinfs(alice);
	destroy_block(&folder);
	start(alice);
	notice_damage();
	settle();
	expect_readable(hotel);
	expect_hole("trip/old");
}

static void a_removed_file_stays_removed_if_its_author_loses_an_uncopied_version(void)
{
	share_with_a_laptop();
	add_member(carol, ON_DEMAND);
	settle();
	exchange_blocks(alice, bob);
	exchange_blocks(alice, carol);
	block_kubo(alice);
	expect_within(MINUTE, carol, "trip/hotel.txt", save(bob, "trip/hotel.txt"));
	remove_file(carol, "trip/hotel.txt");
	wait_for(STORE_TIME);
	block_kubo(bob);
	save(bob, "trip/notes.txt");
	wait_for(MINUTE);
	save(bob, "trip/plan.txt");
	kill_pinfs(bob);
	lose_pins(bob, true);
	collect_garbage(bob);
	settle();
	expect_file("trip/hotel.txt", NO_WRITE);
	expect_conflicts(0);
}

static void changes_in_a_restored_log_keep_their_time_and_later_ones_get_their_own(void)
{
	int thesis, plan;

	share_a_folder(2);
	save(bob, "trip/thesis.txt");
	back_up(bob);
	wait_for(MINUTE);
	thesis = save(bob, "trip/thesis.txt");
	save(alice, "trip/plan.txt");
	settle();
	restore(bob);
	unplug(bob);
	start(bob);
	plan = save(bob, "trip/plan.txt");
	wait_for(MINUTE);
	settle();
	expect_file("trip/thesis.txt", thesis);
	expect_file("trip/plan.txt", plan);
}

static void lose_the_root(void)
{
	const struct cid root = block_of(alice, "trip");

	kill_pinfs(alice);
	destroy_block(&root);
	start(alice);
	notice_damage();
}

/* On a machine that is alone, the pin has no stamps, and keeps its CID. */
static void rename_a_lost_root(unsigned n_machines)
{
	share_a_folder(n_machines);
	lose_the_root();
	wait_for(5 * MINUTE);
	rename_folder(alice, "trip", "summer");
	wait_for(5 * MINUTE);
	if (!sync_folder(alice, "summer", MINUTE))
		wrong("the rename is not stored");
}

static void a_pin_whose_root_is_lost_can_be_renamed(void)
{
	rename_a_lost_root(1);
}

static void a_shared_folder_whose_root_is_lost_can_be_renamed(void)
{
	rename_a_lost_root(2);
}

static void expect_earlier_state_after_a_rename(const char *name, int write)
{
	const struct cid root = block_of(alice, name);

	destroy_block(&root);
	scrub(alice);
	scrub(bob);
	wait_for(5 * MINUTE);
	rename_folder(alice, name, "autumn");
	wait_for(10 * MINUTE);
	let_a_week_pass();
	if (!earlier_is_reported(write))
		wrong("no report names a version with the plan");
}

static void the_state_before_a_lost_root_outlives_a_rename(void)
{
	const int plan = share_a_folder(2);

	save(alice, "trip/hotel.txt");
	settle();
	expect_earlier_state_after_a_rename("trip", plan);
}

static void it_also_does_if_a_rename_has_made_that_root(void)
{
	const int plan = share_a_folder(2);

	rename_folder(alice, "trip", "summer");
	settle();
	expect_earlier_state_after_a_rename("summer", plan);
}

/* Returns the write that only the dead bob has. */
static int rename_an_awaited_root(void)
{
	int hotel;

	add_member(carol, ON_DEMAND);
	settle();
	block_kubo(bob);
	hotel = save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	destroy_machine(bob);
	rename_folder(carol, "trip", "summer");
	wait_for(5 * MINUTE);
	return hotel;
}

static void a_renamed_folder_gets_the_files_of_a_lost_root_that_returns(void)
{
	const int plan = share_a_folder(2);
	const int hotel = rename_an_awaited_root();

	settle();
	expect_file("summer/plan.txt", plan);
	revive_machine(bob);
	settle();
	expect_readable(hotel);
}

/* The full disk delays the salvage. */
static void the_rename_of_a_lost_root_waits_for_its_salvage(void)
{
	const int plan = share_a_folder(2);

	rename_an_awaited_root();
	remove_peer(carol, bob);
	set_disk_full(alice, true);
	wait_for(MINUTE);
	settle();
	expect_file("summer/plan.txt", plan);
}

static void a_holder_that_is_too_late_for_that_salvage_reports_its_version(void)
{
	const int plan = share_a_folder(2);

	rename_an_awaited_root();
	remove_peer(carol, bob);
	set_disk_full(alice, true);
	wait_for(10 * MINUTE);
	set_disk_full(alice, false);
	wait_for(10 * MINUTE);
	let_a_week_pass();
	if (!earlier_is_reported(plan))
		wrong("no report names a version with the plan");
}

static void the_only_survivor_stores_its_changes_of_a_lost_root(void)
{
	int hotel;

	share_a_folder(2);
	destroy_machine(bob);
	hotel = save(alice, "trip/hotel.txt");
	lose_the_root();
	settle();
	expect_readable(hotel);
}

static void a_reset_keeps_the_changes_that_no_holder_has_copied(void)
{
	int hotel;

	share_with_a_laptop();
	hotel = save(bob, "trip/hotel.txt");
	block_kubo(bob);
	wait_for(STORE_TIME);
	unplug(bob);
	reset_state(bob);
	wait_for(MINUTE);
	collect_garbage(bob);
	settle();
	expect_file("trip/hotel.txt", hotel);
}

static void a_reset_keeps_the_change_of_a_laptop_that_has_been_offline_for_months(void)
{
	share_a_folder(1);
	add_member(bob, ON_DEMAND);
	settle();
	look(bob, "trip/plan.txt");
	unplug(bob);
	sleep_for(60 * DAY);
	save(bob, "trip/hotel.txt");
	wait_for(MINUTE);
	reset_state(bob);
	wait_for(MINUTE);
	settle();
}

const struct scenario lost_base_scenarios[] = {
	SCENARIO(changes_whose_base_has_expired_move_onto_the_present_version),
	SCENARIO(changes_whose_base_has_expired_follow_a_rename_of_their_folder),
	SCENARIO(changes_move_onto_the_present_version_after_a_crash_in_a_flush),
	SCENARIO(changes_of_a_folder_that_has_ended_move_onto_an_empty_folder),
	SCENARIO(a_laptop_that_is_only_offline_keeps_its_changes_on_their_base),
	SCENARIO(changes_that_wait_for_their_base_can_be_copied_and_discarded),
	SCENARIO(a_holder_can_rename_a_folder_that_expires_before_it_is_fetched),
	SCENARIO(changes_in_a_subfolder_whose_block_is_lost_are_stored_beside_it),
	SCENARIO(a_removed_file_stays_removed_if_its_author_loses_an_uncopied_version),
	SCENARIO(changes_in_a_restored_log_keep_their_time_and_later_ones_get_their_own),
	SCENARIO(a_reset_keeps_the_changes_that_no_holder_has_copied),
	SCENARIO(a_pin_whose_root_is_lost_can_be_renamed),
	SCENARIO(a_shared_folder_whose_root_is_lost_can_be_renamed),
	SCENARIO(the_state_before_a_lost_root_outlives_a_rename),
	SCENARIO(it_also_does_if_a_rename_has_made_that_root),
	SCENARIO(a_renamed_folder_gets_the_files_of_a_lost_root_that_returns),
	SCENARIO(the_rename_of_a_lost_root_waits_for_its_salvage),
	SCENARIO(a_holder_that_is_too_late_for_that_salvage_reports_its_version),
	SCENARIO(the_only_survivor_stores_its_changes_of_a_lost_root),
	SCENARIO(a_reset_keeps_the_change_of_a_laptop_that_has_been_offline_for_months),
	{ NULL },
};
