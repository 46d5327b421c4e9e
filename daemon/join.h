/*
 * --join: turns the configuration folder into that of a member of the cluster that an invitation
 * names. The peer joins at its next start (welcome.h). Call it before any thread exists.
 */
#pragma once

#include "daemon/options.h"
#include "util/err.h"

/* Changes nothing unless the inviting member has answered, or this peer is a member already. It
 * prints what it has found out, and also errors. @o has absolute paths. Returns an exit code. */
int join_configure(const struct options *o);
