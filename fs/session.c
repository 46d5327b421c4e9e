#include "fs/session.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fs/caller.h"
#include "fs/fs.h"
#include "util/path.h"

#define LOG_AREA "fs"
#include "util/log.h"

/* The last error message of libfuse, to explain rejected options before any thread exists. */
static char last_error[512];

/* libfuse writes some lines in several pieces, of which only the last has a newline. */
__attribute__((format(printf, 2, 0))) static void log_libfuse(enum fuse_log_level level,
							      const char *fmt, va_list ap)
{
	static _Thread_local char line[512];
	static _Thread_local size_t len;

	vsnprintf(line + len, sizeof(line) - len, fmt, ap);
	len = strlen(line);
	if (len > 0 && line[len - 1] != '\n' && len + 1 < sizeof(line))
		return;
	if (len > 0 && line[len - 1] == '\n')
		line[len - 1] = '\0';
	len = 0;
	if (level <= FUSE_LOG_ERR)
		snprintf(last_error, sizeof(last_error), "%s", line);
	if (level <= FUSE_LOG_WARNING)
		log_warn("%s", line);
	else
		log_dbg("%s", line);
}

int session_new(struct fuse_args *args, const struct fuse_lowlevel_ops *ops, void *arg,
		struct fuse_session **ret, struct err *e)
{
	last_error[0] = '\0';
	fuse_set_log_func(log_libfuse);
	*ret = fuse_session_new(args, ops, sizeof(*ops), arg);
	return *ret ? 0 : err_set(e, -EINVAL, "libfuse rejected the mount options: %s", last_error);
}

/* ---- mounting ---- */

/* Warns if the mount hides files, and names one of them. "git clone" in the home folder puts the
 * sources at the default mount point. They may stay there, but deleting that folder while a peer is
 * mounted deletes the cluster's files. packages/user-install prints the same line. */
static void warn_of_files(DIR *dir, const char *path, bool is_peer)
{
	const struct dirent *entry = path_next_entry(dir);

	if (is_peer && faccessat(dirfd(dir), "packages/user-install", F_OK, 0) == 0)
		log_warn("%s is the source folder and the mount point: deleting it while pinfs "
			 "runs removes all your folders on all machines",
			 path);
	else if (entry)
		log_warn("%s is not empty: until pinfs stops, the mount hides its files, such as "
			 "%s. They have no effect on the pins: move them away, or choose another "
			 "mount point",
			 path, entry->d_name);
}

#define APPARMOR_PROFILE "/etc/apparmor.d/fusermount3" /* in Ubuntu since 25.04 */

/* Mounts on the folder, which meanwhile has the permissions that fusermount3 demands. */
static int mount_at(struct fuse_session *session, const char *path, struct hidden_files *ret_hidden)
{
	struct stat st = { 0 };
	DIR *below = NULL;
	bool closed;
	int r;

	if (fs_connection(path) >= 0)
		return fuse_session_mount(session, path);
	closed = stat(path, &st) == 0 && (st.st_mode & S_IRWXU) != S_IRWXU &&
		 chmod(path, (st.st_mode & 07777) | S_IRWXU) == 0;
	below = opendir(path); /* fails if this user may not read it */
	r = fuse_session_mount(session, path);
	if (below && r == 0)
		warn_of_files(below, path, ret_hidden != NULL);
	if (below && r == 0 && ret_hidden)
		hidden_files_find(dirfd(below), ret_hidden);
	if (below && closed)
		fchmod(dirfd(below), st.st_mode & 07777);
	if (below)
		closedir(below);
	return r;
}

int session_mount(struct fuse_session *session, const char *path, struct hidden_files *ret_hidden,
		  struct err *e)
{
	const char *profile = "";

	if (access("/dev/fuse", F_OK) < 0)
		return err_set(e, -ENODEV,
			       "/dev/fuse does not exist: load the kernel module (modprobe fuse), "
			       "or pass the device to the container");
	if (mount_at(session, path, ret_hidden) == 0)
		return 0;
	if (geteuid() == 0)
		return err_set(e, -EPERM,
			       "cannot mount at %s: root may not mount here; a container needs the "
			       "capability SYS_ADMIN, and a security profile that allows mounts",
			       path);
	if (access(APPARMOR_PROFILE, F_OK) == 0)
		profile = ", that the AppArmor profile " APPARMOR_PROFILE
			  " permits mounts there, as it does in home folders and below /mnt "
			  "(local/fusermount3 beside it can have more rules)";
	return err_set(e, -EPERM,
		       "cannot mount at %s: check that fusermount3 is installed, that this user "
		       "may write to the mount point%s, and, with the option allow_other, that "
		       "/etc/fuse.conf has the line user_allow_other",
		       path, profile);
}

/* If the user has already unmounted it, and the connection exists only
 * because something else holds the mount, libfuse must not unmount: another file system may be at
 * the mount point. libfuse recognises an ended connection by POLLERR, which a pipe without a reader
 * reports too. */
void session_unmount(struct fuse_session *session, const char *path, dev_t device)
{
	int ends[2];

	if (device && caller_device(path) != device && pipe2(ends, O_CLOEXEC) == 0) {
		close(ends[0]);
		dup3(ends[1], fuse_session_fd(session), O_CLOEXEC);
		close(ends[1]);
	}
	fuse_session_unmount(session);
}
