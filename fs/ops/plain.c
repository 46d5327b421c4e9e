#include "fs/ops/plain.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "fs/call.h"
#include "fs/handle.h"
#include "types/hash.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/path.h"

#define PLAIN_MAX 65536                   /* in pins/; sed -i.bak on many creates one for each */
#define PLAIN_PINS_BYTES_MAX (1ULL << 20) /* of a file in pins/, like that of a pin */
#define PLAIN_PINS_ALL_MAX (64ULL << 20)  /* bytes of all files in pins/ */
#define PLAIN_DRAFTS_MAX (16ULL << 30)    /* of all others; a dump of a million pins has 500 MB */
#define PLAIN_BUCKETS 4096

struct plain_files {
	struct list list; /* ordered by serial */
	struct list names[PLAIN_BUCKETS], serials[PLAIN_BUCKETS];
	struct list changing; /* those with a change */
	uint64_t last_serial;
	uint64_t bytes[2]; /* of drafts, and of files in pins/ */
	unsigned in_pins;
	char *folder;
};

static struct list *names_of(struct plain_files *all, const char *name)
{
	return &all->names[hash_short(name, strlen(name)) % PLAIN_BUCKETS];
}

/* The folder of the file on disk. The document of a pin is in "new" until the pin is removed. */
static struct path folder_of(const struct plain_files *all, const struct plain_file *f)
{
	if (f->was_pin)
		return path_in(all->folder, "new");
	return path_in(all->folder, f->dir == FIXED_NONE ? "top" : fixed_files[f->dir].name);
}

static struct path path_of(const struct plain_files *all, const struct plain_file *f)
{
	return path_in(folder_of(all, f).s, f->name);
}

/* ---- the set of files ---- */

static struct plain_file *add(struct plain_files *all, enum fixed dir, const char *name)
{
	struct plain_file *f = calloc(1, sizeof(*f));

	if (!f)
		return NULL;
	f->dir = dir;
	f->uid = getuid();
	f->serial = ++all->last_serial;
	f->mtime_ns = clock_now_ns();
	snprintf(f->name, sizeof(f->name), "%s", name);
	list_init(&f->changing);
	list_add(names_of(all, name), &f->by_name);
	list_add(&all->serials[f->serial % PLAIN_BUCKETS], &f->by_serial);
	list_add_tail(&all->list, &f->link);
	all->in_pins += dir == FIXED_PINS;
	return f;
}

static void file_free(struct plain_files *all, struct plain_file *f)
{
	list_del(&f->link);
	list_del(&f->by_name);
	list_del(&f->by_serial);
	list_del(&f->changing);
	all->in_pins -= f->dir == FIXED_PINS;
	all->bytes[f->dir == FIXED_PINS] -= f->size;
	handle_unref(f->change);
	free(f);
}

/* Its name leads to another file now, or to none. */
static void lose_name(struct plain_files *all, struct plain_file *f)
{
	f->removed = true;
	if (f->open == 0)
		file_free(all, f);
}

void plain_remove(struct fs *fs, struct plain_file *f)
{
	unlink(path_of(fs->plain_files, f).s);
	lose_name(fs->plain_files, f);
}

struct plain_file *plain_find(struct fs *fs, enum fixed dir, const char *name)
{
	list_each_entry (struct plain_file, f, names_of(fs->plain_files, name), by_name)
		if (!f->removed && !f->was_pin && f->dir == dir && strcmp(f->name, name) == 0)
			return f;
	return NULL;
}

struct plain_file *plain_by_serial(struct fs *fs, uint64_t serial)
{
	list_each_entry (struct plain_file, f, &fs->plain_files->serials[serial % PLAIN_BUCKETS],
			 by_serial)
		if (f->serial == serial)
			return f;
	return NULL;
}

int plain_next(struct fs *fs, enum fixed dir, uint64_t first, const struct node_list *l,
	       struct node_entry *ret)
{
	uint64_t after = l->cookie > first ? l->cookie - first : 0;
	struct plain_file *last = plain_by_serial(fs, after);
	struct list *head = &fs->plain_files->list, *it = last ? last->link.next : head->next;

