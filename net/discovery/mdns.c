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
	struct mdns *m;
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

static void mdns_schedule(struct mdns *m);

/* ---- addresses ---- */

static size_t ip_of(const struct sockaddr *a, uint8_t ret[16])
{
	const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)(const void *)a;
	const struct sockaddr_in *four = (const struct sockaddr_in *)(const void *)a;

	memset(ret, 0, 16);
	if (a->sa_family == AF_INET6)
		memcpy(ret, &six->sin6_addr, 16);
	else
		memcpy(ret, &four->sin_addr, 4);
	return a->sa_family == AF_INET6 ? 16 : 4;
}

static uint16_t port_of(const struct sockaddr *a)
{
	return ntohs(a->sa_family == AF_INET6
			 ? ((const struct sockaddr_in6 *)(const void *)a)->sin6_port
			 : ((const struct sockaddr_in *)(const void *)a)->sin_port);
}

static bool is_own(const struct mdns *m, const struct sockaddr *a)
{
	uint8_t ip[16];

	ip_of(a, ip);
	for (size_t i = 0; i < m->n_own; i++)
		if (m->own[i].family == a->sa_family && memcmp(m->own[i].ip, ip, 16) == 0)
			return true;
	return false;
}

/* ---- one socket ---- */

static bool mdns_found(void *arg, const struct mdns_found *f)
{
	const struct mdns *m = arg;

	return m->opt.found(m->opt.arg, f);
}

static void on_alloc(uv_handle_t *h, size_t wanted, uv_buf_t *ret)
{
	struct port *p = container_of((uv_udp_t *)h, struct port, udp);

	*ret = uv_buf_init(p->m->in, sizeof(p->m->in));
}

/* Queries from other ports expect unicast responses, which we do not send. */
static void on_packet(uv_udp_t *u, ssize_t n, const uv_buf_t *b, const struct sockaddr *from,
		      unsigned flags)
{
	struct port *p = container_of(u, struct port, udp);
	struct mdns *m = p->m;
	const struct mdns_listener to = {
		.self = &m->self, .peers = &m->peers, .found = mdns_found, .arg = m
	};

	if (n <= 0 || !from || flags & UV_UDP_PARTIAL || port_of(from) != MDNS_PORT)
		return;
	if (mdns_link_receive(&p->link, &to, (const uint8_t *)b->base, (size_t)n, is_own(m, from),
			      uv_now(m->opt.loop)) == 0)
		mdns_schedule(m);
}

/* Errors are ignored: multicast is unreliable anyway. */
static void send_on(struct port *p, const struct buf *message)
{
	uv_buf_t b = uv_buf_init((char *)message->data, (unsigned)message->len);

	if (message->len > 0)
		uv_udp_try_send(&p->udp, &b, 1, (const struct sockaddr *)&p->group);
}

static int set_option(uv_os_fd_t fd, int level, int name, const void *v, size_t n)
{
	return setsockopt(fd, level, name, v, (socklen_t)n) < 0 ? -errno : 0;
}

