/* The hosts a and b are connected to the relay c, and do not know each other's address. */
#include "tests/lib/unit.h"

#include "net/connection/conn_internal.h"
#include "net/connection/traffic.h"
#include "net/relay/relay.h"
#include "net/relay/relay_message.h"
#include "tests/lib/refusing_malloc.h"
#include "tests/unit/net/transfer_fixture.h"

#define MUCH (3u << 20)
#define RELAY_TEST(name) TEST_OF(name, struct hosts, f, setup, teardown)
/* These are the frames of hop and stop for a status, which is a varint of two bytes. */
#define HOP_STATUS(bytes) "\x05\x08\x02\x28" bytes
#define STOP_STATUS(bytes) "\x05\x08\x01\x20" bytes
#define DENIED "\xca\x01"
#define TOO_MANY "\xc9\x01"

enum {
	A,
	B,
	C
};

static const char *const hop[] = { RELAY_HOP_PROTOCOL }, *const stop[] = { RELAY_STOP_PROTOCOL };
static struct relay *relays[NODES];
static struct peerid banned[NODES]; /* The one peer that each host does not admit. */
static struct transfer near, far;
static struct talk talk;

static bool admits(void *arg, const struct peerid *peer, const struct peerid *via)
{
	return !peerid_equal(arg, peer);
}

static int setup(void **state)
{
	struct hosts *f;

	assert_int_equal(0, hosts_setup(state));
	f = *state;
	node_start(f->c);
	for (size_t i = 0; i < NODES; i++) {
		banned[i].len = 0;
		assert_int_equal(0, relay_new(f->nodes[i].h, admits, &banned[i], &relays[i]));
	}
	node_join(f->a, f->c);
	node_join(f->b, f->c);
	return 0;
}

static void stop_relay(size_t i)
{
	relay_free(relays[i]);
	relays[i] = NULL;
}

static int teardown(void **state)
{
	for (size_t i = 0; i < NODES; i++)
		stop_relay(i);
	return hosts_teardown(state);
}

static size_t links_to(const struct node *node, const struct node *other)
{
	const struct peer *peer = peer_find(node->h, node_id(other));

	return peer ? peer->n_links : 0;
}

static struct conn *conn_to(const struct node *node, const struct node *other)
{
	return peer_link(peer_find(node->h, node_id(other)))->conn;
}

/* Makes @node receive nothing more on its present connection to @other. */
static void deafen(const struct node *node, const struct node *other)
{
	uv_read_stop((uv_stream_t *)&conn_to(node, other)->tcp);
}

static void pass_time(struct hosts *f, uint64_t ms)
{
	for (uint64_t passed = 0; passed <= ms; passed += 500) {
		hosts_turns(f, 20);
		hosts_time(f, 500);
	}
}

static int start_connect(struct hosts *f, struct call *call)
{
	*call = (struct call){ 0 };
	return relay_connect(relays[A], node_id(f->b), node_id(f->c), call_done, call);
}

/* Connects a to b through c, and returns the result. */
static int connect_ends(struct hosts *f)
{
	struct call call;
	const int r = start_connect(f, &call);

	if (r < 0)
		return r;
	until(f, call.n == 1);
	until(f, call.status < 0 || host_speaks(f->b->h, node_id(f->a), *hop));
	return call.status;
}

static void open_raw(struct talk *raw, struct conn *conn, const char *const *protocol)
{
	*raw = (struct talk){ 0 };
	assert_int_equal(0, stream_open(conn, protocol, 1, false, &talk_ops, raw, &raw->s));
}

static void send_connect(struct stream *stream, enum relay_protocol protocol,
			 const struct peerid *peer)
{
	const struct relay_message message = { .type = RELAY_CONNECT, .peer = *peer };
	struct buf frame = BUF_INIT(0);

	assert_int_equal(0, relay_message_write(protocol, &message, &frame));
	assert_int_equal(0, stream_write(stream, frame.data, frame.len));
	buf_deinit(&frame);
}

static void assert_refusal(struct hosts *f, const char *frame)
{
	until(f, talk.eof || talk.ended);
	assert_string_equal(frame, talk.got);
	talk_close(&talk);
}

/* ---- circuits that work ---- */

RELAY_TEST(two_peers_connect_through_a_third_and_stay_connected)
{
	struct peerid via;

	assert_int_equal(0, connect_ends(f));
	assert_int_equal(-EALREADY, connect_ends(f));
	assert_true(host_relay_of(f->b->h, node_id(f->a), &via) &&
		    peerid_equal(&via, node_id(f->c)));
	assert_false(host_relay_of(f->b->h, node_id(f->c), &via));
	transfer_open(f->a, &near, f->b, &far);
	transfer_send(&near, MUCH);
	transfer_send(&far, MUCH);
	until(f, near.got == MUCH && far.got == MUCH);
	pass_time(f, 3 * YAMUX_KEEPALIVE_MS);
	assert_echo(f->b, f->a);
}

