/* A run in which the seed chooses the machines, the users' steps and the faults. */
#pragma once

/* Returns if the judge has found no fault. */
void random_run(void);