	for (; it != head; it = it->next) {
		const struct plain_file *f = container_of(it, struct plain_file, link);

		if (f->serial <= after || f->dir != dir || f->removed || f->was_pin)
			continue;
		plain_entry(fs, f, ret);
		ret->cookie = first + f->serial;
		return 0;
	}
	return -ENOENT;
}

/* ---- the start ---- */

typedef void found_fn(struct plain_files *all, int dir, const char *name);

static void each_in(struct plain_files *all, const char *folder, found_fn *found)
{
	DIR *dir = opendir(path_in(all->folder, folder).s);
	const struct dirent *d;

	while (dir && (d = path_next_entry(dir)))
		found(all, dirfd(dir), d->d_name);
	if (dir)
		closedir(dir);
}

static void drop_draft(struct plain_files *all, int dir, const char *name)
{
	unlinkat(dir, name, 0);
}

/* The former process ended before it had the result of the removal. */
static void keep_document(struct plain_files *all, int dir, const char *name)
{
	renameat(dir, name, AT_FDCWD, path_in(path_in(all->folder, "pins").s, name).s);
}

static void find_file(struct plain_files *all, int dir, const char *name)
{
	struct plain_file *f;
	struct stat st;

	if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0 ||
	    !(S_ISREG(st.st_mode) || S_ISLNK(st.st_mode)))
		return;
	f = add(all, FIXED_PINS, name);
	if (!f)
		return;
	f->is_link = S_ISLNK(st.st_mode);
	f->size = (uint64_t)st.st_size;
	f->mtime_ns = clock_ns_of(st.st_mtim.tv_sec, st.st_mtim.tv_nsec);
	all->bytes[f->dir == FIXED_PINS] += f->size;
}

struct plain_files *plain_files_new(const char *data_folder)
{
	struct plain_files *all = calloc(1, sizeof(*all));

	if (!all)
		return NULL;
	list_init(&all->list);
	list_init(&all->changing);
	for (size_t i = 0; i < PLAIN_BUCKETS; i++) {
		list_init(&all->names[i]);
		list_init(&all->serials[i]);
	}
	all->folder = path_join(data_folder, "other-files");
	if (!all->folder) {
		free(all);
		return NULL;
	}
	each_in(all, "top", drop_draft);
	each_in(all, "state", drop_draft);
	each_in(all, "new", keep_document);
	each_in(all, "pins", find_file);
	return all;
}

void plain_files_free(struct plain_files *all)
{
	if (!all)
		return;
	list_each_entry_safe (struct plain_file, f, &all->list, link)
		file_free(all, f);
	free(all->folder);
	free(all);
}

/* ---- pins become files, and files become pins ---- */

void plain_changes(struct fs *fs, struct plain_file *f, struct handle *h)
{
	handle_unref(f->change);
	f->change = handle_ref(h);
	list_del(&f->changing);
	list_add_tail(&fs->plain_files->changing, &f->changing);
}

/* The pin has been removed. False: the next request tries again, or the next start. */
static bool appear(struct fs *fs, struct plain_file *f)
{
	struct plain_files *all = fs->plain_files;
	struct plain_file *old = plain_find(fs, f->dir, f->name);
	struct path from = path_of(all, f);

	f->was_pin = false;
	if (rename(from.s, path_of(all, f).s) < 0) {
		f->was_pin = true;
		return false;
	}
	if (old)
		lose_name(all, old);
	list_del(&f->changing);
	list_init(&f->changing);
	handle_unref(f->change);
	f->change = NULL;
	return true;
}

/* Whether the list has changed. */
static bool settle(struct fs *fs, struct plain_file *f)
{
	int failed = atomic_load(&f->change->failed);
	bool committed = atomic_load(&f->change->committed);

	/* After a timeout, the change may still be made. */
	if (f->removed || (!committed && (!f->was_pin || failed == 0 || failed == -ETIMEDOUT)))
		return false;
	if (committed && f->was_pin)
		return appear(fs, f);
	plain_remove(fs, f);
	return true;
}

