/*
 * The pin tracker makes Kubo pin what the pinset allocates to this peer, and records the status of
 * each pin. The tracker's queue consists of the pins with the status pin_queued, and the list of
 * unpins (the unpin queue of store/status.h). Both are in the store, so the queue survives a crash,
 * and memory does not grow with the pinset. Call the functions on the loop's thread, except where
 * noted. A tracker borrows all that its options point to until it is closed.
 *
 * This header, kubo.h, scrub.h and space.h are the interface. The code has five parts, from the
 * lowest to the highest. Each file calls only files that tracker/meson.build lists before it.
 *   core/        What is the state of a copy? All parts share it.
 *   reconcile/   Does Kubo pin what it must?
 *   space/       Is there room?
 *   scrub/       Are the bytes right?
 *   queue/       What is pinned or unpinned next?
 * tracker.c starts and closes the parts, and passes events to them. To follow a pin, read
 * queue/queue.c, queue/attempt.c and core/results.c.
 *
 * Terms, which cluster/ uses too:
 *   serial     the number that identifies a pin in this peer's store
 *   operation  one attempt to pin, check or unpin a CID (ops.h has its states)
 *   round      one comparison of the whole pinset with the pins that Kubo has
 *   hold       a peer holds a copy of each pin that is allocated to it, unless its standing or
 *              its choice says otherwise (types/versions/choice_set.h)
 *   keep       this peer keeps a CID while Kubo must still pin it, for any reason (keep.h)
 *   rank       the priority of a pin in the queue
 *   handover   describes a copy of a pin that is allocated to other peers. This peer keeps the
 *              copy until those peers have the content
 *   released   a former handover copy that this peer no longer keeps. Kubo may unpin it
 *   uploading  Kubo pins the CID for a client that adds content (POST /add). The tracker does not
 *              unpin the CID during the upload. Afterwards, the CID stays pinned here only if its
 *              pin is allocated to this peer, or as a handover copy
 *   check      hashing the blocks of a copy. For a handover copy, and as OP_CHECK, the word also
 *              means asking Kubo whether it has the pin
 *   survey     a check that has reached its end, and has found holes (store/holes.h)
 *   base       a checked copy, whose blocks a fetch or a check of a similar one skips
 *   origins    the addresses, listed in a pin, of IPFS nodes that have its content
 *
 * Invariants, which are true between two callbacks of the loop:
 *   1. Each operation is in the list that belongs to its state, and each uncommitted result is
 *      counted in tracker_ops.n_uncommitted.
 *   2. An operation has a call to Kubo only in a running state, and always in those other than
 *      OP_VERIFYING.
 *   3. A pin, or an entry of the list of unpins, has at most one operation that is not obsolete
 *      (op.is_obsolete).
 *   4. An operation that pins a CID never runs together with one that unpins the same CID.
 *   5. While an operation is in OP_UNANSWERED (its call to Kubo got no answer), the tracker is
 *      checking whether Kubo is available.
 *   6. Each lane has between 1 and concurrent_pins slots. A lane is a group of operations, and its
 *      number of slots limits how many of them run at once (ops.h).
 *   7. The result `pinned` is committed only after a successful sync of Kubo's disk.
 *   8. Each pin that has failed, or that Kubo has lost, has a retry that is planned or due.
 *   9. A copy that is in doubt, or a version that was never checked, becomes `pinned` only by a
 *      check (verified.h).
 *  10. No operation that has yet to pin its CID has a base that is being unpinned.
 *  11. No unpin of a kept CID begins in Kubo, apart from the exceptions in keep.h.
 *  12. The tracker lets Kubo collect garbage only right after a successful restoration
 *      (restore_pins.h), and a check of the frames (partial_pin.h).
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "ipfs/kubo.h"
#include "store/status.h"
#include "store/store.h"
#include "tracker/config.h"
#include "types/peerid.h"
#include "types/problem.h"
#include "types/versions/choice_set.h"

/* The longest time that an unpin waits for changes of the pinset that other members have made, but
 * this peer has not received yet. The unpin waits because these changes may pin the CID again. An
 * upload that an earlier process has left waits without this limit. */
#define TRACKER_BEHIND_MS (10 * 60 * 1000)

/* The maximum number of concurrent calls that connect Kubo to the origins of pins. Each call can
 * take minutes. */
#define TRACKER_CONNECTS_MAX 64

/* Queuing retries, or comparing the pinset with Kubo, can change the states of many pins. Such work
 * is split into writes of at most this many pins. */
#define TRACKER_PAGE 500

struct pace;
struct tracker;

/* The most blocks in a struct block_question. */
#define TRACKER_QUESTION_MAX 256

