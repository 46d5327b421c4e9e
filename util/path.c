#include "util/path.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

char *path_join(const char *dir, const char *name)
{
	char *path;

	return asprintf(&path, "%s/%s", dir, name) < 0 ? NULL : path;
}

const char *path_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? slash + 1 : path;
}

struct path path_in(const char *dir, const char *name)
{
	struct path p;

	snprintf(p.s, sizeof(p.s), "%s/%s", dir, name);
	return p;
}

bool path_error_is_absence(int r)
{
	return r == -ENOENT || r == -ENOTDIR;
}

bool path_error_is_failure(int r)
{
	return r < 0 && !path_error_is_absence(r) && r != -EACCES && r != -EPERM && r != -EISDIR &&
	       r != -ELOOP && r != -EFBIG;
}

int path_find(const char *dir, const char *name)
{
	if (access(path_in(dir, name).s, F_OK) == 0)
		return 1;
	return path_error_is_absence(-errno) ? 0 : -errno;
}

bool path_has(const char *dir, const char *name)
{
	return path_find(dir, name) == 1;
}

bool path_lacks(const char *dir, const char *name)
{
	return path_find(dir, name) == 0;
}

/* Lists the folder @path, which is relative to the open folder @at. */
static int list_folder(int at, const char *path, path_entry_fn fn, void *arg)
{
	const int fd = openat(at, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *dir = fd < 0 ? NULL : fdopendir(fd);
	int r = 0;

	if (!dir) {
		r = -errno;
		if (fd >= 0)
			close(fd);
		return r;
	}
	while (r == 0) {
		const struct dirent *entry;

		errno = 0; /* Only errno tells an error from the end. */
		entry = readdir(dir);
		if (!entry) {
			r = -errno;
			break;
		}
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			r = fn(arg, fd, entry->d_name);
	}
	closedir(dir);
	return r;
}

int path_list(const char *dir, path_entry_fn fn, void *arg)
{
	return list_folder(AT_FDCWD, dir, fn, arg);
}

int path_list_at(int folder, path_entry_fn fn, void *arg)
{
	return list_folder(folder, ".", fn, arg);
}

const struct dirent *path_next_entry(DIR *dir)
{
	const struct dirent *entry;

	do
		entry = readdir(dir);
	while (entry && (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0));
	return entry;
}

static int stop_at_entry(void *arg, int folder, const char *name)
{
	return 1;
}

bool path_is_empty(const char *dir)
{
	const int r = path_list(dir, stop_at_entry, NULL);

	return r == 0 || r == -ENOENT;
}

/* Creates the folder @path unless it exists. A power failure could otherwise take a new folder
 * away with all the files that were synced in it. */
static int create_durably(const char *path, mode_t mode)
{
	int r;

	if (mkdir(path, mode) < 0)
		return errno == EEXIST ? 0 : -errno;
	r = path_fsync_parent(path);
	/* The parent may be unreadable, and some file systems cannot sync folders. */
	if (r == 0 || r == -EACCES || r == -EINVAL)
		return 0;
	rmdir(path); /* The next call must not take the folder for durable. */
	return r;
}

int path_mkdirs(const char *path, mode_t mode, struct err *e)
{
	char *copy = strdup(path), *cursor;
	int r = 0;

	if (!copy)
		return err_sys(e, -ENOMEM, "%s", path);
	for (cursor = copy + 1; r == 0; cursor++) {
		char saved = *cursor;

		if (saved != '/' && saved != '\0')
			continue;
		*cursor = '\0';
		r = create_durably(copy, mode);
		if (r < 0)
			err_sys(e, r, "cannot create folder %s", copy);
		*cursor = saved;
		if (saved == '\0')
			break;
	}
	free(copy);
	return r;
}

int path_read(const char *path, size_t max, struct buf *out, struct err *e)
{
	size_t start = out->len;
	char page[4096];
	ssize_t n = 0;
	int fd, r = 0;

	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return err_sys(e, -errno, "cannot open %s", path);
	while (r == 0 && out->len - start <= max &&
	       ((n = read(fd, page, sizeof(page))) > 0 || (n < 0 && errno == EINTR)))
		r = n > 0 ? buf_append(out, page, (size_t)n) : 0;
	if (r == 0 && n < 0)
		r = -errno;
	if (r == -EFBIG || (r == 0 && out->len - start > max))
		r = err_set(e, -EFBIG, "%s is larger than %zu bytes", path, max);
	else if (r < 0)
		err_sys(e, r, "cannot read %s", path);
	explicit_bzero(page, sizeof(page)); /* the file may hold a secret key */
	close(fd);
	return r;
}

int path_set_mtime(int fd, int64_t ns)
{
	const struct timespec times[2] = { { .tv_nsec = UTIME_OMIT },
					   { ns / 1000000000, ns % 1000000000 } };

	return futimens(fd, times) < 0 ? -errno : 0;
}

int path_read_at(int fd, void *data, size_t n, uint64_t at)
{
	char *to = data;

	while (n > 0) {
		ssize_t got = pread(fd, to, n, (off_t)at);

		if (got < 0 && errno == EINTR)
			continue;
		if (got <= 0)
			return got < 0 ? -errno : -EBADMSG;
		to += got;
		at += (uint64_t)got;
		n -= (size_t)got;
	}
	return 0;
}

int path_write_all(int fd, const void *data, size_t len)
{
	const char *cursor = data;

	while (len > 0) {
		ssize_t n = write(fd, cursor, len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return -errno;
		cursor += n;
		len -= (size_t)n;
	}
	return 0;
}

void path_write_back(int fd, uint64_t size, uint64_t *begun)
{
	if (size - *begun < PATH_BACK_BYTES)
		return;
	sync_file_range(fd, (off_t)*begun, (off_t)(size - *begun), SYNC_FILE_RANGE_WRITE);
	*begun = size;
}

int path_write_out(int fd, uint64_t from, uint64_t n)
{
	if (sync_file_range(fd, (off_t)from, (off_t)n,
			    SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE |
				SYNC_FILE_RANGE_WAIT_AFTER) == 0)
		return 0;
	/* Some kernels and sandboxes lack the call. Then the fsync does all the work. */
	return errno == ENOSYS || errno == EPERM || errno == EINVAL || errno == EOPNOTSUPP ? 0
											   : -errno;
}

void path_redirty(int fd, uint64_t from)
{
	char piece[16384];
	ssize_t n;

	while ((n = pread(fd, piece, sizeof(piece), (off_t)from)) > 0 &&
	       (n = pwrite(fd, piece, (size_t)n, (off_t)from)) > 0)
		from += (uint64_t)n;
}

int path_fsync_dir(const char *dir)
{
	int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC), r = 0;

	if (fd < 0)
		return -errno;
	if (fsync(fd) < 0)
		r = -errno;
	close(fd);
	return r;
}

/* It allocates nothing, since it follows a rename that an error would not undo. */
int path_fsync_parent(const char *path)
{
	char copy[PATH_MAX];

	if (snprintf(copy, sizeof(copy), "%s", path) >= (int)sizeof(copy))
		return -ENAMETOOLONG;
	return path_fsync_dir(dirname(copy));
}

int path_refuse_link(const char *path, struct err *e)
{
	struct stat st;

	if (lstat(path, &st) < 0 || !S_ISLNK(st.st_mode))
		return 0;
	return err_set(e, -ELOOP,
		       "%s is a symbolic link, and pinfs writes this file itself: put the file in "
		       "place of the link, or remove the link",
		       path);
}

int path_open_own(const char *path, int flags, mode_t mode, struct err *e)
{
	int fd = open(path, flags | O_NOFOLLOW | O_CLOEXEC, mode), r = -errno;

	if (fd >= 0)
		return fd;
	if (r == -ELOOP && path_refuse_link(path, e) < 0)
		return r;
	return err_sys(e, r, "cannot open %s", path);
}

int path_open_new(const char *path, int flags, mode_t mode)
{
	int fd;

	flags |= O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC;
	fd = open(path, flags, mode);
	if (fd < 0 && errno == EEXIST)
		fd = unlink(path) < 0 ? -1 : open(path, flags, mode);
	return fd < 0 ? -errno : fd;
}

int path_check_link(const char *path, struct err *e)
{
	struct stat link, file;

	if (lstat(path, &link) < 0 || !S_ISLNK(link.st_mode) || link.st_uid == 0 ||
	    link.st_uid == geteuid())
		return 0;
	if (stat(path, &file) == 0 && file.st_uid == link.st_uid)
		return 0;
	return err_set(e, -EPERM,
		       "%s is a symbolic link of user %u to a file that is not this user's: put "
		       "the file in place of the link",
		       path, (unsigned)link.st_uid);
}

/* Copies owner and mode of the old file. */
static int copy_owner_and_mode(int fd, const char *path)
{
	struct stat old, new;

	if (stat(path, &old) < 0)
		return errno == ENOENT ? 0 : -errno;
	if (fstat(fd, &new) < 0)
		return -errno;
	if ((old.st_uid != new.st_uid || old.st_gid != new.st_gid) &&
	    fchown(fd, old.st_uid, old.st_gid) < 0)
		return -errno;
	return fchmod(fd, old.st_mode & 07777) < 0 ? -errno : 0;
}

/* Replaces the file by a new one, which gets owner and mode of the old one if @keep. */
static int replace(const char *path, const void *data, size_t len, mode_t mode, bool keep)
{
	char *tmp;
	int fd, r;

	if (asprintf(&tmp, "%s.tmp", path) < 0)
		return -ENOMEM;
	fd = path_open_new(tmp, O_WRONLY, mode);
	if (fd < 0) {
		r = fd;
		goto out_free;
	}
	if (keep) {
		r = copy_owner_and_mode(fd, path);
		if (r < 0)
			goto out_close;
	}
	r = path_write_all(fd, data, len);
	if (r < 0)
		goto out_close;
	if (fsync(fd) < 0) {
		r = -errno;
		goto out_close;
	}
	if (close(fd) < 0 || rename(tmp, path) < 0) {
		r = -errno;
		goto out_unlink;
	}
	free(tmp);
	return path_fsync_parent(path);

out_close:
	close(fd);
out_unlink:
	unlink(tmp);
out_free:
	free(tmp);
	return r;
}

int path_write_atomic(const char *path, const void *data, size_t len, mode_t mode, struct err *e)
{
	int r = replace(path, data, len, mode, false);

	return r < 0 ? err_sys(e, r, "cannot write %s", path) : 0;
}

/* Detects a full disk before old data is overwritten, if the file system supports that. */
static int reserve(int fd, size_t len)
{
	if (len == 0 || fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, (off_t)len) == 0)
		return 0;
	return errno == ENOSPC || errno == EDQUOT ? -errno : 0;
}

