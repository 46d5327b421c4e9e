#include "tests/lib/unit.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/cluster/members_fixture.h"
#include "tracker/kubo.h"

/* Describes a peer: "1ac" is alive and connected, "1t" is trusted. */
static bool list_one(void *arg, const struct member *m)
{
	char *text = arg;
	size_t at = strlen(text);

	snprintf(text + at, 64 - at, "%u%s%s%s ", fix_number(&m->peer), m->alive ? "a" : "",
		 m->connected ? "c" : "", m->trusted ? "t" : "");
	return true;
}

static void assert_members(struct fix *f, const char *expected)
{
	char text[64] = "";

	members_each(f->m, list_one, text);
	assert_string_equal(expected, text);
}

static void copy_member(void *arg, const struct member *m)
{
	struct member *to = arg;

	*to = *m; /* valid until the next event */
}

static struct member member(struct fix *f, unsigned i)
{
	const struct peerid id = fix_peer(i);
	struct member m = { 0 };

	assert_true(members_find(f->m, &id, copy_member, &m));
	return m;
}

static void copy_metric(void *arg, const struct metric *metric)
{
	*(struct metric *)arg = *metric;
}

/* ---- tests ---- */

TEST_WITH(a_peer_is_a_member_while_it_is_alive_or_connected, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_net.trusted = 1u << 2;
	fix_ping(2, 30);
	fix_up(1);
	assert_members(f, "1c 2at ");
	fix_tick(1);
	assert_members(f, "1ac 2at "); /* a connected peer counts as alive */
	fix_tick(30);
	assert_members(f, "1c ");
	fix_down(1);
	fix_tick(1);
	assert_members(f, "");
	assert_string_equal("+2 +1 -1 -2 bye2 bye1 ", f->told);
}

TEST_WITH(a_peer_that_was_seen_counts_for_two_intervals_of_pings, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	f->config.monitor_ping_interval_ms = 2000;
	fix_up(1);
	fix_tick(4);
	assert_members(f, "1ac ");
	fix_tick(1);
	assert_members(f, "1c ");
}

TEST_WITH(a_member_that_talks_to_us_is_alive_while_its_ping_is_late, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_ping(1, 30);
	fix_up(1);
	for (unsigned i = 0; i < 60; i++) {
		fix_net.bytes++;
		fix_tick(1);
	}
	assert_members(f, "1ac ");
	for (unsigned i = 0; i < 11; i++) /* its host is lost */
		fix_tick(1);
	assert_members(f, "1c ");
	fix_ping(1, 30);
	for (unsigned i = 0; i < 105;
	     i++) { /* it still sends data, but no longer publishes pings */
		fix_net.bytes++;
		fix_tick(1);
	}
	assert_members(f, "1c ");
}

TEST_WITH(members_are_listed_in_the_order_of_their_ids_and_we_are_none, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_ping(9, 30);
	fix_ping(FIX_SELF, 30);
	fix_ping(1, 30);
	fix_ping(4, 30);
	assert_members(f, "1a 4a 9a ");
}

TEST_WITH(a_living_member_is_kept_connected_where_it_is_trusted, fix_setup, fix_teardown)
{
	fix_net.trusted = 1u << 3;
	fix_ping(3, 30);
	fix_ping(4, 30);
	assert_int_equal(1u << 3, fix_net.kept);
}

TEST_WITH(metrics_are_left_to_relays_only_while_all_members_are_connected, fix_setup, fix_teardown)
{
	const struct gossip_topic *topic = &fix_net.topic;

	fix_up(1);
	assert_true(topic->are_all_neighbours(topic->arg));
	fix_ping(2, 30);
	assert_false(topic->are_all_neighbours(topic->arg));
	fix_up(2);
	assert_true(topic->are_all_neighbours(topic->arg));
}

TEST_WITH(a_member_is_asked_when_it_comes_and_every_thirty_seconds, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_up(1);
	assert_int_equal(1, fix_net.n_requests);
	fix_tick(31);
	assert_int_equal(1, fix_net.n_requests); /* the first request is still in progress */
	fix_answered(0, 1);
	fix_tick(29);
	assert_int_equal(1, fix_net.n_requests);
	fix_tick(2);
	assert_int_equal(2, fix_net.n_requests);
	assert_members(f, "1c ");
}

