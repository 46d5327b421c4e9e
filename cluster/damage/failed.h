/*
 * Reports the pins that have failed on this peer, and the causes that have a remedy of their own.
 * The module has no state. Any thread may call it.
 */
#pragma once

#include "store/store.h"
#include "tracker/tracker.h"
#include "types/problem.h"

/* Adds these problems. Call it after tracker_problems: it leaves out the damaged copies if
 * @problems has their blocks, which the tracker knows only once it has retried a pin. @tracker may
 * be NULL. */
void failed_problems(struct store *store, struct tracker *tracker, struct problems *problems);
