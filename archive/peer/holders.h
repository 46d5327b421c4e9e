/*
 * Waits until a holder reports each supplied pin as pinned, and asks the holders to retry a pin
 * that has failed. A pin is given up after a few failures, or when no pin makes progress any more.
 *
 * Invariant: each added pin ends once. The job then counts it as done, and lists it as missing
 * unless a copy counts.
 *
 * Only the worker of the job uses the struct. The functions make no call to the archive's disk.
 */
#pragma once

#include "archive/peer/ask.h"
#include "util/timer.h"

/* Holders are given up after this time without progress. It exceeds the default pin_timeout, after
 * which a Go peer turns to other pins. */
#define HOLDERS_STALL_MS timer_ms("archive_stall", 300000)

/* How likely a holder is to complete a pin. */
enum holders_hope {
	HOPE_SUPPLIED, /* This peer's Kubo has all of it. */
	HOPE_REPAIRED, /* Kubo lacks blocks, but a damaged copy may have just those. */
	HOPE_PARTIAL,  /* Kubo lacks blocks of a version, whose holders are to take all others. */
	HOPE_FAINT,    /* Kubo lacks blocks, which only an unknown node could have. */
};

struct holders {
	const struct archive_peer *peer;
	size_t n_awaited;
	uint64_t n_failed; /* the missing pins with HOPE_SUPPLIED */
			   /* Why the first of them has no copy, or "" if there is none. */
	char reason[CLUSTER_REASON_MAX];

	/* private */
	struct spool awaited; /* struct awaited */
	struct spool texts;   /* the CID and the name of each */
	size_t next;          /* the index at which the next question begins */
	int64_t progress_ms;
	struct cid cids[ARCHIVE_ASK_MAX];
	struct archive_report reports[ARCHIVE_ASK_MAX];
};

/* Prepares the zeroed @holders. */
void holders_init(struct holders *holders, const struct archive_peer *peer);

/* Frees the memory. */
void holders_deinit(struct holders *holders);

/* Begins to await @pin. If it leaves the pinset before the Unix time @needed_until, it is missing.
 * Returns 0 or -errno. */
int holders_add(struct holders *holders, const struct pin *pin, enum holders_hope hope,
		int64_t needed_until, struct err *e);

/* Asks the holders once, and then until at most @n_left pins are awaited. Returns 0 or -errno. */
int holders_await(struct holders *holders, size_t n_left, struct err *e);
