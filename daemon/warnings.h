/*
 * Finds unsafe settings that do not prevent a start. pinfs logs a warning for each one at startup,
 * and prints the same warnings with --check.
 *
 * The warnings are left out of the mount's file health/problems, because an operator can intend
 * these settings.
 *
 * Call warnings_each on the main thread.
 */
#pragma once

#include "daemon/options.h"

/* Calls @each for each unsafe setting, with a short subject in @what and advice in @text. The
 * strings are only valid during the callback. Returns 0, or stops at the first negative result of
 * @each and returns it. */
int warnings_each(const struct options *options, const struct config *config,
		  int (*each)(void *arg, const char *what, const char *text), void *arg);
