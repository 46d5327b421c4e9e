/* Runs whose steps are written down. The seed still chooses the schedule and the delays. */
#pragma once

#include "tests/sim/world/system/scheduler.h"

#include <stddef.h>

struct scenario {
	const char *name; /* a sentence of the manual, with underscores */
	void (*run)(void);
	/* If pinfs is known to get this scenario wrong, a part of the judge's verdict. The test
	 * then fails with any other result, so the mark cannot outlive the fault. Otherwise NULL.
	 */
	const char *known_fault;
	bool is_provoked; /* The scenario itself causes that fault, in order to test the judge. */
};

/* The list ends with an entry whose name is NULL. */
extern const struct scenario scenarios[];

/* The scenarios of the other files, in the same form. */
extern const struct scenario copy_scenarios[], keeping_scenarios[], forgetting_scenarios[],
    report_scenarios[], rescue_scenarios[], declined_scenarios[], frame_scenarios[],
    time_scenarios[], hole_scenarios[], last_version_scenarios[], lost_merge_scenarios[],
    lost_base_scenarios[], relay_scenarios[], moving_scenarios[], divided_scenarios[],
    choice_scenarios[], collection_scenarios[], idle_scenarios[], rewind_scenarios[],
    accident_scenarios[];

/* The scenarios of unit_scenarios.c. */
extern const struct scenario unit_scenarios[];

/* ---- for the files with scenarios ---- */

#define SCENARIO(function)                                                                         \
	{                                                                                          \
#function, function, NULL                                                          \
	}
#define KNOWN_FAULT(function, verdict)                                                             \
	{                                                                                          \
#function, function, verdict                                                       \
	}

#define REFUSED(function, verdict)                                                                 \
	{                                                                                          \
#function, function, verdict, true                                                 \
	}

#define STORE_TIME (10 * SECOND) /* A change is stored by then. */

/* Sets up @n machines that share the file trip/plan.txt. Returns its write. */
int share_a_folder(unsigned n);

/* Writes another file of the folder "work" than the last call, so that the budget does not delay
 * the next version of that folder. */
void save_a_note(struct machine *machine);
