/*
 * Lets a worker thread, such as a publisher or a merger, post a request to the peer and wait for
 * the answer. Any number of threads may wait at once. The loop's thread must not call this module.
 */
#pragma once

struct cluster_replies;
struct cluster_request;
struct err;
struct folders;

/* Posts @rq, waits for it, and returns its status, or -EROFS during the shutdown. Takes ownership
 * of @rq; NULL gives -ENOMEM. If @ret is not NULL, it receives the replies to a query. */
int blocking_request(struct folders *folders, struct cluster_request *rq,
		     struct cluster_replies **ret, struct err *e);
