#include "daemon/ownership.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <grp.h>
#include <limits.h>
#include <linux/magic.h>
#include <pwd.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "util/path.h"
#include "util/quote.h"

#define LOG_AREA "daemon"
#include "util/log.h"

#ifndef SMB2_SUPER_MAGIC
#define SMB2_SUPER_MAGIC 0xfe534d42
#endif

/* The folders and IDs of the peer's owner, while root runs that user's peer. */
static struct {
	int folders[3];
	size_t n;
	uid_t uid;
	gid_t gid;
} borrowed;

static bool trusted(uid_t owner, uid_t config_owner)
{
	return owner == 0 || owner == geteuid() || (geteuid() == 0 && owner == config_owner);
}

/* Windows shares and USB sticks show the same mode for all files. */
static bool has_modes(const char *path)
{
	struct statfs s;

	if (statfs(path, &s) < 0)
		return true;
	switch ((unsigned long)s.f_type) {
	case MSDOS_SUPER_MAGIC:
	case SMB_SUPER_MAGIC:
	case SMB2_SUPER_MAGIC:
	case V9FS_MAGIC:
	case FUSE_SUPER_MAGIC:
		return false;
	default:
		return true;
	}
}

/* Volumes of containers are mount points with mode 0777, accessible only from inside. */
static bool is_volume(const char *path, const struct stat *st)
{
	char parent[4096];
	struct stat up;

	return snprintf(parent, sizeof(parent), "%s/..", path) < (int)sizeof(parent) &&
	       stat(parent, &up) == 0 && up.st_dev != st->st_dev;
}

struct link_check {
	const char *path;
	uid_t config_owner;
	struct err *e;
};

/* Returns 1 with a message for a symbolic link of another user. */
static int refuse_link(void *arg, int folder, const char *name)
{
	const struct link_check *check = arg;
	struct stat st;

	if (fstatat(folder, name, &st, AT_SYMLINK_NOFOLLOW) < 0 || !S_ISLNK(st.st_mode) ||
	    trusted(st.st_uid, check->config_owner))
		return 0;
	err_set(check->e, -EINVAL, "%s/%.100s is a symbolic link of another user (%u): remove it",
		check->path, name, (unsigned)st.st_uid);
	return 1;
}

/* A symbolic link of another user could redirect writes to any file that this process may write. A
 * failed listing only gives a warning, so that the pins can be saved from a failing disk. */
static int check_links(const char *path, uid_t config_owner, struct err *e)
{
	const int r = path_list(path, refuse_link, &(struct link_check){ path, config_owner, e });

	if (path_error_is_failure(r))
		log_warn("cannot list the folder %s: %s. Check the disk", path, strerror(-r));
	return r == 1 ? -EINVAL : 0;
}

/* Whether the group may write and has a member besides root, the owner and this user. */
static bool is_shared_by_group(const struct stat *st)
{
	struct group *g = st->st_mode & S_IWGRP ? getgrgid(st->st_gid) : NULL;
	struct passwd *account;

	for (char **member = g ? g->gr_mem : NULL; member && *member; member++) {
		account = getpwnam(*member);
		if (account && !trusted(account->pw_uid, st->st_uid) &&
		    account->pw_uid != st->st_uid)
			return true;
	}
	return false;
}

/* Its first use creates a missing folder, but not behind a link, whose disk may not be mounted. */
static int check_missing(const char *path, struct err *e)
{
	char target[PATH_MAX];
	ssize_t n = errno == ENOENT ? readlink(path, target, sizeof(target) - 1) : -1;

	if (n < 0)
		return 0; /* or it is inaccessible, which its first use reports */
	target[n] = '\0';
	return err_set(
	    e, -ENOENT,
	    "%s is a symbolic link to %s, which does not exist: mount its disk, or create "
	    "the folder",
	    path, target);
}

