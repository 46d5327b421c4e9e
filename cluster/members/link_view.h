/*
 * A snapshot of the missing connections that all members, including this peer, report in their
 * unexpired pings (link_report.h). Any thread may take a snapshot, and owns it until
 * link_view_deinit.
 */
#pragma once

#include "cluster/members/link_report.h"
#include "types/problem.h"
#include "util/buf.h"

struct cluster;

/* A snapshot of the link reports. Its fields are private to link_view.c. */
struct link_view {
	const struct cluster *cluster;
	struct buf senders; /* the reports, sorted by the IDs of their senders */
};

/* A port that the trusted member @from cannot reach, although its owner, the member @to, is
 * running. The pointers are valid as long as the snapshot. */
struct link_fault {
	const struct peerid *from, *to;
	enum link_kind kind;
	const char *place; /* the unreachable "host:port" */
};

/* Takes a snapshot of the link reports. If memory runs out, some reports are left out. */
void link_view_init(struct link_view *view, const struct cluster *cluster);

/* Frees the memory of the snapshot. */
void link_view_deinit(struct link_view *view);

/* Calls @fn for each unreachable port, ordered by the members that report them. */
void link_view_each_fault(const struct link_view *view,
			  void (*fn)(void *arg, const struct link_fault *fault), void *arg);

/* Returns whether @member says that its Kubo does not answer. */
bool link_view_lacks_kubo(const struct link_view *view, const struct peerid *member);

/* Returns a new JSON list with the IDs of @member and of the members connected to it.
 *
 * A link report names only missing connections, so the function starts with a set of candidates and
 * removes each candidate that is not connected to @member. The candidates are:
 * - all members in the snapshot, if @member has sent a complete link report;
 * - the members in @peers, if the link report of @member is absent or truncated.
 *
 * @peers is a JSON list of peer IDs, and may be NULL. The caller takes it from the ID document of
 * @member (its description of itself), which lists the members that @member considers alive.
 *
 * Must not be called from a callback of cluster_each_member or cluster_find_member. */
json_t *link_view_connected(const struct link_view *view, const struct peerid *member,
			    const json_t *peers);

/* Returns whether a closed port keeps this peer and a running member apart. Only then does it do
 * harm that other peers cannot dial this one, as behind NAT. */
bool link_view_is_apart(const struct cluster *cluster);

/* Reports the unreachable ports. */
void link_view_problems(const struct cluster *cluster, struct problems *problems);
