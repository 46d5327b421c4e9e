#include "content/tree.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "content/block_cache.h"
#include "content/blocks.h"
#include "content/bulk.h"
#include "content/earlier.h"
#include "content/guess.h"
#include "content/internal.h"
#include "content/leases.h"
#include "content/listing.h"
#include "content/missing.h"
#include "content/open_holds.h"
#include "content/operations.h"
#include "content/past_tree.h"
#include "content/readahead.h"
#include "content/readdir.h"
#include "content/reader.h"
#include "content/sync.h"
#include "content/threads.h"
#include "util/clock.h"
#include "util/container.h"

#define PRELOAD_BYTES_MAX (128 << 10) /* the size of the kernel's first read request */

/* ---- nodes ---- */

static struct node *node_of(const struct content_task *task, uint64_t number)
{
	return node_find(&task->content->overlay.nodes, number);
}

/* Returns the record of the recent link(2) that created @copy. Returns NULL if there is none, it
 * has expired, or one of the two files has changed. */
static const struct recent_link *recent_link_of(const struct content_task *task,
						const struct node *copy)
{
	const struct content *content = task->content;

	for (size_t i = 0; copy->is_local && i < RECENT_LINKS && i < content->next_link; i++) {
		const struct recent_link *link = &content->links[i];
		const struct node *source =
		    link->copy == copy->number ? node_of(task, link->source) : NULL;

		if (source && !source->gone && content->overlay.now_ms < link->until_ms &&
		    source->attr.ctime_ns == link->source_ctime_ns &&
		    copy->attr.ctime_ns == link->copy_ctime_ns)
			return link;
	}
	return NULL;
}

void tree_show(struct content_task *task, const struct node *node, struct content_node *ret)
{
	const struct recent_link *link = recent_link_of(task, node);
	const struct attr *attr = &node->attr;
	/* An open file also loses its name with one of its folders. */
	const bool has_name =
	    node->opens > 0 ? node_top(&task->content->overlay.nodes, node) != NULL : !node->gone;
	const bool is_fixed = !node->is_local && !S_ISDIR(attr->mode);

	*ret = (struct content_node){
		.st = { .st_ino = node->number,
			.st_mode = attr->mode,
			.st_nlink = has_name,
			.st_size = (off_t)attr->size,
			.st_blksize = 1 << 17,
			.st_blocks = (blkcnt_t)((attr->size + 511) / 512),
			.st_atim = clock_timespec(attr->mtime_ns),
			.st_mtim = clock_timespec(attr->mtime_ns),
			.st_ctim = clock_timespec(attr->ctime_ns) },
		.shown_number =
		    link && link->thread == task->caller.thread ? link->source : node->number,
		.name_timeout =
		    node->parent == CONTENT_ROOT ? CONTENT_TTL_BURST_S : CONTENT_TTL_SHORT_S,
		.attr_timeout = is_fixed ? CONTENT_TTL_LONG_S : CONTENT_TTL_SHORT_S,
		.versions = node->role == NODE_VERSIONS,
		.written = node->writers > 0,
		.guest = node->guest,
	};
	if (node->leased_ms)
		ret->name_timeout = ret->attr_timeout = CONTENT_TTL_LONG_S;
	guess_show(task, node->number, ret);
	missing_limit_caching(task, node, ret);
	if (link)
		ret->attr_timeout = 0;
	if (node_is_generated(node)) { /* Its nodes look like one file; see content_lookup. */
		ret->name_timeout = ret->attr_timeout = 0;
		ret->shown_number = node_usual_number(node);
		ret->st.st_nlink = 1;
	}
}

int tree_lookup(struct content_task *task, struct node **ret)
{
	struct node *folder = node_of(task, task->node);
	int r = task->node == CONTENT_ROOT ? earlier_await_removal(task, task->name) : 0;

	guess_begin_lookup(task);
	if (r == 0 && task->node == CONTENT_ROOT)
		r = leases_await_expiry(task);
	if (r == 0)
		r = overlay_lookup(&task->content->overlay, task->node, task->name, ret);
	if (r == -ETIMEDOUT)
		guess_note_timeout(task);
	if (r != 0)
		return r;
	if (folder)
		folder->bulk_after -= folder->bulk_after > 1;
	readahead_continue(task->content, task->node);
	return 0;
}

int content_lookup(struct content_task *task, bool may_lease, struct content_node *ret)
{
	struct lease_group *leases =
	    may_lease ? leases_prepare(task, node_of(task, task->node)) : NULL;
	struct node *node;
	const int r = tree_lookup(task, &node);

	if (r != 0)
		return r;
	/* The kernel has one size and one page cache for a node, from which it answers splice(2).
	 * So each lookup of a generated file gets a node of its own, and readers never share a
	 * text. */
	if (node_is_generated(node))
		node_remove(&task->content->overlay.nodes, node);
	else
		leases_grant(task->content, leases, node);
	tree_show(task, node, ret);
	return 0;
}

