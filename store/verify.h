/*
 * Checks whether data.mdb, the LMDB file of the store, is intact. A crash can damage the file, and
 * a copy that was made during a write can be inconsistent. The functions open the file read-only,
 * block while they read, and close the file again.
 */
#pragma once

#include <stdatomic.h>

#include "store/store.h"

/* Says whose pinset a data.mdb has, and in which state. */
struct store_summary {
	uint8_t id[STORE_ID_BYTES]; /* All bytes are 0 if the store has no ID. */
	struct store_info info;
	/* True if store_copy has written the file without free pages, and no peer has run on it. */
	bool is_copy;
	/* The next two are set only if the whole file was read. Single damaged pins do not make the
	 * file count as damaged, because a peer repairs them (pinset_check.h). */
	bool has_damaged_pins;
	uint64_t n_lost; /* The number of lost pins (lost.h). */
};

enum store_depth {
	STORE_SUMMARY_ONLY,     /* Only test that the file can be opened. */
	STORE_WHOLE_IF_UNCLEAN, /* Also read all of it, unless its last writer closed it cleanly. */
	STORE_WHOLE,            /* Always read all of it. */
};

/*
 * Checks data.mdb in a child process, because LMDB can crash on damaged pages. This function forks,
 * so call it while the process still has only one thread.
 *
 * Returns 0 and sets *@ret. Otherwise returns -EBADMSG if the file is damaged, -ENOENT if the file
 * is missing or empty, or another -errno. This function produces no error message. If the child has
 * failed to open the file, the caller can get a message by calling store_open, which fails in the
 * same way.
 */
int store_verify(const struct store_options *opt, enum store_depth depth,
		 struct store_summary *ret);

/* Does the work of the child of store_verify, in the calling process. */
int store_examine(const struct store_options *opt, enum store_depth depth,
		  struct store_summary *ret);

/*
 * Checks data.mdb like store_verify, but in the calling process. Damaged pages can crash that
 * process, so use this function only on a file that is probably intact, such as a fresh copy.
 *
 * It always reads the whole file, even after a clean shutdown, and can also return:
 * - -ECANCELED if another thread sets *@end to true.
 * - -EUCLEAN if single pins are damaged.
 * - -EINPROGRESS if the file is intact, but an import or a large batch (a long list of pins and
 *   unpins) is only partly applied. That can happen because such a change takes several
 *   transactions.
 */
int store_verify_here(const struct store_options *opt, const atomic_bool *end);

/* Checks the rows that an increment can have (increments.h), in the snapshot @txn of an open store.
 * Returns 0, -EBADMSG, -EUCLEAN, -ECANCELED if another thread sets *@end to true, or another
 * -errno. */
int store_verify_snapshot(const struct store_txn *txn, const atomic_bool *end);