TEST_WITH(where_a_member_is_that_is_not_connected_the_others_are_asked_soon, fix_setup,
	  fix_teardown)
{
	fix_net.trusted = 1u << 1 | 1u << 2;
	fix_up(1);
	fix_answered(0, 1);
	fix_ping(2, 3600);
	fix_tick(1);
	assert_int_equal(1, fix_net.n_requests);
	fix_tick(2);
	assert_int_equal(2, fix_net.n_requests);
	fix_answered(1, 1);
	fix_tick(3);
	assert_int_equal(2, fix_net.n_requests);
	fix_tick(1);
	assert_int_equal(3, fix_net.n_requests);
	fix_answered(2, 1);
	fix_up(2);
	fix_answered(3, 2);
	fix_tick(20);
	assert_int_equal(4, fix_net.n_requests);
}

TEST_WITH(a_peer_that_arrives_makes_us_publish_nothing_to_the_others, fix_setup, fix_teardown)
{
	unsigned before = fix_net.published;

	fix_up(1);
	fix_up(2);
	assert_int_equal(before, fix_net.published);
}

/* Publishes the metrics that are due, and returns the seconds for which our queue length is valid.
 */
static int64_t pinqueue_lifetime_s(struct fix *f)
{
	const struct peerid self = fix_peer(FIX_SELF);
	struct metric metric;

	fix_tick(1);
	members_kubo_worked(f->m, 1);
	assert_true(monitor_find(members_monitor(f->m), "pinqueue", &self, copy_metric, &metric));
	return (metric.expire_ns - metric.received_ns) / NS_PER_S;
}

TEST_WITH(metrics_last_only_while_all_members_are_connected_pinfs_peers, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	assert_int_equal(30, pinqueue_lifetime_s(f));
	fix_up(1);
	assert_int_equal(630, pinqueue_lifetime_s(f));
	fix_ping(2, 30);
	assert_int_equal(30, pinqueue_lifetime_s(f));
	fix_up(2);
	assert_int_equal(630, pinqueue_lifetime_s(f));
	fix_net.agent = "ipfs-cluster/1.1.6";
	fix_up(3);
	assert_int_equal(30, pinqueue_lifetime_s(f));
}

TEST_WITH(a_peer_of_the_reference_has_time_to_start_before_it_is_asked, fix_setup, fix_teardown)
{
	fix_net.agent = "github.com/ipfs-cluster/ipfs-cluster@v1.1.6";
	fix_up(1);
	fix_tick(2);
	assert_int_equal(0, fix_net.n_requests);
	fix_tick(1);
	assert_int_equal(1, fix_net.n_requests);
	fix_answered(0, 1);
}

TEST_WITH(what_it_said_is_shown_with_its_time, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct member m;
	json_t *id;

	fix_up(1);
	m = member(f, 1);
	assert_int_equal(0, m.id_len);
	assert_string_equal("pinfs/1", m.agent);
	fix_now_ns += NS_PER_S;
	fix_answered(0, 1);
	fix_tick(1);
	m = member(f, 1);
	id = rpc_id_json_of(m.id, m.id_len);
	assert_string_equal("name", json_string_value(json_object_get(id, "peername")));
	json_decref(id);
	assert_int_equal(fix_now_ns - NS_PER_S, m.id_ns);
	assert_int_equal(7, m.rtt_ms);
	assert_string_equal("", m.error);
}

TEST_WITH(a_failed_question_is_told_and_the_old_answer_stays, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct member m;

	fix_up(1);
	fix_answered(0, 1);
	fix_tick(31);
	fix_done(1, -ETIMEDOUT, "no answer");
	m = member(f, 1);
	assert_string_equal("no answer", m.error);
	assert_true(m.id_len > 0);
	fix_tick(31);
	fix_answered(2, 1);
	assert_string_equal("", member(f, 1).error);
}

TEST_WITH(an_answer_in_the_name_of_another_counts_for_nothing, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_up(1);
	fix_answered(0, 2);
	assert_int_equal(0, member(f, 1).id_len);
	assert_string_equal("", f->told);
	assert_int_equal(0, fix_net.learnt);
}

/* Delivers an ID from a cluster of @peers members with eight addresses each; the sender's name
 * has @n bytes. */
