#include "daemon/lockfile.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util/path.h"

#define ATTEMPTS 16 /* an attempt fails if the previous holder removes the file meanwhile */

/* Closing a second descriptor of the file would release the lock: this process opens only one. */
static atomic_bool held;

static pid_t holder_of(int fd)
{
	struct flock who = { .l_type = F_WRLCK, .l_whence = SEEK_SET };

	if (fcntl(fd, F_GETLK, &who) < 0 || who.l_type == F_UNLCK)
		return 0;
	return who.l_pid > 0 ? who.l_pid : -1;
}

static int explain_busy(pid_t holder, const char *path, struct err *e)
{
	return holder > 0
		   ? err_set(e, -EBUSY, "%s is locked: process %ld uses this folder", path,
			     (long)holder)
		   : err_set(e, -EBUSY, "%s is locked: another process uses this folder", path);
}

/* Whether @path still leads to the file of @fd: a holder that exits removes the file first. */
static bool same_file(int fd, const char *path)
{
	struct stat mine, there;

	return fstat(fd, &mine) == 0 && stat(path, &there) == 0 && mine.st_ino == there.st_ino &&
	       mine.st_dev == there.st_dev;
}

/* One attempt. 1: locked; 0: try again. */
static int attempt(const char *path, int *ret_fd, struct err *e)
{
	struct flock all = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	struct stat st;
	int fd, r;

	fd = path_open_own(path, O_RDWR | O_CREAT, 0644, e);
	if (fd < 0)
		return fd;
	if (fstat(fd, &st) < 0)
		r = err_sys(e, -errno, "%s", path);
	else if (st.st_size > 0)
		r = err_set(e, -EINVAL, "%s is not empty, so it is not a lock file: remove it",
			    path);
	else if (fcntl(fd, F_SETLK, &all) == 0)
		r = same_file(fd, path);
	else if (errno == EACCES || errno == EAGAIN)
		r = explain_busy(holder_of(fd), path, e);
	else
		r = err_sys(e, -errno, "cannot lock %s", path);
	if (r <= 0)
		close(fd);
	else
		*ret_fd = fd;
	return r;
}

int lockfile_take(const char *folder, struct lockfile *ret, struct err *e)
{
	char *path = path_join(folder, LOCKFILE_NAME);
	int fd = -1, i, r = 0;

	if (!path)
		return err_sys(e, -ENOMEM, "%s", folder);
	if (atomic_exchange(&held, true)) {
		r = err_set(e, -EBUSY, "%s is already locked by this process", path);
		free(path);
		return r;
	}
	for (i = 0; i < ATTEMPTS && r == 0; i++)
		r = attempt(path, &fd, e);
	if (r == 0)
		r = err_set(e, -EBUSY, "%s: could not acquire the lock after %d attempts", path,
			    ATTEMPTS);
	if (r < 0) {
		atomic_store(&held, false);
		free(path);
		return r;
	}
	ret->fd = fd;
	ret->path = path;
	return 0;
}

pid_t lockfile_holder(const char *folder)
{
	int fd = open(path_in(folder, LOCKFILE_NAME).s, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	pid_t holder = fd < 0 ? 0 : holder_of(fd);

	if (fd >= 0)
		close(fd);
	return holder;
}

int lockfile_check(const char *folder, struct err *e)
{
	pid_t holder = lockfile_holder(folder);

	return holder ? explain_busy(holder, path_in(folder, LOCKFILE_NAME).s, e) : 0;
}

void lockfile_release(struct lockfile *lock)
{
	if (!lock->path)
		return;
	/* first the file, so that no other process locks one that is about to disappear */
	unlink(lock->path);
	close(lock->fd);
	free(lock->path);
	lock->path = NULL;
	lock->fd = -1;
	atomic_store(&held, false);
}
