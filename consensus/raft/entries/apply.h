/*
 * A queue that applies committed log entries and snapshots to the store. The store's writer thread
 * applies them in log order, several entries per transaction.
 *
 * All functions except apply_wait run on the loop thread. The store must outlive the queue.
 */
#pragma once

#include <uv.h>

#include "consensus/raft/entries/fsm.h"
#include "store/store.h"

struct apply;

/* The callbacks of the apply queue. They run on the loop thread, in log order. */
struct apply_events {
	/* Reports that the entry at @index was applied. @report tells what the entry has changed
	 * (fsm.h), and is valid during the call. */
	void (*applied)(void *arg, uint64_t index, struct fsm_report *report);
	/* Reports that a snapshot was loaded. @changed is false if the store had already applied
	 * all entries of the snapshot. */
	void (*loaded)(void *arg, bool changed);
	/* With a negative @status, reports that applying has failed and will be retried. With
	 * @status 0, reports that a retry has succeeded. A damaged snapshot (-EBADMSG) is not
	 * retried, and blocks all later entries. */
	void (*stuck)(void *arg, int status, const char *why);
	void *arg;
	/* This peer's ID in libraft. The queue uses it to recognise the entries that other peers
	 * have proposed. Only the reports of those entries contain lines for the audit log
	 * (fsm_report.record). */
	uint64_t self;
};

/* Creates an empty queue, and copies @events. Returns 0 or -ENOMEM. */
int apply_new(struct store *store, uv_loop_t *loop, const struct apply_events *events,
	      struct apply **ret);

/* Queues a copy of the committed @entry of @n bytes. Returns 0 or -ENOMEM.
 *
 * @here is true if this peer has already written the entry to its own log. It can be false, because
 * the other members can commit an entry before this peer has written it. The queue saves in the
 * store the highest @index for which @here was true. If the log ends before that index when the
 * peer starts again, the peer knows that its log has lost entries. */
int apply_entry(struct apply *apply, uint64_t index, uint64_t term, bool here, const void *entry,
		size_t n);

/* Queues a snapshot (image.h) that will replace the pinset. The snapshot is skipped if the store
 * has already applied all entries that it covers. @data must come from raft_malloc. Returns 0 and
 * takes ownership of @data, or returns -ENOMEM. */
int apply_image(struct apply *apply, void *data, size_t n);

/* If @may is true, the queue may delay entries briefly (BATCH_MS in apply.c), so that more of them
 * share a transaction. Pass false while a pin or unpin of this peer is in progress. Such an
 * operation completes only when its entry is applied, so the delay would slow it down. */
void apply_allow_batching(struct apply *apply, bool may);

/* Returns whether the caller should hold back further entries, because too many bytes are queued or
 * applying has failed. */
bool apply_is_full(const struct apply *apply);

/* Returns whether nothing is queued or being applied. */
bool apply_is_idle(const struct apply *apply);

/* Blocks until everything that was queued so far is in the store. Neither the loop thread nor the
 * writer thread may call it. Returns 0, or -ECANCELED after apply_interrupt. */
int apply_wait(struct apply *apply);

/* Cancels all calls of apply_wait and the loading of a snapshot, in preparation for apply_close. */
void apply_interrupt(struct apply *apply);

/* Frees the queue asynchronously, and then calls @closed. No thread may still be in apply_wait.
 * Queued entries are dropped; the next start reads them from the log. */
void apply_close(struct apply *apply, void (*closed)(void *arg), void *arg);
