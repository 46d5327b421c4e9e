/*
 * Access to files/ for a front end other than the kernel, such as the web page. A client does the
 * kernel's part: it resolves paths, checks modes, and holds references to nodes. Each step is a
 * task, so the rules and limits of the mount apply.
 *
 * The functions block, so a client needs a thread of its own, and only that thread uses it. They
 * return 0, a count or -errno, and leave the reason for a person in client.error. The codes are
 * those of content.h, but -ECONNABORTED if Kubo hangs. All clients must have ended before
 * content_free.
 *
 * Paths are relative to files/, and have no empty parts, "." or "..". Symbolic links are never
 * followed.
 */
#pragma once

#include <stdatomic.h>

#include "content/operations.h"

struct client {
	/* The front end sets these, and zeros the rest. */
	struct content *content;
	struct change_caller caller;
	bool is_guest; /* What a guest creates gets the owner's permissions for the group too. */
	/* Whether @mode gives the user all of @wanted (R_OK, W_OK, X_OK). It is NULL if modes do
	 * not restrict this user. */
	bool (*allows)(const struct client *client, mode_t mode, unsigned wanted);
	/* Any thread may set this. A function that waits then ends with -EINTR within 100 ms. */
	atomic_bool is_interrupted;

	struct err error;
	struct buf held; /* These are the numbers of the referenced nodes, the latest one last. */
};

/* A file, folder or link. It is valid while the client holds its reference. */
struct client_entry {
	uint64_t node;
	mode_t mode;
	uint64_t size; /* It is 0 for a folder. */
	int64_t mtime_ns;
	bool is_guess;     /* Its first block has not arrived, so its type or size may be wrong. */
	bool is_read_only; /* It is in an earlier version, or was found by a CID. */
	struct cid cid;    /* It is undefined while the entry has changes in the overlay. */
};

/* How long a lookup waits for the first block of an entry. */
enum client_wait {
	CLIENT_GUESS, /* It waits as stat does in the mount, and can return a guess. */
	CLIENT_SOON,  /* It waits for about a second, and then fails. */
	CLIENT_EXACT, /* It waits as open does in the mount, and then fails. */
};

/* ---- client.c: finding and reading ---- */

/* Each lookup adds a reference. client_release drops those that were added since client_mark, so
 * the mark 0 drops all. */
size_t client_mark(const struct client *client);
void client_release(struct client *client, size_t mark);
void client_deinit(struct client *client);

bool client_may(const struct client *client, const struct client_entry *entry, unsigned wanted);

int client_lookup(struct client *client, const struct client_entry *folder, const char *name,
		  enum client_wait wait, struct client_entry *ret);
/* Finds @path below the content @root, or in files/ if @root is NULL. The path "" is that root. */
int client_find(struct client *client, const struct cid *root, const char *path,
		enum client_wait wait, struct client_entry *ret);
/* Appends the names in a folder, each terminated. */
int client_list(struct client *client, const struct client_entry *folder, struct buf *ret);
/* Finds the size of a stored folder with all its blocks, as its first block states it. */
int client_measure(struct client *client, const struct client_entry *folder, uint64_t *ret);
/* Replaces the text of @ret by the target of a link, terminated. */
int client_readlink(struct client *client, const struct client_entry *link, struct buf *ret);

/* Opens a file, which must not be a guess, for reading. */
int client_open(struct client *client, const struct client_entry *file, struct content_open **ret);
/* Replaces the bytes of @ret by @n bytes at @offset, or fewer at the end of the file. */
int client_read(struct client *client, struct content_open *open, uint64_t offset, size_t n,
		struct buf *ret);
void client_close(struct client *client, struct content_open *open);

/* What the cluster has of a name directly in files/. */
struct client_top {
	bool exists;
	struct cid pin;     /* This is its present version. It is undefined if there is none. */
	char unstored[600]; /* This is its text in status/files, or "". */
};
int client_describe_top(struct client *client, const char *name, struct client_top *ret);

struct client_version {
	char path[2 * (NAME_MAX + 1)]; /* It has the form NAME~versions/TIME. */
	struct cid pin;
};
/* Appends a struct client_version for the @max newest earlier versions of a top-level name, the
 * newest first. Returns 1 if there are more. */
int client_list_versions(struct client *client, const char *name, size_t max, struct buf *ret);

/* ---- client_walk.c: all that is below a folder ---- */

