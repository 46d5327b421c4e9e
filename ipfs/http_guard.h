/* A check that all HTTP clients of the process make before they send on a new connection. */
#pragma once

#include "util/err.h"

/* Sets the check, whose error ends the request. Call it while no client exists. */
void http_guard_set(int (*check)(struct err *e));

/* Returns the result of the check, or 0 if there is none. Any thread may call it. */
int http_guard_check(struct err *e);
