#include "cluster/members/net_state.h"

#include <stdio.h>
#include <string.h>

#include "cluster/members/members.h"
#include "types/reach.h"
#include "types/rpc_types.h"
#include "util/clock.h"

#define SEEN_MAX 8 /* different public addresses from which others see our connections */

/* How likely it is that a new machine reaches a member at an address. */
enum contact_rank {
	CONTACT_NONE,
	CONTACT_DIALLED, /* This peer has dialled this private address. */
	CONTACT_PUBLIC,  /* The address is a host name, or a public IPv4 address. */
	CONTACT_DIALLED_PUBLIC,
};

/* State of one net_state_take. */
struct inspection {
	struct net_state *ns;
	struct cluster_network net;
	struct buf own, others, unreached;
	const struct multiaddr *announced; /* This peer has net.announced addresses. */
	/* How many connected trusted peers see our connections come from each public address. */
	struct seen {
		uint8_t ip[16];
		size_t n, peers;
	} seen[SEEN_MAX];
	struct peerid unspoken[CLUSTER_NAMED_MAX];
	size_t n_unspoken;
	enum contact_rank ranks[CLUSTER_CONTACTS_MAX]; /* those of net.contacts */
};

void net_state_init(struct net_state *ns)
{
	pthread_mutex_init(&ns->lock, NULL);
}

void net_state_deinit(struct net_state *ns)
{
	buf_deinit(&ns->own);
	buf_deinit(&ns->others);
	buf_deinit(&ns->unreached);
	pthread_mutex_destroy(&ns->lock);
}

/* Without @peer's ID at the end twice; not at all if the list is full. */
static void add_address(struct buf *out, const struct peerid *peer, struct multiaddr address)
{
	multiaddr_cut_peerid(&address);
	if (multiaddr_add_peerid(&address, peer) == 0)
		buf_append(out, &address, sizeof(address));
}

static bool can_be_dialled(const struct multiaddr *address)
{
	char name[256];

	return multiaddr_is_plain_tcp(address) ||
	       multiaddr_dnsaddr(address, name, sizeof(name)) == 0;
}

/* Notes a peer whose addresses all use unsupported transports, such as websocket or QUIC. */
static void check_transports(struct inspection *inspection, const struct peerid *peer,
			     const struct multiaddr *addresses, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (can_be_dialled(&addresses[i]))
			return;
	if (n > 0 && inspection->n_unspoken < CLUSTER_NAMED_MAX)
		inspection->unspoken[inspection->n_unspoken++] = *peer;
}

static void add_contact(struct inspection *inspection, const struct peerid *peer,
			struct multiaddr address, enum contact_rank rank)
{
	struct cluster_network *net = &inspection->net;
	size_t at = CLUSTER_CONTACTS_MAX - 1;

	multiaddr_cut_peerid(&address);
	if (rank <= inspection->ranks[at] || multiaddr_add_peerid(&address, peer) < 0)
		return;
	for (size_t i = 0; i < net->n_contacts; i++)
		if (multiaddr_equal(&net->contacts[i], &address))
			return;
	for (; at > 0 && inspection->ranks[at - 1] < rank; at--) {
		inspection->ranks[at] = inspection->ranks[at - 1];
		net->contacts[at] = net->contacts[at - 1];
	}
	inspection->ranks[at] = rank;
	net->contacts[at] = address;
	net->n_contacts += net->n_contacts < CLUSTER_CONTACTS_MAX;
}

/* A public IPv6 address alone proves nothing, because routers usually block connections to it. */
static void find_contacts(struct inspection *inspection, const struct peerid *peer,
			  const struct multiaddr *addresses, size_t n)
{
	const struct net_state *ns = inspection->ns;
	struct multiaddr remote;

	if (!host_remote_address(ns->opt->host, peer, &remote) ||
	    !consensus_trusts(ns->opt->consensus, peer) || ns->is_removed(ns->arg, peer))
		return;
	if (host_has_dialled(ns->opt->host, peer) && reach_of(&remote) > REACH_MACHINE)
		add_contact(inspection, peer, remote,
			    reach_of(&remote) == REACH_WORLD ? CONTACT_DIALLED_PUBLIC
							     : CONTACT_DIALLED);
	for (size_t i = 0; i < n; i++)
		if (reach_of(&addresses[i]) == REACH_WORLD && can_be_dialled(&addresses[i]) &&
		    multiaddr_first(&addresses[i]) != MULTIADDR_IP6)
			add_contact(inspection, peer, addresses[i], CONTACT_PUBLIC);
}

