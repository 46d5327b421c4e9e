/*
 * The records are this peer's own history of files/. They are not replicated, so no other machine
 * can change them. A record has the pin of one present version, and the time during which this peer
 * has held it:
 * - It *opens* in the transaction in which the version gets the status `pinned`, or its
 *   partial copy becomes usable (holes.h).
 * - It *closes* in the transaction in which that pin changes or leaves the pinset, or gets the
 *   status `remote`. A pin that is still a present version opens another record when it is pinned
 *   again.
 * - It *ends* when records_end deletes it. timeline.h says when that is due.
 *
 * Invariant: Kubo's pin of a CID stays while the CID has a record. The tracker *postpones* such an
 * unpin, and the end of the last record queues it again. So a record never causes an unpin that
 * would not have happened without it.
 *
 * Records survive imports and store_clean. Any thread may read; only the writer thread writes. The
 * layout is in docs/dev/formats.md, "Store".
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "store/pinset.h"
#include "types/name.h"

/* Whether a record is open, or else why it has closed. The values are stored. */
enum record_state {
	RECORD_OPEN,
	/* The pin has got other options or holders, and is still a present version of its name. */
	RECORD_EDITED,
	RECORD_REPLACED, /* The pin has become an earlier version, because of a newer one. */
	RECORD_RETIRED,  /* It has become an earlier version for any other reason. */
	/* It has left the pinset, or lost its name or its metadata, and left no earlier version. */
	RECORD_VANISHED,
	RECORD_RESET, /* The whole store was emptied. */
	RECORD_STATE_NR
};

#define RECORD_KEY_BYTES 31

/* Identifies a record. The keys of one name are adjacent, in the order in which their records have
 * opened. A zeroed key is before the first one. */
struct record_key {
	uint8_t bytes[RECORD_KEY_BYTES];
};

/* A record. Its pointers are valid until the transaction ends or makes its next change. */
struct version_record {
	struct record_key key;
	enum record_state state;
	/* Unix times in milliseconds, by this peer's clock. @closed_ms is later than @opened_ms, or
	 * INT64_MAX while the record is open. */
	int64_t opened_ms, closed_ms;
	uint64_t size;      /* see version_info.size */
	const char *folder; /* the name of the pin, as name_folder escapes it; not terminated */
	size_t folder_len;
	const uint8_t *cid;
	size_t cid_len;
	const uint8_t *value; /* the pin at the opening, encoded as protobuf */
	size_t value_len;
};

/* Returns whether @record has closed for a later state of its name, and not for a removal. */
static inline bool record_has_successor(const struct version_record *record)
{
	return record->state == RECORD_REPLACED || record->state == RECORD_EDITED;
}

/* Reads the record @key. Returns 0, or -ENOENT if there is none. */
int records_get(const struct store_txn *txn, const struct record_key *key,
		struct version_record *ret);

/* Reads the record after the key @after, which may point into @ret. With a @folder, only records of
 * that name count. Returns 0, or -ENOENT at the end. Skips rows that cannot be decoded. */
int records_next(const struct store_txn *txn, const char *folder, const struct record_key *after,
		 struct version_record *ret);

/* Returns whether two records belong to the same name. */
bool record_keys_share_name(const struct record_key *a, const struct record_key *b);

/* Returns the serial (store.h) that @record got when it opened. */
uint64_t record_serial(const struct version_record *record);

/* Copies the CID of @record to @ret. */
void record_cid(const struct version_record *record, struct cid *ret);

/* Copies the name of @record to @ret, with a terminating zero. */
void record_folder(const struct version_record *record, char ret[NAME_FOLDER_MAX + 1]);

/* Decodes the pin of @record, like pinset_decode. Returns 0 or -errno. */
int record_decode(const struct version_record *record, struct pin *ret);

/* What the records say about one CID. */
struct cid_records {
	int status;        /* 0 if the CID has a record, -ENOENT if not, or the error of reading */
	bool may_exist;    /* @status is not -ENOENT. */
	bool is_open;      /* One of its records is open. */
	bool is_postponed; /* Kubo would have unpinned the CID if it had no record. */
};

/* Returns what the records say about @cid. */
struct cid_records records_of_cid(const struct store_txn *txn, const struct cid *cid);

/* Returns whether the pinset lacks the pin of the open @record, or has it with another value. */
bool records_is_outdated(const struct store_txn *txn, const struct version_record *record);

/* Counts the CIDs whose unpin is postponed, up to @max. */
uint64_t records_count_postponed(const struct store_txn *txn, uint64_t max);

/* ---- changes ---- */

/* Opens a record for the pin @serial, if this store keeps records, and the pin is a present version
 * with a whole or usable copy that has none. Returns 0 or -errno. */
int records_open(struct store_txn *txn, uint64_t serial);

/* Closes the open records that are outdated. Call it after a bulk import has replaced the pinset,
 * or if a scan has found such a record. Returns 0 or -errno. */
int records_close_outdated(struct store_txn *txn);

/* Records that the unpin of @cid is postponed. Returns 0, or -ENOENT if the CID has no record. */
int records_postpone_unpin(struct store_txn *txn, const struct cid *cid);

/* The record before one that ends takes over its time (timeline.h). If the name was removed at the
 * end of that time, this function lets @previous close then, so that it does not last until the
 * name returns. Returns whether it has changed @previous. */
bool record_inherit_removal(struct version_record *previous, const struct version_record *ended);

/* Ends the record @key, if it exists, and applies record_inherit_removal. Returns 0 or -errno. */
int records_end(struct store_txn *txn, const struct record_key *key);

/* Selects closed records. Each field that is not zero narrows the choice. */
struct record_choice {
	const char *folder;
	const struct cid *cid;
	bool is_unallocated; /* The pinset does not allocate the version to this peer. */
};

/* Returns whether any record fits @choice. */
bool records_have(const struct store_txn *txn, const struct record_choice *choice);

/* Ends the records that fit @choice. Returns their number, or -errno. */
int records_end_chosen(struct store_txn *txn, const struct record_choice *choice);

/* ---- private to store/ ---- */

/* Closes the open record of the binary @cid, if there is one. @after is the new value of its pin,
 * or NULL if the pin is removed. Returns 0 or -errno. */
int records_close(struct store_txn *txn, const uint8_t *cid, size_t n, const struct pin *after);

/* Opens or closes the record of the pin @serial, which has just got @status. Returns 0 or -errno.
 */
int records_note_status(struct store_txn *txn, uint64_t serial, enum status status);

/* Prepares a reset: works like records_open, but also for a copy that this peer has only to pass it
 * on. If the peer was its holder before, the record of that time lasts until the reset instead. */
int records_open_unshared(struct store_txn *txn, uint64_t serial);

/* Closes all open records as RECORD_RESET. Returns 0 or -errno. */
int records_close_all(struct store_txn *txn);
