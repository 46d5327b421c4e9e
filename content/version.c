/*
 * A new version of a name, from its local copy to a pin of the cluster. One request sends all
 * blocks that Kubo may lack while the copy is read: the parts of files, and what is above them up
 * to the root.
 */
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "content/internal.h"
#include "types/car.h"
#include "types/name.h"
#include "types/unixfs_write.h"
#include "util/bump.h"
#include "util/clock.h"

#define MEMORY_MAX ((size_t)4 << 30)

/* An entry of the local copy. */
struct item {
	struct unixfs_entry entry; /* without CID */
	struct cid cid;
	struct unixfs attr;
};

struct job {
	struct content *content;
	struct publisher *publisher;
	struct change *change;
	uint64_t count;  /* number of the last change that it has */
	uint64_t before; /* and of the version before, if that is safe; or 0 */
	int64_t began_ns;
	struct version new;
	uint64_t size; /* of all its blocks; 0: unknown */
	struct err error;
	struct bump memory; /* for CIDs and names */

	FTS *tree;
	size_t root_len;    /* of the path of the folder with all local copies */
	const char *path;   /* of the present item, below that folder */
	struct item item;   /* the present one; at the end the root */
	int fd;             /* of a file that is being sent, or -1 */
	struct buf parts;   /* struct unixfs_part: what was sent of it */
	struct buf entries; /* struct unixfs_entry: of the folders around the item, so far */

	char type[80]; /* of the request: a form with its boundary */
	struct buf out;
	size_t out_at;
	struct buf blocks; /* struct unixfs_entry: all that were sent, as entries of a folder */
	struct buf last;   /* the last one, or the first block of unchanged content */
	bool ended;
};

static int64_t ns_of(struct timespec t)
{
	return clock_ns_of(t.tv_sec, t.tv_nsec);
}

static void *copy(struct job *j, const void *p, size_t n)
{
	void *to = bump_alloc(&j->memory, n);

	return to ? memcpy(to, p, n) : NULL;
}

/* ---- content that the cluster has ---- */

/* The node of the present item; NULL: the kernel does not know it. */
static struct node *node_of_item(struct job *j)
{
	const char *top = j->change->name;
	struct node *n = node_named(j->content, CONTENT_ROOT, top);
	char path[PATH_MAX], *next = path, *name;

	snprintf(path, sizeof(path), "%s", j->path + strlen(top) + strlen(LOCAL_NOW));
	while (n && (name = strsep(&next, "/")))
		n = *name ? node_named(j->content, n->number, name) : n;
	return n;
}

/* Ends the present item. */
static int add_entry(struct job *j)
{
	struct unixfs_entry e = j->item.entry;

	e.cid = copy(j, j->item.cid.bytes, j->item.cid.len);
	e.cid_len = j->item.cid.len;
	return e.cid ? buf_append(&j->entries, &e, sizeof(e)) : j->memory.err;
}

/* Ends a file or link that was changed here. Its node notes the CID, unless the path may lead to
 * other content since this version was begun: then another version follows. */
static int add_changed(struct job *j)
{
	const struct cid *cid = &j->item.cid;
	struct node *n;

	pthread_mutex_lock(&j->content->lock);
	n = j->change->got_folder <= j->count ? node_of_item(j) : NULL;
	if (n && n->changed && n->changed <= j->count && cid->len == sizeof(n->stored->cid)) {
		if (!n->stored)
			n->stored = malloc(sizeof(*n->stored));
		if (n->stored) {
			n->stored->count = j->count;
			n->stored->size = j->item.entry.size;
			memcpy(n->stored->cid, cid->bytes, cid->len);
		}
	}
	pthread_mutex_unlock(&j->content->lock);
	return add_entry(j);
}

/* Whether the item has not changed since the last version: then it is not sent again, and the local
 * copy refers to its CID. This frees the disk, and what only earlier versions have expires with
 * them. */
