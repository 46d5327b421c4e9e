#include "gostore/gostore.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "gostore/object.h"
#include "gostore/raft_store.h"
#include "gostore/readers.h"
#include "types/pin_pb.h"
#include "util/array.h"
#include "util/base_enc.h"

/* More pins than this that expire at the same second are suspicious. A program that adds pins with
 * the same lifetime can have a few dozen per second. */
#define SAME_EXPIRY_MAX 100

/* One pass over the store. */
struct reading {
	struct scan *s;
	struct buf key, text, value;
	struct pin pin;
};

/* Reports an entry for the pin whose CID is @cid in base32. */
static int report(struct reading *x, const uint8_t *cid, size_t n, uint64_t version, unsigned flags)
{
	int r;

	buf_reset(&x->key);
	r = buf_str(&x->key, "/s/k/");
	r = r < 0 ? r : buf_append(&x->key, cid, n);
	r = r < 0 ? r : buf_str(&x->key, "/v");
	return r < 0 ? r
		     : scan_entry(x->s, (struct span){ x->key.data, x->key.len }, version, flags);
}

static int report_snapshot(struct reading *x, const struct snapshot *from, struct err *e)
{
	struct cursor c = cursor_of(from->state);
	struct snapshot_pin pin;
	int r;

	while ((r = snapshot_next(&c, &pin)) == 1) {
		r = report(x, pin.key.p, pin.key.n, 0, 0);
		if (r == 1)
			r = scan_value(x->s, pin.value);
		if (r < 0)
			return r;
	}
	return r < 0 ? scan_damaged(x->s, e, from->name, "state.bin has an invalid pin") : 0;
}

static int report_command(struct reading *x, uint64_t index, bool unpin)
{
	int r;

	buf_reset(&x->text);
	buf_reset(&x->value);
	r = base32_upper_encode(&x->text, x->pin.cid.bytes, x->pin.cid.len);
	if (r == 0)
		r = report(x, x->text.data, x->text.len, index, unpin ? SCAN_DELETED : 0);
	if (r != 1)
		return r;
	r = pin_pb_encode(&x->pin, &x->value);
	return r < 0 ? r : scan_value(x->s, (struct span){ x->value.data, x->value.len });
}

static int report_log(struct reading *x, const struct raft_store *from, struct err *e)
{
	int r = 0;

	for (const struct raft_log_entry *at = from->first; r >= 0 && at < from->end; at++) {
		struct err why = { 0 };
		bool unpin;

		r = raft_store_command(at, &x->pin, &unpin, &why);
		if (r == 1)
			r = report_command(x, at->index, unpin);
		else if (r < 0 && r != -ENOMEM)
			r = scan_damaged(x->s, e, RAFT_LOG_FILE, "entry %llu: %s",
					 (unsigned long long)at->index, why.msg);
	}
	return r < 0 ? r : 0;
}

int raft_read(struct scan *s, struct err *e)
{
	struct reading x = { .s = s };
	struct raft_store from;
	int r = raft_store_open(s, &from, e);

	if (r < 0)
		return r;
	pin_init(&x.pin);
	r = raft_store_rebase(s, &from, e);
	if (r == 0)
		r = report_snapshot(&x, &from.snapshot, e);
	if (r == 0)
		r = report_log(&x, &from, e);
	pin_deinit(&x.pin);
	buf_deinit(&x.key);
	buf_deinit(&x.text);
	buf_deinit(&x.value);
	raft_store_close(&from);
	return r;
}

/* ---- facts about the cluster ---- */

/* The data of such an entry is { Servers: [{ Address, ID, Suffrage }] }, with the ID as text. */
static int parse_members(struct span data, struct gostore_raft *ret)
{
	struct cursor servers = cursor_of(object_field(data, "Servers"));
	const uint64_t n = object_count(&servers);

	if (n > GOSTORE_MEMBERS_MAX)
		return -EBADMSG;
	for (size_t i = 0; i < n; i++) {
		struct span id;

		if (!object_string(object_field(object_take(&servers), "ID"), &id) ||
		    peerid_parse((const char *)id.p, id.n, &ret->members[i], NULL) < 0)
			return -EBADMSG;
	}
	ret->n_members = n;
	return 0;
}

/* The latest list counts. If the log has none, that of the snapshot is the latest. */
static int find_members(struct scan *s, const struct raft_store *from, struct gostore_raft *ret,
			struct err *e)
{
	const struct raft_log_entry *at = from->end;

	while (at > from->first && at[-1].type != RAFT_LOG_MEMBERS)
		at--;
	if (at > from->first) {
		int r = parse_members(at[-1].data, ret);

		if (r != -EBADMSG)
			return r;
		r = scan_damaged(s, e, RAFT_LOG_FILE, "entry %llu has no valid list of peers",
				 (unsigned long long)at[-1].index);
		if (r < 0)
			return r;
	}
	ret->n_members = from->snapshot.n_members;
	memcpy(ret->members, from->snapshot.members, sizeof(ret->members));
	return 0;
}

static int read_facts(struct scan *s, struct err *e)
{
	struct gostore_raft *ret = scan_arg(s);
	struct raft_store from;
	int r = raft_store_open(s, &from, e);

	if (r < 0)
		return r;
	ret->term = from.first < from.end ? from.end[-1].term : from.snapshot.term;
	ret->index = from.first < from.end ? from.end[-1].index : from.snapshot.index;
	r = find_members(s, &from, ret, e);
	raft_store_close(&from);
	return r;
}

/* ---- pins that expire together ---- */

struct expiries {
	struct pin pin;
	int64_t *v;
	size_t n;
};

static int note_expiry(void *arg, const struct cid *cid, const uint8_t *value, size_t n)
{
	struct expiries *x = arg;

	if (pin_pb_decode(value, n, &x->pin, NULL) < 0 || x->pin.expire_at == PIN_TIME_UNSET)
		return 0;
	if (array_room(x->v, x->n) < 0)
		return -ENOMEM;
	x->v[x->n++] = x->pin.expire_at;
	return 0;
}

static int compare_times(const void *a, const void *b)
{
	int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

	return (x > y) - (x < y);
}

static uint64_t count_suspicious(const struct expiries *x)
{
	uint64_t found = 0;

	if (x->n > 0)
		qsort(x->v, x->n, sizeof(*x->v), compare_times);
	for (size_t from = 0, to; from < x->n; from = to) {
		for (to = from + 1; to < x->n && x->v[to] == x->v[from];)
			to++;
		if (to - from > SAME_EXPIRY_MAX)
			found += to - from;
	}
	return found;
}

int gostore_raft(const struct gostore *g, struct gostore_raft *ret, struct err *e)
{
	struct gostore_raft found = { 0 };
	struct scan_query q = { .folder = g->folder, .salvage = g->salvage, .arg = &found };
	struct expiries x = { 0 };
	struct gostore_found ignored;
	int r = scan_once(&q, read_facts, e);

	pin_init(&x.pin);
	if (r == 0)
		r = gostore_pins(g, note_expiry, &x, &ignored, e);
	if (r == 0) {
		found.suspicious = count_suspicious(&x);
		*ret = found;
	}
	pin_deinit(&x.pin);
	free(x.v);
	return r;
}
