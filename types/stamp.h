/*
 * Changes to a top-level folder in files/ are stored as a new pin, the folder's next *version*. To
 * merge versions, pinfs records which version wrote each *entry* (file, subfolder or symbolic
 * link).
 *
 * A *writer* is a random 64-bit ID under which one peer makes a series of versions. A *stamp*
 * identifies a version by its writer and a number, which is a logical time.
 *
 * The stamps of an entry are stored in the block of its parent folder. Pure functions.
 * Source: "Stamps" in docs/formats.md; docs/merging.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/unixfs.h"
#include "util/buf.h"

#define STAMP_NUMBER_MAX ((uint64_t)1 << 56)
/* Maximum number of writers in the history of a top-level folder, or in one block's stamps. */
#define STAMP_WRITERS_MAX 500

/* What kind of versions a writer makes. The kind is stored in the two lowest bits of its ID. */
enum writer_kind {
	WRITER_EDIT,  /* versions with the changes that users have made on one peer */
	WRITER_MERGE, /* versions that a peer makes by merging other versions */
	/*
	 * A folder can begin as a pin without stamps, such as a pin made by another program. A
	 * writer of this kind stands for that initial content, and belongs to no peer.
	 */
	WRITER_ORIGIN,
};

/* Returns the kind that is encoded in a writer ID. */
static inline enum writer_kind writer_kind(uint64_t writer)
{
	return (enum writer_kind)(writer & 3);
}

/* Builds a writer ID of this @kind from 64 random bits. */
static inline uint64_t writer_of(enum writer_kind kind, uint64_t random_bits)
{
	return (random_bits & ~(uint64_t)3) | kind;
}

/* Identifies a version. A version has a higher number than all versions from which it was made by
 * edits and merges. */
struct stamp {
	uint64_t number; /* the logical time of the version; 0 means no stamp */
	uint64_t writer; /* the ID of the writer that made the version */
};

/* Orders two stamps by number, then by writer. Returns -1, 0 or 1. */
static inline int stamp_compare(struct stamp a, struct stamp b)
{
	if (a.number != b.number)
		return a.number < b.number ? -1 : 1;
	return (a.writer > b.writer) - (a.writer < b.writer);
}

/* Returns whether two stamps identify the same version. */
static inline bool stamp_equal(struct stamp a, struct stamp b)
{
	return stamp_compare(a, b) == 0;
}

/* Returns the later of two stamps, in the order of stamp_compare. */
static inline struct stamp stamp_later(struct stamp a, struct stamp b)
{
	return stamp_compare(a, b) < 0 ? b : a;
}

/* The stamps of one file, folder or symbolic link. */
struct entry_stamps {
	struct stamp born; /* the version that wrote the file's content, or created the folder */
	/*
	 * The last version that changed the entry or anything below it.
	 *
	 * A merge of two versions sets @changed to its own stamp if it has to decide between them
	 * for this entry, even if it does not modify the entry. For example, one version has edited
	 * a file and the other has deleted it. The merge keeps the edited file, and sets the file's
	 * @changed to the stamp of the merge.
	 */
	struct stamp changed;
	/*
	 * The last version after @born that changed the mode of a folder, or the mode or the
	 * modification time of a file. If no version has done so, @touched.number is 0.
	 */
	struct stamp touched;
	/*
	 * True for a folder whose blocks contain stamps. pinfs first writes stamps into those
	 * blocks when a version after @born changes the folder. Until then, every entry below the
	 * folder has the same @born as the folder.
	 */
	bool edited;
};

/* Returns the stamps for an entry that the version @stamp has just created. */
static inline struct entry_stamps entry_born_at(struct stamp stamp)
{
	return (struct entry_stamps){ .born = stamp, .changed = stamp };
}

/* Returns whether all fields of @a and @b are equal. */
bool entry_stamps_equal(const struct entry_stamps *a, const struct entry_stamps *b);

/* ---- the stamps in one block of a folder ---- */

/* A folder is stored in one or more blocks, which have a *link* to each entry. These stamps apply
 * to a whole block, not to one of its links. */
struct block_stamps {
	/*
	 * The creation stamp (entry_stamps.born) that the folder had when this block was written.
	 * The stamps in the block are valid only while the folder still has that creation stamp.
	 * Otherwise pinfs ignores them, and all entries inherit the folder's new creation stamp.
	 *
	 * pinfs uses this rule when a user moves or restores a folder. Merges must then treat
	 * everything in the folder as newly written. So pinfs gives the folder a new creation
	 * stamp, and does not have to rewrite the folder's blocks.
	 */
	struct stamp born;
	/*
	 * The default for entry_stamps.changed. A block stores no stamps for an entry that has the
	 * default values, which are entry_stamps.born = @born and entry_stamps.changed = @rest.
	 *
	 * Such an entry was created with its folder, and no user has changed it since. So @rest is
	 * often equal to @born. It can be later because merges also set entry_stamps.changed.
	 *
	 * If the folder has several blocks, the @rest of its root block applies to all of them.
	 */
	struct stamp rest;
};

/* Encodes the stamps of a folder block with @n links, and appends them to @out. The result is the
 * value of UNIXFS_STAMPS, a protobuf field that pinfs adds to the block. @links[i] has the stamps
 * of link i, or is NULL if it has none. Returns 0, -ENOMEM, or -E2BIG if the stamps have more than
 * STAMP_WRITERS_MAX writers. */
int block_stamps_encode(const struct block_stamps *block, const struct entry_stamps *const *links,
			size_t n, struct buf *out);

/* An iterator over the stamps of a block's links, in the order of the links. It borrows the encoded
 * bytes. */
struct stamps_reader {
	struct block_stamps block;
	/* @writers is the encoded table of writer IDs. The bytes from @p to @end are unread. */
	const uint8_t *writers, *p, *end;
	size_t n_writers;
	uint64_t skip; /* number of links before the next one with stamps; UINT64_MAX at the end */
};

/* Initialises a reader for the @n bytes of a field UNIXFS_STAMPS, and validates all of them. For a
 * block without stamps, @n is 0 and @data may be NULL. Returns 0 or -EBADMSG. */
int stamps_reader_init(struct stamps_reader *reader, const uint8_t *data, size_t n);

/*
 * Initialises a reader for the stamps in @block. @born is the creation stamp of the folder to which
 * @block belongs. The reader yields nothing if the stamps are malformed, or if the stored
 * block_stamps.born differs from @born.
 *
 * Call this function before iterating over the links of @block. It finds the start of the block's
 * bytes through @block->entries, which the iteration advances.
 */
void stamps_reader_of(const struct unixfs *block, struct stamp born, struct stamps_reader *ret);

/* Advances to the next link of the block. Returns true with its stamps in @ret, or false if that
 * link has no stamps. */
bool stamps_reader_next(struct stamps_reader *reader, struct entry_stamps *ret);
