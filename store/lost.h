/*
 * A pin is lost if its row was damaged, and no file of this peer had its value. The row then stays
 * as an unreadable one, whose value is a struct lost_value. So listings and dumps omit the pin, no
 * unpin is queued, and the next change of the CID replaces the row, also in an earlier release.
 *
 * Any thread may read; only the writer thread writes.
 */
#pragma once

#include "store/pinset.h"

#define LOST_MAGIC "\0lost\0\0" /* No protobuf message begins with a zero byte. */

struct lost_value {
	char magic[8];
	int64_t lost_ms;  /* The Unix time of the loss. */
	uint32_t body;    /* The checksum of the CID and the right value, if @has_sum is 1. */
	uint32_t has_sum; /* It is 0 if the row was not sealed. */
};

struct lost_pin {
	uint64_t serial;
	int64_t lost_ms;
	struct cid cid; /* It is undefined if the damage has destroyed the CID too. */
};

/* Advances *@pin to the next lost pin that this process has come across. Start with the serial 0.
 * Returns 0, or -ENOENT at the end, where the serial is 0 again. */
int lost_next(const struct store_txn *txn, struct lost_pin *pin);

/* Returns whether the pin of @cid is lost. */
bool lost_has(const struct store_txn *txn, const struct cid *cid);

/* Gives the lost pin of @cid the @len bytes at @value, which another peer has sent. Returns 0,
 * -ENOENT if the pin is not lost, -ESTALE if it had another value, or another -errno. */
int lost_restore(struct store_txn *txn, const struct cid *cid, const uint8_t *value, size_t len);

struct stored_row;

/* Returns whether the undamaged @row is that of a lost pin, and then remembers it for lost_next.
 * Only store/ calls this function. */
bool lost_note(const struct store_txn *txn, const struct stored_row *row);
