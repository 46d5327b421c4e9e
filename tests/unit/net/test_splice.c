/* Host a has both outer ends of each transfer, and host b splices the inner ends. */
#include "tests/lib/unit.h"

#include <sys/socket.h>

#include "net/connection/flight.h"
#include "net/relay/splice.h"
#include "tests/lib/refusing_malloc.h"
#include "tests/unit/net/transfer_fixture.h"

#define MUCH (3u << 20)
#define MANY_TURNS 200

struct route {
	struct transfer left, right, inner[2];
	struct splice *splice;
	int running, status;
};

/* Its streams can outlive the function of a test. */
static struct route route;

static void on_done(void *arg, int status)
{
	route.running--;
	route.status = status;
}

static void open_route(struct hosts *f)
{
	route = (struct route){ 0 };
	node_join(f->a, f->b);
	transfer_open(f->a, &route.left, f->b, &route.inner[0]);
	transfer_open(f->a, &route.right, f->b, &route.inner[1]);
}

/* Joins the inner ends with one splice, or with two splices and a pair of sockets. */
static void join(struct hosts *f, bool has_sockets)
{
	int fds[2];

	if (!has_sockets) {
		route.running += splice_streams(route.inner[0].stream, route.inner[1].stream, NULL,
						0, on_done, NULL, &route.splice) == 0;
		return;
	}
	assert_int_equal(0, socketpair(AF_UNIX, SOCK_STREAM, 0, fds));
	for (size_t i = 0; i < 2; i++) {
		uv_tcp_t *tcp = __real_malloc(sizeof(*tcp));

		assert_int_equal(0, uv_tcp_init(&f->loop, tcp));
		assert_int_equal(0, uv_tcp_open(tcp, fds[i]));
		route.running += splice_socket(route.inner[i].stream, tcp, NULL, 0, on_done, NULL,
					       &route.splice) == 0;
	}
}

HOSTS_TEST(a_stalled_receiver_pauses_the_sender_and_an_eof_ends_one_direction)
{
	for (int has_sockets = 0; has_sockets < 2; has_sockets++) {
		open_route(f);
		join(f, has_sockets);
		stream_hold(route.right.stream);
		transfer_send(&route.left, MUCH);
		stream_shut(route.left.stream);
		hosts_turns(f, MANY_TURNS);
		assert_true(stream_queued(route.inner[1].stream) <= YAMUX_WINDOW);
		assert_true(stream_queued(route.left.stream) >= MUCH - 2 * FLIGHT_WINDOW);
		assert_echo(f->a, f->b);
		stream_unhold(route.right.stream);
		until(f, route.right.has_eof);
		assert_int_equal(MUCH, route.right.got);

		transfer_send(&route.right, MUCH);
		stream_close(route.right.stream);
		until(f, route.left.has_eof && route.running == 0);
		assert_int_equal(MUCH, route.left.got);
		assert_int_equal(0, route.status);
		stream_close(route.left.stream);
	}
}

HOSTS_TEST(the_last_bytes_arrive_long_after_their_sender_has_left)
{
	open_route(f);
	join(f, false);
	stream_hold(route.right.stream);
	transfer_send(&route.left, YAMUX_WINDOW + 1000);
	stream_close(route.left.stream);
	until(f, stream_has_eof(route.inner[0].stream));
	for (int i = 0; i < 6; i++)
		hosts_time(f, STREAM_LINGER_MS / 2);
	stream_unhold(route.right.stream);
	until(f, route.right.has_eof || route.right.ended);
	assert_int_equal(route.left.sent, route.right.got);
	assert_int_equal(0, route.running);
}

HOSTS_TEST(bytes_and_eofs_from_before_the_splice_are_passed_on)
{
	static const uint8_t early[] = { 0, 1, 2 };

	open_route(f);
	stream_shut(route.left.stream);
	stream_shut(route.right.stream);
	until(f, route.inner[0].has_eof && route.inner[1].has_eof);
	route.running = 1;
	assert_int_equal(0, splice_streams(route.inner[0].stream, route.inner[1].stream, early,
					   sizeof(early), on_done, NULL, &route.splice));
	until(f, route.left.has_eof && route.right.has_eof && route.running == 0);
	assert_int_equal(sizeof(early), route.right.got);
}

HOSTS_TEST(a_reset_is_not_passed_on_as_an_eof)
{
	open_route(f);
	join(f, false);
	stream_reset(route.left.stream, YAMUX_RESET_NONE);
	until(f, route.right.ended);
	assert_false(route.right.has_eof);
	assert_int_equal(-ECONNRESET, route.status);
}

HOSTS_TEST(stalled_bulk_streams_displace_each_other_and_no_other_stream)
{
	enum {
		STALLED = YAMUX_BUFFERED_MAX / YAMUX_WINDOW + 8
	};
	static struct transfer near[STALLED], far[STALLED];
	size_t queued = 0;

	open_route(f);
	for (size_t i = 0; i < STALLED; i++) {
		transfer_open(f->a, &near[i], f->b, &far[i]);
		stream_make_bulk(near[i].stream, &transfer_ops, &near[i]);
		stream_make_bulk(far[i].stream, &transfer_ops, &far[i]);
		stream_hold(far[i].stream);
		transfer_send(&near[i], YAMUX_WINDOW + STREAM_BULK_TOTAL_MAX / (STALLED - 2));
		until(f, far[i].got > YAMUX_WINDOW - 1000 || far[i].ended);
	}
	assert_int_equal(-ETIMEDOUT, near[0].ended);
	for (size_t i = 0; i < STALLED; i++) {
		assert_true(i < 4 || near[i].stream);
		queued += near[i].stream ? stream_queued(near[i].stream) : 0;
	}
	assert_true(queued <= STREAM_BULK_TOTAL_MAX);
	transfer_send(&route.left, MUCH);
	until(f, route.inner[0].got == MUCH);
}

TEST(a_splice_ends_whichever_allocation_fails)
{
	bool more = true;

	for (unsigned n = 1; more; n++) {
		struct hosts *f;

		assert_int_equal(0, hosts_setup((void **)&f));
		open_route(f);
		transfer_send(&route.left, YAMUX_WINDOW);
		stream_shut(route.left.stream);
		stream_shut(route.right.stream);
		refuse_at = n;
		join(f, true);
		until(f, route.running == 0);
		more = refuse_at == 0;
		refuse_at = 0;
		assert_int_equal(0, hosts_teardown((void **)&f));
	}
}
