#include "tracker/core/verified.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "store/versions/history.h"
#include "tracker/tracker_internal.h"
#include "util/clock.h"

#define LOG_AREA "tracker"
#include "util/log.h"

/* ---- what counts ---- */

bool verified_is_version(const struct pin *pin)
{
	struct version_info version;

	version_info_read(pin, &version);
	return version_is_made(&version);
}

bool verified_since(const struct check_record *record, int64_t since_ns)
{
	return !record->is_doubted && (since_ns == 0 || (record->checked_ns >= since_ns &&
							 record->checked_ns <= clock_now_ns()));
}

/* Returns whether a copy without a record counts. @was_pinned says that Kubo has probably pinned
 * it.
 */
static bool counts_unrecorded(const struct tracker *tracker, uint64_t serial, bool is_version,
			      bool was_pinned)
{
	return was_pinned &&
	       (!is_version || serial < checks_limits(tracker->opt.store)->unrecorded_below);
}

/* Returns whether the last scrub may have missed the copy of @cid, which has @record. A scrub finds
 * copies by their status, which a pin loses when it leaves the pinset, as in a reset. */
static bool has_missed_scrub(const struct store_txn *txn, const struct cid *cid,
			     const struct check_record *record)
{
	struct scrub_record scrub;
	struct status_row status;
	struct pin_row row;

	checks_get_scrub(txn, &scrub);
	if (record->checked_ns >= scrub.began_ns)
		return false;
	return pinset_find(txn, cid, &row) < 0 || status_get(txn, row.serial, &status) < 0 ||
	       !status_was_pinned(&status);
}

enum proof verified_proof(const struct tracker *tracker, const struct store_txn *txn,
			  uint64_t serial, const struct pin *pin, const struct status_row *status)
{
	struct check_record record;
	const int r = checks_get(txn, &pin->cid, &record);
	bool is_version;

	if (r == 0 && has_missed_scrub(txn, &pin->cid, &record))
		return PROOF_NONE;
	if (r != -ENOENT)
		return r == 0 && !record.is_doubted ? PROOF_COPY : PROOF_NONE;
	is_version = verified_is_version(pin);
	if (status->status != STATUS_PINNED && !is_version &&
	    atomic_load(&tracker->facts.doubts_disk))
		return PROOF_NONE;
	if (status->status == STATUS_PINNED ||
	    counts_unrecorded(tracker, serial, is_version, status_was_pinned(status)))
		return PROOF_COPY;
	if (is_version || serial < checks_limits(tracker->opt.store)->interrupted_below)
		return PROOF_NONE;
	return PROOF_NEW;
}

/* ---- the times of checks ---- */

struct check_time verified_time(const struct tracker *tracker, int64_t ns)
{
	const struct tracker_facts *facts = &tracker->facts;

	return (struct check_time){ ns, facts->scrub_is_backdating ? -1 : facts->scrub_began_ns };
}

bool verified_is_overtaken(const struct tracker *tracker, struct check_time time)
{
	return time.scrub_ns != tracker->facts.scrub_began_ns;
}

/* Returns the start of the last scrub, or 0 if the clock was set back to before it. */
static int64_t scrub_began_ns(const struct tracker *tracker)
{
	const int64_t began_ns = tracker->facts.scrub_began_ns;

	return began_ns <= clock_now_ns() ? began_ns : 0;
}

bool verified_has_survey(const struct tracker *tracker, const struct store_txn *txn,
			 const struct partial_copy *copy)
{
	return holes_are_current(txn, copy) && !verified_is_overtaken(tracker, copy->checked) &&
	       copy->checked.ns >= scrub_began_ns(tracker);
}

int64_t verified_time_to_store(const struct store_txn *txn, struct check_time time)
{
	struct scrub_record scrub;

	checks_get_scrub(txn, &scrub);
	if (scrub.began_ns == 0 || scrub.began_ns == time.scrub_ns || time.ns < scrub.began_ns)
		return time.ns;
	return scrub.began_ns - 1;
}

/* ---- doubts ---- */

int verified_doubt(struct store_txn *txn, const struct cid *cid)
{
	struct check_record record;

	checks_get(txn, cid, &record);
	if (record.is_doubted)
		return 0;
	record.is_doubted = true;
	return checks_put(txn, cid, &record);
}

struct doubt_batch {
	struct store_batch batch;
	struct tracker *tracker;
	struct cid cid;
	bool is_provisional;
};

