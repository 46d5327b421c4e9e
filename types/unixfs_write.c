#include "types/unixfs_write.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "types/unixfs_internal.h"
#include "util/clock.h"
#include "util/order.h"
#include "util/varint.h"

static void put_time(struct pb_writer *writer, int64_t mtime_ns)
{
	const size_t from = writer->out->len;
	const struct timespec time = clock_timespec(mtime_ns);
	uint32_t ns = (uint32_t)time.tv_nsec;

	pb_put_uint(writer, TIME_SECONDS, (uint64_t)time.tv_sec);
	if (ns > 0 && writer->error == 0)
		writer->error = buf_byte(writer->out, TIME_NANOSECONDS << 3 | PB_FIXED32);
	if (ns > 0 && writer->error == 0)
		writer->error = buf_append(writer->out, &ns, sizeof(ns));
	pb_embed(writer, DATA_TIME, from);
}

static void put_attr(struct pb_writer *writer, unsigned type, const struct unixfs *attr)
{
	if (attr->mode & 07777 && type != TYPE_LINK)
		pb_put_uint(writer, DATA_MODE, attr->mode & 07777);
	if (attr->has_time)
		put_time(writer, attr->mtime_ns);
}

/* Ends a block that has its entries already. @attr has the mode and the time; NULL: none. */
static int put_data(struct buf *out, unsigned type, const uint8_t *data, size_t n,
		    const struct unixfs *attr)
{
	struct pb_writer writer = pb_writer_of(out);

	pb_put_uint(&writer, DATA_TYPE, type);
	pb_put_bytes(&writer, DATA_BYTES, n > 0 ? data : NULL, n);
	if (type == TYPE_FILE)
		pb_put_uint(&writer, DATA_SIZE, n);
	if (type == TYPE_SHARD) {
		pb_put_uint(&writer, DATA_HASH, MURMUR3);
		pb_put_uint(&writer, DATA_FANOUT, UNIXFS_SHARD_WIDTH);
	}
	if (attr)
		put_attr(&writer, type, attr);
	pb_embed(&writer, NODE_DATA, writer.before);
	return pb_end(&writer);
}

/* ---- folders ---- */

struct item {
	uint64_t hash; /* 0 for all items of a folder that is one block */
	const struct unixfs_entry *entry;
};

struct folder {
	bool split;
	struct buf out; /* the block that is being written, after those of the levels above */
	unixfs_block_fn fn;
	void *arg;
};

static int compare_items(const void *a, const void *b)
{
	const struct item *x = a, *y = b;

	if (x->hash != y->hash)
		return x->hash < y->hash ? -1 : 1;
	return bytes_compare(x->entry->name, x->entry->name_len, y->entry->name,
			     y->entry->name_len);
}

unsigned unixfs_shard_index(uint64_t hash, unsigned level)
{
	return (unsigned)(hash >> (HASH_BITS - UNIXFS_SHARD_BITS * (level + 1))) %
	       UNIXFS_SHARD_WIDTH;
}

/* @index counts only in a shard. */
static int put_entry(struct buf *out, bool in_shard, unsigned index,
		     const struct unixfs_entry *entry)
{
	struct pb_writer writer = pb_writer_of(out);
	size_t name;

	pb_put_bytes(&writer, LINK_HASH, entry->cid, entry->cid_len);
	name = out->len;
	if (in_shard && writer.error == 0)
		writer.error = buf_printf(out, "%02X", index);
	if (writer.error == 0)
		writer.error = buf_append(out, entry->name, entry->name_len);
	pb_embed(&writer, LINK_NAME, name);
	pb_put_uint(&writer, LINK_SIZE, entry->size);
	pb_embed(&writer, NODE_LINKS, writer.before);
	return pb_end(&writer);
}

/* The indexes that a shard uses, as a number in big-endian order. */
struct used {
	uint8_t bits[UNIXFS_SHARD_WIDTH / 8];
};

static void use_index(struct used *used, unsigned index)
{
	used->bits[sizeof(used->bits) - 1 - index / 8] |= (uint8_t)(1 << index % 8);
}

static int end_shard(struct buf *out, const struct used *used, const struct unixfs *attr)
{
	size_t skip = 0;

	while (skip < sizeof(used->bits) && used->bits[skip] == 0)
		skip++;
	return put_data(out, TYPE_SHARD, used->bits + skip, sizeof(used->bits) - skip, attr);
}

