/*
 * Simulates routers on a network with a virtual clock. Frames take up to a third of a second each
 * and overtake one another; some are lost, some are rejected by a full queue, and connections
 * break. Everything random is derived from the seed, which a failure reports.
 */
#include "tests/lib/unit.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/gossip/gossip_internal.h"
#include "tests/lib/pieces.h"
#include "tests/unit/net/gossip_text.h"

#define NODES_MAX 16
#define HEARTBEAT_MS 10000
#define DELAY_MAX_MS 300
#define MESSAGES 40      /* messages in total */
#define PUBLISH_MS 60000 /* ms in which all messages are published */
#define AWAY_MAX_MS 8000
#define END_MS 200000 /* after the last heartbeat that announces the last message */
#define LONG_BYTES 2000

struct flight { /* a frame in transit */
	struct flight *next;
	uint64_t at;
	unsigned from, to, link; /* incarnation of the link */
	size_t n;
	uint8_t frame[];
};

struct node {
	struct net *net;
	unsigned number;
	struct gossip *g;
	unsigned got[MESSAGES];
};

struct net {
	uint64_t now;
	uint32_t seed;
	unsigned n;
	struct node nodes[NODES_MAX];
	unsigned link[NODES_MAX][NODES_MAX];  /* number of changes; odd: disconnected */
	bool fresh[NODES_MAX][NODES_MAX];     /* nothing was sent on the stream yet */
	unsigned relay[NODES_MAX][NODES_MAX]; /* 1 + the relay of a circuit; 0: a direct link */
	struct flight *flights;
	unsigned lost_percent, refused_percent;
	size_t published; /* frames that contain messages */
};

static struct net net;

static unsigned roll(unsigned n)
{
	return pieces_random(&net.seed) % n;
}

/* libsodium's random numbers come from the seed too. */
static const char *seeded_name(void)
{
	return "seeded";
}

static uint32_t seeded_word(void)
{
	return pieces_random(&net.seed) << 16 ^ pieces_random(&net.seed);
}

static void seeded_buf(void *const out, const size_t n)
{
	for (size_t i = 0; i < n; i++)
		((uint8_t *)out)[i] = (uint8_t)pieces_random(&net.seed);
}

/* ---- the network ---- */

static bool on_send(void *arg, const struct peerid *to, const uint8_t *frame, size_t n)
{
	const struct node *from = arg;
	struct flight *f, **at = &net.flights;
	unsigned peer = fixture_number(to);
	bool hello;

	assert_int_equal(0, net.link[from->number][peer] % 2);
	/* The first frame is never lost: a real stream would be reset. */
	hello = net.fresh[from->number][peer];
	net.fresh[from->number][peer] = false;
	if (!hello && roll(100) < net.refused_percent)
		return false;
	net.published += frame[0] == 0x12; /* the field of messages */
	if (!hello && roll(100) < net.lost_percent)
		return true;
	f = malloc(sizeof(*f) + n);
	assert_non_null(f);
	f->at = net.now + 1 + roll(DELAY_MAX_MS);
	f->from = from->number;
	f->to = peer;
	f->link = net.link[from->number][peer];
	f->n = n;
	memcpy(f->frame, frame, n);
	while (*at && (*at)->at <= f->at)
		at = &(*at)->next;
	f->next = *at;
	*at = f;
	return true;
}

static void land(struct flight *f)
{
	net.flights = f->next;
	if (f->link == net.link[f->from][f->to])
		assert_int_equal(0, gossip_feed(net.nodes[f->to].g, &fixture_identity(f->from)->id,
						f->frame, f->n, net.now, NULL));
	free(f);
}

static void on_message(void *arg, const struct peerid *author, const struct peerid *from,
		       const uint8_t *p, size_t n)
{
	struct node *node = arg;
	unsigned message;

	assert_true(n >= sizeof(message));
	memcpy(&message, p, sizeof(message));
	assert_true(message < MESSAGES);
	assert_true(peerid_equal(author, &fixture_identity(message % net.n)->id));
	assert_int_equal(1, ++node->got[message]);
}

