/*
 * State and functions that the files of the tracker share. Private to cluster/tracker/. Loop's
 * thread, except where noted.
 */
#pragma once

#include <pthread.h>
#include <stdatomic.h>

#include "cluster/tracker/room.h"
#include "cluster/tracker/tracker.h"
#include "ipfs/kubo_sync.h"
#include "store/pinset.h"
#include "util/list.h"
#include "util/timer.h"

#define TRACKER_TICK_MS 1000
#define TRACKER_PAGE 500       /* pins changed by one batch of a round */
#define TRACKER_SAVING_MAX 500 /* results waiting for their commit; beyond it no new pins start */
#define TRACKER_ORIGINS_MAX 10 /* nodes per pin */
#define TRACKER_RETRY_MIN_S (timer_ms("pin_retry", 10000) / 1000)
#define TRACKER_MISSING "the item should be pinned but it is not"

/* ---- what a pin requires of Kubo ---- */

enum want {
	WANT_NOTHING, /* not pinned, or unreadable */
	WANT_REMOTE,  /* allocated to other peers, or to none */
	WANT_SHARDED,
	WANT_RECURSIVE,
	WANT_DIRECT
};

static inline bool want_is_here(enum want w)
{
	return w == WANT_RECURSIVE || w == WANT_DIRECT;
}

/* Decodes the pin into @p, which the caller initialised. Any thread. */
enum want tracker_want(const struct tracker *t, const struct pin_row *row, struct pin *p);

/* ---- one pin or unpin ---- */

enum op_kind {
	OP_PIN,
	OP_CHECK,
	OP_KEEP, /* checks a kept copy, see tracker_kept.c */
	OP_UNPIN
};

enum lane {         /* see tracker_lanes.c */
	LANE_LOCAL, /* also for unpins and comparisons */
	LANE_FIRST,
	LANE_LATER
};

/* What tracker_room.c knows of an attempt to pin. */
struct op_room {
	uint64_t key;  /* it identifies the pin, or its folder */
	uint64_t size; /* 0: it is unknown */
	bool is_refused, is_watched, is_stopped;
	/* These were true when the fetch began. */
	uint64_t offered, repo_size, asks;
};

/* One operation, from the choice in the queue to the commit of its result. */
struct op {
	struct list item; /* in tracker.ops */
	struct list link; /* in tracker.calling, perhaps in .unanswered, then in .finished, then in
			     that of a saver */
	struct tracker *t;
	enum op_kind kind;
	uint64_t serial; /* OP_UNPIN: its sequence in the list of unpins */
	struct cid cid;
	enum want want;
	struct cid update; /* pin_update; undefined: not used */
	bool is_made_here; /* It is a version of files/ on this peer, so Kubo has its blocks. */
	bool called;       /* shown as pinning or unpinning; written under tracker.lock */
	bool direct;       /* OP_KEEP: a direct pin */
	bool cancelled;    /* the result is ignored, but Kubo may have pinned the CID */
	bool pins;         /* a call that pins the CID was made */
	bool again; /* OP_UNPIN: the CID is in the pinset again, so it is queued afterwards */
	enum lane lane;
	bool failed;       /* the store says pin_error until the attempt ends */
	uint32_t attempts; /* OP_PIN, OP_KEEP: failed attempts */
	struct kubo_call *call;
	bool running;        /* in tracker.calling */
	int64_t progress_ms; /* last progress, or start of the current call */
	bool reported;       /* once, perhaps about blocks that Kubo had before */
	bool progressed;     /* Kubo has found some of the content */
	bool restarts;       /* cancelled to start again; after progress, in the first lane */
	bool cut;            /* cancelled because other pins wait */
	bool not_found;      /* the last call did not find the content, or timed out */
	struct op_room room;

