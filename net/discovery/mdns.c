#include "net/discovery/mdns.h"

#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#include "util/list.h"

#define LOG_AREA "mdns"
#include "util/log.h"

#define HOPS 255   /* The hop limit of sent packets (RFC 6762, section 11). */
#define OWN_MAX 64 /* Maximum number of this machine's addresses that are tracked. */

#ifndef IPV6_MULTICAST_ALL
#define IPV6_MULTICAST_ALL 29
#endif

struct port {
	struct list item;
	struct mdns *mdns;
	uv_udp_t udp;
	/* The multicast address. For IPv6, it includes the interface as its scope. */
	struct sockaddr_storage group;
	unsigned index; /* The index of the network interface. */
	bool seen;      /* True if the current check has found the interface. */
	struct mdns_link link;
};

struct mdns {
	struct mdns_options opt;
	struct mdns_self self;
	struct mdns_peers peers;
	struct list ports;
	size_t n_ports;
	size_t n_handles; /* open handles: sockets and the timer */
	uv_timer_t timer;
	uint64_t check_at;
	bool refused; /* a socket could not be opened at the last check, which was logged */
	struct {
		sa_family_t family;
		uint8_t ip[16];
	} own[OWN_MAX];
	size_t n_own;
	char in[MDNS_MESSAGE_MAX]; /* receive buffer */

	void (*closed)(void *arg);
	void *closed_arg;
};

static void mdns_schedule(struct mdns *mdns);

/* ---- addresses ---- */

static size_t ip_of(const struct sockaddr *address, uint8_t ret[16])
{
	const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)(const void *)address;
	const struct sockaddr_in *four = (const struct sockaddr_in *)(const void *)address;

	memset(ret, 0, 16);
	if (address->sa_family == AF_INET6)
		memcpy(ret, &six->sin6_addr, 16);
	else
		memcpy(ret, &four->sin_addr, 4);
	return address->sa_family == AF_INET6 ? 16 : 4;
}

static uint16_t port_of(const struct sockaddr *address)
{
	return ntohs(address->sa_family == AF_INET6
			 ? ((const struct sockaddr_in6 *)(const void *)address)->sin6_port
			 : ((const struct sockaddr_in *)(const void *)address)->sin_port);
}

static bool is_own(const struct mdns *mdns, const struct sockaddr *address)
{
	uint8_t ip[16];

	ip_of(address, ip);
	for (size_t i = 0; i < mdns->n_own; i++)
		if (mdns->own[i].family == address->sa_family &&
		    memcmp(mdns->own[i].ip, ip, 16) == 0)
			return true;
	return false;
}

/* ---- one socket ---- */

static bool mdns_found(void *arg, const struct mdns_found *found)
{
	const struct mdns *mdns = arg;

	return mdns->opt.found(mdns->opt.arg, found);
}

static void on_alloc(uv_handle_t *handle, size_t wanted, uv_buf_t *ret)
{
	struct port *port = container_of((uv_udp_t *)handle, struct port, udp);

	*ret = uv_buf_init(port->mdns->in, sizeof(port->mdns->in));
}

/* Queries from other ports expect unicast responses, which we do not send. */
static void on_packet(uv_udp_t *udp, ssize_t n, const uv_buf_t *buffer, const struct sockaddr *from,
		      unsigned flags)
{
	struct port *port = container_of(udp, struct port, udp);
	struct mdns *mdns = port->mdns;
	const struct mdns_listener to = {
		.self = &mdns->self, .peers = &mdns->peers, .found = mdns_found, .arg = mdns
	};

	if (n <= 0 || !from || flags & UV_UDP_PARTIAL || port_of(from) != MDNS_PORT)
		return;
	if (mdns_link_receive(&port->link, &to, (const uint8_t *)buffer->base, (size_t)n,
			      is_own(mdns, from), uv_now(mdns->opt.loop)) == 0)
		mdns_schedule(mdns);
}

/* Errors are ignored: multicast is unreliable anyway. */
static void send_on(struct port *port, const struct buf *message)
{
	uv_buf_t buffer = uv_buf_init((char *)message->data, (unsigned)message->len);

	if (message->len > 0)
		uv_udp_try_send(&port->udp, &buffer, 1, (const struct sockaddr *)&port->group);
}

static int set_option(uv_os_fd_t fd, int level, int name, const void *value, size_t n)
{
	return setsockopt(fd, level, name, value, (socklen_t)n) < 0 ? -errno : 0;
}

