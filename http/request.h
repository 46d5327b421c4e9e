/*
 * An HTTP request, and how to write a route for it. All functions run on the HTTP thread. The
 * server owns each request, and frees it when the reply is sent or the client has disconnected.
 *
 * A route is a row in the table of its interface, and a function. The HTTP thread calls the
 * function when the request is complete:
 *
 *     { "GET", "/pins/{cid}?local", get_pin },
 *
 *     static void get_pin(struct http_request *rq)
 *     {
 *         const char *cid = rq->vars[0];                     // the segment, decoded
 *         const char *local = http_query_get(&rq->query, "local"); // NULL: not given
 *         ...
 *         http_reply_json(rq, 200, &body);
 *     }
 *
 * Each request needs exactly one reply, immediately or later:
 *     http_reply_json     one value: the bytes of a buffer, which is emptied
 *     http_reply_empty    only a status, such as 204
 *     http_fail           an error object of the interface, with its status
 *     http_reply_stream   any number of values, produced while the client reads
 *     http_reply_raw      any other type of content
 *
 * Routes access the peer's state only through the public headers of cluster/:
 *  - To read, call the thread-safe functions of those headers. Or begin a read transaction with
 *    store_read, and end it before the route returns.
 *  - To change something or to ask other members, call http_ask. It posts a cluster_request without
 *    blocking, and calls back on the HTTP thread with the result. If `rq` ends first, as during a
 *    shutdown, the callback does not run.
 *  - To use the content of files/, start a job (http/web/job.h), which has a thread of its own.
 * Nothing here may block: no long locks, no files on slow disks, no sleep. Work on many pins is
 * done in steps, between which other clients are served: see http_reply_stream and http_next_turn.
 *
 * In a route's pattern, such as "/pins/{cid}?local" above, the names after the question mark are
 * the query parameters that the route accepts. Several names are separated by "|".
 *  - With the flag HTTP_PIN, the route also accepts the options of a pin as parameters.
 *  - An unknown parameter is removed from rq->query if it is safe to ignore, which depends on the
 *    route's method and flags (harmless.h). Otherwise the request is refused.
 *  - By default, a body that is a JSON object or a form is parsed as further parameters.
 *
 * A route that needs the body itself sets http_route.body_max to a size limit, and finds the body
 * in rq->body. For bodies that are too large for memory, it sets the callback http_route.take.
 *
 * A route that changes the pinset or the cluster needs the flag HTTP_CHANGES. The server then
 * refuses the request if the peer is read-only or the user may only read. Such a route must not use
 * the method GET, because the server does not stop web pages of other sites from sending GET
 * requests.
 *
 * A route needs the flag HTTP_BACKUP if it exposes the audit log, or the data of the mount's
 * folders state/ and backups/. Only the present pinset, as in state/export, does not need it.
 *
 * To add an interface (another port), write a table like that of http/rest/rest.c, fill its struct
 * http_config in daemon/config/conf_api.c, and add a line to http_front_new.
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

#define HTTP_VARS_MAX 2             /* maximum number of variable segments in a route's pattern */
#define HTTP_PAGE_BYTES (64u << 10) /* approximate size of what a stream produces at a time */

/* The bits of http_route.flags. */
enum {
	HTTP_CHANGES = 1 << 0, /* the route changes something, so it needs the right to write */
	/* The route lists pins. The server replies 503 while this peer does not have the
	 * cluster's pinset, as on a new peer that has not received it yet. */
	HTTP_LISTS = 1 << 1,
	/* The route needs the right to use the audit log and the mount's folders state/ and
	 * backups/. */
	HTTP_BACKUP = 1 << 2,
	/* The route needs the right to write. Unlike with HTTP_CHANGES, the server admits it on
	 * a read-only peer. The IPFS proxy uses this for the commands that it forwards to Kubo. */
	HTTP_WRITERS = 1 << 3,
	HTTP_PIN = 1 << 4, /* the route accepts the options of a pin as parameters */
	/* ipfs-cluster-service has the route too, and lets all clients use it. So does pinfs with
	 * the configuration of that program (http_front_options.opens_go_routes). Never set this
	 * flag for a route that pinfs adds. */
	HTTP_GO = 1 << 5,

