/*
 * The folder itself is the index, and is read again when it has changed. Dumps made by pinfs have
 * the name that the tree shows. Dumps named by a user are stored as <serial>=<name>, which is
 * unambiguous since names cannot contain '='. The mtime of a file is the time of the pinset's last
 * change, which identifies an unchanged pinset; its ctime is the time of the dump. An extended
 * attribute has the number of pins, where the file system supports that.
 */
#include "cluster/safety/backup.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "store/export.h"
#include "util/array.h"
#include "util/clock.h"
#include "util/path.h"
#include "util/rfc3339.h"

#define LOG_AREA "backup"
#include "util/log.h"

#define TEMPORARY ".new"
#define PINS "user.pinfs.pins"
#define COMPARE_BYTES 16384
#define FILE_NAME_MAX (BACKUP_NAME_MAX + 24) /* serial and '=' */
#define NAME_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._:-"

/* The contents of a dump. */
struct content {
	const struct store_txn *txn;
	const struct removed *removed; /* may be NULL */
	struct removed_dump is;
};

struct backups {
	pthread_mutex_t lock; /* held while a dump is made */
	char *folder;
	int fd; /* the open folder */
	unsigned rotate;

	/* The dumps in the order of their serials, as last read from the folder. */
	pthread_mutex_t list_lock;
	struct entry *list;
	size_t n_list;
	uint64_t last;     /* the highest serial that was listed or given to a dump */
	bool listed;       /* the list is valid while the folder has the mtime folder_ns */
	int64_t folder_ns; /* two external changes within a clock tick can have the same mtime */
};

/* A file in the folder. */
struct entry {
	struct backup backup;
	char file[FILE_NAME_MAX];
	int64_t change_ns; /* time of the last change of the pinset */
	bool named;        /* named by a user: never rotated */
};

static int64_t ns_of(struct timespec ts)
{
	return ts.tv_sec * NS_PER_S + ts.tv_nsec;
}

static bool is_name(const char *text)
{
	size_t n = strlen(text);

	return n < BACKUP_NAME_MAX && n > 5 && text[0] != '.' && strspn(text, NAME_CHARS) == n &&
	       strcmp(text + n - 5, ".json") == 0;
}

/* Returns false if the file was not made by pinfs. */
static bool parse_file_name(const char *file, struct entry *ret)
{
	const char *shown = file;
	char *end;

	if (!isdigit((unsigned char)file[0]) || strlen(file) >= FILE_NAME_MAX)
		return false;
	errno = 0;
	ret->backup.serial = strtoull(file, &end, 10);
	if (errno || ret->backup.serial == 0 || (*end != '=' && *end != '-'))
		return false;
	ret->named = *end == '=';
	if (ret->named)
		shown = end + 1;
	if (!is_name(shown))
		return false;
	strcpy(ret->file, file);
	strcpy(ret->backup.name, shown);
	return true;
}

/* Returns 1 if @file is a dump, 0 if it is something else or is gone, or -errno. */
static int read_entry(struct backups *backups, const char *file, struct entry *ret)
{
	struct stat st;

	if (!parse_file_name(file, ret))
		return 0;
	if (fstatat(backups->fd, file, &st, AT_SYMLINK_NOFOLLOW) < 0)
		return errno == ENOENT ? 0 : -errno;
	if (!S_ISREG(st.st_mode))
		return 0;
	ret->backup.size = (uint64_t)st.st_size;
	ret->backup.time_ns = ns_of(st.st_ctim);
	ret->change_ns = ns_of(st.st_mtim);
	return 1;
}

/* ---- the list ---- */

static void forget_list(struct backups *backups)
{
	pthread_mutex_lock(&backups->list_lock);
	backups->listed = false;
	pthread_mutex_unlock(&backups->list_lock);
}

static int add_entry(void *arg, int folder, const char *file)
{
	struct backups *backups = arg;
	int r = array_room(backups->list, backups->n_list);

	if (r == 0)
		r = read_entry(backups, file, &backups->list[backups->n_list]);
	backups->n_list += r == 1;
	return r < 0 ? r : 0;
}

static int compare_serials(const void *a, const void *b)
{
	const struct entry *x = a, *y = b;

	return (x->backup.serial > y->backup.serial) - (x->backup.serial < y->backup.serial);
}

static int read_folder(struct backups *backups)
{
	int r;

	backups->n_list = 0;
	r = path_list_at(backups->fd, add_entry, backups);
	if (backups->n_list > 0)
		qsort(backups->list, backups->n_list, sizeof(*backups->list), compare_serials);
	return r;
}

