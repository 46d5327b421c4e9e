#include <assert.h>
#include <stdint.h>
#include <string.h>

#include "types/hash.h"
#include "types/invitation.h"
#include "util/base_enc.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* What was accepted can be written, and gives the same word again. */
static void check_text(const char *text, size_t n)
{
	static struct invitation first, second;
	struct buf word = BUF_INIT(0), again = BUF_INIT(0);
	struct err e = { 0 };

	invitation_is_cut(text, n);
	if (invitation_parse(text, n, &first, &e) < 0) {
		assert(e.code < 0 && e.msg[0]);
		return;
	}
	assert(invitation_format(&first, &word) == 0);
	assert(!invitation_is_cut((const char *)word.data, word.len));
	assert(invitation_parse((const char *)word.data, word.len, &second, NULL) == 0);
	assert(invitation_format(&second, &again) == 0);
	assert(again.len == word.len && memcmp(again.data, word.data, word.len) == 0);
	buf_deinit(&again);
	buf_deinit(&word);
}

/* A fuzzer does not guess checksums, so the input is also tried as the fields of an invitation. */
static void check_fields(const uint8_t *fields, size_t n)
{
	struct buf bytes = BUF_INIT(0), word = BUF_INIT(0);
	uint8_t hash[16];

	buf_byte(&bytes, (uint8_t)(n >> 8));
	buf_byte(&bytes, (uint8_t)n);
	buf_append(&bytes, fields, n);
	while ((bytes.len + 4) % 5 != 0)
		buf_byte(&bytes, 0);
	hash_blake2b(hash, sizeof(hash), bytes.data, bytes.len);
	buf_append(&bytes, hash, 4);
	buf_str(&word, "pinfs1");
	base32_lower_encode(&word, bytes.data, bytes.len);
	check_text((const char *)word.data, word.len);
	buf_deinit(&word);
	buf_deinit(&bytes);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	assert(hash_init() == 0);
	check_text((const char *)data, size);
	check_fields(data, size);
	return 0;
}
