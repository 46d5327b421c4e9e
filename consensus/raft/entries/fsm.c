/* Applies entries that fit into one transaction; fsm_load.c applies loads. */
#include "consensus/raft/entries/fsm.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/consensus.h"
#include "consensus/raft/entries/fsm_internal.h"
#include "store/lost.h"
#include "store/pinset.h"
#include "util/array.h"

void fsm_report_clear(struct fsm_report *report)
{
	free(report->outcomes);
	free(report->changes);
	buf_deinit(&report->record);
	*report = (struct fsm_report){ 0 };
}

/* ---- numbers ---- */

/* False: a later entry of the same origin was applied before. */
static bool take_number(struct store_applied *applied, const struct entry_id *id)
{
	uint32_t i = 0;

	while (i < applied->n_origins && applied->origins[i].origin != id->origin)
		i++;
	if (id->number <= (i < applied->n_origins ? applied->origins[i].number : 0))
		return false;
	if (i == STORE_ORIGINS_MAX) /* the first one has been inactive for longest */
		i = 0;
	if (i < applied->n_origins) {
		applied->n_origins--;
		memmove(&applied->origins[i], &applied->origins[i + 1],
			(applied->n_origins - i) * sizeof(applied->origins[0]));
	}
	applied->origins[applied->n_origins++] = (struct store_origin){ id->origin, id->number };
	return true;
}

int fsm_admit(struct store_applied *applied, const void *entry, size_t n,
	      struct entry_reader *ret_reader, struct fsm_report *ret)
{
	ret->malformed = entry_read(entry, n, &ret->head, ret_reader, NULL) < 0;
	if (ret->malformed)
		return 0;
	ret->overtaken = !take_number(applied, &ret->head.id);
	if (ret->overtaken)
		return 0;
	ret->n_outcomes = ret->head.kind == ENTRY_CHANGES ? ret_reader->operations : 1;
	ret->outcomes = calloc(ret->n_outcomes + 1, sizeof(*ret->outcomes));
	return ret->outcomes ? 1 : -ENOMEM;
}

/* ---- operations ---- */

/* entry_base of the pin's present value. */
static int present_base(const struct store_txn *txn, const struct cid *cid, uint64_t *ret)
{
	struct pin_row row;
	int r = pinset_find(txn, cid, &row);

	*ret = r == 0 ? entry_base(row.value, row.value_len) : 0;
	return r == -ENOENT ? 0 : r;
}

/* Whether a pin has changed since the operation that @reader is at was decided: 1, 0 or -errno. */
static int is_stale(const struct store_txn *txn, struct entry_reader reader)
{
	struct entry_change change;

	while (entry_next_change(&reader, &change)) {
		uint64_t base;
		int status = present_base(txn, &change.cid, &base);

		if (status == 0 && base == 0 && change.base != 0) {
			/* The base of a lost pin is unknown, and nearly all operations are current.
			 */
			if (lost_has(txn, &change.cid))
				continue;
			status = pinset_confirm_absence(txn, &change.cid);
		}
		if (status < 0 || base != change.base)
			return status < 0 ? status : 1;
	}
	return 0;
}

int fsm_change(struct store_txn *txn, const struct entry_change *change, uint64_t index,
	       uint8_t rank, uint64_t *ret_serial)
{
	struct sortkey sortkey;
	struct key_row key;
	int r;

	sortkey_of_cid(change->cid.bytes, change->cid.len, &sortkey);
	r = change->unpin ? pinset_key(txn, &sortkey, &key)
			  : pinset_key_prepare(txn, &sortkey, &key);
	if (r < 0)
		return r == -ENOENT ? pinset_confirm_absence(txn, &change->cid) : r;
	*ret_serial = key.serial;
	if (change->unpin && key.serial == 0)
		return 0;
	if (change->unpin) {
		r = pinset_unset(txn, &sortkey, &key);
		if (r == 0)
			r = pinset_key_drop(txn, &sortkey);
	} else {
		r = pinset_set(txn, &sortkey, &key, &change->cid, change->value, change->value_len,
			       index, 0, rank);
		*ret_serial = key.serial;
	}
	return r < 0 ? r : 1;
}

static int report_change(struct fsm_report *rep, const struct entry_change *change, uint64_t serial,
			 uint32_t operation)
{
	struct fsm_change *out;

	if (array_room(rep->changes, rep->n_changes) < 0)
		return -ENOMEM;
	out = &rep->changes[rep->n_changes++];
	cid_copy(&out->cid, &change->cid);
	out->unpin = change->unpin;
	out->serial = serial;
	out->operation = operation;
	return 0;
}

static int apply_operation(struct store_txn *txn, uint64_t index, struct entry_reader *reader,
			   uint32_t operation, struct fsm_report *ret)
{
	struct entry_change change;
	int status = is_stale(txn, *reader);

	ret->outcomes[operation] = status == 1 ? FSM_STALE : FSM_APPLIED;
	while (status == 0 && entry_next_change(reader, &change)) {
		uint64_t serial;

		status = fsm_change(txn, &change, index, 0, &serial);
		if (status == 1)
			status = report_change(ret, &change, serial, operation);
	}
	return status < 0 ? status : 0;
}

