/*
 * Checks and repairs the pinset of a running peer. The writer thread does this work between its
 * batches. A check runs at the start and on request, and also gives checksums to the rows that
 * releases before 0.3.0 have written. A repair follows as soon as a check or any reader has found
 * damage.
 *
 * Any thread may call the functions, unless stated otherwise. struct store owns the state.
 */
#pragma once

#include "store/pinset_scan.h"

#define LOST_PINS_MAX 256 /* The number of lost pins that a process remembers. */

/* The fields are private to store/. */
struct pinset_check {
	atomic_bool is_enabled;
	char *sources[2]; /* The arguments of pinset_check_start. */
	/* These two count the requests, and those that a finished check has answered. */
	_Atomic uint64_t n_requested, n_answered;
	atomic_bool is_damaged; /* A repair is due. */
	atomic_int failure;     /* The -errno of the last repair, or 0. */
	_Atomic uint64_t n_repairs;
	atomic_bool is_shared, is_dismissed; /* They determine the enum lost_policy. */

	/* Only the writer thread uses the next fields. */
	struct pinset_scan scan;
	uint64_t scan_answers; /* The value of @n_requested when @scan began. */
	int64_t repair_ms;     /* The earliest monotonic time of the next repair. */

	/* A ring of the serials of lost pins (lost.h), which store.lock guards. */
	uint64_t lost[LOST_PINS_MAX];
	size_t n_noted;
};

/*
 * Enables checks and repairs. The files in the folders @copy and @raft_log are sources for damaged
 * rows (salvage.h), and either may be NULL. A pinset with up to @n_rows rows is checked and
 * repaired before the function returns. It waits for the writer thread like store_run. Returns 0 or
 * -ENOMEM.
 */
int pinset_check_start(struct store *store, const char *copy, const char *raft_log,
		       uint64_t n_rows);

/* Begins a new check, if checks are enabled. */
void pinset_check_request(struct store *store);

/* Returns whether a check, or the first attempt at a repair, has yet to end. */
bool pinset_check_is_running(const struct store *store);

/* Returns the number of repairs since the start. Any pin may have changed when it advances. */
uint64_t pinset_check_repairs(const struct store *store);

/* Reports lost pins, and damage that cannot be repaired at present. */
void pinset_check_problems(struct store *store, struct problems *problems);

/* ---- only for store/ ---- */

/* Makes a repair due, and returns -EUCLEAN. */
int pinset_check_note_damage(struct store *store);

/* Returns the milliseconds until pinset_check_step has work, or -1 if it has none. This function
 * and the next one run on the writer thread, outside a transaction. */
int64_t pinset_check_wait(const struct store *store);

/* Makes a repair that is due, or else continues the check for some milliseconds. */
void pinset_check_step(struct store *store);
