/*
 * The hooks through which a layer above cluster/ takes part in the work of the peer. folders/ sets
 * them with cluster_set_hooks. Each hook may be NULL, and the peer works without any of them.
 *
 * A hook runs on the loop's thread and outside any transaction, unless its comment says otherwise.
 * Hooks that return an int return 0 or -errno.
 */
#pragma once

#include <jansson.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct err;
struct import;
struct metric;
struct pin;
struct store_txn;

struct cluster_hooks {
	/* Runs at each tick (util/pace.h) until the shutdown of the peer begins. */
	void (*tick)(void *arg);
	/* Cancels running work when the shutdown of the peer begins. */
	void (*abort)(void *arg);

	/* Reports that the pin @serial was changed or @removed. The change is committed. */
	void (*pin_changed)(void *arg, uint64_t serial, bool removed);
	/* Reports that any pin may have changed, for example by an import. */
	void (*all_changed)(void *arg);
	/* Reports that a partial copy (store/holes.h) has changed, or the verdict about a hole. */
	void (*holes_changed)(void *arg);

	/* Reports a new connection to another peer. */
	void (*connected)(void *arg);
	/* Adds keys to the JSON object @ping, which this peer is about to publish. */
	int (*add_to_ping)(void *arg, json_t *ping);
	/* Receives the ping of another peer. */
	void (*ping)(void *arg, const struct metric *ping);

	/* Provides the metrics pinfs_files_unstored and pinfs_files_unshared. Runs on the thread
	 * that renders the metrics, in its read transaction @txn. */
	void (*counts)(void *arg, const struct store_txn *txn, uint64_t *ret_unstored,
		       uint64_t *ret_unshared);

	/* Has the changes in files/ stored now, and waits some seconds for that, or until *@stop is
	 * set. Returns whether all are stored. Runs on a worker thread. */
	bool (*store_changes)(void *arg, const atomic_bool *stop);

	/* Returns whether Kubo may be about to get blocks again that it has lost. This peer then
	 * denies no block. */
	bool (*is_resending)(void *arg);
	/* A hole waits for a silent member for this many days of running time. With 0, it waits
	 * without a limit. */
	int32_t silence_days;

	/* ---- requests with cluster_change.retains. Set both hooks or neither ---- */

	/* Reports that such a request starts. The request frees *@ret_state with free(). */
	int (*retain_start)(void *arg, void **ret_state);
	/* Receives a copy of a pin that the request is about to remove. Returns 0 to let the
	 * removal proceed, or 1 after changing @pin into the pin to store in its place. Runs on the
	 * thread that decides the request, inside its transaction. */
	int (*retain_pin)(const void *state, struct pin *pin);

	/* ---- imports. These hooks run on the thread that owns @import at the time ---- */

	/* Creates import->hook_state, before the first byte of the dump arrives. */
	int (*import_new)(void *arg, struct import *import);
	/* Receives each pin of the dump, as it was parsed. */
	int (*import_pin)(void *arg, struct import *import, const struct pin *pin);
	/* Reports that a commit or a check of the dump starts. Runs on the loop's thread. */
	void (*import_start)(void *arg, struct import *import);
	/*
	 * Finds the stored pins that must survive the import, and records them in
	 * import->preserved. With @adds, the hook also adds pins to the loader, which are then
	 * committed with the dump. A partial check passes false, because more of the dump may
	 * follow.
	 *
	 * The hook reads the pinset before the commit, and can be called repeatedly. The loader is
	 * sealed before the call, and the hook must leave it sealed.
	 */
	int (*import_keep)(void *arg, struct import *import, bool adds, struct err *e);
	/* Discards the results of @import_keep, so that its next call starts afresh. */
	void (*import_forget)(void *arg, struct import *import);
	/* Frees import->hook_state, which is not NULL. */
	void (*import_free)(void *arg, struct import *import);

	void *arg; /* the first argument of all hooks */
};
