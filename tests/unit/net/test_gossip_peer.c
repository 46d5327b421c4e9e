#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "tests/unit/net/gossip_fixture.h"

#define BOTH METRICS " +" HEADS
#define GRAFT_BOTH "graft " METRICS " graft " HEADS

static void start(struct router *r)
{
	router_start(r, 4);
	router_subscribe(r, METRICS);
	router_subscribe(r, HEADS);
}

static const struct peerid *id_of(unsigned peer)
{
	return &fixture_identity(peer)->id;
}

ROUTER_TEST(who_is_subscribed_to_less_leaves_the_meshes, start(r))
{
	assert_int_equal(0, router_up(r, 1));
	assert_int_equal(0, router_feed(r, 1, "+" HEADS));
	assert_int_equal(0, gossip_mesh(r->g, METRICS));
	assert_int_equal(1, gossip_mesh(r->g, HEADS));
	router_sent(r);
	/* It is grafted again as soon as it subscribes. */
	assert_int_equal(0, router_feed(r, 1, "+" METRICS));
	assert_string_equal("1:graft " METRICS ";", router_sent(r));
	assert_int_equal(0, router_feed(r, 1, "-" HEADS));
	assert_int_equal(0, gossip_mesh(r->g, HEADS));
	assert_int_equal(0, gossip_subscribers(r->g, HEADS));
	assert_int_equal(1, gossip_subscribers(r->g, METRICS));
}

ROUTER_TEST(a_stream_opened_again_begins_anew, router_start_among(r, 4, 2))
{
	gossip_peer_down(r->g, id_of(1));
	assert_int_equal(1, gossip_mesh(r->g, METRICS));
	/* Its incoming stream is still open. */
	assert_int_equal(2, gossip_subscribers(r->g, METRICS));
	assert_int_equal(0, router_feed_message(r, 2, 3, 1, METRICS, "a"));
	assert_string_equal("", router_sent(r));
	assert_int_equal(0, router_up(r, 1));
	assert_string_equal("1:+" BOTH ";1:" GRAFT_BOTH ";", router_sent(r));
	/* This also holds without gossip_peer_down in between. */
	assert_int_equal(0, router_up(r, 1));
	assert_string_equal("1:+" BOTH ";1:" GRAFT_BOTH ";", router_sent(r));
	assert_int_equal(2, gossip_mesh(r->g, METRICS));
}

ROUTER_TEST(a_silent_peer_says_anew_what_it_is_subscribed_to, router_start_among(r, 4, 1))
{
	gossip_peer_silent(r->g, id_of(1));
	assert_int_equal(0, gossip_subscribers(r->g, METRICS));
	assert_int_equal(1, gossip_mesh(r->g, METRICS));
	assert_int_equal(0, router_feed(r, 1, "+" HEADS));
	assert_int_equal(0, gossip_subscribers(r->g, METRICS));
	assert_int_equal(0, gossip_mesh(r->g, METRICS));
	assert_int_equal(1, gossip_subscribers(r->g, HEADS));
}

ROUTER_TEST(a_hello_that_is_not_taken_leaves_the_peer_down, start(r))
{
	r->full = true;
	assert_int_equal(-EAGAIN, router_up(r, 1));
	r->full = false;
	router_heartbeat(r);
	assert_string_equal("", router_sent(r));
	assert_int_equal(0, gossip_mesh(r->g, METRICS));
}

ROUTER_TEST(of_too_many_peers_the_last_are_refused, start(r))
{
	struct peerid id;
	uint8_t key[32] = { 0 };

	r->cfg.arg = r;
	r->quiet = true;
	for (unsigned i = 0; i <= GOSSIP_PEERS_MAX; i++) {
		key[0] = (uint8_t)i;
		key[1] = (uint8_t)(i >> 8);
		peerid_from_ed25519(key, &id);
		assert_int_equal(i < GOSSIP_PEERS_MAX ? 0 : -ENOSPC,
				 gossip_peer_up(r->g, &id, false, r->now));
	}
	/* Its frames are ignored. */
	assert_int_equal(0, gossip_feed(r->g, &id, (const uint8_t *)"\x12", 1, r->now, NULL));
	assert_int_equal(1, router_counts(r).dropped);
	/* A peer that disconnects makes room. */
	key[0] = key[1] = 1;
	peerid_from_ed25519(key, &id);
	gossip_peer_down(r->g, &id);
	assert_int_equal(0, router_up(r, 1));
	assert_int_equal(-ENOSPC, router_up(r, 2));
}

ROUTER_TEST(who_is_gone_is_forgotten_at_the_heartbeat, router_start_among(r, 4, 1))
{
	gossip_peer_down(r->g, id_of(1));
	router_heartbeat(r);
	assert_non_null(gossip_peer_find(r->g, id_of(1)));
	gossip_peer_silent(r->g, id_of(1));
	router_heartbeat(r);
	assert_null(gossip_peer_find(r->g, id_of(1)));
	gossip_peer_down(r->g, id_of(1));
	gossip_peer_silent(r->g, id_of(1));
}

/* ---- greetings ---- */

