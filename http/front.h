/*
 * The HTTP interfaces: like the mount, a front end of the peer. One thread with its own loop serves
 * all of them, so that no client delays the peer. Call these functions on the main thread, unless
 * noted otherwise. To write a route, read http/request.h.
 */
#pragma once

#include <stdbool.h>

#include "http/http_config.h"
#include "util/buf.h"
#include "util/err.h"

struct cluster;
struct content;
struct http_front;
struct rights;

struct http_front_options {
	struct cluster *cluster;
	struct content *content; /* The web page shows it. It must exist until http_front_stop. */
	const char *folder;      /* the configuration folder, for relative paths */
	const struct http_config *restapi, *pinsvcapi, *ipfsproxy, *metrics;
	/* What clients without a password may do; NULL: everything. */
	const struct rights *rights;
	bool read_only; /* refuses changes */
	/* Whether the peer is ready, and a line per problem, which is appended. Any thread. */
	int (*health)(void *arg, bool *ret_ready, struct buf *problems);
	/* Appends the text of peers/invite. Any thread. */
	int (*invitation)(void *arg, struct buf *out, struct err *e);
	void *arg;
};

/* Starts the HTTP thread; *ret is NULL if no interface is enabled. Retries addresses in use. */
int http_front_new(const struct http_front_options *opt, struct http_front **ret, struct err *e);
/* Replies to waiting requests with an error, and ends the thread. Call it after the peer has
 * drained its requests, and before the peer is freed. */
void http_front_stop(struct http_front *h);
/* Call it after the last function of the peer has run. @h may be NULL. */
void http_front_free(struct http_front *h);
/* Appends one line per problem of the addresses. @h may be NULL. Any thread. */
int http_front_problems(struct http_front *h, struct buf *out);
