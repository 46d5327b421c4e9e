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

/* Precedes the CID and the error text. */
struct unpin_head {
	int64_t due_ns, since_ns;
	uint32_t attempts;
	uint16_t cid_len, error_len;
};

static int unpin_parse(uint64_t sequence, const MDB_val *val, struct unpin_row *ret)
{
	const uint8_t *p = val->mv_data;
	struct unpin_head h;

	if (val->mv_size < sizeof(h))
		return -EBADMSG;
	memcpy(&h, p, sizeof(h));
	if (val->mv_size != sizeof(h) + h.cid_len + h.error_len || h.error_len >= STATUS_ERROR_MAX)
		return -EBADMSG;
	*ret = (struct unpin_row){ .sequence = sequence,
				   .due_ns = h.due_ns,
				   .since_ns = h.since_ns,
				   .attempts = h.attempts };
	memcpy(ret->error, p + sizeof(h) + h.cid_len, h.error_len);
	return cid_from_bytes(p + sizeof(h), h.cid_len, &ret->cid, NULL);
}

int unpin_next(const struct store_txn *t, uint64_t after, struct unpin_row *ret)
{
	MDB_val val;
	int r = table_after(t, t->store->unpins, &after, &val);

	return r < 0 ? r : unpin_parse(after, &val, ret);
}

static int unpin_write(struct store_txn *t, uint64_t sequence, const struct unpin_head *h,
		       const uint8_t *cid, const char *error)
{
	MDB_val key = val_u64(&sequence), val = { sizeof(*h) + h->cid_len + h->error_len, NULL };
	uint8_t *p;
	int r = lmdb_errno(mdb_put(t->txn, t->store->unpins, &key, &val, MDB_RESERVE));

	if (r < 0)
		return r;
	p = val.mv_data;
	memcpy(p, h, sizeof(*h));
	memcpy(p + sizeof(*h), cid, h->cid_len);
	memcpy(p + sizeof(*h) + h->cid_len, error, h->error_len);
	return 0;
}

/* ---- the index: sort key of a CID -> sequence ----
 * Older releases change the list without updating the index. Each index entry is therefore checked
 * against its row, and a start rebuilds an incomplete index. If nothing could be written at the
 * start, there is no index, and a CID can have several rows. */

static int index_get(const struct store_txn *t, const struct sortkey *key, uint64_t *ret)
{
	MDB_val k = val_of(key->bytes, key->len), val;
	int r = t->store->unpin_keys ? lmdb_errno(mdb_get(t->txn, t->store->unpin_keys, &k, &val))
				     : -ENOENT;

	if (r == 0)
		*ret = get_u64(&val);
	return r;
}

static int index_put(struct store_txn *t, const struct sortkey *key, uint64_t sequence)
{
	MDB_val k = val_of(key->bytes, key->len), val = val_u64(&sequence);

	return t->store->unpin_keys ? lmdb_errno(mdb_put(t->txn, t->store->unpin_keys, &k, &val, 0))
				    : 0;
}

static int row_get(const struct store_txn *t, uint64_t sequence, struct unpin_row *ret)
{
	MDB_val key = val_u64(&sequence), val;
	int r = lmdb_errno(mdb_get(t->txn, t->store->unpins, &key, &val));

	return r < 0 ? r : unpin_parse(sequence, &val, ret);
}

static int row_del(struct store_txn *t, uint64_t sequence)
{
	MDB_val key = val_u64(&sequence);
	int r = lmdb_errno(mdb_del(t->txn, t->store->unpins, &key, NULL));

	return r == -ENOENT ? 0 : r;
}

/* Without the index, the first rows are searched. */
static int find_by_row(const struct store_txn *t, const struct cid *cid, struct unpin_row *ret)
{
	ret->sequence = 0;
	for (int i = 0; i < LOOKED_AT; i++) {
		int r = unpin_next(t, ret->sequence, ret);

		if (r < 0 || cid_equal(&ret->cid, cid))
			return r;
	}
	return -ENOENT;
}

int unpin_find(const struct store_txn *t, const struct cid *cid, struct unpin_row *ret)
{
	struct sortkey key;
	uint64_t sequence;
	int r;

	if (!t->store->unpin_keys)
		return find_by_row(t, cid, ret);
	sortkey_of_cid(cid->bytes, cid->len, &key);
	r = index_get(t, &key, &sequence);
	if (r == 0)
		r = row_get(t, sequence, ret);
	if (r < 0)
		return r;
	return cid_equal(&ret->cid, cid) ? 0 : -ENOENT;
}

/* Deletes the previous row of the CID, which the row at @sequence replaces. */
static int take_place(struct store_txn *t, const uint8_t *cid, size_t n, uint64_t sequence)
{
	struct unpin_row old;
	struct sortkey key;
	uint64_t before;
	int r;

	sortkey_of_cid(cid, n, &key);
	r = index_get(t, &key, &before);
	if (r == 0 && before != sequence)
		r = row_get(t, before, &old);
	if (r == 0 && before != sequence && old.cid.len == n && memcmp(old.cid.bytes, cid, n) == 0)
		r = row_del(t, before);
	return r < 0 && r != -ENOENT ? r : index_put(t, &key, sequence);
}

