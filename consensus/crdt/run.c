#include "consensus/crdt/run.h"

#include <assert.h>
#include <errno.h>

#include "store/blocks.h"
#include "types/pb_wire.h"
#include "util/clock.h"
#include "util/varint.h"

enum {
	REQUEST_MAX_BYTES = 1,
	REQUEST_BLOCKS = 2,
};

/* ---- requests ---- */

int run_request_begin(struct buf *out, size_t max_bytes)
{
	struct pb_writer writer = pb_writer_of(out);

	pb_put_uint(&writer, REQUEST_MAX_BYTES, max_bytes);
	return pb_end(&writer);
}

int run_request_add(struct buf *out, const struct cid *cid)
{
	struct pb_writer writer = pb_writer_of(out);

	pb_put_bytes(&writer, REQUEST_BLOCKS, cid->bytes, cid->len);
	return pb_end(&writer);
}

int run_request_read(const uint8_t *data, size_t n, block_link_fn fn, void *arg,
		     size_t *ret_max_bytes)
{
	struct pb_reader reader = pb_reader_of(data, n);
	struct pb_field field;
	uint64_t max_bytes = 0;
	size_t n_named = 0;
	struct cid cid;
	int more;

	if (n > RUN_REQUEST_MAX)
		return -EFBIG;
	while ((more = pb_next(&reader, &field)) > 0) {
		if (field.number == REQUEST_MAX_BYTES && field.wire == PB_VARINT)
			max_bytes = field.value;
		if (field.number != REQUEST_BLOCKS || field.wire != PB_BYTES)
			continue;
		if (++n_named > RUN_NAMED_MAX)
			return -EFBIG;
		if (cid_from_bytes(field.p, field.n, &cid, NULL) < 0)
			return -EBADMSG;
		fn(arg, &cid);
	}
	if (more < 0)
		return -EBADMSG;
	*ret_max_bytes = max_bytes < RUN_BYTES_MAX ? (size_t)max_bytes : RUN_BYTES_MAX;
	return 0;
}

/* ---- answers ---- */

struct candidate {
	uint64_t height;
	const uint8_t *data; /* points into the transaction, and so identifies the block */
	size_t len;
};

/* The stored blocks that are named or linked, but not in the run yet. If there are too many, the
 * further ones are left out, and the receiver names them in a later request. */
struct frontier {
	const struct store_txn *txn;
	struct candidate blocks[RUN_NAMED_MAX];
	size_t n;
	int error; /* the first error of the store */
};

static void add_candidate(void *arg, const struct cid *cid)
{
	struct frontier *frontier = arg;
	struct block_row row;
	int r;

	if (frontier->n == RUN_NAMED_MAX || frontier->error < 0)
		return;
	r = blocks_get(frontier->txn, cid, &row);
	if (r < 0) {
		frontier->error = r == -ENOENT ? 0 : r;
		return;
	}
	for (size_t i = 0; i < frontier->n; i++)
		if (frontier->blocks[i].data == row.data)
			return;
	frontier->blocks[frontier->n++] = (struct candidate){ row.height, row.data, row.len };
}

static struct candidate take_highest(struct frontier *frontier)
{
	struct candidate highest;
	size_t top = 0;

	for (size_t i = 1; i < frontier->n; i++)
		if (frontier->blocks[i].height > frontier->blocks[top].height)
			top = i;
	highest = frontier->blocks[top];
	frontier->blocks[top] = frontier->blocks[--frontier->n];
	return highest;
}

/* A block is higher than the blocks that it links to, so it leaves the frontier only after all its
 * descendants, and is written once. Invented heights can repeat a block, within the limit. */
static int write_blocks(struct frontier *frontier, size_t max_bytes, int64_t until_ms,
			struct buf *out)
{
	while (frontier->error == 0 && frontier->n > 0) {
		const struct candidate block = take_highest(frontier);
		uint8_t head[VARINT_MAX];
		const size_t head_len = varint_put(head, block.len), size = head_len + block.len;
		int r;

		if (out->len > 0 && (out->len + size > max_bytes || clock_mono_ms() >= until_ms))
			break;
		r = buf_append(out, head, head_len);
		if (r == 0)
			r = buf_append(out, block.data, block.len);
		if (r == 0)
			r = block_links(block.data, block.len, add_candidate, frontier, NULL);
		if (r < 0)
			return r;
	}
	return frontier->error;
}

int run_answer(struct store *store, const uint8_t *request, size_t n, int64_t until_ms,
	       struct buf *out)
{
	struct frontier frontier = { 0 };
	struct store_txn *txn;
	size_t max_bytes;
	int r = store_read(store, &txn);

	assert(out->len == 0);
	if (r < 0)
		return r;
	frontier.txn = txn;
	r = run_request_read(request, n, add_candidate, &frontier, &max_bytes);
	if (r == 0)
		r = write_blocks(&frontier, max_bytes, until_ms, out);
	store_read_end(txn);
	return r;
}

bool run_next(const struct buf *run, size_t *at, const uint8_t **ret, size_t *ret_len)
{
	const size_t left = run->len - *at;
	uint64_t len;
	const int head = left > 0 ? varint_get(run->data + *at, left, 1, &len) : -EBADMSG;

	if (head < 0 || len > BLOCK_BYTES_MAX || len > left - (size_t)head)
		return false;
	*ret = run->data + *at + head;
	*ret_len = (size_t)len;
	*at += (size_t)head + (size_t)len;
	return true;
}
