#include "daemon/handshake.h"

#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "ipfs/swarm_key.h"
#include "net/host/host.h"
#include "net/host/targets.h"
#include "net/relay/tunnel.h"
#include "net/rpc/gorpc.h"
#include "types/reach.h"
#include "types/rpc_types.h"
#include "util/clock.h"
#include "util/quote.h"

#define DIAL_MS 5000
#define ANSWER_MS 10000
#define KUBO_MS 1000

struct attempt {
	const struct invitation *invitation;
	struct host *host;
	struct gorpc *rpc;
	uv_timer_t closing;
	struct handshake *result;
	struct targets kubo; /* The member's Kubo may listen at these addresses. */
	struct err error;
};

const char *handshake_advice(const struct err *why, bool is_invited)
{
	if (why->cause != ERR_OTHER_SECRET)
		return "Check that the peer runs, and that no firewall closes this port. If it "
		       "is behind NAT, join through a member with an open port, or forward "
		       "the port and set cluster.announce_multiaddress there";
	return is_invited ? "The secret differs from that of the invitation: ask for a new one"
			  : "The secret differs: join with the line that cat peers/invite prints "
			    "in the mount of that peer";
}

/* ---- Kubo ---- */

/* Kubo may not announce a forwarded port, so the IP address of the member's pinfs is tried too. */
static void add_kubo_targets(struct attempt *attempt, const struct rpc_ipfs_id *kubo,
			     const struct multiaddr *remote)
{
	char host[HANDSHAKE_TEXT_MAX];
	struct multiaddr beside;
	uint8_t ip[16];
	const size_t ip_len = multiaddr_ip(remote, ip);
	uint16_t port;

	for (size_t i = 0; i < kubo->n_addresses; i++) {
		const struct multiaddr *address = &kubo->addresses[i];

		if (!multiaddr_is_plain_tcp(address) ||
		    multiaddr_tcp(address, host, sizeof(host), &port, NULL) < 0)
			continue;
		attempt->result->kubo_port = port;
		multiaddr_from_tcp(ip, ip_len, port, &beside);
		targets_add_ip(&attempt->kubo, &beside);
		if (reach_is_useful(address, remote))
			targets_add_ip(&attempt->kubo, address);
	}
}

/* Returns a socket that has begun to connect, or -1. */
static int begin_connect(const struct sockaddr_storage *to)
{
	const socklen_t len =
	    to->ss_family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
	const int fd = socket(to->ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0 || connect(fd, (const struct sockaddr *)to, len) == 0 || errno == EINPROGRESS)
		return fd;
	close(fd);
	return -1;
}

static bool any_accepts(const struct targets *targets)
{
	const int64_t end_ms = clock_mono_ms() + KUBO_MS;
	struct pollfd sockets[TARGETS_MAX];
	size_t n_open = 0;
	bool accepts = false;

	for (size_t i = 0; i < targets->n; i++) {
		sockets[n_open] = (struct pollfd){ begin_connect(&targets->v[i]), POLLOUT, 0 };
		n_open += sockets[n_open].fd >= 0;
	}
	for (int64_t left_ms = KUBO_MS; !accepts && n_open > 0 && left_ms > 0;
	     left_ms = end_ms - clock_mono_ms()) {
		poll(sockets, n_open, (int)left_ms);
		for (size_t i = n_open; i-- > 0;) {
			if (sockets[i].revents == 0)
				continue;
			accepts |= sockets[i].revents == POLLOUT;
			close(sockets[i].fd);
			sockets[i] = sockets[--n_open];
		}
	}
	while (n_open > 0)
		close(sockets[--n_open].fd);
	return accepts;
}

/* ---- the member ---- */

static bool lacks_key(const struct rpc_ipfs_id *kubo)
{
	struct buf text = BUF_INIT(0);
	bool lacks = false;

	for (size_t i = 0; !lacks && i < kubo->n_addresses; i++) {
		buf_reset(&text);
		lacks = multiaddr_format(&kubo->addresses[i], &text) == 0 &&
			buf_terminate(&text) == 0 &&
			swarm_key_is_excluded_by((const char *)text.data);
	}
	buf_deinit(&text);
	return lacks;
}

static void on_host_closed(void *arg)
{
}

static void close_all(uv_timer_t *timer)
{
	struct attempt *attempt = timer->data;

	if (attempt->rpc)
		gorpc_close(attempt->rpc);
	if (attempt->host)
		host_close(attempt->host, on_host_closed, NULL);
	uv_close((uv_handle_t *)timer, NULL);
}

/* The host is not closed from within its own callbacks. */
static void finish(struct attempt *attempt)
{
	uv_timer_start(&attempt->closing, close_all, 0, 0);
}

