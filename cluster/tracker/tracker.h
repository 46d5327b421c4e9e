/*
 * The pin tracker makes Kubo pin what the pinset allocates to this peer, and records the state of
 * each pin. Its queue is in the store (the state pin_queued, and the list of unpins), so it
 * survives a crash, and memory does not grow with the pinset. Loop's thread, except where noted.
 *
 * How a pin becomes pinned: tracker_queue.c chooses it, tracker_op.c makes the calls to Kubo, and
 * tracker_save.c commits the result. Each file begins with its rules:
 *   tracker_lanes.c: the number of calls at a time, and content that cannot be found
 *   tracker_retry.c: when failed pins are tried again
 *   tracker_kubo.c: Kubo becomes unavailable and returns
 *   tracker_nodes.c: Kubo is connected to the origins of pins
 *   tracker_round.c: the comparison of the pinset with Kubo
 *   tracker_watch.c: pins that other users of Kubo remove
 *   tracker_kept.c: pins that were reallocated to other peers
 *   tracker_room.c: Kubo does not fill the disk
 *
 * Words for copies that Kubo has, also in the other folders of cluster/:
 *   held: Kubo pins the CID because of an earlier value of its pin
 *   kept: held, while the peers that the pin is allocated to now do not all have it
 *   released: these peers have it, so that the copy is unpinned
 *   uploading: Kubo pins it for a client that adds content (POST /add), until the pinset decides
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "cluster/context/cluster_config.h"
#include "ipfs/kubo.h"
#include "store/status.h"
#include "store/store.h"
#include "types/peerid.h"

/* For so long, unpins wait for changes of other members that are missing. */
#define TRACKER_BEHIND_MS (10 * 60 * 1000)

struct tracker;

struct tracker_events {
	/* The state of a pin changed; @serial 0: of a CID that is being unpinned. */
	void (*changed)(void *arg, const struct cid *cid, uint64_t serial, enum status status,
			const char *error);
	/* Kubo became available or unavailable; @error is the reason. */
	void (*kubo)(void *arg, bool up, const char *error);
	/* Kubo's disk usage is known: the first time, or after tracker_ask_repo. */
	void (*repo)(void *arg);
	/* Kubo started or finished pinning something, or finished a garbage collection. */
	void (*worked)(void *arg);
	/* Whether Kubo pins the CID for a client, so that its unpin has to wait. NULL: never. */
	bool (*is_uploading)(void *arg, const struct cid *cid);
	/* Whether this peer lacks changes of other members, which can have pinned CIDs again that
	 * it is to unpin. @started: also while it has not heard from them since its start. NULL:
	 * never. */
	bool (*is_behind)(void *arg, bool started);
	/* Tells whether Kubo is in a private network. It may be NULL. */
	bool (*is_private)(void *arg);
	void *arg;
};

struct tracker_options {
	struct store *store;
	uv_loop_t *loop;
	struct kubo *kubo;
	const struct kubo_config *kubo_config;
	const struct tracker_config *config;
	int64_t pin_recover_interval_ms;
	struct peerid self;
	bool no_copies; /* this applies until tracker_set_no_copies is called */
	struct tracker_events events;
};

int tracker_new(const struct tracker_options *opt, struct tracker **ret, struct err *e);
/* Cancels running calls (their pins stay queued), then calls @closed. */
void tracker_close(struct tracker *t, void (*closed)(void *arg), void *arg);

/* Call these after a change of the pinset is committed, and the first one after a pin is queued. */
void tracker_pin_put(struct tracker *t, uint64_t serial);
void tracker_pin_del(struct tracker *t, const struct cid *cid, uint64_t serial);
void tracker_pinset_replaced(struct tracker *t); /* any pin may have changed */

/* Tells whether a pin that files/ has not made has received no content for some seconds. */
bool tracker_pins_wait(struct tracker *t);
/* This text ends the messages about such pins. Its argument is program_public_command. */
#define TRACKER_PRIVATE_HELP                                                                       \
	"the cluster is private, so Kubo fetches nothing from other nodes, not even from "         \
	"origins. To open the cluster to the public IPFS network, run on every machine: %s"

/* With @no_copies, pins for all peers count as allocated to other peers. The stored states are
 * adapted after the first call, and after each change. */
void tracker_set_no_copies(struct tracker *t, bool no_copies);

/* Compares all pins with Kubo, and retries failed pins and unpins. */
void tracker_round(struct tracker *t);

/* Appends the packed filter of the CIDs that Kubo has pinned. -ENODATA: it is not known yet. */
int tracker_pack_present(const struct tracker *t, struct buf *out);
/* Whether such a filter, of any peer, has @cid. Any thread. */
struct bloom;
bool tracker_is_present(const struct bloom *present, const struct cid *cid);

/* Queues the pin of a CID again with rank 0. If a call for it is running, that continues, and only
 * a pin in error is queued, so that its status is `pinning`. If it is pinned, it is compared with
 * Kubo instead. An unpin of the CID that has failed is retried. */
void tracker_recover(struct tracker *t, const struct cid *cid);

/* A retry whose end is reported. Embedded by the caller and zeroed before the first use; lives
 * until done. */
struct tracker_recovery {
	/* Loop's thread, after the commit. 0; -errno. */
	void (*done)(struct tracker_recovery *r, int status);

	/* private */
	struct tracker *t;
	struct store_batch batch;
	struct cid cid;
	uint64_t queued, pinned; /* serial of the pin if it was queued, or is to be compared */
	bool any, unpins;
};
/* Like tracker_recover, but only a pin that has failed is queued. Works also while Kubo is
 * unavailable. done is never called from within. -ECANCELED: closing. */
