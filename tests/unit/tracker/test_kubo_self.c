#include "tests/lib/unit.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tracker/kubo.h"

static const char *const lines[] = {
	"/ip4/127.0.0.1/tcp/4001",  "/ip4/169.254.1.1/tcp/4001",
	"/ip4/0.0.0.0/tcp/4001",    "/ip4/224.0.0.1/udp/4001",
	"/ip6/::1/tcp/4001",        "/ip6/fe80::1/tcp/4001",
	"/dns4/localhost/tcp/4001", "/p2p/12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN",
	"/ip4/10.1.2.3/tcp/4001",   "/ip4/192.168.1.1/tcp/4001",
	"/ip6/fd00::1/tcp/4001",    "/ip4/8.8.8.8/udp/4001/quic-v1",
	"/ip6/2600::1/tcp/4001",    "/dns4/example.org/tcp/4001",
};
#define N_LINES (sizeof(lines) / sizeof(lines[0]))
#define N_REACHABLE 6 /* the last ones */

static void fill(struct tracker_kubo *k)
{
	size_t n = 0;

	*k = (struct tracker_kubo){ 0 };
	for (size_t i = 0; i < N_LINES; i++)
		n += (size_t)snprintf(k->addresses + n, sizeof(k->addresses) - n, "%s\n", lines[i]);
}

static void is_line(const struct multiaddr *a, const char *line)
{
	struct buf text = BUF_INIT(0);

	assert_int_equal(0, multiaddr_format(a, &text));
	assert_int_equal(0, buf_terminate(&text));
	assert_string_equal(line, (char *)text.data);
	buf_deinit(&text);
}

TEST(all_addresses_are_told_in_their_order)
{
	struct tracker_kubo k;
	struct multiaddr *v;
	size_t n;

	fill(&k);
	assert_int_equal(0, tracker_kubo_addresses(&k, false, 100, &v, &n));
	assert_int_equal(N_LINES, n);
	for (size_t i = 0; i < n; i++)
		is_line(&v[i], lines[i]);
	free(v);
}

TEST(addresses_of_this_host_alone_are_left_out)
{
	struct tracker_kubo k;
	struct multiaddr *v;
	size_t n;

	fill(&k);
	assert_int_equal(0, tracker_kubo_addresses(&k, true, 100, &v, &n));
	assert_int_equal(N_REACHABLE, n);
	for (size_t i = 0; i < n; i++)
		is_line(&v[i], lines[N_LINES - N_REACHABLE + i]);
	free(v);
}

TEST(there_are_no_more_than_asked_for)
{
	struct tracker_kubo k;
	struct multiaddr *v;
	size_t n;

	fill(&k);
	assert_int_equal(0, tracker_kubo_addresses(&k, true, 2, &v, &n));
	assert_int_equal(2, n);
	free(v);
	assert_int_equal(0, tracker_kubo_addresses(&k, false, 0, &v, &n));
	assert_int_equal(0, n);
	free(v);
}

TEST(the_most_useful_addresses_are_told)
{
	struct tracker_kubo k = { .addresses = "/ip4/172.17.0.1/tcp/1\n/ip4/172.17.0.1/udp/1\n"
					       "/ip4/172.18.0.1/tcp/1\n/ip4/172.18.0.1/udp/1\n"
					       "/ip4/192.168.1.5/tcp/1\n/ip4/8.8.8.8/udp/1\n" };
	static const char *const best[] = { "/ip4/8.8.8.8/udp/1", "/ip4/172.17.0.1/tcp/1",
					    "/ip4/172.18.0.1/tcp/1", "/ip4/192.168.1.5/tcp/1" };
	struct multiaddr *v;
	size_t n;

	assert_int_equal(0, tracker_kubo_addresses(&k, true, 4, &v, &n));
	assert_int_equal(4, n);
	for (size_t i = 0; i < n; i++)
		is_line(&v[i], best[i]);
	free(v);
}

TEST(what_is_no_address_is_left_out)
{
	struct tracker_kubo k = { .addresses = "nonsense\n\n/ip4/8.8.8.8/tcp/1\n/ip4/9.9.9.9/tc" };
	struct multiaddr *v;
	size_t n;

	assert_int_equal(0, tracker_kubo_addresses(&k, false, 100, &v, &n));
	assert_int_equal(1, n);
	is_line(&v[0], "/ip4/8.8.8.8/tcp/1");
	free(v);
}

TEST(a_peer_id_is_told_where_it_is_one)
{
	struct tracker_kubo k = { .id = "12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN" };
	struct peerid id;
	char text[PEERID_TEXT_MAX];

	tracker_kubo_peer(&k, &id);
	peerid_format(&id, text);
	assert_string_equal(k.id, text);
	snprintf(k.id, sizeof(k.id), "0OIl");
	tracker_kubo_peer(&k, &id);
	assert_int_equal(0, id.len);
	k.id[0] = '\0';
	tracker_kubo_peer(&k, &id);
	assert_int_equal(0, id.len);
}
