/* Scenarios in which something goes wrong on a machine that has said `no` to a folder. */
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"

#define FILM "trip/film.mp4"

static void choose(struct machine *machine, enum choice choice)
{
	if (!say(machine, choice, "trip"))
		wrong("the choice should have been accepted");
	wait_for(MINUTE);
}

static void expect_absent(struct machine *machine, const struct cid *block)
{
	if (node_block(node_of(machine), block))
		wrong("the machine has a block of a folder that it has given up");
}

static void expect_freed(struct machine *machine, const struct cid *block)
{
	wait_for(5 * MINUTE);
	free_space(machine);
	wait_for(STORE_TIME);
	expect_absent(machine, block);
}

/* Returns a leaf of the film. */
static struct cid share_a_film(unsigned n_machines)
{
	share_a_folder(n_machines);
	save_large(alice, FILM);
	settle();
	return leaf_of(alice, FILM);
}

/* bob cannot hand over its copies, because alice is the only other holder and declines them too. */
static void let_nobody_want_it(void)
{
	unplug(bob);
	choose(alice, CHOICE_NO);
	choose(bob, CHOICE_NO);
	plug_in(bob);
	wait_for(MINUTE);
}

static void a_full_machine_ends_no_version_of_a_folder_that_it_has_given_up(void)
{
	int versions;

	share_a_film(2);
	for (int i = 0; i < 3; i++) {
		save_large(alice, FILM);
		settle();
	}
	versions = files_read_versions(alice, "trip", NULL);
	stop_kubo(alice);
	choose(bob, CHOICE_NO);
	set_kubo_limit(bob, node_size(node_of(bob)));
	wait_for(20 * MINUTE);
	set_kubo_limit(bob, 100 * node_size(node_of(alice)));
	settle();
	if (files_read_versions(alice, "trip", NULL) != versions)
		wrong("alice has lost earlier versions");
}

static void give_up_half_a_folder(unsigned n_machines, enum choice of_alice)
{
	struct cid leaf, plan;

	share_a_folder(n_machines);
	plan = block_of(alice, "trip/plan.txt");
	upload_half(alice, FILM);
	leaf = leaf_of(alice, FILM);
	unplug(alice);
	wait_for(3 * MINUTE);
	sleep_for(8 * DAY);
	choose(bob, CHOICE_NO);
	choose(alice, of_alice);
	plug_in(alice);
	wait_for(5 * MINUTE);
	scrub(bob);
	wait_for(MINUTE);
	expect_absent(bob, &leaf);
	choose(alice, CHOICE_AUTO);
	wait_for(5 * MINUTE);
	if (files_has_problem(bob, PROBLEM_EARLIER_FILES_MISSING) ||
	    files_has_problem(bob, PROBLEM_FILES_MISSING))
		wrong("bob misses files of a folder that it has given up");
	expect_freed(bob, &plan);
	settle();
}

static void a_half_fetched_folder_is_not_completed_after_no(void)
{
	give_up_half_a_folder(3, CHOICE_AUTO);
}

static void a_half_fetched_folder_is_not_completed_for_its_handover(void)
{
	give_up_half_a_folder(2, CHOICE_NO);
}

static void a_scrub_does_not_refill_an_emptied_kubo_with_a_folder_that_is_given_up(void)
{
	const struct cid leaf = share_a_film(2);

	choose(bob, CHOICE_NO);
	destroy_cache(bob);
	wait_for(MINUTE);
	scrub(bob);
	wait_for(5 * MINUTE);
	expect_absent(bob, &leaf);
	settle();
}

static void a_handover_does_not_refill_an_emptied_kubo(void)
{
	const struct cid leaf = share_a_film(2);

	let_nobody_want_it();
	destroy_cache(bob);
	wait_for(MINUTE);
	scrub(bob);
	wait_for(5 * MINUTE);
	expect_absent(bob, &leaf);
	choose(alice, CHOICE_AUTO);
	settle();
}

