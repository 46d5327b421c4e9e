/* Resolves paths through the overlay and the base, and copies inodes up. */
#include <assert.h>
#include <errno.h>
#include <string.h>

#include "content/overlay/internal.h"
#include "types/unixfs_write.h"
#include "util/clock.h"

const struct overlay_limits overlay_usual_limits = {
	.memory = (uint64_t)256 << 20,
	.version_bytes = (uint64_t)128 << 20,
	.version_changes = 100000,
	.quiet_ms = 2000,
	.busy_ms = 5 * 60 * 1000,
	.room_ms = 5 * 60 * 1000,
	.busy_file_ms = 10000,
	.leaf_bytes = UNIXFS_LEAF_BYTES,
	.file_width = UNIXFS_FILE_WIDTH,
	.split_bytes = UNIXFS_SPLIT_BYTES,
	.nodes_kept = NODES_KEPT_MAX,
};

void overlay_init(struct overlay *overlay, const struct overlay_limits *limits,
		  const struct overlay_base *base, void *arg, const struct redo_disk *disk,
		  void *disk_arg, uint64_t segment_bytes)
{
	*overlay = (struct overlay){
		.base = base, .arg = arg, .limits = *limits, .drafts_due_ns = INT64_MAX
	};
	redo_init(&overlay->log, disk, disk_arg, segment_bytes);
	list_init(&overlay->changes.all);
	list_init(&overlay->files);
	nodes_init(&overlay->nodes, limits->nodes_kept);
}

void overlay_deinit(struct overlay *overlay)
{
	changes_deinit(overlay);
	nodes_deinit(&overlay->nodes);
	redo_deinit(&overlay->log);
	buf_deinit(&overlay->damaged);
}

void overlay_forget(struct overlay *overlay)
{
	const struct redo old = overlay->log;

	changes_deinit(overlay);
	redo_deinit(&overlay->log);
	redo_init(&overlay->log, old.disk, old.arg, old.segment_bytes);
}

/* ---- resolving ---- */

static void enter_inode(const struct inode *inode, struct place *place)
{
	place->kind = PLACE_OVERLAY;
	place->role = NODE_PLAIN;
	place->number = inode->number;
	cid_copy(&place->cid, &inode->base.cid);
	place->blocks = inode->base.blocks;
	if (S_ISDIR(inode->attr.mode))
		place->untimed_ns = inode->untimed_ns;
}

/* A node caches its CID together with a hash of its folder's CID, so a known path needs no
 * block. */
static int resolve_in_base(struct overlay *overlay, struct place *place, struct node *folder,
			   const char *name, struct node *known)
{
	const bool has_cid = place->kind == PLACE_BASE || place->kind == PLACE_OVERLAY;
	const uint64_t under = has_cid ? node_hash(&place->cid) : 0;
	int r;

	if (has_cid && !cid_defined(&place->cid))
		return -ENOENT;
	if (known && under && known->under == under) {
		place->kind = PLACE_BASE;
		node_cid(known, &place->cid);
		place->blocks = known->blocks;
		return 0;
	}
	r = overlay->base->find(overlay->arg, place, folder, name);
	if (r != 0 || !known)
		return r;
	if (S_ISDIR(known->attr.mode) && !node_has_cid(known, &place->cid))
		node_set_cid(known, &place->cid);
	if (node_has_cid(known, &place->cid)) {
		known->under = under;
		known->blocks = place->blocks;
	}
	return 0;
}

/* Advances @place from a folder to its entry @name. @known is the entry's node, or NULL. */
static int resolve_entry(struct overlay *overlay, struct place *place, struct node *folder,
			 const char *name, struct node *known)
{
	const struct item *item = NULL;
	struct entry entry;
	struct inode inode;
	const int r = place->kind == PLACE_ROOT ? overlay_rebase(overlay, name) : 0;

	if (r != 0)
		return r;
	if (place->kind == PLACE_ROOT || place->kind == PLACE_OVERLAY)
		item = entry_find(overlay->log.map, place->number, name);
	if (!item)
		return resolve_in_base(overlay, place, folder, name, known);
	entry = entry_of(item);
	if (entry.partial || !inode_find(overlay->log.map, ITEM_INODE, entry.child, &inode))
		return -ENOENT;
	enter_inode(&inode, place);
	return 0;
}

static void enter_root(struct place *ret)
{
	ret->kind = PLACE_ROOT;
	ret->role = NODE_PLAIN;
	ret->number = OVERLAY_ROOT;
	ret->cid.len = 0;
	ret->blocks = 0;
	ret->untimed_ns = 0;
}

