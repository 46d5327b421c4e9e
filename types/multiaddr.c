#include "types/multiaddr.h"

#include <errno.h>
#include <string.h>

#include "types/multiaddr_value.h"
#include "util/varint.h"

#define COMPONENTS_MAX 32
#define QUOTE_MAX 120 /* length to which invalid text is cut in error messages */

/* A component of a binary address. @p points into that address. */
struct component {
	const struct multiaddr_proto *proto;
	const uint8_t *value;
	size_t len;
};

/* Reads the component at *@at and advances *@at. */
static int next_component(const uint8_t *data, size_t n, size_t *at, struct component *component,
			  struct err *e)
{
	uint64_t code, len;
	int r = varint_get(data + *at, n - *at, 1, &code);

	if (r < 0)
		return err_set(e, -EBADMSG, "malformed protocol code in a multiaddress");
	*at += (size_t)r;
	component->proto = multiaddr_proto_by_code(code);
	if (!component->proto)
		return err_set(e, -EBADMSG, "unknown protocol %llu in a multiaddress",
			       (unsigned long long)code);
	len = component->proto->size > 0 ? (uint64_t)component->proto->size : 0;
	if (component->proto->size == MULTIADDR_VARIABLE) {
		r = varint_get(data + *at, n - *at, 1, &len);
		if (r < 0)
			return err_set(e, -EBADMSG, "malformed length in a multiaddress");
		*at += (size_t)r;
	}
	if (len > n - *at)
		return err_set(e, -EBADMSG, "truncated value of %s in a multiaddress",
			       component->proto->name);
	component->value = data + *at;
	component->len = (size_t)len;
	*at += component->len;
	if (component->proto->size != 0 &&
	    (component->len == 0 || !component->proto->valid(component->value, component->len)))
		return err_set(e, -EBADMSG, "invalid value of %s in a multiaddress",
			       component->proto->name);
	return 0;
}

int multiaddr_from_bytes(const uint8_t *data, size_t n, struct multiaddr *ret, struct err *e)
{
	struct component component = { 0 };
	unsigned count = 0;

	if (n == 0)
		return err_set(e, -EBADMSG, "empty multiaddress");
	if (n > MULTIADDR_BYTES_MAX)
		return err_set(e, -EBADMSG, "multiaddress of %zu bytes is too long", n);
	for (size_t at = 0; at < n;) {
		int r;

		if (count++ == COMPONENTS_MAX)
			return err_set(e, -EBADMSG, "multiaddress has too many components");
		if (component.proto && component.proto->path)
			return err_set(e, -EBADMSG,
				       "unexpected components after the path of a multiaddress");
		r = next_component(data, n, &at, &component, e);
		if (r < 0)
			return r;
	}
	ret->len = (uint16_t)n;
	memcpy(ret->bytes, data, n);
	return 0;
}

static int append_varint(struct multiaddr *address, uint64_t value)
{
	if (varint_len(value) > sizeof(address->bytes) - address->len)
		return -EFBIG;
	address->len = (uint16_t)(address->len + varint_put(address->bytes + address->len, value));
	return 0;
}

/* Appends the binary value for the @n bytes of text. */
static int append_value(struct multiaddr *address, const struct multiaddr_proto *proto,
			const char *text, size_t n)
{
	uint8_t value[MULTIADDR_BYTES_MAX];
	int len = proto->parse(text, n, value, sizeof(value)), r = 0;

	if (len < 0)
		return len;
	if (len == 0 || !proto->valid(value, (size_t)len))
		return -EINVAL;
	if (proto->size == MULTIADDR_VARIABLE)
		r = append_varint(address, (uint64_t)len);
	if (r < 0 || (size_t)len > sizeof(address->bytes) - address->len)
		return -EFBIG;
	memcpy(address->bytes + address->len, value, (size_t)len);
	address->len = (uint16_t)(address->len + len);
	return 0;
}

static size_t until_slash(const char *text, size_t n)
{
	const char *slash = memchr(text, '/', n);

	return slash ? (size_t)(slash - text) : n;
}

static int clip(size_t n)
{
	return (int)(n < QUOTE_MAX ? n : QUOTE_MAX);
}

/* Appends the component at *@at, which must be a slash, and advances *@at. */
static int parse_component(const char *text, size_t n, size_t *at, struct multiaddr *address,
			   struct err *e)
{
	const char *name = text + *at + 1;
	size_t len = until_slash(name, n - *at - 1);
	const struct multiaddr_proto *proto = multiaddr_proto_by_name(name, len);
	const char *value;
	int r;

