/*
 * The pace of a peer's periodic work. The timers of one pace fire together, so they wake the
 * process only once: each second while the peer works, and every PACE_REST_MS while it rests.
 *
 * The peer rests when nothing has called pace_note_work for PACE_QUIET_MS. The next call ends the
 * rest, and a tick follows at once. So a module calls pace_note_work when something happens
 * that a tick has to follow up, and at each tick while its work or its next deadline is near.
 *
 * Call the functions on the loop's thread, unless stated otherwise. The pace may be NULL in all of
 * them except pace_init; such a peer never rests.
 */
#pragma once

#include <stdatomic.h>
#include <stdint.h>
#include <uv.h>

#include "util/list.h"
#include "util/mbox.h"

#define PACE_TICK_MS 1000
#define PACE_REST_MS 10000
#define PACE_QUIET_MS 10000

/* The fields are private. */
struct pace {
	struct mbox *mbox;
	struct mbox_msg wake;
	struct list timers;
	atomic_int state;   /* enum pace_state of pace.c */
	uint64_t origin_ms; /* The ticks of a working peer are whole seconds after this time. */
	uint64_t worked_ms; /* The loop has last learned of work at this time. */
};

struct pace_timer {
	uv_timer_t timer; /* The owner initialises and closes it. */
	/* The owner may set this time, by which the timer follows the others. It is less than
	 * PACE_TICK_MS. */
	uint64_t lag_ms;

	/* The remaining fields are private. */
	uv_timer_cb tick;
	struct pace *pace;
	struct list link;
};

/* Initialises the pace of the loop of @mbox. The pace must live until that mailbox is drained for
 * the last time. */
void pace_init(struct pace *pace, struct mbox *mbox);

/* Makes @timer call @tick at each tick of @pace. */
void pace_timer_start(struct pace_timer *timer, struct pace *pace, uv_timer_cb tick);

/* Makes the next tick of @timer due after its lag. The timer must run with a pace. */
void pace_timer_fire(struct pace_timer *timer);

/* Stops @timer, which is zeroed or was started. Call it before closing the handle. */
void pace_timer_stop(struct pace_timer *timer);

/* Ends or postpones the rest. Any thread may call it, and it is cheap enough for each request. */
void pace_note_work(struct pace *pace);

/* Returns whether the peer rests. */
bool pace_is_resting(const struct pace *pace);

/* Returns the delay for another timer with the period @period_ms, which must not be 0. During the
 * rest, the timer fires at the next multiple of its period, and so often together with others. */
uint64_t pace_delay_ms(const struct pace *pace, uint64_t period_ms);
