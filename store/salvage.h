/*
 * Finds the right value of a damaged row. This header is private to store/ and the tests.
 *
 * A copy of the store, its increments, and the log and the snapshots of raft all have a value in
 * one piece behind its CID. A CRDT block has it in one piece too, and a value normally begins with
 * its CID. So the module searches plain bytes for the CID, and tests what it finds there. It parses
 * none of these sources, which may therefore be damaged or change meanwhile.
 *
 * The function runs on the writer thread.
 */
#pragma once

#include "store/row_check.h"

/* Searches for the value of @row, which has this @verdict, @cid and key number. On success, @body
 * has the CID and the value, and *@ret_source names their source for the log. Returns 0, -ENOENT if
 * no source has the value, or another -errno. */
int salvage_value(const struct store_txn *txn, const struct stored_row *row,
		  enum row_verdict verdict, const struct cid *cid, uint64_t kid, struct buf *body,
		  const char **ret_source);
