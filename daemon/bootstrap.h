/* The peers that this one is to join: those of --bootstrap, or else the member that has invited it.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "daemon/config.h"
#include "daemon/options.h"
#include "types/peerid.h"
#include "util/err.h"

struct bootstrap {
	struct peerid *peers; /* This peer is not among them. */
	size_t n;
	bool is_invited;         /* --join has named the only one. */
	size_t n_trusted_before; /* The configuration itself trusts this many peers. */
};

/* For this run, it adds the addresses of --bootstrap to @config, and also the trust in them, as
 * ipfs-cluster-service does. The caller frees ret->peers, also after an error. */
int bootstrap_read(const struct options *o, struct config *config, struct bootstrap *ret,
		   struct err *e);
