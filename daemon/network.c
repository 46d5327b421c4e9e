#include "daemon/network.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/cluster.h"
#include "cluster/context/cluster_config.h"
#include "cluster/context/options.h"
#include "consensus/crdt/crdt_host.h"
#include "consensus/raft/raft_node.h"
#include "daemon/probe.h"
#include "net/discovery/mdns.h"
#include "net/host/peerstore.h"
#include "types/hash.h"
#include "util/clock.h"
#include "util/container.h"

#define LOG_AREA "network"
#include "util/log.h"

#define FOUND_DIALS_MAX 8 /* simultaneous dials to peers found by mDNS */

struct network {
	struct network_options opt;
	struct host *host;
	struct pubsub *pubsub;
	struct crdt_host *crdt; /* NULL in raft mode, which uses the host directly */
	struct mdns *mdns;      /* NULL: disabled */
	size_t n_found_dials;
	bool closing;

	/* a write of the peerstore in progress */
	uv_work_t save;
	bool saving, failing;
	struct peerstore to_save;
	struct err save_error;
	/* checksums of the addresses being written, and of those in the file */
	uint64_t known, saved;

	void (*closed)(void *arg);
	void *closed_arg;
};

/* ---- the peerstore ---- */

static bool is_dns(const struct multiaddr *a)
{
	uint32_t first = multiaddr_first(a);

	return first >= MULTIADDR_DNS && first <= MULTIADDR_DNSADDR;
}

static int keep_line(struct peerstore *ps, const struct peerid *peer, const struct multiaddr *a)
{
	struct multiaddr *v;
	struct peerid named;
	int r;

	if (ps->n == PEERSTORE_ENTRIES_MAX)
		return 0;
	v = realloc(ps->v, (ps->n + 1) * sizeof(*v));
	if (!v) {
		peerstore_clear(ps); /* an incomplete list must not replace the file */
		return -ENOMEM;
	}
	ps->v = v;
	v[ps->n] = *a;
	r = multiaddr_peerid(a, &named) == 0 ? 0 : multiaddr_add_peerid(&v[ps->n], peer);
	if (r == 0)
		ps->n++;
	return 0;
}

/* Keeps only the DNS addresses of a peer that has any, because IP addresses change more often. */
static bool keep_peer(void *arg, const struct peerid *peer, const struct multiaddr *v, size_t n)
{
	struct peerstore *ps = arg;
	bool dns = false;
	int r = 0;

	for (size_t i = 0; i < n; i++)
		dns = dns || is_dns(&v[i]);
	for (size_t i = 0; r == 0 && i < n; i++)
		if (!dns || is_dns(&v[i]))
			r = keep_line(ps, peer, &v[i]);
	return r == 0;
}

static bool sum_up(void *arg, const struct peerid *peer, const struct multiaddr *v, size_t n)
{
	uint64_t *sum = arg;

	*sum = *sum * 31 + hash_short(peer->bytes, peer->len);
	for (size_t i = 0; i < n; i++)
		*sum = *sum * 31 + hash_short(v[i].bytes, v[i].len);
	return true;
}

static void save_work(uv_work_t *w)
{
	struct network *n = container_of(w, struct network, save);

	n->save_error.code = 0;
	peerstore_write(n->opt.config->peerstore, n->to_save.v, n->to_save.n, &n->save_error);
}

static void close_next(void *arg);
static bool save_peers(struct network *n);

/* A failed write is retried at the next tick, but not during shutdown. */
static void save_done(uv_work_t *w, int status)
{
	struct network *n = container_of(w, struct network, save);
	bool failed = n->save_error.code < 0;

	if (failed && !n->failing)
		log_warn("cannot write the peerstore: %s", n->save_error.msg);
	if (!failed)
		n->saved = n->known;
	n->failing = failed;
	n->saving = false;
	peerstore_clear(&n->to_save);
	if (n->closing && (failed || !save_peers(n)))
		close_next(n);
}

