/*
 * CIDs that an import removed. They are written to a table of the new generation, and so take
 * effect together with the switch. Afterwards they move to the list of unpins, in transactions of
 * bounded size, either at once or at the next start.
 */
#include <errno.h>

#include "store/bulk_internal.h"
#include "store/status.h"
#include "types/cid.h"
#include "util/clock.h"

#define SETTLE_AT_ONCE 4096

/* Moves some of them. 1: there may be more. */
static int settle_some(struct store_txn *txn)
{
	int64_t now = clock_now_ns();
	MDB_cursor *cur;
	MDB_val key, val;
	unsigned n = 0;
	int r = lmdb_errno(mdb_cursor_open(txn->txn, txn->gen->dbi[TABLE_GONE], &cur));

	if (r < 0)
		return r;
	while (n < SETTLE_AT_ONCE &&
	       (r = lmdb_errno(mdb_cursor_get(cur, &key, &val, MDB_FIRST))) == 0) {
		const bool was_pinned = get_u64(&key) < BULK_GONE_FIRST || get_u64(&key) % 2 == 0;
		uint8_t cid[CID_BYTES_MAX];
		size_t len = val.mv_size < sizeof(cid) ? val.mv_size : sizeof(cid);

		__builtin_memcpy(cid, val.mv_data, len); /* valid until the next change only */
		r = unpin_add_pin(txn, cid, len, now, was_pinned);
		if (r == 0)
			r = lmdb_errno(mdb_cursor_del(cur, 0));
		if (r < 0)
			break;
		n++;
	}
	mdb_cursor_close(cur);
	if (r < 0 && r != -ENOENT)
		return r;
	return n > 0;
}

static int settle_all(struct store *store)
{
	int r;

	do {
		struct store_txn *txn;

		r = store_write(store, &txn);
		if (r < 0)
			return r;
		r = settle_some(txn);
		if (r <= 0) {
			store_abort(txn);
			return r;
		}
		r = store_commit(txn);
	} while (r == 0);
	return r;
}

int bulk_settle(struct store *store)
{
	int r = settle_all(store);

	atomic_store(&store->unsettled, r < 0);
	return r;
}
