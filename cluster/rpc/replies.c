#include "cluster/rpc/replies.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "types/hash.h"
#include "util/clock.h"
#include "util/spool.h"

#define PARTS 256 /* Number of buckets for sorting, one for each first byte of a key. */
#define NO_TEXT UINT32_MAX
/* Maximum bytes of all texts, so that an offset fits into 32 bits. */
#define TEXTS_MAX (UINT32_MAX - 2 * UINT16_MAX)

struct reply {
	uint64_t key; /* hash of the CID */
	int64_t since_ns;
	uint32_t text; /* offset in texts, or NO_TEXT */
	uint32_t attempts;
	uint16_t peer;
	uint8_t status;
	bool priority : 1, used : 1;
};

struct reply_peer {
	struct peerid id;
	char text[PEERID_TEXT_MAX];
	char peername[256];
	struct peerid ipfs;
	struct multiaddr *addresses;
	size_t n_addresses;
	char error[256]; /* Why the call to the peer has failed, or "". */
	bool named, dropped, no_copies;
};

struct cluster_replies {
	struct reply_peer *peers;
	size_t n_peers, self;
	struct spool rows;  /* struct reply */
	struct spool texts; /* per CID: its length, the CID, the length of the error, the error */
	bool cids, sorted;
	/* The range of rows that replies_find has found last. */
	uint64_t key;
	size_t first, end;
};

static struct reply *replies_rows(const struct cluster_replies *r, size_t *ret_n)
{
	*ret_n = r->rows.len / sizeof(struct reply);
	return (struct reply *)(void *)r->rows.data;
}

static int by_text(const void *a, const void *b)
{
	return strcmp(((const struct reply_peer *)a)->text, ((const struct reply_peer *)b)->text);
}

int replies_new(const struct peerid *peers, size_t n, const struct peerid *self, bool cids,
		const char *folder, struct cluster_replies **ret)
{
	struct cluster_replies *r = calloc(1, sizeof(*r));

	if (r)
		r->peers = calloc(n + 1, sizeof(*r->peers));
	if (!r || !r->peers) {
		free(r);
		return -ENOMEM;
	}
	for (size_t i = 0; i < n; i++) {
		r->peers[i].id = peers[i];
		peerid_format(&peers[i], r->peers[i].text);
	}
	r->n_peers = n;
	qsort(r->peers, n, sizeof(*r->peers), by_text);
	for (size_t i = 0; i < n; i++)
		if (peerid_equal(&r->peers[i].id, self))
			r->self = i;
	r->rows.folder = r->texts.folder = folder;
	r->cids = cids;
	*ret = r;
	return 0;
}

void cluster_replies_free(struct cluster_replies *r)
{
	if (!r)
		return;
	for (size_t i = 0; i < r->n_peers; i++)
		free(r->peers[i].addresses);
	free(r->peers);
	spool_deinit(&r->rows);
	spool_deinit(&r->texts);
	free(r);
}

static struct reply_peer *replies_peer(const struct cluster_replies *r, const struct peerid *peer)
{
	for (size_t i = 0; i < r->n_peers; i++)
		if (peerid_equal(&r->peers[i].id, peer))
			return &r->peers[i];
	return NULL;
}

void replies_name(struct cluster_replies *r, const struct peerid *peer, const json_t *ping)
{
	const char *name = json_string_value(json_object_get(ping, "peer_name"));
	const char *id = json_string_value(json_object_get(ping, "ipfs_id"));
	const json_t *list = json_object_get(ping, "ipfs_addresses");
	struct reply_peer *p = replies_peer(r, peer);

	if (!p || p->addresses)
		return;
	snprintf(p->peername, sizeof(p->peername), "%s", name ? name : "");
	if (id && peerid_parse(id, strlen(id), &p->ipfs, NULL) < 0)
		p->ipfs.len = 0;
	p->addresses = calloc(json_array_size(list) + 1, sizeof(*p->addresses));
	for (size_t i = 0; p->addresses && i < json_array_size(list); i++) {
		const char *text = json_string_value(json_array_get(list, i));

		if (text &&
		    multiaddr_parse(text, strlen(text), &p->addresses[p->n_addresses], NULL) == 0)
			p->n_addresses++;
	}
}

void replies_fail(struct cluster_replies *r, const struct peerid *peer, const char *error)
{
	struct reply_peer *p = replies_peer(r, peer);

	if (p)
		snprintf(p->error, sizeof(p->error), "%s", error);
}

void replies_drop(struct cluster_replies *r, const struct peerid *peer)
{
	struct reply_peer *p = replies_peer(r, peer);

	if (p)
		p->dropped = true;
}

void replies_no_copies(struct cluster_replies *r, const struct peerid *peer)
{
	struct reply_peer *p = replies_peer(r, peer);

	if (p)
		p->no_copies = true;
}