static uint64_t total_traffic(void)
{
	struct traffic traffic[TRAFFIC_PROTOCOLS_MAX];
	uint64_t total = 0;

	for (size_t i = traffic_read(traffic); i-- > 0;)
		total += traffic[i].in + traffic[i].out;
	return total;
}

/* All three hosts share the counters. The relay receives and sends each byte. */
RELAY_TEST(the_ends_of_a_circuit_count_each_byte_once)
{
	const uint64_t before = total_traffic();

	assert_int_equal(0, connect_ends(f));
	transfer_open(f->a, &near, f->b, &far);
	transfer_send(&near, MUCH);
	until(f, far.got == MUCH);
	assert_in_range(total_traffic() - before, 4 * MUCH, 4 * MUCH + MUCH / 50);
}

static void on_session(void *arg, uint64_t session)
{
}

RELAY_TEST(a_circuit_has_no_address_and_carries_no_session)
{
	struct multiaddr address;

	assert_int_equal(0, connect_ends(f));
	assert_false(host_remote_address(f->a->h, node_id(f->b), &address));
	assert_false(host_is_here(f->a->h, node_id(f->b)));
	assert_false(host_has_dialled(f->a->h, node_id(f->b)));
	assert_false(host_is_reached(f->b->h));
	assert_int_equal(0, host_addresses_of(f->a->h, node_id(f->b), &address, 1));
	assert_int_equal(1, f->b->h->n_links);
	assert_int_equal(0, f->b->h->n_upgrading);
	((struct link *)conn_arg(conn_to(f->a, f->c)))->is_suspect = true;
	host_session(f->a->h, false, on_session, NULL);
	assert_null(f->a->h->session.link);
}

RELAY_TEST(a_direct_connection_replaces_the_circuit_and_the_peer_stays_up)
{
	assert_int_equal(0, connect_ends(f));
	transfer_open(f->a, &near, f->b, &far);
	pass_time(f, 100000);
	node_learn(f->a, f->b);
	pass_time(f, HOST_YIELD_MS);
	assert_true(host_is_direct(f->a->h, node_id(f->b)));
	assert_false(conn_is_relayed(conn_to(f->b, f->a)));
	pass_time(f, HOST_RETIRE_MS);
	until(f, links_to(f->a, f->b) == 1 && links_to(f->b, f->a) == 1);
	assert_true(near.ended && far.ended);
	assert_int_equal(0, f->a->downs + f->b->downs);
	assert_echo(f->b, f->a);
}

RELAY_TEST(a_relayed_peer_is_dialled_with_backoff)
{
	const struct multiaddr wrong = node_address(f->c);

	host_learn(f->a->h, node_id(f->b), &wrong, ADDRBOOK_CONFIGURED);
	assert_int_equal(0, connect_ends(f));
	for (int i = 0; i < 20; i++) {
		host_keep_mutual(f->a->h, node_id(f->b));
		pass_time(f, 5000);
	}
	assert_in_range(node_counts(f->a).dial_failures, 4, 7);
}

RELAY_TEST(a_circuit_gives_way_to_a_live_direct_connection_but_not_to_a_dead_one)
{
	node_join(f->a, f->b);
	assert_int_equal(0, connect_ends(f));
	pass_time(f, HOST_RETIRE_MS + 1000);
	assert_int_equal(1, links_to(f->a, f->b));
	listen_close(f->a->h);
	listen_close(f->b->h);
	deafen(f->a, f->b);
	deafen(f->b, f->a);
	assert_int_equal(0, connect_ends(f));
	pass_time(f, YAMUX_PONG_MS);
	assert_true(conn_is_relayed(conn_to(f->a, f->b)));
	assert_echo(f->b, f->a);
	assert_int_equal(0, f->a->downs + f->b->downs);
}

RELAY_TEST(simultaneous_circuits_leave_one)
{
	assert_int_equal(0, relay_connect(relays[B], node_id(f->a), node_id(f->c), NULL, NULL));
	assert_int_equal(0, connect_ends(f));
	until(f, links_to(f->a, f->b) == 2);
	pass_time(f, 2 * HOST_RETIRE_MS);
	assert_int_equal(1, links_to(f->a, f->b));
	assert_int_equal(0, f->a->downs + f->b->downs);
	assert_echo(f->a, f->b);
}

/* ---- refusals ---- */

