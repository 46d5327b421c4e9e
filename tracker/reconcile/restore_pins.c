#include "tracker/reconcile/restore_pins.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "ipfs/kubo_damage.h"
#include "tracker/tracker_internal.h"
#include "types/bloom.h"

#define LOG_AREA "tracker"
#include "util/log.h"

#define ROWS_AT_ONCE 4000 /* The entries that one search passes, so that other work can run. */
#define CASES_MAX 32      /* The CIDs at which a restoration works at the same time. */

/* Whether Kubo has pinned a kept CID before, as far as the store knows. */
enum former_pin {
	FORMER_PIN_NONE,
	FORMER_PIN_POSSIBLE,
	FORMER_PIN_CERTAIN,
};

/* The work on one kept CID that Kubo has not listed. */
struct restoration_case {
	struct list link;
	struct restoration *restoration;
	struct claim claim;
	struct cid cid;
	struct cid pin; /* what Kubo should pin: @cid, or its frame */
	unsigned reasons;
	enum former_pin former;
	bool is_direct, is_partial;
	bool is_known; /* An earlier restoration has found the loss. */
	bool has_root;
	struct kubo_call *call;
	struct store_batch batch;
	uint64_t changed; /* the serial of the pin whose status the batch has changed, or 0 */
};

static void advance(struct restoration *restoration);

/* Remembers the first error. @e may be NULL. */
static void note_error(struct restoration *restoration, int status, const struct err *e)
{
	if (restoration->error.code == 0)
		err_set(&restoration->error, status, "%s", e ? e->msg : strerror(-status));
}

static void stop(struct restoration *restoration, int status, const struct err *e)
{
	note_error(restoration, status, e);
	restoration->is_stopped = true;
}

/* ---- one CID ---- */

/* An upload may have failed to pin only because the disk is full. That must not prevent the
 * collection which makes room. */
static bool prevents_collection(const struct restoration_case *lost, int status,
				const struct err *e)
{
	if (status == 0 || status == -ENOENT)
		return false;
	return (lost->reasons & KEEP_AS_COPY) || !e ||
	       status_fault(e->msg, strlen(e->msg)) != FAULT_DISK_FULL;
}

static void end_case(struct restoration_case *lost, int status, const struct err *e)
{
	struct restoration *restoration = lost->restoration;
	struct err why = { 0 };

	if (kubo_monitor_is_connection_error(status)) {
		stop(restoration, status, e);
	} else if (prevents_collection(lost, status, e)) {
		err_set(&why, status,
			"Kubo has lost its pin of %.200s, which could not be restored: %s",
			cid_text(&lost->cid).s, e ? e->msg : strerror(-status));
		note_error(restoration, status, &why);
	}
	list_del(&lost->link);
	claims_remove(&lost->claim);
	restoration->n_cases--;
	free(lost);
	advance(restoration);
}

/* Ends the case and returns true if its last step has failed, or the restoration was stopped. */
static bool end_if_failed(struct restoration_case *lost, int status, const struct err *e)
{
	lost->call = NULL;
	if (status == 0 && !lost->restoration->is_stopped)
		return false;
	end_case(lost, status, e);
	return true;
}

static void on_pinned(void *arg, int status, const struct err *e)
{
	struct restoration_case *lost = arg;

	lost->restoration->n_restored += status == 0;
	if (lost->is_partial)
		tracker_retry_holes(lost->restoration->tracker);
	end_case(lost, status, e);
}

static void restore_pin(struct restoration_case *lost)
{
	struct kubo *kubo = lost->restoration->tracker->opt.kubo;
	int r;

	subtrees_end_covers(&lost->restoration->tracker->subtrees, &lost->cid);
	if (lost->is_direct)
		r = kubo_pin_add(kubo, &lost->cid, PIN_DEPTH_DIRECT, true, NULL, NULL, on_pinned,
				 lost, &lost->call);
	else
		r = kubo_pin_root(kubo, &lost->cid, 0, on_pinned, lost, &lost->call);
	if (r < 0)
		end_case(lost, r, NULL);
}

