#include "daemon/view.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/view/view.h"
#include "daemon/daemon.h"
#include "daemon/mountpoint.h"
#include "fs/archive_mount.h"
#include "fs/fs.h"
#include "util/container.h"
#include "util/path.h"
#include "util/quote.h"

#define LOG_AREA "archive"
#include "util/log.h"

/* Returns whether @path is the folder @folder, or within it. @path has no symbolic links. */
static bool is_within(const char *path, const char *folder)
{
	char real[PATH_MAX];
	size_t n;

	if (!realpath(folder, real))
		return false;
	n = strlen(real);
	return strncmp(path, real, n) == 0 && (path[n] == '\0' || path[n] == '/');
}

/* Without any such folder, the spools stay on the heap, which is enough for most archives. */
static const char *choose_spool_folder(const char *mountpoint)
{
	const char *const folders[] = { PATH_TEMPORARY_FOLDERS };
	char real[PATH_MAX];

	/* In its own mount, the process would wait for itself. */
	for (size_t i = 0; i < ARRAY_LEN(folders); i++)
		if (folders[i] && folders[i][0] == '/' && realpath(folders[i], real) &&
		    strcmp(real, mountpoint) != 0 && path_try_write(folders[i]) == 0)
			return folders[i];
	return "/nonexistent";
}

static int stop_at_entry(void *arg, int folder, const char *name)
{
	return 1;
}

/* The mount must hide nothing, least of all the archive. */
static int check_mountpoint(const char *path, const char *archive, struct err *e)
{
	int r;

	if (fs_connection(path) >= 0)
		return 0;
	if (is_within(path, archive))
		return err_set(e, -EINVAL,
			       "the mount point %.250s is in the archive, which stays unchanged; "
			       "name a folder elsewhere, such as ~/old",
			       path);
	r = path_list(path, stop_at_entry, NULL);
	if (r == 1 || r == -ENOTDIR)
		return err_set(e, -EINVAL,
			       "the mount point %.250s is no empty folder, so the mount would hide "
			       "files; name a new or empty folder, such as ~/old",
			       path);
	/* A killed process leaves the folder that it has created without permissions. */
	return r == 0 || r == -ENOENT || r == -EACCES ? 0
						      : err_sys(e, r, "the mount point %s", path);
}

static int open_view(const struct options *options, const char *mountpoint,
		     struct archive_view **ret, struct err *e)
{
	const struct archive_view_options opt = { .path = options->archive,
						  .spool_folder = choose_spool_folder(mountpoint) };
	int r = archive_view_new(&opt, ret, e);

	if (r == 0)
		r = archive_view_open(*ret, e);
	return r < 0 ? r : check_mountpoint(mountpoint, options->archive, e);
}

/* The process of an earlier view removes its folder a moment after the unmount. */
static int attach(struct archive_mount *mount, struct mountpoint *mountpoint, struct err *e)
{
	struct err failure = { 0 };
	int r = mountpoint_create(mountpoint, NULL, &failure);

	if (r == 0)
		r = archive_mount_attach(mount, mountpoint->path, &failure);
	if (r == 0 || access(mountpoint->path, F_OK) == 0)
		return r < 0 ? err_copy(e, r, &failure) : 0;
	r = mountpoint_create(mountpoint, NULL, e);
	return r < 0 ? r : archive_mount_attach(mount, mountpoint->path, e);
}

int view_run(const struct options *options, void (*ready)(void *arg), void *arg, struct err *e)
{
	struct archive_mount_options opt = { .source = options->archive,
					     .fuse_options = (const char *)options->fuse.data,
					     .debug = options->debug };
	struct mountpoint mountpoint = { 0 };
	struct archive_mount *mount = NULL;
	char word[QUOTE_WORD_MAX];
	int r = fs_check_allow_other(&(struct fs_options){ .fuse_options = opt.fuse_options }, e);

	if (r < 0)
		goto out;
	r = mountpoint_find(options, &mountpoint, e);
	if (r < 0)
		goto out;
	r = open_view(options, mountpoint.path, &opt.view, e);
	if (r < 0)
		goto out;
	r = archive_mount_new(&opt, &mount, e);
	if (r < 0)
		goto out;
	r = attach(mount, &mountpoint, e);
	if (r < 0)
		goto out;
	if (chdir("/") < 0) /* The working directory may be on the archive's disk. */
		log_warn("cannot change to the folder /, so the working directory stays in use: %s",
			 strerror(errno));
	if (ready)
		ready(arg);
	log_info("the snapshots are mounted; to end the view, run fusermount3 -u %s",
		 quote_shell(mountpoint.path, word, sizeof(word)));
	r = archive_mount_serve(mount, e);
out:
	archive_mount_free(mount);
	mountpoint_remove(&mountpoint);
	free(mountpoint.path);
	archive_view_free(opt.view);
	return r == -EINVAL ? EXIT_USAGE : daemon_code_of(r);
}