void content_forget(struct content *content, uint64_t number, uint64_t count)
{
	struct node *node = node_find(&content->overlay.nodes, number);

	if (node)
		node_release(&content->overlay.nodes, node, count);
}

int content_attr(struct content_task *task, struct content_node *ret)
{
	struct node *node = node_of(task, task->node);
	int r;

	if (!node)
		return -ESTALE;
	if (missing_is_stand_in(node))
		guess_begin_lookup(task);
	r = missing_check_stat(task, node);
	if (r == 0 && !missing_is_stand_in(node))
		r = overlay_attr(&task->content->overlay, node);
	if (r == 0)
		tree_show(task, node, ret);
	return r;
}

/* Appends the target of a symbolic link that is stored in IPFS. @arg is the task. */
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

int content_readlink(struct content_task *task, struct buf *target)
{
	const struct node *node = node_of(task, task->node);
	int r;

	buf_reset(target);
	if (node && missing_is_stand_in(node)) {
		guess_begin_lookup(task);
		return missing_check_read(task, node);
	}
	r = node ? overlay_read(&task->content->overlay, node, 0, PATH_MAX, read_stored_target,
				task, target)
		 : -ESTALE;
	return r == 0 ? buf_terminate(target) : r;
}

/* content_path shows only this many of the innermost nodes of a path. */
#define PATH_PARTS 64

int content_path(const struct content_task *task, struct buf *out)
{
	const struct node *parts[PATH_PARTS];
	const char *name = task->name;
	size_t n = 0;
	int r = 0;

	for (const struct node *node = node_of(task, task->node); node && n < PATH_PARTS;
	     node = node_of(task, node->parent))
		parts[n++] = node;
	while (n > 0 && r == 0)
		r = buf_printf(out, "/%s", parts[--n]->name);
	if (r == 0 && (*name || task->node == CONTENT_ROOT))
		r = buf_printf(out, "/%s", name);
	return r == 0 ? buf_terminate(out) : r;
}

/* ---- open files ---- */

struct content_open *tree_new_open(struct content_task *task)
{
	struct content_open *open = calloc(1, sizeof(*open));

	if (!open)
		return NULL;
	open->node = task->node;
	open->uid = task->caller.uid;
	open->thread = task->caller.thread;
	list_add(&task->content->open, &open->link);
	atomic_fetch_add(&task->content->open_holds.n_open, 1);
	return open;
}

void tree_free_open(struct content *content, struct content_open *open, bool by_program)
{
	if (open->file.node && open->file.node->opens == 1)
		open_holds_release(content, open->file.node);
	if (open->file.node)
		overlay_close(&content->overlay, &open->file, by_program);
	open_moves_end(content, &open->move);
	atomic_fetch_sub(&content->open_holds.n_open, 1);
	list_del(&open->link);
	listing_deinit(&open->listing);
	reader_deinit(&open->reader);
	spool_deinit(&open->text);
	free(open);
}

int tree_end_open(struct content_task *task, struct content_open *open, int result,
		  struct content_open **ret)
{
	if (result == 0)
		*ret = open;
	else if (open)
		tree_free_open(task->content, open, false);
	return result;
}

/* Sets @out to all bytes of a small file whose only block is cached. The file must never have been
 * open, because the kernel locks the pages for which a read request is pending. */
static void preload_bytes(struct content_task *task, const struct node *node, struct buf *out)
{
	struct unixfs block;
	struct cid cid;

	if (node->was_opened || node->attr.size > PRELOAD_BYTES_MAX ||
	    inode_exists(task->content->overlay.log.map, node->number))
		return;
	node_cid(node, &cid);
	if (block_is_cached(task->content, &cid) &&
	    block_get(task, &cid, BLOCK_ON_DISK, &block) == 0 && block.type == UNIXFS_FILE &&
	    block.n == node->attr.size && block.size == block.n)
		buf_append(out, block.data, block.n);
}

static int generate_text(struct content_task *task, const struct node *node, struct spool *ret)
{
	struct buf lines = BUF_INIT(0);
	int r;

	if (node->role == NODE_PAST_DUMP)
		return past_tree_open_dump(task, node, ret);
	r = sync_read_stored(task, node, &lines);
	ret->folder = store_folder(task->content->store);
	if (r == 0)
		r = spool_append(ret, lines.data, lines.len);
	buf_deinit(&lines);
	return r;
}

static int open_generated(struct content_task *task, struct node *node, struct content_open *open,
			  struct content_opened *opened)
{
	int r;

