#include "types/multiaddr_value.h"

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>

#include "types/peerid.h"
#include "util/base_enc.h"
#include "util/json_write.h"
#include "util/varint.h"

#define ONION_HOST 10 /* bytes without the port */
#define ONION3_HOST 35
#define GARLIC64_MIN 386
#define GARLIC32_LEN 32
#define GARLIC32_MIN 35 /* for an address with an encrypted lease set */

/* Accepts any value. Protocols use this if only the length needs a check. */
static bool any_value(const uint8_t *data, size_t n)
{
	return true;
}

static int store(const void *data, size_t n, uint8_t *out, size_t cap)
{
	if (n > cap)
		return -EFBIG;
	memcpy(out, data, n);
	return (int)n;
}

static int text_parse(const char *text, size_t n, uint8_t *out, size_t cap)
{
	return store(text, n, out, cap);
}

static int text_format(const uint8_t *data, size_t n, struct buf *out)
{
	return buf_append(out, data, n);
}

static bool name_valid(const uint8_t *data, size_t n)
{
	return n > 0 && !memchr(data, '/', n);
}

static bool path_valid(const uint8_t *data, size_t n)
{
	return n >= 2 && data[0] == '/' && data[n - 1] != '/';
}

/* Parses decimal digits up to @max into @width big-endian bytes. */
static int number_parse(const char *text, size_t n, uint64_t max, size_t width, uint8_t *out,
			size_t cap)
{
	uint64_t value = 0;

	if (n == 0 || width > cap)
		return -EINVAL;
	for (size_t i = 0; i < n; i++) {
		unsigned d = (unsigned char)text[i] - (unsigned)'0';

		if (d > 9 || value > (max - d) / 10)
			return -EINVAL;
		value = value * 10 + d;
	}
	for (size_t i = width; i-- > 0; value >>= 8)
		out[i] = (uint8_t)value;
	return (int)width;
}

static int number_format(const uint8_t *data, size_t n, struct buf *out)
{
	uint64_t value = 0;

	for (size_t i = 0; i < n; i++)
		value = value << 8 | data[i];
	return json_write_uint(out, value);
}

static int port_parse(const char *text, size_t n, uint8_t *out, size_t cap)
{
	return number_parse(text, n, UINT16_MAX, 2, out, cap);
}

static int cidr_parse(const char *text, size_t n, uint8_t *out, size_t cap)
{
	return number_parse(text, n, UINT8_MAX, 1, out, cap);
}

static int memory_parse(const char *text, size_t n, uint8_t *out, size_t cap)
{
	return number_parse(text, n, UINT64_MAX, 8, out, cap);
}

/* Parses an IPv4 or IPv6 address into 16 bytes; an IPv4 address is mapped. */
static int ip_parse(const char *text, size_t n, uint8_t ret[16])
{
	static const uint8_t mapped[12] = { [10] = 0xff, [11] = 0xff };
	char copy[INET6_ADDRSTRLEN];

	if (n >= sizeof(copy) || memchr(text, '\0', n))
		return -EINVAL;
	memcpy(copy, text, n);
	copy[n] = '\0';
	memcpy(ret, mapped, sizeof(mapped));
	if (inet_pton(AF_INET, copy, ret + 12) == 1 || inet_pton(AF_INET6, copy, ret) == 1)
		return 0;
	return -EINVAL;
}

static bool ip6_is_mapped(const uint8_t ip[16])
{
	static const uint8_t mapped[12] = { [10] = 0xff, [11] = 0xff };

	return memcmp(ip, mapped, sizeof(mapped)) == 0;
}

static int ip4_parse(const char *text, size_t n, uint8_t *out, size_t cap)
{
	uint8_t ip[16];
	int r = ip_parse(text, n, ip);

	if (r < 0 || !ip6_is_mapped(ip))
		return -EINVAL;
	return store(ip + 12, 4, out, cap);
}

static int ip4_format(const uint8_t *data, size_t n, struct buf *out)
{
	return buf_printf(out, "%u.%u.%u.%u", data[0], data[1], data[2], data[3]);
}

static int ip6_parse(const char *text, size_t n, uint8_t *out, size_t cap)
{
	uint8_t ip[16];
	int r = ip_parse(text, n, ip);

	return r < 0 ? r : store(ip, sizeof(ip), out, cap);
}

/* Finds the first longest run of zero groups. A single group does not count (RFC 5952). */
static size_t ip6_zeros(const uint8_t ip[16], size_t *ret_len)
{
	size_t best = 8, best_len = 1, len = 0;

	for (size_t i = 0; i < 8; i++) {
		len = ip[2 * i] == 0 && ip[2 * i + 1] == 0 ? len + 1 : 0;
		if (len > best_len) {
			best = i + 1 - len;
			best_len = len;
		}
	}
	*ret_len = best_len;
	return best;
}

