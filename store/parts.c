/* Each part has two rows in the table meta: one with its value, and an index by its guard. */
#include "store/parts.h"

#include <errno.h>
#include <string.h>

#include "store/internal.h"
#include "store/status.h"
#include "types/hash.h"

#define KEY_PREFIX "part/"

enum row_kind {
	ROW_BY_GUARD = 'g',
	ROW_BY_ROOT = 'r',
};

struct row_key {
	char prefix[sizeof(KEY_PREFIX) - 1];
	uint8_t kind;
	uint8_t first[PART_HASH_BYTES], second[PART_HASH_BYTES];
};

/* A CID that is NULL gives the lowest hash. */
static struct row_key key_of(enum row_kind kind, const struct cid *first, const struct cid *second)
{
	struct row_key key = { .kind = (uint8_t)kind };

	memcpy(key.prefix, KEY_PREFIX, sizeof(key.prefix));
	if (first)
		hash_blake2b(key.first, PART_HASH_BYTES, first->bytes, first->len);
	if (second)
		hash_blake2b(key.second, PART_HASH_BYTES, second->bytes, second->len);
	return key;
}

/* Advances @key to the next row that has the same first @n_common bytes. */
static int next_row(const struct store_txn *txn, struct row_key *key, size_t n_common, MDB_val *ret)
{
	uint8_t above[sizeof(*key) + 1] = { 0 };
	MDB_val found = val_of(above, sizeof(above));
	MDB_cursor *cursor;
	int r = lmdb_errno(mdb_cursor_open(txn->txn, txn->store->meta, &cursor));

	if (r < 0)
		return r;
	memcpy(above, key, sizeof(*key));
	r = lmdb_errno(mdb_cursor_get(cursor, &found, ret, MDB_SET_RANGE));
	mdb_cursor_close(cursor);
	if (r < 0)
		return r;
	if (found.mv_size != sizeof(*key) || memcmp(found.mv_data, key, n_common) != 0)
		return -ENOENT;
	memcpy(key, found.mv_data, sizeof(*key));
	return 0;
}

static int put_row(struct store_txn *txn, struct row_key key, const void *data, size_t n)
{
	return meta_put_row(txn, val_of(&key, sizeof(key)), val_of(data, n));
}

static int del_row(struct store_txn *txn, struct row_key key)
{
	return meta_del_row(txn, val_of(&key, sizeof(key)));
}

static bool decode(const MDB_val *val, struct part *ret)
{
	const uint8_t *cids;
	int root_len;
	size_t n;

	if (val->mv_size < sizeof(ret->uploaded_ns))
		return false;
	memcpy(&ret->uploaded_ns, val->mv_data, sizeof(ret->uploaded_ns));
	cids = (const uint8_t *)val->mv_data + sizeof(ret->uploaded_ns);
	n = val->mv_size - sizeof(ret->uploaded_ns);
	root_len = cid_prefix_len(cids, n, NULL);
	return root_len > 0 && cid_from_bytes(cids, (size_t)root_len, &ret->root, NULL) == 0 &&
	       cid_from_bytes(cids + root_len, n - (size_t)root_len, &ret->guard, NULL) == 0;
}

int parts_put(struct store_txn *txn, const struct part *part)
{
	uint8_t row[sizeof(*part)], *end = row;
	const int r = put_row(txn, key_of(ROW_BY_GUARD, &part->guard, &part->root), "", 0);

	if (r < 0)
		return r;
	end = mempcpy(end, &part->uploaded_ns, sizeof(part->uploaded_ns));
	end = mempcpy(end, part->root.bytes, part->root.len);
	end = mempcpy(end, part->guard.bytes, part->guard.len);
	return put_row(txn, key_of(ROW_BY_ROOT, &part->root, &part->guard), row,
		       (size_t)(end - row));
}

int parts_find_guard(const struct store_txn *txn, const struct cid *guard)
{
	struct row_key key = key_of(ROW_BY_GUARD, guard, NULL);
	MDB_val val;

	return next_row(txn, &key, offsetof(struct row_key, second), &val);
}

int parts_next(const struct store_txn *txn, struct part_place *place, struct part *ret)
{
	struct row_key key = key_of(ROW_BY_ROOT, NULL, NULL);
	MDB_val val;
	int r;

	memcpy(key.first, place->root, PART_HASH_BYTES);
	memcpy(key.second, place->guard, PART_HASH_BYTES);
	do
		r = next_row(txn, &key, offsetof(struct row_key, first), &val);
	while (r == 0 && !decode(&val, ret));
	memcpy(place->root, key.first, PART_HASH_BYTES);
	memcpy(place->guard, key.second, PART_HASH_BYTES);
	return r;
}

int parts_next_root(const struct store_txn *txn, struct part_place *place, struct part *ret)
{
	const int r = parts_next(txn, place, ret);

	memset(place->guard, UINT8_MAX, PART_HASH_BYTES);
	return r;
}

/* Files of one upload that differ only in their roots have the same guard. */
static int release_guard(struct store_txn *txn, const struct part *part, struct buf *ended_guards)
{
	int r = del_row(txn, key_of(ROW_BY_GUARD, &part->guard, &part->root));

	if (r == 0)
		r = parts_find_guard(txn, &part->guard);
	if (r != -ENOENT)
		return r;
	if (ended_guards && buf_append(ended_guards, &part->guard, sizeof(part->guard)) < 0)
		return -ENOMEM;
	return unpin_add(txn, part->guard.bytes, part->guard.len, UNPIN_RELEASED_NS);
}

int parts_end(struct store_txn *txn, const struct cid *root, struct buf *ended_guards)
{
	struct row_key key = key_of(ROW_BY_ROOT, root, NULL);
	struct part part;
	MDB_val val;
	int r;

	while ((r = next_row(txn, &key, offsetof(struct row_key, second), &val)) == 0) {
		r = decode(&val, &part) ? release_guard(txn, &part, ended_guards) : 0;
		if (r == 0)
			r = del_row(txn, key);
		if (r < 0)
			return r;
	}
	return r == -ENOENT ? 0 : r;
}
