/*
 * The HTTP front end of the peer. It has up to four interfaces: the REST API with the web page, the
 * Pinning Service API, the IPFS proxy, and metrics. One thread with its own event loop, the HTTP
 * thread, serves all of them, so that no client delays the peer. To write a route, read
 * http/request.h.
 *
 * Call these functions on the main thread, unless noted otherwise. The caller owns the front end,
 * and everything that its options point to.
 */
#pragma once

#include <stdbool.h>

#include "http/http_config.h"
#include "types/problem.h"
#include "util/buf.h"
#include "util/err.h"

struct archive;
struct cluster;
struct folders;
struct http_front;
struct rights;

struct http_front_options {
	struct cluster *cluster;
	/* Gives the web page access to the mount's folder files/. Its tree must live until
	 * http_front_stop. */
	struct folders *folders;
	/* HTTP reports the last save, and reads the daily archives. It starts no command. */
	struct archive *archive;
	/* The configuration folder. Relative paths of TLS files and access logs start there. */
	const char *folder;
	/* The settings of each interface. NULL disables the interface. */
	const struct http_config *restapi, *pinsvcapi, *ipfsproxy, *metrics;
	/* The rights of Unix users. If an interface has no passwords configured, a client has the
	 * rights of the Unix user who runs that client. The Pinning Service API is an exception:
	 * without passwords, its clients have no rights. If @rights is NULL, the clients of all
	 * interfaces without passwords may do everything. */
	const struct rights *rights;
	/* @rights do not apply to the routes that ipfs-cluster-service has too, so that a takeover
	 * locks out none of its clients. */
	bool opens_go_routes;
	/* With @opens_go_routes: the text that a command needs to find @folder, such as
	 * " -o config=FOLDER", or "". */
	const char *config_option;
	/* A page at a local name, which anybody on the network can claim, gets no rights of a Unix
	 * user (guard.h). */
	bool owner_only;
	bool read_only; /* refuse all requests that change something */
	/* Sets *ret_ready, unless it is NULL, to whether the peer accepts changes and has the whole
	 * pinset. Adds all problems of the peer to @problems. Returns 0 or -errno. Must be
	 * thread-safe. */
	int (*health)(void *arg, bool *ret_ready, struct problems *problems);
	/* Appends to @out the invitation with which another machine can join the cluster: the text
	 * of the mount's file peers/invite. Returns 0 or -errno. Must be thread-safe. */
	int (*invitation)(void *arg, struct buf *out, struct err *e);
	void *arg;
};

/* Starts the HTTP thread, or sets *ret to NULL if no interface is enabled. Returns 0 or -errno. An
 * address that is in use is not an error: listening is retried in the background. */
int http_front_new(const struct http_front_options *opt, struct http_front **ret, struct err *e);

/* Replies to waiting HTTP requests with an error, and ends the HTTP thread. Call it from the
 * callback `drained` of cluster_close, the function that shuts the peer down. When that callback
 * runs, the peer has finished its work, but is not freed yet. */
void http_front_stop(struct http_front *front);

/* Frees the stopped front end. Call it after the cluster has run its last callback. @front may be
 * NULL. */
void http_front_free(struct http_front *front);

/* Reports the addresses that are unavailable or unsafe. @front may be NULL. Any thread may call it.
 */
void http_front_problems(struct http_front *front, struct problems *problems);