	/* The result; from here on the writer's thread reads it. */
	enum status result; /* STATUS_UNPINNED ends an OP_UNPIN; STATUS_UNDEFINED: the state does
			       not change */
	char error[STATUS_ERROR_MAX];
	bool saved; /* the state was changed according to the result */
	enum status saved_status;
};

struct bloom;
struct round;

/* A batch that stores the status pinned, see tracker_submit_pinned. */
struct pinned_batch {
	struct store_batch batch;

	/* private */
	struct list link;
	struct tracker *t;
	void (*done)(struct store_batch *b, int status);
};

/* Results whose states are being saved by one batch. */
struct saver {
	struct pinned_batch save;
	struct tracker *t;
	struct list ops;
	bool busy;
};

/* CIDs that unfinished pins have in pin_update, see tracker_queue.c. */
struct tracker_updates {
	struct buf found; /* by the walk over the unfinished pins: uint64_t, hashes of CIDs */
	unsigned list;    /* position of the walk */
	struct status_place place;
	uint64_t begun; /* next serial of the store when it began; 0: it has not begun */
	int64_t next_ms;

	struct buf known; /* by the last complete walk, sorted */
	uint64_t before;  /* holds for unpins with lower sequences */
};

#define WATCH_CIDS_MAX 32

/* Commands that other programs gave Kubo, see tracker_watch.c. */
struct tracker_watch {
	struct kubo_call *call;
	bool refused;
	bool known;           /* the fields below belong to the Kubo that is running now */
	uint64_t seen;        /* number of the last command that was processed */
	uint64_t calls;       /* of this peer to Kubo, up to seen */
	uint64_t asked_calls; /* the same up to the last query */
	bool missed;          /* commands were missed: all pins must be compared */
	uint64_t asked;       /* number of our last query */
	char question[40];    /* start time of that query */
	char last[40];        /* start time of the last command listed */
	bool renumbered;      /* the number of our last query now belongs to another command */
	int64_t restarted_ms; /* when the numbers last started again; 0: never */
	unsigned restarts;    /* restarts in quick succession */
	/* Of the current answer. */
	uint64_t told, told_last; /* commands listed after seen, and the number of the last one */
	uint64_t unfinished; /* number of the first unpin that is still running, or UINT64_MAX */
	struct cid unpinned[WATCH_CIDS_MAX]; /* also of earlier answers, see check_unpinned */
	unsigned n_unpinned;
};

#define MISSES_MAX 1024 /* a further one replaces the oldest */

/* A pin that was stopped for lack of room. */
struct miss {
	uint64_t key; /* as in struct op_room */
	struct room_miss known;
	uint64_t offered; /* the room at the begin of its last retry */
	/* The last attempt, and how many shared the room with it. 0: @known includes that. */
	struct op_room stopped;
	unsigned takers;
};

/* The state of tracker_room.c. */
struct tracker_room {
	/* Only the loop's thread changes these, under tracker.lock. */
	struct room state;  /* its sizes of the disk are not set */
	struct path blocks; /* the folder of Kubo's blocks; "": it is unknown */
	bool shares_disk;   /* the data folder is on the same disk */
	bool is_collecting; /* this lasts until the size after the collection is known */

	/* Users set these, see tracker_room_ask. */
	_Atomic uint64_t asks;
	_Atomic int64_t asked_ms;
	atomic_bool is_wanted;

	uv_timer_t timer;
	bool was_wanted;  /* a pin or a user has lacked room since the last collection */
	bool awaits_size; /* the size of the repository has changed, and Kubo is being asked */
	bool size_is_old; /* that question is older than the change */
	int64_t next_size_ms;
	int64_t began_ms; /* the last collection began then */
	bool has_refused; /* a pin has failed since the last retry of all */
	int64_t least;    /* the least room since then */
	struct miss misses[MISSES_MAX];
	size_t n_misses, next_miss;
};

struct tracker {
	struct tracker_options opt;
	struct pin pin; /* buffer of the loop's thread */