static const char *our_heads;
static unsigned n_delivered;

static void greet(void *arg, const struct peerid *peer, struct buf *out)
{
	assert_int_equal(0, buf_str(out, our_heads));
}

static void count_message(void *arg, const struct peerid *author, const struct peerid *from,
			  const uint8_t *p, size_t n)
{
	n_delivered++;
}

/* Subscribes to HEADS, whose greeting is @our_heads, and connects @peers. */
static void start_greeting(struct router *r, unsigned peers)
{
	const struct gossip_topic t = { .name = HEADS, .message = count_message, .greet = greet };

	our_heads = "";
	n_delivered = 0;
	router_start(r, 4);
	assert_int_equal(0, gossip_subscribe(r->g, &t));
	for (unsigned p = 1; p <= peers; p++) {
		assert_int_equal(0, router_up(r, p));
		assert_int_equal(0, router_feed(r, p, "+" HEADS));
	}
	router_sent(r);
}

/* What is sent when @peer connects and subscribes, after our own subscriptions. */
static const char *arrival(struct router *r, unsigned peer)
{
	assert_int_equal(0, router_up(r, peer));
	router_sent(r);
	assert_int_equal(0, router_feed(r, peer, "+" HEADS));
	return router_sent(r);
}

/* Peer @peer greets us with @data of @author. */
static void be_greeted(struct router *r, unsigned peer, unsigned author, uint64_t seqno,
		       const char *data)
{
	struct buf frame = BUF_INIT(0);

	fixture_write("+" HEADS, &frame);
	fixture_message(author, seqno, HEADS, data, strlen(data), &frame);
	assert_int_equal(0, router_feed_bytes(r, peer, frame.data, frame.len));
	buf_deinit(&frame);
}

ROUTER_TEST(a_peer_that_arrives_is_greeted_whatever_others_say, start_greeting(r, GOSSIP_FEW + 1))
{
	our_heads = "x";
	/* The new peer may trust us and not peer 1. */
	assert_int_equal(0, router_feed_message(r, 1, 1, 1, HEADS, "x"));
	assert_string_equal("20:+" HEADS " msg 0.1000=x;", arrival(r, 20));
	/* The same data keeps its id, so that peers that have it drop it. */
	assert_string_equal("21:+" HEADS " msg 0.1000=x;", arrival(r, 21));
	our_heads = "y";
	assert_string_equal("22:+" HEADS " msg 0.1001=y;", arrival(r, 22));
	assert_int_equal(0, gossip_publish(r->g, HEADS, "z", 1, r->now, NULL));
	our_heads = "z";
	assert_string_equal("23:+" HEADS " msg 0.1002=z;", arrival(r, 23));
	our_heads = "";
	assert_string_equal("", arrival(r, 24));
	/* A peer whose stream broke may have missed messages. */
	our_heads = "z";
	gossip_peer_down(r->g, id_of(20));
	assert_int_equal(0, router_up(r, 20));
	assert_non_null(strstr(router_sent(r), "20:+" HEADS " msg 0.1002=z;"));
}

/* The peer would drop them after the greeting, as earlier messages of the same author. */
ROUTER_TEST(metrics_that_no_peer_has_yet_come_before_the_greeting, start_greeting(r, 0))
{
	router_subscribe(r, METRICS);
	assert_int_equal(
	    0, gossip_publish_latest(r->g, METRICS, "ping", r->now + 1000, "a", 1, r->now, NULL));
	our_heads = "x";
	assert_int_equal(0, router_up(r, 1));
	router_sent(r);
	assert_int_equal(0, router_feed(r, 1, "+" HEADS " +" METRICS));
	assert_string_equal("1:msg 0.1000=a;1:+" HEADS " +" METRICS " msg 0.1001=x;",
			    router_sent(r));
}

ROUTER_TEST(a_greeting_that_repeats_a_message_is_delivered_but_not_passed_on, start_greeting(r, 3))
{
	assert_int_equal(0, router_feed_message(r, 1, 1, 1, HEADS, "x"));
	assert_int_equal(0, router_feed_message(r, 2, 2, 1, HEADS, "y"));
	router_sent(r);
	be_greeted(r, 1, 1, 1, "x");
	assert_int_equal(3, n_delivered);
	assert_string_equal("", router_sent(r));
	/* Other copies say nothing about the author's present state. */
	be_greeted(r, 2, 1, 1, "x");
	assert_int_equal(0, router_feed_message(r, 1, 1, 1, HEADS, "x"));
	assert_int_equal(3, n_delivered);
}

ROUTER_TEST(a_greeting_is_passed_on_only_if_it_is_news, start_greeting(r, 3))
{
	our_heads = "x";
	arrival(r, 4);
	be_greeted(r, 1, 1, 1, "x");
	assert_string_equal("", router_sent(r));
	/* Peers that only we reach learn at once what we missed. */
	be_greeted(r, 2, 2, 1, "y");
	assert_string_equal("1:msg 2.1=y;3:msg 2.1=y;4:msg 2.1=y;", router_sent(r));
	be_greeted(r, 3, 3, 1, "y");
	assert_string_equal("", router_sent(r));
}
