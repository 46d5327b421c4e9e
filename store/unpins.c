/* The list of CIDs to be unpinned in Kubo, in the order in which they last left the pinset, or
 * became direct pins. Each CID is listed once. An import retains the list, a cleanup deletes it. */
#include <errno.h>
#include <string.h>

#include "store/internal.h"
#include "store/sortkey.h"
#include "store/status.h"
#include "util/clock.h"

#define LOG_AREA "store"
#include "util/log.h"

#define INDEXED_AT_ONCE 4096 /* rows per transaction */
#define LOOKED_AT 1024       /* rows that are searched without an index */
#define UNTRIED_SEARCHED 256

/* Precedes the CID and the error text. */
struct unpin_head {
	int64_t due_ns, since_ns;
	uint32_t attempts;
	uint16_t cid_len, error_len;
};

static int unpin_parse(uint64_t sequence, const MDB_val *val, struct unpin_row *ret)
{
	const uint8_t *data = val->mv_data;
	struct unpin_head head;

	ret->sequence = sequence;
	if (val->mv_size < sizeof(head))
		return -EBADMSG;
	memcpy(&head, data, sizeof(head));
	if (val->mv_size != sizeof(head) + head.cid_len + head.error_len ||
	    head.error_len >= STATUS_ERROR_MAX)
		return -EBADMSG;
	*ret = (struct unpin_row){ .sequence = sequence,
				   .due_ns = head.due_ns,
				   .since_ns = head.since_ns,
				   .attempts = head.attempts };
	memcpy(ret->error, data + sizeof(head) + head.cid_len, head.error_len);
	return cid_from_bytes(data + sizeof(head), head.cid_len, &ret->cid, NULL);
}

int unpin_next(const struct store_txn *txn, uint64_t after, struct unpin_row *ret)
{
	MDB_val val;
	int r = table_after(txn, txn->store->unpins, &after, &val);

	return r < 0 ? r : unpin_parse(after, &val, ret);
}

bool unpin_has_untried(const struct store_txn *txn)
{
	struct unpin_row row = { .sequence = 0 };

	for (int i = 0; i < UNTRIED_SEARCHED && unpin_next(txn, row.sequence, &row) == 0; i++)
		if (!unpin_is_temporary(&row) && row.attempts == 0)
			return true;
	return false;
}

static int unpin_write(struct store_txn *txn, uint64_t sequence, const struct unpin_head *head,
		       const uint8_t *cid, const char *error)
{
	MDB_val key = val_u64(&sequence),
		val = { sizeof(*head) + head->cid_len + head->error_len, NULL };
	uint8_t *data;
	int r = lmdb_errno(mdb_put(txn->txn, txn->store->unpins, &key, &val, MDB_RESERVE));

	if (r < 0)
		return r;
	data = val.mv_data;
	memcpy(data, head, sizeof(*head));
	memcpy(data + sizeof(*head), cid, head->cid_len);
	memcpy(data + sizeof(*head) + head->cid_len, error, head->error_len);
	return 0;
}

/* ---- the index: sort key of a CID -> sequence ----
 * In a store that pinfs 0.1.0 has written to, the index can be outdated. Each index entry is
 * therefore checked against its row, and a start rebuilds an incomplete index. If nothing could be
 * written at the start, there is no index, and a CID can have several rows.
 *
 * A byte after the sequence marks a CID that was never pinned. The stored rows have no room for a
 * flag. Without the mark, a CID counts as pinned, which is safe. */

#define NEVER_PINNED_BYTES (sizeof(uint64_t) + 1)

static int index_get(const struct store_txn *txn, const struct sortkey *key, uint64_t *ret)
{
	MDB_val index_key = val_of(key->bytes, key->len), val;
	int r = txn->store->unpin_keys
		    ? lmdb_errno(mdb_get(txn->txn, txn->store->unpin_keys, &index_key, &val))
		    : -ENOENT;

	if (r == 0)
		*ret = get_u64(&val);
	return r;
}

static int index_put(struct store_txn *txn, const struct sortkey *key, uint64_t sequence)
{
	MDB_val index_key = val_of(key->bytes, key->len), val = val_u64(&sequence);

	return txn->store->unpin_keys
		   ? lmdb_errno(mdb_put(txn->txn, txn->store->unpin_keys, &index_key, &val, 0))
		   : 0;
}

static bool is_never_pinned(const struct store_txn *txn, const struct unpin_row *row)
{
	struct sortkey key;
	MDB_val val;

	sortkey_of_cid(row->cid.bytes, row->cid.len, &key);
	return txn->store->unpin_keys &&
	       mdb_get(txn->txn, txn->store->unpin_keys, &(MDB_val){ key.len, key.bytes }, &val) ==
		   0 &&
	       val.mv_size == NEVER_PINNED_BYTES && get_u64(&val) == row->sequence;
}

