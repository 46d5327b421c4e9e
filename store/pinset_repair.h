/*
 * Repairs the pinset: restores damaged rows, and then derives the indexes from the rows. This
 * header is private to store/ and the tests. The functions run on the writer thread.
 *
 * Invariant: a repair changes only this peer's store, queues no unpin, and gives checksums only to
 * a value that salvage.h has found, or to the mark of a lost pin (lost.h).
 */
#pragma once

#include "store/store.h"
#include "util/buf.h"

/* Repairs all damage in @txn, and appends a line for the log about each repair to @report. Returns
 * 1 if it has changed something, 0 if nothing is damaged, -EBADMSG if pages of LMDB are damaged, or
 * another -errno. */
int pinset_repair(struct store_txn *txn, struct buf *report);

/* Builds the indexes by CID, by name and by expiry anew. No row may be damaged. Returns 0 or
 * -errno. */
int pinset_reindex(struct store_txn *txn);
