/*
 * How to write a route
 *
 * A route is a row in the table of its interface, and a function. The HTTP thread calls the
 * function when the request is complete:
 *
 *	{ "GET", "/pins/{cid}?local", get_pin },
 *
 *	static void get_pin(struct http_request *rq)
 *	{
 *		const char *cid = rq->vars[0];                     // the segment, decoded
 *		const char *local = http_query_get(&rq->query, "local"); // NULL: not given
 *		...
 *		http_reply_json(rq, 200, &body);
 *	}
 *
 * Each request needs exactly one reply, immediately or later:
 *	http_reply_json     one value: the bytes of a buffer, which is emptied
 *	http_reply_empty    only a status, such as 204
 *	http_fail           an error object of the interface, with its status
 *	http_reply_stream   any number of values, produced while the client reads
 *	http_reply_raw      any other type of content
 *
 * Routes use the peer only through the public headers of cluster/:
 *  - To read, call its functions for any thread, or begin a store_read and end it before returning.
 *  - To change something or to ask other members, call http_ask. It posts a cluster_request without
 *    blocking, and calls back on the HTTP thread with the result. `rq` lives until then.
 *  - To use the content of files/, start a job (http/web/job.h), which has a thread of its own.
 * Nothing here may block: no long locks, no files on slow disks, no sleep. Work on many pins is
 * done in steps, between which other clients are served: see http_reply_stream and http_next_turn.
 *
 * The names behind the question mark, with | between them, are the parameters that the route knows.
 * HTTP_PIN adds the options of a pin. All others are refused, or removed from rq->query if they are
 * harmless (harmless.h); that depends on the method and on the flags that tell the kind of the
 * route. A body that is a JSON object or a form has parameters, too, unless the route takes bodies
 * itself.
 *
 * Routes that change the pinset or the cluster have the flag HTTP_CHANGES, for read-only peers and
 * for users who may only read. HTTP_BACKUP is for what state/, backups/ and audit show.
 * They must not use the method GET, which web pages of other sites may call. `body_max` is the
 * maximum size of a body, which is then in rq->body. `take` receives bodies that are too large
 * for memory, see below.
 *
 * To add an interface (another port), write a table like that of http/rest/rest.c, fill its struct
 * http_config in daemon/conf_api.c, and add a line to http_front_new.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/context/request.h"
#include "cluster/safety/rights.h"
#include "http/uri.h"
#include "util/buf.h"
#include "util/err.h"
#include "util/list.h"

struct http_front;
struct http_server;
struct http_listener;
struct http_request;
struct MHD_Connection;
struct MHD_Response;

#define HTTP_VARS_MAX 2
#define HTTP_PAGE_BYTES (64u << 10) /* approximate size of what a stream produces at a time */

enum {
	HTTP_CHANGES = 1 << 0, /* changes the pinset or the cluster, see above */
	HTTP_LISTS = 1 << 1,   /* lists pins: 503 while the peer does not have its pinset */
	HTTP_BACKUP = 1 << 2,  /* for those who may use state/, backups/ and audit of the mount */
	HTTP_WRITERS = 1 << 3, /* for those who may change pins, although it changes none here */
	HTTP_PIN = 1 << 4,     /* the options of a pin are parameters */
	/* The kind of the route. HTTP_LISTS implies HTTP_SELECTS. */
	HTTP_SELECTS = 1 << 5, /* its parameters select what it returns */
	HTTP_SERIES = 1 << 6,  /* returns all values of a type, and has no filters */
	HTTP_CREATES = 1 << 7, /* creates or changes the pins that it names */
	HTTP_REMOVES = 1 << 8, /* removes the pins that it names */
};

struct http_route {
	const char *method;
	/* Segments: a text; {name} for any one; {a|b} for one of these; {*} at the end for the
	 * rest. Then ? and the names of parameters: "local|filter"; "meta-*" for all that begin
	 * with "meta-". */
	const char *pattern;
	void (*handle)(struct http_request *rq);
	unsigned flags;
	size_t body_max; /* bytes; a longer body is refused with 413. 0: it has parameters */
	/*
	 * For a body of any length. @begin is called after the head, and may reply to refuse the
	 * request. @take gets the body in pieces, and returns how many bytes it took; before it
	 * takes none, it calls http_pause, and after http_resume it gets the rest. At the end,
	 * @handle is called.
	 */
	void (*begin)(struct http_request *rq);
	size_t (*take)(struct http_request *rq, const void *p, size_t n);
};

/* A stream: appends values, each with a LF, of about HTTP_PAGE_BYTES, or none, and examines at most
 * PINSET_TURN_ROWS pins. 1: call again; 0: end; -EAGAIN: no values yet, http_stream_ready follows;
 * other -errno: it failed, and @e has the reason. It must end its store_read before it returns. */
typedef int (*http_next)(struct http_request *rq, struct buf *out, struct err *e);

struct http_request {
	struct http_server *server;
	struct http_front *front;
	struct cluster *cluster;
	const struct http_route *route;
	const char *method;
	char *path;                      /* decoded */
	const char *vars[HTTP_VARS_MAX]; /* the segments that match the pattern's braces */
	struct http_query query;
	struct buf body;
	struct buf headers; /* additional headers of the reply: name, 0, value, 0, and so on */
	struct buf trailer; /* the same after a stream */
	const char *user;   /* name of the authenticated user; "": no authentication */
	uid_t uid; /* who has opened the connection; CLUSTER_NO_UID: unknown, or not asked */
	void *arg; /* state of the route; @free_arg frees it when the request has ended */
	void (*free_arg)(void *arg);
	/* Content-Type of a stream that has any bytes in place of values; set before the first
	 * ones. "": unknown, so that browsers detect it. An error then ends the connection. */
	const char *stream_type;
	uint64_t stream_length; /* of such a stream; 0: unknown */
	unsigned stream_status; /* 0: 200 */

