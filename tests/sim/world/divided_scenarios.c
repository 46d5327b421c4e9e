/* Scenarios in which the machines keep different folders, and some are offline. */
#include "tests/sim/world/items.h"
#include "tests/sim/world/keeping.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "types/versions/time_name.h"

#define FILM "trip/film.mp4"
#define MOVED_FILM "work/film.mp4"

/* Only alice keeps "trip", and only bob keeps "work". Returns the write of the film. */
static int divide_two_folders(void)
{
	int film;

	set_up_cluster(2);
	need(say(bob, CHOICE_NO, "trip") && say(alice, CHOICE_NO, "work"));
	save(alice, "trip/plan.txt");
	film = save_large(alice, FILM);
	save(bob, "work/note.txt");
	settle();
	free_space(alice);
	free_space(bob);
	return film;
}

/* carol moves the film while bob is off, and is off too when the version with the film expires. */
static void move_while_the_new_holder_is_off(int film)
{
	add_member(carol, ON_DEMAND);
	add_member(dave, ON_DEMAND);
	wait_for(MINUTE);
	need(look(carol, "work/note.txt") > 0);
	stop(bob);
	move_file(carol, FILM, MOVED_FILM);
	wait_for(MINUTE);
	stop(carol);
	sleep_for(40 * DAY);
	stop(alice);
	start(alice);
	wait_for(AWAKE_TIME);
	free_space(alice);
	start(carol);
	free_space(carol);
	settle();
	expect_file(MOVED_FILM, film);
	expect_versions_to_end(8 * DAY);
}

static void a_moved_file_stays_until_its_new_holder_has_it(void)
{
	move_while_the_new_holder_is_off(divide_two_folders());
}

static void a_moved_file_also_stays_if_only_numbers_divide_the_folders(void)
{
	const int film = divide_two_folders();

	need(set_copies(alice, "trip", "1") && set_copies(bob, "work", "1"));
	wait_for(MINUTE);
	need(say(bob, CHOICE_AUTO, "trip") && say(alice, CHOICE_AUTO, "work"));
	move_while_the_new_holder_is_off(film);
}

static void a_follower_awaits_no_move_that_the_holders_refuse_to_confirm(void)
{
	struct cid version;

	peers_configure(json_pack("{s{s{s[]}}}", "consensus", "crdt", "trusted_peers"));
	share_a_folder(1);
	save_large(alice, FILM);
	save(alice, "work/note.txt");
	settle();
	need(set_copies(alice, "work", "1"));
	peers_configure(json_pack("{s{sb}}", "cluster", "follower_mode", true));
	add_member(bob, HOLDER);
	wait_for(5 * MINUTE);
	version = block_of(alice, "trip");
	need(node_find_pin(node_of(bob), &version));
	move_file(alice, FILM, MOVED_FILM);
	wait_for(MINUTE);
	sleep_for(40 * DAY);
	sleep_for(8 * DAY);
	if (node_find_pin(node_of(bob), &version))
		wrong("bob still keeps the version from before the move");
}

static void the_only_keeper_hands_over_after_peers_remove(void)
{
	const int film = divide_two_folders();

	need(set_copies(alice, "trip", "1"));
	remove_peer(bob, alice);
	sleep_for(8 * DAY);
	free_space(alice);
	need(files_has_problem(bob, PROBLEM_FOLDER_UNWANTED));
	say(bob, CHOICE_AUTO, "trip");
	wait_for(5 * MINUTE);
	stop_kubo(alice);
	need(look(bob, FILM) == film);
}

/* ---- a handover beside the change of a machine that is offline ---- */

/* alice and bob hold two versions of "trip". Returns the plan of the first one, and its time. */
static int share_two_plans(enum role of_carol, char ret_time[TIME_NAME_MAX])
{
	const int plan = share_a_folder(2);

	need(set_copies(alice, "trip", "2"));
	add_member(carol, of_carol);
	settle();
	keeping_name_time(alice, ret_time);
	wait_for(MINUTE);
	save(alice, "trip/plan.txt");
	settle();
	return plan;
}

