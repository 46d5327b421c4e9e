#include "net/relay/tunnel.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "net/connection/yamux.h"
#include "net/host/targets.h"
#include "net/relay/splice.h"

struct tunnel_socket {
	uv_tcp_t tcp; /* It is the first field, so that a splice can free the struct. */
	uv_connect_t connect;
};

struct tunnel {
	struct list item; /* the entry in tunnels.all */
	struct tunnels *tunnels;
	struct peerid peer;
	enum tunnel_state state;
	bool is_ours; /* The local peer has opened the tunnel. */
	uint64_t begun_ms;
	/* An open tunnel has only @splice, which has taken over the other three. */
	struct tunnel_socket *socket;
	struct stream *stream;
	struct buf early; /* the bytes that have arrived on @stream */
	struct splice *splice;
};

struct tunnels {
	struct tunnel_options opt;
	struct list all; /* It owns @n entries of struct tunnel. */
	size_t n;
	struct tunnel_socket *test; /* the port of tunnels_open_test, or NULL */
};

/* ---- sockets ---- */

/* Returns NULL if memory is short. */
static struct tunnel_socket *new_socket(const struct tunnels *tunnels, void *data)
{
	struct tunnel_socket *socket = calloc(1, sizeof(*socket));

	if (!socket || uv_tcp_init(tunnels->opt.loop, &socket->tcp) < 0) {
		free(socket);
		return NULL;
	}
	socket->tcp.data = data;
	return socket;
}

static void free_socket(uv_handle_t *handle)
{
	free(handle);
}

static void close_socket(struct tunnel_socket **socket)
{
	if (*socket)
		uv_close((uv_handle_t *)&(*socket)->tcp, free_socket);
	*socket = NULL;
}

static int listen_on_loopback(uv_tcp_t *tcp, uv_connection_cb on_connection, struct multiaddr *ret)
{
	struct sockaddr_in at = { .sin_family = AF_INET, .sin_addr = { htonl(INADDR_LOOPBACK) } };
	int len = sizeof(at), r = uv_tcp_bind(tcp, (const struct sockaddr *)&at, 0);

	if (r < 0)
		return r;
	r = uv_listen((uv_stream_t *)tcp, 1, on_connection);
	if (r < 0)
		return r;
	r = uv_tcp_getsockname(tcp, (struct sockaddr *)&at, &len);
	if (r < 0)
		return r;
	multiaddr_from_tcp((const uint8_t *)&at.sin_addr, 4, ntohs(at.sin_port), ret);
	return 0;
}

/* ---- both sides ---- */

static struct tunnel *find_by_peer(const struct tunnels *tunnels, const struct peerid *peer)
{
	list_each_entry (struct tunnel, tunnel, &tunnels->all, item)
		if (peerid_equal(&tunnel->peer, peer))
			return tunnel;
	return NULL;
}

static int add_tunnel(struct tunnels *tunnels, const struct peerid *peer, enum tunnel_state state,
		      struct tunnel **ret)
{
	struct tunnel *tunnel;

	if (!tunnels->opt.admits(tunnels->opt.arg, peer))
		return -EPERM;
	if (find_by_peer(tunnels, peer))
		return -EEXIST;
	if (tunnels->n == TUNNELS_MAX)
		return -EMFILE;
	tunnel = malloc(sizeof(*tunnel));
	if (!tunnel)
		return -ENOMEM;
	*tunnel = (struct tunnel){ .tunnels = tunnels,
				   .peer = *peer,
				   .state = state,
				   .is_ours = state == TUNNEL_LISTENING,
				   .begun_ms = uv_now(tunnels->opt.loop),
				   .early = BUF_INIT(TUNNEL_EARLY_MAX) };
	list_add_tail(&tunnels->all, &tunnel->item);
	tunnels->n++;
	*ret = tunnel;
	return 0;
}

