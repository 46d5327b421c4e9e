/*
 * kubo_fetch_diff, a call that consists of many requests. It compares two trees from their roots
 * down, and requests all blocks that it knows to differ at the same time.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "ipfs/kubo_call.h"
#include "types/byte_map.h"
#include "types/unixfs.h"
#include "util/bump.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/list.h"

/* All diffs of a client together have at most so many requests, and so many bytes on their way. But
 * each of them can have one request. */
#define REQUESTS_MAX 128
#define BYTES_MAX ((uint64_t)16 << 20)
#define USUAL_BLOCK_BYTES ((uint64_t)256 << 10)
/* A diff ends early if it would have to remember more: the blocks that wait, or those that it has
 * seen. */
#define WAITING_MAX 500000
#define SEEN_BYTES_MAX ((size_t)32 << 20)
/* Kubo's pin/update compares the trees along each path, and every repeated link to a changed block
 * can double the number of paths. Beyond so many of them, a diff ends, and pin/add does the work.
 */
#define REPEATS_MAX 8
#define LINK_BYTES_MIN 32 /* A block that is not so much larger than its content has no link. */
#define REPORT_MS 500     /* pin/add reports its progress equally often. */

struct diff {
	struct kubo_call call;
	kubo_progress progress;
	struct list waiting, running; /* They have struct step. */
	size_t n_waiting;
	struct byte_map
	    seen; /* a struct seen_block in @memory for each block that can have links */
	struct bump memory;
	unsigned repeats; /* the links that count towards REPEATS_MAX */
	uint64_t fetched;
	int64_t reported_ms;
	int status;
};

/* A block of the new tree that the old one does not have at this place. */
struct step {
	struct list link;
	struct diff *diff;
	struct kubo_call *request;
	struct buf block;
	uint32_t bytes; /* It counts with so many for BYTES_MAX. */
	bool is_leaf;
	uint16_t new_len, old_len; /* @old_len is 0 if the old tree has no such place. */
	uint8_t cids[];
};

static void free_step(struct step *step)
{
	list_del(&step->link);
	buf_deinit(&step->block);
	free(step);
}

static int new_cid(const struct step *step, struct cid *ret)
{
	return cid_from_bytes(step->cids, step->new_len, ret, NULL);
}

static int old_cid(const struct step *step, struct cid *ret)
{
	return cid_from_bytes(step->cids + step->new_len, step->old_len, ret, NULL);
}

/* ---- comparing ---- */

/* Whether a block has links is known only when it has arrived. Its repeats count from then on. */
struct seen_block {
	unsigned repeats;
	bool has_links;
	uint8_t cid[];
};

/* 1: the diff has seen this block before, so that a tree with repeated parts costs no more than its
 * blocks. */
static int note_seen(struct diff *diff, const struct unixfs_entry *link)
{
	struct seen_block *seen;

	if (byte_map_get(&diff->seen, link->cid, link->cid_len))
		return 1;
	seen = bump_alloc(&diff->memory, sizeof(*seen) + link->cid_len);
	if (!seen)
		return diff->memory.err;
	memcpy(seen->cid, link->cid, link->cid_len);
	return byte_map_put(&diff->seen, seen->cid, link->cid_len, seen);
}

static int add_repeats(struct diff *diff, unsigned n)
{
	diff->repeats += n;
	return diff->repeats > REPEATS_MAX ? -EFBIG : 0;
}

/* Counts a further @link to a block that the diff has already. @old is as for add_step. */
static int count_repeat(struct diff *diff, const struct unixfs_entry *link,
			const struct unixfs_entry *old)
{
	struct seen_block *seen = old ? byte_map_get(&diff->seen, link->cid, link->cid_len) : NULL;

	if (!seen)
		return 0;
	seen->repeats++;
	return seen->has_links ? add_repeats(diff, 1) : 0;
}

static int note_has_links(const struct step *step)
{
	struct seen_block *seen = byte_map_get(&step->diff->seen, step->cids, step->new_len);

	if (!seen)
		return 0;
	seen->has_links = true;
	return add_repeats(step->diff, seen->repeats);
}

/* Adds a waiting step in front of @next. @old: the link at the same place of the old tree, or NULL.
 */
static int add_step(struct diff *diff, struct list *next, const struct unixfs_entry *link,
		    const struct unixfs_entry *old, bool is_leaf)
{
	const size_t old_len = old && !is_leaf && old->cid_len <= CID_BYTES_MAX ? old->cid_len : 0;
	struct step *step;
	const int r = is_leaf ? 0 : note_seen(diff, link);

	if (r != 0)
		return r < 0 ? r : count_repeat(diff, link, old);
	if (diff->n_waiting == WAITING_MAX || link->cid_len > CID_BYTES_MAX)
		return -EFBIG;
	step = calloc(1, sizeof(*step) + link->cid_len + old_len);
	if (!step)
		return -ENOMEM;
	step->diff = diff;
	step->bytes =
	    (uint32_t)(link->size > 0 && link->size < USUAL_BLOCK_BYTES ? link->size
									: USUAL_BLOCK_BYTES);
	step->is_leaf = is_leaf;
	step->new_len = (uint16_t)link->cid_len;
	step->old_len = (uint16_t)old_len;
	memcpy(step->cids, link->cid, link->cid_len);
	if (old_len > 0)
		memcpy(step->cids + link->cid_len, old->cid, old_len);
	list_add_tail(next, &step->link);
	diff->n_waiting++;
	return 0;
}

