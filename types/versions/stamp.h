/*
 * When users change a top-level folder in the mount's files/, pinfs stores the result as a new pin,
 * the folder's next *version*. Several peers can change the same folder concurrently, and pinfs
 * then merges their versions. For that purpose, it records which version wrote each *entry* (file,
 * subfolder or symbolic link).
 *
 * A *stamp* identifies a version. It has two parts:
 * - The *actor* is a random 64-bit ID. A peer normally uses the same actor for successive
 *   versions that it makes of one folder.
 * - The *number* is a logical time, as in a Lamport clock.
 *
 * The stamps of an entry are stored in the block of its parent folder. Pure functions.
 * Source: "Stamps" in docs/dev/formats.md; docs/dev/merging.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/unixfs.h"
#include "util/buf.h"

#define STAMP_NUMBER_MAX ((uint64_t)1 << 56)
/* Maximum number of actors in a version vector, or in one block's stamps. */
#define STAMP_ACTORS_MAX 500

/* What kind of versions an actor makes. The kind is stored in the two lowest bits of its ID. */
enum actor_kind {
	ACTOR_EDIT,  /* versions with the changes that users have made on one peer */
	ACTOR_MERGE, /* versions that a peer makes by merging other versions */
	/*
	 * A folder can begin as a pin without stamps, such as a pin made by another program. An
	 * actor of this kind stands for that initial content, and belongs to no peer.
	 */
	ACTOR_ORIGIN,
};

/* Returns the kind that is encoded in an actor ID. */
static inline enum actor_kind actor_kind(uint64_t actor)
{
	return (enum actor_kind)(actor & 3);
}

/* Builds an actor ID of this @kind from 64 random bits. */
static inline uint64_t actor_of(enum actor_kind kind, uint64_t random_bits)
{
	return (random_bits & ~(uint64_t)3) | kind;
}

/* Identifies a version. A version has a higher number than all versions from which it was made by
 * edits and merges. */
struct stamp {
	uint64_t number; /* the logical time of the version; 0 means no stamp */
	uint64_t actor;  /* the ID of the actor that made the version */
};

/* Orders two stamps by number, then by actor. Returns -1, 0 or 1. */
static inline int stamp_compare(struct stamp a, struct stamp b)
{
	if (a.number != b.number)
		return a.number < b.number ? -1 : 1;
	return (a.actor > b.actor) - (a.actor < b.actor);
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
	 * The result of a merge is a version too. If the merge has to choose between its two input
	 * versions for this entry, that counts as a change, even if the entry is not modified. For
	 * example, one input has edited a file and the other has deleted it. The merge keeps the
	 * edited file, and sets the file's @changed to the stamp of the merged version.
	 */
	struct stamp changed;
	/*
	 * The last version after @born that changed the mode of a folder, or the mode or the
	 * modification time of a file. If no version has done so, @touched.number is 0.
	 */
	struct stamp touched;
	/*
	 * True if the entry is a folder whose own blocks contain stamps.
	 *
	 * The blocks of a new folder contain none, because everything below the folder has the same
	 * @born as the folder itself. When a later version changes the folder, pinfs writes stamps
	 * into the folder's blocks, and sets this flag.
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

/*
 * A folder is stored in one or more blocks, which have a *link* to each entry. Besides the struct
 * entry_stamps of its links, a block stores the following two stamps, which apply to the whole
 * block.
 */
struct block_stamps {
	/*
	 * The creation stamp (entry_stamps.born) that the folder had when this block was written.
	 * The stamps in the block are valid only while the folder still has that creation stamp.
	 * Otherwise pinfs ignores them, and all entries inherit the folder's new creation stamp.
	 *
	 * This rule saves work when a user moves a subfolder, or brings back an old version of a
	 * folder. For merging, such an action counts as writing every entry in the folder anew.
	 * Instead of rewriting the stamps in all blocks below the folder, pinfs only gives the
	 * folder a new creation stamp.
	 */
	struct stamp born;
	/*
	 * The value of entry_stamps.changed for the rest of the entries: those for which the block
	 * stores no stamps. Such an entry was created together with its folder, and no user has
	 * changed it since. Its entry_stamps.born is @born.
	 *
	 * @rest is often equal to @born. It can be later than @born after a merge, because a merge
	 * can set entry_stamps.changed without modifying an entry.
	 *
	 * If the folder has several blocks, the @rest of its root block applies to all of them.
	 */
	struct stamp rest;
};

/*
 * Encodes the stamps of a folder block with @n links, and appends them to @out. The result is the
 * value of UNIXFS_STAMPS, a protobuf field that pinfs adds to the block.
 *
 * @block has the stamps of the whole block. @links[i] has the stamps of link i, or is NULL to store
 * none for that link. Returns 0, -ENOMEM, or -E2BIG if the stamps have more than STAMP_ACTORS_MAX
 * actors.
 */
int block_stamps_encode(const struct block_stamps *block, const struct entry_stamps *const *links,
			size_t n, struct buf *out);

/* An iterator over the stamps of a block's links, in the order of the links. It borrows the encoded
 * bytes. */
struct stamps_reader {
	struct block_stamps block;
	/* @actors is the encoded table of actor IDs. The bytes from @p to @end are unread. */
	const uint8_t *actors, *p, *end;
	size_t n_actors;
	uint64_t skip; /* number of links before the next one with stamps; UINT64_MAX at the end */
};

/* Initialises a reader for the @n bytes of a field UNIXFS_STAMPS, and validates all of them. For a
 * block without stamps, @n is 0 and @data may be NULL. Returns 0 or -EBADMSG. */
int stamps_reader_init(struct stamps_reader *reader, const uint8_t *data, size_t n);

/*
 * Initialises the reader @ret for the stamps in @block. @born is the creation stamp of the folder
 * to which @block belongs. The reader treats @block as a block without stamps if the stamps are
 * malformed, or if the stored block_stamps.born differs from @born.
 *
 * Call this function before reading links of @block with unixfs_next. The function needs the cursor
 * @block->entries to be at the start of the block's bytes, and unixfs_next advances that cursor.
 */
void stamps_reader_of(const struct unixfs *block, struct stamp born, struct stamps_reader *ret);

/*
 * Advances to the next link of the block. Returns true with the link's stamps in @ret. Returns
 * false if the block stores no stamps for that link; an entry then has the defaults that
 * block_stamps.rest describes.
 */
bool stamps_reader_next(struct stamps_reader *reader, struct entry_stamps *ret);
