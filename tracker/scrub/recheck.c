#include "tracker/scrub/recheck.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ipfs/kubo_damage.h"
#include "tracker/tracker_internal.h"
#include "types/hash.h"
#include "util/clock.h"

#define LOG_AREA "tracker"
#include "util/log.h"

#define REPORTED_MS (10 * 60 * 1000) /* A report of damage is not repeated within this time. */
#define FETCHING_MAX_S 20 /* A copy that needs longer to heal stops counting meanwhile. */

/* A copy that tracker_check_copy has been asked about. */
struct check_request {
	struct list link;
	struct list waiters; /* struct tracker_check */
	int64_t since_ns;
	struct cid cid;
};

/* ---- storing results ---- */

struct outcome {
	struct store_batch batch;
	struct tracker *tracker;
	struct recheck *waiting; /* The check whose owner waits for the commit, or NULL. */
	struct cid cid;
	struct check_time checked;
	char error[STATUS_ERROR_MAX]; /* It is empty if the copy is whole. */
	struct buf changed;           /* the serials of the pins whose status has changed */
	bool is_confirmed;            /* see RECHECK_SAME_HOLES */
	bool spreads;                 /* The other versions of the folder were put in doubt. */
	unsigned holes_change;        /* the flags HOLES_* */
};

/* A copy that has stopped counting meanwhile is left to the attempt that checks it. A version that
 * is kept only for the history gets no attempts. */
static int write_whole(struct store_txn *txn, struct outcome *outcome)
{
	struct check_record record;
	struct status_row status;
	struct pin_row row;
	const bool is_tracked = pinset_find(txn, &outcome->cid, &row) == 0 &&
				status_get(txn, row.serial, &status) == 0 &&
				status_was_pinned(&status);
	const int64_t checked_ns = verified_time_to_store(txn, outcome->checked);
	int r;

	checks_get(txn, &outcome->cid, &record);
	if (!is_tracked && !(keep_stored_reasons(outcome->tracker, txn, &outcome->cid) &
			     (KEEP_FOR_HISTORY | KEEP_PART)))
		return 0;
	if (record.is_doubted && (is_tracked || record.damaged_ns > checked_ns))
		return 0;
	record = (struct check_record){ .checked_ns = checked_ns,
					.is_transient = record.is_transient,
					.has_lost_pin = record.is_gone };
	r = partial_save_whole(txn, &outcome->cid, &outcome->holes_change);
	return r < 0 ? r : checks_put(txn, &outcome->cid, &record);
}

/* The holes of a pin belong to its attempts, so a recheck can only confirm them. */
static int confirm_survey(struct store_txn *txn, struct outcome *outcome)
{
	struct partial_copy copy;

	outcome->spreads = outcome->holes_change & HOLES_ADDED;
	if (outcome->spreads)
		return verified_record_damage(txn, outcome->tracker, &outcome->cid, outcome->error,
					      &outcome->changed);
	if (outcome->holes_change != 0 || !partial_read(txn, &outcome->cid, &copy))
		return 0;
	copy.checked = outcome->checked;
	outcome->is_confirmed = true;
	return holes_update(txn, &copy);
}

/* A version of the history whose root a scrub has fetched again is no longer gone. So it gets a
 * survey, and a frame. */
static int note_returned_root(struct store_txn *txn, const struct cid *cid)
{
	struct check_record record;
	struct partial_copy copy;

	if (checks_get(txn, cid, &record) < 0 || !record.is_gone ||
	    !partial_read(txn, cid, &copy) || !copy.has_root)
		return 0;
	record.is_gone = false;
	return checks_put(txn, cid, &record);
}

