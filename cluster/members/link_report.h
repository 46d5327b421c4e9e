/*
 * The part of a ping in which its sender says to which live members it has no connection. See
 * "Metrics" in docs/formats.md. Pure functions.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "cluster/members/link_state.h"
#include "types/peerid.h"

#define LINK_REPORT_MAX 8 /* A ping names at most so many members. */

enum link_kind {
	LINK_CLUSTER, /* This connection is between two peers. */
	LINK_KUBO,    /* This one is between their Kubo nodes. */
	LINK_KINDS
};

struct link_gap {
	struct peerid peer;
	bool is_missing[LINK_KINDS];
	/* These are host and port that cannot be reached, or "" while no port is blamed. */
	char place[LINK_KINDS][LINK_PLACE_MAX];
};

struct link_report {
	bool is_given;   /* The sender reports such things. Go peers and earlier releases do not. */
	bool is_kubo_up; /* Its Kubo answers. */
	bool has_more;   /* Further members were left out. */
	size_t n;
	struct link_gap gaps[LINK_REPORT_MAX];
};

/* Adds @gap, or sets has_more if the report is full. */
void link_report_add(struct link_report *report, const struct link_gap *gap);
/* Returns the entry of @peer, or NULL. */
const struct link_gap *link_report_find(const struct link_report *report,
					const struct peerid *peer);
/* Returns whether the report names all members to which its sender has no connection. */
bool link_report_is_complete(const struct link_report *report);
/* Returns whether the members @a and @b, which have sent these reports, count as connected: neither
 * says otherwise, and a report that leaves members out is backed by a complete one. */
bool link_report_allows(const struct link_report *of_a, const struct peerid *a,
			const struct link_report *of_b, const struct peerid *b);
/* Adds the keys to @ping, with as many members as keep its text within @bytes_max. -ENOMEM. */
int link_report_write(const struct link_report *report, size_t bytes_max, json_t *ping);
/* Reads the keys of @ping, which may be NULL. Invalid entries are left out. */
void link_report_read(const json_t *ping, struct link_report *ret);