static void end_tunnel(struct tunnel *tunnel)
{
	struct tunnels *tunnels = tunnel->tunnels;

	assert(tunnel->state == TUNNEL_OPEN ? !tunnel->stream && !tunnel->socket : !tunnel->splice);
	list_del(&tunnel->item);
	tunnels->n--;
	if (tunnel->splice)
		splice_abort(tunnel->splice);
	if (tunnel->stream)
		stream_reset(tunnel->stream, YAMUX_RESET_NONE);
	close_socket(&tunnel->socket);
	buf_deinit(&tunnel->early);
	if (tunnel->state == TUNNEL_OPEN)
		tunnels->opt.ended(tunnels->opt.arg, &tunnel->peer);
	free(tunnel);
}

static void on_early_data(void *arg, struct stream *stream, const uint8_t *bytes, size_t n)
{
	struct tunnel *tunnel = arg;

	if (buf_append(&tunnel->early, bytes, n) < 0)
		end_tunnel(tunnel);
}

static void on_early_end(void *arg, struct stream *stream, int why)
{
	struct tunnel *tunnel = arg;

	tunnel->stream = NULL;
	end_tunnel(tunnel);
}

static const struct stream_ops early_ops = { .data = on_early_data, .ended = on_early_end };

static void on_splice_done(void *arg, int status)
{
	struct tunnel *tunnel = arg;

	tunnel->splice = NULL;
	end_tunnel(tunnel);
}

static void start_copying(struct tunnel *tunnel)
{
	int r;

	r = splice_socket(tunnel->stream, &tunnel->socket->tcp, tunnel->early.data,
			  tunnel->early.len, on_splice_done, tunnel, &tunnel->splice);
	tunnel->stream = NULL;
	tunnel->socket = NULL;
	if (r < 0)
		end_tunnel(tunnel);
	else
		tunnel->state = TUNNEL_OPEN;
}

void tunnel_close(struct tunnels *tunnels, const struct peerid *peer)
{
	struct tunnel *tunnel = find_by_peer(tunnels, peer);

	if (tunnel)
		end_tunnel(tunnel);
}

enum tunnel_state tunnel_state(const struct tunnels *tunnels, const struct peerid *peer)
{
	const struct tunnel *tunnel = find_by_peer(tunnels, peer);

	return tunnel ? tunnel->state : TUNNEL_NONE;
}

bool tunnel_is_ours(const struct tunnels *tunnels, const struct peerid *peer)
{
	const struct tunnel *tunnel = find_by_peer(tunnels, peer);

	return tunnel && tunnel->is_ours;
}

/* ---- the side that opens ---- */

static void on_entered(uv_stream_t *listener, int status)
{
	static const char *const protocol[] = { TUNNEL_PROTOCOL };
	struct tunnel *tunnel = listener->data;
	struct tunnel_socket *entrance = tunnel->socket;

	assert(tunnel->state == TUNNEL_LISTENING);
	tunnel->socket = new_socket(tunnel->tunnels, tunnel);
	if (status < 0 || !tunnel->socket ||
	    uv_accept(listener, (uv_stream_t *)&tunnel->socket->tcp) < 0 ||
	    host_open(tunnel->tunnels->opt.host, &tunnel->peer, protocol, 1, &early_ops, tunnel,
		      &tunnel->stream) < 0)
		end_tunnel(tunnel);
	else
		start_copying(tunnel);
	close_socket(&entrance);
}

int tunnel_open(struct tunnels *tunnels, const struct peerid *peer, struct multiaddr *ret)
{
	struct tunnel *tunnel;
	int r = add_tunnel(tunnels, peer, TUNNEL_LISTENING, &tunnel);

	if (r < 0)
		return r;
	tunnel->socket = new_socket(tunnels, tunnel);
	r = tunnel->socket ? listen_on_loopback(&tunnel->socket->tcp, on_entered, ret) : -ENOMEM;
	if (r < 0)
		end_tunnel(tunnel);
	return r;
}

/* ---- the side that accepts ---- */

