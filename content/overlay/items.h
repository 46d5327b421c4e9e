/*
 * The values of the overlay's items (inodes, folder entries, extents and the states of top-level
 * names), and their encoding, which is the same in the map and in the redo log. The *map* (map.h)
 * holds the overlay in memory. An *item* is a key with its value, and the *id* is the first number
 * in the key.
 *
 * A *base* is the pinned content that changes apply to. *Sequence numbers* count the batches of the
 * log. A *version* is the content of a top-level name at one snapshot. It is *pending* from its
 * build until a peer to which its pin is allocated stores the whole version. The version is then
 * *safe*, and is *flushed*: its changes leave the overlay. overlay.h defines the other terms.
 *
 * Pure functions, for any thread that may read the map. Decoded values are copies; returned items
 * belong to the map.
 * Source: "The log of files/" in docs/dev/formats.md.
 */
#pragma once

#include <limits.h>
#include <sys/stat.h>

#include "content/overlay/map.h"
#include "types/cid.h"
#include "types/versions/version_vector.h"
#include "util/buf.h"

/* The inode number of files/ itself, which has entries but no ITEM_INODE. */
#define OVERLAY_ROOT 1

/* The width of an inode number. */
#define OVERLAY_NUMBER_BITS 56

/* The maximum size of a file, in bytes. */
#define OVERLAY_FILE_MAX ((uint64_t)1 << 50)

/* The maximum size of an encoded value, in bytes. */
#define ITEM_VALUE_MAX VERSION_VECTOR_BYTES_MAX

/* The content of a file, folder or symbolic link in IPFS. */
struct base {
	struct cid cid;  /* undefined if there is no content */
	uint64_t blocks; /* total size of its blocks, in bytes; 0: unknown */
	uint64_t size;   /* length of a file or of a link's target, in bytes */
	/* The sequence number of the snapshot from which this content was built. It is 0 if the
	 * inode got the content from elsewhere, such as an existing pin or another inode. */
	uint64_t seq;
};

/* The attributes that programs see for a file, folder or symbolic link. */
struct attr {
	mode_t mode;
	uint64_t size;
	int64_t mtime_ns, ctime_ns;
	/* The content stores no mtime, so @mtime_ns is taken from the timestamp of its pin. */
	bool untimed;
	/* The size or the type is a guess, because the content's root block was unavailable. */
	bool provisional;
	bool opaque; /* the content is not UnixFS, and is only shown as a file */
};

/* The known reason why a draft is incomplete. */
enum draft_flaw {
	DRAFT_SOUND,    /* no failure is known */
	DRAFT_CUT,      /* a write has failed */
	DRAFT_DAMAGED,  /* a part of the log could not be read */
	DRAFT_BASELESS, /* the file was changed in part, and its other bytes are gone */
};

/* The state of a draft: a file that a program writes from scratch. Until the draft is complete,
 * versions contain the file's previous content, or omit the file if it is new. */
struct draft {
	int64_t since_ns; /* wall-clock time at which the draft began; 0: the file is no draft */
	enum draft_flaw flaw;
	/* Once a draft has been in progress for a long time or has grown large, versions also
	 * contain the bytes written so far, as a separate file NAME.partial-ID. This field is the
	 * ID in that name, or 0 until then. */
	uint32_t partial;
};

/* A file, folder or symbolic link in the overlay: the value of an ITEM_INODE. An ITEM_DRAFT uses
 * the same struct, for the inode as it was before the draft emptied the file. The ITEM_DRAFT of a
 * new file has no value. */
struct inode {
	uint64_t number; /* the inode number, which is the id in the item's key */
	uint64_t parent; /* inode number of the folder; 0: the file is unlinked but still open */
	char name[NAME_MAX + 1];
	/* The id under which the map stores the file's extents (its changed byte ranges). The id is
	 * the sequence number at which the inode entered the overlay or was last emptied. So two
	 * inodes that use the same @number one after the other have different ids. */
	uint64_t content;
	struct attr attr;
	/* For a folder: the mtime to show for descendants whose blocks store no mtime. */
	int64_t untimed_ns;
	/* @touched is the sequence number at which a folder's mtime last changed because an entry
	 * was added or removed. @changed is the sequence number of the last change of any other
	 * kind. Each field is 0 if the base includes all such changes. */
	uint64_t changed, touched;
	struct draft draft;
	/* The content that the changes apply to. Programs see it in the unchanged ranges of a file,
	 * and under the unchanged names of a folder. */
	struct base base;
	/* The inode's content in the pending version. It becomes @base when that version is
	 * safe. */
	struct base built;
};