	if (!proto)
		return err_set(e, -EINVAL, "unknown protocol \"%.*s\" in an address", clip(len),
			       name);
	*at += 1 + len;
	if (append_varint(address, proto->code) < 0)
		return err_set(e, -EINVAL, "multiaddress is too long");
	if (proto->size == 0)
		return 0;
	if (*at == n)
		return err_set(e, -EINVAL, "an address ends after \"/%s\"", proto->name);
	value = text + *at + (proto->path ? 0 : 1);
	len = n - (size_t)(value - text);
	if (!proto->path)
		len = until_slash(value, len);
	*at = (size_t)(value - text) + len;
	r = append_value(address, proto, value, len);
	if (r == -EFBIG)
		return err_set(e, -EINVAL, "multiaddress is too long");
	if (r < 0)
		return err_set(e, -EINVAL, "\"%.*s\" is not a valid value of %s in a multiaddress",
			       clip(len), value, proto->name);
	return 0;
}

int multiaddr_parse(const char *text, size_t n, struct multiaddr *ret, struct err *e)
{
	struct multiaddr address = { 0 };
	unsigned count = 0;

	while (n > 0 && text[n - 1] == '/')
		n--;
	if (n == 0)
		return err_set(e, -EINVAL, "empty multiaddress");
	if (text[0] != '/')
		return err_set(e, -EINVAL,
			       "\"%.*s\" is not a multiaddress: it must begin with \"/\"", clip(n),
			       text);
	for (size_t at = 0; at < n;) {
		int r;

		if (count++ == COMPONENTS_MAX)
			return err_set(e, -EINVAL, "multiaddress has too many components");
		r = parse_component(text, n, &at, &address, e);
		if (r < 0)
			return r;
	}
	*ret = address;
	return 0;
}

/* Appends "/protocol" or "/protocol/value". */
static int format_component(const struct component *component, struct buf *out)
{
	const struct multiaddr_proto *proto = component->proto;
	int r;

	r = buf_byte(out, '/');
	if (r < 0)
		return r;
	r = buf_str(out, proto->name);
	if (r < 0 || component->len == 0)
		return r;
	if (!proto->path) { /* a path begins with its own slash */
		r = buf_byte(out, '/');
		if (r < 0)
			return r;
	}
	return proto->format(component->value, component->len, out);
}

int multiaddr_format(const struct multiaddr *address, struct buf *out)
{
	size_t start = out->len;
	int r = 0;

	for (size_t at = 0; at < address->len && r == 0;) {
		struct component component = { 0 };

		r = next_component(address->bytes, address->len, &at, &component, NULL);
		if (r == 0)
			r = format_component(&component, out);
	}
	if (r < 0)
		out->len = start;
	return r;
}

int multiaddr_peerid(const struct multiaddr *address, struct peerid *ret)
{
	int found = -ENOENT;

	for (size_t at = 0; at < address->len;) {
		struct component component = { 0 };
		int r = next_component(address->bytes, address->len, &at, &component, NULL);

		if (r < 0)
			return r;
		if (component.proto->code == MULTIADDR_P2P)
			found = peerid_from_bytes(component.value, component.len, ret, NULL);
	}
	return found;
}

int multiaddr_add_peerid(struct multiaddr *address, const struct peerid *id)
{
	struct multiaddr longer = *address;

	if (append_varint(&longer, MULTIADDR_P2P) < 0 || append_varint(&longer, id->len) < 0 ||
	    id->len > sizeof(longer.bytes) - longer.len)
		return -EFBIG;
	memcpy(longer.bytes + longer.len, id->bytes, id->len);
	longer.len = (uint16_t)(longer.len + id->len);
	*address = longer;
	return 0;
}

void multiaddr_cut_peerid(struct multiaddr *address)
{
	struct component component = { 0 };
	size_t at = 0, last = 0;

	while (at < address->len) {
		last = at;
		if (next_component(address->bytes, address->len, &at, &component, NULL) < 0)
			return;
	}
	if (component.proto && component.proto->code == MULTIADDR_P2P)
		address->len = (uint16_t)last;
}

void multiaddr_from_tcp(const uint8_t *ip, size_t n, uint16_t port, struct multiaddr *ret)
{
	ret->len = 0;
	append_varint(ret, n == 4 ? MULTIADDR_IP4 : MULTIADDR_IP6);
	memcpy(ret->bytes + ret->len, ip, n);
	ret->len = (uint16_t)(ret->len + n);
	append_varint(ret, MULTIADDR_TCP);
	ret->bytes[ret->len++] = (uint8_t)(port >> 8);
	ret->bytes[ret->len++] = (uint8_t)port;
}

static bool same_bits(const uint8_t *a, const uint8_t *b, unsigned bits)
{
	unsigned rest = bits % 8;

	return memcmp(a, b, bits / 8) == 0 &&
	       (rest == 0 || (a[bits / 8] ^ b[bits / 8]) >> (8 - rest) == 0);
}