static int mark_never_pinned(struct store_txn *txn, const struct cid *cid, uint64_t sequence)
{
	uint8_t bytes[NEVER_PINNED_BYTES] = { 0 };
	MDB_val val = val_of(bytes, sizeof(bytes));
	struct sortkey key;

	memcpy(bytes, &sequence, sizeof(sequence));
	sortkey_of_cid(cid->bytes, cid->len, &key);
	return lmdb_errno(
	    mdb_put(txn->txn, txn->store->unpin_keys, &(MDB_val){ key.len, key.bytes }, &val, 0));
}

static int row_get(const struct store_txn *txn, uint64_t sequence, struct unpin_row *ret)
{
	MDB_val key = val_u64(&sequence), val;
	int r = lmdb_errno(mdb_get(txn->txn, txn->store->unpins, &key, &val));

	return r < 0 ? r : unpin_parse(sequence, &val, ret);
}

static int row_del(struct store_txn *txn, uint64_t sequence)
{
	MDB_val key = val_u64(&sequence);
	int r = lmdb_errno(mdb_del(txn->txn, txn->store->unpins, &key, NULL));

	return r == -ENOENT ? 0 : r;
}

/* Searches the first LOOKED_AT rows for @cid. This is the fallback if there is no index. */
static int find_by_row(const struct store_txn *txn, const struct cid *cid, struct unpin_row *ret)
{
	ret->sequence = 0;
	for (int i = 0; i < LOOKED_AT; i++) {
		int r = unpin_next(txn, ret->sequence, ret);

		if (r < 0 || cid_equal(&ret->cid, cid))
			return r;
	}
	return -ENOENT;
}

int unpin_find(const struct store_txn *txn, const struct cid *cid, struct unpin_row *ret)
{
	struct sortkey key;
	uint64_t sequence;
	int r;

	if (!txn->store->unpin_keys)
		return find_by_row(txn, cid, ret);
	sortkey_of_cid(cid->bytes, cid->len, &key);
	r = index_get(txn, &key, &sequence);
	if (r == 0)
		r = row_get(txn, sequence, ret);
	if (r < 0)
		return r;
	return cid_equal(&ret->cid, cid) ? 0 : -ENOENT;
}

/* Deletes the previous row of the CID, which the row at @sequence replaces. */
static int take_place(struct store_txn *txn, const uint8_t *cid, size_t n, uint64_t sequence)
{
	struct unpin_row old;
	struct sortkey key;
	uint64_t before;
	int r;

	sortkey_of_cid(cid, n, &key);
	r = index_get(txn, &key, &before);
	if (r == 0 && before != sequence)
		r = row_get(txn, before, &old);
	if (r == 0 && before != sequence && old.cid.len == n && memcmp(old.cid.bytes, cid, n) == 0)
		r = row_del(txn, before);
	return r < 0 && r != -ENOENT ? r : index_put(txn, &key, sequence);
}

int unpin_add(struct store_txn *txn, const uint8_t *cid, size_t n, int64_t due_ns)
{
	struct unpin_head head = { .due_ns = due_ns,
				   .since_ns =
				       due_ns == UNPIN_UPLOAD_NS || due_ns == UNPIN_RELEASED_NS
					   ? clock_now_ns()
					   : due_ns,
				   .cid_len = (uint16_t)n };
	uint64_t sequence = store_info_edit(txn)->next_serial++;
	int r = take_place(txn, cid, n, sequence);

	return r < 0 ? r : unpin_write(txn, sequence, &head, cid, "");
}

int unpin_add_temporary(struct store_txn *txn, const struct cid *cid)
{
	return unpin_add(txn, cid->bytes, cid->len, UNPIN_UPLOAD_NS);
}

bool unpin_was_pinned(const struct store_txn *txn, const struct cid *cid)
{
	struct unpin_row row;
	const int r = unpin_find(txn, cid, &row);

	return r == 0 ? !is_never_pinned(txn, &row) : r != -ENOENT;
}

int unpin_add_pin(struct store_txn *txn, const uint8_t *cid, size_t n, int64_t due_ns,
		  bool was_pinned)
{
	const uint64_t sequence = store_info(txn)->next_serial;
	struct cid parsed;
	int r;

	/* Without an index, there is no place for the mark, and searching the list is slow. */
	if (was_pinned || !txn->store->unpin_keys || cid_from_bytes(cid, n, &parsed, NULL) < 0 ||
	    unpin_was_pinned(txn, &parsed))
		return unpin_add(txn, cid, n, due_ns);
	r = unpin_add(txn, cid, n, due_ns);
	return r < 0 ? r : mark_never_pinned(txn, &parsed, sequence);
}

int unpin_assume_pinned(struct store_txn *txn, const struct cid *cid)
{
	struct unpin_row row;
	struct sortkey key;
	const int r = unpin_find(txn, cid, &row);

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	sortkey_of_cid(cid->bytes, cid->len, &key);
	return index_put(txn, &key, row.sequence);
}