void plain_settle(struct fs *fs)
{
	bool again = true;

	while (again) {
		again = false;
		list_each_entry (struct plain_file, f, &fs->plain_files->changing, changing)
			if (settle(fs, f)) {
				again = true;
				break;
			}
	}
}

/* ---- changes of files ---- */

static int disk_error(struct call *c, int r)
{
	return call_refuse(c, r, "cannot write to the data folder of this peer");
}

/* Adds a file to the set. */
static int begin(struct call *c, enum fixed dir, const char *name, bool was_pin,
		 struct plain_file **ret)
{
	struct plain_files *all = c->fs->plain_files;
	struct err e = { 0 };
	struct plain_file *f;
	int r;

	if (dir == FIXED_PINS && all->in_pins >= PLAIN_MAX)
		return call_refuse(c, -ENOSPC,
				   "pins/ has %d files that are no pins, which is the limit",
				   PLAIN_MAX);
	f = add(all, dir, name);
	if (!f)
		return -ENOMEM;
	f->was_pin = was_pin;
	f->uid = fuse_req_ctx(c->req)->uid;
	r = path_mkdirs(folder_of(all, f).s, 0700, &e);
	if (r == 0 && was_pin)
		r = path_mkdirs(path_in(all->folder, "pins").s, 0700, &e);
	if (r < 0) {
		file_free(all, f);
		return call_refuse(c, r, "%s", e.msg);
	}
	*ret = f;
	return 0;
}

static int set_size(struct call *c, struct plain_file *f, int fd, uint64_t size)
{
	bool in_pins = f->dir == FIXED_PINS;
	uint64_t *all = &c->fs->plain_files->bytes[in_pins];

	if (in_pins && size > PLAIN_PINS_BYTES_MAX)
		return call_refuse(c, -EFBIG,
				   "the file is too large: the limit in pins/ is 1 MiB. To store "
				   "files in the cluster, copy them to files/");
	if (size > f->size &&
	    *all + size - f->size > (in_pins ? PLAIN_PINS_ALL_MAX : PLAIN_DRAFTS_MAX))
		return call_refuse(c, -ENOSPC,
				   in_pins
				       ? "the files in pins/ that are no pins have 64 MiB, "
					 "which is the limit: remove some"
				       : "the temporary files for imports have 16 GiB, which is "
					 "the limit: remove some");
	if (ftruncate(fd, (off_t)size) < 0)
		return disk_error(c, -errno);
	*all += size - f->size;
	f->size = size;
	f->mtime_ns = clock_now_ns();
	return 0;
}

static int write_file(struct call *c, struct plain_file *f, int fd, const void *p, size_t n,
		      uint64_t off)
{
	int r = off + n > f->size ? set_size(c, f, fd, off + n) : 0;
	ssize_t w = r == 0 ? pwrite(fd, p, n, (off_t)off) : 0;

	if (r < 0)
		return r;
	if (w != (ssize_t)n)
		return disk_error(c, w < 0 ? -errno : -ENOSPC);
	f->mtime_ns = clock_now_ns();
	return 0;
}

static int sync_file(struct call *c, const struct plain_file *f, int fd)
{
	int r = fsync(fd) < 0 ? -errno : 0;

	if (r == 0 && !f->removed)
		r = path_fsync_parent(path_of(c->fs->plain_files, f).s);
	return r < 0 ? disk_error(c, r) : 0;
}

int plain_sync(struct fs *fs)
{
	int r = path_fsync_dir(path_in(fs->plain_files->folder, "pins").s);

	return r == -ENOENT ? 0 : r;
}

int plain_open(struct call *c, struct plain_file *f)
{
	int fd =
	    f->removed ? -ESTALE : path_open_own(path_of(c->fs->plain_files, f).s, O_RDWR, 0, NULL);

	if (fd < 0)
		return call_refuse(c, fd, "cannot open the file in the data folder of this peer");
	f->open++;
	return fd;
}

void plain_close(struct fs *fs, struct plain_file *f, int fd)
{
	close(fd);
	f->open--;
	if (f->removed && f->open == 0)
		file_free(fs->plain_files, f);
}

