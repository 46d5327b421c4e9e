#include "ipfs/address.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define UNIX "/unix"
#define SNI "/tls/sni/"

static int address_refuse(const char *text, struct err *e)
{
	return err_set(e, -EINVAL,
		       "ipfs_connector.ipfshttp.node_multiaddress: unsupported address %.200s: use "
		       "a host with a TCP port, such as /ip4/127.0.0.1/tcp/5001 or "
		       "/dns4/kubo/tcp/443/tls/http, or the path of a socket as /unix/PATH",
		       text);
}

static int parse_unix(const char *text, struct kubo_address *ret, struct err *e)
{
	const char *path = text + strlen(UNIX);

	if (strlen(path) >= sizeof(ret->socket))
		return err_set(e, -EINVAL,
			       "%.200s: the path of a socket can have at most %zu bytes", text,
			       sizeof(ret->socket) - 1);
	snprintf(ret->socket, sizeof(ret->socket), "%s", path);
	snprintf(ret->base, sizeof(ret->base), "http://localhost/api/v0/");
	return 0;
}

static int parse_tcp(const char *text, const char *host, unsigned port, struct kubo_address *ret,
		     struct err *e)
{
	bool tls = strstr(text, "/https") || strstr(text, "/tls");
	const char *sni = strstr(text, SNI);
	char at[ADDRESS_HOST_MAX + 16], name[ADDRESS_HOST_MAX];
	size_t n;

	snprintf(at, sizeof(at), strchr(host, ':') ? "[%s]:%u" : "%s:%u", host, port);
	if (!sni) {
		snprintf(ret->base, sizeof(ret->base), "%s://%s/api/v0/", tls ? "https" : "http",
			 at);
		return 0;
	}
	sni += strlen(SNI);
	n = strcspn(sni, "/");
	if (n == 0 || n >= sizeof(name))
		return address_refuse(text, e);
	memcpy(name, sni, n);
	name[n] = '\0';
	snprintf(ret->base, sizeof(ret->base), "https://%s:%u/api/v0/", name, port);
	snprintf(ret->connect_to, sizeof(ret->connect_to), "::%s", at);
	return 0;
}

int kubo_address_parse(const struct multiaddr *address, struct kubo_address *ret, struct err *e)
{
	struct buf text = BUF_INIT(0);
	char host[ADDRESS_HOST_MAX];
	const char *formatted;
	uint16_t port;
	int r = multiaddr_format(address, &text);

	*ret = (struct kubo_address){ 0 };
	if (r == 0)
		r = buf_terminate(&text);
	if (r < 0) {
		buf_deinit(&text);
		return err_sys(e, r, "parsing the address of Kubo");
	}
	formatted = (const char *)text.data;
	if (strncmp(formatted, UNIX "/", strlen(UNIX "/")) == 0)
		r = parse_unix(formatted, ret, e);
	else if (multiaddr_tcp(address, host, sizeof(host), &port, NULL) < 0)
		r = address_refuse(formatted, e);
	else
		r = parse_tcp(formatted, host, port, ret, e);
	buf_deinit(&text);
	return r;
}