static void on_request(void *arg, struct stream *stream)
{
	struct tunnels *tunnels = arg;
	const struct peerid *peer = stream_peer(stream);
	struct tunnel *tunnel = find_by_peer(tunnels, peer);

	if (tunnel && tunnel->is_ours && tunnel->state == TUNNEL_OPEN &&
	    peerid_compare(host_self(tunnels->opt.host), peer) < 0)
		return;
	if (tunnel)
		end_tunnel(tunnel);
	if (add_tunnel(tunnels, peer, TUNNEL_REQUESTED, &tunnel) < 0)
		return;
	tunnel->stream = stream;
	stream_own(stream, &early_ops, tunnel);
	stream_hold(stream);
	tunnels->opt.requested(tunnels->opt.arg);
}

static void on_test_connection(uv_stream_t *listener, int status)
{
	struct tunnels *tunnels = listener->data;

	close_socket(&tunnels->test);
	if (status == 0)
		tunnels->opt.tested(tunnels->opt.arg);
}

int tunnels_open_test(struct tunnels *tunnels, struct multiaddr *ret)
{
	close_socket(&tunnels->test);
	tunnels->test = new_socket(tunnels, tunnels);
	if (!tunnels->test)
		return -ENOMEM;
	return listen_on_loopback(&tunnels->test->tcp, on_test_connection, ret);
}

static void on_kubo_connected(uv_connect_t *connect, int status)
{
	if (uv_is_closing((uv_handle_t *)connect->handle)) /* The tunnel has ended meanwhile. */
		return;
	if (status < 0)
		end_tunnel(connect->handle->data);
	else
		start_copying(connect->handle->data);
}

static int connect_to_kubo(struct tunnel *tunnel, const struct multiaddr *kubo)
{
	struct targets targets = { 0 };
	const int r = targets_add_ip(&targets, kubo);

	if (r < 0)
		return r;
	tunnel->state = TUNNEL_CONNECTING;
	tunnel->socket = new_socket(tunnel->tunnels, tunnel);
	if (!tunnel->socket)
		return -ENOMEM;
	return uv_tcp_connect(&tunnel->socket->connect, &tunnel->socket->tcp,
			      (const struct sockaddr *)&targets.v[0], on_kubo_connected);
}

void tunnels_answer(struct tunnels *tunnels, const struct multiaddr *kubo)
{
	close_socket(&tunnels->test);
	list_each_entry_safe (struct tunnel, tunnel, &tunnels->all, item)
		if (tunnel->state == TUNNEL_REQUESTED &&
		    (!kubo || connect_to_kubo(tunnel, kubo) < 0))
			end_tunnel(tunnel);
}

/* ---- start, ticks and end ---- */

int tunnels_new(const struct tunnel_options *opt, struct tunnels **ret)
{
	struct tunnels *tunnels = calloc(1, sizeof(*tunnels));
	int r;

	if (!tunnels)
		return -ENOMEM;
	tunnels->opt = *opt;
	list_init(&tunnels->all);
	r = host_serve(opt->host,
		       &(struct stream_protocol){ TUNNEL_PROTOCOL, on_request, tunnels });
	if (r < 0) {
		free(tunnels);
		return r;
	}
	*ret = tunnels;
	return 0;
}

void tunnels_tick(struct tunnels *tunnels)
{
	const uint64_t now = uv_now(tunnels->opt.loop);

	list_each_entry_safe (struct tunnel, tunnel, &tunnels->all, item)
		if (!tunnels->opt.admits(tunnels->opt.arg, &tunnel->peer) ||
		    (tunnel->state != TUNNEL_OPEN && now - tunnel->begun_ms >= TUNNEL_SETUP_MS))
			end_tunnel(tunnel);
}

void tunnels_free(struct tunnels *tunnels)
{
	host_unserve(tunnels->opt.host, TUNNEL_PROTOCOL);
	close_socket(&tunnels->test);
	list_each_entry_safe (struct tunnel, tunnel, &tunnels->all, item)
		end_tunnel(tunnel);
	free(tunnels);
}