static bool find_stored(struct job *j)
{
	struct content *c = j->content;
	struct stored s = { .count = 0 };
	struct local_entry e;
	const struct node *n;
	bool found;

	if (local_find(c->local.names, j->path, &e) == 0 && e.unchanged && !e.st.st_mode)
		return false; /* it refers to its CID already */
	pthread_mutex_lock(&c->lock);
	n = j->before ? node_of_item(j) : NULL;
	if (n && n->stored && n->stored->count == j->before && n->changed <= j->before &&
	    n->writers == 0)
		s = *n->stored;
	found = s.count && cid_from_bytes(s.cid, sizeof(s.cid), &j->item.cid, NULL) == 0 &&
		local_set_unchanged(&c->local, j->path, &j->item.cid, s.size, NULL) == 0;
	pthread_mutex_unlock(&c->lock);
	j->item.entry.size = s.size;
	return found;
}

/* ---- blocks ---- */

/* Adds the block to the request, and to the folder that Kubo pins. There it is an entry with raw
 * bytes, so that the pin does not include what it refers to. */
static int put_block(void *arg, const struct cid *cid, const void *p, size_t n)
{
	struct job *j = arg;
	struct unixfs_entry e = { .size = n };
	size_t len;
	const uint8_t *hash = cid_multihash(cid, &len);
	char *name = bump_alloc(&j->memory, 24);
	uint8_t *as = bump_alloc(&j->memory, 2 + len);
	int r = car_put_block(&j->out, cid, p, n);

	if (r == 0 && p != j->last.data) {
		buf_reset(&j->last);
		r = buf_append(&j->last, p, n);
	}
	if (r < 0 || !name || !as)
		return r < 0 ? r : j->memory.err;
	as[0] = 1;
	as[1] = CODEC_RAW;
	memcpy(as + 2, hash, len);
	e.cid = as;
	e.cid_len = 2 + len;
	e.name = name;
	e.name_len = (size_t)snprintf(name, 24, "%zu", j->blocks.len / sizeof(e));
	return buf_append(&j->blocks, &e, sizeof(e));
}

/* Adds @last, the first block of the item, which has @size bytes with all below. */
static int put_first(struct job *j, uint64_t size)
{
	cid_of_block(CODEC_DAG_PB, j->last.data, j->last.len, &j->item.cid);
	j->item.entry.size = size;
	return put_block(j, &j->item.cid, j->last.data, j->last.len);
}

/* @first: the first of its entries. */
static int build_folder(struct job *j, size_t first)
{
	const struct unixfs_entry *all = (const struct unixfs_entry *)(void *)j->entries.data;
	struct item *x = &j->item;
	int r = unixfs_write_folder(all + first, j->entries.len / sizeof(*all) - first, &x->attr,
				    put_block, j, &x->cid, &x->entry.size);

	j->entries.len = first * sizeof(*all);
	return r == 0 ? add_entry(j) : r;
}

/* Adds the next part of the file. */
static int build_part(struct job *j, uint64_t off)
{
	struct item *x = &j->item;
	const uint64_t left = x->attr.size - off;
	const size_t n = left < UNIXFS_LEAF_BYTES ? (size_t)left : UNIXFS_LEAF_BYTES;
	uint8_t bytes[UNIXFS_LEAF_BYTES];
	ssize_t found = pread(j->fd, bytes, n, (off_t)off);
	struct unixfs_part part;
	int r;

	if (found != (ssize_t)n)
		return found < 0 ? -errno : -ESTALE; /* it is shorter now */
	buf_reset(&j->last);
	r = unixfs_write_leaf(bytes, n, x->attr.size == n ? &x->attr : NULL, &j->last);
	if (r == 0)
		r = put_first(j, j->last.len);
	if (r < 0)
		return r;
	memcpy(part.cid, x->cid.bytes, sizeof(part.cid));
	part.size = x->entry.size;
	return buf_append(&j->parts, &part, sizeof(part));
}

static int build_file(struct job *j)
{
	struct unixfs_part *parts = (struct unixfs_part *)(void *)j->parts.data;
	const size_t n = j->parts.len / sizeof(*parts);
	struct item *x = &j->item;
	int r;

	if (n == 0 || n * UNIXFS_LEAF_BYTES < x->attr.size)
		return build_part(j, n * UNIXFS_LEAF_BYTES);
	close(j->fd);
	j->fd = -1;
	r = unixfs_write_file(parts, n, x->attr.size, &x->attr, put_block, j);
	if (r == 0)
		r = cid_from_bytes(parts->cid, sizeof(parts->cid), &x->cid, NULL);
	x->entry.size = parts->size;
	return r == 0 ? add_changed(j) : r;
}

