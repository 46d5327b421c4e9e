#undef _FORTIFY_SOURCE /* It refuses a jump to another stack. */
#include "tests/sim/world/system/scheduler.h"

#include <errno.h>
#include <setjmp.h>
#include <string.h>
#include <sys/mman.h>
#include <ucontext.h>

#include "tests/sim/world/system/chance.h"
#include "tests/sim/world/system/replace.h"

#define FIBERS_MAX 512
#define STACK_BYTES ((size_t)2 << 20)
#define GUARD_BYTES ((size_t)64 << 10) /* the lowest part of a stack, which catches an overflow */
#define SWITCH_TIME MICROSECOND
/* A thread yields at one of so many locks. One of so many yields lasts long enough for a disk or
 * the network to answer meanwhile. */
#define YIELD_ONE_IN 24
#define STALL_ONE_IN 64
#define STALL_MAX (5 * MILLISECOND)

struct fiber {
	uint64_t number;
	struct machine *machine;
	void *(*run)(void *arg);
	void *arg;

	const void *awaited; /* the object that it waits for, or NULL */
	int64_t deadline;    /* From this time on, the fiber is ready. */
	bool has_ended, is_detached;

	ucontext_t context;
	jmp_buf resumption; /* where jump_to has left the fiber */
	bool has_resumption;
	void *stack;
	size_t stack_bytes;
};

struct machine machines[MACHINES_MAX];

static struct fiber director;
static struct fiber *running = &director;
static struct fiber *fibers[FIBERS_MAX] = { &director };
static unsigned n_fibers = 1;
static int64_t now = TIME_START;

/* The stacks of the fibers that have returned. */
static void *spare_stacks[FIBERS_MAX];
static unsigned n_spare_stacks;

int64_t time_running(void)
{
	return now;
}

void time_spend(int64_t duration)
{
	now += duration;
}

struct machine *fiber_machine(void)
{
	return running->machine;
}

/* ---- switching ---- */

/* AddressSanitizer must know which stack is in use. Without it, these functions are NULL. */
void __sanitizer_start_switch_fiber(void **save, const void *stack, size_t bytes)
    __attribute__((weak));
void __sanitizer_finish_switch_fiber(void *saved, void **old_stack, size_t *old_bytes)
    __attribute__((weak));

/* The first switch of all leaves the director, and so tells where its stack is. */
static void finish_switch(void *saved)
{
	const bool is_first = !director.stack;

	if (__sanitizer_finish_switch_fiber)
		__sanitizer_finish_switch_fiber(saved, is_first ? &director.stack : NULL,
						is_first ? &director.stack_bytes : NULL);
}

/* AddressSanitizer warns about swapcontext, so this function takes its two steps. It is not
 * instrumented, because the last call of a fiber would leave red zones on a stack that is reused.
 */
__attribute__((no_sanitize_address)) static void switch_to(struct fiber *next)
{
	struct fiber *previous = running;
	volatile bool is_back = false;
	void *saved = NULL;

	getcontext(&previous->context);
	if (is_back) {
		finish_switch(saved);
		return;
	}
	is_back = true;
	running = next;
	__sanitizer_start_switch_fiber(previous->has_ended ? NULL : &saved, next->stack,
				       next->stack_bytes);
	setcontext(&next->context);
}

/* Switches without the system calls that getcontext and setcontext make, except at the start of a
 * fiber. AddressSanitizer would take such a jump for a return, and forget the red zones. */
static void jump_to(struct fiber *next)
{
	if (_setjmp(running->resumption))
		return;
	running->has_resumption = true;
	running = next;
	if (next->has_resumption)
		_longjmp(next->resumption, 1);
	setcontext(&next->context);
}

static bool may_run(const struct fiber *fiber)
{
	return !fiber->machine || !fiber->machine->is_frozen;
}

/* The director always has a deadline, so some fiber becomes ready. */
static struct fiber *choose_next(void)
{
	int64_t earliest = NEVER;
	struct fiber *chosen = NULL;
	unsigned n_ready = 0;

	for (unsigned i = 0; i < n_fibers; i++)
		if (fibers[i]->deadline < earliest && may_run(fibers[i]))
			earliest = fibers[i]->deadline;
	need(earliest != NEVER);
	if (earliest > now)
		now = earliest;
	for (unsigned i = 0; i < n_fibers; i++)
		if (fibers[i]->deadline <= now && may_run(fibers[i]) &&
		    (++n_ready == 1 || one_in(DICE_SYSTEM, n_ready)))
			chosen = fibers[i];
	need(chosen);
	return chosen;
}