/* A survey that new damage or an unpin has overtaken is dropped. */
static int write_damage(struct store_txn *txn, struct outcome *outcome)
{
	const struct recheck *recheck = outcome->waiting;
	const struct copy_check *check = &recheck->check;
	const unsigned reasons = keep_stored_reasons(outcome->tracker, txn, &outcome->cid);
	struct partial_findings findings = { .cid = &outcome->cid,
					     .result = &check->result,
					     .checked = check->checked,
					     .is_version = recheck->is_version,
					     .was_whole =
						 !recheck->record.is_gone && !recheck->is_leftover,
					     .has_root_pin =
						 !check->is_framed && !recheck->record.is_gone };
	struct check_record record;
	const bool is_left = checks_get(txn, &outcome->cid, &record) == 0 && recheck->is_leftover;
	int r = 0;

	if (copy_check_is_survey(check) && (reasons & KEEP_FOR_PINSET))
		return confirm_survey(txn, outcome);
	findings.is_surveyed = copy_check_is_survey(check) &&
			       record.damaged_ns == recheck->record.damaged_ns &&
			       !verified_is_stale(txn, &check->base);
	/* A root that is still gone says nothing new about the other versions. */
	outcome->spreads = check->is_scrub && !(recheck->record.is_gone &&
						partial_lacks_root(&outcome->cid, &check->result));
	if (outcome->spreads)
		r = verified_record_damage(txn, outcome->tracker, &outcome->cid, outcome->error,
					   &outcome->changed);
	if (r == 0 && check->result.n_bad > 0 && (is_left || (reasons & KEEP_AS_COPY)) &&
	    (check->is_scrub || findings.is_surveyed))
		r = partial_save(txn, &findings, &outcome->holes_change);
	if (r == 0 && !(reasons & KEEP_FOR_PINSET))
		r = note_returned_root(txn, &outcome->cid);
	if (r == 0)
		r = holes_review(txn, &outcome->cid);
	return r < 0 ? r : 0;
}

static int write_outcome(struct store_txn *txn, struct store_batch *batch)
{
	struct outcome *outcome = container_of(batch, struct outcome, batch);

	buf_reset(&outcome->changed);
	if (!outcome->error[0])
		return write_whole(txn, outcome);
	if (outcome->waiting)
		return write_damage(txn, outcome);
	outcome->spreads = true;
	return verified_record_damage(txn, outcome->tracker, &outcome->cid, outcome->error,
				      &outcome->changed);
}

static void end_recheck(struct recheck *recheck, enum recheck_result result)
{
	struct tracker *tracker = recheck->check.tracker;

	list_del(&recheck->link);
	claims_remove(&recheck->claim);
	copy_check_deinit(&recheck->check);
	recheck->is_running = false;
	recheck->done(recheck, result);
	runtime_unref(tracker);
}

static void on_outcome_written(struct store_batch *batch, int status)
{
	struct outcome *outcome = container_of(batch, struct outcome, batch);
	struct tracker *tracker = outcome->tracker;
	enum recheck_result result = outcome->error[0] ? RECHECK_DAMAGED : RECHECK_WHOLE;

	if (outcome->is_confirmed)
		result = RECHECK_SAME_HOLES;
	if (status < 0) {
		log_warn("could not save the result of a check of %s: %s",
			 cid_text(&outcome->cid).s, strerror(-status));
		tracker->rechecks.n_reported = 0;
		result = RECHECK_UNSAVED;
	} else {
		results_publish(tracker, (const void *)outcome->changed.data,
				(unsigned)(outcome->changed.len / sizeof(uint64_t)));
	}
	if (outcome->spreads && status == 0)
		due_set(tracker, DUE_HISTORY);
	if (outcome->error[0] || outcome->holes_change != 0)
		partial_note_saved(tracker, outcome->holes_change);
	if (outcome->waiting)
		end_recheck(outcome->waiting, result);
	buf_deinit(&outcome->changed);
	free(outcome);
	runtime_unref(tracker);
}

static struct outcome *outcome_new(struct tracker *tracker, const struct cid *cid)
{
	struct outcome *outcome = calloc(1, sizeof(*outcome));

	if (!outcome)
		return NULL;
	outcome->tracker = tracker;
	cid_copy(&outcome->cid, cid);
	outcome->batch.fn = write_outcome;
	outcome->batch.done = on_outcome_written;
	return outcome;
}

static void submit_outcome(struct outcome *outcome)
{
	if (outcome->error[0] && !(outcome->waiting && outcome->waiting->record.is_doubted))
		log_err("the copy of %s does not count until it is healed: %s",
			cid_text(&outcome->cid).s, outcome->error);
	runtime_ref(outcome->tracker);
	store_submit(outcome->tracker->opt.store, &outcome->batch);
}

void recheck_report(struct tracker *tracker, const struct cid *cid, const char *error)
{
	struct outcome *outcome = outcome_new(tracker, cid);

	subtrees_forget(&tracker->subtrees);
	if (!outcome)
		return; /* The next read or scrub finds the damage again. */
	snprintf(outcome->error, sizeof(outcome->error), "%s", error);
	submit_outcome(outcome);
}

