#include "http/rest/add_car.h"

#include <errno.h>
#include <string.h>

#include "types/car.h"
#include "types/dag_links.h"
#include "util/varint.h"

#define LIST_BYTES (128u << 10) /* A list of the guard ends when its links have this size. */

/* A list with one link in CBOR: tag 42, and a string of bytes that begins with a zero. Its length
 * is in its first byte, or in the next one or two. */
static int car_read_roots(const uint8_t *data, const uint8_t *end, struct cid *ret, struct err *e)
{
	size_t len;

	if (*data == 0x80)
		return err_set(e, -EINVAL, "empty car, no roots");
	if (*data >> 5 == 4 && *data != 0x81)
		return err_set(e, -EINVAL, "only CAR files with a single root are supported");
	if (end - data < 7 || memcmp(data, "\x81\xd8\x2a", 3) != 0 || data[3] < 0x40 ||
	    data[3] > 0x59)
		return -EBADMSG;
	len = data[3] & 31;
	data += 4;
	if (len == 24) {
		len = *data++;
	} else if (len == 25) {
		len = (size_t)data[0] << 8 | data[1];
		data += 2;
	}
	if (len < 2 || len != (size_t)(end - data) || *data != 0)
		return -EBADMSG;
	return cid_from_bytes(data + 1, len - 1, ret, NULL) < 0 ? -EBADMSG : 0;
}

/* {"roots":[CID],"version":1}, in any order. */
int add_car_read(const uint8_t *data, size_t n, struct cid *ret, struct err *e)
{
	static const char version[] = "\x67version\x01", roots[] = "\x65roots";
	const size_t n_version = sizeof(version) - 1, n_roots = sizeof(roots) - 1;
	const uint8_t *end = data + n;

	ret->len = 0;
	if (n < 2 + n_version + n_roots || *data++ != 0xa2)
		return -EBADMSG;
	if (memcmp(data, version, n_version) == 0)
		data += n_version;
	else if (memcmp(end - n_version, version, n_version) == 0)
		end -= n_version;
	else
		return -EBADMSG;
	return memcmp(data, roots, n_roots) == 0 ? car_read_roots(data + n_roots, end, ret, e)
						 : -EBADMSG;
}

/* ---- the guard ---- */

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

/* ---- version 2 ---- */

bool add_car_is_v2(const uint8_t *data, size_t n)
{
	static const uint8_t pragma[] = { 10, 0xa1, 0x67, 'v', 'e', 'r', 's', 'i', 'o', 'n', 2 };

	return memcmp(data, pragma, n < sizeof(pragma) ? n : sizeof(pragma)) == 0;
}

static uint64_t car_read_number(const uint8_t *data)
{
	uint64_t v = 0;

	for (int i = 7; i >= 0; i--)
		v = v << 8 | data[i];
	return v;
}

/* Behind the pragma are 16 bytes of characteristics, and the offset and length of the data. */
int add_car_find_v1(const uint8_t data[ADD_CAR_V2_BYTES], uint64_t *ret_at, uint64_t *ret_len)
{
	*ret_at = car_read_number(data + 27);
	*ret_len = car_read_number(data + 35);
	return *ret_at < ADD_CAR_V2_BYTES ? -EBADMSG : 0;
}