	/* A second open without a lookup, as through /proc/self/fd, could mix two dumps. */
	if (node->was_opened && node->role == NODE_PAST_DUMP)
		return -ESTALE;
	r = generate_text(task, node, &open->text);
	if (r != 0)
		return r;
	opened->is_generated = true;
	opened->new_size = node->was_opened ? 0 : open->text.len;
	node->attr.size = open->text.len;
	node->was_opened = true;
	return 0;
}

static int open_file(struct content_task *task, struct content_open *open, int flags,
		     struct content_opened *opened)
{
	struct node *node = node_of(task, task->node);
	const bool reads = (flags & (O_ACCMODE | O_TRUNC)) == O_RDONLY;
	int r;

	if (!node)
		return -ESTALE;
	if (node_is_generated(node))
		return reads ? open_generated(task, node, open, opened) : -EACCES;
	r = reads ? 0 : task_may_change(task);
	if (r == 0 && !reads)
		r = task_may_add(task);
	if (r == 0)
		r = sync_await_in_open(task, flags, &open->unstored);
	if (r == 0 && (reads || (missing_is_stand_in(node) && !(flags & O_TRUNC))))
		r = missing_check_read(task, node);
	if (r != 0)
		return r;
	r = guess_check_open(task, node, flags & O_TRUNC);
	if (r == 0 && reads)
		r = missing_prove_readable(task, node);
	if (r != 0)
		return r;
	r = sync_await_room(task, overlay_open(&task->content->overlay, node, flags, &open->file));
	if (r != 0)
		return r;
	if (reads)
		preload_bytes(task, node, &opened->preload);
	node->was_opened = true;
	opened->drops_pages = node->has_wrong_pages;
	node->has_wrong_pages = false;
	open_moves_note(task->content, open);
	sync_note_writer(task, open);
	return 0;
}

int content_open_file(struct content_task *task, int flags, struct content_opened *ret)
{
	struct content_open *open = tree_new_open(task);

	if (!open)
		return -ENOMEM;
	*ret = (struct content_opened){ 0 };
	return tree_end_open(task, open, open_file(task, open, flags, ret), &ret->open);
}

/* Checks that the task's node is a folder. Its entries are left to content_list, because a program
 * that only syncs the folder does not need them. */
static int open_folder(struct content_task *task, struct content_open *open, int flags)
{
	struct node *folder = node_of(task, task->node);
	struct unixfs block;
	struct place place;
	int r = sync_await_in_open(task, flags, &open->unstored);

	if (r != 0)
		return r;
	r = overlay_resolve(&task->content->overlay, task->node, &place);
	if (r != 0)
		return r;
	open->looks_empty = folder && earlier_is_removed(task, folder->parent);
	if (open->looks_empty || !cid_defined(&place.cid) || guess_skips_folder(task, folder, 0))
		return 0;
	if (place.kind != PLACE_BASE && !(folder && folder->attr.provisional))
		return 0;
	r = block_get(task, &place.cid, BLOCK_ANYWHERE, &block);
	if (guess_skips_folder(task, folder, r))
		return 0;
	if (r == 0 && block.type != UNIXFS_FOLDER && block.type != UNIXFS_SHARD)
		return -ESTALE; /* The node was wrongly guessed to be a folder. */
	return r;
}

int content_open_folder(struct content_task *task, int flags, struct content_open **ret)
{
	struct content_open *open = tree_new_open(task);

	return open ? tree_end_open(task, open, open_folder(task, open, flags), ret) : -ENOMEM;
}

int content_close(struct content_task *task, struct content_open *open)
{
	/* The kernel does not say who closes a file, so attribute the close to its opener. */
	task->caller.uid = open->uid;
	task->caller.thread = open->thread;
	tree_free_open(task->content, open, true);
	return 0;
}

void tree_close_all(struct content *content)
{
	content_enter(content, NULL);
	while (!list_empty(&content->open))
		tree_free_open(content, container_of(content->open.next, struct content_open, link),
			       false);
}

/* The argument of read_stored_bytes. */
struct stored_read {
	struct content_task *task;
	struct content_open *open;
};

/* Appends a range of an open file that is stored in IPFS, and not in the overlay. */
static int read_stored_bytes(void *arg, const struct base *base, uint64_t off, size_t n,
			     struct buf *out)
{
	const struct stored_read *read = arg;
	struct content_task *task = read->task;
	struct reader *reader = &read->open->reader;

	reader_open(reader, &base->cid, base->size);
	bulk_request(task, node_of(task, read->open->file.node->parent));
	return reader_get(task, reader, off, n, out);
}

int content_read(struct content_task *task, struct content_open *open, uint64_t offset, size_t size,
		 struct buf *out)
{
	const struct spool *text = &open->text;
	const size_t left = offset < text->len ? text->len - (size_t)offset : 0;

