/* Records how far the raft log is applied to the store, and holds the parts of a load that is not
 * committed yet. */
#include "store/applied.h"

#include <errno.h>
#include <string.h>

#include "store/internal.h"

#define META_KEY "applied"
#define STAGED_KEY 12              /* key of a part: number of the load, number of the part */
#define SWEEP_STEP_BYTES (2 << 20) /* see generation.c */

_Static_assert(offsetof(struct store_applied, origins) == 64, "the record has no gaps");

static size_t record_size(const struct store_applied *applied)
{
	return offsetof(struct store_applied, origins) +
	       applied->n_origins * sizeof(*applied->origins);
}

int store_applied_get(const struct store_txn *txn, struct store_applied *ret)
{
	MDB_val val;
	int r = meta_get(txn, META_KEY, &val);

	*ret = (struct store_applied){ 0 };
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	if (val.mv_size > sizeof(*ret))
		return -EBADMSG;
	memcpy(ret, val.mv_data, val.mv_size);
	return val.mv_size == record_size(ret) ? 0 : -EBADMSG;
}

int store_applied_read(struct store *store, struct store_applied *ret)
{
	struct store_txn *txn;
	int r = store_read(store, &txn);

	if (r < 0)
		return r;
	r = store_applied_get(txn, ret);
	store_read_end(txn);
	return r;
}

int store_applied_set(struct store_txn *txn, const struct store_applied *applied)
{
	return meta_put(txn, META_KEY, applied, record_size(applied));
}

int store_applied_write(struct store *store, const struct store_applied *applied)
{
	struct store_txn *txn;
	int r = store_write(store, &txn);

	if (r < 0)
		return r;
	sync_at_once(store, true);
	r = store_write_end(txn, store_applied_set(txn, applied));
	sync_at_once(store, false);
	return r;
}

int applied_clear(struct store_txn *txn)
{
	return meta_del(txn, META_KEY);
}

static MDB_val staged_key(uint8_t out[STAGED_KEY], uint64_t load, uint32_t part)
{
	put_be64(out, load);
	part = __builtin_bswap32(part);
	memcpy(out + 8, &part, sizeof(part));
	return val_of(out, STAGED_KEY);
}

int staged_put(struct store_txn *txn, uint64_t load, uint32_t part, const void *data, size_t n)
{
	MDB_val key, val = val_of(data, n);
	uint8_t key_bytes[STAGED_KEY];

	if (!txn->store->staged)
		return -EINVAL;
	key = staged_key(key_bytes, load, part);
	atomic_store(&txn->store->unswept, true);
	return lmdb_errno(mdb_put(txn->txn, txn->store->staged, &key, &val, 0));
}

int staged_get(const struct store_txn *txn, uint64_t load, uint32_t part, const void **ret,
	       size_t *ret_len)
{
	uint8_t key_bytes[STAGED_KEY];
	MDB_val key, val;
	int r;

	if (!txn->store->staged)
		return -ENOENT;
	key = staged_key(key_bytes, load, part);
	r = lmdb_errno(mdb_get(txn->txn, txn->store->staged, &key, &val));
	if (r < 0)
		return r;
	*ret = val.mv_data;
	*ret_len = val.mv_size;
	return 0;
}

/* Finds the first part of a load other than @but. */
static int first_left(MDB_cursor *cur, uint64_t but, MDB_val *ret)
{
	uint8_t key_bytes[STAGED_KEY];
	MDB_val key;
	int r = lmdb_errno(mdb_cursor_get(cur, &key, ret, MDB_FIRST));

	if (r < 0 || key.mv_size != STAGED_KEY || get_be64(key.mv_data) != but)
		return r;
	key = staged_key(key_bytes, but + 1, 0);
	return but == UINT64_MAX ? -ENOENT
				 : lmdb_errno(mdb_cursor_get(cur, &key, ret, MDB_SET_RANGE));
}

/* Deletes as many parts as one transaction may free. -ENOENT: none is left. */
static int drop_some(struct store_txn *txn, uint64_t but)
{
	int64_t budget = SWEEP_STEP_BYTES;
	MDB_cursor *cur;
	MDB_val val;
	int r = lmdb_errno(mdb_cursor_open(txn->txn, txn->store->staged, &cur));

	if (r < 0)
		return r;
	while (budget > 0 && (r = first_left(cur, but, &val)) == 0) {
		budget -= (int64_t)val.mv_size;
		r = lmdb_errno(mdb_cursor_del(cur, 0));
		if (r < 0)
			break;
	}
	mdb_cursor_close(cur);
	if (r == -ENOENT && budget < SWEEP_STEP_BYTES)
		return 0;
	return r;
}

static int sweep_step(struct store *store)
{
	struct store_applied applied;
	struct store_txn *txn;
	int r = store_write(store, &txn);

	if (r < 0)
		return r;
	r = store_applied_get(txn, &applied);
	if (r == 0)
		r = drop_some(txn, applied.load);
	if (r == -ENOENT && applied.load == 0)
		atomic_store(&store->unswept, false);
	return store_write_end(txn, r);
}

bool staged_sweep(struct store *store)
{
	int r = atomic_load(&store->unswept) ? sweep_step(store) : -ENOENT;

	sweep_note(&store->unstage_status, "parts of an old import", r == -ENOENT ? 0 : r);
	return r == 0;
}
