#include "ipfs/block_marks.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "types/hash.h"

#define SLOTS_MIN 16

/* A slot of a table with linear probing. It is free if it has no flags. */
struct marked_block {
	struct block_key key;
	uint8_t flags;
};

struct block_key block_key_of(const uint8_t *cid, size_t n)
{
	uint8_t digest[16];
	struct block_key key;

	hash_blake2b(digest, sizeof(digest), cid, n);
	memcpy(key.bytes, digest, sizeof(key.bytes));
	return key;
}

/* Returns the slot of @key, or else the free slot where it belongs. */
static struct marked_block *find_slot(const struct block_marks *marks, const struct block_key *key)
{
	size_t i = hash_short(key, sizeof(*key)) & (marks->n_slots - 1);

	while (marks->slots[i].flags && memcmp(&marks->slots[i].key, key, sizeof(*key)) != 0)
		i = (i + 1) & (marks->n_slots - 1);
	return &marks->slots[i];
}

uint8_t block_marks_get(const struct block_marks *marks, const struct block_key *key)
{
	return marks->n > 0 ? find_slot(marks, key)->flags : 0;
}

static int grow(struct block_marks *marks)
{
	struct block_marks larger = { .n = marks->n,
				      .n_slots = marks->n_slots ? 2 * marks->n_slots : SLOTS_MIN };

	if (marks->n >= BLOCK_MARKS_MAX)
		return -EFBIG;
	larger.slots = calloc(larger.n_slots, sizeof(*larger.slots));
	if (!larger.slots)
		return -ENOMEM;
	for (size_t i = 0; i < marks->n_slots; i++)
		if (marks->slots[i].flags)
			*find_slot(&larger, &marks->slots[i].key) = marks->slots[i];
	free(marks->slots);
	*marks = larger;
	return 0;
}

int block_marks_add(struct block_marks *marks, const struct block_key *key, uint8_t flags)
{
	struct marked_block *slot;

	assert(flags != 0);
	if (marks->n == marks->n_slots / 4 * 3 && block_marks_get(marks, key) == 0) {
		const int r = grow(marks);

		if (r < 0)
			return r;
	}
	slot = find_slot(marks, key);
	marks->n += slot->flags == 0;
	slot->key = *key;
	slot->flags |= flags;
	return 0;
}

int block_marks_copy(struct block_marks *to, const struct block_marks *from)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < from->n_slots; i++)
		if (from->slots[i].flags)
			r = block_marks_add(to, &from->slots[i].key, from->slots[i].flags);
	return r;
}

int block_marks_insert(struct block_marks *set, const struct cid *cid)
{
	const struct block_key key = block_key_of(cid->bytes, cid->len);

	return block_marks_add(set, &key, 1);
}

bool block_marks_have(const struct block_marks *marks, const struct cid *cid)
{
	const struct block_key key = block_key_of(cid->bytes, cid->len);

	return block_marks_get(marks, &key) != 0;
}

int block_marks_pack(const struct block_marks *marks, struct buf *out)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < marks->n_slots; i++)
		if (marks->slots[i].flags)
			r = buf_append(out, &marks->slots[i], sizeof(marks->slots[i]));
	return r;
}

int block_marks_unpack(struct block_marks *marks, const uint8_t *data, size_t n)
{
	struct marked_block block;
	int r = n % sizeof(block) == 0 ? 0 : -EBADMSG;

	for (size_t at = 0; r == 0 && at < n; at += sizeof(block)) {
		memcpy(&block, data + at, sizeof(block));
		r = block.flags ? block_marks_add(marks, &block.key, block.flags) : -EBADMSG;
	}
	return r;
}

void block_marks_deinit(struct block_marks *marks)
{
	free(marks->slots);
	*marks = (struct block_marks){ .n = 0 };
}
