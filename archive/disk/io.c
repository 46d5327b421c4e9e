#include "archive/disk/io.h"

#include <fcntl.h>
#include <stdio.h>
#include <strings.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util/clock.h"
#include "util/disk_space.h"
#include "util/libc.h"

#define DRAFT_PREFIX "pinfs-"
#define DRAFT_DIGITS 16
#define DRAFT_SUFFIX ".tmp"
#define LISTING_MAX ((size_t)80 << 20) /* enough for the names of PACKS_MAX packs */
#define ATTEMPTS_MAX 4                 /* for one read */
#define WITNESSES_MAX 8                /* the files of one folder that are tried as a witness */
/* The time for trying them. Without its server, rclone needs half a minute for each read. */
#define WITNESSES_MS 60000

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
		return "use a larger disk, or free space and repeat the command; to shrink the "
		       "archive, remove old snapshots, but not the newest one, and write its path "
		       "to "
		       "archive/prune, which deletes their content";
	case -EACCES:
	case -EPERM:
		return "give the user who runs pinfs access to the archive, as with sudo chown -R";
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

bool archive_io_has_suffix(const char *name, const char *suffix)
{
	const size_t n = strlen(name), suffix_len = strlen(suffix);

	return n >= suffix_len && strcasecmp(name + n - suffix_len, suffix) == 0;
}

static int add_name(void *arg, int folder, const char *name)
{
	struct buf *names = arg;

	return names->len > LISTING_MAX ? -EFBIG : buf_append(names, name, strlen(name) + 1);
}

/* Replaces the bytes of @names from @start on. */
static int list_from(const char *folder, struct buf *names, size_t start)
{
	names->len = start;
	return path_list(folder, add_name, names);
}

int archive_io_list(struct archive_job *job, const char *folder, struct buf *names, struct err *e)
{
	const size_t start = names->len;
	const int r = ON_DISK_RETRYING(job, list_from(folder, names, start));

	return r < 0 ? archive_io_fail(e, r, "list", folder) : 0;
}

int archive_io_sync_folder(struct archive_job *job, const char *folder, struct err *e)
{
	const int r = ON_DISK(job, path_fsync_dir(folder));

	/* Some network file systems have no such call, since their server commits each change. */
	return r == 0 || r == -EINVAL || r == -EOPNOTSUPP ? 0
							  : archive_io_fail(e, r, "sync", folder);
}

/* ---- reading ---- */

