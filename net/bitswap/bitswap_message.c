#include "net/bitswap/bitswap_message.h"

#include <errno.h>
#include <string.h>

#include "net/bitswap/bitswap.h"
#include "types/pb_wire.h"
#include "util/varint.h"

enum {
	MESSAGE_WANTLIST = 1,
	MESSAGE_PAYLOAD = 3,
	MESSAGE_PRESENCES = 4,
	WANTLIST_ENTRIES = 1,
	WANTLIST_FULL = 2,
	ENTRY_CID = 1,
	ENTRY_PRIORITY = 2,
	ENTRY_CANCEL = 3,
	ENTRY_TYPE = 4,
	ENTRY_SEND_DONT_HAVE = 5,
	BLOCK_PREFIX = 1,
	BLOCK_DATA = 2,
	PRESENCE_CID = 1,
	PRESENCE_TYPE = 2,
};

#define TYPE_HAVE 1      /* type of a wantlist entry */
#define TYPE_DONT_HAVE 1 /* type of a presence */

/* ---- writing ---- */

int bitswap_put_entry(struct buf *wantlist, const struct bitswap_entry *entry)
{
	struct pb_writer writer = pb_writer_of(wantlist);

	pb_put_bytes(&writer, ENTRY_CID, entry->cid.bytes, entry->cid.len);
	if (entry->priority != 0)
		pb_put_uint(&writer, ENTRY_PRIORITY, (uint64_t)(int64_t)entry->priority);
	if (entry->cancel)
		pb_put_uint(&writer, ENTRY_CANCEL, 1);
	if (entry->want_have)
		pb_put_uint(&writer, ENTRY_TYPE, TYPE_HAVE);
	if (entry->send_dont_have)
		pb_put_uint(&writer, ENTRY_SEND_DONT_HAVE, 1);
	pb_embed(&writer, WANTLIST_ENTRIES, writer.before);
	return pb_end(&writer);
}

int bitswap_put_wantlist(struct buf *message, const struct buf *wantlist, bool full)
{
	struct pb_writer writer = pb_writer_of(message);

	writer.error = buf_append(message, wantlist->data, wantlist->len);
	if (full)
		pb_put_uint(&writer, WANTLIST_FULL, 1);
	pb_embed(&writer, MESSAGE_WANTLIST, writer.before);
	return pb_end(&writer);
}

int bitswap_put_block_head(struct buf *message, const struct cid *cid, size_t n)
{
	uint8_t head[4 * VARINT_MAX];
	struct pb_writer writer = pb_writer_of(message);
	size_t hash_len, len;
	const uint8_t *hash = cid_multihash(cid, &hash_len);
	uint64_t code, digest;
	int k = varint_get(hash, hash_len, 1, &code);

	if (k < 0 || varint_get(hash + k, hash_len - (size_t)k, 1, &digest) < 0)
		return -EINVAL;
	/* The CID without its digest. */
	len = varint_put(head, cid_version(cid));
	len += varint_put(head + len, cid_codec(cid));
	len += varint_put(head + len, code);
	len += varint_put(head + len, digest);
	pb_put_bytes(&writer, BLOCK_PREFIX, head, len);
	len = varint_put(head, BLOCK_DATA << 3 | PB_BYTES);
	len += varint_put(head + len, n);
	if (writer.error == 0)
		writer.error = buf_append(message, head, len);
	pb_embed_more(&writer, MESSAGE_PAYLOAD, writer.before, n);
	return pb_end(&writer);
}

int bitswap_put_presence(struct buf *message, const struct cid *cid, bool have)
{
	struct pb_writer writer = pb_writer_of(message);

	pb_put_bytes(&writer, PRESENCE_CID, cid->bytes, cid->len);
	if (!have)
		pb_put_uint(&writer, PRESENCE_TYPE, TYPE_DONT_HAVE);
	pb_embed(&writer, MESSAGE_PRESENCES, writer.before);
	return pb_end(&writer);
}

/* ---- reading ---- */

static int read_cid(const struct pb_field *field, struct cid *ret, bool *ret_usable, struct err *e)
{
	const uint8_t *hash;
	size_t n;
	int r;

	*ret_usable = false;
	if (!field->p || field->n == 0)
		return err_set(e, -EBADMSG, "bitswap: wantlist entry or presence without a CID");
	if (field->n > CID_BYTES_MAX)
		return 0;
	r = cid_from_bytes(field->p, field->n, ret, e);
	if (r < 0)
		return r;
	hash = cid_multihash(ret, &n);
	*ret_usable = field->n <= BITSWAP_CID_MAX && hash[0] != MULTIHASH_IDENTITY;
	return 0;
}

static int read_entry(const struct pb_field *entry, const struct bitswap_visitor *visitor,
		      struct err *e)
{
	struct pb_field field[ENTRY_SEND_DONT_HAVE + 1] = { 0 };
	struct bitswap_entry parsed;
	bool usable;
	int r;

