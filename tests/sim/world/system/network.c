#include "tests/sim/world/system/network.h"

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <uv.h>

#include "tests/sim/world/system/chance.h"
#include "tests/sim/world/system/descriptors.h"
#include "tests/sim/world/system/replace.h"
#include "tests/sim/world/system/scheduler.h"
#include "util/list.h"

#define FIRST_ADDRESS 0x0a000001       /* 10.0.0.1 */
#define FIRST_INNER_ADDRESS 0xc0a80001 /* 192.168.0.1 */
#define FIRST_FREE_PORT 32768
#define FREE_PORTS 28000

/* ---- links ---- */

struct link {
	bool is_cut;
	int64_t down_since; /* when packets stopped passing, or 0 while they pass */
	unsigned interruptions;
	unsigned moves; /* how often one of the two machines has moved */
};

static struct link links[MACHINES_MAX][MACHINES_MAX];
static int64_t longest_delay = MILLISECOND;

static struct link *link_of(const struct machine *a, const struct machine *b)
{
	return a->index < b->index ? &links[a->index][b->index] : &links[b->index][a->index];
}

void network_set_delay(int64_t delay)
{
	longest_delay = delay;
}

int64_t network_delay(void)
{
	return roll_between(DICE_SYSTEM, longest_delay / 4, longest_delay);
}

bool network_reaches(const struct machine *a, const struct machine *b)
{
	return a->is_on && b->is_on && !link_of(a, b)->is_cut;
}

unsigned network_interruptions(const struct machine *a, const struct machine *b)
{
	return link_of(a, b)->interruptions;
}

static void update_link(const struct machine *a, const struct machine *b)
{
	struct link *link = link_of(a, b);

	if (network_reaches(a, b)) {
		link->down_since = 0;
	} else if (link->down_since == 0) {
		link->down_since = time_running();
		link->interruptions++;
	}
	descriptors_notify_all();
}

void network_set_link(const struct machine *a, const struct machine *b, bool is_up)
{
	link_of(a, b)->is_cut = !is_up;
	update_link(a, b);
}

bool network_is_cut(const struct machine *a, const struct machine *b)
{
	return link_of(a, b)->is_cut;
}

void network_set_power(struct machine *machine, bool is_on)
{
	machine->is_on = is_on;
	each_machine (other)
		update_link(machine, other);
}

/* ---- routers ---- */

static unsigned routers[MACHINES_MAX];

void network_move(const struct machine *machine, unsigned router)
{
	routers[machine->index] = router;
	each_machine (other) {
		if (other == machine)
			continue;
		link_of(machine, other)->moves++;
		link_of(machine, other)->interruptions++;
	}
}

unsigned network_router_of(const struct machine *machine)
{
	return routers[machine->index];
}

static in_addr_t inner_address(const struct machine *machine)
{
	return htonl(FIRST_INNER_ADDRESS + (routers[machine->index] << 8) + machine->index);
}

WRAP("uv_interface_addresses", int wrapped_interfaces(uv_interface_address_t **ret, int *ret_n))
{
	*ret = allocate(sizeof(**ret));
	(*ret)->address.address4.sin_family = AF_INET;
	(*ret)->address.address4.sin_addr.s_addr = inner_address(fiber_machine());
	*ret_n = 1;
	return 0;
}

bool network_may_dial(const struct machine *from, const struct machine *to)
{
	return routers[to->index] == NO_ROUTER || routers[to->index] == routers[from->index];
}

/* ---- packets ---- */

enum packet_kind {
	PACKET_SYN,    /* to a listener: @connection is ready to be accepted */
	PACKET_ACCEPT, /* to a connecting socket: the connection is made */
	PACKET_DATA,
	PACKET_FIN,
	PACKET_RESET,
};

struct packet {
	struct list item;
	enum packet_kind kind;
	const struct machine *sender;
	int64_t arrives;
	struct tcp *connection;
	size_t size, n_read;
	uint8_t data[];
};

struct tcp {
	struct descriptor descriptor;
	struct sockaddr_in own, far;
	struct tcp *far_end; /* the other socket of the connection; NULL when that is closed */
	struct list inbox;   /* struct packet, in the order of sending */
	struct list item;    /* in `listeners`, if it listens */
	bool is_connecting;
	const struct machine *far_machine; /* NULL unless the socket has been connected */
	unsigned moves;                    /* link.moves at that time */
	void (*accepted)(struct machine *machine, struct tcp *tcp); /* See loopback_listen. */
};

