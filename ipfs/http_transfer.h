/*
 * The internals of the HTTP client, shared by http.c and http_transfer.c: its structures, the curl
 * options and callbacks of a request, and the conversion of errors. Error messages have the wording
 * of Go's HTTP client. The rules of http.h for threads and ownership apply.
 */
#pragma once

#include <curl/curl.h>

#include "ipfs/http.h"
#include "util/err.h"
#include "util/list.h"

/* A deadline that never expires. */
#define HTTP_NEVER UINT64_MAX

/* The client. Each request is in one of its three lists. */
struct http {
	uv_loop_t *loop;
	CURLM *multi;
	uv_timer_t timer;
	/* Requests that were not passed to curl yet, since curl cannot be called from its own
	 * callbacks. */
	struct list queued;
	struct list running;
	struct list over; /* ended requests whose `done` callback has not run yet */
	/* The time in ms (uv_now) of curl's next timeout, or HTTP_NEVER. */
	uint64_t curl_due;
	/* The number of open libuv handles: the timer, and one poll handle for each socket. */
	unsigned handles;
	char *socket; /* the path of a Unix socket, or NULL for TCP */
	/* The host and port to connect to in place of those in a request's URL, or NULL. */
	struct curl_slist *connect_to;
	char *authorization; /* a header line for all requests, or "" */
	bool closing;
	void (*closed)(void *arg);
	void *closed_arg;
};

struct http_req {
	struct list link; /* in one of the lists of @http */
	struct http *http;
	CURL *easy;
	bool with_curl;  /* @easy has been added to the multi handle. */
	curl_mime *form; /* the multipart form with @file, or NULL */
	struct http_file file;
	size_t sent; /* the bytes of @file that curl has read */
	/* The method and callbacks of a streamed request. For a request that http_post has started,
	 * forward.method is NULL. */
	struct http_forward forward;
	struct curl_slist *headers; /* the request headers */
	bool paused;                /* A callback has returned -EAGAIN. */
	/* True if http_continue was called, but the timer has not resumed the transfer yet. */
	bool continues;
	const struct http_ops *ops;
	void *arg;
	char *url;
	/* The times in ms (uv_now) at which the total and the idle timeout expire, or
	 * HTTP_NEVER. */
	uint64_t total_due, idle_due;
	uint64_t idle_ms;
	uint64_t body_left; /* how many more bytes the response body may have */
	bool decided;       /* The result of the request is known. */
	int status;         /* the result, once @decided is set */
	struct err err;
	char stream_error[HTTP_STREAM_ERROR_MAX];
	char curl_error[CURL_ERROR_SIZE];
};

/* Sets the curl options and callbacks of the request. Returns false if memory is short. */
bool http_transfer_set(struct http_req *req);

/* Records the result of a request, unless it has one already. Its callback done runs later, from
 * the timer or a poll callback. */
void http_decide(struct http_req *req, int status);

/* Converts the result @rc of the transfer @easy to 0 or -errno, and sets the message in @e. @detail
 * is curl's error text for the transfer (CURLOPT_ERRORBUFFER). */
int http_error_curl(CURL *easy, CURLcode rc, const char *url, const char *detail, struct err *e);

/* Handles a request that has timed out while it had no connection yet: sets the error message in
 * @e, and returns -EHOSTUNREACH. */
int http_error_unsent(const char *url, struct err *e);

/* Sets the message for an error that does not come from curl, such as -ETIMEDOUT, -ECANCELED,
 * -EFBIG or -ENOMEM. */
void http_error_end(int status, const char *url, struct err *e);
