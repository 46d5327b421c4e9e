/* A lane takes the next message as soon as it has finished one. The longest messages go first, so
 * that all lanes end at about the same time. Source of the padding: FIPS 180-4, section 5.1.1. */
#include "types/sha256_many.h"

#include <endian.h>
#include <string.h>

#ifdef __x86_64__
#include <cpuid.h>
#endif

#include "types/sha256_lanes.h"

/* The number of messages that are sorted and scheduled together. */
#define GROUP_MAX (4 * SHA256_MANY)
/* One block in all lanes takes as long as about three blocks in GnuTLS, with 8 lanes or with 16. So
 * vectors are faster only if this many lanes are busy on average. */
#define BUSY_LANES_MIN 4

struct variant {
	size_t n_lanes;
	void (*compress)(struct sha256_lanes *lanes, size_t n);
};

/* A lane first reads the whole blocks of its message in place, and then a padded copy of the rest.
 */
struct lane {
	struct sha256_message *message; /* NULL while the lane is idle */
	const uint8_t *next;
	size_t left; /* the bytes at @next */
	bool is_in_tail;
	uint8_t tail[2 * SHA256_BLOCK_BYTES];
};

/* ---- the processor ---- */

/* NULL if GnuTLS is always used. It is set before main, and then only read. */
static const struct variant *fastest;

static const struct variant *find_variant(size_t n_lanes)
{
#ifdef __x86_64__
	static const struct variant avx2 = { 8, sha256_lanes_8 }, avx512 = { 16, sha256_lanes_16 };

	if (n_lanes == avx2.n_lanes && __builtin_cpu_supports("avx2"))
		return &avx2;
	if (n_lanes == avx512.n_lanes && __builtin_cpu_supports("avx512f"))
		return &avx512;
#endif
	return NULL;
}

#ifdef __x86_64__
/* GnuTLS uses the SHA instructions of a processor that has them, and is then about as fast as full
 * vectors. */
__attribute__((constructor)) static void choose_variant(void)
{
	unsigned eax, ebx, ecx, edx;

	__builtin_cpu_init();
	if (!__get_cpuid_count(7, 0, &eax, &ebx, &ecx, &edx) || (ebx & bit_SHA))
		return;
	fastest = find_variant(16) ? find_variant(16) : find_variant(8);
}
#endif

/* ---- lanes ---- */

static void begin_tail(struct lane *lane)
{
	const size_t rest = lane->message->n % SHA256_BLOCK_BYTES;
	const uint64_t bits = htobe64((uint64_t)lane->message->n * 8);

	memset(lane->tail, 0, sizeof(lane->tail));
	if (rest > 0)
		memcpy(lane->tail, lane->next, rest);
	lane->tail[rest] = 0x80;
	lane->left =
	    rest + sizeof(bits) < SHA256_BLOCK_BYTES ? SHA256_BLOCK_BYTES : sizeof(lane->tail);
	memcpy(lane->tail + lane->left - sizeof(bits), &bits, sizeof(bits));
	lane->next = lane->tail;
	lane->is_in_tail = true;
}

static void begin_message(struct lane *lane, struct sha256_lanes *vectors, size_t index,
			  struct sha256_message *message)
{
	static const uint32_t initial[SHA256_STATE_WORDS] = {
		0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a,
		0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19,
	};

	for (size_t i = 0; i < SHA256_STATE_WORDS; i++)
		vectors->state[i][index] = initial[i];
	lane->message = message;
	lane->next = message->data;
	lane->left = message->n - message->n % SHA256_BLOCK_BYTES;
	lane->is_in_tail = false;
	if (lane->left == 0)
		begin_tail(lane);
}

/* Notes that a busy lane has hashed @n bytes. After the last ones, it stores the digest. */
static void advance(struct lane *lane, const struct sha256_lanes *vectors, size_t index, size_t n)
{
	lane->next += n;
	lane->left -= n;
	if (lane->left > 0)
		return;
	if (!lane->is_in_tail) {
		begin_tail(lane);
		return;
	}
	for (size_t i = 0; i < SHA256_STATE_WORDS; i++) {
		const uint32_t word = htobe32(vectors->state[i][index]);

		memcpy(lane->message->digest + i * sizeof(word), &word, sizeof(word));
	}
	lane->message = NULL;
}

static void hash_in_lanes(const struct variant *variant, struct sha256_message **queue, size_t n)
{
	struct lane lanes[SHA256_MANY] = { 0 };
	struct sha256_lanes vectors = { 0 };
	size_t n_begun = 0;

	for (;;) {
		const struct lane *shortest = NULL;
		size_t step;

		for (size_t i = 0; i < variant->n_lanes; i++) {
			if (!lanes[i].message && n_begun < n)
				begin_message(&lanes[i], &vectors, i, queue[n_begun++]);
			if (lanes[i].message && (!shortest || lanes[i].left < shortest->left))
				shortest = &lanes[i];
		}
		if (!shortest)
			return;
		step = shortest->left;
		/* An idle lane needs readable input too. Its result is ignored. */
		for (size_t i = 0; i < variant->n_lanes; i++)
			vectors.input[i] = lanes[i].message ? lanes[i].next : shortest->next;
		variant->compress(&vectors, step);
		for (size_t i = 0; i < variant->n_lanes; i++)
			if (lanes[i].message)
				advance(&lanes[i], &vectors, i, step);
	}
}

/* ---- groups of messages ---- */

/* Returns the approximate cost of @message with its padding. */
static size_t count_blocks(const struct sha256_message *message)
{
	return message->n / SHA256_BLOCK_BYTES + 1;
}

/* Hashes up to GROUP_MAX messages. GnuTLS gets each message that is so long that the shorter ones
 * cannot keep @busy_min lanes busy until its end. */
static void hash_group(const struct variant *variant, size_t busy_min,
		       struct sha256_message *messages, size_t n)
{
	struct sha256_message *longest_first[GROUP_MAX];
	size_t blocks_left = 0;

	for (size_t i = 0; i < n; i++) {
		size_t at = i;

		for (; at > 0 && longest_first[at - 1]->n < messages[i].n; at--)
			longest_first[at] = longest_first[at - 1];
		longest_first[at] = &messages[i];
		blocks_left += count_blocks(&messages[i]);
	}
	for (size_t i = 0; i < n; i++) {
		struct sha256_message *longest = longest_first[i];

		if (variant && blocks_left >= busy_min * count_blocks(longest)) {
			hash_in_lanes(variant, longest_first + i, n - i);
			return;
		}
		hash_sha256(longest->digest, longest->data, longest->n);
		blocks_left -= count_blocks(longest);
	}
}

static void hash_groups(const struct variant *variant, size_t busy_min,
			struct sha256_message *messages, size_t n)
{
	for (size_t i = 0; i < n; i += GROUP_MAX)
		hash_group(variant, busy_min, messages + i, n - i < GROUP_MAX ? n - i : GROUP_MAX);
}

void sha256_many(struct sha256_message *messages, size_t n)
{
	hash_groups(fastest, BUSY_LANES_MIN, messages, n);
}

bool sha256_many_in_lanes(size_t n_lanes, struct sha256_message *messages, size_t n)
{
	const struct variant *variant = find_variant(n_lanes);

	if (variant)
		hash_groups(variant, 1, messages, n);
	return variant != NULL;
}
