/*
 * An HTTP client on the libuv loop: curl's multi interface with one uv_poll per socket, and one
 * uv_timer for all timeouts. Use it only on the loop's thread.
 *
 * The client owns its requests. Each started request ends with exactly one call of http_ops.done.
 * Callbacks run later from the loop, never inside a function that starts or cancels a request or
 * closes the client. Callbacks may call those functions.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <uv.h>

#include "util/err.h"

/* The number of idle connections that are kept for reuse. Many small pins use about 100 at once. */
#define HTTP_CACHED_CONNECTIONS 128
/* The size of the buffer for Kubo's error message in the HTTP trailer X-Stream-Error. */
#define HTTP_STREAM_ERROR_MAX 256

struct http;

/* A running request. It is valid until its callback done returns. */
struct http_req;

/* The response as far as it is known when a request ends. */
struct http_answer {
	int code; /* the HTTP status code, or 0 if no response has arrived */
	/* The trailer X-Stream-Error, with which Kubo reports a failure in the middle of a
	 * response. NULL if there is none. */
	const char *stream_error;
};

/* The callbacks of a request. */
struct http_ops {
	/* Receives the next bytes of the response body; @code is the HTTP status. It is called from
	 * one of curl's callbacks. A negative result ends the request and becomes the @status of
	 * @done. If the callback has set a message in @e, @done gets that too. */
	int (*body)(void *arg, int code, const void *data, size_t n, struct err *e);
	/* Reports the end of the request. @status is 0 for a complete response with any HTTP
	 * status. Otherwise it is -ETIMEDOUT, -ECANCELED, -EFBIG (the response body exceeds its
	 * limit), -EBADMSG (not HTTP), the error that @body returned, or the reason why the
	 * connection failed. */
	void (*done)(void *arg, int status, const struct http_answer *answer, const struct err *e);
};

/* The limits of a request. 0 means no limit. */
struct http_limits {
	int64_t total_ms; /* the timeout of the whole request */
	/* The idle timeout: how long the request may make no progress. The timeout begins when the
	 * request starts. Received data does not restart it: the caller decides what is progress,
	 * and reports that with http_touch. In a streamed request (struct http_forward), sending a
	 * part of the request body also restarts the timeout. */
	int64_t idle_ms;
	size_t body_max; /* the largest response body, in bytes */
};

/*
 * Creates a client; curl_global_init must have been called. Each of the three strings is optional,
 * and "" leaves it unset:
 *  - @socket: the path of a Unix socket to use instead of TCP.
 *  - @connect_to: the "::host:port" to connect to instead of the host in a request's URL.
 *  - @authorization: a header line to send with every request.
 * Returns 0 or -errno.
 */
int http_new(uv_loop_t *loop, const char *socket, const char *connect_to, const char *authorization,
	     struct http **ret);

/* Cancels all requests, and returns at once. Later, the loop runs the `done` callback of each
 * request, closes all handles, frees the client, and calls @closed. */
void http_close(struct http *http, void (*closed)(void *arg), void *arg);

/* The content of a file to upload as a multipart form. The bytes must stay valid until the request
 * ends. */
struct http_file {
	const void *p;
	size_t n;
};

/* Starts a POST request that uploads @file, or has an empty body if @file is NULL. Returns 0 or
 * -errno. After http_close, it returns -ECANCELED. */
int http_post(struct http *http, const char *url, const struct http_file *file,
	      const struct http_limits *limits, const struct http_ops *ops, void *arg,
	      struct http_req **ret);

/*
 * Describes a request that streams both its own body and the response body, as a proxy does. @read
 * and @header run inside callbacks of curl.
 *
 * For such a request, the callback http_ops.body may return -EAGAIN to pause the response. After
 * http_continue, that callback gets the same bytes again. The idle timeout is suspended during the
 * pause.
 */
struct http_forward {
	const char *method;
	/* The request headers as a NULL-terminated list, or NULL. Each is "Name: value", or "Name;"
	 * for an empty value. This module adds only Host, the length of the body, and the
	 * authorization header that was passed to http_new. */
	const char *const *headers;
	int64_t length; /* the size of the request body in bytes, or -1 if it is unknown */
	/* Copies up to @n bytes of the request body to @to. Returns their number, 0 at the end,
	 * -EAGAIN to pause until http_continue, or another -errno to fail the request. */
	ssize_t (*read)(void *arg, void *to, size_t n);
	/* Receives each line of the response header with its CR LF, from the status line to the
	 * empty line, and later the trailer lines. May be NULL. */
	void (*header)(void *arg, int code, const char *line, size_t n);
};

/* Starts the streamed request @forward, and copies its strings. Returns 0 or -errno. After
 * http_close, it returns -ECANCELED. */
int http_forward(struct http *http, const char *url, const struct http_forward *forward,
		 const struct http_limits *limits, const struct http_ops *ops, void *arg,
		 struct http_req **ret);

/* Resumes a request that a callback has paused with -EAGAIN. That callback runs again later. Does
 * nothing if the request is not paused. */
void http_continue(struct http_req *req);

/* Makes the request end with -ECANCELED, unless it has ended already. */
void http_cancel(struct http_req *req);

/* Returns whether the result of the request is known: it has completed, failed or been cancelled.
 * That is already true while http_ops.done is waiting to be called. */
bool http_is_over(const struct http_req *req);

/* Restarts the idle timeout of the request. */
void http_touch(struct http_req *req);

/* Replaces the total timeout of the request with one that expires in @ms milliseconds. */
void http_end_within(struct http_req *req, int64_t ms);
