#include "tests/lib/unit.h"

#include <string.h>

#include "types/cid_block.h"

static struct cid parse(const char *text)
{
	struct cid cid;

	assert_int_equal(0, cid_parse(text, strlen(text), &cid, NULL));
	return cid;
}

/* `ipfs block put --mhtype=... </dev/null` of Kubo 0.40.1 has printed all but the CIDv0. */
TEST(the_empty_block_of_each_hash_function_is_known)
{
	static const char *const all[] = {
		"bafkrcfg2hgr64xtljmgtevn756kwageqv7maoci",
		"bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku",
		("bafkrgqgpqpqtk7xpxc67cvbikdlg3aah2yqoibilk4k5za7uveq5g3hjzzd5buj4lwc7fmh7qmmnfb3"
		 "65qxwhojrxvduc6ubuu4de6xze7nd4"),
		"bafkvmic563qoe5qtlhjqvatvawhcth6maoavgrkf6vopipsbta7v2teuky",
		"bafkrohdljybuenth3o3tw3qvivhq5mnl2rmx7gq3a6hd6w22npdq",
		"bafkrmifh77dprpy625tfdqkhk2qgdvtc6wap6tpehne7vawybjfyb6cdji",
		("bafkrkmammotvxbc6j56qced5quxeyjefyunfbkvkst6gdgk6og565gb2flbxcobrezfnwr73npi6awg"
		 "v6aca"),
		("bafkriqfgt5z4zir2tlc4rnlh3qmfu5los7eyefsp4jmftygr3tauoxeauyk3eer26h27star4puualb"
		 "2yvmpkaaztwk3nu7daf2ylbridxgsm"),
		("bafkrsqcgxhoswc5irujsgoz75n2d52zeh7gvf2tcxanyfnime5sg5vlwf7lv3rg53dapeaglauaz2z5"
		 "vsl3pzaq4jfdzvnegiaus5lftw7cl4"),
		"bafkrwigf2jdadbxxem6je7t5wlomoa6a4ualmu6kqittw6723acf3bneoa",
		("bafkr2qaovnbn4tb45ojdl7ervt76orvstqu2rq3gw7da4tthyrtpg2sdataa7kok7hmhs5v2i2n4xyd"
		 "hco2dl4er54twt6ywbtnlgpjwobua4"),
		"bafkr4ifpcne3t5pzugtkaqcn5i3nzskjtpfslsnnyejlpte2spfoihzsmi",
		"bafkzjzaccqzukuskx5v34gajisjcjnmxfraxsc3m6i",
		"bafk2bzaceahfouoae3suhmxivmxlayez3kq5dzo7i53y654h7kvultprf7r2q",
		("bafk4bzacib4guaxxiiavsa6gy36ykjks2jzjcl2hidqvqr3brkdoef7xd5kbtus6cay273sykmjyszc"
		 "esnhlas4qhjufwfciw5k5k33qdl7jxywo"),
		"bafk6bzacebusc6rqpgiibfhbceq5aqrvjj6b6vnwjawkdji6dmsq37i62dxps",
		("bafkr5aabv4jutopv7gq2nicajxvdnxgjjgn4wjojvxarfn6mtkj4vza7gjroadyd463jv4tlp6vpbh6"
		 "ngmyfam4n37qilogmq2oktczanqeciorg6vehpcpi6zqk7zwjt346brjlslttsmbevacftt4r6r3pt76"
		 "33jyadqrocwnuajrr6j34vfxs3367cb4cqiyu45rwtgrryu3dczkcc"),
		"bafkrefhdwdcefgh4dqkjv67uzcmw7ojee6xedza",
		"QmdfTbBqBPQ7VNxZEYEj14VmRuZBkqFbiwReogJgS1zR1n",
	};

	for (size_t i = 0; i < sizeof(all) / sizeof(*all); i++) {
		struct cid cid = parse(all[i]);
		struct cid empty;
		size_t n = 1;

		assert_non_null(cid_block(&cid, &n));
		assert_int_equal(0, n);
		cid.bytes[cid.len - 1] ^= 1;
		assert_null(cid_block(&cid, &n));
		assert_true(cid_of_empty_block(&cid, &empty));
		assert_string_equal(all[cid_version(&cid) == 1 ? i : 1], cid_text(&empty).s);
	}
}

