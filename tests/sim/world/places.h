/*
 * The part of the judge that checks rule 4: where a write may be at the end of a period, and
 * whether a conflict copy has a cause. Only judge.c records and checks; others may ask.
 */
#pragma once

#include "tests/sim/world/files.h"

/* A path, taken apart. */
struct place {
	char top[NAME_BYTES];  /* the name directly in files/, without a suffix */
	char rest[NAME_BYTES]; /* the path below that, as it was before any conflict */
	bool is_copy;          /* The file is a conflict copy. */
	bool is_unmerged;      /* The top name has a suffix such as ~abcd1234. */
};

struct place place_of(const char *path);

/* Records that the user of @machine gives @write the name @path. */
void places_add(const struct machine *machine, int write, const char *path);

/* Records that the user of @machine removes the file @path. */
void places_add_removal(const struct machine *machine, const char *path);

/* Records that the user of @machine has moved @write away from @path. */
void places_leave(const struct machine *machine, int write, const char *path);

/* Records the attempt to rename a folder, and its success. */
void places_add_rename(const struct machine *machine, const char *from, const char *to);
void places_confirm_rename(void);

/* A user makes a new folder with the @name that a renamed one had, so that name may stay. */
void places_reuse_name(const char *name);

/* A machine can show old versions in this period, so the former names of a folder stand for it
 * again. */
void places_recall_renames(void);

/* An import can undo all renames. */
void places_doubt_renames(void);

/* Records that the moves and renames of @machine since the time @synced may be lost. */
void places_doubt_moves(const struct machine *machine, int64_t synced);

/* Gives the folders of @machine a suffix where the cluster has their names. */
void places_note_join(const struct machine *machine);

/* For this period, lets the writes in the folder @name have any of
 * their former paths, and be conflict copies. */
void places_exempt(const char *name);

/* The user is about to rename or remove the folder @name. If two users have made a folder of that
 * name in this period, the other one may keep its suffix from now on. With @is_made_again, a
 * restored machine counts as a second user. */
void places_note_departure(const char *name, bool is_made_again);
bool places_may_keep_suffix(const char *suffixed);

/* Does the same as places_exempt for the file or subfolder @path, which has a hole. */
void places_note_hole(const char *path);

/* Returns whether @place is such a path, or below one. */
bool places_has_hole(const struct place *place);

/* Returns whether @names has any name that the folder @name has had in this period. */
bool places_is_among(const struct buf *names, const char *name);

/* Returns whether a user other than that of @machine has changed anything in this period. */
bool places_any_changed_elsewhere(const struct machine *machine);

/* Returns whether a user has renamed a folder from @name in this period. */
bool places_is_old_name(const char *name);

/* Returns whether two users have renamed the folder from the same name, and a user other than that
 * of @machine has called it @name. */
bool places_is_rival_name(const struct machine *machine, const char *name);

/* Returns whether the user of @machine has changed the folder @name in this period under an earlier
 * name, and the rename has not included that change. */
bool places_changed_under_old_name(const struct machine *machine, const char *name);

/* Returns whether @write was in the folder @name during this period, under any of its names. */
bool places_had_in_folder(int write, const char *name);

/* Returns whether the folder of @write was renamed in this period, and its name was used again. */
bool places_moved_with_folder(int write);

/* Returns whether @path is in NAME/NAME.conflict-..., to which a rename moves a lost root. */
bool places_is_in_former_root(const char *path);

/* Returns whether @write was at @path or below it during this period. */
bool places_had_below(int write, const char *path);

/* Returns whether a user other than that of @machine has changed the folder @name in this
 * period. */
bool places_changed_elsewhere(const struct machine *machine, const char *name);

/* Checks the tree on which all machines agree, and begins the next period with it. @follows says
 * whether the user who made the write @later had seen @earlier in its place. */
void places_check(const struct buf *tree, bool (*follows)(int later, int earlier));

/* Returns all top-level names that were ever used, each with a zero. */
const struct buf *places_ever_used(void);
