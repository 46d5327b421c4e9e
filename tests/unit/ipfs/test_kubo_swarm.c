#include "tests/lib/unit.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ipfs/kubo_swarm.h"
#include "tests/unit/ipfs/kubo_fixture.h"
#include "util/container.h"

#define PEER_A "12D3KooWAiuDqrAu34MJemTVcjU4AtGeryEYP7BRcPRvQtkK87sm"
#define PEER_B "QmYyQSo1c1Ym7orWxLYvCrM2EmxFTANf8wXmmE7DWjhx5N"

TEST_WITH(swarm_connect_sends_all_addresses_of_one_node_escaped, fix_setup, fix_teardown)
{
	static const struct http_fake_step steps[] = {
		{ FAKE_HEAD, .n = 200 },
		{ FAKE_CHUNK, "{\"Strings\":[\"connect 12D3 success\"]}\n" },
		{ FAKE_END },
	};
	struct fix *f = *state;
	struct got g = { .f = f };
	const char *text[] = { "/ip4/127.0.0.1/tcp/4001/p2p/" PEER_A,
			       "/ip4/127.0.0.1/tcp/2/p2p/" PEER_B, "/ip4/127.0.0.1/tcp/3",
			       "/ip6/::1/tcp/1/p2p/" PEER_A };
	struct multiaddr v[4];

	http_fake_route(f->fake, "/api/v0/swarm/connect", steps);
	fix_open(f);
	for (size_t i = 0; i < ARRAY_LEN(v); i++)
		assert_int_equal(multiaddr_parse(text[i], strlen(text[i]), &v[i], NULL), 0);
	assert_int_equal(kubo_swarm_connect(f->kubo, v, ARRAY_LEN(v), got_done, &g, NULL), 0);
	wants_ok(&g);
	wants_request(f, "swarm/connect?arg=%2Fip4%2F127.0.0.1%2Ftcp%2F4001%2Fp2p%2F" PEER_A
			 "&arg=%2Fip6%2F%3A%3A1%2Ftcp%2F1%2Fp2p%2F" PEER_A);
}

TEST_WITH(a_probe_succeeds_only_if_the_node_itself_has_answered, fix_setup, fix_teardown)
{
	static char body[4096];
	static const struct http_fake_step steps[] = {
		{ FAKE_HEAD, .n = 500 },
		{ FAKE_CHUNK, body },
		{ FAKE_END },
	};
	const char *const ids[] = { PEER_A, PEER_B };
	struct fix *f = *state;
	struct multiaddr address;
	struct peerid node;

	snprintf(body, sizeof(body),
		 "{\"Message\":\"" PEER_B "%3000s: peer id mismatch: expected X, but remote key "
		 "matches " PEER_A "\",\"Code\":0,\"Type\":\"error\"}\n",
		 "other failures");
	http_fake_route(f->fake, "/api/v0/swarm/connect", steps);
	fix_open(f);
	multiaddr_from_tcp((const uint8_t[]){ 127, 0, 0, 1 }, 4, 4001, &address);
	for (size_t i = 0; i < ARRAY_LEN(ids); i++) {
		struct got g = { .f = f };

		assert_int_equal(peerid_parse(ids[i], strlen(ids[i]), &node, NULL), 0);
		assert_int_equal(kubo_swarm_probe(f->kubo, &address, 1, &node, got_done, &g, NULL),
				 0);
		fix_wait(f, &g.done);
		assert_int_equal(g.status, i == 0 ? 0 : -EREMOTEIO);
	}
}

static void got_listener(void *arg, int status, const struct multiaddr *address,
			 const struct err *e)
{
	static const char loopback[] = "/ip6/::1/tcp/4002";
	struct multiaddr wanted;

	assert_int_equal(multiaddr_parse(loopback, strlen(loopback), &wanted, NULL), 0);
	assert_true(multiaddr_equal(address, &wanted));
	got_done(arg, status, e);
}

