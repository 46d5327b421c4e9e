/*
 * A snapshot of what the valid pings of all members, including this peer, say about missing
 * connections (link_report.h). Part of cluster/cluster.h. Any thread.
 */
#pragma once

#include "cluster/members/link_report.h"
#include "util/buf.h"

struct cluster;

struct link_view {
	const struct cluster *c;
	struct buf senders; /* The reports are ordered by the IDs of their senders. */
};

/* A port that a trusted member cannot reach, although the member behind it runs. */
struct link_fault {
	const struct peerid *from, *to;
	enum link_kind kind;
	const char *place;
};

/* Without memory, the snapshot lacks some reports. */
void link_view_init(struct link_view *view, const struct cluster *c);
void link_view_deinit(struct link_view *view);

/* Calls @fn for each fault, ordered by the members that report them. */
void link_view_each_fault(const struct link_view *view,
			  void (*fn)(void *arg, const struct link_fault *fault), void *arg);
/* Returns whether @member says that its Kubo does not answer. */
bool link_view_lacks_kubo(const struct link_view *view, const struct peerid *member);
/* Returns a new JSON list of @member and the members that are connected to it. If its report is not
 * complete, these are chosen from @peers, the live members in its ID, which may be NULL. Do not
 * call it within cluster_each_member or cluster_find_member. */
json_t *link_view_connected(const struct link_view *view, const struct peerid *member,
			    const json_t *peers);

/* Appends the lines for health/problems. */
int link_view_problems(const struct cluster *c, struct buf *out);
