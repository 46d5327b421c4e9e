#include "consensus/crdt/delta.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "types/pb_wire.h"
#include "util/array.h"
#include "util/base_enc.h"
#include "util/bump.h"
#include "util/utf8.h"
#include "util/varint.h"

static size_t bytes_size(size_t n)
{
	return n ? 1 + varint_len(n) + n : 0;
}

size_t delta_entry_size(const struct delta_entry *entry)
{
	size_t n =
	    bytes_size(entry->key_len) + bytes_size(entry->id_len) + bytes_size(entry->value_len);

	return 1 + varint_len(n) + n;
}

int block_element_id(const struct cid *block, struct buf *out)
{
	size_t n;
	const uint8_t *hash = cid_multihash(block, &n);
	int r = buf_byte(out, '/');

	return r < 0 ? r : base32_upper_encode(out, hash, n);
}

int delta_pin_key(const struct cid *pin, struct buf *out)
{
	int r = buf_byte(out, '/');

	return r < 0 ? r : base32_upper_encode(out, pin->bytes, pin->len);
}

/* ---- drafts ---- */

struct delta_part { /* offsets into text; @rest: the value or the id */
	size_t key, rest, end;
	bool tombstone;
};

static struct delta_entry resolve(const struct delta_draft *draft, const struct delta_part *part)
{
	const uint8_t *rest = draft->text.data + part->rest;
	size_t len = part->end - part->rest;

	return (struct delta_entry){
		.key = (const char *)draft->text.data + part->key,
		.key_len = part->rest - part->key,
		.id = part->tombstone ? (const char *)rest : NULL,
		.id_len = part->tombstone ? len : 0,
		.value = part->tombstone ? NULL : rest,
		.value_len = part->tombstone ? 0 : len,
	};
}

int delta_draft_add(struct delta_draft *draft, const struct cid *pin, bool tombstone,
		    const void *value, size_t n)
{
	struct delta_part part = { .key = draft->text.len, .tombstone = tombstone };
	struct delta_entry entry;
	int r;

	if (array_room(draft->parts, draft->n) < 0)
		return -ENOMEM;
	r = delta_pin_key(pin, &draft->text);
	part.rest = draft->text.len;
	if (r == 0)
		r = buf_append(&draft->text, value, n);
	if (r < 0)
		return r;
	part.end = draft->text.len;
	draft->parts[draft->n++] = part;
	entry = resolve(draft, &part);
	draft->size += delta_entry_size(&entry);
	return 0;
}

int delta_draft_read(const struct delta_draft *draft, uint64_t priority, struct delta *ret)
{
	struct delta_entry *list = calloc(draft->n + 1, sizeof(*list));
	size_t n = 0;

	if (!list)
		return -ENOMEM;
	for (size_t i = 0; i < draft->n; i++)
		if (!draft->parts[i].tombstone)
			list[n++] = resolve(draft, &draft->parts[i]);
	*ret = (struct delta){ .elements = list,
			       .n_elements = n,
			       .tombstones = list + n,
			       .n_tombstones = draft->n - n,
			       .priority = priority };
	for (size_t i = 0; i < draft->n; i++)
		if (draft->parts[i].tombstone)
			list[n++] = resolve(draft, &draft->parts[i]);
	return 0;
}

void delta_draft_reset(struct delta_draft *draft)
{
	draft->n = draft->size = 0;
	buf_reset(&draft->text);
}

void delta_draft_deinit(struct delta_draft *draft)
{
	free(draft->parts);
	buf_deinit(&draft->text);
	*draft = (struct delta_draft){ 0 };
}

/* ---- blocks ---- */

/* Encodes and decodes the dag-pb node that carries a delta. The format puts links (field 2) before
 * data (field 1) and writes a link's empty name and size. Decoding is as strict as in Go. Source:
 * the dag-pb specification; go-ds-crdt. */

enum {
	NODE_DATA = 1,
	NODE_LINKS = 2
};
enum {
	LINK_HASH = 1,
	LINK_NAME = 2,
	LINK_SIZE = 3
};