TEST_WITH(the_listener_is_a_plain_tcp_port_and_preferably_on_loopback, fix_setup, fix_teardown)
{
	static const struct http_fake_step steps[] = {
		{ FAKE_HEAD, .n = 200 },
		{ FAKE_CHUNK, "{\"Strings\":[1,\"/ip4/0.0.0.0/tcp/1\",\"/ip4/10.0.0.1/tcp/2\","
			      "\"/ip4/127.0.0.1/tcp/3/ws\",\"/ip4/127.0.0.1/udp/4/quic-v1\","
			      "\"/ip6/::1/tcp/4002\",\"/p2p-circuit\"]}\n" },
		{ FAKE_END },
	};
	struct fix *f = *state;
	struct got g = { .f = f };

	http_fake_route(f->fake, "/api/v0/swarm/addrs/listen", steps);
	fix_open(f);
	assert_int_equal(kubo_swarm_listener(f->kubo, got_listener, &g, NULL), 0);
	wants_ok(&g);
}

TEST_WITH(one_ping_is_sent_and_all_values_of_the_response_are_accepted, fix_setup, fix_teardown)
{
	static const struct http_fake_step steps[] = {
		{ FAKE_HEAD, .n = 200 },
		{ FAKE_CHUNK, "{\"Success\":true,\"Time\":0,\"Text\":\"PING\"}\n" },
		{ FAKE_CHUNK, "{\"Success\":false,\"Time\":0,\"Text\":\"Ping error\"}\n" },
		{ FAKE_END },
	};
	struct fix *f = *state;
	struct got g = { .f = f };
	struct peerid node;

	http_fake_route(f->fake, "/api/v0/ping", steps);
	fix_open(f);
	assert_int_equal(peerid_parse(PEER_A, strlen(PEER_A), &node, NULL), 0);
	assert_int_equal(kubo_ping(f->kubo, &node, got_done, &g, NULL), 0);
	wants_ok(&g);
	wants_request(f, "ping?count=1&arg=" PEER_A);
}

TEST_WITH(swarm_disconnect_names_only_the_node, fix_setup, fix_teardown)
{
	static const struct http_fake_step steps[] = {
		{ FAKE_HEAD, .n = 200 },
		{ FAKE_CHUNK, "{\"Strings\":[\"disconnect 12D3 success\"]}\n" },
		{ FAKE_END },
	};
	struct fix *f = *state;
	struct got g = { .f = f };
	struct peerid node;

	http_fake_route(f->fake, "/api/v0/swarm/disconnect", steps);
	fix_open(f);
	assert_int_equal(peerid_parse(PEER_A, strlen(PEER_A), &node, NULL), 0);
	assert_int_equal(kubo_swarm_disconnect(f->kubo, &node, got_done, &g, NULL), 0);
	wants_ok(&g);
	wants_request(f, "swarm/disconnect?arg=/p2p/" PEER_A);
}

TEST_WITH(the_ledger_tells_whether_a_block_has_arrived_from_a_node, fix_setup, fix_teardown)
{
	struct http_fake_step steps[] = {
		{ FAKE_HEAD, .n = 200 },
		{ FAKE_CHUNK, "{\"Sent\":0,\"Recv\":5}\n" },
		{ FAKE_END },
	};
	struct fix *f = *state;
	struct got some = { .f = f }, none = { .f = f }, broken = { .f = f };
	struct peerid node;

	http_fake_route(f->fake, "/api/v0/bitswap/ledger", steps);
	fix_open(f);
	assert_int_equal(peerid_parse(PEER_A, strlen(PEER_A), &node, NULL), 0);
	assert_int_equal(kubo_has_received(f->kubo, &node, got_done, &some, NULL), 0);
	wants_ok(&some);
	wants_request(f, "bitswap/ledger?arg=" PEER_A);

	steps[1] = (struct http_fake_step){ FAKE_CHUNK, "{\"Sent\":5,\"Recv\":0}\n" };
	assert_int_equal(kubo_has_received(f->kubo, &node, got_done, &none, NULL), 0);
	fix_wait(f, &none.done);
	assert_int_equal(none.status, -ENODATA);

	steps[1] = (struct http_fake_step){ FAKE_CHUNK, "{\"Sent\":5}\n" };
	assert_int_equal(kubo_has_received(f->kubo, &node, got_done, &broken, NULL), 0);
	fix_wait(f, &broken.done);
	assert_int_equal(broken.status, -EBADMSG);
}

struct got_bytes {
	struct got got;
	uint64_t bytes;
};

static void on_bytes(void *arg, int status, uint64_t bytes, const struct err *e)
{
	struct got_bytes *result = arg;

	result->bytes = bytes;
	got_done(&result->got, status, e);
}

