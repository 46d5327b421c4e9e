/*
 * Helps with an interactive start, at a terminal or by the script ./run of the source tree: creates
 * a missing configuration, and explains what to do without Kubo. For services, mount(8) and
 * scripts, a missing configuration stays an error, because its disk may just not be mounted.
 *
 * Call these functions on the main thread during startup. They keep no state.
 */
#pragma once

#include <stdio.h>

#include "daemon/init.h"
#include "daemon/options.h"

/*
 * If an interactive start finds no configuration, creates one and prints which files were written.
 * Call it before options_make_absolute fills in the default folder. Returns 0 or an error of
 * config_init.
 *
 * If the environment variable PINFS_TELL_KUBO is set, the function answers a query of ./run, and
 * then exits the process. With the value "key", the function creates the configuration as usual,
 * and then prints the path of its folder, and writes the key for Kubo's private network there
 * (kubo_key.h). With any other value, the function writes no file, and prints one line with these
 * words:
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

/* Returns true if the environment variable PINFS_CREATE is set. ./run sets it to have a missing
 * configuration created. Any thread may call it. */
bool first_start_is_by_run(void);
