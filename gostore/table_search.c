/* Salvages a table whose index is damaged. Data blocks follow each other from the start of the
 * file, and each ends where its checksum follows. */
#include <string.h>

#include "gostore/table.h"
#include "gostore/table_columns.h"
#include "gostore/table_rows.h"

#define LENGTH_MAX (4u << 20) /* the largest block that the search finds, in bytes */
#define ATTEMPTS_MAX 100      /* to find the next block; then the rest is skipped */
#define ROWS_TRIED 16         /* to tell data from an index */
#define COMPRESSION_LAST 8

/* Finds the length of the block at @at. */
static bool find_end(struct span file, struct table_place *at)
{
	size_t left = file.n - at->at;
	const uint8_t *data = file.p + at->at;
	uint32_t crc = 0;

	if (left > LENGTH_MAX)
		left = LENGTH_MAX;
	for (at->n = 0; at->n + TABLE_BLOCK_END <= left; at->n++) {
		const uint8_t *end = data + at->n;

		crc = bytes_crc32c(crc, end, 1);
		if (*end <= COMPRESSION_LAST && lsm_mask(crc) == bytes_le32(end + 1))
			return true;
	}
	return false;
}

/* Whether @bytes looks like the start of a data block. In rows, the first key is complete and
 * begins with a slash, behind three lengths. */
static bool begins_data(const struct table *table, struct span bytes)
{
	if (bytes.n < 8)
		return false;
	if (table->format >= TABLE_COLUMNS)
		return bytes.p[4] == 1 && bytes.p[5] == COLUMNS_DATA_N && bytes.p[6] == 0;
	return bytes.p[0] == 0 && memchr(bytes.p + 3, '/', 5);
}

/* Whether the value of a row is the place of a block, as in an index. */
static bool names_block(struct span file, struct span value)
{
	struct cursor cursor = cursor_of(value);
	struct table_place at = { cursor_varint(&cursor), 0 };

	at.n = cursor_varint(&cursor);
	return !cursor.bad && cursor.p == cursor.end && at.n < LENGTH_MAX &&
	       table_has_block(file, at);
}

/* Behind the data follow blocks of other kinds. An index in rows looks like data, but for its
 * values. */
static bool is_data(const struct table *table, struct span block)
{
	struct span key, value;
	struct rows rows;

	if (!begins_data(table, block) || table->format >= TABLE_COLUMNS)
		return begins_data(table, block);
	rows = rows_open(block, NULL);
	for (int i = 0; i < ROWS_TRIED && rows_next(&rows, &key, &value) > 0; i++)
		if (names_block(table->file->bytes, value))
			return false;
	return true;
}

/* What follows if a block compressed with Snappy starts at @bytes: its size, and a literal. */
static struct span first_literal(struct span bytes)
{
	struct cursor cursor = cursor_of(bytes);
	struct span tag;

	cursor_varint(&cursor);
	tag = cursor_take(&cursor, 1);
	if (tag.n > 0 && tag.p[0] >> 2 >= 60)
		cursor_take(&cursor, (tag.p[0] >> 2) - 59u);
	return (struct span){ cursor.p, (size_t)(cursor.end - cursor.p) };
}

/* Finds the next place behind @at where a data block may start. */
static uint64_t find_start(const struct table *table, uint64_t at)
{
	struct span file = table->file->bytes;

	while (++at < file.n) {
		struct span bytes = { file.p + at, file.n - at };

		if (begins_data(table, bytes) || begins_data(table, first_literal(bytes)))
			break;
	}
	return at;
}

int table_search(struct table *table, struct err *e)
{
	struct table_place at = { 0 };
	struct span block;
	int attempts = 0, r = 0;

	while (r == 0 && at.at < table->file->bytes.n && attempts < ATTEMPTS_MAX) {
		if (!find_end(table->file->bytes, &at)) {
			if (attempts++ == 0)
				r = table_damaged(table, e, at, "is not readable");
			at.at = find_start(table, at.at);
			continue;
		}
		r = table_block(table, at, &table->unpacked[0], &block, e);
		if (r > 0 && !is_data(table, block))
			break;
		if (r > 0)
			r = table_data(table, at, e);
		at.at += at.n + TABLE_BLOCK_END;
	}
	return r < 0 ? r : 0;
}
