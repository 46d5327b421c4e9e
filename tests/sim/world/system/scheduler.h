/*
 * Runs all threads of all machines as fibers (coroutines) on the one real thread. A fiber runs
 * until it waits. The seed then chooses the next one among those that are ready. If none is, the
 * clock jumps to the earliest deadline, so waiting costs no real time.
 *
 * The function `main` is the first fiber. It belongs to no machine, and directs the run.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "tests/sim/world/system/machine.h"

/* Durations are nanoseconds. */
#define MICROSECOND INT64_C(1000)
#define MILLISECOND (1000 * MICROSECOND)
#define SECOND (1000 * MILLISECOND)
#define MINUTE (60 * SECOND)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)
#define NEVER INT64_MAX
#define TIME_START HOUR /* time_running at the start: programs take the time 0 for "never" */

struct fiber;

/* Returns for how long the machines have been running. All deadlines refer to this time. */
int64_t time_running(void);

/* Lets a little time pass without a switch, for the work of the running fiber. */
void time_spend(int64_t duration);

/* Creates a fiber of @machine, which calls @run later. */
struct fiber *fiber_start(struct machine *machine, void *(*run)(void *arg), void *arg);

/* Lets the structure of a new @fiber be freed when it returns. Otherwise it is never freed. */
void fiber_detach(struct fiber *fiber);

/* Waits until @fiber has returned or was killed, or until @deadline. Returns whether it has
 * ended. */
bool fiber_join(struct fiber *fiber, int64_t deadline);

/* Returns the machine of the running fiber, or NULL for the director. */
struct machine *fiber_machine(void);

/* Waits until another fiber calls fibers_wake for @object, which is any address. Returns false if
 * @deadline has come first. It keeps errno. */
bool fiber_wait(const void *object, int64_t deadline);

/* Makes all fibers that wait for @object ready, or only one of them. */
void fibers_wake(const void *object);
void fibers_wake_one(const void *object);

/* Lets other fibers run for @duration, which may be 0. */
void fiber_sleep(int64_t duration);

/* Marks a place where a real thread could lose its processor. The seed decides whether it does. */
void fiber_maybe_yield(void);

/* Ends all fibers of @machine where they are. What they have allocated is never freed. */
void fibers_kill(const struct machine *machine);
