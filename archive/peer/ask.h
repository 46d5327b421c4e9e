/*
 * The questions of the worker to the peer. Each function blocks, and ends within moments after
 * archive_job_cancel, with the reason of the cancellation. None makes a call to the archive's disk.
 */
#pragma once

#include "archive/peer/commands.h"
#include "cluster/shown.h"
#include "store/holes.h"

/* The most CIDs of one question. */
#define ARCHIVE_ASK_MAX 1024

/* Posts @rq in the name of the user, waits for it, and returns its status. It takes ownership of
 * @rq; NULL gives -ENOMEM. After a success, @ret receives the request, unless it is NULL. A request
 * can outlast a cancelled wait, so it must borrow nothing. */
int archive_ask(const struct archive_peer *peer, struct cluster_request *rq,
		struct cluster_request **ret, struct err *e);

/* Asks the holders of @n pins to retry them, because this peer's Kubo has got their content. A
 * holder that cannot be asked is no error. Returns 0 or -errno. */
int archive_ask_retries(const struct archive_peer *peer, const struct cid *cids, size_t n,
			struct err *e);

/* Waits for @ms milliseconds. Returns 0, or the reason of a cancellation. */
int archive_pause(const struct archive_peer *peer, int64_t ms, struct err *e);

/* Waits for up to 30 seconds until this peer has the pinset, with the changes that are on their way
 * to it. Before that, it waits for up to 3 minutes until a member has announced its changes, and
 * for a daily save until this peer is ready. Returns 1 if it has, 0 if not, or the reason of a
 * cancellation. */
int archive_await_pinset(const struct archive_peer *peer, struct err *e);

/* Waits for up to a minute until the changes that this peer's files/ has now are stored. Appends
 * the pin name of each folder where that has failed to @names, with a terminating zero. Returns 0
 * or -errno. */
int archive_await_changes(const struct archive_peer *peer, struct buf *names, struct err *e);

/* Returns whether this peer keeps a partial copy of @cid, and then puts @ret before its holes. */
bool archive_list_holes(struct cluster *cluster, const struct store_txn *txn, const struct cid *cid,
			struct hole_list *ret);

/* What the reachable members, including this peer, report about the content of a pin. */
enum archive_copy {
	ARCHIVE_COPY_NONE,
	ARCHIVE_COPY_COMING, /* Holders only look for the content, which may be nowhere. */
	/* A member may have blocks: a copy is damaged, unconfirmed or being fetched, or a holder
	 * has no room, so that the former holder keeps its copy. */
	ARCHIVE_COPY_PARTIAL,
	ARCHIVE_COPY_WHOLE,    /* The copy of a holder counts. */
	ARCHIVE_COPY_UNPINNED, /* The pinset lacks the CID. */
};

/* Asks the holders of @n pins for their copies, and fills the array @ret. Returns 0 or -errno. */
int archive_ask_copies(const struct archive_peer *peer, const struct cid *cids, size_t n,
		       enum archive_copy *ret, struct err *e);

/* The copies of a pin, and what its holders are doing unless one is whole. */
struct archive_report {
	enum archive_copy copy;
	bool is_stranded; /* see candidates_is_stranded */
	bool is_damaged;  /* A holder has all but some blocks. */
	bool is_coming; /* A holder has yet to receive the pin, has queued it, or is pinning it. */
	/* A holder works without a measure of its progress: it collects garbage, or is a Go peer
	 * that pins. Its own timeouts end that. */
	bool is_busy;
	uint64_t bytes;                  /* how far the running fetches and checks have come */
	char reason[CLUSTER_REASON_MAX]; /* the error of a holder, or "" */
};

/* Like archive_ask_copies, with a report about each pin. */
int archive_ask_reports(const struct archive_peer *peer, const struct cid *cids, size_t n,
			struct archive_report *ret, struct err *e);