RELAY_TEST(each_of_the_three_peers_must_admit_the_others_for_as_long_as_the_circuit_lasts)
{
	for (size_t i = 0; i < 2 * NODES; i++) {
		const size_t judge = i / 2, other = (judge + 1 + i % 2) % NODES;

		assert_int_equal(0, connect_ends(f));
		relay_recheck(relays[judge]);
		assert_echo(f->a, f->b);
		banned[judge] = *node_id(&f->nodes[other]);
		relay_recheck(relays[judge]);
		until(f, links_to(f->a, f->b) + links_to(f->b, f->a) == 0);
		assert_int_equal(-EACCES, connect_ends(f));
		banned[judge].len = 0;
	}
}

RELAY_TEST(the_relay_never_dials)
{
	node_learn(f->c, f->b);
	host_disconnect(f->c->h, node_id(f->b));
	assert_int_equal(-EHOSTUNREACH, connect_ends(f));
	assert_int_equal(0, node_counts(f->c).dialled);
}

RELAY_TEST(a_peer_without_the_protocols_is_neither_target_nor_relay)
{
	struct call call = { 0 };

	stop_relay(B);
	node_stop(f->b);
	node_start(f->b);
	node_join(f->b, f->c);
	assert_int_equal(-EACCES, connect_ends(f));
	assert_int_equal(0,
			 relay_connect(relays[C], node_id(f->a), node_id(f->b), call_done, &call));
	until(f, call.n == 1);
	assert_int_equal(-EPROTONOSUPPORT, call.status);
}

RELAY_TEST(circuits_are_not_chained)
{
	assert_int_equal(0, connect_ends(f));
	assert_int_equal(-ENOTCONN,
			 relay_connect(relays[A], node_id(f->c), node_id(f->b), NULL, NULL));
	open_raw(&talk, conn_to(f->a, f->b), hop);
	assert_refusal(f, HOP_STATUS(DENIED));
	open_raw(&talk, conn_to(f->a, f->b), stop);
	assert_refusal(f, STOP_STATUS(DENIED));
	open_raw(&talk, conn_to(f->c, f->a), hop);
	send_connect(talk.s, RELAY_HOP, node_id(f->b));
	assert_refusal(f, HOP_STATUS("\xcc\x01"));
}

RELAY_TEST(a_request_that_cannot_be_served_gets_its_status)
{
	static const char *const cases[][2] = {
		{ "\x02\x08\x00", HOP_STATUS("\xc8\x01") }, /* a reservation */
		{ "\x02\x08\x01", HOP_STATUS("\x90\x03") }, /* no target */
		{ "\x02\x08\x02", HOP_STATUS("\x91\x03") }, /* a status */
		{ "\x02\x08\x03", HOP_STATUS("\x90\x03") }, /* an unknown type */
		{ "\x81\x20\x00", HOP_STATUS("\x90\x03") }, /* 4097 bytes */
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		open_raw(&talk, conn_to(f->a, f->c), hop);
		assert_int_equal(0, stream_write(talk.s, cases[i][0], 3));
		assert_refusal(f, cases[i][1]);
	}
	for (size_t target = A; target <= C; target++) {
		open_raw(&talk, conn_to(f->a, f->c), hop);
		send_connect(talk.s, RELAY_HOP, node_id(&f->nodes[target]));
		assert_int_equal(0, stream_write(talk.s, "early", 5));
		assert_refusal(f, target == B ? HOP_STATUS("\x91\x03") : HOP_STATUS(DENIED));
	}
}

RELAY_TEST(the_source_must_be_the_peer_that_the_relay_has_announced)
{
	static const char ok[] = "\x04\x08\x01\x20\x64";
	const size_t n_ok = strlen(ok);
	struct stranger other;

	stranger_start(f, &other);
	open_raw(&talk, conn_to(f->c, f->b), stop);
	send_connect(talk.s, RELAY_STOP, node_id(f->a));
	until(f, talk.n >= n_ok);
	assert_memory_equal(ok, talk.got, n_ok);
	assert_int_equal(0,
			 conn_adopt(&other.ctx, talk.s, true, node_id(f->b),
				    (const uint8_t *)talk.got + n_ok, talk.n - n_ok, &other.conn));
	until(f, other.closed || host_count(f->b->h) > 1);
	assert_int_equal(1, other.opened);
	assert_int_equal(1, host_count(f->b->h));
	stranger_stop(&other);
}

/* ---- limits and failures ---- */

static void fill_with_requests(struct hosts *f, struct conn *conn, struct talk *silent)
{
	for (size_t i = 0; i < RELAY_PER_PEER_MAX; i++)
		open_raw(&silent[i], conn, hop);
	until(f, silent[RELAY_PER_PEER_MAX - 1].agreed);
	assert_int_equal(0, silent[RELAY_PER_PEER_MAX - 1].n);
}

