/*
 * Gives up the earlier versions of one name in files/ on this machine, and frees their space. This
 * is the part of ipfs/free that follows the guards of content/freeing.h.
 *
 * Invariant: only records of that name end, and only those of this peer. A last version ends only
 * by the rules of folders/versions/last_fate.h.
 *
 * Private to folders/. The function blocks, so only a worker thread may call it, and only one at a
 * time. The module has no state.
 */
#pragma once

#include <stdint.h>

struct cluster_who;
struct earlier_versions;
struct err;
struct folders;

/* Implements content_cluster.free_versions on behalf of @who, and writes a line to the audit log.
 */
int free_space_of(struct folders *folders, const char *folder,
		  const struct earlier_versions *versions, const struct cluster_who *who,
		  uint64_t *ret_bytes, struct err *e);
