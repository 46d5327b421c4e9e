/*
 * Remembers which stamps this peer has used. A stamp (types/stamp.h) identifies a version of a
 * folder for merging. It consists of a writer, which is a random ID, and an increasing number.
 *
 * The file files/writers in the data folder has the last number of each writer of this peer. It is
 * a table of fixed size, in which a new writer can overwrite another one. That is safe: a peer that
 * has forgotten a writer chooses a new random ID, so it never uses a stamp twice.
 *
 * Threads: any; the module has its own lock.
 */
#pragma once

#include <pthread.h>

#include "types/lineage.h"
#include "util/err.h"

struct writers {
	struct own_writers own;  /* the interface through which the overlay reads the table */
	const char *data_folder; /* NULL if files/ is read-only, so that there are no writers */
	pthread_mutex_t lock;
	int fd; /* descriptor of files/writers; -1 until it is opened */
};

/* Initializes the struct without opening the file. Borrows @data_folder, and @host, which is the
 * name of this peer. */
void writers_init(struct writers *writers, const char *data_folder, const char *host);

/* Closes the file. */
void writers_deinit(struct writers *writers);

/* Changes the last number of the writer of @stamp from @last (0 for a new writer) to that of
 * @stamp, and syncs the file. Returns 0, -EBUSY if the recorded number is not @last, or another
 * -errno. */
int writers_record(struct writers *writers, struct stamp stamp, uint64_t last, struct err *e);