/* The links of a block of the old tree. */
struct old_links {
	struct buf all; /* It has struct unixfs_entry. */
	struct byte_map by_cid, by_name;
};

static int read_old_links(const struct step *step, const struct buf *block, struct old_links *ret)
{
	struct unixfs_entry link, *links;
	struct unixfs decoded;
	struct cid cid;
	int r = 0;

	if (!block || old_cid(step, &cid) < 0 ||
	    unixfs_decode(&cid, block->data, block->len, &decoded) < 0)
		return 0;
	while (r == 0 && unixfs_next(&decoded.entries, &link) == 1)
		r = buf_append(&ret->all, &link, sizeof(link));
	links = (struct unixfs_entry *)(void *)ret->all.data;
	for (size_t i = 0; r == 0 && i < ret->all.len / sizeof(link); i++) {
		r = byte_map_put(&ret->by_cid, links[i].cid, links[i].cid_len, &links[i]);
		if (r == 0 && links[i].name_len > 0)
			r = byte_map_put(&ret->by_name, links[i].name, links[i].name_len,
					 &links[i]);
	}
	return r;
}

/* The place of a link is its name, or in a file its index. */
static const struct unixfs_entry *find_place(const struct old_links *old,
					     const struct unixfs_entry *link, size_t index)
{
	if (link->name_len > 0)
		return byte_map_get(&old->by_name, link->name, link->name_len);
	if (index >= old->all.len / sizeof(*link))
		return NULL;
	return (const struct unixfs_entry *)(const void *)old->all.data + index;
}

static int next_link(struct unixfs *block, struct unixfs_entry *ret, bool *ret_is_leaf)
{
	uint64_t content_bytes = 0;
	struct cid cid;
	const int r = block->type == UNIXFS_FILE ? unixfs_next_part(block, ret, &content_bytes)
						 : unixfs_next(&block->entries, ret);

	if (r != 1)
		return r;
	*ret_is_leaf = (content_bytes > 0 && ret->size - content_bytes < LINK_BYTES_MIN) ||
		       (cid_from_bytes(ret->cid, ret->cid_len, &cid, NULL) == 0 &&
			cid_codec(&cid) == CODEC_RAW);
	return 1;
}

/* Adds the steps below a block in front of the others, so that few are waiting. @old_block can be
 * NULL. */
static int add_children(struct step *step, struct unixfs *block, const struct buf *old_block)
{
	struct diff *diff = step->diff;
	struct old_links old = { .all = BUF_INIT(0) };
	struct unixfs_entry link;
	struct list *first = diff->waiting.next;
	bool is_leaf;
	int r = note_has_links(step);

	if (r == 0)
		r = read_old_links(step, old_block, &old);
	for (size_t i = 0; r == 0 && next_link(block, &link, &is_leaf) == 1; i++) {
		const struct unixfs_entry *place = find_place(&old, &link, i);
		const void *known = byte_map_get(&old.by_cid, link.cid, link.cid_len);

		if (known == step) /* An earlier link of this block leads to the same new block. */
			r = count_repeat(diff, &link, place);
		if (known)
			continue;
		r = add_step(diff, first, &link, place, is_leaf);
		if (r == 0) /* The block can have the link again. */
			r = byte_map_put(&old.by_cid, link.cid, link.cid_len, step);
	}
	byte_map_deinit(&old.by_cid);
	byte_map_deinit(&old.by_name);
	buf_deinit(&old.all);
	return r;
}

/* False: the block has no links, or is not UnixFS. */
static bool decode_parent(const struct step *step, struct unixfs *ret)
{
	struct unixfs_entry link;
	struct pb_reader links;
	struct cid cid;

	if (step->is_leaf || new_cid(step, &cid) < 0 ||
	    unixfs_decode(&cid, step->block.data, step->block.len, ret) < 0)
		return false;
	links = ret->entries;
	return unixfs_next(&links, &link) == 1;
}

/* ---- requests ---- */

/* The first failure ends all requests. @e can be NULL. */
static void fail(struct diff *diff, int status, const struct err *e)
{
	if (diff->status < 0)
		return;
	diff->status = status;
	if (e)
		diff->call.error = *e;
	else
		err_sys(&diff->call.error, status, "fetching the blocks of a new version");
	list_each_entry (struct step, step, &diff->running, link)
		if (step->request)
			kubo_cancel(step->request);
}

