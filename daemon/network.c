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
	struct mdns *mdns;      /* NULL if mDNS is disabled */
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

static bool is_dns(const struct multiaddr *address)
{
	uint32_t first = multiaddr_first(address);

	return first >= MULTIADDR_DNS && first <= MULTIADDR_DNSADDR;
}

static int keep_line(struct peerstore *peerstore, const struct peerid *peer,
		     const struct multiaddr *address)
{
	struct multiaddr *addresses;
	struct peerid named;
	int r;

	if (peerstore->n == PEERSTORE_ENTRIES_MAX)
		return 0;
	addresses = realloc(peerstore->v, (peerstore->n + 1) * sizeof(*addresses));
	if (!addresses) {
		peerstore_clear(peerstore); /* an incomplete list must not replace the file */
		return -ENOMEM;
	}
	peerstore->v = addresses;
	addresses[peerstore->n] = *address;
	r = multiaddr_peerid(address, &named) == 0
		? 0
		: multiaddr_add_peerid(&addresses[peerstore->n], peer);
	if (r == 0)
		peerstore->n++;
	return 0;
}

/* Keeps only the DNS addresses of a peer that has any, because IP addresses change more often. */
static bool keep_peer(void *arg, const struct peerid *peer, const struct multiaddr *addresses,
		      size_t n)
{
	struct peerstore *peerstore = arg;
	bool dns = false;
	int r = 0;

	for (size_t i = 0; i < n; i++)
		dns = dns || is_dns(&addresses[i]);
	for (size_t i = 0; r == 0 && i < n; i++)
		if (!dns || is_dns(&addresses[i]))
			r = keep_line(peerstore, peer, &addresses[i]);
	return r == 0;
}

static bool sum_up(void *arg, const struct peerid *peer, const struct multiaddr *addresses,
		   size_t n)
{
	uint64_t *sum = arg;

	*sum = *sum * 31 + hash_short(peer->bytes, peer->len);
	for (size_t i = 0; i < n; i++)
		*sum = *sum * 31 + hash_short(addresses[i].bytes, addresses[i].len);
	return true;
}

static void save_work(uv_work_t *work)
{
	struct network *network = container_of(work, struct network, save);

	network->save_error.code = 0;
	peerstore_write(network->opt.config->peerstore, network->to_save.v, network->to_save.n,
			&network->save_error);
}

static void close_next(void *arg);
static bool save_peers(struct network *network);

/* A failed write is retried at the next tick, but not during shutdown. */
static void save_done(uv_work_t *work, int status)
{
	struct network *network = container_of(work, struct network, save);
	bool failed = network->save_error.code < 0;

	if (failed && !network->failing)
		log_warn("cannot write the peerstore: %s", network->save_error.msg);
	if (!failed)
		network->saved = network->known;
	network->failing = failed;
	network->saving = false;
	peerstore_clear(&network->to_save);
	if (network->closing && (failed || !save_peers(network)))
		close_next(network);
}

/* Saves the addresses to the peerstore if they have changed and the list is not empty. Returns true
 * if a write is in progress. */
static bool save_peers(struct network *network)
{
	if (network->saving)
		return true;
	network->known = 0;
	host_each_known(network->host, sum_up, &network->known);
	if (network->known == network->saved)
		return false;
	host_each_known(network->host, keep_peer, &network->to_save);
	network->saving = network->to_save.n > 0 && uv_queue_work(network->opt.loop, &network->save,
								  save_work, save_done) == 0;
	if (!network->saving)
		peerstore_clear(&network->to_save);
	return network->saving;
}

void network_tick(struct network *network)
{
	save_peers(network);
}

/* ---- peers to connect to ---- */

static void network_learn(struct network *network, const struct multiaddr *address,
			  enum addrbook_source source, bool keep)
{
	struct peerid peer;

	if (multiaddr_peerid(address, &peer) < 0 || peerid_equal(&peer, host_self(network->host)))
		return;
	host_learn(network->host, &peer, address, source);
	if (keep)
		host_keep(network->host, &peer);
}

static void bad_line(void *arg, size_t line, const struct err *why)
{
	const struct network *network = arg;

	log_warn("%s, line %zu: %s, skipping", network->opt.config->peerstore, line, why->msg);
}

/* The peer has the same secret, so the connection is kept and restored from now on. */
static void found_dialled(void *arg, const struct peerid *peer, int status, const struct err *why)
{
	struct network *network = arg;

	network->n_found_dials--;
	if (status == 0) {
		host_keep(network->host, peer);
		return;
	}
	log_dbg("%s, found by mDNS: %s", peerid_text(peer).s, why->msg);
}

static bool network_found(void *arg, const struct mdns_found *found)
{
	struct network *network = arg;

	if (host_is_direct(network->host, &found->peer)) {
		host_keep(network->host, &found->peer);
		return true;
	}
	if (network->closing || network->n_found_dials == FOUND_DIALS_MAX)
		return false;
	for (size_t i = 0; i < found->n; i++)
		host_learn(network->host, &found->peer, &found->v[i], ADDRBOOK_DISCOVERED);
	if (host_connect(network->host, &found->peer, found_dialled, network) < 0)
		return false;
	network->n_found_dials++;
	return true;
}

