/*
 * The paths below one top-level name that have changed lately. The schedule needs them to tell a
 * file that keeps changing, such as a log, from the other files of its folder.
 *
 * Terms (overlay.h defines more):
 *   path         a folder and a name in it. So a file that is saved by a rename keeps its path.
 *   pause        a time of overlay_limits.quiet_ms without a change
 *   busy         A path is busy after changing for overlay_limits.busy_file_ms without a pause.
 *   overwritten  A version overwrites a path if it changes an entry that exists before and after.
 *
 * All of this is only in memory, and only decides when a version is built, never what it contains.
 * The caller owns the structs, and holds the lock of the overlay.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "util/buf.h"

struct overlay_limits;

/* The number of paths that are told apart in one top-level name. Further ones are never busy. */
#define ACTIVITY_PATHS_MAX 64

/* A set of paths, each identified by activity_path. */
struct path_set {
	uint64_t paths[ACTIVITY_PATHS_MAX];
	unsigned n;
};

/* The recent changes of one top-level name. A zeroed struct has none. */
struct activity {
	struct buf paths; /* an array of struct recent_path, which activity.c defines */
	/* The sequence number and the monotonic time of the last change among the paths that have
	 * lost their place in @paths. */
	uint64_t others_seq;
	int64_t others_ms;
};

/* One change of a path. */
struct path_change {
	uint64_t path;
	uint64_t seq;    /* the sequence number of the change */
	uint64_t frozen; /* the sequence number of the name's last snapshot */
	int64_t now_ms;
	bool existed; /* The path had an entry before this change. */
};

/* Returns the hash that identifies the entry @name in the folder with the inode number @folder. */
uint64_t activity_path(uint64_t folder, const char *name);

/* Records a change. If memory is lacking, the path counts as one that has lost its place. */
void activity_note(struct activity *activity, const struct overlay_limits *limits,
		   const struct path_change *change);

/* Records that the last change of @path has removed its entry. If the entry was also created after
 * the snapshot @frozen, as a temporary file is, the path counts as unchanged. */
void activity_note_removal(struct activity *activity, uint64_t path, uint64_t frozen);

/* Sets @ret to the paths that the changes after the sequence number @covered have overwritten. */
void activity_list_overwritten(const struct activity *activity, uint64_t covered,
			       struct path_set *ret);

/*
 * Returns when the changes after the sequence number @covered are quiet enough for a version: one
 * of their paths has paused, and so have all paths that are not busy. Returns INT64_MAX if no path
 * has such a change.
 *
 * Overwriting a path of @delayed is no reason for a version. @delayed may be NULL.
 */
int64_t activity_quiet_at(const struct activity *activity, const struct overlay_limits *limits,
			  uint64_t covered, const struct path_set *delayed);

/* Frees the memory of @activity. */
void activity_deinit(struct activity *activity);
