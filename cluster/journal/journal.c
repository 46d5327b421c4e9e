#include "cluster/journal/journal.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util/clock.h"
#include "util/container.h"
#include "util/path.h"

#define LOG_AREA "journal"
#include "util/log.h"

#define DAY_NS (24 * 3600 * NS_PER_S)
#define TAIL_BYTES 4096 /* step of the backwards search for the last complete line */
#define GATHER_BYTES (32u << 10)

struct file {
	char *path;
	int fd; /* -1: no such file */
	uint64_t len;
	int64_t mtime_ns;
};

struct journal {
	pthread_mutex_t lock;
	struct file kept, old, now;
	uint64_t start;  /* position of the first byte of NAME.kept */
	struct buf last; /* lines not written to a file yet */
	size_t half;
	int64_t keep_ns; /* 0: unlimited */
	journal_keeps keeps;
	int64_t steady_ms; /* monotonic time since when the wall clock has not jumped */
	int64_t offset_ns; /* wall clock minus monotonic clock, then */
};

static void file_close(struct file *file)
{
	if (file->fd >= 0)
		close(file->fd);
	file->fd = -1;
	file->len = 0;
	file->mtime_ns = 0;
}

static int truncate_partial_line(struct file *file)
{
	char tail[TAIL_BYTES];
	uint64_t end = file->len;

	while (end > 0) {
		size_t n = end < sizeof(tail) ? (size_t)end : sizeof(tail);
		const char *newline;

		if (pread(file->fd, tail, n, (off_t)(end - n)) != (ssize_t)n)
			return -EIO;
		newline = memrchr(tail, '\n', n);
		if (newline) {
			end = end - n + (uint64_t)(newline - tail) + 1;
			break;
		}
		end -= n;
	}
	if (end < file->len && ftruncate(file->fd, (off_t)end) < 0 &&
	    errno != EINVAL) /* opened read-only */
		return -errno;
	file->len = end;
	return 0;
}

static int file_open(struct file *file, int flags, struct err *e)
{
	struct stat st;
	int r = path_open_own(file->path, O_RDWR | O_APPEND | flags, 0600, e);

	if (r == -EROFS || r == -EACCES)
		r = path_open_own(file->path, O_RDONLY, 0, e);
	if (r < 0)
		return r;
	file->fd = r;
	if (fstat(file->fd, &st) < 0) {
		r = err_sys(e, -errno, "%s", file->path);
		file_close(file);
		return r;
	}
	file->len = (uint64_t)st.st_size;
	file->mtime_ns = clock_ns_of(st.st_mtim.tv_sec, st.st_mtim.tv_nsec);
	r = truncate_partial_line(file);
	if (r < 0) {
		err_sys(e, r, "could not read %s", file->path);
		file_close(file);
	}
	return r;
}

/* The time before which lines are deleted; INT64_MIN: none. A wrong clock, as after a boot without
 * network, must not delete them: so a clock counts after a day without such a jump. */
static int64_t journal_since_ns(struct journal *journal)
{
	int64_t now = clock_now_ns(), mono_ms = clock_mono_ms();
	int64_t jump = now - mono_ms * NS_PER_MS - journal->offset_ns;

	if (journal->steady_ms == 0 || jump > DAY_NS || jump < -DAY_NS) {
		journal->steady_ms = mono_ms;
		journal->offset_ns = now - mono_ms * NS_PER_MS;
	}
	return journal->keep_ns && mono_ms - journal->steady_ms >= DAY_NS / NS_PER_MS
		   ? now - journal->keep_ns
		   : INT64_MIN;
}

/* The oldest file that exists. */
static void journal_drop(struct journal *journal, struct file *first)
{
	journal->start += first->len;
	file_close(first);
	unlink(first->path);
}

/* The first files only: after a jump of the clock, a file may look older than the one before. */
static void drop_outdated(struct journal *journal)
{
	int64_t since_ns = journal_since_ns(journal);

	if (journal->kept.fd >= 0 && journal->kept.mtime_ns < since_ns)
		journal_drop(journal, &journal->kept);
	if (journal->kept.fd < 0 && journal->old.fd >= 0 && journal->old.mtime_ns < since_ns)
		journal_drop(journal, &journal->old);
	if (journal->kept.fd < 0 && journal->old.fd < 0 && journal->now.len > 0 &&
	    journal->now.mtime_ns < since_ns && ftruncate(journal->now.fd, 0) == 0) {
		journal->start += journal->now.len;
		journal->now.len = 0;
	}
}

/* ---- lines that outlive NAME.old ---- */

