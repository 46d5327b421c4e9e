/*
 * Remembers which problems a user has dismissed. A problem about a past event, such as a removal,
 * has no cause that could end. A dismissal ends its report on this peer, and changes nothing else.
 * It covers only the period of the events that were reported, so any other event is reported again.
 *
 * The file "dismissed" in the data folder has the latest dismissals. struct cluster owns the state,
 * which cluster.lock protects. Any thread may call the functions, unless stated otherwise.
 */
#pragma once

#include "types/problem.h"
#include "util/err.h"

#define DISMISSALS_MAX 64

struct cluster;
struct cluster_request;

struct dismissals {
	size_t n;
	struct dismissal {
		enum problem_kind kind;
		struct problem_period period;
	} all[DISMISSALS_MAX]; /* the oldest one first */
};

/* Returns a request that dismisses all with the kind @name among the present @problems.
 * Otherwise returns NULL and sets @e: -EINVAL if that kind cannot be dismissed, -ENOENT if there is
 * no such problem, or another -errno. */
struct cluster_request *dismissals_request(const struct problems *problems, const char *name,
					   struct err *e);

/* Copies the dismissals to @ret. A module that sums up several events in one problem uses the copy
 * to leave out those that were dismissed. */
void dismissals_read(struct cluster *cluster, struct dismissals *ret);

/* Returns whether an event at the Unix time @time_ms was dismissed. @dismissals may be NULL. */
bool dismissals_cover(const struct dismissals *dismissals, enum problem_kind kind, int64_t time_ms);

/* Removes the dismissed problems from the list. */
void dismissals_filter(struct cluster *cluster, struct problems *problems);

/* ---- the loop's thread ---- */

/* Reads the file. Returns 0 or -errno. */
int dismissals_new(struct cluster *cluster);

/* Frees the state, which may be NULL. */
void dismissals_free(struct cluster *cluster);

/* Handles CLUSTER_DISMISS. The request succeeds when the dismissal is on the disk. */
void dismissals_start(struct cluster_request *rq);
