/*
 * Checks whether a version is safe, which can need a query of the other members.
 *
 * A query ends only when all holders have answered, so one that has vanished delays it for seconds.
 * The publishers serve all folders, and must not wait that long. So a check waits only briefly. A
 * late query continues, and a later check of the same version takes its result.
 *
 * Private to folders/. struct folders owns the module's state.
 */
#pragma once

#include <stdbool.h>

/*
 * A result of safe_check: the version is safe if this peer's Kubo still has the blocks that were
 * made from the log. There are two cases:
 * - A holder has a usable copy, and this peer's Kubo has none of its holes. Kubo was searched
 *   during that very call, so blocks that it has afterwards without a new upload are on the holder.
 * - This peer stands in for the holders (no_copies_keep). The check of its copy can have any age.
 */
#define SAFE_IF_INTACT 2

struct cid;
struct err;
struct folders;

/* Allocates folders.safe, the state of this module. Returns 0 or -ENOMEM. Loop's thread. */
int safe_new(struct folders *folders);

/* Frees folders.safe, which may be NULL. Loop's thread. */
void safe_free(struct folders *folders);

/* Forgets the versions that have not been checked for a while. Called each second on the loop's
 * thread. */
void safe_tick(struct folders *folders);

/* Implements content_cluster.is_safe: returns 1 if the version @cid is safe, SAFE_IF_INTACT, 0 if
 * it is not safe yet, or -errno. While a query is late, the function repeats the result of the
 * previous query for
 * @cid, or returns 0 if there was none. Blocks for up to half a second, and while holes are
 * compared, so only worker threads call it. */
int safe_check(struct folders *folders, const struct cid *cid, struct err *e);

/* Implements content_cluster.is_known_safe, for which any usable copy suffices. It never blocks,
 * and starts at most two queries a second for one version. Any thread may call it. */
bool safe_is_known(struct folders *folders, const struct cid *cid);
