/*
 * Requests. Each is a struct cluster_request, or begins with one: changes (pins/change.h), dumps
 * (import/import.h) and questions to other members (rpc/query.h) carry more.
 *
 * Any thread posts requests. The loop and other threads carry them out, and each ends with one
 * call of done on the loop's thread: with 0 when the change is durable, otherwise with -errno and
 * the reason in words.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <sys/types.h>
#include <uv.h>

#include "store/store.h"
#include "types/pin_json.h"
#include "util/err.h"
#include "util/list.h"
#include "util/mbox.h"

struct cluster;
struct cluster_request;

#define CLUSTER_NO_UID ((uid_t)-1)
#define CLUSTER_OTHER_UIDS_MAX 7

struct cluster_who {
	uid_t uid; /* CLUSTER_NO_UID: unknown, which only HTTP clients can be */
	pid_t pid;
	char program[32];   /* "" if unknown */
	char address[64];   /* of an HTTP client, which has no pid; otherwise "" */
	char user[64];      /* the name that the HTTP client authenticated with, or "" */
	struct peerid peer; /* set if another peer made the request, not a user */
	/* A version of files/ can also have changes of other users. */
	uid_t other_uids[CLUSTER_OTHER_UIDS_MAX];
	unsigned n_other_uids;
};

/* One pin or unpin. */
struct cluster_item {
	bool unpin;
	bool if_pinned; /* unpin, or with @replaces: skipped if the CID is not pinned */
	bool is_part;   /* unpin only: a part of sharded content, removed with its meta-pin
			   (sharded.h) */
	bool unlimited; /* unpin only: it does not count for the mass-removal limit */
	bool replaces;  /* pin only: -ESTALE if the CID is no longer pinned */
	bool touch;     /* pin with defaults; of a stored pin only retry what failed */
	bool returns;   /* pin only: second half of an edit, whose first half removed the pin */
	bool as_it_was; /* pin only: stored unchanged, because it was decided on before */
	bool undoes;    /* pin only: the same, unless a peer that had it has left the cluster */
	/* Undoes a change: skipped unless the CID is as that change left it, see change_state. */
	bool reverts;
	uint64_t left;
	/* With as_it_was: of the removed pin, which does not return after a later one; 0: it
	 * returns in any case. With unpin: of the pin that the caller saw, or 0. */
	uint64_t serial;
	/* Unpin only: the time of the last change of the pin that the caller has read, and will
	 * keep elsewhere; -EBUSY after a later one. 0: any. */
	int64_t read_ns;
	bool adds;     /* pin only: content was added, so a stored pin only gains, see added.h */
	bool uploaded; /* pin only: Kubo has pinned it for a client, see uploads.h */
	/* Pin only: changes just the options that @keys name, and expire_at. With pin_update, these
	 * options override the ones that are copied from the other pin. */
	bool partial;
	bool keeps_recursive; /* a direct pin leaves a stored recursive one alone, without EBUSY */
	bool keeps_expiry;    /* with partial: also expire_at changes only if @keys name it */
	/* Of this peer itself, when it moves pins: another peer gets the place of this one. */
	const struct peerid *drained;
	struct pin *removed;       /* with returns: what the first half removed, or NULL; owned */
	struct pin pin;            /* owned; the CID is always set */
	struct pin_json_keys keys; /* keys that the JSON document contained */
	enum pin_mode mode;
};

