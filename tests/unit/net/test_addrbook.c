#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "net/host/addrbook.h"
#include "types/peerid.h"

#define SECOND_MS 1000ull

static struct peerid alice, bob;

static void peer_of(uint32_t number, struct peerid *ret)
{
	uint8_t key[32] = { 0 };

	memcpy(key, &number, sizeof(number));
	peerid_from_ed25519(key, ret);
}

static int setup(void **state)
{
	peer_of(1, &alice);
	peer_of(2, &bob);
	return addrbook_new((struct addrbook **)state);
}

static int teardown(void **state)
{
	addrbook_free(*state);
	return 0;
}

static struct multiaddr address(const char *text)
{
	struct multiaddr a;

	if (multiaddr_parse(text, strlen(text), &a, NULL) < 0)
		fail_msg("\"%s\" is refused", text);
	return a;
}

static struct multiaddr numbered(unsigned i)
{
	char text[64];

	snprintf(text, sizeof(text), "/ip4/10.0.0.1/tcp/%u", i);
	return address(text);
}

static int add(struct addrbook *b, const struct peerid *peer, const char *text,
	       enum addrbook_source source, uint64_t now)
{
	struct multiaddr a = address(text);

	return addrbook_add(b, peer, &a, source, now);
}

/* Checks the addresses of @peer, separated by blanks. */
static void check(struct addrbook *b, const struct peerid *peer, uint64_t now, const char *want)
{
	struct multiaddr v[ADDRBOOK_PER_PEER_MAX];
	size_t n = addrbook_get(b, peer, now, v, ADDRBOOK_PER_PEER_MAX);
	struct buf text = BUF_INIT(0);

	for (size_t i = 0; i < n; i++) {
		if (i > 0)
			assert_int_equal(0, buf_byte(&text, ' '));
		assert_int_equal(0, multiaddr_format(&v[i], &text));
	}
	assert_int_equal(0, buf_terminate(&text));
	assert_string_equal(want, (const char *)text.data);
	buf_deinit(&text);
}

#define FIXED_TEST(name) TEST_OF(name, struct addrbook, b, setup, teardown)

FIXED_TEST(addresses_are_kept_in_their_order)
{
	struct multiaddr v[2];

	check(b, &alice, 0, "");
	assert_int_equal(0, add(b, &alice, "/ip4/1.2.3.4/tcp/1", ADDRBOOK_REPORTED, 0));
	assert_int_equal(0, add(b, &alice, "/dns/a/tcp/2", ADDRBOOK_CONFIGURED, 0));
	assert_int_equal(0, add(b, &bob, "/ip6/::1/udp/3/quic-v1", ADDRBOOK_REPORTED, 0));
	assert_int_equal(0, add(b, &alice, "/ip4/1.2.3.4/tcp/1", ADDRBOOK_CONFIGURED, 0));
	assert_int_equal(0, add(b, &alice, "/ip4/1.1.1.1/tcp/1", ADDRBOOK_ANNOUNCED, 0));
	check(b, &alice, 1, "/ip4/1.2.3.4/tcp/1 /dns/a/tcp/2 /ip4/1.1.1.1/tcp/1");
	check(b, &bob, 1, "/ip6/::1/udp/3/quic-v1");
	assert_int_equal(2, addrbook_get(b, &alice, 1, v, 2));
}

