#include "daemon/kubo/kubo_forward.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>
#include <uv.h>

#include "http/socket_user.h"
#include "util/container.h"
#include "util/list.h"

#define LOG_AREA "kubo"
#include "util/log.h"

#define BUFFER_BYTES (64u << 10)
#define BACKLOG 128
/* A refused client can read the reply only while its connection is open. Beyond this number, the
 * oldest of these connections is closed. */
#define REFUSED_MAX 16
#define DESCRIPTORS_PER_LINK 8 /* A link has two, so all links take at most a quarter. */

struct link;

/* One direction of a link. It reads nothing while it writes, so a slow receiver slows the sender.
 */
struct flow {
	struct link *link;
	uv_stream_t *from, *to; /* Without @to, the bytes are dropped. */
	uv_write_t write;
	uv_shutdown_t shutdown;
	char buffer[BUFFER_BYTES];
};

/* The connection of a client and, unless that is refused, a connection to Kubo. */
struct link {
	struct list item;
	uv_tcp_t client;
	uv_pipe_t kubo;
	uv_connect_t connect;
	unsigned n_handles; /* The link is freed when both handles are closed. */
	unsigned n_flows;   /* The link is closed when both flows have ended. */
	struct flow request, reply;
};

struct kubo_forward {
	char socket[ADDRESS_SOCKET_MAX];
	uv_thread_t thread;
	uv_loop_t loop;
	uv_tcp_t listener;
	uv_async_t stop;
	struct list passed, refused; /* struct link, the oldest first */
	size_t n_links;
	bool has_unaccepted; /* A connection waits for memory, or for the end of a link. */
};

static void on_connection(uv_stream_t *listener, int status);

/* ---- links ---- */

static void on_closed(uv_handle_t *handle)
{
	const struct flow *flow = handle->data;
	struct kubo_forward *forward = container_of(handle->loop, struct kubo_forward, loop);

	if (--flow->link->n_handles > 0)
		return;
	free(flow->link);
	forward->n_links--;
	if (forward->has_unaccepted && !uv_is_closing((uv_handle_t *)&forward->listener))
		on_connection((uv_stream_t *)&forward->listener, 0);
}

static bool is_closing(const struct link *link)
{
	return uv_is_closing((const uv_handle_t *)&link->client);
}

static void close_link(struct link *link)
{
	if (is_closing(link))
		return;
	list_del(&link->item);
	uv_close((uv_handle_t *)&link->client, on_closed);
	uv_close((uv_handle_t *)&link->kubo, on_closed);
}

static void end_flow(struct flow *flow)
{
	if (--flow->link->n_flows == 0)
		close_link(flow->link);
}

/* ---- flows ---- */

static void on_read(uv_stream_t *from, ssize_t n, const uv_buf_t *buffer);

static void give_buffer(uv_handle_t *from, size_t suggested, uv_buf_t *ret)
{
	struct flow *flow = from->data;

	*ret = uv_buf_init(flow->buffer, sizeof(flow->buffer));
}

static void resume(struct flow *flow)
{
	if (!is_closing(flow->link) && uv_read_start(flow->from, give_buffer, on_read) < 0)
		close_link(flow->link);
}

static void on_shut_down(uv_shutdown_t *shutdown, int status)
{
	end_flow(container_of(shutdown, struct flow, shutdown));
}

/* Forwards the end of file by a half-close. The other direction stays open. */
static void finish(struct flow *flow)
{
	if (!flow->to || uv_shutdown(&flow->shutdown, flow->to, on_shut_down) < 0)
		end_flow(flow);
}

/* Kubo may have replied before it has stopped reading, so the client still gets that reply. */
static void on_written(uv_write_t *write, int status)
{
	struct flow *flow = container_of(write, struct flow, write);

	if (status < 0 && flow == &flow->link->reply)
		close_link(flow->link);
	else if (status < 0)
		flow->to = NULL;
	resume(flow);
}

static void on_read(uv_stream_t *from, ssize_t n, const uv_buf_t *buffer)
{
	struct flow *flow = from->data;
	uv_buf_t bytes;

	if (n < 0 && n != UV_EOF && flow == &flow->link->request) {
		close_link(flow->link);
	} else if (n < 0) {
		uv_read_stop(from);
		finish(flow);
	} else if (n > 0 && flow->to) {
		uv_read_stop(from);
		bytes = uv_buf_init(flow->buffer, (unsigned)n);
		if (uv_write(&flow->write, flow->to, &bytes, 1, on_written) < 0)
			on_written(&flow->write, UV_EPIPE);
	}
}

/* ---- new connections ---- */

static void on_connected(uv_connect_t *connect, int status)
{
	struct link *link = container_of(connect, struct link, connect);

	if (status < 0)
		close_link(link);
	resume(&link->request);
	resume(&link->reply);
}

static void on_refusal_written(uv_write_t *write, int status)
{
	finish(container_of(write, struct flow, write));
}