/* ---- staging loads ---- */

static int stage_part(struct store_txn *txn, struct store_applied *applied,
		      const struct entry_head *head, const void *entry, size_t n, uint8_t *outcome)
{
	int r;

	if (head->part == 0) {
		applied->load = head->load;
		applied->parts = 0;
	}
	if (head->load != applied->load || head->part != applied->parts) {
		*outcome = FSM_STALE;
		return 0;
	}
	r = staged_put(txn, head->load, head->part, entry, n);
	applied->parts += r == 0;
	return r;
}

/* ---- an entry ---- */

static int fsm_apply_entry(struct store_txn *txn, struct store_applied *applied, uint64_t index,
			   const void *entry, size_t n, struct fsm_report *ret)
{
	struct entry_reader reader;
	uint32_t changes;
	int r = fsm_admit(applied, entry, n, &reader, ret);

	if (r <= 0)
		return r;
	switch (ret->head.kind) {
	case ENTRY_CHANGES:
		r = 0;
		for (uint32_t i = 0; r == 0 && entry_next_operation(&reader, &changes); i++)
			r = apply_operation(txn, index, &reader, i, ret);
		return r;
	case ENTRY_PART:
		return stage_part(txn, applied, &ret->head, entry, n, ret->outcomes);
	case ENTRY_ABORT:
		if (ret->head.load == applied->load)
			applied->load = applied->parts = 0;
		else
			ret->outcomes[0] = FSM_STALE;
		return 0;
	case ENTRY_COMMIT: /* applied by fsm_run */
		break;
	}
	assert(false);
	return -EINVAL;
}

int fsm_apply(struct store_txn *txn, uint64_t index, uint64_t term, const void *entry, size_t n,
	      struct fsm_report *ret)
{
	struct store_applied applied;
	int r = store_applied_get(txn, &applied);

	if (r < 0)
		return r;
	ret->revision_before = store_info(txn)->revision;
	ret->seen = index <= applied.index;
	if (ret->seen)
		return 0;
	r = fsm_apply_entry(txn, &applied, index, entry, n, ret);
	if (r < 0)
		return r;
	applied.index = index;
	applied.term = term;
	return store_applied_set(txn, &applied);
}

/* ---- an operation that becomes an entry ---- */

static void as_entry_change(const struct consensus_change *change, struct entry_change *ret)
{
	ret->unpin = change->unpin;
	ret->base = 0;
	cid_copy(&ret->cid, &change->cid);
	ret->value = change->value.data;
	ret->value_len = change->value.len;
}

/* The hashes are those before the first change, because is_stale compares them before applying
 * any. */
static int write_operation(struct store_txn *txn, const struct consensus_op *op, struct buf *entry)
{
	int r = entry_add_operation(entry, (uint32_t)op->n_changes);

	for (size_t i = 0; r == 0 && i < op->n_changes; i++) {
		struct entry_change change;

		as_entry_change(&op->changes[i], &change);
		r = present_base(txn, &change.cid, &change.base);
		if (r == 0)
			r = entry_add_change(entry, &change);
	}
	return r == 0 && entry->len > ENTRY_BYTES_MAX - ENTRY_ALIGN ? -EFBIG : r;
}

static int try_operation(struct store_txn *txn, const struct consensus_op *op)
{
	int r = 0;

	for (size_t i = 0; r >= 0 && i < op->n_changes; i++) {
		struct entry_change change;
		uint64_t serial;

		as_entry_change(&op->changes[i], &change);
		r = fsm_change(txn, &change, 0, 0, &serial);
	}
	return r < 0 ? r : 0;
}

/* The other members would find a change of a lost pin stale, because its base is unknown here. */
static int refuse_lost(const struct store_txn *txn, struct consensus_op *op)
{
	struct lost_pin lost = { .serial = 0 };

	while (lost_get_policy(txn) != LOST_ALONE && lost_next(txn, &lost) == 0)
		for (size_t i = 0; i < op->n_changes; i++)
			if (cid_equal(&op->changes[i].cid, &lost.cid))
				return err_set(&op->error, -EIO,
					       "cannot change the pin %s, which this peer has lost "
					       "to damage. Change it on another member",
					       cid_text(&lost.cid).s);
	return 1;
}

int fsm_dry_run(struct store_txn *txn, struct consensus_op *op, struct buf *entry)
{
	size_t start = entry->len;
	int r = op->decide(txn, op);

	if (r > 0)
		r = refuse_lost(txn, op);
	op->status = r < 0 ? r : 0;
	if (r <= 0 || op->n_changes == 0)
		return 0;
	r = write_operation(txn, op, entry);
	if (r == 0)
		r = try_operation(txn, op);
	if (r == 0)
		return 1;
	entry->len = start;
	if (r != -EFBIG)
		return r;
	op->status = err_set(&op->error, r, "the change is too large for a log entry (3 MiB)");
	return 0;
}
