#undef _FORTIFY_SOURCE /* It defines open in the header. */
#include "tests/sim/world/system/names.h"

#include <fcntl.h>
#include <libgen.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "tests/sim/world/system/chance.h"
#include "tests/sim/world/system/disk.h"
#include "tests/sim/world/system/replace.h"
#include "util/list.h"

/* A name, as absolute paths without symbolic links. */
struct name {
	struct path folder, path;
};

/* A change of what the name @target refers to. */
struct change {
	struct list item;
	const struct machine *machine;
	int64_t time;
	struct name target;
	struct name source; /* the former name in a rename; otherwise equal to @target */
	mode_t old_mode;    /* that of the former @target, or 0 if there was none */
	struct path saved;  /* a hard link to the former @target, unless that was a folder */
	bool is_durable;
};

static struct list changes = { &changes, &changes }; /* the oldest first */

static struct path path_of(int fd)
{
	struct path path = { "" };
	char link[32];

	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	need(readlink(link, path.s, sizeof(path.s) - 1) > 0);
	return path;
}

/* The name is empty if its folder does not exist. */
static struct name resolve(int at, const char *path)
{
	struct path head = path_in(path, ""), tail = head;
	const int fd = (int)kernel(SYS_openat, at, (long)dirname(head.s), O_PATH | O_CLOEXEC);
	struct name name = { .folder = { "" } };

	if (fd >= 0) {
		name.folder = path_of(fd);
		name.path = path_in(name.folder.s, basename(tail.s));
		kernel(SYS_close, fd);
	}
	return name;
}

static bool is_within(const struct name *name, const char *tree)
{
	const size_t n = strlen(tree);

	return n > 0 && strncmp(name->path.s, tree, n) == 0 &&
	       (tree[n - 1] == '/' || name->path.s[n] == '/' || name->path.s[n] == '\0');
}

static bool changes_folder(const struct change *change, const struct path *folder)
{
	return strcmp(change->target.folder.s, folder->s) == 0 ||
	       strcmp(change->source.folder.s, folder->s) == 0;
}

/* ---- becoming durable ---- */

static void forget(struct change *change)
{
	if (change->saved.s[0])
		kernel(SYS_unlinkat, AT_FDCWD, (long)change->saved.s);
	list_del(&change->item);
	free(change);
}

/* Forgets the changes that are durable or old, and all earlier ones of their folders. */
static void forget_durable(void)
{
	for (struct list *item = changes.prev; item != &changes;) {
		struct change *change = container_of(item, struct change, item);

		item = item->prev;
		if (!change->is_durable && change->time > time_running() - WRITE_BACK_TIME)
			continue;
		list_each_entry (struct change, earlier, &changes, item) {
			if (earlier == change)
				break;
			earlier->is_durable |= changes_folder(earlier, &change->target.folder) ||
					       changes_folder(earlier, &change->source.folder);
		}
		forget(change);
	}
}

void names_sync_folder(int fd, int64_t until)
{
	const struct path folder = path_of(fd);

	list_each_entry (struct change, change, &changes, item)
		change->is_durable = change->time <= until && changes_folder(change, &folder);
	forget_durable();
}

static void sync_within(const char *tree)
{
	list_each_entry (struct change, change, &changes, item)
		change->is_durable =
		    is_within(&change->target, tree) || is_within(&change->source, tree);
	forget_durable();
}

void names_sync_tree(const char *path)
{
	sync_within(resolve(AT_FDCWD, path).path.s);
}

/* ---- a power failure ---- */

static void move(const struct path *from, const struct path *to)
{
	need(kernel(SYS_renameat2, AT_FDCWD, (long)from->s, AT_FDCWD, (long)to->s) == 0);
}

static void undo(const struct change *change)
{
	const struct path *target = &change->target.path;

	if (strcmp(change->source.path.s, target->s) != 0)
		move(target, &change->source.path);
	else
		disk_remove(target->s);
	if (S_ISDIR(change->old_mode))
		need(kernel(SYS_mkdirat, AT_FDCWD, (long)target->s, change->old_mode) == 0);
	else if (change->old_mode != 0)
		move(&change->saved, target);
}