/* A node and its ancestors, up to the top-level name. */
struct chain {
	struct node *nodes[OVERLAY_DEPTH_MAX];
	size_t n;
};

static int find_chain(struct overlay *overlay, uint64_t number, struct chain *ret)
{
	for (ret->n = 0; number != OVERLAY_ROOT; number = ret->nodes[ret->n++]->parent) {
		if (ret->n == OVERLAY_DEPTH_MAX)
			return -ENAMETOOLONG;
		ret->nodes[ret->n] = node_find(&overlay->nodes, number);
		if (!ret->nodes[ret->n] || ret->nodes[ret->n]->gone)
			return -ESTALE;
	}
	return 0;
}

/* Advances @place from the parent of the node @i of the chain to that node. */
static int resolve_node(struct overlay *overlay, struct place *place, const struct chain *chain,
			size_t i)
{
	struct node *node = chain->nodes[i];
	struct node *folder = place->kind == PLACE_VIRTUAL ? chain->nodes[i + 1] : NULL;
	const int r = resolve_entry(overlay, place, folder, node->name, node);

	if (r == -ENOENT || r == -ENOTDIR ||
	    (r == 0 && place->kind == PLACE_OVERLAY && place->number != node->number))
		return -ESTALE;
	return r;
}

int overlay_resolve(struct overlay *overlay, uint64_t folder, struct place *ret)
{
	struct chain chain;
	int r = find_chain(overlay, folder, &chain);

	enter_root(ret);
	for (size_t i = chain.n; r == 0 && i-- > 0;)
		r = resolve_node(overlay, ret, &chain, i);
	return r;
}

/* ---- attributes ---- */

mode_t overlay_mode(mode_t mode)
{
	if (S_ISLNK(mode))
		return S_IFLNK | 0777;
	return (mode & (S_IFMT | 0777)) | (S_ISDIR(mode) ? 0500 : 0400);
}

void overlay_attr_of_block(const struct unixfs *block, int64_t untimed_ns, struct attr *ret)
{
	static const mode_t usual[] = { [UNIXFS_FILE] = S_IFREG | 0644,
					[UNIXFS_FOLDER] = S_IFDIR | 0755,
					[UNIXFS_SHARD] = S_IFDIR | 0755,
					[UNIXFS_LINK] = S_IFLNK };
	const mode_t mode = usual[block->type];

	*ret =
	    (struct attr){ .mode = overlay_mode(block->mode ? (mode & S_IFMT) | block->mode : mode),
			   .size = block->size,
			   .mtime_ns = block->has_time ? block->mtime_ns : untimed_ns,
			   .untimed = !block->has_time,
			   .opaque = block->opaque };
}

/* UnixFS has no ctime. The nanoseconds come from the CID, so other content has another one. */
static int64_t ctime_of_base(const struct place *place, int64_t mtime_ns)
{
	const uint64_t hash = unixfs_hash((const char *)place->cid.bytes, place->cid.len);

	return clock_ns_of(clock_timespec(mtime_ns).tv_sec, (int64_t)(hash % NS_PER_S));
}

static int attr_of_base(struct overlay *overlay, const struct place *place, uint64_t parent,
			bool strict, struct attr *ret)
{
	const int r = overlay->base->attr(overlay->arg, place, parent, strict, ret);

	if (r == 0)
		ret->ctime_ns = ctime_of_base(place, ret->mtime_ns);
	return r;
}

/* An inode that was only moved can lack its attributes. One that was converted from a local copy
 * can have a new mode and time, but lack its size. */
static int attr_of_inode(struct overlay *overlay, const struct inode *inode,
			 const struct place *place, bool strict, struct attr *ret)
{
	int r;

	if (!inode->attr.provisional) {
		*ret = inode->attr;
		return 0;
	}
	r = attr_of_base(overlay, place, inode->parent, strict, ret);
	/* For a file, only the size was a guess. */
	if (r == 0 && (inode->changed || S_ISREG(inode->attr.mode))) {
		ret->mode = (ret->mode & S_IFMT) | (inode->attr.mode & ~(mode_t)S_IFMT);
		ret->mtime_ns = inode->attr.mtime_ns;
		ret->ctime_ns = inode->attr.ctime_ns;
		ret->untimed = !inode->changed;
	}
	return r;
}

