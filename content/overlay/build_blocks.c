/* The block cache of a build, through which it reads and uploads blocks. */
#include <assert.h>
#include <errno.h>
#include <string.h>

#include "content/overlay/build.h"
#include "types/cid_block.h"
#include "types/hash.h"
#include "types/sha256_many.h"
#include "types/unixfs_names.h"
#include "types/versions/sqlite.h"

/* ---- links ---- */

void link_cid(const struct link *link, struct cid *ret)
{
	ret->len = (uint16_t)link->cid_len;
	if (link->cid_len > 0)
		memcpy(ret->bytes, link->cid, link->cid_len);
}

bool link_equal(const struct link *link, const uint8_t *cid, size_t cid_len)
{
	return link->cid_len == cid_len && (cid_len == 0 || memcmp(link->cid, cid, cid_len) == 0);
}

int build_link(struct build *build, const struct cid *cid, uint64_t blocks, struct link *ret)
{
	uint8_t *bytes = cid_defined(cid) ? bump_alloc(&build->memory, cid->len) : NULL;

	if (cid_defined(cid) && !bytes)
		return build->memory.err;
	if (bytes)
		memcpy(bytes, cid->bytes, cid->len);
	*ret = (struct link){ bytes, cid->len, blocks };
	return 0;
}

/* ---- known blocks ---- */

struct known_block *build_find(const struct build *build, const struct link *link)
{
	return byte_map_get(&build->blocks, link->cid, link->cid_len);
}

static bool is_folder(const struct unixfs *block)
{
	return block->type == UNIXFS_FOLDER || block->type == UNIXFS_SHARD;
}

static int summarize(const struct cid *cid, const struct buf *bytes, const struct unixfs *block,
		     struct summary *ret)
{
	struct buf bare = BUF_INIT(0);
	int r;

	*ret = (struct summary){ is_folder(block), block->opaque, block->mode, block->has_time,
				 block->mtime_ns };
	if (ret->is_folder)
		return 0;
	ret->is_empty = block->size == 0;
	ret->has_sqlite_header = sqlite_has_header(block->data, block->n);
	r = unixfs_write_attr(cid, bytes->data, bytes->len, &(struct unixfs){ .mode = 0 }, &bare);
	ret->digest = hash_short(bare.data, bare.len);
	buf_deinit(&bare);
	return r;
}

static int link_first_part(struct build *build, struct unixfs block, struct link *ret)
{
	struct unixfs_entry part;
	struct cid cid;

	if (block.type != UNIXFS_FILE || block.opaque || block.n > 0 ||
	    unixfs_next(&block.entries, &part) != 1 ||
	    cid_from_bytes(part.cid, part.cid_len, &cid, NULL) < 0)
		return 0;
	return build_link(build, &cid, part.size, ret);
}

static int cache_block(struct build *build, const struct cid *cid, const struct buf *bytes,
		       const struct unixfs *block, bool keeps_bytes, struct known_block **ret)
{
	struct known_block *known = build_find(build, &(struct link){ cid->bytes, cid->len });
	int r = 0;

	if (!known) {
		known = bump_alloc(&build->memory, sizeof(*known));
		r = known ? build_link(build, cid, 0, &known->link) : build->memory.err;
		if (!known || r < 0)
			return r < 0 ? r : -ENOMEM;
		r = summarize(cid, bytes, block, &known->summary);
		if (r == 0)
			r = link_first_part(build, *block, &known->first_part);
		if (r == 0)
			r = byte_map_put(&build->blocks, known->link.cid, cid->len, known);
	}
	if (r == 0 && keeps_bytes && !known->bytes && bytes->len > 0) {
		uint8_t *copy = bump_alloc(&build->memory, bytes->len);

		if (!copy)
			return build->memory.err;
		known->bytes = memcpy(copy, bytes->data, bytes->len);
		known->n = bytes->len;
	}
	*ret = known;
	return r;
}

/* ---- the limit of repeated work ---- */

