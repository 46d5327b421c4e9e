#include "daemon/go_raft.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cluster/safety/complete.h"
#include "consensus/raft/storage/folder.h"
#include "daemon/go_take.h"
#include "util/path.h"

#define OWN_SUFFIX ".pinfs"

/* ---- folders ---- */

char *go_raft_own_folder(const struct config *config)
{
	char *theirs = go_folder_raft(config), *own;

	if (!theirs || asprintf(&own, "%s" OWN_SUFFIX, theirs) < 0) {
		free(theirs);
		return NULL;
	}
	/* A folder whose files cannot be looked up is chosen, so that opening it reports that. */
	if (access(own, F_OK) < 0 && !path_error_is_failure(-errno) &&
	    (gostore_is_raft(theirs) != 1 || !path_lacks(theirs, FOLDER_PEER))) {
		free(own);
		return theirs;
	}
	free(theirs);
	return own;
}

bool go_raft_is_due(const struct config *config)
{
	char *theirs = go_folder_raft(config), *own = go_raft_own_folder(config);
	bool due = theirs && own && gostore_is_raft(theirs) != 0 && raft_node_is_new(own) &&
		   !cluster_had_pins(config->folder, NULL);

	free(theirs);
	free(own);
	return due;
}

/* ---- the former cluster ---- */

static int fill(void *arg, struct bulk *bulk, struct err *e)
{
	const struct go_raft *raft = arg;
	int r = go_take_pins(&raft->store, bulk, e);

	return r < 0 ? err_wrap(e, r, "reading %s", raft->folder) : 0;
}

/* Before the mount, because a damaged store has to be reported. */
int go_raft_open(const struct config *config, bool salvage, struct go_raft *ret, struct err *e)
{
	int r;

	*ret = (struct go_raft){ .folder = go_folder_raft(config) };
	if (!ret->folder)
		return err_sys(e, -ENOMEM, "starting");
	ret->store = (struct gostore){ .folder = ret->folder };
	r = gostore_raft(&ret->store, &ret->found, e);
	if (go_take_salvages(r, salvage, e)) {
		ret->store.salvage = true;
		r = gostore_raft(&ret->store, &ret->found, e);
	}
	r = go_take_explain(r, &ret->store, e);
	if (r == 0 && ret->found.n_members == 1)
		/* After a restore, this peer may have a new ID. */
		ret->found.members[0] = config->identity.id;
	if (r == 0 &&
	    !peerid_is_among(ret->found.members, ret->found.n_members, &config->identity.id))
		r = err_set(
		    e, -EINVAL,
		    "the peer in identity.json does not belong to the cluster in %s: copy the "
		    "identity.json of the peer that used this folder, or use -o fresh to start "
		    "without its pins",
		    ret->folder);
	ret->former = (struct raft_former){ .term = ret->found.term,
					    .index = ret->found.index,
					    .members = ret->found.members,
					    .n_members = ret->found.n_members,
					    .fill = fill,
					    .arg = ret,
					    .name = ret->folder,
					    .suspicious = ret->found.suspicious };
	return r;
}

void go_raft_close(struct go_raft *raft)
{
	free(raft->folder);
	raft->folder = NULL;
}
