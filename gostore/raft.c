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
	struct scan *scan;
	struct buf key, text, value;
	struct pin pin;
};

/* Reports an entry for the pin whose CID is @cid in base32. */
static int report(struct reading *reading, const uint8_t *cid, size_t n, uint64_t version,
		  unsigned flags)
{
	int r;

	buf_reset(&reading->key);
	r = buf_str(&reading->key, "/s/k/");
	r = r < 0 ? r : buf_append(&reading->key, cid, n);
	r = r < 0 ? r : buf_str(&reading->key, "/v");
	return r < 0
		   ? r
		   : scan_entry(reading->scan, (struct span){ reading->key.data, reading->key.len },
				version, flags);
}

static int report_snapshot(struct reading *reading, const struct snapshot *from, struct err *e)
{
	struct cursor cursor = cursor_of(from->state);
	struct snapshot_pin pin;
	int r;

	while ((r = snapshot_next(&cursor, &pin)) == 1) {
		r = report(reading, pin.key.p, pin.key.n, 0, 0);
		if (r == 1)
			r = scan_value(reading->scan, pin.value);
		if (r < 0)
			return r;
	}
	return r < 0 ? scan_damaged(reading->scan, e, from->name, "state.bin has an invalid pin")
		     : 0;
}

static int report_command(struct reading *reading, uint64_t index, bool unpin)
{
	int r;

	buf_reset(&reading->text);
	buf_reset(&reading->value);
	r = base32_upper_encode(&reading->text, reading->pin.cid.bytes, reading->pin.cid.len);
	if (r == 0)
		r = report(reading, reading->text.data, reading->text.len, index,
			   unpin ? SCAN_DELETED : 0);
	if (r != 1)
		return r;
	r = pin_pb_encode(&reading->pin, &reading->value);
	return r < 0 ? r
		     : scan_value(reading->scan,
				  (struct span){ reading->value.data, reading->value.len });
}

static int report_log(struct reading *reading, const struct raft_store *from, struct err *e)
{
	int r = 0;

	for (const struct raft_log_entry *at = from->first; r >= 0 && at < from->end; at++) {
		struct err why = { 0 };
		bool unpin;

		r = raft_store_command(at, &reading->pin, &unpin, &why);
		if (r == 1)
			r = report_command(reading, at->index, unpin);
		else if (r < 0 && r != -ENOMEM)
			r = scan_damaged(reading->scan, e, RAFT_LOG_FILE, "entry %llu: %s",
					 (unsigned long long)at->index, why.msg);
	}
	return r < 0 ? r : 0;
}

int raft_read(struct scan *scan, struct err *e)
{
	struct reading reading = { .scan = scan };
	struct raft_store from;
	int r = raft_store_open(scan, &from, e);

	if (r < 0)
		return r;
	pin_init(&reading.pin);
	r = raft_store_rebase(scan, &from, e);
	if (r == 0)
		r = report_snapshot(&reading, &from.snapshot, e);
	if (r == 0)
		r = report_log(&reading, &from, e);
	pin_deinit(&reading.pin);
	buf_deinit(&reading.key);
	buf_deinit(&reading.text);
	buf_deinit(&reading.value);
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
static int find_members(struct scan *scan, const struct raft_store *from, struct gostore_raft *ret,
			struct err *e)
{
	const struct raft_log_entry *at = from->end;

	while (at > from->first && at[-1].type != RAFT_LOG_MEMBERS)
		at--;
	if (at > from->first) {
		int r = parse_members(at[-1].data, ret);

		if (r != -EBADMSG)
			return r;
		r = scan_damaged(scan, e, RAFT_LOG_FILE, "entry %llu has no valid list of peers",
				 (unsigned long long)at[-1].index);
		if (r < 0)
			return r;
	}
	ret->n_members = from->snapshot.n_members;
	memcpy(ret->members, from->snapshot.members, sizeof(ret->members));
	return 0;
}

static int read_facts(struct scan *scan, struct err *e)
{
	struct gostore_raft *ret = scan_arg(scan);
	struct raft_store from;
	int r = raft_store_open(scan, &from, e);

	if (r < 0)
		return r;
	ret->term = from.first < from.end ? from.end[-1].term : from.snapshot.term;
	ret->index = from.first < from.end ? from.end[-1].index : from.snapshot.index;
	r = find_members(scan, &from, ret, e);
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
	struct expiries *expiries = arg;

	if (pin_pb_decode(value, n, &expiries->pin, NULL) < 0 ||
	    expiries->pin.expire_at == PIN_TIME_UNSET)
		return 0;
	if (array_room(expiries->v, expiries->n) < 0)
		return -ENOMEM;
	expiries->v[expiries->n++] = expiries->pin.expire_at;
	return 0;
}

static int compare_times(const void *a, const void *b)
{
	int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

	return (x > y) - (x < y);
}

static uint64_t count_suspicious(const struct expiries *expiries)
{
	uint64_t found = 0;

	if (expiries->n > 0)
		qsort(expiries->v, expiries->n, sizeof(*expiries->v), compare_times);
	for (size_t from = 0, to; from < expiries->n; from = to) {
		for (to = from + 1; to < expiries->n && expiries->v[to] == expiries->v[from];)
			to++;
		if (to - from > SAME_EXPIRY_MAX)
			found += to - from;
	}
	return found;
}

int gostore_raft(const struct gostore *store, struct gostore_raft *ret, struct err *e)
{
	struct gostore_raft found = { 0 };
	struct scan_query query = { .folder = store->folder,
				    .salvage = store->salvage,
				    .arg = &found };
	struct expiries expiries = { 0 };
	struct gostore_found ignored;
	int r = scan_once(&query, read_facts, e);

	pin_init(&expiries.pin);
	if (r == 0)
		r = gostore_pins(store, note_expiry, &expiries, &ignored, e);
	if (r == 0) {
		found.suspicious = count_suspicious(&expiries);
		*ret = found;
	}
	pin_deinit(&expiries.pin);
	free(expiries.v);
	return r;
}