int archive_io_open(struct archive_job *job, struct archive_file *file)
{
	const struct path path = path_in(file->folder, file->name);
	struct stat st;
	/* Opening a device or a FIFO could have effects, or wait for ever. */
	int r = ON_DISK_ERRNO(job, stat(path.s, &st));

	if (r < 0)
		return r;
	if (!S_ISREG(st.st_mode))
		return -EBADMSG;
	r = ON_DISK_ERRNO(job, open(path.s, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
	if (r < 0)
		return r;
	file->fd = r;
	file->size = (uint64_t)st.st_size;
	return 0;
}

static void close_file(struct archive_job *job, struct archive_file *file)
{
	if (file->fd >= 0)
		ON_DISK(job, close(file->fd));
	file->fd = -1;
}

/* An interrupted read can leave a wrong size and wrong bytes in the caches of the kernel. */
static int reopen(struct archive_job *job, struct archive_file *file)
{
	struct statx st;
	int r;

	close_file(job, file);
	ON_DISK(job, statx(AT_FDCWD, path_in(file->folder, file->name).s, AT_STATX_FORCE_SYNC,
			   STATX_SIZE, &st));
	r = archive_io_open(job, file);
	if (r == 0)
		ON_DISK(job, posix_fadvise(file->fd, 0, 0, POSIX_FADV_DONTNEED));
	return r;
}

/*
 * EIO can mean a bad sector, an unplugged disk, or a lost connection, and caches answer most other
 * calls in all three cases. A *witness* tells them apart: a file whose first byte the disk supplies
 * before and after the failing read. It stays open meanwhile, so on sshfs it also reveals a
 * reconnect.
 */
static bool is_readable(struct archive_job *job, const struct archive_file *witness)
{
	uint8_t byte;

	ON_DISK(job, posix_fadvise(witness->fd, 0, 0, POSIX_FADV_DONTNEED));
	return ON_DISK(job, path_read_at(witness->fd, &byte, 1, 0)) == 0;
}

/* Returns whether the file can be a witness, and then leaves it open. */
static bool try_witness(struct archive_job *job, const char *folder, const char *name,
			struct archive_file *ret)
{
	struct archive_file witness = { .folder = folder, .name = name, .fd = -1 };

	if (job->is_cancelled || archive_io_open(job, &witness) < 0 || !is_readable(job, &witness))
		close_file(job, &witness);
	ret->fd = witness.fd;
	return witness.fd >= 0;
}

struct candidates {
	unsigned n;
	char names[WITNESSES_MAX][NAME_MAX + 1];
};

static int add_candidate(void *arg, int folder, const char *name)
{
	struct candidates *candidates = arg;

	if (archive_io_has_suffix(name, ".car"))
		snprintf(candidates->names[candidates->n++], NAME_MAX + 1, "%s", name);
	return candidates->n == WITNESSES_MAX;
}

static bool find_witness_in(struct archive_job *job, const char *folder, const char *except,
			    int64_t end_ms, struct archive_file *ret)
{
	struct candidates candidates = { .n = 0 };

	if (clock_mono_ms() < end_ms)
		ON_DISK(job, path_list(folder, add_candidate, &candidates));
	for (unsigned i = 0; i < candidates.n && clock_mono_ms() < end_ms; i++)
		if (strcmp(candidates.names[i], except) != 0 &&
		    try_witness(job, folder, candidates.names[i], ret))
			return true;
	return false;
}

/* Tries @file itself, some packs, and some snapshots. */
static bool find_witness(struct archive_job *job, const struct archive_file *file,
			 struct archive_file *ret)
{
	int64_t end_ms;

	if (try_witness(job, file->folder, file->name, ret))
		return true;
	end_ms = clock_mono_ms() + WITNESSES_MS;
	return find_witness_in(job, file->packs_folder, file->name, end_ms, ret) ||
	       find_witness_in(job, path_in(file->packs_folder, "..").s, file->name, end_ms, ret);
}

static int fail_reading(const struct archive_file *file, int r, struct err *e)
{
	const struct path path = path_in(file->folder, file->name);

	if (r != -EIO)
		return archive_io_fail(e, r, "read", path.s);
	return err_set(e, -ENXIO, "cannot read %.250s: %s; %s", path.s, strerror(EIO),
		       advice_for(-ENXIO));
}

int archive_io_read(struct archive_job *job, struct archive_file *file, archive_read_fn fn,
		    void *arg, struct err *e)
{
	int r = archive_job_check(job, e);

	if (r < 0)
		return r;
	if (file->fd < 0)
		r = archive_io_open(job, file);
	if (r == 0)
		r = fn(arg, file, false);
	for (unsigned n_attempts = 1; r < 0 && r != -ENOMEM; n_attempts++) {
		struct archive_file witness = { .fd = -1 };
		const int before = r;
		bool has_witness, is_online;

		r = archive_job_check(job, e);
		if (r < 0)
			return r;
		if (n_attempts == ATTEMPTS_MAX)
			return fail_reading(file, archive_io_is_outage(before) ? before : -EIO, e);
		has_witness = before == -EIO && find_witness(job, file, &witness);
		r = reopen(job, file);
		if (r == 0)
			r = fn(arg, file, true);
		is_online = has_witness && r == -EIO && is_readable(job, &witness);
		close_file(job, &witness);
		if (r != before)
			continue;
		if (r == -EBADMSG || r == -EUCLEAN || is_online)
			return 0;
		/* Only a connection that has come back and dropped again deserves more patience. */
		if (!has_witness)
			break;
	}
	return r < 0 ? fail_reading(file, r, e) : 1;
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
