/* Tells the judge what an import brings back. */
#pragma once

#include "tests/sim/world/files.h"

/* Reports the files in the present versions of @dump, which @machine has imported. Without
 * @is_certain, the import may not have happened. */
void dumps_note_import(const struct machine *machine, const struct buf *dump, bool is_certain);
