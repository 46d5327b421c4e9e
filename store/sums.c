#include "store/sums.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define GROUP_BYTES (SUMS_PER_GROUP * sizeof(struct row_sum))
#define PIECE_BYTES 16
#define SEARCHES_BEFORE_TABLE 1024 /* A short iteration allocates no table. */
#define TABLE_GROUPS (1u << 17)

_Static_assert(SUMS_KIND > DUE_RETRY, "searches for due times end before the checksums");

_Static_assert(sizeof((struct sums_memo){ 0 }.bytes) == GROUP_BYTES, "the memo has one group");

static const struct row_sum no_sums[SUMS_PER_GROUP];

static inline uint64_t add_piece(uint64_t sum, const uint8_t piece[PIECE_BYTES])
{
	__extension__ unsigned __int128 product;
	uint64_t first, second;

	memcpy(&first, piece, sizeof(first));
	memcpy(&second, piece + sizeof(first), sizeof(second));
	product = first ^ 0x9e3779b97f4a7c15ull;
	product *= second ^ 0xc2b2ae3d27d4eb4full ^ sum;
	return (uint64_t)product ^ (uint64_t)(product >> 64);
}

/* A dump hashes each row, and SipHash is too slow for that. */
uint32_t sums_hash(const void *data, size_t n)
{
	const uint8_t *next = data, *last;
	uint8_t padded[PIECE_BYTES] = { 0 };
	uint64_t sum = n;

	if (n < PIECE_BYTES)
		last = next = memcpy(padded, data, n);
	else
		last = next + n - PIECE_BYTES;
	for (; next < last; next += PIECE_BYTES)
		sum = add_piece(sum, next);
	sum = add_piece(sum, last);
	return (uint32_t)(sum ^ sum >> 32);
}

struct row_sum sums_of_row(const MDB_val *row)
{
	const size_t head = sizeof(struct pin_row_head);
	const uint8_t *data = row->mv_data;

	assert(row->mv_size >= head);
	return (struct row_sum){ .head = sums_hash(data, head),
				 .body = sums_hash(data + head, row->mv_size - head),
				 .size = (uint32_t)row->mv_size };
}

static MDB_val group_key(uint8_t out[DUE_KEY], uint64_t serial)
{
	return due_key(out, (enum due_kind)SUMS_KIND, 0, serial / SUMS_PER_GROUP);
}

static void remember(const struct store_txn *txn, uint64_t serial, const void *group)
{
	struct sums_memo *memo = &txn->store->sums_memo;

	memo->gen = txn->gen;
	memo->number = serial / SUMS_PER_GROUP;
	memcpy(memo->bytes, group, GROUP_BYTES);
}

static int find_group(const struct store_txn *txn, uint64_t serial, struct sums_group *ret)
{
	const struct sums_memo *memo = &txn->store->sums_memo;
	uint8_t key[DUE_KEY];
	MDB_val val;
	int r;

	if (txn->write && memo->gen == txn->gen && memo->number == serial / SUMS_PER_GROUP) {
		*ret = (struct sums_group){ memo->number, memo->bytes };
		return 0;
	}
	r = table_get(txn, TABLE_DUE, group_key(key, serial), &val);
	if (r < 0 && r != -ENOENT)
		return r;
	ret->number = serial / SUMS_PER_GROUP;
	ret->bytes = r == 0 && val.mv_size == GROUP_BYTES ? val.mv_data : (const void *)no_sums;
	if (txn->write)
		remember(txn, serial, ret->bytes);
	return 0;
}

/* Returns the place in @cache for the group @number. A dump visits the serials in a random order,
 * unless an import has assigned them. Without memory for a table, it is only slower. */
static struct sums_group *place_in(struct sums_cache *cache, uint64_t number)
{
	if (!cache->table && number < cache->last.number &&
	    ++cache->n_steps_back == SEARCHES_BEFORE_TABLE)
		cache->table = calloc(TABLE_GROUPS, sizeof(*cache->table));
	return cache->table ? &cache->table[number % TABLE_GROUPS] : &cache->last;
}

int sums_get(const struct store_txn *txn, uint64_t serial, struct sums_cache *cache,
	     struct row_sum *ret)
{
	const uint64_t number = serial / SUMS_PER_GROUP;
	struct sums_group found = { 0 };
	/* A write can move the bytes of a group. */
	struct sums_group *group = cache && !txn->write ? place_in(cache, number) : &found;

	if (!group->bytes || group->number != number) {
		const int r = find_group(txn, serial, group);

		if (r < 0)
			return r;
	}
	memcpy(ret, group->bytes + serial % SUMS_PER_GROUP * sizeof(*ret), sizeof(*ret));
	return 0;
}

void sums_prefetch(const struct sums_cache *cache, uint64_t serial)
{
	const uint8_t *group =
	    cache->table ? cache->table[serial / SUMS_PER_GROUP % TABLE_GROUPS].bytes : NULL;

	if (group)
		__builtin_prefetch(group + serial % SUMS_PER_GROUP * sizeof(struct row_sum));
}

void sums_cache_deinit(struct sums_cache *cache)
{
	free(cache->table);
	*cache = (struct sums_cache){ 0 };
}

int sums_put_group(struct store_txn *txn, uint64_t serial,
		   const struct row_sum group[SUMS_PER_GROUP])
{
	uint8_t key[DUE_KEY];

	remember(txn, serial, group); /* After a failure, the transaction is rolled back. */
	if (memcmp(group, no_sums, GROUP_BYTES) == 0)
		return table_del(txn, TABLE_DUE, group_key(key, serial));
	return table_put(txn, TABLE_DUE, group_key(key, serial), val_of(group, GROUP_BYTES));
}

int sums_put(struct store_txn *txn, uint64_t serial, struct row_sum sum)
{
	struct row_sum group[SUMS_PER_GROUP];
	struct sums_group stored;
	const int r = find_group(txn, serial, &stored);

	if (r < 0)
		return r;
	memcpy(group, stored.bytes, GROUP_BYTES);
	group[serial % SUMS_PER_GROUP] = sum;
	return sums_put_group(txn, serial, group);
}
