/*
 * The operations in progress. An operation is one attempt to pin a CID, to unpin it, or to check
 * that Kubo still has it pinned. An operation begins when the tracker picks the CID from its queue,
 * and ends when the result is committed to the store. This module owns the operations, moves them
 * between their states, and limits how many run. Call the functions on the loop's thread.
 *
 * A pin whose content no node provides must not delay other pins. The tracker cannot recognize such
 * a pin in advance; it only sees that Kubo reports no progress. So operations run in three *lanes*,
 * which are groups with separate concurrency limits: the first lane, the later lane and the local
 * lane. A pin's *turn* is the time for which it may run without progress before it has to yield to
 * other pins.
 *
 *   - The first lane is for first attempts, and for retries that a user has requested. Their turn
 *     is two seconds, or at least ten once content has arrived.
 *   - The later lane is for pins whose first turn is over, and for automatic retries. A turn is
 *     about eight seconds. It is four times as long after the pin's second attempt, and grows
 *     fourfold again with each further one. Once Kubo finds some of a pin's content, the pin
 *     returns to the first lane.
 *   - The local lane is for calls that need no other node: unpins, checks, and pins whose root
 *     block Kubo has already. While other pins wait for content, Kubo is asked for the root block
 *     of each new pin, which takes a millisecond. If Kubo has the block, the pin runs in this lane.
 *     Otherwise it stays queued for the first lane.
 *
 * A call to Kubo is *stalled* after a second without progress, or after ten seconds if the call has
 * received content before. A lane has a number of *slots*. Stalled calls must not occupy all of
 * them, so a lane with a stalled call may run several calls per slot. The lane is *full*, so that
 * no further operation starts in it, in each of these cases:
 *   - None of its calls is stalled, and it runs one call per slot, plus its extra calls.
 *   - Some of its calls are stalled, and it runs eight calls per slot.
 *   - As many of its calls are receiving content as it has slots.
 *
 * Small pins spend their time waiting, for a round trip to the source or for a sync of Kubo's disk.
 * So two rules let more of them run, unless concurrent_pins is below its default of 10:
 *   - An operation is *young* for 0.9 s. A pin is *quick* if Kubo finishes it while it is young,
 *     and at most 0.25 s later than the quickest recent one. Each quick pin adds two *extra calls*
 *     to the first lane, up to eight calls per slot in all. A slower pin takes one back, and all
 *     end if Kubo finishes no young pin for 0.9 s.
 *   - Up to 128 checks of a lane hold no slot while they wait for a sync, or for their turn to
 *     read. One check per slot reads, or eight while a call is stalled, and extra calls do not
 *     raise that limit. The rule rests while half of the slots have a check that is no longer
 *     young. Checks that only wait then go back into the queue, so that new pins get the next free
 *     slot.
 *
 * A pin whose turn is over moves to the later lane, unless that lane is full. If the later lane and
 * the pin's current lane are both full, the pin is *preempted*: its call is cancelled. The pin is
 * queued again without the status pin_error, since it must not fail merely because other pins are
 * waiting. So it fails only when one of its turns has lasted pin_timeout.
 *
 * The number of slots starts at the setting concurrent_pins. It is halved when a pin/ls or pin/rm
 * times out, or when a pin/ls takes over a second and four times as long as usual. This happens at
 * most once a second, since concurrent calls fail for the same reason. Each successful pin or
 * unpin adds one slot, up to concurrent_pins.
 */
#pragma once

#include "tracker/core/check_state.h"
#include "util/list.h"

enum op_kind {
	/* Makes Kubo pin the CID of a queued or failed pin. If this Kubo need not pin the CID, for
	 * example because the pin is allocated to other peers, the operation only updates the pin's
	 * status. */
	OP_PIN,
	OP_CHECK, /* Checks that Kubo still has a pin with the status `pinned`. */
	/* Checks that Kubo still has a handover copy, and pins it again if not. A handover copy is
	 * content that has moved to other peers, and stays here until they have it. */
	OP_HANDOVER,
	/* Makes Kubo unpin a CID that is in the list of unpins, the store's queue of CIDs to
	 * unpin. */
	OP_UNPIN
};

/* The life cycle of an operation; ops.c has the table of transitions. In the five *running* states,
 * from OP_PROBING to OP_UNPINNING, the operation waits for a call to Kubo. */