static void refuse(struct kubo_forward *forward, struct link *link)
{
	static const char reply[] =
	    "HTTP/1.1 403 Forbidden\r\n"
	    "Content-Type: text/plain; charset=utf-8\r\n"
	    "Connection: close\r\n"
	    "\r\n"
	    "This port belongs to the pinfs peer of another user, and only that user and root may "
	    "use its Kubo. See docs/kubo.md of pinfs.\n";
	const uv_buf_t bytes = uv_buf_init(link->reply.buffer, sizeof(reply) - 1);
	unsigned n = 0;

	list_each_entry (const struct link, other, &forward->refused, item)
		n++;
	if (n >= REFUSED_MAX)
		close_link(container_of(forward->refused.next, struct link, item));
	list_add_tail(&forward->refused, &link->item);
	link->request.to = NULL;
	memcpy(link->reply.buffer, reply, bytes.len);
	if (uv_write(&link->reply.write, link->reply.to, &bytes, 1, on_refusal_written) < 0)
		close_link(link);
	resume(&link->request);
}

static bool is_admitted(const uv_tcp_t *client)
{
	uv_os_fd_t fd;
	uid_t user;

	return uv_fileno((const uv_handle_t *)client, &fd) == 0 && socket_user(fd, &user) == 0 &&
	       (user == geteuid() || user == 0);
}

static void init_flow(struct flow *flow, struct link *link, void *from, void *to)
{
	flow->link = link;
	flow->from = from;
	flow->to = to;
	flow->from->data = flow;
}

static bool has_room_for_link(const struct kubo_forward *forward)
{
	struct rlimit files;

	return getrlimit(RLIMIT_NOFILE, &files) < 0 ||
	       forward->n_links <= REFUSED_MAX + files.rlim_cur / DESCRIPTORS_PER_LINK;
}

static void on_connection(uv_stream_t *listener, int status)
{
	struct kubo_forward *forward = container_of(listener->loop, struct kubo_forward, loop);
	struct link *link;

	if (status < 0)
		return;
	link = has_room_for_link(forward) ? calloc(1, sizeof(*link)) : NULL;
	forward->has_unaccepted = !link;
	if (!link)
		return;
	forward->n_links++;
	list_init(&link->item);
	uv_tcp_init(&forward->loop, &link->client);
	uv_pipe_init(&forward->loop, &link->kubo, false);
	link->n_handles = link->n_flows = 2;
	init_flow(&link->request, link, &link->client, &link->kubo);
	init_flow(&link->reply, link, &link->kubo, &link->client);
	if (uv_accept(listener, (uv_stream_t *)&link->client) < 0) {
		close_link(link);
	} else if (!is_admitted(&link->client)) {
		refuse(forward, link);
	} else {
		list_add_tail(&forward->passed, &link->item);
		uv_tcp_nodelay(&link->client, true);
		uv_pipe_connect(&link->connect, &link->kubo, forward->socket, on_connected);
	}
}

/* ---- start and stop ---- */

static void on_stop(uv_async_t *stop)
{
	struct kubo_forward *forward = container_of(stop, struct kubo_forward, stop);

	list_each_entry_safe (struct link, link, &forward->passed, item)
		close_link(link);
	list_each_entry_safe (struct link, link, &forward->refused, item)
		close_link(link);
	uv_close((uv_handle_t *)&forward->listener, NULL);
	uv_close((uv_handle_t *)stop, NULL);
}

static void run(void *arg)
{
	struct kubo_forward *forward = arg;

	pthread_setname_np(pthread_self(), "kubo port");
	uv_run(&forward->loop, UV_RUN_DEFAULT);
}

static int listen_at(struct kubo_forward *forward, unsigned port)
{
	struct sockaddr_in address;
	uv_os_fd_t fd;
	int r = uv_ip4_addr("127.0.0.1", (int)port, &address);

	if (r == 0)
		r = uv_tcp_bind(&forward->listener, (const struct sockaddr *)&address, 0);
	if (r == 0)
		r = uv_listen((uv_stream_t *)&forward->listener, BACKLOG, on_connection);
	if (r == 0 && uv_fileno((uv_handle_t *)&forward->listener, &fd) == 0 &&
	    !socket_users_are_known(fd))
		log_warn("port %u refuses everybody, because the kernel does not name the users of "
			 "connections; programs can use Kubo's socket %s",
			 port, forward->socket);
	return r;
}

/* Starts the thread, or else closes the loop. */
static int start(struct kubo_forward *forward, unsigned port)
{
	int r = uv_async_init(&forward->loop, &forward->stop, on_stop);

	if (r == 0) {
		uv_tcp_init(&forward->loop, &forward->listener);
		r = listen_at(forward, port);
		if (r == 0)
			r = uv_thread_create(&forward->thread, run, forward);
		if (r == 0)
			return 0;
		on_stop(&forward->stop);
		uv_run(&forward->loop, UV_RUN_DEFAULT);
	}
	uv_loop_close(&forward->loop);
	return r;
}

struct kubo_forward *kubo_forward_start(const struct kubo_socket *socket)
{
	struct kubo_forward *forward = calloc(1, sizeof(*forward));
	int r = forward ? uv_loop_init(&forward->loop) : -ENOMEM;

	if (r == 0) {
		memcpy(forward->socket, socket->path, sizeof(forward->socket));
		list_init(&forward->passed);
		list_init(&forward->refused);
		r = start(forward, socket->port.number);
	}
	if (r == 0)
		return forward;
	log_warn("cannot offer Kubo's API at port %u: %s; the command ipfs and other programs can "
		 "use its socket %s",
		 socket->port.number, strerror(-r), socket->path);
	free(forward);
	return NULL;
}

void kubo_forward_stop(struct kubo_forward *forward)
{
	if (!forward)
		return;
	uv_async_send(&forward->stop);
	uv_thread_join(&forward->thread);
	uv_loop_close(&forward->loop);
	free(forward);
}
