#include "cluster/members/no_copies.h"

#include "cluster/context/context.h"
#include "cluster/members/marks.h"

bool cluster_holds_no_copies(const struct cluster *c, const struct peerid *member)
{
	return (c->opt.on_demand && peerid_equal(member, &c->opt.self)) ||
	       marks_has(c->monitor, MARK_RETIRED, member);
}
