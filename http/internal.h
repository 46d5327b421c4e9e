/*
 * The internals of the HTTP server, which is built on libmicrohttpd. The front end owns a server
 * for each enabled interface (API). A server owns the requests that it receives, and one listener
 * per address. The head of a request is its request line and headers.
 *
 * Private to http/. Everything runs on the HTTP thread, unless noted otherwise.
 */
#pragma once

#include <microhttpd.h>
#include <pthread.h>
#include <uv.h>

#include "cluster/context/request.h"
#include "http/front.h"
#include "http/guard.h"
#include "http/request.h"
#include "util/mbox.h"

/* One interface: its routes, and the format of its errors. */
struct http_interface {
	const char *section; /* name of the interface's section in service.json: "api.restapi" */
	const struct http_route *routes;
	/* Appends the body of an error reply, with a final newline. Returns 0 or -errno. */
	int (*write_error)(struct buf *out, unsigned status, const char *text);
	/* Names of the query parameters that all routes accept, separated by "|"; may be NULL. */
	const char *common_parameters;
	const char *error_type; /* Content-Type of errors; NULL: application/json */
	/* The interface needs no password, changes nothing, and accepts any host name. */
	bool is_public;
	/* The interface is the IPFS proxy. It needs no password. If a request comes from a web
	 * page, the proxy lets Kubo decide whether that page is allowed. */
	bool is_proxy;
	/* The interface is the Pinning Service API, which needs passwords. On other interfaces
	 * without passwords, a client gets the rights of its Unix user. But here the client is
	 * usually Kubo, so anybody who can use Kubo would get the rights of the user who runs Kubo.
	 * Therefore, if no passwords are configured, the server refuses all requests with 403. It
	 * still serves those that never need a password, such as GET /health. If
	 * http_front_options.rights is NULL, or a route is exempt from them, this flag has no
	 * effect. */
	bool is_for_kubo;
	/* An optional, asynchronous access check that runs before a route's handler. It is skipped
	 * for routes that stream their request body (http_route.begin). It calls @next to admit the
	 * request, or replies with an error. */
	void (*admit)(struct http_request *rq, void (*next)(struct http_request *rq));
	/* The fallback route for requests that match none of @routes. If it is NULL, the server:
	 *  - answers such requests with 404, or with 405 if only the method does not match;
	 *  - removes a trailing slash from every path before routing, so "/pins/" matches "/pins".
	 * If there is a fallback route, paths keep their trailing slash. */
	const struct http_route *otherwise;
	/* Optional hook that runs on the HTTP thread before the server listens. */
	void (*start)(struct http_server *server);
	/* Optional hook that runs at shutdown, after all requests have ended. */
	void (*stop)(struct http_server *server);
};

extern const struct http_interface http_metrics, http_pinsvc, http_proxy, http_rest;

/* One listen address of a server, and the libmicrohttpd daemon that serves it. */
struct http_listener {
	struct http_server *server;
	const struct multiaddr *address;
	char text[256]; /* the address, for messages */
	/* Path of the Unix socket, or "" if there is none. The socket file is removed when the
	 * listener stops. */
	char socket[108];
	struct MHD_Daemon *daemon; /* NULL: not listening */
	int fd;                    /* the listening socket, while there is a daemon */
	uv_poll_t arrivals;        /* polls that socket, except during a pause */
	uv_timer_t pause;          /* runs while no further connection can be accepted */
	struct list clients;       /* open connections */
	size_t n_clients;
	unsigned max_clients;
	uv_timer_t check; /* looks for connections that have exceeded their time limit */
	uv_poll_t poll;   /* polls the daemon's epoll descriptor */
	uv_timer_t timer; /* for the daemon's next timeout, or the next attempt to listen */
	/* Why the address is unavailable or unsafe. Protected by http_front.lock. */
	struct listener_problem {
		bool exists;
		enum problem_kind kind;
		char reason[101];
	} problem;
};

/* A running interface. */
struct http_server {
	struct http_front *front;
	const struct http_interface *interface;
	const struct http_config *config;
	struct http_listener *listeners;
	size_t n_listeners;
	struct list requests;
	void *state; /* data that the routes of the interface share */
	int log;     /* descriptor of the access log; -1: none */
};

