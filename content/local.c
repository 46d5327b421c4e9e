#include "content/local.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "util/base_enc.h"
#include "util/clock.h"
#include "util/path.h"
#include "util/varint.h"

#define OLD "old" /* folder in tmp/ */
#define USER "/user"
#define MARK '=' /* before a CID; links of users that begin with it get a second one */

static int open_folder(int parent, const char *name)
{
	int fd;

	if (mkdirat(parent, name, 0700) < 0 && errno != EEXIST)
		return -errno;
	fd = openat(parent, name, O_PATH | O_DIRECTORY | O_CLOEXEC);
	return fd < 0 ? -errno : fd;
}

int local_open(struct local *l, const char *data_folder, bool create, struct err *e)
{
	const struct path folder = path_in(data_folder, "files");
	int at, r;

	*l = (struct local){ .names = -1, .tmp = -1 };
	if (!create && access(folder.s, F_OK) < 0)
		return 0;
	r = at = open_folder(AT_FDCWD, folder.s);
	if (r >= 0) {
		local_remove(at, "tmp");
		r = l->names = open_folder(at, "names");
	}
	if (r >= 0)
		r = l->tmp = open_folder(at, "tmp");
	if (at >= 0)
		close(at);
	if (r >= 0)
		return 0;
	local_close(l);
	return err_sys(e, r, "cannot use the folder %s", folder.s);
}

void local_close(struct local *l)
{
	if (l->names >= 0)
		close(l->names);
	if (l->tmp >= 0)
		close(l->tmp);
	l->names = l->tmp = -1;
}

/* ---- entries ---- */

static ssize_t read_target(int folder, const char *path, char out[PATH_MAX])
{
	ssize_t n = readlinkat(folder, path, out, PATH_MAX - 1);

	if (n < 0)
		return -errno;
	out[n] = '\0';
	return n;
}

/* The text after the mark: the size of the blocks and the CID, so short that most file systems keep
 * it in the inode; and mode and time, if they are others than those of the content. */
#define TEXT_BYTES_MAX (CID_BYTES_MAX + 3 * VARINT_MAX)

static int parse(const char *text, struct local_entry *ret)
{
	uint8_t all[TEXT_BYTES_MAX];
	int n = base64_decode(text, strlen(text), all, sizeof(all));
	int at = n < 0 ? n : varint_get(all, (size_t)n, 0, &ret->size);
	int len = at < 0 ? at : cid_prefix_len(all + at, (size_t)(n - at), NULL);
	int r = len < 0 ? len : cid_from_bytes(all + at, (size_t)len, &ret->cid, NULL);
	uint64_t mode, time;

	if (r < 0 || at + len == n)
		return r;
	at += len;
	r = varint_get(all + at, (size_t)(n - at), 0, &mode);
	if (r > 0)
		r = varint_get(all + at + r, (size_t)(n - at - r), 0, &time);
	if (r < 0)
		return r;
	ret->st.st_mode = (mode_t)mode;
	ret->st.st_mtim = clock_timespec((int64_t)time);
	return 0;
}

int local_find(int folder, const char *path, struct local_entry *ret)
{
	char target[PATH_MAX];
	ssize_t n = read_target(folder, path, target);

	if (n < 0 && n != -EINVAL)
		return (int)n;
	ret->st = (struct stat){ 0 };
	ret->unchanged = n > 1 && target[0] == MARK && target[1] != MARK;
	if (ret->unchanged)
		return parse(target + 1, ret) < 0 ? -EIO : 0;
	if (fstatat(folder, path, &ret->st, AT_SYMLINK_NOFOLLOW) < 0)
		return -errno;
	ret->st.st_size -= n > 0 && target[0] == MARK;
	return 0;
}

int local_put_unchanged(int folder, const char *path, const struct cid *cid, uint64_t size,
			const struct stat *st)
{
	struct buf text = BUF_INIT(PATH_MAX - 1);
	uint8_t all[TEXT_BYTES_MAX];
	size_t n = varint_put(all, size);
	int r = buf_byte(&text, MARK);

	memcpy(all + n, cid->bytes, cid->len);
	n += cid->len;
	if (st && st->st_mode) {
		n += varint_put(all + n, st->st_mode);
		n += varint_put(all + n,
				(uint64_t)clock_ns_of(st->st_mtim.tv_sec, st->st_mtim.tv_nsec));
	}
	if (r == 0)
		r = base64_encode(&text, all, n);
	if (r == 0)
		r = buf_terminate(&text);
	if (r == 0 && symlinkat((const char *)text.data, folder, path) < 0)
		r = -errno;
	buf_deinit(&text);
	return r;
}

