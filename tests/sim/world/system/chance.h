/*
 * All chance of a run comes from its seed. The trace is a hash of what has happened, so two runs
 * with equal traces have done the same things in the same order.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Each purpose has a stream of its own, so that a change of one disturbs the others less. */
enum dice {
	DICE_SYSTEM, /* the schedule, and the delays of disks and networks */
	DICE_BYTES,  /* the random bytes that programs ask for */
	DICE_PLAN,   /* the steps of the users, and the faults */
	DICE_NR
};

void chance_seed(uint64_t seed);

/* Returns a number from 0 to @n - 1. */
uint64_t roll(enum dice dice, uint64_t n);

/* Makes a choice of the plan: returns a number from 0 to @n - 1. */
static inline uint64_t choose(uint64_t n)
{
	return roll(DICE_PLAN, n);
}

/* Returns a number from @low to @high. */
int64_t roll_between(enum dice dice, int64_t low, int64_t high);

/* Returns true once in @n calls on average. */
bool one_in(enum dice dice, uint64_t n);

/* Fills @to with @n bytes from DICE_BYTES. */
void chance_fill(void *to, size_t n);

void trace_add(uint64_t value);
void trace_add_bytes(const void *data, size_t n);
uint64_t trace_value(void);