/* ---- links ---- */

/* Gives the item, whose first block is @last, another mode and time, and so another CID. */
static int change_attr(struct job *j)
{
	struct buf old = j->last;
	int r;

	j->last = (struct buf){ 0 };
	r = unixfs_write_attr(&j->item.cid, old.data, old.len, &j->item.attr, &j->last);
	if (r == 0)
		r = put_first(j, j->item.entry.size + j->last.len - old.len);
	buf_deinit(&old);
	return r;
}

/* Reads the first block of unchanged content. If this was a pin of its own, its size is not known:
 * that of this block and what it refers to. */
static int read_first(struct job *j)
{
	struct item *x = &j->item;
	struct unixfs_entry e;
	struct unixfs u;
	int r = ask_block(&j->publisher->ask, &x->cid, &j->last);

	if (r < 0)
		j->error = j->publisher->ask.error;
	if (r == 0)
		r = unixfs_decode(&x->cid, j->last.data, j->last.len, &u);
	if (r < 0)
		return r;
	x->attr.mode = u.mode;
	x->attr.mtime_ns = u.has_time ? u.mtime_ns : j->change->pin_ns;
	if (x->entry.size == 0) {
		x->entry.size = j->last.len;
		while ((r = unixfs_next(&u.entries, &e)) == 1)
			x->entry.size += e.size;
	}
	return r;
}

static int build_unchanged(struct job *j, const struct local_entry *found, bool is_root)
{
	const struct stat *new = &found->st;
	int r = 0;

	cid_copy(&j->item.cid, &found->cid);
	j->item.entry.size = found->size;
	buf_reset(&j->last);
	if (new->st_mode || (found->size == 0 && !is_root))
		r = read_first(j);
	if (r < 0 || !new->st_mode)
		return r;
	j->item.attr.mode = new->st_mode & 0777;
	j->item.attr.mtime_ns = ns_of(new->st_mtim);
	return change_attr(j);
}

static int build_link(struct job *j, bool is_root)
{
	const int names = j->content->local.names;
	struct buf target = BUF_INIT(0);
	struct local_entry found;
	int r = local_find(names, j->path, &found);

	if (r == 0 && found.unchanged) {
		r = build_unchanged(j, &found, is_root);
	} else if (r == 0) {
		r = local_read_link(names, j->path, &target);
		buf_reset(&j->last);
		if (r == 0)
			r = unixfs_write_link((const char *)target.data, target.len, &j->item.attr,
					      &j->last);
		if (r == 0)
			r = put_first(j, j->last.len);
		buf_deinit(&target);
	}
	if (r < 0)
		return r;
	return found.unchanged && !found.st.st_mode ? add_entry(j) : add_changed(j);
}

/* ---- the root ---- */

/* Equal content with two names gets two CIDs, by its time. */
static int find_root(struct job *j)
{
	int r = 0;

	while (r == 0 && name_use(j->content, j->change->name, &j->item.cid) == NAME_TAKEN) {
		if (j->last.len == 0) /* unchanged content */
			r = read_first(j);
		if (j->item.attr.mtime_ns == INT64_MAX)
			j->item.attr.mtime_ns -= NS_PER_S;
		j->item.attr.mtime_ns++;
		if (r == 0)
			r = change_attr(j);
	}
	cid_copy(&j->new.cid, &j->item.cid);
	j->size = j->item.entry.size;
	return r;
}

/* ---- the request ---- */

#define FORM_TYPE "multipart/form-data; boundary="

/* Begins a CAR file. The first one has no root, which is known only at the end. */
static int put_car(struct job *j, const struct cid *root)
{
	int r = buf_printf(&j->out,
			   "%s--%s\r\nContent-Disposition: form-data; name=\"file\"; "
			   "filename=\"car\"\r\nContent-Type: application/octet-stream\r\n\r\n",
			   cid_defined(root) ? "\r\n" : "", j->type + strlen(FORM_TYPE));

	return r == 0 ? car_put_head(&j->out, root) : r;
}

