#include "tests/sim/world/system/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <search.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/sim/world/system/chance.h"
#include "tests/sim/world/system/descriptors.h"
#include "tests/sim/world/system/names.h"
#include "tests/sim/world/system/replace.h"
#include "util/list.h"

#define BLOCK_BYTES 4096
#define DISK_BLOCKS (UINT64_C(64) << 20)
#define SYNC_MIN (200 * MICROSECOND)
#define SYNC_MAX (4 * MILLISECOND)
#define SLOW_SYNC_ONE_IN 100
#define SLOW_SYNC_MAX (400 * MILLISECOND)
#define OPEN_FOLDERS_MAX 16

/* What a write has overwritten. */
struct undo {
	struct list item;
	int64_t written; /* the time of the write */
	off_t offset, file_size;
	size_t size;
	uint8_t bytes[];
};

/* A file that a machine has written to. */
struct file {
	struct list item;
	const struct machine *machine;
	ino_t inode;
	struct list undos; /* struct undo, the oldest first */
	int own_fd;        /* a descriptor for undoing, while there are undos; otherwise -1 */
	unsigned syncs;    /* the number of threads that wait in fsync */
};

/* The space that a file has reserved. It is kept for good, also if the file is removed. */
struct reservation {
	ino_t inode;
	off_t end; /* Writes below this offset need no free space. */
};

static void *reservations; /* the root of a tree of tsearch */
static struct path disks;
static struct list files = { &files, &files };

void disks_init(const char *folder)
{
	need(realpath(folder, disks.s));
}

struct path disk_folder(const char *name)
{
	return path_in(disks.s, name);
}

/* ---- unsynced writes ---- */

/* Makes the writes up to the time @until durable. */
static void write_back(struct file *file, int64_t until)
{
	list_each_entry_safe (struct undo, undo, &file->undos, item) {
		if (undo->written > until)
			return;
		list_del(&undo->item);
		free(undo);
	}
	if (file->own_fd >= 0)
		close(file->own_fd);
	file->own_fd = -1;
}

/* Forgets the files whose writes are all durable. Otherwise each temporary file would keep a
 * descriptor, and a long run would use up all of them. */
static void forget_durable_files(void)
{
	list_each_entry_safe (struct file, file, &files, item) {
		write_back(file, time_running() - WRITE_BACK_TIME);
		if (list_empty(&file->undos) && file->syncs == 0) {
			list_del(&file->item);
			free(file);
		}
	}
}

/* Returns NULL unless @fd is a regular file that a machine uses. */
static struct file *file_of(int fd, struct stat *ret_status)
{
	struct file *file;

	if (!fiber_machine() || fd <= STDERR_FILENO || fstat(fd, ret_status) < 0 ||
	    !S_ISREG(ret_status->st_mode))
		return NULL;
	list_each_entry (struct file, known, &files, item) {
		if (known->inode != ret_status->st_ino || known->machine != fiber_machine())
			continue;
		/* The files that are in use move to the front, where they are found quickly. */
		list_del(&known->item);
		list_add(&files, &known->item);
		return known;
	}
	forget_durable_files();
	file = allocate(sizeof(*file));
	*file =
	    (struct file){ .machine = fiber_machine(), .inode = ret_status->st_ino, .own_fd = -1 };
	list_init(&file->undos);
	list_add(&files, &file->item);
	return file;
}

static void record_undo(struct file *file, int fd, off_t file_size, off_t offset, size_t size)
{
	const size_t rest = offset < file_size ? (size_t)(file_size - offset) : 0;
	const size_t kept = rest < size ? rest : size;
	struct undo *undo = allocate(sizeof(*undo) + kept);
	char link[32];

	write_back(file, time_running() - WRITE_BACK_TIME);
	if (file->own_fd < 0) {
		snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
		file->own_fd = open(link, O_RDWR | O_CLOEXEC);
		need(file->own_fd >= 0);
	}
	*undo = (struct undo){
		.written = time_running(), .offset = offset, .file_size = file_size, .size = kept
	};
	need(pread(file->own_fd, undo->bytes, kept, offset) == (ssize_t)kept);
	list_add_tail(&file->undos, &undo->item);
}