void recheck_report_base(struct tracker *tracker, const struct walk_base *base, const struct err *e)
{
	char error[STATUS_ERROR_MAX];

	snprintf(error, sizeof(error), STATUS_DAMAGED "%.400s", e->msg);
	if (cid_defined(&base->cid))
		recheck_report(tracker, &base->cid, error);
}

/* ---- one check ---- */

/* Returns whether the check says nothing about the copy. */
static bool is_inconclusive(const struct recheck *recheck, int status)
{
	if (status == -ECANCELED)
		return recheck->fetching_s < FETCHING_MAX_S;
	if (status == 0)
		return recheck->check.n_oversized > 0;
	return !copy_check_has_evidence(&recheck->check, status);
}

static void note_failure(struct recheck *recheck, int status, const struct err *e)
{
	if (status < 0)
		err_copy(&recheck->failure, status, e);
	else if (recheck->check.n_oversized > 0)
		err_set(&recheck->failure, -EFBIG,
			"pinfs cannot follow the links of a block of more than %d MiB; add that "
			"content again with smaller blocks",
			KUBO_BLOCK_MAX >> 20);
	else
		err_sys(&recheck->failure, -ENOMEM, "could not save the result");
}

static void on_checked(struct copy_check *check, int status, const struct err *e)
{
	struct recheck *recheck = container_of(check, struct recheck, check);
	struct tracker *tracker = check->tracker;
	struct outcome *outcome =
	    is_inconclusive(recheck, status) ? NULL : outcome_new(tracker, &recheck->cid);
	struct err slow;

	if (kubo_monitor_is_connection_error(status))
		kubo_monitor_suspect(tracker);
	if (status == -ESTALE)
		recheck_report_base(tracker, &check->base, e);
	if (!outcome) {
		note_failure(recheck, status, e);
		end_recheck(recheck, RECHECK_ABORTED);
		return;
	}
	err_set(&slow, -EIO,
		STATUS_DAMAGED "blocks are wrong or lost, and are being fetched again");
	if (status < 0)
		copy_check_error(tracker, check, status == -ECANCELED ? &slow : e, outcome->error);
	if (!check->is_scrub)
		outcome->holes_change = partial_compare(tracker, &recheck->cid, &check->result);
	outcome->checked = check->checked;
	outcome->waiting = recheck->is_version || status < 0 ? recheck : NULL;
	submit_outcome(outcome);
	if (!outcome->waiting)
		end_recheck(recheck, RECHECK_WHOLE);
}

/* Returns whether healing the copy of @pin could fetch a whole folder that the user has given up.
 */
static bool would_refill(const struct tracker *tracker, const struct store_txn *txn,
			 const struct pin *pin, const struct check_record *record)
{
	struct partial_copy copy;

	if (!atomic_load(&tracker->has_chosen) || pin->name.n == 0 ||
	    !pin_state_is_declined(tracker, pin, false))
		return false;
	return record->is_gone ||
	       (partial_read(txn, &pin->cid, &copy) ? !copy.was_whole : record->checked_ns == 0);
}

/* Returns the time since which the pin of a copy that counts is known to protect its blocks, or 0.
 * If the copy was hashed, any time will do: a block with an older entry was hashed again for it. */
static int64_t pinned_since(const struct store_txn *txn, const struct recheck *recheck)
{
	struct status_row status;
	struct pin_row row;

	if (recheck->record.checked_ns != 0)
		return 1;
	if (pinset_find(txn, &recheck->cid, &row) < 0 || status_get(txn, row.serial, &status) < 0 ||
	    !status_was_pinned(&status))
		return 0;
	return status.since_ns;
}

/* The memory has all that was hashed since the start of the scrub, so a base would only add reads.
 */
static bool needs_no_base(const struct tracker *tracker, const struct recheck *recheck)
{
	return recheck == &tracker->scrub.recheck && !recheck->record.is_doubted &&
	       !subtrees_have_failed(&tracker->subtrees);
}

