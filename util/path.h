/*
 * Helpers for files and folders on disk. Any thread may call them, but never for a path below the
 * mount point of this process. The kernel would send the operation back to this process as a FUSE
 * request, and the process could deadlock waiting for itself.
 */
#pragma once

#include <dirent.h>
#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "util/buf.h"
#include "util/err.h"

/* Returns "@dir/@name", which the caller frees, or NULL if there is no memory. */
char *path_join(const char *dir, const char *name);

/* Returns the part of @path after its last slash, or all of @path if it has none. */
const char *path_name(const char *path);

/* A path that can be returned by value. */
struct path {
	char s[PATH_MAX + 1];
};

/*
 * Returns "@dir/@name" by value, as in unlink(path_in(dir, name).s).
 *
 * The function truncates an overlong path to PATH_MAX bytes. The truncated path cannot access a
 * wrong file: it is still one byte longer than system calls accept, so they fail with ENAMETOOLONG.
 */
struct path path_in(const char *dir, const char *name);

/*
 * Looks for "@dir/@name". Returns 1 if it exists, and 0 if it does not exist or is a dangling
 * symbolic link. Returns -errno if the answer is unknown, as on a disk that fails.
 */
int path_find(const char *dir, const char *name);

/* Returns true if "@dir/@name" is known to exist. False does not prove that it is missing. */
bool path_has(const char *dir, const char *name);

/* Returns true if "@dir/@name" is known to be missing. False does not prove that it exists. */
bool path_lacks(const char *dir, const char *name);

/* Returns whether the negative errno @r of a call on a path says that there is no such file. */
bool path_error_is_absence(int r);

/* Returns whether the result @r of a call on a path is an error that leaves the content unknown,
 * although the file may exist and this user may read it. -EFBIG of path_read is no such error. */
bool path_error_is_failure(int r);

/* Receives the entry @name of the open folder @folder. A result other than 0 ends the listing. */
typedef int (*path_entry_fn)(void *arg, int folder, const char *name);

/*
 * Calls @fn for each entry of the folder @dir, except "." and "..". Returns 0 only if @fn has
 * received all entries. Otherwise returns the result of @fn that has ended the listing, or -errno
 * if the folder cannot be opened or read to its end.
 */
int path_list(const char *dir, path_entry_fn fn, void *arg);

/* Works like path_list for the open folder @folder, whose position stays as it is. */
int path_list_at(int folder, path_entry_fn fn, void *arg);

/* Returns the next entry of @dir like readdir, but skips "." and "..". */
const struct dirent *path_next_entry(DIR *dir);

/* Returns true if the folder @dir is known to have no entries, or not to exist. */
bool path_is_empty(const char *dir);

/* Creates the folder @path and its missing parents with @mode, like mkdir -p. Returns 0 or
 * -errno. */
int path_mkdirs(const char *path, mode_t mode, struct err *e);

/* Appends the whole file to @out. Returns 0, -ENOENT if the file is missing, -EFBIG if it is larger
 * than @max bytes, or another -errno. */
int path_read(const char *path, size_t max, struct buf *out, struct err *e);

/*
 * Replaces the file @path atomically: after a crash, the file has either the old or the new
 * content. Writes and syncs a temporary file in the same folder, renames the temporary file to
 * @path, and syncs the folder. Returns 0 or -errno.
 */
int path_write_atomic(const char *path, const void *data, size_t len, mode_t mode, struct err *e);

/*
 * Replaces the content of the file @path, which users also edit. If @path is a symbolic link, the
 * function replaces the content of the link's target. An existing file keeps its owner and mode;
 * @mode applies only to a new file. Returns 0 or -errno.
 *
 * Normally the function replaces the file atomically, by renaming a temporary file. If a rename is
 * impossible, it overwrites the file in place. For example, a rename fails if the file itself is a
 * mount point, as in a container started with "docker run -v FILE:FILE".
 */
int path_rewrite(const char *path, const void *data, size_t len, mode_t mode, struct err *e);

/* Opens a file that only pinfs writes, with @flags as for open(2). Returns the descriptor or
 * -errno. Refuses a symbolic link with -ELOOP, because it could redirect the writes to any file. */
