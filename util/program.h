/*
 * The commands that messages tell the user to run. After ./run, neither pinfs nor pinfs-kubo is in
 * PATH, so ./run sets PINFS_RUN to its own absolute path, and these functions return commands that
 * begin with that path. tests/lint/names.sh refuses messages that name the programs directly.
 * Any thread. The results are quoted for a shell, and stay valid until the process ends.
 */
#pragma once

#include <stdbool.h>

#include "util/quote.h"

#define PROGRAM_COMMAND_MAX (QUOTE_WORD_MAX + 16) /* Each result fits into this many bytes. */

/* Tells whether ./run has started this process. */
bool program_started_by_run(void);
/* Returns the word that starts pinfs: "pinfs", or the path of ./run. */
const char *program_command(void);
/* Returns the command that runs Kubo alone: "pinfs-kubo", or "./run --kubo". */
const char *program_kubo_command(void);
/* Return "pinfs-kubo public" and "pinfs-kubo private", or "./run --public" and "./run --private".
 */
const char *program_public_command(void);
const char *program_private_command(void);
/* Returns the command that shows the manual page whose name follows: "man", or "./run --man". */
const char *program_man_command(void);