FIXED_TEST(a_peer_at_the_end_must_be_the_peer)
{
	char alice_text[PEERID_TEXT_MAX], bob_text[PEERID_TEXT_MAX], text[256];
	struct multiaddr empty = { 0 };

	peerid_format(&alice, alice_text);
	peerid_format(&bob, bob_text);
	snprintf(text, sizeof(text), "/ip4/1.2.3.4/tcp/1/p2p/%s", alice_text);
	assert_int_equal(-EINVAL, add(b, &bob, text, ADDRBOOK_REPORTED, 0));
	check(b, &bob, 0, "");
	assert_int_equal(0, add(b, &alice, text, ADDRBOOK_REPORTED, 0));
	check(b, &alice, 0, "/ip4/1.2.3.4/tcp/1");
	snprintf(text, sizeof(text), "/p2p/%s", alice_text);
	assert_int_equal(-EINVAL, add(b, &alice, text, ADDRBOOK_REPORTED, 0));
	assert_int_equal(-EINVAL, addrbook_add(b, &alice, &empty, ADDRBOOK_REPORTED, 0));

	/* A /p2p component in the middle belongs to a relay. */
	snprintf(text, sizeof(text), "/ip4/1.2.3.4/tcp/1/p2p/%s/p2p-circuit", alice_text);
	assert_int_equal(0, add(b, &bob, text, ADDRBOOK_ANNOUNCED, 0));
	check(b, &bob, 0, text);
}

FIXED_TEST(what_was_heard_lasts_an_hour)
{
	assert_int_equal(0, add(b, &alice, "/ip4/1.2.3.4/tcp/1", ADDRBOOK_REPORTED, 5));
	assert_int_equal(0, add(b, &alice, "/ip4/1.2.3.4/tcp/2", ADDRBOOK_REPORTED, 5));
	assert_int_equal(0, add(b, &alice, "/ip4/1.2.3.4/tcp/2", ADDRBOOK_REPORTED, 9));
	check(b, &alice, 4 + ADDRBOOK_HOUR_MS, "/ip4/1.2.3.4/tcp/1 /ip4/1.2.3.4/tcp/2");
	check(b, &alice, 5 + ADDRBOOK_HOUR_MS, "/ip4/1.2.3.4/tcp/2");
	check(b, &alice, 9 + ADDRBOOK_HOUR_MS, "");
}

FIXED_TEST(what_is_configured_lasts)
{
	assert_int_equal(0, add(b, &alice, "/ip4/1.2.3.4/tcp/1", ADDRBOOK_CONFIGURED, 0));
	assert_int_equal(0, add(b, &alice, "/ip4/1.2.3.4/tcp/1", ADDRBOOK_REPORTED, 0));
	assert_int_equal(0, add(b, &alice, "/ip4/1.2.3.4/tcp/1", ADDRBOOK_ANNOUNCED, 0));
	addrbook_expire_announced(b, &alice, 1);
	addrbook_disconnected(b, &alice, 1);
	check(b, &alice, UINT64_MAX - 1, "/ip4/1.2.3.4/tcp/1");
}

FIXED_TEST(what_a_peer_said_lasts_while_it_is_there_and_a_while)
{
	const uint64_t gone = 10 * ADDRBOOK_HOUR_MS;

	assert_int_equal(0, add(b, &alice, "/ip4/1.2.3.4/tcp/1", ADDRBOOK_ANNOUNCED, 0));
	check(b, &alice, gone, "/ip4/1.2.3.4/tcp/1");
	addrbook_disconnected(b, &alice, gone);
	/* A second report does not extend the time. */
	addrbook_disconnected(b, &alice, gone + 5 * SECOND_MS);
	check(b, &alice, gone + ADDRBOOK_AFTERWARDS_MS - 1, "/ip4/1.2.3.4/tcp/1");
	check(b, &alice, gone + ADDRBOOK_AFTERWARDS_MS, "");
	addrbook_disconnected(b, &bob, gone);
}

FIXED_TEST(what_a_peer_says_replaces_what_it_said)
{
	assert_int_equal(0, add(b, &alice, "/ip4/1.2.3.4/tcp/1", ADDRBOOK_ANNOUNCED, 0));
	assert_int_equal(0, add(b, &alice, "/ip4/1.2.3.4/tcp/2", ADDRBOOK_ANNOUNCED, 0));
	assert_int_equal(0, add(b, &alice, "/ip4/1.2.3.4/tcp/3", ADDRBOOK_REPORTED, 0));
	addrbook_expire_announced(b, &alice, 7);
	assert_int_equal(0, add(b, &alice, "/ip4/1.2.3.4/tcp/2", ADDRBOOK_ANNOUNCED, 7));
	check(b, &alice, 7, "/ip4/1.2.3.4/tcp/2 /ip4/1.2.3.4/tcp/3");
	addrbook_expire_announced(b, &bob, 7);
}

