/*
 * Finds what a restore of the newest snapshot has left in the older ones: their present names and
 * unnamed pins that the cluster lacks. The newest snapshot that has a name or a pin decides about
 * it. Earlier versions, expired pins and the parts of sharded pins do not count. Neither does a
 * folder of files/ if the present pins of the restored snapshot have nine tenths of its content, as
 * after a rename.
 *
 * Snapshots share most pages of their dumps, and each page is visited once. So the cost is that of
 * the restored dump and of the changes between the snapshots. The tables are in temporary files.
 * Only if a folder is lacking, the search also walks its tree, and once all restored trees.
 *
 * Only the worker of the job calls it.
 */
#pragma once

#include "archive/disk/snapshot.h"
#include "types/name.h"

#define OLDER_PINS_LISTED 5
/* The content of only so many lacking folders is compared. The others are reported. */
#define OLDER_PINS_COMPARED 32

/* The questions to the cluster. They return 1, 0 or -errno. Calls to the archive's disk lie between
 * them, so they must keep no lock and no transaction. */
struct older_pins_cluster {
	/* Does the pinset have @cid, and not only as an earlier version? */
	int (*has_pin)(void *arg, const struct cid *cid);
	/* Does a present pin have @name, without a suffix? */
	int (*has_name)(void *arg, const struct pin_text *name);
	void *arg;
	int64_t now; /* the Unix time by which pins have expired */
};

struct older_pin {
	const char *snapshot;           /* the newest one that has it; the folder owns the name */
	char name[NAME_FOLDER_MAX + 1]; /* as files/ shows it, or "" */
	struct cid cid;
};

/* A count, and the first of the counted pins. Those of newer snapshots come first. */
struct older_list {
	uint64_t n;
	struct older_pin first[OLDER_PINS_LISTED];
};

struct older_pins {
	struct older_list named;   /* one pin for each name */
	struct older_list unnamed; /* also the pins that files/ shows only as NAME~SUFFIX */
	/* A snapshot that could not be compared in full, so that it may have more, or NULL. */
	const char *unread;
};

/* Compares all other snapshots in the folder of @restored, whose dump was read, with the cluster.
 * Returns 0, or the reason for which the job was cancelled. Any other error only sets @unread.
 * It overwrites the marks of the running command (packs.h). */
int older_pins_find(const struct archive_snapshot *restored,
		    const struct older_pins_cluster *cluster, struct older_pins *ret,
		    struct err *e);
