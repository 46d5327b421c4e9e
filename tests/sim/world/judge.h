/*
 * The judge knows what users did and saw, and what is destroyed (losses.h). It reads no stamps.
 * docs/dev/simulation.md states its rules. settle.c checks the rules 3, 9 and 10, which need no
 * history of the writes. copies.c and reports.c check the rules 6 and 8, which look into the peers.
 *
 * A *period* lasts from one agreement of all machines (settle.h) to the next. The exceptions that
 * the manual makes hold until the end of the period in which their cause has occurred.
 *
 * A violation ends the run. An "attempt" is reported before the action, since an action that fails
 * may still take effect, and "done" after its success.
 */
#pragma once

#include "tests/sim/world/files.h"

#define NO_WRITE 0

/* Returns the number of the last write. */
int judge_count_writes(void);

const struct machine *judge_author_of(int write);

/* ---- what users do ---- */

/* The user is about to write @path, which has the write @replaced or NO_WRITE. Returns the number
 * of the new write. */
int judge_attempt_write(const struct machine *machine, const char *path, int replaced);
void judge_done_write(int write);

/* The attempted @write changes only a part of the file, so it needs the old blocks. */
void judge_note_patch(int write);

/* The user removes the file @path, in which they have just seen @write. */
void judge_attempt_removal(const struct machine *machine, const char *path, int write);
void judge_done_removal(const struct machine *machine, const char *path, int write);

/* The user removes or replaces the file or folder @path, and cannot read it. */
void judge_attempt_discard(const struct machine *machine, const char *path);

/* The user moves the file that has @write from the path @from to the path @to. */
void judge_attempt_move(const struct machine *machine, int write, const char *to);
void judge_done_move(const struct machine *machine, int write, const char *from);

/* The user removes the top-level folder @name. Its files are reported one by one. */
void judge_attempt_folder_removal(const struct machine *machine, const char *name);

/* The user renames a top-level folder. */
void judge_attempt_folder_rename(const struct machine *machine, const char *from, const char *to);
void judge_done_folder_rename(void);

/* An fsync has succeeded. */
void judge_done_sync(const struct machine *machine);

/* `sync files/@name` has succeeded, so a holder must have what the user has written there. */
void judge_done_folder_sync(const struct machine *machine, const char *name);

/* ---- what happens to machines ---- */

void judge_note_power_failure(const struct machine *machine);

/* The machine has lost all its links, or some link of any machine has been mended. */
void judge_note_offline(const struct machine *machine);
void judge_note_mended_link(void);

/* Machines may take each other for down, or fail to fetch content, until the end of the period. */
void judge_note_trouble(void);

/* The disk of a machine is full, which is also trouble. */
void judge_note_full_disk(void);

/* A backup of the machine is taken. */
void judge_note_backup(const struct machine *machine);

/* The backup of @source is restored or cloned. */
void judge_note_restore(const struct machine *source);

/* Something is destroyed, or an import brings back content that may be gone. */
void judge_note_destruction(void);

/* A destruction has endangered @write (losses.h). @dead_disk is as for losses_end. */
void judge_note_endangered(int write, const struct machine *dead_disk);

/* The machine has lost its data folder, so the changes that only it had are undone. */
void judge_note_dead_disk(const struct machine *machine);

/* A machine that was taken for dead is back with its disk, so its death excuses nothing. */
void judge_note_return(const struct machine *machine);

/* An older version takes the place of a head of the folder @name, whose root is gone. */
void judge_note_root_salvage(const char *name);

/* The present version @head lacks a block that is gone. */
void judge_note_hole(const struct top *head);

/* After a long sleep, a holder still lacks blocks of the folder @name. If the period has lasted for
 * a week, pinfs may have taken the machine that has them for dead. */
void judge_note_unfetched(const char *name);

/* At an agreement, the version @root has lost its name, so it excuses nothing further. */
void judge_note_set_aside(const struct cid *root);

/* A dump may have been imported on the machine, which sets all folders back. */
void judge_note_import(const struct machine *machine);

/* That dump lacks the folder @name, so the import removes it. */
void judge_note_omitted(const struct machine *machine, const char *name);

/* That dump has @file. With @must_return, the import has to bring it back. */
void judge_note_imported(const struct machine *machine, const struct shown *file, bool must_return);

/* The user of the machine has run `rm -r state`. */
void judge_note_reset(const struct machine *machine);

/* Returns whether any machine was reset in this run. */
bool judge_had_reset(void);

/* @machine, which has run alone, joins the cluster. The folders that have the name of one of the
 * cluster's get a suffix. */
void judge_note_join(const struct machine *machine);

/* An edit has forgotten an actor, because the folder @name has reached the limit. */
void judge_note_forgetting(const char *name);

/* ---- what users see ---- */

/* @machine shows @write at @path. */
void judge_sight(const struct machine *machine, const char *path, int write);

/* Returns whether what @machine shows can change without a step of its own user. With NULL, the
 * steps of all users count. */
bool judge_may_change_under(const struct machine *machine);

/* Returns a write that @tree has only behind a hole, although nothing excuses that, or NO_WRITE. */
int judge_find_hidden(const struct buf *tree);

/* Returns whether a user has moved @write, other than by a plain rename of its folder. */
bool judge_was_moved(int write);

/* All machines show @tree, an array of struct shown. This ends the period. The earlier versions are
 * read on @reader. */
void judge_agreement(const struct buf *tree, struct machine *reader);
