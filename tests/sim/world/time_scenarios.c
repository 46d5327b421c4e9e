/* Scenarios with wrong dates, and with machines that are switched off. */
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"

const struct scenario time_scenarios[] = {
	{ NULL },
};