static void answer_of_many(unsigned peers, size_t n)
{
	static char name[MEMBERS_ID_MAX];
	struct multiaddr *at = calloc(8 * peers, sizeof(*at));
	struct peerid *members = calloc(peers, sizeof(*members));
	const struct rpc_id said = { .peer = fix_peer(1),
				     .peername = { .p = name, .n = n },
				     .cluster_peers = members,
				     .n_cluster_peers = peers,
				     .cluster_peers_addresses = at,
				     .n_cluster_peers_addresses = 8 * peers };
	const struct gorpc_handler *h = &fix_net.requests[0].handler;
	struct buf out = BUF_INIT(0);

	assert_true(at && members);
	memset(name, 'n', n);
	for (unsigned i = 0; i < 8 * peers; i++) {
		members[i / 8] = fix_peer(i / 8 % 32);
		at[i] = fix_net.own;
		assert_int_equal(0, multiaddr_add_peerid(&at[i], &members[i / 8]));
	}
	assert_int_equal(0, rpc_id_encode(&said, &out));
	h->value(h->arg, out.data, out.len);
	buf_deinit(&out);
	free(members);
	free(at);
}

TEST_WITH(an_answer_is_as_long_as_that_of_a_large_cluster_at_most, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_up(1);
	answer_of_many(1, MEMBERS_ID_MAX);
	assert_int_equal(0, member(f, 1).id_len);
	assert_string_equal("", f->told);
	answer_of_many(500, 9);
	assert_true(member(f, 1).id_len > 200000);
	assert_string_equal("say1 ", f->told);
}

TEST_WITH(answers_are_passed_on_until_the_peer_is_forgotten, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_up(1);
	fix_answered(0, 1);
	fix_tick(31);
	fix_answered(1, 1);
	fix_down(1);
	fix_tick(31);
	assert_string_equal("say1 say1 bye1 ", f->told);
}

TEST_WITH(a_member_whose_kubo_was_down_is_asked_when_its_ping_names_it, fix_setup, fix_teardown)
{
	fix_net.lacks_kubo = true;
	fix_up(1);
	fix_answered(0, 1);
	fix_net.lacks_kubo = false;
	fix_ping(1, 30);
	fix_tick(1);
	assert_int_equal(2, fix_net.n_requests);
	fix_answered(1, 1);
	fix_ping(1, 30);
	fix_tick(1);
	assert_int_equal(2, fix_net.n_requests);
}

/* Lets peer 1 send pings until it is asked for its ID, and returns after how many seconds. */
static unsigned await_request(void)
{
	const size_t n = fix_net.n_requests;
	unsigned seconds = 0;

	for (; fix_net.n_requests == n && seconds < 1000; seconds++) {
		fix_ping(1, 30);
		fix_tick(1);
	}
	return seconds;
}

/* Does the same, and answers. */
static unsigned answer_next_request(void)
{
	const unsigned seconds = await_request();

	fix_answered(fix_net.n_requests - 1, 1);
	return seconds;
}

/* Connects a healthy pinfs peer to a resting one, and answers the requests that this causes. */
static void rest_beside_a_healthy_member(void)
{
	fix_net.ping = "{\"ipfs_id\":\"12D3KooW\",\"ipfs_up\":true}";
	fix_net.is_resting = true;
	fix_up(1);
	fix_answered(0, 1);
	assert_int_equal(5, answer_next_request());
}

TEST_WITH(a_resting_peer_asks_a_healthy_member_rarely_until_it_works, fix_setup, fix_teardown)
{
	rest_beside_a_healthy_member();
	assert_int_equal(330, answer_next_request());
	fix_ping(1, 200);
	fix_tick(100);
	fix_net.is_resting = false;
	assert_int_equal(1, answer_next_request());
	assert_int_equal(30, answer_next_request());
}

TEST_WITH(a_member_is_asked_at_once_when_its_kubo_fails_or_returns, fix_setup, fix_teardown)
{
	rest_beside_a_healthy_member();
	fix_net.ping = "{\"ipfs_id\":\"12D3KooW\",\"ipfs_up\": false}";
	fix_net.lacks_kubo = true;
	assert_int_equal(1, answer_next_request());
	assert_int_equal(30, answer_next_request());
	fix_net.ping = "{\"ipfs_id\":\"12D3KooW\",\"ipfs_up\":true}";
	fix_net.lacks_kubo = false;
	assert_int_equal(1, answer_next_request());
	assert_int_equal(330, answer_next_request());
}

TEST_WITH(a_resting_peer_keeps_asking_a_member_whose_pings_do_not_report_on_kubo, fix_setup,
	  fix_teardown)
{
	rest_beside_a_healthy_member();
	fix_net.ping = NULL;
	assert_int_equal(30, answer_next_request());
}

