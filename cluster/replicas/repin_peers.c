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
static uint64_t grace_ms(const struct cluster *cluster)
{
	return (uint64_t)(2 * cluster->opt.config->monitor_ping_interval_ms +
			  cluster->opt.monitor->check_interval_ms);
}

static void repin_peers_remember(struct cluster *cluster, const struct peerid *peer,
				 uint64_t from_ms, bool is_guess)
{
	struct down_peer *down;
	unsigned n = 0;

	list_each_entry (struct down_peer, other, &cluster->repins->silent, item) {
		if (peerid_equal(&other->peer, peer)) {
			other->is_guess &= is_guess;
			return;
		}
		n++;
	}
	down = n < DOWN_PEERS_MAX && !peerid_equal(peer, &cluster->opt.self)
		   ? calloc(1, sizeof(*down))
		   : NULL;
	if (!down)
		return;
	*down = (struct down_peer){ .peer = *peer, .from_ms = from_ms, .is_guess = is_guess };
	list_add_tail(&cluster->repins->silent, &down->item);
}

void repin_from(struct cluster *cluster, const struct peerid *gone)
{
	if (!cluster->closing)
		repin_peers_remember(cluster, gone, uv_now(cluster->opt.loop) + grace_ms(cluster),
				     false);
}

static bool expect_known(void *arg, const struct peerid *peer, const struct multiaddr *addresses,
			 size_t n)
{
	struct cluster *cluster = arg;

	if (cluster_is_participant(cluster, peer))
		repin_peers_remember(cluster, peer, cluster->repins->settled_ms, true);
	return true;
}

void repin_expect_members(struct cluster *cluster)
{
	struct peerid set[CONSENSUS_PEERS_MAX];
	size_t n;

	if (cluster->repins->is_begun)
		return;
	cluster->repins->is_begun = true;
	n = cluster_peerset(cluster, set, CONSENSUS_PEERS_MAX);
	cluster->repins->settled_ms = uv_now(cluster->opt.loop) + START_GRACES * grace_ms(cluster);
	for (size_t i = 0; i < n; i++)
		repin_peers_remember(cluster, &set[i], cluster->repins->settled_ms, true);
	for (size_t i = 0; !cluster_has_peerset(cluster) && i < cluster->opt.crdt->trusted_peers.n;
	     i++)
		repin_peers_remember(cluster, &cluster->opt.crdt->trusted_peers.v[i],
				     cluster->repins->settled_ms, true);
	if (cluster->host)
		host_each_known(cluster->host, expect_known, cluster);
}

static void repin_peers_forget(struct down_peer *down)
{
	list_del(&down->item);
	free(down);
}

static bool has_missing_copies(const struct cluster_replicas *found, const struct peerid *peer)
{
	bool missed = found->more_gone;

	for (size_t i = 0; !missed && i < found->n_gone; i++)
		missed = peerid_equal(&found->gone[i].peer, peer);
	return missed;
}

/* Forgets peers whose copies have all been replaced. Until then they count as down. */
void repin_forget_replaced(struct cluster *cluster, const struct cluster_replicas *found)
{
	list_each_entry_safe (struct down_peer, down, &cluster->repins->silent, item)
		if (down->was_seen && !has_missing_copies(found, &down->peer) &&
		    (!cluster->repins->cut_off || down->is_guess))
			repin_peers_forget(down);
}

/* ---- partitions ---- */

static void report_partition(struct cluster *cluster, unsigned up, unsigned down)
{
	log_warn("%u peers down, %u up: possible network partition, re-pinning suspended", down,
		 up);
	event_line(cluster, "cut_off", "\"alive\":%u,\"silent\":%u", up, down);
}

/* A peer that has been silent since the start may have left long ago, so it counts only if pins
 * lack its copy. */
static bool counts_as_down(struct cluster *cluster, const struct down_peer *down)
{
	return cluster_may_pin(cluster, &down->peer) &&
	       (!down->is_guess ||
		(down->was_seen && has_missing_copies(&cluster->repins->found, &down->peer)));
}

/* If more of the peers that can hold pins are down than up, this peer is probably cut off. */
void repin_check_partition(struct cluster *cluster, const struct candidates_view *view)
{
	bool was = cluster->repins->cut_off;
	unsigned up = 0, down = 0;

	for (size_t i = 0; i < view->n_members; i++)
		up += cluster_may_pin(cluster, &view->members[i]);
	list_each_entry_safe (struct down_peer, other, &cluster->repins->silent, item)
		if (candidates_keeps(view, &other->peer))
			repin_peers_forget(other);
		else
			down += counts_as_down(cluster, other);
	cluster->repins->cut_off = down > up;
	if (cluster->repins->cut_off)
		cluster->repins->settled_ms = uv_now(cluster->opt.loop) + grace_ms(cluster);
	if (cluster->repins->cut_off && !was)
		report_partition(cluster, up, down);
}

/* ---- for a pass ---- */

bool repin_has_news(const struct cluster *cluster)
{
	uint64_t now = uv_now(cluster->opt.loop);

	list_each_entry (const struct down_peer, s, &cluster->repins->silent, item)
		if (!s->was_seen && now >= s->from_ms)
			return true;
	return false;
}

bool repin_expects(const struct cluster *cluster, const struct peerid *peer)
{
	list_each_entry (const struct down_peer, s, &cluster->repins->silent, item)
		if (peerid_equal(&s->peer, peer))
			return s->is_guess && uv_now(cluster->opt.loop) < s->from_ms;
	return false;
}

bool repin_is_settled(const struct cluster *cluster)
{
	const struct repins *repins = cluster->repins;

	return repins->is_begun && !repins->cut_off &&
	       uv_now(cluster->opt.loop) >= repins->settled_ms;
}

bool repin_sees_all(const struct cluster *cluster)
{
	uint64_t now = uv_now(cluster->opt.loop);

	if (cluster->repins->cut_off)
		return false;
	list_each_entry (const struct down_peer, s, &cluster->repins->silent, item)
		if (now < s->from_ms || !repin_is_settled(cluster))
			return false;
	return true;
}

int repin_await(struct cluster *cluster, bool any, struct candidates_view *view)
{
	size_t max = view->n_away + DOWN_PEERS_MAX;
	struct peerid *away = reallocarray(view->away, max, sizeof(*away));

	if (!away)
		return -ENOMEM;
	view->away = away;
	list_each_entry (struct down_peer, down, &cluster->repins->silent, item) {
		down->was_seen = uv_now(cluster->opt.loop) >= down->from_ms;
		if (!down->was_seen && any)
			away[view->n_away++] = down->peer;
	}
	return 0;
}

void repin_forget_all(struct cluster *cluster)
{
	while (!list_empty(&cluster->repins->silent))
		repin_peers_forget(
		    container_of(cluster->repins->silent.next, struct down_peer, item));
}
