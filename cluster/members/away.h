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

/* A maintenance ends early once its peer has restarted and then run for this many
 * monitor_ping_intervals. The maintenance does not end as soon as the peer starts, because some
 * upgrades restart the host several times. */
#define AWAY_PINGS 20

/* Loads the maintenances and other member flags that away_save has stored, and sets the time at
 * which away_tick ends this peer's maintenance. Called once at the start. */
void away_begin(struct members *members);

/* Ends the maintenance that was announced for this peer before it started, once the peer has run
 * for AWAY_PINGS ping intervals. Called each second. */
void away_tick(struct members *members);

/* Writes the known maintenances to a file, together with the other flags of members, such as
 * "retired" (marks.h). A failure is only logged. */
void away_save(const struct members *members);

/* Handles CLUSTER_MAINTENANCE: announces or ends the maintenance of a peer, and ends @rq. */
void maintenance_start(struct cluster_request *rq);
