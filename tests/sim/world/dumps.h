/* Reads dumps for the judge. */
#pragma once

#include "tests/sim/world/files.h"

/* Reports the files in the present versions of @dump, which @machine has imported. Without
 * @is_certain, the import may not have happened. */
void dumps_note_import(const struct machine *machine, const struct buf *dump, bool is_certain);

/* Returns whether @dump has two present versions of one folder whose roots are not gone. They can
 * have different names, so that files/ does not show that they have yet to be merged. */
bool dumps_has_split(const struct buf *dump);
