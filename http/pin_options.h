/*
 * Parses the query parameters of the REST API that concern pins: pin options, filters of listings,
 * and the parameters of POST /add. The functions keep no state.
 *
 * Source: ipfs-cluster 1.1.6 api/types.go (PinOptions.FromQuery, PinTypeFromString,
 * TrackerStatusFromString) and api/add.go (AddParamsFromQuery).
 */
#pragma once

#include <stdbool.h>

#include "cluster/context/request.h"
#include "http/request.h"
#include "ipfs/kubo_add.h"
#include "util/err.h"

/*
 * Parses the pin options in @query into @item, which describes one pin in a request to the
 * cluster. Also records in item->keys which options were given. Copies the strings. The caller
 * sets the CID.
 *
 * Returns 0, -ENOMEM, or -EINVAL if an option is invalid. Unlike ipfs-cluster-service, pinfs
 * pins nothing if an option is invalid.
 */
int rest_pin_options(const struct http_query *query, struct cluster_item *item, struct err *e);

/*
 * Appends a warning that tells the client which of its requested pin options were not applied.
 * The client has added content, as with POST /add, and @change is the finished cluster request that
 * has pinned this content.
 *
 * If added content is already pinned, the peer applies only the options that extend the existing
 * pin. For example, it applies a later expiry or more copies, but not an earlier expiry.
 *
 * The warning describes the first few affected pins, and ends with "and N more" if there are
 * others. Appends nothing if no pin is affected.
 */
void rest_explain_added(const struct http_request *rq, const struct cluster_request *change,
			struct buf *out);

/* ---- filters: comma-separated lists, in which unknown entries are ignored ---- */

/* Parses a filter of pin types. Returns a mask with the bits 1 << enum pin_type: all bits if
 * @filter is NULL or empty, and 0 if it names no known type. */
unsigned rest_read_types(const char *filter);

/* Parses a filter of statuses into a mask with the bits 1 << enum status. A NULL or empty
 * @filter gives 0, which means all statuses. Returns false if the filter has only unknown names. */
bool rest_read_statuses(const char *filter, uint32_t *ret);

/* ---- the parameters of POST /add ---- */

struct add_options {
	/* The options for Kubo, whose strings point into the query. The caller sets kubo.type to
	 * the Content-Type of the request. */
	struct kubo_add_options kubo;
	bool no_pin;
	bool wrap; /* wrap all uploaded files in a new folder */
	/* Prefer this peer when choosing the peers that store the content. Ignored if the client
	 * names its preferred peers with the parameter "user-allocations". */
	bool local;
	bool stream; /* reply with one JSON value per line, instead of a single array */
};

/* Parses the parameters of POST /add. Returns 0, -EINVAL for an invalid value, or -EOPNOTSUPP for
 * an unknown CID version. That case has its own code because ipfs-cluster-service reports it as a
 * failure to add the content, not as an invalid parameter. */
int add_options_read(const struct http_query *query, struct add_options *ret, struct err *e);
