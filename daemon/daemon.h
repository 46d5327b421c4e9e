/*
 * The process: creates the objects from the lowest layer to the highest, gives each its
 * dependencies, runs the loop, and closes them in reverse order.
 */
#pragma once

#include "daemon/options.h"
#include "util/err.h"

/* Exit codes; 75 and 78 are those of sysexits.h. */
enum exit_code {
	EXIT_OK = 0,
	EXIT_RUNTIME = 1,
	EXIT_USAGE = 2,
	EXIT_LOCKED = 75,
	EXIT_CONFIG = 78
};

/* Returns the exit code for the result of a function that reads or writes the configuration. */
int daemon_code_of(int r);
/* Runs the peer until it is told to stop. @ready (may be NULL) is called once, when the mount
 * exists and the caller has its answer (welcome.h). Returns an exit code, with the reason in @e. */
int daemon_run(const struct options *o, void (*ready)(void *arg), void *arg, struct err *e);
/* --check: prints one line for everything that a start needs. Returns an exit code. */
int daemon_check(const struct options *o, struct err *e);
/* --export: prints the pinset of a stopped peer, also of ipfs-cluster-service. */
int daemon_export(const struct options *o, struct err *e);
