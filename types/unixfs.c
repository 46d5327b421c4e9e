#include "types/unixfs.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "types/unixfs_internal.h"
#include "util/clock.h"
#include "util/varint.h"

#define FANOUT_MIN 8
#define FANOUT_MAX 1024
#define ABSENT UINT64_MAX /* stands for a number that a message lacks */

static void decode_time(const struct pb_field *message, struct unixfs *ret)
{
	struct pb_reader reader = pb_reader_of(message->p, message->n);
	int64_t seconds = 0;
	uint32_t ns = 0;
	struct pb_field field;

	while (pb_next(&reader, &field) == 1) {
		if (field.number == TIME_SECONDS && field.wire == PB_VARINT)
			seconds = (int64_t)field.value;
		if (field.number == TIME_NANOSECONDS && field.wire == PB_FIXED32)
			memcpy(&ns, reader.p - sizeof(ns), sizeof(ns));
	}
	if (ns >= NS_PER_S)
		return;
	ret->has_time = true;
	ret->mtime_ns = clock_ns_of(seconds, ns);
}

static const char *decode_shard(const struct pb_field *field, struct unixfs *ret)
{
	uint64_t fanout = field[DATA_FANOUT].value;

	if (field[DATA_HASH].value != MURMUR3)
		return "it is a sharded folder whose hash function is not murmur3-x64-64";
	if (fanout < FANOUT_MIN || fanout > FANOUT_MAX || fanout & (fanout - 1))
		return "it is a sharded folder whose fanout is no power of two from 8 to 1024";
	ret->type = UNIXFS_SHARD;
	ret->shard_bits = (unsigned)__builtin_ctzll(fanout);
	return NULL;
}

/* Reads the next number of "blocksizes", whose numbers can be single fields or packed: 1; 0: end;
 * -EBADMSG. */
static int next_size(struct unixfs *file, uint64_t *ret)
{
	struct pb_field field;
	int n;

	while (file->packed.p == file->packed.end) {
		const int r = pb_next(&file->sizes, &field);

		if (r != 1)
			return r;
		if (field.number == DATA_PARTS && field.wire == PB_VARINT) {
			*ret = field.value;
			return 1;
		}
		if (field.number == DATA_PARTS && field.wire == PB_BYTES)
			file->packed = pb_reader_of(field.p, field.n);
	}
	n = varint_get(file->packed.p, (size_t)(file->packed.end - file->packed.p), 0, ret);
	if (n < 0)
		return -EBADMSG;
	file->packed.p += n;
	return 1;
}

/* The size of a file is that of its own bytes and its parts. A different @stated size does not
 * matter without links, where no byte can be in the wrong place. */
static const char *decode_file(uint64_t stated, struct unixfs *ret)
{
	struct unixfs rest = *ret;
	struct unixfs_entry link;
	size_t n_parts = 0;
	uint64_t bytes;
	int r;

	ret->size = ret->n;
	for (; (r = unixfs_next_part(&rest, &link, &bytes)) == 1; n_parts++) {
		if (link.name_len > 0)
			return "a link to one of its parts has a name";
		if (bytes > INT64_MAX - ret->size)
			return "its size exceeds 63 bits";
		ret->size += bytes;
	}
	if (r < 0 || n_parts != ret->n_links)
		return "a block does not have one number in \"blocksizes\" for each link";
	if (n_parts > 0 && stated != ABSENT && stated != ret->size)
		return "the \"filesize\" of a block is not the sum of its parts";
	return NULL;
}

/* -EBADMSG: the block is not UnixFS, or it has a flaw. */
static int decode_data(const struct pb_field *message, struct unixfs *ret)
{
	struct pb_field field[DATA_FIELDS] = {
		[DATA_TYPE].value = ABSENT, [DATA_SIZE].value = ABSENT
	};

	if (!message->p || pb_last(message->p, message->n, field, DATA_FIELDS) < 0)
		return -EBADMSG;
	ret->data = field[DATA_BYTES].p;
	ret->n = field[DATA_BYTES].n;
	ret->mode = (uint32_t)field[DATA_MODE].value & 07777;
	if (field[DATA_TIME].p)
		decode_time(&field[DATA_TIME], ret);
	switch (field[DATA_TYPE].value) {
	case TYPE_RAW:
	case TYPE_FILE:
		ret->sizes = pb_reader_of(message->p, message->n);
		ret->flaw = decode_file(field[DATA_SIZE].value, ret);
		break;
	case TYPE_FOLDER:
		ret->type = UNIXFS_FOLDER;
		break;
	case TYPE_SHARD:
		ret->flaw = decode_shard(field, ret);
		break;
	case TYPE_LINK:
		ret->type = UNIXFS_LINK;
		ret->size = ret->n;
		if (ret->n >= PATH_MAX || (ret->n > 0 && memchr(ret->data, '\0', ret->n)))
			ret->flaw =
			    "it is a symbolic link whose target is too long or has a NUL byte";
		break;
	default:
		return -EBADMSG;
	}
	return ret->flaw ? -EBADMSG : 0;
}

/* A file with the bytes of the block. If @decoded has a flaw, its mode and its time still count. */
static int take_bytes(const struct cid *cid, const uint8_t *data, size_t n, struct unixfs decoded,
		      struct unixfs *ret)
{
	*ret = (struct unixfs){
		.type = UNIXFS_FILE, .flaw = decoded.flaw, .size = n, .data = data, .n = n
	};
	ret->opaque = cid_codec(cid) != CODEC_RAW;
	if (decoded.flaw) {
		ret->mode = decoded.mode;
		ret->has_time = decoded.has_time;
		ret->mtime_ns = decoded.mtime_ns;
	}
	return 0;
}

