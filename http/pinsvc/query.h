/*
 * Parses what clients of the Pinning Service API send: the query of GET /pins, and the Pin object
 * in the body of a POST. The functions keep no state, and any thread may call them.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "cluster/context/request.h"
#include "http/uri.h"
#include "store/pinset.h"
#include "util/err.h"

#define PINSVC_LIMIT_DEFAULT 10
#define PINSVC_LIMIT_MAX 1000 /* maximum pins per page; larger requests are capped */
#define PINSVC_NAME_MAX 255   /* maximum length of a pin's name, in Unicode characters */

enum pinsvc_status {
	PINSVC_QUEUED,
	PINSVC_PINNING,
	PINSVC_PINNED,
	PINSVC_FAILED,
	PINSVC_STATUS_NR
};

#define PINSVC_ALL ((1u << PINSVC_STATUS_NR) - 1) /* mask with all statuses */

extern const char *const pinsvc_status_names[PINSVC_STATUS_NR];

/* How the name in a query is compared. IEXACT and IPARTIAL ignore case. */
enum pinsvc_match {
	PINSVC_EXACT,
	PINSVC_IEXACT,
	PINSVC_PARTIAL,
	PINSVC_IPARTIAL
};

/* To keep creation times unique, the API reports some pins with a later second than the one in
 * which they were created, as explained at struct pinsvc_time. This is the maximum shift, in
 * seconds. */
#define PINSVC_AHEAD_MAX_S 30

/*
 * The creation time of a pin in this API. Clients use it as the cursor for the next page, and some
 * keep only milliseconds, so times must be unique to the millisecond.
 *
 * The pinset stores only whole seconds, so the fraction is made from the pin's serial, its sequence
 * number in the store:
 *  1. Take the three lowest digits of the serial in base 999, lowest first. For example, the serial
 *     2003 is 5 + 2 * 999, so its digits are 5, 2, 0.
 *  2. Add one to each digit: 6, 3, 1.
 *  3. Use the results as milli-, micro- and nanoseconds: the fraction is .006003001.
 *
 * As the serial grows, the milliseconds count up to 999, and then wrap around to 1. So two pins
 * that were created in the same second could get the same millisecond. To prevent that, the API
 * reports the pins after a wraparound at least one second later than the pins before it.
 *
 * The store also uses serials for other records, so the serials of successive pins are two to four
 * apart. A wraparound therefore occurs about every 250 to 500 new pins.
 */
struct pinsvc_time {
	bool given; /* false if the query has no such time */
	int64_t s;
	uint32_t ns;
};

/* Parses an RFC 3339 time, including its fraction. Returns 0 or -EINVAL. */
int pinsvc_time_parse(const char *text, struct pinsvc_time *ret);

/* Returns the creation time that the API reports for the pin in @row. */
struct pinsvc_time pinsvc_time_of(const struct store_txn *txn, const struct pin_row *row);

/*
 * Does one step of the search for the pin with the creation time @at. Set *ret and the cursor *next
 * to 0 before the first step. Returns:
 *  - 0 when done. *ret is the pin's serial, or still 0 if no pin matches.
 *  - 1 to be called again with a new transaction.
 *  - -EINVAL if several pins match, because the client has dropped digits of the fraction.
 */
int pinsvc_time_find(const struct store_txn *txn, const struct pinsvc_time *at, uint64_t *next,
		     uint64_t *ret, struct err *e);

/* The filters of GET /pins. */
struct pinsvc_query {
	struct cid *cids; /* the wanted CIDs; NULL matches any CID */
	size_t n_cids;
	const char *name; /* the wanted name; NULL matches any name */
	enum pinsvc_match match;
	unsigned statuses; /* the wanted statuses, as bits 1 << enum pinsvc_status */
	struct pinsvc_time before, after;
	unsigned limit;
	json_t *meta; /* a JSON object with the metadata that a pin must have, or NULL */

	/* private: for comparisons that ignore case */
	bool any_case;
	/* @folded is a case-folded copy of @name. @other is a case-folded copy of the name that
	 * is being compared with it. */
	struct buf folded, other;
};

/* Parses the parameters of GET /pins. @ret borrows strings from @params. Returns 0, -EINVAL or
 * -ENOMEM. Call pinsvc_query_clear even after a failure. */
int pinsvc_query_read(const struct http_query *params, struct pinsvc_query *ret, struct err *e);

/* Frees the memory that the query owns. */
void pinsvc_query_clear(struct pinsvc_query *query);

/* Returns whether the name and metadata of @pin match the query. Does not apply the other
 * filters. */
bool pinsvc_query_match(struct pinsvc_query *query, const struct pin *pin);

/* Parses the JSON Pin object of @n bytes at @data into @item, whose pin the caller has initialised.
 * Returns 0, -EINVAL or -ENOMEM. */
int pinsvc_pin_read(const void *data, size_t n, struct cluster_item *item, struct err *e);
