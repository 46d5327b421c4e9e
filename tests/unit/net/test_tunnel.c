/* Tests tunnels between two hosts on loopback. Sockets of the test play the two Kubo nodes. */
#include "tests/lib/unit.h"

#include <sys/socket.h>
#include <unistd.h>

#include "net/host/targets.h"
#include "net/relay/tunnel.h"
#include "tests/unit/net/host_fixture.h"

struct side {
	struct tunnels *tunnels;
	const struct peerid *other;
	bool refuses, waits; /* It admits nobody; it leaves requests unanswered. */
	unsigned requests, tests, ends;
	int kubo; /* This socket listens at @address. */
	struct multiaddr address;
};

static struct side a, b;
static unsigned fails_in; /* The allocation with this number fails; 0: none. */

void *__real_malloc(size_t size), *__wrap_malloc(size_t size);
void *__real_calloc(size_t n, size_t size), *__wrap_calloc(size_t n, size_t size);
void *__real_realloc(void *old, size_t size), *__wrap_realloc(void *old, size_t size);

static bool fails(void)
{
	return fails_in > 0 && --fails_in == 0;
}

void *__wrap_malloc(size_t size)
{
	return fails() ? NULL : __real_malloc(size);
}

void *__wrap_calloc(size_t n, size_t size)
{
	return fails() ? NULL : __real_calloc(n, size);
}

void *__wrap_realloc(void *old, size_t size)
{
	return fails() ? NULL : __real_realloc(old, size);
}

static bool admits(void *arg, const struct peerid *peer)
{
	return !((struct side *)arg)->refuses;
}

static void on_requested(void *arg)
{
	struct side *side = arg;

	side->requests++;
	if (!side->waits)
		tunnels_answer(side->tunnels, &side->address);
}

static void on_tested(void *arg)
{
	((struct side *)arg)->tests++;
}

static void on_ended(void *arg, const struct peerid *peer)
{
	((struct side *)arg)->ends++;
}

static void start_side(struct side *side, struct node *node, const struct node *other)
{
	const struct tunnel_options options = { &node->all->loop, node->h,  admits, on_requested,
						on_tested,        on_ended, side };
	struct sockaddr_in at = { .sin_family = AF_INET, .sin_addr = { htonl(INADDR_LOOPBACK) } };
	socklen_t len = sizeof(at);

	*side = (struct side){ .other = node_id(other),
			       .kubo = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0) };
	assert_int_equal(0, bind(side->kubo, (struct sockaddr *)&at, len));
	assert_int_equal(0, listen(side->kubo, 128));
	assert_int_equal(0, getsockname(side->kubo, (struct sockaddr *)&at, &len));
	announce_address_of((struct sockaddr *)&at, &side->address);
	assert_int_equal(0, tunnels_new(&options, &side->tunnels));
}

static int setup(void **state)
{
	const int r = hosts_setup(state);
	struct hosts *f = *state;

	start_side(&a, f->a, f->b);
	start_side(&b, f->b, f->a);
	node_join(f->a, f->b);
	return r;
}

static int teardown(void **state)
{
	tunnels_free(a.tunnels);
	tunnels_free(b.tunnels);
	close(a.kubo);
	close(b.kubo);
	return hosts_teardown(state);
}

#define TUNNEL_TEST(name) TEST_OF(name, struct hosts, f, setup, teardown)

/* Returns a socket that is connected to @address, or -1. */
static int dial(const struct multiaddr *address)
{
	const int fd = socket(AF_INET, SOCK_STREAM, 0);
	struct targets targets = { 0 };

	if (targets_add_ip(&targets, address) == 0 &&
	    connect(fd, (struct sockaddr *)targets.v, sizeof(struct sockaddr_in)) == 0)
		return fd;
	close(fd);
	return -1;
}

static int enter(const struct side *side)
{
	struct multiaddr entrance;

	assert_int_equal(0, tunnel_open(side->tunnels, side->other, &entrance));
	return dial(&entrance);
}

static int arrive(struct hosts *f, const struct side *side)
{
	int fd;

	until(f, (fd = accept(side->kubo, NULL, NULL)) >= 0);
	return fd;
}