int unixfs_write_shard(const struct unixfs_entry slots[UNIXFS_SHARD_WIDTH],
		       const struct unixfs *attr, struct buf *out)
{
	struct used used = { 0 };
	int r = 0;

	for (unsigned i = 0; r == 0 && i < UNIXFS_SHARD_WIDTH; i++) {
		if (slots[i].cid_len == 0)
			continue;
		use_index(&used, i);
		r = put_entry(out, true, i, &slots[i]);
	}
	return r < 0 ? r : end_shard(out, &used, attr);
}

int unixfs_write_plain(const struct unixfs_entry *entries, size_t n, const struct unixfs *attr,
		       struct buf *out)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++)
		r = put_entry(out, false, 0, &entries[i]);
	return r < 0 ? r : put_data(out, TYPE_FOLDER, NULL, 0, attr);
}

/* Writes a folder, or the shard for items that have the same indexes at all levels above. */
static int put_node(struct folder *folder, unsigned level, const struct item *items, size_t n,
		    const struct unixfs *attr, struct cid *ret, uint64_t *ret_size)
{
	struct used used = { 0 };
	const size_t from = folder->out.len;
	int r = level < UNIXFS_SHARD_LEVELS ? 0 : -EEXIST;
	size_t end;
	uint64_t below = 0;
	struct cid cid = { .len = 0 };

	for (size_t i = 0; r == 0 && i < n; i = end) {
		struct unixfs_entry entry = *items[i].entry;
		unsigned index = unixfs_shard_index(items[i].hash, level);

		end = i + 1;
		while (folder->split && end < n &&
		       unixfs_shard_index(items[end].hash, level) == index)
			end++;
		if (end > i + 1) {
			r = put_node(folder, level + 1, items + i, end - i, NULL, &cid,
				     &entry.size);
			entry.cid = cid.bytes;
			entry.cid_len = cid.len;
			entry.name_len = 0;
		}
		if (r == 0)
			r = put_entry(&folder->out, folder->split, index, &entry);
		use_index(&used, index);
		below += entry.size;
	}
	if (r == 0 && folder->split)
		r = end_shard(&folder->out, &used, attr);
	else if (r == 0)
		r = put_data(&folder->out, TYPE_FOLDER, NULL, 0, attr);
	if (r < 0)
		return r;
	cid_of_block(CODEC_DAG_PB, folder->out.data + from, folder->out.len - from, &cid);
	r = folder->fn(folder->arg, &cid, folder->out.data + from, folder->out.len - from);
	if (r == 0) {
		cid_copy(ret, &cid);
		*ret_size = below + folder->out.len - from;
	}
	folder->out.len = from;
	return r;
}

static int sort_items(const struct unixfs_entry *entries, size_t n, bool *ret_split,
		      struct item *ret)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < n; i++) {
		if (entries[i].name_len == 0 || entries[i].cid_len == 0)
			return -EINVAL;
		bytes += entries[i].name_len + entries[i].cid_len;
	}
	*ret_split = bytes > UNIXFS_SPLIT_BYTES;
	for (size_t i = 0; i < n; i++) {
		const struct unixfs_entry *entry = &entries[i];

		ret[i].hash = *ret_split ? unixfs_hash(entry->name, entry->name_len) : 0;
		ret[i].entry = entry;
	}
	qsort(ret, n, sizeof(*ret), compare_items);
	for (size_t i = 1; i < n; i++)
		if (compare_items(&ret[i - 1], &ret[i]) == 0)
			return -EEXIST;
	return 0;
}

int unixfs_write_folder(const struct unixfs_entry *entries, size_t n, const struct unixfs *attr,
			unixfs_block_fn fn, void *arg, struct cid *ret, uint64_t *ret_size)
{
	struct item *items = calloc(n + 1, sizeof(*items));
	struct folder folder = { .fn = fn, .arg = arg };
	int r = items ? sort_items(entries, n, &folder.split, items) : -ENOMEM;

	if (r == 0)
		r = put_node(&folder, 0, items, n, attr, ret, ret_size);
	buf_deinit(&folder.out);
	free(items);
	return r;
}

/* ---- files ---- */

int unixfs_write_leaf(const void *data, size_t n, const struct unixfs *attr, struct buf *out)
{
	return put_data(out, TYPE_FILE, data, n, attr);
}