static struct list listeners = { &listeners, &listeners };

static bool is_loopback(const struct sockaddr_in *address)
{
	return address->sin_addr.s_addr == htonl(INADDR_LOOPBACK);
}

/* Returns the machine that @from finds at this address, or NULL. */
static struct machine *machine_at(struct machine *from, const struct sockaddr_in *address)
{
	const uint32_t index = ntohl(address->sin_addr.s_addr) - FIRST_ADDRESS;

	if (is_loopback(address))
		return from;
	return index < MACHINES_MAX ? &machines[index] : NULL;
}

static struct packet *deliver(struct tcp *to, const struct machine *sender, enum packet_kind kind,
			      size_t size)
{
	struct packet *packet = allocate(sizeof(*packet) + size);
	const int64_t delay = sender == to->descriptor.machine ? 0 : network_delay();

	*packet = (struct packet){
		.kind = kind, .sender = sender, .arrives = time_running() + delay, .size = size
	};
	list_add_tail(&to->inbox, &packet->item);
	if (to->descriptor.fd < 0)
		fibers_wake(to);
	else
		descriptor_notify(&to->descriptor);
	return packet;
}

static int64_t arrival(const struct tcp *tcp, const struct packet *packet)
{
	const struct link *link = link_of(tcp->descriptor.machine, packet->sender);

	if (tcp->far_machine && tcp->moves != link->moves)
		return NEVER;
	return link->down_since != 0 && link->down_since <= packet->arrives ? NEVER
									    : packet->arrives;
}

/* Returns the packet that @tcp receives next, or NULL. That is the oldest one, except that a
 * listener does not wait for one connection while others are ready. */
static struct packet *next_packet(const struct tcp *tcp)
{
	struct packet *next = NULL;

	list_each_entry (struct packet, packet, &tcp->inbox, item) {
		if (packet->kind != PACKET_SYN)
			return packet;
		if (!next || arrival(tcp, packet) < arrival(tcp, next))
			next = packet;
	}
	return next;
}

static struct packet *arrived_packet(const struct tcp *tcp)
{
	struct packet *packet = next_packet(tcp);

	return packet && arrival(tcp, packet) <= time_running() ? packet : NULL;
}

static void drop(struct packet *packet)
{
	list_del(&packet->item);
	free(packet);
}

/* ---- the operations of a socket ---- */

static ssize_t read_tcp(struct descriptor *descriptor, void *to, size_t n)
{
	struct tcp *tcp = (struct tcp *)descriptor;
	struct packet *packet;
	size_t done = 0;

	while ((packet = arrived_packet(tcp)) && packet->kind == PACKET_DATA && done < n) {
		const size_t rest = packet->size - packet->n_read;
		const size_t part = rest < n - done ? rest : n - done;

		memcpy((char *)to + done, packet->data + packet->n_read, part);
		done += part;
		packet->n_read += part;
		if (packet->n_read == packet->size)
			drop(packet);
	}
	if (done > 0)
		return (ssize_t)done;
	if (!packet)
		return -EAGAIN;
	return packet->kind == PACKET_FIN ? 0 : -ECONNRESET;
}

/* The send buffer has no limit. */
static ssize_t write_tcp(struct descriptor *descriptor, const struct iovec *parts, int n_parts)
{
	struct tcp *tcp = (struct tcp *)descriptor;
	size_t size = 0;
	uint8_t *to;

	for (int i = 0; i < n_parts; i++)
		size += parts[i].iov_len;
	trace_add(size);
	if (!tcp->far_end) {
		deliver(tcp, tcp->far_machine, PACKET_RESET, 0);
		return (ssize_t)size;
	}
	to = deliver(tcp->far_end, descriptor->machine, PACKET_DATA, size)->data;
	for (int i = 0; i < n_parts; i++)
		to = mempcpy(to, parts[i].iov_base, parts[i].iov_len);
	return (ssize_t)size;
}

static int64_t tcp_ready_at(const struct descriptor *descriptor, uint32_t events)
{
	const struct tcp *tcp = (const struct tcp *)descriptor;
	const struct packet *packet = next_packet(tcp);

	if (events == EPOLLOUT && !tcp->is_connecting)
		return 0;
	return packet ? arrival(tcp, packet) : NEVER;
}

