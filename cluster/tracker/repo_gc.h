/*
 * Runs garbage collections in Kubo, on request and when room.h says that one is due. Call the
 * functions on the loop's thread.
 */
#pragma once

#include <stdatomic.h>

#include "cluster/tracker/frames.h"
#include "cluster/tracker/rescue.h"
#include "cluster/tracker/room.h"
#include "types/problem.h"

/* The garbage collections that the tracker starts in Kubo. */
struct repo_gc {
	/* The @rescue is running, or the @call that follows it. It changes under tracker.lock. */
	bool is_running;
	struct rescue rescue;
	struct kubo_call *call;
	enum rescue_occasion occasion;
	enum frames_urgency urgency;
	bool knows_all_holes;         /* Each partial copy had its frame when the @call began. */
	struct block_marks met_holes; /* the errors of Kubo about other holes */
	bool has_new_hole; /* One of these is new. The scrub resets this when it begins. */
	/* The errors about any holes since a collection has last met none, and the leftovers
	 * (leftovers.h) that have got a check since the newest of these errors. */
	struct block_marks searched_holes, checked_leftovers;
	bool suspects_leftovers;  /* leftovers.c resets this when it begins to search. */
	atomic_bool has_met_hole; /* A copy with a hole has stopped the last collection. */
	unsigned n_repeats;       /* How often that collection has been repeated (gc_repeat.h). */
	uint64_t kubo_changes;    /* kubo_monitor.n_changes at the start of the rescue */
	int64_t began_ms;         /* The monotonic time at which the last collection began. */
	uint64_t n_ended;         /* The number of collections that have ended. */
	/* Lists of struct tracker_gc_watch. @watches observe the running collection, and @waiting
	 * will observe the next one. */
	struct list watches, waiting;
	/* The result of the last collection, protected by tracker.lock: the removed blocks as a
	 * JSON array without its brackets, and the error if the collection failed. */
	struct buf keys;
	struct err error;
	/* The next three fields are for health/problems, and are protected by tracker.lock too. */
	struct err failure;  /* Why the last collection has failed, or has removed nothing. */
	int64_t tried_ms;    /* The Unix time at which that collection began. */
	int64_t since_ms;    /* The monotonic time from which anybody's collection runs, or 0. */
	atomic_int n_delays; /* The number of requests to postpone automatic collections. */
};

/* Initializes the module. */
void repo_gc_init(struct tracker *tracker);

/* Frees the result of the last garbage collection. */
void repo_gc_deinit(struct tracker *tracker);

/* Starts an automatic collection. Returns 0 or an error of tracker_check_gc. */
int repo_gc_start(struct tracker *tracker);

/* Reports a garbage collection that delays pins, or has failed. Any thread may call it. */
void repo_gc_problems(struct tracker *tracker, struct problems *problems);

/* Starts an automatic collection if it is due, and nothing delays it. @is_wanted says that a pin or
 * a user lacks space. */
void repo_gc_start_if_due(struct tracker *tracker, const struct room *room, bool is_wanted);

/* Updates what tracker_is_collecting returns. Call it each second. */
void repo_gc_publish(struct tracker *tracker);