TEST_WITH(a_resting_peer_repeats_a_failed_request_as_usual, fix_setup, fix_teardown)
{
	rest_beside_a_healthy_member();
	await_request();
	fix_done(fix_net.n_requests - 1, -ETIMEDOUT, "timed out");
	assert_int_equal(30, answer_next_request());
}

TEST_WITH(a_resting_peer_asks_again_after_the_members_have_changed, fix_setup, fix_teardown)
{
	rest_beside_a_healthy_member();
	fix_ping(2, 3600);
	assert_int_equal(5, answer_next_request());
	assert_int_equal(330, answer_next_request());
	for (unsigned i = 10; i < 20; i++) /* Among many members, the requests keep their pace. */
		fix_ping(i, 3600);
	assert_int_equal(30, answer_next_request());
}

TEST_WITH(addresses_that_it_told_of_are_learnt_where_it_is_trusted, fix_setup, fix_teardown)
{
	fix_up(1);
	fix_answered(0, 1);
	assert_int_equal(0, fix_net.learnt);
	fix_net.trusted = 1u << 2;
	fix_up(2);
	fix_answered(1, 2);
	assert_int_equal(1u << 3, fix_net.learnt);
}

TEST_WITH(a_member_that_a_trusted_one_names_is_dialled_where_we_have_not_heard_of_it, fix_setup,
	  fix_teardown)
{
	fix_net.trusted = 1u << 2;
	fix_up(2);
	fix_answered(0, 2);
	assert_int_equal(0, fix_net.dialled); /* peer 3 is not trusted */
	fix_net.trusted |= 1u << 3;
	fix_tick(31);
	fix_answered(1, 2);
	assert_int_equal(1u << 3, fix_net.dialled);
	fix_net.dialled = 0;
	fix_ping(3, 60);
	fix_tick(31);
	fix_answered(2, 2);
	assert_int_equal(0, fix_net.dialled);
}

static size_t asked_within(unsigned seconds)
{
	size_t before = fix_net.n_requests;

	for (unsigned i = 0; i < seconds; i++) {
		fix_tick(1);
		for (size_t k = before; k < fix_net.n_requests; k++)
			fix_net.requests[k].handler.done(fix_net.requests[k].handler.arg,
							 &(struct gorpc_result){ 0 });
	}
	return fix_net.n_requests - before;
}

TEST_WITH(among_many_members_no_more_questions_are_asked_than_among_few, fix_setup, fix_teardown)
{
	for (unsigned i = 8; i < 31; i++)
		fix_ping(i, 3600);
	fix_up(1);
	fix_answered(0, 1);
	/* With 24 members, each is asked once in 54 to 90 s. */
	assert_int_equal(0, asked_within(53));
	assert_int_equal(1, asked_within(38));
}

TEST_WITH(a_loopback_address_that_another_machine_tells_is_not_learnt, fix_setup, fix_teardown)
{
	assert_int_equal(0, multiaddr_parse("/ip4/127.0.0.1/tcp/9096", 23, &fix_net.own, NULL));
	fix_net.trusted = 1u << 2;
	fix_up(2);
	fix_answered(0, 2);
	assert_int_equal(0, fix_net.learnt);
	fix_net.here = true;
	fix_tick(31);
	fix_answered(1, 2);
	assert_int_equal(1u << 3, fix_net.learnt);
}

/* Returns the state of the network for a peer with this address. */
static struct cluster_network network_at(struct fix *f, const char *address)
{
	struct cluster_network n;

	assert_int_equal(0, multiaddr_parse(address, strlen(address), &fix_net.own, NULL));
	fix_tick(3);
	net_state_get(members_net(f->m), &n);
	return n;
}

TEST_WITH(a_peer_behind_nat_is_told_what_to_announce, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_net.trusted = 1u << 1;
	fix_up(1);
	assert_string_equal("", network_at(f, "/ip4/192.168.1.5/tcp/9096").behind_nat);
	fix_net.behind_nat = true;
	assert_string_equal("[\"/ip4/203.0.113.7/tcp/9096\", \"/ip4/192.168.1.5/tcp/9096\"]",
			    network_at(f, "/ip4/192.168.1.5/tcp/9096").behind_nat);
	assert_string_equal("", network_at(f, "/ip4/203.0.113.7/tcp/9096").behind_nat);
	assert_string_not_equal("", network_at(f, "/ip6/2a01:db8::5/tcp/9096").behind_nat);
	fix_net.reached =
	    true; /* the router forwards the port, and other peers know the public address */
	assert_string_equal("", network_at(f, "/ip4/192.168.1.5/tcp/9096").behind_nat);
}

