#include "daemon/mountpoint.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/archive.h"
#include "daemon/lockfile.h"
#include "fs/fs.h"
#include "util/clock.h"
#include "util/libc.h"
#include "util/path.h"
#include "util/program.h"
#include "util/quote.h"

#define LOG_AREA "daemon"
#include "util/log.h"

#define MODE 0755
#define END_MS 10000 /* a peer exits within 9 s */
#define END_CHECK_US 50000

/* The file in the data folder: the path, a NUL byte, and what was created. A file of an early
 * release has the path alone. */
#define NOTE "mounted"
#define NOTE_MAX (PATH_MAX + 100)

/* An empty folder in the data folder. It becomes the mount point if the disk has no room for a new
 * folder, since a rename needs none. */
#define SPARE "spare-mount-point"

/* ---- finding ---- */

static struct path default_path(void)
{
	const char *home = getenv("HOME");

	return home ? path_in(home, "pinfs") : (struct path){ 0 };
}

static void trim_slashes(char *path)
{
	for (size_t n = strlen(path); n > 1 && path[n - 1] == '/';)
		path[--n] = '\0';
}

/* Cuts off the last name of an absolute path. */
static void cut_name(char *path)
{
	char *slash = strrchr(path, '/');

	slash[slash == path] = '\0';
	trim_slashes(path);
}

static int refuse_folder(const char *path, const char *parent, int code, struct err *e)
{
	char word[QUOTE_WORD_MAX];

	if (code != -EACCES)
		return err_sys(e, code, "cannot create the mount point %s", path);
	return err_set(e, code,
		       "cannot create the mount point %s: this user may not write to %s. Create it "
		       "as root: sudo install -d -o %u %s",
		       path, parent, (unsigned)geteuid(), quote_shell(path, word, sizeof(word)));
}

/* Writes @path without links to @ret. Returns the number of its last names that do not exist. */
static int resolve(const char *path, char ret[PATH_MAX], struct err *e)
{
	char head[PATH_MAX], parent[PATH_MAX];
	struct stat st;
	int missing = 0;

	if (*path != '/')
		return err_set(e, -ENOENT,
			       "the mount point is an empty word: name a folder, or leave it out");
	if (snprintf(head, sizeof(head), "%s", path) >= (int)sizeof(head))
		return err_sys(e, -ENAMETOOLONG, "the mount point");
	trim_slashes(head);
	for (; !realpath(head, parent); missing++) {
		if (errno != ENOENT)
			return err_sys(e, -errno, "the mount point %s", path);
		if (lstat(head, &st) == 0)
			return err_set(e, -ENOENT,
				       "%s is a symbolic link to a folder that does not exist: "
				       "mount its disk, or remove the link",
				       head);
		cut_name(head);
	}
	path += strlen(head);
	path += strspn(path, "/");
	if (snprintf(ret, PATH_MAX, "%s%s%s", parent, *path && parent[1] ? "/" : "", path) >=
	    PATH_MAX)
		return err_sys(e, -ENAMETOOLONG, "the mount point");
	trim_slashes(ret);
	return missing;
}

int mountpoint_resolve(const char *path, char ret[PATH_MAX], struct err *e)
{
	char parent[PATH_MAX];
	int missing = resolve(path, ret, e);

	if (missing <= 0)
		return missing;
	strcpy(parent, ret);
	for (int i = 0; i < missing; i++)
		cut_name(parent);
	return access(parent, W_OK | X_OK) < 0 ? refuse_folder(path, parent, -errno, e) : missing;
}

int mountpoint_find(const struct options *options, struct mountpoint *ret, struct err *e)
{
	const struct path by_default = default_path();
	const char *path = options->mountpoint ? options->mountpoint : by_default.s;
	char absolute[PATH_MAX];
	int r = 0;

	if (!options->mountpoint && !*path)
		return err_set(e, -EINVAL, "no mount point given, and HOME is not set");
	if (access(path, F_OK) == 0 || errno != ENOENT)
		r = fs_recover_mountpoint(path, e);
	if (r == 0 && fs_connection(path) < 0) {
		r = mountpoint_resolve(path, absolute, e);
		path = absolute;
	}
	if (r < 0)
		return r;
	ret->path = strdup(path);
	return ret->path ? 0 : err_sys(e, -ENOMEM, "the mount point");
}

