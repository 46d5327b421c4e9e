#include "gostore/table.h"

#include <errno.h>
#include <string.h>

#include "gostore/table_columns.h"
#include "gostore/table_rows.h"
#include "gostore/unpack.h"

#define BLOCK_MAX (64u << 20) /* bytes after decompression */
#define KEY_MAX (64u << 10)
#define MAGIC 8u
#define ROCKSDB_LAST 2
#define FOOTER_MIN 48u
#define CRC32C 1
#define TWO_LEVELS 2 /* a type of index */

enum compression {
	NONE = 0,
	SNAPPY = 1,
	ZSTD = 7
};

int table_damaged(const struct table *table, struct err *e, struct table_place at, const char *why)
{
	return scan_damaged(table->file->scan, e, table->file->name, "the block at byte %llu %s",
			    (unsigned long long)at.at, why);
}

/* ---- blocks ---- */

/* Decompresses a block that begins with its uncompressed size. */
static int unpack_sized(const struct table *table, struct span block, struct buf *out,
			struct err *e)
{
	struct cursor cursor = cursor_of(block);
	uint64_t size = cursor_varint(&cursor);
	int r;

	if (cursor.bad || size > BLOCK_MAX)
		return -EBADMSG;
	r = unpack_zstd((struct span){ cursor.p, (size_t)(cursor.end - cursor.p) }, size, out);
	if (r == -ENOTSUP)
		return err_set(e, r, "%s/%s needs libzstd.so.1, which is not installed",
			       scan_folder(table->file->scan), table->file->name);
	return r;
}

bool table_has_block(struct span file, struct table_place at)
{
	const uint8_t *block;

	if (at.at > file.n || at.n > file.n - at.at || file.n - at.at - at.n < TABLE_BLOCK_END)
		return false;
	block = file.p + at.at;
	return lsm_checksum(block, at.n + 1) == bytes_le32(block + at.n + 1);
}

int table_block(struct table *table, struct table_place at, struct buf *unpacked, struct span *ret,
		struct err *e)
{
	uint8_t compression;
	int r;

	if (!table_has_block(table->file->bytes, at))
		return table_damaged(table, e, at, "has no correct checksum");
	*ret = (struct span){ table->file->bytes.p + at.at, at.n };
	compression = ret->p[at.n];
	if (compression == NONE)
		return 1;
	if (compression != SNAPPY && compression != ZSTD)
		return lsm_unsupported(table->file, e, "compression %u", compression);
	unpacked->max = BLOCK_MAX;
	r = compression == SNAPPY ? unpack_snappy(*ret, unpacked)
				  : unpack_sized(table, *ret, unpacked, e);
	if (r == -EBADMSG)
		return table_damaged(table, e, at, "cannot be unpacked");
	*ret = (struct span){ unpacked->data, unpacked->len };
	return r < 0 ? r : 1;
}

/* ---- special blocks and properties ---- */

typedef int (*pair_fn)(struct table *table, struct span name, struct span value, struct err *e);

static int read_pairs_in_rows(struct table *table, struct span block, pair_fn fn, struct err *e)
{
	struct rows rows = rows_open(block, &table->key);
	struct span name, value;
	int r;

	while ((r = rows_next(&rows, &name, &value)) > 0) {
		r = fn(table, name, value, e);
		if (r < 0)
			return r;
	}
	return r;
}

static int read_pairs_in_columns(struct table *table, struct span block, pair_fn fn, struct err *e)
{
	struct columns columns = columns_open(block, 0);
	struct strings names, values;
	int r = 0;

	if (columns.rows == 0)
		return columns.bad ? -EBADMSG : 0;
	names = columns_strings(&columns, 0);
	values = columns_strings(&columns, 1);
	for (size_t i = 0; r == 0 && !columns.bad && i < columns.rows; i++) {
		struct span name = columns_string(&columns, &names, i);
		struct span value = columns_string(&columns, &values, i);

		r = columns.bad ? -EBADMSG : fn(table, name, value, e);
	}
	return columns.bad ? -EBADMSG : r;
}

/* Calls @fn for each key and value of a block. Returns 1; in salvage mode, warns and returns 0 if
 * the block is damaged. */
static int read_pairs(struct table *table, struct table_place at, bool in_columns, pair_fn fn,
		      struct err *e)
{
	struct span block;
	int r = table_block(table, at, &table->unpacked[0], &block, e);

	if (r <= 0)
		return r;
	r = in_columns ? read_pairs_in_columns(table, block, fn, e)
		       : read_pairs_in_rows(table, block, fn, e);
	if (r == -EBADMSG)
		return table_damaged(table, e, at, "is malformed");
	return r == 0 ? 1 : r;
}

static int take_special_block(struct table *table, struct span name, struct span value,
			      struct err *e)
{
	struct cursor cursor = cursor_of(value);

	if (bytes_begin_with(name, "rocksdb.range_del") || bytes_equal(name, "pebble.range_key"))
		return lsm_unsupported(table->file, e, "a change of a range of keys");
	if (!bytes_equal(name, "rocksdb.properties"))
		return 0;
	table->properties.at = cursor_varint(&cursor);
	table->properties.n = cursor_varint(&cursor);
	return cursor.bad ? -EBADMSG : 0;
}

static int take_property(struct table *table, struct span name, struct span value, struct err *e)
{
	if (bytes_equal(name, "rocksdb.block.based.table.index.type") && value.n == 4)
		table->levels = bytes_le32(value.p) == TWO_LEVELS ? 2 : 1;
	return 0;
}

/* ---- the index ---- */

/* An iterator over the block locations that an index block lists. */
struct places {
	bool in_columns;
	struct rows rows;
	struct columns columns;
	struct numbers at, n;
	size_t i;
};