static int write_kept(struct journal *journal, const char *path)
{
	const struct journal_part kept = { journal->kept.fd, journal->kept.len };
	const struct journal_part old = { journal->old.fd, journal->old.len };
	int64_t since_ns = journal_since_ns(journal),
		since_s = since_ns > 0 ? since_ns / NS_PER_S : 0;
	int fd = path_open_new(path, O_WRONLY, 0600), r;

	if (fd < 0)
		return fd;
	r = journal_keep(&kept, &old, journal->half, journal->keeps, since_s, fd);
	if (r == 0) /* the lines must not look newer than they are */
		r = path_set_mtime(fd, journal->old.mtime_ns);
	if (r == 0 && fsync(fd) < 0) /* Only a sync reports that the disk has failed to write. */
		r = -errno;
	close(fd);
	if (r == 0 && rename(path, journal->kept.path) < 0)
		r = -errno;
	if (r < 0)
		unlink(path);
	return r;
}

static char *with_suffix(const char *path, const char *suffix)
{
	char *ret;

	return asprintf(&ret, "%s%s", path, suffix) < 0 ? NULL : ret;
}

/* Called before NAME.old is replaced. If this fails (full disk), its lines are lost. */
static void retain_lines(struct journal *journal)
{
	char *path = with_suffix(journal->kept.path, ".new");
	int r = path ? write_kept(journal, path) : -ENOMEM;

	free(path);
	if (r < 0) {
		log_warn("could not copy the changes recorded in %s before its rotation: %s",
			 journal->old.path, strerror(-r));
		return;
	}
	file_close(&journal->kept);
	file_open(&journal->kept, 0, NULL);
}

/* NAME becomes NAME.old. */
static int journal_rotate(struct journal *journal)
{
	uint64_t behind_old = journal->start + journal->kept.len + journal->old.len;
	struct file full = journal->now;

	if (journal->keeps && journal->old.fd >= 0)
		retain_lines(journal);
	if (rename(journal->now.path, journal->old.path) < 0)
		return -errno;
	journal->start = behind_old - journal->kept.len;
	file_close(&journal->old);
	journal->old.fd = full.fd;
	journal->old.len = full.len;
	journal->old.mtime_ns = full.mtime_ns;
	journal->now.fd = -1;
	journal->now.len = 0;
	return file_open(&journal->now, O_CREAT, NULL);
}

static int set_paths(struct journal *journal, const char *folder, const char *name)
{
	journal->now.path = path_join(folder, name);
	if (!journal->now.path)
		return -ENOMEM;
	journal->old.path = with_suffix(journal->now.path, ".old");
	journal->kept.path = with_suffix(journal->now.path, ".kept");
	return journal->old.path && journal->kept.path ? 0 : -ENOMEM;
}

static int open_files(struct journal *journal, struct err *e)
{
	int r = journal->keeps ? file_open(&journal->kept, 0, e) : 0;

	if (r < 0 && r != -ENOENT)
		return r;
	r = file_open(&journal->old, 0, e);
	if (r < 0 && r != -ENOENT)
		return r;
	r = file_open(&journal->now, O_CREAT, e);
	return r == -ENOENT ? 0 : r; /* it could not be created */
}

int journal_open(const char *folder, const char *name, size_t half, unsigned days,
		 journal_keeps keeps, struct journal **ret, struct err *e)
{
	struct journal *journal = calloc(1, sizeof(*journal));
	struct err why = { 0 };
	int r;

	if (!journal)
		return err_sys(e, -ENOMEM, "could not open %s/%s", folder, name);
	pthread_mutex_init(&journal->lock, NULL);
	journal->kept.fd = journal->old.fd = journal->now.fd = -1;
	journal->half = half;
	journal->keeps = keeps;
	journal->keep_ns = days * DAY_NS;
	journal_since_ns(journal); /* begins to watch the clock */
	r = path_mkdirs(folder, 0700, e);
	if (r == 0) {
		r = set_paths(journal, folder, name);
		r = r == 0 ? open_files(journal, &why)
			   : err_sys(&why, r, "could not open %s/%s", folder, name);
		if (r < 0)
			err_set(e, r, "%s", why.msg);
	}
	if (r < 0) {
		journal_close(journal);
		return r;
	}
	*ret = journal;
	return 0;
}

/* Appends all lines or none. */
static int write_lines(struct file *file, const uint8_t *data, size_t n)
{
	ssize_t n_bytes = write(file->fd, data, n);

	if (n_bytes == (ssize_t)n) {
		file->len += n;
		file->mtime_ns = clock_now_ns();
		return 0;
	}
	if (n_bytes < 0)
		return -errno;
	return ftruncate(file->fd, (off_t)file->len) < 0 ? -errno : -ENOSPC;
}