/* Finds out whether Kubo has all blocks of the CID, without fetching any. */
static void find_tree(struct restoration_case *lost, kubo_walk_done done)
{
	const struct kubo_walk_options local_walk = { .purpose = KUBO_WALK_FIND,
						      .tree.root = &lost->cid,
						      .is_direct = lost->is_direct };
	const int r =
	    kubo_walk(lost->restoration->tracker->opt.kubo, &local_walk, done, lost, &lost->call);

	if (r < 0)
		end_case(lost, r, NULL);
}

/* Makes the copy stop counting, so that an attempt or a scrub checks it. Writer's thread. */
static int write_loss(struct store_txn *txn, struct store_batch *batch)
{
	struct restoration_case *lost = container_of(batch, struct restoration_case, batch);
	struct check_record record;
	struct pin_row row;
	int r;

	checks_get(txn, &lost->cid, &record);
	record.is_doubted = true;
	record.has_lost_pin = lost->has_root;
	record.is_gone = !lost->has_root;
	lost->changed = 0;
	r = checks_put(txn, &lost->cid, &record);
	if (r == 0)
		r = lost->has_root ? partial_save_unprotected(txn, &lost->cid)
				   : holes_del(txn, &lost->cid);
	if (r < 0)
		return r;
	/* A record may never have postponed an unpin, so nothing else would end the new pin. */
	if (!(lost->reasons & KEEP_FOR_PINSET) && lost->has_root) {
		r = records_postpone_unpin(txn, &lost->cid);
		return r == -ENOENT ? 0 : r;
	}
	r = pinset_find(txn, &lost->cid, &row);
	if (r == 0)
		r = pin_state_mark_lost(txn, row.serial);
	if (r == 1)
		lost->changed = row.serial;
	return r == 1 || r == -ENOENT ? 0 : r;
}

/* The blocks need their pin even if the store cannot write. The next scrub then checks them. */
static void on_loss_written(struct store_batch *batch, int status)
{
	struct restoration_case *lost = container_of(batch, struct restoration_case, batch);

	if (status == 0 && lost->changed != 0)
		results_publish(lost->restoration->tracker, &lost->changed, 1);
	if (!lost->has_root || lost->restoration->is_stopped)
		end_case(lost, 0, NULL);
	else
		restore_pin(lost);
}

static void record_loss(struct restoration_case *lost)
{
	lost->batch.fn = write_loss;
	lost->batch.done = on_loss_written;
	store_submit(lost->restoration->tracker->opt.store, &lost->batch);
}

/* A pin that vanishes while Kubo runs was removed by a user. But a restart can go unnoticed for a
 * moment, and an automatic collection has to be careful. */
static bool suspects_list(const struct restoration *restoration)
{
	return restoration->occasion == RESTORATION_BEFORE_AUTOMATIC_GC ||
	       restoration->tracker->restorations.kubo_changes !=
		   restoration->tracker->monitor.n_changes;
}

static void on_root(void *arg, int status, const struct err *e)
{
	struct restoration_case *lost = arg;
	struct restoration *restoration = lost->restoration;
	struct err damage = { 0 };

	/* A root that was set aside to be healed does not mean that the other blocks are gone. */
	if (status == -ENOENT && lost->is_known && kubo_damage_find(&lost->cid, &damage) < 0) {
		end_case(lost, -EIO, &damage);
		return;
	}
	if (end_if_failed(lost, status == -ENOENT ? 0 : status, e))
		return;
	lost->has_root = status == 0;
	if (lost->has_root && !lost->is_known && !restoration->has_reported_loss &&
	    suspects_list(restoration)) {
		restoration->has_reported_loss = true;
		lost_pins_note(restoration->tracker);
	}
	record_loss(lost);
}

static void on_tree(void *arg, int status, struct kubo_walk_result *result, const struct err *e)
{
	struct restoration_case *lost = arg;

	if (end_if_failed(lost, status == -EIO ? -ENOENT : status, e))
		return;
	lost->has_root = true;
	if (lost->reasons & KEEP_AS_COPY)
		record_loss(lost);
	else
		restore_pin(lost);
}

static void on_kind(void *arg, int status, enum kubo_pin_kind kind, const struct err *e)
{
	struct restoration_case *lost = arg;
	struct kubo *kubo = lost->restoration->tracker->opt.kubo;
	int r = 0;

	if (end_if_failed(lost, status, e))
		return;
	if (kind != KUBO_UNPINNED) { /* Kubo has pinned it since the listing. */
		end_case(lost, 0, NULL);
		return;
	}
	if (lost->has_root)
		on_root(lost, 0, NULL);
	else if (lost->former == FORMER_PIN_CERTAIN)
		r = kubo_block_find(kubo, &lost->cid, on_root, lost, &lost->call);
	else
		find_tree(lost, on_tree);
	if (r < 0)
		end_case(lost, r, NULL);
}

