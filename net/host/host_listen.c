/* Listens on the configured addresses and accepts connections. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "net/host/host_internal.h"
#include "net/host/listen_all.h"
#include "types/reach.h"

#define LOG_AREA "host"
#include "util/log.h"

#define BACKLOG 128
#define AGAIN_MS 100 /* delay before accepting is tried again after a failure */

/* ---- accepting ---- */

/* Connections of kept peers do not count: many members of a cluster behind one address are not a
 * flood. */
static size_t count_from(const struct host *host, const struct flood_key *from)
{
	size_t n = 0;

	list_each_entry (const struct link, link, &host->links, item)
		n += flood_key_equal(&link->from, from) && !(link->peer && link->peer->kept);
	return n;
}

/* Other peers on this machine are not limited, whichever of its addresses they dial. */
static struct flood_key key_of(const struct conn *conn)
{
	struct flood_key key;

	if (roam_is_same_ip(conn_remote(conn), conn_local(conn)))
		return (struct flood_key){ 0 };
	flood_key(conn_remote(conn), &key);
	return key;
}

static void accept_connection(struct listener *listener)
{
	struct host *host = listener->host;
	struct flood_key from;
	struct err e = { 0 };
	struct conn *conn;
	struct link *link;
	int r = conn_accept(&host->ctx, (uv_stream_t *)&listener->tcp, &conn, &e);

	listener->again = r < 0 && r != -EAGAIN;
	if (listener->again)
		host_wake(host, host_now(host) + AGAIN_MS);
	if (r < 0)
		return;
	host->n_conns++;
	from = key_of(conn);
	if (host->n_links >= HOST_CONNECTIONS_MAX || host->n_upgrading >= HOST_UPGRADING_MAX ||
	    !flood_admit(&host->flood, &from, count_from(host, &from), host_now(host)) ||
	    link_make(host, conn, &link) < 0) {
		host->counts.refused++;
		conn_close(conn);
		return;
	}
	link->from = from;
	host->counts.accepted++;
	host->n_upgrading++;
}

static void on_connection(uv_stream_t *s, int status)
{
	if (status == 0)
		accept_connection(container_of((uv_tcp_t *)s, struct listener, tcp));
}

void listen_tick(struct host *host, uint64_t now)
{
	for (size_t i = 0; i < host->n_listeners; i++)
		if (host->listeners[i]->again)
			accept_connection(host->listeners[i]);
}

/* ---- listening ---- */

static void on_listener_closed(uv_handle_t *handle)
{
	struct listener *listener = container_of((uv_tcp_t *)handle, struct listener, tcp);
	struct host *host = listener->host;

	free(listener);
	host->n_handles--;
	host_check_closed(host);
}

static int bind_and_listen(struct listener *listener, const struct sockaddr *at)
{
	int len = sizeof(listener->at);
	int r = uv_tcp_bind(&listener->tcp, at, at->sa_family == AF_INET6 ? UV_TCP_IPV6ONLY : 0);

	if (r == 0)
		r = uv_listen((uv_stream_t *)&listener->tcp, BACKLOG, on_connection);
	if (r == 0)
		r = uv_tcp_getsockname(&listener->tcp, (struct sockaddr *)&listener->at, &len);
	return r;
}

static int listen_on(struct host *host, const struct sockaddr *at)
{
	struct listener *listener = calloc(1, sizeof(*listener));
	int r;

	if (!listener)
		return -ENOMEM;
	listener->host = host;
	r = uv_tcp_init(host->opt.loop, &listener->tcp);
	if (r < 0) {
		free(listener);
		return r;
	}
	host->n_handles++;
	r = bind_and_listen(listener, at);
	if (r < 0)
		uv_close((uv_handle_t *)&listener->tcp, on_listener_closed);
	else
		host->listeners[host->n_listeners++] = listener;
	return r;
}

static int listen_at(void *arg, const struct sockaddr *at, const char *name)
{
	struct host *host = arg;
	const int r = host->n_listeners < HOST_LISTENERS_MAX ? listen_on(host, at) : 0;

	/* New configurations name IPv6, which a machine need not have. */
	if (r == -EAFNOSUPPORT)
		log_dbg("not listening on %s: %s", name, strerror(-r));
	else if (r < 0)
		log_warn("cannot listen on %s: %s", name, strerror(-r));
	return r;
}

int listen_start(struct host *host, struct err *e)
{
	return listen_all(host->opt.listen, host->opt.n_listen, listen_at, host, e);
}

