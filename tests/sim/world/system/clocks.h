/*
 * The clocks of the machines. Each has its own error of the wall clock. Days pass while all
 * machines are suspended, because even idle peers need processor time.
 */
#pragma once

#include <stdint.h>
#include <time.h>

/* Returns how much time has passed since the run began, including suspensions. */
int64_t time_passed(void);

/* Suspends all machines for @duration. Their monotonic clocks stand still meanwhile. */
void time_skip(int64_t duration);

/* Converts @time on the clock @clock of the running machine to a deadline for fiber_wait. */
int64_t time_deadline(clockid_t clock, const struct timespec *time);