static int write_doubt(struct store_txn *txn, struct store_batch *batch)
{
	const struct doubt_batch *doubt = container_of(batch, struct doubt_batch, batch);
	struct check_record record;

	if (!doubt->is_provisional)
		return verified_doubt(txn, &doubt->cid);
	checks_get(txn, &doubt->cid, &record);
	if (record.is_doubted && record.is_provisional)
		return 0;
	record.is_doubted = record.is_provisional = true;
	return checks_put(txn, &doubt->cid, &record);
}

static void on_doubt_written(struct store_batch *batch, int status)
{
	struct doubt_batch *doubt = container_of(batch, struct doubt_batch, batch);

	if (status < 0)
		log_warn("could not record that the copy of %s needs a check: %s",
			 cid_text(&doubt->cid).s, strerror(-status));
	runtime_unref(doubt->tracker);
	free(doubt);
}

static void submit_doubt(struct tracker *tracker, const struct cid *cid, bool is_provisional)
{
	struct doubt_batch *doubt = calloc(1, sizeof(*doubt));

	if (!doubt)
		return; /* The next scrub checks the copy. */
	doubt->tracker = tracker;
	cid_copy(&doubt->cid, cid);
	doubt->is_provisional = is_provisional;
	doubt->batch.fn = write_doubt;
	doubt->batch.done = on_doubt_written;
	runtime_ref(tracker);
	store_submit(tracker->opt.store, &doubt->batch);
}

void verified_doubt_soon(struct tracker *tracker, const struct cid *cid)
{
	submit_doubt(tracker, cid, false);
}

void verified_expect_pin(struct tracker *tracker, const struct cid *cid)
{
	submit_doubt(tracker, cid, true);
}

/* ---- damage ---- */

static int fail_pin(struct store_txn *txn, uint64_t serial, const char *error)
{
	const struct status_row row = { .status = STATUS_PIN_ERROR,
					.rank = RANK_FAILED,
					.was_pinned = true,
					.attempts = 1,
					.since_ns = clock_now_ns(),
					.error = error,
					.error_len = strlen(error) };

	return pin_state_move(txn, serial, PIN_STATE_PINNED, &row);
}

/* Makes one copy stop counting. With @error, its pin fails; otherwise it is queued. */
static int suspend_copy(struct store_txn *txn, struct tracker *tracker, const struct cid *cid,
			const char *error, struct buf *changed)
{
	struct check_record record;
	struct status_row status;
	struct partial_copy copy;
	struct pin_row row;
	uint64_t serial;
	int r = pinset_find(txn, cid, &row);

	serial = r == 0 ? row.serial : 0;
	if (r == 0)
		r = status_get(txn, serial, &status);
	if (r < 0 && r != -ENOENT)
		return r;
	if (!(keep_stored_reasons(tracker, txn, cid) & KEEP_AS_COPY))
		return 0;
	checks_get(txn, cid, &record);
	record.is_doubted = true;
	record.damaged_ns = clock_now_ns();
	if (r < 0) /* The version has left the pinset. */
		return checks_put(txn, cid, &record);
	r = checks_put(txn, cid, &record);
	if (r == 0 && status.status == STATUS_PIN_ERROR && partial_read(txn, cid, &copy))
		return pin_state_retry(txn, tracker, serial);
	if (r < 0 || status.status != STATUS_PINNED)
		return r < 0 ? r : pin_state_mark_unchecked(txn, serial);
	r = error ? fail_pin(txn, serial, error)
		  : pin_state_requeue(txn, tracker, serial, REQUEUE_AS_USUAL);
	return r < 0 ? r : buf_append(changed, &serial, sizeof(serial));
}

int verified_distrust_survey(struct store_txn *txn, struct tracker *tracker, const struct cid *cid)
{
	struct buf changed = BUF_INIT(0);
	const int r = suspend_copy(txn, tracker, cid, NULL, &changed);

	buf_deinit(&changed);
	return r;
}

/* Suspends the versions of @folder that are kept only for their records. */
static int suspend_records(struct store_txn *txn, struct tracker *tracker, const char *folder,
			   struct buf *changed)
{
	struct version_record record = { .size = 0 };
	struct cid cid;
	int r = 0;

	while (r == 0 && (r = records_next(txn, folder, &record.key, &record)) == 0) {
		record_cid(&record, &cid);
		if (!(keep_stored_reasons(tracker, txn, &cid) & KEEP_FOR_PINSET))
			r = suspend_copy(txn, tracker, &cid, NULL, changed);
	}
	return r;
}

