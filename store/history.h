/*
 * The versions of one name in files/, with what this peer's Kubo has of each.
 *
 * Invariant: a peer that has had a complete version of a name has one as long as the name exists.
 * A new version can be pinned by a member that leaves before anybody has copied it, while the
 * earlier ones expire. So the store keeps each complete version that leaves the pinset (NOTE_KEPT),
 * until history_fate lets it go.
 *
 * Any thread can read a history from the store; the other functions are pure.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/status.h"
#include "types/pin.h"
#include "types/version_info.h"

#define HISTORY_PINS_MAX 100000 /* of one name; further ones are left out */

enum history_copy {
	HISTORY_NO_COPY,
	HISTORY_HELD, /* Kubo has pinned it, but that has not been checked since the pin changed */
	HISTORY_COMPLETE,
};

enum history_state {
	HISTORY_PRESENT,
	HISTORY_EARLIER,
	HISTORY_KEPT, /* it is not in the pinset any more */
};

struct history_entry {
	enum history_state state;
	enum history_copy copy;
	int64_t timestamp; /* of the pin, which orders the present ones */
	int64_t stored;    /* as in struct version_info, like the next one */
	bool suffixed;
	bool made;    /* by files/ */
	bool removed; /* it was the last state of a removed name */
	bool remote;  /* it is allocated to other peers only */
	uint16_t cid_len;
	size_t cid_at; /* in history.cids */
};

/* Zeros are an empty history. */
struct history {
	struct history_entry *entries;
	size_t n;
	struct buf cids;
	/* Set by the caller for history_fate: the last time at which a name got content of other
	 * names that this peer is to hold, but does not have yet; 0: there is no such name. */
	int64_t awaited_move;
};

void history_deinit(struct history *h);
/* Replaces the entries by the pins and kept versions with this name, as by-name/ has it. */
int history_read(const struct store_txn *t, const char *folder, struct history *ret);
/* The same for the name as a pin has it. */
int history_read_name(const struct store_txn *t, const char *name, size_t n, struct history *ret);
/* Adds an entry for a pin with this status here. -ENOMEM, as for the next. */
int history_add_pin(struct history *h, const struct pin *pin, const struct status_row *status);
/* Adds @entry, whose CID is @cid. */
int history_add(struct history *h, const struct history_entry *entry, const struct cid *cid);
void history_cid(const struct history *h, const struct history_entry *entry, struct cid *ret);
enum history_copy history_copy_of(const struct pin *pin, const struct status_row *status);

/* The present pin that comes first in a listing, apart from @except, which may be NULL. NULL: there
 * is none. */
const struct history_entry *history_newest(const struct history *h,
					   const struct history_entry *except);
/* The version to show while the present one cannot be fetched: the last one that is complete here.
 * NULL: the present one is complete, or there is no other one. */
const struct history_entry *history_fallback(const struct history *h);

enum history_fate {
	HISTORY_KEEP,
	/* This peer is not to hold the present version, so the copy can go once the holders have
	 * that. */
	HISTORY_HAND_OVER,
	HISTORY_UNPIN,
};
/* What to do with an entry in the state HISTORY_KEPT. */
enum history_fate history_fate(const struct history *h, const struct history_entry *kept);
