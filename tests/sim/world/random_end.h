/* The end of a random run, which checks what takes days. */
#pragma once

#include "tests/sim/world/system/machine.h"

/* What has happened in the run, as far as its end depends on it. */
struct run_events {
	bool had_damage, had_lost_pins, had_import, has_clone;
	int64_t clock_error_max;
	struct machine *dead; /* the machine that was destroyed, or NULL */
	bool dead_returns;
};

/* Ends all faults, lets a week pass in some runs, and checks the result. */
void random_end(const struct run_events *events);