int unpin_put(struct store_txn *txn, const struct unpin_row *row)
{
	struct unpin_head head = { .due_ns = row->due_ns,
				   .since_ns = row->since_ns,
				   .attempts = row->attempts,
				   .cid_len = row->cid.len,
				   .error_len =
				       (uint16_t)strnlen(row->error, STATUS_ERROR_MAX - 1) };

	return unpin_write(txn, row->sequence, &head, row->cid.bytes, row->error);
}

int unpin_del(struct store_txn *txn, uint64_t sequence)
{
	struct unpin_row row;
	struct sortkey key;
	uint64_t indexed;
	int r = row_get(txn, sequence, &row);

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	sortkey_of_cid(row.cid.bytes, row.cid.len, &key);
	r = index_get(txn, &key, &indexed);
	if (r == 0 && indexed == sequence)
		r = lmdb_errno(mdb_del(txn->txn, txn->store->unpin_keys,
				       &(MDB_val){ key.len, key.bytes }, NULL));
	return r < 0 && r != -ENOENT ? r : row_del(txn, sequence);
}

static int count_rows(const struct store_txn *txn, MDB_dbi dbi, uint64_t *ret)
{
	MDB_stat st;
	int r = lmdb_errno(mdb_stat(txn->txn, dbi, &st));

	if (r == 0)
		*ret = st.ms_entries;
	return r;
}

int unpin_count(const struct store_txn *txn, uint64_t *ret)
{
	return count_rows(txn, txn->store->unpins, ret);
}

int unpins_clear(struct store_txn *txn)
{
	int r = lmdb_errno(mdb_drop(txn->txn, txn->store->unpins, 0));

	if (r == 0 && txn->store->unpin_keys)
		r = lmdb_errno(mdb_drop(txn->txn, txn->store->unpin_keys, 0));
	return r;
}

/* ---- creating the index ---- */

static int last_row(const struct store_txn *txn, struct unpin_row *ret)
{
	MDB_cursor *cur;
	MDB_val key, val;
	int r = lmdb_errno(mdb_cursor_open(txn->txn, txn->store->unpins, &cur));

	if (r < 0)
		return r;
	r = lmdb_errno(mdb_cursor_get(cur, &key, &val, MDB_LAST));
	if (r == 0)
		r = unpin_parse(get_u64(&key), &val, ret);
	mdb_cursor_close(cur);
	return r;
}

/* pinfs 0.1.0, which had no index, appended rows only at the end: if it added any row that still
 * exists, the last row is one of them. */
static bool is_indexed(const struct store_txn *txn)
{
	struct unpin_row last = { 0 };
	struct sortkey key;
	uint64_t rows = 0, keys = 0, sequence;

	if (count_rows(txn, txn->store->unpins, &rows) < 0 ||
	    count_rows(txn, txn->store->unpin_keys, &keys) < 0 || keys != rows)
		return false;
	if (rows == 0)
		return true;
	if (last_row(txn, &last) < 0)
		return false;
	sortkey_of_cid(last.cid.bytes, last.cid.len, &key);
	return index_get(txn, &key, &sequence) == 0 && sequence == last.sequence;
}

static int index_begin(struct store *store)
{
	struct store_txn *txn;
	MDB_dbi dbi = 0;
	int r = store_write(store, &txn);

	if (r < 0)
		return r;
	r = lmdb_errno(mdb_dbi_open(txn->txn, "unpin_keys", MDB_CREATE, &dbi));
	if (r == 0)
		r = lmdb_errno(mdb_drop(txn->txn, dbi, 0));
	r = store_write_end(txn, r);
	if (r == 0)
		store->unpin_keys = dbi;
	return r;
}

/* Indexes some rows above *after. Returns 1 if more may follow, 0 at the end, or -errno. */
static int index_some(struct store_txn *txn, uint64_t *after)
{
	struct unpin_row row;
	int r = 0;

	for (unsigned n = 0; r == 0 && n < INDEXED_AT_ONCE; n++) {
		r = unpin_next(txn, *after, &row);
		if (r < 0)
			break;
		*after = row.sequence;
		r = take_place(txn, row.cid.bytes, row.cid.len, row.sequence);
	}
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	return 1;
}

static int index_all(struct store *store)
{
	uint64_t after = 0;
	int r = index_begin(store), more = 1;

	while (r == 0 && more > 0) {
		struct store_txn *txn;

		r = store_write(store, &txn);
		if (r < 0)
			break;
		more = index_some(txn, &after);
		r = store_write_end(txn, more < 0 ? more : 0);
	}
	return r;
}

void unpins_index(struct store *store)
{
	struct store_txn *txn;
	bool done = false;
	int r;

	if (store->unpin_keys && store_read(store, &txn) == 0) {
		done = is_indexed(txn);
		store_read_end(txn);
	}
	r = done ? 0 : index_all(store);
	if (r < 0)
		log_warn("the list of CIDs to be unpinned has no index, so status/ may show a CID "
			 "several times (%s)",
			 strerror(-r));
}
