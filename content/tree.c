/* The functions for tasks: what programs see of the tree. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "content/internal.h"
#include "util/clock.h"
#include "util/container.h"

/* For all pins of a listing together. Reachable members answer in this time. */
#define PATIENCE_MS 500

/* ---- nodes ---- */

/* A pin is shown even if its first block is missing, as a folder. Other nodes can answer until
 * @until_ms. */
static int pin_attr(struct content_task *t, const struct cid *cid, int64_t pin_ns, int64_t until_ms,
		    struct attr *ret)
{
	struct unixfs u;
	int r = block_get(t, cid, until_ms, &u);

	if (r == 0)
		attr_of_block(&u, pin_ns, ret);
	if (r >= 0 || r == -EINTR || r == -ESHUTDOWN)
		return r;
	*ret = (struct attr){ .mode = S_IFDIR | 0755, .provisional = true, .mtime_ns = pin_ns };
	return 0;
}

static int attr_at(struct content_task *t, const struct place *p, uint64_t folder, struct attr *ret)
{
	struct unixfs u;
	int r = 0;

	if (p->kind == PLACE_VERSIONS) {
		*ret = (struct attr){ .mode = S_IFDIR | 0755,
				      .versions = true,
				      .mtime_ns = clock_now_ns() };
		return 0;
	}
	if (p->kind == PLACE_LOCAL) {
		attr_of_file(&p->st, ret);
		return 0;
	}
	/* A file in one raw block needs no block: its size is that of the block, which some
	 * programs do not store in folders, and of pins only links have it. So a new link, which
	 * has been made, does not wait. */
	if (cid_codec(&p->cid) == CODEC_RAW && p->size > 0) {
		*ret =
		    (struct attr){ .mode = S_IFREG | 0644, .size = p->size, .mtime_ns = p->pin_ns };
	} else if (folder == CONTENT_ROOT) {
		r = pin_attr(t, &p->cid, p->pin_ns, t->began_ms + CONTENT_TIMEOUT_MS, ret);
	} else if (earlier_is_removed(t, folder)) { /* no other node is asked for it */
		r = pin_attr(t, &p->cid, p->pin_ns, 1, ret);
	} else {
		r = block_get(t, &p->cid, 0, &u);
		if (r == 0)
			attr_of_block(&u, p->pin_ns, ret);
	}
	if (r == 0 && p->st.st_mode) {
		ret->mode = p->st.st_mode;
		ret->mtime_ns = clock_ns_of(p->st.st_mtim.tv_sec, p->st.st_mtim.tv_nsec);
	}
	return r;
}

int content_lookup(struct content_task *t)
{
	struct node *n, *folder = node_find(t->content, t->node);
	struct place p;
	struct attr a;
	int r = t->node == CONTENT_ROOT ? earlier_await_removal(t, t->name) : 0;

	if (r == 0)
		r = place_of(t, t->node, false, &p);
	if (r == 0 && p.kind == PLACE_CONTENT)
		bulk_ask(t, folder);
	if (r == 0)
		r = place_child(t, &p, folder, t->name);
	if (r == 0)
		r = attr_at(t, &p, t->node, &a);
	if (r != 0)
		return r;
	if (p.kind == PLACE_VERSIONS)
		p.cid.len = 0;
	n = node_get(t->content, t->node, t->name, p.kind == PLACE_LOCAL ? NULL : &p.cid, &a);
	if (!n)
		return -ENOMEM;
	if (folder)
		folder->bulk_after -= folder->bulk_after > 1;
	node_show(n, &t->found);
	return 0;
}

int tree_find(struct content_task *t, struct node *n, bool edits, struct place *ret)
{
	struct attr a;
	int r = n->gone ? -ESTALE : place_entry(t, n->parent, n->name, edits, ret);

	if (r == 0)
		r = attr_at(t, ret, n->parent, &a);
	if (r != 0)
		return r == -ENOENT ? -ESTALE : r;
	if (!node_is(n, ret->kind == PLACE_LOCAL ? NULL : &ret->cid, &a))
		return -ESTALE;
	n->attr = a;
	return 0;
}

int content_attr(struct content_task *t)
{
	struct node *n = node_find(t->content, t->node);
	struct place p;
	int r = 0;

	if (!n)
		return -ESTALE;
	node_refresh(n);
	/* Content does not change, but folders and local files do. */
	if (n->fd < 0 && !n->gone && (n->local || S_ISDIR(n->attr.mode)))
		r = tree_find(t, n, false, &p);
	if (r == 0)
		node_show(n, &t->found);
	return r;
}

int content_readlink(struct content_task *t)
{
	struct node *n = node_find(t->content, t->node);
	struct unixfs u;
	struct place p;
	struct cid cid;
	int r = !n ? -ESTALE : n->local ? tree_find(t, n, false, &p) : 0;

	if (r == 0 && n->local) { /* tree_find can find that it has been stored */
		r = local_read_link(t->content->local.names, p.path, &t->buf);
	} else if (r == 0) {
		node_cid(n, &cid);
		r = block_get(t, &cid, 0, &u);
		if (r == 0)
			r = u.type == UNIXFS_LINK ? buf_append(&t->buf, u.data, u.n) : -EINVAL;
	}
	return r == 0 ? buf_terminate(&t->buf) : r;
}

#define PATH_PARTS 64

int content_path(const struct content_task *t, struct buf *out)
{
	const struct node *parts[PATH_PARTS];
	const char *name = t->name;
	size_t n = 0;
	int r = 0;

	for (const struct node *x = node_find(t->content, t->node); x && n < PATH_PARTS;
	     x = node_find(t->content, x->parent))
		parts[n++] = x;
	while (n > 0 && r == 0)
		r = buf_printf(out, "/%s", parts[--n]->name);
	if (r == 0 && (*name || t->node == CONTENT_ROOT))
		r = buf_printf(out, "/%s", name);
	return r == 0 ? buf_terminate(out) : r;
}

