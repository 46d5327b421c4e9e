/*
 * Changes: each is one system call in the local copy of its pin, after the folders that lead to it,
 * and a file that is written to, have been copied there.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "content/internal.h"
#include "util/clock.h"

/* What a task has copied so far, since it runs several times. */
struct edit {
	struct listing listing; /* of a folder */
	struct reader reader;   /* of a file */
	int from;               /* a local file, instead of @reader; or -1 */
	uint64_t off;
	int fd; /* in tmp/ */
	char tmp[LOCAL_TMP_MAX];
};

static struct edit *edit_of(struct content_task *t)
{
	if (!t->edit) {
		t->edit = calloc(1, sizeof(*t->edit));
		if (t->edit)
			t->edit->from = t->edit->fd = -1;
	}
	return t->edit;
}

void edit_end(struct content_task *t)
{
	struct edit *e = t->edit;

	if (!e)
		return;
	listing_deinit(&e->listing);
	if (e->from >= 0)
		close(e->from);
	if (e->fd >= 0) {
		close(e->fd);
		unlinkat(t->content->local.tmp, e->tmp, 0);
	}
	free(e);
	t->edit = NULL;
}

/* ---- copies ---- */

static int set_attr(int fd, const char *path, const struct attr *a)
{
	struct timespec times[2] = { { .tv_nsec = UTIME_OMIT }, clock_timespec(a->mtime_ns) };

	if (fchmodat(fd, path, local_mode(a->mode), 0) < 0 || utimensat(fd, path, times, 0) < 0)
		return -errno;
	return 0;
}

