/*
 * Checks this peer's copy of a pin before another copy is given up, and waits briefly for the
 * result. So a small copy is confirmed by the first question about it. The check of a large copy
 * continues after the wait, and a later question finds its result.
 *
 * Call the function on the loop's thread. The module owns each wait, and closing the cluster waits
 * for them.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "types/cid.h"

/* The longest wait for a check. */
#define OWN_CHECK_WAIT_MS 1000

struct cluster;

/*
 * Makes sure that the copy of @cid was hashed at the Unix time @since_ns or later, which must be
 * positive. Returns 1 if that is so already, or -errno if the copy does not count or cannot be
 * checked now. Otherwise returns 0, and calls @done within OWN_CHECK_WAIT_MS. @is_whole is false if
 * the check has failed, or has not ended yet.
 */
int own_check_start(struct cluster *cluster, const struct cid *cid, int64_t since_ns,
		    void (*done)(void *arg, bool is_whole), void *arg);