int mountpoint_refuse_archive(const char *path, struct err *e)
{
	const struct path by_default = default_path();
	char absolute[PATH_MAX], word[QUOTE_WORD_MAX / 3]; /* The message has it twice. */

	/* A peer that is mounted there may hang, and has no archive. */
	if (!realpath(path ? path : by_default.s, absolute) || fs_is_pinfs(absolute) ||
	    !archive_is_in(absolute))
		return 0;
	if (!path)
		return err_set(
		    e, -EINVAL,
		    "the mount point %s holds a backup, which the mount would hide: move that "
		    "folder, or name another mount point",
		    by_default.s);
	quote_shell(absolute, word, sizeof(word));
	return err_set(
	    e, -EINVAL,
	    "the mount point holds a backup, which the mount would hide. To look into it, "
	    "run %s -o archive=%s ~/old. To restore it, start without that path, and run "
	    "echo %s > ~/pinfs/archive/restore",
	    program_command(), word, word);
}

/* ---- the note for the next start, in case this process is killed ---- */

static void write_note(const char *data_folder, const struct mountpoint *mountpoint)
{
	const struct path path = path_in(data_folder, NOTE);
	char text[NOTE_MAX];
	int n;

	if (!mountpoint) {
		unlink(path.s);
		return;
	}
	n = snprintf(text, sizeof(text), "%s%c%u %llu %lld\n", mountpoint->path, '\0',
		     mountpoint->created, mountpoint->inode, mountpoint->born_ns);
	if (path_write_atomic(path.s, text, (size_t)n, 0644, NULL) < 0)
		log_warn("cannot write %s", path.s);
}

static void read_note(const char *data_folder, struct mountpoint *ret)
{
	struct buf text = BUF_INIT(0);
	size_t n;

	*ret = (struct mountpoint){ 0 };
	if (path_read(path_in(data_folder, NOTE).s, NOTE_MAX, &text, NULL) < 0 ||
	    buf_terminate(&text) < 0) {
		buf_deinit(&text);
		return;
	}
	ret->path = (char *)text.data;
	n = strlen(ret->path) + 1;
	if (n < text.len &&
	    sscanf(ret->path + n, "%u %llu %lld", &ret->created, &ret->inode, &ret->born_ns) != 3)
		ret->created = 0;
}

void mountpoint_wait_for_end(const char *config_folder, const char *data_folder)
{
	const int64_t until = clock_mono_ms() + END_MS;
	struct mountpoint mountpoint;

	read_note(data_folder, &mountpoint);
	while (mountpoint.path && lockfile_holder(config_folder) != 0 &&
	       !fs_is_mounted(mountpoint.path) && clock_mono_ms() < until)
		usleep(END_CHECK_US);
	free(mountpoint.path);
}

char *mountpoint_in_use(const char *data_folder)
{
	struct mountpoint mountpoint;

	read_note(data_folder, &mountpoint);
	if (mountpoint.path && fs_is_mounted(mountpoint.path))
		return mountpoint.path;
	free(mountpoint.path);
	return NULL;
}

/* ---- creating and removing ---- */

static void remove_folders(const char *path, unsigned n)
{
	char at[PATH_MAX];

	snprintf(at, sizeof(at), "%s", path);
	for (; n > 0 && (rmdir(at) == 0 || errno == ENOENT); n--)
		cut_name(at);
}

/* Reads what identifies the folder, from the kernel's cache: it may be our own mount. An inode
 * number alone can be that of a removed folder. */
