#include "tests/lib/unit.h"

#include "tests/sim/asim_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/statvfs.h>

#include "tests/lib/folder.h"
#include "tests/sim/sim_clock.h"

#define DESCRIPTORS_MAX 256

/* Only the command that has created a file changes it, so states can share it. */
struct asim_file {
	struct asim_file *next;
	struct buf bytes;
	size_t synced;
};

enum call_kind {
	CALL_READS,
	CALL_DELETES,
	CALL_WRITES,
};

static struct asim_file a_folder, *all_files;
static struct asim_disk disk;
static const char *root;
static uint64_t capacity;
static struct asim_outage outage;
static struct bad_sector {
	ino_t inode; /* or 0 */
	uint64_t offset;
} bad_sector;

static struct watch {
	bool is_on, has_hit;
	enum asim_fault fault;
	unsigned calls_left, n_open;
	unsigned n_failed; /* the calls that have failed in the present outage */
	bool is_stale[DESCRIPTORS_MAX];
	struct asim_file *written[DESCRIPTORS_MAX];
} watch;

/* ---- the model ---- */

static struct asim_file *new_file(void)
{
	struct asim_file *file = calloc(1, sizeof(*file));

	if (!file)
		abort();
	file->next = all_files;
	return all_files = file;
}

static struct asim_file *present(const struct asim_name *name)
{
	return name->files[name->n_files - 1];
}

static struct asim_name *find_name(const char *path)
{
	struct asim_name *name;

	assert_memory_equal(root, path, strlen(root));
	path += strlen(root) + 1;
	for (name = disk.names; name < disk.names + disk.n_names; name++)
		if (strcmp(name->path, path) == 0)
			return name;
	assert_true(disk.n_names < ASIM_NAMES_MAX && strlen(path) < sizeof(name->path));
	disk.n_names++;
	*name = (struct asim_name){ .n_files = 1 };
	strcpy(name->path, path);
	return name;
}

static void give_name(const char *path, struct asim_file *file)
{
	struct asim_name *name = find_name(path);

	assert_true(name->n_files < ASIM_UNSYNCED_MAX);
	name->files[name->n_files++] = file;
}

static void settle(struct asim_name *name, struct asim_file *file)
{
	name->files[0] = file;
	name->n_files = 1;
}

/* A folder stays before the names within it. */
static void forget_unused_names(void)
{
	unsigned n = 0;

	for (unsigned i = 0; i < disk.n_names; i++)
		if (disk.names[i].n_files > 1 || disk.names[i].files[0])
			disk.names[n++] = disk.names[i];
	disk.n_names = n;
}

static void sync_folder(int fd)
{
	struct stat synced, parent;

	assert_int_equal(0, fstat(fd, &synced));
	for (struct asim_name *name = disk.names; name < disk.names + disk.n_names; name++) {
		struct path path = path_in(root, name->path);

		path.s[strlen(path.s) - strlen(basename(path.s))] = '\0';
		if (name->n_files > 1 && lstat(path.s, &parent) == 0 &&
		    parent.st_ino == synced.st_ino)
			settle(name, present(name));
	}
	forget_unused_names();
}

static uint64_t used_bytes(void)
{
	uint64_t n = 0;

	for (unsigned i = 0; i < disk.n_names; i++)
		n += present(&disk.names[i]) ? present(&disk.names[i])->bytes.len : 0;
	return n;
}

/* Makes the real folder equal to the model. A lost folder takes its files with it. */
static void rebuild(void)
{
	folder_empty(root);
	for (struct asim_name *name = disk.names; name < disk.names + disk.n_names; name++) {
		const struct path path = path_in(root, name->path);
		const struct asim_file *file = present(name);
		int r;

		if (!file)
			continue;
		r = file == &a_folder ? mkdir(path.s, 0700) : creat(path.s, 0600);
		if (r < 0) {
			assert_int_equal(ENOENT, errno);
			settle(name, NULL);
		} else if (file != &a_folder) {
			assert_int_equal(0, path_write_all(r, file->bytes.data, file->bytes.len));
			close(r);
		}
	}
	forget_unused_names();
}

void asim_disk_start(const char *path, const char *folder)
{
	root = path;
	capacity = (uint64_t)1 << 40;
	disk.n_names = 0;
	bad_sector.inode = 0;
	watch.is_on = false;
	give_name(folder, &a_folder);
	rebuild();
}

void asim_disk_stop(void)
{
	watch.is_on = false;
	for (struct asim_file *next; all_files; all_files = next) {
		next = all_files->next;
		buf_deinit(&all_files->bytes);
		free(all_files);
	}
}