/* inet_ntop cannot be used: it writes addresses such as ::1:2 with a dotted quad. */
static int ip6_format(const uint8_t *data, size_t n, struct buf *out)
{
	size_t zeros_len, zeros = ip6_zeros(data, &zeros_len);
	int r = 0;

	if (ip6_is_mapped(data))
		return buf_printf(out, "::ffff:%u.%u.%u.%u", data[12], data[13], data[14],
				  data[15]);
	for (size_t i = 0; i < 8 && r == 0;) {
		bool colon = i > 0 && i != zeros + zeros_len;

		if (i == zeros) {
			r = buf_str(out, "::");
			i += zeros_len;
			continue;
		}
		r = buf_printf(out, "%s%x", colon ? ":" : "", data[2 * i] << 8 | data[2 * i + 1]);
		i++;
	}
	return r;
}

static int p2p_parse(const char *text, size_t n, uint8_t *out, size_t cap)
{
	struct peerid id;
	int r = peerid_parse(text, n, &id, NULL);

	return r < 0 ? r : store(id.bytes, id.len, out, cap);
}

static bool p2p_valid(const uint8_t *data, size_t n)
{
	struct peerid id;

	return peerid_from_bytes(data, n, &id, NULL) == 0;
}

static int p2p_format(const uint8_t *data, size_t n, struct buf *out)
{
	return base58_encode(out, data, n);
}

/* Parses "<base32>:<port>", whose host has @host bytes. */
static int onion_parse_any(const char *text, size_t n, size_t host, uint8_t *out, size_t cap)
{
	const char *colon = memchr(text, ':', n);
	size_t copy = colon ? (size_t)(colon - text) : n;

	if (!colon || cap < host + 2 || base32_decode(text, copy, out, host) != (int)host ||
	    port_parse(colon + 1, n - copy - 1, out + host, 2) < 0)
		return -EINVAL;
	return (int)host + 2;
}

static int onion_parse(const char *text, size_t n, uint8_t *out, size_t cap)
{
	return onion_parse_any(text, n, ONION_HOST, out, cap);
}

static int onion3_parse(const char *text, size_t n, uint8_t *out, size_t cap)
{
	return onion_parse_any(text, n, ONION3_HOST, out, cap);
}

static bool onion_valid(const uint8_t *data, size_t n)
{
	return data[n - 2] != 0 || data[n - 1] != 0;
}

static int onion_format(const uint8_t *data, size_t n, struct buf *out)
{
	int r = base32_lower_encode(out, data, n - 2);

	if (r == 0)
		r = buf_byte(out, ':');
	return r < 0 ? r : number_format(data + n - 2, 2, out);
}

/* Replaces the two characters @from by @to. The base64 alphabets differ in their last two
 * characters. */
static void translate(void *text, size_t n, const char *from, const char *to)
{
	for (char *cursor = text; cursor < (char *)text + n; cursor++) {
		if (*cursor == from[0])
			*cursor = to[0];
		else if (*cursor == from[1])
			*cursor = to[1];
	}
}

/* I2P uses "-~" instead of "+/" in base64. */
static int garlic64_parse(const char *text, size_t n, uint8_t *out, size_t cap)
{
	char copy[1024];

	if (n > sizeof(copy))
		return -EFBIG;
	if (memchr(text, '+', n) || memchr(text, '/', n))
		return -EINVAL;
	memcpy(copy, text, n);
	translate(copy, n, "-~", "+/");
	return base64_decode(copy, n, out, cap);
}

static bool garlic64_valid(const uint8_t *data, size_t n)
{
	return n >= GARLIC64_MIN;
}

static int garlic64_format(const uint8_t *data, size_t n, struct buf *out)
{
	size_t start = out->len;
	int r = base64_encode(out, data, n);

	if (r == 0)
		translate(out->data + start, out->len - start, "+/", "-~");
	return r;
}

static bool garlic32_valid(const uint8_t *data, size_t n)
{
	return n == GARLIC32_LEN || n >= GARLIC32_MIN;
}

static int garlic32_format(const uint8_t *data, size_t n, struct buf *out)
{
	return base32_lower_encode(out, data, n);
}

static bool multihash_valid(const uint8_t *data, size_t n)
{
	uint64_t code, digest;
	int code_len = varint_get(data, n, 1, &code), digest_len;

	if (code_len < 0)
		return false;
	digest_len = varint_get(data + code_len, n - (size_t)code_len, 1, &digest);
	return digest_len > 0 && digest == n - (size_t)code_len - (size_t)digest_len;
}

/* Appends the hash in URL-safe base64 without padding. */
static int certhash_format(const uint8_t *data, size_t n, struct buf *out)
{
	size_t start;
	int r = buf_byte(out, 'u');

	if (r < 0)
		return r;
	start = out->len;
	r = base64_encode(out, data, n);
	if (r == 0)
		translate(out->data + start, out->len - start, "+/", "-_");
	while (out->len > start && out->data[out->len - 1] == '=')
		out->len--;
	return r;
}

/* Decodes URL query escaping, which has "+" for a space and "%XX" for everything but letters,
 * digits and "-_.~". */
