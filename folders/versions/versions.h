/*
 * What the modules of folders/ need to know about versions in general: the clock, whether versions
 * get stamps, and the rules for removing them.
 *
 * Any thread may call these functions, unless stated otherwise. The module has no state.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "cluster/context/request.h"
#include "folders/versions/retention.h"

struct folders;

/* Returns a new request that unpins the @n earlier versions @cids, or NULL if out of memory. The
 * request fails with -EBUSY if one of them is a present version. */
struct cluster_request *versions_removal_new(const struct cid *cids, size_t n);

/* The hook retain_start (cluster/context/hooks.h): allocates the state for versions_retain_pin,
 * which the caller frees with free(). Runs on the loop's thread. Returns 0 or -ENOMEM. */
int versions_retain_start(void *folders, void **ret_state);

/* The hook retain_pin: if @pin is a present version that files/ has made, makes it an earlier
 * version, as the removal of its name does, and returns 1. Otherwise returns 0 or -ENOMEM. */
int versions_retain_pin(const void *state, struct pin *pin);

/*
 * Counts one removal towards the mass-removal limit, which refuses to remove many pins in a short
 * time (cluster/safety/removal_limit.h). Call it when a user removes the top-level name in files/
 * that shows the pin @cid. Returns:
 * - 1 if the removal was counted.
 * - 0 if the limit does not apply to the pin. That is so if @cid is not pinned, if the pin is an
 *   earlier version, or if the pin was made by writing to files/.
 * - -EPERM if the limit refuses the removal.
 * - Another negative errno on failure.
 */
int versions_count_removal(struct folders *folders, const struct cid *cid, struct err *e);

/* Undoes one versions_count_removal that returned 1, because the removal has failed or the name has
 * got new content. */
void versions_uncount_removal(struct folders *folders);

/* Checks whether the mass-removal limit allows removing the name that shows @cid, but counts no
 * removal. This lets rm -r fail before it empties the folder. Returns 0, -EPERM, or another
 * negative errno. */
int versions_check_removal(struct folders *folders, const struct cid *cid, struct err *e);

/* Returns whether new versions get the stamps that merging needs. They do if the setting fuse.merge
 * is true, and this peer's cluster has or ever had another member. A member is a peer in the raft
 * cluster or, in crdt mode, a trusted peer that has connected. */
bool versions_are_stamped(struct folders *folders);

/* Returns the current time and the settings for the functions of retention.h. Runs on the loop's
 * thread. */
struct retention_clock versions_clock(struct folders *folders);
