/*
 * The folders of files/ that need attention at one moment: those with several present pins, and
 * those with conflict copies. Any thread. Private to cluster/versions/.
 */
#pragma once

#include "cluster/versions/heads.h"
#include "cluster/versions/present.h"
#include "util/err.h"

struct candidates_view;
struct cluster;

/* A present pin that present_notable has listed. */
struct census_pin {
	uint64_t serial;
	/* If the pin has no stamps, its lineage has only the CID and the name. */
	struct lineage lineage;
	int64_t timestamp;
	int64_t untimed; /* as in struct version_info: the time of the pin that it descends from */
	bool is_version; /* see present_is_version */
	bool is_update;  /* of another pin, as Go peers and earlier releases make it */
	bool suffixed;
	bool is_allocated, is_complete; /* on this peer */

	const struct census_pin *successor; /* the head that supersedes it, or NULL */
	struct split *split;                /* NULL: it is the only present pin of its folder */
	int64_t apart_ms; /* for splits.c: since when it is one of several heads; 0: it is none */
};

/* What splits.c knows of a split from earlier passes and merges. Times are of clock_mono_ms. */
struct split_progress {
	int64_t since_ms; /* when the split began, or when the last merge arrived */
	int64_t retry_ms; /* when the pause after an attempt ends */
	int64_t pause_ms;
	uint64_t first_pass; /* earlier passes may not have seen the result of the last attempt */
	struct err error;    /* why the last attempt failed */
};

/* A folder with several present stamped pins. */
struct split {
	/* The heads come first, in the order in which this peer prefers them as its own one. The
	 * covered pins follow. */
	struct census_pin **pins;
	size_t n_heads, n_pins;
	uint64_t writer;         /* the smallest one of the heads, apart from those of merges */
	struct stamp last_merge; /* that any head has seen */
	uint64_t state;          /* changes with the heads, and when one becomes complete here */
	unsigned rank;           /* the number of live holders that merge before this peer */
	struct split_progress progress;
};

/* Zeros are an empty census. */
struct census {
	struct present_index index;
	struct census_pin *pins; /* sorted by serial */
	size_t n_pins;
	struct split *splits;
	size_t n_splits;
	struct census_pin **by_split; /* the memory of split.pins */
};

/* Completes @census, which has only its index. The caller frees it also after an error.
 * @is_in_step: as for heads_find. */
int census_take(struct census *census, struct cluster *c, const struct candidates_view *members,
		bool is_in_step);
void census_deinit(struct census *census);

/* These return NULL if there is none. */
struct census_pin *census_find_pin(const struct census *census, uint64_t serial);
struct split *census_find_split(const struct census *census, uint64_t writer);

/* The smallest writer that is not one of merges. It identifies a folder for as long as that is not
 * joined with another one, and remains one of its writers. */
uint64_t census_writer_of(const struct lineage *lineage);
