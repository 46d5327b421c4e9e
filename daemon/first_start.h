/*
 * Helps with an interactive start, which is a start at a terminal or by the script ./run of the
 * source tree. The module creates a missing configuration, and tells the user what to do if Kubo is
 * not running.
 *
 * If a service, mount(8) or another script starts pinfs, a missing configuration is an error. The
 * configuration may exist on a disk that is not mounted, so creating a new one would be wrong.
 *
 * Call these functions on the main thread during startup. They have no state.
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
 * The script packages/pinfs-kubo, which ./run uses to start Kubo, queries pinfs through this
 * function. To do so, the script sets the environment variable PINFS_TELL_KUBO. The function then
 * answers on standard output, and exits the process.
 *
 * If the variable is "key", the function creates a missing configuration as usual. It then prints
 * the path of the configuration folder, and writes the key for Kubo's private network to a file in
 * that folder (kubo_key.h).
 *
 * If the variable is "obstacle", the process fails if kubo_tell_obstacle finds one. "api" gets the
 * answer of kubo_tell_api, "gateway" that of kubo_tell_gateway, and any other value that of
 * kubo_tell_choice.
 */
int first_start_init(const struct options *options, struct err *e);

/* Probes Kubo during an interactive start, and prints advice to standard error if it is down. */
void first_start_check_kubo(const struct options *options, const struct config *config);

/* Prints to @out which files config_init has created, replaced and left in @folder. */
void first_start_report(FILE *out, const char *folder, const struct init_result *res);

/* Returns true if the environment variable PINFS_CREATE is set. ./run sets it to have a missing
 * configuration created. Any thread may call it. */
bool first_start_is_by_run(void);
