/*
 * Checks whether the peer's ports are free and Kubo is running. The functions block, so call them
 * before the event loop runs. They have no state.
 */
#pragma once

#include <stdbool.h>

#include "daemon/config/config.h"
#include "util/err.h"

/* Tries to listen on the TCP addresses of cluster.listen_multiaddress. Returns 0 if one works or
 * none is configured, otherwise the first error, such as -EADDRINUSE. */
int probe_ports(const struct config *config, struct err *e);

/* Adds advice on choosing free ports to the message in @e if @r is -EADDRINUSE. Returns @r. */
int probe_explain_port(const struct config *config, int r, struct err *e);

#define KUBO_ANSWER_MAX 512

struct kubo_answer {
	bool up;
	char
	    text[KUBO_ANSWER_MAX]; /* Kubo's version if @up is true, otherwise the error message. */
	char id[PEERID_TEXT_MAX];  /* Kubo's peer ID if @up is true, otherwise empty. */
	bool is_exhaustible;       /* See kubo_version_is_exhaustible. */
	bool lacks_key;            /* Its addresses prove that it is not private. */
};

#define PROBE_KUBO_MS 10000 /* A running peer also reports that Kubo hangs after this time. */

/* Asks Kubo for its version, and blocks for at most @ms, or a shorter ipfs_request_timeout. It runs
 * its own event loop. Initialise libcurl with kubo_global_init first. */
void probe_kubo_within(const struct kubo_config *config, int64_t ms, struct kubo_answer *ret);

/* Calls probe_kubo_within with PROBE_KUBO_MS. */
void probe_kubo(const struct kubo_config *config, struct kubo_answer *ret);
