/*
 * Remembers which stamps (types/versions/stamp.h) this peer has used. The number of a stamp claims
 * that its version includes all versions of that actor with lower numbers.
 *
 * Invariant: no actor outlives its session (net/host/host.h). Anything on a disk can come from a
 * backup or a clone, and the memory can come from a snapshot of the machine. Another copy of this
 * peer may then have continued the actors. So a table in memory has the actors of one session, and
 * a round trip must prove that session before an actor makes a further version.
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

#include "types/versions/version_vector.h"
#include "util/err.h"

/* The number of slots in each table. The ID of an actor determines its slot. */
#define ACTORS_SLOTS 65536

/* Returns the number of the present session, or 0 if it is unknown. With @proves, it first makes a
 * round trip, and may block for a second. Calls do not overlap. */
typedef uint64_t (*actors_session_fn)(void *arg, bool proves);

struct actors {
	struct own_actors own; /* the actors of the session, for version_vector_next_stamp */
	actors_session_fn find_session;
	void *arg; /* for @find_session */
	/* Serializes actors_take, and protects @session. It is taken before @lock. */
	pthread_mutex_t take_lock;
	uint64_t session; /* the session to which @begun belongs */
	/* The folder that contains files/writers. It is NULL if files/ is read-only, because the
	 * peer then makes no versions and needs no actor IDs. */
	const char *data_folder;
	/* Serializes actors_record. The kernel reports a failed write to only one of several
	 * concurrent syncs. It is taken before @lock, so that readers never wait for a sync. */
	pthread_mutex_t record_lock;
	pthread_mutex_t lock; /* protects the following members */
	int fd;               /* descriptor of files/writers; -1 until it is opened */
	struct stamp *begun;  /* the last stamps of the session, by slot; NULL before the first */
	bool is_read_error_logged;
};

/* Initializes the struct without opening the file. Borrows @data_folder, and @host, which is the
 * name of this peer. */
void actors_init(struct actors *actors, const char *data_folder, const char *host,
		 actors_session_fn find_session, void *arg);

/* Closes the file, and ends all actors of this process. */
void actors_deinit(struct actors *actors);

/*
 * Chooses the stamp for an edit of one version, or for a merge if there are several @bases. It
 * becomes the last one of its actor at once. So if the version is never made, that actor ends.
 * @now_s is the Unix time. The call can block for a round trip.
 *
 * The content of the version must be decided before the call. A snapshot that is taken after the
 * round trip can then only make the same version with this stamp.
 *
 * Returns 0, -ENOMEM, or -E2BIG at the limit of stamp numbers, or of actors in a merge.
 */
int actors_take(struct actors *actors, const struct version_vector *bases, size_t n, int64_t now_s,
		struct stamp *ret);

/* Takes back the @stamp of an edit that has turned out to change nothing in @base, so that its
 * actor can continue. */
void actors_give_back(struct actors *actors, const struct version_vector *base, struct stamp stamp);

/* Writes the @stamp of an edit to the file, and syncs it. Returns 0 or -errno. */
int actors_record(struct actors *actors, struct stamp stamp, struct err *e);

/* Sets @ret to the number of the latest edit in @vector that this peer has made, in any process,
 * or to 0 if there is none. Returns 0, or -errno if the file exists but cannot be read. */
int actors_last_edit(struct actors *actors, const struct version_vector *vector, uint64_t *ret);