/* Reads the attributes of @place. @known is the node with its name, or NULL. */
static int attr_at(struct overlay *overlay, const struct place *place, uint64_t parent,
		   const struct node *known, bool strict, struct attr *ret)
{
	const bool is_same = known && node_has_cid(known, &place->cid);
	struct inode inode;
	int r;

	if (place->kind == PLACE_BASE && is_same && known->has_attr) {
		*ret = known->attr;
		if (ret->untimed)
			ret->mtime_ns = place->untimed_ns;
		return 0;
	}
	if (place->kind == PLACE_OVERLAY &&
	    inode_find(overlay->log.map, ITEM_INODE, place->number, &inode))
		r = attr_of_inode(overlay, &inode, place, strict, ret);
	else
		r = attr_of_base(overlay, place, parent, strict, ret);
	/* A file may be open, so a guess must not replace the confirmed attributes of its node. */
	if (r == 0 && ret->provisional && is_same && !known->attr.provisional &&
	    !S_ISDIR(known->attr.mode))
		*ret = known->attr;
	return r;
}

/* Returns whether @node still stands for the content at its path. */
static bool node_matches(const struct node *node, const struct place *place,
			 const struct attr *attr)
{
	if (place->kind == PLACE_OVERLAY)
		return node->number == place->number;
	return node->role == place->role && (node->attr.mode & S_IFMT) == (attr->mode & S_IFMT) &&
	       (S_ISDIR(attr->mode) || node_has_cid(node, &place->cid));
}

/* Gives an open @node the content at its @place, if another peer has changed only its mode or time.
 * A closed file gets a new node instead, whose number does not depend on this peer's past. */
static int follow_attr(struct overlay *overlay, struct node *node, const struct place *place,
		       const struct attr *attr)
{
	struct cid old;
	bool is_same;
	int r;

	if (node->opens == 0 || node->cid_len == 0 || place->kind != PLACE_BASE ||
	    node_has_cid(node, &place->cid) || !S_ISREG(attr->mode) || attr->provisional ||
	    attr->opaque || node->attr.opaque || attr->size != node->attr.size ||
	    inode_exists(overlay->log.map, node->number))
		return 0;
	node_cid(node, &old);
	r = overlay->base->compare_bytes(overlay->arg, &old, &place->cid, &is_same);
	if (r != 0 || !is_same)
		return r;
	node->is_local = true;
	node->blocks = place->blocks;
	return node_set_cid(node, &place->cid);
}

/* The ctime of a folder stays if only something below it has changed. */
static void set_node_attr(struct overlay *overlay, struct node *node, const struct place *place,
			  struct attr attr)
{
	const bool is_known = node->attr.mode != 0 && !node->attr.provisional;

	if (place->kind == PLACE_BASE && is_known) {
		const bool is_same =
		    node->attr.mode == attr.mode && node->attr.mtime_ns == attr.mtime_ns;

		attr.ctime_ns = is_same ? node->attr.ctime_ns : overlay->now_ns;
	}
	node->attr = attr;
	node->role = place->role;
	node->has_attr =
	    place->kind == PLACE_BASE && !attr.provisional && node_has_cid(node, &place->cid);
}

static int refresh(struct overlay *overlay, struct node *node, const struct place *place,
		   bool strict)
{
	struct attr attr;
	int r = attr_at(overlay, place, node->parent, node, strict, &attr);
	const bool has_other_type = r == 0 && (node->attr.mode & S_IFMT) != (attr.mode & S_IFMT);

	if (r == 0)
		r = follow_attr(overlay, node, place, &attr);
	if (r != 0)
		return r;
	if (!node_matches(node, place, &attr))
		return -ESTALE;
	set_node_attr(overlay, node, place, attr);
	return has_other_type ? -ESTALE : 0;
}

int overlay_locate(struct overlay *overlay, struct node *node, struct place *ret)
{
	const int r = overlay_resolve(overlay, node->number, ret);

	return r != 0 ? r : refresh(overlay, node, ret, false);
}

/* The node of a file has its own CID, so its path does not matter. */
int overlay_confirm_size(struct overlay *overlay, struct node *node, bool strict)
{
	struct place place;
	struct attr attr;
	int r;

	if (!node->attr.provisional || !S_ISREG(node->attr.mode) || node->cid_len == 0)
		return 0;
	place = (struct place){ .kind = PLACE_BASE, .blocks = node->blocks };
	node_cid(node, &place.cid);
	r = overlay->base->attr(overlay->arg, &place, node->parent, strict, &attr);
	if (r != 0 || attr.provisional)
		return r;
	node->attr.size = attr.size;
	node->attr.provisional = false;
	node->has_attr = true;
	return 0;
}

