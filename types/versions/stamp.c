#include "types/versions/stamp.h"

#include <endian.h>
#include <errno.h>

#include "util/varint.h"

#define ACTOR_BYTES 8

enum {
	HAS_CHANGED = 1 << 0, /* otherwise it is equal to born */
	HAS_TOUCHED = 1 << 1,
	IS_EDITED = 1 << 2,
	ALL_FLAGS = (1 << 3) - 1,
};

bool entry_stamps_equal(const struct entry_stamps *a, const struct entry_stamps *b)
{
	return stamp_equal(a->born, b->born) && stamp_equal(a->changed, b->changed) &&
	       stamp_equal(a->touched, b->touched) && a->edited == b->edited;
}

/* ---- writing ---- */

/* After an error, further calls do nothing. */
struct encoder {
	uint64_t actors[STAMP_ACTORS_MAX]; /* little-endian */
	size_t n_actors;
	struct buf body;
	int status;
};

static void put_number(struct encoder *encoder, struct buf *out, uint64_t number)
{
	uint8_t bytes[VARINT_MAX];

	if (encoder->status == 0)
		encoder->status = buf_append(out, bytes, varint_put(bytes, number));
}

static void put_stamp(struct encoder *encoder, struct stamp stamp)
{
	size_t index = 0;

	put_number(encoder, &encoder->body, stamp.number);
	if (stamp.number == 0)
		return;
	while (index < encoder->n_actors && encoder->actors[index] != htole64(stamp.actor))
		index++;
	if (index == STAMP_ACTORS_MAX)
		encoder->status = -E2BIG;
	else if (index == encoder->n_actors)
		encoder->actors[encoder->n_actors++] = htole64(stamp.actor);
	put_number(encoder, &encoder->body, index);
}

static void put_entry(struct encoder *encoder, const struct entry_stamps *entry)
{
	const bool has_changed = !stamp_equal(entry->changed, entry->born);

	put_number(encoder, &encoder->body,
		   (has_changed ? HAS_CHANGED : 0) | (entry->touched.number ? HAS_TOUCHED : 0) |
		       (entry->edited ? IS_EDITED : 0));
	put_stamp(encoder, entry->born);
	if (has_changed)
		put_stamp(encoder, entry->changed);
	if (entry->touched.number)
		put_stamp(encoder, entry->touched);
}

int block_stamps_encode(const struct block_stamps *block, const struct entry_stamps *const *links,
			size_t n, struct buf *out)
{
	struct encoder encoder = { .n_actors = 0 };
	size_t next = 0;

	put_stamp(&encoder, block->born);
	put_stamp(&encoder, block->rest);
	for (size_t i = 0; i < n; i++) {
		if (!links[i])
			continue;
		put_number(&encoder, &encoder.body, i - next);
		put_entry(&encoder, links[i]);
		next = i + 1;
	}
	put_number(&encoder, out, encoder.n_actors);
	if (encoder.status == 0)
		encoder.status = buf_append(out, encoder.actors, encoder.n_actors * ACTOR_BYTES);
	if (encoder.status == 0)
		encoder.status = buf_append(out, encoder.body.data, encoder.body.len);
	buf_deinit(&encoder.body);
	return encoder.status;
}

/* ---- reading ---- */

static bool get_number(struct stamps_reader *reader, uint64_t max, uint64_t *ret)
{
	const int n = varint_get(reader->p, (size_t)(reader->end - reader->p), 0, ret);

	if (n < 0 || *ret > max)
		return false;
	reader->p += n;
	return true;
}

static bool get_stamp(struct stamps_reader *reader, bool is_required, struct stamp *ret)
{
	uint64_t index;

	ret->actor = 0;
	if (!get_number(reader, STAMP_NUMBER_MAX, &ret->number))
		return false;
	if (ret->number == 0)
		return !is_required;
	if (!get_number(reader, STAMP_ACTORS_MAX, &index) || index >= reader->n_actors)
		return false;
	memcpy(&ret->actor, reader->actors + index * ACTOR_BYTES, ACTOR_BYTES);
	ret->actor = le64toh(ret->actor);
	return true;
}

static bool get_skip(struct stamps_reader *reader)
{
	reader->skip = UINT64_MAX;
	return reader->p == reader->end || get_number(reader, UINT32_MAX, &reader->skip);
}

/* Also reads how many links follow that have no stamps. */
static bool get_entry(struct stamps_reader *reader, struct entry_stamps *ret)
{
	uint64_t flags;

	*ret = (struct entry_stamps){ .edited = false };
	if (!get_number(reader, ALL_FLAGS, &flags) || !get_stamp(reader, true, &ret->born))
		return false;
	ret->changed = ret->born;
	ret->edited = flags & IS_EDITED;
	return (!(flags & HAS_CHANGED) || get_stamp(reader, true, &ret->changed)) &&
	       (!(flags & HAS_TOUCHED) || get_stamp(reader, true, &ret->touched)) &&
	       get_skip(reader);
}

static bool get_head(struct stamps_reader *reader)
{
	uint64_t n_actors;

	if (!get_number(reader, STAMP_ACTORS_MAX, &n_actors) ||
	    n_actors * ACTOR_BYTES > (size_t)(reader->end - reader->p))
		return false;
	reader->n_actors = (size_t)n_actors;
	reader->actors = reader->p;
	reader->p += n_actors * ACTOR_BYTES;
	return get_stamp(reader, true, &reader->block.born) &&
	       get_stamp(reader, false, &reader->block.rest) && get_skip(reader);
}

int stamps_reader_init(struct stamps_reader *reader, const uint8_t *data, size_t n)
{
	struct stamps_reader trial;
	struct entry_stamps entry;

	*reader = (struct stamps_reader){ .skip = UINT64_MAX };
	if (n == 0)
		return 0;
	trial = (struct stamps_reader){ .p = data, .end = data + n };
	if (!get_head(&trial))
		return -EBADMSG;
	for (struct stamps_reader rest = trial; rest.skip != UINT64_MAX;)
		if (!get_entry(&rest, &entry))
			return -EBADMSG;
	*reader = trial;
	return 0;
}

void stamps_reader_of(const struct unixfs *block, struct stamp born, struct stamps_reader *ret)
{
	const size_t block_len = (size_t)(block->entries.end - block->entries.p);
	size_t n;
	const uint8_t *field = unixfs_extra(block->entries.p, block_len, UNIXFS_STAMPS, &n);

	if (stamps_reader_init(ret, field, n) < 0 || !stamp_equal(ret->block.born, born))
		stamps_reader_init(ret, NULL, 0);
}

bool stamps_reader_next(struct stamps_reader *reader, struct entry_stamps *ret)
{
	if (reader->skip == UINT64_MAX)
		return false;
	if (reader->skip == 0)
		return get_entry(reader, ret);
	reader->skip--;
	return false;
}
