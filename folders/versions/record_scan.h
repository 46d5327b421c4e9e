/*
 * What one pass of sweep.c finds in this peer's records (store/versions/records.h), and the changes
 * that it makes to them.
 *
 * Private to folders/. The caller owns the struct, which one thread at a time may use. Start with a
 * zeroed struct.
 */
#pragma once

#include "folders/versions/vanished.h"
#include "store/versions/timeline.h"

/* A closed record. */
struct scanned_record {
	uint64_t cid_hash; /* the result of record_scan_hash; it comes first, for uint64_compare */
	struct record_key key;
	enum span_tier tier;
	int64_t until_s;   /* the end of its span */
	uint64_t size;     /* see version_info.size */
	bool is_postponed; /* Kubo pins its CID only because of records. */
	bool ends;         /* record_scan_apply is to end it. */
};

struct record_scan {
	struct scanned_record *closed; /* sorted by CID */
	size_t n_closed;
	struct buf ending;    /* further keys of records that are to end */
	struct buf opening;   /* the serials of the pins that lack a record, as uint64_t */
	bool closes_outdated; /* A build before 0.2.0 has left an open record outdated. */
	struct vanished vanished;
};

/* The settings for a scan. */
struct record_rules {
	int64_t now_s;
	int32_t days;       /* fuse.versions_days */
	bool keeps_records; /* With false, all records end. */
};

/* Frees the contents of @scan, and zeroes it. */
void record_scan_deinit(struct record_scan *scan);

/* Reads all records, with one transaction for each name. Those whose time is over are to end.
 * Returns 0 or -errno. */
int record_scan_read(struct record_scan *scan, struct store *store,
		     const struct record_rules *rules);

/* Returns the number that stands for a CID in a scan. */
uint64_t record_scan_hash(const uint8_t *cid, size_t n);

/* Returns the highest tier among the closed records of a CID, or TIER_UNKNOWN if it has none. */
enum span_tier record_scan_tier(const struct record_scan *scan, uint64_t cid_hash);

/* Lets the closed records of a CID end. None of them may be TIER_DAILY. */
void record_scan_evict(struct record_scan *scan, uint64_t cid_hash);

/* Returns whether record_scan_apply would change anything. */
bool record_scan_has_changes(const struct record_scan *scan);

/* Makes the changes, on the writer's thread. Returns 0 or -errno. */
int record_scan_apply(const struct record_scan *scan, struct store_txn *txn);