enum op_state {
	OP_NEW,        /* The operation has not started. */
	OP_PROBING,    /* Kubo is asked whether it has the root block. */
	OP_QUERYING,   /* Kubo is asked whether it has pinned the CID. */
	OP_PINNING,    /* Kubo fetches and pins the content. */
	OP_VERIFYING,  /* Kubo has pinned the content, and pinfs checks the copy. */
	OP_UNPINNING,  /* Kubo removes its pin. */
	OP_UNANSWERED, /* A call got no answer; the result depends on whether Kubo is available. */
	/* The result waits for the next batch of writes to the store. */
	OP_FINISHED,
	OP_COMMITTING, /* The result is in a batch, so the writer's thread uses the operation. */
	OP_DONE,       /* The operation is in no list, and is about to be freed. */
	OP_STATE_NR
};

/* Why the rules of the lanes have cancelled the current call of an operation. */
enum op_interrupt {
	INTERRUPT_NONE,
	INTERRUPT_RESTART, /* The pin is to start again, without counting as failed. */
	INTERRUPT_PREEMPT, /* The pin's turn is over, and other pins need its slot. */
};

/* What Kubo's progress reports have shown during an operation. */
enum op_progress {
	PROGRESS_NONE,
	PROGRESS_REPORTED, /* One report has arrived, perhaps about blocks that Kubo had before. */
	PROGRESS_FETCHING, /* Further reports have arrived, so Kubo has found some content. */
};

/* The groups of operations that have separate concurrency limits. */
enum lane {
	LANE_LOCAL, /* For calls that need no other IPFS node. */
	LANE_FIRST, /* For first attempts, and for pins that are receiving content. */
	LANE_LATER, /* For retries, and for pins whose content was not found quickly. */
	LANE_NR
};

/* How the free space of Kubo's disk limits the fetch of a pin. */
enum fetch_limit {
	FETCH_UNLIMITED,
	FETCH_REFUSED, /* There is no space, so the pin succeeds only if Kubo has all blocks. */
	FETCH_WATCHED, /* Kubo may fetch blocks until the space for pins is used up. */
	FETCH_STOPPED, /* The space ran out during the fetch, so the call was cancelled. */
};

/* The disk space accounting of one attempt to pin, which admission.c maintains. */
struct op_room {
	enum fetch_limit limit;
	/* The key under which admission.c remembers that Kubo had no space for the content.
	 * Normally the key is a hash of the CID. But each edit of a folder in files/ produces a new
	 * CID. With a new key each time, Kubo would try again after each edit to fetch a folder
	 * that is too large. So for content in files/, the key is derived from the pin's name: the
	 * current version has one key, and all earlier versions share another. */
	uint64_t key;
	uint64_t size;      /* The size of the content in bytes, or 0 if it is unknown. */
	uint64_t offered;   /* The bytes that were free for pins when the fetch began. */
	uint64_t repo_size; /* The size of Kubo's repository in bytes when the fetch began. */
	/* The value of the counter repo_space.user_requests when the fetch began. The counter grows
	 * whenever a user's read or write is about to add blocks to Kubo. If it has changed since,
	 * some of the repository's growth may come from users, and not from this pin. */
	uint64_t user_requests;
};

/* Which missing blocks a fetch passes, beside the known holes. */
enum op_passing {
	PASSES_NONE, /* The first one ends the fetch. */
	/* The fetch passes the blocks that the members deny (repair.h). A Go peer denies a block by
	 * sending nothing for pin_timeout. The version is this peer's own and new, so a collection
	 * has probably deleted any other missing block, which the log sends again. */
	PASSES_DENIED,
	PASSES_LATE, /* It passes those that do not arrive in time, and asks no member. */
	PASSES_DENIED_OR_LATE,
};

/* What an attempt knows and does about holes (partial.h). */
struct op_holes {
	/* These fields are set when the operation is created. */
	enum op_passing passing;
	bool is_partial;        /* The store has a survey of the copy. */
	bool has_remote_damage; /* The pin is ordinary, and a member has a partial copy of it. */
	bool was_whole;
	/* This peer may never have had some blocks, which a check would take for damage. */
	bool needs_fetch;
	struct cid frame; /* Kubo pins this CID in place of the root, unless it is undefined. */