static bool inspect_known(void *arg, const struct peerid *peer, const struct multiaddr *addresses,
			  size_t n)
{
	struct inspection *inspection = arg;
	struct net_state *ns = inspection->ns;

	if (peerid_equal(peer, &ns->opt->self))
		return true;
	if (consensus_trusts(ns->opt->consensus, peer)) {
		struct cluster_unreached unreached = {
			.peer = *peer, .other_secret_ns = host_other_secret_ns(ns->opt->host, peer)
		};

		inspection->net.trusted_known += !ns->is_removed(ns->arg, peer);
		if (!host_is_connected(ns->opt->host, peer) &&
		    link_place(addresses, n, inspection->announced, inspection->net.announced,
			       unreached.place))
			buf_append(&inspection->unreached, &unreached, sizeof(unreached));
	}
	if (!ns->is_member(ns->arg, peer))
		return true;
	for (size_t i = 0; i < n; i++)
		add_address(&inspection->others, peer, addresses[i]);
	check_transports(inspection, peer, addresses, n);
	find_contacts(inspection, peer, addresses, n);
	return true;
}

static void count_observed_address(struct inspection *inspection, const struct peerid *peer)
{
	struct seen now = { .peers = 1 };

	now.n = host_seen_from(inspection->ns->opt->host, peer, now.ip);
	for (size_t i = 0; now.n > 0 && i < SEEN_MAX; i++) {
		struct seen *seen = &inspection->seen[i];

		if (seen->peers == 0)
			*seen = now;
		else if (seen->n == now.n && memcmp(seen->ip, now.ip, now.n) == 0)
			seen->peers++;
		else
			continue;
		return;
	}
}

static bool inspect_connected(void *arg, const struct peerid *peer)
{
	struct inspection *inspection = arg;

	inspection->net.connected++;
	if (consensus_trusts(inspection->ns->opt->consensus, peer)) {
		inspection->net.trusted_connected++;
		count_observed_address(inspection, peer);
	}
	return true;
}

static int add_quoted(struct buf *out, const struct multiaddr *address)
{
	int r = buf_str(out, out->len == 0 ? "[\"" : ", \"");

	if (r == 0)
		r = multiaddr_format(address, out);
	return r < 0 ? r : buf_str(out, "\"");
}

/* This peer is behind NAT if others see its connections come from a public address, it has no
 * public address of that IP version and no host name, and no peer has ever connected to it from
 * outside. */
static void detect_nat(struct inspection *inspection, const struct multiaddr *own, size_t n)
{
	struct buf text = BUF_INIT(sizeof(inspection->net.behind_nat) - 2);
	const struct seen *most = &inspection->seen[0];
	struct multiaddr outside;
	char host[64];
	uint16_t port;
	int r;

	for (size_t i = 1; i < SEEN_MAX; i++)
		most = inspection->seen[i].peers > most->peers ? &inspection->seen[i] : most;
	for (size_t i = 0; i < n; i++) {
		uint8_t ip[16];
		const size_t ip_len = multiaddr_ip(&own[i], ip);

		if (reach_of(&own[i]) == REACH_WORLD && (ip_len == 0 || ip_len == most->n))
			return;
	}
	if (most->peers == 0 || n == 0 || host_is_reached(inspection->ns->opt->host) ||
	    multiaddr_tcp(&own[0], host, sizeof(host), &port, NULL) < 0)
		return;
	multiaddr_from_tcp(most->ip, most->n, port, &outside);
	r = add_quoted(&text, &outside);
	for (size_t i = 0; i < n && r == 0; i++)
		if (reach_of(&own[i]) == REACH_NETWORK)
			r = add_quoted(&text, &own[i]);
	if (r == 0)
		snprintf(inspection->net.behind_nat, sizeof(inspection->net.behind_nat), "%.*s]",
			 (int)text.len, (const char *)text.data);
	buf_deinit(&text);
}

/* A peer that is connected has dialled us, so its addresses do not matter. */
static void report_unsupported(struct inspection *inspection)
{
	for (size_t i = 0; i < inspection->n_unspoken; i++)
		if (!host_is_connected(inspection->ns->opt->host, &inspection->unspoken[i]))
			inspection->net.unspoken[inspection->net.n_unspoken++] =
			    inspection->unspoken[i];
}