/* Joins the multicast group, and restricts the socket to its interface, regardless of routes. */
static int mdns_join(struct port *port)
{
	const int no = 0, index = (int)port->index;
	const struct ip_mreqn interface = { .imr_ifindex = index };
	struct group_req group = { .gr_interface = port->index, .gr_group = port->group };
	bool is_ipv6 = port->group.ss_family == AF_INET6;
	int level = is_ipv6 ? IPPROTO_IPV6 : IPPROTO_IP;
	uv_os_fd_t fd;
	int r = uv_fileno((uv_handle_t *)&port->udp, &fd);

	if (r < 0)
		return r;
	if (is_ipv6) /* since Linux 4.20, and optional: the socket is bound to the group */
		set_option(fd, level, IPV6_MULTICAST_ALL, &no, sizeof(no));
	else
		r = set_option(fd, level, IP_MULTICAST_ALL, &no, sizeof(no));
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

static int open_socket(struct port *p)
{
	unsigned flags = UV_UDP_REUSEADDR;
	int r;

	if (p->group.ss_family == AF_INET6)
		flags |= UV_UDP_IPV6ONLY;
	r = uv_udp_bind(&p->udp, (const struct sockaddr *)&p->group, flags);
	if (r == 0)
		r = mdns_join(p);
	return r == 0 ? uv_udp_recv_start(&p->udp, on_alloc, on_packet) : r;
}

static void check_closed(struct mdns *m)
{
	void (*closed)(void *) = m->closed;
	void *arg = m->closed_arg;

	if (m->n_handles > 0)
		return;
	mdns_self_deinit(&m->self);
	free(m);
	closed(arg);
}

static void on_port_closed(uv_handle_t *h)
{
	struct port *p = container_of((uv_udp_t *)h, struct port, udp);
	struct mdns *m = p->m;

	free(p);
	m->n_handles--;
	check_closed(m);
}

static void port_close(struct port *p)
{
	list_del(&p->item);
	p->m->n_ports--;
	uv_close((uv_handle_t *)&p->udp, on_port_closed);
}

static void set_group(struct port *p, sa_family_t family)
{
	if (family == AF_INET6) {
		struct sockaddr_in6 *six = (struct sockaddr_in6 *)&p->group;

		uv_ip6_addr(MDNS_GROUP6, MDNS_PORT, six);
		six->sin6_scope_id = p->index;
	} else {
		uv_ip4_addr(MDNS_GROUP4, MDNS_PORT, (struct sockaddr_in *)&p->group);
	}
}

static int port_open(struct mdns *m, unsigned index, sa_family_t family)
{
	struct port *p = calloc(1, sizeof(*p));
	int r;

	if (!p)
		return -ENOMEM;
	p->m = m;
	p->index = index;
	p->seen = true;
	set_group(p, family);
	r = uv_udp_init(m->opt.loop, &p->udp);
	if (r < 0) {
		free(p);
		return r;
	}
	list_add_tail(&m->ports, &p->item);
	m->n_ports++;
	m->n_handles++;
	r = open_socket(p);
	if (r < 0)
		port_close(p);
	else
		mdns_link_init(&p->link, uv_now(m->opt.loop));
	return r;
}

/* ---- interfaces ---- */

static struct port *port_find(const struct mdns *m, unsigned index, sa_family_t family)
{
	list_each_entry (struct port, p, &m->ports, item)
		if (p->index == index && p->group.ss_family == family)
			return p;
	return NULL;
}

/* Records an address of an interface, and opens a socket if the interface is new. Returns false if
 * opening has failed. */
static bool check_interface(struct mdns *m, const struct ifaddrs *face)
{
	const unsigned usable = IFF_UP | IFF_MULTICAST;
	sa_family_t family = face->ifa_addr ? face->ifa_addr->sa_family : AF_UNSPEC;
	unsigned index;
	struct port *p;
	int r;

	if (family != AF_INET && family != AF_INET6)
		return true;
	if (m->n_own < OWN_MAX) {
		m->own[m->n_own].family = family;
		ip_of(face->ifa_addr, m->own[m->n_own++].ip);
	}
	index = if_nametoindex(face->ifa_name);
	if ((face->ifa_flags & usable) != usable || face->ifa_flags & IFF_LOOPBACK || index == 0)
		return true;
	p = port_find(m, index, family);
	if (p) {
		p->seen = true;
		return true;
	}
	if (m->n_ports == MDNS_LINKS_MAX)
		return true;
	r = port_open(m, index, family);
	if (r < 0 && !m->refused)
		log_warn("mDNS discovery is not available on %s (%s): %s", face->ifa_name,
			 family == AF_INET6 ? "IPv6" : "IPv4", strerror(-r));
	return r == 0;
}

static void check_interfaces(struct mdns *m)
{
	struct ifaddrs *faces;
	bool refused = false;

	if (getifaddrs(&faces) < 0)
		return;
	list_each_entry (struct port, p, &m->ports, item)
		p->seen = false;
	m->n_own = 0;
	for (const struct ifaddrs *f = faces; f; f = f->ifa_next)
		refused |= !check_interface(m, f);
	freeifaddrs(faces);
	m->refused = refused;
	list_each_entry_safe (struct port, p, &m->ports, item)
		if (!p->seen)
			port_close(p);
}

/* Checks the interfaces, and whether our addresses have changed. */
static void mdns_check(struct mdns *m, uint64_t now)
{
	size_t n;
	const struct multiaddr *v = host_addresses(m->opt.host, &n);

	m->check_at = now + MDNS_CHECK_MS;
	check_interfaces(m);
	if (mdns_self_set(&m->self, v, n) == 1)
		list_each_entry (struct port, p, &m->ports, item)
			mdns_link_announce(&p->link, now);
}

/* ---- timer ---- */

static void on_timer(uv_timer_t *t)
{
	struct mdns *m = container_of(t, struct mdns, timer);
	uint64_t now = uv_now(m->opt.loop);

	if (now >= m->check_at)
		mdns_check(m, now);
	list_each_entry (struct port, p, &m->ports, item) {
		if (mdns_link_query_due(&p->link, now))
			send_on(p, &m->self.question);
		if (mdns_link_response_due(&p->link, now))
			send_on(p, &m->self.answer);
	}
	mdns_schedule(m);
}

static void mdns_schedule(struct mdns *m)
{
	uint64_t at = m->check_at, now = uv_now(m->opt.loop);

	list_each_entry (const struct port, p, &m->ports, item)
		if (mdns_link_deadline(&p->link) < at)
			at = mdns_link_deadline(&p->link);
	uv_timer_start(&m->timer, on_timer, at > now ? at - now : 0, 0);
}

/* ---- life cycle ---- */

int mdns_new(const struct mdns_options *opt, struct mdns **ret, struct err *e)
{
	struct mdns *m = calloc(1, sizeof(*m));
	int r = m ? mdns_self_init(&m->self, host_self(opt->host)) : -ENOMEM;

	if (r < 0) {
		free(m);
		return err_sys(e, r, "starting mDNS discovery");
	}
	m->opt = *opt;
	list_init(&m->ports);
	uv_timer_init(opt->loop, &m->timer);
	m->n_handles = 1;
	mdns_check(m, uv_now(opt->loop));
	mdns_schedule(m);
	*ret = m;
	return 0;
}

static void on_timer_closed(uv_handle_t *t)
{
	struct mdns *m = container_of((uv_timer_t *)t, struct mdns, timer);

	m->n_handles--;
	check_closed(m);
}

void mdns_close(struct mdns *m, void (*closed)(void *arg), void *arg)
{
	m->closed = closed;
	m->closed_arg = arg;
	list_each_entry_safe (struct port, p, &m->ports, item)
		port_close(p);
	uv_close((uv_handle_t *)&m->timer, on_timer_closed);
}
