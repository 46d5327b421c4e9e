/*
 * Manages the space of Kubo's repository: runs garbage collections, and enforces the limits of
 * room.h, which keep Kubo from filling the disk. To enforce them, pinfs must be able to access the
 * repository's folder. So no limit applies if Kubo runs as another user or on another machine. Call
 * the functions on the loop's thread.
 *
 * Normal path: before Kubo fetches a pin, repo_space_admit decides whether there is space for it.
 * Likewise, users of this peer *ask for space* (tracker_room_ask) before their reads or writes add
 * blocks to Kubo. While admitted pins run or users ask, a timer measures the disk. The less space
 * is free, the more often it measures. Near a limit, garbage is collected; no pin starts meanwhile.
 *
 * When the space is used up, the tracker stops the running pins, which then fail. A garbage
 * collection removes the blocks that they have fetched. The tracker estimates how much space each
 * stopped pin needs (struct miss), and keeps the estimate until the pin succeeds or pinfs restarts.
 * The estimate affects the retries of the pin:
 *   - While less space is free than estimated, an automatic retry fails without fetching anything.
 *   - When enough space is free, the retries of stopped pins run one at a time.
 *   - A retry that a user requests ignores the estimate.
 * When the free space has grown, the tracker retries all failed pins before their retries are due.
 */
#pragma once

#include <stdatomic.h>

#include "cluster/tracker/frames.h"
#include "cluster/tracker/ops.h"
#include "cluster/tracker/rescue.h"
#include "cluster/tracker/room.h"
#include "types/problem.h"
#include "util/path.h"

/* The maximum number of struct miss records. When all are in use, a new record overwrites an
 * existing one, in round-robin order. */
#define MISSES_MAX 1024

/* The record of a pin that was stopped for lack of space. */
struct miss {
	/* Identifies the record; a copy of op_room.key. It is normally a hash of the pin's CID. For
	 * a version of a folder in files/, it is a hash of the folder's name, so several versions
	 * can share one record. */
	uint64_t key;
	/* The pin's serial (its number in the store). If several pins share the record, this is the
	 * serial of the pin that the tracker attempted last. */
	uint64_t serial;
	struct room_miss known; /* The estimate of the space that the pin needs. */
	uint64_t offered;       /* The bytes that were free for pins when its last retry began. */
	/* A copy of op.room from the last attempt that was stopped. It has, for example, the
	 * repository's size when that attempt began. */
	struct op_room stopped;
	/* How many consumers shared the repository's growth during the stopped attempt. Each pin
	 * that was fetching at the stop counts as one. All users together count as one if any of
	 * them asked for space. The growth divided by @takers estimates the space that this pin
	 * took. @takers is reset to 0 once @known includes that estimate. */
	unsigned takers;
};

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

struct repo_space {
	/* Other threads read the next four fields under tracker.lock. They also write
	 * state.has_unpinned and state.took_ms, so the loop too needs the lock to read those. */
	/* The input for the functions of room.h. Its disk_size and disk_free are not set here,
	 * because they are measured for each use. */
	struct room state;
	struct path blocks; /* The folder of Kubo's blocks; empty if it is unknown. */
	bool shares_disk;   /* The data folder of pinfs is on the same disk as @blocks. */
	/* A collection is running, or it has ended and the repository's new size is not known
	 * yet. */
	bool is_collecting;

	/* tracker_room_ask sets the next four fields, on any thread. */
	_Atomic uint64_t user_requests; /* How often users have asked for space. */
	_Atomic int64_t asked_ms;       /* The monotonic time at which a user last asked. */
	atomic_bool is_wanted;          /* A user has lacked space since the last measurement. */
	_Atomic int64_t lacked_ms; /* The monotonic time at which a user last lacked space, or 0. */
	atomic_bool expects_room;  /* see tracker_expect_room */