static int check_one(const char *path, uid_t config_owner, struct err *e)
{
	char word[QUOTE_WORD_MAX];
	struct err why = { 0 };
	struct stat st;

	if (stat(path, &st) < 0)
		return check_missing(path, e);
	if (!S_ISDIR(st.st_mode))
		return err_set(e, -ENOTDIR, "%s is not a folder", path);
	if (!trusted(st.st_uid, config_owner))
		err_set(&why, -EINVAL,
			"the folder %s belongs to another user (%u): run pinfs as that user, or "
			"change the owner",
			path, (unsigned)st.st_uid);
	else if (st.st_mode & S_IWOTH && st.st_mode & S_ISVTX && has_modes(path))
		err_set(&why, -EINVAL,
			"the folder %s is for all users, as /tmp is: choose one of the peer's own",
			path);
	else if (st.st_mode & S_IWOTH && has_modes(path))
		err_set(&why, -EINVAL, "every user can write to the folder %s: chmod o-w %s", path,
			quote_shell(path, word, sizeof(word)));
	else if (has_modes(path) && is_shared_by_group(&st))
		err_set(&why, -EINVAL,
			"other members of its group can write to the folder %s: chmod g-w %s", path,
			quote_shell(path, word, sizeof(word)));
	if (why.code && !is_volume(path, &st)) {
		if (e)
			*e = why;
		return why.code;
	}
	if (why.code)
		log_warn("%s", why.msg);
	return check_links(path, config_owner, e);
}

int ownership_check(const char *config, const char *data, const char *raft, struct err *e)
{
	struct stat st;
	uid_t owner = stat(config, &st) == 0 ? st.st_uid : geteuid();
	int r = check_one(config, owner, e);

	if (r == 0)
		r = check_one(data, owner, e);
	return r < 0 ? r : check_one(raft, owner, e);
}

static bool lies_in(const char *path, const char *folder)
{
	size_t n = strlen(folder);

	return strncmp(path, folder, n) == 0 && (path[n] == '/' || path[n] == '\0');
}

int ownership_check_apart(const char *mountpoint, const char *config, const char *data,
			  const char *raft, struct err *e)
{
	const char *folders[] = { config, data, raft };
	char path[PATH_MAX];

	for (size_t i = 0; i < sizeof(folders) / sizeof(folders[0]); i++) {
		const char *folder = realpath(folders[i], path)
					 ? path
					 : folders[i]; /* the folder may not exist yet */

		if (lies_in(mountpoint, folder) || lies_in(folder, mountpoint))
			return err_set(e, -EINVAL,
				       "the mount point %s and the peer's folder %s must not "
				       "contain each other: choose another mount point",
				       mountpoint, folder);
	}
	return 0;
}

/* ---- the peer of another user ---- */

/* Gives a file of root to the user. Not one with several hard links, which may be any file of the
 * system. */
static void give_back(const char *path)
{
	int fd = open(path, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	struct stat st;

	if (fd >= 0 && fstat(fd, &st) == 0 && st.st_uid == 0 &&
	    (S_ISDIR(st.st_mode) || st.st_nlink == 1) &&
	    fchownat(fd, "", borrowed.uid, borrowed.gid, AT_EMPTY_PATH) < 0)
		log_dbg("cannot give %s to the folder's owner: %s", path, strerror(errno));
	if (fd >= 0)
		close(fd);
}

/* Opens the folder if it belongs to the user, who could otherwise name any folder of the system. */
static void borrow(const char *path)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct stat st;

	if (fd >= 0 && fstat(fd, &st) == 0 && st.st_uid == borrowed.uid)
		borrowed.folders[borrowed.n++] = fd;
	else if (fd >= 0)
		close(fd);
}

void ownership_borrow(const char *config, const char *data, const char *raft)
{
	struct stat st;
	sigset_t ends;

	if (geteuid() != 0 || stat(config, &st) < 0 || st.st_uid == 0)
		return;
	borrowed.uid = st.st_uid;
	borrowed.gid = st.st_gid;
	if (!lies_in(data, config) && mkdir(data, 0700) == 0)
		give_back(data);
	borrow(config);
	borrow(data);
	borrow(raft);
	sigemptyset(&ends);
	sigaddset(&ends, SIGINT);
	sigaddset(&ends, SIGTERM);
	sigaddset(&ends, SIGHUP);
	pthread_sigmask(SIG_BLOCK, &ends, NULL);
}

void ownership_return(void)
{
	char here[] = ".", *const paths[] = { here, NULL };
	const FTSENT *x;
	FTS *tree;

	while (borrowed.n > 0) {
		int folder = borrowed.folders[--borrowed.n];

		tree = fchdir(folder) < 0 ? NULL : fts_open(paths, FTS_PHYSICAL | FTS_XDEV, NULL);
		while (tree && (x = fts_read(tree)))
			if (x->fts_info != FTS_DP)
				give_back(x->fts_accpath);
		if (tree)
			fts_close(tree);
		close(folder);
	}
}
