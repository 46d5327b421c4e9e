/*
 * The commands that run or inspect a peer. To run a peer, the daemon creates its objects from the
 * lowest layer to the highest, connects them, runs the event loop, and closes them in reverse
 * order.
 *
 * Call these functions on the main thread. Each frees its objects before it returns.
 */
#pragma once

#include "daemon/options.h"
#include "util/err.h"

/* The exit codes of pinfs. 75 and 78 are EX_TEMPFAIL and EX_CONFIG of sysexits.h. */
enum exit_code {
	EXIT_OK = 0,
	EXIT_RUNTIME = 1,
	EXIT_USAGE = 2,
	EXIT_LOCKED = 75, /* Another process uses the configuration folder. */
	EXIT_CONFIG = 78
};

/* Returns the exit code for @r, the result (0 or -errno) of reading or writing the
 * configuration. */
int daemon_code_of(int r);

/*
 * Runs the peer until a signal, an unmount or a failure stops it. Returns an exit code, with the
 * reason for a failed start in @e.
 *
 * The function calls @ready once, when the peer has started and its mount, if any, exists. @ready
 * may be NULL. A peer that is joining a cluster delays the call until the first of these events:
 * - The peer has joined.
 * - Dialling has failed for every bootstrap peer (those of --bootstrap or of the invitation).
 * - 5 s have passed.
 */
int daemon_run(const struct options *options, void (*ready)(void *arg), void *arg, struct err *e);

/* Implements --check: tests each requirement for starting the peer, and prints one line about it.
 * Returns an exit code. */
int daemon_check(const struct options *options, struct err *e);

/* Implements --export: prints the pinset of a stopped peer of pinfs or ipfs-cluster-service.
 * Returns an exit code. */
int daemon_export(const struct options *options, struct err *e);
