/*
 * Writes the JSON lines of status/errors and status/missing.
 *
 * The module has no state. Any thread may call it.
 */
#pragma once

#include "store/store.h"
#include "types/cid.h"
#include "types/peerid.h"
#include "types/pin.h"
#include "util/buf.h"

struct cluster;

/* A pin or an unpin that one peer has not finished. The texts are borrowed. */
struct status_line {
	const struct cid *cid;
	const struct peerid *peer;
	struct pin_text peername, name, error;
	enum status status;
	int64_t since_ns, retry_ns; /* Unix times. 0 is written as an empty text. */
	uint32_t attempts;
	bool is_earlier_version;
};

/* Appends @line to @out. Returns 0 or -errno. */
int status_lines_add(const struct status_line *line, struct buf *out);

/* Appends a line that gives @error for all copies of @peer. @remedy says what to do, and is NULL if
 * @error does. Returns 0 or -errno. */
int status_lines_add_peer(const struct cluster *cluster, const struct peerid *peer,
			  const char *error, const char *remedy, struct buf *out);

/* Works like status_lines_add_peer, for a line that is about no single pin or peer. */
int status_lines_add_general(const char *error, const char *remedy, struct buf *out);

/* Appends the line that the copies could not be checked, because of @reason. Returns 0 or
 * -errno. */
int status_lines_add_unknown(const char *reason, struct buf *out);

/* Appends up to @max lines for the pins whose status on this peer has its bit (1 << status) in
 * @statuses. Sets *ret_unlisted to the number of further such pins. Returns 0 or -errno. */
int status_lines_add_own(const struct cluster *cluster, const struct store_txn *txn,
			 uint32_t statuses, uint64_t max, struct buf *out, uint64_t *ret_unlisted);
