/* The functions for tasks: what programs see of the tree. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "content/internal.h"
#include "util/clock.h"
#include "util/container.h"

#define OFFER_BYTES_MAX (128 << 10) /* The kernel's first read would ask for so many. */

/* ---- nodes ---- */

static struct node *node_of(const struct content_task *t, uint64_t number)
{
	return node_find(&t->content->overlay.nodes, number);
}

/* NULL: the node is no such link. */
static const struct recent_link *recent_link_of(const struct content_task *t,
						const struct node *copy)
{
	const struct content *c = t->content;

	for (size_t i = 0; copy->is_local && i < RECENT_LINKS && i < c->next_link; i++) {
		const struct recent_link *link = &c->links[i];
		const struct node *source =
		    link->copy == copy->number ? node_of(t, link->source) : NULL;

		if (source && !source->gone && c->overlay.now_ms < link->until_ms &&
		    source->attr.ctime_ns == link->source_ctime_ns &&
		    copy->attr.ctime_ns == link->copy_ctime_ns)
			return link;
	}
	return NULL;
}

void tree_show(struct content_task *t, const struct node *node, struct content_node *ret)
{
	const struct recent_link *link = recent_link_of(t, node);
	const struct attr *attr = &node->attr;
	const bool is_fixed = !node->is_local && !S_ISDIR(attr->mode);

	*ret = (struct content_node){
		.st = { .st_ino = node->number,
			.st_mode = attr->mode,
			.st_nlink = 1,
			.st_size = (off_t)attr->size,
			.st_blksize = 1 << 17,
			.st_blocks = (blkcnt_t)((attr->size + 511) / 512),
			.st_atim = clock_timespec(attr->mtime_ns),
			.st_mtim = clock_timespec(attr->mtime_ns),
			.st_ctim = clock_timespec(attr->ctime_ns) },
		.shown_number =
		    link && link->thread == t->caller.thread ? link->source : node->number,
		.name_timeout =
		    node->parent == CONTENT_ROOT ? CONTENT_TTL_BURST_S : CONTENT_TTL_SHORT_S,
		.attr_timeout = is_fixed ? CONTENT_TTL_LONG_S : CONTENT_TTL_SHORT_S,
		.versions = node->role == NODE_VERSIONS,
		.written = node->writers > 0,
		.guest = node->guest,
	};
	if (node->leased_ms)
		ret->name_timeout = ret->attr_timeout = CONTENT_TTL_LONG_S;
	guess_show(t, node->number, ret);
	if (link)
		ret->attr_timeout = 0;
}

int tree_lookup(struct content_task *t, struct node **ret)
{
	struct node *folder = node_of(t, t->node);
	int r = t->node == CONTENT_ROOT ? earlier_await_removal(t, t->name) : 0;

	guess_begin_lookup(t);
	if (r == 0 && t->node == CONTENT_ROOT)
		r = leases_await_expiry(t);
	if (r == 0)
		r = overlay_lookup(&t->content->overlay, t->node, t->name, ret);
	if (r == -ETIMEDOUT)
		guess_note_timeout(t);
	if (r != 0)
		return r;
	if (folder)
		folder->bulk_after -= folder->bulk_after > 1;
	lookahead_continue(t->content, t->node);
	return 0;
}

int content_lookup(struct content_task *t, bool may_lease, struct content_node *ret)
{
	struct lease_group *leases = may_lease ? leases_prepare(t, node_of(t, t->node)) : NULL;
	struct node *node;
	const int r = tree_lookup(t, &node);

	if (r != 0)
		return r;
	leases_grant(t->content, leases, node);
	tree_show(t, node, ret);
	return 0;
}

void content_forget(struct content *c, uint64_t number, uint64_t count)
{
	struct node *node = node_find(&c->overlay.nodes, number);

	if (node)
		node_release(&c->overlay.nodes, node, count);
}

int content_attr(struct content_task *t, struct content_node *ret)
{
	struct node *node = node_of(t, t->node);
	const int r = node ? overlay_attr(&t->content->overlay, node) : -ESTALE;

	if (r == 0)
		tree_show(t, node, ret);
	return r;
}

static int read_stored_target(void *arg, const struct base *base, uint64_t off, size_t n,
			      struct buf *out)
{
	struct unixfs block;
	const int r = block_get(arg, &base->cid, BLOCK_ANYWHERE, &block);

	if (r != 0)
		return r;
	return block.type == UNIXFS_LINK && off + n <= block.n
		   ? buf_append(out, block.data + off, n)
		   : -EINVAL;
}

int content_readlink(struct content_task *t, struct buf *target)
{
	const struct node *node = node_of(t, t->node);
	int r;

	buf_reset(target);
	r = node ? overlay_read(&t->content->overlay, node, 0, PATH_MAX, read_stored_target, t,
				target)
		 : -ESTALE;
	return r == 0 ? buf_terminate(target) : r;
}