/* ---- open files ---- */

static struct content_open *open_new(struct content *c, uint64_t node)
{
	struct content_open *o = calloc(1, sizeof(*o));

	if (!o)
		return NULL;
	o->node = node;
	list_add(&c->open, &o->link);
	return o;
}

static int tree_open(struct content_task *t, struct node *n, bool writes)
{
	struct content_open *o = open_new(t->content, n->number);

	if (!o)
		return -ENOMEM;
	o->thread = t->thread;
	o->writes = writes;
	n->writers += writes;
	n->opens++;
	node_cid(n, &o->reader.cid);
	o->reader.size = n->attr.size;
	t->open = o;
	return 0;
}

int content_open_file(struct content_task *t)
{
	struct node *n = node_find(t->content, t->node);
	bool writes = (t->flags & O_ACCMODE) != O_RDONLY;
	struct place p;
	int r = !n ? -ESTALE : writes ? edit_check_format(t, n) : 0;

	if (r == 0 && t->flags & O_TRUNC) {
		r = edit_file(t, n, true);
	} else if (r == 0 && n->local && (writes ? !edit_has_file(n) : n->fd < 0)) {
		r = tree_find(t, n, false, &p);
		if (r == 0 && n->local)
			r = edit_open(t->content, n, &p);
	}
	return r == 0 ? tree_open(t, n, writes) : r;
}

static void open_free(struct content *c, struct content_open *o)
{
	struct node *n = node_find(c, o->node);

	if (n && n->opens > 0) {
		n->opens--;
		n->writers -= o->writes;
		node_close(n);
		if (o->writes)
			publish_soon(c, false);
	}
	list_del(&o->link);
	listing_deinit(&o->listing);
	free(o);
}

int content_close(struct content_task *t)
{
	open_free(t->content, t->open);
	return 0;
}

void tree_close_all(struct content *c)
{
	while (!list_empty(&c->open))
		open_free(c, container_of(c->open.next, struct content_open, link));
}

/* The listing is loaded by several runs of the task. */
int content_open_folder(struct content_task *t)
{
	struct content_open *o = t->open ? t->open : open_new(t->content, t->node);
	struct node *folder = node_find(t->content, t->node);
	struct place p;
	int r = o ? place_of(t, t->node, false, &p) : -ENOMEM;

	t->open = o;
	if (r == 0 && !(folder && earlier_is_removed(t, folder->parent)))
		r = listing_load(t, &o->listing, &p);
	if (r < 0 && o)
		open_free(t->content, o);
	if (r == 0 && folder && p.kind == PLACE_CONTENT)
		folder->bulk_after = bulk_after(&o->listing);
	return r == -ENOTDIR ? -ESTALE : r; /* a pin whose type was not known */
}

int content_read(struct content_task *t)
{
	const struct node *file = node_find(t->content, t->open->node);
	ssize_t got;
	int r;

	buf_reset(&t->buf);
	if (!file || file->fd < 0) {
		if (file)
			bulk_ask(t, node_find(t->content, file->parent));
		return reader_get(t, &t->open->reader, t->off, t->size, &t->buf);
	}
	r = buf_reserve(&t->buf, t->size);
	got = r == 0 ? pread(file->fd, t->buf.data, t->size, (off_t)t->off) : 0;
	if (got < 0)
		return -errno;
	t->buf.len = (size_t)got;
	return r;
}

/* ---- listings ---- */

static int entry_cid(const struct content_open *o, const struct entry *e, struct cid *ret)
{
	return cid_from_bytes(o->listing.bytes.data + e->at, e->cid_len, ret, NULL);
}

bool content_entry(const struct content_open *o, uint64_t index, char name[NAME_MAX + 1],
		   mode_t *ret_type)
{
	const struct entry *e = (const struct entry *)(const void *)o->listing.entries.data;
	struct cid cid;

	if (index < 2) {
		strcpy(name, index == 0 ? "." : "..");
		*ret_type = S_IFDIR;
		return true;
	}
	if (index - 2 >= o->listing.entries.len / sizeof(*e))
		return false;
	e += index - 2;
	memcpy(name, o->listing.bytes.data + e->at + e->cid_len, e->name_len);
	name[e->name_len] = '\0';
	*ret_type = e->type;
	if (!e->type && entry_cid(o, e, &cid) == 0 && cid_codec(&cid) == CODEC_RAW)
		*ret_type = S_IFREG;
	return true;
}

int content_expect(struct content_task *t)
{
	struct content_open *o = t->open;
	const struct entry *all = (const struct entry *)(const void *)o->listing.entries.data;
	uint64_t n = o->listing.entries.len / sizeof(*all);
	bool waits = false;
	struct cid cid;
	struct attr a;

	if (o->node != CONTENT_ROOT)
		return 0;
	if (!o->until_ms)
		o->until_ms = clock_mono_ms() + PATIENCE_MS;
	o->expected = o->expected < t->off ? t->off : o->expected;
	for (uint64_t i = o->expected; i < t->off + CONTENT_PAGE && i < n; i++) {
		if (all[i].cid_len > 0 && entry_cid(o, &all[i], &cid) == 0)
			waits |= pin_attr(t, &cid, all[i].pin_ns, o->until_ms, &a) == CONTENT_WAIT;
		if (!waits)
			o->expected = i + 1;
		else if (o->asked == t->off + CONTENT_PAGE)
			break;
	}
	o->asked = t->off + CONTENT_PAGE;
	return waits ? CONTENT_WAIT : 0;
}