static enum tunnel_state state_of(const struct side *side)
{
	return tunnel_state(side->tunnels, side->other);
}

/* Waits for a byte, and returns it. Returns -1 and closes @fd if the connection has ended. */
static int next_byte(struct hosts *f, int fd)
{
	uint8_t byte;
	ssize_t n;

	until(f, (n = recv(fd, &byte, 1, MSG_DONTWAIT)) >= 0 || errno != EAGAIN);
	if (n == 1)
		return byte;
	close(fd);
	return -1;
}

static void assert_passes(struct hosts *f, int from, int to)
{
	assert_int_equal(1, write(from, "x", 1));
	assert_int_equal('x', next_byte(f, to));
}

static void assert_refused(struct hosts *f, int fd)
{
	assert_int_equal(-1, next_byte(f, fd));
	assert_int_equal(-1, accept(b.kubo, NULL, NULL));
	until(f, state_of(&a) == TUNNEL_NONE && state_of(&b) == TUNNEL_NONE);
}

TUNNEL_TEST(an_entrance_takes_one_connection_whose_bytes_and_end_reach_the_other_kubo)
{
	struct multiaddr entrance;
	int here, there;

	b.waits = true;
	assert_int_equal(0, tunnel_open(a.tunnels, a.other, &entrance));
	here = dial(&entrance);
	assert_int_equal(1, write(here, "e", 1));
	until(f, b.requests == 1);
	hosts_turns(f, 20);
	assert_int_equal(-1, dial(&entrance));
	tunnels_answer(b.tunnels, &b.address);
	there = arrive(f, &b);
	assert_int_equal('e', next_byte(f, there));
	assert_passes(f, here, there);
	assert_passes(f, there, here);
	close(here);
	assert_int_equal(-1, next_byte(f, there));
	until(f, a.ends == 1 && b.ends == 1);
}

TUNNEL_TEST(a_peer_that_is_not_admitted_gets_no_tunnel_in_either_direction)
{
	struct multiaddr entrance;

	b.refuses = true;
	assert_int_equal(-EPERM, tunnel_open(b.tunnels, b.other, &entrance));
	assert_refused(f, enter(&a));
	assert_int_equal(0, b.requests);
}

TUNNEL_TEST(a_tunnel_ends_with_the_admission_of_its_peer)
{
	const int here = enter(&a), there = arrive(f, &b);

	tunnels_tick(b.tunnels);
	assert_passes(f, here, there);
	b.refuses = true;
	tunnels_tick(b.tunnels);
	assert_int_equal(-1, next_byte(f, there));
	assert_refused(f, here);
}

TUNNEL_TEST(a_request_is_refused_without_a_kubo_and_if_kubo_does_not_listen)
{
	const int here = enter(&a);

	b.waits = true;
	until(f, b.requests == 1);
	tunnels_answer(b.tunnels, NULL);
	assert_refused(f, here);
	b.waits = false;
	shutdown(b.kubo, SHUT_RDWR);
	assert_refused(f, enter(&a));
}

TUNNEL_TEST(a_request_that_sends_too_much_before_its_answer_is_refused)
{
	static const char bytes[TUNNEL_EARLY_MAX + 1];
	const int here = enter(&a);

	b.waits = true;
	assert_int_equal(sizeof(bytes), write(here, bytes, sizeof(bytes)));
	assert_refused(f, here);
}

TUNNEL_TEST(an_unused_entrance_and_an_unanswered_request_time_out)
{
	struct multiaddr entrance;
	int here;

	assert_int_equal(0, tunnel_open(a.tunnels, a.other, &entrance));
	hosts_time(f, TUNNEL_SETUP_MS);
	tunnels_tick(a.tunnels);
	assert_int_equal(TUNNEL_NONE, state_of(&a));
	b.waits = true;
	here = enter(&a);
	until(f, b.requests == 1);
	hosts_turns(f, 20);
	hosts_time(f, TUNNEL_SETUP_MS);
	tunnels_tick(b.tunnels);
	assert_refused(f, here);
}

