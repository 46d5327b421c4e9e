/* Shared by the files of the HTTP server. Private to http/. HTTP thread, unless noted otherwise. */
#pragma once

#include <microhttpd.h>
#include <pthread.h>
#include <uv.h>

#include "cluster/context/request.h"
#include "http/front.h"
#include "http/request.h"
#include "util/mbox.h"

/* One interface: its routes, and the format of its errors. */
struct http_interface {
	const char *section; /* "api.restapi" */
	const struct http_route *routes;
	/* Appends an error object and a LF. */
	int (*write_error)(struct buf *out, unsigned status, const char *text);
	/* Parameters that all routes know, as in a pattern; may be NULL. */
	const char *common_parameters;
	const char *error_type; /* Content-Type of errors; NULL: application/json */
	/* Needs no password, changes nothing, and accepts any host name. */
	bool is_public;
	/* Needs no password; Kubo decides which web pages may use it. */
	bool is_proxy;
	/* Kubo calls it for all who can use Kubo, so that the user of a client shows no rights. */
	bool is_for_kubo;
	/* Calls @next, or refuses the request; for routes without @begin. NULL: admits all. */
	void (*admit)(struct http_request *rq, void (*next)(struct http_request *rq));
	/* For requests that match no route, whose paths stay as they are. NULL: they get 404. */
	const struct http_route *otherwise;
	void (*start)(struct http_server *s); /* on the HTTP thread; may be NULL, like @stop */
	void (*stop)(struct http_server *s);  /* after all requests have ended */
};

extern const struct http_interface http_metrics, http_pinsvc, http_proxy, http_rest;

struct http_listener {
	struct http_server *server;
	const struct multiaddr *address;
	char text[256]; /* the address, for messages */
	/* Path of a Unix socket, which is removed at the end; "": none. */
	char socket[108];
	struct MHD_Daemon *daemon; /* NULL: not listening */
	struct list clients;       /* open connections */
	size_t n_clients;
	uv_timer_t check;  /* looks for connections that have exceeded their time limit */
	uv_poll_t poll;    /* polls the daemon's epoll descriptor */
	uv_timer_t timer;  /* for the daemon's next timeout, or the next attempt to listen */
	char problem[512]; /* protected by http_front.lock; "": none */
};

struct http_server {
	struct http_front *front;
	const struct http_interface *interface;
	const struct http_config *config;
	struct http_listener *listeners;
	size_t n_listeners;
	struct list requests;
	void *state; /* private to the interface */
	int log;     /* descriptor of the access log; -1: none */
};

#define HTTP_SERVERS_MAX 4

struct http_front {
	struct http_front_options opt;
	uv_loop_t loop;
	uv_thread_t thread;
	uv_sem_t started;     /* addresses without a DNS name have been tried */
	struct mbox mbox;     /* messages to the HTTP thread */
	struct mbox_msg stop; /* posted by http_front_stop */
	pthread_mutex_t lock; /* protects the problems of listeners */
	struct http_server servers[HTTP_SERVERS_MAX];
	size_t n_servers;
	unsigned lingering;  /* number of sockets that early.c keeps open */
	uv_idle_t turns;     /* runs while requests are in_turn */
	struct list in_turn; /* requests with another step, see ask.c */
	struct list lookups; /* see lookup.c */
	struct list jobs;    /* These requests have a thread, see web/job.h. */
	unsigned n_jobs;
	bool stopping;
};

/* listener.c */
/* Maximum size of a request line with its headers. */
size_t http_head_max(const struct http_config *cfg);
void http_listener_start(struct http_listener *l);
void http_listener_run(struct http_listener *l);  /* handles the events of the daemon */
void http_listener_wake(struct http_listener *l); /* calls http_listener_run soon */
void http_listener_stop(struct http_listener *l);

/* connection.c: callbacks of libmicrohttpd. */
enum MHD_Result http_on_request(void *cls, struct MHD_Connection *c, const char *url,
				const char *method, const char *version, const char *data,
				size_t *size, void **con_cls);
void *http_on_target(void *cls, const char *target, struct MHD_Connection *c);
void http_on_completed(void *cls, struct MHD_Connection *c, void **con_cls,
		       enum MHD_RequestTerminationCode why);

/* reply.c: takes @response over, and adds the usual headers. */
void http_reply_with(struct http_request *rq, unsigned status, const char *type,
		     struct MHD_Response *response);

/* What a connection waits for; this determines its time limit. */
enum http_phase {
	HTTP_PHASE_HEAD,   /* the head of the next request */
	HTTP_PHASE_BODY,   /* the rest of the body */
	HTTP_PHASE_ANSWER, /* the reply */
};

/* clients.c: callback of libmicrohttpd, time limits, and addresses of clients. */
void http_clients_start(struct http_listener *l);
void http_on_connection(void *cls, struct MHD_Connection *connection, void **context,
			enum MHD_ConnectionNotificationCode what);
