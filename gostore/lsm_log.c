#include "gostore/lsm_log.h"

#include <errno.h>

#include "util/buf.h"

#define BLOCK 32768u     /* chunks do not cross its end */
#define HEADER_MIN 7u    /* checksum, length of the data, type */
#define HEADER_MAX 19u   /* + number of the log, and an offset */
#define BATCH_HEADER 12u /* version of the first entry, number of entries */

enum part {
	WHOLE,
	FIRST,
	MIDDLE,
	LAST
};

struct chunk {
	struct span data;
	size_t size; /* with header */
	enum part part;
};

enum state {
	CHUNK_GOOD,
	CHUNK_OLD,  /* of the log that the file had before */
	CHUNK_END,  /* a mark behind the last chunk */
	CHUNK_ZERO, /* unused space */
	CHUNK_CUT,  /* by the end of the file */
	CHUNK_BAD,
};

static size_t header_size(uint8_t type)
{
	if (type == 0 || type > 12)
		return 0;
	if (type <= 4)
		return HEADER_MIN;
	return type <= 8 ? 11 : HEADER_MAX;
}

/* Bytes from @at to the end of the block. */
static size_t left_in_block(size_t at)
{
	return BLOCK - at % BLOCK;
}

static enum state read_chunk(struct span file, size_t at, uint32_t number, struct chunk *ret)
{
	const uint8_t *p = file.p + at;
	size_t left = file.n - at, header, n;

	if (left_in_block(at) < HEADER_MIN)
		return CHUNK_ZERO;
	if (left < HEADER_MIN)
		return CHUNK_CUT;
	header = header_size(p[6]);
	n = bytes_le16(p + 4);
	if (bytes_le32(p) == 0 && n == 0 && (p[6] == 0 || header > HEADER_MIN))
		return p[6] == 0 ? CHUNK_ZERO : CHUNK_END;
	if (header == 0 || header + n > left_in_block(at))
		return CHUNK_BAD;
	if (header + n > left) /* or only its length is wrong */
		return lsm_checksum(p + 6, left - 6) == bytes_le32(p) ? CHUNK_BAD : CHUNK_CUT;
	if (lsm_checksum(p + 6, header - 6 + n) != bytes_le32(p))
		return CHUNK_BAD;
	*ret = (struct chunk){ { p + header, n }, header + n, (p[6] - 1u) % 4 };
	return header > HEADER_MIN && bytes_le32(p + 7) != number ? CHUNK_OLD : CHUNK_GOOD;
}

/* Finds the next chunk behind a place that is no chunk: anywhere in the same block, or at the start
 * of a later one. */
static enum state find_chunk(struct span file, size_t *at, uint32_t number)
{
	struct chunk c;

	for (size_t i = *at + 1; i < file.n; i += i / BLOCK == *at / BLOCK ? 1 : left_in_block(i)) {
		enum state state = read_chunk(file, i, number, &c);

		if (state == CHUNK_GOOD || state == CHUNK_OLD) {
			*at = i;
			return state;
		}
	}
	return CHUNK_END;
}

static bool only_zeros(struct span file, size_t at)
{
	while (at < file.n && file.p[at] == 0)
		at++;
	return at == file.n;
}

/*
 * Something at @at is no chunk. Returns 1 if the log continues at the new @at after damage, and 0
 * if this is the end. Remains of an older log may follow a chunk that was written incompletely.
 */
static int skip_gap(const struct lsm_file *f, size_t *at, uint32_t number, enum state state,
		    struct err *e)
{
	size_t from = *at;
	enum state next = state == CHUNK_OLD ? CHUNK_OLD : find_chunk(f->bytes, at, number);
	int r;

	/* A manifest has no unused space: zeros are what a power failure left. */
	if (state == CHUNK_ZERO && (number == 0 || !only_zeros(f->bytes, from)))
		state = CHUNK_BAD;
	if (next == CHUNK_OLD || (next == CHUNK_END && state != CHUNK_BAD))
		return 0;
	r = scan_damaged(f->s, e, f->name, "the log cannot be read at byte %zu", from);
	return r < 0 ? r : next == CHUNK_GOOD;
}

struct records {
	const struct lsm_file *f;
	lsm_record_fn fn;
	void *arg;
	struct buf parts; /* of an incomplete record */
	bool inside;      /* one */
	bool gap;         /* after damage, until a record begins */
};

static int add_chunk(struct records *l, const struct chunk *c, struct err *e)
{
	bool begins = c->part == WHOLE || c->part == FIRST, skip = !begins && !l->inside;
	int r = 0;

	if (begins == l->inside && !l->gap)
		r = scan_damaged(l->f->s, e, l->f->name, "a part of a record is missing");
	l->gap = skip;
	l->inside = false;
	if (r < 0 || skip)
		return r;
	if (c->part == WHOLE)
		return l->fn(l->arg, c->data, e);
	if (begins)
		buf_reset(&l->parts);
	r = buf_append(&l->parts, c->data.p, c->data.n);
	l->inside = c->part != LAST;
	if (r < 0 || l->inside)
		return r;
	return l->fn(l->arg, (struct span){ l->parts.data, l->parts.len }, e);
}

int lsm_log_records(const struct lsm_file *f, uint64_t number, lsm_record_fn fn, void *arg,
		    struct err *e)
{
	struct records l = { .f = f, .fn = fn, .arg = arg };
	size_t at = 0;
	int r = 0;

	while (r == 0 && at < f->bytes.n) {
		struct chunk c;
		enum state state = read_chunk(f->bytes, at, (uint32_t)number, &c);

		if (state == CHUNK_GOOD) {
			r = add_chunk(&l, &c, e);
			at += c.size;
		} else if ((state == CHUNK_ZERO || state == CHUNK_END) &&
			   left_in_block(at) < HEADER_MAX) {
			at += left_in_block(at); /* too short for a chunk */
		} else {
			r = skip_gap(f, &at, (uint32_t)number, state, e);
			if (r <= 0)
				break;
			l.inside = false;
			l.gap = true;
			r = 0;
		}
	}
	buf_deinit(&l.parts);
	return r;
}

/* ---- changes ---- */

struct changes {
	const struct lsm_file *f;
	uint64_t *first;
};

static int read_change(const struct lsm_file *f, struct cursor *c, struct lsm_entry *en,
		       struct err *e)
{
	int r;

	en->kind = *c->p++;
	en->key = cursor_string(c);
	if (en->kind == LSM_COMMENT) /* has no version */
		return 0;
	en->value = (struct span){ 0 };
	if (en->kind != LSM_DELETE && en->kind != LSM_SINGLE_DELETE)
		en->value = cursor_string(c);
	r = c->bad ? 0 : lsm_report(f, en, e);
	en->version++;
	return r;
}

static int read_batch(void *arg, struct span record, struct err *e)
{
	const struct changes *l = arg;
	struct cursor c = cursor_of(record);
	struct span header = cursor_take(&c, BATCH_HEADER);
	struct lsm_entry en = { .version = c.bad ? 0 : bytes_le64(header.p) };
	int r = 0;

	if (en.version > *l->first)
		r = scan_damaged(l->f->s, e, l->f->name, "changes before this log are missing");
	*l->first = LSM_ANY_VERSION;
	while (r == 0 && c.p < c.end)
		r = read_change(l->f, &c, &en, e);
	return r == 0 && c.bad ? scan_damaged(l->f->s, e, l->f->name, "a record is malformed") : r;
}

int lsm_log_read(const struct lsm_file *f, uint64_t number, uint64_t *first, struct err *e)
{
	struct changes l = { f, first };

	return lsm_log_records(f, number, read_batch, &l, e);
}
