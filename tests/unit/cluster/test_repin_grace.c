/* The grace period of a member that goes down, in which its pins are not reallocated. */
#include "tests/lib/unit.h"

#include "cluster/members/monitor.h"
#include "cluster/replicas/repin_peers.h"
#include "tests/unit/cluster/change_fixture.h"

#define MANY 40

static struct fix *losing; /* If set, its peer 4 goes down after the next look at the members. */

int __real_cluster_candidates(struct cluster *cluster, struct candidates_view **ret);
int __wrap_cluster_candidates(struct cluster *cluster, struct candidates_view **ret);

int __wrap_cluster_candidates(struct cluster *cluster, struct candidates_view **ret)
{
	const struct peerid gone = peer(4);
	int r = __real_cluster_candidates(cluster, ret);

	if (losing)
		monitor_forget(losing->monitor, &gone);
	losing = NULL;
	return r;
}

TEST_WITH(a_member_that_goes_down_just_before_a_pass_keeps_its_pins, setup, teardown)
{
	struct fix *f = *state;

	f->config.replication_factor_min = f->config.replication_factor_max = 1;
	open_cluster(f);
	see_peers(f, 4);
	for (unsigned i = 1; i <= MANY; i++)
		assert_int_equal(0, pin(f, i));
	come_to_rest(f);

	f->config.monitor_ping_interval_ms =
	    HOUR_MS; /* The grace period lasts for the whole test. */
	f->cluster->repins->is_due = true;
	losing = f;
	come_to_rest(f);
	assert_null(losing);
	for (unsigned i = 1; i <= MANY; i++)
		assert_on(f, i, "4");
}