TEST_WITH(the_bytes_from_a_node_are_read_and_an_invalid_count_is_an_error, fix_setup, fix_teardown)
{
	static const char *const invalid[] = { "{\"TotalOut\":5}\n", "{\"TotalIn\":-1}\n",
					       "{\"TotalIn\":1e30}\n" };
	struct http_fake_step steps[] = {
		{ FAKE_HEAD, .n = 200 },
		{ FAKE_CHUNK, "{\"TotalIn\":4636,\"TotalOut\":4781,\"RateIn\":0,\"RateOut\":0}\n" },
		{ FAKE_END },
	};
	struct fix *f = *state;
	struct got_bytes result = { .got.f = f };
	struct peerid node;

	http_fake_route(f->fake, "/api/v0/stats/bw", steps);
	fix_open(f);
	assert_int_equal(peerid_parse(PEER_A, strlen(PEER_A), &node, NULL), 0);
	assert_int_equal(kubo_bytes_from(f->kubo, &node, on_bytes, &result, NULL), 0);
	wants_ok(&result.got);
	wants_request(f, "stats/bw?peer=" PEER_A);
	assert_int_equal(result.bytes, 4636);

	for (size_t i = 0; i < ARRAY_LEN(invalid); i++) {
		result = (struct got_bytes){ .got.f = f };
		steps[1] = (struct http_fake_step){ FAKE_CHUNK, invalid[i] };
		assert_int_equal(kubo_bytes_from(f->kubo, &node, on_bytes, &result, NULL), 0);
		fix_wait(f, &result.got.done);
		assert_int_equal(result.got.status, -EBADMSG);
	}
}

struct got_wanted {
	struct got got;
	struct cid first;
	size_t n;
};

static void on_wanted(void *arg, int status, const struct cid *blocks, size_t n,
		      const struct err *e)
{
	struct got_wanted *result = arg;

	if (n > 0)
		result->first = blocks[0];
	result->n = n;
	got_done(&result->got, status, e);
}

static struct got_wanted ask_wanted(struct fix *f, struct http_fake_step *chunk, const char *body)
{
	struct got_wanted result = { .got.f = f };

	*chunk = (struct http_fake_step){ FAKE_CHUNK, body };
	assert_int_equal(kubo_wanted_blocks(f->kubo, on_wanted, &result, NULL), 0);
	fix_wait(f, &result.got.done);
	return result;
}

#define WANTED_CID "bafybeiavnu6yrx65froscr4upgbre7dgj7lqtqfintagjzahrezvxcvoym"
#define WANTED_1 ",{\"/\":\"" WANTED_CID "\"}"
#define WANTED_6 WANTED_1 WANTED_1 WANTED_1 WANTED_1 WANTED_1 WANTED_1
#define WANTED_36 WANTED_6 WANTED_6 WANTED_6 WANTED_6 WANTED_6 WANTED_6

TEST_WITH(the_first_supported_blocks_that_kubo_waits_for_are_listed, fix_setup, fix_teardown)
{
	struct http_fake_step steps[] = { { FAKE_HEAD, .n = 200 }, { FAKE_CHUNK }, { FAKE_END } };
	struct fix *f = *state;
	struct got_wanted result;

	http_fake_route(f->fake, "/api/v0/bitswap/wantlist", steps);
	fix_open(f);
	result = ask_wanted(f, &steps[1], "{\"Keys\":[{\"/\":\"other\"}" WANTED_36 "]}\n");
	assert_int_equal(result.got.status, 0);
	assert_int_equal(result.n, KUBO_WANTED_MAX);
	assert_string_equal(cid_text(&result.first).s, WANTED_CID);

	result = ask_wanted(f, &steps[1], "{\"Keys\":null}\n");
	assert_int_equal(result.got.status, 0);
	assert_int_equal(result.n, 0);

	result = ask_wanted(f, &steps[1], "{}\n");
	assert_int_equal(result.got.status, -EBADMSG);
}

#define PEER(id)                                                                                   \
	"{\"Addr\":\"/ip4/10.0.0.1/tcp/4001\",\"Peer\":\"" id "\",\"Identify\":{\"ID\":\"\"}}"

static void peers_say(struct fix *f, struct http_fake_step steps[3], const char *body)
{
	steps[0] = (struct http_fake_step){ FAKE_HEAD, .n = 200 };
	steps[1] = (struct http_fake_step){ FAKE_CHUNK, .text = body };
	steps[2] = (struct http_fake_step){ FAKE_END };
	http_fake_route(f->fake, "/api/v0/swarm/peers", steps);
	fix_open(f);
}

