/* The records are rows of the table meta, like notes. The layout is in docs/dev/formats.md,
 * "Store". */
#include "store/checks.h"

#include <errno.h>
#include <string.h>

#include "store/internal.h"
#include "types/hash.h"
#include "util/clock.h"

#define META_LIMITS "check_limits"
#define META_SCRUB "scrub"
#define KEY_PREFIX "check/"
#define HASH_BYTES 16
#define KEY_BYTES (sizeof(KEY_PREFIX) - 1 + HASH_BYTES)

#define FLAG_DOUBTED 1
#define FLAG_TRANSIENT 2
#define FLAG_PROVISIONAL 4
#define FLAG_LOST_PIN 8
#define FLAG_GONE 16

struct check_row {
	int64_t checked_ns, damaged_ns;
	uint64_t flags;
};

_Static_assert(sizeof(struct check_place) == HASH_BYTES, "a place is the end of a key");

static MDB_val key_of(const struct cid *cid, uint8_t key[KEY_BYTES])
{
	memcpy(key, KEY_PREFIX, KEY_BYTES - HASH_BYTES);
	hash_blake2b(key + KEY_BYTES - HASH_BYTES, HASH_BYTES, cid->bytes, cid->len);
	return val_of(key, KEY_BYTES);
}

int checks_get(const struct store_txn *txn, const struct cid *cid, struct check_record *ret)
{
	uint8_t bytes[KEY_BYTES];
	MDB_val key = key_of(cid, bytes), val;
	struct check_row row;
	const int r = lmdb_errno(mdb_get(txn->txn, txn->store->meta, &key, &val));

	*ret = (struct check_record){ .checked_ns = 0 };
	if (r < 0 || val.mv_size < sizeof(row))
		return r < 0 ? r : -EBADMSG;
	memcpy(&row, val.mv_data, sizeof(row));
	*ret = (struct check_record){ .checked_ns = row.checked_ns,
				      .damaged_ns = row.damaged_ns,
				      .is_doubted = row.flags & FLAG_DOUBTED,
				      .is_provisional = row.flags & FLAG_PROVISIONAL,
				      .has_lost_pin = row.flags & FLAG_LOST_PIN,
				      .is_gone = row.flags & FLAG_GONE,
				      .is_transient = row.flags & FLAG_TRANSIENT };
	return 0;
}

int checks_put(struct store_txn *txn, const struct cid *cid, const struct check_record *record)
{
	const struct check_row row = { .checked_ns = record->checked_ns,
				       .damaged_ns = record->damaged_ns,
				       .flags = (record->is_doubted ? FLAG_DOUBTED : 0) |
						(record->is_provisional ? FLAG_PROVISIONAL : 0) |
						(record->has_lost_pin ? FLAG_LOST_PIN : 0) |
						(record->is_gone ? FLAG_GONE : 0) |
						(record->is_transient ? FLAG_TRANSIENT : 0) };
	uint8_t bytes[KEY_BYTES];
	MDB_val key = key_of(cid, bytes), val = val_of(&row, sizeof(row));

	return lmdb_errno(mdb_put(txn->txn, txn->store->meta, &key, &val, 0));
}

int checks_del(struct store_txn *txn, const struct cid *cid)
{
	uint8_t bytes[KEY_BYTES];
	MDB_val key = key_of(cid, bytes);
	const int r = lmdb_errno(mdb_del(txn->txn, txn->store->meta, &key, NULL));

	return r == -ENOENT ? 0 : r;
}

/* Backdates the record at @cursor, whose value is @val. A damaged row is left alone. */
static int backdate_row(MDB_cursor *cursor, uint8_t key_bytes[KEY_BYTES], const MDB_val *val,
			int64_t time_ns)
{
	struct check_row row;
	MDB_val key = val_of(key_bytes, KEY_BYTES), changed = val_of(&row, sizeof(row));

	if (val->mv_size < sizeof(row))
		return 0;
	memcpy(&row, val->mv_data, sizeof(row));
	if (row.checked_ns < time_ns)
		return 0;
	row.checked_ns = time_ns - 1;
	return lmdb_errno(mdb_cursor_put(cursor, &key, &changed, MDB_CURRENT));
}

int checks_backdate(struct store_txn *txn, int64_t time_ns, size_t n, struct check_place *place)
{
	const size_t prefix_bytes = KEY_BYTES - HASH_BYTES;
	uint8_t bytes[KEY_BYTES];
	MDB_val key, val;
	MDB_cursor *cursor;
	int r = lmdb_errno(mdb_cursor_open(txn->txn, txn->store->meta, &cursor));

	if (r < 0)
		return r;
	memcpy(bytes, KEY_PREFIX, prefix_bytes);
	memcpy(bytes + prefix_bytes, place->hash, HASH_BYTES);
	key = val_of(bytes, KEY_BYTES);
	for (size_t i = 0; r == 0 && i <= n; i++) {
		r = lmdb_errno(
		    mdb_cursor_get(cursor, &key, &val, i == 0 ? MDB_SET_RANGE : MDB_NEXT));
		if (r == 0 && (key.mv_size != KEY_BYTES ||
			       memcmp(key.mv_data, KEY_PREFIX, prefix_bytes) != 0))
			r = -ENOENT;
		if (r < 0)
			break;
		memcpy(bytes, key.mv_data, KEY_BYTES);
		r = i < n ? backdate_row(cursor, bytes, &val, time_ns) : 1;
	}
	mdb_cursor_close(cursor);
	memcpy(place->hash, bytes + prefix_bytes, HASH_BYTES);
	return r == -ENOENT ? 0 : r;
}

/* Copies the entry @name to the @n bytes at @ret, and returns true. A later release may append
 * fields. */
static bool read_entry(const struct store_txn *txn, const char *name, void *ret, size_t n)
{
	MDB_val val;

	if (meta_get(txn, name, &val) < 0 || val.mv_size < n)
		return false;
	memcpy(ret, val.mv_data, n);
	return true;
}

const struct check_limits *checks_limits(const struct store *store)
{
	return &store->check_limits;
}

void checks_load_limits(const struct store_txn *txn, bool was_killed)
{
	struct check_limits *limits = &txn->store->check_limits;

	if (!read_entry(txn, META_LIMITS, limits, sizeof(*limits)))
		*limits = (struct check_limits){ .unrecorded_below = txn->info.next_serial,
						 .since_ns = clock_now_ns() };
	if (was_killed)
		limits->interrupted_below = txn->info.next_serial;
}

int checks_save_limits(struct store_txn *txn)
{
	const struct check_limits *limits = &txn->store->check_limits;
	struct check_limits stored;

	if (read_entry(txn, META_LIMITS, &stored, sizeof(stored)) &&
	    memcmp(&stored, limits, sizeof(stored)) == 0)
		return 0;
	return meta_put(txn, META_LIMITS, limits, sizeof(*limits));
}

void checks_get_scrub(const struct store_txn *txn, struct scrub_record *ret)
{
	*ret = (struct scrub_record){ .began_ns = 0 };
	if (!read_entry(txn, META_SCRUB, ret, sizeof(*ret)))
		read_entry(txn, META_SCRUB, ret, offsetof(struct scrub_record, n_unchecked));
	ret->failure[sizeof(ret->failure) - 1] = '\0';
}

int checks_put_scrub(struct store_txn *txn, const struct scrub_record *scrub)
{
	return meta_put(txn, META_SCRUB, scrub, sizeof(*scrub));
}
