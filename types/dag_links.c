#include "types/dag_links.h"

#include <errno.h>

#include "util/varint.h"

#define PB_KEY_OF_DATA 0x0a /* This byte begins the field Data of a dag-pb block. */

/* A part of a file has no link if its block is not this much larger than its content. */
#define LINK_BYTES_MIN 32

#define CBOR_TAG_CID 42
#define CBOR_ONE_BYTE 24    /* The argument of an item follows in one byte. */
#define CBOR_EIGHT_BYTES 27 /* Higher values are not valid in dag-cbor. */

enum cbor_type {
	CBOR_BYTES = 2,
	CBOR_TEXT = 3,
	CBOR_LIST = 4,
	CBOR_TAG = 6,
};

struct cbor_item {
	unsigned type;
	uint64_t argument;    /* a number, a tag, or a length */
	const uint8_t *bytes; /* the content of a string */
};

bool dag_links_knows(uint64_t codec)
{
	return codec == CODEC_RAW || codec == CODEC_DAG_PB || codec == CODEC_DAG_CBOR;
}

int dag_links_begin(struct dag_links *links, uint64_t codec, const uint8_t *data, size_t n)
{
	/* unixfs_decode takes only the codec from the CID. */
	static const struct cid any_dag_pb = { 4, { 1, CODEC_DAG_PB, MULTIHASH_IDENTITY, 0 } };

	*links = (struct dag_links){ .codec = codec,
				     .rest = pb_reader_of(data, codec == CODEC_RAW ? 0 : n) };
	if (!dag_links_knows(codec))
		return -EBADMSG;
	return codec == CODEC_DAG_PB ? unixfs_decode(&any_dag_pb, data, n, &links->node) : 0;
}

/* ---- dag-pb ---- */

static int next_pb_link(struct dag_links *links, struct dag_link *ret)
{
	const bool is_unixfs = !links->node.opaque;
	const size_t prefix_len = is_unixfs ? unixfs_prefix_len(&links->node) : 0;
	struct unixfs_entry entry;
	uint64_t content_bytes = 0;
	const int r = is_unixfs && links->node.type == UNIXFS_FILE
			  ? unixfs_next_part(&links->node, &entry, &content_bytes)
			  : unixfs_next(&links->rest, &entry);

	if (r != 1)
		return r;
	*ret = (struct dag_link){
		.cid = entry.cid,
		.cid_len = entry.cid_len,
		.size = entry.size,
		.is_leaf = content_bytes > 0 && entry.size - content_bytes < LINK_BYTES_MIN,
	};
	if (entry.name_len > prefix_len) {
		ret->name = entry.name + prefix_len;
		ret->name_len = entry.name_len - prefix_len;
	}
	return 1;
}

bool dag_links_has_none(const uint8_t *head, size_t n, uint64_t size)
{
	uint64_t data_bytes;
	int r;

	if (n == 0 || head[0] != PB_KEY_OF_DATA)
		return false;
	r = varint_get(head + 1, n - 1, false, &data_bytes);
	return r > 0 && data_bytes == size - 1 - (uint64_t)r;
}

/* ---- dag-cbor ---- */

/* Reads the head of the next item, and the content of a string. The items of an array or a map
 * simply follow its head, so nesting needs no state. Returns 1, 0 at the end, or -EBADMSG. */
static int next_cbor_item(struct pb_reader *rest, struct cbor_item *ret)
{
	unsigned info, n_bytes;

	if (rest->p == rest->end)
		return 0;
	info = *rest->p & 0x1f;
	*ret = (struct cbor_item){ .type = *rest->p++ >> 5,
				   .argument = info < CBOR_ONE_BYTE ? info : 0 };
	n_bytes = info < CBOR_ONE_BYTE ? 0 : 1u << (info - CBOR_ONE_BYTE);
	if (info > CBOR_EIGHT_BYTES || n_bytes > (size_t)(rest->end - rest->p))
		return -EBADMSG;
	while (n_bytes-- > 0)
		ret->argument = ret->argument << 8 | *rest->p++;
	if (ret->type != CBOR_BYTES && ret->type != CBOR_TEXT)
		return 1;
	if (ret->argument > (size_t)(rest->end - rest->p))
		return -EBADMSG;
	ret->bytes = rest->p;
	rest->p += ret->argument;
	return 1;
}

/* A link is the tag 42, followed by a byte string that has a zero and the CID. */
static int next_cbor_link(struct pb_reader *rest, struct dag_link *ret)
{
	struct cbor_item item;
	int r;

	do
		r = next_cbor_item(rest, &item);
	while (r == 1 && (item.type != CBOR_TAG || item.argument != CBOR_TAG_CID));
	if (r != 1)
		return r;
	if (next_cbor_item(rest, &item) != 1 || item.type != CBOR_BYTES || item.argument < 2 ||
	    item.bytes[0] != 0)
		return -EBADMSG;
	*ret = (struct dag_link){ .cid = item.bytes + 1, .cid_len = item.argument - 1 };
	return 1;
}

int dag_links_next(struct dag_links *links, struct dag_link *ret)
{
	struct cid cid;
	const int r = links->codec == CODEC_DAG_PB ? next_pb_link(links, ret)
						   : next_cbor_link(&links->rest, ret);

	if (r != 1)
		return r;
	if (cid_from_bytes(ret->cid, ret->cid_len, &cid, NULL) < 0)
		return -EBADMSG;
	ret->is_leaf |= cid_codec(&cid) == CODEC_RAW;
	return 1;
}

int dag_links_count(uint64_t codec, const uint8_t *data, size_t n)
{
	struct dag_links links;
	struct dag_link link;
	int n_links = 0, r = dag_links_begin(&links, codec, data, n);

	while (r >= 0 && (r = dag_links_next(&links, &link)) == 1)
		n_links++;
	return r < 0 ? r : n_links;
}

/* ---- writing dag-cbor ---- */

/* dag-cbor requires the shortest form of the argument. */
static int put_cbor_head(struct buf *out, enum cbor_type type, uint32_t argument)
{
	const unsigned power = (argument > UINT8_MAX) + (argument > UINT16_MAX);
	uint8_t head[1 + sizeof(argument)] = { (uint8_t)(type << 5 | (CBOR_ONE_BYTE + power)) };

	if (argument < CBOR_ONE_BYTE)
		return buf_byte(out, (uint8_t)(type << 5 | argument));
	for (unsigned i = 1u << power; i > 0; i--, argument >>= 8)
		head[i] = (uint8_t)argument;
	return buf_append(out, head, 1 + (1u << power));
}

int dag_links_put_list(struct buf *out, size_t n)
{
	return put_cbor_head(out, CBOR_LIST, (uint32_t)n);
}

int dag_links_put_link(struct buf *out, const uint8_t *cid, size_t n)
{
	int r = put_cbor_head(out, CBOR_TAG, CBOR_TAG_CID);

	if (r == 0)
		r = put_cbor_head(out, CBOR_BYTES, (uint32_t)n + 1);
	if (r == 0)
		r = buf_byte(out, 0);
	return r < 0 ? r : buf_append(out, cid, n);
}

int dag_links_put_text(struct buf *out, const char *text)
{
	const int r = put_cbor_head(out, CBOR_TEXT, (uint32_t)strlen(text));

	return r < 0 ? r : buf_str(out, text);
}

void dag_links_exclude(struct cid *cid)
{
	size_t n;
	const uint8_t *multihash = cid_multihash(cid, &n);

	memmove(cid->bytes + 2, multihash, n);
	cid->bytes[0] = 1;
	cid->bytes[1] = CODEC_RAW;
	cid->len = (uint16_t)(2 + n);
}
