/*
 * Keeps a recent dump of the pinset in Kubo's repository, if pinfs has created that repository. The
 * repository then has both the content and the list of pins, which is enough for a recovery after
 * the loss of the configuration folder (lost_peer.h). A dump has neither a secret nor a key.
 *
 * The name of the file contains a part of the store's ID, so a peer never overwrites the dump of
 * another peer. The file's mtime is the time of the pinset's last change. No dump is ever deleted,
 * or replaced by an empty one. A dump that is newer than the store at the start gets another name.
 *
 * Threads: the main thread. Writing runs in libuv's thread pool, except in repo_dump_finish.
 * Ownership: the caller owns the struct, which starts zeroed and holds no resources.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <uv.h>

#include "ipfs/kubo.h"
#include "store/store.h"
#include "types/problem.h"
#include "util/path.h"

/* The name of each dump in the repository begins and ends with these strings. */
#define REPO_DUMP_PREFIX "pinfs-pins-"
#define REPO_DUMP_SUFFIX ".json"
#define REPO_DUMP_NAME_MAX 64 /* buffer size for the name of a dump */

/* While @busy is true, only the thread that writes may use the fields from @has_checked on. */
struct repo_dump {
	struct store *store; /* It is NULL if this peer writes no dump. */
	const struct kubo_config *kubo;
	struct store_info opened; /* The counters of the pinset when the store was opened. */
	atomic_int failure; /* The -errno of the last attempt that has come to a result, or 0. */
	uv_work_t work;
	bool busy;         /* True while the thread pool writes the dump. */
	atomic_bool abort; /* Tells the thread pool to stop writing. */
	int64_t next_ms;   /* The earliest time (clock_mono_ms) for the next write. */

	bool has_checked; /* True once the file of an earlier run was compared with @opened. */
	/* The time of the last change that the file is known to contain, or 0. */
	int64_t saved_ns;
	int64_t pause_ms; /* The pause that must follow the last attempt. */
};

/* Sets *@ret to the repository of the Kubo that @kubo names. Returns false if that repository is
 * not on this machine, or pinfs has not created it. Any thread may call it. */
bool repo_dump_folder(const struct kubo_config *kubo, struct path *ret);

/* Writes the file name of the dump of @store to @ret. Returns 0 or an error of store_id. Any thread
 * may call it. */
int repo_dump_name(struct store *store, char ret[REPO_DUMP_NAME_MAX]);

/* Enables the dump. Call it before the pinset can change, and not for a peer that is offline or
 * read-only. @store and @kubo must stay valid until repo_dump_finish has returned. */
void repo_dump_init(struct repo_dump *dump, struct store *store, const struct kubo_config *kubo);

/* Renames a dump that is newer than @store. A peer that writes no dump calls this in place of
 * repo_dump_init, because after its changes, the next run could not tell that the dump was newer.
 */
void repo_dump_protect(struct store *store, const struct kubo_config *kubo);

/* Starts writing the dump if the pinset has changed and the pause after the last write is over.
 * Call it each second, but only while the pinset is complete (cluster_complete). */
void repo_dump_tick(struct repo_dump *dump, uv_loop_t *loop);

/* Cancels a running write. The previous dump stays intact. */
void repo_dump_stop(struct repo_dump *dump);

/* Writes a pending change at once, unless the dump is so large that it would delay the shutdown.
 * Call it after the event loop has ended, and only if the pinset is complete. */
void repo_dump_finish(struct repo_dump *dump);

/* Reports a dump that is due, and that could not be written. Any thread may call it. */
void repo_dump_problems(const struct repo_dump *dump, struct problems *problems);