static int write_in_place(const char *path, const void *data, size_t len)
{
	int fd = open(path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC), r;

	if (fd < 0)
		return -errno;
	r = reserve(fd, len);
	if (r < 0)
		goto out;
	r = path_write_all(fd, data, len);
	if (r < 0)
		goto out;
	if (ftruncate(fd, (off_t)len) < 0 || fsync(fd) < 0)
		r = -errno;
out:
	if (close(fd) < 0 && r == 0)
		r = -errno;
	return r;
}

/* Returns whether the error @r rules out replacing the file by a rename: the file is a mount point,
 * its folder is not writable, or its owner cannot be kept. */
static bool cannot_rename(int r)
{
	return r == -EBUSY || r == -EROFS || r == -EACCES || r == -EPERM || r == -EXDEV;
}

/* Replacing the link would separate this path from the actual file. */
static int check_link(const char *path, const char *real, struct err *e)
{
	struct stat st;

	if (!real && lstat(path, &st) == 0 && S_ISLNK(st.st_mode))
		return err_set(e, -ENOENT,
			       "%s is a symbolic link to a missing file: if the file is on another "
			       "disk, mount it; otherwise remove the link",
			       path);
	return path_check_link(path, e);
}

int path_rewrite(const char *path, const void *data, size_t len, mode_t mode, struct err *e)
{
	char *real = realpath(path, NULL);
	const char *target = real ? real : path;
	int r = check_link(path, real, e), again;

	if (r == 0) {
		r = replace(target, data, len, mode, true);
		if (cannot_rename(r)) {
			again = write_in_place(target, data, len);
			r = again == -ENOENT ? r : again;
		}
		if (r < 0)
			err_sys(e, r, "cannot write %s", path);
	}
	free(real);
	return r;
}

/* Creates and unlinks a temporary file, for file systems without O_TMPFILE. */
static int open_unlinked(const char *dir)
{
	struct path path = path_in(dir, "spool.XXXXXX");
	int fd = mkostemp(path.s, O_CLOEXEC);

	if (fd < 0)
		return -errno;
	unlink(path.s);
	return fd;
}

int path_unnamed(const char *dir)
{
	int fd = open(dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);

	if (fd >= 0)
		return fd;
	return errno == EOPNOTSUPP || errno == EISDIR ? open_unlinked(dir) : -errno;
}

int path_try_write(const char *dir)
{
	return path_try_write_bytes(dir, PATH_TRY_BYTES);
}

int path_try_write_bytes(const char *dir, size_t size)
{
	static const char bytes[32 << 10];
	int fd = path_unnamed(dir), r = 0;

	if (fd < 0)
		return fd;
	for (size_t n = 0; r == 0 && n < size; n += sizeof(bytes))
		r = path_write_all(fd, bytes, sizeof(bytes));
	close(fd);
	return r;
}
