/* Scenarios in which the choices of status/keep meet numbers of copies, and renames. */
#include <stdio.h>

#include "tests/sim/world/choice_steps.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/keeping.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/raft_run.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "types/versions/time_name.h"

#define MOVE_TIME MINUTE /* This is less than the interval of the periodic passes. */

/* Expects that @machine has copies of exactly @n versions of @name after MOVE_TIME. */
static void expect_held(struct machine *machine, const char *name, unsigned n)
{
	struct buf versions = BUF_INIT(0);
	unsigned held = 0;

	wait_for(MOVE_TIME);
	files_list_versions(machine, &versions);
	each_item (const struct pinned_version, version, &versions)
		held += strcmp(version->name, name) == 0 && version->counts;
	if (held != n)
		wrong("%s holds %u versions of %s, not %u", machine->name, held, name, n);
	buf_deinit(&versions);
}

static void expect_too_few(struct machine *machine, bool is_expected)
{
	if (files_has_problem(machine, PROBLEM_TOO_FEW_COPIES) != is_expected)
		wrong("%s should report %s copies", machine->name,
		      is_expected ? "too few" : "enough");
}

static void store(struct machine *machine, const char *name)
{
	char path[NAME_BYTES];

	snprintf(path, sizeof(path), "%s/%s.txt", name, machine->name);
	save(machine, path);
	if (!sync_folder(machine, name, MINUTE))
		wrong("%s cannot store %s", machine->name, name);
	wait_for(STORE_TIME);
}

/* ---- numbers ---- */

/* Alice and bob hold two versions of "trip", each with the number 2. */
static void share_two_versions(void)
{
	share_a_folder(2);
	need(set_copies(alice, "trip", "2"));
	store(alice, "trip");
}

static void another_machine_takes_all_versions_also_after_an_import(void)
{
	share_two_versions();
	add_member(carol, HOLDER);
	settle();
	export_pins(alice);
	say(bob, CHOICE_NO, "trip");
	expect_held(carol, "trip", 2);
	expect_held(bob, "trip", 0);
	import_pins(alice);
	expect_held(bob, "trip", 0);
	expect_too_few(bob, false);
	expect_held(carol, "trip", 2);
	settle();
	expect_choices_met();
	expect_versions_to_end(8 * DAY);
}

static void another_machine_takes_all_versions_in_raft_mode(void)
{
	peers_use_raft();
	another_machine_takes_all_versions_also_after_an_import();
}

static void a_present_version_waits_for_a_taker_and_stays_writable(void)
{
	share_two_versions();
	say(bob, CHOICE_NO, "trip");
	expect_held(bob, "trip", 1);
	expect_too_few(bob, true);
	store(alice, "trip");
	store(bob, "trip");
	wait_for(MOVE_TIME);
	expect_too_few(bob, true);
	add_member(carol, HOLDER);
	expect_held(carol, "trip", 1);
	expect_held(bob, "trip", 0);
	expect_too_few(bob, false);
	settle();
}

static void a_lower_number_ends_the_wait_for_a_taker(void)
{
	share_two_versions();
	say(bob, CHOICE_NO, "trip");
	wait_for(MOVE_TIME);
	need(!set_copies(alice, "trip", "2") && set_copies(alice, "trip", "1"));
	expect_held(bob, "trip", 0);
	expect_too_few(bob, false);
	expect_held(alice, "trip", 2);
}

static void a_lower_number_ends_the_warning_of_a_folder_that_never_had_its_copies(void)
{
	share_a_folder(2);
	need(set_copies(alice, "", "2"));
	say(bob, CHOICE_NO, "work");
	wait_for(MOVE_TIME);
	store(alice, "work");
	store(bob, "work");
	wait_for(AWAKE_TIME);
	expect_too_few(alice, true);
	need(set_copies(alice, "work", "1"));
	expect_held(alice, "work", 2);
	expect_too_few(alice, false);
}

static void a_laptop_with_yes_takes_a_folder_over_and_gives_it_back(void)
{
	share_two_versions();
	add_member(carol, HOLDER);
	add_member(dave, ON_DEMAND);
	settle();
	say(dave, CHOICE_YES, "trip");
	expect_held(dave, "trip", 2);
	say(bob, CHOICE_NO, "trip");
	expect_held(bob, "trip", 0);
	expect_held(carol, "trip", 0);
	say(dave, CHOICE_AUTO, "trip");
	expect_held(carol, "trip", 2);
	expect_held(dave, "trip", 0);
	settle();
}

static void a_new_version_avoids_a_machine_that_is_off_after_its_no(void)
{
	share_two_versions();
	say(bob, CHOICE_NO, "trip");
	wait_for(MOVE_TIME);
	stop(bob);
	add_member(carol, HOLDER);
	wait_for(MOVE_TIME);
	store(alice, "trip");
	expect_held(carol, "trip", 1);
	settle();
}

