#include "http/socket_user.h"

#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* The user `nobody`, who also stands for all that do not exist in this process's user namespace. */
#define UNMAPPED_UID 65534

union address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
	struct sockaddr_storage room;
};

static void set_end(const union address *address, __be32 *ip, __be16 *port)
{
	if (address->any.sa_family == AF_INET) {
		memcpy(ip, &address->v4.sin_addr, sizeof(address->v4.sin_addr));
		*port = address->v4.sin_port;
	} else {
		memcpy(ip, &address->v6.sin6_addr, sizeof(address->v6.sin6_addr));
		*port = address->v6.sin6_port;
	}
}

static int read_answer(int netlink, struct inet_diag_msg *ret)
{
	struct {
		struct nlmsghdr head;
		union {
			struct nlmsgerr error;
			struct inet_diag_msg socket;
		};
		char more[1024]; /* attributes */
	} answer = { 0 };
	ssize_t n = recv(netlink, &answer, sizeof(answer), MSG_DONTWAIT);

	if (n < 0)
		return -errno;
	if (n >= (ssize_t)NLMSG_LENGTH(sizeof(answer.error)) &&
	    answer.head.nlmsg_type == NLMSG_ERROR)
		return answer.error.error < 0 ? answer.error.error : -EPROTO;
	if (n < (ssize_t)NLMSG_LENGTH(sizeof(answer.socket)) ||
	    answer.head.nlmsg_type != SOCK_DIAG_BY_FAMILY)
		return -EPROTO;
	*ret = answer.socket;
	return 0;
}

/* Asks for the socket at @from that is connected to @to, or else for one that listens at @from. */
static int ask_kernel(const union address *from, const union address *to, struct inet_diag_msg *ret)
{
	struct {
		struct nlmsghdr head;
		struct inet_diag_req_v2 body;
	} q = {
		.head = { .nlmsg_len = sizeof(q),
			  .nlmsg_type = SOCK_DIAG_BY_FAMILY,
			  .nlmsg_flags = NLM_F_REQUEST },
		.body = { .sdiag_family = (__u8)from->any.sa_family,
			  .sdiag_protocol = IPPROTO_TCP,
			  .idiag_states = ~0u,
			  .id = { .idiag_cookie = { INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE } } },
	};
	int netlink = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG), r;

	if (netlink < 0)
		return -errno;
	if (from->any.sa_family == AF_INET6)
		q.body.id.idiag_if = from->v6.sin6_scope_id;
	set_end(from, q.body.id.idiag_src, &q.body.id.idiag_sport);
	set_end(to, q.body.id.idiag_dst, &q.body.id.idiag_dport);
	r = send(netlink, &q, sizeof(q), 0) < 0 ? -errno : read_answer(netlink, ret);
	close(netlink);
	return r;
}

static int tcp_user(int fd, const union address *client, uid_t *ret)
{
	union address server = { 0 };
	socklen_t len = sizeof(server);
	struct inet_diag_msg msg;
	int r = getsockname(fd, &server.any, &len) < 0 ? -errno : ask_kernel(client, &server, &msg);

	/* Another program can listen on the client's port, or be about to connect with it after the
	 * client has closed its socket. Closed sockets appear to belong to root. */
	if (r == 0 && (msg.idiag_state == TCP_LISTEN || msg.idiag_state == TCP_SYN_SENT ||
		       msg.idiag_inode == 0))
		r = -ENOENT;
	if (r == 0)
		*ret = msg.idiag_uid;
	return r;
}

bool socket_users_are_known(int listener)
{
	union address own = { 0 }, none = { 0 };
	socklen_t len = sizeof(own);
	struct inet_diag_msg answer;

	if (getsockname(listener, &own.any, &len) < 0)
		return false;
	none.any.sa_family = own.any.sa_family;
	return own.any.sa_family == AF_UNIX || ask_kernel(&own, &none, &answer) == 0;
}

int socket_listener_user(const uint8_t *ip, size_t n, uint16_t port, uid_t *ret)
{
	union address at = { .room = { 0 } }, none = at;
	struct inet_diag_msg answer = { 0 };
	int r;

	if (n == sizeof(at.v4.sin_addr)) {
		at.v4 = (struct sockaddr_in){ .sin_family = AF_INET, .sin_port = htons(port) };
		memcpy(&at.v4.sin_addr, ip, n);
	} else if (n == sizeof(at.v6.sin6_addr)) {
		at.v6 = (struct sockaddr_in6){ .sin6_family = AF_INET6, .sin6_port = htons(port) };
		memcpy(&at.v6.sin6_addr, ip, n);
	} else {
		return -EINVAL;
	}
	none.any.sa_family = at.any.sa_family;
	r = ask_kernel(&at, &none, &answer);
	if (r == 0)
		*ret = answer.idiag_uid;
	return r;
}

/* Whether all users exist in the user namespace of this process. */
static bool has_all_users(void)
{
	unsigned first, outside, n = 0;
	FILE *f = fopen("/proc/self/uid_map", "re");
	bool ret = f && fscanf(f, "%u %u %u", &first, &outside, &n) == 3 && n == UINT32_MAX;

	if (f)
		fclose(f);
	return ret;
}

int socket_user(int fd, uid_t *ret)
{
	union address client = { 0 };
	socklen_t len = sizeof(client);
	struct ucred creator;
	uid_t uid = 0;
	int r;

	if (getpeername(fd, &client.any, &len) < 0)
		return -errno;
	if (client.any.sa_family == AF_UNIX) {
		len = sizeof(creator);
		r = getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &creator, &len) < 0 ? -errno : 0;
		uid = creator.uid;
	} else {
		r = tcp_user(fd, &client, &uid);
	}
	if (r == 0 && uid == UNMAPPED_UID && !has_all_users())
		r = -ENOENT;
	if (r == 0)
		*ret = uid;
	return r;
}
