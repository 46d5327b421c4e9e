/*
 * Migrates the changes to files/ that an old release of pinfs (commit 8444df97) had not yet stored
 * in the cluster. That release had no redo log. For each changed top-level name, it kept a "local
 * copy": plain files below files/names/ in the data folder.
 *
 * Threads: see each function.
 */
#pragma once

struct cid;
struct content;
struct err;

/* Moves all local copies into the overlay at startup. A copy that cannot be converted is left on
 * disk, and is reported in health/problems. Needs content.lock, and may release it meanwhile.
 * Returns 0 or -errno. */
int convert_local_copies(struct content *content, struct err *e);

/* Calls @each for each local copy. @base is the pin that the copy is based on, or an undefined CID
 * if @name is new. Needs no lock. Returns 0, -errno, or the first non-zero result of @each. */
int convert_each_copy(const char *data_folder,
		      int (*each)(void *arg, const char *name, const struct cid *base), void *arg);
