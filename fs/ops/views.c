#include "fs/ops/views.h"

#include <errno.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/members/others.h"
#include "cluster/pins/pin_status.h"
#include "fs/ops/pins.h"
#include "tracker/kubo.h"
#include "util/clock.h"
#include "util/rfc3339.h"

/* Entries of the list of unpins that folders show. In old stores, lookups find no others. */
#define UNPINS_SHOWN 1024

/* ---- rows ---- */

int view_of_pin(struct call *call, const struct pin_row *pin, struct view_row *ret)
{
	struct status_row st = { .status = STATUS_UNDEFINED, .error = "" };
	int r = cluster_pin_status(call->fs->cluster, call->txn, pin->serial, &st);

	if (r < 0 && r != -ENOENT)
		return r;
	ret->serial = pin->serial;
	ret->pinned = true;
	ret->pin = *pin;
	ret->status = st.status;
	ret->error = st.error;
	ret->error_len = st.error_len;
	ret->since_ns = st.since_ns ? st.since_ns : clock_ns_of(pin->timestamp, 0);
	ret->retry_s = st.retry_s;
	ret->attempts = st.attempts;
	if (st.error_len == 0 && cluster_pin_waits(call->fs->cluster, st.status, ret->text)) {
		ret->error = ret->text;
		ret->error_len = strlen(ret->text);
	}
	return cid_from_bytes(pin->cid, pin->cid_len, &ret->cid, NULL);
}

/* The store lists a pin that is being pinned as queued, and one that is being retried in error. */
int view_next_pin(struct call *call, enum status status, struct status_place *place,
		  struct view_row *ret)
{
	struct pin_row pin;
	int r;

	do {
		r = status == STATUS_PINNING ? cluster_next_pinning(call->fs->cluster, call->txn,
								    place->serial, &place->serial)
					     : status_next(call->txn, status, place);
		if (r == 0)
			r = pinset_row(call->txn, place->serial, &pin);
		if (r == 0)
			r = view_of_pin(call, &pin, ret);
	} while (r == 0 && ret->status != status);
	return r;
}

static void of_unpin(struct call *call, const struct unpin_row *row, struct view_row *ret)
{
	const char *error;

	ret->serial = row->sequence;
	ret->pinned = false;
	cid_copy(&ret->cid, &row->cid);
	ret->status = cluster_unpin_status(call->fs->cluster, row, &error);
	snprintf(ret->text, sizeof(ret->text), "%s", error);
	ret->error = ret->text;
	ret->error_len = strlen(ret->text);
	ret->since_ns = row->since_ns;
	ret->retry_s = row->error[0] && error == row->error ? row->due_ns / 1000000000 : 0;
	ret->attempts = row->attempts;
}

static int shown_end(struct call *call, uint64_t *ret)
{
	struct unpin_row row = { 0 };
	int r = 0;

	for (unsigned i = 0; r == 0 && i < UNPINS_SHOWN; i++)
		r = unpin_next(call->txn, row.sequence, &row);
	*ret = row.sequence;
	return r == -ENOENT ? 0 : r;
}

/* Skips CIDs that have been pinned again. */
static int next_unpin(struct call *call, uint64_t after, uint64_t end, struct unpin_row *ret)
{
	struct pin_row pin;
	int r;

	do {
		r = after < end ? unpin_next(call->txn, after, ret) : -ENOENT;
		if (r == 0)
			after = ret->sequence;
	} while (r == 0 && pinset_find(call->txn, &ret->cid, &pin) == 0);
	return r;
}

int view_next_unpin(struct call *call, uint64_t after, uint64_t *end, struct view_row *ret)
{
	struct unpin_row row;
	int r = call_view(call);

	if (r == 0 && *end == 0)
		r = shown_end(call, end);
	if (r == 0)
		r = next_unpin(call, after, *end, &row);
	if (r == 0)
		of_unpin(call, &row, ret);
	return r;
}

