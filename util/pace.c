#include "util/pace.h"

#include <assert.h>

#include "util/container.h"

/*
 * Any thread changes QUIET to WORKED, and RESTING to WAKING. Only the loop makes the other changes:
 * WORKED to QUIET and QUIET to RESTING at a tick, and WAKING to WORKED when it gets the message. So
 * the message is in the mailbox exactly while the state is WAKING.
 */
enum pace_state {
	PACE_WORKED, /* There was work since the last tick. */
	PACE_QUIET,
	PACE_RESTING,
	PACE_WAKING
};

static bool change(struct pace *pace, int from, int to)
{
	return atomic_compare_exchange_strong(&pace->state, &from, to);
}

static uint64_t now_ms(const struct pace *pace)
{
	return uv_now(pace->mbox->async.loop);
}

static uint64_t until_multiple(uint64_t ms, uint64_t period_ms)
{
	return period_ms - ms % period_ms;
}

bool pace_is_resting(const struct pace *pace)
{
	return pace && atomic_load(&pace->state) == PACE_RESTING;
}

uint64_t pace_delay_ms(const struct pace *pace, uint64_t period_ms)
{
	assert(period_ms > 0);
	if (!pace_is_resting(pace))
		return period_ms;
	return until_multiple(now_ms(pace), period_ms);
}

/* Begins the rest if it is due, and returns the time until the next tick. */
static uint64_t plan_tick(const struct pace_timer *timer)
{
	struct pace *pace = timer->pace;
	const uint64_t now = now_ms(pace);

	if (change(pace, PACE_WORKED, PACE_QUIET))
		pace->worked_ms = now;
	else if (now - pace->worked_ms >= PACE_QUIET_MS)
		change(pace, PACE_QUIET, PACE_RESTING);
	if (atomic_load(&pace->state) == PACE_RESTING)
		return until_multiple(now + PACE_REST_MS - timer->lag_ms, PACE_REST_MS);
	return until_multiple(now - pace->origin_ms + PACE_TICK_MS - timer->lag_ms, PACE_TICK_MS);
}

static void on_timer(uv_timer_t *handle)
{
	struct pace_timer *timer = container_of(handle, struct pace_timer, timer);

	uv_timer_start(handle, on_timer, plan_tick(timer), 0);
	timer->tick(handle);
}

void pace_timer_fire(struct pace_timer *timer)
{
	assert(timer->pace);
	uv_timer_start(&timer->timer, on_timer, timer->lag_ms, 0);
}

static void on_wake(struct mbox_msg *message)
{
	struct pace *pace = container_of(message, struct pace, wake);

	assert(atomic_load(&pace->state) == PACE_WAKING);
	atomic_store(&pace->state, PACE_WORKED);
	list_each_entry (struct pace_timer, timer, &pace->timers, link)
		pace_timer_fire(timer);
}

void pace_init(struct pace *pace, struct mbox *mbox)
{
	*pace = (struct pace){ .mbox = mbox, .wake.fn = on_wake, .state = PACE_WORKED };
	list_init(&pace->timers);
	pace->origin_ms = now_ms(pace);
}

void pace_timer_start(struct pace_timer *timer, struct pace *pace, uv_timer_cb tick)
{
	assert(!timer->pace && timer->lag_ms < PACE_TICK_MS);
	if (!pace) {
		uv_timer_start(&timer->timer, tick, PACE_TICK_MS, PACE_TICK_MS);
		return;
	}
	timer->tick = tick;
	timer->pace = pace;
	list_add_tail(&pace->timers, &timer->link);
	pace_note_work(pace);
	uv_timer_start(&timer->timer, on_timer, plan_tick(timer), 0);
}

void pace_timer_stop(struct pace_timer *timer)
{
	if (timer->pace)
		list_del(&timer->link);
	timer->pace = NULL;
	uv_timer_stop(&timer->timer);
}

void pace_note_work(struct pace *pace)
{
	if (!pace || atomic_load(&pace->state) == PACE_WORKED)
		return;
	if (!change(pace, PACE_QUIET, PACE_WORKED) && change(pace, PACE_RESTING, PACE_WAKING))
		mbox_post(pace->mbox, &pace->wake);
}
