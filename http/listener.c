/*
 * One address of an interface: its socket, and the daemon of libmicrohttpd that serves it. The
 * daemon has no thread; the loop polls its epoll descriptor.
 *
 * The listener accepts the connections itself. After a failure for lack of descriptors,
 * libmicrohttpd would accept no more until one of its connections ends, which may be never.
 */
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "http/internal.h"
#include "http/socket_user.h"
#include "http/tls.h"
#include "types/problem_text.h"
#include "util/container.h"

#define LOG_AREA "http"
#include "util/log.h"

#define RETRY_MS 5000
#define BACKLOG 511
#define ACCEPTS_PER_TURN 16
#define PAUSE_MS 100         /* Clients wait in the backlog while no connection can be accepted. */
#define CONNECTIONS_MAX 4096 /* per address; fewer if the process may open few files */
/* Memory of a connection, for its headers and buffers. Above 32 KiB libmicrohttpd uses mmap, so
 * that the memory returns to the system when the connection ends. */
#define POOL_BYTES (36u << 10)
#define HEAD_EXTRA_BYTES 4096u /* added to max_header_bytes, as in the reference */
#define HEAD_BYTES_MAX (1u << 20)
#define UNIX_PREFIX "/unix"

/* ---- sockets ---- */

static int listener_bind(const struct sockaddr *address, socklen_t len)
{
	int fd = socket(address->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), one = 1,
	    r;

	if (fd < 0)
		return -errno;
	if (address->sa_family != AF_UNIX)
		setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
	if (address->sa_family == AF_INET6)
		setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &one, sizeof(one));
	if (bind(fd, address, len) == 0 && listen(fd, BACKLOG) == 0)
		return fd;
	r = -errno;
	close(fd);
	return r;
}

/* Whether the path is a socket that refuses connections, because its process was killed. */
static bool is_stale_socket(const struct sockaddr_un *address)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	struct stat st;
	bool refused;

	if (fd < 0)
		return false;
	refused = connect(fd, (const struct sockaddr *)address, sizeof(*address)) < 0 &&
		  errno == ECONNREFUSED;
	close(fd);
	return refused && lstat(address->sun_path, &st) == 0 && S_ISSOCK(st.st_mode);
}

static int open_unix(struct http_listener *listener, const char *path)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int fd;

	if (strlen(path) >= sizeof(address.sun_path))
		return -ENAMETOOLONG;
	memcpy(address.sun_path, path, strlen(path) + 1);
	fd = listener_bind((const struct sockaddr *)&address, sizeof(address));
	if (fd == -EADDRINUSE && is_stale_socket(&address) && unlink(path) == 0)
		fd = listener_bind((const struct sockaddr *)&address, sizeof(address));
	if (fd >= 0)
		memcpy(listener->socket, path, strlen(path) + 1);
	return fd;
}

/* ---- limits ---- */

size_t http_head_max(const struct http_config *cfg)
{
	return cfg->max_header_bytes < HEAD_BYTES_MAX - HEAD_EXTRA_BYTES
		   ? (size_t)cfg->max_header_bytes + HEAD_EXTRA_BYTES
		   : HEAD_BYTES_MAX;
}

/* Room for the head, an index of its headers, and the headers of the reply. */
static size_t pool_bytes(const struct http_config *cfg)
{
	size_t n = 2 * http_head_max(cfg) + POOL_BYTES / 2;

	return n > POOL_BYTES ? n : POOL_BYTES;
}

/* Half of the files that the process may open, so that enough are left for the peer itself. */
static unsigned connections_max(void)
{
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) < 0 || files.rlim_cur / 2 >= CONNECTIONS_MAX)
		return CONNECTIONS_MAX;
	return files.rlim_cur > 2 ? (unsigned)files.rlim_cur / 2 : 1;
}

/* ---- serving ---- */

__attribute__((format(printf, 2, 0))) static void listener_log(void *arg, const char *fmt,
							       va_list ap)
{
	char text[512];

	vsnprintf(text, sizeof(text), fmt, ap);
	text[strcspn(text, "\n")] = '\0';
	log_dbg("libmicrohttpd: %s", text);
}

static void on_timeout(uv_timer_t *timer)
{
	http_listener_run(container_of(timer, struct http_listener, timer));
}