/* Locks the list, and reads the folder again if it has changed. The caller must unlock the list
 * even after a failure. */
static int list_lock(struct backups *backups)
{
	struct stat st = { 0 };
	int r = 0;

	pthread_mutex_lock(&backups->list_lock);
	if (backups->fd >= 0 && fstat(backups->fd, &st) < 0)
		return -errno;
	if (backups->fd < 0 || (backups->listed && backups->folder_ns == ns_of(st.st_mtim)))
		return 0;
	r = read_folder(backups);
	if (backups->n_list > 0 && backups->list[backups->n_list - 1].backup.serial > backups->last)
		backups->last = backups->list[backups->n_list - 1].backup.serial;
	backups->listed = r == 0;
	backups->folder_ns = ns_of(st.st_mtim);
	return r;
}

static size_t first_after(const struct backups *backups, uint64_t after)
{
	size_t low = 0, high = backups->n_list;

	while (low < high) {
		size_t middle = (low + high) / 2;

		if (backups->list[middle].backup.serial > after)
			high = middle;
		else
			low = middle + 1;
	}
	return low;
}

/* Finds the first dump with a serial above @after and, unless NULL, with this name. */
static int find_entry(struct backups *backups, uint64_t after, const char *name, struct entry *ret)
{
	int r = list_lock(backups);
	size_t i = first_after(backups, after);

	while (r == 0 && name && i < backups->n_list &&
	       strcmp(backups->list[i].backup.name, name) != 0)
		i++;
	if (r == 0 && i == backups->n_list)
		r = -ENOENT;
	if (r == 0)
		*ret = backups->list[i];
	pthread_mutex_unlock(&backups->list_lock);
	return r;
}

int backups_next(struct backups *backups, uint64_t after, struct backup *ret)
{
	struct entry entry;
	int r = find_entry(backups, after, NULL, &entry);

	if (r == 0)
		*ret = entry.backup;
	return r;
}

int backups_find(struct backups *backups, const char *name, struct backup *ret)
{
	struct entry entry;
	int r = find_entry(backups, 0, name, &entry);

	if (r == 0)
		*ret = entry.backup;
	return r;
}

static int find_serial(struct backups *backups, uint64_t serial, struct entry *ret)
{
	int r = serial ? find_entry(backups, serial - 1, NULL, ret) : -ENOENT;

	return r == 0 && ret->backup.serial != serial ? -ENOENT : r;
}

static int remove_file(struct backups *backups, const char *file)
{
	int r = unlinkat(backups->fd, file, 0) < 0 ? -errno : 0;

	forget_list(backups);
	return r;
}

/* ---- making a dump ---- */

/* Creates the folder again if another program has deleted it, also with the data folder that it is
 * in, but not if the whole peer was deleted. */