/* A question of a fetch that makes no progress: which of its blocks are not worth waiting for? */
struct block_question {
	const struct cid *blocks;
	size_t n;
	/* The answer, which is false at first: each member lacks the block, or cannot be reached.
	 */
	bool is_unavailable[TRACKER_QUESTION_MAX];
	/* Reports the answer exactly once, also if the cluster is closing. */
	void (*done)(struct block_question *question);
};

/* The tracker's callbacks, which run on the loop's thread. Each may be NULL; a predicate that is
 * NULL counts as false. */
struct tracker_events {
	/* Reports the new status of a pin. @serial is 0 for a CID that is being unpinned. @error is
	 * empty, not NULL, if there is no error text. */
	void (*changed)(void *arg, const struct cid *cid, uint64_t serial, enum status status,
			const char *error);
	/* Reports that Kubo has become available, or unavailable for the reason @error. */
	void (*kubo)(void *arg, bool up, const char *error);
	/* Reports that Kubo's disk usage has been read: for the first time since Kubo became
	 * available, or after tracker_ask_repo. */
	void (*repo)(void *arg);
	/* Reports that Kubo has started or finished a pin, or has finished a garbage collection. */
	void (*worked)(void *arg);
	/* Returns whether Kubo pins @cid for a client's upload. An unpin of @cid then waits. */
	bool (*is_uploading)(void *arg, const struct cid *cid);
	/*
	 * Returns whether other members may have made changes of the pinset that this peer has not
	 * received yet. The tracker calls it before each unpin. If the result is true, the unpin
	 * waits, because these changes may pin the CID again. The result is also true while this
	 * peer is about to pin a part of a removed pin, such as a file that is still open.
	 *
	 * @started is true if the unpin was already queued when the tracker started. In that case,
	 * the callback also returns true if this peer has not heard from any other member since the
	 * start.
	 */
	bool (*is_behind)(void *arg, bool started);
	/* Returns whether a user has dismissed the problem about an event at this Unix time. */
	bool (*is_dismissed)(void *arg, enum problem_kind kind, int64_t time_ms);
	/* Returns whether Kubo is in a private IPFS network. */
	bool (*is_private)(void *arg);
	/* Asks the members @question, and returns true. It never calls question->done itself. */
	bool (*ask_for_blocks)(void *arg, struct block_question *question);
	/* Reports that a partial copy (store/holes.h) is new, has other holes, or is healed. */
	void (*holes_changed)(void *arg);
	/* Returns this peer's choice for @pin, which may be from a record unless it @is_in_pinset.
	 * Unlike the others, it runs on any thread. */
	enum choice (*choice_of)(void *arg, const struct pin *pin, bool is_in_pinset);
	void *arg;
};

struct tracker_options {
	struct store *store;
	uv_loop_t *loop;
	struct pace *pace; /* It may be NULL. */
	struct kubo *kubo;
	const struct kubo_config *kubo_config;
	const struct tracker_config *config;
	/* The interval of periodic rounds (0 disables them), and the longest delay of a retry. For
	 * retries, a value below 1 s, including 0, counts as 1 s. */
	int64_t pin_recover_interval_ms;
	struct peerid self;     /* The ID of this peer. */
	enum standing standing; /* tracker_set_standing changes the value later. */
	bool has_chosen; /* The stored statuses can stem from choices, or can contradict them. */
	struct tracker_events events;
};

/* Reports the problems of Kubo, its disk and its blocks. @tracker is NULL on an offline peer, whose
 * reads can still find damaged blocks. Any thread may call it. */
void tracker_problems(struct tracker *tracker, struct problems *problems);

/* Creates a tracker, which starts to work on the stored queue. Returns 0 or -ENOMEM. */
int tracker_new(const struct tracker_options *opt, struct tracker **ret, struct err *e);

/* Cancels the running calls to Kubo, whose pins stay queued. When all work has ended, frees the
 * tracker and calls @closed, which may be NULL. */
void tracker_close(struct tracker *tracker, void (*closed)(void *arg), void *arg);

/* Returns the text of the first violated invariant, or NULL if there is none. It reads all failed
 * pins, and is meant for tests. */
const char *tracker_check_invariants(const struct tracker *tracker);

/* ---- changes of the pinset ---- */

/* Tells the tracker that a pin was added, changed or queued again. Call it after the commit. */
void tracker_pin_put(struct tracker *tracker, uint64_t serial);

/* Tells the tracker that a pin was removed. Call it after the commit. */
void tracker_pin_del(struct tracker *tracker, const struct cid *cid, uint64_t serial);

/* Tells the tracker that any pin may have changed, as by an import. Call it after the commit. */
void tracker_pinset_replaced(struct tracker *tracker);

/*
 * Sets the standing of this peer. Unless that is STANDING_HOLDER, a pin for all peers normally gets
 * the status `remote`, as if it were allocated only to other peers. If the value changes, the
 * function requests a round, which adapts the stored statuses to the new value.
 *
 * The first call of this function makes the next round adapt the statuses even if the value does
 * not change, because the last run of pinfs may have used another value.
 */