/* Writes the addresses if they have changed, but no empty list. True: a write is in progress. */
static bool save_peers(struct network *n)
{
	if (n->saving)
		return true;
	n->known = 0;
	host_each_known(n->host, sum_up, &n->known);
	if (n->known == n->saved)
		return false;
	host_each_known(n->host, keep_peer, &n->to_save);
	n->saving =
	    n->to_save.n > 0 && uv_queue_work(n->opt.loop, &n->save, save_work, save_done) == 0;
	if (!n->saving)
		peerstore_clear(&n->to_save);
	return n->saving;
}

void network_tick(struct network *n)
{
	save_peers(n);
}

/* ---- peers to connect to ---- */

static void network_learn(struct network *n, const struct multiaddr *a, enum addrbook_source source,
			  bool keep)
{
	struct peerid peer;

	if (multiaddr_peerid(a, &peer) < 0 || peerid_equal(&peer, host_self(n->host)))
		return;
	host_learn(n->host, &peer, a, source);
	if (keep)
		host_keep(n->host, &peer);
}

static void bad_line(void *arg, size_t line, const struct err *why)
{
	const struct network *n = arg;

	log_warn("%s, line %zu: %s, skipping", n->opt.config->peerstore, line, why->msg);
}

/* The peer has the same secret, so the connection is kept and restored from now on. */
static void found_dialled(void *arg, const struct peerid *peer, int status, const struct err *why)
{
	struct network *n = arg;

	n->n_found_dials--;
	if (status == 0) {
		host_keep(n->host, peer);
		return;
	}
	log_dbg("%s, found by mDNS: %s", peerid_text(peer).s, why->msg);
}

static bool network_found(void *arg, const struct mdns_found *f)
{
	struct network *n = arg;

	if (host_is_connected(n->host, &f->peer)) {
		host_keep(n->host, &f->peer);
		return true;
	}
	if (n->closing || n->n_found_dials == FOUND_DIALS_MAX)
		return false;
	for (size_t i = 0; i < f->n; i++)
		host_learn(n->host, &f->peer, &f->v[i], ADDRBOOK_DISCOVERED);
	if (host_connect(n->host, &f->peer, found_dialled, n) < 0)
		return false;
	n->n_found_dials++;
	return true;
}

static void start_mdns(struct network *n)
{
	const struct mdns_options o = {
		.loop = n->opt.loop, .host = n->host, .found = network_found, .arg = n
	};
	struct err e = { 0 };

	if (n->opt.config->cluster.mdns_interval_ms > 0 && mdns_new(&o, &n->mdns, &e) < 0)
		log_warn("mDNS is disabled, so peers in the local network are not discovered: %s",
			 e.msg);
}

void network_start(struct network *n)
{
	const struct multiaddrs *configured = &n->opt.config->cluster.peer_addresses;
	struct peerstore ps = { 0 };
	struct err e = { 0 };

	for (size_t i = 0; i < configured->n; i++)
		network_learn(n, &configured->v[i], ADDRBOOK_CONFIGURED, true);
	if (peerstore_read(n->opt.config->peerstore, bad_line, n, &ps, &e) < 0)
		log_warn("cannot read the peerstore: %s", e.msg);
	for (size_t i = 0; i < ps.n; i++)
		network_learn(n, &ps.v[i], ADDRBOOK_REPORTED, true);
	peerstore_clear(&ps);
	/* so that the addresses of --bootstrap are known even if this process is killed soon */
	save_peers(n);
	start_mdns(n);
}

static bool is_other(const struct config *c, const struct multiaddr *a)
{
	struct peerid peer;

	return multiaddr_peerid(a, &peer) == 0 && !peerid_equal(&peer, &c->identity.id) &&
	       crdt_trusts(&c->crdt, NULL, &peer);
}

bool network_knows_others(const struct config *c)
{
	struct peerstore ps = { 0 };
	bool others = false;

	for (size_t i = 0; i < c->crdt.trusted_peers.n; i++)
		others |= !peerid_equal(&c->crdt.trusted_peers.v[i], &c->identity.id);
	for (size_t i = 0; i < c->cluster.peer_addresses.n; i++)
		others |= is_other(c, &c->cluster.peer_addresses.v[i]);
	if (peerstore_read(c->peerstore, NULL, NULL, &ps, NULL) == 0)
		for (size_t i = 0; i < ps.n; i++)
			others |= is_other(c, &ps.v[i]);
	peerstore_clear(&ps);
	return others;
}