static void start_mdns(struct network *network)
{
	const struct mdns_options options = { .loop = network->opt.loop,
					      .host = network->host,
					      .found = network_found,
					      .arg = network };
	struct err e = { 0 };

	if (network->opt.config->cluster.mdns_interval_ms > 0 &&
	    mdns_new(&options, &network->mdns, &e) < 0)
		log_warn("mDNS is disabled, so peers in the local network are not discovered: %s",
			 e.msg);
}

void network_start(struct network *network)
{
	const struct multiaddrs *configured = &network->opt.config->cluster.peer_addresses;
	struct peerstore peerstore = { 0 };
	struct err e = { 0 };

	for (size_t i = 0; i < configured->n; i++)
		network_learn(network, &configured->v[i], ADDRBOOK_CONFIGURED, true);
	if (peerstore_read(network->opt.config->peerstore, bad_line, network, &peerstore, &e) < 0)
		log_warn("cannot read the peerstore: %s", e.msg);
	for (size_t i = 0; i < peerstore.n; i++)
		network_learn(network, &peerstore.v[i], ADDRBOOK_REPORTED, true);
	peerstore_clear(&peerstore);
	/* Save the addresses of --bootstrap at once, in case this process is killed soon. */
	save_peers(network);
	start_mdns(network);
}

static bool is_other(const struct config *config, const struct multiaddr *address)
{
	struct peerid peer;

	return multiaddr_peerid(address, &peer) == 0 &&
	       !peerid_equal(&peer, &config->identity.id) &&
	       crdt_trusts(&config->crdt, NULL, &peer);
}

bool network_knows_others(const struct config *config)
{
	struct peerstore peerstore = { 0 };
	bool others = false;

	for (size_t i = 0; i < config->crdt.trusted_peers.n; i++)
		others |= !peerid_equal(&config->crdt.trusted_peers.v[i], &config->identity.id);
	for (size_t i = 0; i < config->cluster.peer_addresses.n; i++)
		others |= is_other(config, &config->cluster.peer_addresses.v[i]);
	if (peerstore_read(config->peerstore, NULL, NULL, &peerstore, NULL) == 0)
		for (size_t i = 0; i < peerstore.n; i++)
			others |= is_other(config, &peerstore.v[i]);
	peerstore_clear(&peerstore);
	return others;
}

/* ---- start and stop ---- */

static int make_host(struct network *network, struct err *e)
{
	const struct cluster_config *config = &network->opt.config->cluster;
	const struct host_options options = {
		.loop = network->opt.loop,
		.self = &network->opt.config->identity,
		.psk = config->has_secret ? config->secret : NULL,
		.listen = config->listen.v,
		.n_listen = config->listen.n,
		.announce = config->announce.v,
		.n_announce = config->announce.n,
		.no_announce = config->no_announce.v,
		.n_no_announce = config->no_announce.n,
		.agent = "pinfs/" PINFS_VERSION,
		.dial_timeout_ms = (uint64_t)config->dial_peer_timeout_ms,
		.low_water = (uint32_t)config->connmgr.low_water,
		.high_water = (uint32_t)config->connmgr.high_water,
		.grace_ms = (uint64_t)config->connmgr.grace_period_ms,
	};

	return probe_explain_port(network->opt.config, host_new(&options, &network->host, e), e);
}

static int make_pubsub(struct network *network, struct err *e)
{
	const struct pubsub_config *config = &network->opt.config->cluster.pubsub;
	const struct gossip_config gossip = {
		.self = &network->opt.config->identity,
		.seqno = (uint64_t)clock_now_ns(),
		.heartbeat_ms = (uint64_t)config->heartbeat_interval_ms,
		.d_factor = (unsigned)config->d_factor,
		.history_length = (unsigned)config->history_length,
		.history_gossip = (unsigned)config->history_gossip,
		.flood_publish = config->flood_publish,
	};

	return pubsub_new(network->host, network->opt.loop, &gossip, &network->pubsub, e);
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

struct host *network_host(struct network *network)
{
	return network->host;
}

void network_quiesce(struct network *network)
{
	if (network->crdt)
		crdt_host_quiesce(network->crdt);
}

/* Closes the next part of the network. Each part calls this function again when it is closed. */
static void close_next(void *arg)
{
	struct network *network = arg;
	struct mdns *mdns = network->mdns;
	struct crdt_host *crdt = network->crdt;
	struct host *host = network->host;
	struct pubsub *pubsub = network->pubsub;
	void (*closed)(void *) = network->closed;

	if (mdns) {
		network->mdns = NULL;
		mdns_close(mdns, close_next, network);
	} else if (crdt) {
		network->crdt = NULL;
		crdt_host_close(crdt, close_next, network);
	} else if (host) {
		network->host = NULL;
		host_close(host, close_next, network);
	} else if (pubsub) { /* the host has closed its streams */
		network->pubsub = NULL;
		pubsub_close(pubsub, close_next, network);
	} else {
		arg = network->closed_arg;
		free(network);
		closed(arg);
	}
}

void network_close(struct network *network, void (*closed)(void *arg), void *arg)
{
	network->closing = true;
	network->closed = closed;
	network->closed_arg = arg;
	if (!network->host || !save_peers(network))
		close_next(network);
}
