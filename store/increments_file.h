/*
 * The file with the increments of a copy of the store (increments.h). It is beside the copy, and
 * its name contains the copy's checksum. It is created once the copy has been verified, so a copy
 * that has such a file is undamaged. This header is private to store/ and the tests.
 *
 * Any thread that may block can call these functions. The caller owns the struct.
 */
#pragma once

#include <stdatomic.h>

#include "store/increments.h"
#include "store/internal.h"
#include "util/path.h"

#define INCREMENTS_PREFIX "increments-"

struct increments_file {
	int fd;
	void *map; /* The content of the file, or NULL if it is empty. */
	size_t size;
	struct increments increments;
};

/* Computes the checksum of @folder/data.mdb. Also writes the file's bytes to @to, unless that is
 * -1. Returns 0, -ECANCELED as soon as *@end is true, or another -errno. @end may be NULL. */
int increments_sum_copy(const char *folder, int to, const atomic_bool *end, uint64_t *ret);

/* Returns the path of the increments of the copy in @folder that has the checksum @of_copy. */
struct path increments_path(const char *folder, uint64_t of_copy);

/* Returns 1 if @folder has increments of any copy that were written at the Unix time @since_s or
 * later, 0 if it has none, or -errno. */
int increments_exist(const char *folder, int64_t since_s);

/* Deletes the increments of all copies except @of_copy. Returns 0 or -errno. */
int increments_remove_others(const char *folder, uint64_t of_copy);

/* Creates an empty file for the increments of the new copy @of_copy. Deletes the files of all other
 * copies except @of_previous: a backup may have read that copy, and not yet its increments. Returns
 * 0 or -errno. */
int increments_begin(const char *folder, uint64_t of_copy, uint64_t of_previous);

/* Opens and parses the increments of the copy @of_copy. @flags are those of open(2). Returns 0,
 * -ENOENT if the copy has no such file, or another -errno. */
int increments_open(const char *folder, uint64_t of_copy, int flags, struct increments_file *ret);

/* Closes a file that increments_open has opened. Its rows are then no longer valid. */
void increments_close(struct increments_file *file);

/* Returns the table with the @number that increments use for it, or 0 if the store lacks that
 * table. Increments cover all tables that a peer in crdt mode uses, except obsolete generations. */
MDB_dbi increments_table(const struct store_txn *txn, unsigned number);
