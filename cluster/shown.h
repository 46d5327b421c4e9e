/*
 * The state of the peer and its pins, as the mount and the HTTP interfaces show it. Part of
 * cluster/cluster.h. Any thread.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "store/store.h"
#include "types/cid.h"
#include "types/metric.h"
#include "types/rpc_types.h"
#include "util/buf.h"
#include "util/err.h"

struct cluster;

/* The pins in each status on this peer. A pin that is being pinned is queued only in the store. */
void cluster_count_pins(const struct cluster *c, const struct store_txn *t,
			uint64_t ret[STATUS_NR]);
/* The same by the name of the status. Returns a new reference. */
json_t *cluster_status_counts(const struct cluster *c, const struct store_txn *t);

/* Appends all metrics of the peer in the text format of Prometheus: health/pinfs.prom, and GET
 * /metrics. @t is a view of the peer's store; @ready and @problems are what health/ shows. */
int cluster_write_prometheus(struct cluster *c, struct store_txn *t, bool ready,
			     const struct buf *problems, struct buf *out);

/*
 * The status of pins in pages of lines in the form of the reference's GlobalPinInfo. Without
 * replies of other members, peer_map has this peer only. One thread at a time.
 */
struct cluster_statuses;
struct cluster_replies;

/* @filter: bits of status_bit; 0: all pins. CIDs that have left the pinset are listed only if the
 * filter selects one of their statuses. */
int cluster_statuses_new(struct cluster *c, uint32_t filter, struct cluster_statuses **ret);
/* The same with the replies of CLUSTER_STATUSES for this filter, which it takes over. */
void cluster_statuses_join(struct cluster_statuses *s, struct cluster_replies *replies);
/* Only the replies of CLUSTER_RECOVER_ALL. Takes ownership of @replies. */
void cluster_statuses_of(struct cluster_statuses *s, struct cluster_replies *replies);
/* Appends lines of about @max bytes. 1: there may be more; 0: the list is complete; -errno. */
int cluster_statuses_next(struct cluster_statuses *s, size_t max, struct buf *out, struct err *e);
void cluster_statuses_free(void *statuses); /* may be NULL */
/* The line of one CID, which need not be pinned. Takes ownership of @replies, which may be NULL. */
int cluster_status_line(struct cluster *c, const struct cid *cid, struct cluster_replies *replies,
			struct buf *out, struct err *e);

/*
 * The status of one pin in the cluster. The replies are those of CLUSTER_STATUSES.
 */
struct pin;
struct pin_row;
struct store_txn;

#define CLUSTER_REASON_MAX 512

/*
 * The statuses of the pin on the peers that are to hold it, as bits 1 << enum status in
 * *ret_statuses. STATUS_UNDEFINED: the reply of a member does not mention the pin. @replies may be
 * NULL: then this peer's status counts alone. @pin is the value of @row. @reason gets the first
 * error, after the name of its peer, or ""; it may be NULL.
 */
int cluster_holders(const struct cluster *c, const struct store_txn *t, const struct pin_row *row,
		    const struct pin *pin, struct cluster_replies *replies, uint32_t *ret_statuses,
		    char reason[CLUSTER_REASON_MAX]);

struct cluster_copies {
	unsigned present; /* complete, on members that are up */
	unsigned wanted;  /* 0: not one number */
	bool too_few;     /* fewer than replication_factor_min */
};
/* @replies: those about this pin, or about the unfinished pins of all members. NULL: this peer
 * counts alone. */
int cluster_copies(const struct cluster *c, const struct store_txn *t, const struct pin_row *row,
		   const struct pin *pin, struct cluster_replies *replies,
		   struct cluster_copies *ret);
/* The same for a name in files/, whose wanted copies include the peers that are down. */
int cluster_folder_copies(struct cluster *c, const struct store_txn *t, const struct pin_row *row,
			  const struct pin *pin, struct cluster_replies *replies,
			  struct cluster_copies *ret);