void recheck_prepare(struct tracker *tracker, const struct store_txn *txn, struct recheck *recheck,
		     const struct pin *pin, int64_t since_ns)
{
	cid_copy(&recheck->cid, &pin->cid);
	recheck->is_version = verified_is_version(pin);
	recheck->fetching_s = 0;
	checks_get(txn, &pin->cid, &recheck->record);
	recheck->check = (struct copy_check){ .cid = &recheck->cid,
					      .is_direct = pin->max_depth == PIN_DEPTH_DIRECT,
					      .is_scrub = true,
					      .done = on_checked };
	recheck->check.is_local = would_refill(tracker, txn, pin, &recheck->record);
	recheck->check.has_root_pin = !recheck->record.is_doubted;
	recheck->check.pinned_ns = recheck->record.is_doubted ? 0 : pinned_since(txn, recheck);
	if (needs_no_base(tracker, recheck))
		recheck->check.base.since_ns = since_ns;
	else
		verified_find_base(tracker, txn, pin, NULL, since_ns, &recheck->check.base);
}

/* Sets tracker->pin to the pin of the record at @place. The record @before it is the likeliest
 * base.
 */
static int describe_record(struct tracker *tracker, const struct store_txn *txn,
			   const struct keep_place *before, const struct keep_place *place)
{
	struct version_record record;
	int r = records_get(txn, &place->record, &record);

	if (r == 0)
		r = record_decode(&record, &tracker->pin);
	if (r == 0 && record_keys_share_name(&before->record, &record.key) &&
	    records_get(txn, &before->record, &record) == 0)
		record_cid(&record, &tracker->pin.pin_update);
	return r;
}

/* Makes the prepared check of a copy that is in doubt read all that it can. */
static void prepare_survey(struct tracker *tracker, const struct store_txn *txn,
			   struct recheck *recheck)
{
	struct partial_copy copy;

	recheck->check.is_scrub = false;
	recheck->check.is_framed = partial_read(txn, &recheck->cid, &copy) && !copy.has_root_pin;
	recheck->check.known_holes = &tracker->partials.accepted;
	recheck->check.expects_holes = !partial_is_only_damaged(txn, &recheck->cid);
}

void recheck_prepare_history(struct tracker *tracker, const struct store_txn *txn,
			     struct recheck *recheck, const struct cid *cid,
			     const struct keep_place *before, const struct keep_place *place,
			     int64_t since_ns)
{
	struct pin *pin = &tracker->pin;

	if (describe_record(tracker, txn, before, place) < 0) {
		pin_reset(pin);
		cid_copy(&pin->cid, cid);
		pin->max_depth = PIN_DEPTH_RECURSIVE;
	}
	recheck_prepare(tracker, txn, recheck, pin, since_ns);
	recheck->is_version = true;
	if (recheck->record.is_doubted && !recheck->record.is_gone)
		prepare_survey(tracker, txn, recheck);
}

void recheck_prepare_leftover(struct tracker *tracker, const struct store_txn *txn,
			      struct recheck *recheck, const struct cid *cid)
{
	struct partial_copy copy;

	*recheck = (struct recheck){ .is_version = partial_read(txn, cid, &copy) && copy.is_version,
				     .is_leftover = true,
				     .check = { .cid = &recheck->cid, .done = on_checked } };
	cid_copy(&recheck->cid, cid);
	checks_get(txn, cid, &recheck->record);
	prepare_survey(tracker, txn, recheck);
	recheck->check.expects_holes = true;
	recheck->check.base.since_ns = clock_now_ns(); /* Any subtree may have the new hole. */
}

void recheck_start(struct tracker *tracker, struct recheck *recheck)
{
	recheck->is_running = true;
	list_add_tail(&tracker->rechecks.running, &recheck->link);
	recheck->claim = (struct claim){ CLAIMANT_RECHECK, &recheck->cid, &recheck->check };
	claims_add(tracker, &recheck->claim);
	runtime_ref(tracker);
	copy_check_start(tracker, &recheck->check);
}

void recheck_cancel(struct tracker *tracker, const struct cid *cid)
{
	list_each_entry (struct recheck, recheck, &tracker->rechecks.running, link)
		if (!cid || cid_equal(&recheck->cid, cid))
			copy_check_cancel(&recheck->check);
}

bool recheck_is_fetching(const struct tracker *tracker)
{
	struct kubo_walk_state state;

	list_each_entry (const struct recheck, recheck, &tracker->rechecks.running, link) {
		if (!recheck->check.call)
			continue;
		kubo_walk_state(recheck->check.call, &state);
		if (state.is_fetching)
			return true;
	}
	return false;
}