	buf_reset(out);
	if (open->file.node)
		return overlay_read(&task->content->overlay, open->file.node, offset, size,
				    read_stored_bytes, &(struct stored_read){ task, open }, out);
	if (left == 0)
		return 0;
	return buf_append(out, text->data + offset, left < size ? left : size);
}

/* ---- listings ---- */

int content_list(struct content_task *task, struct content_open *open, uint64_t first)
{
	struct node *folder = node_of(task, open->node);
	struct place place;
	int r;

	/* Reload the folder after rewinddir(3). */
	if (first == 0 && !task->progress.has_listed && open->is_listed) {
		listing_deinit(&open->listing);
		open->is_listed = false;
		open->listing_error.code = 0;
		open->prefetched = open->requested = 0;
	}
	task->progress.has_listed = true;
	task->progress.lists_later_page = first > 0;
	if (open->is_listed || open->looks_empty)
		return 0;
	r = overlay_resolve(&task->content->overlay, open->node, &place);
	if (r != 0)
		return r;
	if (!guess_skips_folder(task, folder, 0))
		r = readdir_list(task, &open->listing, &place, folder ? folder->name : "");
	if (guess_skips_folder(task, folder, r)) { /* List only the entries of the overlay. */
		place.cid.len = 0;
		r = readdir_list(task, &open->listing, &place, "");
	}
	open->is_listed = r == 0;
	if (r != 0)
		return r == -ENOTDIR ? -ESTALE : r;
	readahead_begin(task->content, open->node, &open->listing);
	if (folder && place.kind == PLACE_BASE)
		folder->bulk_after = bulk_after(&open->listing);
	return 0;
}

int content_list_to_error(struct content_task *task, struct content_open *open, uint64_t first)
{
	const int r = content_list(task, open, first);
	struct place place;

	if (r == 0 && open->listing_error.code < 0 &&
	    first >= 2 + open->listing.entries.len / sizeof(struct listing_entry)) {
		task->error = open->listing_error;
		return open->listing_error.code;
	}
	if (r == -EIO && open->listing.lacks_shards) {
		open->listing_error = task->error;
		open->listing_error.code = r;
		open->is_listed = true;
		return 0;
	}
	if ((r != -ETIMEDOUT && r != -ENETDOWN && r != -EIO) ||
	    overlay_resolve(&task->content->overlay, open->node, &place) != 0 ||
	    place.kind != PLACE_OVERLAY)
		return r;
	open->listing_error = task->error;
	open->listing_error.code = r;
	place.cid.len = 0;
	listing_deinit(&open->listing);
	open->is_listed = readdir_list(task, &open->listing, &place, "") == 0;
	return open->is_listed ? 0 : r;
}

static int entry_cid(const struct content_open *open, const struct listing_entry *entry,
		     struct cid *ret)
{
	return cid_from_bytes(open->listing.bytes.data + entry->at, entry->cid_len, ret, NULL);
}

bool content_entry(const struct content_open *open, uint64_t index, char name[NAME_MAX + 1],
		   mode_t *ret_type)
{
	const struct listing_entry *entry =
	    (const struct listing_entry *)(const void *)open->listing.entries.data;
	struct cid cid;

	if (index < 2) {
		strcpy(name, index == 0 ? "." : "..");
		*ret_type = S_IFDIR;
		return true;
	}
	if (index - 2 >= open->listing.entries.len / sizeof(*entry))
		return false;
	entry += index - 2;
	memcpy(name, open->listing.bytes.data + entry->at + entry->cid_len, entry->name_len);
	name[entry->name_len] = '\0';
	*ret_type = entry->type;
	if (!entry->type && entry_cid(open, entry, &cid) == 0 && cid_codec(&cid) != CODEC_DAG_PB)
		*ret_type = S_IFREG;
	return true;
}

int content_prefetch_page(struct content_task *task, struct content_open *open, uint64_t first)
{
	const struct listing_entry *all =
	    (const struct listing_entry *)(const void *)open->listing.entries.data;
	uint64_t n = open->listing.entries.len / sizeof(*all);
	bool waits = false;
	struct place pin = { .kind = PLACE_BASE };
	struct attr attr;

	if (open->node != CONTENT_ROOT)
		return 0;
	task->progress.lists_later_page = first > 0;
	open->prefetched = open->prefetched < first ? first : open->prefetched;
	for (uint64_t i = open->prefetched; i < first + CONTENT_PAGE && i < n; i++) {
		if (all[i].cid_len > 0 && entry_cid(open, &all[i], &pin.cid) == 0)
			waits |= guess_pin_attr(task, &pin, BLOCK_SOON, &attr) == CONTENT_WAIT;
		if (!waits)
			open->prefetched = i + 1;
		else if (open->requested == first + CONTENT_PAGE)
			break;
	}
	open->requested = first + CONTENT_PAGE;
	return waits ? CONTENT_WAIT : 0;
}
