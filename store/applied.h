/*
 * Records how far the raft log has been applied to the store. The record is written in the same
 * transaction as the effect of each log entry, so that every entry takes effect exactly once.
 *
 * A load is a change that is too large for one log entry: the import of a pinset, or a long list of
 * changes that a user wrote to the file `batch` in the mounted folder. A load is split into several
 * log entries, its parts. The parts are staged (stored, but not applied) until a later log entry,
 * which commits the load, tells the peers to apply them. store_applied.load identifies the current
 * load. When that load has been fully applied, aborted or replaced by a new one, the store deletes
 * its staged parts in the background.
 *
 * Any thread may read; only the writer thread writes. See "Store" in docs/dev/formats.md.
 */
#pragma once

#include "store/store.h"

/* Maximum number of peers whose last applied change is remembered (store_applied.origins). A
 * further peer replaces the one that has been inactive for longest. */
#define STORE_ORIGINS_MAX 64

/* The position of the store in the raft log. The bytes of the struct are written to disk as they
 * are, so its layout is part of the store's format. */
struct store_applied {
	/* Index and term of the last applied log entry; 0 if no entry was applied. */
	uint64_t index, term;
	/* Index of the last entry in this peer's raft log when this record was written. If the log
	 * is shorter at the next start, it has lost entries. */
	uint64_t logged;
	/* ID of the raft log to which @index refers (consensus/raft/storage/folder.h). A peer
	 * starts a log with a new ID in two cases:
	 * - It creates a cluster.
	 * - It imports a pinset in offline mode, which recreates the cluster. */
	uint8_t epoch[16];
	/* ID of the current load, whose parts are being staged or applied; 0 if there is none. */
	uint64_t load;
	/* After a log entry has committed @load, applying the load can take several transactions.
	 * This is the number of its changes that have been applied so far. */
	uint64_t done;
	uint32_t parts;     /* number of staged parts of @load */
	uint32_t n_origins; /* used entries of @origins */
	/* For each peer, the last applied proposal (a change that the peer has submitted to the
	 * leader). It prevents a resent proposal from being applied twice. */
	struct store_origin {
		/* The raft server ID of the proposing peer, and the sequence number of its
		 * proposal. */
		uint64_t origin, number;
	} origins[STORE_ORIGINS_MAX];
};

/* Reads the position in the raft log as @txn sees it. All fields are zero if no entry was applied.
 * Returns 0 or -errno. */
int store_applied_get(const struct store_txn *txn, struct store_applied *ret);

/* Reads the position in the raft log as of the store's last commit, using a transaction of its own.
 * Returns 0 or -errno. */
int store_applied_read(struct store *store, struct store_applied *ret);

/* Stores the position @applied in the write transaction @txn. Returns 0 or -errno. */
int store_applied_set(struct store_txn *txn, const struct store_applied *applied);

/*
 * Stores the position @applied in a transaction of its own, and syncs that fully to disk. Call it
 * from a job on the writer thread (store_submit_job), outside any transaction. Returns 0 or -errno.
 *
 * Use this function when the position changes without a log entry, as when a new cluster is
 * created. In raft mode, an ordinary transaction is not fully synced, so a power cut may undo it.
 * That is harmless for a change that the peer can apply again from the raft log, but a change
 * without a log entry would be lost.
 */
int store_applied_write(struct store *store, const struct store_applied *applied);

/* ---- staged parts of a load ---- */

/* Stages the @n bytes at @data as part number @part of the load @load. The store must have been
 * opened in raft mode (store_options.external_wal). Returns 0 or -errno. */
int staged_put(struct store_txn *txn, uint64_t load, uint32_t part, const void *data, size_t n);

/* Reads part number @part of the load @load. *ret is valid until the transaction ends. Returns 0,
 * or -ENOENT if that part is not staged. */
int staged_get(const struct store_txn *txn, uint64_t load, uint32_t part, const void **ret,
	       size_t *ret_len);
