/*
 * A simulated machine, as far as its operating system knows it. It runs at most one pinfs at a
 * time, so the machine also stands for that process: it owns its threads and descriptors.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define MACHINES_MAX 6

struct machine {
	unsigned index;   /* its place in the array `machines` */
	const char *name; /* the name of its user, and of its peer */

	bool is_on;             /* A machine without power answers no packet. */
	bool is_frozen;         /* Its threads do not run, as after SIGSTOP. */
	bool is_disk_full;      /* Another program has taken all free space. */
	bool copies_on_write;   /* Its file system needs free space even to overwrite. */
	int64_t clock_error_ns; /* how far its wall clock is ahead */

	/* If this is not 0, the machine freezes in its disk sync with this number, counted from
	 * now. That lets a crash hit the short moments in which a peer has done half of a job. */
	unsigned syncs_until_freeze;
};

extern struct machine machines[MACHINES_MAX];

#define each_machine(each)                                                                         \
	for (struct machine *each = machines; (each) < machines + MACHINES_MAX; (each)++)