	bool is_walking; /* op.call is a walk. */
	const struct block_question *question;
	int64_t answered_ms; /* the monotonic time of the last question or answer */
	bool was_denied;     /* That answer had unavailable blocks. */
	/* A hole may have been filled meanwhile, so a failure is retried at once. */
	atomic_bool is_repeated;

	bool has_findings; /* op.check.result is to be stored. */
	bool is_surveyed;  /* see partial_copy.is_surveyed */
	unsigned change;   /* The commit sets these flags HOLES_*. */
};

struct op {
	struct tracker *tracker;
	enum op_kind kind;
	/* The pin's serial, which is its number in this peer's store. For OP_UNPIN, this is the
	 * sequence number of the entry in the list of unpins. */
	uint64_t serial;
	struct cid cid;
	/* What the pinset required of this peer's Kubo for @cid when the operation was created. */
	enum want want;
	bool is_of_files; /* The pin is, or claims to be, a version of files/. */
	enum proof proof; /* What Kubo's pin would prove, for OP_PIN and OP_HANDOVER. */
	/* For a version of files/: a hash of its name, and whether it is present. Otherwise 0. */
	uint64_t folder;
	bool is_present;
	struct cid neighbour; /* The version before it in its backlog, if any: a likely base. */
	int64_t damaged_ns;   /* check_record.damaged_ns when the operation was created. */
	uint64_t disk_epoch;  /* sync_failure_epoch at that time. */
	uint32_t attempts;    /* The failed and preempted attempts, for OP_PIN and OP_HANDOVER. */
	bool is_retry;        /* The stored status is pin_error, and stays so during the attempt. */
	/* The copy that an OP_HANDOVER checks is a direct pin, not a recursive one. */
	bool is_direct_copy;
	bool is_declined; /* An OP_HANDOVER checks a pin for which pin_state_is_declined is true. */
	/* For OP_UNPIN: the CID is in the pinset again, and its pin is to be queued after the
	 * unpin. This happens if a direct pin replaces a recursive one, or if the CID is pinned
	 * again while the unpin runs. */
	bool requeues_pin;
	/* For OP_UNPIN: the CID is kept for the history (keep.h), so Kubo is not called. */
	bool is_postponed;

	/* The current state, which only op_move changes. */
	enum op_state state;
	struct list item;        /* The node in tracker_ops.all. */
	struct list bucket_item; /* The node in tracker_ops.buckets. */
	struct list link;        /* The node in the list of the operation's state. */
	/* The operation has reached OP_QUERYING or OP_UNPINNING, so users see it as in progress.
	 * tracker.lock protects this field. */
	bool is_visible;
	bool has_tried_pin;   /* The operation has reached OP_PINNING. */
	bool may_have_pinned; /* The operation has asked Kubo to pin the CID. */
	bool was_listed;      /* Kubo had pinned the CID before the operation. */
	bool is_unpinned;     /* The operation has seen that Kubo does not pin the CID. */
	/* This or an earlier attempt has made Kubo's pin, and the copy has not counted since. */
	bool owns_pin;
	bool is_local;      /* The operation may fetch nothing before it pins. */
	bool has_lost_base; /* Kubo does not pin the base that the store has suggested. */
	bool is_verified;   /* A check has found the copy whole. */
	/* The check of the copy. Its base is that of the fetch too. */
	struct copy_check check;
	bool check_needs_slot; /* The check has had its sync, and waits for a slot. */
	struct op_holes holes;
	/* The pin was changed or removed, or the tracker is closing, so the result is
	 * not needed. */
	bool is_obsolete;

	struct kubo_call *call; /* The running call to Kubo, or NULL. */
	enum lane lane;
	enum op_interrupt interrupt;
	enum op_progress progress;
	/* The monotonic time of the last progress, or of the start of the current call. */
	int64_t progress_ms;
	/* The monotonic time at which the operation was created, or its check has begun to read. */
	int64_t began_ms;
	struct op_room room;
	/* The progress that users see, and when its rate was measured. tracker.lock protects these.
	 */
	struct tracker_transfer transfer;
	bool is_transferring;
	int64_t measured_ms;
	uint64_t total_bytes; /* The size of the content, if pin/add fetches it; 0 if unknown. */

