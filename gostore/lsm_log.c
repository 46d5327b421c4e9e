#include "gostore/lsm_log.h"

#include <errno.h>

#include "util/buf.h"

#define BLOCK 32768u     /* no chunk crosses a block boundary */
#define HEADER_MIN 7u    /* checksum, length of the data, type */
#define HEADER_MAX 19u   /* also has the log's number and an offset */
#define BATCH_HEADER 12u /* version of the first entry, number of entries */

enum part {
	WHOLE,
	FIRST,
	MIDDLE,
	LAST
};

struct chunk {
	struct span data;
	size_t size; /* in bytes, including the header */
	enum part part;
};

enum state {
	CHUNK_GOOD,
	CHUNK_OLD,  /* left over from an earlier log in a recycled file */
	CHUNK_END,  /* the marker after the last chunk */
	CHUNK_ZERO, /* unused space */
	CHUNK_CUT,  /* truncated by the end of the file */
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

/* Returns the number of bytes from @at to the end of the block. */
static size_t left_in_block(size_t at)
{
	return BLOCK - at % BLOCK;
}

static enum state read_chunk(struct span file, size_t at, uint32_t number, struct chunk *ret)
{
	const uint8_t *chunk = file.p + at;
	size_t left = file.n - at, header, n;

	if (left_in_block(at) < HEADER_MIN)
		return CHUNK_ZERO;
	if (left < HEADER_MIN)
		return CHUNK_CUT;
	header = header_size(chunk[6]);
	n = bytes_le16(chunk + 4);
	if (bytes_le32(chunk) == 0 && n == 0 && (chunk[6] == 0 || header > HEADER_MIN))
		return chunk[6] == 0 ? CHUNK_ZERO : CHUNK_END;
	if (header == 0 || header + n > left_in_block(at))
		return CHUNK_BAD;
	/* The chunk is truncated, unless the checksum shows that only its length is wrong. */
	if (header + n > left)
		return lsm_checksum(chunk + 6, left - 6) == bytes_le32(chunk) ? CHUNK_BAD
									      : CHUNK_CUT;
	if (lsm_checksum(chunk + 6, header - 6 + n) != bytes_le32(chunk))
		return CHUNK_BAD;
	*ret = (struct chunk){ { chunk + header, n }, header + n, (chunk[6] - 1u) % 4 };
	return header > HEADER_MIN && bytes_le32(chunk + 7) != number ? CHUNK_OLD : CHUNK_GOOD;
}

/* Finds the next chunk after invalid data: anywhere in the same block, or at the start of a later
 * block. */
static enum state find_chunk(struct span file, size_t *at, uint32_t number)
{
	struct chunk chunk;

	for (size_t i = *at + 1; i < file.n; i += i / BLOCK == *at / BLOCK ? 1 : left_in_block(i)) {
		enum state state = read_chunk(file, i, number, &chunk);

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

/* Skips the invalid data at *@at. Returns 1 if the log is damaged and continues at the new *@at, or
 * 0 if the log ends here. Remains of an older log may follow a chunk that was written
 * incompletely. */
static int skip_gap(const struct lsm_file *file, size_t *at, uint32_t number, enum state state,
		    struct err *e)
{
	size_t from = *at;
	enum state next = state == CHUNK_OLD ? CHUNK_OLD : find_chunk(file->bytes, at, number);
	int r;

	/* A manifest has no unused space: zeros are what a power failure left. */
	if (state == CHUNK_ZERO && (number == 0 || !only_zeros(file->bytes, from)))
		state = CHUNK_BAD;
	if (next == CHUNK_OLD || (next == CHUNK_END && state != CHUNK_BAD))
		return 0;
	r = scan_damaged(file->scan, e, file->name, "the log cannot be read at byte %zu", from);
	return r < 0 ? r : next == CHUNK_GOOD;
}

struct records {
	const struct lsm_file *file;
	lsm_record_fn fn;
	void *arg;
	struct buf parts; /* the data of the incomplete record so far */
	bool inside;      /* a record has begun and is incomplete */
	bool gap;         /* set from damage until the next record begins */
};

static int add_chunk(struct records *records, const struct chunk *chunk, struct err *e)
{
	bool begins = chunk->part == WHOLE || chunk->part == FIRST,
	     skip = !begins && !records->inside;
	int r = 0;

	if (begins == records->inside && !records->gap)
		r = scan_damaged(records->file->scan, e, records->file->name,
				 "a part of a record is missing");
	records->gap = skip;
	records->inside = false;
	if (r < 0 || skip)
		return r;
	if (chunk->part == WHOLE)
		return records->fn(records->arg, chunk->data, e);
	if (begins)
		buf_reset(&records->parts);
	r = buf_append(&records->parts, chunk->data.p, chunk->data.n);
	records->inside = chunk->part != LAST;
	if (r < 0 || records->inside)
		return r;
	return records->fn(records->arg, (struct span){ records->parts.data, records->parts.len },
			   e);
}

int lsm_log_records(const struct lsm_file *file, uint64_t number, lsm_record_fn fn, void *arg,
		    struct err *e)
{
	struct records records = { .file = file, .fn = fn, .arg = arg };
	size_t at = 0;
	int r = 0;

	while (r == 0 && at < file->bytes.n) {
		struct chunk chunk;
		enum state state = read_chunk(file->bytes, at, (uint32_t)number, &chunk);

		if (state == CHUNK_GOOD) {
			r = add_chunk(&records, &chunk, e);
			at += chunk.size;
		} else if ((state == CHUNK_ZERO || state == CHUNK_END) &&
			   left_in_block(at) < HEADER_MAX) {
			at += left_in_block(at); /* too short for a chunk */
		} else {
			r = skip_gap(file, &at, (uint32_t)number, state, e);
			if (r <= 0)
				break;
			records.inside = false;
			records.gap = true;
			r = 0;
		}
	}
	buf_deinit(&records.parts);
	return r;
}

/* ---- changes ---- */

struct changes {
	const struct lsm_file *file;
	uint64_t *first;
};

static int read_change(const struct lsm_file *file, struct cursor *cursor, struct lsm_entry *entry,
		       struct err *e)
{
	int r;

	entry->kind = *cursor->p++;
	entry->key = cursor_string(cursor);
	if (entry->kind == LSM_COMMENT) /* a comment has no version */
		return 0;
	entry->value = (struct span){ 0 };
	if (entry->kind != LSM_DELETE && entry->kind != LSM_SINGLE_DELETE)
		entry->value = cursor_string(cursor);
	r = cursor->bad ? 0 : lsm_report(file, entry, e);
	entry->version++;
	return r;
}

static int read_batch(void *arg, struct span record, struct err *e)
{
	const struct changes *changes = arg;
	struct cursor cursor = cursor_of(record);
	struct span header = cursor_take(&cursor, BATCH_HEADER);
	struct lsm_entry entry = { .version = cursor.bad ? 0 : bytes_le64(header.p) };
	int r = 0;

	if (entry.version > *changes->first)
		r = scan_damaged(changes->file->scan, e, changes->file->name,
				 "changes before this log are missing");
	*changes->first = LSM_ANY_VERSION;
	while (r == 0 && cursor.p < cursor.end)
		r = read_change(changes->file, &cursor, &entry, e);
	return r == 0 && cursor.bad ? scan_damaged(changes->file->scan, e, changes->file->name,
						   "a record is malformed")
				    : r;
}

int lsm_log_read(const struct lsm_file *file, uint64_t number, uint64_t *first, struct err *e)
{
	struct changes changes = { file, first };

	return lsm_log_records(file, number, read_batch, &changes, e);
}