static int http_path_parse(const char *text, size_t n, uint8_t *out, size_t cap)
{
	size_t len = 0;

	for (size_t i = 0; i < n; i++) {
		uint8_t byte = (uint8_t)text[i];

		if (byte == '+')
			byte = ' ';
		if (byte == '%') {
			if (n - i < 3 || base16_decode(text + i + 1, 2, &byte, 1) != 1)
				return -EINVAL;
			i += 2;
		}
		if (len == cap)
			return -EFBIG;
		out[len++] = byte;
	}
	return (int)len;
}

static int http_path_format(const uint8_t *data, size_t n, struct buf *out)
{
	size_t start = out->len;
	int r = percent_encode(out, data, n, "~ ");

	for (size_t i = start; i < out->len; i++)
		if (out->data[i] == ' ')
			out->data[i] = '+';
	return r;
}

#define FLAG(c, name_)                                                                             \
	{                                                                                          \
		.code = (c), .name = (name_)                                                       \
	}
#define VALUE(c, name_, size_, parse_, valid_, format_)                                            \
	{                                                                                          \
		.code = (c), .name = (name_), .size = (size_), .parse = parse_, .valid = valid_,   \
		.format = format_                                                                  \
	}
#define PORT(c, name_) VALUE(c, name_, 2, port_parse, any_value, number_format)
#define NAME(c, name_) VALUE(c, name_, MULTIADDR_VARIABLE, text_parse, name_valid, text_format)

static const struct multiaddr_proto protos[] = {
	VALUE(MULTIADDR_IP4, "ip4", 4, ip4_parse, any_value, ip4_format),
	PORT(MULTIADDR_TCP, "tcp"),
	PORT(33, "dccp"),
	VALUE(MULTIADDR_IP6, "ip6", 16, ip6_parse, any_value, ip6_format),
	NAME(42, "ip6zone"),
	VALUE(MULTIADDR_IPCIDR, "ipcidr", 1, cidr_parse, any_value, number_format),
	NAME(MULTIADDR_DNS, "dns"),
	NAME(MULTIADDR_DNS4, "dns4"),
	NAME(MULTIADDR_DNS6, "dns6"),
	NAME(MULTIADDR_DNSADDR, "dnsaddr"),
	PORT(132, "sctp"),
	PORT(273, "udp"),
	FLAG(276, "p2p-webrtc-direct"),
	FLAG(280, "webrtc-direct"),
	FLAG(281, "webrtc"),
	FLAG(290, "p2p-circuit"),
	FLAG(301, "udt"),
	FLAG(302, "utp"),
	{ .code = 400,
	  .name = "unix",
	  .size = MULTIADDR_VARIABLE,
	  .path = true,
	  .parse = text_parse,
	  .valid = path_valid,
	  .format = text_format },
	VALUE(MULTIADDR_P2P, "p2p", MULTIADDR_VARIABLE, p2p_parse, p2p_valid, p2p_format),
	FLAG(443, "https"),
	VALUE(444, "onion", ONION_HOST + 2, onion_parse, onion_valid, onion_format),
	VALUE(445, "onion3", ONION3_HOST + 2, onion3_parse, onion_valid, onion_format),
	VALUE(446, "garlic64", MULTIADDR_VARIABLE, garlic64_parse, garlic64_valid, garlic64_format),
	VALUE(447, "garlic32", MULTIADDR_VARIABLE, base32_decode, garlic32_valid, garlic32_format),
	FLAG(448, "tls"),
	NAME(449, "sni"),
	FLAG(454, "noise"),
	FLAG(460, "quic"),
	FLAG(461, "quic-v1"),
	FLAG(465, "webtransport"),
	VALUE(466, "certhash", MULTIADDR_VARIABLE, multibase_decode, multihash_valid,
	      certhash_format),
	FLAG(477, "ws"),
	FLAG(478, "wss"),
	FLAG(480, "http"),
	VALUE(481, "http-path", MULTIADDR_VARIABLE, http_path_parse, any_value, http_path_format),
	VALUE(777, "memory", 8, memory_parse, any_value, number_format),
	FLAG(7367777, "plaintextv2"),
};

const struct multiaddr_proto *multiaddr_proto_by_code(uint64_t code)
{
	for (size_t i = 0; i < sizeof(protos) / sizeof(*protos); i++) {
		if (protos[i].code == code)
			return &protos[i];
	}
	return NULL;
}

const struct multiaddr_proto *multiaddr_proto_by_name(const char *name, size_t n)
{
	if (n == 4 && memcmp(name, "ipfs", 4) == 0) /* old name of p2p */
		return multiaddr_proto_by_code(MULTIADDR_P2P);
	for (size_t i = 0; i < sizeof(protos) / sizeof(*protos); i++) {
		if (strlen(protos[i].name) == n && memcmp(protos[i].name, name, n) == 0)
			return &protos[i];
	}
	return NULL;
}