#define HTTP_SERVERS_MAX 4

struct http_front {
	struct http_front_options opt;
	uv_loop_t loop;
	uv_thread_t thread;
	/* posted once the thread has tried to bind all addresses that need no DNS */
	uv_sem_t started;
	struct mbox mbox;     /* messages to the HTTP thread */
	struct mbox_msg stop; /* posted by http_front_stop */
	/* protects the member `problem` of each listener */
	pthread_mutex_t lock;
	struct http_server servers[HTTP_SERVERS_MAX];
	size_t n_servers;
	/* The number of sockets that http_linger currently keeps open. Their connections are
	 * finished, but the clients may still have to read the reply. */
	unsigned lingering;
	/* Requests do long work in short steps. In each iteration of the loop, this handle runs
	 * one step of the first request in @in_turn. */
	uv_idle_t turns;
	/* the requests that have yielded to other clients, and wait for their next step
	 * (http_next_turn) */
	struct list in_turn;
	struct list lookups; /* the queued and running struct http_lookup */
	struct list jobs;    /* the requests that run on threads of their own (web/job.h) */
	unsigned n_jobs;
	bool stopping;
};

/* ---- listener.c ---- */

/* Returns the maximum size in bytes of a request line with its headers. */
size_t http_head_max(const struct http_config *cfg);

/* Adds the problem of @listener, if it has one. Other threads must hold http_front.lock. */
void http_listener_report(const struct http_listener *listener, struct problems *problems);

/* Starts listening on the address. After a failure, sets @listener->problem and retries
 * periodically. */
void http_listener_start(struct http_listener *listener);

/* Lets libmicrohttpd process the pending events of the listener's connections. */
void http_listener_run(struct http_listener *listener);

/* Schedules http_listener_run on the loop. Call it after resuming a suspended connection, so
 * that libmicrohttpd continues with it. */
void http_listener_wake(struct http_listener *listener);

/* Closes the listener's socket, connections and timers. */
void http_listener_stop(struct http_listener *listener);

/* ---- connection.c: callbacks of libmicrohttpd, whose @cls is the listener ---- */

/* Advances a request when its head, a piece of its body, or its end has arrived: checks access,
 * calls the route, and queues the reply. Returns MHD_NO to close the connection. */
enum MHD_Result http_on_request(void *cls, struct MHD_Connection *connection, const char *url,
				const char *method, const char *version, const char *data,
				size_t *size, void **con_cls);

/* Creates the struct http_request when a request line has arrived. Returns it, or NULL if out of
 * memory. */
void *http_on_target(void *cls, const char *target, struct MHD_Connection *connection);

/* Logs and frees a request that has finished or was aborted, and cancels its pending callbacks. */
void http_on_completed(void *cls, struct MHD_Connection *connection, void **con_cls,
		       enum MHD_RequestTerminationCode why);

/* ---- reply.c ---- */

/* Makes @response the reply of @rq. @type is the Content-Type, or NULL. Adds the CORS headers,
 * and those that the route has put in rq->headers. A JSON reply also gets the extra headers from
 * the configuration. Takes ownership of @response, and discards it if @rq already has a reply. */
void http_reply_with(struct http_request *rq, unsigned status, const char *type,
		     struct MHD_Response *response);

/* ---- clients.c ---- */

/* What a connection is waiting for, which determines its timeout. */
enum http_phase {
	HTTP_PHASE_HEAD,   /* waiting for the request line and headers of the next request */
	HTTP_PHASE_BODY,   /* waiting for the rest of the request body */
	HTTP_PHASE_ANSWER, /* waiting for the reply to be produced and sent */
};

/* Starts the timer that closes the listener's timed-out and disconnected connections. */
void http_clients_start(struct http_listener *listener);

/* Adds a connection to the listener @cls, or removes it. libmicrohttpd calls it when a connection
 * opens or closes. */
void http_on_connection(void *cls, struct MHD_Connection *connection, void **context,
			enum MHD_ConnectionNotificationCode what);

/* Applies the timeout of @phase to the connection of @rq. */
void http_client_enter_phase(struct http_request *rq, enum http_phase phase);

/* Returns the monotonic time in milliseconds at which @phase times out, for a request whose head
 * was complete at @head_ms. Returns 0 if there is no timeout. */