	/* The status to store. A successful OP_UNPIN has STATUS_UNPINNED. The writer's thread
	 * changes it if damage has overtaken the check. */
	_Atomic(enum status) result;
	char error[STATUS_ERROR_MAX]; /* The error text to store with @result; may be empty. */
	bool is_unsynced; /* Kubo has pinned the CID, but the sync of its disk has failed. */
	bool not_found;   /* The last call did not find the content, timed out, or was preempted. */
	/* @result was written to the store. This stays false if the result is out of date, for
	 * example because the pin was removed meanwhile. */
	bool is_stored;
};

#define OPS_BUCKETS 256

struct tracker_ops {
	/* All operations. Other threads read this list under tracker.lock. */
	struct list all;
	struct list buckets[OPS_BUCKETS]; /* The same operations, by their serials. */
	/* The operations in a running state, in OP_UNANSWERED and in OP_FINISHED, oldest first. */
	struct list running, unanswered, finished;
	unsigned n_uncommitted; /* The number of operations in OP_FINISHED or OP_COMMITTING. */

	unsigned slots;       /* The current number of slots in each lane. */
	unsigned extra_calls; /* Quick pins have added these calls to the first lane. */
	int64_t young_ms;     /* The monotonic time at which Kubo last finished a young pin. */
	int64_t quickest_ms;  /* The shortest duration of a pin since the extra calls last ended. */
	int64_t usual_ms;     /* The moving average of the duration of a pin/ls call. */
	int64_t halved_ms;    /* The monotonic time at which @slots was last halved. */

	/* The pins of tracker_note_awaited, with the monotonic times between which they count.
	 * tracker.lock protects them. */
	struct tracker_awaited {
		struct cid cids[TRACKER_AWAITED_MAX];
		size_t n;
		int64_t since_ms, until_ms;
	} awaited;
};

/* Initializes the empty lists, and gives each lane concurrent_pins slots. */
void ops_init(struct tracker *tracker);

/* Frees the operations whose results were not committed. None may be running. */
void ops_deinit(struct tracker *tracker);

/* ---- states ---- */

/* Returns an operation in the state OP_NEW for the binary @cid of @n bytes. Returns NULL if memory
 * is short or the CID is invalid. */
struct op *op_new(struct tracker *tracker, enum op_kind kind, uint64_t serial, const uint8_t *cid,
		  size_t n);

/* Moves @op to OP_DONE, unless it is in that state already, and frees it. */
void op_free(struct op *op);

/*
 * Moves @op to the state @to, and into the list of that state. Aborts if the table of transitions
 * forbids the move. For OP_COMMITTING, the caller itself must then add @op to the list of the batch
 * that commits the result.
 *
 * A running operation has a reference to the tracker, and a move out of the running states drops
 * that reference. During such a move, the caller must have a reference of its own, or a closing
 * tracker could be freed.
 */
void op_move(struct op *op, enum op_state to);

/* Returns whether @op is in one of the states that wait for a call to Kubo. */
bool op_is_running(const struct op *op);

/* Marks @op as obsolete and cancels its call. The call's callback ends the operation later. */
void op_cancel(struct op *op);

/* Returns whether @op has yet to pin its CID, and skips the blocks of the base @cid. */
bool op_relies_on(const struct op *op, const struct cid *cid);

/* Makes the operations that rely on the base @cid start again, since it is about to be unpinned. */
void ops_drop_base(struct tracker *tracker, const struct cid *cid);

/* Returns whether another operation is at work on a version of the same folder as @op, so that it
 * can become the base of @op. One that is stalled does not count, nor does one on an earlier
 * version if
 * @op is on a present one. With @only_checks, neither does one that is still fetching. */
bool ops_folder_is_busy(const struct op *op, bool only_checks);

/* Sets the result of @op, and schedules its commit; @error may be NULL. If @result is
 * STATUS_UNDEFINED or the tracker is closing, frees @op instead, and writes nothing to the
 * store. */
void op_finish(struct op *op, enum status result, const char *error);

/* Returns the result that @op has if it fails: STATUS_PIN_ERROR for OP_PIN and OP_HANDOVER, and
 * STATUS_UNPIN_ERROR for OP_UNPIN. For OP_CHECK it is STATUS_UNDEFINED, so a failed check leaves
 * the pin's status unchanged. */
enum status op_failure_status(const struct op *op);