#define PATH_PARTS 64

int content_path(const struct content_task *t, struct buf *out)
{
	const struct node *parts[PATH_PARTS];
	const char *name = t->name;
	size_t n = 0;
	int r = 0;

	for (const struct node *x = node_of(t, t->node); x && n < PATH_PARTS;
	     x = node_of(t, x->parent))
		parts[n++] = x;
	while (n > 0 && r == 0)
		r = buf_printf(out, "/%s", parts[--n]->name);
	if (r == 0 && (*name || t->node == CONTENT_ROOT))
		r = buf_printf(out, "/%s", name);
	return r == 0 ? buf_terminate(out) : r;
}

/* ---- open files ---- */

struct content_open *tree_new_open(struct content_task *t)
{
	struct content_open *open = calloc(1, sizeof(*open));

	if (!open)
		return NULL;
	open->node = t->node;
	open->uid = t->caller.uid;
	open->thread = t->caller.thread;
	list_add(&t->content->open, &open->link);
	return open;
}

void tree_free_open(struct content *c, struct content_open *open, bool by_program)
{
	if (open->file.node)
		overlay_close(&c->overlay, &open->file, by_program);
	list_del(&open->link);
	listing_deinit(&open->listing);
	reader_deinit(&open->reader);
	buf_deinit(&open->text);
	free(open);
}

int tree_end_open(struct content_task *t, struct content_open *open, int result,
		  struct content_open **ret)
{
	if (result == 0)
		*ret = open;
	else if (open)
		tree_free_open(t->content, open, false);
	return result;
}

/* Sets @out to all bytes of a small file that the cache has. Only a file that was never open
 * qualifies, since the kernel locks the pages for which it has sent a request. */
static void offer_bytes(struct content_task *t, const struct node *node, struct buf *out)
{
	struct unixfs block;
	struct cid cid;

	if (node->was_opened || node->attr.size > OFFER_BYTES_MAX ||
	    inode_exists(t->content->overlay.log.map, node->number))
		return;
	node_cid(node, &cid);
	if (block_is_here(t->content, &cid) && block_get(t, &cid, BLOCK_ON_DISK, &block) == 0 &&
	    block.type == UNIXFS_FILE && block.n == node->attr.size && block.size == block.n)
		buf_append(out, block.data, block.n);
}

static int open_file(struct content_task *t, struct content_open *open, int flags,
		     struct content_opened *opened)
{
	struct node *node = node_of(t, t->node);
	const bool reads = (flags & (O_ACCMODE | O_TRUNC)) == O_RDONLY;
	int r;

	if (!node)
		return -ESTALE;
	if (node->role == NODE_STORED) {
		opened->uncached = true;
		return reads ? sync_read_stored(t, node, &open->text) : -EACCES;
	}
	r = reads ? sync_await_in_open(t, &open->unstored) : 0;
	if (r != 0)
		return r;
	r = guess_check_open(t, node, flags & O_TRUNC);
	if (r != 0)
		return r;
	r = sync_await_room(t, overlay_open(&t->content->overlay, node, flags, &open->file));
	if (r != 0)
		return r;
	if (reads)
		offer_bytes(t, node, &opened->preload);
	node->was_opened = true;
	return 0;
}

int content_open_file(struct content_task *t, int flags, struct content_opened *ret)
{
	struct content_open *open = tree_new_open(t);

	if (!open)
		return -ENOMEM;
	*ret = (struct content_opened){ 0 };
	return tree_end_open(t, open, open_file(t, open, flags, ret), &ret->open);
}

/* The entries are read by content_list, since a program that only syncs the folder needs none. */
static int open_folder(struct content_task *t, struct content_open *open)
{
	struct node *folder = node_of(t, t->node);
	struct unixfs block;
	struct place place;
	int r = sync_await_in_open(t, &open->unstored);

	if (r != 0)
		return r;
	r = overlay_resolve(&t->content->overlay, t->node, &place);
	if (r != 0)
		return r;
	open->looks_empty = folder && earlier_is_removed(t, folder->parent);
	if (open->looks_empty || !cid_defined(&place.cid) || guess_skips_folder(t, folder, 0))
		return 0;
	if (place.kind != PLACE_BASE && !(folder && folder->attr.provisional))
		return 0;
	r = block_get(t, &place.cid, BLOCK_ANYWHERE, &block);
	if (guess_skips_folder(t, folder, r))
		return 0;
	if (r == 0 && block.type != UNIXFS_FOLDER && block.type != UNIXFS_SHARD)
		return -ESTALE; /* a pin whose type was not known */
	return r;
}

