/*
 * The replicated state machine: applies committed entries (entry.h) to the store, with the same
 * result on every peer. The applied index is the log index of the last applied entry. It is written
 * in the same transaction as the entry's changes, so each entry is applied exactly once.
 *
 * Entries are applied on the store's writer thread. Each entry yields a report, which the caller
 * owns and uses to complete the operations that wait for the entry.
 *
 * Source: "Entries of the raft log" in docs/dev/formats.md.
 */
#pragma once

#include "consensus/raft/entries/entry.h"
#include "store/store.h"

/* The result of one operation of an entry. */
enum fsm_outcome {
	FSM_APPLIED,
	/* The operation had no effect. The cause depends on the entry:
	 * - In ENTRY_CHANGES, one of the operation's pins has changed since the operation was
	 *   proposed.
	 * - In an import or a large batch, the entry does not continue the parts received so far,
	 *   for example because a part is missing. */
	FSM_STALE,
};

/* A pin that an entry has set or removed. */
struct fsm_change {
	struct cid cid;
	bool unpin;
	/* The number of the pin's row in the store. After an unpin, the number that the row had. */
	uint64_t serial;
	uint32_t operation; /* The position in the entry of the operation that made this change. */
};

/* The result of applying one entry. The caller zeroes it first, and frees its contents with
 * fsm_report_clear. */
struct fsm_report {
	struct entry_head head;
	/* The entry was skipped because the store had already applied it, for example before a
	 * restart. Only @revision_before is set. */
	bool seen;
	/* The entry was skipped as a duplicate or a late arrival: an entry from the same peer with
	 * an equal or higher sequence number was applied before. */
	bool overtaken;
	/* Every peer skips the entry, because it is damaged or has a newer format. */
	bool malformed;
	/* The entry is an ENTRY_COMMIT that has applied an import or a large batch. Any pin may
	 * have changed, and @changes is empty. */
	bool unlisted;
	/* The pinset's change counter (store_info.revision) just before the entry was applied. The
	 * peer that proposed the entry compares it with the counter's value at the time when that
	 * peer built the entry. If both are equal, the pinset has not changed in between. */
	uint64_t revision_before;
	/* For an ENTRY_CHANGES, one enum fsm_outcome for each operation. An entry of any other kind
	 * has a single outcome. */
	uint8_t *outcomes;
	uint32_t n_outcomes;
	struct fsm_change *changes; /* The changes that were applied. */
	uint32_t n_changes;
	/* For the audit log: a line of JSON for each change, with the pin before and after. It is
	 * filled only if the caller passes this buffer to pinset_record before applying the
	 * entry. */
	struct buf record;
};

/* Frees the contents of the report and zeroes it. */
void fsm_report_clear(struct fsm_report *report);

/* Applies the encoded @entry, which has @index and @term in the log, within the transaction @txn.
 * Returns 0 or -errno. After an error, the caller must abort @txn, and retry this entry before any
 * later one. */
int fsm_apply(struct store_txn *txn, uint64_t index, uint64_t term, const void *entry, size_t n,
	      struct fsm_report *ret);

/* Returns whether the entry is an ENTRY_COMMIT, which completes an import or a large batch. Such an
 * entry takes several transactions, so it needs fsm_run in place of fsm_apply. */
bool fsm_is_job(const void *entry, size_t n);

/* Applies an ENTRY_COMMIT in several transactions, of which the last one sets the applied index.
 * Call it on the store's writer thread, outside a transaction; store_submit_job runs a callback in
 * that way. After a crash, call it again with the same @index. Returns 0 or -errno. */
int fsm_run(struct store *store, uint64_t index, uint64_t term, const void *entry, size_t n,
	    struct fsm_report *ret, struct err *e);

struct consensus_op;

/* Adds the operation @op to an @entry that this peer will propose:
 * 1. Calls op->decide to compute the changes (pins and unpins).
 * 2. Appends the changes to @entry.
 * 3. Applies the changes to @txn, so that the next operation sees them. The caller aborts @txn
 *    after the last operation, because the changes count only once raft commits the entry.
 * Returns:
 * - 1 if the function has appended changes.
 * - 0 if @op changes nothing.
 * - 0, with -errno in op->status, if op->decide refuses @op or the changes do not fit into @entry.
 * - -errno after any other failure. */
int fsm_dry_run(struct store_txn *txn, struct consensus_op *op, struct buf *entry);