static void undo_last(struct file *file)
{
	struct undo *undo = container_of(file->undos.prev, struct undo, item);

	need(pwrite(file->own_fd, undo->bytes, undo->size, undo->offset) == (ssize_t)undo->size);
	need(kernel(SYS_ftruncate, file->own_fd, undo->file_size) == 0);
	list_del(&undo->item);
	free(undo);
}

void disk_lose_power(const struct machine *machine)
{
	list_each_entry (struct file, file, &files, item) {
		bool loses_all;

		if (file->machine != machine)
			continue;
		write_back(file, time_running() - WRITE_BACK_TIME);
		loses_all = !list_empty(&file->undos) && one_in(DICE_SYSTEM, 2);
		while (!list_empty(&file->undos) && (loses_all || !one_in(DICE_SYSTEM, 3)))
			undo_last(file);
		write_back(file, NEVER);
	}
	names_lose_power(machine);
}

/* ---- syncs ---- */

void disk_wait_for_sync(void)
{
	struct machine *machine = fiber_machine();
	const int64_t longest = one_in(DICE_SYSTEM, SLOW_SYNC_ONE_IN) ? SLOW_SYNC_MAX : SYNC_MAX;

	if (machine && machine->syncs_until_freeze > 0 && --machine->syncs_until_freeze == 0) {
		machine->is_frozen = true;
		fibers_wake(machine);
	}
	fiber_sleep(roll_between(DICE_SYSTEM, SYNC_MIN, longest));
}

REPLACE("fsync", int replaced_fsync(int fd))
{
	const int64_t began = time_running();
	struct stat status;
	struct file *file = file_of(fd, &status);

	if (file)
		file->syncs++;
	disk_wait_for_sync();
	if (file) {
		file->syncs--;
		write_back(file, began);
	} else if (fstat(fd, &status) == 0 && S_ISDIR(status.st_mode)) {
		names_sync_folder(fd, began);
	}
	return 0;
}

REPLACE("fdatasync", int replaced_fdatasync(int fd))
{
	return replaced_fsync(fd);
}

/* This call promises nothing about a power failure. */
REPLACE("sync_file_range", int replaced_sync_range(int fd, off_t offset, off_t n, unsigned flags))
{
	return 0;
}

/* ---- writes and space ---- */

static int compare_reservations(const void *a, const void *b)
{
	const struct reservation *x = a, *y = b;

	return (x->inode > y->inode) - (x->inode < y->inode);
}

/* Returns the end of the space that @file has reserved, which the caller may change. */
static off_t *reserved_end(const struct file *file)
{
	const struct reservation key = { .inode = file->inode };
	struct reservation **found = (void *)tfind(&key, &reservations, compare_reservations);
	struct reservation *added;

	if (found)
		return &(*found)->end;
	added = allocate(sizeof(*added));
	*added = key;
	need(tsearch(added, &reservations, compare_reservations));
	return &added->end;
}

