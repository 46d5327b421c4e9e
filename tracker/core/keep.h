/*
 * Says why this peer *keeps* a CID, which means that its Kubo must still pin it. Unpins,
 * restorations and scrubs all ask here. The reasons are computed from the pinset, the statuses, the
 * notes, the records, the parts and the unpin queue, and are not stored.
 *
 * An entry of the unpin queue only means "look again". Whoever ends a reason adds one, regardless
 * of the other reasons.
 *
 * Invariant: Kubo is asked to unpin a CID only if this module has just found no reason,
 * apart from the exceptions that are named below. An error of reading is a reason.
 *
 * Call the functions on the loop's thread, except where noted.
 */
#pragma once

#include "store/parts.h"
#include "store/versions/notes.h"
#include "store/versions/records.h"
#include "tracker/tracker.h"

enum keep_reason {
	KEEP_ALLOCATED = 1 << 0,      /* This peer is a holder of a recursive pin. */
	KEEP_ALLOCATED_ROOT = 1 << 1, /* It is a holder of a direct pin. */
	/* The pin is for other peers, and this peer has not released the copy that it has. */
	KEEP_HANDOVER = 1 << 2,
	/* The pin is for other peers, and this peer knows of no copy here. If Kubo pins the CID all
	 * the same, that is to become a handover copy. */
	KEEP_POSSIBLE_COPY = 1 << 3,
	KEEP_LAST_VERSION = 1 << 4, /* see store/versions/history.h */
	KEEP_RECORD = 1 << 5,       /* see store/versions/records.h */
	KEEP_UNREADABLE = 1 << 6,   /* The store cannot tell. */
	KEEP_PART = 1 << 7,         /* It is the guard of a part of a CAR file (store/parts.h). */

	/* The further reasons depend on the state of this process. */
	KEEP_TEMPORARY = 1 << 8, /* An upload has a temporary pin (cluster/pins/uploads.h). */
	/* A queued or failed pin names the CID in pin_update, and can reuse its blocks. */
	KEEP_UPDATE_SOURCE = 1 << 9,
	/* This peer lacks changes of other members, which may pin the CID again. */
	KEEP_BEHIND = 1 << 10,
};

/* With these reasons, the pin has a status, and attempts take care of its copy. */
#define KEEP_FOR_PINSET (KEEP_ALLOCATED | KEEP_ALLOCATED_ROOT | KEEP_HANDOVER)
/* These reasons belong to this peer's own history of files/. */
#define KEEP_FOR_HISTORY (KEEP_LAST_VERSION | KEEP_RECORD)
/* With these reasons, it matters whether the copy is whole. */
#define KEEP_AS_COPY (KEEP_FOR_PINSET | KEEP_FOR_HISTORY | KEEP_PART | KEEP_UNREADABLE)

/* Exception: Kubo refuses a direct pin beside a recursive one, which therefore has to go. */
#define KEEP_EXCEPT_FOR_DIRECT_PIN KEEP_ALLOCATED_ROOT
/* Exception: an attempt withdraws its provisional pin of a copy that it cannot complete. */
#define KEEP_EXCEPT_FOR_WITHDRAWAL (KEEP_FOR_PINSET | KEEP_POSSIBLE_COPY)

/* Exception: a frame takes the place of the pin of a partial copy (partial_pin.h). */
#define KEEP_EXCEPT_FOR_FRAME (~(unsigned)(KEEP_TEMPORARY | KEEP_UNREADABLE | KEEP_ALLOCATED_ROOT))

/* An incremental scan that reads the queued and failed pins, and collects the CIDs that they name
 * in their option pin_update. */
struct update_scan {
	struct buf found; /* The hashes (uint64_t) of the CIDs that the running scan has found. */
	unsigned list;    /* The list being scanned: 0 for queued pins, 1 for failed pins. */
	struct status_place place; /* The cursor in the list being scanned. */
	/* The store numbers pins and unpins with one counter. This was its next number when the
	 * scan began; 0 if no scan is running. */
	uint64_t begun;
	int64_t next_ms; /* The earliest monotonic time of the scan's next step. */

	struct buf known; /* The sorted hashes from the last complete scan. */
	/* The value of @begun for the last complete scan. Unpins with a lower sequence number were
	 * queued before that scan, and @known is valid only for them. */
	uint64_t before;
};

struct tracker_keep {
	/* Unpins with a lower sequence number were queued before the tracker started. */
	uint64_t first_sequence;
	int64_t started_ms; /* The monotonic time at which the tracker started. */
	struct update_scan updates;
};

/* Initializes the state. @next_serial is the next number that the store gives to a pin or unpin. */
void keep_init(struct tracker *tracker, uint64_t next_serial);

/* Frees the buffers of the scan for pin_update. */
void keep_deinit(struct tracker *tracker);

/* Returns all reasons to keep @cid, or 0. It overwrites tracker->pin. */
unsigned keep_reasons(struct tracker *tracker, const struct store_txn *txn, const struct cid *cid);

/* Does the same for the CID of an entry of the unpin queue. */
unsigned keep_reasons_of_unpin(struct tracker *tracker, const struct store_txn *txn,
			       const struct unpin_row *unpin);

/* Returns only the reasons that follow from the store. Any thread may call it. */
unsigned keep_stored_reasons(const struct tracker *tracker, const struct store_txn *txn,
			     const struct cid *cid);

/* Returns whether the latest state of the store has a reason for @cid beside the @exceptions. */
bool keep_forbids_unpin(struct tracker *tracker, const struct cid *cid, unsigned exceptions);

/* ---- passing over all that is kept; any thread ---- */

/* Each CID that is kept is in at least one of these lists, unless its row is just being repaired.
 */
enum keep_list {
	KEEP_LIST_PINS,
	KEEP_LIST_LAST_VERSIONS,
	KEEP_LIST_RECORDS,
	KEEP_LIST_PARTS,
	KEEP_LIST_LOST_ROWS, /* see store/lost.h */
	KEEP_LIST_UNPINS,
	KEEP_LIST_NR
};

/* A cursor in one of the lists. A zeroed cursor is before the first entry. */
struct keep_place {
	uint64_t serial; /* for pins, lost rows and unpins */
	struct note_place note;
	struct record_key record;
	struct part_place part;
};

/* Advances @place to the next entry of @list, and reads its CID. An entry need not be kept, since
 * the caller may have a cheaper test than keep_reasons. The CID is undefined if the entry cannot be
 * decoded. Returns 0, -ENOENT at the end, or an error of the store. */
int keep_next(const struct store_txn *txn, enum keep_list list, struct keep_place *place,
	      struct cid *ret);
