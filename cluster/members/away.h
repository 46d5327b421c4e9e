/*
 * A maintenance is a planned downtime of a member. The member announces it by publishing a metric,
 * a named value with an expiry time. The maintenance lasts until the metric expires. Until then,
 * the other members do not reallocate that member's pins (candidates.h), and raise no alerts when
 * that member is down (monitor.h). Peers that start meanwhile learn of the maintenance from the
 * pings of the others (marks.h).
 *
 * All functions run on the loop's thread. Their state is part of struct members.
 */
#pragma once

#include "cluster/members/members.h"

struct cluster_request;

/* A maintenance ends early once its peer has restarted and then run for this many heartbeat
 * intervals (the setting monitor_ping_interval). The maintenance does not end as soon as the peer
 * starts, because some upgrades restart the host several times. */
#define AWAY_PINGS 20

/* Loads what away_save has written in the previous run: the maintenances, and the other flags of
 * members, such as MARK_DECOMMISSIONED (marks.h). Also starts a countdown of AWAY_PINGS heartbeat
 * intervals for away_tick. Called once when the peer starts. Returns 0, or the error of
 * state_file_load. */
int away_begin(struct members *members);

/* Ends this peer's own maintenance, if it has one, when AWAY_PINGS heartbeat intervals have passed
 * since away_begin. If this peer announces its own maintenance after away_begin, the countdown is
 * cancelled, because the restart for that maintenance is still to come. Called each second. */
void away_tick(struct members *members);

/* Writes the known maintenances to a file, together with the other flags of members, such as
 * MARK_DECOMMISSIONED (marks.h). A failure is only logged. */
void away_save(const struct members *members);

/* Reads the file of away_save in the @data_folder of a stopped peer, and appends a struct peerid to
 * @out for each peer with MARK_DECOMMISSIONED. It needs no loop. Returns 0 or -errno. */
int away_read_removed(const char *data_folder, struct buf *out);

/* Handles a CLUSTER_MAINTENANCE request, by which a user announces or ends the maintenance of a
 * peer. Completes @rq before returning. */
void maintenance_start(struct cluster_request *rq);