static bool is_linked(unsigned a, unsigned b)
{
	return net.link[a][b] % 2 == 0;
}

static bool relay_of(void *arg, const struct peerid *peer, struct peerid *ret)
{
	const struct node *node = arg;
	const unsigned relay = net.relay[node->number][fixture_number(peer)];

	if (relay > 0)
		*ret = fixture_identity(relay - 1)->id;
	return relay > 0;
}

static bool are_all_neighbours(void *arg)
{
	const struct node *node = arg;

	for (unsigned i = 0; i < net.n; i++)
		if (!is_linked(node->number, i))
			return false;
	return true;
}

static void connect(unsigned a, unsigned b)
{
	net.link[a][b]++;
	net.link[b][a]++;
	net.fresh[a][b] = net.fresh[b][a] = true;
	assert_int_equal(0,
			 gossip_peer_up(net.nodes[a].g, &fixture_identity(b)->id, true, net.now));
	assert_int_equal(0,
			 gossip_peer_up(net.nodes[b].g, &fixture_identity(a)->id, false, net.now));
}

static void disconnect(unsigned a, unsigned b)
{
	net.link[a][b]++;
	net.link[b][a]++;
	for (int i = 0; i < 2; i++) {
		gossip_peer_down(net.nodes[a].g, &fixture_identity(b)->id);
		gossip_peer_silent(net.nodes[a].g, &fixture_identity(b)->id);
		a ^= b;
		b ^= a;
		a ^= b;
	}
}

static void start_node(unsigned number, unsigned d_factor)
{
	struct node *node = &net.nodes[number];
	struct gossip_config cfg = {
		.self = fixture_identity(number),
		.seqno = 1,
		.heartbeat_ms = HEARTBEAT_MS,
		.d_factor = d_factor,
		.history_length = 6,
		.history_gossip = 2,
		.send = on_send,
		.relay_of = relay_of,
		.arg = node,
	};
	struct gossip_topic metrics = { .name = METRICS,
					.message = on_message,
					.are_all_neighbours = are_all_neighbours,
					.arg = node };
	struct gossip_topic heads = { .name = HEADS, .message = on_message, .arg = node };

	*node = (struct node){ .net = &net, .number = number };
	assert_int_equal(0, gossip_new(&cfg, net.now, &node->g));
	assert_int_equal(0, gossip_subscribe(node->g, &metrics));
	assert_int_equal(0, gossip_subscribe(node->g, &heads));
	net.now += roll(HEARTBEAT_MS); /* heartbeats are not synchronous */
}

static void start(uint32_t seed, unsigned nodes, unsigned d_factor)
{
	static randombytes_implementation seeded = {
		.implementation_name = seeded_name,
		.random = seeded_word,
		.buf = seeded_buf,
	};

	for (unsigned i = 0; i < nodes; i++)
		fixture_identity(i);
	net = (struct net){ .seed = seed, .now = 1000, .n = nodes };
	randombytes_set_implementation(&seeded);
	for (unsigned i = 0; i < net.n; i++)
		start_node(i, d_factor);
	for (unsigned a = 0; a < net.n; a++)
		for (unsigned b = 0; b < a; b++)
			net.link[a][b] = net.link[b][a] = 1;
	for (unsigned a = 0; a < net.n; a++)
		for (unsigned b = 0; b < a; b++)
			connect(a, b);
}

/* Runs all events up to @until. */
static void run_until(uint64_t until)
{
	for (;;) {
		uint64_t next = net.flights ? net.flights->at : UINT64_MAX;
		struct node *beats = NULL;

		for (unsigned i = 0; i < net.n; i++)
			if (gossip_deadline(net.nodes[i].g) < next) {
				beats = &net.nodes[i];
				next = gossip_deadline(beats->g);
			}
		if (next > until)
			break;
		if (next > net.now)
			net.now = next;
		if (beats)
			gossip_tick(beats->g, net.now);
		else
			land(net.flights);
	}
	net.now = until;
}

static void publish(unsigned message)
{
	static uint8_t data[LONG_BYTES];
	size_t n = roll(2) ? sizeof(data) : sizeof(message);

	memcpy(data, &message, sizeof(message));
	assert_int_equal(0, gossip_publish(net.nodes[message % net.n].g, roll(2) ? HEADS : METRICS,
					   data, n, net.now, NULL));
}

