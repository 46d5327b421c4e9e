#include "content/missing.h"

#include <errno.h>
#include <stdlib.h>

#include "content/blocks.h"
#include "content/internal.h"
#include "content/reader.h"
#include "ipfs/block_marks.h"
#include "store/remote_damage.h"
#include "types/hash.h"

/* The number of blocks whose links one run of a task searches. */
#define BLOCKS_PER_RUN 16
#define PROOF_STEP_BYTES ((size_t)1 << 20) /* the bytes that one run of a proof reads */

/* ---- the store ---- */

bool missing_is_possible(struct content *content)
{
	static const struct cid first = { .len = 0 };
	struct partial_copy copy;
	struct store_txn *txn;
	int r;

	/* The flag is set before the read, so that a concurrent content_note_holes is not lost. */
	if (atomic_exchange(&content->blocks.has_no_holes, true))
		return false;
	r = store_read(content->store, &txn);
	if (r == 0) {
		r = remote_damage_get(txn).len > 0 ? 0 : holes_next_copy(txn, &first, &copy);
		store_read_end(txn);
	}
	if (r != -ENOENT)
		atomic_store(&content->blocks.has_no_holes, false);
	return r != -ENOENT;
}

bool missing_is_hole(struct content *content, const struct cid *block)
{
	return missing_is_possible(content) && block_hole(content, block) != BLOCK_NO_HOLE;
}

uint64_t missing_hash(struct content *content, const struct cid *pin)
{
	struct damage_report_copy heard;
	struct hole_list holes;
	struct store_txn *txn;
	struct hole hole;
	uint64_t sum = 0;

	if (!missing_is_possible(content) || store_read(content->store, &txn) < 0)
		return 0;
	holes_list(txn, pin, &holes);
	while (holes_next(&holes, &hole))
		sum += hash_short(hole.cid, hole.cid_len) ^ hole.entry;
	for (struct damage_report rest = remote_damage_get(txn);
	     damage_report_next_copy(&rest, &heard);)
		if (cid_equal(&heard.cid, pin))
			sum += hash_short(heard.holes.data, heard.holes.len);
	store_read_end(txn);
	return sum;
}

static bool is_listed(struct content *content, const struct cid *file)
{
	struct store_txn *txn;
	bool has_entry;

	if (store_read(content->store, &txn) < 0)
		return true;
	has_entry =
	    remote_damage_has_entry(txn, block_key_short(block_key_of(file->bytes, file->len)));
	store_read_end(txn);
	return has_entry;
}

/* ---- the search in a file ---- */

/* Queues the links of @block that are holes, or that can lead to one. */
static int queue_links(struct content_task *task, struct unixfs *block)
{
	struct folder_listing *queue = task->progress.listing;
	struct unixfs_entry link;
	struct hole_facts facts;
	struct store_txn *txn;
	struct cid cid;
	int r = store_read(task->content->store, &txn);

	if (r < 0)
		return r;
	while (r >= 0 && unixfs_next(&block->entries, &link) == 1) {
		if (cid_from_bytes(link.cid, link.cid_len, &cid, NULL) < 0 ||
		    (cid_codec(&cid) == CODEC_RAW &&
		     remote_damage_find_hole(txn, &cid, &facts) < 0))
			continue;
		r = cid_set_add(&queue->shards, &cid);
		if (r == 0)
			r = listing_add(
			    queue, &queue->blocks,
			    (struct listing_entry){ .cid_len = cid.len, .size = link.size },
			    cid.bytes, "");
	}
	store_read_end(txn);
	return r < 0 ? r : 0;
}

/* Searches one block, for which its parent states @size bytes. In a file that @has_hole, a peer
 * without a copy must fetch the blocks above the hole too, but spends only one timeout on them. Any
 * other file can have inherited a hole a moment ago, as by touch. Only this Kubo is searched for
 * that. */
static int search_block(struct content_task *task, const struct cid *cid, uint64_t size,
			bool has_hole)
{
	const enum block_hole hole = block_hole(task->content, cid);
	const int64_t spent_ms = task->content->overlay.now_ms - task->began_ms;
	const bool fetches = hole != BLOCK_NO_HOLE || (has_hole && cid_codec(cid) == CODEC_DAG_PB &&
						       spent_ms < CONTENT_TIMEOUT_MS);
	struct unixfs block;
	int r;

	if (hole == BLOCK_NO_HOLE && size > 0 && size == task->progress.leaf_size)
		return 0;
	/* Holes have kept arriving, so the transfer has resumed, and need not end before a read. */
	if (hole == BLOCK_AWAITED_HOLE && spent_ms > (int64_t)2 * CONTENT_TIMEOUT_MS)
		return 0;
	r = block_get(task, cid, fetches ? BLOCK_ANYWHERE : BLOCK_IN_KUBO, &block);
	if (hole == BLOCK_NO_HOLE && r < 0 && r != -ENOMEM && r != -EIO)
		return task_may_wait(task);
	if (r != 0 || block.type != UNIXFS_FILE || block.opaque)
		return r;
	if (block.n_links > 0)
		return queue_links(task, &block);
	task->progress.leaf_size = size;
	return 0;
}

