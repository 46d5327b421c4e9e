/* Shared by links.c (the members and the report) and links_kubo.c (the calls to Kubo). */
#pragma once

#include "cluster/context/context.h"
#include "cluster/members/link_report.h"
#include "util/list.h"

#define LINKS_MAX 1024 /* A further member replaces the one that was heard least recently. */

struct link_call;

struct member_link {
	struct list item; /* It is in links.all, where the member that was heard last is last. */
	struct peerid peer;
	int64_t heard_ms;
	bool is_trusted;
	bool gives_reports; /* Its pings have a report, so it dials as early as this peer. */
	struct outage outages[LINK_KINDS];
	struct multiaddr from; /* Its peer was last connected from here. It is empty before. */
	unsigned peer_dials;   /* So many ticks will still dial its peer. */

	/* The following fields describe its Kubo. */
	struct peerid node;          /* The ID is empty while it is unknown. */
	struct buf of_ping, of_id;   /* These are its addresses, as struct multiaddr. */
	bool is_down;                /* The member has said that its Kubo does not answer. */
	bool is_connected;           /* Our Kubo is connected to it. */
	bool is_early;               /* That connection may be older than our Kubo's Bitswap. */
	bool has_news;               /* It has started or moved since the last dial began. */
	bool is_doubted;             /* The member has said that the connection is missing. */
	int64_t failing_ms;          /* Dials have failed since then. It is 0 if none has. */
	int64_t called_ms, again_ms; /* The last call began then, and the next dial is due then. */
	struct link_call *call;      /* This dial or test of the connection is running. */
};

struct links {
	struct list all;
	size_t n;

	/* The following fields describe the Kubo of this peer. */
	struct kubo_ask poll; /* It is asked for its connections while poll.call is set. */
	int64_t poll_ms;      /* The next such request is due then. */
	bool is_silent;       /* The last one has failed. */
	bool is_poll_wanted;  /* It is asked once, even if no member is known. */
	bool has_answered;    /* It has named its connections since it became available. */
	struct peerid *early; /* Its first answer named these nodes, which have no link yet. */
	size_t n_early;
	unsigned calls; /* So many link_calls are running. */
	struct peerid node;
	struct buf addresses; /* The last tick found this text in tracker_kubo.addresses. */

	struct link_report published; /* The last ping had this report. */
	int64_t published_ms;
	bool is_ping_due; /* Kubo has changed since the last ping. */
};

/* Returns whether this peer connects its Kubo to the node of @link. */
bool links_is_dialled(const struct cluster *c, const struct member_link *link);
/* Appends the addresses at which the node of @link is dialled, as struct multiaddr. */
void links_candidates(const struct member_link *link, struct buf *out);
/* Starts the calls that are due. */
void links_call_kubo(struct cluster *c);
/* Cancels the call of @link, if it has one. Its result is ignored. */
void links_cancel(struct member_link *link);
