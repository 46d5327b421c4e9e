/*
 * The status of each pin on this peer, and the CIDs that are to be unpinned in Kubo. Both survive a
 * crash, so that no pin or unpin is lost.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/store.h"
#include "types/cid.h"

#define STATUS_ERROR_MAX 512 /* bytes of an error text; longer texts are truncated */

/* The rank orders pins within a queue. 0: requested just now. */
#define RANK_LATE 1   /* all other pins */
#define RANK_FAILED 2 /* other pins that have failed before */

struct status_row {
	enum status status;
	uint8_t rank; /* rank within the status, see above */
	bool held;    /* Kubo has pinned the content for an earlier value of the pin */
	/* This peer could not pin the content, and gave its place to another one. Stays set until
	 * the content is pinned here. */
	bool passed_on;
	uint32_t attempts;
	int64_t since_ns;  /* Unix time of the last change */
	int64_t retry_s;   /* Unix time of the next attempt; 0: none is planned */
	const char *error; /* valid until the transaction ends */
	size_t error_len;
};

/* A position in the list of one status. Starts with all fields zero. */
struct status_place {
	uint8_t rank;
	uint64_t serial;
};

int status_get(const struct store_txn *t, uint64_t serial, struct status_row *ret);
/* Returns the next pin with that status after @place, and advances @place. -ENOENT at the end. */
int status_next(const struct store_txn *t, enum status status, struct status_place *place);
/* The same in the other direction, and only within the rank of @place. */
int status_before(const struct store_txn *t, enum status status, struct status_place *place);

int status_put(struct store_txn *t, uint64_t serial, const struct status_row *row);
int status_del(struct store_txn *t, uint64_t serial);

/* Delay of an unpin, so that a file which is deleted and created again is not unpinned in
 * between, on any peer. ipfs-cluster-ctl expects the result after one second. */
#define UNPIN_DELAY_NS 500000000LL
/* Due when the operation that added the entry has ended, or after a restart. */
#define UNPIN_UPLOAD_NS INT64_MAX
/* Due at once, even if a pin that is being fetched could use the blocks: a user has asked for it.
 */
#define UNPIN_RELEASED_NS 1

struct unpin_row {
	uint64_t sequence;
	int64_t due_ns; /* earliest Unix time of the unpin, or one of the last two values */
	uint32_t attempts;
	int64_t since_ns;
	struct cid cid;
	char error[STATUS_ERROR_MAX];
};

int unpin_next(const struct store_txn *t, uint64_t after, struct unpin_row *ret);
/* Finds the row of @cid, even if it is pinned again. -ENOENT: none. If the list has no index, only
 * its first 1024 rows are searched. */
int unpin_find(const struct store_txn *t, const struct cid *cid, struct unpin_row *ret);
int unpin_add(struct store_txn *t, const uint8_t *cid, size_t n, int64_t due_ns);
int unpin_put(struct store_txn *t, const struct unpin_row *row);
int unpin_del(struct store_txn *t, uint64_t sequence);
int unpin_count(const struct store_txn *t, uint64_t *ret);
