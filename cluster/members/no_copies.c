#include "cluster/members/no_copies.h"

#include "cluster/context/context.h"
#include "cluster/members/marks.h"
#include "types/pin.h"

bool cluster_is_on_demand(const struct cluster *cluster, const struct peerid *member)
{
	return peerid_equal(member, &cluster->opt.self)
		   ? cluster->opt.on_demand
		   : marks_has(cluster->monitor, MARK_ON_DEMAND, member);
}

bool cluster_holds_no_copies(const struct cluster *cluster, const struct peerid *member)
{
	return cluster_is_on_demand(cluster, member) ||
	       marks_has(cluster->monitor, MARK_DECOMMISSIONED, member);
}

bool cluster_is_holder(const struct cluster *cluster, const struct pin *pin,
		       const struct peerid *member)
{
	return pin_is_for_all(pin) ? !cluster_holds_no_copies(cluster, member)
				   : pin_is_for(pin, member);
}