void http_listener_run(struct http_listener *listener)
{
	MHD_UNSIGNED_LONG_LONG ms;

	if (!listener->daemon)
		return;
	MHD_run(listener->daemon);
	if (MHD_get_timeout(listener->daemon, &ms) == MHD_YES)
		uv_timer_start(&listener->timer, on_timeout, ms, 0);
	else
		uv_timer_stop(&listener->timer);
}

/* Needed after a connection was resumed, because the daemon does not wake the loop then. */
void http_listener_wake(struct http_listener *listener)
{
	uv_timer_start(&listener->timer, on_timeout, 0, 0);
}

static void on_ready(uv_poll_t *p, int status, int events)
{
	http_listener_run(container_of(p, struct http_listener, poll));
}

/* Accepts up to ACCEPTS_PER_TURN pending connections. Returns 0, -EMFILE if the listener has
 * reached its connection limit, or the -errno of a failed accept. */
static int accept_clients(struct http_listener *listener)
{
	/* Some versions of libmicrohttpd report a new connection only at their next run. */
	const size_t n_before = listener->n_clients;

	for (size_t i = 0; i < ACCEPTS_PER_TURN; i++) {
		struct sockaddr_storage address;
		socklen_t len = sizeof(address);
		int fd;

		if (n_before + i >= listener->max_clients)
			return -EMFILE;
		fd = accept4(listener->fd, (struct sockaddr *)&address, &len,
			     SOCK_NONBLOCK | SOCK_CLOEXEC);
		if (fd < 0)
			return errno == EAGAIN || errno == ECONNABORTED ? 0 : -errno;
		/* The call closes @fd if it refuses the client. */
		MHD_add_connection(listener->daemon, fd, (struct sockaddr *)&address, len);
	}
	return 0;
}

static void start_accepting(uv_timer_t *pause);

static void on_client(uv_poll_t *arrivals, int status, int events)
{
	struct http_listener *listener = container_of(arrivals, struct http_listener, arrivals);

	if (accept_clients(listener) < 0 || status < 0) {
		uv_poll_stop(arrivals);
		uv_timer_start(&listener->pause, start_accepting, PAUSE_MS, 0);
	}
	http_listener_run(listener);
}

static void start_accepting(uv_timer_t *pause)
{
	struct http_listener *listener = container_of(pause, struct http_listener, pause);

	uv_poll_start(&listener->arrivals, UV_READABLE, on_client);
}

static struct MHD_Daemon *listener_serve(struct http_listener *listener, char *key,
					 char *certificate)
{
	char priorities[] = "NORMAL:-VERS-TLS1.0:-VERS-TLS1.1";
	struct MHD_OptionItem tls[] = {
		{ MHD_OPTION_HTTPS_MEM_KEY, 0, key },
		{ MHD_OPTION_HTTPS_MEM_CERT, 0, certificate },
		{ MHD_OPTION_HTTPS_PRIORITIES, 0, priorities },
		{ MHD_OPTION_END, 0, NULL },
	};
	const unsigned flags = MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME |
			       MHD_USE_ERROR_LOG | (key ? MHD_USE_TLS : 0);
	const int64_t idle_s = (listener->server->config->idle_timeout_ms + 999) / 1000;
	const unsigned connections = listener->max_clients;

	return MHD_start_daemon(
	    flags, 0, NULL, NULL, http_on_request, listener, MHD_OPTION_EXTERNAL_LOGGER,
	    listener_log, NULL, MHD_OPTION_URI_LOG_CALLBACK, http_on_target, listener,
	    MHD_OPTION_NOTIFY_COMPLETED, http_on_completed, listener, MHD_OPTION_NOTIFY_CONNECTION,
	    http_on_connection, listener, MHD_OPTION_CONNECTION_MEMORY_LIMIT,
	    pool_bytes(listener->server->config), MHD_OPTION_CONNECTION_LIMIT, connections,
	    MHD_OPTION_PER_IP_CONNECTION_LIMIT, connections / 2 + 1, MHD_OPTION_CONNECTION_TIMEOUT,
	    (unsigned)idle_s, MHD_OPTION_ARRAY, key ? tls : tls + 3, MHD_OPTION_END);
}

static struct MHD_Daemon *listener_begin(struct http_listener *listener, struct err *e)
{
	const struct http_server *server = listener->server;
	struct MHD_Daemon *mhd = NULL;
	struct http_tls tls;
	const int r = http_tls_read(server->config, server->front->opt.folder, &tls, e);
	const bool secure = tls.key.data;

