/* Blocks that Kubo 0.42 wrote: ipfs add of small files and folders, and ipfs block get. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <sodium.h>
#include <string.h>

#include "types/unixfs.h"
#include "util/base_enc.h"

static uint8_t bytes[16384];

/* Decodes a block of dag-pb in hexadecimal. */
static int decode(const char *hex, struct unixfs *ret)
{
	struct cid cid = { .len = 34, .bytes = { 0x12, 0x20 } };
	size_t n = 0;

	assert_int_equal(0, sodium_hex2bin(bytes, sizeof(bytes), hex, strlen(hex), NULL, &n, NULL));
	return unixfs_decode(&cid, bytes, n, ret);
}

TEST(a_small_file_is_in_its_block)
{
	struct unixfs u;

	assert_int_equal(0, decode("0a0c0802120668656c6c6f0a1806", &u));
	assert_int_equal(UNIXFS_FILE, u.type);
	assert_int_equal(u.size, u.n);
	assert_int_equal(6, u.size);
	assert_memory_equal("hello\n", u.data, 6);
	assert_false(u.has_time);
	assert_int_equal(0, u.mode);
}

TEST(a_block_can_have_mode_and_time)
{
	struct unixfs u;

	assert_int_equal(
	    0, decode("0a1c0802120668656c6c6f0a180638a003420b08a5bbb5f00515f2357728", &u));
	assert_int_equal(0640, u.mode);
	assert_true(u.has_time);
	assert_int_equal(1577934245678901234, u.mtime_ns);
}

TEST(a_link_has_its_target)
{
	struct unixfs u;

	assert_int_equal(0, decode("0a090804120568656c6c6f", &u));
	assert_int_equal(UNIXFS_LINK, u.type);
	assert_int_equal(5, u.size);
	assert_memory_equal("hello", u.data, 5);
}

TEST(an_empty_folder_has_no_entries)
{
	struct unixfs_entry e;
	struct unixfs u;

	assert_int_equal(0, decode("0a020801", &u));
	assert_int_equal(UNIXFS_FOLDER, u.type);
	assert_int_equal(0, unixfs_next(&u.entries, &e));
}

TEST(a_folder_has_names_and_sizes)
{
	struct unixfs_entry e;
	struct unixfs u;

	assert_int_equal(
	    0,
	    decode("12290a221220fad3b4b8270ea30f09c1364b990db3351b2f720115b774071f4cc4e2ba25dfc2"
		   "1201611809122b0a22122059948439065f29619ef41280cbb932be52c56d99c5966b65e011123"
		   "9f098bbef120373756218040a020801",
		   &u));
	assert_int_equal(1, unixfs_next(&u.entries, &e));
	assert_int_equal(34, e.cid_len);
	assert_int_equal(1, e.name_len);
	assert_memory_equal("a", e.name, 1);
	assert_int_equal(9, e.size);
	assert_int_equal(1, unixfs_next(&u.entries, &e));
	assert_memory_equal("sub", e.name, 3);
	assert_int_equal(0, unixfs_next(&u.entries, &e));
}

TEST(other_formats_are_files_with_the_bytes_of_the_block)
{
	struct cid cid;
	struct unixfs u;

	cid_of_block(0x71, "\xa0", 1, &cid); /* dag-cbor */
	assert_int_equal(0, unixfs_decode(&cid, (const uint8_t *)"\xa0", 1, &u));
	assert_int_equal(UNIXFS_FILE, u.type);
	assert_int_equal(1, u.size);
	assert_int_equal(0, decode("0a0120", &u)); /* dag-pb without UnixFS */
	assert_int_equal(UNIXFS_FILE, u.type);
	assert_int_equal(3, u.size);
}

TEST(what_cannot_be_shown_whole_has_a_flaw)
{
	static const char *const blocks[] = {
		"0a0708052822308010", /* a shard with the fanout 2048 */
		"0a0708052812308002", /* a shard with another hash function */
		"0a0708041203610062", /* a link whose target has a NUL byte */
	};
	struct unixfs u;

	for (size_t i = 0; i < sizeof(blocks) / sizeof(*blocks); i++) {
		assert_int_equal(0, decode(blocks[i], &u));
		assert_true(u.flaw && u.opaque && u.size > 0);
	}
	assert_int_equal(0, decode("0a0a0805282230801038c003", &u)); /* it stays private */
	assert_true(u.flaw && u.mode == 0700);
	assert_int_equal(0, decode("0a03120161", &u)); /* without a type, it is not UnixFS */
	assert_true(!u.flaw && u.opaque);
}

TEST(a_truncated_block_is_rejected)
{
	struct unixfs u;

	assert_int_equal(-EBADMSG, decode("0a0c08021206", &u));
}

TEST(names_are_found_in_a_folder_of_several_blocks)
{
	static const char *const names[] = { "a", "exactly 16 bytes",
					     "a name that is longer than 16 bytes", "\xc3\xa4" };
	struct unixfs_entry e;
	struct unixfs u;

	assert_int_equal(
	    0, decode("122d0a24015512202d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a"
		      "488112033835611801124f0a24015512202d711642b726b04401627ca9fbac32f5c8530fb190"
		      "3cc4db02258717921a48811225414261206e616d652074686174206973206c6f6e6765722074"
		      "68616e2031362062797465731801122e0a24015512202d711642b726b04401627ca9fbac32f5"
		      "c8530fb1903cc4db02258717921a488112044535c3a41801123c0a24015512202d711642b726"
		      "b04401627ca9fbac32f5c8530fb1903cc4db02258717921a48811212463865786163746c7920"
		      "313620627974657318010a290805122001000020000000000000080000000020000000000000"
		      "000000000000000000002822308002",
		      &u));
	assert_int_equal(UNIXFS_SHARD, u.type);
	assert_int_equal(2, unixfs_prefix_len(&u));
	for (size_t i = 0; i < 4; i++) {
		assert_int_equal(0, unixfs_find(&u, 0, names[i], strlen(names[i]), &e));
		assert_int_equal(strlen(names[i]), e.name_len);
	}
	assert_int_equal(-ENOENT, unixfs_find(&u, 0, "b", 1, &e));
	assert_int_equal(-EBADMSG, unixfs_find(&u, 8, "a", 1, &e)); /* the hash has 64 bits */
}
