#include "fs/ops/plain.h"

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

#define LOG_AREA "fs"
#include "util/log.h"

#define PLAIN_MAX 65536 /* limit of ordinary files in pins/; sed -i.bak creates one per pin */
#define PLAIN_PINS_BYTES_MAX (1ULL << 20) /* size limit of a file in pins/, as for a pin */
#define PLAIN_PINS_ALL_MAX (64ULL << 20)  /* limit of the total size of the files in pins/ */
/* Limit of the total size of all drafts. A dump of a million pins has 500 MB. */
#define PLAIN_DRAFTS_MAX (16ULL << 30)

struct plain_files {
	struct list list; /* all files, ordered by serial */
	struct hash_table by_name;
	struct hash_table by_serial; /* A serial is its own hash. */
	struct list changing;        /* the files whose rename depends on a commit */
	uint64_t last_serial;
	uint64_t bytes[2]; /* total size of the drafts [0], and of the files in pins/ [1] */
	unsigned in_pins;  /* number of files in pins/ */
	char *folder;
	int error; /* why the files in pins/ are not all known, or 0 */
};

static uint64_t name_hash(const char *name)
{
	return hash_short(name, strlen(name));
}

/* Returns the folder of the file on disk. The document of a renamed pin is in "new" until the unpin
 * is committed. */
static struct path folder_of(const struct plain_files *all, const struct plain_file *file)
{
	if (file->was_pin)
		return path_in(all->folder, "new");
	return path_in(all->folder, file->dir == FIXED_NONE ? "top" : fixed_files[file->dir].name);
}

static struct path path_of(const struct plain_files *all, const struct plain_file *file)
{
	return path_in(folder_of(all, file).s, file->name);
}

/* ---- the set of files ---- */

static struct plain_file *add(struct plain_files *all, enum fixed dir, const char *name)
{
	struct plain_file *file = calloc(1, sizeof(*file));

	if (!file)
		return NULL;
	file->dir = dir;
	file->uid = getuid();
	file->serial = ++all->last_serial;
	file->mtime_ns = clock_now_ns();
	snprintf(file->name, sizeof(file->name), "%s", name);
	list_init(&file->changing);
	hash_table_add(&all->by_name, &file->by_name, name_hash(name));
	hash_table_add(&all->by_serial, &file->by_serial, file->serial);
	list_add_tail(&all->list, &file->link);
	all->in_pins += dir == FIXED_PINS;
	return file;
}

static void file_free(struct plain_files *all, struct plain_file *file)
{
	list_del(&file->link);
	hash_table_remove(&all->by_name, &file->by_name);
	hash_table_remove(&all->by_serial, &file->by_serial);
	list_del(&file->changing);
	all->in_pins -= file->dir == FIXED_PINS;
	all->bytes[file->dir == FIXED_PINS] -= file->size;
	handle_unref(file->change);
	free(file);
}

/* Notes that the file was deleted or replaced, and frees it unless it is open. */
static void mark_removed(struct plain_files *all, struct plain_file *file)
{
	file->removed = true;
	if (file->open == 0)
		file_free(all, file);
}

void plain_remove(struct fs *fs, struct plain_file *file)
{
	unlink(path_of(fs->plain_files, file).s);
	mark_removed(fs->plain_files, file);
}

struct plain_file *plain_find(struct fs *fs, enum fixed dir, const char *name)
{
	hash_table_each_match (struct plain_file, file, &fs->plain_files->by_name, name_hash(name),
			       by_name)
		if (!file->removed && !file->was_pin && file->dir == dir &&
		    strcmp(file->name, name) == 0)
			return file;
	return NULL;
}

struct plain_file *plain_by_serial(struct fs *fs, uint64_t serial)
{
	hash_table_each_match (struct plain_file, file, &fs->plain_files->by_serial, serial,
			       by_serial)
		return file;
	return NULL;
}

int plain_next(struct fs *fs, enum fixed dir, uint64_t first, const struct node_list *listing,
	       struct node_entry *ret)
{
	uint64_t after = listing->cookie > first ? listing->cookie - first : 0;
	struct plain_file *last = plain_by_serial(fs, after);
	struct list *head = &fs->plain_files->list, *it = last ? last->link.next : head->next;

