/*
 * Help for a person who starts pinfs at a terminal or by ./run: a missing configuration is created,
 * and a missing Kubo is explained. Services, mount(8) and scripts get errors instead: if they find
 * no configuration, a disk may not be mounted.
 */
#pragma once

#include <stdio.h>

#include "daemon/init.h"
#include "daemon/options.h"

/* Creates a configuration in the default folder at the first start at a terminal, and reports
 * it. To be called before options_make_absolute. Errors are those of config_init.
 *
 * With the variable PINFS_TELL_KUBO, which ./run sets, it writes nothing and ends the process after
 * it has printed the Kubo node of the configuration: "up" or "down", "new" (this start would create
 * the configuration) or "kept", the address, and with --join the number of arguments that the
 * invitation has. If the value is "key", it does create the configuration, and ends the process
 * after kubo_key_tell. */
int first_start_init(const struct options *o, struct err *e);
/* Prints on standard error what to do if no Kubo answers. */
void first_start_check_kubo(const struct options *o, const struct config *c);
/* Prints what config_init has created, replaced and kept. */
void first_start_report(FILE *f, const char *folder, const struct init_result *res);
/* Whether PINFS_CREATE is set, as by ./run, which always creates a missing configuration. */
bool first_start_is_by_run(void);