static int ask_kind(struct restoration_case *lost)
{
	return kubo_pin_ls_one(lost->restoration->tracker->opt.kubo, &lost->pin,
			       lost->is_direct ? KUBO_DIRECT : KUBO_RECURSIVE, on_kind, lost,
			       &lost->call);
}

/* Without the root, Kubo cannot have pinned the CID since the listing. So an emptied Kubo gets one
 * call for each pin. */
static void on_early_root(void *arg, int status, const struct err *e)
{
	struct restoration_case *lost = arg;
	int r;

	if (status < 0 || lost->restoration->is_stopped) {
		on_root(lost, status, e);
		return;
	}
	lost->has_root = true;
	r = ask_kind(lost);
	if (r < 0)
		end_case(lost, r, NULL);
}

static int begin_case(struct restoration *restoration, const struct restoration_case *facts)
{
	struct restoration_case *lost = malloc(sizeof(*lost));
	int r;

	if (!lost)
		return -ENOMEM;
	*lost = *facts;
	lost->restoration = restoration;
	/* A frame can be pinned without its root, and so can a copy that is being healed. */
	if (lost->former == FORMER_PIN_CERTAIN && !lost->is_partial && !lost->is_known)
		r = kubo_block_find(restoration->tracker->opt.kubo, &lost->cid, on_early_root, lost,
				    &lost->call);
	else
		r = ask_kind(lost);
	if (r < 0) {
		free(lost);
		return r;
	}
	list_add_tail(&restoration->cases, &lost->link);
	lost->claim = (struct claim){ CLAIMANT_RESTORATION, &lost->cid };
	claims_add(restoration->tracker, &lost->claim);
	restoration->n_cases++;
	return 0;
}

/* ---- the search ---- */

/* Judges a CID that is kept for the pinset. An attempt may be fetching it, or have fetched a part.
 */
static enum former_pin former_pin_of(const struct status_row *status,
				     const struct check_record *record)
{
	const enum pin_state state = pin_state_of(status);

	if (state == PIN_STATE_PINNED || state == PIN_STATE_MISSING || state == PIN_STATE_HANDOVER)
		return FORMER_PIN_CERTAIN;
	if (status->was_pinned && !record->is_provisional &&
	    (record->damaged_ns != 0 || (record->checked_ns != 0 && !record->is_doubted)))
		return FORMER_PIN_CERTAIN;
	return status->was_pinned || record->checked_ns != 0 ? FORMER_PIN_POSSIBLE
							     : FORMER_PIN_NONE;
}

/* Fills in what the store says about facts->cid. */
static void read_facts(struct tracker *tracker, const struct store_txn *txn,
		       struct restoration_case *facts)
{
	const struct cid *cid = &facts->cid;
	struct check_record record;
	struct status_row status;
	struct pin_row row;
	struct note note;
	bool has_pin, is_direct;

	facts->reasons = keep_reasons(tracker, txn, cid);
	checks_get(txn, cid, &record);
	has_pin = (facts->reasons & KEEP_FOR_PINSET) && pinset_find(txn, cid, &row) == 0 &&
		  status_get(txn, row.serial, &status) == 0;
	is_direct = has_pin && pin_state_is_direct(&row, &tracker->pin);
	if (has_pin && !(is_direct && (facts->reasons & KEEP_FOR_HISTORY))) {
		const struct op *op = ops_find(tracker, false, row.serial);

		facts->former = former_pin_of(&status, &record);
		/* An attempt has seen Kubo's pin, and its result is not stored yet. */
		if (facts->former == FORMER_PIN_NONE && op && (op->owns_pin || op->was_listed))
			facts->former = FORMER_PIN_POSSIBLE;
		facts->is_direct = is_direct;
	} else if ((facts->reasons & (KEEP_RECORD | KEEP_PART)) ||
		   (notes_find_last_version(txn, cid, &note) == 0 &&
		    (note.verified || record.checked_ns != 0))) {
		facts->former = FORMER_PIN_CERTAIN;
	}
	if (facts->former == FORMER_PIN_NONE &&
	    ((facts->reasons & (KEEP_FOR_HISTORY | KEEP_UNREADABLE)) ||
	     (facts->reasons != 0 && unpin_was_pinned(txn, cid))))
		facts->former = FORMER_PIN_POSSIBLE;
	if (record.has_lost_pin && (facts->reasons & KEEP_AS_COPY)) {
		facts->former = FORMER_PIN_CERTAIN;
		facts->is_known = true;
	}
	if (record.is_gone) /* For the pinset, an attempt fetches the copy like a new one. */
		facts->former =
		    facts->reasons & KEEP_FOR_HISTORY ? FORMER_PIN_POSSIBLE : FORMER_PIN_NONE;
}

