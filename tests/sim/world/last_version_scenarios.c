/* Scenarios in which a holder has to keep a version, because its successor lacks content. */
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"

static void a_reset_keeps_what_no_other_machine_has_yet(void)
{
	int hotel;

	share_a_folder(2);
	stop(alice);
	hotel = save(bob, "trip/hotel.txt");
	wait_for(MINUTE);
	reset_state(bob);
	start(alice);
	wait_for(2 * MINUTE);
	expect_within(MINUTE, bob, "trip/hotel.txt", hotel);
}

static void an_old_dump_does_not_destroy_a_folder_that_was_renamed_since(void)
{
	const int plan = share_a_folder(2);

	export_pins(alice);
	save(alice, "trip/hotel.txt");
	rename_folder(alice, "trip", "summer");
	settle();
	let_a_week_pass();
	allow_failed_steps();
	import_pins(alice);
	wait_for(MINUTE);
	let_a_week_pass();
	stop(alice);
	start(alice);
	wait_for(MINUTE);
	if (look(alice, "trip/plan.txt") != plan && look(alice, "summer/plan.txt") != plan)
		wrong("plan.txt was in the dump and in the folder, and is now in neither");
}

static void an_old_dump_leaves_the_unchanged_files_readable(void)
{
	const int plan = share_a_folder(2);

	export_pins(alice);
	save(alice, "trip/hotel.txt");
	settle();
	let_a_week_pass();
	allow_failed_steps();
	import_pins(alice);
	wait_for(MINUTE);
	let_a_week_pass();
	stop(alice);
	start(alice);
	wait_for(MINUTE);
	expect_within(2 * MINUTE, alice, "trip/plan.txt", plan);
}

static void a_rename_by_a_machine_that_then_dies_does_not_destroy_the_folder(void)
{
	const int plan = share_a_folder(3);

	block_kubo(bob);
	rename_folder(bob, "trip", "summer");
	wait_for(STORE_TIME);
	destroy_machine(bob);
	allow_failed_steps();
	let_a_week_pass();
	stop(alice);
	start(alice);
	wait_for(MINUTE);
	if (look(alice, "trip/plan.txt") != plan && look(alice, "summer/plan.txt") != plan)
		wrong("two holders have plan.txt, but no folder shows it");
}

const struct scenario last_version_scenarios[] = {
	KNOWN_FAULT(a_reset_keeps_what_no_other_machine_has_yet, "bob does not see write 2"),
	KNOWN_FAULT(an_old_dump_does_not_destroy_a_folder_that_was_renamed_since,
		    "is now in neither"),
	SCENARIO(an_old_dump_leaves_the_unchanged_files_readable),
	KNOWN_FAULT(a_rename_by_a_machine_that_then_dies_does_not_destroy_the_folder,
		    "no folder shows it"),
	{ NULL },
};
