#include "tests/lib/unit.h"

#include <errno.h>

#include "tests/lib/vectors.h"
#include "types/dag_links.h"

#define BLOCK_MAX 4096

static struct cid cid_under(json_t *object)
{
	const char *text = vectors_str(object, "cid");
	struct cid cid;

	assert_int_equal(0, cid_parse(text, strlen(text), &cid, NULL));
	return cid;
}

/* Returns the number of links, or the error. The copy lets a sanitizer see reads beyond the end. */
static int count_links(uint64_t codec, const void *data, size_t n)
{
	uint8_t *copy = n > 0 ? malloc(n) : NULL;
	struct dag_links links;
	struct dag_link link;
	int r, count = 0;

	if (copy)
		memcpy(copy, data, n);
	r = dag_links_begin(&links, codec, copy, n);
	if (r == 0)
		while ((r = dag_links_next(&links, &link)) == 1)
			count++;
	free(copy);
	return r < 0 ? r : count;
}

static void wants_link(json_t *want, const struct dag_link *link)
{
	const struct cid cid = cid_under(want);
	const char *name = vectors_str(want, "name");

	assert_int_equal(cid.len, link->cid_len);
	assert_memory_equal(cid.bytes, link->cid, cid.len);
	assert_int_equal(strlen(name), link->name_len);
	assert_memory_equal(name, link->name, link->name_len);
	assert_int_equal(json_integer_value(json_object_get(want, "size")), link->size);
	assert_int_equal(json_is_true(json_object_get(want, "leaf")), link->is_leaf);
}

TEST(the_links_of_a_block_are_those_that_kubo_lists)
{
	json_t *root = vectors_load("dag-links.json"), *block, *want;
	size_t i, j;

	json_array_foreach (vectors_array(root, "blocks"), i, block) {
		const struct cid cid = cid_under(block);
		uint8_t data[BLOCK_MAX];
		const size_t n = vectors_hex(block, "hex", data, sizeof(data));
		struct dag_links links;
		struct dag_link link;

		assert_true(dag_links_knows(cid_codec(&cid)));
		assert_int_equal(0, dag_links_begin(&links, cid_codec(&cid), data, n));
		json_array_foreach (json_object_get(block, "links"), j, want) {
			assert_int_equal(1, dag_links_next(&links, &link));
			wants_link(want, &link);
		}
		assert_int_equal(0, dag_links_next(&links, &link));
	}
	json_decref(root);
}

TEST(a_truncated_block_is_malformed_or_has_no_further_links)
{
	json_t *root = vectors_load("dag-links.json"), *block;
	size_t i;

	json_array_foreach (vectors_array(root, "blocks"), i, block) {
		const struct cid cid = cid_under(block);
		const int n_links = (int)json_array_size(json_object_get(block, "links"));
		uint8_t data[BLOCK_MAX];
		const size_t n = vectors_hex(block, "hex", data, sizeof(data));

		for (size_t len = 0; len < n; len++) {
			const int r = count_links(cid_codec(&cid), data, len);

			assert_true(r == -EBADMSG || (r >= 0 && r <= n_links));
		}
		if (cid_codec(&cid) != CODEC_RAW)
			assert_int_equal(-EBADMSG, count_links(cid_codec(&cid), data, n - 1));
	}
	json_decref(root);
}

TEST(malformed_links_and_unknown_codecs_are_errors)
{
	static const struct {
		const char *why;
		uint64_t codec;
		const char *hex;
		int result;
	} cases[] = {
		{ "a valid link", CODEC_DAG_CBOR, "d82a450001550000", 1 },
		{ "a tag in a longer form", CODEC_DAG_CBOR, "d9002a450001550000", 1 },
		{ "the number 42", CODEC_DAG_CBOR, "82182a450001550000", 0 },
		{ "a tag without content", CODEC_DAG_CBOR, "d82a", -EBADMSG },
		{ "a link as text", CODEC_DAG_CBOR, "d82a650001550000", -EBADMSG },
		{ "a link without its zero", CODEC_DAG_CBOR, "d82a450101550000", -EBADMSG },
		{ "an empty link", CODEC_DAG_CBOR, "d82a40", -EBADMSG },
		{ "a link that is no CID", CODEC_DAG_CBOR, "d82a43000155", -EBADMSG },
		{ "a list without a length", CODEC_DAG_CBOR, "9f01ff", -EBADMSG },
		{ "a huge string", CODEC_DAG_CBOR, "5bffffffffffffffff00", -EBADMSG },
		{ "a valid link", CODEC_DAG_PB, "12060a0401550000", 1 },
		{ "the empty block", CODEC_DAG_PB, "", 0 },
		{ "a link that is no CID", CODEC_DAG_PB, "12040a020155", -EBADMSG },
		{ "a link without a CID", CODEC_DAG_PB, "12021801", -EBADMSG },
		{ "no protobuf", CODEC_DAG_PB, "ff", -EBADMSG },
		{ "dag-json", 0x0129, "7b7d", -EBADMSG },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		uint8_t data[32];
		const int n = base16_decode(cases[i].hex, strlen(cases[i].hex), data, sizeof(data));
		const int r = count_links(cases[i].codec, data, (size_t)n);

		if (r != cases[i].result)
			fail_msg("%s: the result is %d", cases[i].why, r);
	}
}

TEST(the_head_of_a_list_has_its_shortest_form)
{
	static const size_t lengths[] = { 0, 23, 24, 255, 256, 65535, 65536 };
	static const char heads[] =
	    "\x80\x97\x98\x18\x98\xff\x99\x01\x00\x99\xff\xff\x9a\x00\x01\x00\x00";
	struct buf out = BUF_INIT(0);

	for (size_t i = 0; i < sizeof(lengths) / sizeof(*lengths); i++)
		assert_int_equal(0, dag_links_put_list(&out, lengths[i]));
	assert_int_equal(sizeof(heads) - 1, out.len);
	assert_memory_equal(heads, out.data, out.len);
	buf_deinit(&out);
}

TEST(written_links_are_counted_unless_one_is_unreadable)
{
	static const uint8_t shortest[] = { 1, CODEC_RAW, MULTIHASH_IDENTITY, 0 };
	static const uint8_t longest[CID_BYTES_MAX] = { 1, CODEC_RAW, MULTIHASH_IDENTITY, 0xfb, 7 };
	struct buf out = BUF_INIT(2 * CID_BYTES_MAX);

	assert_int_equal(0, dag_links_put_list(&out, 2));
	assert_int_equal(0, dag_links_put_link(&out, shortest, sizeof(shortest)));
	assert_int_equal(0, dag_links_put_link(&out, longest, sizeof(longest)));
	assert_memory_equal("\x82\xd8\x2a\x45\x00\x01\x55\x00\x00\xd8\x2a\x59\x04\x01\x00\x01",
			    out.data, 16);
	assert_int_equal(2, dag_links_count(CODEC_DAG_CBOR, out.data, out.len));
	assert_int_equal(0, dag_links_count(CODEC_RAW, out.data, out.len));
	assert_int_equal(-EBADMSG, dag_links_count(CODEC_DAG_CBOR, out.data, out.len - 1));
	assert_int_equal(-EBADMSG, dag_links_count(CODEC_LIBP2P_KEY, out.data, out.len));
	assert_int_equal(-EFBIG, dag_links_put_link(&out, longest, sizeof(longest)));
	buf_deinit(&out);
}