int local_put_link(int folder, const char *path, const char *target)
{
	char marked[PATH_MAX + 1];

	snprintf(marked, sizeof(marked), "%s%s", target[0] == MARK ? "=" : "", target);
	return symlinkat(marked, folder, path) < 0 ? -errno : 0;
}

int local_read_link(int folder, const char *path, struct buf *out)
{
	char target[PATH_MAX];
	ssize_t n = read_target(folder, path, target);

	return n < 0 ? (int)n : buf_str(out, target + (target[0] == MARK));
}

DIR *local_open_folder(const struct local *l, const char *path)
{
	int fd = openat(l->names, path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	DIR *dir = fd < 0 ? NULL : fdopendir(fd);

	if (fd >= 0 && !dir)
		close(fd);
	return dir;
}

/* ---- modes ---- */

#define READ_ONLY S_ISVTX /* mode of a folder that its owner must not change */

mode_t local_mode(mode_t shown)
{
	mode_t mode = (shown & (S_IFMT | 0777)) | 0400;

	return !S_ISDIR(mode) ? mode : mode | 0700 | (mode & 0200 ? 0 : READ_ONLY);
}

mode_t local_shown_mode(mode_t mode)
{
	bool read_only = S_ISDIR(mode) && mode & READ_ONLY;

	return mode & (S_IFMT | 0777) & ~(mode_t)(read_only ? 0200 : 0);
}

int local_open_file(const struct local *l, const char *path)
{
	const int flags = O_RDWR | O_NOFOLLOW | O_CLOEXEC;
	int fd = openat(l->names, path, flags);
	struct stat st;

	if (fd >= 0 || errno != EACCES)
		return fd < 0 ? -errno : fd;
	if (fstatat(l->names, path, &st, AT_SYMLINK_NOFOLLOW) < 0 || !S_ISREG(st.st_mode) ||
	    fchmodat(l->names, path, st.st_mode | 0200, 0) < 0)
		return -EACCES;
	fd = openat(l->names, path, flags);
	if (fd < 0)
		return -errno;
	fchmod(fd, st.st_mode);
	return fd;
}

/* ---- changes ---- */

void local_new_name(struct local *l, char ret[LOCAL_TMP_MAX])
{
	snprintf(ret, LOCAL_TMP_MAX, "%u", atomic_fetch_add(&l->n_tmp, 1));
}

int local_replace(struct local *l, const char *tmp, const char *path)
{
	struct stat entry, folder = { 0 };
	char parent[PATH_MAX];
	bool existed;

	snprintf(parent, sizeof(parent), "%.*s", (int)(strrchr(path, '/') - path), path);
	existed = fstatat(l->names, path, &entry, AT_SYMLINK_NOFOLLOW) == 0 &&
		  fstatat(l->names, parent, &folder, 0) == 0;
	if (renameat(l->tmp, tmp, l->names, path) < 0) {
		/* A folder in place of a symbolic link. */
		if (errno != ENOTDIR || renameat2(l->tmp, tmp, l->names, path, RENAME_EXCHANGE) < 0)
			return -errno;
		unlinkat(l->tmp, tmp, 0);
	}
	if (existed) /* for programs, the folder has not changed */
		utimensat(l->names, parent,
			  (struct timespec[2]){ { .tv_nsec = UTIME_OMIT }, folder.st_mtim }, 0);
	return 0;
}

int local_set_unchanged(struct local *l, const char *path, const struct cid *cid, uint64_t size,
			const struct stat *st)
{
	char tmp[LOCAL_TMP_MAX];
	int r;

	local_new_name(l, tmp);
	r = local_put_unchanged(l->tmp, tmp, cid, size, st);
	return r == 0 ? local_replace(l, tmp, path) : r;
}

int local_remove(int folder, const char *path)
{
	char full[PATH_MAX + 32], *paths[] = { full, NULL };
	const FTSENT *x;
	FTS *tree;
	int r = 0;

	snprintf(full, sizeof(full), "/proc/self/fd/%d/%s", folder, path);
	tree = fts_open(paths, FTS_PHYSICAL | FTS_NOCHDIR | FTS_NOSTAT, NULL);
	if (!tree)
		return -errno;
	while ((x = fts_read(tree))) {
		if (x->fts_info == FTS_D)
			continue;
		if (x->fts_info == FTS_DNR || x->fts_info == FTS_ERR)
			r = -x->fts_errno;
		else if (remove(x->fts_accpath) < 0 && errno != ENOENT)
			r = -errno;
	}
	fts_close(tree);
	return r;
}

/* ---- names ---- */

int local_create(struct local *l, const char *name, const struct cid *cid)
{
	char tmp[LOCAL_TMP_MAX], path[LOCAL_TMP_MAX + 8];
	int r;

	local_new_name(l, tmp);
	if (mkdirat(l->tmp, tmp, 0700) < 0)
		return -errno;
	snprintf(path, sizeof(path), "%s" LOCAL_NOW, tmp);
	r = cid_defined(cid) ? local_put_unchanged(l->tmp, path, cid, 0, NULL) : 0;
	snprintf(path, sizeof(path), "%s" LOCAL_BASE, tmp);
	if (r == 0 && cid_defined(cid))
		r = local_put_unchanged(l->tmp, path, cid, 0, NULL);
	if (r == 0 && renameat(l->tmp, tmp, l->names, name) < 0)
		r = -errno;
	if (r < 0)
		local_remove(l->tmp, tmp);
	return r;
}

int64_t local_since(const struct local *l, const char *name)
{
	struct statx st;

	if (statx(l->names, name, 0, STATX_BTIME, &st) < 0 || !(st.stx_mask & STATX_BTIME))
		return 0;
	return st.stx_btime.tv_sec;
}

int local_discard(struct local *l, const char *name)
{
	char to[sizeof(OLD) + LOCAL_TMP_MAX];

	if (mkdirat(l->tmp, OLD, 0700) < 0 && errno != EEXIST)
		return -errno;
	strcpy(to, OLD "/");
	local_new_name(l, to + strlen(to));
	return renameat(l->names, name, l->tmp, to) < 0 ? -errno : 0;
}

void local_take_discarded(struct local *l, char ret[LOCAL_TMP_MAX])
{
	local_new_name(l, ret);
	renameat(l->tmp, OLD, l->tmp, ret);
}

int local_now(const struct local *l, const char *name, struct local_entry *ret)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s" LOCAL_NOW, name);
	return local_find(l->names, path, ret);
}

