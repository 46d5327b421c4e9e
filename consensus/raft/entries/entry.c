#include "consensus/raft/entries/entry.h"

#include <errno.h>

#include "types/hash.h"

#define FLAG_REPLACE 1
#define FLAG_UNPIN 1

/* Header of an entry. */
struct entry_front {
	uint8_t kind, flags;
	uint16_t zero;
	uint32_t bytes; /* without padding */
	uint64_t origin, number;
	uint64_t load;
	uint32_t part, zero2;
};

/* Header of a change; the CID and the value follow. */
struct change_front {
	uint64_t base;
	uint32_t value_len;
	uint16_t cid_len;
	uint8_t flags;
	uint8_t zero;
};

uint64_t entry_base(const uint8_t *value, size_t n)
{
	uint64_t h[2];

	hash_blake2b(h, sizeof(h), value, n);
	return h[0] ? h[0] : 1;
}

/* ---- writing ---- */

int entry_begin(struct buf *out, const struct entry_head *head)
{
	struct entry_front front = { .kind = (uint8_t)head->kind,
				     .flags = head->replace ? FLAG_REPLACE : 0,
				     .origin = head->id.origin,
				     .number = head->id.number,
				     .load = head->load,
				     .part = head->part };

	return buf_append(out, &front, sizeof(front));
}

int entry_add_operation(struct buf *out, uint32_t n_changes)
{
	return buf_append(out, &n_changes, sizeof(n_changes));
}

int entry_add_change(struct buf *out, const struct entry_change *change)
{
	struct change_front front = { .base = change->base,
				      .value_len = change->unpin ? 0 : (uint32_t)change->value_len,
				      .cid_len = change->cid.len,
				      .flags = change->unpin ? FLAG_UNPIN : 0 };
	int r = buf_reserve(out, sizeof(front) + front.cid_len + front.value_len);

	if (r < 0)
		return r;
	buf_append(out, &front, sizeof(front));
	buf_append(out, change->cid.bytes, front.cid_len);
	return front.value_len > 0 ? buf_append(out, change->value, front.value_len) : 0;
}

int entry_end(struct buf *out)
{
	static const uint8_t zeroes[ENTRY_ALIGN];
	uint32_t bytes = (uint32_t)out->len;

	memcpy(out->data + offsetof(struct entry_front, bytes), &bytes, sizeof(bytes));
	return buf_append(out, zeroes, -out->len % ENTRY_ALIGN);
}

void entry_set_id(struct buf *entry, const struct entry_id *id)
{
	memcpy(entry->data + offsetof(struct entry_front, origin), &id->origin, sizeof(id->origin));
	memcpy(entry->data + offsetof(struct entry_front, number), &id->number, sizeof(id->number));
}

/* ---- reading ---- */

/* Parses the change at the start of @reader. */
static int read_change(struct entry_reader *reader, struct entry_change *ret)
{
	struct change_front front;

	if ((size_t)(reader->end - reader->p) < sizeof(front))
		return -EBADMSG;
	memcpy(&front, reader->p, sizeof(front));
	reader->p += sizeof(front);
	if ((size_t)(reader->end - reader->p) < (size_t)front.cid_len + front.value_len ||
	    front.flags > FLAG_UNPIN || front.zero != 0 ||
	    (front.flags & FLAG_UNPIN && front.value_len > 0))
		return -EBADMSG;
	if (cid_from_bytes(reader->p, front.cid_len, &ret->cid, NULL) < 0)
		return -EBADMSG;
	ret->unpin = front.flags & FLAG_UNPIN;
	ret->base = front.base;
	ret->value = reader->p + front.cid_len;
	ret->value_len = front.value_len;
	reader->p += (size_t)front.cid_len + front.value_len;
	return 0;
}