	atomic_bool no_copies; /* see tracker_set_no_copies */
	bool role_known;       /* that function has been called */
	bool role_due;         /* the next round adapts the states of pins for all peers to it */

	/* Calls and results. */
	pthread_mutex_t lock; /* for the list ops, known, gc_keys and gc_error */
	struct list ops;      /* all; only the loop's thread changes the list */
	struct list calling, finished;
	struct list unanswered;       /* failed, perhaps because Kubo is unavailable */
	unsigned n_waiting;           /* operations from there until their commit */
	struct saver pinned, others;  /* results: pinned, which waits for a sync; all others */
	uv_work_t sync;               /* of Kubo's content */
	struct kubo_sync sync_target; /* it belongs to the thread of a sync while that lasts */
	/* pinned_batch: waiting for the next sync, for this one, and for the writer */
	struct list unsynced, syncing, synced;
	unsigned n_storing;             /* of them, with the writer */
	uv_timer_t soon;                /* saves results, then starts operations */
	uint64_t unpin_after;           /* position in the list of unpins */
	uint64_t first_sequence;        /* that this process can have added to that list */
	int64_t started_ms;             /* when this process began */
	uint64_t checked_after;         /* position in the list of unchecked copies */
	struct status_place local[2];   /* positions of the local lane in the lists of new pins */
	struct status_place retries[4]; /* positions in the lists of failed pins */
	bool oldest_next;               /* the next first attempt is that of the oldest pin */

	/* The number of places in a lane, see tracker_lanes.c. */
	unsigned limit;
	int64_t usual_ms; /* moving average of the duration of pin/ls */
	int64_t halved_ms;

	/* Kubo, see tracker_kubo.c. */
	struct tracker_kubo known;
	uv_timer_t probe;
	int64_t backoff_ms;
	struct kubo_call *id_call, *stat_call, *folders_call, *path_call;
	struct path ipfs_path; /* the answer to path_call */
	bool is_new_run;       /* Kubo has become available since sync_target was set */
	bool checking_kubo; /* a call failed as if Kubo was unavailable, and the request for its ID
			  is running */
	struct kubo_call *empty_call;
	int64_t empty_ms; /* start of that call */
	bool repo_due;    /* the next disk usage is reported by events.repo */

	/* Connections to other nodes, see tracker_nodes.c. */
	struct list connects;
	unsigned n_connects;

	struct round *round;
	struct bloom *present;            /* what Kubo has, as of the last round and since */
	bool round_again;                 /* another round follows this one */
	bool round_retries;               /* the next one also retries what has failed */
	bool old_kept_found;              /* kept copies of older releases are listed */
	int64_t round_ms, round_ended_ms; /* duration and end of the last round */
	struct tracker_watch watch;
	struct tracker_updates updates;
	struct store_batch due;
	bool due_busy;
	uv_timer_t tick, recover;
	int64_t clock_ahead_ms; /* wall clock minus monotonic clock at the last tick */
	uint64_t generation;    /* of the store */
	unsigned replaced;      /* Kubo or the generation was replaced so often */
	bool surveyed;          /* a round has compared all pins since then */

	/* The lock that Kubo holds while it collects garbage, see tracker_lock.c. */
	struct kubo_call *lock_call;
	int64_t lock_ms; /* start of that call */
	bool locked;

	/* Garbage collection. */
	struct kubo_call *gc_call;
	struct list gc_watches, gc_waiting; /* of the running garbage collection, and the next */
	struct buf gc_keys;                 /* a JSON list without its brackets */
	struct err gc_error;

	struct tracker_room room;

	/* Closing. */
	bool closing;
	unsigned users; /* references: running calls, batches and handles */
	void (*closed)(void *arg);
	void *closed_arg;
};

/* Each asynchronous operation takes a reference and drops it at its end. */
static inline void tracker_ref(struct tracker *t)
{
	t->users++;
}
void tracker_unref(struct tracker *t); /* frees @t after the last reference, when closing */

