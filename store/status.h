/*
 * Stores the status of each pin on this peer, and the unpin queue, which lists the CIDs that are to
 * be unpinned in Kubo. Both survive a crash, so that no pin or unpin is lost.
 *
 * A pin is identified by its serial, the number of its row (pinset.h). Pins with the same status
 * are ordered by their rank, lowest first, and then by serial. For pins that wait to be pinned in
 * Kubo, the rank is the priority: 0 for a recently requested pin, or else a combination of the
 * RANK_* bits below. Pins with the status "remote" have the state of their handover in its place.
 *
 * Any thread may read; only the writer thread writes.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/store.h"
#include "types/cid.h"
#include "types/status_fault.h"

#define STATUS_ERROR_MAX 512 /* bytes of an error text; longer texts are truncated */

/* Rank bit of a pin with low priority. Examples are a pin that was requested long ago, an imported
 * pin, and a pin that has been retried often. */
#define RANK_LATE 1

/* Rank bit of a pin whose content Kubo has failed to pin before. */
#define RANK_FAILED 2

/* The status of one pin on this peer. */
struct status_row {
	enum status status;
	union {
		uint8_t rank;     /* RANK_* bits; pins with a lower rank are listed first */
		uint8_t handover; /* for STATUS_REMOTE: an enum handover_state of the tracker */
	};
	/* True if the pin had the status "pinned" before it was changed, for example renamed. Each
	 * change resets the status to "pin_queued", but Kubo probably still has the content. */
	bool was_pinned;
	/* True if this peer could not pin the content, and therefore reallocated the pin to another
	 * peer. The flag stays set until the content is pinned here. */
	bool passed_on;
	uint32_t attempts; /* number of attempts to pin the content */
	int64_t since_ns;  /* Unix time of the last change of the status */
	int64_t retry_s;   /* Unix time of the next attempt; 0 if none is scheduled */
	/* The error text, which is not terminated. It is valid until the transaction ends. */
	const char *error;
	size_t error_len;
};

/* Returns whether Kubo has pinned the content for this pin, and this peer has not released that
 * copy. Kubo may have lost its pin since. */
static inline bool status_was_pinned(const struct status_row *row)
{
	return row->was_pinned || row->status == STATUS_PINNED ||
	       row->status == STATUS_UNEXPECTEDLY_UNPINNED;
}

/* Returns why the pin has failed, or FAULT_NONE unless its status is STATUS_PIN_ERROR. */
static inline enum status_fault status_failure(const struct status_row *row)
{
	return row->status == STATUS_PIN_ERROR ? status_fault(row->error, row->error_len)
					       : FAULT_NONE;
}

/* A cursor among the pins with one status. A zeroed cursor is before the first pin. */
struct status_place {
	union {
		uint8_t rank, handover;
	};
	uint64_t serial;
};

/* Reads the status of the pin @serial. Returns 0, or -ENOENT if the pin has none. */
int status_get(const struct store_txn *txn, uint64_t serial, struct status_row *ret);

/* Reads the status of the pin @cid. Returns 0, or -errno: -ENOENT if there is no such pin. */
int status_find(const struct store_txn *txn, const struct cid *cid, struct status_row *ret);

/* Returns whether @cid is a pin with STATUS_PINNED. */
bool status_is_pinned(const struct store_txn *txn, const struct cid *cid);

/* Advances @place to the next pin with @status. Returns 0, or -ENOENT at the end. */
int status_next(const struct store_txn *txn, enum status status, struct status_place *place);

/* Moves @place back to the previous pin with @status and the same rank. Returns 0, or -ENOENT if
 * there is none. */
int status_before(const struct store_txn *txn, enum status status, struct status_place *place);

/* Sets the status of the pin @serial, and updates the status index, the counters, the scheduled
 * retry, and the record of a version (records.h). Returns 0 or -errno. */
int status_put(struct store_txn *txn, uint64_t serial, const struct status_row *row);

/* Deletes the status of the pin @serial and its scheduled retry, if they exist. Returns 0 or
 * -errno. */
int status_del(struct store_txn *txn, uint64_t serial);

/* Returns whether any pin or entry of the unpin queue was pinned in Kubo. Also returns true if they
 * cannot be read. */
bool status_any_was_pinned(const struct store_txn *txn);

/* Returns whether earlier statuses of this peer are lost, as after a reset. Kubo may then have the
 * content of any pin, even if status_was_pinned returns false. The result is also true if the mark
 * cannot be read. */
bool status_history_is_lost(const struct store_txn *txn);

/* Sets or clears the mark that status_history_is_lost reads. Returns 0 or -errno. */
int status_set_history_lost(struct store_txn *txn, bool is_lost);

/* Delay between the removal of a pin and its unpin in Kubo. The mount shows each pin as a file. A
 * program may delete that file and at once create it again, which removes the pin and adds it back.
 * The delay keeps peers from unpinning the content in between. The delay is short because
 * ipfs-cluster-ctl expects the content to be unpinned one second after the removal. */
#define UNPIN_DELAY_NS 500000000LL