void build_begin_pass(struct build *build)
{
	cid_set_deinit(&build->counted);
	build->excess_work = 0;
}

int build_count_work(struct build *build, const struct cid *cid, size_t size, size_t work)
{
	const int was_counted = cid_set_add(&build->counted, cid);

	if (was_counted < 0)
		return was_counted;
	if (!was_counted)
		build->excess_work -= BUILD_READS_PER_BLOCK * (int64_t)size;
	build->excess_work += (int64_t)work;
	return build->excess_work > BUILD_REPEATED_BYTES ? -E2BIG : 0;
}

int build_count_folder(struct build *build, const struct cid *cid, const struct unixfs *block,
		       size_t n)
{
	const size_t least = (block->n_links + 1) * BUILD_STEP_BYTES, size = n > least ? n : least;
	const int r = build_count_work(build, cid, size, size);

	if (r != -E2BIG)
		return r;
	return err_set(build->io->error, r,
		       "they link to the same subfolders so often that over %d entries would be "
		       "compared again",
		       (int)(BUILD_REPEATED_BYTES / BUILD_STEP_BYTES));
}

/* ---- reading ---- */

int build_get(struct build *build, const struct cid *cid, struct buf *bytes, struct unixfs *ret)
{
	const struct known_block *known = build_find(build, &(struct link){ cid->bytes, cid->len });
	int r;

	buf_reset(bytes);
	if (known && known->bytes)
		r = buf_append(bytes, known->bytes, known->n);
	else
		r = build->io->get_block(build->io->arg, cid, bytes);
	build->missing.len = 0;
	if (block_is_missing(r))
		cid_copy(&build->missing, cid);
	return r < 0 ? r : unixfs_decode(cid, bytes->data, bytes->len, ret);
}

int build_load(struct build *build, const struct link *link, struct known_block **ret)
{
	struct buf bytes = BUF_INIT(0);
	struct unixfs block;
	struct cid cid;
	int r;

	*ret = build_find(build, link);
	if (*ret)
		return 0;
	if (cid_from_bytes(link->cid, link->cid_len, &cid, NULL) < 0)
		return -EBADMSG;
	r = build_get(build, &cid, &bytes, &block);
	if (r < 0)
		goto out;
	r = cache_block(build, &cid, &bytes, &block, is_folder(&block) || build->is_one_file, ret);
	if (r == 0 && *ret)
		(*ret)->is_unsent = build->resends && (*ret)->bytes;
out:
	buf_deinit(&bytes);
	return r;
}

int build_add_known(struct build *build, const struct buf *bytes)
{
	struct known_block *known = NULL;
	struct unixfs block;
	struct cid cid;
	int r;

	cid_of_block(CODEC_DAG_PB, bytes->data, bytes->len, &cid);
	if (unixfs_decode(&cid, bytes->data, bytes->len, &block) < 0 || !is_folder(&block))
		return 0;
	r = cache_block(build, &cid, bytes, &block, true, &known);
	if (r == 0 && known)
		known->is_unsent |= build->resends;
	return r;
}

static int get_folder_block(void *arg, const struct cid *cid, struct unixfs *ret)
{
	struct build *build = arg;
	struct known_block *known;
	int r = build_load(build, &(struct link){ cid->bytes, cid->len }, &known);

	/* To unixfs_lookup, -ENOENT would mean that the folder lacks the name. */
	if (r < 0)
		return r == -ENOENT ? -EIO : r;
	if (!known->summary.is_folder)
		return -ENOTDIR;
	if (!known->index) {
		r = unixfs_decode(cid, known->bytes, known->n, ret);
		if (r < 0)
			return r;
		known->index = bump_alloc(&build->memory, unixfs_index_size(ret));
		if (!known->index)
			return build->memory.err;
		unixfs_index_init(known->index, ret);
	}
	*ret = known->index->block;
	return 0;
}

