/* Decides whether new versions get stamps. Without them, a folder has the CID of `ipfs add -r`. */
#include "cluster/context/context.h"
#include "cluster/members/seen.h"
#include "folders/versions/versions.h"

bool versions_are_stamped(struct cluster *cluster)
{
	return cluster->opt.merge && seen_had_member(cluster);
}