struct asim_disk asim_disk_get(void)
{
	return disk;
}

void asim_disk_set(const struct asim_disk *state)
{
	disk = *state;
	rebuild();
}

void asim_disk_leave_free(uint64_t n)
{
	capacity = used_bytes() + n;
}

void asim_disk_adopt(const char *path)
{
	struct asim_file *file = new_file();
	const int r = path_read(path, INT_MAX, &file->bytes, NULL);

	file->synced = file->bytes.len;
	settle(find_name(path), r == 0 ? file : NULL);
}

/* ---- power failures ---- */

static struct asim_file *tear(struct asim_file *file)
{
	struct asim_file *torn;
	size_t at;

	if (!file || file->synced == file->bytes.len)
		return file;
	torn = new_file();
	buf_append(&torn->bytes, file->bytes.data, file->bytes.len);
	at = file->synced + sim_roll((unsigned)(file->bytes.len - file->synced));
	if (sim_chance(50))
		torn->bytes.len = at;
	else
		memset(torn->bytes.data + at, 0, 1 + sim_roll((unsigned)(file->bytes.len - at)));
	torn->synced = torn->bytes.len;
	return torn;
}

static struct asim_file *choose(const struct asim_name *name, enum asim_survivors survivors)
{
	const bool exists = survivors == ASIM_ALL_NAMES ||
			    (survivors == ASIM_SNAPSHOT_NAMES && !strstr(name->path, "/packs"));

	for (unsigned i = name->n_files; survivors != ASIM_RANDOM_NAMES && i-- > 0;)
		if ((name->files[i] != NULL) == exists)
			return name->files[i];
	return name->files[sim_roll(name->n_files)];
}

void asim_disk_cut_power(enum asim_survivors survivors)
{
	bool has_changed = false;

	for (struct asim_name *name = disk.names; name < disk.names + disk.n_names; name++) {
		struct asim_file *file = tear(choose(name, survivors));

		has_changed |= file != present(name);
		settle(name, file);
	}
	if (has_changed)
		rebuild();
}

/* ---- the calls ---- */

void asim_disk_watch(enum asim_fault fault, unsigned index)
{
	watch = (struct watch){ .is_on = true, .fault = fault, .calls_left = index };
}

bool asim_disk_unwatch(void)
{
	watch.is_on = false;
	assert_int_equal(0, watch.n_open);
	return watch.has_hit;
}

void asim_disk_plan_outage(struct asim_outage plan)
{
	outage = plan;
}

void asim_disk_spoil_sector(const char *path, uint64_t offset)
{
	struct stat st = { .st_ino = 0 };

	assert_true(!path || lstat(path, &st) == 0);
	bad_sector = (struct bad_sector){ st.st_ino, offset };
}

static bool is_offline(void)
{
	if (outage.error == 0 || watch.calls_left > 0) {
		watch.calls_left -= outage.error != 0;
		return false;
	}
	memset(watch.is_stale, true, sizeof(watch.is_stale));
	watch.has_hit = true;
	if (++watch.n_failed == outage.n_failing) {
		watch.n_failed = 0;
		watch.calls_left = outage.n_working;
	}
	errno = outage.error;
	return true;
}

/* Returns whether the answer to the next call gets lost after the disk has carried it out. */
static bool loses_answer(void)
{
	return watch.is_on && watch.fault == ASIM_OUTAGE && outage.error != 0 &&
	       outage.is_carried_out && watch.calls_left == 0 && watch.n_failed == 0;
}

/* A kill at a read leaves the same files as one at the next change. */
static bool fails(enum call_kind kind)
{
	if (!watch.is_on || watch.fault == ASIM_NO_FAULT ||
	    (watch.fault == ASIM_ENOSPC && kind != CALL_WRITES))
		return false;
	if (watch.fault == ASIM_OUTAGE)
		return is_offline();
	if (watch.has_hit && watch.fault == ASIM_EIO)
		return false;
	if (!watch.has_hit &&
	    ((watch.fault == ASIM_KILL && kind == CALL_READS) || watch.calls_left-- > 0))
		return false;
	errno = watch.fault == ASIM_ENOSPC ? ENOSPC : EIO;
	watch.has_hit = true;
	return true;
}

static bool fails_on(int fd, enum call_kind kind)
{
	if (fails(kind))
		return true;
	if (!watch.is_on || !watch.is_stale[fd])
		return false;
	errno = outage.error;
	return true;
}

#define WRAP(type, name, ...)                                                                      \
	type __real_##name(__VA_ARGS__);                                                           \
	type __wrap_##name(__VA_ARGS__);                                                           \
	type __wrap_##name(__VA_ARGS__)

