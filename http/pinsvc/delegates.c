/*
 * The addresses to which the client connects its Kubo, so that the content reaches the cluster.
 * Kubo tries them one after the other, each for seconds, until one answers, and a node can have
 * many that the client cannot reach, such as those of Docker networks. So the closest address of
 * each node comes first, then the second closest of each, and so on.
 */
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/members/members_json.h"
#include "cluster/members/others.h"
#include "http/internal.h"
#include "http/pinsvc/pinsvc.h"
#include "types/reach.h"
#include "util/json_write.h"

static bool add_peer(void *arg, const struct member *m)
{
	return !m->present || !m->alive || buf_append(arg, &m->peer, sizeof(m->peer)) == 0;
}

/* Empty for a client of a Unix socket. */
static struct multiaddr client_of(const struct http_request *rq)
{
	char ip[INET6_ADDRSTRLEN], text[INET6_ADDRSTRLEN + 8];
	struct multiaddr a = { 0 };

	http_client_address(rq, ip, sizeof(ip));
	snprintf(text, sizeof(text), "/ip%c/%s", strchr(ip, ':') ? '6' : '4', ip);
	multiaddr_parse(text, strlen(text), &a, NULL);
	return a;
}

static json_t *sort_by_closeness(json_t *all, const struct multiaddr *client)
{
	unsigned closeness[PINSVC_DELEGATES_MAX + 1];
	json_t *sorted = json_array(), *one;
	size_t i, n = 0;

	json_array_foreach (all, i, one) {
		const char *text = json_string_value(one);
		struct multiaddr a;
		unsigned c;
		size_t at;

		if (!text || multiaddr_parse(text, strlen(text), &a, NULL) < 0)
			continue;
		c = reach_closeness(&a, client);
		for (at = n; at > 0 && closeness[at - 1] < c; at--)
			closeness[at] = closeness[at - 1];
		closeness[at] = c;
		json_array_insert(sorted, at, one);
		n += n < PINSVC_DELEGATES_MAX;
	}
	return sorted;
}

static json_t *read_addresses(const struct cluster *c, const struct peerid *peer,
			      const struct multiaddr *client)
{
	bool self = peerid_equal(peer, &cluster_options(c)->self);
	json_t *id = self ? cluster_id_json(c) : cluster_member_json(c, peer);
	json_t *all = json_object_get(json_object_get(id, "ipfs"), "addresses");
	json_t *sorted = sort_by_closeness(all, client);

	json_decref(id);
	return sorted;
}

int pinsvc_delegates_read(const struct http_request *rq, struct pinsvc_delegates *ret)
{
	const struct peerid *self = &cluster_options(rq->cluster)->self;
	struct multiaddr client = client_of(rq);
	struct buf peers = BUF_INIT(0);
	int r = buf_append(&peers, self, sizeof(*self));

	*ret = (struct pinsvc_delegates){ 0 };
	if (r == 0) {
		cluster_each_member(rq->cluster, add_peer, &peers);
		ret->v = calloc(peers.len / sizeof(*self), sizeof(*ret->v));
	}
	for (size_t at = 0; ret->v && at < peers.len; at += sizeof(*self)) {
		struct pinsvc_delegate *d = &ret->v[ret->n++];

		memcpy(&d->peer, peers.data + at, sizeof(d->peer));
		d->addresses = read_addresses(rq->cluster, &d->peer, &client);
	}
	buf_deinit(&peers);
	return ret->v ? 0 : -ENOMEM;
}

void pinsvc_delegates_clear(struct pinsvc_delegates *d)
{
	for (size_t i = 0; i < d->n; i++)
		json_decref(d->v[i].addresses);
	free(d->v);
	*d = (struct pinsvc_delegates){ 0 };
}

int pinsvc_delegates_write(const struct pin *pin, const struct pinsvc_delegates *d, struct buf *out)
{
	int r = buf_str(out, ",\"delegates\":[");
	unsigned n = 0;

	for (size_t rank = 0; rank < PINSVC_DELEGATES_MAX; rank++) {
		for (size_t i = 0; i < d->n && r == 0 && n < PINSVC_DELEGATES_MAX; i++) {
			const json_t *one = json_array_get(d->v[i].addresses, rank);

			if (one && pin_is_for(pin, &d->v[i].peer))
				r = json_print(out, n++ > 0 ? ",%s" : "%s", json_string_value(one));
		}
	}
	return r < 0 ? r : buf_byte(out, ']');
}
