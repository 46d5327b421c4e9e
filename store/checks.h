/*
 * Records when this peer has hashed its copies, which copies are in doubt, and how far the scrub
 * has come. A record belongs to a CID, not to a pin, so it survives changes of the pin, imports and
 * resets, as Kubo's pin does. The records are not replicated.
 *
 * Any thread may read; only the writer thread writes.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "store/store.h"
#include "types/cid.h"

#define SCRUB_POSITION_MAX 32

/* What is known about this peer's copy of a CID. Times are Unix times, and 0 means never. */
struct check_record {
	/* Each block of the copy was hashed at this time or later. */
	int64_t checked_ns;
	/* Damage was found at this time, in the copy or in another version of its folder. */
	int64_t damaged_ns;
	/* Kubo's pin proves nothing, so the copy does not count until it has been checked. */
	bool is_doubted;
	/* If Kubo has a pin, an attempt has made it, and the copy has not counted since. */
	bool is_provisional;
	/* This peer has had the copy only to pass it on, and never as a holder. */
	bool is_transient;
	/* Since the last check, Kubo has lost only its pin of the copy, or the blocks too. */
	bool has_lost_pin, is_gone;
};

/* Reads the record of @cid. Returns 0, or -errno with a zeroed record: -ENOENT if there is none. */
int checks_get(const struct store_txn *txn, const struct cid *cid, struct check_record *ret);

/* Stores the record of @cid. Returns 0 or -errno. */
int checks_put(struct store_txn *txn, const struct cid *cid, const struct check_record *record);

/* Deletes the record of @cid, if there is one. Returns 0 or -errno. */
int checks_del(struct store_txn *txn, const struct cid *cid);

/* A place among the records. A zeroed struct is the first one. */
struct check_place {
	uint8_t hash[16];
};

/* Makes each check that is dated @time_ns or later just older than that time. Looks at @n records
 * from @place on, and advances @place. Returns 1 if more records follow, 0 at the end, or -errno.
 */
int checks_backdate(struct store_txn *txn, int64_t time_ns, size_t n, struct check_place *place);

/* The time of a check while it is in memory. After the clock was set back, it can be later than the
 * start of a scrub that has begun since, and that scrub has backdated only the stored times. */
struct check_time {
	int64_t ns;       /* see check_record.checked_ns */
	int64_t scrub_ns; /* the start of the last scrub that had finished backdating, or -1 */
};

/* What the serial of a pin says about a copy without a record. */
struct check_limits {
	/* Pins with lower serials were stored before release 0.2.0, and have no records. */
	uint64_t unrecorded_below;
	/* Pins with lower serials existed at a crash, which may have interrupted their fetch. */
	uint64_t interrupted_below;
	int64_t since_ns; /* the Unix time at which this store began to keep records */
};

/* Returns the limits, which do not change while the store is open. */
const struct check_limits *checks_limits(const struct store *store);

#define SCRUB_FAILURE_MAX 512

/* The state of the scrub. Times are Unix times, and 0 means never. */
struct scrub_record {
	/* The start of the running or the last scrub. It is running unless this equals
	 * @ended_began_ns. */
	int64_t began_ns;
	int64_t ended_ns;        /* the end of the last complete scrub */
	int64_t ended_began_ns;  /* the start of the last scrub that has ended, complete or not */
	int64_t repo_verify_ns;  /* the last time that Kubo was asked to verify its repository */
	int64_t disk_failed_ns;  /* the last time that a failed sync was open */
	uint64_t n_pins, bytes;  /* what the scrub has checked */
	uint64_t n_healed;       /* the blocks that it has fetched again */
	uint64_t n_damaged;      /* the pins in which it has found damage that remained */
	uint64_t n_unhashed;     /* the blocks whose hash function is unknown */
	uint64_t after;          /* The present stage has passed the pins up to this serial. */
	uint32_t stage, is_fast; /* tracker/scrub/scrub.h explains these. */
	/* The place in the pin that was being checked: a hash of its CID, the start of its check,
	 * and the index of a link on each level. */
	uint8_t cid_hash[16];
	int64_t pin_began_ns;
	uint32_t depth, indexes[SCRUB_POSITION_MAX], unused;

	/* The record of release 0.2.0 ends here. The other fields are then zero. */
	uint64_t n_unchecked; /* the copies whose check has failed without a result */
	/* The same number for the last scrub that has ended. That scrub is complete if this is 0.
	 * Otherwise, @complete_began_ns is the start of the last complete one. */
	uint64_t ended_unchecked;
	int64_t complete_began_ns;
	char failure[SCRUB_FAILURE_MAX]; /* why the last of those checks has failed */
};

/* Reads the state of the scrub, which is zeroed if there is none, or it cannot be read. */
void checks_get_scrub(const struct store_txn *txn, struct scrub_record *ret);

/* Stores the state of the scrub. Returns 0 or -errno. */
int checks_put_scrub(struct store_txn *txn, const struct scrub_record *scrub);

/* ---- private to store/ ---- */

/* Sets the limits of a store that is being opened. @was_killed says that it was not closed. */
void checks_load_limits(const struct store_txn *txn, bool was_killed);

/* Stores the limits unless they are stored already. Returns 0 or -errno. */
int checks_save_limits(struct store_txn *txn);
