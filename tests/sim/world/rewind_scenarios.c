/* Scenarios in which one machine rewinds, while another one, which has not heard of that, merges.
 */
#include "tests/sim/world/items.h"
#include "tests/sim/world/keeping.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "types/versions/time_name.h"

/* Both users write a file of "trip". In the end, both machines know both versions, but cannot fetch
 * each other's blocks. Returns the write of bob, and a time at which his folder had no other. */
static int split_the_folder(char ret_time[TIME_NAME_MAX])
{
	int hotel;

	unplug(bob);
	hotel = save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	keeping_name_time(bob, ret_time);
	wait_for(STORE_TIME);
	save(alice, "trip/junk.txt");
	wait_for(STORE_TIME);
	block_kubo(alice);
	plug_in(bob);
	wait_for(2 * MINUTE);
	return hotel;
}

/* bob rewinds to @time, and alice merges. Where both write one pin, the value of @winner has the
 * higher priority, because that machine has made more changes before. */
static void cross(const char *time, struct machine *winner)
{
	unplug(bob);
	for (int i = 0; i < 3; i++) {
		save_a_note(winner);
		sync_folder(winner, "work", MINUTE);
	}
	rewind_to(bob, time);
	exchange_blocks(alice, bob);
	wait_for(10 * MINUTE);
	need(look(alice, "trip/hotel.txt") > 0 && look(alice, "trip/junk.txt") > 0);
	need(look(bob, "trip/junk.txt") <= 0);
	settle();
	wait_for(2 * MINUTE);
	settle();
}

static void expect_report(struct machine *machine, bool is_expected)
{
	if (files_has_problem(machine, PROBLEM_IMPORT_UNDONE) != is_expected)
		wrong("%s should %sreport an undone import", machine->name,
		      is_expected ? "" : "not ");
}

static void expect_rewind_to_hold(struct machine *winner)
{
	char time[TIME_NAME_MAX];
	const int hotel = split_the_folder(time);

	cross(time, winner);
	expect_file("trip/hotel.txt", hotel);
	expect_file("trip/junk.txt", NO_WRITE);
	expect_conflicts(0);
	expect_report(alice, false);
	expect_report(bob, false);
}

static void a_rewind_holds_against_an_earlier_merge(void)
{
	share_a_folder(2);
	expect_rewind_to_hold(bob);
}

static void a_rewind_holds_against_a_merge_that_overwrites_its_pin(void)
{
	share_a_folder(2);
	expect_rewind_to_hold(alice);
}

static void a_rewind_holds_against_the_merge_of_two_new_folders(void)
{
	set_up_cluster(2);
	expect_rewind_to_hold(bob);
}

static void a_rewind_holds_against_a_merge_of_new_folders_that_overwrites_its_pin(void)
{
	set_up_cluster(2);
	expect_rewind_to_hold(alice);
}

static void a_rewind_and_a_concurrent_edit_are_merged_without_a_report(void)
{
	char before[TIME_NAME_MAX];
	int hotel;

	share_a_folder(2);
	keeping_name_time(bob, before);
	save(alice, "trip/junk.txt");
	settle();
	unplug(bob);
	rewind_to(bob, before);
	hotel = save(alice, "trip/hotel.txt");
	wait_for(STORE_TIME);
	settle();
	wait_for(2 * MINUTE);
	expect_file("trip/hotel.txt", hotel);
	expect_file("trip/junk.txt", NO_WRITE);
	expect_report(alice, false);
	expect_report(bob, false);
}

/* bob rewinds to a time at which the folder did not exist. */
static void remove_beside_a_merge(struct machine *winner)
{
	char before[TIME_NAME_MAX], time[TIME_NAME_MAX];
	int hotel;

	set_up_cluster(2);
	save(alice, "home/list.txt");
	settle();
	keeping_name_time(bob, before);
	wait_for(MINUTE);
	hotel = split_the_folder(time);
	cross(before, winner);
	expect_file("trip/hotel.txt", hotel);
	expect_report(alice, true);
	expect_report(bob, true);
}

static void a_folder_that_a_merge_keeps_against_a_rewind_is_reported(void)
{
	remove_beside_a_merge(bob);
	need(files_dismiss(bob, "import_undone") == 0);
	stop(alice);
	start(alice);
	wait_for(2 * MINUTE);
	expect_report(bob, false);
	expect_report(alice, true);
}

static void that_report_ends_when_the_folder_is_removed(void)
{
	remove_beside_a_merge(alice);
	remove_folder(bob, "trip");
	settle();
	expect_report(alice, false);
	expect_report(bob, false);
}

/* alice merges while she is offline, and repeats that change until she has a quorum. */
static void in_raft_mode_no_merge_crosses_a_rewind(void)
{
	char before[TIME_NAME_MAX];

	peers_use_raft();
	share_a_folder(3);
	keeping_name_time(bob, before);
	wait_for(MINUTE);
	block_kubo(alice);
	save(alice, "home/junk.txt");
	save(bob, "home/list.txt");
	wait_for(MINUTE);
	unplug(alice);
	wait_for(MINUTE);
	rewind_to(bob, before);
	exchange_blocks(alice, bob);
	wait_for(10 * MINUTE);
	settle();
	expect_file("home", NO_WRITE);
}

const struct scenario rewind_scenarios[] = {
	SCENARIO(a_rewind_holds_against_an_earlier_merge),
	SCENARIO(a_rewind_holds_against_a_merge_that_overwrites_its_pin),
	SCENARIO(a_rewind_holds_against_the_merge_of_two_new_folders),
	SCENARIO(a_rewind_holds_against_a_merge_of_new_folders_that_overwrites_its_pin),
	SCENARIO(a_rewind_and_a_concurrent_edit_are_merged_without_a_report),
	SCENARIO(a_folder_that_a_merge_keeps_against_a_rewind_is_reported),
	SCENARIO(that_report_ends_when_the_folder_is_removed),
	SCENARIO(in_raft_mode_no_merge_crosses_a_rewind),
	{ NULL },
};
