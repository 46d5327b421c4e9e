#include "tests/lib/unit.h"

#include <errno.h>
#include <string.h>

#include "types/peer_texts.h"

/* An ID that ends in @last, which determines its slot. */
static struct peerid numbered(unsigned i, uint8_t last)
{
	uint8_t key[32] = { 0 };
	struct peerid id;

	memcpy(key, &i, sizeof(i));
	key[31] = last;
	peerid_from_ed25519(key, &id);
	return id;
}

static void check(struct peer_texts *t, const struct peerid *id)
{
	char want[PEERID_TEXT_MAX];
	size_t want_len = peerid_format(id, want), n;
	const char *got = peer_texts_get(t, id, &n);

	assert_int_equal(want_len, n);
	assert_memory_equal(want, got, n);
}

TEST(every_peer_gets_its_own_text)
{
	struct peer_texts t = { 0 };

	for (unsigned round = 0; round < 3; round++) {
		for (unsigned i = 0; i < 5000; i++) {
			struct peerid id = numbered(i, (uint8_t)(i * 7));

			check(&t, &id);
		}
	}
}

TEST(peers_of_one_place_displace_each_other_alone)
{
	struct peer_texts t = { 0 };

	for (unsigned round = 0; round < 3; round++) {
		for (unsigned i = 0; i < PEER_TEXTS; i++) {
			struct peerid id = numbered(i, 0xff);

			check(&t, &id);
		}
	}
}

TEST(the_text_of_a_kept_peer_stays_where_it_is)
{
	struct peerid a = numbered(1, 9), b = numbered(2, 9);
	struct peer_texts t = { 0 };
	const char *text_a, *text_b;
	size_t n;

	text_a = peer_texts_get(&t, &a, &n);
	text_b = peer_texts_get(&t, &b, &n);
	assert_ptr_not_equal(text_a, text_b);
	assert_ptr_equal(text_a, peer_texts_get(&t, &a, &n));
	assert_ptr_equal(text_b, peer_texts_get(&t, &b, &n));
}

TEST(ids_of_other_lengths_are_told_apart)
{
	struct peerid none = { 0 }, longest = { .len = PEERID_BYTES_MAX };
	struct peer_texts t = { 0 };

	memset(longest.bytes, 0xff, sizeof(longest.bytes));
	for (struct peerid id = longest; id.len > 0; id.len--)
		check(&t, &id);
	check(&t, &none);
	check(&t, &longest);
}

TEST(every_text_gets_its_own_peer_and_invalid_texts_get_none)
{
	struct peer_ids ids = { 0 };

	for (unsigned i = 0; i < 5000; i++) {
		const struct peerid id = numbered(i / 2 % (3 * PEER_TEXTS), 0);
		char text[PEERID_TEXT_MAX];
		const size_t n = peerid_format(&id, text);
		struct peerid got;

		assert_int_equal(0, peer_ids_parse(&ids, text, n, &got));
		assert_true(peerid_equal(&id, &got));
		assert_int_equal(peerid_parse(text, i % n, &got, NULL),
				 peer_ids_parse(&ids, text, i % n, &got));
		text[i / 2 % n] = '0';
		assert_int_equal(-EINVAL, peer_ids_parse(&ids, text, n, &got));
	}
}
