/* Data blocks: the entries, in rows or in columns. */
#include <errno.h>

#include "gostore/table.h"
#include "gostore/table_columns.h"
#include "gostore/table_rows.h"

#define TRAILER 8u           /* behind a key: version and kind */
#define KIND_BITS 0xbf       /* bit 6: a newer version exists */
#define VALUE_ELSEWHERE 0xc0 /* in the extra byte of a value */

enum column {
	COLUMN_KEY,
	COLUMN_KEY_REST,
	COLUMN_TRAILER,
	COLUMN_VALUE = 4,
	COLUMN_ELSEWHERE = 5,
};

static void set_trailer(struct lsm_entry *en, uint64_t trailer)
{
	en->version = trailer >> 8;
	en->kind = trailer & KIND_BITS;
}

/* ---- rows ---- */

static int report_row(struct table *t, struct span key, struct span value, struct err *e)
{
	struct lsm_entry en = { { key.p, key.n - TRAILER }, value, 0, 0, false };

	set_trailer(&en, bytes_le64(key.p + en.key.n));
	if (t->format >= TABLE_VALUE_PREFIX && en.kind == LSM_SET && value.n > 0) {
		en.elsewhere = value.p[0] & VALUE_ELSEWHERE;
		en.value = (struct span){ value.p + 1, value.n - 1 };
	}
	return lsm_report(t->f, &en, e);
}

/* Returns 1, or 0 if the block is malformed. */
static int report_rows(struct table *t, struct span block, struct err *e)
{
	struct rows rows = rows_open(block, &t->key);
	struct span key, value;
	int r;

	while ((r = rows_next(&rows, &key, &value)) > 0) {
		if (key.n < TRAILER)
			return 0;
		r = report_row(t, key, value, e);
		if (r < 0)
			return r;
	}
	if (r == -EBADMSG)
		return 0;
	return r < 0 ? r : 1;
}

/* ---- columns ---- */

struct data {
	struct columns c;
	struct keys keys;
	struct strings rests, values;
	struct numbers trailers;
	size_t part;      /* of the keys, the next one */
	size_t in_common; /* length of what the keys of this bundle have in common */
	struct span own;  /* part of the present key */
};

static struct data open_data(struct span block)
{
	struct data d = { .c = columns_open(block, COLUMNS_DATA) };

	if (d.c.bad || d.c.rows == 0)
		return d;
	d.keys = columns_keys(&d.c, COLUMN_KEY);
	d.rests = columns_strings(&d.c, COLUMN_KEY_REST);
	d.trailers = columns_numbers(&d.c, COLUMN_TRAILER);
	d.values = columns_strings(&d.c, COLUMN_VALUE);
	return d;
}

/* Sets @key to the key of row @i. */
static int next_key(struct data *d, size_t i, struct buf *key)
{
	struct span part;
	int r = 0;

	if ((i & ((1u << d->keys.shift) - 1)) == 0) { /* a new bundle */
		part = columns_string(&d->c, &d->keys.parts, d->part++);
		buf_reset(key);
		r = buf_append(key, d->keys.common.p, d->keys.common.n);
		if (r == 0)
			r = buf_append(key, part.p, part.n);
		d->in_common = key->len;
		d->own.n = 0;
	}
	part = columns_string(&d->c, &d->keys.parts, d->part++);
	if (part.n > 0) /* otherwise the key is the same as before */
		d->own = part;
	key->len = d->in_common;
	if (r == 0)
		r = buf_append(key, d->own.p, d->own.n);
	part = columns_string(&d->c, &d->rests, i);
	return r < 0 ? r : buf_append(key, part.p, part.n);
}

/* Returns 1, or 0 if the block is malformed. */
static int report_columns(struct table *t, struct span block, struct err *e)
{
	struct data d = open_data(block);
	struct lsm_entry en;
	int r = 0;

	for (size_t i = 0; r == 0 && !d.c.bad && i < d.c.rows; i++) {
		r = next_key(&d, i, &t->key);
		if (r < 0)
			return r == -EFBIG ? 0 : r;
		en.key = (struct span){ t->key.data, t->key.len };
		en.value = columns_string(&d.c, &d.values, i);
		en.elsewhere = columns_bit(&d.c, COLUMN_ELSEWHERE, i);
		set_trailer(&en, columns_number(&d.trailers, i));
		if (!d.c.bad)
			r = lsm_report(t->f, &en, e);
	}
	return r < 0 ? r : !d.c.bad;
}

int table_data(struct table *t, struct table_place at, struct err *e)
{
	struct span block;
	int r = table_block(t, at, &t->unpacked[0], &block, e);

	if (r <= 0)
		return r;
	r = t->format >= TABLE_COLUMNS ? report_columns(t, block, e) : report_rows(t, block, e);
	if (r == 0)
		return table_damaged(t, e, at, "is malformed");
	return r < 0 ? r : 0;
}
