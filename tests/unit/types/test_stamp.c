/* Tests the stamps in the block of a folder. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <stdlib.h>

#include "types/versions/stamp.h"
#include "util/container.h"

#define A 0x0807060504030200
#define B 0x1817161514131211
#define A_BYTES "\x00\x02\x03\x04\x05\x06\x07\x08"
#define B_BYTES "\x11\x12\x13\x14\x15\x16\x17\x18"
#define HEAD "\x01" A_BYTES "\x05\x00\x00" /* one actor; born with 5; no stamp for the rest */
#define BYTES(text) (const uint8_t *)(text), sizeof(text) - 1

static const struct block_stamps block = { .born = { 5, A }, .rest = { 6, B } };
static const struct entry_stamps plain = { .born = { 7, A }, .changed = { 7, A } };
static const struct entry_stamps full = { { 8, B }, { 300, A }, { 9, B }, true };
static const struct entry_stamps *const links[] = { &plain, NULL, NULL, &full, NULL };
static const char vector[] = "\x02" A_BYTES B_BYTES "\x05\x00\x06\x01"
			     "\x00\x00\x07\x00"
			     "\x02\x07\x08\x01\xac\x02\x00\x09\x01";

static int read_field(const uint8_t *p, size_t n)
{
	struct stamps_reader reader;

	return stamps_reader_init(&reader, p, n);
}

TEST(stamps_are_ordered_by_number_and_then_by_actor)
{
	const struct stamp first = { 1, UINT64_MAX }, second = { 2, A }, third = { 2, B };

	assert_true(stamp_compare(first, second) < 0 && stamp_compare(second, third) < 0);
	assert_true(stamp_compare(third, second) > 0 && stamp_compare(second, first) > 0);
	assert_true(stamp_equal(third, stamp_later(second, third)));
	assert_true(stamp_equal(third, stamp_later(third, second)));
}

TEST(an_actor_has_its_kind_whatever_its_random_bits_are)
{
	for (enum actor_kind kind = ACTOR_EDIT; kind <= ACTOR_ORIGIN; kind++) {
		assert_int_equal(kind, actor_kind(actor_of(kind, UINT64_MAX)));
		assert_int_equal(kind, actor_kind(actor_of(kind, 0)));
	}
}

TEST(entries_differ_by_each_of_their_fields)
{
	struct entry_stamps others[] = { full, full, full, full };

	others[0].born.number++;
	others[1].changed.actor = B;
	others[2].touched = (struct stamp){ 0 };
	others[3].edited = false;
	assert_true(entry_stamps_equal(&full, &full));
	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		assert_false(entry_stamps_equal(&full, &others[i]));
}

TEST(a_block_is_encoded_as_the_format_says)
{
	struct buf out = BUF_INIT(0);

	assert_int_equal(0, buf_byte(&out, 'x'));
	assert_int_equal(0, block_stamps_encode(&block, links, ARRAY_LEN(links), &out));
	assert_int_equal(1 + sizeof(vector) - 1, out.len);
	assert_memory_equal(vector, out.data + 1, out.len - 1);
	buf_deinit(&out);
}

TEST(the_reader_gives_each_link_its_stamps)
{
	struct stamps_reader reader;
	struct entry_stamps entry;

	assert_int_equal(0, stamps_reader_init(&reader, BYTES(vector)));
	assert_true(stamp_equal(block.born, reader.block.born));
	assert_true(stamp_equal(block.rest, reader.block.rest));
	for (size_t i = 0; i < ARRAY_LEN(links); i++) {
		assert_int_equal(links[i] != NULL, stamps_reader_next(&reader, &entry));
		assert_true(!links[i] || entry_stamps_equal(links[i], &entry));
	}
	assert_false(stamps_reader_next(&reader, &entry));
}

TEST(a_block_without_the_field_has_no_stamps)
{
	struct stamps_reader reader;
	struct entry_stamps entry;

	assert_int_equal(0, stamps_reader_init(&reader, NULL, 0));
	assert_int_equal(0, reader.block.born.number);
	assert_false(stamps_reader_next(&reader, &entry));
}

