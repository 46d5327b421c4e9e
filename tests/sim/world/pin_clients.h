/*
 * Programs that change and read the same few pins on all machines at once, and record that in
 * pin_history.h. They post the requests that the mount posts for files in pins/, and give up as the
 * mount does (fs/waiting.c). A client is a thread of its peer, so it freezes and dies with it.
 *
 * Only the director calls these functions.
 */
#pragma once

#include <stdbool.h>

#include "tests/sim/world/system/machine.h"

/* Lets the clients also import pinsets, now and then. */
void clients_allow_imports(void);

/* Starts the clients of a peer that has just been started. */
void clients_start(struct machine *machine);

/* Returns when the clients no longer use their peer, which may then shut down. The answers to their
 * last requests are still recorded. The machine must not be frozen. */
void clients_stop(const struct machine *machine);

/* Makes all clients do a few operations without a pause. At other times they do few, which saves
 * processor time for the moments around a fault. */
void clients_hurry(void);

/* Returns how many changes the peer has acknowledged to its clients. */
unsigned clients_count_successes(const struct machine *machine);

/* Reads each pin that any client has used from a peer that is up to date, and then ends the run
 * with a fault unless the history is linearizable. */
void clients_check(struct machine *machine);
