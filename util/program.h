/*
 * Some messages advise the user to run a command. This module supplies the text of these commands.
 * Most of them start one of two programs: pinfs itself, or pinfs-kubo, the helper that installs and
 * runs Kubo.
 *
 * If the script ./run has started pinfs, neither program is in PATH, and the user must run them
 * through that script. The script therefore sets the environment variable PINFS_RUN to its own
 * absolute path, and these functions then return commands that begin with that path. In the
 * examples below, "./run" stands for the absolute path. tests/lint/names.sh refuses messages that
 * name the programs directly.
 *
 * Any thread may call these functions. The results are quoted for a shell, and stay valid until the
 * process ends.
 */
#pragma once

#include <stdbool.h>

#include "util/quote.h"

#define PROGRAM_COMMAND_MAX (QUOTE_WORD_MAX + 16) /* buffer size for any returned command */

/* Returns whether the script ./run has started this process. */
bool program_started_by_run(void);

/* Returns the command that starts pinfs: "pinfs", or the path of ./run. */
const char *program_command(void);

/* Returns the command that runs Kubo without a pinfs peer: "pinfs-kubo", or "./run --kubo". */
const char *program_kubo_command(void);

/* Returns the command that connects Kubo to the public IPFS network: "pinfs-kubo public", or "./run
 * --public". */
const char *program_public_command(void);

/* Returns the command that restricts Kubo to the cluster's private network: "pinfs-kubo private",
 * or "./run --private". */
const char *program_private_command(void);

/* Returns the command that sets the limit of Kubo's repository, without its argument: "pinfs-kubo
 * limit", or "./run --limit". */
const char *program_limit_command(void);

/* Returns the command that shows a manual page, without the page's name: "man", or "./run
 * --man". */
const char *program_man_command(void);