/* The notes give the next change of bob a higher priority than a concurrent one has. */
static void get_ahead_on_bob(void)
{
	for (int i = 0; i < 3; i++) {
		save_a_note(bob);
		sync_folder(bob, "work", MINUTE);
	}
}

static void let_bob_hand_over(void)
{
	get_ahead_on_bob();
	need(say(bob, CHOICE_NO, "trip"));
	wait_for(5 * MINUTE);
	settle();
}

static void rewind_beside_a_handover(enum role of_carol)
{
	char before[TIME_NAME_MAX];
	const int plan = share_two_plans(of_carol, before);

	unplug(alice);
	rewind_to(alice, before);
	let_bob_hand_over();
	expect_file("trip/plan.txt", plan);
	expect_choices_met();
	expect_versions_to_end(8 * DAY);
}

static void a_rewind_wins_against_a_concurrent_handover(void)
{
	rewind_beside_a_handover(HOLDER);
}

static void a_rewind_wins_against_a_handover_of_only_the_earlier_versions(void)
{
	rewind_beside_a_handover(ON_DEMAND);
}

static void a_removal_wins_against_a_concurrent_handover(void)
{
	char before[TIME_NAME_MAX];

	share_two_plans(HOLDER, before);
	unplug(alice);
	remove_folder(alice, "trip");
	let_bob_hand_over();
	expect_file("trip/plan.txt", NO_WRITE);
	expect_choices_met();
	expect_versions_to_end(8 * DAY);
}

static void an_import_brings_back_a_version_that_was_handed_over(void)
{
	char before[TIME_NAME_MAX];
	int plan;

	share_two_plans(HOLDER, before);
	let_bob_hand_over();
	plan = look(alice, "trip/plan.txt");
	export_pins(alice);
	remove_folder(alice, "trip");
	settle();
	import_pins(alice);
	wait_for(2 * MINUTE);
	settle();
	expect_file("trip/plan.txt", plan);
}

static void an_import_stays_if_its_dump_has_a_handover_that_has_not_arrived(void)
{
	char before[TIME_NAME_MAX];

	share_two_plans(HOLDER, before);
	unplug(alice);
	wait_for(5 * MINUTE);
	need(say(bob, CHOICE_NO, "trip"));
	wait_for(5 * MINUTE);
	export_pins(bob);
	remove_folder(alice, "trip");
	wait_for(MINUTE);
	import_pins(alice);
	wait_for(5 * MINUTE);
	if (!is_listed(alice, "trip"))
		wrong("the import of alice is undone");
	settle();
}

static void a_rewind_wins_against_a_concurrent_repin(void)
{
	char before[TIME_NAME_MAX];
	const int plan = share_two_plans(HOLDER, before);

	unplug(alice);
	rewind_to(alice, before);
	get_ahead_on_bob();
	wait_for(10 * MINUTE);
	need(files_request(bob, cluster_request_new(CLUSTER_REPIN)) >= 0);
	wait_for(MINUTE);
	settle();
	expect_file("trip/plan.txt", plan);
	expect_versions_to_end(8 * DAY);
}

const struct scenario divided_scenarios[] = {
	SCENARIO(a_moved_file_stays_until_its_new_holder_has_it),
	SCENARIO(a_moved_file_also_stays_if_only_numbers_divide_the_folders),
	SCENARIO(a_follower_awaits_no_move_that_the_holders_refuse_to_confirm),
	SCENARIO(the_only_keeper_hands_over_after_peers_remove),
	SCENARIO(a_rewind_wins_against_a_concurrent_handover),
	SCENARIO(a_rewind_wins_against_a_handover_of_only_the_earlier_versions),
	SCENARIO(a_removal_wins_against_a_concurrent_handover),
	SCENARIO(an_import_brings_back_a_version_that_was_handed_over),
	SCENARIO(an_import_stays_if_its_dump_has_a_handover_that_has_not_arrived),
	SCENARIO(a_rewind_wins_against_a_concurrent_repin),
	{ NULL },
};