/* The root of the second CAR file is the folder of all blocks. Kubo pins it with the same request:
 * between two, it could collect garbage, and would then ask other nodes for what is missing,
 * without an end. */
static int end_request(struct job *j)
{
	const struct unixfs attr = { .has_time = true, .mtime_ns = j->began_ns };
	uint64_t size;
	int r = find_root(j);

	if (r == 0)
		r = unixfs_write_folder((const struct unixfs_entry *)(void *)j->blocks.data,
					j->blocks.len / sizeof(struct unixfs_entry), &attr,
					car_put_block, &j->out, &j->new.held, &size);
	if (r == 0) {
		j->content->cluster.hold(j->content->cluster.arg, &j->new.held);
		r = put_car(j, &j->new.held);
	}
	if (r == 0)
		r = buf_printf(&j->out, "\r\n--%s--\r\n", j->type + strlen(FORM_TYPE));
	j->ended = true;
	return r;
}

static void set_item(struct job *j, const FTSENT *f)
{
	const struct stat *st = f->fts_statp;

	j->item = (struct item){
		.entry = { .name = copy(j, f->fts_name, f->fts_namelen),
			   .name_len = f->fts_namelen },
		.attr = { .mode = local_shown_mode(st->st_mode) & 0777,
			  .has_time = true,
			  .mtime_ns = ns_of(st->st_mtim),
			  .size = (uint64_t)st->st_size },
	};
}

