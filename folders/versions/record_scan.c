#include "folders/versions/record_scan.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "store/running_time.h"
#include "types/hash.h"
#include "util/array.h"
#include "util/order.h"

void record_scan_deinit(struct record_scan *scan)
{
	free(scan->closed);
	buf_deinit(&scan->ending);
	buf_deinit(&scan->opening);
	vanished_deinit(&scan->vanished);
	*scan = (struct record_scan){ .n_closed = 0 };
}

uint64_t record_scan_hash(const uint8_t *cid, size_t n)
{
	return hash_short(cid, n);
}

/* ---- reading ---- */

static bool is_over(const struct store_txn *txn, const struct span *span,
		    const struct record_rules *rules)
{
	const struct version_record *record = &span->record;
	struct cid cid;

	if (!span_is_over(span, rules->days, rules->now_s * 1000, running_time_proven_ms(txn)))
		return false;
	/* The period of the last complete version begins only when its successor is complete. */
	record_cid(record, &cid);
	return record->state != RECORD_REPLACED || span->is_replaced ||
	       records_of_cid(txn, &cid).is_postponed;
}

static int add_span(struct record_scan *scan, const struct store_txn *txn, const struct span *span,
		    const struct record_rules *rules)
{
	const struct version_record *record = &span->record;
	struct cid cid;

	if (!rules->keeps_records || is_over(txn, span, rules))
		return buf_append(&scan->ending, &record->key, sizeof(record->key));
	if (record->state == RECORD_OPEN) {
		scan->closes_outdated |= records_is_outdated(txn, record);
		return 0;
	}
	if (array_room(scan->closed, scan->n_closed) < 0)
		return -ENOMEM;
	record_cid(record, &cid);
	scan->closed[scan->n_closed++] = (struct scanned_record){
		.cid_hash = record_scan_hash(record->cid, record->cid_len),
		.key = record->key,
		.tier = span->tier,
		.until_s = span->until_ms / 1000,
		.size = record->size,
		.is_postponed = records_of_cid(txn, &cid).is_postponed,
	};
	return 0;
}

int record_scan_read(struct record_scan *scan, struct store *store,
		     const struct record_rules *rules)
{
	struct timeline timeline = { .n = 0 };
	struct store_txn *txn;
	int r;

	do {
		r = store_read(store, &txn);
		if (r < 0)
			break;
		r = timeline_read_next(txn, &timeline);
		for (size_t i = 0; r == 0 && i < timeline.n; i++)
			r = add_span(scan, txn, &timeline.spans[i], rules);
		if (r == 0 && rules->keeps_records)
			r = vanished_add(&scan->vanished, txn, &timeline, rules->now_s * 1000);
		store_read_end(txn);
	} while (r == 0);
	timeline_deinit(&timeline);
	if (scan->n_closed > 0)
		running_time_note_wait(store);
	if (scan->n_closed > 1)
		qsort(scan->closed, scan->n_closed, sizeof(*scan->closed), uint64_compare);
	return r == -ENOENT ? 0 : r;
}

/* ---- the records of one CID ---- */

/* Returns the index of the first record whose hash is not below @cid_hash. */
static size_t first_of(const struct record_scan *scan, uint64_t cid_hash)
{
	size_t low = 0, high = scan->n_closed;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (scan->closed[middle].cid_hash < cid_hash)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

enum span_tier record_scan_tier(const struct record_scan *scan, uint64_t cid_hash)
{
	enum span_tier tier = TIER_UNKNOWN;

	for (size_t i = first_of(scan, cid_hash);
	     i < scan->n_closed && scan->closed[i].cid_hash == cid_hash; i++)
		if (scan->closed[i].tier > tier)
			tier = scan->closed[i].tier;
	return tier;
}

void record_scan_evict(struct record_scan *scan, uint64_t cid_hash)
{
	for (size_t i = first_of(scan, cid_hash);
	     i < scan->n_closed && scan->closed[i].cid_hash == cid_hash; i++) {
		assert(scan->closed[i].tier != TIER_DAILY);
		scan->closed[i].ends = true;
	}
}

/* ---- changing ---- */

bool record_scan_has_changes(const struct record_scan *scan)
{
	for (size_t i = 0; i < scan->n_closed; i++)
		if (scan->closed[i].ends)
			return true;
	return scan->ending.len > 0 || scan->opening.len > 0 || scan->closes_outdated;
}

int record_scan_apply(const struct record_scan *scan, struct store_txn *txn)
{
	const struct record_key *ending = (const void *)scan->ending.data;
	const uint64_t *opening = (const void *)scan->opening.data;
	int r = scan->closes_outdated ? records_close_outdated(txn) : 0;

	for (size_t i = 0; r == 0 && i < scan->opening.len / sizeof(*opening); i++)
		r = records_open(txn, opening[i]);
	for (size_t i = 0; r == 0 && i < scan->ending.len / sizeof(*ending); i++)
		r = records_end(txn, &ending[i]);
	for (size_t i = 0; r == 0 && i < scan->n_closed; i++)
		if (scan->closed[i].ends)
			r = records_end(txn, &scan->closed[i].key);
	return r;
}
