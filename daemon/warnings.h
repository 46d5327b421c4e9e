/*
 * Finds unsafe settings that do not prevent a start. They are logged at startup and printed by
 * pinfs --check. They do not appear in health/problems, so that an upgrade raises no alarm on a
 * peer that works as before. Call warnings_each on the main thread.
 */
#pragma once

#include "daemon/options.h"

/* Calls @each for each unsafe setting, with a short subject in @what and advice in @text. The
 * strings are only valid during the callback. Returns 0, or stops at the first negative result of
 * @each and returns it. */
int warnings_each(const struct options *options, const struct config *config,
		  int (*each)(void *arg, const char *what, const char *text), void *arg);
