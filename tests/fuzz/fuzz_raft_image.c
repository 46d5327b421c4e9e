/* Snapshots of the pinset. The input has no checksum: the target appends a correct one, without
 * which nothing but the checksum would be tested. */
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/raft/entries/image.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

/* The checksum of docs/dev/formats.md. */
static uint64_t sum_of(const uint8_t *p, size_t n)
{
	uint64_t sum = 0, word;

	for (; n >= 8; p += 8, n -= 8) {
		memcpy(&word, p, 8);
		sum = (sum ^ word) * 0x9e3779b97f4a7c15;
		sum = sum << 32 | sum >> 32;
	}
	return sum;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	uint8_t *image = malloc(n + 8);
	struct store_applied a;
	struct err e = { 0 };
	uint64_t sum = sum_of(data, n), pins;

	assert(image);
	if (n > 0)
		memcpy(image, data, n);
	memcpy(image + n, &sum, 8);
	if (image_check(image, n + 8, &e) < 0) {
		assert(e.code < 0 && e.msg[0]);
	} else {
		assert(image_head(image, n + 8, &a, &pins) == 0);
		assert(pins <= n / 8 && a.n_origins <= STORE_ORIGINS_MAX);
		image[n / 2] ^= 1;
		assert(image_check(image, n + 8, NULL) < 0);
	}
	free(image);
	return 0;
}
