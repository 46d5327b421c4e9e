/*
 * The questions of the worker to the peer. Each function blocks, and ends within moments after
 * archive_job_cancel, with the reason of the cancellation. None makes a call to the archive's disk.
 */
#pragma once

#include "archive/peer/commands.h"

/* The most CIDs of one question. */
#define ARCHIVE_ASK_MAX 1024

/* Posts @rq in the name of the user, waits for it, and returns its status. It takes ownership of
 * @rq; NULL gives -ENOMEM. After a success, @ret receives the request, unless it is NULL. A request
 * can outlast a cancelled wait, so it must borrow nothing. */
int archive_ask(const struct archive_peer *peer, struct cluster_request *rq,
		struct cluster_request **ret, struct err *e);

/* Waits for up to a minute until the changes that this peer's files/ has now are stored. Appends
 * the pin name of each folder where that has failed to @names, with a terminating zero. Returns 0
 * or -errno. */
int archive_await_changes(const struct archive_peer *peer, struct buf *names, struct err *e);

/* What the reachable members, including this peer, report about the content of a pin. */
enum archive_copy {
	ARCHIVE_COPY_NONE,
	/* A member may have blocks: a copy is damaged, unconfirmed or still coming, or a holder has
	 * no room, so that the former holder keeps its copy. */
	ARCHIVE_COPY_PARTIAL,
	ARCHIVE_COPY_WHOLE,    /* The copy of a holder counts. */
	ARCHIVE_COPY_UNPINNED, /* The pinset lacks the CID. */
};

/* Asks the holders of @n pins for their copies, and fills the array @ret. Returns 0 or -errno. */
int archive_ask_copies(const struct archive_peer *peer, const struct cid *cids, size_t n,
		       enum archive_copy *ret, struct err *e);
