#include "archive/disk/pack_format.h"

#include <errno.h>

/* The numbers are little-endian, as they are in memory. */
#define ENTRY_NUMBERS_BYTES (PACK_ENTRY_MAX - CID_BYTES_MAX)

int pack_index_add(struct buf *out, const struct pack_entry *entry)
{
	const int r = buf_reserve(out, PACK_ENTRY_MAX);

	if (r < 0)
		return r;
	buf_append(out, entry->cid.bytes, entry->cid.len);
	buf_append(out, &entry->offset, sizeof(entry->offset));
	buf_append(out, &entry->size, sizeof(entry->size));
	return buf_byte(out, entry->has_links);
}

int pack_index_end(struct buf *out)
{
	const uint32_t size = (uint32_t)out->len + PACK_TAIL_BYTES;

	return buf_append(out, &size, sizeof(size));
}

int pack_index_size(const uint8_t tail[PACK_TAIL_BYTES], uint64_t pack_size)
{
	uint32_t size;

	memcpy(&size, tail, sizeof(size));
	if (pack_size > PACK_BYTES_MAX || size < PACK_TAIL_BYTES || size > PACK_INDEX_MAX ||
	    PACK_HEAD_BYTES + PACK_INDEX_CID_BYTES + size >= pack_size)
		return -EBADMSG;
	return (int)(PACK_INDEX_CID_BYTES + size);
}

/* Returns the length of the CID at the start of @data, or -EBADMSG. */
static int read_cid(const uint8_t *data, size_t n, struct cid *ret)
{
	const int len = cid_prefix_len(data, n, NULL);

	return len <= 0 || cid_from_bytes(data, (size_t)len, ret, NULL) < 0 ? -EBADMSG : len;
}

/* The cursor stays at an invalid entry. Blocks cannot overlap, so that the work for a pack is
 * limited by its size. */
bool pack_index_next(struct pack_index *index, struct pack_entry *ret)
{
	const size_t n = (size_t)(index->rest.end - index->rest.p);
	const int cid_len = read_cid(index->rest.p, n, &ret->cid);
	const uint8_t *numbers;

	if (cid_len < 0 || n - (size_t)cid_len < ENTRY_NUMBERS_BYTES)
		return false;
	numbers = index->rest.p + cid_len;
	memcpy(&ret->offset, numbers, sizeof(ret->offset));
	memcpy(&ret->size, numbers + sizeof(ret->offset), sizeof(ret->size));
	ret->has_links = numbers[ENTRY_NUMBERS_BYTES - 1] != 0;
	if (ret->size > PACK_BLOCK_MAX || ret->offset <= index->blocks_from + (uint32_t)cid_len ||
	    (uint64_t)ret->offset + ret->size > index->blocks_to)
		return false;
	index->blocks_from = ret->offset + ret->size;
	index->rest.p = numbers + ENTRY_NUMBERS_BYTES;
	return true;
}

int pack_index_begin(struct pack_index *index, const uint8_t *data, size_t n, uint64_t pack_size)
{
	const uint8_t *block = data + PACK_INDEX_CID_BYTES;
	const size_t block_size = n - PACK_INDEX_CID_BYTES;
	struct pack_entry entry;
	struct pack_index trial;
	size_t n_entries = 0;
	struct cid cid;

	cid_of_block(CODEC_RAW, block, block_size, &cid);
	if (memcmp(cid.bytes, data, PACK_INDEX_CID_BYTES) != 0)
		return -EBADMSG;
	*index = trial = (struct pack_index){
		.rest = pb_reader_of(block, block_size - PACK_TAIL_BYTES),
		.blocks_from = PACK_HEAD_BYTES,
		.blocks_to = (uint32_t)(pack_size - n),
	};
	while (n_entries < PACK_BLOCKS_MAX && pack_index_next(&trial, &entry))
		n_entries++;
	return trial.rest.p == trial.rest.end ? 0 : -EBADMSG;
}

int pack_read_prefix(const uint8_t *data, size_t n, uint32_t offset, struct pack_entry *ret)
{
	uint64_t section;
	const int number_len = varint_get(data, n, 1, &section);
	const int cid_len = number_len < 0
				? number_len
				: read_cid(data + number_len, n - (size_t)number_len, &ret->cid);

	if (cid_len < 0 || section < (uint64_t)cid_len ||
	    section - (uint64_t)cid_len > PACK_BLOCK_MAX ||
	    offset + (uint64_t)number_len + section > PACK_BYTES_MAX)
		return -EBADMSG;
	ret->offset = offset + (uint32_t)(number_len + cid_len);
	ret->size = (uint32_t)section - (uint32_t)cid_len;
	ret->has_links = true;
	return 0;
}