TEST_WITH(members_without_an_address_that_can_be_dialled_are_named, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct cluster_network n;

	fix_ping(2, 60);
	assert_int_equal(0, network_at(f, "/ip4/192.0.2.1/tcp/9096").n_unspoken);
	n = network_at(f, "/ip4/192.0.2.1/tcp/9096/ws");
	assert_int_equal(1, n.n_unspoken);
	assert_int_equal(2, fix_number(&n.unspoken[0]));
	fix_up(2); /* a connected peer has dialled us */
	assert_int_equal(0, network_at(f, "/ip4/192.0.2.1/tcp/9096/ws").n_unspoken);
	fix_net.cloned = 1;
	assert_int_equal(1, network_at(f, "/ip4/192.0.2.1/tcp/9096").n_cloned);
}

TEST_WITH(garbage_on_the_topic_makes_no_member, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	const struct peerid id = fix_peer(1);

	fix_net.topic.message(fix_net.topic.arg, &id, &id, (const uint8_t *)"\xff\x01", 2);
	assert_members(f, "");
}

TEST_WITH(nobody_is_made_a_member_by_another, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	const struct peerid id = fix_peer(2);

	fix_ping_by(1, 2, 30);
	assert_members(f, "");
	assert_false(monitor_is_alive(members_monitor(f->m), &id, fix_now_ns));
}

/* Delivers pings of MEMBERS_MAX authors and of one more; returns the last author. */
static struct peerid flood(void)
{
	struct metric m = { .name = "ping",
			    .name_len = 4,
			    .value = "",
			    .expire_ns = fix_now_ns + 3600 * NS_PER_S,
			    .valid = true };

	for (unsigned i = 0; i <= MEMBERS_MAX; i++) {
		const uint8_t key[32] = { 31, (uint8_t)(i >> 8), (uint8_t)i };
		struct buf out = BUF_INIT(0);

		peerid_from_ed25519(key, &m.peer);
		assert_int_equal(0, metric_encode(&m, &out));
		fix_net.topic.message(fix_net.topic.arg, &m.peer, &m.peer, out.data, out.len);
		buf_deinit(&out);
	}
	return m.peer;
}

static size_t alive(struct fix *f)
{
	const struct peerid self = fix_peer(FIX_SELF);
	struct peerid *v;
	size_t n;

	assert_int_equal(0,
			 monitor_members(members_monitor(f->m), "ping", &self, fix_now_ns, &v, &n));
	free(v);
	return n - 1;
}

TEST_WITH(there_are_only_so_many_members, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	const struct peerid last = flood();

	assert_false(members_find(f->m, &last, copy_member, &(struct member){ 0 }));
	assert_int_equal(MEMBERS_MAX, alive(f));
}

TEST_WITH(whoever_is_trusted_or_connected_finds_a_place_among_invented_ones, fix_setup,
	  fix_teardown)
{
	struct fix *f = *state;

	fix_net.trusted = 1u << 2;
	flood();
	fix_up(1);
	fix_ping(2, 30);
	fix_ping(3, 30);
	fix_tick(1);
	assert_true(member(f, 1).alive);
	assert_true(member(f, 2).alive);
	assert_int_equal(MEMBERS_MAX, alive(f));
	flood();
	assert_true(member(f, 1).alive);
	assert_true(member(f, 2).alive);
}

TEST_WITH(how_full_kubo_is_is_told_while_it_is_there_and_known, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	unsigned before = fix_net.published;

	fix_kubo = (struct tracker_kubo){ .up = true, .repo = { 1, 3 }, .repo_ns = fix_now_ns };
	members_publish_disk(f->m);                      /* the values are older than the outage */
	assert_int_equal(before + 1, fix_net.published); /* the ping alone */
	fix_kubo.repo_known = true;
	members_publish_disk(f->m);
	assert_int_equal(before + 3, fix_net.published);
	fix_kubo.up = false;
	members_publish_disk(f->m);
	assert_int_equal(before + 4, fix_net.published);
	fix_kubo.up = true;
	fix_now_ns += 60 * NS_PER_S; /* Kubo hangs: its last values are too old */
	members_publish_disk(f->m);
	assert_int_equal(before + 5, fix_net.published);
}

