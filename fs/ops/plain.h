/*
 * Ordinary files: all in pins/ whose names are not those of pins, such as backups and notes, and
 * the drafts beside batch and state/import (drafts.c). Those in pins/ stay on this peer's disk
 * until somebody removes them, and the others until its next start. FUSE thread.
 */
#pragma once

#include "fs/fixed.h"
#include "fs/internal.h"
#include "util/hash_table.h"
#include "util/list.h"

struct plain_file {
	struct list link;
	struct hash_link by_name, by_serial;
	uint64_t serial;
	char name[256];
	enum fixed dir;
	uid_t uid; /* who created it; after a restart, the owner of the mount */
	uint64_t size;
	int64_t mtime_ns;
	bool is_link; /* a symbolic link */
	uint64_t
	    base; /* serial of the next pin when the file was created; 0: by a former process */
	unsigned open; /* how often */
	bool removed;  /* it is still open */
	/* The last change that was to turn the file into a pin, or a pin into the file. */
	struct list changing;
	struct handle *change;
	bool was_pin; /* it is one until this change is made */
};

/* Finds the files that former processes have left in the folder "other-files" of @data_folder. */
struct plain_files *plain_files_new(const char *data_folder);
void plain_files_free(struct plain_files *all);
/* NULL: there is no file with this name. */
struct plain_file *plain_find(struct fs *fs, enum fixed dir, const char *name);
struct plain_file *plain_by_serial(struct fs *fs, uint64_t serial);
/* The next file of the folder in a listing, where cookies from @first on are those of these files.
 * -ENOENT. */
int plain_next(struct fs *fs, enum fixed dir, uint64_t first, const struct node_list *listing,
	       struct node_entry *ret);
void plain_entry(struct fs *fs, const struct plain_file *file, struct node_entry *ret);
/* Ends the changes that the loop has made. To be called before each request. */
void plain_settle(struct fs *fs);

/* A program creates the file as @handle. */
int plain_create(struct call *call, enum fixed dir, const char *name, struct handle *handle,
		 struct node_entry *ret);
int plain_link(struct call *call, enum fixed dir, const char *name, const char *target,
	       struct node_entry *ret);
/* Stores the document of a pin that is to become a file. 0: it is on disk. */
int plain_store_pin(struct call *call, const char *name, const struct buf *text,
		    struct plain_file **ret);

/* Appends the whole file. */
int plain_load(struct call *call, struct plain_file *file, struct buf *out);
/* Returns when the names in pins/ are on disk. */
int plain_sync(struct fs *fs);
/* Returns a descriptor. The file stays in memory until plain_close. */
int plain_open(struct call *call, struct plain_file *file);
void plain_close(struct fs *fs, struct plain_file *file, int fd);
/* Replaces another file of that name. */
int plain_rename(struct call *call, struct plain_file *file, const char *name);
void plain_remove(struct fs *fs, struct plain_file *file);
/* @handle makes the change after which the file is a pin, or with was_pin, the pin a file. */
void plain_changes(struct fs *fs, struct plain_file *file, struct handle *handle);