	for (; it != head; it = it->next) {
		const struct plain_file *file = container_of(it, struct plain_file, link);

		if (file->serial <= after || file->dir != dir || file->removed || file->was_pin)
			continue;
		plain_entry(fs, file, ret);
		ret->cookie = first + file->serial;
		return 0;
	}
	return dir == FIXED_PINS && fs->plain_files->error < 0 ? fs->plain_files->error : -ENOENT;
}

/* ---- the start ---- */

/* Calls @fn for each file in a folder of other-files/. Returns 0, or the error of the disk. */
static int each_in(struct plain_files *all, const char *folder, path_entry_fn fn)
{
	const struct path path = path_in(all->folder, folder);
	const int r = path_list(path.s, fn, all);

	if (r < 0 && !path_error_is_absence(r))
		log_warn("cannot list %s: %s. Check the disk and the rights, and start pinfs again",
			 path.s, strerror(-r));
	return path_error_is_failure(r) ? r : 0;
}

static int drop_draft(void *all, int dir, const char *name)
{
	unlinkat(dir, name, 0);
	return 0;
}

/* Keeps the document of a renamed pin: the previous run ended before it knew whether the unpin was
 * committed. */
static int keep_document(void *arg, int dir, const char *name)
{
	const struct plain_files *all = arg;

	renameat(dir, name, AT_FDCWD, path_in(path_in(all->folder, "pins").s, name).s);
	return 0;
}

static int find_file(void *arg, int dir, const char *name)
{
	struct plain_files *all = arg;
	struct plain_file *file;
	struct stat st;

	if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
		return errno == ENOENT ? 0 : -errno;
	if (!S_ISREG(st.st_mode) && !S_ISLNK(st.st_mode))
		return 0;
	file = add(all, FIXED_PINS, name);
	if (!file)
		return -ENOMEM;
	file->is_link = S_ISLNK(st.st_mode);
	file->size = (uint64_t)st.st_size;
	file->mtime_ns = clock_ns_of(st.st_mtim.tv_sec, st.st_mtim.tv_nsec);
	all->bytes[file->dir == FIXED_PINS] += file->size;
	return 0;
}

struct plain_files *plain_files_new(const char *data_folder)
{
	struct plain_files *all = calloc(1, sizeof(*all));

	if (!all)
		return NULL;
	list_init(&all->list);
	list_init(&all->changing);
	all->folder = path_join(data_folder, "other-files");
	if (!all->folder) {
		free(all);
		return NULL;
	}
	each_in(all, "top", drop_draft);
	each_in(all, "state", drop_draft);
	each_in(all, "new", keep_document);
	all->error = each_in(all, "pins", find_file);
	return all;
}

void plain_files_free(struct plain_files *all)
{
	if (!all)
		return;
	list_each_entry_safe (struct plain_file, file, &all->list, link)
		file_free(all, file);
	hash_table_deinit(&all->by_name);
	hash_table_deinit(&all->by_serial);
	free(all->folder);
	free(all);
}

/* ---- pins become files, and files become pins ---- */

void plain_changes(struct fs *fs, struct plain_file *file, struct handle *handle)
{
	handle_unref(file->change);
	file->change = handle_ref(handle);
	list_del(&file->changing);
	list_add_tail(&fs->plain_files->changing, &file->changing);
}

/* Makes the file of a renamed pin visible, after the unpin was committed. Returns false if that
 * fails; the next request or the next start then retries. */
static bool publish_document(struct fs *fs, struct plain_file *file)
{
	struct plain_files *all = fs->plain_files;
	struct plain_file *old = plain_find(fs, file->dir, file->name);
	struct path from = path_of(all, file);

	file->was_pin = false;
	if (rename(from.s, path_of(all, file).s) < 0) {
		file->was_pin = true;
		return false;
	}
	if (old)
		mark_removed(all, old);
	list_del(&file->changing);
	list_init(&file->changing);
	handle_unref(file->change);
	file->change = NULL;
	return true;
}

/* Completes or rolls back the file's rename if the result of its commit is known. Returns true if
 * it did, which may have changed the list of changing files. */
