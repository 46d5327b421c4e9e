/* Scenarios in which a holder has to keep a version, because its successor lacks content. */
#include <string.h>

#include "tests/sim/world/items.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"

/* Expects that health/problems has @words, or that it lacks them. */
static void expect_report(struct machine *machine, const char *words, bool is_expected)
{
	struct buf problems = BUF_INIT(0);

	need(files_check_health(machine, &problems) >= 0);
	if ((strstr((char *)problems.data, words) != NULL) != is_expected)
		wrong("%s should %s \"%s\", but reports: %s", machine->name,
		      is_expected ? "report" : "not report", words, (char *)problems.data);
	buf_deinit(&problems);
}

static void a_reset_names_what_no_other_machine_has_yet(void)
{
	share_a_folder(2);
	save(bob, "work/report.txt");
	settle();
	stop(alice);
	save(bob, "trip/hotel.txt");
	save(bob, "new/idea.txt");
	wait_for(MINUTE);
	reset_state(bob);
	start(alice);
	wait_for(2 * MINUTE);
	expect_report(bob, "files/trip had a version", true);
	expect_report(bob, "files/new had a version", true);
	expect_report(bob, "files/work", false);
	need(files_dismiss(bob, "version_not_returned") == 0);
	wait_for(2 * MINUTE);
	expect_report(bob, "had a version", false);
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
	SCENARIO(a_reset_names_what_no_other_machine_has_yet),
	SCENARIO(an_old_dump_does_not_destroy_a_folder_that_was_renamed_since),
	SCENARIO(an_old_dump_leaves_the_unchanged_files_readable),
	SCENARIO(a_rename_by_a_machine_that_then_dies_does_not_destroy_the_folder),
	{ NULL },
};