/* A name in a folder: the value of an ITEM_ENTRY. */
struct entry {
	/* Inode number; 0 makes the entry a whiteout, which hides the name in the base. */
	uint64_t child;
	bool covers; /* the folder's base may have this name, so a removal needs a whiteout */
	/* The entry is the NAME.partial-ID of an incompletely written file. Versions contain it,
	 * but programs on this peer do not see it. */
	bool partial;
};

/* A byte range of a file that was written or zeroed: the value of an ITEM_EXTENT. */
struct extent {
	/* Offsets in the file; @end is exclusive, and part of the item's key. */
	uint64_t start, end;
	uint32_t segment; /* the log segment whose data file has the bytes; 0: they are zeros */
	uint32_t at;      /* offset of the bytes in the data file */
};

/* The durable state of a top-level name, which relates its changes to the pinset: the value of an
 * ITEM_NAME. */
struct name_state {
	struct cid base; /* the pin that the next version replaces; undefined if the name is new */
	/* The pin from which unchanged content is read. @base advances when a version is pinned,
	 * but @origin only when that version is flushed. */
	struct cid origin;

	/* The sequence number of a recent change of the name. The overlay updates the field for the
	 * first change after each snapshot, but may skip the changes that follow. That is enough to
	 * tell whether a version lacks a change: the field is then above the version's sequence
	 * number. */
	uint64_t changed;
	uint64_t stored; /* sequence number of the last flushed version */
	/* The sequence number at which the name was last removed, or 0. For a folder, a rename or a
	 * move also counts as a removal of the old name. The field is reset to 0 when the peer pins
	 * a version that includes the removal. */
	uint64_t ended;
	/*
	 * The sequence number at which the name lost the version vector of @base,
	 * or 0. For example, a rename moves the vector to the new name.
	 *
	 * Normally the cluster compares the vectors of a new version and of @base, and may keep
	 * both pins in order to merge them. If this field is not 0, the next version replaces @base
	 * whatever the vectors say.
	 */
	uint64_t abandoned;

	/* The sequence number of the pending version, which is built but not flushed; 0 if there is
	 * none. */
	uint64_t version_seq;
	/* Root of the pending version; undefined if the version removes the name. */
	struct cid version;
	uint64_t version_blocks; /* total size of the pending version's blocks, in bytes */
	struct cid source; /* the pin that the content was moved or restored from, or undefined */
	/* The version_io.pinset_generation in which the pending version was pinned, or 0. */
	uint64_t generation;
	bool pinned; /* the pending version has reached the pinset */
	/*
	 * When the pending version was built, its CID was already pinned as an earlier version of
	 * this name (in NAME~versions).
	 *
	 * The flag matters if the result of the pin request is unknown, as after a crash. The peer
	 * then looks for the CID in the pinset. If the CID is among the earlier versions, the
	 * request normally has succeeded, and a newer version has replaced the pin since. If this
	 * flag is set, the CID was there before, and proves nothing.
	 */
	bool was_earlier;

	/* Three times in Unix seconds. All changes before @safe_s are safely stored. All changes
	 * before @version_s are in the pending version. The last snapshot was taken at
	 * @frozen_s. */
	int64_t safe_s, version_s, frozen_s;
	/* A lower bound, in Unix seconds, for the time of the changes that are not pinned yet. */
	int64_t first_s;

	/* After `mv old new` directly in files/, this field of "old" is the number of the moved
	 * inode. The overlay uses that inode to find the name "new", and then transfers the
	 * version vectors of "old" to "new". The field is 0 if the name was never moved, or was
	 * removed since. */
	uint64_t moved_root;
	bool moved; /* the name last disappeared through a rename, not a removal */
	/* Content was possibly moved or linked between this top-level name and others. */
	bool borrows;
	bool partial;    /* the name is the NAME.partial-ID of an incompletely written file */
	bool has_drafts; /* the name contained drafts when its last version was flushed */
	/* The name was converted from the plain files in which an old release (commit 8444df97)
	 * kept its changes. Those files may still exist. */
	bool converted;
	uid_t uid; /* the last user who changed the name */
};