	listener->max_clients = connections_max();
	if (r == 0)
		mhd = listener_serve(listener, (char *)tls.key.data, (char *)tls.certificate.data);
	if (!mhd && e->code == 0)
		err_set(e, -EIO, "%s", secure ? HTTP_TLS_INVALID : "libmicrohttpd failed to start");
	http_tls_deinit(&tls);
	return mhd;
}

/* ---- start and stop ---- */

static bool is_reachable(int fd)
{
	struct sockaddr_storage address = { 0 };
	socklen_t len = sizeof(address);
	char ip[INET6_ADDRSTRLEN];

	return getsockname(fd, (struct sockaddr *)&address, &len) == 0 &&
	       uv_ip_name((struct sockaddr *)&address, ip, sizeof(ip)) == 0 &&
	       strncmp(ip, "127.", 4) != 0 && strcmp(ip, "::1") != 0;
}

/* Returns what is wrong with a listener that has the socket @fd, or PROBLEM_NR. */
static enum problem_kind find_risk(const struct http_listener *listener, int fd)
{
	const struct http_interface *interface = listener->server->interface;
	const struct http_config *cfg = listener->server->config;

	/* A server that uses rights for all routes refuses clients on other hosts. */
	if (http_uses_rights(listener->server) && !listener->server->front->opt.opens_go_routes)
		return interface->is_for_kubo || socket_users_are_known(fd)
			   ? PROBLEM_NR
			   : PROBLEM_HTTP_USERS_UNKNOWN;
	if (interface->is_public || !is_reachable(fd))
		return PROBLEM_NR;
	if (interface->is_proxy || cfg->credentials.n == 0)
		return PROBLEM_HTTP_WITHOUT_PASSWORD;
	return cfg->ssl_key_file && *cfg->ssl_key_file ? PROBLEM_NR : PROBLEM_HTTP_WITHOUT_TLS;
}

void http_listener_report(const struct http_listener *listener, struct problems *problems)
{
	const struct http_interface *interface = listener->server->interface;

	if (!listener->problem.exists)
		return;
	problems_add(problems, listener->problem.kind, fact_text("section", interface->section),
		     fact_text("address", listener->text), fact_flag("proxy", interface->is_proxy));
	if (listener->problem.kind != PROBLEM_HTTP_NOT_LISTENING)
		return;
	problems_add_fact(problems, fact_text("reason", listener->problem.reason));
	problems_add_fact(problems, fact_number("seconds", RETRY_MS / 1000));
}

/* Sets the problem of @listener, or ends it with PROBLEM_NR. Logs a new one. */
static void set_problem(struct http_listener *listener, enum problem_kind kind, const char *reason)
{
	const bool is_new = !listener->problem.exists || listener->problem.kind != kind;
	struct http_front *front = listener->server->front;
	struct problems problems = { .n = 0 };
	struct err line;

	pthread_mutex_lock(&front->lock);
	listener->problem = (struct listener_problem){ .exists = kind != PROBLEM_NR, .kind = kind };
	snprintf(listener->problem.reason, sizeof(listener->problem.reason), "%.100s", reason);
	pthread_mutex_unlock(&front->lock);
	if (!is_new || !listener->problem.exists)
		return;
	http_listener_report(listener, &problems);
	problems_explain(&problems, 0, &line);
	problems_deinit(&problems);
	log_warn("%s", line.msg);
}

static void listener_try(uv_timer_t *timer);

