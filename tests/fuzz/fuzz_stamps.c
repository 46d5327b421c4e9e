/* Any bytes as the stamps of a block: what the reader accepts is within the limits, and is read
 * again from its encoding. */
#include <stdlib.h>

#include "types/versions/stamp.h"

#define LINKS_MAX 2048 /* further ones are not read */

struct links {
	struct block_stamps block;
	struct entry_stamps entries[LINKS_MAX];
	const struct entry_stamps *all[LINKS_MAX];
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static void check(bool holds)
{
	if (!holds)
		abort();
}

static void check_stamp(struct stamp stamp, bool is_required)
{
	check(stamp.number <= STAMP_NUMBER_MAX);
	check(stamp.number > 0 || (!is_required && stamp.actor == 0));
}

static bool read_links(const uint8_t *p, size_t n, struct links *ret)
{
	struct stamps_reader reader;
	const bool is_valid = stamps_reader_init(&reader, p, n) == 0;

	ret->block = reader.block;
	check(reader.n_actors <= STAMP_ACTORS_MAX);
	check_stamp(reader.block.born, is_valid && n > 0);
	check_stamp(reader.block.rest, false);
	for (size_t i = 0; i < LINKS_MAX; i++) {
		struct entry_stamps *entry = &ret->entries[i];

		ret->all[i] = stamps_reader_next(&reader, entry) ? entry : NULL;
		if (!ret->all[i])
			continue;
		check(is_valid);
		check_stamp(entry->born, true);
		check_stamp(entry->changed, true);
		check_stamp(entry->touched, false);
	}
	return is_valid;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	static struct links first, again;
	struct buf bytes = BUF_INIT(0);

	if (!read_links(data, n, &first) || n == 0)
		return 0;
	check(block_stamps_encode(&first.block, first.all, LINKS_MAX, &bytes) == 0);
	check(read_links(bytes.data, bytes.len, &again));
	check(stamp_equal(first.block.born, again.block.born));
	check(stamp_equal(first.block.rest, again.block.rest));
	for (size_t i = 0; i < LINKS_MAX; i++) {
		check(!first.all[i] == !again.all[i]);
		check(!first.all[i] || entry_stamps_equal(first.all[i], again.all[i]));
	}
	buf_deinit(&bytes);
	return 0;
}
