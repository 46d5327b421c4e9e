/*
 * Answers "pinfs-kubo private" for a Kubo that the script has not set up, and therefore leaves
 * unchanged. Call the function on the main thread. It blocks, and changes no file.
 */
#pragma once

#include <stdbool.h>

/* Prints the steps that keep other IPFS nodes, web pages and other accounts out of the Kubo of the
 * peer in @folder. The script passes the command of Kubo in the variable PINFS_IPFS. Returns true
 * if no step is left. */
bool kubo_private_advise(const char *folder);
