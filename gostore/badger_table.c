#include <errno.h>
#include <string.h>

#include "gostore/badger_internal.h"
#include "gostore/unpack.h"
#include "types/hash.h"

#define ENTRY_V1 10 /* bytes before the key */
#define ENTRY_V3 4
#define ZSTD_MAGIC 0xfd2fb528

/* What reading a block returns, besides errors of the scan. */
#define MALFORMED 1

/* @shared: of the first key in the block; @value: with the fields before it. */
static int report(struct badger *badger, struct span shared, struct span own, struct span value)
{
	struct badger_entry entry = { 0 };
	struct cursor cursor = cursor_of(value);
	struct span meta = cursor_take(&cursor, 2);
	int r;

	entry.expiry = cursor_varint(&cursor);
	if (cursor.bad)
		return MALFORMED;
	entry.meta = meta.p[0];
	entry.value = (struct span){ cursor.p, (size_t)(cursor.end - cursor.p) };
	buf_reset(&badger->key);
	r = buf_append(&badger->key, shared.p, shared.n);
	if (r == 0)
		r = buf_append(&badger->key, own.p, own.n);
	if (r < 0)
		return r;
	entry.key = (struct span){ badger->key.data, badger->key.len };
	return badger_report(badger, &entry);
}

/* Removes from the end of @bytes an u32 length, and as many parts of @size bytes, which are
 * returned. False: too short. */
static bool cut_list(struct span *bytes, size_t size, struct span *ret)
{
	uint32_t n;

	if (bytes->n < 4)
		return false;
	n = bytes_be32(bytes->p + bytes->n - 4);
	if (n > (bytes->n - 4) / size)
		return false;
	bytes->n -= 4 + n * size;
	*ret = (struct span){ bytes->p + bytes->n, n * size };
	return true;
}

/* ---- version 1 ---- */

/* An empty key ends a block. */
static int read_blocks1(struct badger *badger, struct span blocks)
{
	struct cursor cursor = cursor_of(blocks);
	struct span first = { 0 };
	int r = 0;

	while (r == 0 && cursor.p < cursor.end) {
		struct span head = cursor_take(&cursor, ENTRY_V1), own, value;
		size_t shared;

		if (cursor.bad)
			return MALFORMED;
		shared = bytes_be16(head.p);
		own = cursor_take(&cursor, bytes_be16(head.p + 2));
		value = cursor_take(&cursor, bytes_be16(head.p + 4));
		if (cursor.bad || shared > first.n)
			return MALFORMED;
		if (first.n == 0)
			first = own;
		if (shared + own.n == 0)
			first = (struct span){ 0 };
		else
			r = report(badger, (struct span){ first.p, shared }, own, value);
	}
	return r;
}

/* Reads the blocks one by one, so that damage in one does not affect the next. @ends: their ends.
 */
static int read_each_block1(struct badger *badger, struct span blocks, struct span ends,
			    bool *damaged)
{
	size_t from = 0;
	int r = 0;

	for (size_t i = 0; r == 0 && i < ends.n; i += 4) {
		size_t to = bytes_be32(ends.p + i);
		bool fits = from <= to && to <= blocks.n;

		r = fits ? read_blocks1(badger, (struct span){ blocks.p + from, to - from })
			 : MALFORMED;
		if (r == MALFORMED) {
			*damaged = true;
			r = badger_damaged(badger, "the block at offset %zu is malformed", from);
		}
		from = fits ? to : from;
	}
	return r;
}

int badger_read_table1(struct badger *badger, struct span file, const uint8_t *sum)
{
	uint8_t found[HASH_SHA256_BYTES];
	struct span blocks = file, ends, filter;
	bool damaged = false;
	int r;

	if (!cut_list(&blocks, 1, &filter) || !cut_list(&blocks, 4, &ends)) {
		r = badger_damaged(badger, "the table has no index");
		if (r == 0)
			r = read_blocks1(badger, file);
		return r == MALFORMED ? 0 : r;
	}
	r = read_each_block1(badger, blocks, ends, &damaged);
	if (r < 0 || damaged || !sum)
		return r;
	hash_sha256(found, file.p, file.n);
	if (memcmp(found, sum, sizeof(found)) == 0)
		return 0;
	return badger_damaged(badger, "its checksum is not the one in MANIFEST");
}

/* ---- version 3 ---- */

/* @sum: a protobuf with the algorithm and the sum. */
static bool is_sum_right(struct span data, struct span sum)
{
	struct cursor cursor = cursor_of(sum);
	uint64_t right = 0;

	while (cursor.p < cursor.end) {
		uint64_t tag = cursor_varint(&cursor), value = cursor_varint(&cursor);

		if (tag == 8 && value != 0)
			return false; /* not CRC-32C, and badger writes no other sums */
		if (tag == 16)
			right = value;
	}
	return !cursor.bad && bytes_crc32c(0, data.p, data.n) == right;
}

/* Splits off the checksum behind a block. False: it is wrong. */
static bool check_block(struct span *block)
{
	struct span sum;

	return cut_list(block, 1, &sum) && is_sum_right(*block, sum);
}

static int read_entry3(struct badger *badger, struct span entry, struct span *first)
{
	struct cursor cursor = cursor_of(entry);
	struct span head = cursor_take(&cursor, ENTRY_V3), own;
	size_t shared;

	if (cursor.bad)
		return MALFORMED;
	shared = bytes_le16(head.p);
	own = cursor_take(&cursor, bytes_le16(head.p + 2));
	if (cursor.bad || shared > first->n)
		return MALFORMED;
	if (first->n == 0)
		*first = own;
	return report(badger, (struct span){ first->p, shared }, own,
		      (struct span){ cursor.p, (size_t)(cursor.end - cursor.p) });
}