TEST_WITH(swarm_peers_are_reported_in_kubos_order, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct http_fake_step steps[3];
	struct got g = { .f = f };
	char text[PEERID_TEXT_MAX];

	peers_say(f, steps, "{\"Peers\":[" PEER(PEER_B) "," PEER(PEER_A) "]}\n");
	assert_int_equal(kubo_swarm_peers(f->kubo, got_peers, &g, NULL), 0);
	wants_ok(&g);
	wants_request(f, "swarm/peers");
	assert_int_equal(g.n_peers, 2);
	peerid_format(&g.peers[0], text);
	assert_string_equal(text, PEER_B);
	peerid_format(&g.peers[1], text);
	assert_string_equal(text, PEER_A);
}

TEST_WITH(a_kubo_without_connections_has_no_peers, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct http_fake_step steps[3];
	struct got g = { .f = f, .n_peers = 99 };

	peers_say(f, steps, "{\"Peers\":null}\n");
	assert_int_equal(kubo_swarm_peers(f->kubo, got_peers, &g, NULL), 0);
	wants_ok(&g);
	assert_int_equal(g.n_peers, 0);
}

TEST_WITH(invalid_peers_are_an_error, fix_setup, fix_teardown)
{
	static const char *const bodies[] = {
		"{}\n",
		"{\"Peers\":{}}\n",
		"{\"Peers\":[{\"Addr\":\"/ip4/10.0.0.1\"}]}\n",
		"{\"Peers\":[" PEER(PEER_A) "," PEER("nobody") "]}\n",
		"{\"Peers\":null}\n{\"Peers\":null}\n",
		"",
	};
	struct fix *f = *state;
	struct http_fake_step steps[3];

	peers_say(f, steps, "");
	for (size_t i = 0; i < ARRAY_LEN(bodies); i++) {
		struct got g = { .f = f, .n_peers = 99 };

		steps[1].text = bodies[i];
		if (!bodies[i][0])
			steps[1] = (struct http_fake_step){ FAKE_END };
		assert_int_equal(kubo_swarm_peers(f->kubo, got_peers, &g, NULL), 0);
		fix_wait(f, &g.done);
		assert_int_equal(g.status, -EBADMSG);
		assert_int_equal(g.n_peers, 0);
	}
}

/* ---- resolve ---- */

static void resolve_on_cid(void *arg, int status, const struct cid *cid, const struct err *e)
{
	char text[CID_TEXT_MAX + 1] = "";
	struct got *g = arg;

	if (status == 0)
		cid_format(cid, text);
	snprintf(g->text, sizeof(g->text), "%.255s", text);
	got_done(g, status, e);
}

TEST_WITH(a_path_is_resolved_to_a_cid, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct got g = { .f = f };

	fix_serve_text(f, "/api/v0/resolve", "{\"Path\":\"/ipfs/" CID_B "\"}\n");
	assert_int_equal(kubo_resolve(f->kubo, "/ipns/a b", resolve_on_cid, &g, NULL), 0);
	wants_ok(&g);
	wants_request(f, "resolve?arg=%2Fipns%2Fa%20b");
	assert_string_equal(g.text, CID_B);
}

TEST_WITH(a_path_without_a_cid_of_its_own_is_an_error, fix_setup, fix_teardown)
{
	static const struct {
		const char *answer;
		int status;
	} all[] = {
		{ "{\"Path\":\"/ipfs/" CID_B "/field\"}\n", -EINVAL },
		{ "{\"Path\":\"/ipns/example.com\"}\n", -EBADMSG },
		{ "{\"Path\":\"/ipfs/x\"}\n", -EBADMSG },
		{ "{}\n", -EBADMSG },
	};
	struct fix *f = *state;

	fix_serve_text(f, "/api/v0/resolve", "");
	for (size_t i = 0; i < ARRAY_LEN(all); i++) {
		struct got g = { .f = f };

		f->text_steps[1].text = all[i].answer;
		assert_int_equal(kubo_resolve(f->kubo, "/ipfs/x", resolve_on_cid, &g, NULL), 0);
		fix_wait(f, &g.done);
		assert_int_equal(g.status, all[i].status);
	}
}
