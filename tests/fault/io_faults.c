#include "tests/fault/io_faults.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <sys/stat.h>
#include <unistd.h>

#define SECTOR_BYTES 512

static _Thread_local struct {
	bool is_counting, lasts, has_hit, fails_sync;
	long left;
	ino_t bad_file;
	off_t bad_sector;
	size_t written;
	bool cuts_listings, has_cut;
	long good_entries, listed;
} faults;

bool io_faults_next(struct io_round *round)
{
	if (!round->is_begun) {
		round->is_begun = true;
		return true;
	}
	round->call += round->lasts;
	round->lasts = !round->lasts;
	return round->has_hit;
}

void io_faults_begin(const struct io_round *round)
{
	faults.left = round->call;
	faults.lasts = round->lasts;
	faults.has_hit = false;
	faults.is_counting = true;
}

void io_faults_end(struct io_round *round)
{
	faults.is_counting = false;
	round->has_hit = faults.has_hit;
}

void io_faults_bad_sector(const char *path, long offset)
{
	struct stat st;

	faults.bad_file = path && stat(path, &st) == 0 ? st.st_ino : 0;
	faults.bad_sector = offset - offset % SECTOR_BYTES;
}

bool io_faults_bad_listing(long n)
{
	const bool has_cut = faults.has_cut;

	faults.cuts_listings = n >= 0;
	faults.has_cut = false;
	faults.good_entries = n;
	faults.listed = 0;
	return has_cut;
}

void io_faults_fail_sync(void)
{
	faults.fails_sync = true;
}

size_t io_faults_written(void)
{
	const size_t n = faults.written;

	faults.written = 0;
	return n;
}

static bool fails(void)
{
	if (!faults.is_counting || (faults.left-- != 0 && !(faults.has_hit && faults.lasts)))
		return false;
	faults.has_hit = true;
	errno = EIO;
	return true;
}

static bool sync_fails(void)
{
	if (!faults.fails_sync)
		return fails();
	faults.fails_sync = false;
	errno = EIO;
	return true;
}

static bool listing_fails(void)
{
	if (!faults.cuts_listings || faults.listed++ < faults.good_entries)
		return fails();
	faults.has_cut = true;
	errno = EIO;
	return true;
}

int __real_fstat64(int fd, struct stat *st);

/* A read at the end of a file needs no disk, and cannot fail. */
static bool read_fails(int fd, off_t at, size_t n)
{
	struct stat st;

	if (__real_fstat64(fd, &st) < 0 || at >= st.st_size)
		return false;
	if (st.st_ino != faults.bad_file || at >= faults.bad_sector + SECTOR_BYTES ||
	    at + (off_t)n <= faults.bad_sector)
		return fails();
	errno = EIO;
	return true;
}

/* Defines the replacement of a function, which returns @failure if @condition holds. */
/* NOLINTBEGIN(bugprone-macro-parentheses) */
#define WRAP(type, name, parameters, arguments, condition, failure)                                \
	type __real_##name parameters;                                                             \
	type __wrap_##name parameters;                                                             \
	type __wrap_##name parameters                                                              \
	{                                                                                          \
		return (condition) ? (failure) : __real_##name arguments;                          \
	}
/* NOLINTEND(bugprone-macro-parentheses) */

/* clang-format off */
WRAP(DIR *, opendir, (const char *path), (path), fails(), NULL)
WRAP(struct dirent *, readdir64, (DIR *dir), (dir), listing_fails(), NULL)
WRAP(int, closedir, (DIR *dir), (dir), (faults.listed = 0, false), -1)
WRAP(int, access, (const char *path, int mode), (path, mode), fails(), -1)
WRAP(int, stat64, (const char *path, struct stat *st), (path, st), fails(), -1)
WRAP(int, lstat64, (const char *path, struct stat *st), (path, st), fails(), -1)
WRAP(int, fstat64, (int fd, struct stat *st), (fd, st), fails(), -1)
WRAP(int, fstatat64, (int at, const char *path, struct stat *st, int flags), (at, path, st, flags),
     fails(), -1)
WRAP(ssize_t, read, (int fd, void *to, size_t n), (fd, to, n), fails(), -1)
WRAP(ssize_t, pread64, (int fd, void *to, size_t n, off_t at), (fd, to, n, at),
     read_fails(fd, at, n), -1)
WRAP(ssize_t, copy_file_range, (int from, off_t *in, int to, off_t *out, size_t n, unsigned flags),
     (from, in, to, out, n, flags), read_fails(from, 0, n), -1)
WRAP(int, fsync, (int fd), (fd), sync_fails(), -1)
WRAP(int, fdatasync, (int fd), (fd), sync_fails(), -1)
WRAP(int, sync_file_range, (int fd, off_t at, off_t n, unsigned flags), (fd, at, n, flags),
     sync_fails(), -1)
WRAP(int, rename, (const char *from, const char *to), (from, to), fails(), -1)
WRAP(int, renameat, (int a, const char *from, int b, const char *to), (a, from, b, to), fails(), -1)
WRAP(int, unlink, (const char *path), (path), fails(), -1)
WRAP(ssize_t, pwrite64, (int fd, const void *from, size_t n, off_t at), (fd, from, n, at),
     (faults.written += n, false), -1)
/* clang-format on */

int __real_close(int fd);
int __wrap_close(int fd);
int __real_openat64(int at, const char *path, int flags, ...);
int __wrap_openat64(int at, const char *path, int flags, ...);
int __wrap_open64(const char *path, int flags, ...);

/* Linux releases the descriptor even if close fails. */
int __wrap_close(int fd)
{
	const int r = __real_close(fd);

	return fails() ? -1 : r;
}

static int open_with(int at, const char *path, int flags, va_list rest)
{
	const bool has_mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE;
	const mode_t mode = has_mode ? va_arg(rest, mode_t) : 0;

	return fails() ? -1 : __real_openat64(at, path, flags, mode);
}

int __wrap_openat64(int at, const char *path, int flags, ...)
{
	va_list rest;
	int fd;

	va_start(rest, flags);
	fd = open_with(at, path, flags, rest);
	va_end(rest);
	return fd;
}

int __wrap_open64(const char *path, int flags, ...)
{
	va_list rest;
	int fd;

	va_start(rest, flags);
	fd = open_with(AT_FDCWD, path, flags, rest);
	va_end(rest);
	return fd;
}