TEST_WITH(every_so_often_that_kubo_worked_our_metrics_are_told, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	unsigned before = fix_net.published;

	for (int i = 0; i < 3; i++)
		members_kubo_worked(f->m, 0);
	members_kubo_worked(f->m, 2);
	assert_int_equal(before, fix_net.published);
	members_kubo_worked(f->m, 2);
	assert_int_equal(before + 1,
			 fix_net.published); /* the queue length; no tags are configured */
	assert_int_equal(1, fix_net.asked_repo);
}

TEST_WITH(the_network_is_looked_at_as_time_goes_by, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct buf own = BUF_INIT(0), others = BUF_INIT(0);
	struct cluster_network n;
	struct peerid self;

	fix_net.trusted = 1u << 1 | 1u << 2;
	fix_up(1);
	fix_ping(2, 30);
	fix_net.bad_tokens = 3;
	fix_tick(3);
	net_state_get(members_net(f->m), &n);
	assert_int_equal(1, n.announced);
	assert_int_equal(1, n.connected);
	assert_int_equal(2, n.trusted_known);
	assert_int_equal(1, n.trusted_connected);
	assert_int_equal(fix_now_ns, n.other_secret_ns);
	assert_int_equal(0, net_state_addresses(members_net(f->m), &own, &others));
	assert_int_equal(sizeof(struct multiaddr), own.len);
	assert_int_equal(0, multiaddr_peerid((const void *)own.data, &self));
	/* Of the three known peers, two are members. */
	assert_int_equal(2 * own.len, others.len);
	buf_deinit(&own);
	buf_deinit(&others);
}

static int64_t unheard_since(struct fix *f)
{
	struct cluster_network n;

	fix_tick(3);
	net_state_get(members_net(f->m), &n);
	return n.unheard_ns;
}

TEST_WITH(since_when_no_trusted_peer_is_of_our_cluster_is_known, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	int64_t since;

	fix_up(1); /* peer 3 is not trusted */
	assert_int_equal(0, unheard_since(f));
	fix_net.trusted = 1u << 1;
	since = unheard_since(f);
	assert_int_equal(fix_now_ns, since);
	assert_int_equal(since, unheard_since(f));
	fix_net.listeners = 1;
	assert_int_equal(0, unheard_since(f));
	fix_net.listeners = 0;
	since = unheard_since(f);
	assert_int_equal(fix_now_ns, since);
}

struct reader {
	struct members *m;
	unsigned absent;
	atomic_bool done;
};

static void count_absent(void *arg, const struct member *m)
{
	*(unsigned *)arg += !m->present;
}

static void *look_often(void *arg)
{
	const struct peerid id = fix_peer(1);
	struct reader *r = arg;

	for (unsigned i = 0; i < 10000; i++)
		members_find(r->m, &id, count_absent, &r->absent);
	r->done = true;
	return NULL;
}

TEST_WITH(who_is_in_the_peerset_is_never_absent_for_another_thread, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct reader r = { .m = f->m };
	pthread_t thread;

	fix_net.in_peerset = true;
	fix_ping(1, 30);
	fix_tick(0);
	assert_int_equal(0, pthread_create(&thread, NULL, look_often, &r));
	while (!r.done)
		fix_tick(0);
	pthread_join(thread, NULL);
	assert_int_equal(0, r.absent);
}

static void copy_value(void *ret, const struct metric *metric)
{
	snprintf(ret, 16, "%.*s", (int)metric->value_len, metric->value);
}

static void expect_ping(const struct fix *f, unsigned i, const char *expected)
{
	const struct peerid peer = fix_peer(i);
	char value[16] = "";

	monitor_find(members_monitor(f->m), MONITOR_PING, &peer, copy_value, value);
	assert_string_equal(expected, value);
}

TEST_WITH(an_overtaken_ping_counts_only_if_it_is_newer_even_if_a_clock_is_days_ahead, fix_setup,
	  fix_teardown)
{
	static const int64_t ahead_s[] = { 0, INT64_C(13) * 24 * 3600 };

	for (unsigned i = 1; i <= 2; i++) {
		fix_net.ping = "{\"n\":2}";
		fix_ping(i, ahead_s[i - 1] + 30);
		fix_up(i);
		fix_tick(2);
		fix_net.ping = "{\"n\":1}";
		fix_late_ping(i, ahead_s[i - 1] + 20);
		expect_ping(*state, i, "{\"n\":2}");
		fix_net.ping = "{\"n\":3}";
		fix_late_ping(i, ahead_s[i - 1] + 40);
		expect_ping(*state, i, "{\"n\":3}");
	}
}
