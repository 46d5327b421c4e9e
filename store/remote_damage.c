/* The table meta has one row with the damage report, and an index of its holes and copies. */
#include "store/remote_damage.h"

#include <errno.h>

#include "store/internal.h"
#include "types/hash.h"

#define KEY "hearsay/"
#define HASH_BYTES 16

struct block_key {
	char prefix[sizeof(KEY) - 1];
	uint8_t hash[HASH_BYTES];
};

struct copy_key {
	struct block_key root;
	char suffix;
};

struct heard_row {
	uint8_t was_present, is_accepted, is_lost;
};

static struct block_key key_of(const struct cid *block)
{
	struct block_key key = { .hash = { 0 } };
	size_t n = 0;
	const uint8_t *multihash = cid_defined(block) ? cid_multihash(block, &n) : block->bytes;

	memcpy(key.prefix, KEY, sizeof(key.prefix));
	hash_blake2b(key.hash, HASH_BYTES, multihash, n);
	return key;
}

static struct block_key key_of_entry(uint64_t entry)
{
	struct block_key key = { .hash = { 0 } };

	memcpy(key.prefix, KEY, sizeof(key.prefix));
	memcpy(key.hash, &entry, sizeof(entry));
	return key;
}

static struct copy_key copy_key_of(const struct cid *cid)
{
	return (struct copy_key){ key_of(cid), 'c' };
}

struct damage_report remote_damage_get(const struct store_txn *txn)
{
	MDB_val val;

	if (meta_get(txn, KEY, &val) < 0)
		return (struct damage_report){ .len = 0 };
	return (struct damage_report){ val.mv_data, val.mv_size };
}

static int delete_rows(struct store_txn *txn)
{
	MDB_cursor *cursor;
	int r = lmdb_errno(mdb_cursor_open(txn->txn, txn->store->meta, &cursor));

	if (r < 0)
		return r;
	while (r == 0) {
		MDB_val key = val_of(KEY, strlen(KEY)), val;

		r = lmdb_errno(mdb_cursor_get(cursor, &key, &val, MDB_SET_RANGE));
		if (r < 0 || key.mv_size < strlen(KEY) ||
		    memcmp(key.mv_data, KEY, strlen(KEY)) != 0)
			break;
		r = lmdb_errno(mdb_cursor_del(cursor, 0));
	}
	mdb_cursor_close(cursor);
	return r == -ENOENT ? 0 : r;
}

int remote_damage_put(struct store_txn *txn, struct damage_report damage_report)
{
	struct damage_report_copy copy;
	struct damage_report_hole hole;
	int r = delete_rows(txn);

	if (r == 0 && damage_report.len > 0)
		r = meta_put(txn, KEY, damage_report.data, damage_report.len);
	while (r == 0 && damage_report_next_copy(&damage_report, &copy)) {
		const struct copy_key copy_key = copy_key_of(&copy.cid);

		if (copy.has_root)
			r = meta_put_row(txn, val_of(&copy_key, sizeof(copy_key)), val_of("", 0));
		while (r == 0 && damage_report_next_hole(&copy.holes, &hole)) {
			const struct heard_row row = { hole.was_present, hole.is_accepted,
						       hole.is_lost };
			const struct block_key key = key_of(&hole.cid);
			const struct block_key entry = key_of_entry(hole.entry);

			r = meta_put_row(txn, val_of(&key, sizeof(key)), val_of(&row, sizeof(row)));
			if (r == 0)
				r = meta_put_row(txn, val_of(&entry, sizeof(entry)), val_of("", 0));
		}
	}
	return r;
}

bool remote_damage_has_copy(const struct store_txn *txn, const struct cid *cid)
{
	struct copy_key key;
	MDB_val val;

	if (remote_damage_get(txn).len == 0)
		return false;
	key = copy_key_of(cid);
	return meta_get_row(txn, val_of(&key, sizeof(key)), &val) == 0;
}

int remote_damage_find_hole(const struct store_txn *txn, const struct cid *block,
			    struct hole_facts *ret)
{
	const struct block_key bytes = key_of(block);
	MDB_val key = val_of(&bytes, sizeof(bytes)), val;
	const int r = holes_find(txn, block, ret);
	const struct heard_row *row;

	if (r != -ENOENT || meta_get_row(txn, key, &val) < 0 || val.mv_size < sizeof(*row))
		return r;
	row = val.mv_data;
	ret->was_present = row->was_present;
	ret->is_accepted = row->is_accepted;
	ret->is_lost = row->is_lost;
	return 1;
}

bool remote_damage_has_entry(const struct store_txn *txn, uint64_t entry)
{
	const struct block_key bytes = key_of_entry(entry);
	MDB_val key = val_of(&bytes, sizeof(bytes)), val;

	return holes_have_entry(txn, entry) || mdb_get(txn->txn, txn->store->meta, &key, &val) == 0;
}