/* Selects one of the two version vectors of a top-level name. Each is a struct
 * version_vector in an ITEM_VECTOR, whose key has one of these constants as its id. */
enum vector_of {
	VECTOR_OF_ORIGIN,  /* the version vector of the pin that the changes are based on */
	VECTOR_OF_VERSION, /* the version vector of the last built version, until that is flushed */
};

/* Appends the value of an ITEM_INODE or ITEM_DRAFT to @out. Returns 0 or -ENOMEM. */
int inode_encode(const struct inode *inode, struct buf *out);

/* Appends the value of an ITEM_ENTRY to @out. Returns 0 or -ENOMEM. */
int entry_encode(const struct entry *entry, struct buf *out);

/* Appends the value of an ITEM_EXTENT to @out. Returns 0 or -ENOMEM. */
int extent_encode(const struct extent *extent, struct buf *out);

/* Appends the value of an ITEM_NAME to @out. Returns 0 or -ENOMEM. */
int name_state_encode(const struct name_state *state, struct buf *out);

/* Returns whether a key and a value from the log are well-formed. Checks only the key if @value is
 * NULL. Only valid items enter a map, so the decoders below cannot fail. */
bool item_is_valid(const struct key *key, const uint8_t *value, size_t size);

/* Decodes the inode with the given @number. @value must satisfy item_is_valid. */
void inode_decode(uint64_t number, const uint8_t *value, size_t size, struct inode *ret);

/* Decodes an extent. @end is the end offset from its key. @value must satisfy item_is_valid. */
struct extent extent_decode(uint64_t end, const uint8_t *value, size_t size);

/* Decodes an ITEM_INODE, or an ITEM_DRAFT that has a value. */
static inline void inode_of(const struct item *item, struct inode *ret)
{
	inode_decode(item->id, item_value(item), item->size, ret);
}

/* Decodes an ITEM_EXTENT. */
static inline struct extent extent_of(const struct item *item)
{
	return extent_decode(item->end, item_value(item), item->size);
}

/* Decodes an ITEM_ENTRY. */
struct entry entry_of(const struct item *item);

/* Decodes an ITEM_NAME. */
void name_state_of(const struct item *item, struct name_state *ret);

/* ---- finding items in a map ---- */

/* Returns the key of the ITEM_INODE or ITEM_DRAFT with this inode number. */
static inline struct key inode_key(enum item_kind kind, uint64_t number)
{
	return (struct key){ kind, number, 0, "" };
}

/* Finds and decodes the ITEM_INODE or ITEM_DRAFT with this inode number. Returns false if the item
 * is missing, or is the ITEM_DRAFT of a new file, which has no value. */
bool inode_find(const struct map *map, enum item_kind kind, uint64_t number, struct inode *ret);

/* Returns whether @map has an ITEM_INODE with this number. */
bool inode_exists(const struct map *map, uint64_t number);

/* Returns the entry @name of the folder with the inode number @folder, or NULL if @map has none.
 * The entry may be a whiteout. */
const struct item *entry_find(const struct map *map, uint64_t folder, const char *name);

/* Returns whether @map has any entry or whiteout in the folder with this inode number. */
bool folder_has_entries(const struct map *map, uint64_t folder);

/* Finds and decodes the ITEM_NAME of a top-level name. Returns false if there is none. */
bool name_state_find(const struct map *map, const char *name, struct name_state *ret);

/* One folder entry in the array that subtree_list fills. */
struct visit {
	const struct item *item;
	struct entry entry;
	size_t first, n; /* array index of the entry's first child, and the number of children */
};

/* Fills the empty buffer @ret with one struct visit per entry: first the top-level name @name, and
 * then all entries below it, breadth first. Lists nothing if @map lacks the name. Returns 0 or
 * -ENOMEM. */
int subtree_list(const struct map *map, const char *name, struct buf *ret);
