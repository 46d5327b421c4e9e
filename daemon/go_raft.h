/*
 * Migrates a raft peer from ipfs-cluster-service. The last log position, the members and the pins
 * are read from the old store, and passed to the raft node of pinfs as a struct raft_former. The
 * old store is only read, so the user can switch back to ipfs-cluster-service.
 *
 * The functions block, so call them while the event loop is not running. The caller owns the
 * struct.
 */
#pragma once

#include <stdbool.h>

#include "consensus/raft/raft_node.h"
#include "daemon/config/config.h"
#include "gostore/gostore.h"
#include "util/err.h"

struct go_raft {
	char *folder;
	struct gostore store;
	struct gostore_raft found; /* The log position and the members in the old store. */
	/* Describes the old cluster to the raft node of pinfs. Its pointers refer to this struct
	 * go_raft. */
	struct raft_former former;
};

/*
 * Returns the folder for the raft files of pinfs. With FOLDER as the configured raft folder, the
 * first rule that applies decides:
 * 1. FOLDER.pinfs, if that path exists.
 * 2. FOLDER, if pinfs already has files there. pinfs 0.1 put its files beside the old store.
 * 3. FOLDER.pinfs, if FOLDER contains a store of ipfs-cluster-service, to keep the files apart.
 * 4. FOLDER.
 * The caller frees the path. Returns NULL if memory is short.
 */
char *go_raft_own_folder(const struct config *config);

/* Returns true if a raft store of ipfs-cluster-service exists and awaits migration. A store awaits
 * migration as long as pinfs has neither set up this peer's raft state nor ever stored pins for the
 * peer. */
bool go_raft_is_due(const struct config *config);

/* Reads the raft store of ipfs-cluster-service into @ret, which must not move while the raft node
 * uses ret->former. With @salvage, it accepts the readable part of a damaged store. Returns 0,
 * -EBADMSG if the store is damaged, -EINVAL if the local peer is not a member, or another
 * -errno. */
int go_raft_open(const struct config *config, bool salvage, struct go_raft *ret, struct err *e);

/* Frees the contents of @raft. Call it also after go_raft_open has failed. */
void go_raft_close(struct go_raft *raft);
