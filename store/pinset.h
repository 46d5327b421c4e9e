/*
 * Reads and changes the pinset, which has one row per pin, and its indexes by name and by due time
 * (when a pin expires or is retried).
 *
 * Terms:
 * - The key of a pin is the sort key of its CID (sortkey.h). Key order is the order of the dump,
 *   which is the pinset as text.
 * - The value of a pin is its protobuf encoding.
 * - The serial of a row numbers the pins in the order of their arrival. The mount shows each pin as
 *   a file, pins/CID.json, and derives the file's inode number and directory offset from the
 *   serial. A CID gets a new serial when it is pinned again after an unpin.
 * - The key number (kid) is an integer that the store assigns to a key. The CRDT's records of
 *   additions (elements) and removals (tombstones) contain this number instead of the key. These
 *   records outlast the pin, so in crdt mode a key keeps its number after an unpin.
 * - A folder name is the name of a pin as name_folder (types/name.h) encodes it for the folder
 *   by-name/ of the mount. A name number identifies each folder name in the name index.
 *
 * No function returns a damaged row. An iteration by serial skips it, and all other functions fail
 * with -EUCLEAN. Either makes the store repair the row (pinset_check.h).
 *
 * Any thread may read; only the writer thread writes. Returned pointers are valid until the
 * transaction ends or makes its next change.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/sortkey.h"
#include "store/store.h"
#include "types/pin.h"

/* Bits of pin_row.flags. */
enum {
	/* The value is not a valid pin, or the key is not a CID. A CRDT block from another peer can
	 * contain such data. Listings skip such a row. */
	PIN_ROW_UNREADABLE = 1 << 0,
	/* This peer has stored the value and reported success to the client, but has not put the
	 * value into a CRDT block yet. This happens with the setting crdt.batching, which collects
	 * several changes for one block. */
	PIN_ROW_PENDING = 1 << 1,
	/*
	 * Selects the mtime of the pin's file in the mount:
	 * - Without this flag, the mtime lies within the second of the pin's timestamp
	 *   (pin_row.timestamp).
	 * - With this flag, the mtime is the time of the last change (pin_row.changed_ns).
	 *
	 * Backup programs may overlook a change unless it moves the mtime to a later second. So the
	 * store sets this flag if a pin changes, but its timestamp is not in a later second than
	 * its previous mtime.
	 */
	PIN_ROW_SAME_TIME = 1 << 2,
};

/* A stored pin. Its pointers are valid until the transaction ends or makes its next change. */
struct pin_row {
	uint64_t serial;
	uint64_t kid; /* the key number */
	/* Where in the cluster's history the value was set: the height of its CRDT block
	 * (blocks.h), or the index of its raft entry. */
	uint64_t priority;
	int64_t timestamp;   /* the pin's timestamp in Unix seconds */
	int64_t modified_ns; /* the mtime of the pin's file in the mount */
	int64_t changed_ns;  /* Unix time at which the value last changed on this peer */
	/* The name number, or 0 if the name was left to be indexed in the background because the
	 * pin was added together with many others. The field stays 0 after that indexing, so use
	 * pinset_name_number to get the number of any row. */
	uint64_t name;
	/* The lengths in bytes of two texts, each including its final newline:
	 * - @document_len: the pin as indented JSON, as in the mount's file pins/CID.json;
	 * - @line_len: the pin's line in the dump. */
	uint32_t document_len, line_len;
	uint32_t flags;     /* PIN_ROW_* bits; the higher bits are private */
	const uint8_t *cid; /* the CID in binary form */
	size_t cid_len;
	const uint8_t *value; /* the pin, encoded as protobuf */
	size_t value_len;
};

/* Reads the row of @cid. Returns 0, or -ENOENT if the CID is not pinned or its row is
 * unreadable. */
int pinset_find(const struct store_txn *txn, const struct cid *cid, struct pin_row *ret);

/* Checks that no damaged key hides the pin of @cid, which was not found. Call it where a wrong
 * -ENOENT would do harm. Returns 0, -EUCLEAN or another -errno. */
int pinset_confirm_absence(const struct store_txn *txn, const struct cid *cid);

/* Reads the row with @serial. Returns 0, or -ENOENT if the row does not exist or is unreadable. */
int pinset_row(const struct store_txn *txn, uint64_t serial, struct pin_row *ret);

/* Decodes @row into the initialized pin *ret, whose strings then point into the transaction's data.
 * Returns 0 or -errno. */
int pinset_decode(const struct pin_row *row, struct pin *ret, struct err *e);

/* Finds the pin of @cid, and decodes it like pinset_decode. Returns 0, or -ENOENT if the CID is not
 * pinned. */
int pinset_read(const struct store_txn *txn, const struct cid *cid, struct pin *ret, struct err *e);