static int search_file(struct content_task *task, const struct cid *root)
{
	const bool has_hole = is_listed(task->content, root);
	struct folder_listing *queue = task->progress.listing;
	struct cid cid;
	int r = 0;

	if (!queue) {
		queue = task->progress.listing = calloc(1, sizeof(*queue));
		if (!queue)
			return -ENOMEM;
		r = listing_add(queue, &queue->blocks,
				(struct listing_entry){ .cid_len = root->len }, root->bytes, "");
	}
	for (unsigned i = 0; r == 0 && queue->blocks_read < listing_count(&queue->blocks); i++) {
		const struct listing_entry next =
		    ((struct listing_entry *)(void *)queue->blocks.data)[queue->blocks_read];

		if (i == BLOCKS_PER_RUN)
			return task_yield(task);
		r = cid_from_bytes(queue->bytes.data + next.at, next.cid_len, &cid, &task->error);
		if (r == 0)
			r = search_block(task, &cid, next.size, has_hole);
		queue->blocks_read += r == 0;
	}
	return r;
}

/* ---- nodes ---- */

bool missing_is_stand_in(const struct node *node)
{
	struct cid cid;

	if (!node->attr.provisional || S_ISDIR(node->attr.mode) || node->cid_len == 0)
		return false;
	node_cid(node, &cid);
	return cid_codec(&cid) == CODEC_DAG_PB;
}

enum caller_intent missing_intent(struct content_task *task)
{
	return task->caller.get_intent ? task->caller.get_intent(task) : INTENT_UNKNOWN;
}

/* Finds the stored content of a file or link. Returns false if it has none. */
static bool find_stored(struct content *content, const struct node *node, struct cid *ret)
{
	struct inode inode;

	if (S_ISDIR(node->attr.mode) || node->role != NODE_PLAIN)
		return false;
	if (inode_find(content->overlay.log.map, ITEM_INODE, node->number, &inode))
		cid_copy(ret, &inode.base.cid);
	else
		node_cid(node, ret);
	return cid_defined(ret);
}

/* Does the same, but returns false if this peer knows no hole. */
static bool find_content(struct content *content, const struct node *node, struct cid *ret)
{
	return missing_is_possible(content) && find_stored(content, node, ret);
}

bool missing_has_hole(struct content *content, const struct node *node)
{
	struct cid cid;

	return find_content(content, node, &cid) &&
	       (is_listed(content, &cid) || block_hole(content, &cid) != BLOCK_NO_HOLE);
}

void missing_limit_caching(struct content_task *task, const struct node *node,
			   struct content_node *shown)
{
	if (missing_is_stand_in(node))
		shown->name_timeout = shown->attr_timeout = 0;
	else if (missing_has_hole(task->content, node))
		shown->attr_timeout = 0;
}

int missing_check_read(struct content_task *task, const struct node *node)
{
	struct unixfs block;
	struct cid cid;
	int r;

	if (!missing_is_stand_in(node))
		return find_content(task->content, node, &cid) ? search_file(task, &cid) : 0;
	node_cid(node, &cid);
	r = block_get(task, &cid, BLOCK_ANYWHERE, &block);
	return r == 0 ? -ESTALE : r;
}

/* The kernel can ask for the attributes before each read, which must not repeat the search. */
static bool has_opened(const struct content_task *task, const struct node *node)
{
	if (node->opens == 0)
		return false;
	list_each_entry (const struct content_open, open, &task->content->open, link)
		if (open->file.node == node && open->thread == task->caller.thread)
			return true;
	return false;
}

int missing_check_stat(struct content_task *task, const struct node *node)
{
	const bool is_stand_in = missing_is_stand_in(node);
	enum caller_intent intent;

	if (!is_stand_in && (has_opened(task, node) || !missing_has_hole(task->content, node)))
		return 0;
	intent = missing_intent(task);
	if (intent == INTENT_COPY || (is_stand_in && intent == INTENT_UNKNOWN))
		return missing_check_read(task, node);
	return 0;
}

/* ---- damage that is still unknown ---- */

/* Such a file needs no proof, so its open need not find out which program calls. */
static bool is_one_cached_block(struct content_task *task, const struct cid *cid)
{
	struct unixfs block;

	return block_is_cached(task->content, cid) &&
	       block_get(task, cid, BLOCK_ON_DISK, &block) == 0 && block.n_links == 0;
}

static int read_in_order(void *task, const struct base *base, uint64_t off, size_t n,
			 struct buf *out)
{
	struct reader reader = { .next = off, .in_order = off + n };
	int r;

	reader_open(&reader, &base->cid, base->size);
	r = reader_get(task, &reader, off, n, out);
	reader_deinit(&reader);
	return r;
}

int missing_prove_readable(struct content_task *task, const struct node *node)
{
	struct task_progress *progress = &task->progress;
	struct buf bytes = BUF_INIT(0);
	struct cid cid;
	int r;

	if (!progress->must_prove)
		progress->must_prove =
		    task->caller.may_overwrite && find_stored(task->content, node, &cid) &&
		    !is_one_cached_block(task, &cid) && task->caller.may_overwrite(task);
	if (!progress->must_prove || progress->proved_bytes >= node->attr.size)
		return 0;
	r = overlay_read(&task->content->overlay, node, progress->proved_bytes, PROOF_STEP_BYTES,
			 read_in_order, task, &bytes);
	buf_deinit(&bytes);
	if (r != 0)
		return r;
	progress->proved_bytes += PROOF_STEP_BYTES;
	r = task_may_wait(task);
	return r < 0 ? r : task_yield(task);
}
