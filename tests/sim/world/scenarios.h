/* Runs whose steps are written down. The seed still chooses the schedule and the delays. */
#pragma once

#include <stddef.h>

struct scenario {
	const char *name; /* a sentence of the manual, with underscores */
	void (*run)(void);
	/* If pinfs is known to get this scenario wrong, a part of the judge's verdict. The test
	 * then fails with any other result, so the mark cannot outlive the fault. Otherwise NULL.
	 */
	const char *known_fault;
};

/* The list ends with an entry whose name is NULL. */
extern const struct scenario scenarios[];