/* A depth-first walk. It adds and drops references, so the caller keeps none across its steps. */
struct client_walk {
	/* It visits only what has changes in the overlay, and so needs no content. */
	bool only_overlay;
	enum client_wait wait;

	/* These describe the present step. */
	struct client_entry entry, parent;
	struct buf path;  /* It is relative to the folder of the walk, and terminated. */
	const char *name; /* This is the last part of @path. */

	struct buf levels; /* These are the folders that were entered. */
};
enum client_step {
	CLIENT_END,
	CLIENT_ENTRY, /* The walk has found an entry. A folder is skipped unless it is entered. */
	CLIENT_LEAVE, /* The walk has visited all entries of a folder that was entered. */
};
/* The first call names the folder of the walk. Later ones pass @walk->entry. */
int client_walk_enter(struct client *client, struct client_walk *walk,
		      const struct client_entry *folder);
int client_walk_next(struct client *client, struct client_walk *walk); /* enum client_step */
void client_walk_end(struct client *client, struct client_walk *walk);
/* Checks that the modes allow reading all that is below @entry, or with @removes removing it.
 * -EACCES. */
int client_check_tree(struct client *client, const struct client_entry *entry, bool removes);

/* ---- client_edit.c: changes. They are durable only after client_sync. ---- */

/* Finds the folder that contains @path, and with @makes creates the missing folders on the way.
 * *ret_name points to the last part of @path. */
int client_find_parent(struct client *client, const char *path, bool makes,
		       struct client_entry *ret, const char **ret_name);
int client_make_folder(struct client *client, const struct client_entry *folder, const char *name);
/* Removes a file, or a folder with all that it contains. That needs none of their content. */
int client_remove(struct client *client, const struct client_entry *folder, const char *name);
/* -EEXIST: the new name is taken. */
int client_rename(struct client *client, const struct client_entry *folder, const char *name,
		  const struct client_entry *to_folder, const char *to_name);
/* Gives a file or folder of an earlier version a free name, without copying its bytes. */
int client_copy(struct client *client, const struct client_entry *source,
		const struct client_entry *folder, const char *name);
int client_sync(struct client *client);
/* Stores the changes of a top-level name now, and waits until they are a pin, or -EINTR after
 * @wait_ms. */
int client_store(struct client *client, const char *name, int64_t wait_ms);

/* A file that is written under a temporary name, so that it gets its own one complete or not at
 * all. The caller keeps the folder and the name until client_upload_end. */
struct client_upload {
	const struct client_entry *folder;
	const char *name;
	bool replaces; /* It may take the place of a file. Otherwise that is -EEXIST. */

	char temporary[32]; /* It is "" once the file has its name. */
	struct content_open *open;
	uint64_t size;
};
int client_upload_begin(struct client *client, struct client_upload *upload);
int client_upload_append(struct client *client, struct client_upload *upload, const void *p,
			 size_t n);
/* Gives the file its name, and the time @mtime_ns unless that is NULL. */
int client_upload_commit(struct client *client, struct client_upload *upload,
			 const int64_t *mtime_ns);
/* Closes the file, and removes it unless it was committed. It also works after an interruption. */
void client_upload_end(struct client *client, struct client_upload *upload);

/* ---- client_history.c: changes that can be undone ---- */

/*
 * Each function makes its change durable. It first stores the pending changes of the top-level
 * name, so that an earlier version has what it destroys. To @ret_undo, it appends the paths in that
 * version, each terminated, that client_restore brings back. If no version can be stored, as while
 * Kubo is down, the change is made all the same, and no path is appended.
 */

/* Removes the @names, each terminated, from the folder @path. Missing names are skipped. */
int client_delete(struct client *client, const char *path, const struct buf *names,
		  struct buf *ret_undo);
/* Lets @source, a path in an earlier version, replace what the present version has at that path,
 * and appends that path to @ret_path. */
int client_restore(struct client *client, const char *source, struct buf *ret_path,
		   struct buf *ret_undo);
/* Ends a conflict. With @keeps_copy, the conflict copy replaces the original. Otherwise it is
 * removed. */
int client_resolve(struct client *client, const char *copy, bool keeps_copy, struct buf *ret_undo);

/* Appends the path, terminated, of the file that the conflict copy @copy stands beside, and finds
 * the machine that has written the copy. -EINVAL: this is not the path of a conflict copy. */
int client_original_of(const char *copy, struct buf *ret, char ret_machine[NAME_MAX + 1]);
