/* Applies the commit of a load in many transactions; the last one sets the applied index. */
#include <errno.h>

#include "consensus/raft/entries/fsm_internal.h"
#include "store/bulk.h"
#include "store/names_later.h"
#include "store/pages.h"
#include "store/pinset.h"

bool fsm_is_job(const void *entry, size_t n)
{
	struct entry_reader reader;
	struct entry_head head;

	return n > 0 && *(const uint8_t *)entry == ENTRY_COMMIT &&
	       entry_read(entry, n, &head, &reader, NULL) == 0;
}

/* ---- staged parts ---- */

struct staged_parts {
	uint64_t load;
	uint32_t next, end;
	struct buf part; /* a copy, since it is read in several transactions */
	struct entry_reader reader;
};

static int next_part(struct staged_parts *parts, const struct store_txn *txn)
{
	struct entry_head head;
	uint32_t changes;
	const void *entry;
	size_t n;
	int r = staged_get(txn, parts->load, parts->next++, &entry, &n);

	buf_reset(&parts->part);
	if (r == 0)
		r = buf_append(&parts->part, entry, n);
	if (r == 0)
		r = entry_read(parts->part.data, parts->part.len, &head, &parts->reader, NULL);
	if (r == 0)
		entry_next_operation(&parts->reader, &changes);
	return r == -ENOENT ? -EBADMSG : r;
}

/* 1, or 0 at the end. *ret is valid until the next call. */
static int next_change(struct staged_parts *parts, const struct store_txn *txn,
		       struct entry_change *ret)
{
	int r = 0;

	while (r == 0 && !entry_next_change(&parts->reader, ret)) {
		if (parts->next == parts->end)
			return 0;
		r = next_part(parts, txn);
	}
	return r < 0 ? r : 1;
}

/* ---- the whole pinset ---- */

struct job {
	struct store *store;
	struct staged_parts parts;
	struct store_applied before; /* in the store until the last transaction */
	struct store_applied after;
	uint64_t index;
};

static int set_applied(struct store_txn *txn, void *arg)
{
	return store_applied_set(txn, arg);
}

static int fsm_load_fill(struct job *job, struct bulk *bulk)
{
	struct entry_change change;
	struct store_txn *txn;
	int r = store_read(job->store, &txn);

	if (r < 0)
		return r;
	while ((r = next_change(&job->parts, txn, &change)) == 1) {
		r = change.unpin ? 0
				 : bulk_add_value(bulk, &change.cid, change.value, change.value_len,
						  job->index);
		if (r < 0)
			break;
	}
	store_read_end(txn);
	return r < 0 ? r : bulk_seal(bulk);
}

static int fsm_load_replace(struct job *job, struct err *e)
{
	const struct bulk_check check = { .with = set_applied, .arg = &job->after };
	struct bulk_counts counts;
	struct bulk *bulk;
	int r = bulk_new(store_folder(job->store), &bulk);

	if (r == 0) {
		r = fsm_load_fill(job, bulk);
		if (r < 0)
			bulk_free(bulk);
	}
	if (r < 0)
		return err_sys(e, r, "sorting the new pinset");
	r = bulk_load(job->store, bulk, &check, &counts, e);
	bulk_free(bulk);
	return r;
}

/* ---- changes ---- */

/* Applies as many changes as fit into a transaction. 1: there may be more. */
static int apply_batch(struct job *job, struct store_txn *txn)
{
	struct page_budget pages;
	struct entry_change change;
	int r;

	page_budget_begin(&pages, txn);
	while (pages.left > 0) {
		uint64_t serial = pages.last;

		r = next_change(&job->parts, txn, &change);
		if (r == 1)
			r = fsm_change(txn, &change, job->index, 1, &serial);
		else if (r == 0)
			return store_applied_set(txn, &job->after);
		if (r < 0)
			return r;
		job->before.done++;
		page_budget_spend(&pages, txn, serial, change.value_len);
	}
	r = store_applied_set(txn, &job->before);
	return r < 0 ? r : 1;
}

/* Skips the changes that were applied before a crash. */
static int skip_done(struct job *job)
{
	struct entry_change change;
	struct store_txn *txn;
	int r = store_read(job->store, &txn);

	if (r < 0)
		return r;
	r = 1;
	for (uint64_t i = 0; r == 1 && i < job->before.done; i++)
		r = next_change(&job->parts, txn, &change);
	store_read_end(txn);
	return r < 0 ? r : 0;
}

static int apply_in_batches(struct job *job, struct err *e)
{
	int r = skip_done(job), more = 1;

	while (r == 0 && more) {
		struct store_txn *txn;

		r = store_write(job->store, &txn);
		if (r < 0)
			break;
		names_later(txn);
		more = apply_batch(job, txn);
		r = store_write_end(txn, more < 0 ? more : 0);
	}
	while (r == 0 && names_step(job->store))
		;
	return r < 0 ? err_sys(e, r, "applying the changes") : 0;
}

/* ---- the entry ---- */

/* Advances the applied index only. */
static int skip_entry(struct job *job, struct err *e)
{
	struct store_txn *txn;
	int r = store_write(job->store, &txn);

	if (r == 0)
		r = store_write_end(txn, store_applied_set(txn, &job->after));
	return r < 0 ? err_sys(e, r, "applying an entry") : 0;
}

static int fsm_load_run(struct job *job, const void *entry, size_t n, struct fsm_report *ret,
			struct err *e)
{
	const struct entry_head *head = &ret->head;
	struct entry_reader none;
	int r = fsm_admit(&job->after, entry, n, &none, ret);

	if (r < 0)
		return err_sys(e, r, "applying an entry");
	if (r == 0)
		return skip_entry(job, e);
	if (head->part != (head->load == job->before.load ? job->before.parts : 0)) {
		ret->outcomes[0] = FSM_STALE;
		return skip_entry(job, e);
	}
	job->after.load = job->after.done = job->after.parts = 0;
	job->parts = (struct staged_parts){ .load = head->load, .end = head->part };
	r = head->replace ? fsm_load_replace(job, e) : apply_in_batches(job, e);
	buf_deinit(&job->parts.part);
	ret->unlisted = r == 0;
	return r;
}

int fsm_run(struct store *store, uint64_t index, uint64_t term, const void *entry, size_t n,
	    struct fsm_report *ret, struct err *e)
{
	struct job job = { .store = store, .index = index };
	struct store_txn *txn;
	int r = store_read(store, &txn);

	if (r == 0) {
		ret->revision_before = store_info(txn)->revision;
		r = store_applied_get(txn, &job.before);
		store_read_end(txn);
	}
	if (r < 0)
		return err_sys(e, r, "reading the applied index");
	ret->seen = index <= job.before.index;
	if (ret->seen)
		return 0;
	job.after = job.before;
	job.after.index = index;
	job.after.term = term;
	return fsm_load_run(&job, entry, n, ret, e);
}
