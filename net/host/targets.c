#include "net/host/targets.h"

#include <arpa/nameser.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <resolv.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#define NAME_MAX_BYTES 256
/* An unreachable name server costs three seconds; meanwhile the peer can be dialled at other
 * addresses. */
#define QUERY_S 1
#define QUERY_TRIES 3

/* ---- IP addresses ---- */

static size_t size_of(const struct sockaddr *address)
{
	return address->sa_family == AF_INET6 ? sizeof(struct sockaddr_in6)
					      : sizeof(struct sockaddr_in);
}

void targets_add(struct targets *targets, const struct sockaddr *address)
{
	struct sockaddr_storage new = { 0 };

	if (targets->n == TARGETS_MAX ||
	    (address->sa_family != AF_INET && address->sa_family != AF_INET6))
		return;
	memcpy(&new, address, size_of(address));
	for (size_t i = 0; i < targets->n; i++)
		if (memcmp(&targets->v[i], &new, sizeof(new)) == 0)
			return;
	targets->v[targets->n++] = new;
}

int targets_add_ip(struct targets *targets, const struct multiaddr *address)
{
	char ip[NAME_MAX_BYTES];
	struct sockaddr_in6 six;
	struct sockaddr_in four;
	uint16_t port;

	if (!multiaddr_is_plain_tcp(address) ||
	    multiaddr_tcp(address, ip, sizeof(ip), &port, NULL) < 0)
		return -EINVAL;
	if (uv_ip4_addr(ip, port, &four) == 0)
		targets_add(targets, (const struct sockaddr *)&four);
	else if (uv_ip6_addr(ip, port, &six) == 0)
		targets_add(targets, (const struct sockaddr *)&six);
	else
		return -EINVAL;
	return 0;
}

/* ---- names ---- */

bool targets_is_name(const struct multiaddr *address)
{
	char name[NAME_MAX_BYTES];

	switch (multiaddr_first(address)) {
	case MULTIADDR_DNS:
	case MULTIADDR_DNS4:
	case MULTIADDR_DNS6:
		return multiaddr_is_plain_tcp(address);
	default:
		return multiaddr_dnsaddr(address, name, sizeof(name)) == 0;
	}
}

static int dns_family(const struct multiaddr *address)
{
	switch (multiaddr_first(address)) {
	case MULTIADDR_DNS4:
		return AF_INET;
	case MULTIADDR_DNS6:
		return AF_INET6;
	default:
		return AF_UNSPEC;
	}
}

static int look_up_host(struct targets *targets, const struct multiaddr *address, struct err *e)
{
	const struct addrinfo hints = { .ai_family = dns_family(address),
					.ai_socktype = SOCK_STREAM };
	char name[NAME_MAX_BYTES], port[8];
	struct addrinfo *found;
	uint16_t number;
	int r;

	r = multiaddr_tcp(address, name, sizeof(name), &number, e);
	if (r < 0)
		return r;
	snprintf(port, sizeof(port), "%u", number);
	r = getaddrinfo(name, port, &hints, &found);
	if (r != 0)
		return err_set(e, -ENOENT, "cannot resolve %s: %s", name, gai_strerror(r));
	for (const struct addrinfo *it = found; it; it = it->ai_next)
		targets_add(targets, it->ai_addr);
	freeaddrinfo(found);
	return 0;
}

/* Addresses found so far, with the number of nested records that led to them. */
struct trail {
	struct {
		struct multiaddr address;
		unsigned depth;
	} v[TARGETS_ADDRESSES_MAX];
	size_t n;
	struct multiaddr found[TARGETS_ADDRESSES_MAX];
	uint8_t answer[NS_MAXMSG];
};

static void trail_add(struct trail *trail, const struct multiaddr *address, unsigned depth)
{
	if (trail->n == TARGETS_ADDRESSES_MAX)
		return;
	for (size_t i = 0; i < trail->n; i++)
		if (multiaddr_equal(&trail->v[i].address, address))
			return;
	trail->v[trail->n].address = *address;
	trail->v[trail->n++].depth = depth;
}

