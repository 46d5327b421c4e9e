/* Scenarios in which the members find out that none of them has a block. */
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"

static void files_are_still_copied_after_a_machine_has_died_during_a_transfer(void)
{
	int later;

	share_a_folder(3);
	block_kubo(bob);
	save(bob, "trip/film.mp4");
	wait_for(STORE_TIME);
	spoil(bob, "trip/film.mp4", BLOCK_MISSING);
	exchange_blocks(alice, bob);
	exchange_blocks(carol, bob);
	save(alice, "trip/hotel.txt");
	destroy_machine(bob);
	wait_for(5 * MINUTE);
	later = save(alice, "trip/sub/tickets.txt");
	wait_for(15 * MINUTE);
	cut_power(alice);
	collect_garbage(carol);
	stop(carol);
	start(carol);
	wait_for(MINUTE);
	expect_within(MINUTE, carol, "trip/sub/tickets.txt", later);
}

static void a_lost_block_costs_only_its_file(void)
{
	struct cid leaf;

	share_a_folder(2);
	save_large(alice, "trip/film.mp4");
	patch_file(alice, "trip/film.mp4");
	sync_folder(alice, "trip", MINUTE);
	settle();
	leaf = leaf_of(alice, "trip/film.mp4");
	destroy_block(&leaf);
	notice_damage();
	save(bob, "trip/hotel.txt");
	settle();
	expect_hole("trip/film.mp4");
	expect_own_copy(alice);
}

const struct scenario hole_scenarios[] = {
	KNOWN_FAULT(files_are_still_copied_after_a_machine_has_died_during_a_transfer,
		    "carol does not see write 4"),
	KNOWN_FAULT(a_lost_block_costs_only_its_file, "has no copy of trip"),
	{ NULL },
};
