#include "tests/lib/unit.h"

#include <string.h>

#include "ipfs/swarm_key.h"
#include "tests/lib/folder.h"
#include "types/hash.h"

/* Python's hmac has computed these values for the secret with the bytes 0 to 31. */
#define KEY "5a041390106bfa1c2bc1106ce2581c0d11aac2c8465a1cf7212da9613b634c94"
#define FINGERPRINT "d2578bb0489b48bb"

static struct swarm_key parse(const char *text)
{
	assert_int_equal(hash_init(), 0);
	return swarm_key_parse(text, strlen(text));
}

TEST(the_key_is_derived_from_the_secret_as_documented)
{
	uint8_t secret[SWARM_KEY_BYTES];

	for (uint8_t i = 0; i < SWARM_KEY_BYTES; i++)
		secret[i] = i;
	assert_string_equal(parse("/key/swarm/psk/1.0.0/\n/base16/\n" KEY "\n").fingerprint,
			    FINGERPRINT);
	assert_string_equal(swarm_key_of_secret(secret).fingerprint, FINGERPRINT);
}

TEST(the_ends_of_lines_do_not_change_the_fingerprint)
{
	assert_string_equal(parse("/key/swarm/psk/1.0.0/\r\n/base16/\r\n" KEY).fingerprint,
			    FINGERPRINT);
}

TEST(a_key_that_is_cut_off_or_in_another_encoding_is_unknown)
{
	static const char whole[] = "/key/swarm/psk/1.0.0/\n/base16/\n" KEY;

	assert_int_equal(parse("/key/swarm/psk/1.0.0/\n/base64/\n" KEY).state, SWARM_KEY_UNKNOWN);
	for (size_t n = 0; n < strlen(whole); n++)
		assert_int_equal(swarm_key_parse(whole, n).state, SWARM_KEY_UNKNOWN);
}

TEST_WITH(the_keys_of_all_earlier_secrets_are_revoked, folder_make, folder_remove)
{
	const uint8_t secrets[3][SWARM_KEY_BYTES] = { { 1 }, { 2 }, { 3 } };

	assert_int_equal(hash_init(), 0);
	for (size_t present = 0; present < 3; present++) {
		assert_int_equal(swarm_key_write(*state, secrets[present], NULL), 0);
		assert_int_equal(swarm_key_write(*state, secrets[present], NULL), 0);
		for (size_t i = 0; i < 3; i++) {
			const struct swarm_key key = swarm_key_of_secret(secrets[i]);

			assert_int_equal(swarm_key_was_revoked(*state, &key), i < present);
		}
	}
}

TEST_WITH(a_new_key_is_written_even_if_the_former_one_cannot_be_noted, folder_make, folder_remove)
{
	const uint8_t former[SWARM_KEY_BYTES] = { 1 }, present[SWARM_KEY_BYTES] = { 2 };

	assert_int_equal(hash_init(), 0);
	assert_int_equal(swarm_key_write(*state, former, NULL), 0);
	assert_int_equal(path_mkdirs(path_in(*state, SWARM_KEY_REVOKED_FILE).s, 0700, NULL), 0);
	assert_true(swarm_key_write(*state, present, NULL) < 0);
	assert_string_equal(swarm_key_read(*state, INT64_MAX).fingerprint,
			    swarm_key_of_secret(present).fingerprint);
}