/* An address from two sources lives until the last one expires. */
FIXED_TEST(an_address_lives_as_long_as_one_of_its_sources)
{
	assert_int_equal(0, add(b, &alice, "/ip4/1.2.3.4/tcp/1", ADDRBOOK_REPORTED, 0));
	assert_int_equal(0, add(b, &alice, "/ip4/1.2.3.4/tcp/1", ADDRBOOK_ANNOUNCED, 0));
	check(b, &alice, 2 * ADDRBOOK_HOUR_MS, "/ip4/1.2.3.4/tcp/1");

	assert_int_equal(0, add(b, &bob, "/ip4/1.2.3.4/tcp/1", ADDRBOOK_ANNOUNCED, 0));
	assert_int_equal(0, add(b, &bob, "/ip4/1.2.3.4/tcp/1", ADDRBOOK_REPORTED, 0));
	addrbook_disconnected(b, &bob, 0);
	check(b, &bob, ADDRBOOK_HOUR_MS - 1, "/ip4/1.2.3.4/tcp/1");
	check(b, &bob, ADDRBOOK_HOUR_MS, "");
}

FIXED_TEST(a_peer_that_is_kept_keeps_its_addresses)
{
	assert_int_equal(0, addrbook_keep(b, &bob, true, 0));
	assert_int_equal(0, add(b, &bob, "/ip4/1.2.3.4/tcp/1", ADDRBOOK_REPORTED, 0));
	assert_int_equal(0, add(b, &bob, "/ip4/1.2.3.4/tcp/2", ADDRBOOK_CONFIGURED, 0));
	check(b, &bob, 1, "/ip4/1.2.3.4/tcp/1 /ip4/1.2.3.4/tcp/2");
	check(b, &bob, ADDRBOOK_HOUR_MS, "/ip4/1.2.3.4/tcp/2 /ip4/1.2.3.4/tcp/1");
	assert_int_equal(0, addrbook_keep(b, &bob, false, ADDRBOOK_HOUR_MS));
	check(b, &bob, ADDRBOOK_HOUR_MS, "/ip4/1.2.3.4/tcp/2");
	assert_int_equal(0, addrbook_keep(b, &alice, false, 0));
}

FIXED_TEST(old_addresses_of_a_kept_peer_make_room)
{
	struct multiaddr v[ADDRBOOK_PER_PEER_MAX], a;

	assert_int_equal(0, addrbook_keep(b, &alice, true, 0));
	for (unsigned i = 0; i < ADDRBOOK_PER_PEER_MAX; i++) {
		a = numbered(i);
		assert_int_equal(0, addrbook_add(b, &alice, &a, ADDRBOOK_REPORTED, i));
	}
	a = numbered(1000);
	assert_int_equal(-ENOSPC, addrbook_add(b, &alice, &a, ADDRBOOK_ANNOUNCED, 100));
	assert_int_equal(0, addrbook_add(b, &alice, &a, ADDRBOOK_ANNOUNCED, ADDRBOOK_HOUR_MS + 1));
	assert_int_equal(ADDRBOOK_PER_PEER_MAX,
			 addrbook_get(b, &alice, ADDRBOOK_HOUR_MS + 1, v, ADDRBOOK_PER_PEER_MAX));
	a = numbered(2);
	assert_true(multiaddr_equal(&a, &v[0]));
	a = numbered(1000);
	assert_true(multiaddr_equal(&a, &v[ADDRBOOK_PER_PEER_MAX - 2]));
	a = numbered(1);
	assert_true(multiaddr_equal(&a, &v[ADDRBOOK_PER_PEER_MAX - 1]));
}

