#include "store/pinset_scan.h"

#include <string.h>

#include "store/lost.h"
#include "store/row_check.h"
#include "util/order.h"

/* Returns 0 if the name index lists @row, -ENOENT if it does not, or another -errno. */
static int find_name(const struct store_txn *txn, const struct stored_row *row)
{
	char folder[NAME_FOLDER_MAX + 1];
	uint8_t key[NAME_PIN_KEY];
	uint64_t number;
	MDB_val val;
	int n, r;

	if (names_may_be_postponed(txn, row->serial, row->head.name))
		return 0;
	n = row_check_folder(row, folder);
	r = n < 0 ? n : names_find(txn, folder, (size_t)n, &number);
	if (r < 0)
		return r;
	if (!row_check_name(txn, number, folder, (size_t)n))
		return -ENOENT;
	return table_get(txn, TABLE_NAME_PINS, name_pin_key(key, number, row->serial), &val);
}

/* Works like find_name for all indexes. */
static int find_entries(const struct store_txn *txn, const struct stored_row *row)
{
	uint8_t due[DUE_KEY];
	struct key_row key;
	MDB_val val;
	int r;

	if (row->head.cid_len == 0)
		return 0;
	r = row_check_find_key(txn, row, &key);
	if (r == 0 && (key.serial != row->serial || key.kid != row->head.kid))
		return -ENOENT;
	if (r < 0 || row->head.flags & PIN_ROW_UNREADABLE)
		return r;
	if (row->head.expire_at != PIN_TIME_UNSET)
		r = table_get(txn, TABLE_DUE,
			      due_key(due, DUE_EXPIRY, row->head.expire_at, row->serial), &val);
	return r < 0 ? r : find_name(txn, row);
}

static int scan_row(const struct store_txn *txn, struct pinset_scan *scan, const MDB_val *key,
		    const MDB_val *val, struct sums_cache *cache)
{
	const uint64_t serial = get_u64(key);
	const bool is_in_order = serial > scan->serial && serial < txn->info.next_serial;
	struct stored_row row;
	int r;

	if (key->mv_size != sizeof(serial))
		return -EBADMSG;
	r = is_in_order ? row_check(txn, serial, val, ROW_THOROUGHLY, cache, &row)
			: ROW_CONTRADICTED;
	scan->serial = serial;
	scan->n_unsealed += r == ROW_PLAUSIBLE;
	scan->n_wrong_bodies += r == ROW_WRONG_BODY;
	scan->n_contradicted += r == ROW_CONTRADICTED;
	if (r != ROW_INTACT && r != ROW_PLAUSIBLE)
		return r < 0 ? r : 0;
	if (row.head.flags & PIN_ROW_UNREADABLE) {
		scan->n_lost += lost_note(txn, &row);
	} else {
		scan->pins++;
		scan->export_bytes += row.head.line_len;
	}
	r = find_entries(txn, &row);
	scan->n_wrong_entries += r == -ENOENT;
	return r == -ENOENT ? 0 : r;
}

/* scan_row has found the entry of each row, so this function looks for surplus entries. */
static int scan_key(const struct store_txn *txn, struct pinset_scan *scan, const MDB_val *key,
		    const MDB_val *val)
{
	struct key_row entry;
	MDB_val row;
	int r;

	if (key->mv_size == 0 || key->mv_size > SORTKEY_MAX || val->mv_size != sizeof(entry))
		return -EBADMSG;
	if (bytes_compare(scan->key.bytes, scan->key.len, key->mv_data, key->mv_size) >= 0)
		scan->n_wrong_entries++;
	scan->key.len = (uint16_t)key->mv_size;
	memcpy(scan->key.bytes, key->mv_data, key->mv_size);
	memcpy(&entry, val->mv_data, sizeof(entry));
	if (entry.serial == 0)
		return 0;
	r = table_get(txn, TABLE_PINS, val_u64(&entry.serial), &row);
	if (r < 0 && r != -ENOENT)
		return r;
	scan->n_wrong_entries += r < 0 || pin_row_kid(&row) != entry.kid;
	if (r < 0 && table_get(txn, TABLE_STATUS, val_u64(&entry.serial), &row) == 0)
		scan->n_unreachable++;
	return 0;
}

/* Moves @cursor to the first entry that the scan has not passed. */
static int resume(const struct pinset_scan *scan, MDB_cursor *cursor, MDB_val *key, MDB_val *val)
{
	const MDB_val passed =
	    scan->has_passed_rows ? val_of(scan->key.bytes, scan->key.len) : val_u64(&scan->serial);
	int r;

	if (scan->has_passed_rows ? scan->key.len == 0 : scan->serial == 0)
		return cursor_move(cursor, key, val, MDB_FIRST);
	*key = passed;
	r = cursor_move(cursor, key, val, MDB_SET_RANGE);
	if (r == 0 &&
	    bytes_compare(key->mv_data, key->mv_size, passed.mv_data, passed.mv_size) == 0)
		r = cursor_move(cursor, key, val, MDB_NEXT);
	return r;
}

/* Checks up to @n entries of the present table. Returns 0, or -ENOENT at its end. */
static int scan_table(const struct store_txn *txn, struct pinset_scan *scan, uint64_t n,
		      const atomic_bool *end)
{
	struct sums_cache cache = { 0 };
	MDB_cursor *cursor;
	MDB_val key, val;
	int r = table_cursor(txn, scan->has_passed_rows ? TABLE_KEYS : TABLE_PINS, &cursor);

	if (r < 0)
		return r;
	for (r = resume(scan, cursor, &key, &val); r == 0 && n > 0; n--) {
		r = scan->has_passed_rows ? scan_key(txn, scan, &key, &val)
					  : scan_row(txn, scan, &key, &val, &cache);
		if (r == 0 && end && atomic_load_explicit(end, memory_order_relaxed))
			r = -ECANCELED;
		if (r == 0)
			r = cursor_move(cursor, &key, &val, MDB_NEXT);
	}
	mdb_cursor_close(cursor);
	sums_cache_deinit(&cache);
	return r;
}

static int scan_tables(const struct store_txn *txn, struct pinset_scan *scan, uint64_t n,
		       const atomic_bool *end)
{
	int r = scan_table(txn, scan, n, end);

	if (r == -ENOENT && !scan->has_passed_rows) {
		scan->has_passed_rows = true;
		r = scan_table(txn, scan, n, end);
	}
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	return 1;
}

int pinset_scan_some(const struct store_txn *txn, struct pinset_scan *scan, uint64_t n)
{
	return scan_tables(txn, scan, n, NULL);
}

int pinset_scan_all(const struct store_txn *txn, const atomic_bool *end, struct pinset_scan *ret)
{
	*ret = (struct pinset_scan){ 0 };
	return scan_tables(txn, ret, UINT64_MAX, end);
}

bool pinset_scan_found_damage(const struct pinset_scan *scan)
{
	return scan->n_wrong_bodies > 0 || scan->n_contradicted > 0 || scan->n_wrong_entries > 0;
}

bool pinset_scan_fits_counters(const struct store_txn *txn, const struct pinset_scan *scan)
{
	return scan->pins == txn->info.pins && scan->export_bytes == txn->info.export_bytes;
}
