#include "store/blocks.h"

#include <errno.h>
#include <string.h>

#include "store/rows.h"
#include "types/hash.h"
#include "util/base_enc.h"

enum {
	BLOCK_STORED = 1
};
enum {
	ID_SHA256,
	ID_OTHER
};
enum { /* value in TABLE_WANTED */
	WANTED_BEGUN,
	WANTED_LINKED
};

/* Precedes a block's bytes in TABLE_BLOCKS. */
struct block_head {
	uint64_t height;
	uint8_t flags;
	uint8_t id[33];
	uint8_t zero[6];
};

static const uint8_t sha256_multihash[2] = { MULTIHASH_SHA2_256, 32 };
static const uint8_t dag_pb_cid[4] = { 1, CODEC_DAG_PB, MULTIHASH_SHA2_256, 32 };

static void id_of_multihash(const uint8_t *multihash, size_t n, struct block_id *ret)
{
	if (n == 34 && memcmp(multihash, sha256_multihash, 2) == 0) {
		ret->bytes[0] = ID_SHA256;
		memcpy(ret->bytes + 1, multihash + 2, 32);
		return;
	}
	ret->bytes[0] = ID_OTHER;
	hash_blake2b(ret->bytes + 1, 32, multihash, n);
}

void block_id_of_cid(const struct cid *block, struct block_id *ret)
{
	size_t n;
	const uint8_t *multihash = cid_multihash(block, &n);

	id_of_multihash(multihash, n, ret);
}

void block_id_of_text(const char *id, size_t n, struct block_id *ret)
{
	uint8_t multihash[64];
	int len =
	    n > 1 && id[0] == '/' ? base32_decode(id + 1, n - 1, multihash, sizeof(multihash)) : -1;

	if (len == 34)
		id_of_multihash(multihash, (size_t)len, ret);
	else if (len == 36 && memcmp(multihash, dag_pb_cid, 2) == 0) /* written before May 2020 */
		id_of_multihash(multihash + 2, 34, ret);
	else
		id_of_multihash((const uint8_t *)id, n, ret);
}

static int row_parse(uint64_t number, const MDB_val *val, struct block_row *ret)
{
	struct block_head head;

	if (val->mv_size < sizeof(head))
		return -EBADMSG;
	memcpy(&head, val->mv_data, sizeof(head));
	ret->number = number;
	ret->height = head.height;
	ret->stored = head.flags & BLOCK_STORED;
	ret->data = (const uint8_t *)val->mv_data + sizeof(head);
	ret->len = val->mv_size - sizeof(head);
	ret->cid.len = 0;
	if (head.id[0] == ID_SHA256) {
		memcpy(ret->cid.bytes, dag_pb_cid, 4);
		memcpy(ret->cid.bytes + 4, head.id + 1, 32);
		ret->cid.len = 36;
	}
	return 0;
}

static int wanted_get(const struct store_txn *txn, uint64_t number, bool *ret_linked)
{
	MDB_val val;
	int r = table_get(txn, TABLE_WANTED, val_u64(&number), &val);

	if (r == 0)
		*ret_linked = val.mv_size == 1 && *(const uint8_t *)val.mv_data == WANTED_LINKED;
	return r;
}

int blocks_row(const struct store_txn *txn, uint64_t number, struct block_row *ret)
{
	bool linked;
	MDB_val val;
	int r = table_get(txn, TABLE_BLOCKS, val_u64(&number), &val);

	if (r == 0)
		r = row_parse(number, &val, ret);
	if (r < 0)
		return r;
	ret->merged = false;
	if (!ret->stored)
		return 0;
	r = wanted_get(txn, number, &linked);
	ret->merged = r == -ENOENT;
	return r == -ENOENT ? 0 : r;
}

static int find_number(const struct store_txn *txn, const struct block_id *id, uint64_t *ret)
{
	MDB_val val;
	int r = table_get(txn, TABLE_BLOCK_IDS, val_of(id->bytes, sizeof(id->bytes)), &val);

	if (r == 0)
		*ret = get_u64(&val);
	return r;
}

int blocks_find(const struct store_txn *txn, const struct block_id *id, struct block_row *ret)
{
	uint64_t number;
	int r = find_number(txn, id, &number);

	return r ? r : blocks_row(txn, number, ret);
}