	/* The remaining flags decide which unknown parameters are ignored (harmless.h). */
	/* the route's parameters filter what it returns; implied by HTTP_LISTS */
	HTTP_SELECTS = 1 << 6,
	HTTP_SERIES = 1 << 7,  /* the route returns a complete list, and has no filters */
	HTTP_CREATES = 1 << 8, /* the route creates or changes the pins that the request names */
	HTTP_REMOVES = 1 << 9, /* the route removes the pins that the request names */
};

struct http_route {
	const char *method;
	/* The path and the accepted parameters, such as "/pins/{cid}?local|filter". In the path,
	 * {name} matches any one segment, {a|b} matches a or b, and a final {*} matches the rest.
	 * Among the parameters, "meta-*" matches all names that begin with "meta-". */
	const char *pattern;
	void (*handle)(struct http_request *rq);
	unsigned flags;
	/* Size limit of the request body in bytes; a longer one gets 413. If 0, the body is parsed
	 * as further parameters. */
	size_t body_max;
	/* Optional callback of a route that streams its request body. It runs when the headers have
	 * arrived, and may reply to refuse the request. */
	void (*begin)(struct http_request *rq);
	/* Consumes a piece of a streamed request body, and returns the number of bytes accepted.
	 * For backpressure, it calls http_pause and returns less than @n; it gets the rest after
	 * http_resume. @handle runs after the last piece. */
	size_t (*take)(struct http_request *rq, const void *data, size_t n);
};

/*
 * Produces the next chunk of a streamed reply: appends up to about HTTP_PAGE_BYTES of JSON values,
 * one per line. In order not to delay other clients, each call may examine at most PINSET_TURN_ROWS
 * pins. If it begins a read transaction, it must end that transaction before it returns.
 *
 * Returns 1 to be called again, 0 at the end, -EAGAIN if the route will call http_stream_ready when
 * it has data, or another -errno with the reason in @e.
 */
typedef int (*http_next)(struct http_request *rq, struct buf *out, struct err *e);

struct http_request {
	struct http_server *server;
	struct http_front *front;
	struct cluster *cluster;
	const struct http_route *route;
	const char *method;
	char *path;                      /* the URL's path, percent-decoded */
	const char *vars[HTTP_VARS_MAX]; /* the segments that match the pattern's braces */
	struct http_query query;
	struct buf body;
	/* Extra headers of the reply, as a header list (headers.h). Add them before replying. */
	struct buf headers;
	struct buf trailer; /* header list that is sent as the trailer of a streamed reply */
	const char *user;   /* name of the authenticated user; "": no authentication */
	/* The client's Unix user. It is CLUSTER_NO_UID if the user is unknown, or if access does
	 * not depend on it, as when passwords are configured. */
	uid_t uid;
	void *arg; /* state of the route; @free_arg frees it when the request has ended */
	void (*free_arg)(void *arg);
	/* To stream raw bytes instead of JSON values, set this to their Content-Type before the
	 * first chunk; "" lets the browser detect the type. An error in such a stream closes the
	 * connection. */
	const char *stream_type;
	uint64_t stream_length; /* total size of a raw stream in bytes; 0 if unknown */
	unsigned stream_status; /* HTTP status of a streamed reply; 0 means 200 */