static void schedule(void)
{
	struct fiber *next = choose_next();

	now += SWITCH_TIME;
	trace_add(next->number);
	trace_add((uint64_t)now);
	if (next == running)
		return;
	if (__sanitizer_start_switch_fiber)
		switch_to(next);
	else
		jump_to(next);
}

/* ---- waiting ---- */

bool fiber_wait(const void *object, int64_t deadline)
{
	struct fiber *self = running;
	const int saved_errno = errno;
	bool was_woken;

	self->awaited = object;
	self->deadline = deadline;
	schedule();
	was_woken = !self->awaited;
	self->awaited = NULL;
	errno = saved_errno;
	return was_woken;
}

static void wake(struct fiber *fiber)
{
	fiber->awaited = NULL;
	fiber->deadline = 0;
}

void fibers_wake(const void *object)
{
	for (unsigned i = 0; i < n_fibers; i++)
		if (fibers[i]->awaited == object)
			wake(fibers[i]);
}

void fibers_wake_one(const void *object)
{
	struct fiber *chosen = NULL;
	unsigned n_waiting = 0;

	for (unsigned i = 0; i < n_fibers; i++)
		if (fibers[i]->awaited == object && one_in(DICE_SYSTEM, ++n_waiting))
			chosen = fibers[i];
	if (chosen)
		wake(chosen);
}

void fiber_sleep(int64_t duration)
{
	fiber_wait(NULL, now + duration);
}

void fiber_maybe_yield(void)
{
	if (!running->machine || !one_in(DICE_SYSTEM, YIELD_ONE_IN))
		return;
	fiber_sleep(one_in(DICE_SYSTEM, STALL_ONE_IN) ? roll_between(DICE_SYSTEM, 0, STALL_MAX)
						      : 0);
}

/* ---- starting and ending ---- */

static void end(struct fiber *fiber)
{
	unsigned i = 0;

	while (fibers[i] != fiber)
		i++;
	fibers[i] = fibers[--n_fibers];
	fiber->has_ended = true;
	fibers_wake(fiber);
}

/* No other fiber runs between the release of the stack and the switch away from it. */
static void run_fiber(void)
{
	static struct fiber *last_detached; /* A fiber needs its structure for its last switch. */

	finish_switch(NULL);
	running->run(running->arg);
	end(running);
	if (running->is_detached) {
		free(last_detached);
		last_detached = running;
	}
	spare_stacks[n_spare_stacks++] = running->stack;
	schedule();
}

static void *new_stack(void)
{
	void *stack;

	if (n_spare_stacks > 0)
		return spare_stacks[--n_spare_stacks];
	stack = mmap(NULL, STACK_BYTES, PROT_READ | PROT_WRITE,
		     MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	need(stack != MAP_FAILED && mprotect(stack, GUARD_BYTES, PROT_NONE) == 0);
	return stack;
}

struct fiber *fiber_start(struct machine *machine, void *(*run)(void *arg), void *arg)
{
	static uint64_t n_started;
	struct fiber *const fiber = allocate(sizeof(*fiber));

	need(n_fibers < FIBERS_MAX);
	*fiber = (struct fiber){ .number = ++n_started,
				 .machine = machine,
				 .run = run,
				 .arg = arg,
				 .stack = new_stack(),
				 .stack_bytes = STACK_BYTES };
	fibers[n_fibers++] = fiber;
	getcontext(&fiber->context);
	fiber->context.uc_stack = (stack_t){ .ss_sp = fiber->stack, .ss_size = STACK_BYTES };
	makecontext(&fiber->context, run_fiber, 0);
	return fiber;
}

void fiber_detach(struct fiber *fiber)
{
	fiber->is_detached = true;
}

bool fiber_join(struct fiber *fiber, int64_t deadline)
{
	while (!fiber->has_ended && fiber_wait(fiber, deadline))
		;
	return fiber->has_ended;
}

void fibers_kill(const struct machine *machine)
{
	need(running->machine != machine);
	for (unsigned i = n_fibers; i-- > 0;)
		if (fibers[i]->machine == machine)
			end(fibers[i]);
}