/* Peers in trusted_peers count even if no address of them is known. */
static size_t trusted_by_name(const struct net_state *ns)
{
	size_t n = 0;

	for (size_t i = 0; i < ns->opt->crdt->trusted_peers.n; i++) {
		const struct peerid *peer = &ns->opt->crdt->trusted_peers.v[i];

		n += !peerid_equal(peer, &ns->opt->self) && !ns->is_removed(ns->arg, peer);
	}
	return n;
}

static bool has_no_listeners(const struct net_state *ns, const struct cluster_network *net)
{
	struct consensus *consensus = ns->opt->consensus;
	const char *topic = consensus->ops->topic ? consensus->ops->topic(consensus) : NULL;

	return topic && net->trusted_connected > 0 &&
	       gossip_subscribers(pubsub_gossip(ns->opt->pubsub), topic) == 0;
}

/* A member that has never met this peer cannot dial it, and the peer that knew both may be gone. */
static void dial_if_isolated(const struct inspection *inspection)
{
	const struct cluster_unreached *all = (const void *)inspection->unreached.data;
	const struct net_state *ns = inspection->ns;

	if (inspection->net.trusted_connected > 0)
		return;
	for (size_t i = 0; i < inspection->unreached.len / sizeof(*all); i++)
		if (!ns->is_removed(ns->arg, &all[i].peer))
			host_keep(ns->opt->host, &all[i].peer);
}

void net_state_take(struct net_state *ns)
{
	struct inspection inspection = {
		.ns = ns,
		.others = BUF_INIT(RPC_LIST_MAX * sizeof(struct multiaddr)),
		.unreached = BUF_INIT(MEMBERS_MAX * sizeof(struct cluster_unreached))
	};
	size_t n, named = trusted_by_name(ns);
	const struct multiaddr *own = host_addresses(ns->opt->host, &n);

	inspection.net.announced = n;
	inspection.announced = own;
	for (size_t i = 0; i < n; i++)
		add_address(&inspection.own, &ns->opt->self, own[i]);
	host_each_known(ns->opt->host, inspect_known, &inspection);
	host_each(ns->opt->host, inspect_connected, &inspection);
	detect_nat(&inspection, own, n);
	report_unsupported(&inspection);
	dial_if_isolated(&inspection);
	inspection.net.n_cloned =
	    pubsub_cloned(ns->opt->pubsub, inspection.net.cloned, CLUSTER_NAMED_MAX);
	if (inspection.net.trusted_known < named)
		inspection.net.trusted_known = named;
	host_counts(ns->opt->host, &inspection.net.host);
	gossip_counts(pubsub_gossip(ns->opt->pubsub), &inspection.net.gossip);

	pthread_mutex_lock(&ns->lock);
	inspection.net.other_secret_ns =
	    inspection.net.host.bad_first_token > ns->now.host.bad_first_token
		? clock_now_ns()
		: ns->now.other_secret_ns;
	if (has_no_listeners(ns, &inspection.net))
		inspection.net.unheard_ns =
		    ns->now.unheard_ns ? ns->now.unheard_ns : clock_now_ns();
	buf_deinit(&ns->own);
	buf_deinit(&ns->others);
	buf_deinit(&ns->unreached);
	ns->now = inspection.net;
	ns->own = inspection.own;
	ns->others = inspection.others;
	ns->unreached = inspection.unreached;
	pthread_mutex_unlock(&ns->lock);
}

void net_state_get(struct net_state *ns, struct cluster_network *ret)
{
	pthread_mutex_lock(&ns->lock);
	*ret = ns->now;
	pthread_mutex_unlock(&ns->lock);
}

int net_state_addresses(struct net_state *ns, struct buf *own, struct buf *others)
{
	int r;

	pthread_mutex_lock(&ns->lock);
	r = buf_append(own, ns->own.data, ns->own.len);
	if (r == 0)
		r = buf_append(others, ns->others.data, ns->others.len);
	pthread_mutex_unlock(&ns->lock);
	return r;
}

int net_state_unreached(struct net_state *ns, struct buf *out)
{
	int r;

	pthread_mutex_lock(&ns->lock);
	r = buf_append(out, ns->unreached.data, ns->unreached.len);
	pthread_mutex_unlock(&ns->lock);
	return r;
}