/* Looks up the dnsaddr name at index @i of the trail, and appends the results to the trail. */
static int look_up_dnsaddr(struct trail *trail, size_t i, const struct peerid *peer, struct err *e)
{
	char name[NAME_MAX_BYTES], full[NAME_MAX_BYTES + sizeof("_dnsaddr.")];
	int n;

	if (multiaddr_dnsaddr(&trail->v[i].address, name, sizeof(name)) < 0)
		return -EINVAL;
	if (trail->v[i].depth == TARGETS_DEPTH_MAX)
		return err_set(e, -ENOENT, "_dnsaddr.%s: too many nested dnsaddr records", name);
	snprintf(full, sizeof(full), "_dnsaddr.%s", name);
	/* musl lacks res_nquery. res_query is thread-safe: glibc keeps its state per thread, and
	 * musl keeps no state. */
	n = res_query(full, ns_c_in, ns_t_txt, trail->answer, sizeof(trail->answer));
	if (n > (int)sizeof(trail->answer))
		n = sizeof(trail->answer);
	if (n >= 0)
		n = dnsaddr_read(trail->answer, (size_t)n, peer, trail->found,
				 TARGETS_ADDRESSES_MAX);
	if (n <= 0)
		return err_set(e, -ENOENT, "%s: no address of the peer found", full);
	for (int j = 0; j < n; j++)
		trail_add(trail, &trail->found[j], trail->v[i].depth + 1);
	return 0;
}

/* Sets glibc's DNS timeout for this thread. musl ignores the setting, and waits up to 5 s unless
 * resolv.conf says otherwise. */
static void set_query_timeout(void)
{
	if (res_init() < 0)
		return;
	_res.retrans = QUERY_S;
	_res.retry = QUERY_TRIES;
}

int targets_look_up(struct targets *targets, const struct multiaddr *address,
		    const struct peerid *peer, struct err *e)
{
	struct trail *trail = calloc(1, sizeof(*trail));
	size_t before = targets->n;
	struct err why = { 0 };
	unsigned queries = 0;

	if (!trail)
		return err_sys(e, -ENOMEM, "name lookup");
	set_query_timeout();
	trail_add(trail, address, 0);
	for (size_t i = 0; i < trail->n; i++) {
		const struct multiaddr *next = &trail->v[i].address;

		if (targets_add_ip(targets, next) == 0 || !targets_is_name(next) ||
		    queries == TARGETS_QUERIES_MAX)
			continue;
		queries++;
		if (multiaddr_first(next) == MULTIADDR_DNSADDR)
			look_up_dnsaddr(trail, i, peer, &why);
		else
			look_up_host(targets, next, &why);
	}
	free(trail);
	if (targets->n > before)
		return 0;
	return err_set(e, -ENOENT, "%s", why.code < 0 ? why.msg : "no address that can be dialled");
}

/* ---- dnsaddr records ---- */

#define PREFIX "dnsaddr="

/* Joins the strings of a TXT record. Returns the length, or 0 if the record is too long or
 * malformed. */
static size_t dnsaddr_join(const uint8_t *data, size_t n, char text[DNSADDR_TEXT_MAX])
{
	size_t len = 0;

	while (n > 0) {
		size_t part = *data++;

		n--;
		if (part > n || part > DNSADDR_TEXT_MAX - len)
			return 0;
		memcpy(text + len, data, part);
		len += part;
		data += part;
		n -= part;
	}
	return len;
}

static int read_record(const ns_rr *rr, const struct peerid *peer, struct multiaddr *ret)
{
	const size_t prefix = strlen(PREFIX);
	char text[DNSADDR_TEXT_MAX];
	struct multiaddr plain;
	struct peerid named;
	size_t n = dnsaddr_join(ns_rr_rdata(*rr), ns_rr_rdlen(*rr), text);

	if (n < prefix || memcmp(text, PREFIX, prefix) != 0 ||
	    multiaddr_parse(text + prefix, n - prefix, ret, NULL) < 0)
		return -EINVAL;
	plain = *ret;
	multiaddr_cut_peerid(&plain);
	if (plain.len == ret->len || multiaddr_peerid(ret, &named) < 0 ||
	    !peerid_equal(&named, peer))
		return -EINVAL;
	return 0;
}

int dnsaddr_read(const uint8_t *answer, size_t n, const struct peerid *peer, struct multiaddr *ret,
		 size_t cap)
{
	int found = 0;
	ns_msg m;
	ns_rr rr;

	if (n > NS_MAXMSG || ns_initparse(answer, (int)n, &m) < 0)
		return -EBADMSG;
	for (int i = 0; i < ns_msg_count(m, ns_s_an) && (size_t)found < cap; i++) {
		if (ns_parserr(&m, ns_s_an, i, &rr) < 0)
			return -EBADMSG;
		if (ns_rr_type(rr) == ns_t_txt && ns_rr_class(rr) == ns_c_in)
			found += read_record(&rr, peer, &ret[found]) == 0;
	}
	return found;
}
