/*
 * Decides at startup whether to import ("take over") a Go store: a datastore that
 * ipfs-cluster-service has left in the configuration folder.
 *
 * The import is automatic in two cases:
 * - pinfs has never stored pins for this peer.
 * - The CRDT history of pinfs includes an earlier import of the same Go store. Only the newer
 *   changes are then added.
 * In other cases an import could bring back removed pins, so the user chooses: -o fresh ignores the
 * Go store, and -o salvage imports it.
 *
 * A folder can contain several Go stores, such as badger/ beside pebble/. Normally service.json
 * selects one. If the selected store is empty and pinfs has never stored pins, the other Go stores
 * are searched. If exactly one of them contains pins, that one is imported.
 *
 * Call these functions before the event loop runs. The caller owns their results.
 */
#pragma once

#include "daemon/config.h"
#include "daemon/go_raft.h"
#include "daemon/options.h"
#include "store/store.h"
#include "util/err.h"

/*
 * The name of a file in the configuration folder, which records:
 * - The modification time of the Go store when pinfs last imported or ignored that store. A newer
 *   time shows that the Go store has changed.
 * - After an import, a hash that identifies the pinset of pinfs. Changes of single pins do not
 *   affect the hash. A different hash shows that the whole pinset was deleted or replaced since the
 *   import.
 */
#define GO_STORE_STAMP "go-store"

enum go_store_plan {
	/* Nothing to do. The Go store is missing, or is unchanged since pinfs imported or ignored
	 * it. A peer that has already had pins also skips a Go store that is empty, or that
	 * service.json does not select. */
	GO_STORE_KNOWN,
	GO_STORE_IGNORE, /* Start without the pins of the Go store, as with -o fresh. */
	GO_STORE_TAKE,   /* Import the pins of the Go store. */
};

/* The Go store to which the decision of go_store_plan applies. */
struct go_plan {
	char *folder; /* The path of the chosen Go store, or NULL if there is none. */
	/* The modification time of the Go store in ns. For a first import, and with -o salvage in
	 * crdt mode, it is the latest time among all Go stores that were found. */
	int64_t time;
	bool first; /* True if no import has been completed yet. */
};

/* Decides whether to import a store of ipfs-cluster-service. @store is the store of pinfs, or NULL
 * if it does not exist yet. A start only imports a Go store of the configured consensus mode, but
 * --export accepts both crdt and raft stores. The caller frees ret->folder, also after an error.
 * Returns an enum go_store_plan, -EEXIST if the user must decide (@e explains how), or another
 * -errno. */
int go_store_plan(const struct config *config, const struct options *options, struct store *store,
		  struct go_plan *ret, struct err *e);

/* What the function go_start has found, for the rest of the startup. */
struct go_start {
	bool has_run; /* True if ipfs-cluster-service has run since pinfs last started. */
	/*
	 * True if the local pinset may be incomplete. There are two cases:
	 * - The Go store was ignored, and the store of pinfs has no pins.
	 * - A raft cluster with several members is being migrated. Another member's Go store may
	 *   have newer pins.
	 */
	bool lacks_pins;
	/* In raft mode, the cluster of ipfs-cluster-service that is being migrated, or NULL. */
	const struct raft_former *former;
	struct go_raft raft; /* Private storage for @former. Free it with go_raft_close. */
};

/* Marks an earlier import into @store as unfinished, so that the function go_start imports the Go
 * store again. Call it if @store was restored from an older copy, which may lack the imported pins.
 * Returns 0 or -errno. */
int go_store_take_again(const struct config *config, struct store *store, struct err *e);

/* Calls go_store_plan, and imports the Go store if that is the decision. In crdt mode, it imports
 * the pins into @store at once. In raft mode, it only sets ret->former, from which the raft node
 * imports the pins later. That pointer refers into @ret, so @ret must not move afterwards. Returns
 * 0, -EROFS if @read_only prevents a necessary import, or another -errno. */
int go_start(const struct config *config, const struct options *options, struct store *store,
	     bool read_only, struct go_start *ret, struct err *e);
