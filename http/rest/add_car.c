#include "http/rest/add_car.h"

#include <errno.h>
#include <string.h>

#include "types/car.h"
#include "types/dag_links.h"
#include "util/varint.h"

#define LIST_BYTES (128u << 10) /* A list of the guard ends when its links have this size. */

static int add_link(struct add_car_stream *stream, const struct cid *cid)
{
	stream->n_links++;
	return dag_links_put_link(&stream->links, cid->bytes, cid->len);
}

/* Appends the list as a section, after a header if it @is_root. The next list links to it. */
static int put_list(struct add_car_stream *stream, bool is_root, struct buf *out)
{
	struct cid *cid = &stream->car.guard;
	struct buf block = BUF_INIT(0);
	int r = -ENOMEM;

	if (dag_links_put_list(&block, 1 + stream->n_links) < 0 ||
	    dag_links_put_text(&block, stream->secret) < 0 ||
	    buf_append(&block, stream->links.data, stream->links.len) < 0)
		goto out;
	cid_of_block(CODEC_DAG_CBOR, block.data, block.len, cid);
	if ((is_root && car_put_head(out, cid) < 0) ||
	    car_put_block(out, cid, block.data, block.len) < 0)
		goto out;
	stream->car.added += block.len;
	buf_reset(&stream->links);
	stream->n_links = 0;
	r = add_link(stream, cid);
out:
	buf_deinit(&block);
	return r;
}

static void take_length(struct add_car_stream *stream, uint8_t byte)
{
	stream->head[stream->n_head++] = byte;
	if (byte >= 0x80 && stream->n_head < VARINT_MAX)
		return;
	stream->is_invalid =
	    varint_get(stream->head, stream->n_head, 0, &stream->left) < 0 || stream->left == 0;
	stream->n_head = 0;
}

/* Takes @n further bytes of a section, and links to its block if they are the last ones. */
static int take_section(struct add_car_stream *stream, const uint8_t *data, size_t n,
			struct buf *out)
{
	const size_t room = sizeof(stream->head) - stream->n_head, kept = n < room ? n : room;
	struct cid cid;
	int length, r;

	memcpy(stream->head + stream->n_head, data, kept);
	stream->n_head += kept;
	stream->left -= n;
	if (stream->left > 0)
		return 0;
	length = cid_prefix_len(stream->head, stream->n_head, NULL);
	stream->n_head = 0;
	if (length <= 0 || cid_from_bytes(stream->head, (size_t)length, &cid, NULL) < 0)
		return 0;
	dag_links_exclude(&cid);
	r = add_link(stream, &cid);
	return r < 0 || stream->links.len < LIST_BYTES ? r : put_list(stream, false, out);
}

int add_car_begin(struct add_car_stream *stream, const struct cid *root, const char *secret,
		  struct buf *out)
{
	static const struct cid none;

	add_car_deinit(stream);
	*stream = (struct add_car_stream){ .secret = secret };
	cid_copy(&stream->car.root, root);
	return car_put_head(out, &none);
}

int add_car_pass(struct add_car_stream *stream, const uint8_t *data, size_t n, struct buf *out)
{
	while (n > 0 && !stream->is_invalid) {
		const uint64_t wanted = stream->left > 0 ? stream->left : 1;
		const size_t taken = n < wanted ? n : (size_t)wanted;
		int r = buf_append(out, data, taken);

		if (stream->left == 0)
			take_length(stream, *data);
		else if (r == 0)
			r = take_section(stream, data, taken, out);
		if (r < 0)
			return r;
		data += taken;
		n -= taken;
	}
	return buf_append(out, data, n);
}

int add_car_end(struct add_car_stream *stream, struct buf *out)
{
	return put_list(stream, true, out);
}

void add_car_deinit(struct add_car_stream *stream)
{
	buf_deinit(&stream->links);
}