int content_open_folder(struct content_task *t, struct content_open **ret)
{
	struct content_open *open = tree_new_open(t);

	return open ? tree_end_open(t, open, open_folder(t, open), ret) : -ENOMEM;
}

int content_close(struct content_task *t, struct content_open *open)
{
	/* The kernel does not say who has closed the file. */
	t->caller.uid = open->uid;
	t->caller.thread = open->thread;
	tree_free_open(t->content, open, true);
	return 0;
}

bool content_open_writes(const struct content_open *open)
{
	return overlay_file_writes(&open->file);
}

void tree_close_all(struct content *c)
{
	content_enter(c, NULL);
	while (!list_empty(&c->open))
		tree_free_open(c, container_of(c->open.next, struct content_open, link), false);
}

/* The argument of read_stored_bytes. */
struct stored_read {
	struct content_task *task;
	struct content_open *open;
};

static int read_stored_bytes(void *arg, const struct base *base, uint64_t off, size_t n,
			     struct buf *out)
{
	const struct stored_read *read = arg;
	struct content_task *t = read->task;
	struct reader *reader = &read->open->reader;

	reader_open(reader, &base->cid, base->size);
	bulk_ask(t, node_of(t, read->open->file.node->parent));
	return reader_get(t, reader, off, n, out);
}

int content_read(struct content_task *t, struct content_open *open, uint64_t offset, size_t size,
		 struct buf *out)
{
	const struct buf *text = &open->text;
	const size_t left = offset < text->len ? text->len - (size_t)offset : 0;

	buf_reset(out);
	if (open->file.node)
		return overlay_read(&t->content->overlay, open->file.node, offset, size,
				    read_stored_bytes, &(struct stored_read){ t, open }, out);
	if (left == 0)
		return 0;
	return buf_append(out, text->data + offset, left < size ? left : size);
}

/* ---- listings ---- */

int content_list(struct content_task *t, struct content_open *open, uint64_t first)
{
	struct node *folder = node_of(t, open->node);
	struct place place;
	int r;

	if (first == 0 && !t->progress.has_listed && open->is_listed) { /* rewinddir(3) */
		listing_deinit(&open->listing);
		open->is_listed = false;
		open->expected = open->asked = 0;
	}
	t->progress.has_listed = true;
	t->progress.lists_later_page = first > 0;
	if (open->is_listed || open->looks_empty)
		return 0;
	r = overlay_resolve(&t->content->overlay, open->node, &place);
	if (r != 0)
		return r;
	if (!guess_skips_folder(t, folder, 0))
		r = listing_load(t, &open->listing, &place, folder ? folder->name : "");
	if (guess_skips_folder(t, folder, r)) { /* only the entries of the overlay are left */
		place.cid.len = 0;
		r = listing_load(t, &open->listing, &place, "");
	}
	open->is_listed = r == 0;
	if (r != 0)
		return r == -ENOTDIR ? -ESTALE : r;
	lookahead_begin(t->content, open->node, &open->listing);
	if (folder && place.kind == PLACE_BASE)
		folder->bulk_after = bulk_after(&open->listing);
	return 0;
}

static int entry_cid(const struct content_open *o, const struct listed *e, struct cid *ret)
{
	return cid_from_bytes(o->listing.bytes.data + e->at, e->cid_len, ret, NULL);
}

bool content_entry(const struct content_open *o, uint64_t index, char name[NAME_MAX + 1],
		   mode_t *ret_type)
{
	const struct listed *e = (const struct listed *)(const void *)o->listing.entries.data;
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
	if (!e->type && entry_cid(o, e, &cid) == 0 && cid_codec(&cid) != CODEC_DAG_PB)
		*ret_type = S_IFREG;
	return true;
}

int content_expect(struct content_task *t, struct content_open *o, uint64_t first)
{
	const struct listed *all = (const struct listed *)(const void *)o->listing.entries.data;
	uint64_t n = o->listing.entries.len / sizeof(*all);
	bool waits = false;
	struct place pin = { .kind = PLACE_BASE };
	struct attr a;

	if (o->node != CONTENT_ROOT)
		return 0;
	t->progress.lists_later_page = first > 0;
	o->expected = o->expected < first ? first : o->expected;
	for (uint64_t i = o->expected; i < first + CONTENT_PAGE && i < n; i++) {
		if (all[i].cid_len > 0 && entry_cid(o, &all[i], &pin.cid) == 0)
			waits |= guess_pin_attr(t, &pin, BLOCK_SOON, &a) == CONTENT_WAIT;
		if (!waits)
			o->expected = i + 1;
		else if (o->asked == first + CONTENT_PAGE)
			break;
	}
	o->asked = first + CONTENT_PAGE;
	return waits ? CONTENT_WAIT : 0;
}