int overlay_attr(struct overlay *overlay, struct node *node)
{
	struct inode inode;
	struct place place;

	if (S_ISDIR(node->attr.mode) && !node->gone)
		return overlay_locate(overlay, node, &place);
	if (inode_find(overlay->log.map, ITEM_INODE, node->number, &inode) &&
	    !inode.attr.provisional)
		node->attr = inode.attr;
	return overlay_confirm_size(overlay, node, false);
}

/* ---- looking up ---- */

/* @replaces: the name had another node, so another peer has changed it just now. */
static struct node *new_node(struct overlay *overlay, uint64_t folder, const char *name,
			     const struct place *place, struct attr attr, bool replaces)
{
	const bool is_inode = place->kind == PLACE_OVERLAY;
	const uint64_t number = is_inode ? place->number
					 : node_choose_number(&overlay->nodes, overlay->log.map,
							      folder, name, attr.mode, &place->cid);
	struct node *node = node_new(&overlay->nodes, number, folder, name);

	if (node && node_set_cid(node, &place->cid) < 0) {
		node_release(&overlay->nodes, node, 1);
		return NULL;
	}
	if (!node)
		return NULL;
	if (replaces && !is_inode)
		attr.ctime_ns = overlay->now_ns;
	node->is_local = is_inode || replaces;
	node->blocks = place->blocks;
	set_node_attr(overlay, node, place, attr);
	return node;
}

int overlay_lookup(struct overlay *overlay, uint64_t folder, const char *name, struct node **ret)
{
	struct node *node = node_named(&overlay->nodes, folder, name);
	struct place place;
	struct attr attr;
	uint64_t under = 0;
	int r;

	if (strlen(name) > NAME_MAX)
		return -ENAMETOOLONG;
	r = overlay_resolve(overlay, folder, &place);
	if (r != 0)
		return r;
	if (cid_defined(&place.cid))
		under = node_hash(&place.cid);
	r = resolve_entry(overlay, &place, node_find(&overlay->nodes, folder), name, node);
	if (r != 0)
		return r;
	r = attr_at(overlay, &place, folder, node, false, &attr);
	if (r == 0 && node)
		r = follow_attr(overlay, node, &place, &attr);
	if (r != 0)
		return r;
	if (node && node_matches(node, &place, &attr)) {
		node_hold(&overlay->nodes, node);
		set_node_attr(overlay, node, &place, attr);
		*ret = node;
		return 0;
	}
	node = new_node(overlay, folder, name, &place, attr, node && !node->attr.provisional);
	if (!node)
		return -ENOMEM;
	node->under = place.kind == PLACE_BASE ? under : 0;
	*ret = node;
	return 0;
}

int overlay_new_node(struct overlay *overlay, const struct inode *inode, struct node **ret)
{
	struct place place;

	enter_inode(inode, &place);
	*ret = new_node(overlay, inode->parent, inode->name, &place, inode->attr, false);
	return *ret ? 0 : -ENOMEM;
}

/* ---- copying up ---- */

void inode_of_base(const struct node *node, const struct place *place, struct inode *ret)
{
	*ret = (struct inode){ .number = node->number,
			       .parent = node->parent,
			       .attr = node->attr,
			       .untimed_ns = place->untimed_ns,
			       .base = { .blocks = place->blocks, .size = node->attr.size } };
	strcpy(ret->name, node->name);
	cid_copy(&ret->base.cid, &place->cid);
}

/* @top: the top-level name that the node is in. */
static int copy_up_node(struct overlay *overlay, struct node *node, const char *top,
			struct place *place)
{
	struct change *change = change_find(overlay, top);
	struct inode inode;
	int r = overlay_check_memory(overlay);

	if (r == 0 && node->parent == OVERLAY_ROOT)
		r = change_begin(overlay, top, &place->cid, &change);
	else if (r == 0)
		r = change_touch(overlay, change);
	if (r < 0)
		return r;
	assert(place->kind == PLACE_BASE);
	inode_of_base(node, place, &inode);
	inode.content = redo_next(&overlay->log);
	redo_begin(&overlay->log);
	redo_put_inode(&overlay->log, ITEM_INODE, &inode);
	entry_set(overlay, node->parent, node->name, node->number, true);
	r = overlay_commit(overlay, NULL, 0);
	if (r < 0)
		return r;
	node->is_local = true;
	enter_inode(&inode, place);
	return 0;
}

/* Gives a provisional inode the attributes that its node has just got. */
static int confirm_inode_attr(struct overlay *overlay, const struct node *node)
{
	struct inode inode;
	int r;

	if (!inode_find(overlay->log.map, ITEM_INODE, node->number, &inode) ||
	    !inode.attr.provisional)
		return 0;
	r = change_touch(overlay, change_of(overlay, &inode));
	if (r < 0)
		return r;
	inode.attr = node->attr;
	inode.base.size = node->attr.size;
	inode.content = redo_next(&overlay->log);
	inode.built = (struct base){ .seq = 0 };
	redo_begin(&overlay->log);
	redo_put_inode(&overlay->log, ITEM_INODE, &inode);
	return overlay_commit(overlay, NULL, 0);
}