int unpin_add(struct store_txn *t, const uint8_t *cid, size_t n, int64_t due_ns)
{
	struct unpin_head h = { .due_ns = due_ns,
				.since_ns = due_ns == UNPIN_UPLOAD_NS || due_ns == UNPIN_RELEASED_NS
						? clock_now_ns()
						: due_ns,
				.cid_len = (uint16_t)n };
	uint64_t sequence = store_info_edit(t)->next_serial++;
	int r = take_place(t, cid, n, sequence);

	return r < 0 ? r : unpin_write(t, sequence, &h, cid, "");
}

int unpin_put(struct store_txn *t, const struct unpin_row *row)
{
	struct unpin_head h = { .due_ns = row->due_ns,
				.since_ns = row->since_ns,
				.attempts = row->attempts,
				.cid_len = row->cid.len,
				.error_len = (uint16_t)strnlen(row->error, STATUS_ERROR_MAX - 1) };

	return unpin_write(t, row->sequence, &h, row->cid.bytes, row->error);
}

int unpin_del(struct store_txn *t, uint64_t sequence)
{
	struct unpin_row row;
	struct sortkey key;
	uint64_t indexed;
	int r = row_get(t, sequence, &row);

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	sortkey_of_cid(row.cid.bytes, row.cid.len, &key);
	r = index_get(t, &key, &indexed);
	if (r == 0 && indexed == sequence)
		r = lmdb_errno(
		    mdb_del(t->txn, t->store->unpin_keys, &(MDB_val){ key.len, key.bytes }, NULL));
	return r < 0 && r != -ENOENT ? r : row_del(t, sequence);
}

static int count_rows(const struct store_txn *t, MDB_dbi dbi, uint64_t *ret)
{
	MDB_stat st;
	int r = lmdb_errno(mdb_stat(t->txn, dbi, &st));

	if (r == 0)
		*ret = st.ms_entries;
	return r;
}

int unpin_count(const struct store_txn *t, uint64_t *ret)
{
	return count_rows(t, t->store->unpins, ret);
}

int unpins_clear(struct store_txn *t)
{
	int r = lmdb_errno(mdb_drop(t->txn, t->store->unpins, 0));

	if (r == 0 && t->store->unpin_keys)
		r = lmdb_errno(mdb_drop(t->txn, t->store->unpin_keys, 0));
	return r;
}

/* ---- creating the index ---- */

static int last_row(const struct store_txn *t, struct unpin_row *ret)
{
	MDB_cursor *cur;
	MDB_val key, val;
	int r = lmdb_errno(mdb_cursor_open(t->txn, t->store->unpins, &cur));

	if (r < 0)
		return r;
	r = lmdb_errno(mdb_cursor_get(cur, &key, &val, MDB_LAST));
	if (r == 0)
		r = unpin_parse(get_u64(&key), &val, ret);
	mdb_cursor_close(cur);
	return r;
}

/* An older release appends rows only at the end: if it added any row that still exists, the last
 * row is one of them. */
static bool is_indexed(const struct store_txn *t)
{
	struct unpin_row last = { 0 };
	struct sortkey key;
	uint64_t rows = 0, keys = 0, sequence;

	if (count_rows(t, t->store->unpins, &rows) < 0 ||
	    count_rows(t, t->store->unpin_keys, &keys) < 0 || keys != rows)
		return false;
	if (rows == 0)
		return true;
	if (last_row(t, &last) < 0)
		return false;
	sortkey_of_cid(last.cid.bytes, last.cid.len, &key);
	return index_get(t, &key, &sequence) == 0 && sequence == last.sequence;
}

static int index_begin(struct store *s)
{
	struct store_txn *t;
	MDB_dbi dbi = 0;
	int r = store_write(s, &t);

	if (r < 0)
		return r;
	r = lmdb_errno(mdb_dbi_open(t->txn, "unpin_keys", MDB_CREATE, &dbi));
	if (r == 0)
		r = lmdb_errno(mdb_drop(t->txn, dbi, 0));
	r = store_write_end(t, r);
	if (r == 0)
		s->unpin_keys = dbi;
	return r;
}

/* Indexes some rows above *after. Returns 1 if more may follow, 0 at the end, or -errno. */
static int index_some(struct store_txn *t, uint64_t *after)
{
	struct unpin_row row;
	int r = 0;

	for (unsigned n = 0; r == 0 && n < INDEXED_AT_ONCE; n++) {
		r = unpin_next(t, *after, &row);
		if (r < 0)
			break;
		*after = row.sequence;
		r = take_place(t, row.cid.bytes, row.cid.len, row.sequence);
	}
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	return 1;
}

static int index_all(struct store *s)
{
	uint64_t after = 0;
	int r = index_begin(s), more = 1;

	while (r == 0 && more > 0) {
		struct store_txn *t;

		r = store_write(s, &t);
		if (r < 0)
			break;
		more = index_some(t, &after);
		r = store_write_end(t, more < 0 ? more : 0);
	}
	return r;
}

void unpins_index(struct store *s)
{
	struct store_txn *t;
	bool done = false;
	int r;

	if (s->unpin_keys && store_read(s, &t) == 0) {
		done = is_indexed(t);
		store_read_end(t);
	}
	r = done ? 0 : index_all(s);
	if (r < 0)
		log_warn("the list of CIDs to be unpinned has no index, so status/ may show a CID "
			 "several times (%s)",
			 strerror(-r));
}
