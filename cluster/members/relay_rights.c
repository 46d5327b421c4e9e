#include "cluster/members/relay_rights.h"

#include "cluster/context/context.h"

/* In raft mode, anybody who can connect can join. */
bool relay_is_safe(const struct cluster *cluster)
{
	return cluster->opt.config->has_secret ||
	       (!cluster_has_peerset(cluster) && !cluster->opt.crdt->trust_all);
}

bool relay_is_enabled(const struct cluster *cluster)
{
	return cluster->opt.relay && relay_is_safe(cluster);
}

bool relay_admits(const struct cluster *cluster, const struct peerid *peer)
{
	struct consensus *consensus = cluster->consensus;

	if (!relay_is_enabled(cluster))
		return false;
	return cluster_is_participant(cluster, peer) ||
	       (consensus->ops->joins_with && consensus->ops->joins_with(consensus, peer));
}

bool relay_admits_through(const struct cluster *cluster, const struct peerid *peer,
			  const struct peerid *relay)
{
	return relay_admits(cluster, relay) &&
	       (cluster_has_peerset(cluster) || relay_admits(cluster, peer));
}
