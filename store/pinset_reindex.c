/* Derives the indexes from the rows. A damaged key misleads the search for its neighbours too, so
 * the tables are emptied and filled again, and not corrected in place. */
#include <string.h>

#include "store/blocks.h"
#include "store/pinset_repair.h"
#include "store/row_check.h"
#include "store/status.h"
#include "util/container.h"

static int each_row(struct store_txn *txn,
		    int (*fn)(struct store_txn *txn, const struct stored_row *row))
{
	struct stored_row row = { .serial = 0 };
	int r;

	/* The verdicts mean nothing while the indexes are incomplete. */
	while ((r = row_check_next(txn, ROW_QUICKLY, &row)) >= 0) {
		r = fn(txn, &row);
		if (r < 0)
			return r;
	}
	return r == -ENOENT ? 0 : r;
}

/* ---- keys ---- */

/* The bytes of the key follow this struct. */
struct saved_key {
	struct key_row entry;
	size_t len;
};

static int save_key(const struct store_txn *txn, const MDB_val *key, const MDB_val *val,
		    struct buf *out)
{
	struct saved_key saved = { .len = key->mv_size };
	struct stored_row row;
	int r;

	memcpy(&saved.entry, val->mv_data, sizeof(saved.entry));
	r = row_check_serial(txn, saved.entry.serial, &row);
	if (r < 0 && r != -ENOENT)
		return r;
	if (r < 0 || row.head.kid != saved.entry.kid)
		saved.entry.serial = 0;
	else if (row.head.cid_len > 0)
		return 0;
	r = buf_append(out, &saved, sizeof(saved));
	return r < 0 ? r : buf_append(out, key->mv_data, key->mv_size);
}

/* Saves the entries that no row can give: those of unpinned CIDs, and of keys that are no CID. */
static int save_keys(const struct store_txn *txn, struct buf *out)
{
	MDB_cursor *cursor;
	MDB_val key, val;
	int r = table_cursor(txn, TABLE_KEYS, &cursor);

	if (r < 0)
		return r;
	while (r == 0 && (r = cursor_move(cursor, &key, &val, MDB_NEXT)) == 0)
		r = save_key(txn, &key, &val, out);
	mdb_cursor_close(cursor);
	return r == -ENOENT ? 0 : r;
}

static int put_saved_keys(struct store_txn *txn, const struct buf *keys)
{
	struct saved_key saved;
	int r = 0;

	for (size_t at = 0; r == 0 && at < keys->len; at += sizeof(saved) + saved.len) {
		memcpy(&saved, keys->data + at, sizeof(saved));
		r = table_put(txn, TABLE_KEYS, val_of(keys->data + at + sizeof(saved), saved.len),
			      val_of(&saved.entry, sizeof(saved.entry)));
	}
	return r;
}

/* A CID that was pinned again while its key could not be found has two rows. This function deletes
 * the @earlier one, and gives its elements to the key number @kid, so that an unpin removes them.
 */
static int drop_duplicate(struct store_txn *txn, const struct key_row *earlier, uint64_t kid)
{
	struct stored_row row;
	uint64_t block = 0;
	int r = row_check_serial(txn, earlier->serial, &row);

	if (r < 0)
		return r;
	r = due_del(txn, DUE_EXPIRY, row.head.expire_at, row.serial);
	while (r == 0 && (r = living_next(txn, earlier->kid, &block)) == 0)
		r = elements_add(txn, kid, block);
	return r == -ENOENT ? pin_row_erase(txn, row.serial) : r;
}

static int index_key(struct store_txn *txn, const struct stored_row *row)
{
	const struct key_row entry = { .kid = row->head.kid, .serial = row->serial };
	struct key_row earlier;
	struct sortkey key;
	int r;

	if (row->head.cid_len == 0)
		return 0;
	sortkey_of_cid(row->body, row->head.cid_len, &key);
	r = key_row_read(txn, &key, &earlier);
	if (r == 0 && earlier.serial != 0)
		r = drop_duplicate(txn, &earlier, entry.kid);
	return r < 0 && r != -ENOENT ? r : pinset_key_save(txn, &key, &entry);
}

/* ---- names and expiries ---- */

/* Names get new numbers, so the row is written again, and with checksums. */
static int index_name(struct store_txn *txn, const struct stored_row *row)
{
	struct pin_row_head head = row->head;
	char folder[NAME_FOLDER_MAX + 1];
	int r;

	if (head.flags & PIN_ROW_UNREADABLE)
		return 0;
	r = row_check_folder(row, folder);
	if (r >= 0)
		r = names_add_folder(txn, folder, (size_t)r, row->serial, &head.name);
	if (r >= 0 && head.expire_at != PIN_TIME_UNSET)
		r = due_put(txn, DUE_EXPIRY, head.expire_at, row->serial);
	return r < 0 ? r : pin_row_write_head(txn, row->serial, &head);
}

int pinset_reindex(struct store_txn *txn)
{
	static const enum table tables[] = { TABLE_KEYS, TABLE_NAMES, TABLE_NAME_IDS,
					     TABLE_NAME_PINS };
	struct buf keys = BUF_INIT(0);
	int r = save_keys(txn, &keys);

	for (size_t i = 0; r == 0 && i < ARRAY_LEN(tables); i++)
		r = lmdb_errno(mdb_drop(txn->txn, txn->gen->dbi[tables[i]], 0));
	if (r == 0)
		r = put_saved_keys(txn, &keys);
	buf_deinit(&keys);
	if (r == 0)
		r = each_row(txn, index_key);
	return r < 0 ? r : each_row(txn, index_name);
}
