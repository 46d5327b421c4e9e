/*
 * Rule 8 of the judge: no report counts a copy whose holder knows that it lacks it. A holder knows
 * that if it has found its Kubo unavailable, or if its status of the pin is not `pinned`. A stopped
 * pinfs has no copy that counts either. If status/missing is empty, the reader is ready, each
 * peer to which one of its pins is allocated has a copy that counts, and no pin lacks a holder that
 * it could get.
 *
 * The judge looks into the holders before and after a report, and holds only that against the
 * report which was so all the time. A violation ends the run. Only the director calls the
 * functions, unless stated otherwise.
 */
#pragma once

#include "cluster/shown.h"
#include "tests/sim/world/system/machine.h"
#include "types/cid.h"

/* A report may take this long to notice that a holder has not received a pin, or has no Kubo. */
#define REPORTS_GRACE (30 * SECOND)

/* A thread of a peer calls this when the pin @cid becomes `pinned` there. */
void reports_note_pinned(const struct cid *cid);

/* Makes the queries of status/copies, status/missing and the web page on the running @reader, and
 * checks the rule. Returns the number of copies that rightly did not count. */
unsigned reports_check(struct machine *reader);

/* Reads status/missing on the running @reader in a loop, as a script does, and checks the rule.
 * Returns whether the file was empty within @bound. */
bool reports_await_copies(struct machine *reader, int64_t bound);

/* Returns whether the running @machine has all pins that it should hold as `pinned`. */
bool reports_has_all_copies(struct machine *machine);

/* Returns whether status/missing of the running @reader has a line. */
bool reports_miss_copies(struct machine *reader);

/* Returns what status/copies of @reader shows for the present @version. */
struct cluster_copies reports_count_copies(struct machine *reader, const struct cid *version);
