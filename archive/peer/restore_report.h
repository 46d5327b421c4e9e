/*
 * Says what a restore has not brought back, and gives the commands that do. There are three cases:
 *   1. Folders have returned only as earlier versions, or beside another folder of their name.
 *   2. No snapshot was chosen, and older ones have names or unnamed pins that the cluster lacks.
 *   3. The restore has changed nothing.
 *
 * All of them are in "warning" of the result. The folders and names of the first two are also the
 * problem restore_partial. Invariant: that problem contains neither the path of the archive, for
 * which its commands have $ARCHIVE, nor that of the mount.
 *
 * Only the worker of the job uses a report, and owns it.
 */
#pragma once

#include "archive/disk/older_pins.h"
#include "archive/peer/commands.h"

/* Set @peer, and zero the other fields, which are private. */
struct restore_report {
	const struct archive_peer *peer;
	/* The folders of case 1, with the names of the first ones as files/ shows them. */
	uint64_t n_earlier;
	char earlier[OLDER_PINS_LISTED][NAME_FOLDER_MAX + 1];
	/* Where the first of them is in files/, and the command that sets it back. */
	struct buf place, command;
	struct older_pins older;
	const char *before_loss; /* see archive_tickets_last_before_loss */
};

/* Lists @saved in the result and in the report if the pinset has it only as an earlier version, or
 * with a suffix. Returns 0 or -errno. */
int restore_report_folder(struct restore_report *report, const struct pin *saved, struct err *e);

/* Compares the older snapshots with the cluster, and gives the job its warning and its problem.
 * Call it after the pins of @snapshot were delivered. Returns 0, -ENOMEM, or the reason for which
 * the job was cancelled. */
int restore_report_finish(struct restore_report *report, const struct archive_snapshot *snapshot,
			  struct err *e);

/* Frees the memory of @report. */
void restore_report_deinit(struct restore_report *report);
