/*
 * The judge's model of status/keep: what each user has chosen, and has read in that file. It checks
 * rule 14, and tells the other rules which machine keeps which folder. It never asks a peer whether
 * it is a holder.
 *
 * Until a user makes the first choice, no function calls a peer. Names may have a suffix such as
 * ~abcd1234. Only the director calls the functions that read status/keep.
 */
#pragma once

#include "tests/sim/world/files.h"
#include "types/versions/choice_set.h"

/* The user is about to write @choice for @name, or has done so successfully. */
void chosen_attempt(const struct machine *machine, const char *name, enum choice choice);
void chosen_done(const struct machine *machine, const char *name, enum choice choice);

/* A user renames a folder, so each machine may give the new name its choice for the old one. */
void chosen_note_rename(const char *from, const char *to);

/* Old versions can arrive again, and with them the former names of their folders. */
void chosen_note_old_versions(void);

/* The choices are part of a backup. @machine gets that of @source. */
void chosen_note_backup(const struct machine *machine);
void chosen_note_restore(const struct machine *machine, const struct machine *source);

/* Reads status/keep on each running member, and ends the run if a choice is lost or invented. */
void chosen_check(void);

/* Returns whether any user has tried to make a choice. */
bool chosen_any(void);

/* Returns the choice that the user of @machine has last written or read for @name. */
enum choice chosen_for(const struct machine *machine, const char *name);

/* Returns whether, by that choice, @machine holds the folder @name if it is for all machines. */
bool chosen_keeps(const struct machine *machine, const char *name);

/* Returns whether that can have been true at any time, under any name of the folder. */
bool chosen_may_have_kept(const struct machine *machine, const char *name);

/* Returns whether the user of @machine has ever said `no` to the folder, under any name. */
bool chosen_has_declined(const struct machine *machine, const char *name);

/* Returns the number of members for which chosen_keeps is true. */
unsigned chosen_count_keepers(const char *name);

/* Works like chosen_for, with the name that the present @version has on the running @machine. */
enum choice chosen_for_version(struct machine *machine, const struct cid *version);
