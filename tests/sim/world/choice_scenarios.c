/* Scenarios in which machines choose their folders in status/keep. */
#include "tests/sim/world/copies.h"
#include "tests/sim/world/keeping.h"
#include "tests/sim/world/kubo/commands.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/replace.h"

static void expect_accepted(struct machine *machine, enum choice choice)
{
	if (!say(machine, choice, "trip"))
		wrong("the choice should have been accepted");
}

/* Gives each running member the time to release its copies, and then collects all that it can. */
static void free_all_space(void)
{
	wait_for(MINUTE);
	each_machine (machine)
		if (is_member(machine) && machine->is_on)
			free_space(machine);
	wait_for(STORE_TIME);
}

static void settle_choices(void)
{
	settle();
	expect_choices_met();
}

static void no_frees_all_versions_here_and_leaves_the_history_of_the_others(void)
{
	int plan;

	keeping_watch(alice);
	plan = share_a_folder(2);
	save(bob, "trip/plan.txt");
	settle();
	expect_accepted(bob, CHOICE_NO);
	save(bob, "trip/hotel.txt");
	sync_folder(bob, "trip", MINUTE);
	settle_choices();
	need(keeping_check() > 0);
	expect_earlier_version("trip", plan);
	need(expect_no_problem_if_whole());
	expect_accepted(bob, CHOICE_AUTO);
	settle_choices();
	expect_own_copy(bob);
}

static void the_last_copy_stays_if_both_holders_say_no_while_they_are_apart(void)
{
	const int plan = share_a_folder(2);

	save(alice, "trip/plan.txt");
	settle();
	unplug(bob);
	expect_accepted(alice, CHOICE_NO);
	expect_accepted(bob, CHOICE_NO);
	save(bob, "trip/hotel.txt");
	free_all_space();
	plug_in(bob);
	free_all_space();
	settle_choices();
	expect_earlier_version("trip", plan);
}

static void an_on_demand_machine_works_offline_on_a_folder_that_it_keeps(void)
{
	const int plan = share_a_folder(1);

	save(alice, "photos/a.txt");
	add_member(bob, ON_DEMAND);
	expect_accepted(bob, CHOICE_YES);
	settle_choices();
	expect_own_copy(bob);
	unplug(bob);
	save(bob, "trip/hotel.txt");
	sync_folder(bob, "trip", MINUTE);
	save(alice, "trip/train.txt");
	free_all_space();
	settle_choices();
	expect_file("trip/plan.txt", plan);
	expect_conflicts(0);
	expect_own_copy(bob);
}

static void a_choice_survives_a_power_failure_a_rewind_an_import_and_a_reset(void)
{
	char time[TIME_NAME_MAX];

	share_a_folder(2);
	add_member(carol, ON_DEMAND);
	settle();
	keeping_name_time(bob, time);
	export_pins(alice);
	expect_accepted(bob, CHOICE_NO);
	cut_power(bob);
	expect_accepted(carol, CHOICE_YES);
	cut_power(carol);
	save(alice, "trip/hotel.txt");
	settle_choices();
	import_pins(carol);
	settle_choices();
	save(alice, "trip/train.txt");
	settle();
	rewind_to(bob, time);
	settle_choices();
	reset_state(bob);
	reset_state(carol);
	settle_choices();
	expect_own_copy(carol);
}

/* alice has last heard that bob keeps the folder. */
static void the_outdated_choice_of_an_absent_member_releases_no_copy(void)
{
	share_a_folder(1);
	add_member(bob, ON_DEMAND);
	expect_accepted(bob, CHOICE_YES);
	settle_choices();
	unplug(bob);
	expect_accepted(bob, CHOICE_NO);
	cut_power(bob);
	save(alice, "trip/hotel.txt");
	wait_for(STORE_TIME);
	stop(alice);
	start(alice);
	expect_accepted(alice, CHOICE_NO);
	let_a_week_pass();
	free_all_space();
	settle_choices();
}