RELAY_TEST(a_peer_has_32_circuits_and_silent_requests_expire)
{
	static struct talk silent[RELAY_PER_PEER_MAX];

	for (size_t end = A; end <= B; end++) {
		fill_with_requests(f, conn_to(&f->nodes[end], f->c), silent);
		assert_int_equal(-EMFILE, connect_ends(f));
		pass_time(f, RELAY_MESSAGE_MS);
		assert_int_equal(-ECONNRESET, silent[RELAY_PER_PEER_MAX - 1].ended);
	}
	assert_int_equal(0, connect_ends(f));
}

RELAY_TEST(a_relay_has_512_circuits)
{
	enum {
		PEERS = RELAY_CIRCUITS_MAX / RELAY_PER_PEER_MAX
	};
	static struct talk silent[PEERS][RELAY_PER_PEER_MAX];
	static struct stranger peers[PEERS];

	for (size_t i = 0; i < PEERS; i++) {
		stranger_start(f, &peers[i]);
		stranger_dial(&peers[i], f->c);
	}
	for (size_t i = 0; i < PEERS; i++)
		fill_with_requests(f, peers[i].conn, silent[i]);
	open_raw(&talk, conn_to(f->a, f->c), hop);
	assert_refusal(f, HOP_STATUS(TOO_MANY));
	for (size_t i = 0; i < PEERS; i++)
		stranger_stop(&peers[i]);
	assert_int_equal(0, connect_ends(f));
}

RELAY_TEST(a_silent_target_or_relay_fails_the_call)
{
	struct call call;

	deafen(f->b, f->c);
	assert_int_equal(0, start_connect(f, &call));
	pass_time(f, RELAY_MESSAGE_MS);
	assert_int_equal(-ECONNREFUSED, call.status);
	deafen(f->c, f->a);
	assert_int_equal(0, start_connect(f, &call));
	pass_time(f, 2 * RELAY_MESSAGE_MS);
	assert_int_equal(-ETIMEDOUT, call.status);
}

RELAY_TEST(a_circuit_without_a_handshake_expires)
{
	open_raw(&talk, conn_to(f->a, f->c), hop);
	send_connect(talk.s, RELAY_HOP, node_id(f->b));
	until(f, talk.n > 0);
	assert_memory_equal("\x04\x08\x02\x28\x64", talk.got, 5);
	pass_time(f, CONN_UPGRADE_IN_MS + 2 * STREAM_LINGER_MS + 2000);
	assert_int_equal(-ECONNRESET, talk.ended);
}

RELAY_TEST(a_stalled_target_costs_the_relay_one_window_and_other_streams_continue)
{
	size_t queued = 0;

	assert_int_equal(0, connect_ends(f));
	transfer_open(f->a, &near, f->b, &far);
	stream_widen(far.stream, MUCH);
	stream_hold(conn_to(f->b, f->a)->carrier);
	transfer_send(&near, MUCH);
	pass_time(f, 2 * CONN_WRITE_STALL_MS);
	list_each_entry (const struct stream, stream, &conn_to(f->c, f->b)->streams, all)
		queued += stream_queued(stream);
	assert_in_range(queued, 1, YAMUX_WINDOW);
	assert_echo(f->a, f->c);
	assert_echo(f->c, f->b);
	stream_unhold(conn_to(f->b, f->a)->carrier);
	until(f, far.got == MUCH);
}

RELAY_TEST(a_relay_that_dies_in_a_transfer_ends_it_on_both_sides)
{
	assert_int_equal(0, connect_ends(f));
	transfer_open(f->a, &near, f->b, &far);
	transfer_send(&near, MUCH);
	stream_shut(near.stream);
	until(f, far.got > 0);
	node_close(f->c);
	stop_relay(C);
	until(f, f->a->downs == 2 && f->b->downs == 2);
	assert_int_equal(-ECONNRESET, near.ended);
	assert_int_equal(-ECONNRESET, far.ended);
	assert_false(far.has_eof);
}

TEST(each_peer_can_stop_in_every_stage)
{
	struct call call = { .status = -1 };

	for (unsigned i = 0; call.n == 0 || call.status < 0; i++) {
		struct hosts *f;

		setup((void **)&f);
		assert_int_equal(0, start_connect(f, &call));
		hosts_turns(f, i / NODES);
		node_close(&f->nodes[i % NODES]);
		stop_relay(i % NODES);
		until(f, i % NODES == A || call.n == 1);
		assert_int_equal(0, teardown((void **)&f));
	}
}

TEST(a_call_has_one_result_whichever_allocation_fails)
{
	bool more = true;

	for (unsigned n = 1; more; n++) {
		struct call call;
		struct hosts *f;
		int r;

		setup((void **)&f);
		refuse_at = n;
		r = start_connect(f, &call);
		while (r == 0 && call.n == 0)
			pass_time(f, 0);
		more = refuse_at == 0;
		refuse_at = 0;
		assert_int_equal(0, teardown((void **)&f));
		assert_int_equal(r == 0, call.n);
	}
}