	/* private */
	struct http_listener *listener;
	struct MHD_Connection *connection;
	struct MHD_Response *response; /* the reply, until it is passed to libmicrohttpd */
	unsigned status;
	struct list link; /* in the server's list of requests */
	/* entry in the queue of requests that wait for their next step */
	struct list turn;
	void (*on_turn)(struct http_request *rq);
	struct http_asked *asked; /* the pending cluster request of http_ask, or NULL */
	void (*on_answer)(struct http_request *rq, struct cluster_request *peer_rq, int status);
	/* the callback for the result of replacing a pin (http_ask_replacement) */
	void (*on_replaced)(struct http_request *rq, struct cluster_request *peer_rq, int status);
	struct http_groups *groups; /* the groups of @uid; NULL if they were not looked up */
	http_next next;             /* the producer of a streamed reply */
	/* state of a reply that began while the request body was still arriving, or NULL */
	struct http_live *live;
	struct MHD_Response *streaming; /* libmicrohttpd's response object for a streamed reply */
	struct buf page; /* the last chunk from @next; the bytes before @page_at were sent */
	size_t page_at;
	int stream_end; /* last result of @next: 1 if more follows, 0 at the end, or -errno */
	/* an empty stream gets the status 200 instead of 204 */
	bool stream_always;
	struct err stream_error;
	uint64_t bytes; /* size of the reply's body so far, for the access log */
	/* The request's path and query, still percent-encoded. In the path, "//", "." and ".."
	 * are resolved. */
	char *text;
	char *storage; /* the buffer that @vars point into */
	/* @begun: the request's headers were processed. @handled: the whole request has arrived,
	 * and its handling has started. @suspended: http_pause is in effect. @sent: sending of
	 * the reply has begun. */
	bool begun, handled, suspended, sent;
	bool is_public;  /* the request needs no password, such as GET /health */
	bool taking;     /* the body is being received */
	bool must_close; /* the connection is to be closed at the next opportunity */
	bool is_http10;
};

/* Allocates @size zeroed bytes as rq->arg, the route's state, and returns them. @free_arg frees
 * them when the request ends. If out of memory, replies with an error and returns NULL. */
void *http_arg_new(struct http_request *rq, size_t size, void (*free_arg)(void *arg));

/* Parses the path variable rq->vars[0] as a CID. If it is invalid, replies 400 and returns false.
 * @what names the variable in that error message. */
bool http_parse_cid(struct http_request *rq, const char *what, struct cid *ret);

/* Returns the value of the request header @name, or NULL if it is absent. */
const char *http_request_header(const struct http_request *rq, const char *name);

/* Checks that the client has the right @what. If not, replies 403 and returns false. A client
 * that has logged in with a password has all rights. Any other client has those of its Unix
 * user, except on the Pinning Service API, where it has none. The server itself checks the right
 * that a route's flags require. */
bool http_permit(struct http_request *rq, enum right what);

/* Returns whether the client has the right @what. Unlike http_permit, it never replies. */
bool http_may(const struct http_request *rq, enum right what);

/* Returns whether this peer can ever pin the content that @rq is about to add. If not, replies with
 * the reason. */
bool http_may_add(struct http_request *rq);

/* Returns whether the permission bits of files in files/ restrict this client, as they would
 * restrict its user in the mount. For example, they do not restrict root, or a client that has
 * logged in with a password. */
bool http_has_modes(const struct http_request *rq);

/* Returns whether the client runs as the same Unix user as the peer, regardless of the configured
 * rights. */
bool http_is_owner(const struct http_request *rq);

/* Returns whether a garbage collection that this client requests also ends records. */
bool http_may_end_records(const struct http_request *rq);

/* Yields to other clients, and then calls @fn, unless the request has ended meanwhile. Use it to
 * split long work into turns: examine at most PINSET_TURN_ROWS pins, end the read transaction, and
 * continue in @fn. */
void http_next_turn(struct http_request *rq, void (*fn)(struct http_request *rq));

/* ---- replies ---- */

/* Replies with @body, which is JSON with a final newline. Takes over its memory, and leaves it
 * empty. */
void http_reply_json(struct http_request *rq, unsigned status, struct buf *body);

/* If @r is negative, sends an error reply for @r and @e, as http_fail_with does. Otherwise replies
 * with the status 200 and the JSON in @body. Frees the memory of @body in both cases. */
void http_reply_result(struct http_request *rq, int r, struct buf *body, const struct err *e);

/* Appends @j as compact JSON with a newline, and releases @j. Returns 0 or -errno; a NULL @j gives
 * -ENOMEM. Any thread may call it. */
int http_write_json(struct buf *out, json_t *j);

/* Replies 200 with the JSON value @j, and releases @j. If @j is NULL, replies 500 for lack of
 * memory. */
