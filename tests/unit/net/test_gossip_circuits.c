/* What gossip sends into circuits. Peer 1 is the relay of the circuits to all other peers. */
#include "tests/lib/unit.h"

#include <string.h>

#include "tests/unit/net/gossip_fixture.h"

static void start(struct router *r, unsigned d_factor, unsigned peers)
{
	router_start_among(r, d_factor, peers);
	for (unsigned peer = 2; peer <= peers; peer++)
		r->relay_of[peer] = 1;
}

/* Publishes a metric, and returns the number of peers that were sent it. */
static size_t publish(struct router *r)
{
	size_t reached = 0;

	assert_int_equal(0, gossip_publish_latest(r->g, METRICS, "ping", r->now + 30000, "a", 1,
						  r->now, &reached));
	return reached;
}

ROUTER_TEST(our_metric_goes_only_to_the_relay_of_all_other_peers, start(r, 4, 3))
{
	assert_int_equal(1, publish(r));
	assert_string_equal("1:msg 0.1000=a;", router_sent(r));
}

ROUTER_TEST(our_metric_goes_to_all_if_a_second_copy_could_overtake_it, start(r, 4, 3))
{
	r->relay_of[3] = 0;
	assert_int_equal(3, publish(r));
}

ROUTER_TEST(our_metric_goes_to_all_if_the_relay_does_not_get_it, start(r, 4, 3))
{
	assert_int_equal(0, router_feed(r, 1, "prune " METRICS " 60"));
	assert_int_equal(2, publish(r));
	gossip_peer_down(r->g, &fixture_identity(1)->id);
	assert_int_equal(2, publish(r));
}

ROUTER_TEST(our_metric_goes_to_all_with_flood_publish, start(r, 4, 3))
{
	r->g->cfg.flood_publish = true;
	assert_int_equal(3, publish(r));
}

ROUTER_TEST(a_metric_from_a_relay_is_not_forwarded_into_its_circuits, start(r, 4, 4))
{
	r->relay_of[4] = 0;
	assert_int_equal(0, router_feed_message(r, 1, 1, 7, METRICS, "a"));
	assert_string_equal("4:msg 1.7=a;", router_sent(r));
	assert_int_equal(0, router_feed_message(r, 4, 4, 7, METRICS, "b"));
	assert_string_equal("1:msg 4.7=b;2:msg 4.7=b;3:msg 4.7=b;", router_sent(r));
}

ROUTER_TEST(nothing_is_left_to_a_relay_while_a_member_is_no_neighbour, start(r, 4, 3))
{
	r->lacks_neighbour = true;
	assert_int_equal(3, publish(r));
	router_sent(r);
	assert_int_equal(0, router_feed_message(r, 1, 1, 7, METRICS, "a"));
	assert_string_equal("2:msg 1.7=a;3:msg 1.7=a;", router_sent(r));
}

ROUTER_TEST(heads_are_not_left_to_a_relay, start(r, 4, 2))
{
	assert_int_equal(0, gossip_publish(r->g, HEADS, "a", 1, r->now, NULL));
	assert_string_equal("1:msg 0.1000=a;2:msg 0.1000=a;", router_sent(r));
	assert_int_equal(0, router_feed_message(r, 1, 1, 7, HEADS, "b"));
	assert_string_equal("2:msg 1.7=b;", router_sent(r));
}

ROUTER_TEST(a_peer_that_connects_by_a_circuit_gets_the_latest_metrics, start(r, 4, 2))
{
	publish(r);
	r->relay_of[3] = 1;
	assert_int_equal(0, router_up(r, 3));
	assert_int_equal(0, router_feed(r, 3, "+" METRICS));
	assert_non_null(strstr(router_sent(r), "3:+" METRICS " msg 0.1000=a;"));
}

ROUTER_TEST(nothing_is_left_to_a_relay_whose_mesh_may_lack_a_peer, start(r, 1, 5))
{
	assert_int_equal(5, publish(r));
}

ROUTER_TEST(nothing_is_left_to_a_relay_among_many_peers, start(r, 4, GOSSIP_FEW + 1))
{
	assert_int_equal(0, router_feed_message(r, 1, 1, 7, METRICS, "a"));
	assert_non_null(strstr(router_sent(r), "2:msg 1.7=a;"));
}