enum cluster_verb {
	CLUSTER_CHANGE,  /* applies all items or none */
	CLUSTER_RECOVER, /* retries items[0].pin.cid now */
	CLUSTER_IMPORT,  /* replaces the pinset by the dump in import. Out: answer, the result */
	CLUSTER_CLEAN,   /* dumps the pinset, then empties it */
	CLUSTER_BACKUP,  /* dumps the pinset to backups/, as the file named in text */
	CLUSTER_BACKUP_REMOVE, /* removes the backup named in text */
	CLUSTER_ALLOW,         /* allows number removals within the next ten minutes */
	CLUSTER_GC,            /* starts garbage collection in Kubo */
	CLUSTER_PEER_ADD, /* connects to the multiaddress in text and stays connected; in raft mode
			     a peer without a cluster joins that peer's cluster. /p2p/ID alone: at
			     its known addresses */
	/* Raft only: the same, but that peer joins this peer's cluster. Out: answer, its ID as
	 * JSON. */
	CLUSTER_PEER_INVITE,
	CLUSTER_PEER_REMOVE, /* removes the member whose ID or name is in text */
	/* Announces that this peer may be down for the time in text, such as 1h. 0: it returned. */
	CLUSTER_MAINTENANCE,
	CLUSTER_REPIN,   /* reallocates pins with too few live copies */
	CLUSTER_BALANCE, /* text 1: moves content to emptier disks; 0: stops */
	CLUSTER_RELEASE, /* unpins the kept copy of the CID in text from Kubo */
	/* Queries: they ask the other members, for at most SURVEY_MS, and change nothing. */
	/* The pins in error of the other members, and the members that do not answer. Out: answer,
	 * their lines; number grows by the pins that have none; text, who answered. */
	CLUSTER_ERRORS,
	/* The same for pins that they have not pinned yet, up to MISSING_BYTES_MAX. */
	CLUSTER_MISSING,
	/* The states of pins on the other members. In: items with the CIDs, or in number a filter
	 * as for cluster_statuses_new; out: replies. For one item with number 1, they include peers
	 * to which it is allocated and that are no members any more. */
	CLUSTER_STATUSES,
	/* All members retry what failed; with number 1 this peer only. Out: replies. */
	CLUSTER_RECOVER_ALL,
	/* Garbage collection on all members; with number 1 only here. Out: a GlobalRepoGC. */
	CLUSTER_GC_ALL,
	/* Asks Kubo which CID a path (/ipns/NAME) leads to. In: text; out: items[0].pin.cid. */
	CLUSTER_RESOLVE,
	/* The sizes of Kubo's repositories on the other members, which get number ms for their
	 * answers (0: SURVEY_MS). Out: answer,
	 * {"peers":{ID:{"used","total"}},"RepoSize","StorageMax"}, the last two added up. */
	CLUSTER_REPO_STAT,
	/* Asks with which nodes the members' Kubos are connected. Out: a ConnectGraph. */
	CLUSTER_GRAPH,
};

/* What a kind of request carries beyond the head. Each function may be NULL. */
struct request_kind {
	void (*free)(struct cluster_request *rq);   /* with the request itself */
	void (*cancel)(struct cluster_request *rq); /* any thread */
	/* Before done, also if the request has not started. */
	void (*ended)(struct cluster_request *rq, int status);
};

struct cluster_request {
	enum cluster_verb verb;
	struct cluster_who who;
	struct cluster_item *items; /* owned by the request */
	size_t n_items;
	char *text; /* owned */
	uint64_t number;
	uint64_t bytes;    /* size of what it brings, which gives it more time */
	struct buf answer; /* owned */
	void (*done)(struct cluster_request *rq, int status);
	void *arg; /* the caller's, for done */
	struct err error;

	/* Private to cluster/. */
	const struct request_kind *kind; /* NULL: it has nothing more */
	struct cluster *cluster;
	struct list held; /* in request_queue.held, while an import or a large batch is running */
	struct mbox_msg msg;
	atomic_int claim; /* enum claim in request.c: started or cancelled */
	/* For the module that carries it out: */
	struct store_batch batch;
	uv_work_t work;
	int status;
	void *state;
};

/* Initialises the head of a request of this kind, which the caller has allocated with zeros. False:
 * out of memory; then it is freed. */
bool request_init(struct cluster_request *rq, enum cluster_verb verb, size_t n_items,
		  const struct request_kind *kind);
struct cluster_request *cluster_request_new(enum cluster_verb verb, size_t n_items);
/* With the address /p2p/ID as its text. */
struct cluster_request *cluster_request_for_peer(enum cluster_verb verb, const struct peerid *peer);
void cluster_request_free(struct cluster_request *rq);
/* Any thread. */
void cluster_post(struct cluster *c, struct cluster_request *rq);

/* Cancels a request whose caller has gone. True: the request had not started; it ends with -EINTR.
 * False: it continues, but an import still aborts if it has not switched to the new pinset yet.
 * Any thread, until done is called. */
bool cluster_request_cancel(struct cluster_request *rq);

/* ---- private to cluster/ ---- */

/* Claims the request for the thread that carries it out: from here on it cannot be cancelled,
 * however often it begins. -EINTR: it was cancelled before. */
int request_begin(struct cluster_request *rq, struct err *e);
/* Starts a request of this peer itself. Loop's thread, as for all that follows. */
void request_start_own(struct cluster *c, struct cluster_request *rq);
/* Starts the waiting requests that may start, and ends the cancelled ones. */
void request_start_held(struct cluster *c);
/* Ends a request with its reason. */
void request_end(struct cluster_request *rq, int status);
/* The same with a line in the audit: the operation @what, and the request's text as @key. */
void request_end_audited(struct cluster_request *rq, const char *what, const char *key, int status);
