/*
 * Stamps say which version of a folder in files/ has written an entry. They are stored in the block
 * of the folder that has the entry. Pure functions.
 * Source: "Stamps" in docs/formats.md; docs/merging.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/unixfs.h"
#include "util/buf.h"

#define STAMP_NUMBER_MAX ((uint64_t)1 << 56)
#define STAMP_WRITERS_MAX 500 /* of a folder, and so of a block */

/* The id of a writer has its kind in the two lowest bits. */
enum writer_kind {
	WRITER_EDIT,   /* a member that stores what its users have changed */
	WRITER_MERGE,  /* a member that merges */
	WRITER_ORIGIN, /* stands for a pin without stamps, from which the folder descends */
};

static inline enum writer_kind writer_kind(uint64_t writer)
{
	return (enum writer_kind)(writer & 3);
}

static inline uint64_t writer_of(enum writer_kind kind, uint64_t random_bits)
{
	return (random_bits & ~(uint64_t)3) | kind;
}

/* Identifies a version. A version has a higher number than all versions that it includes. */
struct stamp {
	uint64_t number; /* 0: there is no stamp */
	uint64_t writer;
};

static inline int stamp_compare(struct stamp a, struct stamp b)
{
	if (a.number != b.number)
		return a.number < b.number ? -1 : 1;
	return (a.writer > b.writer) - (a.writer < b.writer);
}

static inline bool stamp_equal(struct stamp a, struct stamp b)
{
	return stamp_compare(a, b) == 0;
}

static inline struct stamp stamp_later(struct stamp a, struct stamp b)
{
	return stamp_compare(a, b) < 0 ? b : a;
}

struct entry_stamps {
	struct stamp born;    /* of its bytes, or of the creation of a folder */
	struct stamp changed; /* of anything in it or below it, or of the merge that has kept it */
	struct stamp touched; /* of a later mode, or a file's later time; there may be none */
	/* It is a folder whose blocks have stamps. Otherwise all below it was born with it. */
	bool edited;
};

static inline struct entry_stamps entry_born_at(struct stamp stamp)
{
	return (struct entry_stamps){ .born = stamp, .changed = stamp };
}

bool entry_stamps_equal(const struct entry_stamps *a, const struct entry_stamps *b);

/* ---- the stamps in one block of a folder ---- */

struct block_stamps {
	/* The stamps count only in a folder that was born with this stamp. So a folder that was
	 * moved or restored needs no new blocks. */
	struct stamp born;
	/* In the folder's first block: the entries without stamps were born with the folder, and
	 * have this as entry_stamps.changed. */
	struct stamp rest;
};

/* Appends the field for a block with @n links. @links[i] is NULL for a link without stamps.
 * -ENOMEM; -E2BIG: they have more than STAMP_WRITERS_MAX writers. */
int block_stamps_encode(const struct block_stamps *block, const struct entry_stamps *const *links,
			size_t n, struct buf *out);

/* Reads the stamps of the links, in their order. It points into the field. */
struct stamps_reader {
	struct block_stamps block;
	const uint8_t *writers, *p, *end;
	size_t n_writers;
	uint64_t skip; /* links before the next one that has stamps */
};

/* @p may be NULL if @n is 0: the block then has no stamps. Checks the whole field. -EBADMSG. */
int stamps_reader_init(struct stamps_reader *reader, const uint8_t *p, size_t n);
/* The same for the block of a folder that was born with the stamp @born. It has no stamps if they
 * are those of another folder, or cannot be read. @block->entries has not been advanced. */
void stamps_reader_of(const struct unixfs *block, struct stamp born, struct stamps_reader *ret);
/* Advances by one link. False: it has no stamps. */
bool stamps_reader_next(struct stamps_reader *reader, struct entry_stamps *ret);