static bool finish_change(struct fs *fs, struct plain_file *file)
{
	int failed = atomic_load(&file->change->failed);
	bool committed = atomic_load(&file->change->committed);

	/* After a timeout, the change may still be made. */
	if (file->removed ||
	    (!committed && (!file->was_pin || failed == 0 || failed == -ETIMEDOUT)))
		return false;
	if (committed && file->was_pin)
		return publish_document(fs, file);
	plain_remove(fs, file);
	return true;
}

void plain_settle(struct fs *fs)
{
	bool again = true;

	while (again) {
		again = false;
		list_each_entry (struct plain_file, file, &fs->plain_files->changing, changing)
			if (finish_change(fs, file)) {
				again = true;
				break;
			}
	}
}

/* ---- changes of files ---- */

static int disk_error(struct call *call, int r)
{
	return call_refuse(call, r, "cannot write to the data folder of this peer");
}

/* Adds a file of the calling user to the set, and creates its folder on disk. */
static int add_for_caller(struct call *call, enum fixed dir, const char *name, bool was_pin,
			  struct plain_file **ret)
{
	struct plain_files *all = call->fs->plain_files;
	struct err e = { 0 };
	struct plain_file *file;
	int r;

	if (dir == FIXED_PINS && all->in_pins >= PLAIN_MAX)
		return call_refuse(call, -ENOSPC,
				   "pins/ has %d files that are no pins, which is the limit",
				   PLAIN_MAX);
	file = add(all, dir, name);
	if (!file)
		return -ENOMEM;
	file->was_pin = was_pin;
	file->uid = fuse_req_ctx(call->req)->uid;
	r = path_mkdirs(folder_of(all, file).s, 0700, &e);
	if (r == 0 && was_pin)
		r = path_mkdirs(path_in(all->folder, "pins").s, 0700, &e);
	if (r < 0) {
		file_free(all, file);
		return call_refuse(call, r, "%s", e.msg);
	}
	*ret = file;
	return 0;
}

static int set_size(struct call *call, struct plain_file *file, int fd, uint64_t size)
{
	bool in_pins = file->dir == FIXED_PINS;
	uint64_t *all = &call->fs->plain_files->bytes[in_pins];

	if (in_pins && size > PLAIN_PINS_BYTES_MAX)
		return call_refuse(call, -EFBIG,
				   "the file is too large: the limit in pins/ is 1 MiB. To store "
				   "files in the cluster, copy them to files/");
	if (size > file->size &&
	    *all + size - file->size > (in_pins ? PLAIN_PINS_ALL_MAX : PLAIN_DRAFTS_MAX))
		return call_refuse(call, -ENOSPC,
				   in_pins
				       ? "the files in pins/ that are no pins have 64 MiB, "
					 "which is the limit: remove some"
				       : "the temporary files for imports have 16 GiB, which is "
					 "the limit: remove some");
	if (ftruncate(fd, (off_t)size) < 0)
		return disk_error(call, -errno);
	*all += size - file->size;
	file->size = size;
	file->mtime_ns = clock_now_ns();
	return 0;
}

static int write_file(struct call *call, struct plain_file *file, int fd, const void *data,
		      size_t n, uint64_t off)
{
	int r = off + n > file->size ? set_size(call, file, fd, off + n) : 0;
	ssize_t w = r == 0 ? pwrite(fd, data, n, (off_t)off) : 0;

	if (r < 0)
		return r;
	if (w != (ssize_t)n)
		return disk_error(call, w < 0 ? -errno : -ENOSPC);
	file->mtime_ns = clock_now_ns();
	return 0;
}

static int sync_file(struct call *call, const struct plain_file *file, int fd)
{
	int r = fsync(fd) < 0 ? -errno : 0;

	if (r == 0 && !file->removed)
		r = path_fsync_parent(path_of(call->fs->plain_files, file).s);
	return r < 0 ? disk_error(call, r) : 0;
}

int plain_sync(struct fs *fs)
{
	int r = path_fsync_dir(path_in(fs->plain_files->folder, "pins").s);

	return r == -ENOENT ? 0 : r;
}

int plain_open(struct call *call, struct plain_file *file)
{
	int fd = file->removed
		     ? -ESTALE
		     : path_open_own(path_of(call->fs->plain_files, file).s, O_RDWR, 0, NULL);

	if (fd < 0)
		return call_refuse(call, fd,
				   "cannot open the file in the data folder of this peer");
	file->open++;
	return fd;
}

