#include "cluster/replicas/repin_peers.h"

#include <errno.h>
#include <stdlib.h>

#include "net/host/host.h"
#include "util/container.h"

#define LOG_AREA "cluster"
#include "util/log.h"

/* Maximum number of tracked peers. Anyone can create any number of untrusted peer IDs. */
#define DOWN_PEERS_MAX 1024
/* After a start, other members get this many grace periods: they may be starting too. */
#define START_GRACES 3

/* A peer that is down. */
struct down_peer {
	struct list item;
	struct peerid peer;
	uint64_t from_ms; /* The end of the grace period, in which its copies count as live. */
	bool was_seen;    /* A pass has started after @from_ms. */
	bool is_guess;    /* The peer was known before the start, and has been silent since. */
};

/* Returns the grace period. It is long enough to detect all members that went down at the same
 * moment, and to get a ping from all members that are up. */
static uint64_t grace_ms(const struct cluster *c)
{
	return (uint64_t)(2 * c->opt.config->monitor_ping_interval_ms +
			  c->opt.monitor->check_interval_ms);
}

static void repin_peers_remember(struct cluster *c, const struct peerid *peer, uint64_t from_ms,
				 bool is_guess)
{
	struct down_peer *s;
	unsigned n = 0;

	list_each_entry (struct down_peer, p, &c->repins->silent, item) {
		if (peerid_equal(&p->peer, peer)) {
			p->is_guess &= is_guess;
			return;
		}
		n++;
	}
	s = n < DOWN_PEERS_MAX && !peerid_equal(peer, &c->opt.self) ? calloc(1, sizeof(*s)) : NULL;
	if (!s)
		return;
	*s = (struct down_peer){ .peer = *peer, .from_ms = from_ms, .is_guess = is_guess };
	list_add_tail(&c->repins->silent, &s->item);
}

void repin_from(struct cluster *c, const struct peerid *gone)
{
	if (!c->closing)
		repin_peers_remember(c, gone, uv_now(c->opt.loop) + grace_ms(c), false);
}

static bool expect_known(void *arg, const struct peerid *peer, const struct multiaddr *v, size_t n)
{
	struct cluster *c = arg;

	if (cluster_is_participant(c, peer))
		repin_peers_remember(c, peer, c->repins->settled_ms, true);
	return true;
}

void repin_expect_members(struct cluster *c)
{
	struct peerid set[CONSENSUS_PEERS_MAX];
	size_t n = cluster_peerset(c, set, CONSENSUS_PEERS_MAX);

	c->repins->settled_ms = uv_now(c->opt.loop) + START_GRACES * grace_ms(c);
	for (size_t i = 0; i < n; i++)
		repin_peers_remember(c, &set[i], c->repins->settled_ms, true);
	for (size_t i = 0; !cluster_has_peerset(c) && i < c->opt.crdt->trusted_peers.n; i++)
		repin_peers_remember(c, &c->opt.crdt->trusted_peers.v[i], c->repins->settled_ms,
				     true);
	if (c->host)
		host_each_known(c->host, expect_known, c);
}

static void repin_peers_forget(struct down_peer *s)
{
	list_del(&s->item);
	free(s);
}

static bool has_missing_copies(const struct cluster_replicas *f, const struct peerid *peer)
{
	bool missed = f->more_gone;

	for (size_t i = 0; !missed && i < f->n_gone; i++)
		missed = peerid_equal(&f->gone[i].peer, peer);
	return missed;
}

/* Forgets peers whose copies have all been replaced. Until then they count as down. */
void repin_forget_replaced(struct cluster *c, const struct cluster_replicas *f)
{
	list_each_entry_safe (struct down_peer, s, &c->repins->silent, item)
		if (s->was_seen && !has_missing_copies(f, &s->peer) &&
		    (!c->repins->cut_off || s->is_guess))
			repin_peers_forget(s);
}

/* ---- partitions ---- */

static void report_partition(struct cluster *c, unsigned up, unsigned down)
{
	log_warn("%u peers down, %u up: possible network partition, re-pinning suspended", down,
		 up);
	event_line(c, "cut_off", "\"alive\":%u,\"silent\":%u", up, down);
}

/* A peer that has been silent since the start may have left long ago, so it counts only if pins
 * lack its copy. */
static bool counts_as_down(struct cluster *c, const struct down_peer *s)
{
	return cluster_may_pin(c, &s->peer) &&
	       (!s->is_guess || (s->was_seen && has_missing_copies(&c->repins->found, &s->peer)));
}

/* If more of the peers that can hold pins are down than up, this peer is probably cut off. */
void repin_check_partition(struct cluster *c, const struct candidates_view *v)
{
	bool was = c->repins->cut_off;
	unsigned up = 0, down = 0;

	for (size_t i = 0; i < v->n_members; i++)
		up += cluster_may_pin(c, &v->members[i]);
	list_each_entry_safe (struct down_peer, p, &c->repins->silent, item)
		if (candidates_keeps(v, &p->peer))
			repin_peers_forget(p);
		else
			down += counts_as_down(c, p);
	c->repins->cut_off = down > up;
	if (c->repins->cut_off)
		c->repins->settled_ms = uv_now(c->opt.loop) + grace_ms(c);
	if (c->repins->cut_off && !was)
		report_partition(c, up, down);
}

/* ---- for a pass ---- */

bool repin_has_news(const struct cluster *c)
{
	uint64_t now = uv_now(c->opt.loop);

	list_each_entry (const struct down_peer, s, &c->repins->silent, item)
		if (!s->was_seen && now >= s->from_ms)
			return true;
	return false;
}

bool repin_expects(const struct cluster *c, const struct peerid *peer)
{
	list_each_entry (const struct down_peer, s, &c->repins->silent, item)
		if (peerid_equal(&s->peer, peer))
			return s->is_guess && uv_now(c->opt.loop) < s->from_ms;
	return false;
}

bool repin_is_settled(const struct cluster *c)
{
	const struct repins *x = c->repins;

	return x->is_begun && !x->cut_off && uv_now(c->opt.loop) >= x->settled_ms;
}

bool repin_sees_all(const struct cluster *c)
{
	uint64_t now = uv_now(c->opt.loop);

	if (c->repins->cut_off)
		return false;
	list_each_entry (const struct down_peer, s, &c->repins->silent, item)
		if (now < s->from_ms || !repin_is_settled(c))
			return false;
	return true;
}

int repin_await(struct cluster *c, bool any, struct candidates_view *v)
{
	size_t max = v->n_away + DOWN_PEERS_MAX;
	struct peerid *away = reallocarray(v->away, max, sizeof(*away));

	if (!away)
		return -ENOMEM;
	v->away = away;
	list_each_entry (struct down_peer, s, &c->repins->silent, item) {
		s->was_seen = uv_now(c->opt.loop) >= s->from_ms;
		if (!s->was_seen && any)
			away[v->n_away++] = s->peer;
	}
	return 0;
}

void repin_forget_all(struct cluster *c)
{
	while (!list_empty(&c->repins->silent))
		repin_peers_forget(container_of(c->repins->silent.next, struct down_peer, item));
}