static struct places places_open(const struct table *table, struct span block)
{
	struct places places = { .in_columns = table->format >= TABLE_COLUMNS };

	if (!places.in_columns) {
		places.rows = rows_open(block, NULL);
		return places;
	}
	places.columns = columns_open(block, 0);
	if (places.columns.rows > 0) {
		places.at = columns_numbers(&places.columns, 1);
		places.n = columns_numbers(&places.columns, 2);
	}
	return places;
}

/* Reads the next block location. Returns 1, 0 at the end, or -EBADMSG. */
static int places_next(struct places *places, struct table_place *ret)
{
	struct span key, value;
	struct cursor cursor;
	int r;

	if (places->in_columns) {
		if (places->columns.bad || places->i == places->columns.rows)
			return places->columns.bad ? -EBADMSG : 0;
		ret->at = columns_number(&places->at, places->i);
		ret->n = columns_number(&places->n, places->i++);
		return 1;
	}
	r = rows_next(&places->rows, &key, &value);
	if (r <= 0)
		return r;
	cursor = cursor_of(value);
	ret->at = cursor_varint(&cursor);
	ret->n = cursor_varint(&cursor);
	return cursor.bad ? -EBADMSG : 1;
}

/* Reads the block at @at and the blocks that it lists. @levels is the number of index levels left,
 * or 0 for a data block. Returns 1; in salvage mode, warns and returns 0 if an index block is
 * damaged. */
static int read_place(struct table *table, struct table_place at, unsigned levels, struct err *e)
{
	struct table_place next;
	struct places places;
	struct span block;
	int r, complete = 1;

	/* Offsets must increase. If an index could list a block many times, a table of a few
	 * kilobytes would take all memory. */
	if (at.at + 1 <= table->last[levels])
		return table_damaged(table, e, at, "is listed in the wrong order");
	table->last[levels] = at.at + 1;
	if (levels == 0) {
		r = table_data(table, at, e);
		return r < 0 ? r : 1;
	}
	r = table_block(table, at, &table->unpacked[levels], &block, e);
	if (r <= 0)
		return r;
	places = places_open(table, block);
	while ((r = places_next(&places, &next)) > 0) {
		r = read_place(table, next, levels - 1, e);
		if (r < 0)
			return r;
		complete &= r;
	}
	return r < 0 ? table_damaged(table, e, at, "is malformed") : complete;
}

/* ---- the footer ---- */

/* Sets the table's format. Returns the offset of the footer, or 0 if there is none. */
static size_t find_footer(struct table *table)
{
	struct span file = table->file->bytes;
	const uint8_t *magic;
	bool rocksdb;
	size_t footer_len;

	if (file.n < FOOTER_MIN)
		return 0;
	magic = file.p + file.n - MAGIC;
	if (memcmp(magic, "\x57\xfb\x80\x8b\x24\x75\x47\xdb", MAGIC) == 0) {
		table->format = TABLE_LEVELDB;
		return file.n - FOOTER_MIN;
	}
	rocksdb = memcmp(magic, "\xf7\xcf\xf4\x85\xb7\x41\xe2\x88", MAGIC) == 0;
	if (!rocksdb && memcmp(magic, "\xf0\x9f\xaa\xb3\xf0\x9f\xaa\xb3", MAGIC) != 0)
		return 0;
	table->format = bytes_le32(magic - 4);
	if (rocksdb)
		table->format = table->format <= ROCKSDB_LAST ? TABLE_PEBBLE_1 : TABLE_LAST + 1;
	/* The footer has a checksum since format 6, and a list of features since format 7. */
	if (table->format >= 7)
		footer_len = 61;
	else if (table->format == 6)
		footer_len = 57;
	else
		footer_len = 53;
	return file.n < footer_len ? 0 : file.n - footer_len;
}

static int read_footer(struct table *table, struct table_place *special, struct err *e)
{
	struct span file = table->file->bytes;
	size_t at = find_footer(table);
	struct cursor cursor = { file.p + at, file.p + file.n, false };

	if (at == 0)
		return scan_damaged(table->file->scan, e, table->file->name, "its end is missing");
	if (table->format > TABLE_LAST)
		return lsm_unsupported(table->file, e, "an unknown format");
	if (table->format != TABLE_LEVELDB && *cursor.p++ != CRC32C)
		return lsm_unsupported(table->file, e, "an unknown kind of checksums");
	special->at = cursor_varint(&cursor);
	special->n = cursor_varint(&cursor);
	table->index.at = cursor_varint(&cursor);
	table->index.n = cursor_varint(&cursor);
	return cursor.bad
		   ? scan_damaged(table->file->scan, e, table->file->name, "its end is malformed")
		   : 1;
}

/* Reads the table through its index. Returns 1; in salvage mode, warns and returns 0 if some blocks
 * were not found. */
static int read_table(struct table *table, struct err *e)
{
	struct table_place special;
	int r = read_footer(table, &special, e);

	if (r > 0)
		r = read_pairs(table, special, table->format >= TABLE_COLUMNS_META,
			       take_special_block, e);
	if (r > 0 && table->properties.n > 0)
		r = read_pairs(table, table->properties, table->format >= TABLE_COLUMNS_PROPERTIES,
			       take_property, e);
	return r <= 0 ? r : read_place(table, table->index, table->levels, e);
}

int table_read(const struct lsm_file *file, unsigned format, struct err *e)
{
	struct table table = { .file = file, .format = format, .levels = 1, .key.max = KEY_MAX };
	int r = read_table(&table, e);

	if (r == 0)
		r = table_search(&table, e);
	buf_deinit(&table.key);
	for (int i = 0; i < 3; i++)
		buf_deinit(&table.unpacked[i]);
	return r < 0 ? r : 0;
}
