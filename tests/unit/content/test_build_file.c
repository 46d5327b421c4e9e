#include "tests/lib/unit.h"

#include "content/overlay/build.h"
#include "types/hash.h"

static int ignore_block(void *arg, const struct cid *cid, const void *p, size_t n)
{
	return 0;
}

/* The CID of a file with @size zero bytes. */
static struct cid cid_of_zeros(uint64_t size, const struct unixfs *attr)
{
	const struct version_io io = { .put_block = ignore_block };
	struct build build = { .limits = &overlay_usual_limits, .io = &io, .memory.left = 1 << 20 };
	const struct base none = { .size = 0 };
	struct link root;
	struct cid cid;

	assert_int_equal(0, hash_init());
	assert_int_equal(0, build_file(&build, 1, 0, &none, size, attr, &root));
	link_cid(&root, &cid);
	build_deinit(&build);
	return cid;
}

/* By Kubo 0.40: "ipfs add --cid-version=1 --raw-leaves=false" of a file with this size, and the
 * same with --preserve-mode --preserve-mtime. */
TEST(files_of_any_size_have_the_cids_of_ipfs_add)
{
	static const struct unixfs attr = { .mode = 0640,
					    .has_time = true,
					    .mtime_ns = 1577934245500000000 };
	static const struct {
		uint64_t size;
		const char *plain, *with_attr;
	} all[] = {
		{ 0u, "bafybeif7ztnhq65lumvvtr4ekcwd2ifwgm3awq4zfr3srh462rwyinlb4y",
		  "bafybeigzonm274geejfqq2hru7iyxghrplpsazqd3k5hesdn6j3ztznwgq" },
		{ 1u, "bafybeibyqyrkx66boqbutl5oktknecxgnl43cipcls3knonfmi727rdtnu",
		  "bafybeiedmaorjooqoas2yxppqqez4vzu6zrftay6fwwtxgorlex3qmiqk4" },
		{ 262144u, "bafybeibsr5kjsohzzjy5qvpycm27g3npukuluduozbmvywb6bdrpocmv7a",
		  "bafybeifvjkyuqybzd6rpv3p7aeph4thtpv3ih65sxj3ymstftrk775inoq" },
		{ 262145u, "bafybeigzrlx5fjmx5vt2ii74zustfyqpdhlv2kq26lydnxqawjcrlapwtu",
		  "bafybeiguawmndeq77yozc5675bv46wsw32mzuhihzhctlcou7ponyokf2i" },
		{ 45613056u, "bafybeifiyqx3dbeq2znuo24j4pxnqntenyef5dpmnqutnig5mcdz27wrtu",
		  "bafybeibyr7hq77x27mkenmnz47fbizcsu6vzsuvauwyhydadffdk46jxdi" },
		{ 45613057u, "bafybeidfrmyorunvmhdvqotsazxvrmqppf3ggbw62dubwjlahden3bw72q",
		  "bafybeifguoxjccl3pt5sxcdhbgzaacgldtgfrzywjthn5jurzqao5jhka4" },
		{ 7982284805, "bafybeibgveb3vyf72lrfmk2vvfnyema7p7n4wh6rfco7z6yewc6m3c3xgm",
		  "bafybeidnewme43h3glzxbdgfpe5rhtdj33tatzmpleokpztnp5ohze3tvq" },
	};

	for (size_t i = 0; i < ARRAY_LEN(all); i++) {
		struct cid plain = cid_of_zeros(all[i].size, NULL);
		struct cid more = cid_of_zeros(all[i].size, &attr);

		assert_string_equal(all[i].plain, cid_text(&plain).s);
		assert_string_equal(all[i].with_attr, cid_text(&more).s);
	}
}
