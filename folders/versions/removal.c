#include "folders/versions/removal.h"

#include "cluster/context/request.h"
#include "cluster/pins/change.h"
#include "folders/blocking.h"
#include "folders/internal.h"
#include "folders/versions/versions.h"
#include "store/versions/records.h"

#define UNPINS_AT_ONCE 256

int removal_unpin(struct folders *folders, const struct cid *cids, size_t n, bool is_final,
		  const struct cluster_who *who, struct err *e)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i += UNPINS_AT_ONCE) {
		struct cluster_request *rq =
		    versions_removal_new(&cids[i], n - i < UNPINS_AT_ONCE ? n - i : UNPINS_AT_ONCE);

		if (rq) {
			rq->who = *who;
			cluster_change_of(rq)->is_final = is_final;
		}
		r = blocking_request(folders, rq, e);
	}
	return r;
}

struct record_ending {
	struct store *store;
	struct record_choice choice;
};

/* Runs on the writer's thread. */
static int end_chosen_records(void *arg)
{
	const struct record_ending *ending = arg;
	struct store_txn *txn;
	int r = store_write(ending->store, &txn);

	if (r < 0)
		return r;
	r = records_end_chosen(txn, &ending->choice);
	if (r > 0)
		return store_commit(txn);
	store_abort(txn);
	return r;
}

int removal_end_records(struct folders *folders, const char *folder, const struct cid *cid,
			struct err *e)
{
	struct record_ending ending = { folders->cluster->opt.store,
					{ .folder = folder, .cid = cid } };
	const int r = store_run(ending.store, end_chosen_records, &ending);

	return r < 0 ? err_sys(e, r, "cannot remove the records of the earlier versions") : 0;
}
