/*
 * Converts the local copies of release 8444df97 into the overlay. That release kept these entries
 * in the folder "files" of the data folder:
 *
 *   names/NAME/now    the present file, folder or symbolic link; missing if NAME was removed;
 *   names/NAME/base   a link to the CID of the pin that the copy replaces; missing if NAME is new;
 *   names/NAME/next   a link to the CID of a new pin, which is the base if the pinset has it;
 *   names/NAME/moved  a link to a CID; it says that a missing NAME was moved, not removed;
 *   names/NAME/ended  a link to the CID of the version after which NAME was removed or moved;
 *   names/NAME/user   a link to the ID of the last user who changed NAME;
 *   tmp/              incomplete and obsolete files.
 *
 * Unchanged content was a link to "=" and, in base64, the size of its blocks, its CID, and perhaps
 * a new mode and time. The sticky bit marked a file that a full disk had truncated, or a read-only
 * folder.
 *
 * A copy is deleted when all of it is synced to the redo log. Until then its name is marked as
 * `converted`, so that the next start repeats an interrupted conversion.
 */
#include "content/convert.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "content/internal.h"
#include "content/names.h"
#include "util/base_enc.h"
#include "util/clock.h"
#include "util/varint.h"

#define LOG_AREA "files"
#include "util/log.h"

/* The prefix of a link to a CID. If the target of a user's link begins with this character, the
 * character is doubled. */
#define MARK '='
#define STEP_BYTES ((size_t)1 << 20)

/* ---- links to CIDs ---- */

/* Parses the base64 @text of a link to unchanged content. Sets the base of @ret, and its mode and
 * time if the link overrides them. */
static int parse_unchanged(const char *text, struct inode *ret)
{
	uint8_t all[CID_BYTES_MAX + 3 * VARINT_MAX];
	const int n = base64_decode(text, strlen(text), all, sizeof(all));
	int at = n < 0 ? n : varint_get(all, (size_t)n, 0, &ret->base.blocks);
	const int len = at < 0 ? at : cid_prefix_len(all + at, (size_t)(n - at), NULL);
	int r = len < 0 ? len : cid_from_bytes(all + at, (size_t)len, &ret->base.cid, NULL);
	uint64_t mode, time;

	ret->attr = (struct attr){ .mode = S_IFDIR | 0755, .provisional = true };
	ret->changed = 0;
	if (r < 0 || at + len == n)
		return r;
	at += len;
	r = varint_get(all + at, (size_t)(n - at), 0, &mode);
	if (r > 0)
		r = varint_get(all + at + r, (size_t)(n - at - r), 0, &time);
	if (r < 0)
		return r;
	ret->attr.mode = S_IFDIR | (mode & 0777);
	ret->attr.mtime_ns = ret->attr.ctime_ns = (int64_t)time;
	ret->changed = 1;
	return 0;
}

static int read_target(const char *path, char ret[PATH_MAX])
{
	const ssize_t n = readlink(path, ret, PATH_MAX - 1);

	ret[n < 0 ? 0 : n] = '\0';
	return n < 0 ? -errno : 0;
}

/* Returns whether a link with this @target stands for unchanged content, and is not a user's
 * link. */
static bool is_unchanged(const char *target)
{
	return target[0] == MARK && target[1] != MARK;
}

/* Returns the result @r of read_target if the disk has failed, and 0 otherwise. A file that is not
 * a link gives -EINVAL. */
static int disk_error_of(int r)
{
	return r != -EINVAL && path_error_is_failure(r) ? r : 0;
}

/* Reads the CID from the link @which, such as "base", in the folder @copy. Returns 1, 0 if the link
 * is missing or invalid, or -errno if the disk fails. */
static int read_pin(const char *copy, const char *which, struct cid *ret)
{
	char target[PATH_MAX];
	struct inode inode;
	const int r = read_target(path_in(copy, which).s, target);

	if (r < 0)
		return disk_error_of(r);
	if (!is_unchanged(target) || parse_unchanged(target + 1, &inode) < 0)
		return 0;
	cid_copy(ret, &inode.base.cid);
	return 1;
}

struct copy_listing {
	struct path names;
	int (*each)(void *arg, const char *name, const struct cid *base);
	void *arg;
};

static int pass_copy(void *arg, int folder, const char *name)
{
	const struct copy_listing *listing = arg;
	struct cid base = { .len = 0 };
	const int r = read_pin(path_in(listing->names.s, name).s, "base", &base);

	return r < 0 ? r : listing->each(listing->arg, name, &base);
}

int convert_each_copy(const char *data_folder,
		      int (*each)(void *arg, const char *name, const struct cid *base), void *arg)
{
	struct copy_listing listing = { path_in(data_folder, "files/names"), each, arg };

	return path_lacks(listing.names.s, ".") ? 0
						: path_list(listing.names.s, pass_copy, &listing);
}

