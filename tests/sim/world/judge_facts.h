/* What the judge remembers about each write and each machine. Private to judge.c. */
#pragma once

#include "tests/sim/world/judge.h"
#include "tests/sim/world/tally.h"

#define BY_DAMAGE (1u << MACHINES_MAX)

struct write {
	const struct machine *author;
	char path[NAME_BYTES];
	int replaced; /* the write that the author had seen at this path, or NO_WRITE */
	unsigned period;
	int64_t time; /* as time_running gives it */

	/* Rule 1. */
	bool is_acknowledged;
	bool is_shared;    /* Another machine has shown it, so it survives without a sync. */
	bool is_patch;     /* It needs blocks of the write that it has replaced. */
	bool is_displaced; /* An import of this period may have put it into an earlier version. */
	unsigned displaced_period;      /* the last period in which that was so, or 0 */
	const struct machine *importer; /* whose import of this period has to bring it back */
	bool is_removed;                /* A user who saw it has tried to remove it. */
	bool was_dropped; /* In any period, a user has tried to replace or remove it. */
	/* The time_passed at which its folder was removed by a user who may not have been able to
	 * fetch it, or 0. It may then survive only in an earlier version. */
	int64_t folder_removed;

	/* A bit for each machine whose death has endangered it, and BY_DAMAGE for other causes. */
	unsigned endangered;
	bool is_readable;  /* It is present, and not only in or behind a hole. */
	bool is_awaited;   /* It was acknowledged, and an agreement has excused its absence. */
	bool is_only_kept; /* An agreement has read it from a reported version, as each later one
			      must. */

	/* Rule 2. */
	int64_t hidden[MACHINES_MAX];         /* when the user of a machine got rid of it, or 0 */
	bool is_gone;                         /* All machines have agreed that it is gone. */
	bool is_agreed_copy;                  /* It was a conflict copy at the last agreement. */
	const struct machine *folder_remover; /* who has removed its folder, or NULL */
	bool was_moved;                       /* In any period, a user has tried to move it. */
	bool has_lost_successor;              /* The write that replaced it was endangered. */
	unsigned restored_period; /* the last period in which a restore could bring it back */
	enum counter may_return;  /* the exception by which it may come back in this period */

	/* Rule 5. The times are as time_passed gives them. */
	bool is_present;        /* The tree of the last agreement has it. */
	int64_t present_since;  /* the first of a series of agreements that had it */
	int64_t promised_until; /* Until then, it must be in the tree or in an earlier version. */
};

struct machine_facts {
	int64_t synced;         /* the time of its user's last fsync */
	int64_t offline_since;  /* since when it has had no link at all, or 0 */
	bool was_reset;         /* It has lost its pinset in this period, and fetches it again. */
	unsigned reset_period;  /* the last period in which it was reset, or 0 */
	int64_t reset_time;     /* the time_passed of its first reset in that period */
	unsigned backup_period; /* when its backup was taken */
	bool is_backup_behind;  /* That was just after a restore, so it can have any older state. */
};
