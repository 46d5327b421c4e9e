/*
 * Migrates the unstored changes that release 8444df97 left in the data folder. That release had no
 * redo log, but a "local copy" of each changed top-level name, as plain files in files/names/.
 *
 * Threads: see each function.
 */
#pragma once

struct cid;
struct content;
struct err;

/* Moves all local copies into the overlay at startup. A copy that cannot be converted stays, and is
 * reported in health/problems. Needs content.lock, and may release it meanwhile. Returns 0 or
 * -errno. */
int convert_local_copies(struct content *content, struct err *e);

/* Calls @each with the name of each local copy and the CID that it is based on, which is undefined
 * for a new name. Needs no lock. Returns 0, -errno, or the first non-zero result of @each. */
int convert_each_copy(const char *data_folder,
		      int (*each)(void *arg, const char *name, const struct cid *base), void *arg);
