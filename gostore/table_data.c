/* Reads the entries of a table's data blocks, which are laid out in rows or in columns. */
#include <errno.h>

#include "gostore/table.h"
#include "gostore/table_columns.h"
#include "gostore/table_rows.h"

#define TRAILER 8u           /* bytes after a key, which hold its version and kind */
#define KIND_BITS 0xbf       /* omits bit 6, which says that a newer version exists */
#define VALUE_ELSEWHERE 0xc0 /* flag bits in the prefix byte of a value */

enum column {
	COLUMN_KEY,
	COLUMN_KEY_REST,
	COLUMN_TRAILER,
	COLUMN_VALUE = 4,
	COLUMN_ELSEWHERE = 5,
};

static void set_trailer(struct lsm_entry *entry, uint64_t trailer)
{
	entry->version = trailer >> 8;
	entry->kind = trailer & KIND_BITS;
}

/* ---- rows ---- */

static int report_row(struct table *table, struct span key, struct span value, struct err *e)
{
	struct lsm_entry entry = { { key.p, key.n - TRAILER }, value, 0, 0, false };

	set_trailer(&entry, bytes_le64(key.p + entry.key.n));
	if (table->format >= TABLE_VALUE_PREFIX && entry.kind == LSM_SET && value.n > 0) {
		entry.elsewhere = value.p[0] & VALUE_ELSEWHERE;
		entry.value = (struct span){ value.p + 1, value.n - 1 };
	}
	return lsm_report(table->file, &entry, e);
}

/* Returns 1, or 0 if the block is malformed. */
static int report_rows(struct table *table, struct span block, struct err *e)
{
	struct rows rows = rows_open(block, &table->key);
	struct span key, value;
	int r;

	while ((r = rows_next(&rows, &key, &value)) > 0) {
		if (key.n < TRAILER)
			return 0;
		r = report_row(table, key, value, e);
		if (r < 0)
			return r;
	}
	if (r == -EBADMSG)
		return 0;
	return r < 0 ? r : 1;
}

/* ---- columns ---- */

struct data {
	struct columns columns;
	struct keys keys;
	struct strings rests, values;
	struct numbers trailers;
	size_t part;      /* the index of the next string in @keys.parts */
	size_t in_common; /* the length of the prefix that this bundle's keys share */
	struct span own;  /* the part of the current key after that prefix */
};

static struct data open_data(struct span block)
{
	struct data data = { .columns = columns_open(block, DATA_BLOCK_HEADER_OFFSET) };

	if (data.columns.bad || data.columns.rows == 0)
		return data;
	data.keys = columns_keys(&data.columns, COLUMN_KEY);
	data.rests = columns_strings(&data.columns, COLUMN_KEY_REST);
	data.trailers = columns_numbers(&data.columns, COLUMN_TRAILER);
	data.values = columns_strings(&data.columns, COLUMN_VALUE);
	return data;
}

/* Sets @key to the key of row @i. */
static int next_key(struct data *data, size_t i, struct buf *key)
{
	struct span part;
	int r = 0;

	if ((i & ((1u << data->keys.shift) - 1)) == 0) { /* a new bundle */
		part = columns_string(&data->columns, &data->keys.parts, data->part++);
		buf_reset(key);
		r = buf_append(key, data->keys.common.p, data->keys.common.n);
		if (r == 0)
			r = buf_append(key, part.p, part.n);
		data->in_common = key->len;
		data->own.n = 0;
	}
	part = columns_string(&data->columns, &data->keys.parts, data->part++);
	if (part.n > 0) /* otherwise the key is the same as before */
		data->own = part;
	key->len = data->in_common;
	if (r == 0)
		r = buf_append(key, data->own.p, data->own.n);
	part = columns_string(&data->columns, &data->rests, i);
	return r < 0 ? r : buf_append(key, part.p, part.n);
}

/* Returns 1, or 0 if the block is malformed. */
static int report_columns(struct table *table, struct span block, struct err *e)
{
	struct data data = open_data(block);
	struct lsm_entry entry;
	int r = 0;

	for (size_t i = 0; r == 0 && !data.columns.bad && i < data.columns.rows; i++) {
		r = next_key(&data, i, &table->key);
		if (r < 0)
			return r == -EFBIG ? 0 : r;
		entry.key = (struct span){ table->key.data, table->key.len };
		entry.value = columns_string(&data.columns, &data.values, i);
		entry.elsewhere = columns_bit(&data.columns, COLUMN_ELSEWHERE, i);
		set_trailer(&entry, columns_number(&data.trailers, i));
		if (!data.columns.bad)
			r = lsm_report(table->file, &entry, e);
	}
	return r < 0 ? r : !data.columns.bad;
}

int table_data(struct table *table, struct table_place at, struct err *e)
{
	struct span block;
	int r = table_block(table, at, &table->unpacked[0], &block, e);

	if (r <= 0)
		return r;
	r = table->format >= TABLE_COLUMNS ? report_columns(table, block, e)
					   : report_rows(table, block, e);
	if (r == 0)
		return table_damaged(table, e, at, "is malformed");
	return r < 0 ? r : 0;
}
