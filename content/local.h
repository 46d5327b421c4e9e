/*
 * Local copies of pins that were changed in files/. The folder "files" of the data folder has
 *
 *   names/NAME/now   the present content: a file, folder or symbolic link; missing: it was removed;
 *   names/NAME/base  a symbolic link to the CID of the pin that this replaces; missing: the name is
 *                    new;
 *   names/NAME/next  the same, of a new pin: if the pinset has it, it is the base;
 *   names/NAME/moved a link like base: if the name is gone, mv has taken it away, not rm;
 *   names/NAME/ended a link like base: since that version, the name was removed, or its folder was
 *                    moved away;
 *   names/NAME/user  a symbolic link to the ID of the last user who changed it; missing: it was the
 *                    user of the peer;
 *   tmp/             what is not complete yet, or not needed any more.
 *
 * An entry of a copy whose content is unchanged takes no space: it is a symbolic link to its CID,
 * with the mode and the time that programs gave it. So all changes are ordinary system calls in a
 * small tree, each step is one rename, and a crash of this program loses nothing. Any thread, but
 * one at a time changes a name.
 */
#pragma once

#include <dirent.h>
#include <limits.h>
#include <stdatomic.h>
#include <sys/stat.h>

#include "types/cid.h"

struct local {
	int names, tmp; /* folders; -1: nothing was changed yet */
	atomic_uint n_tmp;
};

/* Also removes what a former process has left in tmp/. @create: otherwise, there is no folder
 * before the first change. */
int local_open(struct local *l, const char *data_folder, bool create, struct err *e);
void local_close(struct local *l);

struct local_entry {
	bool unchanged; /* its content */
	struct cid cid; /* if so */
	uint64_t size;  /* of its blocks */
	struct stat st; /* otherwise. Of unchanged ones the new mode and time; mode 0: none */
};
/* -ENOENT. */
int local_find(int folder, const char *path, struct local_entry *ret);
/* @st: NULL or as above. */
int local_put_unchanged(int folder, const char *path, const struct cid *cid, uint64_t size,
			const struct stat *st);
/* Symbolic links of users, whose targets can have any text. */
int local_put_link(int folder, const char *path, const char *target);
int local_read_link(int folder, const char *path, struct buf *out);

/* Opens a folder to read its entries. NULL, and errno. */
DIR *local_open_folder(const struct local *l, const char *path);

/* Users can set any mode, but this program has to read all files and write to all folders: the mode
 * of an entry in the local copy, and the one that users see. Both with the type. */
mode_t local_mode(mode_t shown);
mode_t local_shown_mode(mode_t mode);
/* Opens a file for reading and writing, also if its mode forbids that: the kernel has checked the
 * permissions of the user. */
int local_open_file(const struct local *l, const char *path);

/* The name of a new entry in tmp/. */
#define LOCAL_TMP_MAX 16
void local_new_name(struct local *l, char ret[LOCAL_TMP_MAX]);
/* Moves an entry of tmp/ to the place of one that is unchanged or missing. */
int local_replace(struct local *l, const char *tmp, const char *path);
/* Puts an unchanged entry in the place of any but a folder. */
int local_set_unchanged(struct local *l, const char *path, const struct cid *cid, uint64_t size,
			const struct stat *st);
/* Removes a tree. */
int local_remove(int folder, const char *path);
/* A name with the pin @cid as its content and base; undefined: without both. */
int local_create(struct local *l, const char *name, const struct cid *cid);
/* The second in which the copy was made; 0: not known. */
int64_t local_since(const struct local *l, const char *name);
/* Moves the copy away. */
int local_discard(struct local *l, const char *name);
/* Moves all of these to one folder in tmp/, which is to be removed: that can take some time. */
void local_take_discarded(struct local *l, char ret[LOCAL_TMP_MAX]);
#define LOCAL_NOW "/now"
int local_now(const struct local *l, const char *name, struct local_entry *ret); /* -ENOENT */
#define LOCAL_BASE "/base"
#define LOCAL_NEXT "/next"
#define LOCAL_MOVED "/moved"
#define LOCAL_ENDED "/ended"
int local_pin(const struct local *l, const char *name, const char *which,
	      struct cid *ret); /* -ENOENT */
int local_set_pin(struct local *l, const char *name, const char *which,
		  const struct cid *cid);                            /* undefined: none */
int local_user(const struct local *l, const char *name, uid_t *ret); /* -ENOENT */
int local_set_user(struct local *l, const char *name, uid_t uid);
/* Writes all changes to disk. */
int local_sync(const struct local *l);
