/*
 * Ordinary files in the mount, which are stored in this peer's data folder and are not replicated.
 * There are two kinds:
 * - Files in pins/ whose names are not CIDs, such as editor backups and notes. They are kept until
 *   a user removes them.
 * - Drafts: temporary files that a program is going to rename to `batch` or state/import
 *   (drafts.h). Leftover drafts are deleted at the next start.
 *
 * Call the functions on the FUSE thread. fs->plain_files owns each struct plain_file.
 */
#pragma once

#include "fs/fixed.h"
#include "fs/internal.h"
#include "util/hash_table.h"
#include "util/list.h"

struct plain_file {
	struct list link; /* entry in the list of all files, which is ordered by serial */
	struct hash_link by_name, by_serial; /* entries in the hash tables of struct plain_files */
	uint64_t serial;                     /* identifies the file in its node ID */
	char name[256];
	enum fixed dir; /* the folder of the mount that contains the file */
	uid_t uid;      /* the file's creator; after a restart, the owner of the mount */
	uint64_t size;
	int64_t mtime_ns;
	bool is_link; /* the file is a symbolic link */
	/* The store numbers its pins in sequence. For a draft, this is the next unused number at
	 * the time when the draft was created. If the draft is renamed to state/import, the import
	 * uses the number to recognise pins that are newer than the draft. The field is 0 for files
	 * in pins/. */
	uint64_t base;
	unsigned open;        /* number of open descriptors */
	bool removed;         /* the file was deleted or replaced, and is freed at its last close */
	struct list changing; /* entry in the list of files whose rename waits for the cluster */
	/* Some renames need a cluster request: renaming this file to <cid>.json, for example, pins
	 * the CID. This handle receives the result of the file's last such request (see
	 * plain_changes). It is NULL if there is none. */
	struct handle *change;
	/* True while a rename of <cid>.json to this file is in progress. Such a rename unpins the
	 * CID, and this file is invisible until the cluster has committed the unpin. */
	bool was_pin;
};

/* Creates the set of files from what earlier runs have left in @data_folder/other-files, and
 * deletes old drafts. Returns NULL if out of memory. */
struct plain_files *plain_files_new(const char *data_folder);

/* Frees the set, and leaves the files on disk. @all may be NULL. */
void plain_files_free(struct plain_files *all);

/* Returns the file @name in the folder @dir, or NULL if there is none. */
struct plain_file *plain_find(struct fs *fs, enum fixed dir, const char *name);

/* Returns the file with this serial, even if it is deleted but still open, or NULL if there is
 * none. */
struct plain_file *plain_by_serial(struct fs *fs, uint64_t serial);

/* Fills @ret with the next ordinary file of a listing of @dir. The cookie (listing position) of
 * each file is @first plus its serial. Returns 0, or -ENOENT after the last file. If the
 * disk has failed to list the files at the start, the listing ends with that error instead. */
int plain_next(struct fs *fs, enum fixed dir, uint64_t first, const struct node_list *listing,
	       struct node_entry *ret);

/* Fills @ret with the name and attributes of @file. */
void plain_entry(struct fs *fs, const struct plain_file *file, struct node_entry *ret);

/* Completes each rename whose cluster request has finished (see plain_changes). Such a request is
 * needed, for example, to rename an ordinary file to <cid>.json, which pins the CID. Call this
 * function before each FUSE request. */
void plain_settle(struct fs *fs);

/* Creates the empty file @name in @dir, opens it as @handle, and describes it in @ret. Returns 0 or
 * -errno. */
int plain_create(struct call *call, enum fixed dir, const char *name, struct handle *handle,
		 struct node_entry *ret);

/* Creates a symbolic link called @name in the folder @dir, and describes the link in @ret. The link
 * points to @target. Returns 0 or -errno. */
int plain_link(struct call *call, enum fixed dir, const char *name, const char *target,
	       struct node_entry *ret);

/* Creates the ordinary file @name in pins/ with the content @text, and stores the file in *ret.
 * Call this function when a program renames <cid>.json to @name, which unpins the CID; @text is the
 * pin's JSON document. The new file is invisible until the cluster has committed the unpin (see
 * plain_changes). Returns 0 once the file is synced to disk, or -errno. */
int plain_store_pin(struct call *call, const char *name, const struct buf *text,
		    struct plain_file **ret);

/* Reads the whole file into the empty buffer @out. Returns 0 or -errno. */
int plain_load(struct call *call, struct plain_file *file, struct buf *out);

/* Syncs the folder on disk that holds the ordinary files of pins/, so that their names survive a
 * crash. Returns 0 or -errno. */
int plain_sync(struct fs *fs);

/* Opens the file on disk for reading and writing. Returns a descriptor, or -errno. @file stays
 * valid until plain_close, even if it is deleted. */
int plain_open(struct call *call, struct plain_file *file);

/* Closes a descriptor from plain_open. Frees @file if it is deleted and this was its last
 * descriptor. */
void plain_close(struct fs *fs, struct plain_file *file, int fd);

/* Renames @file within its folder, and replaces any file called @name. Returns 0 or -errno. */
int plain_rename(struct call *call, struct plain_file *file, const char *name);

/* Deletes the file from disk. Frees @file at once, or at its last close if it is open. */
void plain_remove(struct fs *fs, struct plain_file *file);

/*
 * Records that a rename of @file waits for a cluster request, whose result arrives in @handle.
 * Takes a reference to @handle. When the request has succeeded, plain_settle completes the rename:
 * - If @file was renamed to <cid>.json, `batch` or state/import, @file is deleted.
 * - If <cid>.json was renamed to @file, @file becomes visible.
 */
void plain_changes(struct fs *fs, struct plain_file *file, struct handle *handle);
