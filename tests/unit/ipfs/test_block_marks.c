#include "tests/lib/unit.h"

#include "ipfs/block_marks.h"

#define MANY 10000

static struct block_key key_of(unsigned number)
{
	return block_key_of((const uint8_t *)&number, sizeof(number));
}

static uint8_t get(const struct block_marks *marks, unsigned number)
{
	const struct block_key key = key_of(number);

	return block_marks_get(marks, &key);
}

static void add(struct block_marks *marks, unsigned number, uint8_t flags)
{
	const struct block_key key = key_of(number);

	assert_int_equal(0, block_marks_add(marks, &key, flags));
}

TEST(the_flags_of_a_block_add_up)
{
	struct block_marks marks = { 0 };

	assert_int_equal(0, get(&marks, 1));
	add(&marks, 1, 0x01);
	add(&marks, 1, 0x82);
	assert_int_equal(0x83, get(&marks, 1));
	assert_int_equal(1, marks.n);
	block_marks_deinit(&marks);
	assert_int_equal(0, get(&marks, 1));
}

TEST(a_table_keeps_all_blocks_while_it_grows)
{
	struct block_marks marks = { 0 };

	for (unsigned i = 0; i < MANY; i++) {
		assert_int_equal(0, get(&marks, i));
		add(&marks, i, (uint8_t)(1 + i % 100));
		add(&marks, 0, 0x80);
	}
	assert_int_equal(MANY, marks.n);
	for (unsigned i = 1; i < MANY; i++)
		assert_int_equal(1 + i % 100, get(&marks, i));
	block_marks_deinit(&marks);
}

TEST(a_copy_adds_to_the_flags_of_its_target)
{
	struct block_marks from = { 0 }, to = { 0 };

	add(&from, 1, 1);
	add(&from, 2, 1);
	add(&to, 2, 2);
	add(&to, 3, 2);
	assert_int_equal(0, block_marks_copy(&to, &from));
	block_marks_deinit(&from);
	assert_int_equal(3, to.n);
	assert_true(get(&to, 1) == 1 && get(&to, 2) == 3 && get(&to, 3) == 2);
	block_marks_deinit(&to);
}
