#include "archive/disk/block_table.h"

#include <assert.h>
#include <errno.h>

#include "types/hash.h"

#define SLOTS_MIN 1024

static_assert(sizeof(struct block_row) == 32, "the header states the size of a row");

void block_table_init(struct block_table *table, const char *folder)
{
	*table = (struct block_table){ .rows.folder = folder, .slots.folder = folder };
}

void block_table_deinit(struct block_table *table)
{
	spool_deinit(&table->rows);
	spool_deinit(&table->slots);
}

static size_t count_rows(const struct block_table *table)
{
	return table->rows.len / sizeof(struct block_row);
}

/* @number counts from 1. */
static struct block_row *row_of(const struct block_table *table, size_t number)
{
	return (struct block_row *)(void *)table->rows.data + (number - 1);
}

struct block_row *block_table_at(const struct block_table *table, size_t index)
{
	return index < count_rows(table) ? row_of(table, index + 1) : NULL;
}

struct block_row *block_table_next(const struct block_table *table, const struct block_row *row)
{
	return row->next > 0 ? row_of(table, row->next) : NULL;
}

static struct block_row empty_row(const struct cid *cid)
{
	size_t n;
	const uint8_t *multihash = cid_multihash(cid, &n);
	const uint64_t secret = hash_short(multihash, n);

	return (struct block_row){ .key = hash_keyed(secret + cid_codec(cid), multihash, n),
				   .key_rest = (uint32_t)secret,
				   .pack = BLOCK_NO_PACK };
}

/* Returns the slot of the block of @like, or else the free slot for it. */
static uint32_t *find_slot(const struct block_table *table, const struct block_row *like)
{
	uint32_t *slots = (uint32_t *)(void *)table->slots.data;
	const size_t mask = table->slots.len / sizeof(*slots) - 1;
	size_t i = like->key & mask;

	while (slots[i] > 0 && (row_of(table, slots[i])->key != like->key ||
				row_of(table, slots[i])->key_rest != like->key_rest))
		i = (i + 1) & mask;
	return &slots[i];
}

struct block_row *block_table_find(const struct block_table *table, const struct cid *cid)
{
	const struct block_row like = empty_row(cid);
	const uint32_t number = table->slots.len > 0 ? *find_slot(table, &like) : 0;

	return number > 0 ? row_of(table, number) : NULL;
}

/* Makes room for a row, and keeps half of the slots free. */
static int make_room(struct block_table *table)
{
	const size_t n_rows = count_rows(table);
	const size_t growth = n_rows > 0 ? table->slots.len : SLOTS_MIN * sizeof(uint32_t);
	int r = n_rows < BLOCK_TABLE_ROWS_MAX
		    ? spool_reserve(&table->rows, sizeof(struct block_row))
		    : -EFBIG;

	if (r < 0 || 2 * n_rows < table->slots.len / sizeof(uint32_t))
		return r;
	r = spool_reserve(&table->slots, growth);
	if (r < 0)
		return r;
	table->slots.len += growth;
	memset(table->slots.data, 0, table->slots.len);
	for (uint32_t number = 1; number <= n_rows; number++)
		if (row_of(table, number)->is_first)
			*find_slot(table, row_of(table, number)) = number;
	return 0;
}

int block_table_add(struct block_table *table, const struct cid *cid, struct block_row **ret)
{
	const uint32_t number = (uint32_t)count_rows(table) + 1;
	struct block_row row = empty_row(cid);
	const int r = make_room(table);
	uint32_t *slot;

	if (r < 0)
		return r;
	slot = find_slot(table, &row);
	if (*slot == 0) {
		row.is_first = true;
		*slot = number;
	} else if (row_of(table, *slot)->pack == BLOCK_NO_PACK) {
		*ret = row_of(table, *slot);
		return 0;
	} else {
		row.next = row_of(table, *slot)->next;
		row_of(table, *slot)->next = number;
	}
	table->rows.len += sizeof(row);
	*ret = row_of(table, number);
	**ret = row;
	return 0;
}
