/* The folder on which the tree is mounted, and what is mounted there now. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include "fs/fs.h"
#include "util/quote.h"

#define LOG_AREA "fs"
#include "util/log.h"

int fs_connection(const char *path)
{
	int fd, n = 0;

	return sscanf(path, "/dev/fd/%d%n", &fd, &n) == 1 && path[n] == '\0' ? fd : -1;
}

/* The type of the file system mounted at @path, from /proc/self/mounts. -ENOENT: none. */
static int mounted_type(const char *path, char *out, size_t cap)
{
	char line[8192];
	struct mntent ent;
	FILE *file = setmntent("/proc/self/mounts", "re");
	int r = -ENOENT;

	if (!file)
		return -errno;
	while (getmntent_r(file, &ent, line, sizeof(line))) {
		if (strcmp(ent.mnt_dir, path) != 0)
			continue;
		snprintf(out, cap, "%s", ent.mnt_type);
		r = 0; /* continue: the last entry is the top mount */
	}
	endmntent(file);
	return r;
}

bool fs_is_mounted(const char *path)
{
	char type[64];

	return mounted_type(path, type, sizeof(type)) == 0;
}

static bool is_pinfs_type(const char *type)
{
	return strncmp(type, "fuse.pinfs", 10) == 0;
}

bool fs_is_pinfs(const char *path)
{
	char type[64];

	return mounted_type(path, type, sizeof(type)) == 0 && is_pinfs_type(type);
}

static int mount_detach(const char *path)
{
	pid_t pid;
	int status;

	if (umount2(path, MNT_DETACH) == 0)
		return 0;
	if (errno != EPERM)
		return -errno;
	pid = fork();
	if (pid < 0)
		return -errno;
	if (pid == 0) {
		execlp("fusermount3", "fusermount3", "-uz", "--", path, (char *)NULL);
		_exit(127);
	}
	if (waitpid(pid, &status, 0) < 0)
		return -errno;
	return status == 0 ? 0 : -EPERM;
}

void fs_detach(const char *mountpoint)
{
	int r = fs_connection(mountpoint) >= 0 ? 0 : mount_detach(mountpoint);

	if (r < 0)
		log_warn(
		    "cannot unmount %s: %s; the next start of pinfs there detaches the dead mount",
		    mountpoint, strerror(-r));
}

/* Returns 1 if a dead mount must be detached from @absolute, and 0 if @path can be mounted on. */
static int examine(const char *path, char absolute[PATH_MAX], struct err *e)
{
	char type[64], word[QUOTE_WORD_MAX];
	struct statvfs vfs;
	struct stat st;
	bool dead;
	int r;

	if (fs_connection(path) >= 0)
		return 0;
	/* the process behind the mount answers statvfs; attributes may still be cached */
	dead = statvfs(path, &vfs) < 0 && (errno == ENOTCONN || errno == ECONNABORTED);
	if (!dead && stat(path, &st) < 0)
		return err_sys(e, -errno, "the mount point %s", path);
	if (!realpath(path, absolute)) { /* realpath fails on a dead mount: use the path as given */
		if (path[0] != '/')
			return err_set(e, -EINVAL,
				       "%s is a dead mount: give its absolute path, so that pinfs "
				       "can detach it",
				       path);
		snprintf(absolute, PATH_MAX, "%s", path);
	}
	r = mounted_type(absolute, type, sizeof(type));
	if (r == -ENOENT)
		return 0;
	if (!dead)
		return is_pinfs_type(type)
			   ? err_set(e, -EBUSY,
				     "pinfs is already mounted at %s: unmount it first with "
				     "fusermount3 -u %s",
				     path, quote_shell(path, word, sizeof(word)))
			   : 0;
	if (strncmp(type, "fuse", 4) != 0)
		return err_set(e, -EBUSY,
			       "%s is a dead mount of another file system (%s): unmount it first",
			       path, type);
	return 1;
}

int fs_check_mountpoint(const char *path, struct err *e)
{
	char absolute[PATH_MAX];

	return examine(path, absolute, e);
}

int fs_recover_mountpoint(const char *path, struct err *e)
{
	char absolute[PATH_MAX];
	int r = examine(path, absolute, e);

	if (r <= 0)
		return r;
	r = mount_detach(absolute);
	if (r < 0)
		return err_sys(e, r, "cannot detach the dead mount %s", path);
	log_warn("detached the dead mount that a killed pinfs process left at %s", path);
	return 0;
}