int local_pin(const struct local *l, const char *name, const char *which, struct cid *ret)
{
	struct local_entry e;
	char path[PATH_MAX];
	int r;

	snprintf(path, sizeof(path), "%s%s", name, which);
	r = local_find(l->names, path, &e);
	if (r == 0)
		cid_copy(ret, &e.cid);
	return r;
}

int local_set_pin(struct local *l, const char *name, const char *which, const struct cid *cid)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s%s", name, which);
	if (!cid_defined(cid))
		return unlinkat(l->names, path, 0) < 0 && errno != ENOENT ? -errno : 0;
	return local_set_unchanged(l, path, cid, 0, NULL);
}

int local_user(const struct local *l, const char *name, uid_t *ret)
{
	char path[PATH_MAX], text[PATH_MAX];
	ssize_t n;

	snprintf(path, sizeof(path), "%s" USER, name);
	n = read_target(l->names, path, text);
	if (n > 0)
		*ret = (uid_t)strtoul(text, NULL, 10);
	return n < 0 ? (int)n : 0;
}

int local_set_user(struct local *l, const char *name, uid_t uid)
{
	char path[PATH_MAX], text[16];

	snprintf(path, sizeof(path), "%s" USER, name);
	snprintf(text, sizeof(text), "%u", uid);
	unlinkat(l->names, path, 0);
	return symlinkat(text, l->names, path) < 0 ? -errno : 0;
}

int local_sync(const struct local *l)
{
	int fd = openat(l->names, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int r = fd < 0 || syncfs(fd) < 0 ? -errno : 0;

	if (fd >= 0)
		close(fd);
	return r;
}