static void a_folder_stays_writable_while_its_only_taker_is_off(void)
{
	share_a_folder(2);
	add_member(carol, ON_DEMAND);
	say(bob, CHOICE_YES, "trip");
	settle();
	need(set_copies(bob, "trip", "1"));
	expect_held(alice, "trip", 0);
	stop(alice);
	wait_for(3 * MINUTE);
	need(say(bob, CHOICE_NO, "trip"));
	store(bob, "trip");
	need(look(carol, "trip/plan.txt") > 0 && look(carol, "trip/bob.txt") > 0);
	store(carol, "trip");
	start(alice);
	expect_held(alice, "trip", 3);
	settle();
	expect_choices_met();
}

static void a_no_while_offline_brings_no_removed_folder_back(void)
{
	share_two_versions();
	add_member(carol, HOLDER);
	settle();
	unplug(bob);
	/* A move would get a higher priority than the removal, and the others still seem up. */
	save(bob, "notes/a.txt");
	sync_folder(bob, "notes", MINUTE);
	say(bob, CHOICE_NO, "trip");
	remove_folder(alice, "trip");
	wait_for(5 * MINUTE);
	settle();
	expect_file("trip/plan.txt", NO_WRITE);
	expect_held(bob, "trip", 0);
}

static void an_edit_wins_against_a_concurrent_move_of_its_base(void)
{
	int plan;

	share_two_versions();
	add_member(carol, HOLDER);
	settle();
	unplug(alice);
	plan = save(alice, "trip/plan.txt");
	store(bob, "notes"); /* The move gets a higher priority than the edit. */
	say(bob, CHOICE_NO, "trip");
	wait_for(5 * MINUTE);
	expect_held(carol, "trip", 2);
	settle();
	expect_file("trip/plan.txt", plan);
	expect_conflicts(0);
	expect_held(carol, "trip", 3);
	expect_choices_met();
	expect_versions_to_end(8 * DAY);
}

static void a_rewind_to_a_version_with_fewer_copies_keeps_the_number(void)
{
	char before[TIME_NAME_MAX];

	share_two_versions();
	keeping_name_time(alice, before);
	remove_folder(alice, "trip");
	wait_for(STORE_TIME);
	say(bob, CHOICE_NO, "trip");
	expect_held(bob, "trip", 0);
	add_member(carol, HOLDER);
	wait_for(MOVE_TIME);
	rewind_to(alice, before);
	expect_held(carol, "trip", 1);
	expect_held(bob, "trip", 0);
}

static void a_late_edit_of_a_version_with_fewer_copies_leaves_no_warning(void)
{
	peers_use_raft();
	share_two_versions();
	add_member(carol, ON_DEMAND);
	settle();
	need(look(carol, "trip/plan.txt") > 0);
	unplug(carol);
	wait_for(MOVE_TIME);
	save(carol, "trip/plan.txt");
	store(bob, "trip");
	say(bob, CHOICE_NO, "trip");
	wait_for(5 * MINUTE);
	settle();
	need(set_copies(alice, "trip", "all"));
	expect_held(bob, "trip", 0);
	expect_too_few(bob, false);
}

/* ---- renames ---- */

static void rename_and_wait(struct machine *machine, const char *from, const char *to)
{
	rename_folder(machine, from, to);
	wait_for(STORE_TIME);
}

/* Expects that bob has "no" for @name, and has not fetched the file that alice has stored there. */
static void expect_not_fetched(const char *name)
{
	struct buf heads = BUF_INIT(0);

	expect_held(bob, name, 0);
	expect_choice(bob, CHOICE_NO, name);
	files_list_heads(alice, &heads);
	each_item (const struct top, head, &heads) {
		const struct cid file = blocks_find_path(&head->version, "alice.txt");

		if (node_block(node_of(bob), &file))
			wrong("bob has fetched %s", name);
	}
	buf_deinit(&heads);
}

static void decline_a_folder(void)
{
	set_up_cluster(2);
	say(bob, CHOICE_NO, "trip");
	store(alice, "trip");
}

static void a_choice_follows_renames_until_a_user_ends_it(void)
{
	decline_a_folder();
	rename_and_wait(alice, "trip", "tour");
	expect_not_fetched("tour");
	say(bob, CHOICE_AUTO, "trip");
	rename_and_wait(bob, "tour", "trip");
	expect_choice(bob, CHOICE_NO, "trip");
	say(bob, CHOICE_AUTO, "trip");
	cut_power(bob);
	start(bob);
	store(alice, "trip");
	rename_and_wait(alice, "trip", "rome");
	settle();
	expect_choice(bob, CHOICE_AUTO, "trip");
	expect_choice(bob, CHOICE_AUTO, "rome");
}