WRAP(int, open64, const char *path, int flags, ...)
{
	const bool creates = watch.is_on && (flags & O_CREAT) && !present(find_name(path));
	const int fd =
	    fails(creates ? CALL_WRITES : CALL_READS) ? -1 : __real_open64(path, flags, 0600);

	if (fd < 0 || !watch.is_on)
		return fd;
	assert_true(fd < DESCRIPTORS_MAX && !(flags & O_TRUNC));
	/* As on an rclone mount, a file cannot be read while it is being written. */
	assert_true(creates || !strstr(path, ".tmp"));
	watch.n_open++;
	watch.is_stale[fd] = false;
	watch.written[fd] = creates ? new_file() : NULL;
	if (creates)
		give_name(path, watch.written[fd]);
	return fd;
}

WRAP(int, close, int fd)
{
	const int r = __real_close(fd);

	watch.n_open -= watch.is_on;
	return watch.is_on && watch.written[fd] && fails_on(fd, CALL_READS) ? -1 : r;
}

WRAP(ssize_t, write, int fd, const void *data, size_t n)
{
	const bool had_hit = watch.has_hit;
	int error = fails_on(fd, CALL_WRITES) ? errno : 0;

	if (!watch.is_on)
		return __real_write(fd, data, n);
	if (error != 0)
		n = had_hit ? 0 : n / 2;
	if (n > capacity - used_bytes()) {
		n = capacity - used_bytes();
		error = ENOSPC;
	}
	assert_non_null(watch.written[fd]); /* No existing file is changed. */
	assert_int_equal(n, __real_write(fd, data, n));
	buf_append(&watch.written[fd]->bytes, data, n);
	errno = error;
	return error != 0 ? -1 : (ssize_t)n;
}

WRAP(int, fsync, int fd)
{
	assert_true(watch.is_on);
	if (fails_on(fd, CALL_WRITES))
		return -1;
	if (watch.written[fd])
		watch.written[fd]->synced = watch.written[fd]->bytes.len;
	else
		sync_folder(fd);
	return 0;
}

WRAP(int, rename, const char *from, const char *to)
{
	const bool is_lost = loses_answer();

	assert_true(watch.is_on);
	if ((!is_lost && fails(CALL_WRITES)) || __real_rename(from, to) < 0)
		return -1;
	give_name(to, present(find_name(from)));
	give_name(from, NULL);
	return is_lost && fails(CALL_WRITES) ? -1 : 0;
}

WRAP(int, unlink, const char *path)
{
	const bool is_lost = loses_answer();
	const int r = !is_lost && fails(CALL_DELETES) ? -1 : __real_unlink(path);

	if (r == 0 && watch.is_on)
		give_name(path, NULL);
	return is_lost && fails(CALL_DELETES) ? -1 : r;
}

WRAP(int, mkdir, const char *path, mode_t mode)
{
	const int r = fails(CALL_WRITES) ? -1 : __real_mkdir(path, mode);

	if (r == 0 && watch.is_on)
		give_name(path, &a_folder);
	return r;
}

WRAP(int, statvfs64, const char *path, struct statvfs *ret)
{
	*ret = (struct statvfs){ .f_frsize = 1,
				 .f_blocks = capacity,
				 .f_bavail = capacity - used_bytes() };
	return fails(CALL_READS) ? -1 : 0;
}

WRAP(ssize_t, pread64, int fd, void *data, size_t n, off_t offset)
{
	struct stat st;
	ssize_t got;

	if (fails_on(fd, CALL_READS))
		return -1;
	if (bad_sector.inode != 0 && fstat(fd, &st) == 0 && st.st_ino == bad_sector.inode &&
	    bad_sector.offset - (uint64_t)offset < n) {
		errno = EIO;
		return -1;
	}
	got = __real_pread64(fd, data, n, offset);
	if (got > 0 && watch.is_on && watch.fault == ASIM_OUTAGE && outage.error == 0 &&
	    !watch.has_hit && watch.calls_left-- == 0) {
		((uint8_t *)data)[got - 1] ^= 1;
		watch.has_hit = true;
	}
	return got;
}

WRAP(int, stat64, const char *path, struct stat *ret)
{
	return fails(CALL_READS) ? -1 : __real_stat64(path, ret);
}

WRAP(int, access, const char *path, int mode)
{
	return fails(CALL_READS) ? -1 : __real_access(path, mode);
}

WRAP(struct dirent *, readdir64, DIR *dir)
{
	return fails(CALL_READS) ? NULL : __real_readdir64(dir);
}