int build_true_name(struct build *build, const struct cid *folder, const char **name, size_t *n)
{
	const struct unixfs_folder blocks = { folder, get_folder_block, build };
	struct unixfs_found found;
	int r;

	if (!unixfs_name_looks_short(*name, *n))
		return 0;
	r = unixfs_lookup(&blocks, *name, *n, &found);
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	*name = found.entry.name;
	*n = found.entry.name_len;
	return 0;
}

/* ---- putting ---- */

static int upload_block(struct build *build, const struct cid *cid, const void *data, size_t n)
{
	build->uploaded += n;
	build->missing.len = 0;
	return build->io->put_block(build->io->arg, cid, data, n);
}

/* In a file that was built here, only the first block has an mtime, which identifies that block. */
static int put(struct build *build, const struct cid *cid, const struct buf *block, uint64_t below,
	       bool is_first_leaf, struct link *ret)
{
	struct known_block *known = NULL;
	struct unixfs decoded;
	bool stays;
	int r = unixfs_decode(cid, block->data, block->len, &decoded);

	if (r < 0)
		return r;
	stays = is_folder(&decoded) || (decoded.has_time && build->is_one_file);
	if (stays || (build->stamps && (decoded.has_time || decoded.n_links > 0 || is_first_leaf)))
		r = cache_block(build, cid, block, &decoded, stays, &known);
	if (r == 0 && stays && known)
		known->is_unsent = true;
	else if (r == 0)
		r = upload_block(build, cid, block->data, block->len);
	return r < 0 ? r : build_link(build, cid, below + block->len, ret);
}

int build_put(struct build *build, const struct buf *block, uint64_t below, struct link *ret)
{
	struct cid cid;

	cid_of_block(CODEC_DAG_PB, block->data, block->len, &cid);
	return put(build, &cid, block, below, false, ret);
}

int build_put_leaves(struct build *build, const struct new_leaf *leaves, size_t n)
{
	struct sha256_message messages[SHA256_MANY];
	struct cid cid;
	int r = 0;

	assert(n <= SHA256_MANY);
	for (size_t i = 0; i < n; i++)
		messages[i] = (struct sha256_message){ leaves[i].block.data, leaves[i].block.len };
	sha256_many(messages, n);
	for (size_t i = 0; r == 0 && i < n; i++) {
		cid_of_sha256(CODEC_DAG_PB, messages[i].digest, &cid);
		r = put(build, &cid, &leaves[i].block, 0, leaves[i].can_be_first, leaves[i].ret);
	}
	return r;
}

static int visit_block(struct known_block *known, build_visit_fn visit, void *arg,
		       struct buf *queue)
{
	const int r = known ? visit(arg, known) : 0;

	return r == 1 ? buf_append(queue, (const void *)&known, sizeof(void *)) : r;
}

int build_walk(struct build *build, const struct link *root, build_visit_fn visit, void *arg)
{
	struct buf queue = BUF_INIT(0);
	int r = visit_block(build_find(build, root), visit, arg, &queue);

	for (size_t i = 0; r == 0 && i < queue.len / sizeof(void *); i++) {
		const struct known_block *known = ((struct known_block **)(void *)queue.data)[i];
		struct unixfs_entry entry;
		struct unixfs block;
		struct cid cid;

		link_cid(&known->link, &cid);
		r = unixfs_decode(&cid, known->bytes, known->n, &block);
		while (r == 0 && unixfs_next(&block.entries, &entry) == 1) {
			const struct link link = { entry.cid, entry.cid_len };

			r = visit_block(build_find(build, &link), visit, arg, &queue);
		}
	}
	buf_deinit(&queue);
	return r;
}

static int send_block(void *build, struct known_block *known)
{
	struct cid cid;
	int r;

	if (!known->is_unsent)
		return 0;
	known->is_unsent = false;
	link_cid(&known->link, &cid);
	r = upload_block(build, &cid, known->bytes, known->n);
	return r < 0 ? r : 1;
}

int build_send(struct build *build, const struct link *root)
{
	return build_walk(build, root, send_block, build);
}
