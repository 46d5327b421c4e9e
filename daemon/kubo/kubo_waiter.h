/*
 * Lets pinfs-kubo sleep while nothing happens. A shell can only poll, which takes several times the
 * CPU time of a resting peer. So the script runs this program under the name KUBO_WAITER_PROGRAM,
 * and looks at its files and processes again when that has ended.
 */
#pragma once

#define KUBO_WAITER_PROGRAM "kubo-waiter"

/*
 * Returns when a process has ended, or a file has changed, appeared or disappeared. It may also
 * return without a reason. The @n @arguments are:
 * 1. "--version", which is ignored; the script of 0.5.0 passes it, and runs on during an upgrade;
 * 2. the Unix time in seconds at which the script has last looked;
 * 3. process IDs, and the paths of files. A path contains a slash.
 */
void kubo_waiter_run(int n, char **arguments);