/* Stores the peer's name and Kubo addresses from its first reply. Later replies repeat them. */
static int keep_peer(struct reply_peer *p, const struct rpc_pin_info *i)
{
	size_t n = i->peername.n < sizeof(p->peername) ? i->peername.n : sizeof(p->peername) - 1;

	if (p->named)
		return 0;
	free(p->addresses);
	p->n_addresses = 0;
	p->addresses = calloc(i->n_ipfs_addresses + 1, sizeof(*p->addresses));
	if (!p->addresses)
		return -ENOMEM;
	if (i->n_ipfs_addresses)
		memcpy(p->addresses, i->ipfs_addresses,
		       i->n_ipfs_addresses * sizeof(*p->addresses));
	p->n_addresses = i->n_ipfs_addresses;
	p->ipfs = i->ipfs_peer;
	if (n)
		memcpy(p->peername, i->peername.p, n);
	p->peername[n] = '\0';
	p->named = true;
	return 0;
}

static int keep_text(struct cluster_replies *r, const void *p, size_t n)
{
	uint16_t len = n < UINT16_MAX ? (uint16_t)n : UINT16_MAX;
	int e = r->texts.len < TEXTS_MAX ? spool_append(&r->texts, &len, sizeof(len)) : -EFBIG;

	return e < 0 ? e : spool_append(&r->texts, p, len);
}

static int add_row(struct cluster_replies *r, const struct reply_peer *p,
		   const struct rpc_pin_info *i)
{
	struct reply row = { .key = hash_short(i->cid.bytes, i->cid.len),
			     .since_ns = rpc_time_ns(&i->since),
			     .text = NO_TEXT,
			     .attempts = i->attempts,
			     .status = (uint8_t)i->status,
			     .priority = i->priority };
	int e = 0;

	if (r->rows.len >= REPLIES_MAX * sizeof(row))
		return -EFBIG;
	if (r->cids || i->error.n > 0) {
		row.text = (uint32_t)r->texts.len;
		e = keep_text(r, i->cid.bytes, r->cids ? i->cid.len : 0);
		if (e == 0)
			e = keep_text(r, i->error.p, i->error.n);
	}
	if (e < 0)
		return e;
	row.peer = (uint16_t)(p - r->peers);
	r->sorted = false;
	return spool_append(&r->rows, &row, sizeof(row));
}

bool replies_knows(const struct cluster_replies *r, const struct peerid *peer)
{
	const struct reply_peer *p = replies_peer(r, peer);

	return p && p->named;
}

int replies_add(struct cluster_replies *r, const struct peerid *peer, const struct rpc_pin_info *i)
{
	struct reply_peer *p = replies_peer(r, peer);
	int e = p ? keep_peer(p, i) : -ENOENT;

	return e < 0 ? e : add_row(r, p, i);
}

int replies_assume(struct cluster_replies *r, const struct peerid *peer, const struct cid *cid,
		   enum status status)
{
	const struct reply_peer *p = replies_peer(r, peer);
	struct rpc_pin_info i = { .status = status, .since = { .set = true, .s = clock_now_s() } };

	cid_copy(&i.cid, cid);
	return p ? add_row(r, p, &i) : -ENOENT;
}

static int replies_compare(const void *a, const void *b)
{
	const struct reply *x = a, *y = b;

	if (x->key != y->key)
		return x->key < y->key ? -1 : 1;
	return (int)x->peer - (int)y->peer;
}

static unsigned replies_part(const struct reply *row)
{
	return (unsigned)(row->key >> 56);
}

/* Moves each row into its bucket. @begin has the first index of each bucket. */
static void replies_distribute(struct reply *v, const size_t begin[PARTS + 1])
{
	size_t next[PARTS];

	memcpy(next, begin, sizeof(next));
	for (unsigned part = 0; part < PARTS; part++) {
		while (next[part] < begin[part + 1]) {
			struct reply row = v[next[part]];
			unsigned its = replies_part(&row);

			if (its != part) {
				v[next[part]] = v[next[its]];
				v[next[its]] = row;
			}
			next[its]++;
		}
	}
}

/* qsort may allocate as much memory as its input has, so it sorts one bucket at a time. */
void replies_sort(struct cluster_replies *r)
{
	size_t begin[PARTS + 1] = { 0 }, n;
	struct reply *v = replies_rows(r, &n);

	if (r->sorted)
		return;
	r->sorted = true;
	for (size_t i = 0; i < n; i++)
		begin[replies_part(&v[i]) + 1]++;
	for (unsigned part = 0; part < PARTS; part++)
		begin[part + 1] += begin[part];
	replies_distribute(v, begin);
	for (unsigned part = 0; part < PARTS; part++)
		if (begin[part + 1] > begin[part])
			qsort(v + begin[part], begin[part + 1] - begin[part], sizeof(*v),
			      replies_compare);
}

