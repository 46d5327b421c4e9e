#include "archive/peer/refill.h"

#include <errno.h>

#include "archive/peer/holders.h"
#include "cluster/context/options.h"
#include "tracker/core/keep.h"
#include "tracker/scrub.h"
#include "tracker/space.h"
#include "types/cid_set.h"
#include "types/rpc_holes.h"
#include "util/clock.h"

#define PAUSE_MIN_MS 100
#define PAUSE_SHARE 8 /* A pause is so many times as long as reading the holes. */

struct refill {
	const struct archive_peer *peer;
	struct cid_set listed;
	struct buf holes;      /* the binary CIDs of @listed, one after the other */
	struct cid_set filled; /* the holes that Kubo has now */
	uint64_t n_unnoticed;  /* how often the copies still list one of these */
};

typedef int (*hole_fn)(struct refill *refill, const struct cid *block);

/* Calls @each for the holes of @copy, except for the root of a pin. delivery_run supplies that
 * root, since it knows the pin's depth, and makes room. */
static int each_hole_of(struct refill *refill, const struct store_txn *txn, const struct cid *copy,
			hole_fn each)
{
	struct hole_list holes;
	struct pin_row row;
	struct cid block;
	int r = 0;

	if (!archive_list_holes(refill->peer->cluster, txn, copy, &holes))
		return 0;
	while (r == 0 && holes_next_block(&holes, &block))
		if (!cid_equal(&block, copy) || pinset_find(txn, copy, &row) < 0)
			r = each(refill, &block);
	return r;
}

static int each_hole(struct refill *refill, hole_fn each, struct err *e)
{
	struct partial_copy copy = { .n_holes = 0 };
	struct store_txn *txn;
	int r = store_read(cluster_store(refill->peer->cluster), &txn);

	if (r == 0) {
		while (r == 0 && (r = holes_next_copy(txn, &copy.cid, &copy)) == 0)
			r = each_hole_of(refill, txn, &copy.cid, each);
		store_read_end(txn);
	}
	return r == -ENOENT ? 0 : err_sys(e, r, "cannot list the missing blocks");
}

static int list_hole(struct refill *refill, const struct cid *block)
{
	const int r = cid_set_add(&refill->listed, block);

	if (r == 0)
		return buf_append(&refill->holes, block->bytes, block->len);
	return r < 0 ? r : 0;
}

/* Returns like refill_run. */
static int supply_holes(struct refill *refill, struct supply *supply, struct err *e)
{
	bool lacks_room = false;
	struct cid block;
	int r = 0;

	for (struct cid_run rest = cid_run_of(&refill->holes);
	     r >= 0 && cid_run_next(&rest, &block);) {
		r = supply_hole(supply, &block, e);
		lacks_room |= r == SUPPLY_NO_ROOM;
	}
	if (r >= 0)
		r = parcel_send(&supply->parcel, e);
	if (r < 0)
		return r;
	for (struct cid_run rest = cid_run_of(&refill->holes); cid_run_next(&rest, &block);)
		if (supply_is_in_kubo(supply, &block) && cid_set_add(&refill->filled, &block) < 0)
			return err_sys(e, -ENOMEM, "cannot list the missing blocks");
	return lacks_room ? SUPPLY_NO_ROOM : 0;
}

static int count_unnoticed(struct refill *refill, const struct cid *block)
{
	refill->n_unnoticed += cid_set_has(&refill->filled, block);
	return 0;
}

/* Waits until no copy lists a filled hole, or the tracker makes no more progress. */
static int await_tracker(struct refill *refill, struct err *e)
{
	struct tracker *tracker = cluster_tracker(refill->peer->cluster);
	uint64_t n_before = 0, hashed_before = 0;
	int64_t progress_ms = 0;
	int r = 0;

	archive_job_step(refill->peer->job, "waiting for the holders");
	tracker_retry_holes(tracker);
	while (r == 0) {
		const int64_t began_ms = clock_mono_ms();
		struct tracker_scrub checks;

		refill->n_unnoticed = 0;
		r = each_hole(refill, count_unnoticed, e);
		if (r < 0 || refill->n_unnoticed == 0)
			break;
		tracker_scrub_state(tracker, &checks);
		/* The bytes of a scrub say nothing about these copies. */
		if (refill->n_unnoticed != n_before || tracker_is_collecting(tracker) ||
		    (checks.total_bytes != hashed_before && !checks.is_running)) {
			progress_ms = began_ms;
			archive_job_touch(refill->peer->job);
		}
		if (began_ms >= progress_ms + HOLDERS_STALL_MS)
			break;
		n_before = refill->n_unnoticed;
		hashed_before = checks.total_bytes;
		r = archive_pause(refill->peer,
				  PAUSE_MIN_MS + PAUSE_SHARE * (clock_mono_ms() - began_ms), e);
	}
	return r;
}

int refill_run(struct supply *supply, struct err *e)
{
	struct refill refill = { .peer = supply->parcel.peer };
	int r, result;

	cid_set_init(&refill.listed);
	cid_set_init(&refill.filled);
	archive_job_step(refill.peer->job, "sending content to Kubo");
	r = each_hole(&refill, list_hole, e);
	result = r < 0 ? r : supply_holes(&refill, supply, e);
	if (result >= 0 && refill.filled.n > 0)
		r = await_tracker(&refill, e);
	cid_set_deinit(&refill.listed);
	cid_set_deinit(&refill.filled);
	buf_deinit(&refill.holes);
	return r < 0 ? r : result;
}

/* ---- the result ---- */

static int report_version(const struct archive_peer *peer, const struct store_txn *txn,
			  const struct cid *cid, const char *folder, struct cid_set *reported)
{
	struct hole_list holes;
	struct pin_row row;
	int r;

	if (!archive_list_holes(peer->cluster, txn, cid, &holes) ||
	    pinset_find(txn, cid, &row) == 0)
		return 0;
	r = cid_set_add(reported, cid);
	if (r != 0)
		return r < 0 ? r : 0;
	archive_job_count(peer->job, ARCHIVE_PINS, 1);
	archive_job_count(peer->job, ARCHIVE_PINS_DONE, 1);
	archive_job_add_missing(peer->job, cid, &(struct pin_text){ folder, strlen(folder) });
	return 0;
}

static int report_history(const struct archive_peer *peer, const struct store_txn *txn,
			  struct cid_set *reported)
{
	struct keep_place place = { .serial = 0 };
	char folder[NAME_FOLDER_MAX + 1];
	struct version_record record;
	struct note note;
	struct cid cid;
	int r = 0;

	while (r == 0 && (r = notes_next(txn, NOTE_LAST_VERSION, NULL, &place.note, &note)) == 0)
		r = report_version(peer, txn, &note.cid, note.folder, reported);
	r = r == -ENOENT ? 0 : r;
	while (r == 0 && (r = records_next(txn, NULL, &place.record, &record)) == 0) {
		place.record = record.key;
		record_cid(&record, &cid);
		record_folder(&record, folder);
		r = report_version(peer, txn, &cid, folder, reported);
	}
	return r == -ENOENT ? 0 : r;
}

int refill_report(const struct archive_peer *peer, struct err *e)
{
	struct cid_set reported;
	struct store_txn *txn;
	int r = store_read(cluster_store(peer->cluster), &txn);

	if (r < 0)
		return err_sys(e, r, "cannot list the missing blocks");
	cid_set_init(&reported);
	if (holes_may_exist(txn))
		r = report_history(peer, txn, &reported);
	cid_set_deinit(&reported);
	store_read_end(txn);
	return r < 0 ? err_sys(e, r, "cannot list the missing blocks") : 0;
}
