/*
 * A census is a snapshot of the folders of files/ that need attention: those with several present
 * pins, and those with conflict copies. versions.h defines the terms.
 *
 * Private to cluster/versions/. Any thread may take a census, and owns it until census_deinit.
 */
#pragma once

#include "cluster/versions/heads.h"
#include "cluster/versions/present.h"
#include "util/err.h"

struct candidates_view;
struct cluster;

/* A present pin that shares its name or a writer with another pin, or that lists conflict
 * copies. */
struct census_pin {
	uint64_t serial;
	/* If the pin has no stamps, its lineage has only the CID and the name. */
	struct lineage lineage;
	int64_t timestamp;
	/* A copy of version_info.untimed: the Unix time of the pin from which the folder descends,
	 * or 0. */
	int64_t untimed;
	bool is_version; /* files/ has made the pin, or an import has stamped it */
	/* The pin has pin_update, as the new versions of Go peers and earlier releases do. */
	bool is_update;
	bool suffixed; /* the pin stays listed as NAME~CID (version_info.h) */
	/* Whether this peer is a holder of the pin, and whether it has all of the content. */
	bool is_allocated, is_complete;

	const struct census_pin *successor; /* The head that supersedes this pin, or NULL. */
	/* The split of the pin's folder, or NULL if the folder has no other present pin. */
	struct split *split;
	/* The monotonic time since which the pin has been one of several unmerged heads, or 0 if it
	 * is not. splits.c sets it. */
	int64_t apart_ms;
};

/* The timers and the last result of the attempts to merge a split. splits.c carries them over from
 * one census to the next. Times are values of clock_mono_ms. */
struct split_progress {
	int64_t since_ms; /* when the split began, or when the last merge arrived */
	int64_t retry_ms; /* earliest time for the next attempt */
	int64_t pause_ms; /* current backoff between attempts */
	/* The number of the first census that is sure to include the result of the last attempt.
	 * The next attempt waits for that census. */
	uint64_t first_pass;
	struct err error; /* why the last attempt failed */
};

/* A split: a folder with several present stamped pins, which have to be merged or retired. */
struct split {
	/* The @n_heads heads, followed by the superseded pins. The first head is the one on which
	 * this peer would base a merge. */
	struct census_pin **pins;
	size_t n_heads, n_pins;
	/* Identifies the folder: the smallest census_writer_of among the heads. */
	uint64_t writer;
	/* The stamp of the latest merge that any head includes. */
	struct stamp last_merge;
	/* A hash that changes when the heads change, or when this peer has finished fetching
	 * one. */
	uint64_t state;
	/* The number of live holders whose turn to merge comes before this peer's. */
	unsigned rank;
	struct split_progress progress;
};

/* The pins and splits that need attention. A zeroed struct is an empty census. */
struct census {
	struct present_index index;
	struct census_pin *pins; /* sorted by serial */
	size_t n_pins;
	struct split *splits;
	size_t n_splits;
	struct census_pin **by_split; /* the array into which each split.pins points */
};

/* Reads the pins and finds the splits of @census, in which only the index is set. @is_in_step says
 * that this peer has all announced changes (see heads_find). Returns 0 or a negative errno. The
 * caller calls census_deinit in either case. */
int census_take(struct census *census, struct cluster *cluster,
		const struct candidates_view *members, bool is_in_step);

/* Frees the index, the pins and the splits, and leaves an empty census. */
void census_deinit(struct census *census);

/* Returns the pin with this @serial, or NULL if the census does not contain it. */
struct census_pin *census_find_pin(const struct census *census, uint64_t serial);

/* Returns the split in which a pin has @writer in its lineage, or NULL if there is none. */
struct split *census_find_split(const struct census *census, uint64_t writer);

/* Returns the smallest writer in @lineage whose kind is not WRITER_MERGE, or 0. This writer serves
 * as the ID of the folder. If the folder is joined with another one, the writer stays in its
 * lineage, but may no longer be the smallest. */
uint64_t census_writer_of(const struct lineage *lineage);