static void replies_find(struct cluster_replies *r, const struct cid *cid)
{
	uint64_t key = hash_short(cid->bytes, cid->len);
	size_t low = 0, high, n;
	struct reply *v = replies_rows(r, &n);

	high = n;
	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (v[middle].key < key)
			low = middle + 1;
		else
			high = middle;
	}
	r->first = r->end = low;
	while (r->end < n && v[r->end].key == key)
		v[r->end++].used = true;
}

static struct pin_text replies_text(const struct cluster_replies *r, size_t at, size_t *ret_end)
{
	uint16_t len;

	memcpy(&len, r->texts.data + at, sizeof(len));
	*ret_end = at + sizeof(len) + len;
	return (struct pin_text){ (const char *)r->texts.data + at + sizeof(len), len };
}

static void replies_fill(const struct cluster_replies *r, const struct reply *row,
			 struct rpc_pin_info *ret)
{
	size_t at;

	ret->status = row->status;
	ret->since = (struct rpc_time){ .set = row->since_ns != 0,
					.s = row->since_ns / NS_PER_S,
					.ns = (uint32_t)(row->since_ns % NS_PER_S) };
	ret->attempts = row->attempts;
	ret->priority = row->priority;
	if (row->text == NO_TEXT)
		return;
	replies_text(r, row->text, &at);
	ret->error = replies_text(r, at, &at);
}

static bool of_peer(struct cluster_replies *r, size_t peer, struct rpc_pin_info *ret)
{
	const struct reply_peer *p = &r->peers[peer];
	size_t n;
	const struct reply *v = replies_rows(r, &n);

	*ret = (struct rpc_pin_info){ .peer = p->id,
				      .peername = { p->peername, strlen(p->peername) },
				      .ipfs_peer = p->ipfs,
				      .ipfs_addresses = p->addresses,
				      .n_ipfs_addresses = p->n_addresses };
	if (p->dropped)
		return false;
	for (size_t i = r->first; i < r->end; i++)
		if (v[i].peer == peer) {
			replies_fill(r, &v[i], ret);
			return true;
		}
	if (p->error[0]) {
		ret->status = STATUS_CLUSTER_ERROR;
		ret->error = (struct pin_text){ p->error, strlen(p->error) };
		ret->since = (struct rpc_time){ .set = true, .s = clock_now_s() };
	}
	return p->error[0] != '\0';
}

int replies_next(struct cluster_replies *r, const struct cid *cid, const struct rpc_pin_info *own,
		 size_t *at, struct rpc_pin_info *ret)
{
	if (*at == 0)
		replies_find(r, cid);
	while (*at < r->n_peers) {
		size_t peer = (*at)++;

		if (peer == r->self && own) {
			*ret = *own;
			return 1;
		}
		if (of_peer(r, peer, ret))
			return 1;
	}
	return 0;
}

/* Ranks a holder's error by how well it explains the status of a pin. An error that comes with
 * `pinned` is ignored. */
static int explains(const struct rpc_pin_info *info)
{
	if (info->error.n == 0 || info->status == STATUS_PINNED)
		return 0;
	return info->status == STATUS_PIN_ERROR ? 2 : 1;
}

void replies_of_holders(struct cluster_replies *r, const struct pin *pin,
			struct replies_holders *ret)
{
	*ret = (struct replies_holders){ 0 };
	replies_find(r, &pin->cid);
	for (size_t i = 0; i < r->n_peers; i++) {
		struct rpc_pin_info info;

		if (r->peers[i].dropped || !pin_is_for(pin, &r->peers[i].id) ||
		    (r->peers[i].no_copies && pin_is_for_all(pin)))
			continue;
		ret->n++;
		if (i == r->self)
			continue;
		if (!of_peer(r, i, &info))
			info.status = STATUS_UNDEFINED;
		ret->statuses |= 1u << info.status;
		ret->finished += info.status == STATUS_UNDEFINED || info.status == STATUS_PINNED;
		if (explains(&info) > explains(&ret->failed))
			ret->failed = info;
	}
}

bool cluster_replies_complete(const struct cluster_replies *r)
{
	for (size_t i = 0; i < r->n_peers; i++)
		if (r->peers[i].error[0])
			return false;
	return true;
}

int cluster_replies_next(struct cluster_replies *r, size_t *row, struct cid *ret)
{
	size_t n;
	const struct reply *v = replies_rows(r, &n);

	while (*row < n) {
		const struct reply *one = &v[(*row)++];
		struct pin_text cid;
		size_t end;

		if (one->used || one->text == NO_TEXT)
			continue;
		cid = replies_text(r, one->text, &end);
		if (cid.n > 0 && cid_from_bytes((const uint8_t *)cid.p, cid.n, ret, NULL) == 0)
			return 0;
	}
	return -ENOENT;
}
