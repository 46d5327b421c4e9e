/*
 * Explains what a version in status/files is waiting for: a fetch, a check or a garbage collection,
 * on this peer or on another holder. Reading status/files must not wait for other peers, so the
 * module remembers their latest answers for a few seconds.
 *
 * struct folders owns the module's state.
 */
#pragma once

#include "cluster/rpc/query.h"
#include "folders/folders.h"

struct rpc_copy;

/* Allocates folders.waits, the state of this module. Returns 0 or -ENOMEM. Loop's thread. */
int waits_new(struct folders *folders);

/* Frees folders.waits, which may be NULL. Loop's thread. */
void waits_free(struct folders *folders);

/* Remembers what the @replies of other members say about the version @cid. Any thread may call it.
 */
void waits_note(struct folders *folders, const struct cid *cid, struct cluster_replies *replies);

/* Reports that the version @cid still waits for other holders. If that lasts for seconds, the
 * module asks them for their progress. Loop's thread. */
void waits_ask(struct folders *folders, const struct cid *cid);

/* Appends the text of folders_explain_wait about the @copy on the peer @name. Returns 0 or an error
 * of @out. */
int waits_write(const char *name, const struct rpc_copy *copy, struct buf *out);