int64_t http_client_deadline(const struct http_config *cfg, enum http_phase phase, int64_t head_ms);

/* Writes the client's IP address as text to the buffer @out of @cap bytes. For a client on a Unix
 * socket, writes "unix" instead. */
void http_client_address(const struct http_request *rq, char *out, size_t cap);

/* ---- early.c: replies to clients that are still sending their body ---- */

/* Keeps the socket open for a second after libmicrohttpd closes the connection. Otherwise unread
 * input would cause a TCP reset, and the client could lose the reply. */
void http_linger(struct http_request *rq);

/* Closes the connection after a reply that was written directly to it, bypassing libmicrohttpd. */
void http_end_early(struct http_request *rq);

/* Appends the status line and headers of rq->response, including "Connection: close". @length is
 * the size of the body, or MHD_SIZE_UNKNOWN. Returns 0 or -errno. */
int http_write_head(const struct http_request *rq, uint64_t length, struct buf *out);

/* Returns the descriptor of the request's socket, or -1. */
int http_socket(const struct http_request *rq);

/* Writes directly to the connection, bypassing libmicrohttpd. Returns the number of bytes sent,
 * -EAGAIN if the socket is not writable, or another -errno. */
ssize_t http_send(const struct http_request *rq, const void *data, size_t n);

/* ---- permit.c ---- */

/*
 * Returns whether the server authorises clients by the rights of their Unix user. The result is
 * false in each of these cases:
 *  - Passwords are configured for the server.
 *  - The interface is open to everybody (http_interface.is_public).
 *  - http_front_options.rights is NULL.
 * Even if it is true, http_front_options.opens_go_routes exempts the routes with HTTP_GO.
 */
bool http_uses_rights(const struct http_server *server);

/* Determines the client's Unix user and groups, which decide the client's rights. Returns true if
 * the caller can go on with the request. Returns false if this function has started a lookup of the
 * groups, and has suspended the request. When the lookup ends, the request is resumed, and
 * libmicrohttpd calls http_on_request again. */
bool http_identify(struct http_request *rq);

/* ---- lookup.c ---- */

/* A blocking lookup, such as of a host name or user, that runs on a helper thread. Lookups with the
 * same @find run one at a time. The struct must be the first member of a heap block, which lookup.c
 * owns until it calls @found. */
struct http_lookup {
	/* Does the lookup on the helper thread. If no thread can be created, @find is skipped,
	 * but @found is still called. */
	void (*find)(struct http_lookup *lookup);
	/* Reports completion on the HTTP thread. It is not called after http_lookups_stop. */
	void (*found)(struct http_lookup *lookup);

	/* private */
	struct http_front *front; /* NULL once the front end has stopped */
	struct list link;
	struct mbox_msg msg;
	bool runs;
};

/* Queues @lookup, whose callbacks the caller has set. */
void http_lookup_start(struct http_front *front, struct http_lookup *lookup);

/* Tries to cancel a lookup whose @found has not been called yet. Returns true if the lookup was
 * still queued; the caller then owns @lookup again. Returns false if the lookup has started, and
 * lets it continue. */
bool http_lookup_cancel(struct http_lookup *lookup);

/* Frees the queued lookups, and abandons the running ones, which free themselves when they
 * finish. */
void http_lookups_stop(struct http_front *front);

/* ---- groups.c ---- */

/* Starts looking up the groups of the client's Unix user, suspends the request until the lookup
 * ends, and returns true. Returns false if @rq has had such a lookup already, or if the lookup
 * cannot start. */
bool http_groups_ask(struct http_request *rq);

/* Points *ret to the groups of the client's user, and returns their number, which is 0 until the
 * lookup has finished. */
size_t http_groups_of(const struct http_request *rq, const gid_t **ret);

/* Frees the request's groups, or abandons their lookup if it is still running. */
void http_groups_detach(struct http_request *rq);

/* ---- scheduling (ask.c) ---- */

/* Initialises the queue of requests that do long work in steps (http_next_turn), and the libuv idle
 * handle that runs those steps. */
void http_turns_start(struct http_front *front);

/* Closes the idle handle that http_turns_start has initialised. */
void http_turns_stop(struct http_front *front);

