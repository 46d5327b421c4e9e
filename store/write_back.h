/*
 * LMDB writes all pages of a commit before it syncs them, so the processor and the disk would take
 * turns. During a large commit, a short-lived thread therefore asks the kernel to write back the
 * pages that are ready. The kernel may do that at any time, so the commit is as safe as any other.
 *
 * This header is private to store/. Only the writer thread calls it.
 */
#pragma once

#include "store/store.h"

/* Works like store_commit, but is faster for a transaction of several megabytes. */
int write_back_commit(struct store_txn *txn);
