/*
 * Lines between those of the story, for a reader who looks for the cause of a fault: what the peers
 * log, and each change of a pin. No check depends on them, and they do not alter the run.
 */
#pragma once

/* Turns these lines on. */
void details_show(void);

/* Prints the pins that the Kubo of each machine has. */
void details_of_kubos(void);