/* A stream has no gaps, so a packet that has overtaken a lost one is lost too. */
static void drop_packets_under_way(struct tcp *to)
{
	bool is_lost = false;

	list_each_entry_safe (struct packet, packet, &to->inbox, item) {
		is_lost |= arrival(to, packet) > time_running();
		if (is_lost)
			drop(packet);
	}
}

/* Ends the connection of @tcp, and frees it. A machine without power sends nothing more. */
static void free_connection(struct tcp *tcp, enum packet_kind last_packet)
{
	if (tcp->far_end) {
		tcp->far_end->far_end = NULL;
		if (tcp->descriptor.machine->is_on)
			deliver(tcp->far_end, tcp->descriptor.machine, last_packet, 0);
		else
			drop_packets_under_way(tcp->far_end);
	}
	list_each_entry_safe (struct packet, packet, &tcp->inbox, item)
		drop(packet);
	free(tcp);
}

/* Nobody repeats the SYN of a closed socket, so it does not arrive when the link is back. */
static void withdraw_dial(const struct tcp *tcp)
{
	list_each_entry (struct tcp, listener, &listeners, item)
		list_each_entry_safe (struct packet, packet, &listener->inbox, item) {
			if (packet->connection != tcp->far_end ||
			    arrival(listener, packet) != NEVER)
				continue;
			free_connection(packet->connection, PACKET_RESET);
			drop(packet);
		}
}

static void close_tcp(struct descriptor *descriptor)
{
	struct tcp *tcp = (struct tcp *)descriptor;

	if (tcp->is_connecting)
		withdraw_dial(tcp);
	list_del(&tcp->item);
	list_each_entry (struct packet, packet, &tcp->inbox, item)
		if (packet->kind == PACKET_SYN)
			free_connection(packet->connection, PACKET_RESET);
	free_connection(tcp, PACKET_FIN);
}

static const struct descriptor_ops tcp_ops = { read_tcp, write_tcp, tcp_ready_at, close_tcp };

/* ---- system calls ---- */

static struct tcp *tcp_of(int fd)
{
	struct tcp *tcp = (struct tcp *)descriptor_find(fd, &tcp_ops);

	need(tcp);
	return tcp;
}

static struct tcp *new_tcp(struct machine *machine)
{
	static unsigned n_ports;
	struct tcp *tcp = allocate(sizeof(*tcp));

	tcp->descriptor = (struct descriptor){ .machine = machine, .fd = -1 };
	tcp->own = (struct sockaddr_in){
		.sin_family = AF_INET,
		.sin_port = htons((uint16_t)(FIRST_FREE_PORT + n_ports++ % FREE_PORTS)),
		.sin_addr = { htonl(FIRST_ADDRESS + machine->index) },
	};
	list_init(&tcp->inbox);
	list_init(&tcp->item);
	return tcp;
}

static void pair_up(struct tcp *a, struct tcp *b)
{
	a->far_end = b;
	b->far_end = a;
	a->far = b->own;
	b->far = a->own;
	a->far_machine = b->descriptor.machine;
	b->far_machine = a->descriptor.machine;
	a->moves = b->moves = link_of(a->far_machine, b->far_machine)->moves;
}

/* Connects @tcp to the listener of @far at @to. Returns false if there is none. */
static bool reach_listener(struct tcp *tcp, struct machine *far, const struct sockaddr_in *to)
{
	if (is_loopback(to))
		tcp->own.sin_addr = to->sin_addr;
	list_each_entry (struct tcp, listener, &listeners, item) {
		struct tcp *accepted;

		if (listener->descriptor.machine != far || listener->own.sin_port != to->sin_port ||
		    is_loopback(&listener->own) != is_loopback(to))
			continue;
		accepted = new_tcp(far);
		accepted->own = *to;
		pair_up(tcp, accepted);
		if (listener->accepted)
			listener->accepted(far, accepted);
		else
			deliver(listener, tcp->descriptor.machine, PACKET_SYN, 0)->connection =
			    accepted;
		return true;
	}
	return false;
}

/* No other kind of socket exists, so nothing reaches the real network. */
REPLACE("socket", int replaced_socket(int family, int type, int protocol))
{
	if (family != AF_INET || (type & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)) != SOCK_STREAM)
		return (int)system_result(-EAFNOSUPPORT);
	return descriptor_open(&new_tcp(fiber_machine())->descriptor, &tcp_ops);
}

REPLACE("bind", int replaced_bind(int fd, const struct sockaddr_in *address, socklen_t length))
{
	if (is_loopback(address))
		tcp_of(fd)->own.sin_addr = address->sin_addr;
	if (address->sin_port != 0)
		tcp_of(fd)->own.sin_port = address->sin_port;
	return 0;
}

