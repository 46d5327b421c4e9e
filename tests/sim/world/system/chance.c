#include "tests/sim/world/system/chance.h"

#include <string.h>

static uint64_t states[DICE_NR];
static uint64_t trace = UINT64_C(0xcbf29ce484222325);

/* The generator is SplitMix64. */
static uint64_t next(enum dice dice)
{
	uint64_t bits = states[dice] += UINT64_C(0x9e3779b97f4a7c15);

	bits = (bits ^ bits >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
	bits = (bits ^ bits >> 27) * UINT64_C(0x94d049bb133111eb);
	return bits ^ bits >> 31;
}

void chance_seed(uint64_t seed)
{
	for (enum dice dice = 0; dice < DICE_NR; dice++) {
		states[dice] = seed * DICE_NR + dice;
		states[dice] = next(dice);
	}
}

uint64_t roll(enum dice dice, uint64_t n)
{
	return next(dice) % n;
}

int64_t roll_between(enum dice dice, int64_t low, int64_t high)
{
	return low + (int64_t)roll(dice, (uint64_t)(high - low + 1));
}

bool one_in(enum dice dice, uint64_t n)
{
	return roll(dice, n) == 0;
}

void chance_fill(void *to, size_t n)
{
	for (size_t at = 0; at < n; at += sizeof(uint64_t)) {
		const uint64_t bits = next(DICE_BYTES);

		memcpy((char *)to + at, &bits, n - at < sizeof(bits) ? n - at : sizeof(bits));
	}
}

/* The hash is FNV-1a, over words in place of bytes. */
void trace_add(uint64_t value)
{
	trace = (trace ^ value) * UINT64_C(0x100000001b3);
}

void trace_add_bytes(const void *data, size_t n)
{
	for (size_t at = 0; at < n; at += sizeof(uint64_t)) {
		uint64_t word = 0;

		memcpy(&word, (const char *)data + at,
		       n - at < sizeof(word) ? n - at : sizeof(word));
		trace_add(word);
	}
}

uint64_t trace_value(void)
{
	return trace;
}
