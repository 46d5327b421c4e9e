/*
 * The byte layouts of the tables, and functions for building rows that the files of store/ share.
 * This header is private to store/ and the tests. Functions that take a transaction run on the
 * writer thread; the others may run on any thread.
 *
 * A serial is the number of a pin's row. A folder name is a pin's name as by-name/ shows it, and a
 * name number identifies it in the name index. A key number (kid) stands for a CID in the tables of
 * the CRDT.
 */
#pragma once

#include "store/internal.h"
#include "store/pinset.h"

/* The header of a row in TABLE_PINS, followed by the CID and the protobuf. struct pin_row explains
 * the fields that both structs have. */
struct pin_row_head {
	uint64_t kid;
	uint64_t priority;
	int64_t timestamp;
	int64_t expire_at; /* expiry in Unix seconds, or PIN_TIME_UNSET */
	/* The name number of the pin's name. It is 0 if the row is unreadable. It is also 0 if the
	 * pin was added together with many others, and its name was left to be indexed later
	 * (names_later.h). */
	uint64_t name;
	uint32_t document_len, line_len;
	/* The low 3 bits are PIN_ROW_* flags. The high 13 bits are the fractional part of
	 * @changed_s, in units of 1/8192 s. */
	uint16_t flags;
	uint16_t cid_len;
	/* Unix time of the last change on this peer; 0 if an older release wrote the row. */
	uint32_t changed_s;
};

/*
 * Records in @head the time at which a pin changed. The mtime of the pin's file in the mount is
 * derived from that time. @old is the replaced row, or NULL for a new pin. The caller sets @equal
 * if the pin's value is unchanged; the function then copies the time of @old.
 *
 * Backup programs skip a file whose mtime has not advanced, and many compare whole seconds. So each
 * change moves the mtime to a later second:
 * - If head->timestamp is in a later second than the old mtime, the new mtime lies within the
 *   timestamp's second, as close to @now_ns as possible. This is the normal case. For a new pin,
 *   the function takes 0 as the old mtime.
 * - Otherwise the new mtime is @now_ns, but at least the start of the second after the old mtime.
 */
void pin_row_date(struct pin_row_head *head, const struct pin_row *old, bool equal, int64_t now_ns);

/* Returns the key number in the bytes of a row, without checking the row. */
static inline uint64_t pin_row_kid(const MDB_val *row)
{
	return get_u64(row);
}

/* Writes the row @serial and its checksums. The caller must know that the arguments are undamaged,
 * and they must not point into the store. Returns 0 or -errno. */
int pin_row_write(struct store_txn *txn, uint64_t serial, const struct pin_row_head *head,
		  const struct cid *cid, const uint8_t *value, size_t len);

/* Replaces the head and the checksums of the row @serial, which the caller has checked in this
 * transaction. Returns 0 or -errno. */
int pin_row_write_head(struct store_txn *txn, uint64_t serial, const struct pin_row_head *head);

/* Deletes the row @serial with its checksums and its status. Returns 0 or -errno. */
int pin_row_erase(struct store_txn *txn, uint64_t serial);

/* Works like pinset_key, but does not compare the entry with its row. */
int key_row_read(const struct store_txn *txn, const struct sortkey *key, struct key_row *ret);

/* Checks the row to which the @entry of @key points, and that it belongs to @key. Returns 0,
 * -EUCLEAN or another -errno. */
int key_row_check(const struct store_txn *txn, const MDB_val *key, const struct key_row *entry);

struct pin;

/* Decodes @value into the initialized @pin. From that pin, sets the fields document_len, line_len,
 * timestamp and expire_at of @head. If @value is not a valid pin, sets PIN_ROW_UNREADABLE in @head,
 * which is not an error. Returns 0 or -errno. */
int pin_row_describe(const struct cid *cid, const uint8_t *value, size_t len, struct pin *pin,
		     struct pin_row_head *head);

