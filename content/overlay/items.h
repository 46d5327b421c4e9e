/*
 * The values of the overlay's items, and their encoding, which is the same in the map and in the
 * log. Pure functions. Source: "The log of files/" in docs/formats.md.
 */
#pragma once

#include <limits.h>
#include <sys/stat.h>

#include "content/overlay/map.h"
#include "types/cid.h"
#include "types/lineage.h"
#include "util/buf.h"

#define OVERLAY_ROOT 1 /* the number of files/ itself, which has entries but no inode */
#define OVERLAY_NUMBER_BITS 56
#define OVERLAY_FILE_MAX ((uint64_t)1 << 50)
#define ITEM_VALUE_MAX LINEAGE_BYTES_MAX

/* Content in IPFS. */
struct base {
	struct cid cid;  /* undefined: there is none */
	uint64_t blocks; /* the size of all its blocks; 0: unknown */
	uint64_t size;   /* of a file or link */
	uint64_t seq;    /* of the snapshot from which it was built; 0: it was not built here */
};

/* What programs see of a file, folder or symbolic link. */
struct attr {
	mode_t mode;
	uint64_t size;
	int64_t mtime_ns, ctime_ns;
	bool untimed;     /* its block has no time, so @mtime_ns is that of the pin */
	bool provisional; /* its first block was not available, so its size or type is a guess */
	bool opaque;      /* it is no UnixFS, and only looks like a file */
};

/* Why a draft is not complete, as far as that is known. */
enum draft_flaw {
	DRAFT_SOUND,
	DRAFT_CUT,     /* a write has failed */
	DRAFT_DAMAGED, /* a part of the log could not be read */
};

struct draft {
	int64_t since_ns; /* 0: the file is no draft */
	bool closed;      /* a close followed the last write */
	enum draft_flaw flaw;
	uint32_t partial; /* the ID in NAME.partial-ID; 0: versions do not have this content */
};

/*
 * The value of an ITEM_INODE. An ITEM_DRAFT has the inode as it was before the draft emptied the
 * file, or no value if the file is new.
 */
struct inode {
	uint64_t number; /* from the key */
	uint64_t parent; /* 0: the file was removed, and is still open */
	char name[NAME_MAX + 1];
	/* The id of its extents. It is the sequence number at which the inode entered the overlay
	 * or was last emptied, so it also tells an inode from an earlier one with the same number.
	 */
	uint64_t content;
	struct attr attr;
	int64_t untimed_ns; /* of a folder: the time of the content below it that has none */
	/* The sequence numbers of the last changes that the base lacks; 0: there is none. @touched
	 * is for the time that a folder gets when an entry comes or goes, and @changed for all
	 * else. */
	uint64_t changed, touched;
	struct draft draft;
	struct base base;  /* programs see it wherever no extent or entry covers it */
	struct base built; /* what a version has that is not safe yet; it then becomes the base */
};

struct entry {
	uint64_t child; /* 0: this is a whiteout, which hides the entry of the base */
	bool covers;    /* the base of the folder may have this name */
	bool partial; /* it is the name under which versions have a draft; programs do not see it */
};

struct extent {
	uint64_t start, end; /* in the file; @end is from the key */
	uint32_t segment;    /* whose data file has the bytes; 0: they are zeros */
	uint32_t at;
};

/* The value of an ITEM_NAME: how the overlay of a top-level name relates to the pinset. */
struct name_state {
	struct cid base;   /* the pin that the next version replaces; undefined: the name is new */
	struct cid origin; /* the pin to which the bases of its inodes belong */

	/* Sequence numbers. @changed is logged for the first change after each snapshot, so it
	 * shows whether a version has all changes. */
	uint64_t changed;
	uint64_t stored; /* of the last version that was retired */
	uint64_t ended;  /* of the last removal that is in no pin yet; 0: there is none */
	/* The same for the last time that the name has lost the lineage of its base. Its next
	 * version replaces that pin without including it. */
	uint64_t abandoned;

	/* The version that was built and is not retired yet. */
	uint64_t version_seq; /* 0: there is none */
	struct cid version;   /* undefined: it removes the name */
	uint64_t version_blocks;
	struct cid source; /* as in struct version_pin */
	bool pinned;
	bool was_earlier; /* its CID was an earlier version of the name when it was built */

	/* Unix seconds. Members have all changes before @safe_s, and the version all those before
	 * @version_s. The last snapshot was taken at @frozen_s. */
	int64_t safe_s, version_s, frozen_s;
	int64_t first_s; /* no change that is in no pin yet is older */

	uint64_t moved_root; /* the inode that mv has last taken away from the name; 0: none */
	bool moved;          /* if the name is gone, mv has taken it away, not rm */
	bool borrows;        /* it can have content that was under other names */
	bool partial;        /* it is the NAME.partial-ID of a draft */
	bool has_drafts;     /* as of the last retired version */
	bool converted;      /* from a local copy of 8444df97, which may still exist */
	uid_t uid;           /* of the last user who changed it */
};

/* The id of an ITEM_LINEAGE, whose value is a struct lineage. */
enum lineage_of {
	LINEAGE_OF_ORIGIN,
	LINEAGE_OF_VERSION, /* the last one that was built, until it is retired */
};

/* These append the value. -ENOMEM. */
int inode_encode(const struct inode *inode, struct buf *out);
int entry_encode(const struct entry *entry, struct buf *out);
int extent_encode(const struct extent *extent, struct buf *out);
int name_state_encode(const struct name_state *state, struct buf *out);

/* Checks a key from the log, and also the value unless that is NULL. Only checked items enter a
 * map, so the functions that read them cannot fail. */
bool item_is_valid(const struct key *key, const uint8_t *value, size_t size);

void inode_decode(uint64_t number, const uint8_t *value, size_t size, struct inode *ret);
struct extent extent_decode(uint64_t end, const uint8_t *value, size_t size);

static inline void inode_of(const struct item *item, struct inode *ret)
{
	inode_decode(item->id, item_value(item), item->size, ret);
}

static inline struct extent extent_of(const struct item *item)
{
	return extent_decode(item->end, item_value(item), item->size);
}

struct entry entry_of(const struct item *item);
void name_state_of(const struct item *item, struct name_state *ret);

/* ---- finding items in a map ---- */

static inline struct key inode_key(enum item_kind kind, uint64_t number)
{
	return (struct key){ kind, number, 0, "" };
}

/* @kind: ITEM_INODE or ITEM_DRAFT. False: there is no such item, or it has no value. */
bool inode_find(const struct map *map, enum item_kind kind, uint64_t number, struct inode *ret);
bool inode_exists(const struct map *map, uint64_t number);
const struct item *entry_find(const struct map *map, uint64_t folder, const char *name);
bool folder_has_entries(const struct map *map, uint64_t folder); /* whiteouts count */
bool name_state_find(const struct map *map, const char *name, struct name_state *ret);

/* An entry in a list of a subtree. Parents come before their children. */
struct visit {
	const struct item *item;
	struct entry entry;
	size_t first, n; /* its children */
};
/* Appends a struct visit for the entry of a top-level name, if it has one, and for all below it. */
int subtree_list(const struct map *map, const char *name, struct buf *ret);