/* Maximum number of rows that a listing reads in one transaction. Reading that many takes a few
 * milliseconds. A longer transaction would prevent the reuse of freed pages, and delay other
 * requests that the same thread serves. */
#define PINSET_TURN_ROWS 2000

/* The groups of checksums that an iteration has found. The fields are private to sums.c. */
struct sums_cache {
	struct sums_group {
		uint64_t number;
		const uint8_t *bytes;
	} last, *table;
	unsigned n_steps_back;
};

/* An iterator over the readable rows of the pinset. Its fields are private. */
struct pinset_iter {
	const struct store_txn *txn;
	void *cursor; /* LMDB cursor on the table that determines the order */
	/* LMDB cursor on the table of rows, used when iterating by key. It saves a search when
	 * adjacent keys have adjacent rows. */
	void *rows;
	/* @by_key selects key order instead of serial order, and @back descending order. @started
	 * is true once pinset_next has moved to a row. */
	bool by_key, back, started;
	/*
	 * The meaning depends on @by_key:
	 * - In serial order, it is the serial that was read last. Initially it is the serial that
	 *   was passed to pinset_iter_serials or pinset_iter_back.
	 * - In key order, it says where to start: 0 at the first key, 1 at the position of @cursor,
	 *   and 2 nowhere, because no key is left.
	 */
	uint64_t after;
	uint64_t row;    /* serial at which the cursor @rows stands; 0 if unknown */
	uint64_t n_rows; /* The number of rows that were returned in key order. */
	struct sums_cache sums;
};

/* Begins to iterate over the rows with a serial above @after, in ascending order. Returns 0 or
 * -errno. */
int pinset_iter_serials(const struct store_txn *txn, uint64_t after, struct pinset_iter *ret);

/* Begins to iterate over the rows with a serial below @before, in descending order. If @before is
 * 0, starts at the last row. Returns 0 or -errno. */
int pinset_iter_back(const struct store_txn *txn, uint64_t before, struct pinset_iter *ret);

/* Begins to iterate over the rows in key order, starting at the first key that is at least @from,
 * or at the very first key if @from is NULL. Returns 0 or -errno. */
int pinset_iter_keys(const struct store_txn *txn, const struct sortkey *from,
		     struct pinset_iter *ret);

/* Reads the first row with a serial above @after. Returns 0, -ENOENT if there is none, or another
 * -errno. */
int pinset_first_after(const struct store_txn *txn, uint64_t after, struct pin_row *ret);

/* Reads the next row of an iteration. Returns 0, or -ENOENT at the end. */
int pinset_next(struct pinset_iter *iter, struct pin_row *ret);

/* Closes an iterator. Call it before its transaction ends. */
void pinset_iter_end(struct pinset_iter *iter);

/*
 * Lists one page of the pinset: calls @each for up to PINSET_TURN_ROWS rows after the serial *at,
 * or before it if @back is set. Sets *at to the last serial visited; start with 0 in either
 * direction.
 *
 * @each returns 0 to continue, 1 to end this page, -ENOENT to end the listing, or another -errno to
 * fail. pinset_turn returns 1 if more rows may follow, 0 at the end of the listing, or -errno.
 */
int pinset_turn(const struct store_txn *txn, bool back, uint64_t *at,
		int (*each)(void *arg, const struct pin_row *row), void *arg);

/* ---- names ---- */

/* Reads the folder name with the lowest name number above @after. *ret is not NUL-terminated, and
 * *ret_count is the number of pins with that name. Returns 0, or -ENOENT at the end. */
int names_next(const struct store_txn *txn, uint64_t after, uint64_t *ret_number, const char **ret,
	       size_t *ret_len, uint64_t *ret_count);

/* Finds the name number of the folder name @folder, of @n bytes. Returns 0, or -ENOENT if the name
 * is not in the index. */
int names_find(const struct store_txn *txn, const char *folder, size_t n, uint64_t *ret_number);

/* Finds the name number of @row. Use this function instead of pin_row.name, which stays 0 if the
 * name was indexed in the background. Returns 0, or -ENOENT if the name is not indexed yet. */
int pinset_name_number(const struct store_txn *txn, const struct pin_row *row, uint64_t *ret);

/* Reads the folder name with the name number @number. *ret is not NUL-terminated, and *ret_count is
 * the number of pins with that name. Returns 0, or -ENOENT if the number is unknown. */
int names_get(const struct store_txn *txn, uint64_t number, const char **ret, size_t *ret_len,
	      uint64_t *ret_count);

/* Finds the lowest serial above @after among the pins with the name number @number. Returns 0, or
 * -ENOENT if there is none. */
int names_next_pin(const struct store_txn *txn, uint64_t number, uint64_t after,
		   uint64_t *ret_serial);

/* ---- due times ---- */

/* The events that can be scheduled for a pin. */
enum due_kind {
	DUE_EXPIRY, /* the pin expires */
	DUE_RETRY   /* a failed attempt to pin the content is retried */
};

