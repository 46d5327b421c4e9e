/*
 * Maintenance: a member announces until when it may be down, by publishing a metric that expires at
 * that time. Until then, the other members do not reallocate its pins (candidates.h) and raise no
 * alerts for it (monitor.h). Peers that start meanwhile learn of the maintenance from the pings of
 * the others (marks.h).
 *
 * All functions run on the loop's thread. Their state is part of struct members.
 */
#pragma once

#include "cluster/members/members.h"

struct cluster_request;

/* A maintenance ends early once its peer has run again for this many monitor_ping_intervals. It
 * does not end at the start, because some upgrades restart the host several times. */
#define AWAY_PINGS 20

/* Loads the maintenances and marks (marks.h) that away_save has stored, and starts the wait of
 * AWAY_PINGS. Called once at the start. */
void away_begin(struct members *members);

/* Ends this peer's maintenance from before its start, once the wait of AWAY_PINGS is over. Called
 * each second. */
void away_tick(struct members *members);

/* Writes the known maintenances and marks (marks.h) to a file. A failure is only logged. */
void away_save(const struct members *members);

/* Handles CLUSTER_MAINTENANCE: announces or ends the maintenance of a peer, and ends @rq. */
void maintenance_start(struct cluster_request *rq);