/* Joins the multicast group, and restricts the socket to its interface, regardless of routes. */
static int mdns_join(struct port *port)
{
	const int off = 0, index = (int)port->index;
	const struct ip_mreqn interface = { .imr_ifindex = index };
	struct group_req group = { .gr_interface = port->index, .gr_group = port->group };
	bool is_ipv6 = port->group.ss_family == AF_INET6;
	int level = is_ipv6 ? IPPROTO_IPV6 : IPPROTO_IP;
	uv_os_fd_t fd;
	int r = uv_fileno((uv_handle_t *)&port->udp, &fd);

	if (r < 0)
		return r;
	if (is_ipv6) /* needs Linux 4.20, but may fail: the socket is bound to the group */
		set_option(fd, level, IPV6_MULTICAST_ALL, &off, sizeof(off));
	else
		r = set_option(fd, level, IP_MULTICAST_ALL, &off, sizeof(off));
	if (r < 0)
		return r;
	r = set_option(fd, level, MCAST_JOIN_GROUP, &group, sizeof(group));
	if (r < 0)
		return r;
	if (is_ipv6)
		r = set_option(fd, level, IPV6_MULTICAST_IF, &index, sizeof(index));
	else
		r = set_option(fd, level, IP_MULTICAST_IF, &interface, sizeof(interface));
	if (r < 0)
		return r;
	return uv_udp_set_multicast_ttl(&port->udp, HOPS);
}

static int open_socket(struct port *port)
{
	unsigned flags = UV_UDP_REUSEADDR;
	int r;

	if (port->group.ss_family == AF_INET6)
		flags |= UV_UDP_IPV6ONLY;
	r = uv_udp_bind(&port->udp, (const struct sockaddr *)&port->group, flags);
	if (r == 0)
		r = mdns_join(port);
	return r == 0 ? uv_udp_recv_start(&port->udp, on_alloc, on_packet) : r;
}

static void check_closed(struct mdns *mdns)
{
	void (*closed)(void *) = mdns->closed;
	void *arg = mdns->closed_arg;

	if (mdns->n_handles > 0)
		return;
	mdns_self_deinit(&mdns->self);
	free(mdns);
	closed(arg);
}

static void on_port_closed(uv_handle_t *handle)
{
	struct port *port = container_of((uv_udp_t *)handle, struct port, udp);
	struct mdns *mdns = port->mdns;

	free(port);
	mdns->n_handles--;
	check_closed(mdns);
}

static void port_close(struct port *port)
{
	list_del(&port->item);
	port->mdns->n_ports--;
	uv_close((uv_handle_t *)&port->udp, on_port_closed);
}

static void set_group(struct port *port, sa_family_t family)
{
	if (family == AF_INET6) {
		struct sockaddr_in6 *six = (struct sockaddr_in6 *)&port->group;

		uv_ip6_addr(MDNS_GROUP6, MDNS_PORT, six);
		six->sin6_scope_id = port->index;
	} else {
		uv_ip4_addr(MDNS_GROUP4, MDNS_PORT, (struct sockaddr_in *)&port->group);
	}
}

static int port_open(struct mdns *mdns, unsigned index, sa_family_t family)
{
	struct port *port = calloc(1, sizeof(*port));
	int r;

	if (!port)
		return -ENOMEM;
	port->mdns = mdns;
	port->index = index;
	port->seen = true;
	set_group(port, family);
	r = uv_udp_init(mdns->opt.loop, &port->udp);
	if (r < 0) {
		free(port);
		return r;
	}
	list_add_tail(&mdns->ports, &port->item);
	mdns->n_ports++;
	mdns->n_handles++;
	r = open_socket(port);
	if (r < 0)
		port_close(port);
	else
		mdns_link_init(&port->link, uv_now(mdns->opt.loop));
	return r;
}

/* ---- interfaces ---- */

static struct port *port_find(const struct mdns *mdns, unsigned index, sa_family_t family)
{
	list_each_entry (struct port, port, &mdns->ports, item)
		if (port->index == index && port->group.ss_family == family)
			return port;
	return NULL;
}

/* Records an address of an interface, and opens a socket if the interface is new. Returns false if
 * opening has failed. */
