/*
 * The two steps with which a user gives up earlier versions, by `rm -r` in NAME~versions or through
 * ipfs/free. content/earlier.h has the guards that come before them.
 *
 * Private to folders/. The functions block, so only worker threads may call them. The module has no
 * state.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

struct cid;
struct cluster_who;
struct err;
struct folders;

/* Removes the @n earlier versions @cids from the pinset on behalf of @who. With @is_final,
 * state/removed does not list them. Returns 0, -EBUSY if one of them has become a present version,
 * or another -errno. Some may be gone after a failure. */
int removal_unpin(struct folders *folders, const struct cid *cids, size_t n, bool is_final,
		  const struct cluster_who *who, struct err *e);

/* Implements content_cluster.end_records. */
int removal_end_records(struct folders *folders, const char *folder, const struct cid *cid,
			struct err *e);
