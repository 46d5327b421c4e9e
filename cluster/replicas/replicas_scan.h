/*
 * Scans the pinset for pins with too few live copies, in parts of some thousand pins, each in a
 * store transaction of its own. For a thread that may block. Private to cluster/.
 */
#pragma once

#include "cluster/context/context.h"
#include "cluster/members/confirm.h"
#include "cluster/pins/candidates.h"
#include "cluster/replicas/replicas.h"
#include "store/status.h"

#define REPLICAS_PART_PINS 16384 /* pins per part */
#define REPLICAS_FOUND_MAX 256   /* pins to reallocate per part */
#define REPLICAS_LEAVING_MAX 16  /* pins to ask for per part */

struct replicas_scan {
	struct cluster *cluster;
	/* Owned. Its list of peers that are away also has those that are down but still
	 * awaited. */
	struct candidates_view *view;
	/* @collects: lists the pins to reallocate. With @all, that is every pin with too few
	 * copies, otherwise those for which this peer is responsible, with @lacking_s. */
	bool collects, all;
	int64_t lacking_s;
	struct peerid drained; /* not empty: lists only the pins that are allocated to this peer */
	/* @gives_all: also lists all pins of this peer, because it holds no copies.
	 * @gives_failed: also lists the pins that this peer cannot pin and has not moved before. */
	bool gives_all, gives_failed;
	bool leaves; /* with @gives_all: this peer is to leave the peerset */
	bool keeps;  /* with @leaves: this peer still has pins, or content for other peers */
	/* @settles: also collects the pins that leave Go peers. */
	bool settles;
	/* Of the last part: pins that leave peers when enough of the others have them, see
	 * pins/go_peers.h. The holders are the allocations that remain, and the time is that of the
	 * pin. A pin that is everywhere only has to be on one of the holders before this peer may
	 * leave its cluster. */
	struct confirms leaving;

	uint64_t after; /* serial of the last pin that was scanned */
	bool end;
	struct cluster_replicas found; /* of all parts so far */
	struct replicas_move {
		struct cid cid;
		bool is_own; /* this peer gives its place to another one */
	} moves[REPLICAS_FOUND_MAX];
	size_t n_moves; /* in the last part */
	struct pin pin;
};

void replicas_scan_init(struct replicas_scan *s, struct cluster *c);
void replicas_scan_clear(struct replicas_scan *s);
/* Scans the next part. */
int replicas_scan(struct replicas_scan *s);
/* With @gives_failed: marks the pins of the last part that have moved. If one returns, it stays:
 * otherwise it would move without end where no peer can fetch it. Writer's thread. */
int replicas_mark_passed_on(const struct replicas_scan *s, struct store_txn *t);
