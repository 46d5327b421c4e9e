/*
 * Looks up the entries of UnixFS folders by the names that the mount shows. UnixFS allows any bytes
 * as a name. If a stored name is not a valid Linux file name, the mount shows a *short form*
 * instead, such as "START~HASH~1.pdf":
 * - START is the beginning of the stored name, with "_" in place of leading dots and forbidden
 *   bytes.
 * - HASH is the unixfs_hash of the stored name. A large folder distributes its entries over several
 *   blocks (shards) by this hash, so a lookup can find the right block from the short form alone.
 * - The digit after HASH is the lowest one that avoids a clash with another entry.
 * - ".pdf" is the extension of the stored name, if it has one.
 *
 * Users keep short forms in scripts and backups, so their format must not change. Any thread may
 * call these functions.
 */
#pragma once

#include "types/unixfs_index.h"

/*
 * Maximum bytes of a short form. The limit is well below NAME_MAX, because programs derive longer
 * names from a file's name. Editors and rsync do that for backups and temporary files, and pinfs
 * does it when a merge keeps both versions of a file.
 */
#define UNIXFS_SHORT_MAX 160

/*
 * Returns whether @name is a valid Linux file name. A valid name has 1 to NAME_MAX bytes, contains
 * neither "/" nor a zero byte, and is neither "." nor "..".
 */
bool unixfs_name_fits(const char *name, size_t n);

/* Writes the short form "START~HASH~1.ext" of @name, without a terminating zero. Returns its
 * length. */
size_t unixfs_name_shorten(const char *name, size_t n, char ret[UNIXFS_SHORT_MAX]);

/* Increments the digit of the short form @shown, such as "~1" to "~2", to avoid a name clash.
 * Returns false if the digit is already 9. */
bool unixfs_name_advance(char *shown, size_t n);

/* Returns whether @name has the pattern of a short form, such as "START~HASH~1.ext". */
bool unixfs_name_looks_short(const char *name, size_t n);

/* Returns the length of the name's extension with its dot, such as 4 for "a.odt". Returns 0 if
 * there is none, or if it is longer than 16 bytes. */
size_t unixfs_name_extension(const char *name, size_t n);

/* A folder to search, and the source of its blocks. */
struct unixfs_folder {
	const struct cid *cid;
	/* Supplies blocks. They must stay valid while the caller uses the result of unixfs_lookup,
	 * which points into them. */
	unixfs_get_fn get;
	void *arg; /* passed to @get */
};

/* The result of unixfs_lookup. */
struct unixfs_found {
	struct unixfs_entry entry; /* the entry, with its stored name instead of a short form */
	struct unixfs block;       /* the folder block or shard that contains the entry */
	struct pb_reader rest;     /* a cursor over the links of @block after the entry */
};

/* Finds the entry of @folder that the mount shows as @shown, which is a stored name or a short
 * form. Returns 0, -ENOENT, -ENOTDIR, -EBADMSG, or a result of @folder->get other than 0. */
int unixfs_lookup(const struct unixfs_folder *folder, const char *shown, size_t n,
		  struct unixfs_found *ret);