void http_client_enter_phase(struct http_request *rq, enum http_phase phase);
/* The deadline of the phase, for a request whose head was complete at @head_ms; 0: none. */
int64_t http_client_deadline(const struct http_config *cfg, enum http_phase phase, int64_t head_ms);
void http_client_address(const struct http_request *rq, char *out, size_t cap);

/* early.c: replies before the end of a body. Keeps the socket open until the client can have read
 * the reply, while libmicrohttpd closes the connection. */
void http_linger(struct http_request *rq);
/* Closes the connection after a reply that was written past libmicrohttpd. */
void http_end_early(struct http_request *rq);
/* Writes the head of rq->response, which is the last one of the connection. */
int http_write_head(const struct http_request *rq, uint64_t length, struct buf *out);
int http_socket(const struct http_request *rq);
/* Sends bytes past libmicrohttpd, and returns their number. -EAGAIN: repeat it when writable. */
ssize_t http_send(const struct http_request *rq, const void *p, size_t n);

/* permit.c: whether the rights of users apply: at an interface with passwords, these count. */
bool http_uses_rights(const struct http_server *s);
/* Finds out who the client is, for http_permit and http_may. False: the request is
 * suspended until that is known. */
bool http_identify(struct http_request *rq);

/* lookup.c: what may wait for another server runs in a thread; with the same @find, one after the
 * other. At the start of a block of memory, which it owns until @found is called. */
struct http_lookup {
	void (*find)(struct http_lookup *q);  /* that thread; not called if there is none */
	void (*found)(struct http_lookup *q); /* HTTP thread; not called after a stop */

	/* private */
	struct http_front *front; /* NULL: it has stopped */
	struct list link;
	struct mbox_msg msg;
	bool runs;
};
void http_lookup_start(struct http_front *h, struct http_lookup *q);
/* True: the lookup had not begun, and is the caller's again. False: it continues. Before found. */
bool http_lookup_cancel(struct http_lookup *q);
void http_lookups_stop(struct http_front *h);

/* groups.c: looks up the groups of rq->uid. False: this has been done, or is not possible now. */
bool http_groups_ask(struct http_request *rq);
size_t http_groups_of(const struct http_request *rq, const gid_t **ret);
void http_groups_detach(struct http_request *rq); /* the request or its lookup ends */

/* ask.c */
void http_turns_start(struct http_front *h);
void http_turns_stop(struct http_front *h);

/* clients.c: one line per request. */
void http_access_log_open(struct http_server *s);
void http_access_log(const struct http_request *rq);

/* connection.c: whether the route is only for the web page of this server, below /web/. */
bool http_is_for_page(const struct http_request *rq);

/* reply.c: adds the headers to a reply; replies to a preflight request (false: it is none). */
bool http_cors_preflight(struct http_request *rq);

/* stream.c: ends the stream with an error. */
void http_stream_abort(struct http_request *rq, const char *why);
/* A reply that began during the body of the request. @l may be NULL. */
void http_live_free(struct http_live *l);
/* Begins a reply of any bytes at once, also during the body, with the headers in rq->headers; at
 * the end, those in rq->trailer follow. @length: MHD_SIZE_UNKNOWN if it is not known. */
int http_reply_bytes(struct http_request *rq, http_next next, unsigned status, uint64_t length);
/* Replies during the body of the request, whose rest is not read. */
void http_refuse_rest(struct http_request *rq, unsigned status, const char *type, struct buf *body);

/* ask.c: like http_ask, for more than one HTTP request. NULL: out of memory. */
struct http_asked *http_ask_for(struct http_front *front, struct cluster_request *cr,
				void (*done)(void *arg, struct cluster_request *cr, int status),
				void *arg);
void http_ask_forget(struct http_asked *a); /* @done is not called any more; @a may be NULL */

/* parameters.c: removes the parameters that the route ignores from rq->query. False: one cannot be
 * ignored, and an error was replied. */
bool http_check_parameters(struct http_request *rq);
/* Adds the parameters in rq->body to those of the address, and checks them in the same way. They
 * must not contradict the address. */
bool http_read_body(struct http_request *rq);
/* Appends the @n bytes of a body at @p as in an address: "&NAME=VALUE...". -EINVAL: it is neither a
 * JSON object nor a form. */
int http_write_parameters(struct buf *out, const char *p, size_t n);

/* ---- routing ---- */

/* Whether @path matches @pattern. Sets @vars to the segments that match braces, which are copied to
 * @storage. It needs strlen(path) + HTTP_VARS_MAX + 1 bytes. */
bool http_route_matches(const char *pattern, const char *path, char *storage,
			const char *vars[HTTP_VARS_MAX]);

/* The first matching route. NULL: none; *ret_other: the path has one for another method. */
const struct http_route *http_route_find(const struct http_route *routes, const char *method,
					 const char *path, char *storage,
					 const char *vars[HTTP_VARS_MAX], bool *ret_other);