TEST(a_field_that_ends_within_its_head_or_an_entry_is_rejected_whole)
{
	const size_t head_end = 21, first_entry_end = 25;
	struct stamps_reader reader;
	struct entry_stamps entry;

	for (size_t n = 1; n < sizeof(vector) - 1; n++) {
		const bool is_whole = n == head_end || n == first_entry_end;

		assert_int_equal(is_whole ? 0 : -EBADMSG,
				 stamps_reader_init(&reader, (const uint8_t *)vector, n));
		assert_int_equal(n == first_entry_end, stamps_reader_next(&reader, &entry));
	}
}

TEST(malformed_entries_are_rejected)
{
	assert_int_equal(0, read_field(BYTES(HEAD "\x00\x00\x07\x00")));
	/* An unknown flag, and an unknown actor. */
	assert_int_equal(-EBADMSG, read_field(BYTES(HEAD "\x00\x08\x07\x00")));
	assert_int_equal(-EBADMSG, read_field(BYTES(HEAD "\x00\x00\x07\x01")));
	/* The number 0 as born, changed and touched, and for the block. */
	assert_int_equal(-EBADMSG, read_field(BYTES(HEAD "\x00\x00\x00")));
	assert_int_equal(-EBADMSG, read_field(BYTES(HEAD "\x00\x01\x07\x00\x00")));
	assert_int_equal(-EBADMSG, read_field(BYTES(HEAD "\x00\x02\x07\x00\x00")));
	assert_int_equal(-EBADMSG, read_field(BYTES("\x00\x00\x00")));
	/* 2^32 - 1 links without stamps, and one more. */
	assert_int_equal(0, read_field(BYTES(HEAD "\xff\xff\xff\xff\x0f\x00\x07\x00")));
	assert_int_equal(-EBADMSG, read_field(BYTES(HEAD "\x80\x80\x80\x80\x10\x00\x07\x00")));
}

TEST(numbers_have_a_limit)
{
	for (uint64_t over = 0; over <= 1; over++) {
		const struct block_stamps late = { .born = { STAMP_NUMBER_MAX + over, A } };
		struct buf out = BUF_INIT(0);

		assert_int_equal(0, block_stamps_encode(&late, NULL, 0, &out));
		assert_int_equal(over ? -EBADMSG : 0, read_field(out.data, out.len));
		buf_deinit(&out);
	}
}

TEST(actors_have_a_limit)
{
	static struct entry_stamps entries[STAMP_ACTORS_MAX];
	static const struct entry_stamps *all[STAMP_ACTORS_MAX];
	const struct block_stamps own = { .born = { 1, A } };
	struct buf out = BUF_INIT(0), more = BUF_INIT(0);
	struct stamps_reader reader;
	struct entry_stamps entry;

	for (size_t i = 0; i < STAMP_ACTORS_MAX; i++) {
		entries[i] = entry_born_at((struct stamp){ 2, 4 * i });
		all[i] = &entries[i];
	}
	assert_int_equal(-E2BIG, block_stamps_encode(&own, all, STAMP_ACTORS_MAX, &out));
	assert_int_equal(0, out.len);
	assert_int_equal(0, block_stamps_encode(&own, all, STAMP_ACTORS_MAX - 1, &out));
	assert_int_equal(0, stamps_reader_init(&reader, out.data, out.len));
	for (size_t i = 0; i < STAMP_ACTORS_MAX - 1; i++)
		assert_true(stamps_reader_next(&reader, &entry) &&
			    entry_stamps_equal(&entries[i], &entry));

	/* The same field with one more actor, which no stamp uses. */
	assert_int_equal(0, buf_append(&more, out.data, 2));
	more.data[0]++;
	assert_int_equal(0, buf_append(&more, BYTES(B_BYTES)));
	assert_int_equal(0, buf_append(&more, out.data + 2, out.len - 2));
	assert_int_equal(-EBADMSG, read_field(more.data, more.len));
	buf_deinit(&out);
	buf_deinit(&more);
}