static void a_reset_does_not_free_the_last_copy_of_a_folder_that_is_given_up(void)
{
	const int plan = share_a_folder(2);

	expect_accepted(bob, CHOICE_NO);
	settle_choices();
	block_kubo(bob);
	collect_garbage(bob);
	expect_accepted(bob, CHOICE_YES);
	wait_for(MINUTE);
	expect_accepted(alice, CHOICE_NO);
	wait_for(STORE_TIME);
	reset_state(alice);
	free_all_space();
	let_a_week_pass();
	settle_choices();
	expect_file("trip/plan.txt", plan);
}

static void one_collection_frees_a_version_that_was_replaced_after_its_handover(void)
{
	share_a_folder(2);
	expect_accepted(bob, CHOICE_NO);
	wait_for(MINUTE);
	save(alice, "trip/hotel.txt");
	settle_choices();
}

static void no_also_frees_a_version_that_a_lower_number_has_moved_away_before(void)
{
	share_a_folder(2);
	expect_accepted(alice, CHOICE_YES);
	wait_for(MINUTE);
	set_copies(alice, "trip", "1");
	wait_for(MINUTE);
	save(alice, "trip/hotel.txt");
	settle();
	expect_accepted(bob, CHOICE_NO);
	settle_choices();
}

/* While the pinset is gone, the scrub finds the copy neither by a status nor by a record. */
static void a_copy_that_has_missed_a_scrub_is_checked_before_it_is_handed_over(void)
{
	share_a_folder(2);
	stop_kubo(alice);
	expect_accepted(bob, CHOICE_NO);
	wait_for(STORE_TIME);
	spoil(bob, "trip/plan.txt", BLOCK_WRONG);
	unplug(bob);
	reset_state(bob);
	free_space(bob);
	wait_for(STORE_TIME);
	scrub(bob);
	wait_for(MINUTE);
	plug_in(bob);
	wait_for(2 * MINUTE);
	copies_check();
	settle_choices();
}

static void a_new_member_can_say_no_as_soon_as_it_shows_the_folder(void)
{
	share_a_folder(1);
	add_member(bob, HOLDER);
	while (!is_listed(bob, "trip"))
		wait_for(SECOND / 100);
	expect_accepted(bob, CHOICE_NO);
	settle_choices();
}

static void await_heads(struct machine *machine, size_t n)
{
	struct buf heads = BUF_INIT(0);

	for (unsigned i = 0; heads.len != n * sizeof(struct top); i++) {
		need(i < 10000);
		wait_for(SECOND / 50);
		buf_reset(&heads);
		files_list_heads(machine, &heads);
	}
	buf_deinit(&heads);
}

/* The result of bob's merge waits for its check while he still fetches alice's version. */
static void no_frees_a_version_that_was_merged_here_and_not_checked_yet(void)
{
	share_a_folder(2);
	commands_set_transfer_time(3 * SECOND);
	save_large(alice, "trip/sub/film.mp4");
	save(bob, "trip/train.txt");
	await_heads(bob, 2);
	stop(alice);
	await_heads(bob, 1);
	expect_accepted(bob, CHOICE_NO);
	wait_for(STORE_TIME);
	settle_choices();
}

const struct scenario choice_scenarios[] = {
	SCENARIO(a_new_member_can_say_no_as_soon_as_it_shows_the_folder),
	SCENARIO(no_frees_all_versions_here_and_leaves_the_history_of_the_others),
	SCENARIO(the_last_copy_stays_if_both_holders_say_no_while_they_are_apart),
	SCENARIO(an_on_demand_machine_works_offline_on_a_folder_that_it_keeps),
	SCENARIO(a_choice_survives_a_power_failure_a_rewind_an_import_and_a_reset),
	SCENARIO(the_outdated_choice_of_an_absent_member_releases_no_copy),
	SCENARIO(a_reset_does_not_free_the_last_copy_of_a_folder_that_is_given_up),
	SCENARIO(one_collection_frees_a_version_that_was_replaced_after_its_handover),
	SCENARIO(a_copy_that_has_missed_a_scrub_is_checked_before_it_is_handed_over),
	SCENARIO(no_also_frees_a_version_that_a_lower_number_has_moved_away_before),
	SCENARIO(no_frees_a_version_that_was_merged_here_and_not_checked_yet),
	{ NULL, NULL, NULL },
};