/* Checks all operations and counts them. */
static int check_operations(const struct entry_reader *from, uint32_t *ret)
{
	struct entry_reader reader = *from;
	struct entry_change change;
	uint32_t n = 0;

	for (; reader.p < reader.end; n++) {
		uint32_t changes;

		if ((size_t)(reader.end - reader.p) < sizeof(changes))
			return -EBADMSG;
		memcpy(&changes, reader.p, sizeof(changes));
		reader.p += sizeof(changes);
		for (; changes > 0; changes--)
			if (read_change(&reader, &change) < 0)
				return -EBADMSG;
	}
	*ret = n;
	return 0;
}

static bool is_padding(const uint8_t *data, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (data[i] != 0)
			return false;
	return n < ENTRY_ALIGN;
}

static int read_front(const uint8_t *data, size_t n, struct entry_front *front, struct err *e)
{
	if (n < sizeof(*front) || n > ENTRY_BYTES_MAX || n % ENTRY_ALIGN != 0)
		return err_set(e, -EBADMSG, "invalid entry length: %zu bytes", n);
	memcpy(front, data, sizeof(*front));
	if (front->kind < ENTRY_CHANGES || front->kind > ENTRY_ABORT)
		return err_set(e, -EBADMSG, "unknown kind of entry: %u", front->kind);
	if (front->bytes < sizeof(*front) || front->bytes > n ||
	    !is_padding(data + front->bytes, n - front->bytes) ||
	    front->flags > (front->kind == ENTRY_COMMIT ? FLAG_REPLACE : 0) || front->zero ||
	    front->zero2)
		return err_set(e, -EBADMSG, "entry with an invalid header");
	return 0;
}

/* Whether the contents fit the kind. */
static bool is_body_right(const struct entry_head *head, const struct entry_reader *reader)
{
	switch (head->kind) {
	case ENTRY_CHANGES:
		return head->load == 0 && head->part == 0;
	case ENTRY_PART:
		return head->load != 0 && reader->operations == 1;
	case ENTRY_COMMIT:
		return head->load != 0 && reader->operations == 0;
	case ENTRY_ABORT:
		return head->load != 0 && head->part == 0 && reader->operations == 0;
	}
	return false;
}

static struct entry_head head_of(const struct entry_front *front)
{
	return (struct entry_head){ .kind = (enum entry_kind)front->kind,
				    .id = { front->origin, front->number },
				    .load = front->load,
				    .part = front->part,
				    .replace = front->flags & FLAG_REPLACE };
}

int entry_read_head(const void *data, size_t n, struct entry_head *ret)
{
	struct entry_front front;
	int r = read_front(data, n, &front, NULL);

	if (r == 0)
		*ret = head_of(&front);
	return r;
}

int entry_read(const void *data, size_t n, struct entry_head *ret, struct entry_reader *ret_reader,
	       struct err *e)
{
	struct entry_reader reader;
	struct entry_front front;
	struct entry_head head;
	int r = read_front(data, n, &front, e);

	if (r < 0)
		return r;
	head = head_of(&front);
	reader = (struct entry_reader){ .p = (const uint8_t *)data + sizeof(front),
					.end = (const uint8_t *)data + front.bytes };
	if (check_operations(&reader, &reader.operations) < 0 || !is_body_right(&head, &reader))
		return err_set(e, -EBADMSG, "entry with invalid changes");
	*ret = head;
	*ret_reader = reader;
	return 0;
}

int entry_next_operation(struct entry_reader *reader, uint32_t *ret_changes)
{
	struct entry_change change;

	while (reader->changes > 0) /* the caller may have skipped changes of the last operation */
		entry_next_change(reader, &change);
	if (reader->operations == 0)
		return 0;
	reader->operations--;
	memcpy(&reader->changes, reader->p, sizeof(reader->changes));
	reader->p += sizeof(reader->changes);
	*ret_changes = reader->changes;
	return 1;
}

int entry_next_change(struct entry_reader *reader, struct entry_change *ret)
{
	if (reader->changes == 0)
		return 0;
	reader->changes--;
	read_change(reader, ret);
	return 1;
}
