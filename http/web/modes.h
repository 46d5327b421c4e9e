/*
 * Whether the modes of content let the user of a request read it, as the kernel decides that in
 * files/: each folder on the way needs the permission to search it, and what is sent needs that to
 * read it. The modes are in the first block of each file and folder. HTTP thread.
 */
#pragma once

#include "http/request.h"
#include "ipfs/kubo.h"

enum modes_need {
	MODES_SIZE, /* as for stat */
	MODES_READ, /* a file, or the listing of a folder */
	MODES_TREE, /* a file, or a folder with all that is below it */
};

struct modes;

/* Finds @path, which may be "", below @root. Calls @done once, never from within: with the CID,
 * with -EACCES, or with an error of Kubo. @rq must not be used after modes_free. NULL: out of
 * memory. */
struct modes *modes_check(struct http_request *rq, struct kubo *kubo, const struct cid *root,
			  const char *path, enum modes_need need, kubo_resolve_done done,
			  void *arg);
/* The request has ended, and its client of Kubo is about to be closed: @done is not called. */
void modes_cancel(struct modes *m);
void modes_free(struct modes *m); /* after that client has been closed; @m may be NULL */