/* ---- the access log (clients.c) ---- */

/* Opens the server's access log, if one is configured. A failure causes only a warning. */
void http_access_log_open(struct http_server *server);

/* Writes a line in the Common Log Format about a finished request, to the access log or else to the
 * debug log. */
void http_access_log(const struct http_request *rq);

/* ---- browsers (connection.c, reply.c) ---- */

/* Returns whether the request's path is below /web/, which only this peer's web page uses. */
bool http_is_for_page(const struct http_request *rq);

/* Returns the parts of the request that http/guard.h looks at. They are valid as long as @rq. */
struct http_head http_request_head(const struct http_request *rq);

/* Replies to @rq and returns true if it is a CORS preflight request. Otherwise returns false. */
bool http_cors_preflight(struct http_request *rq);

/* ---- stream.c ---- */

/* Ends a streamed reply with an error. If the reply consists of JSON values and has already begun,
 * the client gets the message @why in the trailer X-Stream-Error. */
void http_stream_abort(struct http_request *rq, const char *why);

/* Frees the state of a live reply, one that began while the request body was still arriving. @live
 * may be NULL. */
void http_live_free(struct http_live *live);

/* Starts a streamed reply, even if the request body is still arriving. The reply consists of the
 * headers in rq->headers, then the bytes that @next produces, and then the trailer in rq->trailer.
 * The bytes need not be JSON. @length is the total number of bytes that @next will produce, or
 * MHD_SIZE_UNKNOWN. Returns 0 or -errno. */
int http_reply_bytes(struct http_request *rq, http_next next, unsigned status, uint64_t length);

/* Replies while the request body is still arriving, and closes the connection without reading the
 * rest. Takes over the memory of @body, the text of the reply. */
void http_refuse_rest(struct http_request *rq, unsigned status, const char *type, struct buf *body);

/* ---- cluster requests (ask.c) ---- */

/*
 * Posts @peer_rq to the cluster. When the cluster has answered, calls @done with @arg on the
 * HTTP thread, and then frees @peer_rq. @arg must not be NULL.
 *
 * Unlike http_ask, this function is not tied to an HTTP request, so @done runs even if the client
 * has disconnected. To cancel @done, pass the returned handle to http_ask_forget. The handle is
 * valid until @done is called. If out of memory, frees @peer_rq and returns NULL.
 */
struct http_asked *
http_ask_for(struct http_front *front, struct cluster_request *peer_rq,
	     void (*done)(void *arg, struct cluster_request *peer_rq, int status), void *arg);

/* Cancels the callback of http_ask_for; the cluster request itself continues. @asked may be NULL.
 */
void http_ask_forget(struct http_asked *asked);

/* ---- parameters.c ---- */

/* Checks each parameter in rq->query that the route does not know. If all of them are safe to
 * ignore, as harmless.h decides, removes them and returns true. Otherwise replies 400 and returns
 * false. */
bool http_check_parameters(struct http_request *rq);

/* Adds the parameters in rq->body to rq->query, and checks them with http_check_parameters. If the
 * body's parameters are invalid or contradict those in the URL, replies with an error and returns
 * false. */
bool http_read_body(struct http_request *rq);

/* Converts the request body of @n bytes at @body to query syntax, and appends "&NAME=VALUE...".
 * Returns 0, -EINVAL if the body is neither a JSON object nor a form, or another -errno. */
int http_write_parameters(struct buf *out, const char *body, size_t n);

/* ---- routing ---- */

/* Returns whether @path matches a route's @pattern. Copies the variable segments of @path to
 * @storage, and points @vars to the copies. For example, the pattern "/pins/{cid}" and the path
 * "/pins/abc" set vars[0] to "abc". @storage needs strlen(path) + HTTP_VARS_MAX + 1 bytes. */
bool http_route_matches(const char *pattern, const char *path, char *storage,
			const char *vars[HTTP_VARS_MAX]);

/* Returns the first of @routes that matches @method and @path, and sets @vars as http_route_matches
 * does. If none matches, returns NULL, and *ret_other tells whether the path has a route for
 * another method. */
const struct http_route *http_route_find(const struct http_route *routes, const char *method,
					 const char *path, char *storage,
					 const char *vars[HTTP_VARS_MAX], bool *ret_other);
