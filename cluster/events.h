/*
 * Provides the callbacks through which the consensus engine, the tracker and the members module
 * report to the peer. cluster.c installs them, and @cluster must outlive them. Each function
 * returns a struct of callbacks. The header file that defines that struct says on which threads the
 * callbacks run.
 */
#pragma once

#include "cluster/members/members.h"
#include "consensus/consensus.h"
#include "tracker/tracker.h"

struct cluster;

/* Returns the callbacks that pass changes of the pinset to the tracker, the mount and the logs. */
struct consensus_events events_of_consensus(struct cluster *cluster);

/* Returns the callbacks that handle changes of pin statuses and of Kubo's state. */
struct tracker_events events_of_tracker(struct cluster *cluster);

/* Returns the callbacks that handle connections, pings and alerts of other peers. */
struct members_events events_of_members(struct cluster *cluster);
