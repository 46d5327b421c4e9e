#include "cluster/pins/responsible.h"

#include "cluster/context/context.h"
#include "cluster/pins/alloc.h"
#include "cluster/pins/candidates.h"
#include "cluster/pins/go_peers.h"

unsigned responsible_position(struct cluster *cluster, const struct candidates_view *view,
			      bool only_pinfs, const struct cid *cid)
{
	unsigned rank = 0;

	for (size_t i = 0; i < view->n_members; i++) {
		const struct peerid *member = &view->members[i];

		if (cluster_is_participant(cluster, member) &&
		    !(only_pinfs && go_peers_has(cluster, member)) &&
		    alloc_is_closer(cid, member, &cluster->opt.self))
			rank++;
	}
	return rank;
}

bool responsible_is_self(struct cluster *cluster, const struct candidates_view *view,
			 bool only_pinfs, const struct cid *cid, int64_t due_s, int64_t now_s)
{
	const int64_t wait_s = responsible_position(cluster, view, only_pinfs, cid) *
			       (2 * cluster->opt.config->state_sync_interval_ms / 1000);

	return wait_s == 0 || due_s <= now_s - wait_s;
}