enum {
	DELTA_ELEMENTS = 1,
	DELTA_TOMBSTONES = 2,
	DELTA_PRIORITY = 3,
	DELTA_NONCE = 2047 /* go-ds-crdt has no such field. */
};
enum {
	ELEMENT_KEY = 1,
	ELEMENT_ID = 2,
	ELEMENT_VALUE = 3
};

/* Memory that decoding may take per byte of a block. Only entries of a few bytes, which no
 * implementation writes, would need more. */
#define MEMORY_FACTOR 16
#define MEMORY_BASE 65536

static void put_entries(struct pb_writer *writer, unsigned field, const struct delta_entry *entries,
			size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const size_t from = writer->out->len;

		pb_put_bytes(writer, ELEMENT_KEY, entries[i].key_len ? entries[i].key : NULL,
			     entries[i].key_len);
		pb_put_bytes(writer, ELEMENT_ID, entries[i].id_len ? entries[i].id : NULL,
			     entries[i].id_len);
		pb_put_bytes(writer, ELEMENT_VALUE, entries[i].value_len ? entries[i].value : NULL,
			     entries[i].value_len);
		pb_embed(writer, field, from);
	}
}

int block_encode(const struct delta *delta, struct cid *links, size_t n_links, struct buf *out)
{
	struct pb_writer writer = pb_writer_of(out);
	size_t from;

	if (n_links > BLOCK_LINKS_MAX)
		return -EFBIG;
	if (n_links > 1)
		qsort(links, n_links, sizeof(*links), cid_compare);
	for (size_t i = 0; i < n_links; i++) {
		from = out->len;
		pb_put_bytes(&writer, LINK_HASH, links[i].bytes, links[i].len);
		pb_put_bytes(&writer, LINK_NAME, "", 0);
		pb_put_uint(&writer, LINK_SIZE, 0);
		pb_embed(&writer, NODE_LINKS, from);
	}
	from = out->len;
	put_entries(&writer, DELTA_ELEMENTS, delta->elements, delta->n_elements);
	put_entries(&writer, DELTA_TOMBSTONES, delta->tombstones, delta->n_tombstones);
	if (delta->priority > 0)
		pb_put_uint(&writer, DELTA_PRIORITY, delta->priority);
	if (delta->nonce > 0)
		pb_put_uint(&writer, DELTA_NONCE, delta->nonce);
	pb_embed(&writer, NODE_DATA, from);
	if (writer.error == 0 && out->len - writer.before > BLOCK_BYTES_MAX)
		writer.error = -EFBIG;
	return pb_end(&writer);
}

void block_cid(const uint8_t *bytes, size_t n, struct cid *ret)
{
	cid_of_block(CODEC_DAG_PB, bytes, n, ret);
}

/* The positions of data and links in a node. Either may come first, but all links are
 * contiguous. */
struct node {
	struct pb_field data;
	bool has_data;
	size_t n_links;
};

static int malformed(struct err *e, const char *what)
{
	return err_set(e, -EBADMSG, "dag-pb: %s", what);
}

static int scan_node(const uint8_t *bytes, size_t n, struct node *ret, struct err *e)
{
	struct pb_reader reader = pb_reader_of(bytes, n);
	bool links_ended = false;
	struct pb_field field;
	int more;

	if (n > BLOCK_BYTES_MAX)
		return err_set(e, -EFBIG, "block of %zu bytes exceeds the limit", n);
	while ((more = pb_next(&reader, &field)) > 0) {
		if (field.wire != PB_BYTES)
			return malformed(e, "wrong wire type");
		if (field.number == NODE_DATA) {
			if (ret->has_data)
				return malformed(e, "more than one data field");
			ret->data = field;
			ret->has_data = true;
			links_ended = ret->n_links > 0;
		} else if (field.number == NODE_LINKS) {
			if (links_ended)
				return malformed(e, "links before and after the data");
			ret->n_links++;
		} else {
			return malformed(e, "unknown field");
		}
	}
	if (more < 0)
		return malformed(e, "truncated or malformed");
	return ret->n_links > BLOCK_LINKS_MAX
		   ? err_set(e, -EFBIG, "block with %zu links exceeds the limit", ret->n_links)
		   : 0;
}