static bool lacks_space(const struct file *file, const struct stat *status, off_t end)
{
	const off_t allocated = (status->st_size + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;

	if (!file->machine->is_disk_full || end <= *reserved_end(file))
		return false;
	return end > allocated || (file->machine->copies_on_write && end <= status->st_size);
}

static ssize_t write_really(int fd, const struct iovec *parts, int n_parts, off_t offset)
{
	if (offset == DISK_AT_POSITION)
		return kernel(SYS_writev, fd, (long)parts, n_parts);
	return kernel(SYS_pwritev, fd, (long)parts, n_parts, offset);
}

ssize_t disk_write(int fd, const struct iovec *parts, int n_parts, off_t offset)
{
	struct stat status;
	struct file *file = file_of(fd, &status);
	off_t start = offset;
	size_t size = 0;
	ssize_t written;
	int flags;

	if (!file)
		return write_really(fd, parts, n_parts, offset);
	for (int i = 0; i < n_parts; i++)
		size += parts[i].iov_len;
	flags = fcntl(fd, F_GETFL);
	if (flags & O_APPEND)
		start = status.st_size;
	else if (offset == DISK_AT_POSITION)
		start = lseek(fd, 0, SEEK_CUR);
	if (lacks_space(file, &status, start + (off_t)size))
		return system_result(-ENOSPC);
	record_undo(file, fd, status.st_size, start, size);
	written = write_really(fd, parts, n_parts, offset);
	if (flags & O_DSYNC)
		replaced_fsync(fd);
	return written;
}

REPLACE("pwritev64",
	ssize_t replaced_pwritev(int fd, const struct iovec *parts, int n_parts, off_t offset))
{
	return disk_write(fd, parts, n_parts, offset);
}

REPLACE("pwrite64", ssize_t replaced_pwrite64(int fd, void *data, size_t n, off_t offset))
{
	return disk_write(fd, &(struct iovec){ data, n }, 1, offset);
}

REPLACE("pwrite", ssize_t replaced_pwrite(int fd, void *data, size_t n, off_t offset))
{
	return replaced_pwrite64(fd, data, n, offset);
}

REPLACE("ftruncate64", int replaced_ftruncate(int fd, off_t size))
{
	struct stat status;
	struct file *file = file_of(fd, &status);

	if (file) {
		write_back(file, NEVER);
		*reserved_end(file) = 0;
	}
	return (int)kernel(SYS_ftruncate, fd, size);
}

/* A real allocation would fill memory with zeros, which takes most of the time of a run. */
REPLACE("fallocate64", int replaced_fallocate(int fd, int mode, off_t offset, off_t size))
{
	const off_t end = offset + size;
	struct stat status;
	struct file *file = file_of(fd, &status);

	if (!file)
		return (int)kernel(SYS_fallocate, fd, mode, offset, size);
	need(mode == 0 || mode == FALLOC_FL_KEEP_SIZE);
	if (lacks_space(file, &status, end))
		return (int)system_result(-ENOSPC);
	if (end > *reserved_end(file))
		*reserved_end(file) = end;
	return mode == 0 && end > status.st_size ? (int)kernel(SYS_ftruncate, fd, end) : 0;
}

REPLACE("posix_fallocate64", int replaced_posix_fallocate(int fd, off_t offset, off_t size))
{
	return replaced_fallocate(fd, 0, offset, size) < 0 ? errno : 0;
}

REPLACE("statvfs64", int replaced_statvfs(const char *path, struct statvfs *ret))
{
	const uint64_t n_free = fiber_machine()->is_disk_full ? 0 : DISK_BLOCKS / 2;

	*ret = (struct statvfs){ .f_bsize = BLOCK_BYTES,
				 .f_frsize = BLOCK_BYTES,
				 .f_blocks = DISK_BLOCKS,
				 .f_bfree = n_free,
				 .f_bavail = n_free,
				 .f_namemax = NAME_MAX };
	return 0;
}

/* ---- whole disks ---- */

static bool is_for_undoing(int fd)
{
	list_each_entry (struct file, file, &files, item)
		if (file->own_fd == fd)
			return true;
	return false;
}

static int close_if_below(void *arg, int folder, const char *name)
{
	const struct path *disk = arg;
	const size_t length = strlen(disk->s);
	const int fd = (int)strtol(name, NULL, 10);
	struct path target = { "" };

	if (readlinkat(folder, name, target.s, sizeof(target.s) - 1) > 0 &&
	    strncmp(target.s, disk->s, length) == 0 &&
	    (target.s[length] == '/' || target.s[length] == '\0') && !is_for_undoing(fd))
		close(fd);
	return 0;
}

void disk_close_files(const struct machine *machine)
{
	struct path disk = disk_folder(machine->name);

	need(path_list("/proc/self/fd", close_if_below, &disk) == 0);
}

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *place)
{
	return remove(path);
}

void disk_remove(const char *path)
{
	names_sync_tree(path);
	need(nftw(path, remove_entry, OPEN_FOLDERS_MAX, FTW_DEPTH | FTW_PHYS) == 0 ||
	     errno == ENOENT);
}

void disk_copy(const char *from, const char *to)
{
	struct path source = disk_folder(from), target = disk_folder(to);
	char program[] = "cp", options[] = "-a";
	char *const arguments[] = { program, options, source.s, target.s, NULL };
	int status;
	pid_t pid;

	disk_remove(target.s);
	need(posix_spawnp(&pid, program, NULL, NULL, arguments, environ) == 0);
	need(waitpid(pid, &status, 0) == pid && status == 0);
}