void recheck_tick(struct tracker *tracker)
{
	struct kubo_walk_state state;

	list_each_entry (struct recheck, recheck, &tracker->rechecks.running, link) {
		if (!recheck->check.call || recheck->check.is_cancelled || !recheck->check.is_scrub)
			continue;
		kubo_walk_state(recheck->check.call, &state);
		recheck->fetching_s = state.is_fetching ? recheck->fetching_s + 1 : 0;
		if (recheck->fetching_s == FETCHING_MAX_S)
			copy_check_cancel(&recheck->check);
	}
}

/* ---- checks on request ---- */

/* Returns -ENOENT unless the copy of @cid counts or is usable. Otherwise returns whether it was
 * checked at @since_ns or later, and leaves the pin in tracker->pin. */
static int judge_copy(struct tracker *tracker, const struct store_txn *txn, const struct cid *cid,
		      int64_t since_ns)
{
	struct check_record record;
	struct partial_copy copy;
	struct status_row status;
	struct pin_row row;

	if (pinset_find(txn, cid, &row) < 0 || status_get(txn, row.serial, &status) < 0 ||
	    pinset_decode(&row, &tracker->pin, NULL) < 0)
		return -ENOENT;
	if (status.status == STATUS_PINNED)
		checks_get(txn, cid, &record);
	else if (status.status != STATUS_REMOTE && partial_read(txn, cid, &copy) &&
		 copy.is_usable && holes_are_current(txn, &copy))
		record = (struct check_record){ .checked_ns = copy.checked.ns };
	else
		return -ENOENT;
	return verified_since(&record, since_ns);
}

static void end_request(struct tracker *tracker, bool is_whole)
{
	struct check_request *request =
	    container_of(tracker->rechecks.requests.next, struct check_request, link);

	list_del(&request->link);
	tracker->rechecks.n_requests--;
	while (!list_empty(&request->waiters)) {
		struct tracker_check *waiter =
		    container_of(request->waiters.next, struct tracker_check, link);

		list_del(&waiter->link);
		waiter->done(waiter, is_whole);
	}
	free(request);
}

/* Starts the check of the first request and returns 0, or returns what judge_copy says. */
static int start_request(struct tracker *tracker)
{
	const struct check_request *request =
	    container_of(tracker->rechecks.requests.next, struct check_request, link);
	struct store_txn *txn;
	int r = tracker->closing ? -ECANCELED : store_read(tracker->opt.store, &txn);

	if (r < 0)
		return r;
	r = judge_copy(tracker, txn, &request->cid, request->since_ns);
	if (r == 0 && claims_block(tracker, WORK_REQUESTED_RECHECK, &request->cid))
		r = -EAGAIN;
	if (r == 0)
		recheck_prepare(tracker, txn, &tracker->rechecks.requested, &tracker->pin,
				request->since_ns);
	if (r == 0 && holes_is_usable(txn, &request->cid))
		prepare_survey(tracker, txn, &tracker->rechecks.requested);
	store_read_end(txn);
	if (r == 0)
		recheck_start(tracker, &tracker->rechecks.requested);
	return r;
}

static void on_requested_done(struct recheck *recheck, enum recheck_result result)
{
	struct tracker *tracker = container_of(recheck, struct tracker, rechecks.requested);
	struct tracker_rechecks *rechecks = &tracker->rechecks;

	end_request(tracker, result == RECHECK_WHOLE || result == RECHECK_SAME_HOLES);
	while (!rechecks->requested.is_running && !list_empty(&rechecks->requests)) {
		const int r = start_request(tracker);

		if (r != 0)
			end_request(tracker, r == 1);
	}
}

/* Returns a request whose result will satisfy @since_ns, or NULL if there is no room for one. A
 * check that has begun may skip all that was hashed since the time of its own request. */
static struct check_request *find_or_add_request(struct tracker *tracker, const struct cid *cid,
						 int64_t since_ns)
{
	struct tracker_rechecks *rechecks = &tracker->rechecks;
	struct check_request *request;

	list_each_entry (struct check_request, other, &rechecks->requests, link) {
		const bool has_begun = &other->link == rechecks->requests.next;

		if (!cid_equal(&other->cid, cid) || (has_begun && other->since_ns < since_ns))
			continue;
		other->since_ns = other->since_ns > since_ns ? other->since_ns : since_ns;
		return other;
	}
	request = rechecks->n_requests < RECHECK_REQUESTS_MAX ? malloc(sizeof(*request)) : NULL;
	if (!request)
		return NULL;
	cid_copy(&request->cid, cid);
	request->since_ns = since_ns;
	list_init(&request->waiters);
	list_add_tail(&rechecks->requests, &request->link);
	rechecks->n_requests++;
	return request;
}