static void a_choice_follows_a_chain_of_renames_that_the_machine_has_missed(void)
{
	decline_a_folder();
	stop(bob);
	rename_and_wait(alice, "trip", "tour");
	rename_and_wait(alice, "tour", "rome");
	start(bob);
	expect_not_fetched("rome");
	stop(bob);
	rename_and_wait(alice, "rome", "italy");
	sleep_for(40 * DAY);
	start(bob);
	expect_not_fetched("italy");
}

static void a_choice_follows_a_rename_across_a_crash(void)
{
	decline_a_folder();
	rename_folder(alice, "trip", "tour");
	while (!is_listed(bob, "tour"))
		wait_for(SECOND / 50);
	cut_power(bob);
	start(bob);
	expect_not_fetched("tour");
}

static void a_choice_follows_a_folder_that_gets_no_stamps(void)
{
	peers_configure(json_pack("{s{sb}}", "fuse", "merge", false));
	decline_a_folder();
	store(alice, "trip");
	rename_and_wait(alice, "trip", "tour");
	expect_not_fetched("tour");
}

static void a_yes_follows_a_folder_from_before_the_cluster(void)
{
	set_up(alice, HOLDER);
	store(alice, "trip");
	add_member(bob, ON_DEMAND);
	settle();
	say(bob, CHOICE_YES, "trip");
	cut_power(bob);
	rename_and_wait(alice, "trip", "tour");
	start(bob);
	expect_held(bob, "tour", 1);
	expect_choice(bob, CHOICE_YES, "tour");
}

static void names_that_are_swapped_keep_their_own_choices(void)
{
	decline_a_folder();
	say(bob, CHOICE_YES, "work");
	store(alice, "work");
	rename_and_wait(alice, "trip", "aside");
	rename_and_wait(alice, "work", "trip");
	rename_and_wait(alice, "aside", "work");
	expect_choice(bob, CHOICE_NO, "trip");
	expect_choice(bob, CHOICE_YES, "work");
}

static void a_choice_does_not_reach_a_folder_that_had_the_name_before(void)
{
	share_a_folder(2);
	rename_and_wait(alice, "trip", "rome");
	store(alice, "trip");
	say(bob, CHOICE_NO, "trip");
	wait_for(MOVE_TIME);
	store(alice, "rome");
	expect_choice(bob, CHOICE_AUTO, "rome");
}

/* A failed pin starts the pause between two passes that move pins away. */
static void a_removed_raft_member_leaves_as_soon_as_its_copies_have_moved(void)
{
	peers_use_raft();
	share_a_folder(3);
	block_kubo(carol);
	save(alice, "trip/hotel.txt");
	wait_for(4 * MINUTE);
	save(carol, "work/report.txt");
	wait_for(STORE_TIME);
	remove_peer(alice, carol);
	plug_in(carol);
	wait_for(MOVE_TIME);
	if (!raft_has_left(carol))
		wrong("carol should have left the cluster");
}

const struct scenario moving_scenarios[] = {
	SCENARIO(a_removed_raft_member_leaves_as_soon_as_its_copies_have_moved),
	SCENARIO(another_machine_takes_all_versions_also_after_an_import),
	SCENARIO(another_machine_takes_all_versions_in_raft_mode),
	SCENARIO(a_present_version_waits_for_a_taker_and_stays_writable),
	SCENARIO(a_lower_number_ends_the_wait_for_a_taker),
	SCENARIO(a_lower_number_ends_the_warning_of_a_folder_that_never_had_its_copies),
	SCENARIO(a_laptop_with_yes_takes_a_folder_over_and_gives_it_back),
	SCENARIO(a_new_version_avoids_a_machine_that_is_off_after_its_no),
	SCENARIO(a_folder_stays_writable_while_its_only_taker_is_off),
	SCENARIO(a_no_while_offline_brings_no_removed_folder_back),
	SCENARIO(an_edit_wins_against_a_concurrent_move_of_its_base),
	SCENARIO(a_rewind_to_a_version_with_fewer_copies_keeps_the_number),
	SCENARIO(a_late_edit_of_a_version_with_fewer_copies_leaves_no_warning),
	SCENARIO(a_choice_follows_renames_until_a_user_ends_it),
	SCENARIO(a_choice_follows_a_chain_of_renames_that_the_machine_has_missed),
	SCENARIO(a_choice_follows_a_rename_across_a_crash),
	SCENARIO(a_choice_follows_a_folder_that_gets_no_stamps),
	SCENARIO(a_yes_follows_a_folder_from_before_the_cluster),
	SCENARIO(names_that_are_swapped_keep_their_own_choices),
	SCENARIO(a_choice_does_not_reach_a_folder_that_had_the_name_before),
	{ NULL, NULL, NULL },
};
