/*
 * Access to files/ for a front end other than the kernel, such as the web page. A client does the
 * kernel's part: it resolves paths, checks permissions, and holds references to nodes (the files
 * and folders in memory). Each step is a task (task.h), so the rules and limits of the mount apply.
 *
 * Local changes are kept in the "overlay" until they are stored as a new pin, called a "version".
 * An "earlier version" is a version that has been replaced or removed.
 *
 * Unless its comment says otherwise, a function returns 0, or -errno with a message for the user in
 * client.error. The codes are those of operations.h, with one exception: if Kubo does not answer,
 * the code is -ECONNABORTED instead of -ETIMEDOUT.
 *
 * Paths are relative to files/, and have no empty components, "." or "..". Symbolic links are never
 * followed.
 *
 * Threads: the functions block, so each client needs its own thread, and only that thread uses it.
 * Ownership: the front end owns the client, and calls client_deinit before content_free.
 */
#pragma once

#include <stdatomic.h>

#include "content/operations.h"

/* The front end sets the first four fields, and zeroes the others. */
struct client {
	struct content *content;
	struct change_caller caller; /* the user, for the audit log */
	/* True if the user is a guest: neither root nor the user who runs pinfs. pinfs does not
	 * store who owns a file, so the owner's permission bits do not apply to a guest, even for a
	 * file that the guest has created. The group bits apply instead, or the bits for others if
	 * the guest is not in the group. When a guest creates a file, pinfs copies the owner bits
	 * to the group bits, so that a guest in the group keeps access to the file. */
	bool is_guest;
	/* Returns whether @mode gives the user all permissions in @wanted (R_OK, W_OK, X_OK). The
	 * pointer is NULL if modes do not restrict this user. */
	bool (*allows)(const struct client *client, mode_t mode, unsigned wanted);

	/* Any thread may set this flag. A waiting function then returns -EINTR within 100 ms. */
	atomic_bool is_interrupted;
	struct err error; /* the reason for the last failure */
	struct buf held;  /* stack of the numbers of the nodes that the client references */
};

/* A file, folder or symbolic link. It is valid while the client holds the reference to its node. */
struct client_entry {
	uint64_t node;
	mode_t mode;
	uint64_t size; /* in bytes; 0 for a folder */
	int64_t mtime_ns;
	/* The first block (the root of the entry's tree of blocks) has not arrived, so the type or
	 * size may be wrong. */
	bool is_guess;
	bool has_hole; /* A part of the file is known to be missing. */
	/* The entry cannot be changed. It is in an earlier version, or it was found below a CID
	 * (the @root of client_find) instead of below files/. */
	bool is_read_only;
	struct cid cid; /* empty (len is 0) while the entry has changes in the overlay */
};

/* How long a lookup waits for the first block of an entry, which has its type and size. */
enum client_wait {
	/* Accept a guessed type and size, as stat(2) does in the mount. If the block is unavailable
	 * and the entry is directly in files/, the lookup normally returns a guess within about a
	 * second. For other entries, it may instead wait up to 15 seconds and fail. */
	CLIENT_GUESS,
	/* Wait as for CLIENT_GUESS, but return an entry whose first block is a hole as a file. This
	 * is for removing, renaming or replacing the entry. */
	CLIENT_NAME,
	CLIENT_SOON, /* Wait for about a second, and then fail. */
	/* Wait for up to 15 seconds, as open(2) does in the mount, and then fail. */
	CLIENT_EXACT,
};

/* ---- client.c: finding and reading ---- */

/* Returns the current position in the client's stack of node references, for client_release. Each
 * successful lookup pushes one reference. */
size_t client_savepoint(const struct client *client);

/* Drops the references that were added since client_savepoint returned @savepoint. The savepoint 0
 * drops all. */
void client_release(struct client *client, size_t savepoint);

/* Drops all references, and frees the client's memory. */
void client_deinit(struct client *client);

/* Returns whether the user has all permissions in @wanted (R_OK, W_OK, X_OK) for @entry. */
bool client_may(const struct client *client, const struct client_entry *entry, unsigned wanted);

/* Looks up @name in @folder, and adds a reference to the entry. */
int client_lookup(struct client *client, const struct client_entry *folder, const char *name,
		  enum client_wait wait, struct client_entry *ret);

/* Resolves @path below the CID @root, or below files/ if @root is NULL. The path "" is that root
 * itself. Adds a reference for each component. */
int client_find(struct client *client, const struct cid *root, const char *path,
		enum client_wait wait, struct client_entry *ret);

/* Appends the names in @folder to @ret, each NUL-terminated. If only some blocks of a large folder
 * are holes, appends the other names, and returns -EIO. */
int client_list(struct client *client, const struct client_entry *folder, struct buf *ret);

/* Like client_list, but appends only the entries that are in the overlay, which holds the local
 * changes that the cluster does not have yet. */
int client_list_overlay(struct client *client, const struct client_entry *folder, struct buf *ret);

/* Gets the total bytes of all blocks below @folder, as the folder's root block states them. Returns
 * -ENODATA if the folder has changes in the overlay. */
