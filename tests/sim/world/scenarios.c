#include "tests/sim/world/scenarios.h"

#include "tests/sim/world/settle.h"

static void changes_of_different_files_are_merged(void)
{
	int ours, theirs;

	set_up_cluster(2);
	save(alice, "trip/plan.txt");
	settle();
	unplug(bob);
	ours = save(alice, "trip/plan.txt");
	theirs = save(bob, "trip/hotel.txt");
	wait_for(30 * SECOND);
	settle();
	expect_file("trip/plan.txt", ours);
	expect_file("trip/hotel.txt", theirs);
	expect_conflicts(0);
}

#define SCENARIO(function)                                                                         \
	{                                                                                          \
#function, function, NULL                                                          \
	}
#define KNOWN_FAULT(function, verdict)                                                             \
	{                                                                                          \
#function, function, verdict                                                       \
	}

const struct scenario scenarios[] = {
	SCENARIO(changes_of_different_files_are_merged),
	{ NULL },
};