/* Special value of unpin_row.due_ns for a CID that Kubo pins temporarily while a client uploads
 * content, as in POST /add. The peer queues the unpin in advance, so that the temporary pin is not
 * forgotten if the process is killed. An entry with this value becomes due only after a restart.
 * When the upload ends normally, the peer deletes the entry, or replaces it by one that is due at
 * once. */
#define UNPIN_UPLOAD_NS INT64_MAX

/*
 * Special value of unpin_row.due_ns for a last version that a user has asked to drop
 * (notes_release), and for a version whose last record has ended (records.h). A last version is a
 * version of a folder in files/ that has left the pinset, but is still pinned in Kubo. The unpin is
 * due at once.
 *
 * This value also skips a wait that applies to ordinary unpins. After `ipfs-cluster-ctl pin update
 * OLD NEW`, Kubo reuses the blocks of OLD to pin NEW. So the peer normally does not unpin OLD while
 * NEW still waits to be pinned.
 */
#define UNPIN_RELEASED_NS 1

/* An entry of the unpin queue. */
struct unpin_row {
	uint64_t sequence; /* identifies the entry, and orders the queue */
	/* Earliest Unix time of the unpin, or UNPIN_UPLOAD_NS or UNPIN_RELEASED_NS. */
	int64_t due_ns;
	uint32_t attempts; /* number of failed attempts to unpin the CID */
	/*
	 * Unix time of the last event of this entry. Initially it is @due_ns, or the time of
	 * queueing if @due_ns is UNPIN_UPLOAD_NS or UNPIN_RELEASED_NS. The peer sets it to the
	 * current time when:
	 * - an attempt to unpin the CID fails;
	 * - a client asks to retry the failed unpin (a "recover" request).
	 */
	int64_t since_ns;
	struct cid cid;
	char error[STATUS_ERROR_MAX]; /* why the last attempt failed, or an empty string */
};

/* Returns whether @row stands for the temporary pin of an upload. */
static inline bool unpin_is_temporary(const struct unpin_row *row)
{
	return row->due_ns == UNPIN_UPLOAD_NS;
}

/* Returns whether the space of @row is wanted back, even if an unfinished pin could reuse it. */
static inline bool unpin_is_urgent(const struct unpin_row *row)
{
	return row->due_ns == UNPIN_RELEASED_NS;
}

/* Reads the first entry of the unpin queue with a sequence number above @after. Returns 0, -ENOENT
 * at the end, or another -errno. It sets ret->sequence even if the entry cannot be decoded. */
int unpin_next(const struct store_txn *txn, uint64_t after, struct unpin_row *ret);

/*
 * Finds the entry of @cid in the unpin queue. Returns 0, or -ENOENT if no entry is found. An entry
 * does not prove that @cid is absent from the pinset: a user may have pinned the CID again since it
 * was queued.
 *
 * The search uses an index of the queue. A store from pinfs 0.1.0 lacks that index, so pinfs tries
 * to create it at each start. Until that succeeds, the function searches only the first 1024
 * entries.
 */
int unpin_find(const struct store_txn *txn, const struct cid *cid, struct unpin_row *ret);

/* Appends the binary CID @cid to the unpin queue, replacing an earlier entry for it. @due_ns is the
 * earliest Unix time of the unpin, or UNPIN_UPLOAD_NS or UNPIN_RELEASED_NS. Returns 0 or -errno. */
int unpin_add(struct store_txn *txn, const uint8_t *cid, size_t n, int64_t due_ns);

/* Like unpin_add, for the temporary pin of an upload. */
int unpin_add_temporary(struct store_txn *txn, const struct cid *cid);

/* Like unpin_add, for a pin that leaves the pinset or becomes a direct pin. @was_pinned is what
 * status_was_pinned says about that pin. The unpin is needed in any case, since Kubo may have
 * completed a pin whose result was not recorded. */
int unpin_add_pin(struct store_txn *txn, const uint8_t *cid, size_t n, int64_t due_ns,
		  bool was_pinned);

/* Returns whether @cid is in the unpin queue, and was pinned in Kubo as far as this peer knows.
 * Only the entries that unpin_add_pin has added without @was_pinned are known not to be. Also
 * returns true if the queue cannot be read. */
bool unpin_was_pinned(const struct store_txn *txn, const struct cid *cid);

/* Makes unpin_was_pinned true for the entry of @cid, if there is one. Returns 0 or -errno. */
int unpin_assume_pinned(struct store_txn *txn, const struct cid *cid);

/* Overwrites the queue entry row->sequence with @row, which must have the same CID. Returns 0 or
 * -errno. */
int unpin_put(struct store_txn *txn, const struct unpin_row *row);

/* Deletes the entry @sequence from the unpin queue, if it exists. Returns 0 or -errno. */
int unpin_del(struct store_txn *txn, uint64_t sequence);

/* Returns whether one of the first entries of the unpin queue waits for its first attempt. The
 * temporary pins of uploads do not count. */
bool unpin_has_untried(const struct store_txn *txn);

/* Sets *ret to the length of the unpin queue. Returns 0 or -errno. */
int unpin_count(const struct store_txn *txn, uint64_t *ret);
