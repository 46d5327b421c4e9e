/*
 * What a query says of pins: their options, the parameters of POST /add, and filters. Pure
 * functions. Source: ipfs-cluster 1.1.6 api/types.go, PinOptions.FromQuery.
 */
#pragma once

#include <stdbool.h>

#include "cluster/context/request.h"
#include "http/request.h"
#include "ipfs/kubo_add.h"
#include "util/err.h"

/* Sets the pin (which copies the strings), the keys and the mode of @item, and, with add=true, that
 * it adds content, but not the CID.
 * -EINVAL: an option is invalid. Unlike in the reference, nothing is pinned then. */
int rest_pin_options(const struct http_query *q, struct cluster_item *item, struct err *e);

/* Appends what to tell a client about the content that @cr has added: which pins keep options that
 * differ from the given ones. Nothing if there are none. */
void rest_explain_added(const struct http_request *rq, const struct cluster_request *cr,
			struct buf *out);

/* The filters of listings: comma-separated lists, in which unknown entries are ignored if at least
 * one is known. Pure functions. Source: ipfs-cluster 1.1.6 api/types.go, PinTypeFromString and
 * TrackerStatusFromString. */

/* Returns the types of pins as bits 1 << enum pin_type. 0: none is known. @filter may be NULL. */
unsigned rest_read_types(const char *filter);
/* Returns the statuses as bits of status_bit; 0: all. False: none is known. @filter may be NULL. */
bool rest_read_statuses(const char *filter, uint32_t *ret);

/* ---- the parameters of POST /add. Source: ipfs-cluster 1.1.6 api/add.go, AddParamsFromQuery ----
 */

struct add_options {
	struct kubo_add_options kubo; /* borrows strings from the query; type is not set */
	bool no_pin;
	bool wrap;   /* puts everything into a new folder */
	bool local;  /* allocates the content to this peer, unless user-allocations are given */
	bool stream; /* one value per line; false: a single JSON array */
};

/* -EINVAL: an invalid value. -EOPNOTSUPP: one that the reference notices only when it adds. */
int add_options_read(const struct http_query *q, struct add_options *ret, struct err *e);
