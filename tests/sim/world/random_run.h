/* A run in which the seed chooses the machines, the users' steps and the faults. */
#pragma once

/* Returns if the judge has found no fault. */
void random_run(void);

/* Makes a random run in which damaged blocks, power failures and collections are frequent, as they
 * are in a quarter of the others. */
void random_run_with_bad_disks(void);

/* A random run in which the users always make choices in status/keep. */
void random_run_with_choices(void);
