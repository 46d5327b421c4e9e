#include "gostore/table.h"

#include <errno.h>
#include <string.h>

#include "gostore/table_columns.h"
#include "gostore/table_rows.h"
#include "gostore/unpack.h"

#define BLOCK_MAX (64u << 20) /* after unpacking */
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

int table_damaged(const struct table *t, struct err *e, struct table_place at, const char *why)
{
	return scan_damaged(t->f->s, e, t->f->name, "the block at byte %llu %s",
			    (unsigned long long)at.at, why);
}

/* ---- blocks ---- */

/* The size is in front of the data. */
static int unpack_sized(const struct table *t, struct span block, struct buf *out, struct err *e)
{
	struct cursor c = cursor_of(block);
	uint64_t size = cursor_varint(&c);
	int r;

	if (c.bad || size > BLOCK_MAX)
		return -EBADMSG;
	r = unpack_zstd((struct span){ c.p, (size_t)(c.end - c.p) }, size, out);
	if (r == -ENOTSUP)
		return err_set(e, r, "%s/%s needs libzstd.so.1, which is not installed",
			       scan_folder(t->f->s), t->f->name);
	return r;
}

bool table_has_block(struct span file, struct table_place at)
{
	const uint8_t *p;

	if (at.at > file.n || at.n > file.n - at.at || file.n - at.at - at.n < TABLE_BLOCK_END)
		return false;
	p = file.p + at.at;
	return lsm_checksum(p, at.n + 1) == bytes_le32(p + at.n + 1);
}

int table_block(struct table *t, struct table_place at, struct buf *unpacked, struct span *ret,
		struct err *e)
{
	uint8_t compression;
	int r;

	if (!table_has_block(t->f->bytes, at))
		return table_damaged(t, e, at, "has no correct checksum");
	*ret = (struct span){ t->f->bytes.p + at.at, at.n };
	compression = ret->p[at.n];
	if (compression == NONE)
		return 1;
	if (compression != SNAPPY && compression != ZSTD)
		return lsm_unsupported(t->f, e, "compression %u", compression);
	unpacked->max = BLOCK_MAX;
	r = compression == SNAPPY ? unpack_snappy(*ret, unpacked)
				  : unpack_sized(t, *ret, unpacked, e);
	if (r == -EBADMSG)
		return table_damaged(t, e, at, "cannot be unpacked");
	*ret = (struct span){ unpacked->data, unpacked->len };
	return r < 0 ? r : 1;
}

/* ---- special blocks and properties ---- */

typedef int (*pair_fn)(struct table *t, struct span name, struct span value, struct err *e);

static int read_pairs_in_rows(struct table *t, struct span block, pair_fn fn, struct err *e)
{
	struct rows rows = rows_open(block, &t->key);
	struct span name, value;
	int r;

	while ((r = rows_next(&rows, &name, &value)) > 0) {
		r = fn(t, name, value, e);
		if (r < 0)
			return r;
	}
	return r;
}

static int read_pairs_in_columns(struct table *t, struct span block, pair_fn fn, struct err *e)
{
	struct columns c = columns_open(block, 0);
	struct strings names, values;
	int r = 0;

	if (c.rows == 0)
		return c.bad ? -EBADMSG : 0;
	names = columns_strings(&c, 0);
	values = columns_strings(&c, 1);
	for (size_t i = 0; r == 0 && !c.bad && i < c.rows; i++) {
		struct span name = columns_string(&c, &names, i);
		struct span value = columns_string(&c, &values, i);

		r = c.bad ? -EBADMSG : fn(t, name, value, e);
	}
	return c.bad ? -EBADMSG : r;
}

/* Returns 1, or 0 after a warning if the block is damaged and this is a salvage. */
static int read_pairs(struct table *t, struct table_place at, bool in_columns, pair_fn fn,
		      struct err *e)
{
	struct span block;
	int r = table_block(t, at, &t->unpacked[0], &block, e);

	if (r <= 0)
		return r;
	r = in_columns ? read_pairs_in_columns(t, block, fn, e)
		       : read_pairs_in_rows(t, block, fn, e);
	if (r == -EBADMSG)
		return table_damaged(t, e, at, "is malformed");
	return r == 0 ? 1 : r;
}

static int take_special_block(struct table *t, struct span name, struct span value, struct err *e)
{
	struct cursor c = cursor_of(value);

	if (bytes_begin_with(name, "rocksdb.range_del") || bytes_equal(name, "pebble.range_key"))
		return lsm_unsupported(t->f, e, "a change of a range of keys");
	if (!bytes_equal(name, "rocksdb.properties"))
		return 0;
	t->properties.at = cursor_varint(&c);
	t->properties.n = cursor_varint(&c);
	return c.bad ? -EBADMSG : 0;
}

static int take_property(struct table *t, struct span name, struct span value, struct err *e)
{
	if (bytes_equal(name, "rocksdb.block.based.table.index.type") && value.n == 4)
		t->levels = bytes_le32(value.p) == TWO_LEVELS ? 2 : 1;
	return 0;
}

/* ---- the index ---- */

/* The places in an index block. */
struct places {
	bool in_columns;
	struct rows rows;
	struct columns c;
	struct numbers at, n;
	size_t i;
};

static struct places places_open(const struct table *t, struct span block)
{
	struct places p = { .in_columns = t->format >= TABLE_COLUMNS };

