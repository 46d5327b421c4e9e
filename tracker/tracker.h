/*
 * The pin tracker makes Kubo pin what the pinset allocates to this peer, and records the status of
 * each pin. The tracker's queue consists of the pins with the status pin_queued, and the list of
 * unpins (the unpin queue of store/status.h). Both are in the store, so the queue survives a crash,
 * and memory does not grow with the pinset. Call the functions on the loop's thread, except where
 * noted. A tracker borrows all that its options point to until it is closed.
 *
 * The files, from the lowest to the highest. Each calls only files that are listed before it:
 *   runtime.c        reference count, scheduling, and the delivery of events
 *   pin_state.c      the stored states of a pin, and their transitions
 *   keep.c           why Kubo must still pin a CID
 *   ops.c            the operations in progress: their states, and how many may run
 *   kubo_monitor.c   whether Kubo is available, and what it reports about itself
 *   partial.c        the copies that have holes
 *   verified.c       which copies count without a check, and which can be the base of a walk
 *   results.c        syncs Kubo's disk, and commits the results of operations to the store
 *   lost_pins.c      remembers that Kubo's list of pins was lost
 *   restore_pins.c         restores the pins of all that is kept
 *   reconcile.c          compares the whole pinset with Kubo
 *   partial_pin.c         protects the blocks around holes, so that collections work
 *   repo_space.c     measures Kubo's repository and its disk
 *   repo_gc.c        collects garbage
 *   admission.c      keeps pins from filling the disk
 *   room_requests.c  answers those who ask for space
 *   copy_check.c     hashes and heals one copy
 *   recheck.c        checks copies that count already
 *   scrub.c          checks all copies, again and again
 *   sources.c        helps Kubo to find content
 *   attempt.c        makes the calls to Kubo for one operation
 *   queue.c          chooses the next operations, and queues retries
 *   repair.c        asks the members for holes, and retries partial copies
 *   leftovers.c      checks the copies that a reset has left, if a collection fails
 *   gc_repeat.c      repeats a collection that a hole has stopped
 *   disk_check.c     heals single blocks, and finds out when a failed sync is over
 *   command_watch.c  notices pins that other programs remove from Kubo
 *   tracker.c        starts and closes these parts, and passes events to them
 * backlog.c, bloom.c, gc_record.c, room.c and kubo_self.c are independent of these files. To follow
 * a pin, read queue.c, attempt.c and results.c.
 *
 * Terms, which the other folders of cluster/ use too:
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

struct block_marks;
struct bloom;
struct pace;
struct path;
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

/* ---- checks of copies; store/checks.h has the time of each copy's last check ---- */

/* A request for a check. The caller embeds it, and keeps it valid until @done is called, or until
 * it has called tracker_check_leave. */
struct tracker_check {
	/* Reports whether the copy is whole, apart from its known holes. It never runs inside
	 * tracker_check_copy. */
	void (*done)(struct tracker_check *check, bool is_whole);
	struct list link; /* private */
};

/*
 * Makes sure that each block of the copy of @cid was hashed at the Unix time @since_ns or later.
 * With 0, any copy that counts suffices. Returns:
 *   - 1 if that is so already;
 *   - 0 if a check is running or queued, which calls check->done;
 *   - -ENOENT if the pin has neither the status `pinned` nor a usable copy (store/holes.h);
 *   - -EAGAIN if Kubo is unavailable, or too many checks wait; or an error of the store.
 */
int tracker_check_copy(struct tracker *tracker, const struct cid *cid, int64_t since_ns,
		       struct tracker_check *check);

/* Stops waiting for a check, which continues. Does nothing if @check no longer waits. */
void tracker_check_leave(struct tracker_check *check);

/* Reports that a read of the pin @cid has failed, because @block is damaged, or no node has it. If
 * this peer has a copy of the pin, that copy stops counting until a check has found it whole. */
void tracker_report_damage(struct tracker *tracker, const struct cid *cid, const struct cid *block);

/* Adds the @marks that a walk needs with the partial copy @cid as its base, and the @holes of that
 * copy. Either may be NULL. Returns 0, -ENOENT unless the copy is surveyed, or another -errno. Any
 * thread may call it. */
int tracker_read_marks(const struct store_txn *txn, const struct cid *cid,
		       struct block_marks *marks, struct block_marks *holes);

/* The state of the scrub. Times are Unix times, and 0 means never. */
struct tracker_scrub {
	bool is_running, is_fast;
	int64_t began_ns; /* the start of the running or the last scrub */
	int64_t ended_ns; /* the end of the last complete scrub */
	int64_t next_ns;  /* when the next one is due */
	/* The start of the last complete scrub. Each copy that counts was hashed since then, except
	 * for the ordinary pins that have arrived since. */
	int64_t all_checked_ns;
	/* What the running or the last scrub has done: the pins and bytes that it has checked, the
	 * blocks that it has healed, the pins that it has left damaged, and the blocks that it
	 * could only find, since their hash function is unknown. */
	uint64_t n_pins, bytes, n_healed, n_damaged, n_unhashed;
	/* The copies that it could not check, and the reason for the last of them. A scrub with
	 * such copies is not complete. */
	uint64_t n_unchecked;
	struct err failure;
	uint64_t total_bytes; /* what all checks of this process have hashed, also outside scrubs */
};