int unixfs_write_blank_leaf(size_t n, struct buf *out, uint8_t **ret_content)
{
	struct pb_writer writer = pb_writer_of(out);
	size_t content_at;

	assert(n > 0);
	pb_put_uint(&writer, DATA_TYPE, TYPE_FILE);
	pb_embed_more(&writer, DATA_BYTES, out->len, n);
	/* The content is followed by the tag and the value of DATA_SIZE. */
	pb_embed_more(&writer, NODE_DATA, writer.before, n + 1 + varint_len(n));
	content_at = out->len;
	if (writer.error == 0)
		writer.error = buf_reserve(out, n);
	if (writer.error == 0)
		out->len += n;
	pb_put_uint(&writer, DATA_SIZE, n);
	if (writer.error == 0)
		*ret_content = out->data + content_at;
	return pb_end(&writer);
}

int unixfs_write_child(const struct cid *cid, uint64_t size, struct buf *out)
{
	struct pb_writer writer = pb_writer_of(out);

	pb_put_bytes(&writer, LINK_HASH, cid->bytes, cid->len);
	pb_put_bytes(&writer, LINK_NAME, "", 0);
	pb_put_uint(&writer, LINK_SIZE, size);
	pb_embed(&writer, NODE_LINKS, writer.before);
	return pb_end(&writer);
}

int unixfs_write_parent(const uint64_t *bytes, size_t n, const struct unixfs *attr, struct buf *out)
{
	struct pb_writer writer = pb_writer_of(out);
	uint64_t total = 0;

	for (size_t i = 0; i < n; i++)
		total += bytes[i];
	pb_put_uint(&writer, DATA_TYPE, TYPE_FILE);
	pb_put_uint(&writer, DATA_SIZE, total);
	for (size_t i = 0; i < n; i++)
		pb_put_uint(&writer, DATA_PARTS, bytes[i]);
	if (attr)
		put_attr(&writer, TYPE_FILE, attr);
	pb_embed(&writer, NODE_DATA, writer.before);
	return pb_end(&writer);
}

/* ---- other blocks ---- */

int unixfs_write_link(const char *target, size_t n, const struct unixfs *attr, struct buf *out)
{
	return put_data(out, TYPE_LINK, (const uint8_t *)target, n, attr);
}

static bool is_data(uint32_t field)
{
	return field == NODE_DATA;
}

static bool is_attr(uint32_t field)
{
	return field == DATA_MODE || field == DATA_TIME || field == UNIXFS_STAMPS ||
	       field == UNIXFS_VERSION;
}

/* Appends the fields of a message, except for some. */
static void copy_without(struct pb_writer *writer, const struct pb_field *message,
			 bool (*is_left_out)(uint32_t field))
{
	struct pb_reader reader = pb_reader_of(message->p, message->n);
	struct pb_field current;

	for (const uint8_t *at = reader.p; pb_next(&reader, &current) == 1; at = reader.p)
		if (!is_left_out(current.number) && writer->error == 0)
			writer->error = buf_append(writer->out, at, (size_t)(reader.p - at));
}

int unixfs_write_attr(const struct cid *cid, const uint8_t *bytes, size_t n,
		      const struct unixfs *attr, struct buf *out)
{
	struct pb_field block = { .p = bytes, .n = n }, fields[NODE_LINKS] = { 0 };
	struct pb_writer writer = pb_writer_of(out);
	struct unixfs node;
	size_t data;
	int r = unixfs_decode(cid, bytes, n, &node);

	if (r < 0)
		return r;
	if (node.type == UNIXFS_FILE && node.data == bytes)
		return put_data(out, TYPE_FILE, bytes, n, attr);
	pb_last(bytes, n, fields, NODE_LINKS);
	copy_without(&writer, &block, is_data);
	data = out->len;
	copy_without(&writer, &fields[NODE_DATA], is_attr);
	put_attr(&writer, node.type == UNIXFS_LINK ? TYPE_LINK : TYPE_FILE, attr);
	pb_embed(&writer, NODE_DATA, data);
	return pb_end(&writer);
}

int unixfs_add_extra(struct buf *block, enum unixfs_extra field, const void *value, size_t n)
{
	struct pb_field whole = { .p = block->data, .n = block->len }, fields[NODE_LINKS] = { 0 };
	struct buf new = BUF_INIT(0);
	struct pb_writer writer = pb_writer_of(&new);
	size_t data;

	pb_last(whole.p, whole.n, fields, NODE_LINKS);
	copy_without(&writer, &whole, is_data);
	data = new.len;
	if (writer.error == 0)
		writer.error = buf_append(&new, fields[NODE_DATA].p, fields[NODE_DATA].n);
	pb_put_bytes(&writer, field, value, n);
	pb_embed(&writer, NODE_DATA, data);
	buf_deinit(block);
	*block = new;
	return pb_end(&writer);
}