	if (!p.in_columns) {
		p.rows = rows_open(block, NULL);
		return p;
	}
	p.c = columns_open(block, 0);
	if (p.c.rows > 0) {
		p.at = columns_numbers(&p.c, 1);
		p.n = columns_numbers(&p.c, 2);
	}
	return p;
}

/* 1; 0: no more; -EBADMSG. */
static int places_next(struct places *p, struct table_place *ret)
{
	struct span key, value;
	struct cursor c;
	int r;

	if (p->in_columns) {
		if (p->c.bad || p->i == p->c.rows)
			return p->c.bad ? -EBADMSG : 0;
		ret->at = columns_number(&p->at, p->i);
		ret->n = columns_number(&p->n, p->i++);
		return 1;
	}
	r = rows_next(&p->rows, &key, &value);
	if (r <= 0)
		return r;
	c = cursor_of(value);
	ret->at = cursor_varint(&c);
	ret->n = cursor_varint(&c);
	return c.bad ? -EBADMSG : 1;
}

/* @levels: of index blocks from here on; 0: a data block. Returns 1, or 0 after a warning if an
 * index block is damaged and this is a salvage. */
static int read_place(struct table *t, struct table_place at, unsigned levels, struct err *e)
{
	struct table_place next;
	struct places places;
	struct span block;
	int r, complete = 1;

	/* Blocks follow each other. If an index could list one many times, a table of a few
	 * kilobytes would take all memory. */
	if (at.at + 1 <= t->last[levels])
		return table_damaged(t, e, at, "is listed in the wrong order");
	t->last[levels] = at.at + 1;
	if (levels == 0) {
		r = table_data(t, at, e);
		return r < 0 ? r : 1;
	}
	r = table_block(t, at, &t->unpacked[levels], &block, e);
	if (r <= 0)
		return r;
	places = places_open(t, block);
	while ((r = places_next(&places, &next)) > 0) {
		r = read_place(t, next, levels - 1, e);
		if (r < 0)
			return r;
		complete &= r;
	}
	return r < 0 ? table_damaged(t, e, at, "is malformed") : complete;
}

/* ---- the footer ---- */

/* Sets the format, and returns the position of the footer; 0: none. */
static size_t find_footer(struct table *t)
{
	struct span file = t->f->bytes;
	const uint8_t *magic;
	bool rocksdb;
	size_t footer_len;

	if (file.n < FOOTER_MIN)
		return 0;
	magic = file.p + file.n - MAGIC;
	if (memcmp(magic, "\x57\xfb\x80\x8b\x24\x75\x47\xdb", MAGIC) == 0) {
		t->format = TABLE_LEVELDB;
		return file.n - FOOTER_MIN;
	}
	rocksdb = memcmp(magic, "\xf7\xcf\xf4\x85\xb7\x41\xe2\x88", MAGIC) == 0;
	if (!rocksdb && memcmp(magic, "\xf0\x9f\xaa\xb3\xf0\x9f\xaa\xb3", MAGIC) != 0)
		return 0;
	t->format = bytes_le32(magic - 4);
	if (rocksdb)
		t->format = t->format <= ROCKSDB_LAST ? TABLE_PEBBLE_1 : TABLE_LAST + 1;
	/* From 6 on, the footer has a checksum, and from 7 on, a list of features. */
	if (t->format >= 7)
		footer_len = 61;
	else if (t->format == 6)
		footer_len = 57;
	else
		footer_len = 53;
	return file.n < footer_len ? 0 : file.n - footer_len;
}

static int read_footer(struct table *t, struct table_place *special, struct err *e)
{
	struct span f = t->f->bytes;
	size_t at = find_footer(t);
	struct cursor c = { f.p + at, f.p + f.n, false };

	if (at == 0)
		return scan_damaged(t->f->s, e, t->f->name, "its end is missing");
	if (t->format > TABLE_LAST)
		return lsm_unsupported(t->f, e, "an unknown format");
	if (t->format != TABLE_LEVELDB && *c.p++ != CRC32C)
		return lsm_unsupported(t->f, e, "an unknown kind of checksums");
	special->at = cursor_varint(&c);
	special->n = cursor_varint(&c);
	t->index.at = cursor_varint(&c);
	t->index.n = cursor_varint(&c);
	return c.bad ? scan_damaged(t->f->s, e, t->f->name, "its end is malformed") : 1;
}

/* Returns 1, or 0 after a warning if blocks were not found and this is a salvage. */
static int read_table(struct table *t, struct err *e)
{
	struct table_place special;
	int r = read_footer(t, &special, e);

	if (r > 0)
		r = read_pairs(t, special, t->format >= TABLE_COLUMNS_META, take_special_block, e);
	if (r > 0 && t->properties.n > 0)
		r = read_pairs(t, t->properties, t->format >= TABLE_COLUMNS_PROPERTIES,
			       take_property, e);
	return r <= 0 ? r : read_place(t, t->index, t->levels, e);
}

int table_read(const struct lsm_file *f, unsigned format, struct err *e)
{
	struct table t = { .f = f, .format = format, .levels = 1, .key.max = KEY_MAX };
	int r = read_table(&t, e);

	if (r == 0)
		r = table_search(&t, e);
	buf_deinit(&t.key);
	for (int i = 0; i < 3; i++)
		buf_deinit(&t.unpacked[i]);
	return r < 0 ? r : 0;
}
