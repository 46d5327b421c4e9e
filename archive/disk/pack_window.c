#include "archive/disk/pack_window.h"

#include <stdlib.h>

#include "archive/disk/io.h"
#include "archive/disk/pack_format.h"
#include "types/cid_block.h"
#include "types/sha256_many.h"
#include "types/unixfs_write.h"

#define BLOCKS_MIN 4 /* Fewer blocks are not hashed together. */
#define BLOCKS_MAX (4 * SHA256_MANY)
#define BYTES_MAX (SHA256_MANY * ((size_t)UNIXFS_LEAF_BYTES + PACK_PREFIX_MAX))

/* Adjacent blocks of one pack. The bytes begin with those of the first block. */
struct window_blocks {
	uint32_t pack;
	size_t n;
	struct pack_entry entries[BLOCKS_MAX];
	struct cid_block_check checks[BLOCKS_MAX];
	uint8_t bytes[BYTES_MAX];
};

static uint64_t smaller(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static const struct cid_block_check *find_check(const struct window_blocks *blocks,
						const struct block_row *copy)
{
	for (size_t i = 0; blocks && i < blocks->n && blocks->pack == copy->pack; i++)
		if (blocks->entries[i].offset == copy->offset &&
		    blocks->entries[i].size == copy->size)
			return &blocks->checks[i];
	return NULL;
}

/* Lists and hashes the complete blocks in the @n_bytes that were read, beginning with @entry. */
static void hash_blocks(struct window_blocks *blocks, struct pack_entry entry, size_t n_bytes)
{
	const uint32_t start = entry.offset;

	while (blocks->n < BLOCKS_MAX && entry.offset - start + entry.size <= n_bytes) {
		const uint32_t at = entry.offset - start, end = at + entry.size;
		struct pack_entry *listed = &blocks->entries[blocks->n];

		*listed = entry;
		blocks->checks[blocks->n++] =
		    (struct cid_block_check){ &listed->cid, blocks->bytes + at, entry.size };
		if (pack_read_prefix(blocks->bytes + end, n_bytes - end, start + end, &entry) < 0)
			break;
	}
	cid_block_check_many(blocks->checks, blocks->n);
}

/* Fills @window with @copy and the blocks after it, if reading ahead is worthwhile. */
static void read_ahead(struct pack_window *window, struct archive_job *job, int fd,
		       uint64_t pack_size, const struct cid *cid, const struct block_row *copy)
{
	const uint64_t section_bytes = (uint64_t)cid->len + copy->size;
	const uint64_t available = smaller(pack_size - copy->offset, window->allowance);
	const size_t n_bytes = smaller(available, smaller(BLOCKS_MAX * section_bytes, BYTES_MAX));
	struct pack_entry first = { .offset = copy->offset, .size = copy->size };

	if (n_bytes < BLOCKS_MIN * section_bytes)
		return;
	if (!window->blocks)
		window->blocks = malloc(sizeof(*window->blocks));
	if (!window->blocks)
		return;
	window->blocks->pack = copy->pack;
	window->blocks->n = 0;
	window->allowance -= n_bytes;
	window->has_failed =
	    ON_DISK(job, path_read_at(fd, window->blocks->bytes, n_bytes, copy->offset)) < 0;
	cid_copy(&first.cid, cid);
	if (!window->has_failed)
		hash_blocks(window->blocks, first, n_bytes);
}

const uint8_t *pack_window_get(struct pack_window *window, struct archive_job *job, int fd,
			       uint64_t pack_size, const struct cid *cid,
			       const struct block_row *copy)
{
	const bool follows = copy->pack == window->last_pack && copy->offset > window->last_end &&
			     copy->offset - window->last_end <= VARINT_MAX + (size_t)cid->len;
	const struct cid_block_check *check = find_check(window->blocks, copy);

	window->last_pack = copy->pack;
	window->last_end = copy->offset + copy->size;
	window->allowance += 2 * (uint64_t)copy->size;
	if (!check && follows && !window->has_failed && copy->offset < pack_size) {
		read_ahead(window, job, fd, pack_size, cid, copy);
		check = find_check(window->blocks, copy);
	}
	/* The index can name another block than the prefix with which the bytes were compared. */
	if (!check || check->is_damaged || !cid_equal(check->cid, cid) || !cid_block_can_check(cid))
		return NULL;
	return check->data;
}

void pack_window_resume(struct pack_window *window)
{
	window->has_failed = false;
}

void pack_window_deinit(struct pack_window *window)
{
	free(window->blocks);
	*window = (struct pack_window){ .blocks = NULL };
}