int client_measure(struct client *client, const struct client_entry *folder, uint64_t *ret);

/* Replaces the contents of @ret by the NUL-terminated target of a symbolic link. */
int client_readlink(struct client *client, const struct client_entry *link, struct buf *ret);

/* Opens @file for reading. @file->is_guess must be false, as after a lookup with CLIENT_EXACT. */
int client_open(struct client *client, const struct client_entry *file, struct content_open **ret);

/* Replaces the contents of @ret by @n bytes at @offset, or fewer at the end of the file. */
int client_read(struct client *client, struct content_open *open, uint64_t offset, size_t n,
		struct buf *ret);

/* Closes and frees a file that client_open has opened. */
void client_close(struct client *client, struct content_open *open);

/* How far storing the local changes of a top-level name has got. */
enum storing {
	STORING_DONE,
	STORING_OPEN,    /* All is stored, but a program has a file open for writing. */
	STORING_PENDING, /* Some changes are in no version yet. */
	STORING_COPYING, /* No holder has all content of the version yet. */
	STORING_FAILED,  /* The last attempt has failed. */
};

/* The state of a top-level name, which is a name directly in files/. */
struct client_top {
	bool exists;    /* The name is visible on this peer, whether it is pinned yet or not. */
	struct cid pin; /* the name's current version in the pinset; empty if it has none */
	/* A text for the user that says how far storing the name's local changes has got, or "" if
	 * there is nothing to report. The file status/files of the mount shows the same text. */
	char unstored[600];
	enum storing storing; /* the same as a value */
	struct err failure;   /* the reason for STORING_FAILED */
};

/* Gets the state of the top-level @name. A name that does not exist is no error. */
int client_describe_top(struct client *client, const char *name, struct client_top *ret);

/* An earlier version of a top-level name. */
struct client_version {
	/* "NAME~versions/TIME", where TIME says when the version was stored */
	char path[2 * (NAME_MAX + 1)];
	struct cid pin;
};

/* Appends a struct client_version for each of the @max newest earlier versions of a top-level name,
 * newest first. Returns 1 if there are more versions, 0 if not, or -errno. */
int client_list_versions(struct client *client, const char *name, size_t max, struct buf *ret);

/* ---- client_walk.c: walking a tree ---- */

/*
 * A depth-first walk. The caller sets the first two fields, and zeroes the others.
 *
 * The caller may look up other entries between two steps of the walk. These entries are valid only
 * until the next step, because client_walk_next drops their references.
 */
struct client_walk {
	bool only_overlay; /* Visit only the entries that have changes in the overlay. */
	enum client_wait wait;

	struct client_entry entry, parent; /* the entry of the current step, and its folder */
	struct buf path;  /* NUL-terminated path of @entry, relative to the start folder */
	const char *name; /* the last component of @path */

	struct buf levels; /* private: the stack of entered folders */
};

enum client_step {
	CLIENT_END,   /* The walk is complete. */
	CLIENT_ENTRY, /* The walk is at an entry. To descend into it, call client_walk_enter. */
	CLIENT_LEAVE, /* The walk has visited all entries of the folder client_walk.entry. */
};

/* Descends into @folder. The first call sets the start folder; later calls pass &walk->entry. */
int client_walk_enter(struct client *client, struct client_walk *walk,
		      const struct client_entry *folder);

/* Advances the walk by one step. Returns an enum client_step, or -errno. */
int client_walk_next(struct client *client, struct client_walk *walk);

/* Frees the walk and drops its references, whether it is complete or not. */
void client_walk_end(struct client *client, struct client_walk *walk);

/* Checks the user's permission to read everything below @entry. If @removes is set, checks the
 * permission to remove everything instead. Returns 0, -EACCES if a permission is missing, or
 * another -errno. A check for reading can also fail as client_check_repeats does. */
int client_check_tree(struct client *client, const struct client_entry *entry, bool removes);

/* Several paths can lead to one stored folder. A tree may be read as a whole if it repeats at most
 * this many entries in that way. */
#define CLIENT_REPEATED_MAX 10000000

/* Checks @folder against CLIENT_REPEATED_MAX, as far as @steps steps of a walk reach that enters
 * each distinct folder once. Returns 0, -EINVAL at the limit, or another -errno. */
int client_check_repeats(struct client *client, const struct client_entry *folder, uint64_t steps);

/* ---- client_compare.c: comparing folders ---- */

/*
 * Appends the names in which @folder and @other may differ to @ret, sorted and NUL-terminated.
 * A name may differ if only one folder has it, if its CIDs differ, or if it has changes in the
 * overlay. A NULL @other stands for an empty folder. Blocks that both folders have are not read.
 *
 * Returns -EINTR at the monotonic time @until_ms, and -EINVAL for a folder that is in no version,
 * such as files/ itself.
 */
int client_list_different(struct client *client, const struct client_entry *folder,
			  const struct client_entry *other, int64_t until_ms, struct buf *ret);

/* ---- client_edit.c: changes, which are durable only after client_sync ---- */

