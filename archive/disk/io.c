#include "archive/disk/io.h"

#include <fcntl.h>
#include <stdio.h>
#include <strings.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util/disk_space.h"

#define DRAFT_PREFIX "pinfs-"
#define DRAFT_DIGITS 16
#define DRAFT_SUFFIX ".tmp"
#define LISTING_MAX ((size_t)80 << 20) /* enough for the names of PACKS_MAX packs */

bool archive_io_is_outage(int r)
{
	switch (-r) {
	case ECONNABORTED:
	case ECONNREFUSED:
	case ECONNRESET:
	case EHOSTDOWN:
	case EHOSTUNREACH:
	case ENETDOWN:
	case ENETRESET:
	case ENETUNREACH:
	case ENODEV:
	case ENOMEDIUM:
	case ENOTCONN:
	case ENXIO:
	case ESHUTDOWN:
	case ESTALE:
	case ETIMEDOUT:
		return true;
	default:
		return false;
	}
}

static const char *advice_for(int r)
{
	if (archive_io_is_outage(r))
		return "the disk or its connection has failed; connect or mount that disk again, "
		       "and repeat the command";
	switch (r) {
	case -ENOSPC:
	case -EDQUOT:
		return "free space on that disk and repeat the command; to shrink the archive, "
		       "remove old snapshots and write its path to archive/prune, which deletes "
		       "their content";
	case -EACCES:
	case -EPERM:
		return "give the user who runs pinfs access to the archive";
	case -EROFS:
		return "mount that disk for writing, or choose another one";
	case -ENOENT:
		return "check the path, and that its disk is mounted; pinfs does not create the "
		       "folder of an archive";
	case -ENOMEM:
	case -EMFILE:
	case -ENFILE:
		return "repeat the command when the machine is less busy";
	default:
		return "check that path and its disk, and repeat the command";
	}
}

int archive_io_fail(struct err *e, int r, const char *action, const char *path)
{
	return err_set(e, r, "cannot %s %.250s: %s; %s", action, path, disk_space_strerror(path, r),
		       advice_for(r));
}

bool archive_io_is_damage(int r)
{
	return r == -EIO || r == -EBADMSG || r == -EUCLEAN;
}

bool archive_io_has_suffix(const char *name, const char *suffix)
{
	const size_t n = strlen(name), suffix_len = strlen(suffix);

	return n >= suffix_len && strcasecmp(name + n - suffix_len, suffix) == 0;
}

int archive_io_open(struct archive_job *job, const char *path, uint64_t *ret_size)
{
	struct stat st;
	/* Opening a device or a FIFO could have effects, or wait for ever. */
	const int r = ON_DISK_ERRNO(job, stat(path, &st));

	if (r < 0)
		return r;
	if (!S_ISREG(st.st_mode))
		return -EBADMSG;
	*ret_size = (uint64_t)st.st_size;
	return ON_DISK_ERRNO(job, open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
}

static int add_name(void *arg, int folder, const char *name)
{
	struct buf *names = arg;

	return names->len > LISTING_MAX ? -EFBIG : buf_append(names, name, strlen(name) + 1);
}

int archive_io_list(struct archive_job *job, const char *folder, struct buf *names, struct err *e)
{
	const int r = ON_DISK(job, path_list(folder, add_name, names));

	return r < 0 ? archive_io_fail(e, r, "list", folder) : 0;
}

int archive_io_sync_folder(struct archive_job *job, const char *folder, struct err *e)
{
	const int r = ON_DISK(job, path_fsync_dir(folder));

	/* Some network file systems have no such call, since their server commits each change. */
	return r == 0 || r == -EINVAL || r == -EOPNOTSUPP ? 0
							  : archive_io_fail(e, r, "sync", folder);
}

/* ---- drafts ---- */

int archive_draft_begin(struct archive_job *job, const char *folder, struct archive_draft *draft,
			struct err *e)
{
	unsigned long long random;
	int r;

	draft->fd = -1;
	/* Where locks do not work, two machines must still not write into one file. */
	if (getrandom(&random, sizeof(random), 0) != sizeof(random))
		return err_sys(e, -EIO, "cannot get a random name");
	snprintf(draft->name, sizeof(draft->name), DRAFT_PREFIX "%0*llx" DRAFT_SUFFIX, DRAFT_DIGITS,
		 random);
	r = ON_DISK_ERRNO(job, open(path_in(folder, draft->name).s,
				    O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
	if (r < 0)
		return archive_io_fail(e, r, "write to", folder);
	draft->fd = r;
	return 0;
}

int archive_draft_commit(struct archive_job *job, const char *folder, struct archive_draft *draft,
			 const char *name, struct err *e)
{
	const struct path path = path_in(folder, draft->name);
	int r = ON_DISK_ERRNO(job, fsync(draft->fd));
	const int closed = ON_DISK_ERRNO(job, close(draft->fd));

	draft->fd = -1;
	if (r == 0)
		r = closed < 0 ? closed
			       : ON_DISK_ERRNO(job, rename(path.s, path_in(folder, name).s));
	if (r == 0)
		return 0;
	ON_DISK(job, unlink(path.s));
	return archive_io_fail(e, r, "write to", folder);
}

void archive_draft_drop(struct archive_job *job, const char *folder, struct archive_draft *draft)
{
	if (draft->fd < 0)
		return;
	ON_DISK(job, close(draft->fd));
	ON_DISK(job, unlink(path_in(folder, draft->name).s));
	draft->fd = -1;
}

static bool is_draft_name(const char *name)
{
	const size_t n = strlen(DRAFT_PREFIX);

	return strncmp(name, DRAFT_PREFIX, n) == 0 &&
	       strspn(name + n, "0123456789abcdef") == DRAFT_DIGITS &&
	       strcmp(name + n + DRAFT_DIGITS, DRAFT_SUFFIX) == 0;
}

int archive_draft_drop_all(struct archive_job *job, const char *folder, struct err *e)
{
	struct buf names = BUF_INIT(0);
	const int r = archive_io_list(job, folder, &names, e);

	/* A draft that cannot be deleted costs only space. */
	buf_each_text (name, &names)
		if (is_draft_name(name))
			ON_DISK(job, unlink(path_in(folder, name).s));
	buf_deinit(&names);
	return r;
}
