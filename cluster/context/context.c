/* Accessors for the peer's members, its pinset and its components. */

#include "cluster/context/context.h"
#include "net/host/host.h"
#include "store/pinset.h"

/* ---- the peerset ---- */

bool cluster_has_peerset(const struct cluster *c)
{
	return c->consensus && c->consensus->ops->remove;
}

size_t cluster_peerset(const struct cluster *c, struct peerid *ret, size_t max)
{
	return cluster_has_peerset(c) ? c->consensus->ops->members(c->consensus, ret, max) : 0;
}

bool cluster_is_blank(const struct cluster *c)
{
	struct peerid member;

	return cluster_has_peerset(c) && cluster_peerset(c, &member, 1) == 0;
}

bool cluster_is_participant(const struct cluster *c, const struct peerid *peer)
{
	struct peerid v[CONSENSUS_PEERS_MAX];
	size_t n;

	if (!cluster_has_peerset(c))
		return peerid_equal(peer, &c->opt.self) || consensus_trusts(c->consensus, peer);
	n = cluster_peerset(c, v, CONSENSUS_PEERS_MAX);
	return peerid_is_among(v, n, peer);
}

struct others {
	const struct cluster *c;
	size_t n;
};

static bool count_other(void *arg, const struct peerid *peer, const struct multiaddr *v, size_t n)
{
	struct others *o = arg;

	o->n += !peerid_equal(peer, &o->c->opt.self) && consensus_trusts(o->c->consensus, peer);
	return true;
}

size_t cluster_known_others(const struct cluster *c)
{
	struct others o = { .c = c };

	if (c->host)
		host_each_known(c->host, count_other, &o);
	return o.n;
}

/* ---- the pinset ---- */

bool cluster_importing(const struct cluster *c)
{
	return atomic_load(&c->large_changes) > 0;
}

uint64_t cluster_next_serial(struct cluster *c)
{
	struct store_info info;

	return store_info_read(c->opt.store, &info) == 0 ? info.next_serial : 0;
}

int cluster_read_pin(const struct cluster *c, const struct cid *cid, struct pin *ret)
{
	struct store_txn *t;
	int r = store_read(c->opt.store, &t);

	if (r < 0)
		return r;
	r = pinset_read(t, cid, ret, NULL);
	store_read_end(t);
	return r;
}

/* ---- components and their state ---- */

struct store *cluster_store(const struct cluster *c)
{
	return c->opt.store;
}

struct backups *cluster_backups(const struct cluster *c)
{
	return c->backups;
}

struct journal *cluster_audit(const struct cluster *c)
{
	return c->audit;
}

struct journal *cluster_events_log(const struct cluster *c)
{
	return c->events_log;
}

struct tracker *cluster_tracker(const struct cluster *c)
{
	return c->tracker;
}

const struct cluster_options *cluster_options(const struct cluster *c)
{
	return &c->opt;
}

const char *cluster_consensus_name(const struct cluster *c)
{
	return c->consensus ? c->consensus->ops->name : "";
}

int cluster_blocked(const struct cluster *c, struct err *e)
{
	const struct consensus_ops *ops = c->consensus ? c->consensus->ops : NULL;

	return ops && ops->blocked ? ops->blocked(c->consensus, e) : 0;
}

int cluster_describe(const struct cluster *c, const struct peerid *peer, json_t *into)
{
	const struct consensus_ops *ops = c->consensus ? c->consensus->ops : NULL;

	return ops && ops->describe ? ops->describe(c->consensus, peer, into) : 0;
}
