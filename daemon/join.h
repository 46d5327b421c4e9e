/*
 * Implements --join: configures the peer as a member of the cluster that an invitation describes.
 * The peer then joins when it starts (welcome.h). The work runs in a child process, so call
 * join_configure before any thread exists.
 */
#pragma once

#include "daemon/options.h"
#include "util/err.h"

/* Reads the invitation and writes the configuration, printing progress and errors. Files are only
 * changed if the inviting member answers, or if the local peer is already a member. The paths in
 * @options must be absolute. Returns an exit code. */
int join_configure(const struct options *options);