void tracker_set_standing(struct tracker *tracker, enum standing standing);

/* Tells the tracker that tracker_events.choice_of now gives other answers. It cancels the attempts
 * that contradict them, and requests a round, which adapts the stored statuses. */
void tracker_note_choices(struct tracker *tracker);

/* A batch of changes to the store that can give the tracker work, such as unpins. The caller embeds
 * it, and keeps it valid until @done is called. */
struct tracker_batch {
	/* Makes the changes, on the writer's thread. */
	int (*fn)(struct store_txn *txn, struct tracker_batch *batch);
	/* Receives the result of @fn, or the error of the commit, on the loop's thread. */
	void (*done)(struct tracker_batch *batch, int status);

	/* private */
	struct tracker *tracker;
	struct store_batch batch;
};

/* Submits @batch to the store, and checks the queue for new work after the commit. Closing the
 * tracker waits for the batch. */
void tracker_submit(struct tracker *tracker, struct tracker_batch *batch);

/* ---- pins and unpins in progress ---- */

/* Returns whether an attempt to pin @serial is running, or its result is not committed yet. Users
 * then see the status `pinning` for a pin that is stored as queued. Any thread may call it. */
bool tracker_pinning(struct tracker *tracker, uint64_t serial);

/* Returns whether an attempt to unpin @cid is running, or its result is not committed yet. Users
 * then see the status `unpinning`. Any thread may call it. */
bool tracker_unpinning(struct tracker *tracker, const struct cid *cid);

/* Finds the lowest serial above @after for which tracker_pinning is true. Returns 0, or -ENOENT if
 * there is none. Any thread may call it. */
int tracker_next_pinning(struct tracker *tracker, uint64_t after, uint64_t *ret_serial);

/* Returns whether any pin that Kubo is fetching has received no content for 4 s. In a private IPFS
 * network, this suggests that the content is outside the network. The function ignores pins that
 * were made by writing to files/, because their content comes from members of the cluster. */
bool tracker_pins_wait(struct tracker *tracker);

/* The most pins of tracker_note_awaited. */
#define TRACKER_AWAITED_MAX 8

/* Records that another user of Kubo, such as a save, gets no content for these @n pins, or with 0,
 * that content arrives again. They count as stalled pins for two minutes after the last call, so
 * that a connection is also mended for the next attempt. Any thread may call it. */
void tracker_note_awaited(struct tracker *tracker, const struct cid *cids, size_t n);

/* Lists the pins that Kubo is fetching and that have made no progress for @ms. Skips the first
 * @skip of them, copies the CIDs of at most @max to @ret, and returns the number of those CIDs. */
size_t tracker_stalled_pins(struct tracker *tracker, int64_t ms, size_t skip, struct cid *ret,
			    size_t max);

/* Returns whether the pin of @cid is queued and was never pinned, so that only the entry of an
 * upload can say that Kubo has it. Any thread may call it. */
bool tracker_pin_is_untried(const struct store_txn *txn, const struct cid *cid);

/* Returns NULL if this peer may unpin in Kubo. With the setting unpin_disable, returns the error
 * text that each unpin shows with its status unpin_error. Any thread may call it. */
const char *tracker_unpin_refusal(const struct tracker *tracker);

/* What an attempt to pin is doing. */
enum transfer_step {
	TRANSFER_FETCHING,
	TRANSFER_CHECKING, /* Kubo has pinned the content, and pinfs hashes it. */
};

/* The progress of an attempt's present step. A number that is unknown is 0. */
struct tracker_transfer {
	enum transfer_step step;
	uint64_t bytes;      /* done; that includes blocks which Kubo had already */
	uint64_t bytes_left; /* At most this many follow, as far as the links tell. */
	uint64_t rate;       /* in bytes per second, during the last seconds */
};

/* Describes the running attempt to pin @serial. Returns false if there is none that fetches or
 * checks content. Any thread may call it. */
bool tracker_transfer(struct tracker *tracker, uint64_t serial, struct tracker_transfer *ret);

/* Sets @ret to the sums over all running attempts that fetch content. Any thread may call it. */
void tracker_transfer_total(struct tracker *tracker, struct tracker_transfer *ret);

/* ---- retries ---- */

/* Requests a round that compares all pins with Kubo, and also retries failed pins and unpins. */
void tracker_reconcile(struct tracker *tracker);

/*
 * Retries @cid, depending on its state:
 *   - A pin with the status `pinned`: checks that Kubo still has the pin.
 *   - A pin with a running call to Kubo: the call continues. A stored error status is reset to
 *     queued, so that users see `pinning` instead of the error.
 *   - Any other pin: puts the pin at the front of the queue.
 *   - A failed unpin: queues the unpin again.
 */