/* ---- start and stop ---- */

static int make_host(struct network *n, struct err *e)
{
	const struct cluster_config *c = &n->opt.config->cluster;
	const struct host_options ho = {
		.loop = n->opt.loop,
		.self = &n->opt.config->identity,
		.psk = c->has_secret ? c->secret : NULL,
		.listen = c->listen.v,
		.n_listen = c->listen.n,
		.announce = c->announce.v,
		.n_announce = c->announce.n,
		.no_announce = c->no_announce.v,
		.n_no_announce = c->no_announce.n,
		.agent = "pinfs/" PINFS_VERSION,
		.dial_timeout_ms = (uint64_t)c->dial_peer_timeout_ms,
		.low_water = (uint32_t)c->connmgr.low_water,
		.high_water = (uint32_t)c->connmgr.high_water,
		.grace_ms = (uint64_t)c->connmgr.grace_period_ms,
	};

	return probe_explain_port(n->opt.config, host_new(&ho, &n->host, e), e);
}

static int make_pubsub(struct network *n, struct err *e)
{
	const struct pubsub_config *p = &n->opt.config->cluster.pubsub;
	const struct gossip_config gc = {
		.self = &n->opt.config->identity,
		.seqno = (uint64_t)clock_now_ns(),
		.heartbeat_ms = (uint64_t)p->heartbeat_interval_ms,
		.d_factor = (unsigned)p->d_factor,
		.history_length = (unsigned)p->history_length,
		.history_gossip = (unsigned)p->history_gossip,
		.flood_publish = p->flood_publish,
	};

	return pubsub_new(n->host, n->opt.loop, &gc, &n->pubsub, e);
}

int network_new(const struct network_options *opt, struct network **ret, struct err *e)
{
	struct network *network = calloc(1, sizeof(*network));
	int r;

	if (!network)
		return err_sys(e, -ENOMEM, "cannot start the network");
	network->opt = *opt;
	*ret = network;
	r = make_host(network, e);
	if (r < 0)
		return r;
	r = make_pubsub(network, e);
	if (r < 0)
		return r;
	if (opt->config->consensus == CONFIG_RAFT)
		r = raft_node_attach(opt->engine, network->host, e);
	else
		r = crdt_host_new(opt->engine, cluster_store(opt->cluster), &opt->config->crdt,
				  network->host, network->pubsub, opt->loop, &network->crdt, e);
	if (r < 0)
		return r;
	return cluster_join(opt->cluster, network->host, network->pubsub, e);
}

struct host *network_host(struct network *n)
{
	return n->host;
}

void network_quiesce(struct network *n)
{
	if (n->crdt)
		crdt_host_quiesce(n->crdt);
}

/* Closes one part after the other; each calls this function again when it is closed. */
static void close_next(void *arg)
{
	struct network *n = arg;
	struct mdns *mdns = n->mdns;
	struct crdt_host *crdt = n->crdt;
	struct host *host = n->host;
	struct pubsub *pubsub = n->pubsub;
	void (*closed)(void *) = n->closed;

	if (mdns) {
		n->mdns = NULL;
		mdns_close(mdns, close_next, n);
	} else if (crdt) {
		n->crdt = NULL;
		crdt_host_close(crdt, close_next, n);
	} else if (host) {
		n->host = NULL;
		host_close(host, close_next, n);
	} else if (pubsub) { /* the host has closed its streams */
		n->pubsub = NULL;
		pubsub_close(pubsub, close_next, n);
	} else {
		arg = n->closed_arg;
		free(n);
		closed(arg);
	}
}

void network_close(struct network *n, void (*closed)(void *arg), void *arg)
{
	n->closing = true;
	n->closed = closed;
	n->closed_arg = arg;
	if (!n->host || !save_peers(n))
		close_next(n);
}