TUNNEL_TEST(a_peer_has_one_tunnel_and_all_peers_together_have_a_limit)
{
	struct multiaddr entrance;
	struct peerid peer;
	struct talk second = { 0 };
	const int here = enter(&a), there = arrive(f, &b);
	static const char *const protocol[] = { TUNNEL_PROTOCOL };

	assert_int_equal(-EEXIST, tunnel_open(a.tunnels, a.other, &entrance));
	b.waits = true;
	assert_int_equal(0,
			 host_open(f->a->h, a.other, protocol, 1, &talk_ops, &second, &second.s));
	assert_int_equal(-1, next_byte(f, there));
	tunnel_close(b.tunnels, b.other);
	until(f, second.ended);
	assert_refused(f, here);
	for (unsigned i = 0; i <= TUNNELS_MAX; i++) {
		peerid_from_ed25519((const uint8_t[32]){ (uint8_t)i }, &peer);
		assert_int_equal(i < TUNNELS_MAX ? 0 : -EMFILE,
				 tunnel_open(b.tunnels, &peer, &entrance));
	}
	assert_refused(f, enter(&a));
}

TUNNEL_TEST(of_two_tunnels_that_cross_that_of_the_smaller_id_stays)
{
	struct side *smaller = peerid_compare(b.other, a.other) < 0 ? &a : &b;
	struct side *greater = smaller == &a ? &b : &a;
	const int lost = enter(greater), here = enter(smaller), there = arrive(f, greater);

	assert_int_equal(-1, next_byte(f, lost));
	assert_passes(f, here, there);
	assert_passes(f, there, here);
	assert_int_equal(0, smaller->requests);
	assert_true(tunnel_is_ours(smaller->tunnels, smaller->other));
	assert_false(tunnel_is_ours(greater->tunnels, greater->other));
	close(here);
	close(there);
}

TUNNEL_TEST(a_kubo_that_does_not_read_stops_only_the_sender_and_loses_nothing)
{
	static char bytes[65536];
	const int here = enter(&a), there = arrive(f, &b);
	struct talk talk = { 0 };
	ssize_t waiting = 0, n;

	for (unsigned refusals = 0; refusals < 200; refusals = n < 0 ? refusals + 1 : 0) {
		n = send(here, bytes, sizeof(bytes), MSG_DONTWAIT);
		waiting += n > 0 ? n : 0;
		assert_true(waiting < 128 << 20); /* The kernel buffers much for four sockets. */
		hosts_turns(f, 1);
	}
	assert_passes(f, there, here);
	talk_open(&talk, f->a, a.other);
	assert_int_equal(0, stream_write(talk.s, "hi", 2));
	until(f, talk.n == 2);
	talk_close(&talk);
	for (; waiting > 0; waiting -= n)
		until(f, (n = recv(there, bytes, sizeof(bytes), MSG_DONTWAIT)) > 0);
	assert_passes(f, here, there);
	close(here);
	close(there);
}

TUNNEL_TEST(the_port_of_the_test_reports_one_connection_and_leads_nowhere)
{
	struct multiaddr port;

	assert_int_equal(0, tunnels_open_test(b.tunnels, &port));
	assert_refused(f, dial(&port));
	assert_int_equal(1, b.tests);
}

TUNNEL_TEST(a_tunnel_leaves_nothing_behind_whichever_allocation_fails)
{
	bool has_failed = true;

	for (unsigned i = 1; has_failed; i++) {
		struct multiaddr entrance;
		int here = -1;

		fails_in = i;
		if (tunnel_open(a.tunnels, a.other, &entrance) == 0)
			here = dial(&entrance);
		until(f, fails_in == 0 || state_of(&b) == TUNNEL_OPEN);
		has_failed = fails_in == 0;
		fails_in = 0;
		tunnel_close(a.tunnels, a.other);
		if (here >= 0)
			assert_int_equal(-1, next_byte(f, here));
		hosts_turns(f, 50);
		until(f, state_of(&b) == TUNNEL_NONE);
		if (!host_is_connected(f->a->h, a.other))
			node_join(f->a, f->b);
	}
}
