/*
 * The last numbers that this member has given to its own writers (types/stamp.h). They are in the
 * file files/writers of the data folder. To forget a writer is safe, since the member then begins a
 * new one. So the file is a table of fixed size, in which a writer has one place. Any thread.
 */
#pragma once

#include <pthread.h>

#include "types/lineage.h"
#include "util/err.h"

struct writers {
	struct own_writers own;
	const char *data_folder; /* NULL: the member has no writers */
	pthread_mutex_t lock;
	int fd; /* -1: the file is not open yet */
};

/* Borrows both texts. */
void writers_init(struct writers *writers, const char *data_folder, const char *host);
void writers_deinit(struct writers *writers);
/* Gives the writer of @stamp its number, and returns when that is on disk. -EBUSY: the writer has
 * another number than @last, which is 0 for a new one. */
int writers_record(struct writers *writers, struct stamp stamp, uint64_t last, struct err *e);
