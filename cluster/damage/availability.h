/*
 * Asks the members about the holes of this peer's partial copies, and stores which of them are
 * accepted or lost (store/holes.h). availability_rules.h has the rules. If a reachable machine has
 * a hole, the tracker retries.
 *
 * A *hearing* asks about each hole once, however many copies share it. One begins when the holes
 * or the members change, when a member sends news, and otherwise after growing pauses. A peer
 * without holes does nothing.
 *
 * Call the functions on the loop's thread, except where noted. The cluster owns the state.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "types/damage_report.h"

#define AVAILABILITY_NAMED_MAX DAMAGE_REPORT_AWAITED_MAX

struct cluster;

/* What the last hearing has found out about one partial copy. */
struct availability_summary {
	/* The number of members that its holes wait for, and the first of them. */
	size_t n_awaited;
	struct peerid awaited[AVAILABILITY_NAMED_MAX];
	bool is_offered; /* A reachable machine has one of the holes. */
	/* The other reachable machines with a whole copy, and with a usable partial one. They are
	 * counted only for a pin that is no earlier version. */
	unsigned n_whole, n_usable;
};

/* Describes the partial @copy. Returns false, with a zeroed summary, if it has had no hearing yet.
 * Any thread may call it. */
bool availability_describe(struct cluster *cluster, const struct cid *copy,
			   struct availability_summary *ret);

/* Reports that a partial copy is new, has other holes, or is gone. */
void availability_note_holes(struct cluster *cluster);

/* Reports that a member may give other answers than before. */
void availability_note_news(struct cluster *cluster);

/* Returns the state of damage_reports.h. */
struct damage_reports *availability_damage_reports(struct cluster *cluster);

/* Allocates cluster.availability. Returns 0 or -ENOMEM. */
int availability_new(struct cluster *cluster);

/* Starts a hearing if one is due. Called at each tick. */
void availability_tick(struct cluster *cluster);

/* Frees cluster.availability, which may be NULL. */
void availability_free(struct cluster *cluster);
