/*
 * Helps with an interactive start, at a terminal or by ./run: creates a missing configuration, and
 * explains what to do without Kubo. For services, mount(8) and scripts, a missing configuration
 * stays an error, because its disk may just not be mounted.
 *
 * Call these functions on the main thread during startup. They keep no state.
 */
#pragma once

#include <stdio.h>

#include "daemon/init.h"
#include "daemon/options.h"

/*
 * Creates and reports a configuration if an interactive start finds none. Call it before
 * options_make_absolute. Returns 0 or an error of config_init.
 *
 * ./run sets PINFS_TELL_KUBO to query the configuration, and the function then exits the process.
 * With the value "key", it creates the configuration as usual and calls kubo_key_tell. With any
 * other value, it writes no file and prints one line with these words:
 * - "up" if Kubo answers, otherwise "down";
 * - "new" if a start would create the configuration, otherwise "kept";
 * - Kubo's address;
 * - with --join, the number of arguments that make up the invitation.
 */
int first_start_init(const struct options *options, struct err *e);

/* Probes Kubo during an interactive start, and prints advice to standard error if it is down. */
void first_start_check_kubo(const struct options *options, const struct config *config);

/* Prints to @out which files config_init has created, replaced and kept in @folder. */
void first_start_report(FILE *out, const char *folder, const struct init_result *res);

/* Returns true if PINFS_CREATE is set, by which ./run asks for a missing configuration to be
 * created. Any thread may call it. */
bool first_start_is_by_run(void);
