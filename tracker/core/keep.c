#include "tracker/core/keep.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "store/lost.h"
#include "tracker/tracker_internal.h"
#include "types/hash.h"
#include "types/versions/version_info.h"
#include "util/clock.h"
#include "util/order.h"

#define SCAN_PINS 5000    /* The number of pins in one step of the scan for pin_update. */
#define SCAN_MS 100       /* The pause between two steps of that scan. */
#define UPDATES_MAX 65536 /* The content of further CIDs in pin_update is not protected. */

void keep_init(struct tracker *tracker, uint64_t next_serial)
{
	tracker->keep.first_sequence = next_serial;
	tracker->keep.started_ms = clock_mono_ms();
}

void keep_deinit(struct tracker *tracker)
{
	buf_deinit(&tracker->keep.updates.found);
	buf_deinit(&tracker->keep.updates.known);
}

/* ---- reasons in the store ---- */

/* Turns the result @r of the search for a row into the @reason that such a row gives. */
static unsigned if_found(int r, enum keep_reason reason)
{
	if (r == -ENOENT)
		return 0;
	return r < 0 ? KEEP_UNREADABLE : reason;
}

static unsigned reason_of_remote_pin(const struct store_txn *txn, uint64_t serial)
{
	struct status_row status;

	if (status_get(txn, serial, &status) < 0)
		return KEEP_UNREADABLE;
	if (status_was_pinned(&status))
		return KEEP_HANDOVER;
	return pin_state_of(&status) == PIN_STATE_RELEASED ? 0 : KEEP_POSSIBLE_COPY;
}

static unsigned reason_of_pinset(const struct tracker *tracker, const struct store_txn *txn,
				 const struct cid *cid)
{
	struct pin_row row;
	struct pin pin;
	enum want want;
	const int r = pinset_find(txn, cid, &row);

	if (r == -ENOENT && pinset_confirm_absence(txn, cid) == 0 && !lost_has(txn, cid))
		return 0;
	if (r < 0)
		return KEEP_UNREADABLE;
	pin_init(&pin);
	want = pin_state_want(tracker, &row, &pin);
	pin_deinit(&pin);
	switch (want) {
	case WANT_RECURSIVE:
		return KEEP_ALLOCATED;
	case WANT_DIRECT:
		return KEEP_ALLOCATED_ROOT;
	case WANT_REMOTE:
		return reason_of_remote_pin(txn, row.serial);
	case WANT_SHARDED:
		return 0;
	default:
		return KEEP_UNREADABLE;
	}
}

unsigned keep_stored_reasons(const struct tracker *tracker, const struct store_txn *txn,
			     const struct cid *cid)
{
	const struct cid_records records = records_of_cid(txn, cid);
	struct note note;

	return reason_of_pinset(tracker, txn, cid) |
	       if_found(notes_find_last_version(txn, cid, &note), KEEP_LAST_VERSION) |
	       if_found(records.status, KEEP_RECORD) |
	       if_found(parts_find_guard(txn, cid), KEEP_PART);
}

/* ---- CIDs that unfinished pins have in pin_update ---- */

/* Returns whether @cid is a version that waits for no block, but may never become whole. What it
 * needs of the version before is kept, and checked, as a last version. */
static bool has_lasting_holes(const struct store_txn *txn, const struct cid *cid)
{
	struct partial_copy copy;
	struct hole_facts root;

	return holes_get_copy(txn, cid, &copy) == 0 && copy.is_version &&
	       (copy.is_usable || (holes_find(txn, cid, &root) == 0 && root.is_lost));
}

/* An earlier version is fetched on top of the next newer one (backlog.h), so it needs no older one.
 */
