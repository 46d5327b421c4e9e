#include "types/bloom.h"

#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#define BLOOM_HASHES 7
#define BLOOM_BYTES_MIN 1024
#define BLOOM_ENTRY_BITS 12 /* in a packed filter, at least */

struct bloom {
	uint64_t seed;
	uint64_t n;     /* calls of bloom_add */
	uint32_t bytes; /* a power of two */
	uint8_t bits[];
};

struct bloom *bloom_new(void)
{
	struct bloom *filter = calloc(1, sizeof(*filter) + BLOOM_BYTES);

	if (filter)
		filter->bytes = BLOOM_BYTES;
	if (filter && getrandom(&filter->seed, sizeof(filter->seed), 0) != sizeof(filter->seed)) {
		free(filter);
		return NULL;
	}
	return filter;
}

void bloom_free(struct bloom *filter)
{
	free(filter);
}

static uint64_t bloom_mix(uint64_t h)
{
	h = (h ^ h >> 32) * 0xd6e8feb86659fd93u;
	h = (h ^ h >> 32) * 0xd6e8feb86659fd93u;
	return h ^ h >> 32;
}

/* An entry's bits start at one half of its hash, and their distance is the other half. */
static uint64_t hash(const struct bloom *filter, uint8_t kind, const void *data, size_t n)
{
	const uint8_t *at = data;
	uint64_t h = bloom_mix(filter->seed ^ kind ^ (uint64_t)n << 8);

	while (n > 0) {
		uint64_t word = 0;
		size_t k = n < sizeof(word) ? n : sizeof(word);

		memcpy(&word, at, k);
		h = bloom_mix(h ^ word);
		at += k;
		n -= k;
	}
	return h;
}

static uint32_t bit(const struct bloom *filter, uint64_t h, uint32_t i)
{
	return ((uint32_t)h + i * ((uint32_t)(h >> 32) | 1)) % (8 * filter->bytes);
}

void bloom_add(struct bloom *filter, uint8_t kind, const void *data, size_t n)
{
	uint64_t h = hash(filter, kind, data, n);

	filter->n++;
	for (uint32_t i = 0; i < BLOOM_HASHES; i++)
		filter->bits[bit(filter, h, i) / 8] |= (uint8_t)(1u << bit(filter, h, i) % 8);
}

bool bloom_has(const struct bloom *filter, uint8_t kind, const void *data, size_t n)
{
	uint64_t h = hash(filter, kind, data, n);

	for (uint32_t i = 0; i < BLOOM_HASHES; i++)
		if (!(filter->bits[bit(filter, h, i) / 8] & 1u << bit(filter, h, i) % 8))
			return false;
	return true;
}

/* Each position in half of the bits is that in all of them, modulo the smaller size. */
int bloom_pack(const struct bloom *filter, struct buf *out)
{
	uint32_t bytes = filter->bytes;
	int r = buf_append(out, &filter->seed, sizeof(filter->seed));
	size_t at = out->len;

	if (r == 0)
		r = buf_append(out, filter->bits, bytes);
	for (; r == 0 && bytes > BLOOM_BYTES_MIN && 4ull * bytes > BLOOM_ENTRY_BITS * filter->n;
	     out->len -= bytes) {
		bytes /= 2;
		for (uint32_t i = 0; i < bytes; i++)
			out->data[at + i] |= out->data[at + bytes + i];
	}
	return r;
}

struct bloom *bloom_unpack(const uint8_t *data, size_t n)
{
	size_t bytes = n - sizeof(uint64_t);
	struct bloom *filter;

	if (n < sizeof(uint64_t) + BLOOM_BYTES_MIN || bytes > BLOOM_BYTES || (bytes & (bytes - 1)))
		return NULL;
	filter = calloc(1, sizeof(*filter) + bytes);
	if (!filter)
		return NULL;
	filter->bytes = (uint32_t)bytes;
	memcpy(&filter->seed, data, sizeof(filter->seed));
	memcpy(filter->bits, data + sizeof(filter->seed), bytes);
	return filter;
}
