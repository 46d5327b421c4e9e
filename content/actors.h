/*
 * Remembers which stamps (types/stamp.h) this peer has used. The number of a stamp claims that its
 * version includes all versions of that actor with lower numbers.
 *
 * Invariant: no actor outlives its process. Anything on a disk can come from a backup or a clone,
 * and another copy of this peer may have continued the actors that are recorded there. So only a
 * table in memory decides which actors may make further versions.
 *
 * The file files/writers, which is in the peer's data folder and not in the mount, has the same
 * table for the edits of this process and earlier ones. It only tells which of several concurrent
 * versions has this peer's last edit. Both tables have a fixed size, so a new actor can overwrite
 * an older one. That is safe: the peer then chooses a new actor, or shows another version.
 *
 * Threads: any; the module has its own locks.
 */
#pragma once

#include <pthread.h>

#include "types/version_vector.h"
#include "util/err.h"

struct actors {
	struct own_actors own; /* the actors of this process, for version_vector_next_stamp */
	/* The folder that contains files/writers. It is NULL if files/ is read-only, because the
	 * peer then makes no versions and needs no actor IDs. */
	const char *data_folder;
	/* Serializes actors_record. The kernel reports a failed write to only one of several
	 * concurrent syncs. It is taken before @lock, so that readers never wait for a sync. */
	pthread_mutex_t record_lock;
	pthread_mutex_t lock; /* protects the following members */
	int fd;               /* descriptor of files/writers; -1 until it is opened */
	struct stamp *begun;  /* the last stamps of this process, by slot; NULL before the first */
	bool is_read_error_logged;
};

/* Initializes the struct without opening the file. Borrows @data_folder, and @host, which is the
 * name of this peer. */
void actors_init(struct actors *actors, const char *data_folder, const char *host);

/* Closes the file, and ends all actors of this process. */
void actors_deinit(struct actors *actors);

/*
 * Records stamp.number as the last number of stamp.actor. The stamp of an edit is also written to
 * the file, which is synced. @last is the number that the caller expects to replace, or 0 for a new
 * actor.
 *
 * Returns 0 or -errno. -EBUSY means that this process has recorded a different number than @last,
 * for example because it has made another version of the folder at the same time.
 */
int actors_record(struct actors *actors, struct stamp stamp, uint64_t last, struct err *e);

/* Sets @ret to the number of the latest edit in @vector that this peer has made, in any process,
 * or to 0 if there is none. Returns 0, or -errno if the file exists but cannot be read. */
int actors_last_edit(struct actors *actors, const struct version_vector *vector, uint64_t *ret);