int tracker_recover_cid(struct tracker *t, const struct cid *cid, struct tracker_recovery *r);
/* The same for all pins that have failed. Then a round begins. Also -ENOMEM. */
int tracker_recover_all(struct tracker *t, struct tracker_recovery *r);

enum kept_state {
	KEPT_NEVER,     /* Kubo has not pinned the CID since the pin last changed */
	KEPT_UNCHECKED, /* the copy is kept, unless a check shows that Kubo does not have it */
	KEPT_COMPLETE,  /* Kubo has it */
	KEPT_RELEASED,  /* it is not needed any more, or was not complete, and is unpinned */
};
/* @row has the status remote. Any thread. */
enum kept_state tracker_kept_state(const struct status_row *row);
/* The next kept copy with a serial above @after. -ENOENT: none. Any thread. */
int tracker_next_kept(const struct store_txn *t, uint64_t after, uint64_t *ret_serial);
/* Releases a kept copy. @unpin: also unpins it in Kubo; otherwise another peer that uses this Kubo
 * still needs it. Without effect on other pins. Writer's thread. */
int tracker_release(struct store_txn *t, uint64_t serial, const struct cid *cid, bool unpin);
/* Kubo has the content of a released copy again, so it counts as a new copy. Writer's thread. */
int tracker_reclaim(struct store_txn *t, uint64_t serial);

/* A batch for the store; closing the tracker waits for it, and afterwards the tracker checks its
 * queue. Embedded; lives until done, which is called on the loop's thread. */
struct tracker_batch {
	int (*fn)(struct store_txn *t, struct tracker_batch *b); /* writer's thread */
	void (*done)(struct tracker_batch *b, int status);

	/* private */
	struct tracker *t;
	struct store_batch batch;
};
void tracker_submit(struct tracker *t, struct tracker_batch *b);

/* The cached state of Kubo. Any thread; a copy. */
struct tracker_kubo {
	bool asked, up;
	bool compared; /* since it became available, the pins in the state `pinned` were checked */
	int64_t since_ns;             /* time of the last change of up */
	char error[STATUS_ERROR_MAX]; /* the last error while up is false */
	char id[PEERID_TEXT_MAX];
	char agent[128];
	char folders[KUBO_FOLDERS_MAX]; /* see kubo_folders; "": unknown */
	bool repo_known;       /* since it became available; the fields below may be older */
	struct kubo_repo repo; /* refreshed every metric_ttl / 2 while up */
	/* Pins stop at a reserve of the disk, so they cannot use this many bytes of the limit in
	 * @repo. */
	uint64_t beyond_disk;
	int64_t repo_ns;                   /* when repo was refreshed */
	char repo_error[STATUS_ERROR_MAX]; /* why the last refresh failed; "": it did not */
	/* One per line. The last field, since the unused rest is not copied. */
	char addresses[KUBO_ADDRESSES_MAX * 144];
};
void tracker_kubo(struct tracker *t, struct tracker_kubo *ret);
/* Refreshes repo now; events.repo follows if Kubo is available. */
void tracker_ask_repo(struct tracker *t);

#define TRACKER_CONNECTS_MAX 64 /* calls that connect Kubo to a node; each can take minutes */

/* Why this peer never unpins in Kubo (unpin_disable): each unpin has the state unpin_error with
 * this text. NULL: it does unpin. Any thread. */
const char *tracker_unpin_refusal(const struct tracker *t);

/* Whether a call to Kubo that pins (or unpins) this is running, or its result is not committed yet.
 * The state is then pinning (unpinning), although the store still has it queued. Any thread. */
bool tracker_pinning(struct tracker *t, uint64_t serial);
bool tracker_unpinning(struct tracker *t, const struct cid *cid);
/* The next pin with a running call and a serial above @after. -ENOENT: none. Any thread. */
int tracker_next_pinning(struct tracker *t, uint64_t after, uint64_t *ret_serial);

/* These are about the space of a repository that pinfs created, see room.h. Any thread. */

/* Whether a user of this peer may add @bytes to Kubo, by reading or writing. -EAGAIN: not before
 * garbage has been collected, which this call causes; -ENOSPC. */
int tracker_room_ask(struct tracker *t, uint64_t bytes, struct err *e);
/* The bytes that users leave free on the disk of the data folder. 0: Kubo does not limit them. */
uint64_t tracker_room_floor(struct tracker *t);
/* Whether the pin has failed because pinfs found no room for it. */
bool tracker_lacks_room(const struct status_row *row);
/* Appends a line for health/problems if there are such pins. */
int tracker_room_problems(struct tracker *t, struct buf *out);

/* Called at the end of a garbage collection. Embedded; lives until done. */
struct tracker_gc_watch {
	struct list item;
	void (*each)(struct tracker_gc_watch *w, const char *key, const char *error);
	void (*done)(struct tracker_gc_watch *w, int status, const struct err *e);
};

/* Starts garbage collection in Kubo, and stores its result for tracker_gc_result. If one is
 * running, @watch is called after the next one, which has also what became garbage meanwhile;
 * -EBUSY if @watch is NULL. It is not called from within. */
int tracker_gc(struct tracker *t, struct tracker_gc_watch *watch);
void tracker_gc_cancel(struct tracker *t); /* cancels the running and the waiting ones */
/* Appends the last result, or what the running garbage collection has returned so far. Any thread.
 */
int tracker_gc_result(struct tracker *t, struct buf *out);