static bool identify(const char *path, struct mountpoint *ret)
{
	const int flags = AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC;
	struct statx st;

	if (statx(AT_FDCWD, path, flags, STATX_INO | STATX_BTIME, &st) < 0)
		return false;
	ret->inode = st.stx_ino;
	ret->born_ns = st.stx_mask & STATX_BTIME
			   ? st.stx_btime.tv_sec * 1000000000LL + st.stx_btime.tv_nsec
			   : 0;
	return true;
}

/* Makes an empty mount point the spare, because the disk may still be full at the next start. A
 * rename needs write permission for the moved folder. */
static void keep_as_spare(const struct mountpoint *mountpoint)
{
	const struct path spare = path_in(mountpoint->folder_without_spare, SPARE);

	if (chmod(mountpoint->path, MODE) < 0)
		return;
	if (!path_is_empty(mountpoint->path) || rename(mountpoint->path, spare.s) < 0)
		chmod(mountpoint->path, 0);
}

void mountpoint_remove(const struct mountpoint *mountpoint)
{
	struct mountpoint now;

	if (mountpoint->created == 0 || !identify(mountpoint->path, &now) ||
	    now.inode != mountpoint->inode || now.born_ns != mountpoint->born_ns)
		return;
	if (mountpoint->folder_without_spare)
		keep_as_spare(mountpoint);
	remove_folders(mountpoint->path, mountpoint->created);
}

/* Removes what a killed process has left at another mount point. */
static void leave(const struct mountpoint *mountpoint)
{
	if (mountpoint->created > 0 && fs_recover_mountpoint(mountpoint->path, NULL) == 0 &&
	    !fs_is_mounted(mountpoint->path))
		mountpoint_remove(mountpoint);
}

/* Creates the folder @path and its parents. @data_folder may be NULL. */
static int make_folders(const char *path, const char *data_folder, struct err *e)
{
	const int r = path_mkdirs(path, MODE, e);

	if (r != -ENOSPC && r != -EDQUOT)
		return r;
	if (data_folder && rename(path_in(data_folder, SPARE).s, path) == 0)
		return 0;
	return err_set(e, r,
		       "cannot create the mount point %s: %s. Free some space there, or name "
		       "an empty folder that exists",
		       path, strerror(-r));
}

static int create(struct mountpoint *mountpoint, const char *data_folder, struct err *e)
{
	char path[PATH_MAX];
	int missing = resolve(mountpoint->path, path, e);
	int r = missing > 0 ? make_folders(path, data_folder, e) : missing;
	char *real = r < 0 ? NULL : realpath(path, NULL);

	if (r == 0 && !real)
		r = err_sys(e, -errno, "the mount point %s", path);
	if (r < 0) {
		if (missing > 0)
			remove_folders(path, (unsigned)missing);
		return r;
	}
	free(mountpoint->path);
	mountpoint->path = real;
	if (missing > 0) {
		mountpoint->created = identify(real, mountpoint) ? (unsigned)missing : 0;
		/* After a crash, no program must take the empty folder for an empty pinset. The
		 * mount lifts this. */
		chmod(real, 0);
	}
	return 0;
}

int mountpoint_create(struct mountpoint *mountpoint, const char *data_folder, struct err *e)
{
	bool is_folder = mountpoint->path && fs_connection(mountpoint->path) < 0;
	struct mountpoint former = { 0 };
	int r = 0;

	if (data_folder)
		read_note(data_folder, &former);
	if (former.path && is_folder && strcmp(former.path, mountpoint->path) == 0) {
		mountpoint->created = former.created; /* by a process that was killed */
		mountpoint->inode = former.inode;
		mountpoint->born_ns = former.born_ns;
	} else if (former.path) {
		leave(&former);
	}
	free(former.path);
	if (is_folder)
		r = create(mountpoint, data_folder, e);
	if (r < 0 || !data_folder)
		return r;
	write_note(data_folder, is_folder ? mountpoint : NULL);
	if (is_folder && mkdir(path_in(data_folder, SPARE).s, MODE) < 0 && errno != EEXIST)
		mountpoint->folder_without_spare = data_folder;
	return 0;
}
