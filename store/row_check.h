/*
 * Decides whether one row of the pinset is damaged. This header is private to store/ and the tests.
 *
 * A row is *sealed* if its head has the stored checksum (sums.h), and the checksum of its body then
 * decides. A row that a release before 0.3.0 has written has no checksums, or a head that differs
 * from the sealed one. So any other row is damaged only if it contradicts itself or the other
 * tables.
 *
 * The module has no state, so any thread may call it.
 */
#pragma once

#include "store/sums.h"
#include "types/name.h"

/* A row as it is stored. Its pointers are valid until the transaction ends or makes a change. */
struct stored_row {
	uint64_t serial;
	MDB_val bytes;
	struct row_sum sum; /* The stored checksums. */
	struct pin_row_head head;
	const uint8_t *body; /* The CID and the value. */
	size_t body_len;
};

enum row_verdict {
	ROW_INTACT,       /* The row is sealed, and its body has the checksum. */
	ROW_PLAUSIBLE,    /* The row is not sealed, and nothing contradicts it. */
	ROW_WRONG_BODY,   /* The row is sealed, but its body has another checksum. */
	ROW_CONTRADICTED, /* The row is not sealed, and is damaged. */
};

/* Says with what a row that is not sealed is compared. */
enum row_depth {
	ROW_QUICKLY,    /* The comparison is fast, and is valid in the middle of a change. */
	ROW_THOROUGHLY, /* The comparison includes all tables. */
};

/* Fills *@ret from the @bytes of the row @serial. @cache may be NULL. Returns an enum row_verdict,
 * -EBADMSG if LMDB has a wrong length for the row, so that its page is damaged, or another -errno.
 */
int row_check(const struct store_txn *txn, uint64_t serial, const MDB_val *bytes,
	      enum row_depth depth, struct sums_cache *cache, struct stored_row *ret);

/* Judges @row without its checksums. Returns ROW_PLAUSIBLE, ROW_CONTRADICTED or -errno. */
int row_check_unsealed(const struct store_txn *txn, const struct stored_row *row,
		       enum row_depth depth);

/* Finds the row @serial, and checks it thoroughly. Returns the same as row_check, or -ENOENT. */
int row_check_serial(const struct store_txn *txn, uint64_t serial, struct stored_row *ret);

/* Advances @row to the next serial. Start with the serial 0. The table may change between two
 * calls. Returns the same as row_check, or -ENOENT at the end. */
int row_check_next(const struct store_txn *txn, enum row_depth depth, struct stored_row *row);

/* Returns 1 if @head and its name number describe the pin of @cid with the @len bytes at @value, 0
 * if not, or -errno. */
int row_check_value(const struct store_txn *txn, const struct pin_row_head *head,
		    const struct cid *cid, const uint8_t *value, size_t len);

/* Returns 1 if the history allows the priority and the flag PIN_ROW_PENDING of @head, 0 if not, or
 * -errno. */
int row_check_priority(const struct store_txn *txn, const struct pin_row_head *head);

/* Reads the entry of the CID in @row from TABLE_KEYS. The row may be damaged. Returns 0, -ENOENT or
 * another -errno. */
int row_check_find_key(const struct store_txn *txn, const struct stored_row *row,
		       struct key_row *ret);

/* Returns the key number of the row with @head, which is not sealed, and has the entry @key. */
uint64_t row_check_choose_kid(const struct store_txn *txn, const struct pin_row_head *head,
			      const struct key_row *key);

/* Writes the folder name of the readable, undamaged @row. Returns its length, or -errno. */
int row_check_folder(const struct stored_row *row, char ret[NAME_FOLDER_MAX + 1]);

/* Returns whether the name @number has the @n bytes at @folder as its text. */
bool row_check_name(const struct store_txn *txn, uint64_t number, const char *folder, size_t n);