int blocks_get(const struct store_txn *txn, const struct cid *cid, struct block_row *ret)
{
	struct block_id id;
	int r;

	block_id_of_cid(cid, &id);
	r = blocks_find(txn, &id, ret);
	return r == 0 && !ret->stored ? -ENOENT : r;
}

static int row_write(struct store_txn *txn, uint64_t number, const struct block_head *head,
		     const uint8_t *data, size_t len)
{
	MDB_val key = val_u64(&number), val = { sizeof(*head) + len, NULL };
	int r = lmdb_errno(mdb_put(txn->txn, txn->gen->dbi[TABLE_BLOCKS], &key, &val, MDB_RESERVE));

	if (r < 0)
		return r;
	memcpy(val.mv_data, head, sizeof(*head));
	if (len > 0)
		memcpy((uint8_t *)val.mv_data + sizeof(*head), data, len);
	return 0;
}

static int id_save(struct store_txn *txn, const struct block_id *id, uint64_t number)
{
	return table_put(txn, TABLE_BLOCK_IDS, val_of(id->bytes, sizeof(id->bytes)),
			 val_u64(&number));
}

uint64_t blocks_reserve(struct store_txn *txn)
{
	return store_info_edit(txn)->next_block++;
}

int blocks_number(struct store_txn *txn, const struct block_id *id, uint64_t *ret)
{
	struct block_head head = { 0 };
	int r = find_number(txn, id, ret);

	if (r != -ENOENT)
		return r;
	*ret = blocks_reserve(txn);
	r = id_save(txn, id, *ret);
	memcpy(head.id, id->bytes, sizeof(head.id));
	return r < 0 ? r : row_write(txn, *ret, &head, NULL, 0);
}

int blocks_put(struct store_txn *txn, const struct cid *cid, const uint8_t *data, size_t len,
	       uint64_t height, uint64_t *ret_number)
{
	struct block_head head = { .height = height, .flags = BLOCK_STORED };
	struct block_row old;
	struct block_id id;
	int r;

	block_id_of_cid(cid, &id);
	memcpy(head.id, id.bytes, sizeof(head.id));
	r = blocks_number(txn, &id, ret_number);
	if (r == 0)
		r = blocks_row(txn, *ret_number, &old);
	return r < 0 || old.stored ? r : row_write(txn, *ret_number, &head, data, len);
}

int blocks_put_reserved(struct store_txn *txn, uint64_t number, const struct cid *cid,
			const uint8_t *data, size_t len, uint64_t height)
{
	struct block_head head = { .height = height, .flags = BLOCK_STORED };
	struct block_id id;
	int r;

	block_id_of_cid(cid, &id);
	memcpy(head.id, id.bytes, sizeof(head.id));
	r = id_save(txn, &id, number);
	return r < 0 ? r : row_write(txn, number, &head, data, len);
}

static int table_count(const struct store_txn *txn, enum table table, uint64_t *ret)
{
	MDB_stat st;
	int r = lmdb_errno(mdb_stat(txn->txn, txn->gen->dbi[table], &st));

	if (r == 0)
		*ret = st.ms_entries;
	return r;
}

/* ---- heads ---- */

int heads_next(const struct store_txn *txn, uint64_t *after, uint64_t *ret_height)
{
	MDB_val val;
	int r = table_after(txn, txn->gen->dbi[TABLE_HEADS], after, &val);

	if (r == 0)
		*ret_height = get_u64(&val);
	return r;
}

int heads_put(struct store_txn *txn, uint64_t number, uint64_t height)
{
	return table_put(txn, TABLE_HEADS, val_u64(&number), val_u64(&height));
}

int heads_del(struct store_txn *txn, uint64_t number)
{
	return table_del(txn, TABLE_HEADS, val_u64(&number));
}

int heads_count(const struct store_txn *txn, uint64_t *ret)
{
	return table_count(txn, TABLE_HEADS, ret);
}

/* ---- missing blocks ---- */

