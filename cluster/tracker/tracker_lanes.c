/*
 * Unavailable content must not delay other content, and only Kubo's progress shows what is
 * available. So calls are in three lanes:
 *
 *   - In the first one, each pin has a short attempt, which ends after TURN_MS without progress.
 *   - In the later one are pins that were not found so soon, and pins that have failed. They take
 *     turns. Each further attempt of a pin can last four times as long as the one before. Once Kubo
 *     finds some of the content, the pin returns to the first lane.
 *   - The local one is for calls that need no other node: unpins, comparisons, and pins whose first
 *     block Kubo has already. While others wait for content, Kubo is asked for that block of each
 *     new pin, which takes a millisecond. Pins without it stay in the queue for the first lane.
 *
 * An attempt that has had its time continues while there is room. The first one does not count as
 * a failure: content that is found slowly should not be in error because other pins wait.
 *
 * A lane has a number of places. Once calls there have no progress for a second, it can have WIDTH
 * times as many, of which no more than the places may have progress. The number is concurrent_pins
 * at first. It is halved when a pin/ls or pin/rm times out, or when a pin/ls takes over a second
 * and four times as long as usual; at most once a second, since concurrent calls fail for the same
 * reason. Each success adds one place.
 */
#include "cluster/tracker/tracker_internal.h"

#include <errno.h>

#include "types/cid_block.h"
#include "util/clock.h"

#define WIDTH 8
#define TURN_MS 1900         /* slightly less than two seconds, since this is checked each second */
#define QUIET_MS 900         /* time without progress until a call has none */
#define QUIET_LATER_MS 10000 /* the same after some progress, for slow sources */
#define SLOW_MS 1000

/* ---- the number of places ---- */

static void halve(struct tracker *t)
{
	int64_t now = clock_mono_ms();

	if (now - t->halved_ms < SLOW_MS)
		return;
	t->halved_ms = now;
	t->limit = t->limit > 1 ? t->limit / 2 : 1;
}

void tracker_adapt_limit(struct tracker *t, int status)
{
	if (status == -ETIMEDOUT)
		halve(t);
	else if (status == 0 && t->limit < (unsigned)t->opt.config->concurrent_pins)
		t->limit++;
}

void tracker_note_latency(struct tracker *t, int64_t ms)
{
	if (ms > SLOW_MS && ms > 4 * t->usual_ms)
		halve(t);
	t->usual_ms += (ms - t->usual_ms) / 8;
}

/* ---- progress ---- */

void op_call_starts(struct op *op)
{
	op->progress_ms = clock_mono_ms();
}

/* Whether the call has had no progress for @ms. If all answers of Kubo to pin/ls and pin/rm are
 * slow, it has more time. */
static bool is_quiet(const struct op *op, int64_t ms)
{
	if (op->progressed && ms < QUIET_LATER_MS)
		ms = QUIET_LATER_MS;
	if (!op->pins && ms < 4 * op->t->usual_ms)
		ms = 4 * op->t->usual_ms;
	return clock_mono_ms() - op->progress_ms >= ms;
}

bool op_is_quiet(const struct op *op)
{
	return is_quiet(op, QUIET_MS);
}

static unsigned count_progressing(const struct tracker *t)
{
	unsigned n = 0;

	list_each_entry (const struct op, op, &t->calling, link)
		n += op->progressed && !is_quiet(op, QUIET_MS);
	return n;
}

void op_on_progress(void *arg, uint64_t nodes)
{
	struct op *op = arg;
	bool first = !op->progressed;

	op->progress_ms = clock_mono_ms();
	op->progressed = op->reported;
	op->reported = true;
	if (!op->progressed || op->cut || op->restarts)
		return;
	op->lane = LANE_FIRST;
	op->restarts = first && !op->room.is_refused &&
		       (op->failed || count_progressing(op->t) > 2 * op->t->limit);
	if (op->restarts)
		kubo_cancel(op->call);
}

static bool is_quiet_pin(const struct op *op)
{
	return op->pins && op->call && !op->cut && !op->restarts && is_quiet(op, QUIET_MS);
}

bool tracker_has_quiet_pin(const struct tracker *t)
{
	list_each_entry (const struct op, op, &t->calling, link)
		if (is_quiet_pin(op))
			return true;
	return false;
}

bool tracker_find_other_empty(const struct tracker *t, struct cid *ret)
{
	struct cid usual;

	cid_of_block(CODEC_RAW, "", 0, &usual);
	list_each_entry (const struct op, op, &t->calling, link)
		if (is_quiet_pin(op) && cid_of_empty_block(&op->cid, ret) &&
		    !cid_equal(ret, &usual))
			return true;
	return false;
}

bool tracker_waits_for_content(const struct tracker *t)
{
	list_each_entry (const struct op, op, &t->calling, link)
		if (op->pins && (op->progressed || is_quiet(op, QUIET_MS)))
			return true;
	return false;
}

/* ---- lanes ---- */

static bool is_full(const struct tracker *t, enum lane lane)
{
	unsigned all = 0, quiet = 0, progressing = 0;

	list_each_entry (const struct op, op, &t->calling, link) {
		if (op->lane != lane)
			continue;
		all++;
		if (is_quiet(op, QUIET_MS))
			quiet++;
		else
			progressing += op->progressed;
	}
	return progressing >= t->limit || all >= t->limit * (quiet > 0 ? WIDTH : 1);
}

bool tracker_has_room(const struct tracker *t, enum lane lane)
{
	/* Kubo answers no pin/add now, or it may have no space for one. */
	bool paused = t->checking_kubo || tracker_is_collecting(t) || tracker_room_is_unknown(t);

	return !paused && t->n_waiting < TRACKER_SAVING_MAX && !is_full(t, lane);
}

/* The collection waits for pins that Kubo is fetching. Those without progress begin again then. */
static void end_quiet(struct tracker *t)
{
	list_each_entry (struct op, op, &t->calling, link) {
		if (!is_quiet_pin(op))
			continue;
		op->restarts = true;
		kubo_cancel(op->call);
	}
}

static bool has_had_turn(const struct op *op)
{
	unsigned least = op->lane == LANE_LATER,
		 times = op->attempts > least ? op->attempts : least;

	return is_quiet(op, (int64_t)TURN_MS << (times < 10 ? 2 * times : 20));
}

void tracker_end_turns(struct tracker *t)
{
	unsigned cuts = 0; /* in the later lane: few pins may wait for a place there */

	if (t->closing || t->checking_kubo)
		return;
	if (tracker_is_collecting(t)) {
		end_quiet(t);
		return;
	}
	list_each_entry (struct op, op, &t->calling, link) { /* the longest one first */
		if (!is_quiet_pin(op) || !has_had_turn(op))
			continue;
		if (op->lane != LANE_LATER && !is_full(t, LANE_LATER)) {
			op->lane = LANE_LATER;
		} else if (is_full(t, op->lane) && (op->lane != LANE_LATER || cuts++ < t->limit)) {
			op->cut = true;
			kubo_cancel(op->call);
		}
	}
}
