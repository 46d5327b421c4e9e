/* Rule 13 of the judge: a step of a user fails only with a cause that fits its error. */
#pragma once

#include "tests/sim/world/system/machine.h"

/* Notes whether the cluster has an outage now. Call it before a step that can end one. */
void causes_look(void);

/* Notes a fault that is over at once, or a start. The machines need some time to recover. */
void causes_note_outage(void);

/* Ends the run unless something explains that a step of @machine has failed with @error. */
void causes_check(const struct machine *machine, int error);
