/* Replaces the other files of this folder if pinfs is built without libraft, for crdt peers only.
 */
#include <errno.h>

#include "consensus/raft/raft_node.h"
#include "store/applied.h"
#include "util/program.h"

bool raft_node_is_new(const char *folder)
{
	return false;
}

int raft_node_new(const struct raft_node_options *opt, struct consensus **ret, struct err *e)
{
	return err_set(e, -ENOTSUP,
		       "consensus.raft in service.json is not supported: this pinfs was built "
		       "without libraft; install libraft and rebuild, or create a crdt peer with "
		       "%s --init in another folder",
		       program_command());
}

/* Moving the data of a raft peer to a backup needs libraft: refuses to start instead. */
int raft_node_archive(const struct raft_node_options *opt, struct err *e)
{
	struct store_applied applied;
	int status = store_applied_read(opt->store, &applied);

	if (status < 0)
		return err_sys(e, status, "reading the state");
	if (applied.index == 0)
		return 0;
	return err_set(e, -ENOTSUP,
		       "the data folder has the pins of a raft peer, and this pinfs was built "
		       "without libraft: start the peer once with a pinfs that has libraft, which "
		       "moves them to a backup, or use another data folder");
}

int raft_node_attach(struct consensus *consensus, struct host *host, struct err *e)
{
	return err_set(e, -ENOTSUP, "this pinfs was built without libraft");
}

int raft_node_start_over(const struct raft_node_options *opt, struct err *e)
{
	return err_set(e, -ENOTSUP, "this pinfs was built without libraft");
}