static void stop(void)
{
	while (net.flights)
		land(net.flights);
	for (unsigned i = 0; i < net.n; i++)
		gossip_free(net.nodes[i].g);
	randombytes_set_implementation(&randombytes_sysrandom_implementation);
}

static void assert_all_have_all(uint32_t seed)
{
	for (unsigned m = 0; m < MESSAGES; m++)
		for (unsigned i = 0; i < net.n; i++)
			if (net.nodes[i].got[m] != (m % net.n != i))
				fail_msg("seed %u: message %u reached node %u %u times", seed, m, i,
					 net.nodes[i].got[m]);
}

/* ---- tests ---- */

static void run_with_loss(uint32_t seed, unsigned d_factor)
{
	uint64_t at;

	start(seed, 8, d_factor);
	net.lost_percent = 7;
	net.refused_percent = 3;
	at = net.now;
	for (unsigned m = 0; m < MESSAGES; m++) {
		unsigned a = roll(net.n), b = roll(net.n);

		at += roll(2 * PUBLISH_MS / MESSAGES) + 1;
		run_until(at);
		publish(m);
		if (a == b || roll(4) > 0)
			continue;
		disconnect(a, b);
		connect(a, b);
	}
	run_until(at + END_MS);
	assert_all_have_all(seed);
	stop();
}

TEST(every_message_reaches_everyone_in_spite_of_loss)
{
	for (uint32_t seed = 1; seed <= unit_rounds(60); seed++)
		run_with_loss(seed, 4);
}

TEST(it_does_in_a_mesh_that_is_not_full)
{
	for (uint32_t seed = 1; seed <= unit_rounds(60); seed++)
		run_with_loss(seed, 1);
}

/* Each router in turn is disconnected from all others. Messages published meanwhile, by others and
 * by itself, arrive through IHAVE and IWANT after it returns. */
static void run_with_absences(uint32_t seed)
{
	unsigned m = 0;

	start(seed, 16, 1);
	run_until(net.now + 30000);
	for (unsigned away = 0; m < MESSAGES; away = (away + 1) % net.n) {
		uint64_t back = net.now + 1 + roll(AWAY_MAX_MS);

		for (unsigned i = 0; i < net.n; i++)
			if (i != away)
				disconnect(i, away);
		while (net.now < back) {
			if (m < MESSAGES)
				publish(m++);
			run_until(net.now + 1 + roll(2000));
		}
		for (unsigned i = 0; i < net.n; i++)
			if (i != away)
				connect(i, away);
		run_until(net.now + 30000);
	}
	run_until(net.now + END_MS);
	assert_all_have_all(seed);
	stop();
}

TEST(who_was_away_is_told_what_it_missed)
{
	for (uint32_t seed = 1; seed <= unit_rounds(60); seed++)
		run_with_absences(seed);
}

/* Without losses, a message is sent little more often than the mesh requires. */
TEST(the_mesh_is_no_flood)
{
	size_t before;

	start(1, 8, 1);
	run_until(net.now + 60000);
	before = net.published;
	publish(0);
	run_until(net.now + 5000);
	for (unsigned i = 1; i < net.n; i++)
		assert_int_equal(1, net.nodes[i].got[0]);
	/* A full mesh has 7 x 8 directions; a message is not returned to its sender. */
	assert_in_range(net.published - before, 7, 7 * 8);
	stop();
}

/* ---- circuits ---- */

/* Makes the first @servers nodes reachable, and puts the others into @homes networks. Nodes in
 * different homes have a circuit through one of the servers, or no link in @apart_percent. */