int path_open_own(const char *path, int flags, mode_t mode, struct err *e);

/* Returns -ELOOP with a message if @path is a symbolic link. Otherwise returns 0, also if @path
 * does not exist. */
int path_refuse_link(const char *path, struct err *e);

/*
 * Creates and opens the new file @path, such as a temporary file. @flags and @mode are those of
 * open(2), and O_CREAT is implied. If @path exists already, for example after a crash, the function
 * unlinks it first. If @path is a symbolic link, that removes only the link, not its target.
 * Returns the descriptor or -errno.
 */
int path_open_new(const char *path, int flags, mode_t mode);

/*
 * Checks that writing through @path is safe: another user's symbolic link could make a root process
 * overwrite any file. Returns 0 if @path is not a symbolic link. Also returns 0 if the link belongs
 * to root, to the user of this process, or to the owner of the link's target. Otherwise returns
 * -EPERM.
 */
int path_check_link(const char *path, struct err *e);

/* Syncs the folder @dir, which makes renames and unlinks in it durable. Returns 0 or -errno. */
int path_fsync_dir(const char *dir);

/* Syncs the folder that contains @path. Returns 0 or -errno. */
int path_fsync_parent(const char *path);

/*
 * Writes the bytes of the file @fd from the offset @from on again, with the same content. @fd must
 * be open for reading and writing, and no other thread may change the file meanwhile.
 *
 * Call it after a failed sync of a file that stays in use. Linux marks the pages that it could not
 * write as clean, and reports the error only once. So the next sync, also that of another process,
 * would succeed without writing them. Errors are ignored, since the caller already has one.
 */
void path_redirty(int fd, uint64_t from);

/* Opens an unnamed temporary file in @dir, which is deleted when it is closed. Returns the
 * descriptor or -errno. */
int path_unnamed(const char *dir);

/* The elements of an array with the folders for large temporary files, best first. The first can be
 * NULL or empty. A machine whose disk has become read-only can still write to the last. */
#define PATH_TEMPORARY_FOLDERS getenv("TMPDIR"), "/var/tmp", "/tmp", "/dev/shm"

#define PATH_TRY_BYTES (128u << 10) /* size of the test file of path_try_write */

/* Tests whether @dir is writable and has free space, by writing a temporary file. Returns 0, or an
 * error such as -EROFS, -EACCES, -ENOSPC or -EDQUOT. */
int path_try_write(const char *dir);

/* Does the same with a file of at least @size bytes. Its space is free again at once, whereas btrfs
 * keeps that of a deleted allocation (disk_space_try) for up to half a minute. */
int path_try_write_bytes(const char *dir, size_t size);

/* Sets the modification time of a file to @ns nanoseconds since 1970. Returns 0 or -errno. */
int path_set_mtime(int fd, int64_t ns);

/* Reads exactly @n bytes at the offset @at. Returns 0, -EBADMSG if the file is too short, or
 * another -errno. */
int path_read_at(int fd, void *data, size_t n, uint64_t at);

/* Writes all @len bytes, and continues after short writes and EINTR. Returns 0 or -errno. */
int path_write_all(int fd, const void *data, size_t len);

#define PATH_BACK_BYTES (8u << 20) /* path_write_back starts write-back in steps of this size */

/*
 * Starts write-back of a large, sequentially written file after every PATH_BACK_BYTES, so that the
 * final fsync has little left to do. Call it after each write, with the @size written so far. Set
 * *@begun to 0 before the first call. The function updates *@begun to the offset up to which it has
 * started write-back. Ignores errors, which the fsync reports.
 */
void path_write_back(int fd, uint64_t size, uint64_t *begun);

/*
 * Writes back the dirty pages of the @n bytes at the offset @from, and waits until that is done
 * (sync_file_range). The data is not durable until the caller also calls fsync. Returns 0 or
 * -errno. The caller must not ignore an error, because that fsync does not report it again.
 *
 * Code that writes a large file in the background calls path_write_out after each piece. Otherwise
 * dirty pages would pile up, and writing them all at once would delay syncs of other files.
 */
int path_write_out(int fd, uint64_t from, uint64_t n);