static int read_entries3(struct badger *badger, struct span block)
{
	struct span offsets, first = { 0 };
	int r = 0;

	if (!cut_list(&block, 4, &offsets))
		return MALFORMED;
	for (size_t i = 0; r == 0 && i < offsets.n; i += 4) {
		size_t from = bytes_le32(offsets.p + i), to = block.n;

		if (i + 4 < offsets.n)
			to = bytes_le32(offsets.p + i + 4);
		if (from > to || to > block.n)
			return MALFORMED;
		r = read_entry3(badger, (struct span){ block.p + from, to - from }, &first);
	}
	return r;
}

/* A block whose sum is wrong may be compressed: the sum is inside. */
static int read_block3(struct badger *badger, struct span block)
{
	struct span plain = block;
	int r;

	if (check_block(&plain))
		return read_entries3(badger, plain);
	if (block.n >= 4 && bytes_le32(block.p) == ZSTD_MAGIC)
		r = unpack_zstd(block, BADGER_BLOCK_MAX, &badger->block);
	else
		r = unpack_snappy(block, &badger->block);
	if (r == -ENOTSUP)
		return badger_refuse(badger, "reading it requires libzstd.so.1");
	if (r == -ENOMEM)
		return r;
	plain = (struct span){ badger->block.data, badger->block.len };
	return r == 0 && check_block(&plain) ? read_entries3(badger, plain) : MALFORMED;
}

/* The index is a table of FlatBuffers. Its numbers are offsets of 32 bits; 0: missing, or outside
 * the index. */
static size_t find_field(struct span index, size_t table, unsigned i)
{
	size_t slot = 4 + 2 * i, at;
	int64_t layout;

	if (table > index.n || index.n - table < 4 || index.n < slot + 2)
		return 0;
	layout = (int64_t)table - (int32_t)bytes_le32(index.p + table);
	if (layout < 0 || (uint64_t)layout > index.n - slot - 2 ||
	    bytes_le16(index.p + layout) < slot + 2)
		return 0;
	at = bytes_le16(index.p + layout + slot);
	return at > 0 && at + 4 <= index.n - table ? table + at : 0;
}

static uint32_t get_number(struct span index, size_t table, unsigned i)
{
	size_t at = find_field(index, table, i);

	return at ? bytes_le32(index.p + at) : 0;
}

/* What the offset at @at leads to. */
static size_t follow(struct span index, size_t at)
{
	size_t to = at + bytes_le32(index.p + at);

	return to <= index.n - 4 ? to : 0;
}

/* Finds the vector of blocks: the offsets of their tables. */
static bool find_blocks(struct span file, struct span *ret_index, struct span *ret)
{
	struct span sum, index;
	size_t at;
	uint32_t n;

	if (!cut_list(&file, 1, &sum) || !cut_list(&file, 1, &index) || index.n < 4 ||
	    !is_sum_right(index, sum))
		return false;
	at = find_field(index, bytes_le32(index.p), 0);
	at = at ? follow(index, at) : 0;
	n = at ? bytes_le32(index.p + at) : 0;
	if (at == 0 || n > (index.n - at - 4) / 4)
		return false;
	*ret_index = index;
	*ret = (struct span){ index.p + at + 4, 4 * (size_t)n };
	return true;
}

static int read_indexed(struct badger *badger, struct span file, struct span index,
			struct span blocks)
{
	size_t next = 0; /* blocks follow each other: none is listed twice */
	int r = 0;

	for (size_t i = 0; r == 0 && i < blocks.n; i += 4) {
		size_t table = follow(index, (size_t)(blocks.p - index.p) + i);
		uint32_t at = get_number(index, table, 1), n = get_number(index, table, 2);

		r = MALFORMED;
		if (table && at >= next && at <= file.n && n <= file.n - at) {
			r = read_block3(badger, (struct span){ file.p + at, n });
			next = (size_t)at + n;
		}
		if (r == MALFORMED)
			r = badger_damaged(badger, "the block at offset %u is malformed", at);
	}
	return r;
}

/* Whether the checksum @crc of a block, and its length, are at the start of @bytes. Returns their
 * length, or 0. */
static size_t match_sum(struct span bytes, uint32_t crc)
{
	struct cursor cursor = cursor_of(bytes);
	size_t n;

	if (bytes.n == 0 || bytes.p[0] != 16)
		return 0;
	cursor.p++;
	if (cursor_varint(&cursor) != crc || cursor.bad)
		return 0;
	n = (size_t)(cursor.p - bytes.p);
	return bytes.n - n >= 4 && bytes_be32(cursor.p) == n ? n + 4 : 0;
}

/* To salvage a table without index: a block ends where its checksum follows. */
static int read_unindexed(struct badger *badger, struct span file)
{
	size_t from = 0, at = 0;
	uint32_t crc = 0;
	int r = 0;

	while (r == 0 && at < file.n) {
		size_t n = match_sum((struct span){ file.p + at, file.n - at }, crc);

		if (n == 0) {
			crc = bytes_crc32c(crc, file.p + at++, 1);
			continue;
		}
		at += n;
		r = read_block3(badger, (struct span){ file.p + from, at - from });
		from = at;
		crc = 0;
	}
	return r == MALFORMED ? 0 : r;
}

int badger_read_table3(struct badger *badger, struct span file)
{
	struct span index, blocks;
	int r;

	if (find_blocks(file, &index, &blocks))
		return read_indexed(badger, file, index, blocks);
	r = badger_damaged(badger, "the index is malformed");
	return r < 0 ? r : read_unindexed(badger, file);
}