/* tracker.c */
/* Saves results and starts operations once in this iteration of the loop. */
void tracker_schedule(struct tracker *t);
void tracker_schedule_in(struct tracker *t, int64_t ms); /* or earlier */
/* The work of each second: retries and unpins. Tests call it instead of waiting. */
void tracker_tick(struct tracker *t);
/* Reads a pin and its state. -ENOENT: it is not pinned any more. Any thread. */
int tracker_read_rows(const struct store_txn *t, uint64_t serial, struct pin_row *ret_pin,
		      struct status_row *ret_status);
/* Calls events.changed. */
void tracker_publish(struct tracker *t, const struct cid *cid, uint64_t serial, enum status status,
		     const char *error);
/* The same for each pin in @serials, with its present state. */
void tracker_publish_present(struct tracker *t, const uint64_t *serials, unsigned n);
void tracker_publish_activity(struct tracker *t); /* calls events.worked */

/* tracker_queue.c */
void tracker_start_next(struct tracker *t);
/* Whether the content must stay in Kubo until a pin that has it in pin_update is done. */
bool tracker_awaits_update(struct tracker *t, const struct store_txn *txn,
			   const struct unpin_row *unpin);

/* tracker_op.c */
struct op *op_new(struct tracker *t, enum op_kind kind, uint64_t serial, const uint8_t *cid,
		  size_t n);
void op_free(struct op *op);
void op_start(struct op *op);
void op_cancel(struct op *op);
void op_finish(struct op *op, enum status result, const char *error);
/* Finishes an operation for a pin that requires no call to Kubo. */
void tracker_decide(struct tracker *t, const struct pin_row *row, enum want want);
/* The operation on a pin, or with @unpin on an entry of the list of unpins, until its commit. */
struct op *tracker_find_op(struct tracker *t, bool unpin, uint64_t serial);
/* Ends the operations whose call got no answer. @available: Kubo answers, so the failure counts. */
void tracker_end_unanswered(struct tracker *t, bool available);

/* tracker_save.c */
void tracker_save(struct tracker *t);
/* Submits the batch to the store when all that Kubo has written so far is on disk. */
void tracker_submit_pinned(struct tracker *t, struct pinned_batch *b);
/* Begins the sync that such batches wait for, if there are any and it can begin. */
void tracker_start_sync(struct tracker *t);

/* tracker_lanes.c */
/* Adapt the number of places to the result of a call, and to the duration of a pin/ls. */
void tracker_adapt_limit(struct tracker *t, int status);
void tracker_note_latency(struct tracker *t, int64_t ms);
void op_call_starts(struct op *op);            /* restarts the time without progress */
bool op_is_quiet(const struct op *op);         /* its call has no progress */
void op_on_progress(void *op, uint64_t nodes); /* may cancel the operation */
bool tracker_has_room(const struct tracker *t, enum lane lane); /* another call can start */
/* Whether a running call for a pin has no progress. */
bool tracker_has_quiet_pin(const struct tracker *t);
/* Finds the empty block for such a pin that has another hash function than sha2-256. */
bool tracker_find_other_empty(const struct tracker *t, struct cid *ret);
/* If a private network can be the reason why @op has timed out, says so in @e and returns true. */
bool tracker_explain_private(const struct op *op, long long waited_s, struct err *e);
/* Whether a running call for a pin needs blocks that Kubo does not have. */
bool tracker_waits_for_content(const struct tracker *t);
void tracker_end_turns(struct tracker *t); /* each second */

/* tracker_retry.c */
int64_t tracker_retry_delay_s(const struct tracker *t, uint32_t attempts);
/* Queues a pin in any state. @now puts it before all other pins; otherwise its age and number of
 * attempts determine its rank. Writer's thread. */
int tracker_requeue(struct store_txn *t, const struct tracker *tr, uint64_t serial, bool now);
/* Starts the next attempt of a pin: in error, it keeps state and reason until the attempt ends; in
 * another state, it is queued. Writer's thread. */
