#include "cluster/members/no_copies.h"

#include "cluster/context/context.h"
#include "cluster/members/marks.h"
#include "types/pin.h"

bool cluster_is_on_demand(const struct cluster *c, const struct peerid *member)
{
	return peerid_equal(member, &c->opt.self) ? c->opt.on_demand
						  : marks_has(c->monitor, MARK_ON_DEMAND, member);
}

bool cluster_holds_no_copies(const struct cluster *c, const struct peerid *member)
{
	return cluster_is_on_demand(c, member) || marks_has(c->monitor, MARK_RETIRED, member);
}

bool cluster_is_holder(const struct cluster *c, const struct pin *pin, const struct peerid *member)
{
	return pin_is_for_all(pin) ? !cluster_holds_no_copies(c, member) : pin_is_for(pin, member);
}