static bool has_case(const struct restoration *restoration, const struct cid *cid)
{
	list_each_entry (const struct restoration_case, lost, &restoration->cases, link)
		if (cid_equal(&lost->cid, cid))
			return true;
	return false;
}

/* Most pins that Kubo lacks are those of other peers, or wait for their content, which is cheap to
 * tell. If such a CID is kept for another reason, it is in another list too. */
static bool was_never_here(const struct restoration *restoration, const struct store_txn *txn,
			   const struct cid *cid)
{
	struct check_record record;
	struct status_row status;

	if (restoration->list != KEEP_LIST_PINS ||
	    status_get(txn, restoration->place.serial, &status) < 0 || status_was_pinned(&status))
		return false;
	if (status.status != STATUS_PIN_QUEUED && status.status != STATUS_PIN_ERROR)
		return status.status == STATUS_REMOTE;
	return restoration->occasion == RESTORATION_IN_ROUND &&
	       (checks_get(txn, cid, &record) == -ENOENT ||
		(!record.has_lost_pin && restoration->tracker->partials.n_copies == 0));
}

/* For the pinset, a pin of the other kind is no loss: the pin is changing its mode, or a round
 * corrects it. The history needs whole trees. */
static bool is_listed(const struct restoration *restoration, const struct cid *cid)
{
	if (bloom_has(restoration->listed, WANT_RECURSIVE, cid->bytes, cid->len))
		return true;
	return restoration->list != KEEP_LIST_LAST_VERSIONS &&
	       restoration->list != KEEP_LIST_RECORDS &&
	       bloom_has(restoration->listed, WANT_DIRECT, cid->bytes, cid->len);
}

static int consider(struct restoration *restoration, const struct store_txn *txn,
		    const struct cid *cid)
{
	const enum former_pin needed = restoration->occasion == RESTORATION_IN_ROUND
					   ? FORMER_PIN_CERTAIN
					   : FORMER_PIN_POSSIBLE;
	struct partial_copy copy;
	struct restoration_case facts;

	if (!cid_defined(cid) || is_listed(restoration, cid) ||
	    was_never_here(restoration, txn, cid) || has_case(restoration, cid))
		return 0;
	facts = (struct restoration_case){ .former = FORMER_PIN_NONE };
	cid_copy(&facts.cid, cid);
	read_facts(restoration->tracker, txn, &facts);
	facts.is_partial = !facts.is_direct && partial_read(txn, cid, &copy);
	cid_copy(&facts.pin, facts.is_partial ? partial_pinned_cid(&copy) : cid);
	if (facts.is_partial && (copy.is_surveyed || copy.has_root_pin))
		facts.former = facts.reasons & KEEP_AS_COPY ? FORMER_PIN_CERTAIN : FORMER_PIN_NONE;
	else if (facts.is_partial && !copy.has_root)
		facts.former = FORMER_PIN_POSSIBLE;
	if (facts.former < needed || is_listed(restoration, &facts.pin) ||
	    claims_block(restoration->tracker, WORK_RESTORATION, cid))
		return 0;
	return begin_case(restoration, &facts);
}

static bool can_search(const struct restoration *restoration)
{
	return !restoration->is_stopped && restoration->list < KEEP_LIST_NR &&
	       restoration->n_cases < CASES_MAX;
}

