/*
 * pinfs has no subcommands, but people guess some, as in `pinfs restore PATH`. That is a valid
 * command line, which mounts a peer on PATH with the label "restore". This module names the real
 * commands. It has no state, and any thread may call it.
 */
#pragma once

/* Prints the real command to standard error if @word, which may be NULL, looks like a subcommand.
 * @mountpoint is the folder on which pinfs mounts nevertheless, or NULL. */
void subcommand_print_hint(const char *word, const char *mountpoint);