static int decode_link(const struct pb_field *link, struct cid *ret, struct err *e)
{
	struct pb_reader reader = { link->p, link->p + link->n };
	unsigned last = 0;
	struct pb_field field;
	int more, n;

	ret->len = 0;
	while ((more = pb_next(&reader, &field)) > 0) {
		enum pb_wire wire = field.number == LINK_SIZE ? PB_VARINT : PB_BYTES;

		if (field.number > LINK_SIZE || field.number <= last || field.wire != wire)
			return malformed(e, "link with unknown, repeated or unordered fields");
		last = field.number;
		if (field.number != LINK_HASH)
			continue;
		n = cid_prefix_len(field.p, field.n, e);
		if (n < 0 || cid_from_bytes(field.p, (size_t)n, ret, e) < 0)
			return err_wrap(e, -EBADMSG, "dag-pb link");
	}
	if (more < 0)
		return malformed(e, "truncated or malformed link");
	return cid_defined(ret) ? 0 : malformed(e, "link without a hash");
}

/* Decodes the @n_links links of a scanned node. */
static int each_link(const uint8_t *bytes, size_t n, size_t n_links, block_link_fn fn, void *arg,
		     struct err *e)
{
	struct pb_reader reader = pb_reader_of(bytes, n);
	struct pb_field field;
	struct cid link;

	while (n_links > 0 && pb_next(&reader, &field) > 0) {
		int err;

		if (field.number != NODE_LINKS)
			continue;
		err = decode_link(&field, &link, e);
		if (err < 0)
			return err;
		fn(arg, &link);
		n_links--;
	}
	return 0;
}

int block_links(const uint8_t *bytes, size_t n, block_link_fn fn, void *arg, struct err *e)
{
	struct node node = { 0 };
	int r = scan_node(bytes, n, &node, e);

	return r < 0 ? r : each_link(bytes, n, node.n_links, fn, arg, e);
}

uint64_t block_height(const uint8_t *bytes, size_t n)
{
	struct pb_field last[DELTA_PRIORITY + 1] = { 0 };
	struct node node = { 0 };

	if (scan_node(bytes, n, &node, NULL) < 0 ||
	    pb_last(node.data.p, node.data.n, last, DELTA_PRIORITY + 1) < 0)
		return 0;
	return last[DELTA_PRIORITY].value;
}

static void take_link(void *arg, const struct cid *link)
{
	struct block *block = arg;

	cid_copy(&block->links[block->n_links++], link);
}

/* Reads the elements or the tombstones of a delta. */
static int take_entries(const struct pb_field *delta, unsigned field, struct bump *bump,
			struct delta_entry **ret, size_t *ret_n, struct err *e)
{
	struct pb_reader reader = pb_reader_of(delta->p, delta->n);
	struct pb_field entry_field;
	size_t n = 0;
	int more;

	while ((more = pb_next(&reader, &entry_field)) > 0)
		n += entry_field.number == field;
	if (more < 0)
		return err_set(e, -EBADMSG, "truncated or malformed delta");
	if (n == 0)
		return 0;
	*ret = bump_alloc(bump, n * sizeof(**ret));
	if (!*ret)
		return err_set(e, bump->err, "the delta needs too much memory");
	reader = pb_reader_of(delta->p, delta->n);
	while (pb_next(&reader, &entry_field) > 0) {
		struct pb_field part[ELEMENT_VALUE + 1] = { 0 };
		const struct pb_field *key = &part[ELEMENT_KEY], *id = &part[ELEMENT_ID];

		if (entry_field.number != field)
			continue;
		if (entry_field.wire != PB_BYTES ||
		    pb_last(entry_field.p, entry_field.n, part, ELEMENT_VALUE + 1) < 0)
			return err_set(e, -EBADMSG, "malformed entry in the delta");
		if (!utf8_valid(key->p, key->n) || !utf8_valid(id->p, id->n))
			return err_set(e, -EBADMSG, "key or id in the delta is not valid UTF-8");
		(*ret)[(*ret_n)++] = (struct delta_entry){
			.key = key->n ? (const char *)key->p : "",
			.key_len = key->n,
			.id = id->n ? (const char *)id->p : NULL,
			.id_len = id->n,
			.value = part[ELEMENT_VALUE].n ? part[ELEMENT_VALUE].p : NULL,
			.value_len = part[ELEMENT_VALUE].n,
		};
	}
	return 0;
}

