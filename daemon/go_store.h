/*
 * Decides at startup whether to import ("take over") a Go store: a datastore that
 * ipfs-cluster-service has left in the configuration folder.
 *
 * The import is automatic in two cases:
 * - pinfs has never stored pins for this peer.
 * - In crdt mode, pinfs has imported the same Go store before, and the pinset of pinfs has not been
 *   deleted or replaced as a whole since then. pinfs adds only the newer changes of the Go store.
 * In other cases, pinfs has a pinset of its own, and the Go store may still contain pins that the
 * user has removed in pinfs. An import would bring them back, so the user chooses:
 * - The option -o fresh ignores the Go store.
 * - In crdt mode, the option -o salvage imports the Go store.
 * - In raft mode, the user can print the Go store's pins with --export, and import that output.
 *
 * A folder can contain several Go stores, such as badger/ beside pebble/. Normally service.json
 * selects one. If the selected store is empty and pinfs has never stored pins, the other Go stores
 * are searched. If exactly one of them contains pins, that one is imported.
 *
 * Call these functions before the event loop runs. The caller owns their results.
 */
#pragma once

#include "daemon/config/config.h"
#include "daemon/go_raft.h"
#include "daemon/options.h"
#include "store/store.h"
#include "util/err.h"

/*
 * The name of a file in the configuration folder, which records:
 * - The modification time of the Go store when pinfs last imported or ignored that store. A newer
 *   time shows that the Go store has changed.
 * - After an import, a hash of the ID and the generation number of pinfs's own store. Adding or
 *   removing single pins changes neither. So a different hash shows that the whole pinset of pinfs
 *   was deleted or replaced since the import.
 */
#define GO_STORE_STAMP "go-store"

enum go_store_plan {
	/*
	 * There is nothing to import, for one of these reasons:
	 * - No Go store exists.
	 * - The Go store is unchanged since pinfs imported or ignored it.
	 * - pinfs has already stored pins for this peer, and the Go store is empty or is not the
	 *   one that service.json selects.
	 */
	GO_STORE_KNOWN,
	GO_STORE_IGNORE, /* Start without the pins of the Go store, as with -o fresh. */
	GO_STORE_TAKE,   /* Import the pins of the Go store. */
};

/* The Go store to which the decision of go_store_plan applies. */
struct go_plan {
	char *folder; /* The path of the chosen Go store, or NULL if there is none. */
	/* The time to record in the file GO_STORE_STAMP, in ns. Normally it is the modification
	 * time of the Go store. But if @first is true, or with -o salvage in crdt mode,
	 * go_store_plan may choose any of the Go stores in the configuration folder. The field is
	 * then the latest of their modification times. */
	int64_t time;
	bool first; /* True if no import has been completed yet. */
};

/*
 * Decides whether to import a store of ipfs-cluster-service. @store is the store of pinfs, or NULL
 * if it does not exist yet. The caller frees ret->folder, also after an error.
 *
 * The function only returns GO_STORE_TAKE for a Go store of the configured consensus mode (crdt or
 * raft). The exception is --export: if options->command is COMMAND_EXPORT, either mode will do.
 *
 * Returns an enum go_store_plan, -EEXIST if the user must decide (@e explains how), or another
 * -errno.
 */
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