/* Finds the folder that contains @path. If @makes is set, creates missing folders on the way.
 * Points *@ret_name to the last component of @path. */
int client_find_parent(struct client *client, const char *path, bool makes,
		       struct client_entry *ret, const char **ret_name);

/* Creates the folder @name in @folder. */
int client_make_folder(struct client *client, const struct client_entry *folder, const char *name);

/* Removes a file, or a folder with all that it contains, without fetching the bytes of the
 * files. */
int client_remove(struct client *client, const struct client_entry *folder, const char *name);

/* Moves an entry to @to_name in @to_folder. Returns -EEXIST if that name is taken. */
int client_rename(struct client *client, const struct client_entry *folder, const char *name,
		  const struct client_entry *to_folder, const char *to_name);

/* Creates @name in @folder as a copy of @source, a file or a folder without changes in the overlay.
 * The copy shares the blocks of the source. The name must be free. */
int client_copy(struct client *client, const struct client_entry *source,
		const struct client_entry *folder, const char *name);

/* Does the same for any file or folder that the user may read, and leaves nothing after a failure.
 * @folder must not be inside @source. Returns -ESTALE if a program is writing to the source. */
int client_copy_tree(struct client *client, const struct client_entry *source,
		     const struct client_entry *folder, const char *name);

/* Waits until all changes are on the local disk. */
int client_sync(struct client *client);

/* Stores the changes of a top-level name now, and waits until they are pinned. Returns -EINTR if
 * that takes longer than @wait_ms. */
int client_store(struct client *client, const char *name, int64_t wait_ms);

/* Does what content_free_versions does for the top-level @name, and gets the freed bytes. */
int client_free_versions(struct client *client, const char *name, uint64_t *ret_bytes);

/* An upload of one file. The file has no name until it is complete, so no folder and no version
 * has a part of it. The caller sets the first three fields, zeroes the others, and
 * keeps @folder and @name valid until client_upload_end. */
struct client_upload {
	const struct client_entry *folder;
	const char *name;
	bool replaces; /* Replace an existing file, instead of failing with -EEXIST. */

	/* The name of the draft that the file has become because it outgrows the log; otherwise "".
	 */
	char temporary[32];
	struct content_open *open;
	uint64_t size; /* bytes written so far */
};

/* Checks that the user may create or replace the file upload->name, and creates the unnamed
 * file. */
int client_upload_begin(struct client *client, struct client_upload *upload);

/* Appends the @n bytes at @data to the file. */
int client_upload_append(struct client *client, struct client_upload *upload, const void *data,
			 size_t n);

/* Sets the file's modification time unless @mtime_ns is NULL, and gives the file its name. */
int client_upload_commit(struct client *client, struct client_upload *upload,
			 const int64_t *mtime_ns);

/* Closes the file, and removes it unless it was committed. It also works while
 * client->is_interrupted is set, and leaves client->error unchanged. */
void client_upload_end(struct client *client, struct client_upload *upload);

/* ---- client_history.c: changes that can be undone ---- */

/*
 * A function with the parameter @ret_undo removes or replaces files, in these steps:
 *
 *   1. It pins the current state of the top-level name that contains the files, as client_store
 *      does. The old files are then part of a version.
 *   2. It removes or replaces the files, and syncs this change to disk.
 *   3. It pins the new state, so the version of step 1 becomes an earlier version.
 *   4. It appends to @ret_undo the NUL-terminated paths of the old files in that earlier version.
 *      To bring the old files back, call client_restore with each path.
 *
 * If pinning fails, as while Kubo is down, the function still does step 2, but appends no path.
 */

/* Removes entries from the folder @path. @names is a sequence of NUL-terminated names. A name that
 * does not exist is skipped. */
int client_delete(struct client *client, const char *path, const struct buf *names,
		  struct buf *ret_undo);

/* Returns whether @source, a path in an earlier version, is a journal of an SQLite database in that
 * version or in the present one. In doubt, it is. */
bool client_is_journal(struct client *client, const char *source);

/* Restores a file or folder from an earlier version. @source has the form NAME~versions/TIME/PATH.
 * It is copied to NAME/PATH, and replaces any entry there. Appends NAME/PATH to @ret_path. A
 * database and its journals are restored together, whichever of them @source names. */
int client_restore(struct client *client, const char *source, struct buf *ret_path,
		   struct buf *ret_undo);

/* Resolves a merge conflict. If two peers have changed the same file, the merge keeps both files.
 * One has the original name. The other is the "conflict copy", whose path is @copy. If @keeps_copy
 * is set, the copy replaces the original file. Otherwise the copy is removed. */
int client_resolve(struct client *client, const char *copy, bool keeps_copy, struct buf *ret_undo);

/* Parses the path @copy of a conflict copy. Appends the NUL-terminated path of the original file to
 * @ret, and gets the name of the machine that wrote the copy. Returns 0, -ENOMEM, or -EINVAL if
 * @copy is not named like a conflict copy. */
int client_original_of(const char *copy, struct buf *ret, char ret_machine[NAME_MAX + 1]);