int plain_load(struct call *c, struct plain_file *f, struct buf *out)
{
	int r = buf_reserve(out, f->size), fd = r == 0 ? plain_open(c, f) : r;

	if (fd < 0)
		return fd;
	r = path_read_at(fd, out->data, f->size, 0);
	out->len = f->size;
	plain_close(c->fs, f, fd);
	return r < 0 ? call_refuse(c, r, "cannot read the file in the data folder of this peer")
		     : 0;
}

int plain_rename(struct call *c, struct plain_file *f, const char *name)
{
	struct plain_files *all = c->fs->plain_files;
	struct plain_file *old = plain_find(c->fs, f->dir, name);

	if (old == f)
		return 0;
	if (rename(path_of(all, f).s, path_in(folder_of(all, f).s, name).s) < 0)
		return disk_error(c, -errno);
	if (old)
		lose_name(all, old);
	list_del(&f->by_name);
	snprintf(f->name, sizeof(f->name), "%s", name);
	list_add(names_of(all, name), &f->by_name);
	return 0;
}

/* ---- new files ---- */

/* Opens it. */
static int make(struct call *c, enum fixed dir, const char *name, bool was_pin,
		struct plain_file **ret)
{
	const struct store_info *info = dir == FIXED_PINS ? NULL : call_info(c);
	int fd, r = begin(c, dir, name, was_pin, ret);

	if (r < 0)
		return r;
	fd = path_open_new(path_of(c->fs->plain_files, *ret).s, O_RDWR, 0600);
	if (fd < 0) {
		file_free(c->fs->plain_files, *ret);
		return disk_error(c, fd);
	}
	(*ret)->base = info ? info->next_serial : 0;
	(*ret)->open = 1;
	return fd;
}

int plain_create(struct call *c, enum fixed dir, const char *name, struct handle *h,
		 struct node_entry *ret)
{
	struct plain_file *old = plain_find(c->fs, dir, name), *f;
	int fd = make(c, dir, name, false, &f);

	if (fd < 0)
		return fd;
	if (old)
		lose_name(c->fs->plain_files, old);
	h->ino = node_id(KIND_PLAIN, f->serial);
	h->fd = fd;
	plain_entry(c->fs, f, ret);
	return 0;
}

int plain_store_pin(struct call *c, const char *name, const struct buf *text,
		    struct plain_file **ret)
{
	int r, fd = make(c, FIXED_PINS, name, true, ret);

	if (fd < 0)
		return fd;
	r = write_file(c, *ret, fd, text->data, text->len, 0);
	if (r == 0)
		r = sync_file(c, *ret, fd);
	plain_close(c->fs, *ret, fd);
	if (r < 0)
		plain_remove(c->fs, *ret);
	return r;
}

int plain_link(struct call *c, enum fixed dir, const char *name, const char *target,
	       struct node_entry *ret)
{
	struct plain_files *all = c->fs->plain_files;
	struct plain_file *f;
	int r = begin(c, dir, name, false, &f);

	if (r < 0)
		return r;
	if (symlink(target, path_of(all, f).s) < 0) {
		r = -errno;
		file_free(all, f);
		return disk_error(c, r);
	}
	f->is_link = true;
	f->size = strlen(target);
	all->bytes[f->dir == FIXED_PINS] += f->size;
	plain_entry(c->fs, f, ret);
	return 0;
}

/* ---- functions of the file ---- */

static void plain_stat(struct fs *fs, const struct plain_file *f, struct stat *st)
{
	node_stat(fs, node_id(KIND_PLAIN, f->serial), f->is_link ? CLASS_LINK : CLASS_WRITABLE,
		  f->size, f->mtime_ns, st);
	st->st_uid = f->uid;
}

void plain_entry(struct fs *fs, const struct plain_file *f, struct node_entry *ret)
{
	node_entry_set(ret, f->name, f->serial, 0);
	plain_stat(fs, f, &ret->st);
}

