/* Scenarios in which changes outlive the version on which they were made. */
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"

const struct scenario lost_base_scenarios[] = {
	{ NULL },
};