/* Copies the state of the scrub to @ret. Any thread may call it. */
void tracker_scrub_state(struct tracker *tracker, struct tracker_scrub *ret);

/* Starts a scrub, in place of a running one. With @is_fast, it does not rest. Returns 0, or
 * -ECANCELED if the tracker is closing. */
int tracker_scrub(struct tracker *tracker, bool is_fast);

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

/* Retries the pin or unpin of @cid if it has failed. If the status is `pinned`, checks that Kubo
 * still has the pin. Unlike tracker_recover, this function leaves any other pin alone, and calls
 * recovery->done at the end. The retry is queued even while Kubo is unavailable. Returns 0, or
 * -ECANCELED if the tracker is closing. */
int tracker_recover_cid(struct tracker *tracker, const struct cid *cid,
			struct tracker_recovery *recovery);

/* Queues all failed pins again, even while Kubo is unavailable, and then requests a round. Returns
 * 0, -ENOMEM, or -ECANCELED if the tracker is closing. */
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

/* ---- Kubo ---- */

/* The tracker's cached information about Kubo. */
struct tracker_kubo {
	bool asked; /* The first check of Kubo's availability has ended. */
	bool up;    /* Kubo is available. */
	/* Since Kubo became available, a round has verified the pins with the status `pinned`. */
	bool compared;
	/* The monotonic time at which the running check of Kubo's availability began, or 0. */
	int64_t checking_ms;
	bool hangs;                   /* That check has had no answer for 10 seconds. */
	bool is_unreadable;           /* Kubo answers, but cannot read its repository. */
	int64_t since_ns;             /* The Unix time at which @up last changed. */
	char error[STATUS_ERROR_MAX]; /* Why Kubo is unavailable; empty while it is available. */
	char id[PEERID_TEXT_MAX];     /* Kubo's peer ID; empty until Kubo has reported it. */
	char agent[128];              /* Kubo's agent string: its name and version. */
	/* Kubo's settings for splitting large folders into several blocks, as a text such as
	 * "256KiB links" (see kubo_folders); empty if unknown. */
	char folders[KUBO_FOLDERS_MAX];
	/* True if @repo was read after Kubo last became available. If false, @repo still has the
	 * values from before Kubo became unavailable, or is zero if it was never read. */
	bool repo_known;
	/* The size and the limit of Kubo's repository, refreshed at least every 15 s while @up. */
	struct kubo_repo repo;
	/* The part of repo.storage_max, in bytes, that pins cannot use because the disk fills up
	 * first. It is 0 unless pinfs created the repository. */
	uint64_t beyond_disk;
	/* About this many bytes of the repository only pass through it (tracker_room_pass). */
	uint64_t passing;
	uint64_t restoring; /* see tracker_room_restore */
	int64_t repo_ns;    /* The Unix time at which @repo was read. */
	/* Why the last refresh of @repo failed; empty if it succeeded. */
	char repo_error[STATUS_ERROR_MAX];
	bool repo_error_lasts; /* All refreshes have failed for at least 10 seconds. */
	/* Kubo's multiaddresses, one per line. This must be the last field, because the function
	 * tracker_kubo() stops copying at the end of this string. */
	char addresses[KUBO_ADDRESSES_MAX * 144];
};

/* Copies the cached information about Kubo to @ret. Any thread may call it. */
void tracker_kubo(struct tracker *tracker, struct tracker_kubo *ret);

/* Requests the size of Kubo's repository. The event `repo` follows when Kubo has answered. */
void tracker_ask_repo(struct tracker *tracker);

/* Appends a serialized Bloom filter of the CIDs that Kubo has pinned. Returns 0, an error of @out,
 * or -ENODATA if no round has listed Kubo's pins yet. */
int tracker_pack_present(const struct tracker *tracker, struct buf *out);

/* Returns whether @present, the filter from any peer's tracker_pack_present, contains @cid as a
 * recursive pin. False positives are possible. Any thread may call it. */
bool tracker_is_present(const struct bloom *present, const struct cid *cid);

/* ---- disk space (room.h has the rules); any thread may call these functions ---- */

/* Checks whether a user of this peer may add @bytes to Kubo, by reading or writing content. Returns
 * 0 if so, -EAGAIN if the user should retry after the garbage collection that this call requests,
 * or -ENOSPC. Only a repository that pinfs created is limited. */
int tracker_room_ask(struct tracker *tracker, uint64_t bytes, struct err *e);

