/* Which functions the parts of the peer call when something happens. */
#pragma once

#include "cluster/members/members.h"
#include "cluster/tracker/tracker.h"
#include "consensus/consensus.h"

struct cluster;

struct consensus_events events_of_consensus(struct cluster *c);
struct tracker_events events_of_tracker(struct cluster *c);
struct members_events events_of_members(struct cluster *c);
