/*
 * Recognises SQLite databases, whose files are merged as one, and the files that their readers
 * leave.
 *
 * The files X, X-wal, X-shm and X-journal are a *database* if X, X-wal or X-journal begins with a
 * header of SQLite. One of the three is enough, because an encrypted X has no header. Otherwise
 * the four are separate files, whatever their names are.
 *
 * A *trace* is a file that SQLite also creates when it only reads: X-shm, or an empty X-wal. It has
 * no rows, so it never causes a conflict.
 *
 * stamped.h has the rules for threads and memory.
 */
#pragma once

#include "content/overlay/stamped.h"

/* The indexes of unit_suffixes. */
enum unit_file {
	UNIT_MAIN,
	UNIT_WAL,
	UNIT_SHM,
	UNIT_JOURNAL,
};

/* The files with one stem in one version. Any of them can be absent. */
struct unit {
	struct stamped_entry files[UNIT_FILES]; /* by enum unit_file */
};

/* Returns the length of X if @name is X-wal, X-shm or X-journal, and otherwise that of @name. */
size_t unit_stem_length(const char *name);

/* Returns the stamp of the last version that wrote a file of @unit. That is the latest
 * entry_stamps.born among the unit's files. The stamp's number is 0 if the unit has no file. */
struct stamp unit_born(const struct unit *unit);

/* Returns 1 if @unit is a database, 0 if not, or the error of reading the start of a file. */
int unit_is_database(struct build *build, const struct unit *unit);

/* Returns 1 if @entry, as the @file of a database, is absent or a trace; 0 if not; or -errno. */
int unit_file_is_trace(struct build *build, enum unit_file file, const struct stamped_entry *entry);

/* Returns 1 if @unit has no files except for traces, 0 if it has others, or -errno. */
int unit_has_only_traces(struct build *build, const struct unit *unit);