static int copy_up_path(struct overlay *overlay, const struct node *last, bool edits)
{
	struct place place;
	struct chain chain;
	int r = find_chain(overlay, last->number, &chain);

	enter_root(&place);
	for (size_t i = chain.n; r == 0 && i-- > 0;) {
		struct node *node = chain.nodes[i];
		const bool strict = edits || i > 0;

		r = resolve_node(overlay, &place, &chain, i);
		if (r != 0)
			return r;
		if (place.kind == PLACE_VIRTUAL)
			return overlay->base->may_change(overlay->arg, node->name, false) < 0
				   ? -EROFS
				   : -EACCES;
		r = refresh(overlay, node, &place, strict);
		if (r != 0)
			return r;
		if (place.kind == PLACE_BASE)
			r = copy_up_node(overlay, node, chain.nodes[chain.n - 1]->name, &place);
		else if (strict)
			r = confirm_inode_attr(overlay, node);
	}
	return r;
}

int overlay_refuse_opaque(struct overlay *overlay)
{
	return err_set(overlay->error, -EPERM,
		       "this content is no UnixFS file but another format, such as dag-cbor, and a "
		       "change would drop its links: change a copy that cp has made");
}

static int copy_up(struct overlay *overlay, struct node *node, bool edits, struct inode *ret)
{
	struct place place;
	bool exists;
	int r = node->gone ? 0 : overlay_resolve(overlay, node->number, &place);

	if (r != 0)
		return r;
	exists = inode_find(overlay->log.map, ITEM_INODE, node->number, ret);
	if (!exists) {
		if (node->gone)
			return -ESTALE;
		/* Read the attributes first, so that a refused change copies nothing. */
		r = refresh(overlay, node, &place, edits);
		if (r != 0)
			return r;
	}
	if (edits && node->attr.opaque)
		return overlay_refuse_opaque(overlay);
	if (exists && !(edits && ret->attr.provisional))
		return 0;
	r = node->gone ? confirm_inode_attr(overlay, node) : copy_up_path(overlay, node, edits);
	if (r != 0)
		return r;
	return inode_find(overlay->log.map, ITEM_INODE, node->number, ret) ? 0 : -ESTALE;
}

int overlay_copy_up(struct overlay *overlay, struct node *node, bool edits, struct inode *ret)
{
	const int r = copy_up(overlay, node, edits, ret);
	const struct node *top = r == 0 ? node_top(&overlay->nodes, node) : NULL;

	if (top)
		overlay_hold_base(overlay, top->name);
	return r;
}

/* ---- listing ---- */

bool overlay_hides(const struct overlay *overlay, const struct place *place, const char *name)
{
	return (place->kind == PLACE_ROOT || place->kind == PLACE_OVERLAY) &&
	       entry_find(overlay->log.map, place->number, name);
}

int overlay_list(const struct overlay *overlay, const struct place *place,
		 int (*each)(void *arg, const char *name, mode_t type), void *arg)
{
	struct inode inode;

	if (place->kind != PLACE_ROOT && place->kind != PLACE_OVERLAY)
		return 0;
	map_each (item, overlay->log.map, ITEM_ENTRY, place->number) {
		const struct entry entry = entry_of(item);
		int r;

		if (entry.partial || !inode_find(overlay->log.map, ITEM_INODE, entry.child, &inode))
			continue;
		r = each(arg, item->name, inode.attr.provisional ? 0 : inode.attr.mode & S_IFMT);
		if (r != 0)
			return r;
	}
	return 0;
}

int overlay_path(const struct overlay *overlay, const struct inode *inode, struct buf *out)
{
	const size_t start = out->len;
	struct inode at = *inode;
	int r = buf_str(out, at.name);

	while (r == 0 && out->len - start < PATH_MAX &&
	       inode_find(overlay->log.map, ITEM_INODE, at.parent, &at)) {
		const size_t n = strlen(at.name);

		r = buf_reserve(out, n + 1);
		if (r < 0)
			break;
		memmove(out->data + start + n + 1, out->data + start, out->len - start);
		memcpy(out->data + start, at.name, n);
		out->data[start + n] = '/';
		out->len += n + 1;
	}
	return r < 0 ? r : buf_terminate(out);
}