static bool has_versions(const struct history *history)
{
	for (size_t i = 0; i < history->n; i++)
		if (history->entries[i].made)
			return true;
	return false;
}

/* If the history cannot be read, the other versions are left to the scrub. */
int verified_record_damage(struct store_txn *txn, struct tracker *tracker, const struct cid *cid,
			   const char *error, struct buf *changed)
{
	struct history history = { .n = 0 };
	bool is_last_version;
	struct note note;
	struct pin pin;
	int r;

	pin_init(&pin);
	r = pinset_read(txn, cid, &pin, NULL);
	is_last_version = r == -ENOENT && notes_find_last_version(txn, cid, &note) == 0;
	if (!is_last_version)
		note.folder[0] = '\0';
	if (r == 0 && pin.name.n > 0)
		name_folder(pin.name.p, pin.name.n, note.folder);
	if (note.folder[0])
		history_read(txn, note.folder, &history);
	r = suspend_copy(txn, tracker, cid, error, changed);
	if (!is_last_version && !has_versions(&history))
		history.n = 0;
	for (size_t i = 0; r == 0 && i < history.n; i++) {
		struct cid other;

		history_cid(&history, &history.entries[i], &other);
		if (!cid_equal(&other, cid))
			r = suspend_copy(txn, tracker, &other, NULL, changed);
	}
	if (r == 0 && history.n > 0)
		r = suspend_records(txn, tracker, note.folder, changed);
	history_deinit(&history);
	pin_deinit(&pin);
	return r == -ENOENT ? 0 : r;
}

/* ---- bases ---- */

static bool is_being_unpinned(const struct tracker *tracker, const struct cid *cid)
{
	list_each_entry (const struct op, op, &tracker->ops.all, item)
		if (op->kind == OP_UNPIN && cid_equal(&op->cid, cid))
			return true;
	return false;
}

/* Makes @cid the base of @pin and returns true, if its copy qualifies. @counts says whether it
 * would count without a record. A survey from before the last scrub serves only a new copy, which
 * then need not wait until the whole folder has been read again. */
static bool try_base(struct tracker *tracker, const struct store_txn *txn, const struct pin *pin,
		     const struct cid *cid, bool counts, int64_t since_ns, struct walk_base *ret)
{
	struct check_record record;
	struct partial_copy copy, own;
	const int r = checks_get(txn, cid, &record);
	const bool is_partial = partial_read(txn, cid, &copy);

	if (is_partial) {
		record.checked_ns = copy.checked.ns;
		record.is_doubted = !verified_has_survey(tracker, txn, &copy) &&
				    (!holes_are_current(txn, &copy) || since_ns != 0 ||
				     partial_read(txn, &pin->cid, &own));
		record.is_doubted |= !copy.has_root && !cid_equal(cid, &pin->cid);
	} else if (r == 0 ? has_missed_scrub(txn, cid, &record) : r != -ENOENT || !counts) {
		return false;
	}
	if (!verified_since(&record, since_ns) || is_being_unpinned(tracker, cid))
		return false;
	cid_copy(&ret->cid, cid);
	cid_copy(&ret->pin, is_partial ? partial_pinned_cid(&copy) : cid);
	ret->checked = is_partial ? copy.checked : verified_time(tracker, record.checked_ns);
	ret->n_holes = copy.n_holes;
	ret->is_partial = is_partial;
	return true;
}

/* An ordinary pin may update any CID that Kubo pins, unless this peer is still taking that copy. */
static bool update_counts(const struct store_txn *txn, const struct pin *pin)
{
	struct status_row status;
	struct pin_row row;

	if (pinset_find(txn, &pin->pin_update, &row) < 0)
		return !verified_is_version(pin);
	return status_get(txn, row.serial, &status) == 0 &&
	       (status.status == STATUS_PINNED || (status.was_pinned && !verified_is_version(pin)));
}

/* Raises @since_ns to the latest time at which damage was found in a copy that is still in doubt.
 */
static void note_damage(const struct store_txn *txn, const struct cid *cid, int64_t *since_ns)
{
	struct check_record record;

	if (checks_get(txn, cid, &record) == 0 && record.damaged_ns > *since_ns)
		*since_ns = record.damaged_ns;
}