static int open_file(struct job *j)
{
	struct stat st;

	buf_reset(&j->parts);
	j->fd = openat(j->content->local.names, j->path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	if (j->fd < 0 || fstat(j->fd, &st) < 0)
		return -errno;
	j->item.attr.size = (uint64_t)st.st_size;
	j->item.attr.mtime_ns = ns_of(st.st_mtim);
	return 0;
}

/* Adds the first blocks of the next entry. Those of a folder come before itself. -ENOENT: it is
 * gone. */
static int next_entry(struct job *j, FTSENT *f)
{
	const char *name = j->change->name;

	if (f->fts_info == FTS_NS || f->fts_info == FTS_DNR || f->fts_info == FTS_ERR)
		return -f->fts_errno;
	if (f->fts_info == FTS_D) {
		f->fts_number = (long)(j->entries.len / sizeof(struct unixfs_entry));
		return 0;
	}
	j->path = f->fts_path + j->root_len;
	set_item(j, f);
	if (!j->item.entry.name)
		return j->memory.err;
	if (f->fts_info == FTS_DP)
		return build_folder(j, (size_t)f->fts_number);
	if (S_ISREG(f->fts_statp->st_mode) && f->fts_statp->st_mode & LOCAL_CUT)
		return err_set(
		    &j->error, -ENOSPC,
		    "%s%s has been cut short, because the disk of this peer was full: write it "
		    "again, or remove it",
		    name, j->path + strlen(name) + strlen(LOCAL_NOW));
	if (f->fts_level > 0 && find_stored(j))
		return add_entry(j);
	if (S_ISLNK(f->fts_statp->st_mode))
		return build_link(j, f->fts_level == 0);
	return open_file(j);
}

/* Adds the next blocks to the request. */
static int next_blocks(struct job *j)
{
	FTSENT *f = j->fd < 0 ? fts_read(j->tree) : NULL;
	int r;

	if (j->fd >= 0)
		return build_file(j);
	if (!f)
		return errno ? -errno : end_request(j);
	r = next_entry(j, f);
	if (r != -ENOENT || j->error.code) /* Kubo may lack a block */
		return r;
	return f->fts_level > 0 ? 0 : -ESTALE; /* what is gone is not part of the version */
}

static ssize_t read_request(void *arg, void *to, size_t n)
{
	struct job *j = arg;
	size_t done = 0, part;
	int r = 0;

	atomic_store(&j->change->progress_ms, clock_mono_ms());
	while (r == 0 && done < n && !(j->ended && j->out_at == j->out.len)) {
		if (j->out_at == j->out.len) {
			buf_reset(&j->out);
			j->out_at = 0;
			r = atomic_load(&j->content->stopping) ? -ESHUTDOWN : next_blocks(j);
		}
		part = j->out.len - j->out_at;
		part = part < n - done ? part : n - done;
		memcpy((char *)to + done, j->out.data + j->out_at, part);
		j->out_at += part;
		done += part;
	}
	if (r < 0 && j->error.code == 0) /* it is no failure of Kubo */
		err_sys(&j->error, r, "cannot read the changes in files/%s", j->change->name);
	return r < 0 ? r : (ssize_t)done;
}

static int open_tree(struct job *j)
{
	const struct version *last = &j->change->version;
	struct content *c = j->content;
	char path[PATH_MAX], *paths[] = { path, NULL };

	if (last->safe && name_use(c, j->change->name, &last->cid) == NAME_SHOWS)
		j->before = j->change->stored;
	j->began_ns = clock_now_ns();
	j->root_len = (size_t)snprintf(path, sizeof(path), "/proc/self/fd/%d/", c->local.names);
	snprintf(path + j->root_len, sizeof(path) - j->root_len, "%s" LOCAL_NOW, j->change->name);
	j->tree = fts_open(paths, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
	return j->tree ? 0 : -errno;
}

/* Everything but the pin. */
static int add(struct job *j)
{
	static const struct cid none = { .len = 0 };
	struct content *c = j->content;
	struct local_entry root;
	uint64_t boundary[2]; /* random, so that no file contains it */
	int r = local_now(&c->local, j->change->name, &root);

	if (r == -ENOENT) {
		j->new.safe = true; /* the name was removed */
		return 0;
	}
	if (r == 0 && root.unchanged && !root.st.st_mode &&
	    name_use(c, j->change->name, &root.cid) != NAME_TAKEN) {
		cid_copy(&j->new.cid, &root.cid);
		j->size = root.size;
		return 0;
	}
	if (r == 0)
		r = open_tree(j);
	if (r == 0 && getrandom(boundary, sizeof(boundary), 0) != sizeof(boundary))
		r = -EIO;
	if (r < 0)
		return r;
	snprintf(j->type, sizeof(j->type), FORM_TYPE "%016llx%016llx",
		 (unsigned long long)boundary[0], (unsigned long long)boundary[1]);
	r = put_car(j, &none);
	if (r < 0)
		return r;
	r = ask_import(&j->publisher->upload, j->type, read_request, j);
	/* Also if other members get the pin: they copy these blocks, and this peer reads them. */
	if (r == 0)
		r = ask_sync(&j->publisher->upload);
	if (r < 0 && j->error.code == 0)
		j->error = j->publisher->upload.error;
	return r;
}

/* ---- storing ---- */

/* Notes the next version on disk. If it then has become a pin, but this peer has ended before it
 * noted that, the pin is the base of what was changed since. */
static int note_next(struct job *j)
{
	static const struct cid none = { .len = 0 };
	const struct cid *next = &j->new.cid;
	const char *name = j->change->name;
	struct content *c = j->content;
	struct cid last;
	int r = 0;

	if (local_pin(&c->local, name, LOCAL_NEXT, &last) == 0 &&
	    name_use(c, name, &last) <= NAME_HAD)
		r = local_set_pin(&c->local, name, LOCAL_BASE, &last);
	if (r == 0)
		r = local_set_pin(&c->local, name, LOCAL_NEXT,
				  name_use(c, name, next) <= NAME_HAD ? &none : next);
	return r == 0 ? disk_sync(c, -1) : r; /* all of it must survive as long as the pin */
}

/* Notes the present version. Its pin can be replaced and expire before the next start. */
static int note_base(struct job *j)
{
	const struct local *l = &j->content->local;
	int r = local_set_pin(&j->content->local, j->change->name, LOCAL_BASE, &j->new.cid);
	int fd = r < 0 ? -1 : openat(l->names, j->change->name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0)
		return r < 0 ? r : -errno;
	r = disk_sync(j->content, fd);
	close(fd);
	return r;
}

/* Adds what the programs have left in the change. */
static void describe(struct job *j, struct content_version *v)
{
	const struct change *x = j->change;
	struct content *c = j->content;
	struct named_pin present;
	char present_name[NAME_MAX + 1];
	struct cid moved, ended;

	v->size = j->size;
	v->moved = local_pin(&c->local, x->name, LOCAL_MOVED, &moved) == 0;
	v->anew =
	    local_pin(&c->local, x->name, LOCAL_ENDED, &ended) == 0 && cid_equal(&ended, v->base);
	v->replaces = name_use(c, x->name, v->base) == NAME_SHOWS;
	pthread_mutex_lock(&c->lock);
	v->caller = x->caller;
	v->borrows = x->borrows;
	/* No change is older than the version before, or than the local copy. */
	v->age_s = x->version.until > 0 ? clock_now_s() - x->version.until
					: (clock_mono_ms() - x->since_ms) / 1000;
	v->age_s = v->age_s > 0 ? v->age_s : 0;
	/* After "mv site~k3q7xyza site", the former name still leads to the pin, which stays. */
	if (v->replaces && v->moved && name_without_mark(x->name, v->base, present_name) &&
	    name_present(c, present_name, &present) == 0 && cid_equal(&present.cid, v->base))
		v->replaces = false;
	pthread_mutex_unlock(&c->lock);
}

/* Pins the version, unless the name is as the pinset says. If another member has changed it
 * meanwhile, both versions stay. */
static int pin(struct job *j)
{
	struct content *c = j->content;
	const struct cid *cid = &j->new.cid;
	const char *shown = j->change->name;
	struct cid base = { .len = 0 };
	char name[256];
	struct content_version v = { .name = name, .cid = cid, .base = &base };
	int r;

	if (local_pin(&c->local, shown, LOCAL_BASE, &base) == 0 && cid_equal(&base, cid) &&
	    name_use(c, shown, cid) != NAME_CAN_GET) /* it was moved away and back */
		return 0;
	name_of_shown(shown, name);
	pthread_mutex_lock(&c->pinning);
	describe(j, &v);
	r = name_use(c, shown, cid) == NAME_TAKEN ? -EAGAIN
						  : c->cluster.pin(c->cluster.arg, &v, &j->error);
	pthread_mutex_unlock(&c->pinning);
	return r == 0 ? note_base(j) : r;
}

void version_clear(struct content *c, struct version *v)
{
	if (cid_defined(&v->held))
		c->cluster.release(c->cluster.arg, &v->held);
	*v = (struct version){ .safe = false };
}

static void job_deinit(struct job *j)
{
	if (j->fd >= 0)
		close(j->fd);
	if (j->tree) {
		fts_read(j->tree); /* fts_close of glibc leaks the root if nothing was read */
		fts_close(j->tree);
	}
	bump_free_all(j->memory.chunks);
	buf_deinit(&j->parts);
	buf_deinit(&j->entries);
	buf_deinit(&j->out);
	buf_deinit(&j->blocks);
	buf_deinit(&j->last);
}

int version_check(struct publisher *p, struct change *x, struct err *e)
{
	const struct content_cluster *cluster = &p->content->cluster;
	const struct version *v = &x->version;
	int r = cid_defined(&v->cid) ? cluster->is_safe(cluster->arg, &v->cid, e) : 1;

	/* The others get from here what is new. */
	if (r == 1 || !cid_defined(&v->held) || ask_block(&p->ask, &v->held, NULL) == 0)
		return r;
	*e = p->ask.error;
	return e->code;
}

int version_store(struct publisher *p, struct change *x, uint64_t count, struct version *ret,
		  struct err *e)
{
	struct content *c = p->content;
	struct job j = { .content = c,
			 .publisher = p,
			 .change = x,
			 .count = count,
			 .fd = -1,
			 .memory.left = MEMORY_MAX };
	int r = add(&j);

	/* What was read while programs changed it may never have existed. */
	if (r == -ESTALE || publish_is_outdated(c, x, count))
		r = -EAGAIN;
	if (r == 0)
		r = note_next(&j);
	if (r == 0)
		r = pin(&j);
	if (r < 0 && j.error.code == 0)
		err_sys(&j.error, r, "cannot store files/%s", x->name);
	*e = j.error;
	*ret = j.new;
	job_deinit(&j);
	return r;
}