void http_reply_value(struct http_request *rq, json_t *j);

/* Replies with @body and the Content-Type @type. Takes over the memory of @body, and leaves it
 * empty. */
void http_reply_raw(struct http_request *rq, unsigned status, const char *type, struct buf *body);

/* Replies with @status and no body. */
void http_reply_empty(struct http_request *rq, unsigned status);

/* Replies with @status and the formatted message, which it escapes and wraps in the interface's
 * error format. */
void http_fail(struct http_request *rq, unsigned status, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Replies with @status and the error @e. The web page also gets its remedy. */
void http_fail_as(struct http_request *rq, unsigned status, const struct err *e);

/* Replies with the message in @e, or with the text of the -errno @r if @e is NULL or unset. The
 * status is 404 for the cause ERR_NOT_PINNED, and otherwise 500. */
void http_fail_with(struct http_request *rq, int r, const struct err *e);

/* Adds a header to a reply that is prepared but not sent yet. Functions such as http_reply_json
 * only prepare the reply, so call this directly after one of them. Returns 0, or -EINVAL if
 * there is no unsent reply or the header cannot be added. At an interface without a password, it
 * does not add an HTTP_ALLOW_ORIGIN that lets all sites read the reply. */
int http_header(struct http_request *rq, const char *name, const char *value);

#define HTTP_ALLOW_ORIGIN "Access-Control-Allow-Origin"

/* A peer with the setting follower_mode may not change the pinset. This is the error message with
 * which ipfs-cluster-service refuses a change on such a peer. */
#define HTTP_FOLLOWER                                                                              \
	"this peer is configured to be in follower mode. Write operations are disabled"

/* Handles GET /health: replies 204. */
void http_get_health(struct http_request *rq);

/* Handles POST /token: replies with the access token of the authenticated user, or 401. */
void http_post_token(struct http_request *rq);

/* ---- streams of values ---- */

/* Replies 200, and streams the values that @next produces. An empty stream gets 204, unless @always
 * is set. An error before the first value gets 500, and a later one is sent in the trailer
 * X-Stream-Error. */
void http_reply_stream(struct http_request *rq, http_next next, bool always);

/* Resumes a streamed reply whose producer has returned -EAGAIN. */
void http_stream_ready(struct http_request *rq);

/* Replies 200, and streams the values of @next while the request body is still arriving. Errors
 * are sent in the trailer. Returns false if that is not possible, for example if the client uses
 * HTTP/1.0, or if the whole body has already arrived. Use http_reply_stream then. */
bool http_reply_live(struct http_request *rq, http_next next);

/* ---- the peer ---- */

/* Posts @peer_rq to the cluster on behalf of the client, calls @done on the HTTP thread with the
 * result, and frees @peer_rq. @done is not called if @rq ends first, as during a shutdown. If
 * @peer_rq is NULL or memory is lacking, replies 500 instead. Each @rq can have one cluster request
 * at a time. */
void http_ask(struct http_request *rq, struct cluster_request *peer_rq,
	      void (*done)(struct http_request *rq, struct cluster_request *peer_rq, int status));

/*
 * Replaces an old pin by a new one. @peer_rq must have one item, the new pin, whose field
 * pin_update is the CID of the old pin.
 *
 * First posts @peer_rq. If it fails, calls @done with @peer_rq. If it succeeds, posts a second
 * cluster request that removes the old pin, and calls @done with that second request.
 */
void http_ask_replacement(struct http_request *rq, struct cluster_request *peer_rq,
			  void (*done)(struct http_request *rq, struct cluster_request *peer_rq,
				       int status));

/* A ready-made callback @done for http_ask. Replies with the JSON in @peer_rq->answer. If @status
 * is negative, sends an error reply for @peer_rq->error instead. */
void http_reply_answer(struct http_request *rq, struct cluster_request *peer_rq, int status);

/* ---- bodies of any length ---- */

/* Suspends the connection, so that no more of the request body is delivered until http_resume. */
void http_pause(struct http_request *rq);

/* Resumes the connection if it is suspended. The functions that reply do this themselves. */
void http_resume(struct http_request *rq);