/* Records that Kubo has @fetched further bytes that nothing will pin, as for a backup, and checks
 * whether it may continue. Such content never makes versions end, and leaves room for users, in any
 * repository whose disk pinfs can measure. Returns 0, -EAGAIN or -ENOSPC, as tracker_room_ask does.
 */
int tracker_room_pass(struct tracker *tracker, uint64_t fetched, struct err *e);

/* Sets how many @bytes a restore has pinned in Kubo for now, for which no version ends. It also has
 * the size of the repository read again soon. */
void tracker_room_restore(struct tracker *tracker, uint64_t bytes);

/* Copies the path of the folder with Kubo's blocks to @ret. Returns false if that is unknown. */
bool tracker_room_folder(struct tracker *tracker, struct path *ret);

/* Returns how many bytes must remain free on the disk of pinfs's data folder, when pinfs saves
 * users' writes there. This is room_floor if that disk also has a Kubo repository that pinfs
 * created. Otherwise it is 0. */
uint64_t tracker_room_floor(struct tracker *tracker);

/* Returns how many bytes all pins together can have in Kubo's repository, or 0 if that is unknown.
 */
uint64_t tracker_room_capacity(struct tracker *tracker);

/* ---- for a layer that can make room by unpinning; loop's thread ---- */

struct tracker_room {
	bool is_guarded; /* pinfs has created the repository, and collects its garbage. */
	bool user_waits; /* A read or a write is waiting for space. */
	/* Kubo has unpinned something, and the space is not known to be free yet. */
	bool has_garbage;
	bool is_postponed;      /* Garbage stays only because its collection is not urgent yet. */
	bool is_retrying;       /* Pins that have failed are about to be tried again. */
	bool is_collecting;     /* see tracker_is_collecting */
	uint64_t n_collections; /* how many collections of this tracker have ended */
	uint64_t n_refusals;    /* how often pins have failed for lack of space */
};

/* Describes the state of Kubo's space. */
void tracker_room_state(struct tracker *tracker, struct tracker_room *ret);

/* While @expects_room is set, tracker_room_ask lets users wait in place of failing. With @hurries,
 * the garbage of the latest unpins is collected without the usual pause. */
void tracker_expect_room(struct tracker *tracker, bool expects_room, bool hurries);

/* ---- garbage collection ---- */

/* An observer of one garbage collection. The caller embeds it, and keeps it valid until @done is
 * called. */
struct tracker_gc_watch {
	struct list item; /* private */
	/* Receives the CID of each removed block in @key, and each error that Kubo reports in
	 * @error. Either @key or @error may be NULL. This callback is required. */
	void (*each)(struct tracker_gc_watch *watch, const char *key, const char *error);
	/* Receives 0 or -errno when the collection has ended; never inside tracker_gc. */
	void (*done)(struct tracker_gc_watch *watch, int status, const struct err *e);
};

/*
 * Starts a garbage collection in Kubo, which @watch observes unless it is NULL. It interrupts the
 * running fetches, and first restores the pins that Kubo has lost. Returns 0, -EIO with the reason
 * in @e while Kubo has a damaged block that could make it delete intact ones, or another -errno. If
 * a collection is running, the effect depends on @watch:
 *   - Without @watch, the function returns -EBUSY. An early collection (room.h) then counts as
 *     requested, and so no longer gives way.
 *   - With @watch, it schedules a second collection, which removes what has become garbage
 *     meanwhile. @watch observes only that second collection. An early one gives way to it.
 */
int tracker_gc(struct tracker *tracker, struct tracker_gc_watch *watch, struct err *e);

/* Works like tracker_gc without a watch, but returns 0 in place of starting a collection. */
int tracker_admit_gc(struct tracker *tracker, struct err *e);

/* Returns whether automatic collections wait, because Kubo has lost pins. Unpinning
 * then frees no space. Any thread may call it. */
bool tracker_collections_wait(const struct tracker *tracker);

/* Returns whether automatic collections wait until room runs out, because a hole hides blocks
 * (partial.h). Any thread may call it. */
bool tracker_holes_delay_gc(const struct tracker *tracker);

/* Cancels the running garbage collection, and the one that waits to follow it. */
void tracker_gc_cancel(struct tracker *tracker);

/* Appends the result of the last garbage collection as JSON, or the partial result of the running
 * one. Returns 0 or an error of @out. Any thread may call it. */
int tracker_gc_result(struct tracker *tracker, struct buf *out);

/* Postpones the automatic collections, because Kubo is getting blocks that are not pinned yet. Each
 * call with @delays needs one without. Any thread may call it. */
void tracker_delay_gc(struct tracker *tracker, bool delays);

/* Says that the caller needs Kubo to change a pin, so that a running early collection gives way, as
 * it does for a queued pin. Any thread may call it. */
void tracker_note_gc_waiter(struct tracker *tracker);

/* Returns whether Kubo is collecting garbage, whoever has asked for that. Any thread may call it.
 */
bool tracker_is_collecting(struct tracker *tracker);
