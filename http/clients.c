/*
 * The connections to an address: the addresses of their clients, and the time limits of their
 * requests. A connection that exceeds its limit is closed without a response, as in the reference.
 */
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "http/internal.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/path.h"
#include "util/quote.h"

#define LOG_AREA "http"
#include "util/log.h"

#define CHECK_MS 1000
#define PROBE_AFTER_S 120 /* without a byte from a client that may be slow */

struct http_client {
	struct list link;
	int fd;
	int64_t head_ms;  /* when the head of the current request was complete */
	int64_t until_ms; /* deadline of the current phase; 0: none */
};

static void expect_head(struct http_client *client, const struct http_config *cfg, bool first)
{
	const int64_t idle_ms = first ? 0 : cfg->idle_timeout_ms;
	const int64_t head_ms =
	    cfg->read_header_timeout_ms ? cfg->read_header_timeout_ms : cfg->read_timeout_ms;

	client->until_ms = head_ms && (first || idle_ms) ? clock_mono_ms() + idle_ms + head_ms : 0;
}

/* A response may begin before the end of the body, so write_timeout limits both phases. */
int64_t http_client_deadline(const struct http_config *cfg, enum http_phase phase, int64_t head_ms)
{
	int64_t ms = cfg->write_timeout_ms;

	if (phase == HTTP_PHASE_BODY && cfg->read_timeout_ms && (!ms || cfg->read_timeout_ms < ms))
		ms = cfg->read_timeout_ms;
	return ms ? head_ms + ms : 0;
}

static void on_check(uv_timer_t *timer);

void http_on_connection(void *cls, struct MHD_Connection *connection, void **context,
			enum MHD_ConnectionNotificationCode what)
{
	struct http_listener *listener = cls;
	struct http_client *client = *context;

	if (what == MHD_CONNECTION_NOTIFY_CLOSED) {
		if (client) {
			list_del(&client->link);
			listener->n_clients--;
		}
		free(client);
		*context = NULL;
		return;
	}
	client = calloc(1, sizeof(*client));
	if (!client)
		return;
	client->fd =
	    MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
	expect_head(client, listener->server->config, true);
	list_add_tail(&listener->clients, &client->link);
	listener->n_clients++;
	*context = client;
	if (!uv_is_active((uv_handle_t *)&listener->check))
		uv_timer_start(&listener->check, on_check, CHECK_MS, CHECK_MS);
}

/* Applies idle_timeout, except to long bodies and in the proxy, since their source or Kubo may be
 * slow. If the client's host is gone, the kernel ends the connection. */
static void limit_idle(const struct http_request *rq, int fd, enum http_phase phase)
{
	const int64_t idle_s = (rq->server->config->idle_timeout_ms + 999) / 1000;
	const bool is_long = phase == HTTP_PHASE_BODY && rq->route && rq->route->take;
	const bool may_idle =
	    is_long || (phase != HTTP_PHASE_HEAD && rq->server->interface->is_proxy);
	const int probe = 1, after_s = PROBE_AFTER_S;

	MHD_set_connection_option(rq->connection, MHD_CONNECTION_OPTION_TIMEOUT,
				  may_idle ? 0 : (unsigned)idle_s);
	if (!may_idle)
		return;
	setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &probe, sizeof(probe));
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &after_s, sizeof(after_s));
}

void http_client_enter_phase(struct http_request *rq, enum http_phase phase)
{
	struct http_client *client =
	    MHD_get_connection_info(rq->connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)
		->socket_context;

	if (!client)
		return;
	limit_idle(rq, client->fd, phase);
	if (phase == HTTP_PHASE_HEAD) {
		expect_head(client, rq->server->config, false);
		return;
	}
	if (phase == HTTP_PHASE_BODY)
		client->head_ms = clock_mono_ms();
	client->until_ms = http_client_deadline(rq->server->config, phase, client->head_ms);
}

/* libmicrohttpd does not watch suspended connections. As in the reference, a client that has shut
 * down its sending side counts as disconnected. */
static void drop_disconnected(struct http_listener *listener)
{
	list_each_entry (struct http_request, rq, &listener->server->requests, link) {
		struct pollfd p = { .fd = http_socket(rq), .events = POLLRDHUP };

		if (rq->listener != listener || !rq->suspended || poll(&p, 1, 0) <= 0)
			continue;
		rq->must_close = true;
		http_stream_abort(rq, "the client has disconnected");
	}
}

/* Shuts down expired connections, which makes libmicrohttpd close them. */
static void on_check(uv_timer_t *timer)
{
	struct http_listener *listener = container_of(timer, struct http_listener, check);
	int64_t now = clock_mono_ms();

	list_each_entry (const struct http_client, c, &listener->clients, link)
		if (c->until_ms && now >= c->until_ms)
			shutdown(c->fd, SHUT_RDWR);
	drop_disconnected(listener);
	if (list_empty(&listener->clients))
		uv_timer_stop(timer);
}

void http_clients_start(struct http_listener *listener)
{
	list_init(&listener->clients);
	uv_timer_init(&listener->server->front->loop, &listener->check);
}

void http_client_address(const struct http_request *rq, char *out, size_t cap)
{
	const union MHD_ConnectionInfo *info =
	    MHD_get_connection_info(rq->connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
	const struct sockaddr *address = info ? info->client_addr : NULL;

	if (!address || uv_ip_name(address, out, cap) < 0)
		snprintf(out, cap, "unix");
}

/* One line per request in the Common Log Format: in http_log_file, or in the log at level debug. */

void http_access_log_open(struct http_server *server)
{
	const char *name = server->config->log_file;
	struct err e = { 0 };
	char *path;

	server->log = -1;
	if (!name || !*name)
		return;
	path = name[0] == '/' ? strdup(name) : path_join(server->front->opt.folder, name);
	if (path)
		server->log =
		    path_open_own(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600, &e);
	if (server->log < 0)
		log_warn("%s.http_log_file: %s", server->interface->section,
			 e.code ? e.msg : strerror(ENOMEM));
	free(path);
}

/* Replaces the characters that would end a field of the line. */
static void access_log_quote(const char *text, char *out, size_t cap)
{
	quote_line(text, strlen(text), out, cap);
	for (; *out; out++)
		if (*out == '"' || *out == ' ')
			*out = '_';
}

void http_access_log(const struct http_request *rq)
{
	char address[64], user[128], target[2048], when[64], line[2560];
	time_t now = (time_t)clock_now_s();
	struct tm tm;
	int n;

	if (!rq->status || (rq->server->log < 0 && !log_enabled(LOG_LEVEL_DEBUG)))
		return;
	http_client_address(rq, address, sizeof(address));
	access_log_quote(*rq->user ? rq->user : "-", user, sizeof(user));
	access_log_quote(rq->text, target, sizeof(target));
	localtime_r(&now, &tm);
	strftime(when, sizeof(when), "%d/%b/%Y:%H:%M:%S %z", &tm);
	n = snprintf(line, sizeof(line), "%s - %s [%s] \"%s %s HTTP/1.1\" %u %llu\n", address, user,
		     when, rq->method ? rq->method : "-", target, rq->status,
		     (unsigned long long)rq->bytes);
	if (n >= (int)sizeof(line))
		n = (int)sizeof(line) - 1;
	if (rq->server->log >= 0)
		path_write_all(rq->server->log, line, (size_t)n);
	else
		log_dbg("%.*s", n - 1, line);
}