	if (pb_last(entry->p, entry->n, field, ENTRY_SEND_DONT_HAVE + 1) < 0)
		return err_set(e, -EBADMSG, "bitswap: malformed wantlist entry");
	r = read_cid(&field[ENTRY_CID], &parsed.cid, &usable, e);
	if (r < 0 || !usable || !visitor || !visitor->entry)
		return r;
	parsed.priority = (int32_t)field[ENTRY_PRIORITY].value;
	parsed.cancel = field[ENTRY_CANCEL].value != 0;
	parsed.want_have = field[ENTRY_TYPE].value == TYPE_HAVE;
	parsed.send_dont_have = field[ENTRY_SEND_DONT_HAVE].value != 0;
	visitor->entry(visitor->arg, &parsed);
	return 0;
}

static int read_wantlist(const struct pb_field *list, const struct bitswap_visitor *visitor,
			 struct err *e)
{
	struct pb_reader reader = pb_reader_of(list->p, list->n);
	struct pb_field field, last[WANTLIST_FULL + 1] = { 0 };
	int bad = 0;

	if (pb_last(list->p, list->n, last, WANTLIST_FULL + 1) < 0)
		return err_set(e, -EBADMSG, "bitswap: malformed wantlist");
	if (last[WANTLIST_FULL].value != 0 && visitor && visitor->full)
		visitor->full(visitor->arg);
	while (bad == 0 && pb_next(&reader, &field) == 1)
		if (field.number == WANTLIST_ENTRIES && field.wire == PB_BYTES)
			bad = read_entry(&field, visitor, e);
	return bad;
}

/* The four numbers of a prefix. */
static int read_prefix(const struct pb_field *field, uint64_t prefix[4], struct err *e)
{
	size_t at = 0;

	for (unsigned i = 0; i < 4; i++) {
		int k =
		    field->p ? varint_get(field->p + at, field->n - at, 1, &prefix[i]) : -EBADMSG;

		if (k < 0)
			return err_set(e, -EBADMSG, "bitswap: block with a malformed prefix");
		at += (size_t)k;
	}
	if (prefix[0] > 1)
		return err_set(e, -EBADMSG, "bitswap: block with an unknown CID version");
	return 0;
}

static int read_block(const struct pb_field *block, const struct bitswap_visitor *visitor,
		      struct err *e)
{
	struct pb_field field[BLOCK_DATA + 1] = { 0 }, *data = &field[BLOCK_DATA];
	uint64_t prefix[4];
	struct cid cid;
	int r;

	if (pb_last(block->p, block->n, field, BLOCK_DATA + 1) < 0)
		return err_set(e, -EBADMSG, "bitswap: malformed block");
	r = read_prefix(&field[BLOCK_PREFIX], prefix, e);
	if (r < 0 || !visitor || !visitor->block)
		return r;
	if (prefix[2] != MULTIHASH_SHA2_256 || prefix[3] != BITSWAP_DIGEST ||
	    data->n > BITSWAP_BLOCK_MAX)
		return 0;
	cid_of_block(prefix[0] == 0 ? CODEC_DAG_PB : prefix[1], data->p, data->n, &cid);
	if (prefix[0] == 0) { /* a CID of version 0 is the multihash alone */
		cid.len = (uint16_t)(cid.len - 2);
		memmove(cid.bytes, cid.bytes + 2, cid.len);
	}
	visitor->block(visitor->arg, &cid, data->p, data->n);
	return 0;
}

static int read_presence(const struct pb_field *presence, const struct bitswap_visitor *visitor,
			 struct err *e)
{
	struct pb_field field[PRESENCE_TYPE + 1] = { 0 };
	struct cid cid;
	bool usable;
	int r;

	if (pb_last(presence->p, presence->n, field, PRESENCE_TYPE + 1) < 0)
		return err_set(e, -EBADMSG, "bitswap: malformed block presence");
	r = read_cid(&field[PRESENCE_CID], &cid, &usable, e);
	if (r == 0 && usable && visitor && visitor->presence)
		visitor->presence(visitor->arg, &cid, field[PRESENCE_TYPE].value != TYPE_DONT_HAVE);
	return r;
}

static int read_message(const uint8_t *data, size_t n, const struct bitswap_visitor *visitor,
			struct err *e)
{
	struct pb_reader reader = pb_reader_of(data, n);
	struct pb_field field;
	int more, bad = 0;

	while ((more = pb_next(&reader, &field)) == 1) {
		if (field.wire != PB_BYTES)
			continue;
		if (field.number == MESSAGE_WANTLIST)
			bad = read_wantlist(&field, visitor, e);
		else if (field.number == MESSAGE_PAYLOAD)
			bad = read_block(&field, visitor, e);
		else if (field.number == MESSAGE_PRESENCES)
			bad = read_presence(&field, visitor, e);
		if (bad < 0)
			return bad;
	}
	return more < 0 ? err_set(e, -EBADMSG, "bitswap: malformed message") : 0;
}

int bitswap_read(const uint8_t *data, size_t n, const struct bitswap_visitor *visitor,
		 struct err *e)
{
	int r = read_message(data, n, NULL, e);

	return r < 0 ? r : read_message(data, n, visitor, e);
}
