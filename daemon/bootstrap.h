/*
 * Determines the bootstrap peers, through which the local peer joins a cluster: the peers of
 * --bootstrap, or else the member whose invitation was given to --join.
 *
 * Call it on the main thread, before the event loop runs. The caller owns the result.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "daemon/config/config.h"
#include "daemon/options.h"
#include "types/peerid.h"
#include "util/err.h"

struct bootstrap {
	struct peerid *peers; /* The bootstrap peers. The local peer is never among them. */
	size_t n;
	bool is_invited; /* True if the only bootstrap peer comes from an invitation. */
	/* The number of trusted peers in the configuration before bootstrap_read appended the peers
	 * of --bootstrap. The appended peers are trusted only for this run. This number lets the
	 * local peer omit them from the invitations that it issues. */
	size_t n_trusted_before;
};

/* Fills @ret, which must be zeroed. Like ipfs-cluster-service, also appends the peers of
 * --bootstrap to two lists in @config: cluster.peer_addresses and, unless options->no_trust is set,
 * crdt.trusted_peers. No file is written. The caller frees ret->peers, also after an error. Returns
 * 0, -EINVAL for an invalid address, or -ENOMEM. */
int bootstrap_read(const struct options *options, struct config *config, struct bootstrap *ret,
		   struct err *e);
