/* Times at which a pin needs attention: it expires, or its next attempt is due. */
#include "store/rows.h"

int due_next(const struct store_txn *txn, enum due_kind kind, int64_t *second, uint64_t *serial)
{
	uint8_t key_bytes[DUE_KEY];
	MDB_val key = due_key(key_bytes, kind, *second, *serial + 1), val;
	int r = table_next(txn, txn->gen->dbi[TABLE_DUE], 1, &key, &val);

	if (r < 0)
		return r;
	*second = (int64_t)get_be64((const uint8_t *)key.mv_data + 1);
	*serial = get_be64((const uint8_t *)key.mv_data + 9);
	return 0;
}

int due_put(struct store_txn *txn, enum due_kind kind, int64_t second, uint64_t serial)
{
	uint8_t key_bytes[DUE_KEY];

	return table_put(txn, TABLE_DUE, due_key(key_bytes, kind, second, serial), val_of("", 0));
}

int due_del(struct store_txn *txn, enum due_kind kind, int64_t second, uint64_t serial)
{
	uint8_t key_bytes[DUE_KEY];

	return table_del(txn, TABLE_DUE, due_key(key_bytes, kind, second, serial));
}
