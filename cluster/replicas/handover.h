/*
 * When a pin is reallocated away from this peer, Kubo keeps the local copy until the new holders
 * confirm that they have pinned the content. This wait is called a handover; handover.c polls the
 * new holders meanwhile. This header reports the handovers that have stalled.
 */
#pragma once

#include <stdint.h>

#include "types/peerid.h"
#include "types/problem.h"

struct cluster;

/* Counts the local copies whose handover has stalled, as of the last check. */
struct cluster_handovers {
	/* Number of copies that are kept because new holders do not trust this peer, and so refuse
	 * to tell it whether they have pinned the content. A copy is counted if the other holders
	 * are too few to confirm the pin's minimum number of copies. */
	uint64_t refused;
	struct peerid refusing; /* One of the peers that refuse, if @refused is not 0. */
	/* Number of other copies that have been kept for too long, by default a day. */
	uint64_t late;
};

/* Copies the counts of stalled handovers to *ret. Any thread may call it. */
void cluster_handovers(struct cluster *cluster, struct cluster_handovers *ret);

/* Reports the handover copies that other peers have not confirmed in the expected time. Any thread
 * may call it. */
void handover_problems(struct cluster *cluster, struct problems *problems);