REPLACE("listen", int replaced_listen(int fd, int backlog))
{
	list_add_tail(&listeners, &tcp_of(fd)->item);
	return 0;
}

REPLACE("connect", int replaced_connect(int fd, const struct sockaddr_in *to, socklen_t length))
{
	struct tcp *tcp = tcp_of(fd);
	struct machine *far = machine_at(fiber_machine(), to);

	if (!far)
		return (int)system_result(-ENETUNREACH);
	tcp->far = *to;
	tcp->is_connecting = true;
	if (network_may_dial(fiber_machine(), far))
		deliver(tcp, far, reach_listener(tcp, far, to) ? PACKET_ACCEPT : PACKET_RESET, 0);
	return (int)system_result(-EINPROGRESS);
}

REPLACE("accept4", int replaced_accept(int fd, struct sockaddr *ret, socklen_t *length, int flags))
{
	struct packet *packet = arrived_packet(tcp_of(fd));
	struct tcp *connection;

	need(!ret);
	if (!packet)
		return (int)system_result(-EAGAIN);
	connection = packet->connection;
	drop(packet);
	return descriptor_open(&connection->descriptor, &tcp_ops);
}

REPLACE("shutdown", int replaced_shutdown(int fd, int how))
{
	const struct tcp *tcp = tcp_of(fd);

	need(how == SHUT_WR);
	if (tcp->far_end)
		deliver(tcp->far_end, fiber_machine(), PACKET_FIN, 0);
	return 0;
}

/* libuv asks for the option SO_ERROR to learn how a connect has ended. */
REPLACE("getsockopt",
	int replaced_getsockopt(int fd, int level, int option, int *ret, socklen_t *length))
{
	struct tcp *tcp = tcp_of(fd);
	struct packet *answer = arrived_packet(tcp);

	need(level == SOL_SOCKET && option == SO_ERROR && tcp->is_connecting);
	if (!answer) {
		*ret = EINPROGRESS;
		return 0;
	}
	*ret = answer->kind == PACKET_ACCEPT ? 0 : ECONNREFUSED;
	tcp->is_connecting = false;
	drop(answer);
	return 0;
}

REPLACE("setsockopt",
	int replaced_setsockopt(int fd, int level, int option, const void *value, socklen_t length))
{
	return 0;
}

REPLACE("getsockname", int replaced_getsockname(int fd, struct sockaddr_in *ret, socklen_t *length))
{
	*ret = tcp_of(fd)->own;
	if (tcp_of(fd)->far_machine && tcp_of(fd)->far_machine != fiber_machine())
		ret->sin_addr.s_addr = inner_address(fiber_machine());
	*length = sizeof(*ret);
	return 0;
}

REPLACE("getpeername", int replaced_getpeername(int fd, struct sockaddr_in *ret, socklen_t *length))
{
	*ret = tcp_of(fd)->far;
	*length = sizeof(*ret);
	return 0;
}

/* ---- loopback sockets without a descriptor ---- */

static struct sockaddr_in loopback_at(unsigned port)
{
	return (struct sockaddr_in){ .sin_family = AF_INET,
				     .sin_port = htons((uint16_t)port),
				     .sin_addr = { htonl(INADDR_LOOPBACK) } };
}

struct tcp *loopback_listen(struct machine *machine, unsigned port,
			    void (*accepted)(struct machine *machine, struct tcp *tcp))
{
	struct tcp *tcp = new_tcp(machine);

	tcp->own = loopback_at(port);
	tcp->accepted = accepted;
	list_add_tail(&listeners, &tcp->item);
	return tcp;
}

struct tcp *loopback_dial(struct machine *machine, unsigned port)
{
	const struct sockaddr_in to = loopback_at(port);
	struct tcp *tcp = new_tcp(machine);

	if (reach_listener(tcp, machine, &to))
		return tcp;
	loopback_close(tcp);
	return NULL;
}

ssize_t loopback_read(struct tcp *tcp, void *to, size_t n)
{
	return read_tcp(&tcp->descriptor, to, n);
}

void loopback_write(struct tcp *tcp, void *data, size_t n)
{
	write_tcp(&tcp->descriptor, &(struct iovec){ data, n }, 1);
}

void loopback_close(struct tcp *tcp)
{
	close_tcp(&tcp->descriptor);
}