static bool check_interface(struct mdns *mdns, const struct ifaddrs *face)
{
	const unsigned usable = IFF_UP | IFF_MULTICAST;
	sa_family_t family = face->ifa_addr ? face->ifa_addr->sa_family : AF_UNSPEC;
	unsigned index;
	struct port *port;
	int r;

	if (family != AF_INET && family != AF_INET6)
		return true;
	if (mdns->n_own < OWN_MAX) {
		mdns->own[mdns->n_own].family = family;
		ip_of(face->ifa_addr, mdns->own[mdns->n_own++].ip);
	}
	index = if_nametoindex(face->ifa_name);
	if ((face->ifa_flags & usable) != usable || face->ifa_flags & IFF_LOOPBACK || index == 0)
		return true;
	port = port_find(mdns, index, family);
	if (port) {
		port->seen = true;
		return true;
	}
	if (mdns->n_ports == MDNS_LINKS_MAX)
		return true;
	r = port_open(mdns, index, family);
	if (r < 0 && !mdns->refused)
		log_warn("mDNS discovery is not available on %s (%s): %s", face->ifa_name,
			 family == AF_INET6 ? "IPv6" : "IPv4", strerror(-r));
	return r == 0;
}

static void check_interfaces(struct mdns *mdns)
{
	struct ifaddrs *faces;
	bool refused = false;

	if (getifaddrs(&faces) < 0)
		return;
	list_each_entry (struct port, port, &mdns->ports, item)
		port->seen = false;
	mdns->n_own = 0;
	for (const struct ifaddrs *face = faces; face; face = face->ifa_next)
		refused |= !check_interface(mdns, face);
	freeifaddrs(faces);
	mdns->refused = refused;
	list_each_entry_safe (struct port, port, &mdns->ports, item)
		if (!port->seen)
			port_close(port);
}

/* Checks the interfaces, and whether our addresses have changed. */
static void mdns_check(struct mdns *mdns, uint64_t now)
{
	size_t n;
	const struct multiaddr *addresses = host_addresses(mdns->opt.host, &n);

	/* At a multiple of the interval, the ticks of a resting peer are due too (util/pace.h). */
	mdns->check_at = now + MDNS_CHECK_MS - now % MDNS_CHECK_MS;
	check_interfaces(mdns);
	if (mdns_self_set(&mdns->self, addresses, n) == 1)
		list_each_entry (struct port, port, &mdns->ports, item)
			mdns_link_announce(&port->link, now);
}

/* ---- timer ---- */

static void on_timer(uv_timer_t *timer)
{
	struct mdns *mdns = container_of(timer, struct mdns, timer);
	uint64_t now = uv_now(mdns->opt.loop);

	if (now >= mdns->check_at)
		mdns_check(mdns, now);
	list_each_entry (struct port, port, &mdns->ports, item) {
		if (mdns_link_query_due(&port->link, now))
			send_on(port, &mdns->self.question);
		if (mdns_link_response_due(&port->link, now))
			send_on(port, &mdns->self.answer);
	}
	mdns_schedule(mdns);
}

static void mdns_schedule(struct mdns *mdns)
{
	uint64_t at = mdns->check_at, now = uv_now(mdns->opt.loop);

	list_each_entry (const struct port, port, &mdns->ports, item)
		if (mdns_link_deadline(&port->link) < at)
			at = mdns_link_deadline(&port->link);
	uv_timer_start(&mdns->timer, on_timer, at > now ? at - now : 0, 0);
}

/* ---- life cycle ---- */

int mdns_new(const struct mdns_options *opt, struct mdns **ret, struct err *e)
{
	struct mdns *mdns = calloc(1, sizeof(*mdns));
	int r = mdns ? mdns_self_init(&mdns->self, host_self(opt->host)) : -ENOMEM;

	if (r < 0) {
		free(mdns);
		return err_sys(e, r, "starting mDNS discovery");
	}
	mdns->opt = *opt;
	list_init(&mdns->ports);
	uv_timer_init(opt->loop, &mdns->timer);
	mdns->n_handles = 1;
	mdns_check(mdns, uv_now(opt->loop));
	mdns_schedule(mdns);
	*ret = mdns;
	return 0;
}

static void on_timer_closed(uv_handle_t *handle)
{
	struct mdns *mdns = container_of((uv_timer_t *)handle, struct mdns, timer);

	mdns->n_handles--;
	check_closed(mdns);
}

void mdns_close(struct mdns *mdns, void (*closed)(void *arg), void *arg)
{
	mdns->closed = closed;
	mdns->closed_arg = arg;
	list_each_entry_safe (struct port, port, &mdns->ports, item)
		port_close(port);
	uv_close((uv_handle_t *)&mdns->timer, on_timer_closed);
}