/* ---- one copy ---- */

/* Imports the bytes of the file at @path into @inode. */
static int append_file(struct content *content, const struct inode *inode, const char *path)
{
	const int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	uint8_t *bytes = malloc(STEP_BYTES);
	int r = fd < 0 ? -errno : 0;
	off_t at = 0;

	if (r == 0 && !bytes)
		r = -ENOMEM;
	while (r == 0 && (at = lseek(fd, at, SEEK_DATA)) >= 0) { /* Holes are preserved. */
		const off_t left = lseek(fd, at, SEEK_HOLE) - at;
		const size_t n = left > 0 && (size_t)left < STEP_BYTES ? (size_t)left : STEP_BYTES;

		r = content->stopping ? -ESHUTDOWN : path_read_at(fd, bytes, n, (uint64_t)at);
		if (r == 0)
			r = overlay_convert_bytes(&content->overlay, inode, (uint64_t)at, bytes, n);
		at += (off_t)n;
	}
	if (r == 0 && errno != ENXIO)
		r = -errno;
	if (fd >= 0)
		close(fd);
	free(bytes);
	return r;
}

/* Imports one file, folder or symbolic link into the overlay. The caller has set the parent, name
 * and untimed_ns of @inode. */
static int convert_entry(struct content *content, const FTSENT *entry, struct inode *inode)
{
	const struct stat *st = entry->fts_statp;
	const bool is_marked = st->st_mode & S_ISVTX;
	char target[PATH_MAX] = "";
	const char *text;
	int r = S_ISLNK(st->st_mode) ? read_target(entry->fts_accpath, target) : 0;

	text = target + (target[0] == MARK);
	inode->changed = 1;
	inode->attr = (struct attr){
		.mode = overlay_mode(st->st_mode),
		.size = S_ISREG(st->st_mode) ? (uint64_t)st->st_size : strlen(text),
		.mtime_ns = clock_ns_of(st->st_mtim.tv_sec, st->st_mtim.tv_nsec),
		.ctime_ns = clock_ns_of(st->st_ctim.tv_sec, st->st_ctim.tv_nsec),
	};
	if (is_marked && S_ISDIR(st->st_mode))
		inode->attr.mode &= ~(mode_t)S_IWUSR;
	if (is_marked && S_ISREG(st->st_mode))
		inode->draft.flaw = DRAFT_CUT;
	if (r == 0 && is_unchanged(target))
		r = parse_unchanged(text, inode);
	if (r == 0)
		r = overlay_convert_inode(&content->overlay, inode);
	if (r < 0 || inode->attr.size == 0)
		return r;
	if (S_ISREG(st->st_mode))
		return append_file(content, inode, entry->fts_accpath);
	return overlay_convert_bytes(&content->overlay, inode, 0, text, strlen(text));
}

static int count_entry(void *count, int folder, const char *name)
{
	++*(int64_t *)count;
	return 0;
}

