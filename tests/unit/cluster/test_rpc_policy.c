#include "tests/lib/unit.h"
#include <stdio.h>
#include <string.h>

#include "cluster/rpc/rpc_internal.h"

/* Source: the table of methods in docs/dev/network.md. */
static const char *const open_ones[] = { "Cluster.ID", "Cluster.IDStream", "Cluster.PeerAdd",
					 "Cluster.Version" };
static const char *const trusted_ones[] = {
	"Cluster.Peers",          "Cluster.RecoverAllLocal",
	"Cluster.RepoGCLocal",    "IPFSConnector.BlockStream",
	"IPFSConnector.RepoStat", "IPFSConnector.SwarmPeers",
	"PinTracker.Check",       "PinTracker.Holes",
	"PinTracker.Present",     "PinTracker.Recover",
	"PinTracker.Status",      "PinTracker.StatusAll",
	"Cluster.PinValue",
};

/* How a method is served; NULL: it is not. */
static const struct gorpc_method *served(const char *name)
{
	size_t n;
	const struct gorpc_method *m = rpc_methods(&n);

	for (size_t i = 0; i < n; i++) {
		char full[2 * GORPC_NAME_MAX];

		snprintf(full, sizeof(full), "%s.%s", m[i].service, m[i].name);
		if (strcmp(full, name) == 0)
			return &m[i];
	}
	return NULL;
}

static int access_of(const char *name)
{
	const struct gorpc_method *m = served(name);

	return m ? (int)m->access : -1;
}

TEST(methods_are_open_or_for_trusted_peers_as_in_the_reference)
{
	for (size_t i = 0; i < ARRAY_LEN(open_ones); i++)
		assert_int_equal(RPC_OPEN, access_of(open_ones[i]));
	for (size_t i = 0; i < ARRAY_LEN(trusted_ones); i++)
		assert_int_equal(RPC_TRUSTED, access_of(trusted_ones[i]));
}

TEST(what_is_open_or_trusted_is_served_and_nothing_else)
{
	size_t n;
	const struct gorpc_method *m = rpc_methods(&n);

	assert_int_equal(ARRAY_LEN(open_ones) + ARRAY_LEN(trusted_ones) + 1, n);
	assert_int_equal(RPC_MEMBERS, access_of("Cluster.Join")); /* served in raft mode only */
	for (size_t i = 0; i < n; i++) {
		assert_non_null(m[i].argument);
		assert_non_null(m[i].cancelled);
		for (size_t k = 0; k < i; k++)
			assert_false(strcmp(m[i].service, m[k].service) == 0 &&
				     strcmp(m[i].name, m[k].name) == 0);
	}
}
