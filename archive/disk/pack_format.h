/*
 * The bytes of a pack: a CARv1 file without roots, whose last block is an index of the others. Pure
 * functions. Source: "Archives" in docs/dev/formats.md.
 */
#pragma once

#include "types/dag_links.h"
#include "util/varint.h"

#define PACK_BYTES_MAX ((uint32_t)256 << 20)
#define PACK_BLOCKS_MAX 16384
#define PACK_INDEX_MAX ((uint32_t)1 << 20)
#define PACK_BLOCK_MAX ((uint32_t)4 << 20) /* the bytes of one block */

#define PACK_HEAD_BYTES 18      /* the header of a CAR file without roots */
#define PACK_INDEX_CID_BYTES 36 /* The index is a raw block with sha2-256. */
#define PACK_TAIL_BYTES 4       /* The index ends with its own length. */
#define PACK_ENTRY_MAX (CID_BYTES_MAX + 9)
/* The most bytes that precede a block: the length of its section, and its CID. */
#define PACK_PREFIX_MAX (VARINT_MAX + CID_BYTES_MAX)

/* A block in a pack. */
struct pack_entry {
	uint32_t offset, size; /* They exclude the prefix of the block. */
	bool has_links;
	struct cid cid;
};

/* A cursor over an index. The fields are private. */
struct pack_index {
	struct pb_reader rest;
	uint32_t blocks_from, blocks_to; /* the part of the file where further blocks can be */
};

/* Appends @entry to the index in @out. Returns 0 or -ENOMEM. */
int pack_index_add(struct buf *out, const struct pack_entry *entry);

/* Completes the index in @out. Returns 0 or -ENOMEM. */
int pack_index_end(struct buf *out);

/* Reads the last bytes of a pack of @pack_size bytes. Returns how many bytes the index has together
 * with its CID, or -EBADMSG. */
int pack_index_size(const uint8_t tail[PACK_TAIL_BYTES], uint64_t pack_size);

/* Begins to read the index from the last @n bytes of a pack, where @n is the result of
 * pack_index_size. Returns 0, or -EBADMSG unless its hash and all its entries are valid. */
int pack_index_begin(struct pack_index *index, const uint8_t *data, size_t n, uint64_t pack_size);

/* Reads the next entry. Returns false at the end. */
bool pack_index_next(struct pack_index *index, struct pack_entry *ret);

/* Reads the prefix of the section at @offset from the @n bytes at @data. The block may have links.
 * Returns 0, or -EBADMSG if the prefix is invalid, or the block would exceed a limit. */
int pack_read_prefix(const uint8_t *data, size_t n, uint32_t offset, struct pack_entry *ret);
