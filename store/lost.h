/*
 * A pin is lost if its row was damaged, and no file of this peer had its value. The row then stays
 * as an unreadable one, whose value is a struct lost_value. So listings and dumps omit the pin, no
 * unpin is queued, and the next change of the CID replaces the row.
 *
 * Any thread may read; only the writer thread writes.
 */
#pragma once

#include "store/pinset.h"

#define LOST_MAGIC "\0lost\0\0" /* No protobuf message begins with a zero byte. */

struct lost_value {
	char magic[8];
	int64_t lost_ms; /* The Unix time of the loss. */
	/* The stored checksum of the body, and that of the damaged row's body. The right value has
	 * one of them. Both are 0 if the row was not sealed. */
	uint32_t stored_sum, actual_sum;
};

struct lost_pin {
	uint64_t serial;
	int64_t lost_ms;
	struct cid cid; /* It is undefined if the damage has destroyed the CID too. */
};

/* Advances *@pin to the next lost pin that this process has come across. Start with the serial 0.
 * Returns 0, or -ENOENT at the end, where the serial is 0 again. */
int lost_next(const struct store_txn *txn, struct lost_pin *pin);

/* Returns whether @row, which pinset_raw has read, is that of a lost pin. */
bool lost_is_row(const struct pin_row *row);

/* Returns whether the pin of @cid is lost. */
bool lost_has(const struct store_txn *txn, const struct cid *cid);

/* Gives the lost pin of @cid the @len bytes at @value, which another peer has sent. Returns 0,
 * -ENOENT if the pin is not lost, -ESTALE if it had another value, or another -errno. */
int lost_restore(struct store_txn *txn, const struct cid *cid, const uint8_t *value, size_t len);

/* Says how a raft peer must treat its lost pins, of which the other members have the values. */
enum lost_policy {
	LOST_ALONE,     /* There is no other member. */
	LOST_AWAITED,   /* This peer proposes no change of such a pin, and takes no snapshot. */
	LOST_DISMISSED, /* A user does without the pins, so snapshots may lack them. */
};

/* Says whether there are other raft members. The engine calls this as soon as it knows them, which
 * is before it can receive an entry. Any thread may call it. */
void lost_set_shared(struct store *store, bool is_shared);

/* Says whether a user has dismissed the report of each lost pin. Any thread may call it. */
void lost_set_dismissed(struct store *store, bool is_dismissed);

/* Returns the policy of the store of @txn. */
enum lost_policy lost_get_policy(const struct store_txn *txn);

struct stored_row;

/* Returns whether the undamaged @row is that of a lost pin, and then remembers it for lost_next.
 * Only store/ calls this function. */
bool lost_note(const struct store_txn *txn, const struct stored_row *row);
