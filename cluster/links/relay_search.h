/*
 * The schedule by which this peer looks for a connection to one live member that has none: first a
 * direct dial, and then the possible relays in turn. See "Choice of a relay" in
 * docs/dev/network.md.
 *
 * Times are milliseconds of a monotonic clock. The functions change only their arguments, so any
 * thread may call them.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/peerid.h"
#include "util/backoff.h"

/* Direct dials get this time before the first circuit, and so does the circuit of the other end. */
#define RELAY_WAIT_MS 3000
#define RELAY_ROUND_MAX 4 /* A pause follows after at most so many relays. */
#define RELAY_PAUSE_MAX_MS (5 * 60 * 1000)

/* All fields are zero at first. */
struct relay_search {
	bool was_relayed;    /* The last connection was a circuit. */
	bool has_dialled;    /* The direct dial has been started. */
	bool is_trying;      /* A request for a circuit is running. */
	struct peerid relay; /* the relay that was asked last */
	size_t n_relays;     /* number of possible relays at the last step */
	unsigned failures;   /* number of failed requests since the last pause */
	struct backoff pause;
};

struct relay_situation {
	int64_t now_ms;
	int64_t missing_ms; /* for how long the connection has been missing */
	bool yields;        /* The other end searches too, and goes first. */
	size_t n_members;
	const struct peerid *relays; /* the possible relays, sorted by ID */
	size_t n_relays;
};

enum relay_step {
	RELAY_STEP_WAIT,
	RELAY_STEP_DIAL,
	RELAY_STEP_ASK, /* Ask relay_search.relay, and then call relay_search_note_answer. */
};

/* Returns what the caller must do now. */
enum relay_step relay_search_step(struct relay_search *search,
				  const struct relay_situation *situation);

/* Records that a request has ended. It counts as failed until relay_search_end is called, so that
 * circuits which close at once are not repeated without a pause. */
void relay_search_note_answer(struct relay_search *search, int64_t now_ms);

/* Ends the search, because the member is connected or down. */
void relay_search_end(struct relay_search *search, bool is_relayed);