	struct path repository; /* The repository of @blocks, if that is known. */
	uv_timer_t timer;       /* Starts the next measurement of the disk. */
	bool was_wanted;        /* A pin or a user has lacked space since the last collection. */
	bool user_lacks_room;   /* A user has lacked space just before the last measurement. */
	bool awaits_size; /* The repository's size has changed, and Kubo is being asked for it. */
	bool size_is_old; /* The running request for the size began before the size changed. */
	/* The earliest monotonic time of the next periodic request for the repository's size. */
	int64_t next_size_ms;
	/* A pin has failed for lack of space, so pins are to be retried when the space grows. */
	bool has_refused;
	bool is_retry_due;      /* The space has grown, and the retry waits for its pause. */
	uint64_t n_refusals;    /* How often pins have failed for lack of space. */
	uint64_t refused_after; /* The value of gc.n_ended at the last of these failures. */
	int64_t least; /* The fewest bytes that were free for pins since @has_refused was set. */
	struct miss misses[MISSES_MAX];
	size_t n_misses;
	size_t next_miss; /* Selects the entry to replace when @misses is full. */
	struct repo_gc gc;
};

/* The decision whether Kubo may fetch the content of a pin. */
enum admission {
	ADMIT_FETCH, /* Kubo may fetch the content. */
	/* There is no space to fetch anything. The pin succeeds only if Kubo has all of its content
	 * already. Otherwise it fails with the text that repo_space_admit has put in op->error. */
	ADMIT_LOCAL,
	ADMIT_LATER, /* The pin stays queued until a garbage collection or measurement has ended. */
};

#define ROOM_ASKED_MS 2000 /* The timer runs for this time after a user has asked for space. */

/* Sets @ret to the current sizes. Returns false if the repository or its disk is unknown. Any
 * thread may call it. */
bool repo_space_measure(struct tracker *tracker, struct room *ret);

/* Initializes the module. No limit applies until repo_space_locate has found the repository. */
void repo_space_init(struct tracker *tracker);

/* Cancels garbage collections, and closes the timer. */
void repo_space_stop(struct tracker *tracker);

/* Frees the result of the last garbage collection. */
void repo_space_deinit(struct tracker *tracker);

/* Looks for Kubo's repository on this machine. Call it when Kubo has become available, and when it
 * has reported its path. */
void repo_space_locate(struct tracker *tracker);

/* Copies the repository's size and limit, as Kubo has last reported them, from tracker.monitor.
 * Also updates the estimates of stopped pins. Call it whenever a request to Kubo for the size has
 * ended. */
void repo_space_note_size(struct tracker *tracker);

/* Measures the disk, and then stops pins, collects garbage or retries pins as needed. Call it each
 * second; the module's timer calls it more often while space is being consumed. */
void repo_space_enforce(struct tracker *tracker);

/* Starts an automatic collection. Returns 0 or an error of tracker_check_gc. */
int repo_space_collect(struct tracker *tracker);

/* Returns whether pins have to wait until Kubo has reported the size of its repository. */
bool repo_space_is_unknown(const struct tracker *tracker);

/* Returns whether Kubo is collecting garbage, whoever has started the collection. */
bool repo_space_is_collecting(const struct tracker *tracker);

/* Sets op->room.size to the size of @pin's content. Also sets op->room.key, the key under which a
 * struct miss is recorded if the pin does not fit. Call it before the operation starts. */
void repo_space_describe(struct op *op, const struct pin *pin);

/* Returns whether @op must wait, because pins that were stopped for lack of space are retried one
 * at a time. That is so if @op retries such a pin, and the retry of another such pin is making
 * progress. */
bool repo_space_must_wait(const struct op *op);

/* Decides whether Kubo may fetch the content for @op. It may start a garbage collection. */
enum admission repo_space_admit(struct op *op);

/* Records that the pin of @op has succeeded, and forgets that it may have lacked space before. */
void repo_space_note_pinned(const struct op *op);

/* Forgets that the pin @serial has lacked space. Call it whenever the status `pinned` is stored.
 * This covers the pins for which repo_space_note_pinned is not called. For example, a comparison
 * with Kubo (round.h) can find a pin complete, or Kubo can complete a pin just as its call is
 * cancelled. */
void repo_space_forget_miss(struct tracker *tracker, uint64_t serial);

/* Records that Kubo has unpinned something, so that a garbage collection can free space. */
void repo_space_note_unpinned(struct tracker *tracker);

/* Reports a garbage collection that delays pins, or has failed. Any thread may call it. */
void repo_space_problems(struct tracker *tracker, struct problems *problems);