bool multiaddr_in_network(const struct multiaddr *address, const struct multiaddr *filter)
{
	struct component ip = { 0 }, net = { 0 }, cidr = { 0 };
	size_t at = 0, filter_at = 0;

	if (next_component(address->bytes, address->len, &at, &ip, NULL) < 0 ||
	    next_component(filter->bytes, filter->len, &filter_at, &net, NULL) < 0 ||
	    next_component(filter->bytes, filter->len, &filter_at, &cidr, NULL) < 0)
		return false;
	return (net.proto->code == MULTIADDR_IP4 || net.proto->code == MULTIADDR_IP6) &&
	       cidr.proto->code == MULTIADDR_IPCIDR && ip.proto == net.proto &&
	       cidr.value[0] <= 8 * net.len && same_bits(ip.value, net.value, cidr.value[0]);
}

bool multiaddr_equal(const struct multiaddr *a, const struct multiaddr *b)
{
	return a->len == b->len && memcmp(a->bytes, b->bytes, a->len) == 0;
}

uint32_t multiaddr_first(const struct multiaddr *address)
{
	struct component component = { 0 };
	size_t at = 0;

	return next_component(address->bytes, address->len, &at, &component, NULL) == 0
		   ? component.proto->code
		   : 0;
}

size_t multiaddr_ip(const struct multiaddr *address, uint8_t ret[16])
{
	struct component component = { 0 };
	size_t at = 0;

	if (next_component(address->bytes, address->len, &at, &component, NULL) < 0 ||
	    (component.proto->code != MULTIADDR_IP4 && component.proto->code != MULTIADDR_IP6))
		return 0;
	memcpy(ret, component.value, component.len);
	return component.len;
}

static bool is_host(const struct multiaddr_proto *proto)
{
	switch (proto->code) {
	case MULTIADDR_IP4:
	case MULTIADDR_IP6:
	case MULTIADDR_DNS:
	case MULTIADDR_DNS4:
	case MULTIADDR_DNS6:
		return true;
	default:
		return false;
	}
}

/* Returns whether @at is the end of the address, or only a peer ID follows. */
static bool ends_at(const struct multiaddr *address, size_t at)
{
	struct component peer = { 0 };

	return at == address->len ||
	       (next_component(address->bytes, address->len, &at, &peer, NULL) == 0 &&
		peer.proto->code == MULTIADDR_P2P && at == address->len);
}

int multiaddr_dnsaddr(const struct multiaddr *address, char *ret_name, size_t cap)
{
	struct component name = { 0 };
	size_t at = 0;

	if (next_component(address->bytes, address->len, &at, &name, NULL) < 0 ||
	    name.proto->code != MULTIADDR_DNSADDR || !ends_at(address, at) || name.len >= cap ||
	    memchr(name.value, 0, name.len))
		return -EINVAL;
	memcpy(ret_name, name.value, name.len);
	ret_name[name.len] = '\0';
	return 0;
}

/* Whether @address begins with a host and a TCP port. */
static bool has_tcp(const struct multiaddr *address, size_t *at, struct component *host,
		    struct component *port)
{
	return next_component(address->bytes, address->len, at, host, NULL) == 0 &&
	       is_host(host->proto) &&
	       next_component(address->bytes, address->len, at, port, NULL) == 0 &&
	       port->proto->code == MULTIADDR_TCP;
}

bool multiaddr_is_plain_tcp(const struct multiaddr *address)
{
	struct component host = { 0 }, port = { 0 };
	size_t at = 0;

	return has_tcp(address, &at, &host, &port) && ends_at(address, at);
}

int multiaddr_tcp(const struct multiaddr *address, char *ret_host, size_t cap, uint16_t *ret_port,
		  struct err *e)
{
	struct component host = { 0 }, port = { 0 };
	struct buf text;
	size_t at = 0;
	int r;

	if (!has_tcp(address, &at, &host, &port))
		return err_set(e, -EINVAL, "the address must consist of a host and a TCP port");
	if (memchr(host.value, '\0', host.len) && !(host.proto->size > 0))
		return err_set(e, -EINVAL, "host name contains a zero byte");
	buf_init(&text, 0);
	r = host.proto->format(host.value, host.len, &text);
	if (r == 0)
		r = buf_byte(&text, '\0');
	if (r == 0 && text.len > cap)
		r = -EINVAL;
	if (r < 0) {
		err_sys(e, r, "host name of a multiaddress");
		goto out;
	}
	memcpy(ret_host, text.data, text.len);
	*ret_port = (uint16_t)(port.value[0] << 8 | port.value[1]);
out:
	buf_deinit(&text);
	return r;
}
