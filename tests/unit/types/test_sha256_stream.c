#include "tests/lib/unit.h"

#include <string.h>

#include "types/sha256_stream.h"

/* Source of the digests: FIPS 180-2, appendix B. */
TEST(the_digest_does_not_depend_on_the_pieces_or_on_earlier_digests)
{
	struct sha256_stream *stream = sha256_stream_new();
	char letters[1500], digits[SHA256_TEXT_MAX];

	memset(letters, 'a', sizeof(letters));
	for (size_t n = 0, left = 1000000; left > 0; left -= n) {
		n = n < left ? n + 1 : left;
		sha256_stream_add(stream, letters, n);
	}
	sha256_stream_end(stream, digits);
	assert_string_equal("cdc76e5c9914fb9281a1c7e284d73e67f1809a48a497200e046d39ccc7112cd0",
			    digits);
	sha256_stream_add(stream, "", 0);
	sha256_stream_add(stream, "abc", 3);
	sha256_stream_end(stream, digits);
	assert_string_equal("ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad",
			    digits);
	sha256_stream_free(stream);
	sha256_stream_free(NULL);
}