/* @fd: its socket, or why there is none. */
static void listener_listen(struct http_listener *listener, int fd, struct err *e)
{
	uv_loop_t *loop = &listener->server->front->loop;

	if (fd >= 0)
		listener->daemon = listener_begin(listener, e);
	else if (e->code == 0)
		err_set(e, fd, "%s", strerror(-fd));
	if (!listener->daemon) {
		if (fd >= 0)
			close(fd);
		set_problem(listener, PROBLEM_HTTP_NOT_LISTENING, e->msg);
		uv_timer_start(&listener->timer, listener_try, RETRY_MS, 0);
		return;
	}
	set_problem(listener, find_risk(listener, fd), "");
	log_info("%s listens on %s", listener->server->interface->section, listener->text);
	listener->fd = fd;
	uv_poll_init(loop, &listener->arrivals, fd);
	uv_timer_init(loop, &listener->pause);
	start_accepting(&listener->pause);
	uv_poll_init(loop, &listener->poll,
		     MHD_get_daemon_info(listener->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd);
	uv_poll_start(&listener->poll, UV_READABLE, on_ready);
	http_listener_run(listener);
}

struct listener_host {
	struct http_lookup lookup;
	struct http_listener *listener;
	uint32_t kind; /* MULTIADDR_DNS or another one */
	char name[256], service[8];
	int status; /* result of getaddrinfo */
	struct sockaddr_storage address;
	socklen_t len;
};

static void host_find(struct http_lookup *lookup)
{
	struct listener_host *host = container_of(lookup, struct listener_host, lookup);
	const bool six = host->kind == MULTIADDR_IP6 || host->kind == MULTIADDR_DNS6;
	struct addrinfo hints = { .ai_family = six ? AF_INET6 : AF_INET,
				  .ai_socktype = SOCK_STREAM,
				  .ai_flags = AI_PASSIVE },
			*found;

	host->status = getaddrinfo(host->name, host->service, &hints, &found);
	if (host->status != 0 && host->kind == MULTIADDR_DNS) {
		hints.ai_family = AF_INET6; /* IPv4 is preferred, as in the reference */
		host->status = getaddrinfo(host->name, host->service, &hints, &found);
	}
	if (host->status != 0)
		return;
	host->len = found->ai_addrlen;
	memcpy(&host->address, found->ai_addr, host->len);
	freeaddrinfo(found);
}

static void host_found(struct http_lookup *lookup)
{
	struct listener_host *host = container_of(lookup, struct listener_host, lookup);
	struct err e = { 0 };
	int fd = host->status == 0
		     ? listener_bind((const struct sockaddr *)&host->address, host->len)
		     : err_set(&e, -EADDRNOTAVAIL, "%s", gai_strerror(host->status));

	listener_listen(host->listener, fd, &e);
	free(host);
}

static void listener_try(uv_timer_t *timer)
{
	struct http_listener *listener = container_of(timer, struct http_listener, timer);
	const bool is_unix = strncmp(listener->text, UNIX_PREFIX "/", strlen(UNIX_PREFIX) + 1) == 0;
	struct listener_host *host = is_unix ? NULL : calloc(1, sizeof(*host));
	struct err e = { 0 };
	uint16_t port;
	int fd;

	if (is_unix)
		fd = open_unix(listener, listener->text + strlen(UNIX_PREFIX));
	else
		fd = host ? multiaddr_tcp(listener->address, host->name, sizeof(host->name), &port,
					  &e)
			  : -ENOMEM;
	if (is_unix || fd < 0) {
		free(host);
		listener_listen(listener, fd, &e);
		return;
	}
	host->lookup = (struct http_lookup){ .find = host_find, .found = host_found };
	host->listener = listener;
	host->kind = multiaddr_first(listener->address);
	host->status = EAI_AGAIN;
	snprintf(host->service, sizeof(host->service), "%u", port);
	if (host->kind == MULTIADDR_IP4 || host->kind == MULTIADDR_IP6) {
		host_find(&host->lookup);
		host_found(&host->lookup);
	} else {
		http_lookup_start(listener->server->front, &host->lookup);
	}
}

void http_listener_start(struct http_listener *listener)
{
	struct buf text = BUF_INIT(sizeof(listener->text) - 1);

	if (multiaddr_format(listener->address, &text) == 0)
		memcpy(listener->text, text.data, text.len);
	buf_deinit(&text);
	uv_timer_init(&listener->server->front->loop, &listener->timer);
	http_clients_start(listener);
	listener_try(&listener->timer);
}

void http_listener_stop(struct http_listener *listener)
{
	uv_close((uv_handle_t *)&listener->timer, NULL);
	uv_close((uv_handle_t *)&listener->check, NULL);
	if (!listener->daemon)
		return;
	uv_close((uv_handle_t *)&listener->poll, NULL); /* stops polling immediately */
	uv_close((uv_handle_t *)&listener->arrivals, NULL);
	uv_close((uv_handle_t *)&listener->pause, NULL);
	close(listener->fd);
	MHD_stop_daemon(listener->daemon);
	listener->daemon = NULL;
	if (listener->socket[0])
		unlink(listener->socket);
}
