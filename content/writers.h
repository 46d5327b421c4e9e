/*
 * Remembers which stamps this peer has used. A stamp (types/stamp.h) identifies a version of a
 * folder in files/. pinfs needs stamps to merge the versions that different peers have made. A
 * stamp consists of a writer, which is a random ID, and an increasing number. This peer makes a
 * series of versions under the same writer, each with a higher number.
 *
 * The file files/writers, which is in the peer's data folder and not in the mount, records the last
 * number that this peer has used with each writer. The file is a table of fixed size, so the entry
 * of a new writer can overwrite that of an older one. That is safe, because the peer only reuses a
 * writer that is still in the table. Otherwise it chooses a new random ID, so it never uses a stamp
 * twice.
 *
 * Threads: any; the module has its own lock.
 */
#pragma once

#include <pthread.h>

#include "types/lineage.h"
#include "util/err.h"

struct writers {
	struct own_writers own; /* the interface through which the overlay reads the table */
	/* The folder that contains files/writers. It is NULL if files/ is read-only, because the
	 * peer then makes no versions and needs no writer IDs. */
	const char *data_folder;
	pthread_mutex_t lock;
	int fd; /* descriptor of files/writers; -1 until it is opened */
};

/* Initializes the struct without opening the file. Borrows @data_folder, and @host, which is the
 * name of this peer. */
void writers_init(struct writers *writers, const char *data_folder, const char *host);

/* Closes the file. */
void writers_deinit(struct writers *writers);

/*
 * Records stamp.number as the last number of stamp.writer, and syncs the file. @last is the number
 * that the caller expects to replace, or 0 for a new writer.
 *
 * Returns 0 or -errno. -EBUSY means that the file has a different number than @last, for example
 * because this peer has made another version of the folder at the same time.
 */
int writers_record(struct writers *writers, struct stamp stamp, uint64_t last, struct err *e);
