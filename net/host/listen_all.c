#include "net/host/listen_all.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdbool.h>

#include "net/host/targets.h"
#include "util/buf.h"

int listen_all(const struct multiaddr *addresses, size_t n, listen_one listen, void *arg,
	       struct err *e)
{
	struct err first = { 0 };
	bool is_listening = false;
	int taken_port = -1;

	for (size_t i = 0; i < n; i++) {
		struct targets target = { 0 };
		const struct sockaddr_in6 *six = (const void *)target.v;
		const struct sockaddr_in *four = (const void *)target.v;
		struct buf text = BUF_INIT(0);
		const char *name = "?";
		bool is_ipv6;
		int r;

		if (targets_add_ip(&target, &addresses[i]) < 0)
			continue;
		is_ipv6 = target.v[0].ss_family == AF_INET6;
		if (is_ipv6 && IN6_IS_ADDR_UNSPECIFIED(&six->sin6_addr) &&
		    six->sin6_port == taken_port)
			continue;
		if (multiaddr_format(&addresses[i], &text) == 0 && buf_terminate(&text) == 0)
			name = (const char *)text.data;
		r = listen(arg, (const void *)target.v, name);
		if (r == -EADDRINUSE && !is_ipv6 && four->sin_addr.s_addr == INADDR_ANY)
			taken_port = four->sin_port;
		if (r < 0 && first.code == 0)
			err_sys(&first, r, "cannot listen on %s", name);
		is_listening |= r == 0;
		buf_deinit(&text);
	}
	return is_listening || first.code == 0 ? 0 : err_set(e, first.code, "%s", first.msg);
}