/*
 * Advances *second (Unix time) and *serial to the next scheduled event of @kind, in the order of
 * time. Start with zeros. Returns 0, or -ENOENT at the end.
 *
 * Events of other kinds do not slow the search down. For example, DUE_EXPIRY events can pile up on
 * a peer with the setting follower_mode, which does not remove expired pins itself. The search for
 * DUE_RETRY events is still fast on that peer.
 */
int due_next(const struct store_txn *txn, enum due_kind kind, int64_t *second, uint64_t *serial);

/* ---- changes; write transactions only ---- */

/* What the store records for each key. This entry leads from the key to the pin's row. */
struct key_row {
	uint64_t kid;    /* the key number */
	uint64_t serial; /* serial of the key's row; 0 if the key is not pinned */
};

/* Reads the entry of @key. Although it is in this section, this function also accepts a read
 * transaction. Returns 0, or -ENOENT if the key is unknown. */
int pinset_key(const struct store_txn *txn, const struct sortkey *key, struct key_row *ret);

/* Reads the entry of @key, and creates one with a new key number if the key is unknown. Returns 0
 * or -errno. */
int pinset_key_make(struct store_txn *txn, const struct sortkey *key, struct key_row *ret);

/* Works like pinset_key_make, but leaves it to pinset_set to store a new entry. */
int pinset_key_prepare(struct store_txn *txn, const struct sortkey *key, struct key_row *ret);

/* Initializes *ret with a new key number. The entry is not stored until it is passed to
 * pinset_key_save or pinset_set. */
void pinset_key_new(struct store_txn *txn, struct key_row *ret);

/* Stores @row as the entry of @key. Returns 0 or -errno. */
int pinset_key_save(struct store_txn *txn, const struct sortkey *key, const struct key_row *row);

/* Deletes the entry of @key, whose CID is no longer pinned. The caller must ensure that no CRDT
 * element refers to the entry's key number. Returns 0 or -errno. */
int pinset_key_drop(struct store_txn *txn, const struct sortkey *key);

/* Reads the row with @serial, even if it has the flag PIN_ROW_UNREADABLE. Returns 0, or -ENOENT if
 * the row does not exist. */
int pinset_raw(const struct store_txn *txn, uint64_t serial, struct pin_row *ret);

/*
 * Adds or replaces the pin of @key, and updates the indexes and the counters. The pin gets the
 * status "pin_queued": it waits to be pinned in Kubo. Returns 0 or -errno.
 * - @key_row is the entry of @key. If key_row->serial is 0, the pin is new: the function then
 *   assigns a serial, writes it to key_row->serial, and stores the entry.
 * - @priority is the height of the CRDT block, or the index of the raft entry, that sets the value.
 * - @flags is 0 or PIN_ROW_PENDING.
 * - @rank orders the pin among the pins with that status, lowest first (status.h).
 *
 * If the row already has @value, only its priority and flags change, and the pin keeps its status.
 * If @cid is empty (length 0) or @value is not a valid pin, the row is stored as unreadable.
 */
int pinset_set(struct store_txn *txn, const struct sortkey *key, struct key_row *key_row,
	       const struct cid *cid, const uint8_t *value, size_t len, uint64_t priority,
	       uint32_t flags, uint8_t rank);

/*
 * Deletes the pin of @key, if there is one, and sets key_row->serial to 0. Returns 0 or -errno.
 *
 * Normally the function also queues the CID to be unpinned in Kubo. It queues no unpin if the pin
 * stores a version of a folder in files/, and the local Kubo has the content. That content may be
 * this peer's last copy of the folder, so the function records it in a NOTE_LAST_VERSION (notes.h)
 * instead.
 */
int pinset_unset(struct store_txn *txn, const struct sortkey *key, struct key_row *key_row);

/* After this call, pins that @txn adds are not entered in the name index at once, but later in the
 * background (names_later.h). This speeds up a transaction with many new pins, because otherwise
 * almost every pin would dirty a different page of the name index. */
void names_later(struct store_txn *txn);

/* Starts recording changes for the audit log: each later change of a pin in @txn appends a line to
 * @record. The line shows the pin before and after the change, as formatted by pin_json_change.
 * Lines that would take the buffer beyond 4 MiB are omitted. A NULL @record stops the recording. */
void pinset_record(struct store_txn *txn, struct buf *record);

/* Schedules an event of @kind for the pin @serial at the Unix time @second. Returns 0 or -errno. */
int due_put(struct store_txn *txn, enum due_kind kind, int64_t second, uint64_t serial);

/* Deletes the event that due_put scheduled with the same arguments, if it exists. Returns 0 or
 * -errno. */
int due_del(struct store_txn *txn, enum due_kind kind, int64_t second, uint64_t serial);