void plain_close(struct fs *fs, struct plain_file *file, int fd)
{
	close(fd);
	file->open--;
	if (file->removed && file->open == 0)
		file_free(fs->plain_files, file);
}

int plain_load(struct call *call, struct plain_file *file, struct buf *out)
{
	int r = buf_reserve(out, file->size), fd = r == 0 ? plain_open(call, file) : r;

	if (fd < 0)
		return fd;
	r = path_read_at(fd, out->data, file->size, 0);
	out->len = file->size;
	plain_close(call->fs, file, fd);
	return r < 0 ? call_refuse(call, r, "cannot read the file in the data folder of this peer")
		     : 0;
}

int plain_rename(struct call *call, struct plain_file *file, const char *name)
{
	struct plain_files *all = call->fs->plain_files;
	struct plain_file *old = plain_find(call->fs, file->dir, name);

	if (old == file)
		return 0;
	if (rename(path_of(all, file).s, path_in(folder_of(all, file).s, name).s) < 0)
		return disk_error(call, -errno);
	if (old)
		mark_removed(all, old);
	hash_table_remove(&all->by_name, &file->by_name);
	snprintf(file->name, sizeof(file->name), "%s", name);
	hash_table_add(&all->by_name, &file->by_name, name_hash(name));
	return 0;
}

/* ---- new files ---- */

/* Creates a file in the set and on disk. Returns its open descriptor, or -errno. */
static int create_and_open(struct call *call, enum fixed dir, const char *name, bool was_pin,
			   struct plain_file **ret)
{
	const struct store_info *info = dir == FIXED_PINS ? NULL : call_info(call);
	int fd, r = dir == FIXED_PINS ? call->fs->plain_files->error : 0;

	if (r < 0) /* The new file could replace one that is not known. */
		return call_refuse(call, r,
				   "the ordinary files in pins/ could not be listed at the start: "
				   "check the disk, and start pinfs again");
	r = add_for_caller(call, dir, name, was_pin, ret);
	if (r < 0)
		return r;
	fd = path_open_new(path_of(call->fs->plain_files, *ret).s, O_RDWR, 0600);
	if (fd < 0) {
		file_free(call->fs->plain_files, *ret);
		return disk_error(call, fd);
	}
	(*ret)->base = info ? info->next_serial : 0;
	(*ret)->open = 1;
	return fd;
}

int plain_create(struct call *call, enum fixed dir, const char *name, struct handle *handle,
		 struct node_entry *ret)
{
	struct plain_file *old = plain_find(call->fs, dir, name), *file;
	int fd = create_and_open(call, dir, name, false, &file);

	if (fd < 0)
		return fd;
	if (old)
		mark_removed(call->fs->plain_files, old);
	handle->ino = node_id(KIND_PLAIN, file->serial);
	handle->fd = fd;
	plain_entry(call->fs, file, ret);
	return 0;
}

int plain_store_pin(struct call *call, const char *name, const struct buf *text,
		    struct plain_file **ret)
{
	int r, fd = create_and_open(call, FIXED_PINS, name, true, ret);

	if (fd < 0)
		return fd;
	r = write_file(call, *ret, fd, text->data, text->len, 0);
	if (r == 0)
		r = sync_file(call, *ret, fd);
	plain_close(call->fs, *ret, fd);
	if (r < 0)
		plain_remove(call->fs, *ret);
	return r;
}

int plain_link(struct call *call, enum fixed dir, const char *name, const char *target,
	       struct node_entry *ret)
{
	struct plain_files *all = call->fs->plain_files;
	struct plain_file *file;
	int r = add_for_caller(call, dir, name, false, &file);

	if (r < 0)
		return r;
	if (symlink(target, path_of(all, file).s) < 0) {
		r = -errno;
		file_free(all, file);
		return disk_error(call, r);
	}
	file->is_link = true;
	file->size = strlen(target);
	all->bytes[file->dir == FIXED_PINS] += file->size;
	plain_entry(call->fs, file, ret);
	return 0;
}

/* ---- functions of the file ---- */

/* A draft in state/ has the rights of state/import, which it may become. */
static enum node_class class_of(const struct plain_file *file)
{
	if (file->is_link)
		return CLASS_LINK;
	return file->dir == FIXED_STATE ? CLASS_IMPORT : CLASS_WRITABLE;
}