/* The length of the complete lines that fit. */
static size_t fitting(const struct journal *journal, const uint8_t *data, size_t n)
{
	size_t room = journal->now.len < journal->half ? journal->half - journal->now.len : 0;
	const uint8_t *end = n <= room ? data + n - 1 : memrchr(data, '\n', room);

	return end ? (size_t)(end - data) + 1 : 0;
}

static void write_buffer(struct journal *journal)
{
	const uint8_t *data = journal->last.data;
	size_t left = journal->last.len, n;
	int r = 0;

	if (left > 0)
		drop_outdated(journal);
	for (; r == 0 && left > 0; data += n, left -= n) {
		if (journal->now.fd < 0) /* the last rotation could not create it */
			r = file_open(&journal->now, O_CREAT, NULL);
		n = r == 0 ? fitting(journal, data, left) : 0;
		if (r == 0)
			r = n == 0 ? journal_rotate(journal) : write_lines(&journal->now, data, n);
	}
	buf_reset(&journal->last);
}

void journal_close(struct journal *journal)
{
	if (!journal)
		return;
	write_buffer(journal);
	buf_deinit(&journal->last);
	file_close(&journal->kept);
	file_close(&journal->old);
	file_close(&journal->now);
	free(journal->kept.path);
	free(journal->old.path);
	free(journal->now.path);
	pthread_mutex_destroy(&journal->lock);
	free(journal);
}

void journal_flush(struct journal *journal)
{
	pthread_mutex_lock(&journal->lock);
	write_buffer(journal);
	pthread_mutex_unlock(&journal->lock);
}

int journal_append(struct journal *journal, const char *line, size_t n)
{
	int r;

	if (n == 0 || memchr(line, '\n', n))
		return -EINVAL;
	if (n + 1 > journal->half)
		return -EFBIG;
	pthread_mutex_lock(&journal->lock);
	r = buf_reserve(&journal->last, n + 1);
	if (r == 0) {
		buf_append(&journal->last, line, n);
		buf_byte(&journal->last, '\n');
	}
	if (journal->last.len > GATHER_BYTES)
		write_buffer(journal);
	pthread_mutex_unlock(&journal->lock);
	return r;
}

void journal_range(struct journal *journal, uint64_t *ret_start, uint64_t *ret_end,
		   int64_t *ret_mtime_ns)
{
	pthread_mutex_lock(&journal->lock);
	write_buffer(journal);
	*ret_start = journal->start;
	*ret_end = journal->start + journal->kept.len + journal->old.len + journal->now.len;
	*ret_mtime_ns =
	    journal->now.len || journal->old.fd < 0 ? journal->now.mtime_ns : journal->old.mtime_ns;
	pthread_mutex_unlock(&journal->lock);
}

static ssize_t read_part(const struct file *file, uint64_t at, void *out, size_t n)
{
	uint64_t left = file->len - at;
	ssize_t n_bytes = pread(file->fd, out, left < n ? (size_t)left : n, (off_t)at);

	return n_bytes < 0 ? -errno : n_bytes;
}

static ssize_t read_locked(struct journal *journal, uint64_t base, uint64_t off, void *out,
			   size_t n)
{
	const struct file *const files[] = { &journal->kept, &journal->old, &journal->now };
	uint64_t at = base + off;

	/* A rotation gives lines in NAME.kept positions that other lines had before. Only readers
	 * that started after the rotation may use them. */
	if (at < journal->start ||
	    (base != journal->start && at < journal->start + journal->kept.len))
		return -ESTALE;
	at -= journal->start;
	for (size_t i = 0; i < ARRAY_LEN(files); i++) {
		if (at < files[i]->len)
			return read_part(files[i], at, out, n);
		at -= files[i]->len;
	}
	return 0;
}

ssize_t journal_read(struct journal *journal, uint64_t base, uint64_t off, void *out, size_t n)
{
	size_t have = 0;
	ssize_t n_bytes;

	pthread_mutex_lock(&journal->lock);
	write_buffer(journal);
	do {
		n_bytes = read_locked(journal, base, off + have, (char *)out + have, n - have);
		have += n_bytes > 0 ? (size_t)n_bytes : 0;
	} while (n_bytes > 0 && have < n);
	pthread_mutex_unlock(&journal->lock);
	return have > 0 || n_bytes >= 0 ? (ssize_t)have : n_bytes;
}