static void add_update(struct tracker *tracker, const struct store_txn *txn, uint64_t serial)
{
	const struct cid *from = &tracker->pin.pin_update;
	struct buf *found = &tracker->keep.updates.found;
	struct pin_row row;
	uint64_t hash;

	if (pinset_row(txn, serial, &row) < 0 || pinset_decode(&row, &tracker->pin, NULL) < 0 ||
	    !cid_defined(from) || version_pin_is_earlier(&tracker->pin) ||
	    has_lasting_holes(txn, &tracker->pin.cid) || found->len >= UPDATES_MAX * sizeof(hash))
		return;
	hash = hash_short(from->bytes, from->len);
	buf_append(found, &hash, sizeof(hash));
}

/* Does one step of the scan of the unfinished pins, of which there can be many. */
static void find_updates(struct tracker *tracker, const struct store_txn *txn)
{
	static const enum status unfinished[] = { STATUS_PIN_QUEUED, STATUS_PIN_ERROR };
	struct update_scan *scan = &tracker->keep.updates;
	struct buf old = scan->known;

	if (scan->begun == 0)
		scan->begun = store_info(txn)->next_serial;
	for (unsigned i = 0; i < SCAN_PINS; i++) {
		if (status_next(txn, unfinished[scan->list], &scan->place) == 0) {
			add_update(tracker, txn, scan->place.serial);
			continue;
		}
		scan->place = (struct status_place){ 0 };
		if (++scan->list < ARRAY_LEN(unfinished))
			continue;
		scan->known = scan->found;
		scan->found = old;
		buf_reset(&scan->found);
		if (scan->known.len > 0)
			qsort(scan->known.data, scan->known.len / sizeof(uint64_t),
			      sizeof(uint64_t), uint64_compare);
		scan->before = scan->begun;
		scan->begun = scan->list = 0;
		return;
	}
}

/* Only a scan that began after @unpin was queued can rule out a pin that updates its CID. */
static bool awaits_update(struct tracker *tracker, const struct store_txn *txn,
			  const struct unpin_row *unpin)
{
	struct update_scan *scan = &tracker->keep.updates;
	uint64_t hash = hash_short(unpin->cid.bytes, unpin->cid.len);
	int64_t now = clock_mono_ms();

	if (scan->next_ms <= now) {
		scan->next_ms = now + SCAN_MS;
		find_updates(tracker, txn);
	}
	return unpin->sequence >= scan->before ||
	       (scan->known.len > 0 &&
		bsearch(&hash, scan->known.data, scan->known.len / sizeof(hash), sizeof(hash),
			uint64_compare));
}

/* ---- all reasons ---- */

static bool is_behind(const struct tracker *tracker, bool since_start)
{
	const struct tracker_events *events = &tracker->opt.events;

	return events->is_behind && events->is_behind(events->arg, since_start);
}

/* Returns a reason that depends on when and why the entry @unpin was queued, or 0. */
static unsigned reason_of_entry(struct tracker *tracker, const struct store_txn *txn,
				const struct unpin_row *unpin)
{
	const bool is_old = unpin->sequence < tracker->keep.first_sequence;
	const int64_t waited_ms = is_old ? clock_mono_ms() - tracker->keep.started_ms
					 : (clock_now_ns() - unpin->since_ns) / NS_PER_MS;
	struct pin_row row;

	if (unpin_is_temporary(unpin) && !is_old)
		return KEEP_TEMPORARY;
	if (waited_ms < TRACKER_BEHIND_MS && is_behind(tracker, is_old))
		return KEEP_BEHIND;
	/* An earlier process may have proposed a pin for its upload, which raft can commit at any
	 * later time, and Kubo has the only copy. */
	if (unpin_is_temporary(unpin) && is_behind(tracker, false))
		return KEEP_TEMPORARY;
	if (!unpin_is_urgent(unpin) && pinset_find(txn, &unpin->cid, &row) < 0 &&
	    awaits_update(tracker, txn, unpin))
		return KEEP_UPDATE_SOURCE;
	return 0;
}

static unsigned reasons_of_cid(const struct tracker *tracker, const struct store_txn *txn,
			       const struct cid *cid)
{
	const struct tracker_events *events = &tracker->opt.events;
	const bool is_uploading = events->is_uploading && events->is_uploading(events->arg, cid);

	return keep_stored_reasons(tracker, txn, cid) | (is_uploading ? KEEP_TEMPORARY : 0);
}

