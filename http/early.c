/*
 * Replies to clients that are still sending. If a socket is closed while it has unread bytes, the
 * kernel resets the connection, and the client may lose a reply that it has not read yet. So a
 * duplicate of the socket stays open for a moment.
 */
#include <errno.h>
#include <gnutls/gnutls.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "http/headers.h"
#include "http/internal.h"
#include "util/container.h"

#define LINGER_MS 1000
#define LINGERING_MAX 256 /* sockets */

struct linger_socket {
	struct http_front *front;
	uv_timer_t timer;
	int fd;
};

static void early_free(uv_handle_t *t)
{
	free(container_of((uv_timer_t *)(void *)t, struct linger_socket, timer));
}

static void early_close(uv_timer_t *timer)
{
	struct linger_socket *lingering = container_of(timer, struct linger_socket, timer);

	close(lingering->fd);
	lingering->front->lingering--;
	uv_close((uv_handle_t *)timer, early_free);
}

int http_socket(const struct http_request *rq)
{
	const union MHD_ConnectionInfo *info =
	    MHD_get_connection_info(rq->connection, MHD_CONNECTION_INFO_CONNECTION_FD);

	return info ? info->connect_fd : -1;
}

void http_linger(struct http_request *rq)
{
	struct http_front *front = rq->front;
	struct linger_socket *lingering =
	    front->lingering < LINGERING_MAX ? calloc(1, sizeof(*lingering)) : NULL;

	if (!lingering)
		return;
	lingering->front = front;
	lingering->fd = dup(http_socket(rq));
	if (lingering->fd < 0) {
		free(lingering);
		return;
	}
	front->lingering++;
	uv_timer_init(&front->loop, &lingering->timer);
	uv_timer_start(&lingering->timer, early_close, LINGER_MS, 0);
}

static bool is_secure(const struct http_request *rq)
{
	const char *key = rq->server->config->ssl_key_file;

	return key && *key;
}

static ssize_t send_secure(const struct http_request *rq, const void *data, size_t n)
{
	const union MHD_ConnectionInfo *info =
	    MHD_get_connection_info(rq->connection, MHD_CONNECTION_INFO_GNUTLS_SESSION);
	ssize_t r = info && info->tls_session ? gnutls_record_send(info->tls_session, data, n)
					      : GNUTLS_E_INVALID_SESSION;

	if (r == GNUTLS_E_AGAIN || r == GNUTLS_E_INTERRUPTED)
		return r == GNUTLS_E_AGAIN ? -EAGAIN : -EINTR;
	return r < 0 ? -EIO : r;
}

ssize_t http_send(const struct http_request *rq, const void *data, size_t n)
{
	ssize_t r;

	if (is_secure(rq))
		return send_secure(rq, data, n);
	r = send(http_socket(rq), data, n, MSG_NOSIGNAL | MSG_DONTWAIT);
	return r < 0 ? -errno : r;
}

static enum MHD_Result add_header(void *arg, enum MHD_ValueKind kind, const char *name,
				  const char *value)
{
	if (headers_is_local(name))
		return MHD_YES;
	return buf_printf(arg, "%s: %s\r\n", name, value) == 0 ? MHD_YES : MHD_NO;
}

void http_end_early(struct http_request *rq)
{
	http_linger(rq);
	/* SHUT_RD would reset the connection when more of the body arrives; not for TLS. */
	if (!is_secure(rq))
		shutdown(http_socket(rq), SHUT_WR);
	rq->must_close = true;
	http_resume(rq);
}

int http_write_head(const struct http_request *rq, uint64_t length, struct buf *out)
{
	int r = buf_printf(out, "HTTP/1.%d %u %s\r\nConnection: close\r\n", !rq->is_http10,
			   rq->status, MHD_get_reason_phrase_for(rq->status));

	if (r == 0 && length != MHD_SIZE_UNKNOWN)
		r = buf_printf(out, "Content-Length: %llu\r\n", (unsigned long long)length);
	else if (r == 0 && !rq->is_http10)
		r = buf_str(out, "Transfer-Encoding: chunked\r\n");
	if (r == 0)
		MHD_get_response_headers(rq->response, add_header, out);
	return r < 0 ? r : buf_str(out, "\r\n");
}
