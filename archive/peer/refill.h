/*
 * Fills the holes (store/holes.h) of all copies that this peer keeps, also of those that have left
 * the pinset. It supplies each hole with the blocks below it, and reads nothing else of the copy.
 *
 * A frame does not protect what is below a hole. So the temporary pins must last until the tracker
 * has checked the copies again, and refill_run waits for that.
 *
 * Only the worker of the job calls the functions.
 */
#pragma once

#include "archive/peer/supply.h"

/* Fills the holes. Returns 0, SUPPLY_NO_ROOM if some content did not fit, or -errno. */
int refill_run(struct supply *supply, struct err *e);

/* Lists the versions that still have holes, and that the pinset lacks, as missing. Returns 0 or
 * -errno. */
int refill_report(const struct archive_peer *peer, struct err *e);
