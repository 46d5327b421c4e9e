/* Searches the earlier versions for writes, as a user would. Only the director calls it. */
#pragma once

#include "tests/sim/world/files.h"

/* Each machine reads its versions only once between two calls of this function. */
void earlier_forget(void);

/* Returns whether the running @reader finds @write in any folder NAME~versions. */
bool earlier_is_in_versions(struct machine *reader, int write);

/* Does the same, and also looks into files/~versions, which has the records of @reader. */
bool earlier_is_in_history(struct machine *reader, int write);

/* Returns whether any member finds @write in that way. */
bool earlier_is_anywhere(int write);

/* Returns whether @reader finds @write in that way, and reports within 5 minutes that a version has
 * not returned after a reset. */
bool earlier_is_unreturned(struct machine *reader, int write);

/* Returns whether health/problems of any member names a kept version in which @write is readable.
 */
bool earlier_is_reported(int write);

/* Does the same by reading: a user shows such a version with the command of its report, reads
 * @write there, and removes that pin again. */
bool earlier_read_reported(int write);