int tracker_check_copy(struct tracker *tracker, const struct cid *cid, int64_t since_ns,
		       struct tracker_check *waiter)
{
	struct check_request *request;
	struct store_txn *txn;
	int r = tracker->closing || !tracker->monitor.known.up
		    ? -EAGAIN
		    : store_read(tracker->opt.store, &txn);

	list_init(&waiter->link);
	if (r < 0)
		return r;
	r = judge_copy(tracker, txn, cid, since_ns);
	store_read_end(txn);
	if (r != 0)
		return r;
	request = find_or_add_request(tracker, cid, since_ns);
	if (!request)
		return -EAGAIN;
	r = tracker->rechecks.n_requests == 1 && !tracker->rechecks.requested.is_running
		? start_request(tracker)
		: 0;
	if (r == 0)
		list_add_tail(&request->waiters, &waiter->link);
	else
		end_request(tracker, r == 1);
	return r;
}

void tracker_check_leave(struct tracker_check *waiter)
{
	list_del(&waiter->link);
}

/* ---- damage that a read has met ---- */

/* Returns whether a report about @cid and @block was handled lately, and remembers it. */
static bool is_repeated(struct tracker_rechecks *rechecks, const struct cid *cid,
			const struct cid *block)
{
	const uint64_t hash = hash_short(cid->bytes, cid->len) +
			      (block ? hash_short(block->bytes, block->len) : 0) +
			      (uint64_t)clock_mono_ms() / REPORTED_MS;
	const uint64_t n_healed = kubo_damage_counts().healed;

	if (n_healed != rechecks->n_healed)
		rechecks->n_reported = 0;
	rechecks->n_healed = n_healed;
	for (size_t i = 0; i < rechecks->n_reported && i < ARRAY_LEN(rechecks->reported); i++)
		if (rechecks->reported[i] == hash)
			return true;
	rechecks->reported[rechecks->n_reported++ % ARRAY_LEN(rechecks->reported)] = hash;
	return false;
}

/* Returns whether the copy of @cid counts, or is known to be intact except for other blocks. */
static bool is_news(struct tracker *tracker, const struct cid *cid, const struct cid *block)
{
	struct check_record record;
	struct partial_copy copy;
	struct status_row status;
	struct hole_facts facts;
	struct store_txn *txn;
	struct pin_row row;
	bool is_new;

	if (store_read(tracker->opt.store, &txn) < 0)
		return false;
	checks_get(txn, cid, &record);
	if (partial_read(txn, cid, &copy))
		is_new = holes_are_current(txn, &copy) && copy.n_holes <= HOLES_MAX &&
			 holes_find(txn, block, &facts) == -ENOENT;
	else
		is_new =
		    pinset_find(txn, cid, &row) == 0 && status_get(txn, row.serial, &status) == 0 &&
		    !pin_state_is_direct(&row, &tracker->pin) &&
		    (status.status == STATUS_PINNED || (status.was_pinned && !record.is_doubted));
	store_read_end(txn);
	return is_new;
}

/* A block that is only missing may belong to another tree, such as that of a file that is still
 * open. So the status of the copy stays while it is checked. */
void tracker_report_damage(struct tracker *tracker, const struct cid *cid, const struct cid *block)
{
	const bool is_certain = kubo_damage_find(block, NULL) < 0;
	char error[STATUS_ERROR_MAX];
	struct tracker_check check;

	if (tracker->closing || !is_news(tracker, cid, block) ||
	    is_repeated(&tracker->rechecks, cid, is_certain ? block : NULL))
		return;
	if (is_certain) {
		partial_damage_error("", cid_text(block).s, error);
		recheck_report(tracker, cid, error);
	} else if (tracker_check_copy(tracker, cid, clock_now_ns(), &check) == 0) {
		tracker_check_leave(&check);
	}
}

void recheck_init(struct tracker *tracker)
{
	list_init(&tracker->rechecks.running);
	list_init(&tracker->rechecks.requests);
	tracker->rechecks.requested.done = on_requested_done;
}
