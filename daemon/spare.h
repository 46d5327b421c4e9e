/*
 * Maintains a spare copy of the main store, which is the file data.mdb in the data folder. The copy
 * is in the configuration folder, and is updated periodically. If a start finds the main store
 * deleted or damaged, pinfs replaces the main store with the copy. Damage can occur, for example,
 * if data.mdb was restored from a backup that was made while pins were changing.
 *
 * Most updates only append the changed rows to a file beside the copy. A whole new copy is written
 * rarely enough to spare the disk (wear.h), except in raft mode, where each update writes one.
 *
 * The copy is an older state of the same peer, so it may lack recent pins. The other members do not
 * lose those pins when the peer starts from the copy. The peer just catches up with the other
 * members, as it does after being offline.
 *
 * Invariant: an update changes only a copy that is known to be an earlier state of the open store.
 * Any other copy may have pins that exist nowhere else, so its folder is first renamed to
 * store-copy.old.N, which pinfs never deletes.
 *
 * Threads: the main thread, unless a function says otherwise. Copying runs in libuv's thread pool.
 * Ownership: the caller owns the struct, which starts zeroed. spare_deinit frees its contents.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <sys/stat.h>
#include <uv.h>

#include "daemon/setback.h"
#include "store/store.h"
#include "types/problem.h"
#include "util/buf.h"
#include "util/err.h"

/* The subfolder of the configuration folder that has the copy. */
#define SPARE_FOLDER "store-copy"

/* What the start has found in the folder of the copy. */
enum spare_origin {
	SPARE_UNKNOWN, /* The copy is missing, damaged or unreadable. */
	SPARE_OWN,     /* The copy has the ID of the open store. */
	SPARE_FOREIGN, /* The copy is intact, and belongs to another store. */
};

struct spare {
	char *folder;            /* The path of the folder with the copy. */
	const char *data_folder; /* The folder of the main store. The caller owns the string. */
	bool recovered; /* True if this start has found the main store damaged or missing. */
	/* True if the caller must open the copy in place of the main store. This happens if the
	 * main store is unusable, and a read-only disk prevents replacing it. */
	bool in_use;
	bool is_raft; /* True if the peer runs in raft mode. */
	struct setback setback;
	enum spare_origin origin;
	/* The counters of the copy at the start. For SPARE_FOREIGN, they include the increments. */
	struct store_info found;
	uint64_t opened_revision; /* The revision of the main store at the start. */
	/* The data.mdb of the copy, as the start has found it or the last update has left it. */
	struct stat known_file;
	bool
	    may_update; /* True if @known_file is known to be an earlier state of the open store. */
	struct store *store;
	uv_work_t work;
	bool busy;       /* True while a copy is being written. */
	int64_t next_ms; /* The earliest time (clock_mono_ms) for the next copy. */
	/* The time of the pinset's last change, as the main store reported it when the copy was
	 * updated. If the main store now reports a different time, the copy is outdated. The field
	 * is 0 if copying has failed or there is no copy. */
	int64_t copied_ns;
	/* The store_info.generation at the last attempt to copy. A store's generation changes when
	 * the whole pinset is replaced or deleted. After such a change, the next copy does not wait
	 * for @next_ms. */
	uint64_t generation;
	int status;         /* The result of the last attempt to copy: 0 or -errno. */
	atomic_int failure; /* The -errno of the last attempt that has come to a result, or 0. */
};

/* Initialises @spare, and verifies the store that @store_options describes. A damaged or deleted
 * store is replaced by the copy; without a copy, a damaged store is replaced by an empty one. Call
 * it before any thread exists. Returns 0 or -errno. */
int spare_recover(struct spare *spare, const char *config_folder,
		  const struct store_options *store_options, struct err *e);

/* Starts the checks of the pinset in the open @store, which restore damaged pins from the copy and
 * from the log in @raft_folder. Call it before anything reads pins. Returns 0 or -errno. */
int spare_check_pinset(const struct spare *spare, struct store *store, const char *raft_folder,
		       struct err *e);

/* Starts updating the copy if the store has changed and an update is due. Call this function
 * periodically, but not while the peer lacks the cluster's pins, as a new peer does at first
 * (cluster_complete checks this). Otherwise a half-filled store could replace a good copy. */
void spare_tick(struct spare *spare, struct store *store, uv_loop_t *loop);

/* Cancels a running update of the copy. The previous copy stays intact. */
void spare_stop(struct spare *spare);

/* Frees the contents of @spare. Call it after the event loop has ended. */
void spare_deinit(struct spare *spare);

/* Reports data.mdb.damaged while that file exists, a setback, and a copy that cannot be updated.
 * Any thread may call it. */
void spare_problems(const struct spare *spare, struct problems *problems);