/* The handover finds no copy to unpin. The record then heals, which pins the version again. */
static void a_version_that_heals_after_its_handover_is_freed_too(void)
{
	struct cid root;

	share_a_folder(2);
	root = block_of(bob, "trip");
	save(alice, "trip/plan.txt");
	settle();
	unplug(bob);
	spoil_block(bob, &root, "the former root", BLOCK_MISSING);
	scrub(bob);
	wait_for(MINUTE);
	choose(bob, CHOICE_NO);
	lose_pins(bob, true);
	collect_through_peer(bob);
	wait_for(3 * MINUTE);
	spoil(bob, "trip/plan.txt", BLOCK_MISSING); /* That puts all versions in doubt. */
	scrub(bob);
	wait_for(MINUTE);
	plug_in(bob);
	expect_healed(5 * MINUTE, bob, &root);
	expect_freed(bob, &root);
	settle();
}

static void a_handover_continues_after_a_reset(void)
{
	const struct cid leaf = share_a_film(2);

	let_nobody_want_it();
	reset_state(bob);
	wait_for(MINUTE);
	choose(alice, CHOICE_AUTO);
	expect_freed(bob, &leaf);
	settle();
}

static void no_frees_no_block_that_the_remaining_holder_has_lost(void)
{
	const struct cid leaf = share_a_film(2);

	block_kubo(bob);
	spoil_block(alice, &leaf, "a leaf", BLOCK_MISSING);
	choose(bob, CHOICE_NO);
	sleep_for(8 * DAY);
	free_space(bob);
	plug_in(bob);
	expect_healed(15 * MINUTE, alice, &leaf);
	expect_freed(bob, &leaf);
	settle();
}

/* Only alice has the folder, and only bob has the change, until somebody wants them. */
static void a_change_of_a_folder_that_nobody_wants_outlives_its_base(void)
{
	const struct cid leaf = share_a_film(2);
	int hotel;

	choose(bob, CHOICE_NO);
	expect_freed(bob, &leaf);
	stop_kubo(bob);
	choose(bob, CHOICE_AUTO);
	let_nobody_want_it();
	start(bob);
	wait_for(MINUTE);
	hotel = save(bob, "trip/hotel.txt");
	wait_for(MINUTE);
	stop(bob);
	sleep_for(40 * DAY);
	free_space(alice);
	start(bob);
	wait_for(MINUTE);
	free_space(bob);
	choose(alice, CHOICE_AUTO);
	settle();
	expect_file("trip/hotel.txt", hotel);
	expect_healed(MINUTE, alice, &leaf);
}

static void a_machine_that_is_only_offline_takes_no_folder_of_others_for_lost(void)
{
	const struct cid leaf = share_a_film(2);

	choose(bob, CHOICE_NO);
	expect_freed(bob, &leaf);
	remove_file(bob, FILM);
	save(bob, "trip/plan.txt");
	kill_pinfs(bob);
	unplug(bob);
	collect_garbage(bob);
	start(bob);
	wait_for(MINUTE);
	sleep_for(40 * DAY);
	sleep_for(8 * DAY);
	settle();
	expect_file(FILM, NO_WRITE);
	expect_conflicts(0);
}

const struct scenario declined_scenarios[] = {
	SCENARIO(a_full_machine_ends_no_version_of_a_folder_that_it_has_given_up),
	SCENARIO(a_half_fetched_folder_is_not_completed_after_no),
	SCENARIO(a_half_fetched_folder_is_not_completed_for_its_handover),
	SCENARIO(a_scrub_does_not_refill_an_emptied_kubo_with_a_folder_that_is_given_up),
	SCENARIO(a_handover_does_not_refill_an_emptied_kubo),
	SCENARIO(a_version_that_heals_after_its_handover_is_freed_too),
	SCENARIO(a_handover_continues_after_a_reset),
	SCENARIO(no_frees_no_block_that_the_remaining_holder_has_lost),
	SCENARIO(a_change_of_a_folder_that_nobody_wants_outlives_its_base),
	SCENARIO(a_machine_that_is_only_offline_takes_no_folder_of_others_for_lost),
	{ NULL, NULL, NULL },
};
