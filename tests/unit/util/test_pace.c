#include "util/pace.h"

#include "tests/lib/forward_clock.h"
#include "tests/lib/unit.h"

struct fix {
	uv_loop_t loop;
	struct mbox mbox;
	struct pace pace;
	struct pace_timer first, second;
	unsigned ticks;
	bool is_working; /* Each tick notes work. */
};

static void on_tick(uv_timer_t *timer)
{
	struct fix *f = timer->data;

	f->ticks++;
	if (f->is_working)
		pace_note_work(&f->pace);
}

static void start(struct fix *f, struct pace_timer *timer)
{
	uv_timer_init(&f->loop, &timer->timer);
	timer->timer.data = f;
	pace_timer_start(timer, &f->pace, on_tick);
}

/* Skips to each wakeup of the loop within the next @seconds, and returns their number. */
static unsigned run_for(struct fix *f, unsigned seconds)
{
	const uint64_t end = uv_now(&f->loop) + seconds * UINT64_C(1000);
	unsigned wakeups = 0;

	for (;;) {
		uv_run(&f->loop, UV_RUN_NOWAIT);
		if (uv_now(&f->loop) + (uint64_t)uv_backend_timeout(&f->loop) > end)
			return wakeups;
		forward_clock_ms += uv_backend_timeout(&f->loop);
		wakeups++;
	}
}

static int setup(void **state)
{
	static struct fix f;

	f = (struct fix){ 0 };
	assert_int_equal(0, uv_loop_init(&f.loop));
	assert_int_equal(0, mbox_init(&f.mbox, &f.loop));
	pace_init(&f.pace, &f.mbox);
	start(&f, &f.first);
	forward_clock_ms += 300;
	uv_update_time(&f.loop);
	start(&f, &f.second);
	*state = &f;
	return 0;
}

static int teardown(void **state)
{
	struct fix *f = *state;

	pace_timer_stop(&f->first);
	pace_timer_stop(&f->second);
	uv_close((uv_handle_t *)&f->first.timer, NULL);
	uv_close((uv_handle_t *)&f->second.timer, NULL);
	mbox_close(&f->mbox);
	uv_run(&f->loop, UV_RUN_DEFAULT);
	return uv_loop_close(&f->loop);
}

TEST_WITH(all_timers_of_a_working_peer_fire_together_once_a_second, setup, teardown)
{
	struct fix *f = *state;

	f->is_working = true;
	assert_in_range(run_for(f, 100), 90, 101);
	assert_in_range(f->ticks, 2 * 90, 2 * 102);
	assert_int_equal(15000, pace_delay_ms(&f->pace, 15000));
}

TEST_WITH(a_peer_without_work_wakes_every_ten_seconds, setup, teardown)
{
	struct fix *f = *state;

	run_for(f, 20);
	assert_in_range(run_for(f, 100), 9, 11);
	assert_int_equal(0, (uv_now(&f->loop) + pace_delay_ms(&f->pace, 15000)) % 15000);
}

TEST_WITH(a_timer_with_a_lag_follows_the_others, setup, teardown)
{
	struct fix *f = *state;

	f->second.lag_ms = 250;
	for (unsigned seconds = 3; seconds <= 30; seconds *= 10) {
		run_for(f, seconds);
		assert_int_equal(250, (uv_timer_get_due_in(&f->second.timer) + PACE_REST_MS -
				       uv_timer_get_due_in(&f->first.timer)) %
					  PACE_TICK_MS);
	}
}

TEST_WITH(work_ends_the_rest_at_once, setup, teardown)
{
	struct fix *f = *state;

	run_for(f, 30);
	f->ticks = 0;
	pace_note_work(&f->pace);
	pace_note_work(&f->pace);
	mbox_drain(&f->mbox);
	assert_int_equal(0, uv_timer_get_due_in(&f->first.timer));
	run_for(f, 8);
	assert_in_range(f->ticks, 2 * 5, 2 * 10);
}

TEST_WITH(a_stopped_timer_stays_stopped_when_the_rest_ends, setup, teardown)
{
	struct fix *f = *state;

	run_for(f, 30);
	pace_timer_stop(&f->first);
	pace_note_work(&f->pace);
	run_for(f, 3);
	assert_false(uv_is_active((uv_handle_t *)&f->first.timer));
}
