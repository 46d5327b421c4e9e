/*
 * The rule that says whether a copy of a pin counts. Every report of copies, and every decision to
 * give up a copy, asks copy_judge.
 *
 * Invariants:
 * - A copy is confirmed only if its holder has reported it as `pinned` with a working Kubo. Only
 *   confirmed copies permit an unpin, or let a change leave the overlay.
 * - Reports also count presumed copies, because a holder cannot list millions of pins each time.
 *
 * The functions are pure, so any thread may call them.
 */
#pragma once

#include <stdbool.h>

struct rpc_pin_info;

enum copy_state {
	COPY_CONFIRMED,
	/* The holder omits the pin from its unfinished pins, and nothing speaks against it. */
	COPY_PRESUMED,
	COPY_UNCONFIRMED, /* The holder may have the copy, but its Kubo has not confirmed that. */
	COPY_COMING,      /* The pin is queued, or is being fetched. */
	COPY_FAILED,
	COPY_ABSENT, /* The holder has not received the pin, or may not have. */
	COPY_SILENT, /* The holder has not answered. */
	COPY_STATE_NR
};

/* Which changes of the pinset a holder lacks. */
enum holder_lag {
	HOLDER_IN_STEP,
	HOLDER_LACKS_RECENT, /* It lacks only changes that are within their grace period. */
	HOLDER_BEHIND,
};

/* What is known about a holder, apart from its statuses. A zeroed struct raises no doubt. */
struct holder_facts {
	bool is_silent;
	/* Its Kubo does not answer, or the pins of that Kubo may differ from its statuses. */
	bool doubts_kubo;
	enum holder_lag lag;
};

/* Judges the copy of a pin on @holder, whose status of that pin is @info. @info is NULL if the
 * holder has listed all its unfinished pins, and this one is not among them. @is_recent says that
 * the last change of the pin is within its grace period. */
enum copy_state copy_judge(const struct holder_facts *holder, const struct rpc_pin_info *info,
			   bool is_recent);

/* Judges a copy by its holder's answer about that one pin, which needs no further facts. */
enum copy_state copy_judge_answer(const struct rpc_pin_info *info);

/* Returns whether reports count a copy in @state. */
static inline bool copy_counts(enum copy_state state)
{
	return state == COPY_CONFIRMED || state == COPY_PRESUMED;
}

/* Returns how many copies count, given their number in each state. */
static inline unsigned copy_sum(const unsigned by_state[COPY_STATE_NR])
{
	unsigned n = 0;

	for (unsigned state = 0; state < COPY_STATE_NR; state++)
		n += copy_counts((enum copy_state)state) ? by_state[state] : 0;
	return n;
}

/* Returns why some copies that @holder omits from its unfinished pins do not count, and what to do.
 * Returns NULL if all of them count. */
const char *copy_doubt(const struct holder_facts *holder);