static void free_diff(struct diff *diff)
{
	list_each_entry_safe (struct step, step, &diff->waiting, link)
		free_step(step);
	byte_map_deinit(&diff->seen);
	bump_free_all(diff->memory.chunks);
	free(diff);
}

static void on_new_block(void *arg, int status, struct buf *data, const struct err *e);

static int start_step(struct step *step)
{
	struct diff *diff = step->diff;
	struct kubo *kubo = diff->call.kubo;
	const int64_t timeout_ms = kubo->cfg.pin_timeout_ms;
	struct cid cid;
	int r = new_cid(step, &cid);

	if (r == 0 && step->is_leaf)
		r = kubo_block_fetch(kubo, &cid, timeout_ms, on_new_block, step, &step->request);
	else if (r == 0)
		r = kubo_block_get(kubo, &cid, false, timeout_ms, on_new_block, step,
				   &step->request);
	if (r < 0)
		return r;
	list_del(&step->link);
	list_add_tail(&diff->running, &step->link);
	diff->n_waiting--;
	kubo->diff_requests++;
	kubo->diff_bytes += step->bytes;
	return 0;
}

static void start_steps(struct diff *diff)
{
	const struct kubo *kubo = diff->call.kubo;

	while (diff->status == 0 && !list_empty(&diff->waiting) &&
	       (list_empty(&diff->running) ||
		(kubo->diff_requests < REQUESTS_MAX && kubo->diff_bytes < BYTES_MAX))) {
		const int r = start_step(container_of(diff->waiting.next, struct step, link));

		if (r < 0)
			fail(diff, r, NULL);
	}
}

static void end_step(struct step *step)
{
	struct diff *diff = step->diff;

	diff->call.kubo->diff_requests--;
	diff->call.kubo->diff_bytes -= step->bytes;
	free_step(step);
	start_steps(diff);
	if (!list_empty(&diff->running))
		return;
	diff->call.done(diff->call.arg, diff->status, diff->status < 0 ? &diff->call.error : NULL);
	free_diff(diff);
}

/* Without the old block, all links count as new. */
static void on_old_block(void *arg, int status, struct buf *data, const struct err *e)
{
	struct step *step = arg;
	struct unixfs block;
	int r = status == -ECANCELED ? status : 0;

	step->request = NULL;
	if (r == 0 && step->diff->status == 0 && decode_parent(step, &block))
		r = add_children(step, &block, status == 0 ? data : NULL);
	if (r < 0)
		fail(step->diff, r, NULL);
	end_step(step);
}

static void report_progress(struct diff *diff)
{
	const int64_t now_ms = clock_mono_ms();

	diff->fetched++;
	if (!diff->progress || now_ms < diff->reported_ms + REPORT_MS)
		return;
	diff->reported_ms = now_ms;
	diff->progress(diff->call.arg, diff->fetched);
}

static void on_new_block(void *arg, int status, struct buf *data, const struct err *e)
{
	struct step *step = arg;
	struct diff *diff = step->diff;
	struct unixfs block;
	struct cid old;

	step->request = NULL;
	if (status < 0)
		fail(diff, status, e);
	if (diff->status == 0) {
		step->block = *data;
		*data = (struct buf){ 0 };
		report_progress(diff);
	}
	if (diff->status < 0 || !decode_parent(step, &block) || step->old_len == 0 ||
	    old_cid(step, &old) < 0 ||
	    kubo_block_get(diff->call.kubo, &old, true,
			   diff->call.kubo->cfg.ipfs_request_timeout_ms, on_old_block, step,
			   &step->request) < 0)
		on_old_block(step, -ENOENT, NULL, NULL);
}

static void cancel(struct kubo_call *call)
{
	fail(container_of(call, struct diff, call), -ECANCELED, NULL);
}

int kubo_fetch_diff(struct kubo *kubo, const struct cid *from, const struct cid *to,
		    kubo_progress progress, kubo_done done, void *arg, struct kubo_call **ret_call)
{
	static const struct kubo_call_ops ops = { .cancel = cancel };
	const struct unixfs_entry old = { .cid = from->bytes, .cid_len = from->len };
	const struct unixfs_entry root = { .cid = to->bytes, .cid_len = to->len };
	struct diff *diff = calloc(1, sizeof(*diff));
	int r;

	if (!diff)
		return -ENOMEM;
	diff->call = (struct kubo_call){ .kubo = kubo, .ops = &ops, .done = done, .arg = arg };
	diff->progress = progress;
	diff->reported_ms = clock_mono_ms();
	diff->memory.left = SEEN_BYTES_MAX;
	list_init(&diff->waiting);
	list_init(&diff->running);
	r = add_step(diff, &diff->waiting, &root, &old, false);
	if (r == 0)
		r = start_step(container_of(diff->waiting.next, struct step, link));
	if (r < 0)
		free_diff(diff);
	else if (ret_call)
		*ret_call = &diff->call;
	return r;
}