void listen_close(struct host *host)
{
	for (size_t i = 0; i < host->n_listeners; i++)
		uv_close((uv_handle_t *)&host->listeners[i]->tcp, on_listener_closed);
	host->n_listeners = 0;
}

/* ---- The addresses that we announce to other peers ---- */

struct announced {
	struct multiaddr v[HOST_ANNOUNCED_MAX];
	size_t n;
};

void announce_address_of(const struct sockaddr *address, struct multiaddr *ret)
{
	const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)(const void *)address;
	const struct sockaddr_in *four = (const struct sockaddr_in *)(const void *)address;

	if (address->sa_family == AF_INET6)
		multiaddr_from_tcp(six->sin6_addr.s6_addr, 16, ntohs(six->sin6_port), ret);
	else
		multiaddr_from_tcp((const uint8_t *)&four->sin_addr, 4, ntohs(four->sin_port), ret);
}

static bool is_withheld(const struct host *host, const struct multiaddr *address)
{
	for (size_t i = 0; i < host->opt.n_no_announce; i++)
		if (multiaddr_equal(&host->opt.no_announce[i], address) ||
		    multiaddr_in_network(address, &host->opt.no_announce[i]))
			return true;
	return false;
}

static void host_announce_add(const struct host *host, struct announced *out,
			      const struct multiaddr *address)
{
	if (out->n == HOST_ANNOUNCED_MAX || is_withheld(host, address))
		return;
	for (size_t i = 0; i < out->n; i++)
		if (multiaddr_equal(&out->v[i], address))
			return;
	out->v[out->n++] = *address;
}

static bool is_any(const struct sockaddr *address)
{
	const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)(const void *)address;
	const struct sockaddr_in *four = (const struct sockaddr_in *)(const void *)address;

	return address->sa_family == AF_INET6 ? IN6_IS_ADDR_UNSPECIFIED(&six->sin6_addr)
					      : four->sin_addr.s_addr == INADDR_ANY;
}

/* Adds the address of an interface with the listener's port. Link-local addresses are left out:
 * they are useless without the interface's name. */
static void add_interface(const struct host *host, struct announced *out,
			  const struct sockaddr *listener, const uv_interface_address_t *face,
			  bool loopback)
{
	const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)(const void *)listener;
	const struct sockaddr_in *four = (const struct sockaddr_in *)(const void *)listener;
	const struct in6_addr *ip = &face->address.address6.sin6_addr;
	struct multiaddr address;

	if (face->address.address4.sin_family != listener->sa_family)
		return;
	if (listener->sa_family == AF_INET)
		multiaddr_from_tcp((const uint8_t *)&face->address.address4.sin_addr, 4,
				   ntohs(four->sin_port), &address);
	else if (IN6_IS_ADDR_LINKLOCAL(ip))
		return;
	else
		multiaddr_from_tcp(ip->s6_addr, 16, ntohs(six->sin6_port), &address);
	if ((reach_of(&address) == REACH_MACHINE) == loopback)
		host_announce_add(host, out, &address);
}

static void add_interfaces(const struct host *host, struct announced *out,
			   const struct sockaddr *listener, bool loopback)
{
	uv_interface_address_t *faces;
	int n;

	if (uv_interface_addresses(&faces, &n) < 0)
		return;
	for (int i = 0; i < n; i++)
		add_interface(host, out, listener, &faces[i], loopback);
	uv_free_interface_addresses(faces, n);
}

static void add_listeners(const struct host *host, struct announced *out, bool loopback)
{
	for (size_t i = 0; i < host->n_listeners; i++) {
		const struct sockaddr *at = (const struct sockaddr *)&host->listeners[i]->at;
		struct multiaddr address;

		announce_address_of(at, &address);
		if (is_any(at))
			add_interfaces(host, out, at, loopback);
		else if ((reach_of(&address) == REACH_MACHINE) == loopback)
			host_announce_add(host, out, &address);
	}
}

bool announce_update(struct host *host)
{
	struct announced *now = calloc(1, sizeof(*now));
	bool same;

	if (!now)
		return false;
	for (size_t i = 0; i < host->opt.n_announce; i++)
		host_announce_add(host, now, &host->opt.announce[i]);
	if (host->opt.n_announce == 0) {
		add_listeners(host, now, false);
		add_listeners(host, now, true);
	}
	same = now->n == host->n_addresses;
	for (size_t i = 0; same && i < now->n; i++)
		same = multiaddr_equal(&now->v[i], &host->addresses[i]);
	if (!same) {
		memcpy(host->addresses, now->v, now->n * sizeof(*now->v));
		host->n_addresses = now->n;
	}
	free(now);
	return !same;
}
