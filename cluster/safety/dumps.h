/*
 * Decides when the pinset is dumped to backups/: on request, and before destructive changes. It
 * also handles the requests that allow removals beyond the mass-removal limit (removal_limit.h).
 * backup.h writes the files.
 *
 * Call the functions on the loop's thread, unless their comment or section says otherwise. The
 * cluster owns all state.
 */
#pragma once

#include <stdint.h>

#include "util/err.h"

struct backup;
struct cluster;
struct cluster_request;

/* ---- any thread ---- */

/* Returns how many removals beyond the mass-removal limit the user still allows. */
uint64_t cluster_allowance(const struct cluster *cluster);

/* Returns -EPERM if the mass-removal limit is refusing removals, with a message that says how to
 * allow them. Returns 0 otherwise. */
int cluster_refuses_removals(const struct cluster *cluster, struct err *e);

/* ---- private to cluster/ ---- */

/* Starts the request CLUSTER_BACKUP, which writes a dump on the thread pool. */
void backup_start(struct cluster_request *rq);

/* Starts the request CLUSTER_BACKUP_REMOVE, which deletes a dump by its name. */
void backup_remove_start(struct cluster_request *rq);

/* Starts the request CLUSTER_ALLOW, which writes a dump and then allows further removals. */
void allow_start(struct cluster_request *rq);

/*
 * Starts to dump the pinset as it was before the latest removals, if such a dump is due.
 *
 * When a burst of removals begins (removals less than a minute apart), removal_limit.h keeps a
 * snapshot of the pinset. This function dumps that snapshot in two cases:
 * - The burst has removed more than a tenth of the pins, or the mass-removal limit has refused a
 *   removal.
 * - The store needs disk space. The snapshot can hold a read transaction, which keeps the store
 *   from reusing the space of removed pins. After the dump, the snapshot is freed, and the store
 *   can reuse that space.
 */
void dump_before_burst(struct cluster *cluster);

/* Dumps the pinset if another program has replaced the files of the store. pinfs still has the old
 * files open, so their pins would be lost when it stops. Call it each second. */
void dump_of_replaced_store(struct cluster *cluster);

/* Dumps the current pinset before a destructive change. @what names the change in the error
 * message, such as "import". Returns 0 or -errno.
 *
 * The function waits for the disk, so do not call it on the loop's thread. Call it from the
 * callback that makes the change, which consensus_ops.run executes on a background thread. */
int dump_before_change(struct cluster *cluster, const char *what, struct backup *ret,
		       struct err *e);
