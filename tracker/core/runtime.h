/*
 * The services that all parts of the tracker use: a reference count that keeps the tracker alive
 * during asynchronous work, the timer that processes the queue, and the delivery of events to the
 * tracker's owner. Call the functions on the loop's thread.
 */
#pragma once

#include "tracker/tracker.h"

struct tracker_runtime {
	/* The number of references: one for each running call, pending batch and open timer. */
	unsigned refs;
	/* Frees a closing tracker when its last reference is dropped. */
	void (*release)(struct tracker *tracker);
	/* runtime_publish calls this whenever the status `pinned` has been stored, after an attempt
	 * to pin or after a comparison of the pinset with Kubo. */
	void (*on_pinned)(struct tracker *tracker, uint64_t serial);
	/* The timer that runtime_schedule starts, and its callback. */
	uv_timer_t work;
	uv_timer_cb on_work;
};

/* Opens the timer `work`, and stores the three callbacks, which struct tracker_runtime
 * describes. */
void runtime_init(struct tracker *tracker, uv_timer_cb on_work,
		  void (*on_pinned)(struct tracker *tracker, uint64_t serial),
		  void (*release)(struct tracker *tracker));

/* Takes a reference to the tracker. Each piece of asynchronous work has one until it ends. */
void runtime_ref(struct tracker *tracker);

/* Drops a reference. Dropping the last one frees a tracker that is closing. */
void runtime_unref(struct tracker *tracker);

/* Initializes @timer with the tracker as its data. The timer has a reference until it
 * is closed. */
void runtime_open_timer(struct tracker *tracker, uv_timer_t *timer);

/* Closes a timer from runtime_open_timer asynchronously. */
void runtime_close_timer(uv_timer_t *timer);

/* Makes the loop commit results and start operations as soon as possible. Requests
 * are coalesced. */
void runtime_schedule(struct tracker *tracker);

/* Makes the loop commit results and start operations after at most @ms. */
void runtime_schedule_in(struct tracker *tracker, int64_t ms);

/* Reports the new status of a pin to the tracker's owner (tracker_events.changed). For
 * STATUS_PINNED, first calls on_pinned. @error may be NULL. */
void runtime_publish(struct tracker *tracker, const struct cid *cid, uint64_t serial,
		     enum status status, const char *error);

/* Tells the tracker's owner that Kubo's disk usage may be changing (tracker_events.worked). */
void runtime_publish_activity(struct tracker *tracker);