FIXED_TEST(a_peer_has_so_many_addresses_and_no_more)
{
	struct multiaddr a;

	for (unsigned i = 0; i < ADDRBOOK_PER_PEER_MAX; i++) {
		a = numbered(i);
		assert_int_equal(0, addrbook_add(b, &alice, &a, ADDRBOOK_REPORTED, 0));
	}
	a = numbered(1000);
	assert_int_equal(-ENOSPC, addrbook_add(b, &alice, &a, ADDRBOOK_CONFIGURED, 1));
	a = numbered(3);
	assert_int_equal(0, addrbook_add(b, &alice, &a, ADDRBOOK_CONFIGURED, 1));
	a = numbered(1000);
	assert_int_equal(0, addrbook_add(b, &alice, &a, ADDRBOOK_REPORTED, ADDRBOOK_HOUR_MS));
}

static bool count_until(void *arg, const struct peerid *peer, const struct multiaddr *v, size_t n)
{
	size_t *left = arg;

	assert_true(n > 0);
	return --*left > 0;
}

FIXED_TEST(the_book_has_so_many_peers_and_no_more)
{
	struct multiaddr a = numbered(1);
	struct peerid peer;
	size_t left = SIZE_MAX;

	for (uint32_t i = 0; i < ADDRBOOK_PEERS_MAX; i++) {
		peer_of(i + 10, &peer);
		assert_int_equal(0, addrbook_add(b, &peer, &a, ADDRBOOK_REPORTED, i == 0 ? 0 : 1));
	}
	assert_int_equal(-ENOSPC, addrbook_add(b, &alice, &a, ADDRBOOK_REPORTED, 1));
	addrbook_each(b, 1, count_until, &left);
	assert_int_equal(SIZE_MAX - ADDRBOOK_PEERS_MAX, left);
	assert_int_equal(0, addrbook_add(b, &alice, &a, ADDRBOOK_REPORTED, ADDRBOOK_HOUR_MS));
	assert_int_equal(-ENOSPC, addrbook_add(b, &bob, &a, ADDRBOOK_REPORTED, ADDRBOOK_HOUR_MS));
}

static size_t addresses_of(struct addrbook *b, const struct peerid *peer)
{
	struct multiaddr v[ADDRBOOK_PER_PEER_MAX];

	return addrbook_get(b, peer, 1, v, ADDRBOOK_PER_PEER_MAX);
}

FIXED_TEST(remote_damage_gives_way_to_what_is_known)
{
	struct multiaddr a = address("/ip4/1.2.3.4/tcp/1");
	struct peerid first, last, other;

	for (uint32_t i = 0; i < ADDRBOOK_PEERS_MAX; i++) {
		peer_of(i + 10, &last);
		assert_int_equal(0, addrbook_add(b, &last, &a, ADDRBOOK_REPORTED, 1));
	}
	peer_of(10, &first);
	assert_int_equal(0, addrbook_add(b, &last, &a, ADDRBOOK_ANNOUNCED, 1));
	assert_int_equal(0, addrbook_keep(b, &alice, true, 1));
	assert_int_equal(0, addrbook_add(b, &bob, &a, ADDRBOOK_ANNOUNCED, 1));
	for (uint32_t i = 3; i < 7; i++) {
		peer_of(i, &other);
		assert_int_equal(0, addrbook_add(b, &other, &a, ADDRBOOK_CONFIGURED, 1));
	}
	/* The six most recently reported peers were evicted. */
	assert_int_equal(1, addresses_of(b, &first));
	assert_int_equal(1, addresses_of(b, &last));
	assert_int_equal(1, addresses_of(b, &bob));
	peer_of(10 + ADDRBOOK_PEERS_MAX - 2, &other);
	assert_int_equal(0, addresses_of(b, &other));
	peer_of(10 + ADDRBOOK_PEERS_MAX - 7, &other);
	assert_int_equal(0, addresses_of(b, &other));
	peer_of(10 + ADDRBOOK_PEERS_MAX - 8, &other);
	assert_int_equal(1, addresses_of(b, &other));
}