	/* private */
	struct http_listener *listener;
	struct MHD_Connection *connection;
	struct MHD_Response *response; /* not passed to libmicrohttpd yet */
	unsigned status;
	struct list link; /* in the server's list of requests */
	struct list turn; /* in the list of requests with another step */
	void (*on_turn)(struct http_request *rq);
	struct http_asked *asked; /* waits for on_answer */
	void (*on_answer)(struct http_request *rq, struct cluster_request *cr, int status);
	void (*on_replaced)(struct http_request *rq, struct cluster_request *cr, int status);
	struct http_groups *groups; /* of @uid; NULL: not needed */
	http_next next;             /* of the stream */
	struct http_live *live;
	struct MHD_Response *streaming; /* the response of the stream */
	struct buf page;                /* values of @next; those before page_at were sent */
	size_t page_at;
	int stream_end; /* 1: @next has more; 0: end; -errno: it failed */
	bool stream_always;
	struct err stream_error;
	uint64_t bytes; /* sent in the reply, for the access log */
	char *text;     /* target of the request, with a clean path */
	char *storage;  /* memory of @vars */
	bool begun, handled, suspended, sent;
	bool is_public;  /* needs no password */
	bool taking;     /* the body is being received */
	bool must_close; /* ends the connection */
	bool is_http10;
};

/* Sets @arg to new memory with zeros, which @free_arg frees. NULL: an error was replied. */
void *http_arg_new(struct http_request *rq, size_t size, void (*free_arg)(void *arg));

/* Parses the CID that is the first variable of the path. False: it is invalid, and 400 was replied,
 * with the name @what. */
bool http_parse_cid(struct http_request *rq, const char *what, struct cid *ret);
/* A header of the request; NULL: absent. */
const char *http_request_header(const struct http_request *rq, const char *name);

/* Whether the client gave a password, or its user has the right. False: 403 was replied. The flags
 * of a route imply this. */
bool http_permit(struct http_request *rq, enum right what);
/* The same without a reply. */
bool http_may(const struct http_request *rq, enum right what);
/* Whether modes can keep the client from using content, as they would in files/. */
bool http_has_modes(const struct http_request *rq);
/* Whether the user who runs the peer has opened the connection, whatever the rights are. */
bool http_is_owner(const struct http_request *rq);

/* Calls @fn after other clients were served; not if the request ends before. For work on many pins:
 * examine at most PINSET_TURN_ROWS of them, end the store_read, and continue in the next turn. */
void http_next_turn(struct http_request *rq, void (*fn)(struct http_request *rq));

/* ---- replies ---- */

/* @body: JSON and a LF. The reply takes its bytes, and leaves it empty. */
void http_reply_json(struct http_request *rq, unsigned status, struct buf *body);
/* The same with status 200; or, if @r is negative, http_fail_with. Frees the memory of @body. */
void http_reply_result(struct http_request *rq, int r, struct buf *body, const struct err *e);
/* Appends @j and a LF. Releases @j. */
int http_write_json(struct buf *out, json_t *j);
/* The same as a complete reply. */
void http_reply_value(struct http_request *rq, json_t *j);
void http_reply_raw(struct http_request *rq, unsigned status, const char *type, struct buf *body);
void http_reply_empty(struct http_request *rq, unsigned status);
/* Replies with an error object. The text needs no escapes. */
void http_fail(struct http_request *rq, unsigned status, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Replies with an error of the cluster: 404 if the pin does not exist, otherwise 500. */
void http_fail_with(struct http_request *rq, int r, const struct err *e);
/* Adds a header to the reply. Call it directly after the function that replies. */
int http_header(struct http_request *rq, const char *name, const char *value);
#define HTTP_FOLLOWER                                                                              \
	"this peer is configured to be in follower mode. Write operations are disabled"
/* GET /health and POST /token, for all interfaces with passwords. */
void http_get_health(struct http_request *rq);
void http_post_token(struct http_request *rq);

/* ---- streams of values ---- */

/* Replies 200 with the values; 204 if there are none, but 200 with @always; 500 if @next fails
 * before the first one. A later error is sent in the trailer X-Stream-Error. */
void http_reply_stream(struct http_request *rq, http_next next, bool always);
void http_stream_ready(struct http_request *rq);
/* Replies 200 and sends the values at once, while the body is still being received. An error is
 * sent in the trailer. False: use http_reply_stream. */
bool http_reply_live(struct http_request *rq, http_next next);

/* ---- the peer ---- */

/* Posts @cr; calls @done on the HTTP thread, and then frees @cr. One at a time for each request.
 * @done is not called if the request ends before, for example because the program stops. */
void http_ask(struct http_request *rq, struct cluster_request *cr,
	      void (*done)(struct http_request *rq, struct cluster_request *cr, int status));

/* Pins the only item of @cr, and then removes the pin that its pin_update names. @done gets the
 * request that failed, or the last one. */
void http_ask_replacement(struct http_request *rq, struct cluster_request *cr,
			  void (*done)(struct http_request *rq, struct cluster_request *cr,
				       int status));

/* A function for @done: replies with the answer, which is JSON, or the error. */
void http_reply_answer(struct http_request *rq, struct cluster_request *cr, int status);

/* ---- bodies of any length ---- */

void http_pause(struct http_request *rq);
/* Also when a reply is ready. */
void http_resume(struct http_request *rq);