static int search(struct restoration *restoration)
{
	struct store_txn *txn;
	struct cid cid;
	int r = store_read(restoration->tracker->opt.store, &txn);

	if (r < 0)
		return r;
	for (int i = 0; r == 0 && i < ROWS_AT_ONCE && can_search(restoration); i++) {
		r = keep_next(txn, restoration->list, &restoration->place, &cid);
		if (r == 0) {
			r = consider(restoration, txn, &cid);
		} else if (r == -ENOENT) {
			restoration->list++;
			restoration->place = (struct keep_place){ .serial = 0 };
			r = 0;
		}
	}
	store_read_end(txn);
	return r;
}

/* ---- listing Kubo's pins ---- */

static void list_pins(struct restoration *restoration, enum want kind);

static void on_listed(void *arg, const struct cid *cid)
{
	struct restoration *restoration = arg;

	bloom_add(restoration->own_filter, (uint8_t)restoration->listed_kind, cid->bytes, cid->len);
}

static void on_listing_done(void *arg, int status, const struct err *e)
{
	struct restoration *restoration = arg;

	restoration->listing = NULL;
	if (status < 0)
		stop(restoration, status, e);
	if (!restoration->is_stopped && restoration->listed_kind == WANT_RECURSIVE)
		list_pins(restoration, WANT_DIRECT);
	advance(restoration);
}

static void list_pins(struct restoration *restoration, enum want kind)
{
	int r = -ENOMEM;

	restoration->listed_kind = kind;
	if (restoration->own_filter)
		r = kubo_pin_ls(restoration->tracker->opt.kubo,
				kind == WANT_DIRECT ? KUBO_DIRECT : KUBO_RECURSIVE, on_listed,
				on_listing_done, restoration, &restoration->listing);
	if (r < 0)
		stop(restoration, r, NULL);
}

/* ---- a whole restoration ---- */

static void finish(struct restoration *restoration)
{
	struct tracker *tracker = restoration->tracker;
	const struct err error = restoration->error;

	if (restoration->n_restored > 0)
		log_warn("Kubo had lost %llu pins, which it now has again",
			 (unsigned long long)restoration->n_restored);
	if (error.code == 0)
		tracker->restorations.kubo_changes = restoration->kubo_changes;
	bloom_free(restoration->own_filter);
	list_del(&restoration->link);
	restoration->is_running = false;
	restoration->done(restoration, error.code, &error);
	runtime_unref(tracker);
}

static void advance(struct restoration *restoration)
{
	struct err e = { 0 };
	int r;

	if (restoration->listing)
		return;
	r = can_search(restoration) ? search(restoration) : 0;
	if (r < 0)
		stop(restoration, err_sys(&e, r, "cannot read which content this peer keeps"), &e);
	if (can_search(restoration))
		runtime_schedule_in(restoration->tracker, 1);
	else if (restoration->n_cases == 0)
		finish(restoration);
}

void restore_pins_init(struct tracker *tracker)
{
	list_init(&tracker->restorations.running);
	tracker->restorations.kubo_changes = UINT64_MAX;
}

void restore_pins_start(struct tracker *tracker, struct restoration *restoration,
			enum restoration_occasion occasion, const struct bloom *listed,
			restore_pins_done_fn done)
{
	assert(!restoration->is_running && !tracker->closing);
	*restoration = (struct restoration){ .is_running = true,
					     .tracker = tracker,
					     .occasion = occasion,
					     .done = done,
					     .listed = listed,
					     .kubo_changes = tracker->monitor.n_changes };
	list_init(&restoration->cases);
	list_add_tail(&tracker->restorations.running, &restoration->link);
	runtime_ref(tracker);
	if (!listed) {
		restoration->listed = restoration->own_filter = bloom_new();
		list_pins(restoration, WANT_RECURSIVE);
	}
	runtime_schedule(tracker);
}

void restore_pins_cancel(struct restoration *restoration)
{
	if (!restoration->is_running)
		return;
	stop(restoration, -ECANCELED, NULL);
	if (restoration->listing)
		kubo_cancel(restoration->listing);
	list_each_entry (struct restoration_case, lost, &restoration->cases, link)
		if (lost->call)
			kubo_cancel(lost->call);
	runtime_schedule(restoration->tracker);
}

void restore_pins_continue(struct tracker *tracker)
{
	list_each_entry_safe (struct restoration, restoration, &tracker->restorations.running, link)
		advance(restoration);
}
