/*
 * Bulk loading replaces the whole pinset. A struct bulk collects and sorts the pins of the new
 * pinset. bulk_load writes them, ordered by their keys (sortkey.h), to a new set of LMDB tables,
 * and switches to those tables in one transaction. bulk_diff only compares the two pinsets.
 *
 * Memory use does not depend on the number of pins, because the data is in unlinked files.
 *
 * The caller owns the struct bulk, and uses it from one thread at a time. Added data is copied. See
 * "Bulk load" in docs/dev/formats.md.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/store.h"
#include "types/cid.h"
#include "util/err.h"

struct bulk;

/* The value of bulk_pin.block for a pin that is in no CRDT block, as in raft mode. */
#define BULK_NO_BLOCK UINT64_MAX

/* One pin of the new pinset, with the fields that the store indexes. */
struct bulk_pin {
	const struct cid *cid;
	const uint8_t *value; /* the pin, encoded as protobuf */
	size_t value_len;
	const char *name; /* the name of the pin; need not be terminated */
	size_t name_len;
	int64_t timestamp, expire_at; /* Unix seconds, or PIN_TIME_UNSET */
	/* The lengths in bytes of two texts, each including its final newline:
	 * - @document_len: the pin as indented JSON, as in the mount's file pins/CID.json;
	 * - @line_len: the pin's line in the dump, which is the pinset as text. */
	uint32_t document_len, line_len;
	/* Where in the cluster's history the pin was set:
	 * - In crdt mode, @block identifies the CRDT block that contains the pin: 0 for the block
	 *   of the first bulk_add_block call, 1 for the next, and so on. @height is that block's
	 *   height (blocks.h).
	 * - In raft mode, @block is BULK_NO_BLOCK. @height is the index of the log entry that sets
	 *   the pin, or 0 if there is no such entry. */
	uint64_t block, height;
};

/* Creates an empty new pinset. Its temporary files are in @folder; that string must outlive *ret.
 * Returns 0 or -ENOMEM. */
int bulk_new(const char *folder, struct bulk **ret);

/* Frees @bulk and its temporary files. Accepts NULL. */
void bulk_free(struct bulk *bulk);

/* Adds a pin to the new pinset. If a CID is added several times, the last pin wins. The CRDT still
 * records every block that contains the CID (as an element, see blocks.h). Returns 0, or an error
 * such as -ENOSPC or -ENOMEM. */
int bulk_add(struct bulk *bulk, const struct bulk_pin *pin);

/* Decodes the protobuf @value, and adds it as a pin that belongs to no CRDT block. @priority
 * becomes the pin's bulk_pin.height: pass the index of the raft log entry that sets the pin, or 0
 * if there is no such entry. Returns 0, -EBADMSG if @value is not a valid pin, or an error of
 * bulk_add. */
int bulk_add_value(struct bulk *bulk, const struct cid *cid, const void *value, size_t len,
		   uint64_t priority);

/* Adds the next CRDT block; the first one has the index 0. The last block that is added becomes the
 * CRDT's head (its newest block). Returns 0 or -errno. */
int bulk_add_block(struct bulk *bulk, const struct cid *cid, const void *data, size_t len,
		   uint64_t height);

/* Finishes sorting, which bulk_load and bulk_diff require. Call it again after adding more pins.
 * Returns 0 or -errno. */
int bulk_seal(struct bulk *bulk);

/* A summary of the differences between the new pinset and the current one. */
struct bulk_counts {
	/* @pins_before counts the pins of the current pinset, and @pins those of the new one. The
	 * other fields count the pins that the load adds, changes and removes. */
	uint64_t pins_before, pins, added, changed, removed;
	/* Number of changed pins that expire sooner than before. Pins that become or remain earlier
	 * versions of files/ do not count, since those are meant to expire. */
	uint64_t shortened;
	/* Number of CIDs that were passed to bulk_add several times, with pins that differ. */
	uint64_t repeated;
	/* The pinset's change counter, store_info.revision, before and after the load. */
	uint64_t revision_before, revision_after;
};

/* Callbacks and the cancellation flag of bulk_load. Each pointer may be NULL. */
struct bulk_check {
	/* bulk_load calls this function before it writes anything. If the result is negative,
	 * bulk_load stops and returns that result. */
	int (*allow)(void *arg, const struct bulk_counts *counts, struct err *e);
	/* Makes the caller's own changes in @txn, the transaction that switches to the new pinset.
	 * Those changes and the switch are thus committed atomically. @txn already shows the new
	 * pinset. Returns 0, or -errno to cancel the load. */
	int (*with)(struct store_txn *txn, void *arg);
	void *arg;
	/* When another thread sets this flag, the load ends with -ECANCELED as soon as possible. */
	const atomic_bool *abort;
};

/*
 * Atomically replaces the pinset and the CRDT's blocks and heads by those of @bulk, and stores the
 * numbers of differences in *ret. Returns 0, or -errno with the pinset unchanged.
 *
 * The function also queues the work for Kubo:
 * - A pin that has the status "pinned" on this peer keeps that status if its type, depth, minimum
 *   replication and allocations are unchanged.
 * - Every other pin of @bulk gets the status "pin_queued".
 * - Removed CIDs are queued to be unpinned, except for versions of folders in files/ whose content
 *   the local Kubo has (NOTE_LAST_VERSION in notes.h).
 *
 * Call bulk_seal first. Call bulk_load from a job on the writer thread (store_submit_job), outside
 * any transaction.
 */
int bulk_load(struct store *store, struct bulk *bulk, const struct bulk_check *check,
	      struct bulk_counts *ret, struct err *e);

/* A pin that differs between the current pinset and the new one. */
struct bulk_change {
	const struct store_txn *txn; /* snapshot of the current pinset */
	bool gone;                   /* the pin is only in the current pinset */
	bool is_new;                 /* the pin is only in the new pinset */
	struct cid cid;
	/* Protobuf of the new pin, valid until the callback returns. NULL if @gone is set. */
	const uint8_t *value;
	size_t value_len;
};

/* Compares @bulk with a snapshot of the pinset, and stores the numbers of differences in *ret.
 * bulk_seal must have been called. Calls @fn, unless it is NULL, for each difference in key order.
 * Any thread that may block can call bulk_diff. Returns 0, -ECANCELED if *abort was set, the error
 * of @fn, or another -errno. */
int bulk_diff(struct store *store, struct bulk *bulk, const atomic_bool *abort,
	      int (*fn)(void *arg, const struct bulk_change *change), void *arg,
	      struct bulk_counts *ret);

/*
 * The progress record of an import that does not use bulk_load. In crdt mode, a user can choose the
 * import method "update" or "merge". Such an import applies its differences to the current pinset
 * as pins and unpins, in several transactions. The record says how far it has got.
 *
 * While the progress record is in the store, the import cannot be undone and has to be completed.
 * The exception is a later bulk_load: it replaces the whole pinset, which makes the remaining
 * changes obsolete, and therefore deletes the progress record.
 */
struct bulk_progress {
	/* The import's pins and unpins are listed in a file of @end bytes. The first @offset bytes
	 * have been applied. */
	uint64_t offset, end;
};

/* Reads the progress record. Returns 0, or -ENOENT if no import is unfinished. */
int bulk_progress_get(const struct store_txn *txn, struct bulk_progress *ret);

/* Stores the progress record of an import. Returns 0 or -errno. */
int bulk_progress_set(struct store_txn *txn, const struct bulk_progress *progress);

/* Deletes the progress record of an import, if there is one. Returns 0 or -errno. */
int bulk_progress_clear(struct store_txn *txn);