static void plain_stat(struct fs *fs, const struct plain_file *file, struct stat *st)
{
	node_stat(fs, node_id(KIND_PLAIN, file->serial), class_of(file), file->size, file->mtime_ns,
		  st);
	st->st_uid = file->uid;
}

void plain_entry(struct fs *fs, const struct plain_file *file, struct node_entry *ret)
{
	node_entry_set(ret, file->name, file->serial, 0);
	plain_stat(fs, file, &ret->st);
}

static int attr_plain(struct call *call, uint64_t ino, struct stat *st)
{
	const struct plain_file *file = plain_by_serial(call->fs, node_serial(ino));

	if (!file)
		return -ESTALE;
	plain_stat(call->fs, file, st);
	return 0;
}

static void path_plain(struct call *call, uint64_t ino)
{
	const struct plain_file *file = plain_by_serial(call->fs, node_serial(ino));

	if (file)
		call_set_path(call, fixed_id(file->dir), file->name);
}

static int open_plain(struct call *call, uint64_t ino, struct handle *handle)
{
	struct plain_file *file = plain_by_serial(call->fs, node_serial(ino));
	int fd = file ? plain_open(call, file) : -ESTALE;

	if (fd < 0)
		return fd;
	handle->fd = fd;
	return handle->flags & O_TRUNC ? set_size(call, file, fd, 0) : 0;
}

static int write_plain(struct call *call, struct handle *handle, const void *data, size_t n,
		       uint64_t off)
{
	struct plain_file *file = plain_by_serial(call->fs, node_serial(handle->ino));

	if (file->change && atomic_load(&file->change->committed) && !file->was_pin)
		return call_refuse(call, -ESTALE,
				   "the file was renamed to a pin, batch or import before this "
				   "write: write a new file");
	return write_file(call, file, handle->fd, data, n, off);
}

static int truncate_plain(struct call *call, uint64_t ino, struct handle *handle, uint64_t size)
{
	struct plain_file *file = plain_by_serial(call->fs, node_serial(ino));
	int r, fd;

	if (!file)
		return -ESTALE;
	fd = handle ? handle->fd : plain_open(call, file);
	if (fd < 0)
		return fd;
	r = set_size(call, file, fd, size);
	if (!handle)
		plain_close(call->fs, file, fd);
	return r;
}

static int set_time_plain(struct call *call, uint64_t ino, struct handle *handle, int64_t ns)
{
	struct timespec times[2] = { { .tv_nsec = UTIME_OMIT }, clock_timespec(ns) };
	struct plain_file *file = plain_by_serial(call->fs, node_serial(ino));

	if (!file)
		return -ESTALE;
	if (!file->removed && utimensat(AT_FDCWD, path_of(call->fs->plain_files, file).s, times,
					AT_SYMLINK_NOFOLLOW) < 0)
		return disk_error(call, -errno);
	file->mtime_ns = ns;
	return 0;
}

static int touch_plain(struct call *call, uint64_t ino, struct handle *handle)
{
	return set_time_plain(call, ino, handle, clock_now_ns());
}

/* Removes the draft of a writer that was killed: a script that continues could rename it. */
static int flush_plain(struct call *call, struct handle *handle)
{
	struct plain_file *file = plain_by_serial(call->fs, node_serial(handle->ino));

	if (file->dir != FIXED_PINS && call->closing == CLOSE_KILLED && !file->removed)
		plain_remove(call->fs, file);
	return 0;
}

static int fsync_plain(struct call *call, struct handle *handle)
{
	return sync_file(call, plain_by_serial(call->fs, node_serial(handle->ino)), handle->fd);
}

static void release_plain(struct handle *handle)
{
	if (handle->fd >= 0)
		plain_close(handle->fs, plain_by_serial(handle->fs, node_serial(handle->ino)),
			    handle->fd);
	handle->fd = -1;
}

static int readlink_plain(struct call *call, uint64_t ino, struct buf *out)
{
	const struct plain_file *file = plain_by_serial(call->fs, node_serial(ino));
	ssize_t n;

	if (!file || !file->is_link || buf_reserve(out, file->size) < 0)
		return file ? -EINVAL : -ESTALE;
	n = readlink(path_of(call->fs->plain_files, file).s, (char *)out->data, file->size);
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
