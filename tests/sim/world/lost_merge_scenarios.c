/* Scenarios in which a merge meets lost content, or brings back what a loss hides. */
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

const struct scenario lost_merge_scenarios[] = {
	SCENARIO(the_successor_of_a_dead_machine_gets_the_last_complete_version),
	{ NULL },
};