static void find_nearest(struct tracker *tracker, const struct store_txn *txn,
			 const struct pin *pin, const struct history *history, int64_t since_ns,
			 struct walk_base *ret)
{
	struct version_info version;
	uint64_t nearest = UINT64_MAX;
	struct cid cid;

	version_info_read(pin, &version);
	for (const struct history_entry *entry = history->entries;
	     entry < history->entries + history->n; entry++) {
		const uint64_t distance = entry->stored > version.stored
					      ? (uint64_t)entry->stored - (uint64_t)version.stored
					      : (uint64_t)version.stored - (uint64_t)entry->stored;
		const bool counts = entry->copy == HISTORY_COMPLETE ||
				    counts_unrecorded(tracker, entry->serial, entry->made,
						      entry->copy == HISTORY_PROBABLE);

		if (distance >= nearest)
			continue;
		history_cid(history, entry, &cid);
		if (!cid_equal(&cid, &pin->cid) &&
		    try_base(tracker, txn, pin, &cid, counts, since_ns, ret))
			nearest = distance;
	}
}

static bool has_same_name(const struct store_txn *txn, const struct pin *pin, const struct cid *cid)
{
	uint64_t own_name, other_name;
	struct pin_row own, other;

	return pinset_find(txn, &pin->cid, &own) == 0 && pinset_find(txn, cid, &other) == 0 &&
	       pinset_name_number(txn, &own, &own_name) == 0 &&
	       pinset_name_number(txn, &other, &other_name) == 0 && own_name == other_name;
}

/* Damage is recorded in all versions of a folder, so a base from the same folder needs no look at
 * the others. That look is slow for a folder with thousands of versions. */
void verified_find_base(struct tracker *tracker, const struct store_txn *txn, const struct pin *pin,
			const struct cid *neighbour, int64_t since_ns, struct walk_base *ret)
{
	const struct cid *update = &pin->pin_update;
	const bool has_update = cid_defined(update) && !cid_equal(update, &pin->cid);
	const bool has_history = pin->name.n > 0 && verified_is_version(pin);
	struct history history = { .n = 0 };
	struct partial_copy copy;
	struct cid cid;

	ret->cid.len = 0;
	ret->checked = verified_time(tracker, 0);
	ret->is_partial = false;
	if (partial_read(txn, &pin->cid, &copy) && copy.is_surveyed &&
	    since_ns < scrub_began_ns(tracker))
		since_ns = scrub_began_ns(tracker); /* The attempt does the work of the scrub. */
	note_damage(txn, &pin->cid, &since_ns);
	if (has_update) /* After a rename, that version has another name. */
		note_damage(txn, update, &since_ns);
	ret->since_ns = since_ns;
	if (pin->max_depth == PIN_DEPTH_DIRECT ||
	    (copy.is_surveyed && try_base(tracker, txn, pin, &pin->cid, false, since_ns, ret)) ||
	    (neighbour && cid_defined(neighbour) &&
	     try_base(tracker, txn, pin, neighbour, false, since_ns, ret)))
		return;
	if (has_update && (!has_history || has_same_name(txn, pin, update)) &&
	    try_base(tracker, txn, pin, update, update_counts(txn, pin), since_ns, ret))
		return;
	if (has_history && history_read_name(txn, pin->name.p, pin->name.n, &history) == 0) {
		for (size_t i = 0; i < history.n; i++) {
			history_cid(&history, &history.entries[i], &cid);
			note_damage(txn, &cid, &since_ns);
		}
		ret->since_ns = since_ns;
		if (!has_update ||
		    !try_base(tracker, txn, pin, update, update_counts(txn, pin), since_ns, ret))
			find_nearest(tracker, txn, pin, &history, since_ns, ret);
	}
	history_deinit(&history);
}

/* A survey ends the doubt that damage has raised, so any later survey counts as damage. */
bool verified_is_stale(const struct store_txn *txn, const struct walk_base *base)
{
	struct check_record record;
	struct partial_copy copy;

	if (!cid_defined(&base->cid) || checks_get(txn, &base->cid, &record) < 0)
		return false;
	return record.damaged_ns != 0 ||
	       (partial_read(txn, &base->cid, &copy) &&
		(copy.n_holes > base->n_holes || copy.checked.ns != base->checked.ns));
}

bool verified_is_old(const struct tracker *tracker, const struct walk_base *base)
{
	return cid_defined(&base->cid) && (base->checked.ns < scrub_began_ns(tracker) ||
					   verified_is_overtaken(tracker, base->checked));
}
