#include "content/overlay/batch.h"

#include <errno.h>
#include <stddef.h>
#include <string.h>

#include "types/unixfs.h"
#include "util/varint.h"

#define SEGMENT_MAGIC "pinfslog"
#define BATCH_MAGIC 0xb47c00f5 /* it has a zero byte, so no file name can imitate a batch */
#define RECORD_HEAD_BYTES (2 + sizeof(uint64_t))

_Static_assert(sizeof(struct segment_head) == 16 && sizeof(struct batch_head) == 48,
	       "the heads have no padding");

struct segment_head segment_head_new(void)
{
	struct segment_head head = { .format = REDO_FORMAT,
				     .inverted_format = ~(uint32_t)REDO_FORMAT };

	memcpy(head.magic, SEGMENT_MAGIC, sizeof(head.magic));
	return head;
}

uint32_t segment_format(const uint8_t *file, size_t n)
{
	struct segment_head head;

	if (n < sizeof(head))
		return 0;
	memcpy(&head, file, sizeof(head));
	if (memcmp(head.magic, SEGMENT_MAGIC, sizeof(head.magic)) != 0)
		return 0;
	return head.format == (uint32_t)~head.inverted_format ? head.format : 0;
}

/* ---- records ---- */

static bool has_name(enum item_kind kind)
{
	return kind == ITEM_ENTRY || kind == ITEM_NAME || kind == ITEM_VECTOR;
}

static uint8_t *put_bytes(uint8_t *to, const void *data, size_t n)
{
	to += varint_put(to, n);
	if (n > 0)
		memcpy(to, data, n);
	return to + n;
}

int record_append(const struct record *record, struct buf *out)
{
	const struct key *key = &record->key;
	const int r =
	    buf_reserve(out, RECORD_HEAD_BYTES + 3 * VARINT_MAX + NAME_MAX + record->size);
	uint8_t *to;

	if (r < 0)
		return r;
	to = out->data + out->len;
	*to++ = (uint8_t)record->op;
	*to++ = (uint8_t)key->kind;
	memcpy(to, &key->id, sizeof(key->id));
	to += sizeof(key->id);
	to += varint_put(to, record->seq);
	if (record->op != RECORD_DROP && key->kind == ITEM_EXTENT)
		to += varint_put(to, key->end);
	if (record->op != RECORD_DROP && has_name(key->kind))
		to = put_bytes(to, key->name, strlen(key->name));
	if (record->op == RECORD_PUT)
		to = put_bytes(to, record->value, record->size);
	out->len = (size_t)(to - out->data);
	return 0;
}

static bool get_number(struct pb_reader *in, uint64_t *ret)
{
	const int n = varint_get(in->p, (size_t)(in->end - in->p), 0, ret);

	in->p += n > 0 ? n : 0;
	return n > 0;
}

static bool get_bytes(struct pb_reader *in, size_t max, const uint8_t **ret, size_t *ret_n)
{
	uint64_t n;

	if (!get_number(in, &n) || n > max || n > (size_t)(in->end - in->p))
		return false;
	*ret = in->p;
	*ret_n = (size_t)n;
	in->p += n;
	return true;
}

static bool get_name(struct pb_reader *in, char ret[NAME_MAX + 1])
{
	const uint8_t *name;
	size_t n;

	if (!get_bytes(in, NAME_MAX, &name, &n) || memchr(name, '\0', n))
		return false;
	memcpy(ret, name, n);
	ret[n] = '\0';
	return true;
}

int record_next(struct pb_reader *records, struct record *ret)
{
	const uint8_t *head = records->p;
	bool ok;

	if (head == records->end)
		return 0;
	if ((size_t)(records->end - head) < RECORD_HEAD_BYTES || head[0] < RECORD_PUT ||
	    head[0] > RECORD_DROP || head[1] < ITEM_INODE || head[1] > ITEM_VECTOR)
		return -EBADMSG;
	ret->op = head[0];
	ret->key = (struct key){ .kind = head[1], .name = ret->name };
	memcpy(&ret->key.id, head + 2, sizeof(ret->key.id));
	ret->name[0] = '\0';
	ret->value = NULL;
	ret->size = 0;
	records->p += RECORD_HEAD_BYTES;
	ok = get_number(records, &ret->seq);
	if (ok && ret->op != RECORD_DROP && ret->key.kind == ITEM_EXTENT)
		ok = get_number(records, &ret->key.end);
	if (ok && ret->op != RECORD_DROP && has_name(ret->key.kind))
		ok = get_name(records, ret->name);
	if (ok && ret->op == RECORD_PUT)
		ok = get_bytes(records, ITEM_VALUE_MAX, &ret->value, &ret->size);
	return ok ? 1 : -EBADMSG;
}

/* ---- batches ---- */

uint64_t batch_checksum(const void *data, size_t n)
{
	return unixfs_hash(data, n);
}

static uint64_t checksum_of_batch(const uint8_t *batch, size_t records)
{
	const size_t skipped = offsetof(struct batch_head, magic);

	return batch_checksum(batch + skipped, sizeof(struct batch_head) - skipped + records);
}

void batch_seal(uint8_t *batch, struct batch_head head)
{
	head.magic = BATCH_MAGIC;
	memcpy(batch, &head, sizeof(head));
	head.sum = checksum_of_batch(batch, head.records);
	memcpy(batch, &head.sum, sizeof(head.sum));
}

static bool are_valid(struct pb_reader records, uint64_t seq)
{
	struct record record;
	int r;

	while ((r = record_next(&records, &record)) == 1) {
		if (record.op == RECORD_DROP)
			continue;
		if (record.seq > seq || !item_is_valid(&record.key, record.value, record.size))
			return false;
	}
	return r == 0;
}

/* @left: the bytes of the file from @at on. */
static bool read_batch(const uint8_t *at, size_t left, struct batch *ret)
{
	struct batch_head *head = &ret->head;

	memcpy(head, at, sizeof(*head));
	if (head->magic != BATCH_MAGIC || head->records > BATCH_RECORDS_MAX ||
	    head->records > left - sizeof(*head) || head->data > BATCH_DATA_MAX ||
	    head->data_at > SEGMENT_BYTES_MAX || head->seq > INT64_MAX || head->synced >= head->seq)
		return false;
	ret->records = pb_reader_of(at + sizeof(*head), head->records);
	return head->sum == checksum_of_batch(at, head->records) &&
	       are_valid(ret->records, head->seq);
}

bool batch_find(const uint8_t *file, size_t n, size_t from, struct batch *ret)
{
	for (size_t at = from; at + sizeof(struct batch_head) <= n; at++) {
		if (!read_batch(file + at, n - at, ret))
			continue;
		ret->start = at;
		ret->end = at + sizeof(struct batch_head) + ret->head.records;
		return true;
	}
	return false;
}
