/*
 * Finds the entries of UnixFS folders by the names that programs see. UnixFS allows any bytes as a
 * name. One that Linux cannot hold is shown in a short form, such as "its start~HASH~1.pdf". HASH
 * is the unixfs_hash of the true name, so it also leads to the right shard. The digit after it is
 * the lowest one with which no other entry of the folder has that name.
 *
 * Users keep these names in scripts and backups, so the form must not change. Any thread.
 */
#pragma once

#include "types/unixfs_index.h"

/* This leaves room for what editors, rsync and conflict copies add to a name. */
#define UNIXFS_SHORT_MAX 160

bool unixfs_name_fits(const char *name, size_t n);
/* Writes the first short form of a name without a terminating zero, and returns its length. */
size_t unixfs_name_shorten(const char *name, size_t n, char ret[UNIXFS_SHORT_MAX]);
/* Changes a short form into the next one. False: it was the last one. */
bool unixfs_name_advance(char *shown, size_t n);
/* Tells whether a name has the pattern of a short form. */
bool unixfs_name_looks_short(const char *name, size_t n);
/* Returns the length of an extension such as ".odt", by which programs know the type of a file. */
size_t unixfs_name_extension(const char *name, size_t n);

struct unixfs_folder {
	const struct cid *cid;
	unixfs_get_fn get; /* Its blocks have to stay valid as long as the result is used. */
	void *arg;
};

struct unixfs_found {
	struct unixfs_entry entry; /* It has the true name. */
	struct unixfs block;       /* This block has the entry. */
	struct pb_reader rest;     /* It reads the links after the entry. */
};

/* Returns 0, -ENOENT, -ENOTDIR, -EBADMSG, or what @folder->get has returned. */
int unixfs_lookup(const struct unixfs_folder *folder, const char *shown, size_t n,
		  struct unixfs_found *ret);
