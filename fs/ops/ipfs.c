/* ipfs/: Kubo's identity and repository, and its garbage collection. Reading never sends a
 * request to Kubo: the tracker has the latest answers. */
#include <errno.h>

#include "cluster/context/options.h"
#include "cluster/members/members_json.h"
#include "fs/ops/views.h"
#include "store/versions/notes.h"
#include "tracker/kubo.h"
#include "tracker/space.h"
#include "tracker/tracker.h"

static int render_ipfs_id(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	struct tracker_kubo kubo = { 0 };
	bool known = view_kubo(call->fs, &kubo);

	return text_json_new(out, json_pack("{s:o,s:o,s:o,s:b,s:s,s:o}", "id", shown_text(kubo.id),
					    "addresses", shown_lines(kubo.addresses), "agent",
					    shown_text(kubo.agent), "up", kubo.up, "since",
					    view_time(kubo.since_ns).s, "error",
					    shown_text(known ? kubo.error : "offline")));
}
TEXT_OPS(ipfs_id);

static int render_ipfs_repo(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	struct tracker_kubo kubo = { 0 };
	const char *error = "offline";

	if (view_kubo(call->fs, &kubo))
		error = kubo.up ? kubo.repo_error : kubo.error;
	return text_json_new(out, json_pack("{s:I,s:I,s:I,s:s,s:o}", "repo_size",
					    (json_int_t)kubo.repo.repo_size, "storage_max",
					    (json_int_t)kubo.repo.storage_max, "num_objects",
					    (json_int_t)kubo.repo.num_objects, "time",
					    view_time(kubo.repo_ns).s, "error", shown_text(error)));
}
TEXT_OPS(ipfs_repo);

static int render_gc_result(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	struct tracker *tracker = cluster_tracker(call->fs->cluster);

	return tracker ? tracker_gc_result(tracker, out) : buf_str(out, "{\"peer_map\":{}}\n");
}
TEXT_OPS(gc_result);

#define KEPT_MAX 100000 /* limit of the lines in ipfs/kept */

/* Lists the pins that Kubo keeps until their allocated peers have pinned them, and the versions of
 * files/ that Kubo keeps until it has a later version. */
static int render_kept(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	struct note_place place = { 0 };
	uint64_t serial = 0;
	struct pin_row row;
	struct note note;
	struct cid cid;
	int i = 0, r = call_info(call) ? 0 : -EMFILE;

	for (; r == 0 && i < KEPT_MAX &&
	       notes_next(call->txn, NOTE_LAST_VERSION, NULL, &place, &note) == 0;
	     i++)
		r = buf_printf(out, "%s\n", cid_text(&note.cid).s);
	for (; r == 0 && i < KEPT_MAX; i++) {
		if (tracker_next_handover(call->txn, serial, &serial) < 0)
			break;
		if (pinset_row(call->txn, serial, &row) < 0 ||
		    cid_from_bytes(row.cid, row.cid_len, &cid, NULL) < 0)
			continue;
		r = buf_printf(out, "%s\n", cid_text(&cid).s);
	}
	return r;
}
TEXT_OPS(kept);