int tracker_retry(struct store_txn *t, const struct tracker *tr, uint64_t serial);
void tracker_due(struct tracker *t); /* each second */

/* tracker_kept.c */
/* Sets @ret to the state of a pin that requires nothing of Kubo here. Kubo's copy is kept until the
 * peers that are to hold it have it, or while there are none. Writer's thread. */
int tracker_decide_elsewhere(struct store_txn *t, enum want want, const struct cid *cid,
			     const struct status_row *old, struct status_row *ret);
/* Kubo may have lost a kept copy, or an older release has stored it with rank 0: checks it again.
 * Without effect on other pins. Writer's thread. */
int tracker_mark_unchecked(struct store_txn *t, uint64_t serial);
/* Saves the result of an OP_KEEP. Writer's thread. */
int tracker_save_kept(struct store_txn *t, const struct op *op);
/* Whether a kept copy is a direct pin. @p as for tracker_want. */
bool tracker_is_kept_directly(const struct pin_row *row, struct pin *p);
/* Whether an entry of the list of unpins may be unpinned, as far as the pinset allows it. */
bool tracker_may_unpin(struct tracker *t, const struct store_txn *txn, enum want want,
		       const struct cid *cid);
/* Checks whether Kubo still has a kept copy, and pins it again if not. */
void tracker_check_kept(struct tracker *t, const struct pin_row *row, uint32_t attempts);
/* Checks copies, as many as there is room for. */
void tracker_start_checks(struct tracker *t, const struct store_txn *txn);

/* tracker_kubo.c */
void tracker_kubo_start(struct tracker *t);
void tracker_kubo_stop(struct tracker *t);
/* Whether the error is one of the connection, so that Kubo did not answer. */
bool tracker_is_connection_error(int status);
/* Call this after such an error: requests Kubo's ID, and starts no other call until it answers. */
void tracker_suspect_kubo(struct tracker *t, const struct err *e);
/* Kubo was restarted, without having been unavailable when it was asked. */
void tracker_kubo_restarted(struct tracker *t);
void tracker_refresh_repo(struct tracker *t); /* asks for its size, unless that call is running */
void tracker_put_empty(struct tracker *t);    /* each second */

/* tracker_nodes.c */
void tracker_connect_origins(struct tracker *t, uint64_t serial);
void tracker_nodes_stop(struct tracker *t);

/* tracker_room.c */
enum admission {
	ADMIT_FETCH,
	ADMIT_LOCAL, /* the pin fails with op.error, unless Kubo has all of its content */
	ADMIT_LATER, /* it stays queued, since garbage is being collected */
};
void tracker_room_describe(struct op *op, const struct pin *pin);
/* Whether the retry has to wait for that of another pin which has lacked room. */
bool tracker_room_must_wait(const struct op *op);
enum admission tracker_room_admit(struct op *op);
/* Whether pins have to wait for the size of the repository. */
bool tracker_room_is_unknown(const struct tracker *t);
void tracker_room_find(struct tracker *t);      /* Kubo has started, or has named its repository */
void tracker_room_note_size(struct tracker *t); /* repo/stat has ended */
void tracker_room_pinned(const struct op *op);
void tracker_room_unpinned(struct tracker *t);
void tracker_room_collection_begins(struct tracker *t);
void tracker_room_collection_ends(struct tracker *t);
void tracker_room_tick(struct tracker *t); /* each second */

/* tracker_watch.c */
void tracker_watch(struct tracker *t); /* each second */

/* tracker_lock.c */
void tracker_watch_lock(struct tracker *t);          /* each second */
bool tracker_is_collecting(const struct tracker *t); /* Kubo collects garbage */

/* tracker_round.c */
void tracker_compare(struct tracker *t); /* starts a round that does not retry what has failed */
void tracker_round_stop(struct tracker *t);