static int attr_plain(struct call *c, uint64_t ino, struct stat *st)
{
	const struct plain_file *f = plain_by_serial(c->fs, node_serial(ino));

	if (!f)
		return -ESTALE;
	plain_stat(c->fs, f, st);
	return 0;
}

static void path_plain(struct call *c, uint64_t ino)
{
	const struct plain_file *f = plain_by_serial(c->fs, node_serial(ino));

	if (f)
		call_set_path(c, fixed_id(f->dir), f->name);
}

static int open_plain(struct call *c, uint64_t ino, struct handle *h)
{
	struct plain_file *f = plain_by_serial(c->fs, node_serial(ino));
	int fd = f ? plain_open(c, f) : -ESTALE;

	if (fd < 0)
		return fd;
	h->fd = fd;
	return h->flags & O_TRUNC ? set_size(c, f, fd, 0) : 0;
}

static int write_plain(struct call *c, struct handle *h, const void *p, size_t n, uint64_t off)
{
	struct plain_file *f = plain_by_serial(c->fs, node_serial(h->ino));

	if (f->change && atomic_load(&f->change->committed) && !f->was_pin)
		return call_refuse(c, -ESTALE,
				   "the file was renamed to a pin, batch or import before this "
				   "write: write a new file");
	return write_file(c, f, h->fd, p, n, off);
}

static int truncate_plain(struct call *c, uint64_t ino, struct handle *h, uint64_t size)
{
	struct plain_file *f = plain_by_serial(c->fs, node_serial(ino));
	int r, fd;

	if (!f)
		return -ESTALE;
	fd = h ? h->fd : plain_open(c, f);
	if (fd < 0)
		return fd;
	r = set_size(c, f, fd, size);
	if (!h)
		plain_close(c->fs, f, fd);
	return r;
}

static int set_time_plain(struct call *c, uint64_t ino, struct handle *h, int64_t ns)
{
	struct timespec times[2] = { { .tv_nsec = UTIME_OMIT }, clock_timespec(ns) };
	struct plain_file *f = plain_by_serial(c->fs, node_serial(ino));

	if (!f)
		return -ESTALE;
	if (!f->removed &&
	    utimensat(AT_FDCWD, path_of(c->fs->plain_files, f).s, times, AT_SYMLINK_NOFOLLOW) < 0)
		return disk_error(c, -errno);
	f->mtime_ns = ns;
	return 0;
}

static int touch_plain(struct call *c, uint64_t ino, struct handle *h)
{
	return set_time_plain(c, ino, h, clock_now_ns());
}

/* Removes the draft of a writer that was killed: a script that continues could rename it. */
static int flush_plain(struct call *c, struct handle *h)
{
	struct plain_file *f = plain_by_serial(c->fs, node_serial(h->ino));

	if (f->dir != FIXED_PINS && c->closing == CLOSE_KILLED && !f->removed)
		plain_remove(c->fs, f);
	return 0;
}

static int fsync_plain(struct call *c, struct handle *h)
{
	return sync_file(c, plain_by_serial(c->fs, node_serial(h->ino)), h->fd);
}

static void release_plain(struct handle *h)
{
	if (h->fd >= 0)
		plain_close(h->fs, plain_by_serial(h->fs, node_serial(h->ino)), h->fd);
	h->fd = -1;
}

static int readlink_plain(struct call *c, uint64_t ino, struct buf *out)
{
	const struct plain_file *f = plain_by_serial(c->fs, node_serial(ino));
	ssize_t n;

	if (!f || !f->is_link || buf_reserve(out, f->size) < 0)
		return f ? -EINVAL : -ESTALE;
	n = readlink(path_of(c->fs->plain_files, f).s, (char *)out->data, f->size);
	if (n < 0)
		return -errno;
	out->len = (size_t)n;
	return 0;
}

const struct node_ops ops_plain = {
	.attr = attr_plain,
	.path = path_plain,
	.open = open_plain,
	.read = handle_read,
	.write = write_plain,
	.truncate = truncate_plain,
	.touch = touch_plain,
	.set_time = set_time_plain,
	.flush = flush_plain,
	.fsync = fsync_plain,
	.release = release_plain,
	.readlink = readlink_plain,
};
