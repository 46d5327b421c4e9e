/* This file is compiled once for each value of LANES. Its loops are unrolled, so that the arrays
 * become registers. Source, also of the names of one letter: FIPS 180-4, section 6.2.2. */
#include "types/sha256_lanes.h"

#include <string.h>

#define BLOCK_WORDS 16
#define ROUNDS 64

/* The indexes that interleave the first or the second halves of two vectors. */
#if LANES == 16
#define FUNCTION sha256_lanes_16
#define FIRST_HALVES 0, 16, 1, 17, 2, 18, 3, 19, 4, 20, 5, 21, 6, 22, 7, 23
#define SECOND_HALVES 8, 24, 9, 25, 10, 26, 11, 27, 12, 28, 13, 29, 14, 30, 15, 31
#else
#define FUNCTION sha256_lanes_8
#define FIRST_HALVES 0, 8, 1, 9, 2, 10, 3, 11
#define SECOND_HALVES 4, 12, 5, 13, 6, 14, 7, 15
#endif

typedef uint32_t vector __attribute__((vector_size(LANES * sizeof(uint32_t))));

#ifdef __clang__
#define SHUFFLE(x, y, indexes) __builtin_shufflevector(x, y, indexes)
#else
#define SHUFFLE(x, y, indexes) __builtin_shuffle(x, y, (vector){ indexes })
#endif

static const uint32_t round_constants[ROUNDS] = {
	0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4,
	0xab1c5ed5, 0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe,
	0x9bdc06a7, 0xc19bf174, 0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f,
	0x4a7484aa, 0x5cb0a9dc, 0x76f988da, 0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7,
	0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967, 0x27b70a85, 0x2e1b2138, 0x4d2c6dfc,
	0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85, 0xa2bfe8a1, 0xa81a664b,
	0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070, 0x19a4c116,
	0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
	0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7,
	0xc67178f2,
};

static inline vector rotate(vector x, int bits)
{
	return x >> bits | x << (32 - bits);
}

/* Reads LANES big-endian words at @offset of each input. @out[i] gets the word i of all lanes.
 * Interleaving the rows of a square matrix log2(LANES) times transposes it. */
static inline void load_words(const struct sha256_lanes *lanes, size_t offset, vector out[LANES])
{
	vector mixed[LANES];

#pragma GCC unroll 16
	for (int i = 0; i < LANES; i++) {
		vector row;

		memcpy(&row, lanes->input[i] + offset, sizeof(row));
		out[i] = (rotate(row, 8) & 0xff00ff00) | (rotate(row, 24) & 0x00ff00ff);
	}
#pragma GCC unroll 4
	for (int pass = 0; pass < __builtin_ctz(LANES); pass++) {
#pragma GCC unroll 8
		for (int i = 0; i < LANES / 2; i++) {
			mixed[2 * i] = SHUFFLE(out[i], out[i + LANES / 2], FIRST_HALVES);
			mixed[2 * i + 1] = SHUFFLE(out[i], out[i + LANES / 2], SECOND_HALVES);
		}
#pragma GCC unroll 16
		for (int i = 0; i < LANES; i++)
			out[i] = mixed[i];
	}
}

/* Returns the word @t of the message schedule. @w is a ring with the latest words. */
static inline vector next_word(vector w[BLOCK_WORDS], int t)
{
	if (t >= BLOCK_WORDS) {
		const vector x = w[(t - 15) % BLOCK_WORDS], y = w[(t - 2) % BLOCK_WORDS];

		w[t % BLOCK_WORDS] += (rotate(x, 7) ^ rotate(x, 18) ^ x >> 3) +
				      w[(t - 7) % BLOCK_WORDS] +
				      (rotate(y, 17) ^ rotate(y, 19) ^ y >> 10);
	}
	return w[t % BLOCK_WORDS];
}

static inline void compress(vector state[SHA256_STATE_WORDS], vector w[BLOCK_WORDS])
{
	vector a = state[0], b = state[1], c = state[2], d = state[3];
	vector e = state[4], f = state[5], g = state[6], h = state[7];

#pragma GCC unroll 64
	for (int t = 0; t < ROUNDS; t++) {
		const vector choice = g ^ (e & (f ^ g)), majority = (a & b) | (c & (a | b));
		const vector t1 = h + (rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25)) + choice +
				  round_constants[t] + next_word(w, t);
		const vector t2 = (rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) + majority;

		h = g, g = f, f = e, e = d + t1;
		d = c, c = b, b = a, a = t1 + t2;
	}
	state[0] += a, state[1] += b, state[2] += c, state[3] += d;
	state[4] += e, state[5] += f, state[6] += g, state[7] += h;
}

void FUNCTION(struct sha256_lanes *lanes, size_t n)
{
	vector state[SHA256_STATE_WORDS], w[BLOCK_WORDS];

	for (int i = 0; i < SHA256_STATE_WORDS; i++)
		memcpy(&state[i], lanes->state[i], sizeof(vector));
	for (size_t offset = 0; offset < n; offset += SHA256_BLOCK_BYTES) {
#pragma GCC unroll 2
		for (size_t i = 0; i < BLOCK_WORDS; i += LANES)
			load_words(lanes, offset + i * sizeof(uint32_t), w + i);
		compress(state, w);
	}
	for (int i = 0; i < SHA256_STATE_WORDS; i++)
		memcpy(lanes->state[i], &state[i], sizeof(vector));
}
