/* Tests when a peer opens and closes the tunnel to a member. The test plays net/relay/tunnel.c. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <string.h>

#include "cluster/members/links.h"
#include "cluster/members/links_internal.h"
#include "net/relay/tunnel.h"
#include "tests/unit/cluster/rpc_fixture.h"

static struct tunnels {
	struct tunnel_options opt;
	enum tunnel_state state;
	unsigned opened;
	bool is_offered, is_admitted;
} fake;

static int64_t now_ms = 1000000;
static struct peerid member, node;

int64_t __wrap_clock_mono_ms(void);
bool __wrap_host_speaks(const struct host *host, const struct peerid *peer, const char *protocol);
bool __wrap_relay_admits(const struct cluster *cluster, const struct peerid *peer);

int64_t __wrap_clock_mono_ms(void)
{
	return __atomic_load_n(&now_ms, __ATOMIC_RELAXED);
}

bool __wrap_host_speaks(const struct host *host, const struct peerid *peer, const char *protocol)
{
	return fake.is_offered;
}

bool __wrap_relay_admits(const struct cluster *cluster, const struct peerid *peer)
{
	return fake.is_admitted;
}

int tunnels_new(const struct tunnel_options *opt, struct tunnels **ret)
{
	fake.opt = *opt;
	*ret = &fake;
	return 0;
}

void tunnels_free(struct tunnels *tunnels)
{
}

void tunnels_tick(struct tunnels *tunnels)
{
}

int tunnels_open_test(struct tunnels *tunnels, struct multiaddr *ret)
{
	return -ENOSYS;
}

void tunnels_answer(struct tunnels *tunnels, const struct multiaddr *kubo)
{
}

int tunnel_open(struct tunnels *tunnels, const struct peerid *peer, struct multiaddr *ret)
{
	if (fake.state != TUNNEL_NONE)
		return -EEXIST;
	fake.state = TUNNEL_LISTENING;
	fake.opened++;
	multiaddr_from_tcp((const uint8_t[]){ 127, 0, 0, 1 }, 4, 1, ret);
	return 0;
}

void tunnel_close(struct tunnels *tunnels, const struct peerid *peer)
{
	fake.state = TUNNEL_NONE;
}

enum tunnel_state tunnel_state(const struct tunnels *tunnels, const struct peerid *peer)
{
	return fake.state;
}

static void pass(struct fix *f, unsigned seconds)
{
	while (seconds-- > 0) {
		__atomic_add_fetch(&now_ms, 1000, __ATOMIC_RELAXED);
		links_tunnel_tick(f->cluster);
		links_tick(f->cluster);
		fix_until(f, !kubo_fake_due(f->kubo));
	}
}

/* Returns the number of seconds until the tunnel has @state, or 1000. */
static unsigned seconds_until(struct fix *f, enum tunnel_state state)
{
	unsigned n = 0;

	for (; fake.state != state && n < 1000; n++)
		pass(f, 1);
	return n;
}

/* A member appears whose Kubo cannot be dialled. All bytes of its key are @byte. */
static void meet(struct fix *f, uint8_t byte)
{
	struct rpc_id id = { .ipfs = { .addresses = &f->address, .n_addresses = 1 } };
	uint8_t key[32] = { 2 };

	peerid_from_ed25519(key, &node);
	memset(key, byte, sizeof(key));
	peerid_from_ed25519(key, &id.peer);
	id.ipfs.peer = node;
	fake = (struct tunnels){ .is_offered = true, .is_admitted = true };
	member = id.peer;
	f->cluster->opt.relay = f->config.has_secret = true;
	assert_int_equal(0, links_tunnel_start(f->cluster, NULL));
	f->kubo_config.connect_swarms_delay_ms = 30000;
	kubo_fake_fail(f->kubo, KUBO_FAKE_CONNECT, -EREMOTEIO, "all dials failed");
	links_note_id(f->cluster, &id);
	pass(f, 1);
}

#define TUNNEL_TEST(name) TEST_OF(name, struct fix, f, fix_setup, fix_teardown)

TUNNEL_TEST(the_smaller_id_opens_a_tunnel_after_3_seconds_although_its_dial_still_runs)
{
	kubo_fake_hold(f->kubo, KUBO_FAKE_CONNECT, true);
	meet(f, 0xff);
	assert_int_equal(3, seconds_until(f, TUNNEL_LISTENING));
}

TUNNEL_TEST(the_greater_id_waits_twice_as_long_and_failed_attempts_become_rare)
{
	meet(f, 0);
	assert_int_equal(6, seconds_until(f, TUNNEL_LISTENING));
	assert_int_equal(1, seconds_until(f, TUNNEL_NONE));
	assert_in_range(seconds_until(f, TUNNEL_LISTENING), 12, 13);
	pass(f, 600);
	assert_in_range(fake.opened, 7, 9);
}

TUNNEL_TEST(no_tunnel_leads_to_a_member_that_offers_none_or_is_not_admitted)
{
	meet(f, 0xff);
	fake.is_offered = false;
	pass(f, 20);
	fake.is_offered = true;
	fake.is_admitted = false;
	pass(f, 20);
	assert_int_equal(0, fake.opened);
}

TUNNEL_TEST(a_tunnel_that_another_program_has_taken_is_closed_and_replaced)
{
	meet(f, 0xff);
	seconds_until(f, TUNNEL_LISTENING);
	fake.state = TUNNEL_OPEN;
	assert_in_range(seconds_until(f, TUNNEL_NONE), 10, 11);
	assert_in_range(seconds_until(f, TUNNEL_LISTENING), 1, 7);
}

TUNNEL_TEST(a_tunnel_stays_until_a_probe_succeeds_and_longer_after_each_relapse)
{
	meet(f, 0xff);
	fake.state = TUNNEL_OPEN;
	kubo_fake_peers(f->kubo, &node, 1);
	assert_int_equal(1000, seconds_until(f, TUNNEL_NONE));
	assert_int_equal(0, kubo_fake_calls(f->kubo, KUBO_FAKE_DISCONNECT));
	assert_in_range(kubo_fake_calls(f->kubo, KUBO_FAKE_CONNECT), 30, 100);
	kubo_fake_fail(f->kubo, KUBO_FAKE_CONNECT, 0, NULL);
	assert_in_range(seconds_until(f, TUNNEL_NONE), 1, 30);
	for (unsigned seconds = 10; seconds < 500; seconds *= 2) {
		fake.state = TUNNEL_OPEN;
		assert_in_range(seconds_until(f, TUNNEL_NONE), seconds, seconds + 30);
	}
}

TUNNEL_TEST(all_connections_are_renewed_once_if_one_overlaps_with_a_tunnel)
{
	static struct peerid twice[2];

	meet(f, 0xff);
	twice[0] = twice[1] = node;
	fake.state = TUNNEL_OPEN;
	kubo_fake_peers(f->kubo, twice, 2);
	pass(f, 5);
	assert_int_equal(TUNNEL_NONE, fake.state);
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_DISCONNECT));

	/* The overlap lies between two polls. */
	kubo_fake_peers(f->kubo, twice, 1);
	fake.opt.ended(fake.opt.arg, &member);
	pass(f, 5);
	assert_int_equal(2, kubo_fake_calls(f->kubo, KUBO_FAKE_DISCONNECT));
}