void names_lose_power(const struct machine *machine)
{
	const bool loses_all = one_in(DICE_SYSTEM, 2);
	struct list lost = { &lost, &lost }; /* the newest first */

	list_each_entry (struct change, change, &changes, item)
		change->is_durable =
		    change->machine == machine && !loses_all && one_in(DICE_SYSTEM, 3);
	forget_durable();
	list_each_entry_safe (struct change, change, &changes, item) {
		if (change->machine != machine)
			continue;
		list_del(&change->item);
		list_add(&lost, &change->item);
	}
	list_each_entry_safe (struct change, change, &lost, item) {
		undo(change);
		forget(change);
	}
}

/* ---- recording ---- */

/* Prepares for a system call that changes the name @path. */
static struct change *begin_change(int at, const char *path)
{
	static unsigned n_saved;
	const struct machine *machine = fiber_machine();
	struct change *change = allocate(sizeof(*change));
	struct stat status;
	char saved[32];

	list_init(&change->item);
	change->time = time_running();
	change->source = change->target = resolve(at, path);
	if (!machine || !is_within(&change->target, disk_folder(machine->name).s))
		return change;
	change->machine = machine;
	if (lstat(change->target.path.s, &status) < 0)
		return change;
	change->old_mode = status.st_mode;
	if (!S_ISDIR(status.st_mode)) {
		snprintf(saved, sizeof(saved), "removed %u", n_saved++);
		change->saved = disk_folder(saved);
		need(kernel(SYS_linkat, at, (long)path, AT_FDCWD, (long)change->saved.s) == 0);
	}
	return change;
}

/* Records @change if its system call has succeeded. Returns the @result of that call. */
static int end_change(struct change *change, long result)
{
	if (result < 0) {
		forget(change);
	} else if (!change->machine) {
		sync_within(change->source.path.s);
		sync_within(change->target.path.s);
		forget(change);
	} else {
		sync_within(path_in(change->source.path.s, "").s);
		sync_within(path_in(change->target.path.s, "").s);
		list_add_tail(&changes, &change->item);
	}
	return (int)result;
}

static int open_at(int at, const char *path, int flags, va_list rest)
{
	const bool has_mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE;
	const mode_t mode = has_mode ? va_arg(rest, mode_t) : 0;
	struct change *change;

	if (!(flags & O_CREAT) || faccessat(at, path, F_OK, 0) == 0)
		return (int)kernel(SYS_openat, at, (long)path, flags, mode);
	change = begin_change(at, path);
	return end_change(change, kernel(SYS_openat, at, (long)path, flags, mode));
}

REPLACE("openat64", int replaced_openat(int at, const char *path, int flags, ...))
{
	va_list rest;
	int fd;

	va_start(rest, flags);
	fd = open_at(at, path, flags, rest);
	va_end(rest);
	return fd;
}

REPLACE("open64", int replaced_open64(const char *path, int flags, ...))
{
	va_list rest;
	int fd;

	va_start(rest, flags);
	fd = open_at(AT_FDCWD, path, flags, rest);
	va_end(rest);
	return fd;
}

/* LMDB uses this symbol. */
int replaced_open(const char *path, int flags, ...) __asm__("open")
    __attribute__((alias("open64")));

REPLACE("mkdir", int replaced_mkdir(const char *path, mode_t mode))
{
	struct change *change = begin_change(AT_FDCWD, path);

	return end_change(change, kernel(SYS_mkdirat, AT_FDCWD, (long)path, mode));
}

REPLACE("linkat",
	int replaced_linkat(int from_at, const char *from, int at, const char *to, int flags))
{
	struct change *change = begin_change(at, to);

	return end_change(change, kernel(SYS_linkat, from_at, (long)from, at, (long)to, flags));
}

REPLACE("renameat", int replaced_renameat(int from_at, const char *from, int at, const char *to))
{
	struct change *change = begin_change(at, to);

	change->source = resolve(from_at, from);
	return end_change(change, kernel(SYS_renameat2, from_at, (long)from, at, (long)to));
}

REPLACE("rename", int replaced_rename(const char *from, const char *to))
{
	return replaced_renameat(AT_FDCWD, from, AT_FDCWD, to);
}

REPLACE("unlinkat", int replaced_unlinkat(int at, const char *path, int flags))
{
	struct change *change = begin_change(at, path);

	return end_change(change, kernel(SYS_unlinkat, at, (long)path, flags));
}

REPLACE("unlink", int replaced_unlink(const char *path))
{
	return replaced_unlinkat(AT_FDCWD, path, 0);
}

REPLACE("rmdir", int replaced_rmdir(const char *path))
{
	return replaced_unlinkat(AT_FDCWD, path, AT_REMOVEDIR);
}
