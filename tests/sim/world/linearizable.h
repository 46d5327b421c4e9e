/*
 * Decides whether the history of one pin is linearizable: whether each operation can be given a
 * moment between its call and its answer, so that all answers are those of a single variable. The
 * value of that variable stands for the name of the pin. tests/linear does the same for mounts.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* The names of pins are positive numbers. */
#define NO_PIN 0
#define ANY_PIN (-1)  /* as a condition: there is a pin, with whatever name */
#define ANYTHING (-2) /* as a condition: none */

#define UNANSWERED INT64_MAX

/* What one operation did to the pin. A read finds and leaves the same value. */
struct access {
	int operation; /* the caller's number for it */
	int finds;     /* the value that the pin must have had before */
	int leaves;
	/* An access whose answer is UNANSWERED takes effect at any time after its call, or never.
	 * It must find ANYTHING. */
	int64_t call, answer;
};

/* Returns NULL if the @n accesses are linearizable, beginning with NO_PIN. Otherwise returns the
 * first answered one that no order explains. @history must be in the order of the calls. */
const struct access *linearizable_find_violation(const struct access *history, size_t n);
