#include "cluster/pins/responsible.h"

#include "cluster/context/context.h"
#include "cluster/pins/alloc.h"
#include "cluster/pins/candidates.h"
#include "cluster/pins/go_peers.h"

unsigned responsible_rank(struct cluster *c, const struct candidates_view *v, bool only_pinfs,
			  const struct cid *cid)
{
	unsigned rank = 0;

	for (size_t i = 0; i < v->n_members; i++) {
		const struct peerid *member = &v->members[i];

		if (cluster_is_participant(c, member) && !(only_pinfs && go_peers_has(c, member)) &&
		    alloc_is_closer(cid, member, &c->opt.self))
			rank++;
	}
	return rank;
}

bool responsible_is_self(struct cluster *c, const struct candidates_view *v, bool only_pinfs,
			 const struct cid *cid, int64_t due_s, int64_t now_s)
{
	const int64_t wait_s = responsible_rank(c, v, only_pinfs, cid) *
			       (2 * c->opt.config->state_sync_interval_ms / 1000);

	return wait_s == 0 || due_s <= now_s - wait_s;
}
