/*
 * Counts on request what fills Kubo's disk, and keeps the last report (report.h) until the peer
 * ends. One count runs at a time. It first has the changes in files/ stored, so that a deletion
 * shows at once.
 *
 * The cluster owns the module's state.
 */
#pragma once

#include "cluster/usage/report.h"

struct cluster;
struct cluster_request;

/* ---- any thread ---- */

/* Returns a CLUSTER_COUNT_SPACE request, or NULL if memory is short. Cancelling it also stops the
 * running count. */
struct cluster_request *usage_request(void);

/* What the running count does. */
enum usage_stage {
	USAGE_IDLE,
	USAGE_STORING,   /* It waits for the changes in files/. */
	USAGE_MARKING,   /* It follows the links of pins and versions, which are its steps. */
	USAGE_MEASURING, /* It reads the sizes of blocks, which are its steps. */
};

struct usage_state {
	enum usage_stage stage;
	uint64_t n_done, n_steps; /* This is the progress within @stage. */
	uint64_t n_blocks;        /* The count has found so many blocks. */
	struct err error;         /* If its code is set, the last count has failed. */
	/* This is the last report, or NULL. The caller drops the reference. */
	struct usage_report *report;
	bool is_outdated; /* Pins or records may have changed since that count began. */
};

/* Describes the running count, and the last one. It never starts one. */
void usage_state(struct cluster *cluster, struct usage_state *ret);

/* ---- private to cluster/; loop's thread ---- */

/* Allocates cluster.usage. Returns 0 or -ENOMEM. */
int usage_new(struct cluster *cluster);

/* Stops the running count, because the peer shuts down. */
void usage_abort(struct cluster *cluster);

/* Frees cluster.usage, which may be NULL. */
void usage_free(struct cluster *cluster);

/* These two are the struct request_handler of CLUSTER_COUNT_SPACE. */
int usage_ready(struct cluster_request *rq);
void usage_start(struct cluster_request *rq);