void tracker_recover(struct tracker *tracker, const struct cid *cid);

/* Restarts the running fetch of @cid, if there is one. Kubo continues to wait for a block that it
 * has imported meanwhile. */
void tracker_restart_fetch(struct tracker *tracker, const struct cid *cid);

/* Retries all partial copies (store/holes.h) within a second, because Kubo or a member has one of
 * their holes now. Any thread may call it. */
void tracker_retry_holes(struct tracker *tracker);

/* Restarts each pin/add that waits for a pin of which the remote damage (store/remote_damage.h) has
 * a partial copy, and retries such a pin if it has failed. Call it after the remote damage has
 * changed. */
void tracker_note_remote_damage(struct tracker *tracker);

/* A request to retry pins, with a completion callback. The caller embeds it, zeroes it before the
 * first use, and keeps it valid until @done is called. */
struct tracker_recovery {
	/* Receives 0 when the pins are queued in the store, or -errno. It runs on the loop's
	 * thread, and never inside the function that starts the request. */
	void (*done)(struct tracker_recovery *recovery, int status);

	/* private */
	struct tracker *tracker;
	struct store_batch batch;
	struct cid cid;
	uint64_t queued; /* The serial of the pin if it was queued, or 0. */
	uint64_t pinned; /* The serial of the pin if it is to be compared with Kubo, or 0. */
	bool any;        /* The pin is to be queued even if it has not failed. */
	bool unpins;     /* A failed unpin of @cid was queued again. */
};

/* Retries the pin or unpin of @cid if it has failed, or waits for a further turn (core/ops.h). If
 * the status is `pinned`, checks that Kubo still has the pin. Unlike tracker_recover, this function
 * leaves any other pin alone, and calls recovery->done at the end. The retry is queued even while
 * Kubo is unavailable. Returns 0, or -ECANCELED if the tracker is closing. */
int tracker_recover_cid(struct tracker *tracker, const struct cid *cid,
			struct tracker_recovery *recovery);

/* Queues all failed and preempted pins again like new ones, even while Kubo is unavailable, and
 * then requests a round. Returns 0, -ENOMEM, or -ECANCELED if the tracker is closing. */
int tracker_recover_all(struct tracker *tracker, struct tracker_recovery *recovery);

/* ---- handover copies ---- */

/* Whether this peer's Kubo still has a copy of a pin that is allocated to other peers. The values
 * are stored in status_row.handover, so handover copies are found without reading all remote pins.
 */
enum handover_state {
	/* This peer keeps no copy, and has not given one up either. */
	HANDOVER_NONE,
	/* The copy is kept, but a check has yet to confirm that Kubo has it. */
	HANDOVER_UNCHECKED,
	HANDOVER_COMPLETE, /* A check has shown that Kubo has the copy. */
	/* This peer no longer keeps the copy, because the copy is not needed or was incomplete.
	 * Kubo may have unpinned it already. */
	HANDOVER_RELEASED,
};

/* Returns the state of this peer's copy of a pin with the status `remote`. Any thread may
 * call it. */
enum handover_state tracker_handover_state(const struct status_row *row);

/* Finds the handover copy, checked or not, with the lowest serial above @after. Returns 0, -ENOENT
 * if there is none, or an error of the store. Any thread may call it. */
int tracker_next_handover(const struct store_txn *txn, uint64_t after, uint64_t *ret_serial);

/* Returns whether the copy of @cid may have intact blocks that a hole hides (partial.h), so that no
 * other peer can fetch them. */
bool tracker_hides_blocks(struct tracker *tracker, const struct store_txn *txn,
			  const struct cid *cid);

/* Releases the handover copy of a pin, if there is one. With @unpin, also queues its unpin; pass
 * false if another peer that shares this Kubo needs the content. Call it on the writer's thread.
 * Returns 0 or an error of the store. */
int tracker_release(struct store_txn *txn, uint64_t serial, const struct cid *cid, bool unpin);

/*
 * Changes the state of the pin @serial from HANDOVER_RELEASED to HANDOVER_NONE; does nothing in any
 * other state. Call it when a client has uploaded the pin's content to this peer again. In the
 * state HANDOVER_RELEASED, the tracker would unpin the uploaded content. In the state
 * HANDOVER_NONE, the tracker turns that content into a new handover copy instead.
 *
 * Call it on the writer's thread. Returns 0 or an error of the store.
 */
int tracker_reclaim(struct store_txn *txn, uint64_t serial);

/* Treats the pin @serial as if Kubo had pinned it before, for a peer that has lost its statuses. A
 * remote pin becomes an unchecked handover copy. Any other pin becomes one when it moves to other
 * peers. Call it on the writer's thread. Returns 0 or an error of the store. */
int tracker_assume_pinned(struct store_txn *txn, uint64_t serial);