/* Copies the input, to which the entries point, into memory of @bump. */
static int decode_delta(const struct pb_field *data, struct bump *bump, struct delta *ret,
			struct err *e)
{
	uint8_t *copy = bump_alloc(bump, data->n);
	struct pb_field delta = { .p = copy, .n = data->n }, last[DELTA_PRIORITY + 1] = { 0 };
	int r;

	if (!copy)
		return err_set(e, bump->err, "out of memory");
	if (data->n > 0)
		memcpy(copy, data->p, data->n);
	r = take_entries(&delta, DELTA_ELEMENTS, bump, &ret->elements, &ret->n_elements, e);
	if (r == 0)
		r = take_entries(&delta, DELTA_TOMBSTONES, bump, &ret->tombstones,
				 &ret->n_tombstones, e);
	pb_last(delta.p, delta.n, last, DELTA_PRIORITY + 1);
	ret->priority = last[DELTA_PRIORITY].value;
	return r;
}

int block_decode(const uint8_t *bytes, size_t n, struct block *ret, struct err *e)
{
	struct node node = { 0 };
	struct bump bump = { 0 };
	struct block block = { 0 };
	size_t max;
	int r = scan_node(bytes, n, &node, e);

	if (r < 0)
		return r;
	max = MEMORY_BASE + MEMORY_FACTOR * n + node.n_links * sizeof(struct cid);
	bump.left = max;
	if (node.n_links > 0) {
		block.links = bump_alloc(&bump, node.n_links * sizeof(*block.links));
		r = block.links ? each_link(bytes, n, node.n_links, take_link, &block, e)
				: err_set(e, bump.err, "out of memory");
	}
	if (r == 0)
		r = decode_delta(&node.data, &bump, &block.delta, e);
	if (r < 0) {
		bump_free_all(bump.chunks);
		return r;
	}
	block.memory = bump.chunks;
	block.memory_bytes = max - bump.left;
	*ret = block;
	return 0;
}

void block_clear(struct block *block)
{
	bump_free_all(block->memory);
	*block = (struct block){ 0 };
}

/* ---- one key ---- */

static int element_value(const struct pb_field *element, const char *key, size_t key_len,
			 block_value_fn fn, void *arg)
{
	struct pb_field part[ELEMENT_VALUE + 1] = { 0 };
	const struct pb_field *found = &part[ELEMENT_KEY], *value = &part[ELEMENT_VALUE];

	pb_last(element->p, element->n, part, ELEMENT_VALUE + 1);
	if (found->n != key_len || (key_len > 0 && memcmp(found->p, key, key_len) != 0))
		return 0;
	return fn(arg, value->p, value->n);
}

int block_values(const uint8_t *bytes, size_t n, const char *key, size_t key_len, block_value_fn fn,
		 void *arg)
{
	struct pb_reader reader = { bytes, bytes + n };
	struct pb_field field = { 0 };
	int err = 0;

	while (pb_next(&reader, &field) > 0 && field.number != NODE_DATA)
		;
	if (field.number != NODE_DATA)
		return 0;
	reader = (struct pb_reader){ field.p, field.p + field.n };
	while (err == 0 && pb_next(&reader, &field) > 0)
		if (field.number == DELTA_ELEMENTS)
			err = element_value(&field, key, key_len, fn, arg);
	return err;
}