int wanted_put(struct store_txn *txn, uint64_t number, bool linked)
{
	uint8_t why = linked ? WANTED_LINKED : WANTED_BEGUN;
	bool before = false;
	int r = wanted_get(txn, number, &before);

	if (r == 0 && (before || !linked))
		return 0;
	if (r < 0 && r != -ENOENT)
		return r;
	return table_put(txn, TABLE_WANTED, val_u64(&number), val_of(&why, 1));
}

int wanted_del(struct store_txn *txn, uint64_t number)
{
	bool linked = false;
	int r = wanted_get(txn, number, &linked);

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	r = table_del(txn, TABLE_WANTED, val_u64(&number));
	return r < 0 ? r : linked;
}

int wanted_count(const struct store_txn *txn, uint64_t *ret)
{
	return table_count(txn, TABLE_WANTED, ret);
}

int wanted_next(const struct store_txn *txn, uint64_t *after)
{
	MDB_val val;

	return table_after(txn, txn->gen->dbi[TABLE_WANTED], after, &val);
}

/* ---- elements and tombstones ---- */

static int element_put(struct store_txn *txn, uint64_t kid, enum element_kind kind, uint64_t block)
{
	uint8_t key_bytes[ELEMENT_KEY];
	MDB_val none = val_of("", 0);

	return table_append(txn, TABLE_ELEMENTS, element_key(key_bytes, kid, kind, block), &none,
			    0);
}

int elements_add(struct store_txn *txn, uint64_t kid, uint64_t block)
{
	return element_put(txn, kid, ELEMENT_ADDED, block);
}

int elements_del(struct store_txn *txn, uint64_t kid, uint64_t block)
{
	uint8_t key_bytes[ELEMENT_KEY];

	return table_del(txn, TABLE_ELEMENTS, element_key(key_bytes, kid, ELEMENT_ADDED, block));
}

int tombstones_add(struct store_txn *txn, uint64_t kid, uint64_t block)
{
	return element_put(txn, kid, ELEMENT_TOMBSTONE, block);
}

static int element_has(const struct store_txn *txn, uint64_t kid, uint8_t kind, uint64_t block)
{
	uint8_t key_bytes[ELEMENT_KEY];
	MDB_val val;
	int r;

	r = table_get(txn, TABLE_ELEMENTS, element_key(key_bytes, kid, kind, block), &val);
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	return 1;
}

int elements_has(const struct store_txn *txn, uint64_t kid, uint64_t block)
{
	return element_has(txn, kid, ELEMENT_ADDED, block);
}

int tombstones_has(const struct store_txn *txn, uint64_t kid, uint64_t block)
{
	return element_has(txn, kid, ELEMENT_TOMBSTONE, block);
}

int elements_next(const struct store_txn *txn, uint64_t kid, uint64_t *after)
{
	uint8_t key_bytes[ELEMENT_KEY];
	MDB_val key = element_key(key_bytes, kid, ELEMENT_ADDED, *after + 1), val;
	int r = table_next(txn, txn->gen->dbi[TABLE_ELEMENTS], ELEMENT_KEY - 8, &key, &val);

	if (r == 0)
		*after = get_be64((const uint8_t *)key.mv_data + 9);
	return r;
}

int living_next(const struct store_txn *txn, uint64_t kid, uint64_t *after)
{
	int r;

	do {
		r = elements_next(txn, kid, after);
		if (r == 0)
			r = tombstones_has(txn, kid, *after);
	} while (r == 1);
	return r;
}

/* ---- pending operations ---- */

int pending_next(const struct store_txn *txn, uint64_t after, uint64_t *ret_seq, const void **ret,
		 size_t *ret_len)
{
	MDB_val val;
	int r = table_after(txn, txn->gen->dbi[TABLE_PENDING], &after, &val);

	if (r < 0)
		return r;
	*ret_seq = after;
	*ret = val.mv_data;
	*ret_len = val.mv_size;
	return 0;
}

int pending_add(struct store_txn *txn, const void *data, size_t n)
{
	struct store_info *info = store_info_edit(txn);
	uint64_t seq = info->next_serial++;

	info->pending++;
	return table_put(txn, TABLE_PENDING, val_u64(&seq), val_of(data, n));
}

int pending_clear(struct store_txn *txn)
{
	store_info_edit(txn)->pending = 0;
	return lmdb_errno(mdb_drop(txn->txn, txn->gen->dbi[TABLE_PENDING], 0));
}