/* Returns 1 if @old is a recursive pin and its new @value is a direct pin, 0 if not, or -ENOMEM.
 * Kubo refuses the direct pin until the recursive one is removed. */
int pin_row_becomes_direct(const struct pin_row *old, const uint8_t *value, size_t len);

/* The header of a row in TABLE_STATUS, followed by the error text. struct status_row explains the
 * fields. */
struct status_head {
	int64_t since_ns;
	int64_t retry_s;
	uint32_t attempts;
	uint8_t status;
	uint8_t rank;
	uint8_t was_pinned;
	/* True if this peer could not pin the content, and therefore reallocated the pin to another
	 * peer. pinfs 0.1.0 ignores this field, and writes 0. */
	uint8_t passed_on;
};

/* Value of TABLE_NAME_IDS: the number of pins with this name, followed by the folder name. */
struct name_head {
	uint64_t count;
};

/* Says whether a row of TABLE_ELEMENTS records that a CRDT block has added a pin (an element), or
 * that this addition was removed (a tombstone). */
enum element_kind {
	ELEMENT_ADDED,
	ELEMENT_TOMBSTONE
};

#define NAME_PIN_KEY 16  /* bytes of a key: name number, serial */
#define BY_STATUS_KEY 10 /* bytes of a key: status, rank, serial */
#define DUE_KEY 17       /* bytes of a key: enum due_kind, Unix time, serial */
#define ELEMENT_KEY 17   /* bytes of a key: key number, enum element_kind, block number */

/* Writes a key of TABLE_NAME_PINS to @out, and returns an MDB_val that points to it. */
static inline MDB_val name_pin_key(uint8_t out[NAME_PIN_KEY], uint64_t name, uint64_t serial)
{
	put_be64(out, name);
	put_be64(out + 8, serial);
	return val_of(out, NAME_PIN_KEY);
}

/* Writes a key of TABLE_BY_STATUS to @out, and returns an MDB_val that points to it. */
static inline MDB_val by_status_key(uint8_t out[BY_STATUS_KEY], enum status status, uint8_t rank,
				    uint64_t serial)
{
	out[0] = (uint8_t)status;
	out[1] = rank;
	put_be64(out + 2, serial);
	return val_of(out, BY_STATUS_KEY);
}

/* Writes a key of TABLE_DUE to @out, and returns an MDB_val that points to it. A negative time is
 * stored as 0. */
static inline MDB_val due_key(uint8_t out[DUE_KEY], enum due_kind kind, int64_t second,
			      uint64_t serial)
{
	out[0] = (uint8_t)kind;
	put_be64(out + 1, second < 0 ? 0 : (uint64_t)second);
	put_be64(out + 9, serial);
	return val_of(out, DUE_KEY);
}

/* Writes a key of TABLE_ELEMENTS to @out, and returns an MDB_val that points to it. */
static inline MDB_val element_key(uint8_t out[ELEMENT_KEY], uint64_t kid, enum element_kind kind,
				  uint64_t block)
{
	put_be64(out, kid);
	out[8] = (uint8_t)kind;
	put_be64(out + 9, block);
	return val_of(out, ELEMENT_KEY);
}

/* Adds the pin @serial to the name index under the pin name @name, unless the pin is already listed
 * there. Sets *ret_name to the name number, which is assigned if the name is new. Returns 0 or
 * -errno. */
int names_add(struct store_txn *txn, const char *name, size_t n, uint64_t serial,
	      uint64_t *ret_name);

/* Adds a pin to the name index like names_add, but takes a name that name_folder has encoded.
 * Returns 1 if the name was in the index before, 0 if it is new, or -errno. */
int names_add_folder(struct store_txn *txn, const char *folder, size_t n, uint64_t serial,
		     uint64_t *ret_name);

/* Removes the pin @serial from the index entry with the name number @name, and deletes the name if
 * that was its last pin. Returns 0 even if the pin was not listed, or -ENOENT if the name does not
 * exist. */
int names_remove(struct store_txn *txn, uint64_t name, uint64_t serial);