/* Imports the tree "now" of the folder @copy under the top-level @name. */
static int convert_tree(struct content *content, const char *copy, const char *name,
			int64_t untimed_ns)
{
	struct path now = path_in(copy, "now");
	FTS *tree = fts_open((char *[]){ now.s, NULL }, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
	FTSENT *entry;
	/* fts_read can take a failed listing for a complete one, so the entries are counted. */
	int64_t unvisited = 0;
	int r = tree ? 0 : -errno;

	while (tree && r == 0 && (entry = fts_read(tree))) {
		const bool is_top = entry->fts_level == 0;
		struct inode inode = { .untimed_ns = untimed_ns };

		if (entry->fts_info == FTS_DP || (is_top && entry->fts_errno == ENOENT))
			continue;
		if (entry->fts_info != FTS_D && entry->fts_info != FTS_F &&
		    entry->fts_info != FTS_SL) {
			r = entry->fts_errno ? -entry->fts_errno : -EINVAL;
			break;
		}
		inode.parent = is_top ? OVERLAY_ROOT : (uint64_t)entry->fts_parent->fts_number;
		snprintf(inode.name, sizeof(inode.name), "%s", is_top ? name : entry->fts_name);
		r = content->stopping ? -ESHUTDOWN : convert_entry(content, entry, &inode);
		entry->fts_number = (long)inode.number;
		unvisited -= !is_top;
		if (r == 0 && entry->fts_info == FTS_D)
			r = path_list(entry->fts_accpath, count_entry, &unvisited);
	}
	if (tree)
		fts_close(tree);
	return r == 0 && unvisited != 0 ? -EIO : r;
}

/* Builds the state of the top-level @name from the links in the folder @copy. */
static int read_state(struct content *content, const char *copy, const char *name,
		      struct name_state *ret)
{
	char user[PATH_MAX];
	struct cid cid;
	int r;

	*ret = (struct name_state){ .borrows = true, .uid = getuid() };
	r = read_pin(copy, "base", &ret->base);
	if (r < 0)
		return r;
	cid_copy(&ret->origin, &ret->base);
	r = read_pin(copy, "next", &cid);
	if (r < 0)
		return r;
	if (r == 1 && name_use(content, name, &cid) <= NAME_HAD)
		cid_copy(&ret->base, &cid);
	r = read_pin(copy, "moved", &cid);
	if (r < 0)
		return r;
	ret->moved = r == 1;
	r = read_pin(copy, "ended", &cid);
	if (r < 0)
		return r;
	ret->ended = r == 1 && cid_equal(&cid, &ret->base);
	r = read_target(path_in(copy, "user").s, user);
	if (r == 0)
		ret->uid = (uid_t)strtoul(user, NULL, 10);
	return disk_error_of(r);
}

/* Returns whether the redo log has changes of @name that exist nowhere else. That excludes stored
 * changes and the remains of an interrupted conversion, whose first batch has neither the mark
 * `converted` nor an entry. */
static bool has_own_changes(const struct map *map, const char *name, const struct name_state *state)
{
	if (state->converted)
		return false;
	return state->version_seq != 0 ||
	       (name_state_is_unstored(state) && entry_find(map, OVERLAY_ROOT, name));
}

/* Chooses the top-level name for a local copy. If the redo log has changes of @name too, both are
 * kept, and the copy is called "converted-N-NAME". */
static int choose_name(struct content *content, const char *name, char ret[NAME_MAX + 1])
{
	struct name_state state;

	strcpy(ret, name);
	for (unsigned n = 1; name_state_find(content->overlay.log.map, ret, &state); n++) {
		if (!has_own_changes(content->overlay.log.map, ret, &state))
			return overlay_convert_cancel(&content->overlay, ret);
		snprintf(ret, NAME_MAX + 1, "converted-%u-%s", n,
			 strlen(name) <= 200 ? name : "copy");
	}
	return 0;
}

static void remove_tree(struct path path)
{
	FTS *tree = fts_open((char *[]){ path.s, NULL }, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
	const FTSENT *entry;

	while (tree && (entry = fts_read(tree)))
		if (entry->fts_info != FTS_D)
			remove(entry->fts_accpath);
	if (tree)
		fts_close(tree);
}

/* Converts one local copy, and deletes it once the redo log is synced. A copy that cannot be
 * converted stays, and is reported in health/problems. */
static int convert_copy(void *arg, const char *name, const struct cid *base)
{
	struct content *content = arg;
	const struct path names = path_in(content->data_folder, "files/names"),
			  copy = path_in(names.s, name);
	const struct path tmp = path_in(content->data_folder, "files/tmp");
	char new_name[NAME_MAX + 1];
	struct name_state state;
	struct named_pin pin;
	int r = choose_name(content, name, new_name);

	if (r < 0)
		return r;
	r = read_state(content, copy.s, name, &state);
	if (r < 0)
		return r;
	if (name_find(content, NULL, name, &pin) < 0)
		pin.time_ns = content->overlay.now_ns;
	r = overlay_convert_begin(&content->overlay, new_name, &state);
	if (r == 0)
		r = convert_tree(content, copy.s, new_name, pin.time_ns);
	if (r == 0)
		r = redo_sync(&content->overlay.log);
	if (r == 0 && rename(copy.s, tmp.s) < 0)
		r = -errno;
	if (r < 0) {
		err_set(&content->log.unconverted, r,
			"files/%s lacks the changes that an earlier release has left in %s: they "
			"cannot be converted (%s). Remove the cause, and restart pinfs",
			name, copy.s, strerror(-r));
		log_warn("%s", content->log.unconverted.msg);
		return overlay_convert_cancel(&content->overlay, new_name);
	}
	r = path_fsync_dir(names.s);
	remove_tree(tmp);
	return r;
}

int convert_local_copies(struct content *content, struct err *e)
{
	struct name_state state;
	int r;

	remove_tree(path_in(content->data_folder, "files/tmp"));
	r = convert_each_copy(content->data_folder, convert_copy, content);
	list_each_entry (const struct change, change, &content->overlay.changes.all, link)
		if (r == 0 && name_state_find(content->overlay.log.map, change->name, &state) &&
		    state.converted)
			r = overlay_convert_end(&content->overlay, change->name);
	rmdir(path_in(content->data_folder, "files/names").s);
	return r < 0 ? err_sys(e, r, "cannot convert the changes that an earlier release has left")
		     : 0;
}
