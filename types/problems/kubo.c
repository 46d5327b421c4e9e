/* The problems of the Kubo process: whether it runs, works, and is the right one. */
#include "types/problem_kinds.h"

/* clang-format off */
const struct problem_type problem_types_of_kubo[PROBLEM_NR] = {
	[PROBLEM_KUBO_DOWN] = {
		"kubo_down", SEVERITY_ERROR,
		"Kubo does not answer, pins stay queued: {error} (since {time})",
		{ { ". ",
		    "Kubo is the IPFS node that stores the content: to start or install it, run "
		    "{command}{unless started_by_run}, or start pinfs with ./run{end}",
		    .command = "{@kubo}", .page = "To start or install it, run {command}" } },
		.page = "Kubo does not answer. It stores the content. The error since {time} "
			"is: {error}",
	},
	[PROBLEM_KUBO_HANGS] = {
		"kubo_hangs", SEVERITY_ERROR,
		"Kubo has left a request unanswered for {seconds} s, so the copies on this peer "
		"do not count",
		{ { ": ", "if that lasts, check its disk, and restart Kubo" } },
	},
	[PROBLEM_KUBO_UNREADABLE] = {
		"kubo_unreadable", SEVERITY_ALARM,
		"Kubo cannot read its repository, so the copies on this peer do not count: {error}",
		{ { "; ", "check that its disk works and is mounted, and then restart Kubo" } },
	},
	[PROBLEM_KUBO_DISK_FULL] = {
		"kubo_disk_full", SEVERITY_ERROR,
		"Kubo's disk is full, so pins fail",
		{ { ": ",
		    "free space on that disk, then restart Kubo, which may not write before; "
		    "the pins are retried" } },
	},
	[PROBLEM_KUBO_PINS_DAMAGED] = {
		"kubo_pins_damaged", SEVERITY_ERROR,
		"Kubo's list of pins is damaged",
	},
	[PROBLEM_KUBO_CHANGED] = {
		"kubo_changed", SEVERITY_WARNING,
		"another Kubo answers than before",
	},
	[PROBLEM_KUBO_OF_OTHER_USER] = {
		"kubo_of_other_user", SEVERITY_WARNING,
		"Kubo belongs to another user",
	},
};
/* clang-format on */