TEST(a_short_digest_tells_no_block)
{
	const struct cid cid = parse("f01551204e3b0c442");
	size_t n;

	assert_null(cid_block(&cid, &n));
}

TEST(an_identity_cid_contains_its_block)
{
	const struct cid text = parse("f0155000368690a"), empty = parse("bafkqaaa");
	size_t n = 0;

	assert_memory_equal("hi\n", cid_block(&text, &n), 3);
	assert_int_equal(3, n);
	assert_non_null(cid_block(&empty, &n));
	assert_int_equal(0, n);
}

/* `printf 'block one' | ipfs block put --mhtype=...` of Kubo 0.40.1 has printed these CIDs. */
TEST(a_block_is_compared_with_each_hash_that_pinfs_can_compute)
{
	static const char *const all[] = {
		"bafkrcfdxptmoi3pwcs5hyumjorp5fx5k5un4gji",
		"bafkreifxewo4hitlmtocsbd63qwqc3uxkhcqvy3fryuhadu2ifncs3riqa",
		("bafkrgqb2bj4c7d7tzzmzihfyvvwig7nltt3zoaedfd4nanuqymg4xjbxz6e73c5g64dew"
		 "6uuwx6k32qsfk7ohzesgasdqknnhpcfedngx6iyk"),
		"bafkrohemulpf7pwiqsthzd3vrsl32dmeti67gow7oq3chtklbivq",
		"bafkrmih55howv6n3lfou7xll542vrtwvxqeivrs5r2eizxb5njzjzl5bru",
		("bafkrkmd2sok3uzfr6s5u47bmbtp3ln3zlvkrspzvlwsfc6mqw56jczqyzqp3lcwfgbkhm"
		 "er4b3cm7z77wveq"),
		("bafkriqehnlxdmqyhdzmauwqmkvbmq3kym33znwtxmqpt6mowurznac4fmcjywmitnxvud"
		 "hm5xx7mng2baitaguhegt5uvke5qdeu5w4c3obsa"),
		"bafkvmieu2dfbtnevdkobq5tfbzcrcbr7zu2ivbc2h6kcb3a2vmf32ccesm",
		"bafkzjzacctinjgj6kecvnxfptnoxjpmmjgyig2sm64",
		"bafk2bzacebh4bhwtmdqo2whyk4h3eytuxhycnd3qnqn6s75awguepmllaun3w",
		("bafk4bzacibt5r6immmakqse6dxzfjfcnrye36ofl6yzl2lad5u2t24wal7eknpfprjptr"
		 "whnincqhgsboygclnvdvkold7lr3yopbbj7iesdakba"),
		"bafkqaclcnrxwg2zan5xgk",
		"bafkreffxewo4hitlmtocsbd63qwqc3uxkhcqvyy",
	};

	for (size_t i = 0; i < sizeof(all) / sizeof(*all); i++) {
		const struct cid cid = parse(all[i]);

		assert_false(cid_block_is_damaged(&cid, "block one", 9));
		assert_true(cid_block_is_damaged(&cid, "block two", 9));
		assert_true(cid_block_is_damaged(&cid, "block one", 8));
		assert_true(cid_block_is_damaged(&cid, NULL, 0));
	}
}

TEST(with_an_unknown_hash_function_only_an_empty_block_is_damaged)
{
	const struct cid blake3 =
	    parse("bafkr4ic4tofd6za3w2anc5q7i37bgme5cgxcbi4df345w5f6y54rbna5qm");

	assert_false(cid_block_is_damaged(&blake3, "block two", 9));
	assert_true(cid_block_is_damaged(&blake3, NULL, 0));
}
