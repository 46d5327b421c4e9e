#include <stdlib.h>
#include <sys/stat.h>

#include "tests/lib/unit.h"
#include "util/tar.h"

#define BLOCK 512
#define SIZE_AT 124
#define TYPE_AT 156

static struct buf header_of(struct tar_entry entry)
{
	struct buf out = BUF_INIT(0);

	assert_int_equal(0, tar_write_header(&out, &entry));
	return out;
}

TEST(a_short_name_needs_one_block)
{
	struct buf out = header_of((struct tar_entry){ "a/b", NULL, S_IFREG | 0640, 9, 8 });

	assert_int_equal(BLOCK, out.len);
	assert_string_equal("a/b", (char *)out.data);
	assert_string_equal("00000000011", (char *)out.data + SIZE_AT);
	assert_int_equal('0', out.data[TYPE_AT]);
	buf_deinit(&out);
}

TEST(a_size_of_8_gib_and_a_time_before_1970_are_records)
{
	struct buf out =
	    header_of((struct tar_entry){ "a", NULL, S_IFREG | 0644, UINT64_C(8) << 30, -1 });

	assert_int_equal(3 * BLOCK, out.len);
	assert_int_equal('x', out.data[TYPE_AT]);
	assert_string_equal("19 size=8589934592\n12 mtime=-1\n", (char *)out.data + BLOCK);
	buf_deinit(&out);
}

TEST(the_length_of_a_record_includes_its_own_digits)
{
	char path[1100] = "";

	for (size_t n = 980; n < 1010; n++) {
		struct buf out;
		const char *record;

		memset(path, 'a', n);
		out = header_of((struct tar_entry){ path, NULL, S_IFDIR | 0755, 0, 0 });
		record = (const char *)out.data + BLOCK;
		assert_int_equal(strchr(record, '\n') + 1 - record, strtoul(record, NULL, 10));
		buf_deinit(&out);
	}
}

TEST(a_file_is_padded_to_whole_blocks)
{
	struct buf out = BUF_INIT(0);

	assert_int_equal(0, tar_write_padding(&out, 1024));
	assert_int_equal(0, out.len);
	assert_int_equal(0, tar_write_padding(&out, 1025));
	assert_int_equal(BLOCK - 1, out.len);
	buf_deinit(&out);
}
