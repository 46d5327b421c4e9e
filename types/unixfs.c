#include "types/unixfs.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "types/unixfs_internal.h"
#include "util/clock.h"

static void decode_time(const struct pb_field *message, struct unixfs *ret)
{
	struct pb_reader r = pb_reader_of(message->p, message->n);
	int64_t seconds = 0;
	uint32_t ns = 0;
	struct pb_field f;

	while (pb_next(&r, &f) == 1) {
		if (f.number == TIME_SECONDS && f.wire == PB_VARINT)
			seconds = (int64_t)f.value;
		if (f.number == TIME_NANOSECONDS && f.wire == PB_FIXED32)
			memcpy(&ns, r.p - sizeof(ns), sizeof(ns));
	}
	if (ns >= NS_PER_S)
		return;
	ret->has_time = true;
	ret->mtime_ns = clock_ns_of(seconds, ns);
}

static int decode_shard(const struct pb_field *f, struct unixfs *ret)
{
	uint64_t fanout = f[DATA_FANOUT].value;

	if (f[DATA_HASH].value != MURMUR3 || fanout < 8 || fanout > 1 << 16 ||
	    fanout & (fanout - 1))
		return -EBADMSG;
	ret->type = UNIXFS_SHARD;
	ret->shard_bits = (unsigned)__builtin_ctzll(fanout);
	return 0;
}

static int decode_data(const struct pb_field *message, struct unixfs *ret)
{
	struct pb_field f[DATA_FIELDS] = { 0 };

	if (!message->p || pb_last(message->p, message->n, f, DATA_FIELDS) < 0)
		return -EBADMSG;
	ret->data = f[DATA_BYTES].p;
	ret->n = f[DATA_BYTES].n;
	ret->mode = (uint32_t)f[DATA_MODE].value & 07777;
	if (f[DATA_TIME].p)
		decode_time(&f[DATA_TIME], ret);
	switch (f[DATA_TYPE].value) {
	case TYPE_RAW:
	case TYPE_FILE:
		/* Without links, the size is that of the bytes, whatever the field says. */
		ret->size = ret->n_links > 0 ? f[DATA_SIZE].value : ret->n;
		ret->sizes = pb_reader_of(message->p, message->n);
		return ret->size <= INT64_MAX ? 0 : -EBADMSG;
	case TYPE_FOLDER:
		ret->type = UNIXFS_FOLDER;
		return 0;
	case TYPE_SHARD:
		return decode_shard(f, ret);
	case TYPE_LINK:
		ret->type = UNIXFS_LINK;
		ret->size = ret->n;
		return 0;
	default:
		return -EBADMSG;
	}
}

/* A file with the bytes of the block. */
static int take_bytes(const struct cid *cid, const uint8_t *p, size_t n, struct unixfs *ret)
{
	*ret = (struct unixfs){ .type = UNIXFS_FILE, .size = n, .data = p, .n = n };
	ret->opaque = cid_codec(cid) != CODEC_RAW;
	return 0;
}

int unixfs_decode(const struct cid *cid, const uint8_t *p, size_t n, struct unixfs *ret)
{
	struct pb_reader node = pb_reader_of(p, n);
	struct pb_field field, data = { 0 };
	int r;

	if (cid_codec(cid) != CODEC_DAG_PB)
		return take_bytes(cid, p, n, ret);
	*ret = (struct unixfs){ .entries = node };
	while ((r = pb_next(&node, &field)) == 1) {
		if (field.wire == PB_BYTES && field.number == NODE_DATA)
			data = field;
		ret->n_links += field.wire == PB_BYTES && field.number == NODE_LINKS;
	}
	if (r < 0)
		return r;
	return decode_data(&data, ret) < 0 ? take_bytes(cid, p, n, ret) : 0;
}

const uint8_t *unixfs_extra(const uint8_t *p, size_t n, enum unixfs_extra field, size_t *ret_n)
{
	struct pb_field node[NODE_LINKS] = { 0 }, f;
	struct pb_reader data;

	*ret_n = 0;
	if (pb_last(p, n, node, NODE_LINKS) < 0)
		return NULL;
	data = pb_reader_of(node[NODE_DATA].p, node[NODE_DATA].n);
	while (pb_next(&data, &f) == 1) {
		if (f.number == field && f.wire == PB_BYTES) {
			*ret_n = f.n;
			return f.p;
		}
	}
	return NULL;
}

int unixfs_next(struct pb_reader *entries, struct unixfs_entry *ret)
{
	struct pb_field f, fields[LINK_SIZE + 1] = { 0 };
	int r;

	do
		r = pb_next(entries, &f);
	while (r == 1 && (f.number != NODE_LINKS || f.wire != PB_BYTES));
	if (r != 1)
		return r;
	if (pb_last(f.p, f.n, fields, LINK_SIZE + 1) < 0 || fields[LINK_HASH].n == 0)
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
	struct pb_field f;

	while (pb_next(&file->sizes, &f) == 1) {
		if (f.number != DATA_PARTS || f.wire != PB_VARINT)
			continue;
		*ret_bytes = f.value;
		return unixfs_next(&file->entries, ret) == 1 ? 1 : -EBADMSG;
	}
	return 0;
}

int unixfs_part(const struct unixfs *file, uint64_t off, struct unixfs_entry *ret,
		uint64_t *ret_from)
{
	struct unixfs rest = *file;
	uint64_t bytes;

	for (uint64_t from = file->n; from <= off && unixfs_next_part(&rest, ret, &bytes) == 1;
	     from += bytes) {
		if (off - from < bytes) {
			ret->size = bytes;
			*ret_from = from;
			return 0;
		}
	}
	return -EBADMSG;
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
uint64_t unixfs_hash(const char *p, size_t n)
{
	static const uint64_t c1 = 0x87c37b91114253d5, c2 = 0x4cf5ad432745937f;
	uint64_t h1 = 0, h2 = 0, k[2];
	size_t left = n;

	for (; left >= sizeof(k); p += sizeof(k), left -= sizeof(k)) {
		memcpy(k, p, sizeof(k));
		h1 ^= rotate(k[0] * c1, 31) * c2;
		h1 = (rotate(h1, 27) + h2) * 5 + 0x52dce729;
		h2 ^= rotate(k[1] * c2, 33) * c1;
		h2 = (rotate(h2, 31) + h1) * 5 + 0x38495ab5;
	}
	if (left > 0) {
		k[0] = k[1] = 0;
		memcpy(k, p, left);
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