static void start_household(uint32_t seed, unsigned nodes, unsigned servers, unsigned homes,
			    unsigned apart_percent)
{
	unsigned home[NODES_MAX];

	start(seed, nodes, 4);
	for (unsigned a = servers; a < nodes; a++) {
		home[a] = homes < nodes ? roll(homes) : a;
		for (unsigned b = servers; b < a; b++)
			if (home[a] != home[b] && roll(100) < apart_percent)
				disconnect(a, b);
			else if (home[a] != home[b])
				net.relay[a][b] = net.relay[b][a] = 1 + roll(servers);
	}
	run_until(net.now + 3 * HEARTBEAT_MS);
	/* Real peers send their latest metrics to each new neighbour, which sets this flag. */
	for (unsigned a = 0; a < nodes; a++)
		for (unsigned b = 0; b < nodes; b++)
			if (a != b && is_linked(a, b))
				gossip_peer_find(net.nodes[a].g, &fixture_identity(b)->id)->direct =
				    true;
}

/* Publishes a metric, and expects it at each neighbour of its author within two hops. */
static void publish_metric(uint32_t seed, unsigned message)
{
	const unsigned author = message % net.n;

	assert_int_equal(0, gossip_publish_latest(net.nodes[author].g, METRICS, "ping",
						  net.now + 30000, &message, sizeof(message),
						  net.now, NULL));
	run_until(net.now + 2 * DELAY_MAX_MS);
	for (unsigned i = 0; i < net.n; i++)
		if (i != author && is_linked(author, i) && net.nodes[i].got[message] == 0)
			fail_msg("seed %u: the metric %u of node %u has not reached node %u", seed,
				 message, author, i);
}

TEST(a_metric_reaches_all_neighbours_at_once_whatever_circuits_connect_them)
{
	for (uint32_t seed = 1; seed <= unit_rounds(60); seed++) {
		start_household(seed, 3 + seed % 9, 1 + seed % 5 / 4, 2 + seed % 7, seed % 2 * 20);
		for (unsigned message = 0; message < MESSAGES; message++)
			publish_metric(seed, message);
		stop();
	}
}

TEST(behind_one_relay_each_peer_is_sent_a_metric_once)
{
	for (unsigned nodes = 3; nodes <= GOSSIP_FEW + 1; nodes++) {
		start_household(1, nodes, 1, nodes, 0);
		for (unsigned message = 0; message < nodes; message++)
			publish_metric(1, message);
		assert_int_equal(nodes * (nodes - 1), net.published);
		stop();
	}
}

/* ---- greetings ---- */

#define JOINERS 8

static bool knows[NODES_MAX];
static unsigned heard[NODES_MAX];

static void on_greet(void *arg, const struct peerid *peer, struct buf *out)
{
	if (knows[((struct node *)arg)->number])
		assert_int_equal(0, buf_str(out, "heads"));
}

static void on_heads(void *arg, const struct peerid *author, const struct peerid *from,
		     const uint8_t *p, size_t n)
{
	unsigned number = ((struct node *)arg)->number;

	heard[number]++;
	knows[number] = true;
}

/* Connects a peer that knows nothing to all before it, one each @pause_ms. */
static void join(unsigned joiner, uint64_t pause_ms)
{
	memset(heard, 0, sizeof(heard));
	for (unsigned i = 0; i < joiner; i++) {
		connect(joiner, i);
		run_until(net.now + pause_ms);
	}
	run_until(net.now + 20000);
}

static void greet_joiners(uint64_t pause_ms)
{
	unsigned first = NODES_MAX - JOINERS;

	start(1, NODES_MAX, 4);
	for (unsigned i = 0; i < net.n; i++) {
		const struct gossip_topic t = { .name = "greeted",
						.message = on_heads,
						.greet = on_greet,
						.arg = &net.nodes[i] };

		knows[i] = i < first;
		assert_int_equal(0, gossip_subscribe(net.nodes[i].g, &t));
		for (unsigned k = 0; k < i && i >= first; k++)
			disconnect(i, k);
	}
	run_until(net.now + 60000);
	for (unsigned joiner = first; joiner < net.n; joiner++) {
		join(joiner, pause_ms);
		assert_int_equal(joiner, heard[joiner]);
		for (unsigned i = 0; i < joiner; i++)
			assert_in_range(heard[i], 0, 2);
	}
	stop();
}

TEST(all_greet_a_peer_that_joins_and_hear_little_of_it)
{
	greet_joiners(0);
	greet_joiners(500);
}
