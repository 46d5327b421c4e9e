/*
 * A random run in which one machine does whatever its interfaces allow, and the judge checks rule 7
 * on the others (docs/dev/simulation.md).
 */
#pragma once

void attack_run(void);
