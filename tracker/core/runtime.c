#include "tracker/core/runtime.h"

#include <assert.h>

#include "tracker/tracker_internal.h"

void runtime_init(struct tracker *tracker, uv_timer_cb on_work,
		  void (*on_pinned)(struct tracker *tracker, uint64_t serial),
		  void (*release)(struct tracker *tracker))
{
	tracker->runtime.on_work = on_work;
	tracker->runtime.on_pinned = on_pinned;
	tracker->runtime.release = release;
	runtime_open_timer(tracker, &tracker->runtime.work);
}

/* ---- references ---- */

void runtime_ref(struct tracker *tracker)
{
	tracker->runtime.refs++;
}

void runtime_unref(struct tracker *tracker)
{
	assert(tracker->runtime.refs > 0);
	if (--tracker->runtime.refs == 0 && tracker->closing)
		tracker->runtime.release(tracker);
}

/* ---- timers ---- */

void runtime_open_timer(struct tracker *tracker, uv_timer_t *timer)
{
	uv_timer_init(tracker->opt.loop, timer); /* always succeeds */
	timer->data = tracker;
	runtime_ref(tracker);
}

static void on_timer_closed(uv_handle_t *handle)
{
	runtime_unref(handle->data);
}

void runtime_close_timer(uv_timer_t *timer)
{
	uv_close((uv_handle_t *)timer, on_timer_closed);
}

void runtime_schedule_in(struct tracker *tracker, int64_t ms)
{
	if (!tracker->closing && (!uv_is_active((uv_handle_t *)&tracker->runtime.work) ||
				  uv_timer_get_due_in(&tracker->runtime.work) > (uint64_t)ms))
		uv_timer_start(&tracker->runtime.work, tracker->runtime.on_work, (uint64_t)ms, 0);
}

void runtime_schedule(struct tracker *tracker)
{
	runtime_schedule_in(tracker, 0);
}

/* ---- events ---- */

void runtime_publish(struct tracker *tracker, const struct cid *cid, uint64_t serial,
		     enum status status, const char *error)
{
	if (status == STATUS_PINNED)
		tracker->runtime.on_pinned(tracker, serial);
	if (tracker->opt.events.changed)
		tracker->opt.events.changed(tracker->opt.events.arg, cid, serial, status,
					    error ? error : "");
}

void runtime_publish_activity(struct tracker *tracker)
{
	if (tracker->opt.events.worked && !tracker->closing)
		tracker->opt.events.worked(tracker->opt.events.arg);
}
