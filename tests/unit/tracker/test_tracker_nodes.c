/* Connections of Kubo to the origins of pins. */
#include "tests/lib/unit.h"

#include <errno.h>

#include "tests/unit/tracker/tracker_fixture.h"

/* Adds pin @i, whose origins are 12 nodes of its own with two addresses each. */
static uint64_t add_with_origins(struct fix *f, unsigned i)
{
	static struct multiaddr origins[24];

	for (unsigned k = 0; k < 24; k++) {
		const uint8_t ip[4] = { 10, 0, (uint8_t)i, (uint8_t)k };
		const uint8_t key[32] = { (uint8_t)(k % 12), (uint8_t)i };
		struct peerid node;

		peerid_from_ed25519(key, &node);
		multiaddr_from_tcp(ip, sizeof(ip), 4001, &origins[k]);
		assert_int_equal(0, multiaddr_add_peerid(&origins[k], &node));
	}
	fix_pin(f, i)->origins = origins;
	f->pin.n_origins = 24;
	return fix_put(f);
}

TEST_WITH(origins_are_left_alone_when_kubo_has_the_pin, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	fix_set_kubo(f, 1, KUBO_RECURSIVE);
	add_with_origins(f, 1);
	fix_settle(f, 0);
	assert_int_equal(1, fix_count(f, STATUS_PINNED));
	assert_int_equal(0, kubo_fake_calls(f->kubo, KUBO_FAKE_CONNECT));
}

TEST_WITH(no_more_than_64_origins_are_connected_at_a_time, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_CONNECT, true);
	for (unsigned i = 0; i < 8; i++)
		add_with_origins(f, i);
	fix_settle(f, 64);
	assert_int_equal(8, fix_count(f, STATUS_PINNED));
	kubo_fake_hold(f->kubo, KUBO_FAKE_CONNECT, false);
	fix_settle(f, 0);
	add_with_origins(f, 8);
	fix_settle(f, 0);
	assert_int_equal(74, kubo_fake_calls(f->kubo, KUBO_FAKE_CONNECT));
}

TEST_WITH(ten_origins_are_connected_and_none_is_waited_for, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	fix_run(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_CONNECT, true);
	serial = add_with_origins(f, 1);
	fix_settle(f, 10);
	assert_int_equal(10, kubo_fake_calls(f->kubo, KUBO_FAKE_CONNECT));
	assert_int_equal(STATUS_PINNED, fix_status(f, serial).status);
}