static int put_entries(struct local *l, const char *tmp, const struct listing *all)
{
	const struct entry *e = (const struct entry *)(const void *)all->entries.data;
	size_t n = all->entries.len / sizeof(*e);
	char name[NAME_MAX + 1];
	struct cid cid;
	int r = 0, fd;

	if (mkdirat(l->tmp, tmp, 0700) < 0)
		return -errno;
	fd = openat(l->tmp, tmp, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	for (size_t i = 0; r == 0 && i < n; i++) {
		memcpy(name, all->bytes.data + e[i].at + e[i].cid_len, e[i].name_len);
		name[e[i].name_len] = '\0';
		r = cid_from_bytes(all->bytes.data + e[i].at, e[i].cid_len, &cid, NULL);
		if (r == 0)
			r = local_put_unchanged(fd, name, &cid, e[i].size, NULL);
	}
	close(fd);
	return r;
}

int edit_expand(struct content_task *t, struct place *p)
{
	struct local *l = &t->content->local;
	struct edit *e = edit_of(t);
	char tmp[LOCAL_TMP_MAX];
	struct unixfs u;
	struct attr a;
	int r;

	if (!e)
		return -ENOMEM;
	r = listing_load(t, &e->listing, p);
	if (r == 0)
		r = block_get(t, &p->cid, 0, &u);
	if (r == CONTENT_WAIT)
		return r;
	if (r == 0 && e->listing.omits)
		r = err_set(&t->error, -EILSEQ,
			    "the folder has names that no file can have, and a change would lose "
			    "them");
	if (r == 0) {
		attr_of_block(&u, p->pin_ns, &a);
		local_new_name(l, tmp);
		r = put_entries(l, tmp, &e->listing);
		if (r == 0)
			r = set_attr(l->tmp, tmp, &a);
		if (r == 0)
			r = local_replace(l, tmp, p->path);
		if (r < 0)
			local_remove(l->tmp, tmp);
	}
	if (r == 0)
		r = place_local(t->content, p);
	return r;
}

/* ---- files ---- */

#define FILL_STEP ((size_t)1 << 20)
#define FILL_TURN 16 /* steps, after which other tasks have their turn */

static int fill_step(struct content_task *t, struct edit *e)
{
	struct buf out = BUF_INIT(0);
	ssize_t n = 0;
	int r = 0;

	if (e->from >= 0) {
		n = copy_file_range(e->from, NULL, e->fd, NULL, FILL_STEP, 0);
	} else {
		r = reader_get(t, &e->reader, e->off, FILL_STEP, &out);
		if (r == 0)
			n = pwrite(e->fd, out.data, out.len, (off_t)e->off);
	}
	if (r == 0 && n <= 0)
		r = n < 0 ? -errno : e->from >= 0 ? -ESTALE : -ENOSPC;
	e->off += r == 0 ? (uint64_t)n : 0;
	buf_deinit(&out);
	return r;
}

/* Copies the file @p, or makes an empty one, in place of what is at the path @to; NULL: without a
 * name. The task has it open. @durable: the file is on disk, and the copy has to be as well. */
static int fill(struct content_task *t, const struct place *p, const struct attr *a, bool empty,
		const char *to, bool durable)
{
	struct local *l = &t->content->local;
	struct edit *e = edit_of(t);
	int r = 0;

	if (!e)
		return -ENOMEM;
	if (e->fd < 0) {
		local_new_name(l, e->tmp);
		e->fd = openat(l->tmp, e->tmp, O_CREAT | O_EXCL | O_RDWR | O_CLOEXEC, 0600);
		if (e->fd < 0)
			return -errno;
		e->reader.size = empty ? 0 : a->size;
		if (p->kind == PLACE_CONTENT)
			cid_copy(&e->reader.cid, &p->cid);
		else
			e->from = local_open_file(l, p->path);
		if (p->kind == PLACE_LOCAL && e->from < 0)
			return e->from;
	}
	for (unsigned i = 0; r == 0 && e->off < e->reader.size; i++)
		r = i == FILL_TURN ? task_again(t) : fill_step(t, e);
	if (r == 0)
		r = set_attr(l->tmp, e->tmp, a);
	if (r == 0 && to && durable && e->off > 0)
		r = wait_for_disk(t, e->fd);
	if (r == 0)
		r = to ? local_replace(l, e->tmp, to) : unlinkat(l->tmp, e->tmp, 0);
	return r;
}

static void take_file(struct node *n, int fd, bool cut)
{
	if (n->fd >= 0)
		close(n->fd);
	n->fd = fd;
	n->local = true;
	if (cut && !n->cut)
		n->cut_at = UINT64_MAX;
	n->cut = cut;
}

int edit_open(struct content *c, struct node *n, const struct place *p)
{
	int fd = local_open_file(&c->local, p->path);

	if (fd >= 0)
		take_file(n, fd, p->kind == PLACE_LOCAL && p->st.st_mode & LOCAL_CUT);
	return fd < 0 ? fd : 0;
}

static void set_cut(struct node *n, bool cut)
{
	struct stat st;

	if (cut != n->cut && fstat(n->fd, &st) == 0 &&
	    fchmod(n->fd, cut ? st.st_mode | LOCAL_CUT : st.st_mode & ~LOCAL_CUT) == 0)
		n->cut = cut;
}

static int resize(struct node *n, off_t size)
{
	if (ftruncate(n->fd, size) < 0)
		return -errno;
	set_cut(n, false);
	return 0;
}

bool edit_has_file(const struct node *n)
{
	return n->fd >= 0 && n->local && (n->writers > 0 || n->opens == 0 || n->gone);
}

static int open_copy(struct content_task *t, struct node *n, bool empty)
{
	struct place p = { .kind = PLACE_CONTENT };
	int r = 0;

	if (n->gone)
		node_cid(n, &p.cid);
	else
		r = tree_find(t, n, true, &p);
	if (r == 0 && p.kind == PLACE_LOCAL)
		return edit_open(t->content, n, &p);
	if (r == 0)
		r = fill(t, &p, &n->attr, empty, n->gone ? NULL : p.path, true);
	if (r == 0) {
		take_file(n, t->edit->fd, false);
		t->edit->fd = -1;
	}
	return r;
}

int edit_check_format(struct content_task *t, const struct node *n)
{
	if (!n->attr.opaque)
		return 0;
	return err_set(&t->error, -EPERM,
		       "this content is no UnixFS file but another format, such as dag-cbor, and a "
		       "change would drop its links: change a copy that cp has made");
}

int edit_file(struct content_task *t, struct node *n, bool empty)
{
	const struct node *top = n->gone ? NULL : node_top(t->content, n);
	int r = n->stale ? -ESTALE : edit_check_format(t, n);

	if (r == 0 && top)
		r = change_begin(t, top->name);
	if (r == 0 && !edit_has_file(n))
		r = open_copy(t, n, empty);
	if (r == 0 && empty)
		r = resize(n, 0);
	n->synced = false;
	if (r == 0)
		change_note(t->content, n);
	return r;
}

int content_write(struct content_task *t)
{
	struct node *n = node_find(t->content, t->open->node);
	const size_t size = t->buf.len;
	int r = n ? edit_file(t, n, false) : -ESTALE;
	ssize_t w;

	if (r != 0)
		return r;
	w = pwrite(n->fd, t->buf.data, size, (off_t)t->off);
	r = w < 0 ? -errno : w == 0 && size > 0 ? -ENOSPC : 0;
	t->buf.len = r == 0 ? (size_t)w : 0; /* perhaps a part, as with write(2) */
	if (n->cut && n->cut_at - t->off < t->buf.len)
		set_cut(n, false);
	if (!n->cut && t->buf.len < size) {
		n->cut_at = t->off + t->buf.len;
		set_cut(n, true);
	}
	return r < 0 ? err_sys(&t->error, r, "cannot write to the data folder of this peer") : 0;
}

int content_allocate(struct content_task *t)
{
	struct node *n = node_find(t->content, t->open->node);
	int r = n ? edit_file(t, n, false) : -ESTALE;

	if (r != 0)
		return r;
	return fallocate(n->fd, t->flags, (off_t)t->off, (off_t)t->size) < 0 ? -errno : 0;
}

/* Gives unchanged content another mode or time. */
static int set_unchanged(struct content *c, struct node *n, const struct place *p, mode_t mode,
			 const struct timespec *time)
{
	struct stat st = { .st_mode = mode, .st_mtim = *time };
	int r;

	if (time->tv_nsec == UTIME_NOW)
		st.st_mtim = clock_timespec(clock_now_ns());
	else if (time->tv_nsec == UTIME_OMIT)
		st.st_mtim = clock_timespec(n->attr.mtime_ns);
	r = local_set_unchanged(&c->local, p->path, &p->cid, p->size, &st);
	if (r == 0) {
		n->attr.mode = mode;
		n->attr.mtime_ns = clock_ns_of(st.st_mtim.tv_sec, st.st_mtim.tv_nsec);
	}
	return r;
}

int content_set_attr(struct content_task *t)
{
	struct timespec times[2] = { { .tv_nsec = UTIME_OMIT }, { .tv_nsec = UTIME_OMIT } };
	struct node *n = node_find(t->content, t->node);
	const struct local *l = &t->content->local;
	const unsigned set = t->set;
	struct place p;
	mode_t mode;
	bool open;
	int r;

	if (!n || !set)
		return content_attr(t);
	r = edit_check_format(t, n);
	if (r < 0)
		return r;
	if (set & CONTENT_TIME)
		times[1] = t->st.st_mtim;
	open = set & CONTENT_SIZE || edit_has_file(n) || (n->gone && n->opens > 0);
	if (S_ISDIR(n->attr.mode))
		r = place_of(t, t->node, true, &p);
	else
		r = open ? edit_file(t, n, false) : tree_find(t, n, true, &p);
	if (r != 0)
		return r;
	mode = n->attr.mode;
	if (set & CONTENT_MODE && !S_ISLNK(mode))
		mode = local_mode((mode & S_IFMT) | (t->st.st_mode & 0777));
	if (open) {
		r = set & CONTENT_SIZE ? resize(n, t->st.st_size) : 0;
		mode |= n->cut ? LOCAL_CUT : 0;
		if (r == 0 &&
		    ((set & CONTENT_MODE && fchmod(n->fd, mode) < 0) || futimens(n->fd, times) < 0))
			r = -errno;
		node_close(n);
	} else if (p.kind == PLACE_CONTENT) {
		r = set_unchanged(t->content, n, &p, mode, &times[1]);
	} else {
		mode |= S_ISREG(mode) ? p.st.st_mode & LOCAL_CUT : 0;
		if ((set & CONTENT_MODE && !S_ISLNK(mode) &&
		     fchmodat(l->names, p.path, mode, 0) < 0) ||
		    utimensat(l->names, p.path, times, AT_SYMLINK_NOFOLLOW) < 0)
			r = -errno;
	}
	if (r < 0)
		return r;
	if (t->is_guest && set & CONTENT_MODE)
		n->guest = t->uid;
	change_note(t->content, n);
	return content_attr(t);
}

/* ---- names ---- */

static void uncount_removal(struct content *c, struct change *x)
{
	if (x && x->counted) {
		c->cluster.uncount_removal(c->cluster.arg);
		x->counted = false;
	}
}

/* After a system call on @p. A name that was removed and is made again has been edited. */
static int made(struct content_task *t, const struct place *p, int result)
{
	if (result < 0)
		return -errno;
	uncount_removal(t->content, change_note_path(t->content, p->path));
	return 0;
}

/* Looks up the entry that the task has made. */
static int look_up_new(struct content_task *t)
{
	int r = content_lookup(t);

	if (r == 0 && t->is_guest)
		t->found.guest = node_find(t->content, t->found.st.st_ino)->guest = t->uid;
	return r;
}

static int new_entry(struct content_task *t, uint64_t dir, const char *name, struct place *p)
{
	int r = place_entry(t, dir, name, true, p);

	return r == 0 ? -EEXIST : r == -ENOENT && *p->path ? 0 : r;
}

int content_make(struct content_task *t)
{
	const mode_t mode = t->st.st_mode;
	struct place p;
	int names, r = new_entry(t, t->node, t->name, &p);

	if (r != 0)
		return r;
	names = t->content->local.names; /* the first change has opened it */
	if (S_ISLNK(mode))
		r = local_put_link(names, p.path, (const char *)t->buf.data);
	else if (S_ISDIR(mode))
		r = mkdirat(names, p.path, 0700);
	else
		r = mknodat(names, p.path, S_IFREG | 0600, 0);
	r = made(t, &p, r);
	if (r == 0 && !S_ISLNK(mode) && fchmodat(names, p.path, local_mode(mode), 0) < 0)
		r = -errno;
	return r == 0 ? look_up_new(t) : r;
}

int content_create(struct content_task *t)
{
	const uint64_t folder = t->node;
	int r = content_make(t);

	if (r != 0)
		return r;
	t->node = t->found.st.st_ino;
	r = content_open_file(t);
	t->node = folder;
	if (r != 0)
		content_forget(t->content, t->found.st.st_ino, 1);
	return r;
}

/* Copies a symbolic link, since a rename does nothing if both names have the same inode. The target
 * is copied as it is stored, with its mark. */
static int copy_link(int names, const struct place *from, const char *to)
{
	const struct timespec times[2] = { { .tv_nsec = UTIME_OMIT }, from->st.st_mtim };
	char target[PATH_MAX] = "";

	if (readlinkat(names, from->path, target, sizeof(target) - 1) < 0 ||
	    symlinkat(target, names, to) < 0 ||
	    utimensat(names, to, times, AT_SYMLINK_NOFOLLOW) < 0)
		return -errno;
	return 0;
}

static int link_to(struct content_task *t, struct node *n, uint64_t dir, const char *name)
{
	const struct local *l = &t->content->local;
	struct place from, to;
	struct change *x;
	int r = n ? tree_find(t, n, false, &from) : -ESTALE;

	if (r == 0)
		r = new_entry(t, dir, name, &to);
	if (r == 0 && from.kind != PLACE_LOCAL)
		r = local_put_unchanged(l->names, to.path, &from.cid, from.size, &from.st);
	else if (r == 0)
		r = S_ISLNK(from.st.st_mode) ? copy_link(l->names, &from, to.path)
					     : fill(t, &from, &n->attr, false, to.path, n->synced);
	x = r == 0 ? change_note_path(t->content, to.path) : NULL;
	uncount_removal(t->content, x);
	if (x && from.kind != PLACE_LOCAL) { /* it can be that of any earlier version */
		x->safe_until = x->version.until = 0;
		x->borrows = true;
	}
	return r;
}

int content_link(struct content_task *t)
{
	int r = link_to(t, node_find(t->content, t->other), t->node, t->name);

	return r == 0 ? look_up_new(t) : r;
}

/* Before rm of a name of the root. 1: it counts for the mass-removal limit. */
static int begin_removal(struct content_task *t)
{
	static const struct cid none = { .len = 0 };
	struct content *c = t->content;
	struct named_pin shown, present;
	struct cid base;
	int r = local_set_pin(&c->local, t->name, LOCAL_MOVED, &none);

	if (r < 0 || local_pin(&c->local, t->name, LOCAL_BASE, &base) < 0)
		return r;
	/* If the name shows its last complete version, the present one is removed all the same. */
	if (name_find(c, NULL, t->name, &shown) == 0 && cid_equal(&shown.cid, &base) &&
	    name_present(c, t->name, &present) == 0 && name_use(c, t->name, &base) != NAME_SHOWS) {
		cid_copy(&base, &present.cid);
		r = local_set_pin(&c->local, t->name, LOCAL_BASE, &base);
	}
	if (r == 0)
		r = local_set_pin(&c->local, t->name, LOCAL_ENDED, &base);
	return r < 0 ? r : c->cluster.count_removal(c->cluster.arg, &base, &t->error);
}

/* Before rm of stored content in a folder: rm -r must not empty a folder that it cannot remove. */
static int check_removal(struct content_task *t)
{
	struct content *c = t->content;
	const struct node *top = node_top(c, node_find(c, t->node));
	struct cid base;

	if (!top || local_pin(&c->local, top->name, LOCAL_BASE, &base) < 0)
		return 0;
	return c->cluster.check_removal(c->cluster.arg, &base, &t->error);
}

static int remove_entry(struct content_task *t)
{
	struct content *c = t->content;
	struct place p;
	int counts = 0, r = place_entry(t, t->node, t->name, true, &p);

	if (r == 0 && t->node != CONTENT_ROOT && p.kind == PLACE_CONTENT)
		r = check_removal(t);
	if (r == 0 && t->flags & AT_REMOVEDIR && p.kind == PLACE_CONTENT)
		r = edit_expand(t, &p);
	if (r == 0 && t->node == CONTENT_ROOT)
		counts = begin_removal(t);
	if (r != 0 || counts < 0)
		return r != 0 ? r : counts;
	r = made(t, &p, unlinkat(c->local.names, p.path, t->flags));
	if (counts && r < 0)
		c->cluster.uncount_removal(c->cluster.arg);
	else if (counts)
		change_at(c, p.path)->counted = true;
	return r;
}

int content_remove(struct content_task *t)
{
	struct node *folder = node_find(t->content, t->node);
	struct node *n = node_named(t->content, t->node, t->name);
	int r;

	if (folder && folder->attr.versions)
		return earlier_remove(t, folder);
	if (n && n->attr.versions)
		return earlier_remove_folder(t, n);
	r = remove_entry(t);
	if (r == 0 && n)
		node_remove(t->content, n);
	return r;
}

/* Before a name of the root is moved: its pin must not count as removed. A file is moved aside each
 * time an editor saves it, so only a folder ends that way. */
static int note_moved(struct content *c, const char *name, const struct node *n)
{
	struct cid base;
	int r;

	if (local_pin(&c->local, name, LOCAL_BASE, &base) < 0)
		return 0;
	r = local_set_pin(&c->local, name, LOCAL_MOVED, &base);
	return r == 0 && n && S_ISDIR(n->attr.mode)
		   ? local_set_pin(&c->local, name, LOCAL_ENDED, &base)
		   : r;
}

/* Moves the node of what was at @from. A move counts as a change, so a node that was stored
 * meanwhile has to take its CID first. */
static void move(struct content *c, struct node *n, const struct place *from, uint64_t dir,
		 const char *name)
{
	if (from->kind == PLACE_CONTENT)
		node_is(n, &from->cid, &n->attr);
	node_move(c, n, dir, name);
}

int content_rename(struct content_task *t)
{
	struct content *c = t->content;
	const char *new = (const char *)t->buf.data;
	struct node *from = node_named(c, t->node, t->name), *to = node_named(c, t->other, new);
	struct change *x;
	struct place a, b;
	int r = place_of(t, t->node, false, &a), s;

	if (r == 0 && a.kind == PLACE_VERSIONS && from) { /* it stays until it is stored */
		r = link_to(t, from, t->other, new);
		return r == 0 ? node_move(c, from, t->other, new) : r;
	}
	if (r == 0)
		r = place_entry(t, t->node, t->name, true, &a);
	if (r != 0)
		return r;
	s = place_entry(t, t->other, new, true, &b);
	if (s != 0 && (s != -ENOENT || !*b.path))
		return s;
	/* A folder replaces only an empty one, and the system call has to see them. */
	if (s == 0 && from && S_ISDIR(from->attr.mode) && a.kind == PLACE_CONTENT)
		r = edit_expand(t, &a);
	if (r == 0 && s == 0 && to && S_ISDIR(to->attr.mode) && b.kind == PLACE_CONTENT)
		r = edit_expand(t, &b);
	if (r == 0 && t->node == CONTENT_ROOT)
		r = note_moved(c, t->name, from);
	if (r == 0)
		r = made(
		    t, &b,
		    renameat2(c->local.names, a.path, c->local.names, b.path, (unsigned)t->flags));
	if (r != 0)
		return r;
	if (to)
		node_remove(c, to);
	if (from)
		move(c, from, &a, t->other, new);
	if (to && t->flags & RENAME_EXCHANGE)
		move(c, to, &b, t->node, t->name);
	x = change_at(c, b.path);
	if (x && x != change_at(c, a.path))
		x->borrows = true;
	x = change_note_path(c, a.path);
	if (x) {
		x->moved = x->count - 1;
		x->borrows |= t->flags & RENAME_EXCHANGE;
	}
	return 0;
}
