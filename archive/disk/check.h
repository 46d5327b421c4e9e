/* The command `check`, which needs neither the peer nor Kubo. It runs on the worker of the job. */
#pragma once

#include "archive/job.h"

/* For a folder, hashes all packs, proves all snapshots, and if it can, gives the damaged
 * packs their suffix, and removes it from intact packs. For one snapshot or a selection, hashes the
 * blocks of those pins. Returns 0 or -errno. */
int archive_check_run(struct archive_job *job, struct err *e);
