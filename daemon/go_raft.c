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

char *go_raft_own_folder(const struct config *c)
{
	char *theirs = go_folder_raft(c), *own;

	if (!theirs || asprintf(&own, "%s" OWN_SUFFIX, theirs) < 0) {
		free(theirs);
		return NULL;
	}
	if (access(own, F_OK) < 0 &&
	    (gostore_kind(theirs) != GOSTORE_RAFT || path_has(theirs, FOLDER_PEER))) {
		free(own);
		return theirs;
	}
	free(theirs);
	return own;
}

bool go_raft_is_due(const struct config *c)
{
	char *theirs = go_folder_raft(c), *own = go_raft_own_folder(c);
	bool due = theirs && own && gostore_kind(theirs) == GOSTORE_RAFT && raft_node_is_new(own) &&
		   !cluster_had_pins(c->folder, NULL);

	free(theirs);
	free(own);
	return due;
}

/* ---- the former cluster ---- */

static int fill(void *arg, struct bulk *b, struct err *e)
{
	const struct go_raft *g = arg;
	int r = go_take_pins(&g->store, b, e);

	return r < 0 ? err_wrap(e, r, "reading %s", g->folder) : 0;
}

/* Before the mount, because a damaged store has to be reported. */
int go_raft_open(const struct config *c, bool salvage, struct go_raft *ret, struct err *e)
{
	int r;

	*ret = (struct go_raft){ .folder = go_folder_raft(c) };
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
		ret->found.members[0] = c->identity.id; /* perhaps a new one, after a restore */
	if (r == 0 && !peerid_is_among(ret->found.members, ret->found.n_members, &c->identity.id))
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

void go_raft_close(struct go_raft *g)
{
	free(g->folder);
	g->folder = NULL;
}
