/*
 * Parses a batch: a text with many pins and unpins that are applied as one operation. The entries
 * can have any form that types/pin_reader.h accepts, and are validated as they arrive. See "batch"
 * in pinfs-tree(7).
 *
 * One thread at a time uses a batch. The caller owns the batch and the requests that it returns.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "cluster/pins/change.h"
#include "util/err.h"

/* The largest batch, in changes and in bytes of text. */
#define BATCH_CHANGES_MAX 1000000
#define BATCH_BYTES_MAX (512u << 20)
/* Up to these limits, a batch is held in memory and shares a transaction with other changes. A
 * larger batch is streamed from a temporary file. */
#define BATCH_HELD_CHANGES 4096
#define BATCH_HELD_BYTES (1u << 20)

struct batch;

/* Returns an empty batch, or NULL if memory is short. Its temporary file is created in @folder;
 * that string must outlive the batch. */
struct batch *batch_new(const char *folder);

/* Frees @batch, which points to a struct batch or is NULL. */
void batch_free(void *batch);

/* Makes @batch use the rules for text that a user has entered on the peer's web page (http/web/):
 * - The line "- CID" pins the CID, because the dash is read as the bullet of a list. Other batches
 *   refuse such a line, because it could also be a mistyped "-CID", which unpins.
 * - Unpinning a CID that is not pinned is no error, but editing it is.
 * - @defaults supplies the options that an entry omits. The batch takes ownership of defaults->pin.
 * - With defaults->replaces, the batch creates no new pins: an entry for a CID that is not pinned
 *   is skipped. */
void batch_set_page(struct batch *batch, struct cluster_item *defaults);

/* Appends @n bytes to the text and parses them. Returns 0, or -errno: -EINVAL with a message that
 * names the invalid line, or -EFBIG at the limits. After an error, only batch_free may be
 * called. */
int batch_feed(struct batch *batch, const void *data, size_t n, struct err *e);

/* Validates the last line, whose newline has not arrived yet, without adding it to the batch.
 * Returns 0 or -errno. */
int batch_check(struct batch *batch, struct err *e);

/* Returns a request for a dry run of the entries from the last call of batch_feed. The dry run
 * checks whether the cluster would accept these pins and unpins. A last line without a newline is
 * included if it already parses as an entry, since the newline may never come. The exception is a
 * CID to pin with none or only some of its options, because more options may follow. Returns NULL
 * if there is no entry to check or memory is short. */
struct cluster_request *batch_new_lines(struct batch *batch);

/* Marks the end of the text. The last line needs no newline. Returns 0, or an error as batch_feed
 * does. */
int batch_finish(struct batch *batch, struct err *e);

/* Returns the number of changes so far, not counting repeated entries. */
size_t batch_changes(const struct batch *batch);

/* Returns one request with all changes in their order, or NULL if memory is short. Leaves @batch
 * empty. */
struct cluster_request *batch_take(struct batch *batch);
