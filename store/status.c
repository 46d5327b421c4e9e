#include "store/status.h"

#include <errno.h>
#include <string.h>

#include "store/rows.h"
#include "store/versions/records.h"

#define META_LOST "statuses_lost"

static int head_get(const struct store_txn *txn, uint64_t serial, struct status_head *ret,
		    MDB_val *val)
{
	int r = table_get(txn, TABLE_STATUS, val_u64(&serial), val);

	if (r < 0)
		return r;
	if (val->mv_size < sizeof(*ret))
		return -EBADMSG;
	memcpy(ret, val->mv_data, sizeof(*ret));
	return ret->status < STATUS_NR ? 0 : -EBADMSG;
}

int status_get(const struct store_txn *txn, uint64_t serial, struct status_row *ret)
{
	struct status_head head;
	MDB_val val;
	int r = head_get(txn, serial, &head, &val);

	if (r < 0)
		return r;
	*ret = (struct status_row){ .status = (enum status)head.status,
				    .rank = head.rank,
				    .was_pinned = head.was_pinned,
				    .passed_on = head.passed_on,
				    .attempts = head.attempts,
				    .since_ns = head.since_ns,
				    .retry_s = head.retry_s,
				    .error = (const char *)val.mv_data + sizeof(head),
				    .error_len = val.mv_size - sizeof(head) };
	return 0;
}

int status_find(const struct store_txn *txn, const struct cid *cid, struct status_row *ret)
{
	struct pin_row row;
	const int r = pinset_find(txn, cid, &row);

	return r < 0 ? r : status_get(txn, row.serial, ret);
}

bool status_is_pinned(const struct store_txn *txn, const struct cid *cid)
{
	struct status_row status;

	return status_find(txn, cid, &status) == 0 && status.status == STATUS_PINNED;
}

int status_next(const struct store_txn *txn, enum status status, struct status_place *place)
{
	uint8_t key_bytes[BY_STATUS_KEY];
	MDB_val key = by_status_key(key_bytes, status, place->rank, place->serial + 1), val;
	int r = table_next(txn, txn->gen->dbi[TABLE_BY_STATUS], 1, &key, &val);

	if (r < 0)
		return r;
	place->rank = ((const uint8_t *)key.mv_data)[1];
	place->serial = get_be64((const uint8_t *)key.mv_data + 2);
	return 0;
}

int status_before(const struct store_txn *txn, enum status status, struct status_place *place)
{
	uint8_t key_bytes[BY_STATUS_KEY];
	const MDB_val from = by_status_key(key_bytes, status, place->rank, place->serial);
	MDB_val key = from, val;
	MDB_cursor *cur;
	int r = lmdb_errno(mdb_cursor_open(txn->txn, txn->gen->dbi[TABLE_BY_STATUS], &cur));

	if (r < 0)
		return r;
	r = lmdb_errno(mdb_cursor_get(cur, &key, &val, MDB_SET_RANGE));
	r = lmdb_errno(mdb_cursor_get(cur, &key, &val, r == -ENOENT ? MDB_LAST : MDB_PREV));
	mdb_cursor_close(cur);
	if (r == 0 && (key.mv_size != from.mv_size || memcmp(key.mv_data, key_bytes, 2) != 0))
		r = -ENOENT;
	if (r == 0)
		place->serial = get_be64((const uint8_t *)key.mv_data + 2);
	return r;
}

/* Removes the index entries of the present status. */
static int unindex(struct store_txn *txn, uint64_t serial, bool *ret_passed_on)
{
	uint8_t key_bytes[BY_STATUS_KEY];
	struct status_head head;
	MDB_val val;
	int r = head_get(txn, serial, &head, &val);

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	r = table_del(txn, TABLE_BY_STATUS,
		      by_status_key(key_bytes, (enum status)head.status, head.rank, serial));
	if (r == 0 && head.retry_s)
		r = due_del(txn, DUE_RETRY, head.retry_s, serial);
	store_info_edit(txn)->by_status[head.status]--;
	*ret_passed_on = head.passed_on;
	return r;
}

int status_put(struct store_txn *txn, uint64_t serial, const struct status_row *row)
{
	size_t n = row->error_len < STATUS_ERROR_MAX ? row->error_len : STATUS_ERROR_MAX;
	struct status_head head = { .since_ns = row->since_ns,
				    .retry_s = row->retry_s,
				    .attempts = row->attempts,
				    .status = (uint8_t)row->status,
				    .rank = row->rank,
				    .was_pinned = row->was_pinned };
	uint8_t bytes[sizeof(head) + STATUS_ERROR_MAX], key_bytes[BY_STATUS_KEY];
	MDB_val val;
	bool passed_on = false;
	int r = unindex(txn, serial, &passed_on);

	head.passed_on = (passed_on || row->passed_on) && row->status != STATUS_PINNED;
	memcpy(bytes, &head, sizeof(head));
	if (n > 0)
		memcpy(bytes + sizeof(head), row->error, n);
	val = val_of(bytes, sizeof(head) + n);
	if (r == 0) /* usually of a new pin, so appending is fastest */
		r = table_append(txn, TABLE_STATUS, val_u64(&serial), &val, 0);
	if (r == 0)
		r = table_put(txn, TABLE_BY_STATUS,
			      by_status_key(key_bytes, row->status, row->rank, serial),
			      val_of("", 0));
	if (r == 0 && row->retry_s)
		r = due_put(txn, DUE_RETRY, row->retry_s, serial);
	store_info_edit(txn)->by_status[row->status]++;
	return r < 0 ? r : records_note_status(txn, serial, row->status);
}

int status_del(struct store_txn *txn, uint64_t serial)
{
	bool passed_on;
	int r = unindex(txn, serial, &passed_on);

	return r < 0 ? r : table_del(txn, TABLE_STATUS, val_u64(&serial));
}

/* ---- what this peer knows about earlier pins in Kubo ---- */

static bool any_status_was_pinned(const struct store_txn *txn)
{
	struct status_head head;
	MDB_cursor *cur;
	MDB_val key, val;
	int r;

	if (mdb_cursor_open(txn->txn, txn->gen->dbi[TABLE_STATUS], &cur) != 0)
		return true;
	while ((r = mdb_cursor_get(cur, &key, &val, MDB_NEXT)) == 0 &&
	       val.mv_size >= sizeof(head)) {
		memcpy(&head, val.mv_data, sizeof(head));
		if (status_was_pinned(&(struct status_row){ .status = (enum status)head.status,
							    .was_pinned = head.was_pinned }))
			break;
	}
	mdb_cursor_close(cur);
	return r != MDB_NOTFOUND;
}

bool status_any_was_pinned(const struct store_txn *txn)
{
	struct unpin_row unpin = { 0 };
	int r;

	while ((r = unpin_next(txn, unpin.sequence, &unpin)) == 0)
		if (unpin_was_pinned(txn, &unpin.cid))
			return true;
	return r != -ENOENT || any_status_was_pinned(txn);
}

bool status_history_is_lost(const struct store_txn *txn)
{
	MDB_val val;

	return meta_get(txn, META_LOST, &val) != -ENOENT;
}

int status_set_history_lost(struct store_txn *txn, bool is_lost)
{
	return is_lost ? meta_put(txn, META_LOST, "\1", 1) : meta_del(txn, META_LOST);
}