FIXED_TEST(each_goes_over_peers_that_have_addresses)
{
	size_t left;

	assert_int_equal(0, add(b, &alice, "/ip4/1.2.3.4/tcp/1", ADDRBOOK_REPORTED, 0));
	assert_int_equal(0, add(b, &bob, "/ip4/1.2.3.4/tcp/1", ADDRBOOK_CONFIGURED, 0));
	left = 1;
	addrbook_each(b, 0, count_until, &left);
	assert_int_equal(0, left);
	left = 10;
	addrbook_each(b, 0, count_until, &left);
	assert_int_equal(8, left);
	left = 10;
	addrbook_each(b, ADDRBOOK_HOUR_MS, count_until, &left);
	assert_int_equal(9, left);
	assert_int_equal(0, addrbook_keep(b, &alice, true, 0));
	left = 10;
	addrbook_each(b, ADDRBOOK_HOUR_MS, count_until, &left);
	assert_int_equal(9, left);
}

FIXED_TEST(what_is_claimed_is_dialled_for_a_while_and_not_told_of)
{
	struct multiaddr v[ADDRBOOK_PER_PEER_MAX];
	size_t left = 10;

	assert_int_equal(0, add(b, &alice, "/ip4/10.0.0.1/tcp/1", ADDRBOOK_DISCOVERED, 0));
	assert_int_equal(1, addrbook_get(b, &alice, ADDRBOOK_DISCOVERED_MS - 1, v, 8));
	addrbook_each(b, 0, count_until, &left);
	assert_int_equal(10, left);
	assert_int_equal(0, addrbook_get(b, &alice, ADDRBOOK_DISCOVERED_MS, v, 8));
	/* A kept peer stays, but an address from mDNS is still not passed on. */
	assert_int_equal(0, addrbook_keep(b, &alice, true, 0));
	assert_int_equal(0, add(b, &alice, "/ip4/10.0.0.1/tcp/1", ADDRBOOK_DISCOVERED, 0));
	assert_int_equal(1, addrbook_get(b, &alice, ADDRBOOK_DISCOVERED_MS, v, 8));
	addrbook_each(b, 0, count_until, &left);
	assert_int_equal(10, left);
	/* Now the peer announces it too. */
	assert_int_equal(0, add(b, &alice, "/ip4/10.0.0.1/tcp/1", ADDRBOOK_ANNOUNCED, 0));
	addrbook_each(b, 0, count_until, &left);
	assert_int_equal(9, left);
}

FIXED_TEST(what_is_claimed_makes_room_for_what_is_known)
{
	struct multiaddr v[ADDRBOOK_PER_PEER_MAX], real = numbered(1000);

	for (unsigned i = 0; i < ADDRBOOK_PER_PEER_MAX; i++) {
		struct multiaddr a = numbered(i + 1);

		assert_int_equal(0, addrbook_add(b, &alice, &a, ADDRBOOK_DISCOVERED, 0));
	}
	assert_int_equal(-ENOSPC, addrbook_add(b, &alice, &real, ADDRBOOK_DISCOVERED, 0));
	assert_int_equal(0, addrbook_add(b, &alice, &real, ADDRBOOK_REPORTED, 0));
	assert_int_equal(ADDRBOOK_PER_PEER_MAX,
			 addrbook_get(b, &alice, 0, v, ADDRBOOK_PER_PEER_MAX));
	assert_true(multiaddr_equal(&real, &v[ADDRBOOK_PER_PEER_MAX - 1]));
}
