#include "store/watch.h"

#include "store/bulk.h"
#include "store/internal.h"

int store_watch_update(struct store_watch *watch, struct store *store)
{
	/* The number is read first, so that a commit during this call is noticed by the next one.
	 */
	const size_t commit = atomic_load(&store->last_commit);
	struct bulk_progress progress;
	struct store_txn *txn;
	int r;

	if (watch->is_valid && watch->commit == commit)
		return 0;
	r = store_read(store, &txn);
	if (r < 0)
		return r;
	*watch = (struct store_watch){ .info = txn->info,
				       .is_changing = bulk_progress_get(txn, &progress) == 0,
				       .is_valid = true,
				       .commit = commit };
	store_read_end(txn);
	return 0;
}
