/*
 * The pinset as rows. Rows are found by CID, and listed by serial (the order of arrival; serials
 * are inode numbers and cookies) or by key (the order of the dump). Each row records the exact
 * length of its JSON document and of its line in the dump.
 *
 * In crdt mode a key retains its number (kid) for ever, because its elements and tombstones refer
 * to it. The serial of its row changes when a CID is pinned again after an unpin.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/sortkey.h"
#include "store/store.h"
#include "types/pin.h"

enum {
	/* The value is not a valid pin or the key not a CID: never listed. */
	PIN_ROW_UNREADABLE = 1 << 0,
	PIN_ROW_PENDING = 1 << 1, /* acknowledged, but not in a delta yet (crdt.batching) */
	/* Its last change did not advance the timestamp, so the time of that change is the time of
	 * modification. */
	PIN_ROW_SAME_TIME = 1 << 2,
};

/* Pointers are valid until the transaction ends; in a write transaction, until its next change. */
struct pin_row {
	uint64_t serial;
	uint64_t kid;
	uint64_t priority;               /* height of the delta that set the value */
	int64_t timestamp;               /* Unix seconds */
	int64_t modified_ns;             /* see pin_row_date */
	int64_t changed_ns;              /* when this peer made the last change of the value */
	uint64_t name;                   /* see pinset_name_number */
	uint32_t document_len, line_len; /* in bytes, including the final newline */
	uint32_t flags;
	const uint8_t *cid;
	size_t cid_len;
	const uint8_t *value; /* protobuf */
	size_t value_len;
};

/* -ENOENT: the CID is not pinned, or its row is unreadable. */
int pinset_find(const struct store_txn *t, const struct cid *cid, struct pin_row *ret);
int pinset_row(const struct store_txn *t, uint64_t serial, struct pin_row *ret);
/* Decodes the row's value; its strings point into the transaction. */
int pinset_decode(const struct pin_row *row, struct pin *ret, struct err *e);
/* Finds the pin of a CID and decodes it. */
int pinset_read(const struct store_txn *t, const struct cid *cid, struct pin *ret, struct err *e);

/* A listing examines at most this number of rows in one transaction, which takes a few
 * milliseconds, and then continues after the last one: the transaction keeps deleted pages in the
 * file, and other clients of the thread wait. */
#define PINSET_TURN_ROWS 2000

struct pinset_iter {
	const struct store_txn *t;
	void *cursor;
	/* Second cursor, for iteration by key: adjacent lines of the dump are often adjacent
	 * rows. */
	void *rows;
	bool by_key, back, started;
	uint64_t after;
	uint64_t row; /* serial at which the second cursor stands; 0: unknown */
};

/* Iterates over rows with a serial above @after, in ascending order. */
int pinset_iter_serials(const struct store_txn *t, uint64_t after, struct pinset_iter *ret);
/* Iterates over rows with a serial below @before (0: all), in descending order. */
int pinset_iter_back(const struct store_txn *t, uint64_t before, struct pinset_iter *ret);
/* Iterates over all rows in the order of the dump, starting at key @from (NULL: the first one). */
int pinset_iter_keys(const struct store_txn *t, const struct sortkey *from,
		     struct pinset_iter *ret);
int pinset_next(struct pinset_iter *it, struct pin_row *ret); /* -ENOENT at the end */
void pinset_iter_end(struct pinset_iter *it);

/* One turn of a listing: passes the next PINSET_TURN_ROWS rows after *@at to @each, or with @back
 * those before it (0: all), and advances *@at. @each returns 0, 1 to end the turn, -ENOENT to end
 * the listing, or another -errno. 1: call it again; 0: the end. */
int pinset_turn(const struct store_txn *t, bool back, uint64_t *at,
		int (*each)(void *arg, const struct pin_row *row), void *arg);

/* ---- names ---- */

/* Returns the folder names in by-name/ in the order of their numbers, starting above @after.
 * -ENOENT at the end. */
int names_next(const struct store_txn *t, uint64_t after, uint64_t *ret_number, const char **ret,
	       size_t *ret_len, uint64_t *ret_count);
int names_find(const struct store_txn *t, const char *folder, size_t n, uint64_t *ret_number);
/* Finds the number of the row's name. Use this in place of pin_row.name, which stays 0 if the name
 * was indexed later than the row was written. -ENOENT: the name is not indexed yet. */
int pinset_name_number(const struct store_txn *t, const struct pin_row *row, uint64_t *ret);
int names_get(const struct store_txn *t, uint64_t number, const char **ret, size_t *ret_len,
	      uint64_t *ret_count);
/* Returns the next pin with this name whose serial is above @after. */
int names_next_pin(const struct store_txn *t, uint64_t number, uint64_t after,
		   uint64_t *ret_serial);

/* ---- due times ---- */

enum due_kind {
	DUE_EXPIRY,
	DUE_RETRY
};
/* Returns the next entry of a kind in the order of time, after (@second, @serial). -ENOENT at the
 * end. Entries of other kinds are not read, because there may be many that are never processed (a
 * follower leaves expired pins to other peers). */
int due_next(const struct store_txn *t, enum due_kind kind, int64_t *second, uint64_t *serial);

/* ---- changes; write transactions only ---- */

struct key_row {
	uint64_t kid;
	uint64_t serial; /* serial 0: the key has no value */
};

int pinset_key(const struct store_txn *t, const struct sortkey *key, struct key_row *ret);
/* The same, but assigns a number to a key that has none. */
int pinset_key_make(struct store_txn *t, const struct sortkey *key, struct key_row *ret);
/* Prepares a key that does not exist. pinset_key_save stores it, or pinset_set. */
void pinset_key_new(struct store_txn *t, struct key_row *ret);
int pinset_key_save(struct store_txn *t, const struct sortkey *key, const struct key_row *row);
/* Deletes the key of an unpinned CID. Only allowed when no elements refer to its number. */
int pinset_key_drop(struct store_txn *t, const struct sortkey *key);
/* Reads any row, including unreadable ones. */
int pinset_raw(const struct store_txn *t, uint64_t serial, struct pin_row *ret);

/* Sets the value of a key: its row, lengths, name, due times and counters, and the status
 * pin_queued with @rank (0 before 1). When @cid is undefined, the key is not a pin. Updates
 * @key_row. */
int pinset_set(struct store_txn *t, const struct sortkey *key, struct key_row *key_row,
	       const struct cid *cid, const uint8_t *value, size_t len, uint64_t priority,
	       uint32_t flags, uint8_t rank);
/* Deletes the value, if there is one, and queues the CID to be unpinned; but see NOTE_KEPT. */
int pinset_unset(struct store_txn *t, const struct sortkey *key, struct key_row *key_row);
/* Names of rows that this transaction adds are indexed later, when the writer is idle. For merges
 * of many pins, each of which would dirty another page. */
void names_later(struct store_txn *t);
/* From now on, each change of a pin in this transaction appends a line to @record, as of
 * pin_json_change. Lines are left out when it is full. NULL: no longer. */
void pinset_record(struct store_txn *t, struct buf *record);
int due_put(struct store_txn *t, enum due_kind kind, int64_t second, uint64_t serial);
int due_del(struct store_txn *t, enum due_kind kind, int64_t second, uint64_t serial);