int unixfs_decode(const struct cid *cid, const uint8_t *bytes, size_t n, struct unixfs *ret)
{
	struct pb_reader node = pb_reader_of(bytes, n);
	struct pb_field field, data = { 0 };
	int r;

	if (cid_codec(cid) != CODEC_DAG_PB)
		return take_bytes(cid, bytes, n, (struct unixfs){ .flaw = NULL }, ret);
	*ret = (struct unixfs){ .entries = node };
	while ((r = pb_next(&node, &field)) == 1) {
		if (field.wire == PB_BYTES && field.number == NODE_DATA)
			data = field;
		ret->n_links += field.wire == PB_BYTES && field.number == NODE_LINKS;
	}
	if (r < 0)
		return r;
	return decode_data(&data, ret) < 0 ? take_bytes(cid, bytes, n, *ret, ret) : 0;
}

const uint8_t *unixfs_extra(const uint8_t *bytes, size_t n, enum unixfs_extra field, size_t *ret_n)
{
	struct pb_field node[NODE_LINKS] = { 0 }, current;
	struct pb_reader data;

	*ret_n = 0;
	if (pb_last(bytes, n, node, NODE_LINKS) < 0)
		return NULL;
	data = pb_reader_of(node[NODE_DATA].p, node[NODE_DATA].n);
	while (pb_next(&data, &current) == 1) {
		if (current.number == field && current.wire == PB_BYTES) {
			*ret_n = current.n;
			return current.p;
		}
	}
	return NULL;
}

int unixfs_next(struct pb_reader *entries, struct unixfs_entry *ret)
{
	struct pb_field field, fields[LINK_SIZE + 1] = { 0 };
	int r;

	do
		r = pb_next(entries, &field);
	while (r == 1 && (field.number != NODE_LINKS || field.wire != PB_BYTES));
	if (r != 1)
		return r;
	if (pb_last(field.p, field.n, fields, LINK_SIZE + 1) < 0 || fields[LINK_HASH].n == 0)
		return -EBADMSG;
	*ret = (struct unixfs_entry){
		.cid = fields[LINK_HASH].p,
		.cid_len = fields[LINK_HASH].n,
		.name = fields[LINK_NAME].p ? (const char *)fields[LINK_NAME].p : "",
		.name_len = fields[LINK_NAME].n,
		.size = fields[LINK_SIZE].value,
	};
	return 1;
}

int unixfs_next_part(struct unixfs *file, struct unixfs_entry *ret, uint64_t *ret_bytes)
{
	const int r = next_size(file, ret_bytes);

	if (r != 1)
		return r;
	return unixfs_next(&file->entries, ret) == 1 ? 1 : -EBADMSG;
}

/* ---- shards ---- */

static uint64_t rotate(uint64_t x, int bits)
{
	return x << bits | x >> (64 - bits);
}

static uint64_t mix(uint64_t x)
{
	x ^= x >> 33;
	x *= 0xff51afd7ed558ccd;
	x ^= x >> 33;
	x *= 0xc4ceb9fe1a85ec53;
	return x ^ x >> 33;
}

/* The algorithm is by Austin Appleby. */
uint64_t unixfs_hash(const char *name, size_t n)
{
	static const uint64_t c1 = 0x87c37b91114253d5, c2 = 0x4cf5ad432745937f;
	uint64_t h1 = 0, h2 = 0, k[2];
	size_t left = n;

	for (; left >= sizeof(k); name += sizeof(k), left -= sizeof(k)) {
		memcpy(k, name, sizeof(k));
		h1 ^= rotate(k[0] * c1, 31) * c2;
		h1 = (rotate(h1, 27) + h2) * 5 + 0x52dce729;
		h2 ^= rotate(k[1] * c2, 33) * c1;
		h2 = (rotate(h2, 31) + h1) * 5 + 0x38495ab5;
	}
	if (left > 0) {
		k[0] = k[1] = 0;
		memcpy(k, name, left);
		h1 ^= rotate(k[0] * c1, 31) * c2;
		h2 ^= rotate(k[1] * c2, 33) * c1;
	}
	h1 ^= n;
	h2 ^= n;
	h1 += h2;
	h2 += h1;
	return mix(h1) + mix(h2);
}

unsigned unixfs_prefix_len(const struct unixfs *shard)
{
	return (shard->shard_bits + 3) / 4;
}

int unixfs_prefix_of(const struct unixfs *shard, unsigned level, uint64_t hash,
		     char ret[UNIXFS_PREFIX_MAX + 1])
{
	const unsigned used = level * shard->shard_bits;

	if (used + shard->shard_bits > HASH_BITS)
		return -EBADMSG;
	snprintf(ret, UNIXFS_PREFIX_MAX + 1, "%0*X", (int)unixfs_prefix_len(shard),
		 (unsigned)(hash << used >> (HASH_BITS - shard->shard_bits)));
	return 0;
}

int unixfs_find(const struct unixfs *shard, unsigned level, const char *name, size_t n,
		struct unixfs_entry *ret)
{
	const unsigned len = unixfs_prefix_len(shard);
	struct pb_reader entries = shard->entries;
	char prefix[UNIXFS_PREFIX_MAX + 1];
	int r = unixfs_prefix_of(shard, level, unixfs_hash(name, n), prefix);

	if (r < 0)
		return r;
	while ((r = unixfs_next(&entries, ret)) == 1) {
		if (ret->name_len < len || memcmp(ret->name, prefix, len) != 0)
			continue;
		if (ret->name_len == len)
			return 1;
		ret->name += len;
		ret->name_len -= len;
		return ret->name_len == n && memcmp(ret->name, name, n) == 0 ? 0 : -ENOENT;
	}
	return r < 0 ? r : -ENOENT;
}