static void on_id(void *arg, const uint8_t *data, size_t n)
{
	struct attempt *attempt = arg;
	struct handshake *result = attempt->result;
	struct bump memory = { .left = RPC_ID_MEMORY_MAX };
	struct multiaddr remote;
	struct rpc_id id;

	if (rpc_id_decode(data, n, &memory, &id, NULL) < 0 ||
	    !host_remote_address(attempt->host, &attempt->invitation->peer, &remote) ||
	    multiaddr_tcp(&remote, result->host, sizeof(result->host), &result->port, NULL) < 0) {
		err_set(&attempt->error, -EPROTO, "the peer has sent an invalid answer");
	} else {
		if (id.peername.n > 0)
			quote_line(id.peername.p, id.peername.n, result->name,
				   sizeof(result->name));
		add_kubo_targets(attempt, &id.ipfs, &remote);
		result->offers_tunnel =
		    host_speaks(attempt->host, &attempt->invitation->peer, TUNNEL_PROTOCOL);
		result->kubo_lacks_key = lacks_key(&id.ipfs);
	}
	bump_free_all(memory.chunks);
}

static void on_answered(void *arg, const struct gorpc_result *answer)
{
	struct attempt *attempt = arg;

	if (answer->status < 0)
		err_set(&attempt->error, -EHOSTUNREACH,
			"the peer has accepted the connection, but does not answer: %s. Try again",
			answer->text);
	finish(attempt);
}

static void on_dialled(void *arg, const struct peerid *peer, int status, const struct err *why)
{
	struct attempt *attempt = arg;
	const struct gorpc_handler handler = { .value = on_id,
					       .done = on_answered,
					       .arg = attempt };
	struct buf nothing = BUF_INIT(0);
	struct gorpc_request *request;
	int r;

	if (status < 0) {
		err_set(&attempt->error, -EHOSTUNREACH, "cannot reach the peer: %.280s. %s",
			why->msg, handshake_advice(why, true));
		finish(attempt);
		return;
	}
	r = rpc_empty_encode(&nothing);
	if (r == 0)
		r = gorpc_call(attempt->rpc, peer, "Cluster", "ID", false, nothing.data,
			       nothing.len, ANSWER_MS, &handler, &request);
	buf_deinit(&nothing);
	if (r < 0) {
		err_sys(&attempt->error, r, "cannot ask the peer for its name");
		finish(attempt);
	}
}

static int dial(struct attempt *attempt, const struct host_options *options)
{
	static const struct gorpc_config no_methods;
	const struct invitation *invitation = attempt->invitation;
	int r = host_new(options, &attempt->host, &attempt->error);

	if (r == 0)
		r = gorpc_new(attempt->host, &no_methods, &attempt->rpc, &attempt->error);
	if (r < 0)
		return r;
	for (size_t i = 0; r == 0 && i < invitation->n_addresses; i++)
		r = host_learn(attempt->host, &invitation->peer, &invitation->addresses[i],
			       ADDRBOOK_CONFIGURED);
	if (r == 0)
		r = host_connect(attempt->host, &invitation->peer, on_dialled, attempt);
	return r < 0 ? err_sys(&attempt->error, r, "cannot dial the peer") : 0;
}

int handshake_run(const struct invitation *invitation, const struct identity *self,
		  struct handshake *ret, struct err *e)
{
	struct handshake result = { 0 };
	struct attempt attempt = { .invitation = invitation, .result = &result };
	uv_loop_t loop;
	const struct host_options options = {
		.loop = &loop,
		.self = self,
		.psk = invitation->has_secret ? invitation->secret : NULL,
		.agent = "pinfs/" PINFS_VERSION,
		.dial_timeout_ms = DIAL_MS,
		.low_water = HOST_PER_PEER_MAX,
		.high_water = HOST_CONNECTIONS_MAX,
	};
	int r = uv_loop_init(&loop);

	if (r < 0)
		return err_sys(e, r, "cannot start the event loop");
	peerid_format(&invitation->peer, result.name);
	uv_timer_init(&loop, &attempt.closing);
	attempt.closing.data = &attempt;
	if (dial(&attempt, &options) < 0)
		finish(&attempt);
	uv_run(&loop, UV_RUN_DEFAULT);
	if (attempt.rpc)
		gorpc_free(attempt.rpc);
	uv_loop_close(&loop);
	if (attempt.error.code < 0)
		return err_set(e, attempt.error.code, "%s", attempt.error.msg);
	result.reaches_kubo = any_accepts(&attempt.kubo);
	*ret = result;
	return 0;
}