/* Returns the operation on the pin @serial. If @unpin is true, @serial identifies an entry in the
 * list of unpins instead. Returns NULL if there is none, or only an obsolete one. */
struct op *ops_find(const struct tracker *tracker, bool unpin, uint64_t serial);

/* Finishes all operations in OP_UNANSWERED, whose calls had a connection error or timed out. Call
 * it when it is known whether Kubo is @available. The first rule that applies gives the result:
 * 1. Kubo is unavailable: the pin or unpin is queued again.
 * 2. The operation was the first attempt to pin its CID, and had a connection error: the pin is
 *    queued again, because a single broken connection is no failure.
 * 3. Otherwise the attempt has failed. */
void ops_end_unanswered(struct tracker *tracker, bool available);

/* ---- progress ---- */

/* Restarts the clock that measures for how long @op has made no progress. */
void op_reset_stall_clock(struct op *op);

/* Updates the progress that users see, and restarts the stall clock. */
void op_note_transfer(struct op *op, const struct kubo_progress_report *report);

/*
 * Records that Kubo has reported progress of the fetch of @op. When content begins
 * to arrive, the operation moves to the first lane. At that moment, the function cancels the call
 * in two cases. The pin then goes back into the queue, and starts again without counting as failed:
 *   - The operation is a retry. Queuing the pin again clears its status pin_error, so users no
 *     longer see the old error while the content arrives.
 *   - More than two calls per slot are receiving content. That is too many, so the pin has to wait
 *     for a slot.
 * Neither case applies to an operation that is not allowed to fetch for lack of space
 * (FETCH_REFUSED).
 *
 * A version also starts again if another one of its folder is receiving content. It then waits for
 * that one, so that Kubo is not asked for their shared blocks once for each.
 */
void op_note_fetching(struct op *op);

/* Returns whether the call of @op is stalled, as defined at the top of this file. In states other
 * than OP_PINNING, the call must also have lasted four times as long as a usual pin/ls. This allows
 * for a Kubo that answers all calls slowly. A check is never stalled, since it waits for no node
 * for long. */
bool op_is_stalled(const struct op *op);

/* Returns whether @op is stalled in the state OP_PINNING, and is not being interrupted. */
bool op_is_stalled_pin(const struct op *op);

/* Returns whether op_is_stalled_pin is true for any operation. */
bool ops_have_stalled_pin(const struct tracker *tracker);

/* Returns whether @op, or the reading of its check, has begun less than 0.9 s ago. */
bool op_is_young(const struct op *op);

/* Returns whether an operation on an ordinary pin is young and has a call, so that a further result
 * is likely to follow soon. */
bool ops_expect_results(const struct tracker *tracker);

/* Returns whether an operation may keep its slot for long: its check is reading and is no longer
 * young, or it is in OP_PINNING and fetching or stalled, which indicates that it needs blocks that
 * Kubo does not have. */
bool ops_wait_for_content(const struct tracker *tracker);

/* ---- lanes ---- */

/* Returns whether @lane has no slot for another operation. */
bool ops_lane_is_full(const struct tracker *tracker, enum lane lane);

/* The room for checks in one lane. */
struct check_slots {
	unsigned n_free;       /* This many further checks may begin to read. */
	bool has_large_checks; /* Half of the slots have a check that is no longer young. */
};

/* Returns the room for checks in @lane. */
struct check_slots ops_check_slots(const struct tracker *tracker, enum lane lane);

/* Adds or removes extra calls of the first lane. Call it when Kubo has pinned the CID of @op. */
void ops_adapt_width(const struct op *op);

/* Sets the number of slots per lane back to concurrent_pins. */
void ops_reset_slots(struct tracker *tracker);

/* Adapts the number of slots to the @status of a call: a timeout halves it, a success adds one. Do
 * not pass the timeout of a fetch, which means missing content rather than a slow Kubo. */
void ops_adapt_slots(struct tracker *tracker, int status);

/* Records the duration of a pin/ls call, and halves the slots if the call was unusually slow. */
void ops_note_latency(struct tracker *tracker, int64_t ms);

/* Moves stalled pins whose turn is over to the later lane, or preempts them if the lanes are full.
 * Call it each second. */
void ops_end_turns(struct tracker *tracker);

/* Cancels the calls of all operations in OP_PINNING, which start again later without counting as
 * failed. */
void ops_restart_fetches(struct tracker *tracker);
