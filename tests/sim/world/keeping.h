/*
 * Rule 7 of the judge: if a state of a folder was complete on a holder at a full hour, or was its
 * last one, no other machine can remove it from there for a week. On a full disk, the first state
 * of each day and the last state stay.
 *
 * The judge learns of a state when its pin becomes `pinned`, and reads no records. It looks for the
 * state in files/~versions of the holder, and in the holder's Kubo.
 */
#pragma once

#include "tests/sim/world/files.h"
#include "types/pin.h"
#include "types/versions/time_name.h"

/* Applies the rule to @holder from now on. Its clock must stay right, and its power on. */
void keeping_watch(const struct machine *holder);

/* The user of @holder has given up its history. The rule applies to later states. */
void keeping_forget(const struct machine *holder);

/* Ends the rule on all holders. After the next keeping_watch, it applies to later states. */
void keeping_end(void);

/* The running peer has completed @pin at the Unix time @time_ns. */
void keeping_note_complete(const struct pin *pin, int64_t time_ns);

/* From now on, only the promise for a full disk holds on @holder. */
void keeping_note_full_disk(const struct machine *holder);

/* Checks the rule on all watched holders whose peers run. Returns the number of promised states
 * that are not the present ones. */
unsigned keeping_check(void);

/* Checks that files/~versions lists a time for each promised state. */
void keeping_check_listed(void);

/* Writes the present time of the running peer of @machine, as a name in files/~versions. */
void keeping_name_time(struct machine *machine, char ret[TIME_NAME_MAX]);
