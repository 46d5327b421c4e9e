/*
 * Parses what clients of the Pinning Service API send: the query of GET /pins, and the Pin object
 * in the body of a POST. Pure functions.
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
#define PINSVC_LIMIT_MAX 1000 /* pins per page; higher limits are reduced to this */
#define PINSVC_NAME_MAX 255   /* characters */

enum pinsvc_status {
	PINSVC_QUEUED,
	PINSVC_PINNING,
	PINSVC_PINNED,
	PINSVC_FAILED,
	PINSVC_STATUS_NR
};
#define PINSVC_ALL ((1u << PINSVC_STATUS_NR) - 1)

extern const char *const pinsvc_status_names[PINSVC_STATUS_NR];

enum pinsvc_match {
	PINSVC_EXACT,
	PINSVC_IEXACT,
	PINSVC_PARTIAL,
	PINSVC_IPARTIAL
};

/* The creation time of a pin in this API. Clients use it to request the next page, and some keep
 * only its milliseconds, so these must be unique. But the pinset stores whole seconds, in which any
 * number of pins can be created. So the fraction of the second encodes the serial of the pin: its
 * digits to the base 999, the lowest first, each plus one, are the milli-, micro- and nanoseconds.
 * If pins of one second have more than 999 serials, those after them are in the next second, and so
 * on for PINSVC_AHEAD_MAX_S. A new pin takes two to four serials. */
#define PINSVC_AHEAD_MAX_S 30

struct pinsvc_time {
	bool given;
	int64_t s;
	uint32_t ns;
};

/* -EINVAL: not an RFC 3339 time. */
int pinsvc_time_parse(const char *s, struct pinsvc_time *ret);
struct pinsvc_time pinsvc_time_of(const struct store_txn *t, const struct pin_row *row);

/* Sets @ret, which is 0 before, to the serial of the pin with this creation time; there is none for
 * an ordinary time. 1: call it again with a new transaction; *next is 0 at first. -EINVAL: the time
 * was rounded, and several pins match. */
int pinsvc_time_find(const struct store_txn *t, const struct pinsvc_time *at, uint64_t *next,
		     uint64_t *ret, struct err *e);

struct pinsvc_query {
	struct cid *cids; /* NULL: any CID */
	size_t n_cids;
	const char *name; /* NULL: any */
	enum pinsvc_match match;
	unsigned statuses; /* bits 1 << enum pinsvc_status */
	struct pinsvc_time before, after;
	unsigned limit;
	json_t *meta; /* an object with strings as values, or NULL */

	/* private: for comparisons that ignore case */
	bool any_case;
	struct buf folded, other; /* @name and the name of a pin */
};

/* @ret borrows strings from @q. Call pinsvc_query_clear even after a failure. */
int pinsvc_query_read(const struct http_query *q, struct pinsvc_query *ret, struct err *e);
void pinsvc_query_clear(struct pinsvc_query *q);
/* Compares name and metadata. */
bool pinsvc_query_match(struct pinsvc_query *q, const struct pin *pin);

/* Parses a Pin object into @item, whose pin is initialised. -EINVAL, -ENOMEM. */
int pinsvc_pin_read(const void *p, size_t n, struct cluster_item *item, struct err *e);