int view_row(struct call *call, uint64_t serial, struct view_row *ret)
{
	struct pin_row pin;
	struct unpin_row row;
	int r = call_view(call);

	if (r < 0)
		return r;
	r = pinset_row(call->txn, serial, &pin);
	if (r == 0)
		return view_of_pin(call, &pin, ret);
	if (r == -ENOENT && serial > 0)
		r = unpin_next(call->txn, serial - 1, &row);
	if (r == 0 && row.sequence == serial) {
		of_unpin(call, &row, ret);
		return 0;
	}
	return r == 0 || r == -ENOENT ? -ESTALE : r;
}

int view_find(struct call *call, const char *name, struct view_row *ret)
{
	struct unpin_row row;
	struct pin_row pin;
	struct cid cid;
	int r = call_view(call);

	if (r == 0)
		r = pin_name_find(call->txn, name, &pin);
	if (r == 0)
		return view_of_pin(call, &pin, ret);
	if (r != -ENOENT || pin_name_parse(name, &cid, NULL) != PIN_NAME_CID)
		return r;
	r = unpin_find(call->txn, &cid, &row);
	if (r == 0)
		of_unpin(call, &row, ret);
	return r;
}

/* ---- links to pins ---- */

static const char *folder_of_pins(uint64_t link)
{
	return node_kind(link) == KIND_STATUS_LINK ? "../../../pins/" : "../../pins/";
}

void view_link(struct call *call, uint64_t ino, const struct cid *cid, int64_t mtime_ns,
	       struct node_entry *ret)
{
	pin_name_format(cid->bytes, cid->len, ret->name);
	ret->timeout = 0;
	node_stat(call->fs, ino, CLASS_LINK, strlen(folder_of_pins(ino)) + strlen(ret->name),
		  mtime_ns, &ret->st);
}

static int find_link(struct call *call, uint64_t ino, struct node_entry *ret)
{
	bool by_status = node_kind(ino) == KIND_STATUS_LINK;
	struct view_row row;
	int r = view_row(call, node_serial(ino), &row);

	if (r == 0 && !row.pinned && !by_status)
		r = -ESTALE;
	if (r == 0)
		view_link(call, ino, &row.cid, by_status ? row.since_ns : row.pin.modified_ns, ret);
	return r;
}

static int attr_link(struct call *call, uint64_t ino, struct stat *st)
{
	struct node_entry entry;
	int r = find_link(call, ino, &entry);

	if (r == 0)
		*st = entry.st;
	return r;
}

static int readlink_link(struct call *call, uint64_t ino, struct buf *out)
{
	struct node_entry entry;
	int r = find_link(call, ino, &entry);

	return r < 0 ? r : buf_printf(out, "%s%s", folder_of_pins(ino), entry.name);
}

const struct node_ops ops_link = {
	.attr = attr_link,
	.readlink = readlink_link,
};

/* ---- this peer ---- */

const char *view_peername(struct fs *fs)
{
	return fs->opt.peername ? fs->opt.peername : "";
}

bool view_kubo(struct fs *fs, struct tracker_kubo *ret)
{
	struct tracker *tracker = cluster_tracker(fs->cluster);

	if (tracker)
		tracker_kubo(tracker, ret);
	return tracker;
}

static bool stop_at_present(void *arg, const struct member *member)
{
	*(bool *)arg = member->present;
	return !member->present;
}

bool view_others(struct fs *fs)
{
	bool found = false;

	cluster_each_member(fs->cluster, stop_at_present, &found);
	return found;
}

struct view_time view_time(int64_t ns)
{
	struct view_time ret = { "" };
	struct buf b = BUF_INIT(sizeof(ret.s) - 1);

	if (ns != 0 && rfc3339_format_ns(&b, ns) == 0)
		memcpy(ret.s, b.data, b.len);
	buf_deinit(&b);
	return ret;
}
