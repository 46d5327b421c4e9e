#include "tests/lib/unit.h"

#include "ipfs/kubo_version.h"

TEST(a_version_is_read_from_a_number_a_line_or_an_agent)
{
	static const char *const texts[] = {
		"0.29.1",         "ipfs version 0.29.1\n",
		"kubo/0.29.1/",   "kubo/0.29.1-rc1/3f0947b/docker",
		"go-ipfs/0.29.1", NULL,
	};

	for (const char *const *text = texts; *text; text++) {
		struct kubo_version version;

		assert_int_equal(0, kubo_version_parse(*text, &version));
		assert_true(version.major == 0 && version.minor == 29 && version.patch == 1);
	}
}

TEST(versions_are_compared_as_numbers)
{
	assert_true(kubo_version_is_before("0.4.23", "0.39.0"));
	assert_true(kubo_version_is_before("0.39.0", "0.39.1"));
	assert_false(kubo_version_is_before("0.39.0-dev", "0.39.0"));
	assert_false(kubo_version_is_before("0.100.0", "0.39.0"));
	assert_false(kubo_version_is_before("1.0.0", "0.39.0"));
}

TEST(an_unknown_agent_is_not_taken_for_an_old_kubo)
{
	static const char *const texts[] = {
		"", "kubo/", "helia/0.1.0", "0.29", "0.29.", "0.1.2.3", "0.4294967297.0", NULL,
	};

	for (const char *const *text = texts; *text; text++)
		assert_false(kubo_version_is_before(*text, KUBO_VERSION_OLDEST));
}

#define TCP "/ip4/192.0.2.1/tcp/4001"
#define QUIC "/ip4/192.0.2.1/udp/4001/quic-v1"

TEST(only_a_kubo_before_0_43_that_listens_for_webtransport_can_be_exhausted)
{
	static const char open[] = TCP "\n" QUIC "/webtransport/certhash/uEiA\n" QUIC "\n";

	assert_true(kubo_version_is_exhaustible("kubo/0.42.0/", open));
	assert_true(kubo_version_is_exhaustible("kubo/0.39.0/", QUIC "/webtransport"));
	assert_false(kubo_version_is_exhaustible("kubo/0.43.0/", open));
	assert_false(kubo_version_is_exhaustible("helia/0.1.0", open));
	assert_false(kubo_version_is_exhaustible("kubo/0.42.0/", TCP "\n" QUIC "\n"));
	assert_false(kubo_version_is_exhaustible("kubo/0.42.0/", QUIC "/webtransport/p2p-circuit"));
	assert_false(kubo_version_is_exhaustible("kubo/0.42.0/", ""));
}
