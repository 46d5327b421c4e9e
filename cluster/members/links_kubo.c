/*
 * The calls to Kubo that keep it connected to the nodes of the members. While all are connected,
 * the only call is swarm/peers. Kubo's swarm/connect clears the dial backoff of libp2p, so the
 * pauses between dials are those of link_pause_ms.
 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "cluster/members/links_internal.h"
#include "ipfs/kubo.h"
#include "util/clock.h"

/* A dial of an unreachable node takes up to a minute. Such dials may use only half of the places,
 * so that they never delay a new member. */
#define CALLS_MAX 32
#define RETRIES_MAX (CALLS_MAX / 2)
/* A peer starts a moment after its Kubo, and the host may be in a long backoff by then. */
#define PEER_DIALS 3

struct link_call {
	struct kubo_ask ask;
	struct cluster *c;
	struct member_link *link; /* It is NULL after links_cancel. */
};

bool links_is_dialled(const struct cluster *c, const struct member_link *link)
{
	return c->opt.kubo && c->opt.kubo_config->connect_swarms_delay_ms > 0 &&
	       link->node.len > 0 && !peerid_equal(&link->node, &c->links->node);
}

static void set_connected(struct member_link *link, bool is_connected)
{
	if (is_connected == link->is_connected)
		return;
	if (is_connected && link->is_trusted && link->failing_ms > 0)
		link->peer_dials = PEER_DIALS;
	link->is_connected = is_connected;
	link->is_doubted = false;
	link->failing_ms = link->again_ms = 0;
}

/* ---- calls about one node ---- */

void links_candidates(const struct member_link *link, struct buf *out)
{
	const struct buf *const lists[] = { &link->of_ping, &link->of_id };
	const struct buf *announced = link->of_id.len > 0 ? &link->of_id : &link->of_ping;
	struct multiaddr guess;

	if (link_guess_address((const void *)announced->data, announced->len / sizeof(guess),
			       &link->from, &guess))
		link_add_address(out, &guess, &link->node);
	for (size_t i = 0; i < ARRAY_LEN(lists); i++)
		for (size_t at = 0; at < lists[i]->len; at += sizeof(guess))
			link_add_address(out, (const void *)(lists[i]->data + at), &link->node);
}

void links_cancel(struct member_link *link)
{
	struct link_call *call = link->call;

	if (!call)
		return;
	link->call = NULL;
	call->link = NULL;
	kubo_cancel(call->ask.call);
}

static void end_call(struct link_call *call)
{
	struct cluster *c = call->c;

	assert(!call->link || call->link->call == call);
	if (call->link)
		call->link->call = NULL;
	list_del(&call->ask.item);
	free(call);
	c->links->calls--;
	work_end(c);
}

static void on_dialled(void *arg, int status, const struct err *e)
{
	struct link_call *call = arg;
	struct member_link *link = call->link;
	const int64_t most_ms = call->c->opt.kubo_config->connect_swarms_delay_ms;

	if (link && status == 0) {
		set_connected(link, true);
	} else if (link && !link->is_connected) {
		if (link->failing_ms == 0)
			link->failing_ms = clock_mono_ms();
		link->again_ms =
		    link->called_ms + link_pause_ms(link->called_ms - link->failing_ms, most_ms);
	}
	end_call(call);
}

/* Kubo closes a connection that the other end has forgotten as soon as it sends something there. */
static void on_tested(void *arg, int status, const struct err *e)
{
	struct link_call *call = arg;

	call->c->links->poll_ms = 0;
	end_call(call);
}

static int start_dial(struct link_call *call)
{
	struct buf addresses = BUF_INIT(KUBO_ADDRESSES_MAX * sizeof(struct multiaddr));
	int r = -ENOENT;

	links_candidates(call->link, &addresses);
	if (addresses.len > 0)
		r = kubo_swarm_connect(call->c->opt.kubo, (const void *)addresses.data,
				       addresses.len / sizeof(struct multiaddr), on_dialled, call,
				       &call->ask.call);
	buf_deinit(&addresses);
	return r;
}

/* Dials the node, or tests the connection to it. */
static void start_call(struct cluster *c, struct member_link *link, int64_t now)
{
	struct link_call *call = calloc(1, sizeof(*call));
	int r;

	links_cancel(link);
	link->has_news = link->is_doubted = false;
	link->called_ms = now;
	link->again_ms = now + LINK_PAUSE_MIN_MS;
	if (!call)
		return;
	*call = (struct link_call){ .c = c, .link = link };
	if (link->is_connected)
		r = kubo_ping(c->opt.kubo, &link->node, on_tested, call, &call->ask.call);
	else
		r = start_dial(call);
	if (r < 0) {
		free(call);
		return;
	}
	link->call = call;
	list_add_tail(&c->kubo_asks, &call->ask.item);
	c->links->calls++;
	work_begin(c);
}

/* Ticks are a second apart, but not exactly. */
static bool has_come(int64_t time_ms, int64_t now)
{
	return now + LINK_PAUSE_MIN_MS / 10 >= time_ms;
}

/* News replace a running dial, which may wait for a timeout at an old address. */
static bool is_due(const struct member_link *link, int64_t now)
{
	if (link->called_ms > 0 && !has_come(link->called_ms + LINK_PAUSE_MIN_MS, now))
		return false;
	if (link->is_connected)
		return link->is_doubted && !link->call;
	return link->has_news || (!link->call && has_come(link->again_ms, now));
}

/* Returns the link that has been due for the longest time and has a place, or NULL. */
static struct member_link *next_due(const struct cluster *c, int64_t now)
{
	struct member_link *next = NULL;

	list_each_entry (struct member_link, link, &c->links->all, item) {
		const bool is_retry = link->failing_ms > 0 && !link->has_news;

		if (c->links->calls < (is_retry ? RETRIES_MAX : CALLS_MAX) &&
		    links_is_dialled(c, link) && is_due(link, now) &&
		    (!next || link->again_ms < next->again_ms))
			next = link;
	}
	return next;
}

/* ---- the connections of Kubo ---- */

static void on_peers(void *arg, int status, const struct peerid *peers, size_t n,
		     const struct err *e)
{
	struct cluster *c = arg;
	struct links *links = c->links;

	list_del(&links->poll.item);
	links->poll.call = NULL;
	if (links->poll_ms > 0) /* Otherwise a new request is wanted already. */
		links->poll_ms += link_poll_ms(n);
	list_each_entry (struct member_link, link, &links->all, item) {
		set_connected(link, peerid_is_among(peers, n, &link->node));
		if (status < 0)
			link->failing_ms = link->again_ms = 0;
	}
	links->is_silent = status < 0;
	links_call_kubo(c);
	work_end(c);
}

static void poll_if_due(struct cluster *c, int64_t now)
{
	struct links *links = c->links;
	bool is_needed = false;

	list_each_entry (const struct member_link, link, &links->all, item)
		is_needed = is_needed || links_is_dialled(c, link);
	if (!is_needed || links->poll.call || !has_come(links->poll_ms, now) ||
	    kubo_swarm_peers(c->opt.kubo, on_peers, c, &links->poll.call) < 0)
		return;
	links->poll_ms = now;
	list_add_tail(&c->kubo_asks, &links->poll.item);
	work_begin(c);
}

void links_call_kubo(struct cluster *c)
{
	const int64_t now = clock_mono_ms();
	struct member_link *link;

	if (c->closing)
		return;
	poll_if_due(c, now);
	while (!c->links->is_silent && (link = next_due(c, now)))
		start_call(c, link, now);
}