unsigned keep_reasons_of_unpin(struct tracker *tracker, const struct store_txn *txn,
			       const struct unpin_row *unpin)
{
	return reasons_of_cid(tracker, txn, &unpin->cid) | reason_of_entry(tracker, txn, unpin);
}

unsigned keep_reasons(struct tracker *tracker, const struct store_txn *txn, const struct cid *cid)
{
	struct unpin_row unpin;
	const int r = unpin_find(txn, cid, &unpin);

	if (r == 0)
		return keep_reasons_of_unpin(tracker, txn, &unpin);
	return reasons_of_cid(tracker, txn, cid) | (r == -ENOENT ? 0 : KEEP_UNREADABLE);
}

bool keep_forbids_unpin(struct tracker *tracker, const struct cid *cid, unsigned exceptions)
{
	struct store_txn *txn;
	unsigned reasons;

	if (store_read(tracker->opt.store, &txn) < 0)
		return true;
	reasons = keep_reasons(tracker, txn, cid);
	store_read_end(txn);
	return (reasons & ~exceptions) != 0;
}

/* ---- passing over all that is kept ---- */

static int next_pin(const struct store_txn *txn, uint64_t *serial, struct cid *ret)
{
	struct pin_row row;
	const int r = pinset_first_after(txn, *serial, &row);

	if (r < 0)
		return r;
	*serial = row.serial;
	if (cid_from_bytes(row.cid, row.cid_len, ret, NULL) < 0)
		ret->len = 0;
	return 0;
}

static int next_last_version(const struct store_txn *txn, struct note_place *place, struct cid *ret)
{
	const struct note_place before = *place;
	struct note note;
	const int r = notes_next(txn, NOTE_LAST_VERSION, NULL, place, &note);

	if (r == 0)
		cid_copy(ret, &note.cid);
	return memcmp(&before, place, sizeof(before)) == 0 ? r : 0;
}

static int next_record(const struct store_txn *txn, struct record_key *key, struct cid *ret)
{
	struct version_record record;
	const int r = records_next(txn, NULL, key, &record);

	if (r < 0)
		return r;
	*key = record.key;
	record_cid(&record, ret);
	return 0;
}

static int next_guard(const struct store_txn *txn, struct part_place *place, struct cid *ret)
{
	struct part part;
	const int r = parts_next(txn, place, &part);

	if (r == 0)
		cid_copy(ret, &part.guard);
	return r;
}

static int next_lost_row(const struct store_txn *txn, uint64_t *serial, struct cid *ret)
{
	struct lost_pin pin = { .serial = *serial };
	const int r = lost_next(txn, &pin);

	if (r < 0)
		return r;
	*serial = pin.serial;
	cid_copy(ret, &pin.cid);
	return 0;
}

static int next_unpin(const struct store_txn *txn, uint64_t *sequence, struct cid *ret)
{
	struct unpin_row row = { .sequence = *sequence };
	const int r = unpin_next(txn, *sequence, &row);

	if (row.sequence == *sequence)
		return r;
	*sequence = row.sequence;
	if (r == 0)
		cid_copy(ret, &row.cid);
	return 0;
}

int keep_next(const struct store_txn *txn, enum keep_list list, struct keep_place *place,
	      struct cid *ret)
{
	ret->len = 0;
	switch (list) {
	case KEEP_LIST_PINS:
		return next_pin(txn, &place->serial, ret);
	case KEEP_LIST_LAST_VERSIONS:
		return next_last_version(txn, &place->note, ret);
	case KEEP_LIST_RECORDS:
		return next_record(txn, &place->record, ret);
	case KEEP_LIST_PARTS:
		return next_guard(txn, &place->part, ret);
	case KEEP_LIST_LOST_ROWS:
		return next_lost_row(txn, &place->serial, ret);
	default:
		return next_unpin(txn, &place->serial, ret);
	}
}
