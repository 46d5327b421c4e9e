#include "ipfs/walk/kubo_partial_pin.h"

#include <errno.h>
#include <stdio.h>

#include "ipfs/kubo_chain.h"
#include "util/container.h"

#define PART_BYTES ((size_t)256 << 10) /* A part ends with the link that reaches this size. */

/* The links of a list that is being written. */
struct link_list {
	struct buf bytes;
	size_t n;
};

struct frame_call {
	struct kubo_chain chain;
	struct kubo_partial_pin *frame;

	/* for building */
	struct kubo_partial_pin_options opt;
	struct kubo_walk_sink sink;
	char title[48];
	struct link_list part, top;
	uint64_t n_unread; /* the blocks above holes that the walk has yet to deliver */

	size_t n_unsent; /* for pinning */

	/* for checking */
	struct buf top_block;
	struct dag_links parts;
};

static void deinit(void *chain)
{
	struct frame_call *call = chain;

	buf_deinit(&call->part.bytes);
	buf_deinit(&call->top.bytes);
	buf_deinit(&call->top_block);
}

static struct frame_call *call_new(struct kubo *kubo, kubo_done done, void *arg)
{
	return kubo_chain_new(kubo, sizeof(struct frame_call),
			      "cannot protect the blocks around a missing one", deinit, done, arg);
}

/* ---- building ---- */

static int add_link(struct link_list *list, const struct cid *cid)
{
	list->n++;
	return dag_links_put_link(&list->bytes, cid->bytes, cid->len);
}

/* Turns @list into the next block of the frame, and empties it. */
static int end_list(struct frame_call *call, struct link_list *list, struct cid *ret)
{
	struct buf *bytes = &call->frame->bytes;
	const size_t start = bytes->len;
	int r = dag_links_put_list(bytes, 1 + list->n);

	if (r == 0)
		r = dag_links_put_text(bytes, call->title);
	if (r == 0)
		r = buf_append(bytes, list->bytes.data, list->bytes.len);
	if (r < 0)
		return r;
	cid_of_block(CODEC_DAG_CBOR, bytes->data + start, bytes->len - start, ret);
	buf_reset(&list->bytes);
	list->n = 0;
	return buf_append(&call->frame->ends, &bytes->len, sizeof(bytes->len));
}

static int end_part(struct frame_call *call)
{
	struct cid part;
	const int r = end_list(call, &call->part, &part);

	return r < 0 ? r : add_link(&call->top, &part);
}

static uint8_t marks_of(const struct frame_call *call, const struct cid *cid)
{
	const struct block_key key = block_key_of(cid->bytes, cid->len);

	return block_marks_get(call->opt.marks, &key);
}

static int on_link(struct kubo_walk_sink *sink, const struct cid *cid, struct dag_links *ret,
		   struct err *e)
{
	struct frame_call *call = container_of(sink, struct frame_call, sink);
	const uint8_t marks = marks_of(call, cid);
	const bool is_hole = walk_marks_are_bad(marks);
	int r = call->part.bytes.len >= PART_BYTES ? end_part(call) : 0;
	struct cid link;

	cid_copy(&link, cid);
	if (marks != 0)
		dag_links_exclude(&link);
	if (r == 0)
		r = add_link(&call->part, &link);
	if (r < 0)
		return r;
	call->n_unread += marks != 0 && !is_hole;
	if (is_hole ? call->opt.confirms_holes : marks != 0)
		return 0;
	dag_links_begin(ret, CODEC_RAW, NULL, 0);
	return 1;
}

static int on_block(struct kubo_walk_sink *sink, const struct cid *cid, const void *data, size_t n,
		    const struct dag_links *links, struct err *e)
{
	struct frame_call *call = container_of(sink, struct frame_call, sink);

	if (walk_marks_are_bad(marks_of(call, cid)))
		return err_set(e, -EEXIST, "a missing block has returned, and is not checked yet");
	call->n_unread--;
	return 0;
}

static void on_walked(void *arg, int status, struct kubo_walk_result *result, const struct err *e)
{
	struct frame_call *call = arg;
	struct err reason;

	if (kubo_chain_end_if_failed(&call->chain, status, e))
		return;
	if (call->n_unread > 0 && call->sink.refusal.code < 0) {
		kubo_chain_end(call, call->sink.refusal.code, &call->sink.refusal);
	} else if (call->n_unread > 0) {
		kubo_chain_end(call, err_set(&reason, -ENOENT, "further blocks are wrong or lost"),
			       &reason);
	} else {
		status = end_part(call);
		kubo_chain_end(call,
			       status < 0 ? status : end_list(call, &call->top, &call->frame->cid),
			       NULL);
	}
}