static int find_folder(struct backups *backups, struct err *e)
{
	struct stat st = { 0 };
	char *end = strrchr(backups->folder, '/');
	int r, fd;

	if (backups->fd < 0 || fstat(backups->fd, &st) < 0 || st.st_nlink > 0)
		return 0;
	*end = '\0';
	mkdir(backups->folder, 0700);
	*end = '/';
	mkdir(backups->folder, 0700);
	fd = open(backups->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return err_sys(e, -errno, "could not open %s", backups->folder);
	pthread_mutex_lock(&backups->list_lock);
	r = dup3(fd, backups->fd, O_CLOEXEC) < 0 ? -errno : 0;
	pthread_mutex_unlock(&backups->list_lock);
	close(fd);
	return r < 0 ? err_sys(e, r, "could not open %s", backups->folder) : 0;
}

static int write_temporary(struct backups *backups, const struct content *content)
{
	int fd, r;

	unlinkat(backups->fd, TEMPORARY, 0);
	fd = openat(backups->fd, TEMPORARY, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	fsetxattr(fd, PINS, &content->is.pins, sizeof(content->is.pins), 0);
	r = content->removed ? removed_write(content->removed, content->txn, fd, NULL)
			     : export_write(content->txn, fd, NULL);
	if (r == 0)
		r = path_set_mtime(fd, content->is.changed_ns);
	if (r == 0 && (fchmod(fd, 0400) < 0 || fsync(fd) < 0))
		r = -errno;
	if (close(fd) < 0 && r == 0)
		r = -errno;
	return r;
}

static int file_name(uint64_t serial, const char *name, char out[FILE_NAME_MAX])
{
	char time[RFC3339_LEN + 1] = "";
	int r;

	if (name) {
		snprintf(out, FILE_NAME_MAX, "%llu=%s", (unsigned long long)serial, name);
		return 0;
	}
	r = rfc3339_format(clock_now_s(), time);
	snprintf(out, FILE_NAME_MAX, "%06llu-%s.json", (unsigned long long)serial, time);
	return r;
}

static int write_new(struct backups *backups, const struct content *content, const char *name,
		     struct backup *ret)
{
	char file[FILE_NAME_MAX];
	struct entry entry;
	int r = list_lock(backups);
	const uint64_t serial = backups->last + 1;

	pthread_mutex_unlock(&backups->list_lock);
	if (r == 0)
		r = write_temporary(backups, content);
	if (r == 0)
		r = file_name(serial, name, file);
	if (r == 0 && renameat(backups->fd, TEMPORARY, backups->fd, file) < 0)
		r = -errno;
	if (r < 0) {
		unlinkat(backups->fd, TEMPORARY, 0);
		return r;
	}
	pthread_mutex_lock(&backups->list_lock);
	if (backups->last < serial)
		backups->last = serial;
	backups->listed = false;
	pthread_mutex_unlock(&backups->list_lock);
	if (fsync(backups->fd) < 0 || read_entry(backups, file, &entry) != 1) {
		remove_file(backups, file);
		return -EIO;
	}
	*ret = entry.backup;
	return 0;
}

/* Spares the newest dump that is a day old, and the next one, which will take its place: with many
 * dumps per day, no other one would become a day old. */
void backups_rotate(struct backups *backups)
{
	int64_t aged_ns = clock_now_ns() - BACKUP_KEEP_S * NS_PER_S;
	uint64_t spared = 0, next = 0;
	size_t ours = 0;
	int r = list_lock(backups);

	for (size_t i = 0; r == 0 && i < backups->n_list; i++) {
		const struct entry *entry = &backups->list[i];

		ours += !entry->named;
		if (entry->backup.time_ns <= aged_ns) {
			spared = entry->backup.serial;
			next = 0;
		} else if (next == 0 && !entry->named) {
			next = entry->backup.serial;
		}
	}
	for (size_t i = 0; r == 0 && i < backups->n_list && ours > backups->rotate; i++) {
		const struct entry *entry = &backups->list[i];

		ours -= !entry->named;
		if (entry->named || entry->backup.serial == spared || entry->backup.serial == next)
			continue;
		backups->listed = false;
		r = unlinkat(backups->fd, entry->file, 0) < 0 ? -errno : 0;
		if (r < 0)
			log_warn("could not remove the old backup %s: %s", entry->file,
				 strerror(-r));
	}
	pthread_mutex_unlock(&backups->list_lock);
}

static int find_content(struct backups *backups, const struct removed_dump *dump,
			struct backup *ret)
{
	int r = list_lock(backups);

	for (size_t i = 0; r == 0 && i < backups->n_list; i++) {
		const struct entry *entry = &backups->list[i];

		if (entry->change_ns != dump->changed_ns || entry->backup.size != dump->bytes)
			continue;
		*ret = entry->backup;
		r = 1;
	}
	pthread_mutex_unlock(&backups->list_lock);
	if (r < 0)
		return r;
	return r == 1 ? 0 : -ENOENT;
}

static int backup_make(struct backups *backups, const struct content *content, const char *name,
		       struct backup *ret)
{
	int r;

	/* Some disks count the folder's time in seconds: a dump that was deleted a moment ago may
	 * still be listed, and would make this one unnecessary. */
	forget_list(backups);
	r = name ? backups_find(backups, name, ret) : find_content(backups, &content->is, ret);
	if (r == 0 && name)
		return -EEXIST;
	if (r != -ENOENT)
		return r;
	return write_new(backups, content, name, ret);
}

int backups_make(struct backups *backups, const struct store_txn *txn,
		 const struct removed *removed, const char *name, struct backup *ret, struct err *e)
{
	static const struct removed none;
	struct content content = { .txn = txn,
				   .removed = removed && removed->n > 0 ? removed : NULL };
	int r;

	if (name && !*name)
		name = NULL;
	if (name && !is_name(name))
		return err_set(e, -EINVAL,
			       "the name of a backup ends in .json and has at most %d letters, "
			       "digits and . _ : -",
			       BACKUP_NAME_MAX - 1);
	removed_measure(content.removed ? content.removed : &none, txn, &content.is);
	pthread_mutex_lock(&backups->lock);
	r = find_folder(backups, e);
	if (r == 0 && (r = backup_make(backups, &content, name, ret)) < 0)
		err_sys(e, r, "could not write the backup");
	pthread_mutex_unlock(&backups->lock);
	return r;
}

/* ---- opening, reading and removing ---- */

int backups_open(const char *folder, unsigned rotate_at, struct backups **ret, struct err *e)
{
	struct backups *backups;
	int r = path_mkdirs(folder, 0700, e);
	/* The folder does not exist and could not be created. */
	bool is_absent = r == -EROFS || r == -EACCES;

	if (r < 0 && !is_absent)
		return r;
	backups = calloc(1, sizeof(*backups));
	if (!backups || !(backups->folder = strdup(folder))) {
		free(backups);
		return err_sys(e, -ENOMEM, "could not open %s", folder);
	}
	backups->rotate = rotate_at;
	pthread_mutex_init(&backups->lock, NULL);
	pthread_mutex_init(&backups->list_lock, NULL);
	backups->fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (backups->fd < 0 && !is_absent) {
		r = err_sys(e, -errno, "could not open %s", folder);
		backups_close(backups);
		return r;
	}
	/* The peer can start without the list. Each use of it tries again, and reports the error.
	 */
	r = list_lock(backups);
	pthread_mutex_unlock(&backups->list_lock);
	if (r < 0)
		log_warn(
		    "cannot list the dumps in %s: %s. Check the disk, or move that folder away",
		    folder, strerror(-r));
	unlinkat(backups->fd, TEMPORARY, 0);
	*ret = backups;
	return 0;
}

void backups_close(struct backups *backups)
{
	if (!backups)
		return;
	if (backups->fd >= 0)
		close(backups->fd);
	pthread_mutex_destroy(&backups->lock);
	pthread_mutex_destroy(&backups->list_lock);
	free(backups->list);
	free(backups->folder);
	free(backups);
}

int backups_open_file(struct backups *backups, uint64_t serial)
{
	struct entry entry;
	int fd, r = find_serial(backups, serial, &entry);

	if (r < 0)
		return r;
	fd = openat(backups->fd, entry.file, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	return fd < 0 ? -errno : fd;
}

int64_t backups_pins(struct backups *backups, uint64_t serial)
{
	int fd = backups_open_file(backups, serial);
	int64_t n;
	ssize_t r = fd < 0 ? -1 : fgetxattr(fd, PINS, &n, sizeof(n));

	if (fd >= 0)
		close(fd);
	return r == sizeof(n) ? n : -ENODATA;
}

int64_t backups_changed_ns(const struct backups *backups)
{
	struct stat st;

	return fstat(backups->fd, &st) < 0 ? 0 : ns_of(st.st_mtim);
}

static bool same_bytes(int a, uint64_t from, int b, uint64_t size)
{
	char x[COMPARE_BYTES], y[COMPARE_BYTES];

	for (uint64_t at = 0; at < size;) {
		ssize_t n = pread(b, y, sizeof(y), (off_t)at);

		if (n <= 0 || pread(a, x, (size_t)n, (off_t)(from + at)) != n ||
		    memcmp(x, y, (size_t)n) != 0)
			return false;
		at += (uint64_t)n;
	}
	return true;
}

bool backups_have(struct backups *backups, int fd, uint64_t from)
{
	struct backup backup = { 0 };
	struct stat st;
	bool same = false;

	if (fstat(fd, &st) < 0)
		return false;
	while (!same && backups_next(backups, backup.serial, &backup) == 0) {
		int file = backup.size > 0 && from + backup.size == (uint64_t)st.st_size
			       ? backups_open_file(backups, backup.serial)
			       : -1;

		same = file >= 0 && same_bytes(fd, from, file, backup.size);
		if (file >= 0)
			close(file);
	}
	return same;
}

int backups_remove(struct backups *backups, uint64_t serial, struct err *e)
{
	struct entry entry;
	int r = find_serial(backups, serial, &entry);

	if (r == 0 && clock_now_ns() - entry.backup.time_ns < BACKUP_KEEP_S * NS_PER_S)
		r = -EPERM;
	if (r == 0)
		r = remove_file(backups, entry.file);
	if (r == 0 && fsync(backups->fd) < 0)
		r = -errno;
	if (r == -EPERM)
		return err_set(e, r, "%s is less than 24 hours old: it can be removed later",
			       entry.backup.name);
	return r < 0 ? err_sys(e, r, "could not remove the backup") : 0;
}