int kubo_partial_pin_build(struct kubo *kubo, const struct kubo_partial_pin_options *opt,
			   struct kubo_partial_pin *frame, kubo_done done, void *arg,
			   struct kubo_call **ret_call)
{
	struct frame_call *call = call_new(kubo, done, arg);
	struct kubo_walk_options walk = { .purpose = KUBO_WALK_COPY,
					  .tree.root = opt->root,
					  .repository = opt->repository };
	unsigned long long salt = 0;
	int r;

	if (!call)
		return -ENOMEM;
	call->frame = frame;
	call->opt = *opt;
	call->sink = (struct kubo_walk_sink){ .has = on_link, .receive = on_block };
	walk.sink = &call->sink;
	r = uv_random(NULL, NULL, &salt, sizeof(salt), 0, NULL);
	snprintf(call->title, sizeof(call->title), "pinfs frame %016llx", salt);
	if (r == 0)
		r = kubo_walk(kubo, &walk, on_walked, call, &call->chain.request);
	return kubo_chain_start(&call->chain, r, ret_call);
}

/* ---- pinning ---- */

/* The top block goes first, with the pin, so that no collection can delete a part. */
static void send_next(void *arg, int status, const struct err *e)
{
	struct frame_call *call = arg;
	const size_t *ends = (const void *)call->frame->ends.data;
	const uint8_t *block;
	struct cid cid;
	size_t start, n;

	if (kubo_chain_end_if_failed(&call->chain, status, e))
		return;
	if (call->n_unsent-- == 0) {
		kubo_chain_end(call, 0, NULL);
		return;
	}
	start = call->n_unsent > 0 ? ends[call->n_unsent - 1] : 0;
	block = call->frame->bytes.data + start;
	n = ends[call->n_unsent] - start;
	cid_of_block(CODEC_DAG_CBOR, block, n, &cid);
	if (cid_equal(&cid, &call->frame->cid))
		status = kubo_block_pin(call->chain.call.kubo, &cid, block, n, send_next, call,
					&call->chain.request);
	else
		status = kubo_block_put(call->chain.call.kubo, &cid, block, n, send_next, call,
					&call->chain.request);
	kubo_chain_end_if_failed(&call->chain, status, NULL);
}

int kubo_partial_pin_add(struct kubo *kubo, struct kubo_partial_pin *frame, kubo_done done,
			 void *arg, struct kubo_call **ret_call)
{
	struct frame_call *call = call_new(kubo, done, arg);

	if (!call)
		return -ENOMEM;
	call->frame = frame;
	call->n_unsent = frame->ends.len / sizeof(size_t);
	return kubo_chain_start(
	    &call->chain, kubo_pin_lock(kubo, send_next, call, &call->chain.request), ret_call);
}

/* ---- checking ---- */

static int read_block(struct frame_call *call, const struct cid *cid, kubo_data_done done)
{
	struct kubo *kubo = call->chain.call.kubo;

	return kubo_block_get(kubo, cid, true, kubo->cfg.ipfs_request_timeout_ms, done, call,
			      &call->chain.request);
}

static void read_next_part(void *arg, int status, struct buf *data, const struct err *e)
{
	struct frame_call *call = arg;
	struct dag_link link;
	struct cid part;

	if (kubo_chain_end_if_failed(&call->chain, status, e))
		return;
	status = dag_links_next(&call->parts, &link);
	if (status != 1) {
		kubo_chain_end(call, status, NULL);
		return;
	}
	status = cid_from_bytes(link.cid, link.cid_len, &part, NULL);
	kubo_chain_end_if_failed(
	    &call->chain, status < 0 ? status : read_block(call, &part, read_next_part), NULL);
}

static void on_top(void *arg, int status, struct buf *data, const struct err *e)
{
	struct frame_call *call = arg;

	if (kubo_chain_end_if_failed(&call->chain, status, e))
		return;
	call->top_block = *data;
	*data = (struct buf){ 0 };
	status = dag_links_begin(&call->parts, CODEC_DAG_CBOR, call->top_block.data,
				 call->top_block.len);
	read_next_part(call, status, NULL, NULL);
}

int kubo_partial_pin_check(struct kubo *kubo, const struct cid *cid, kubo_done done, void *arg,
			   struct kubo_call **ret_call)
{
	struct frame_call *call = call_new(kubo, done, arg);

	return call ? kubo_chain_start(&call->chain, read_block(call, cid, on_top), ret_call)
		    : -ENOMEM;
}
