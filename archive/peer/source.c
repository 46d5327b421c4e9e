/* The peer as the source of a save (disk/save.h), and whether it shares a disk with the archive. */
#include <errno.h>
#include <stdlib.h>

#include "archive/disk/io.h"
#include "archive/disk/tickets.h"
#include "archive/peer/ask.h"
#include "archive/peer/fetch.h"
#include "cluster/context/options.h"
#include "cluster/safety/complete.h"
#include "ipfs/kubo_disk.h"
#include "store/export.h"
#include "store/pinset.h"
#include "tracker/kubo.h"
#include "tracker/space.h"
#include "tracker/space/room.h"
#include "util/clock.h"

#define DUMP_PART_BYTES ((size_t)64 << 10)
/* Two file systems share a pool if their free space differs by less than this part. */
#define SAME_POOL_PART 4096

struct peer_source {
	const struct archive_peer *peer;
	bool shares_disk; /* The archive was seen to be on the disk of Kubo or of the pinset. */
};

static int await_pinset(const struct archive_peer *peer, struct err *e)
{
	struct err why = { 0 };

	if (!cluster_store_missing(peer->cluster)) {
		const int r = archive_await_pinset(peer, e);

		if (r < 0)
			return r;
		if (r == 0)
			return err_set(
			    e, -ENODATA,
			    "this peer has not caught up with the cluster, so a snapshot could "
			    "lack pins; see health/problems, and save later or on another machine");
	}
	/* Even a warning says that pins may be lacking. */
	if (cluster_complete(peer->cluster, &why) < 0 || why.msg[0])
		return err_set(e, -ENODATA, "a snapshot could lack pins: %.470s", why.msg);
	return 0;
}

static int await_changes(void *arg, struct buf *names, struct err *e)
{
	const struct peer_source *source = arg;
	const int r = await_pinset(source->peer, e);

	return r < 0 ? r : archive_await_changes(source->peer, names, e);
}

static int spool_export(struct archive_job *job, struct export *export, struct spool *out,
			struct err *e)
{
	for (;;) {
		ssize_t n;
		int r = archive_job_check(job, e);

		if (r < 0)
			return r;
		r = spool_reserve(out, DUMP_PART_BYTES);
		if (r < 0)
			return archive_job_spool_failure(job, r, e);
		n = export_read(export, out->len, out->data + out->len, DUMP_PART_BYTES);
		if (n <= 0)
			return n < 0 ? err_sys(e, (int)n, "cannot read the pinset") : 0;
		out->len += (size_t)n;
		archive_job_touch(job);
	}
}

static int dump(void *arg, struct spool *out, int64_t *ret_time, struct err *e)
{
	const struct archive_peer *peer = ((struct peer_source *)arg)->peer;
	struct export *export = NULL;
	struct store_txn *txn;
	int r = store_read(cluster_store(peer->cluster), &txn);

	if (r < 0)
		return err_sys(e, r, "cannot read the pinset");
	*ret_time = clock_now_ns() / 1000000000;
	r = export_new(txn, &export);
	r = r < 0 ? err_sys(e, r, "cannot read the pinset")
		  : spool_export(peer->job, export, out, e);
	export_free(export);
	store_read_end(txn);
	if (r == 0 && out->len == 0)
		return err_set(
		    e, -ENODATA,
		    "the cluster has no pins, and an empty snapshot would hide the earlier "
		    "ones; to bring pins back, write the path to archive/restore");
	return r;
}

static int copy(void *arg, struct archive_save *save, enum archive_reach reach, struct err *e)
{
	return archive_fetch(((struct peer_source *)arg)->peer, save, reach, e);
}

static int is_pinned(void *arg, const struct cid *cid, struct err *e)
{
	const struct archive_peer *peer = ((struct peer_source *)arg)->peer;
	struct store_txn *txn;
	struct pin_row row;
	int r = store_read(cluster_store(peer->cluster), &txn);

	if (r == 0) {
		r = pinset_find(txn, cid, &row);
		store_read_end(txn);
	}
	return r == 0 || r == -ENOENT ? r == 0 : err_sys(e, r, "cannot read the pinset");
}

/* Gives the folder of Kubo's repository. Returns false if that is unknown. */
static bool find_content(const struct cluster *cluster, struct path *ret)
{
	return tracker_room_folder(cluster_tracker(cluster), ret) ||
	       kubo_disk_find(cluster_options(cluster)->kubo_config, ret) != KUBO_DISK_NONE;
}

/* Subvolumes of btrfs and datasets of ZFS are devices of their own, but share their free space. */
static bool is_on(const char *path, const struct archive_disk *disk)
{
	struct archive_disk other;

	return archive_disk_measure(path, &other) == 0 &&
	       (other.device == disk->device ||
		(uint64_t)llabs((long long)(other.free - disk->free)) <
		    disk->free / SAME_POOL_PART);
}

static uint64_t reserve(void *arg, const struct archive_disk *disk)
{
	struct peer_source *source = arg;
	const struct cluster *cluster = source->peer->cluster;
	struct tracker_kubo kubo;
	struct path folder;
	const bool has_folder = find_content(cluster, &folder);

	source->shares_disk = source->shares_disk ||
			      is_on(store_folder(cluster_store(cluster)), disk) ||
			      (has_folder && is_on(folder.s, disk));
	if (!source->shares_disk)
		return 0;
	tracker_kubo(cluster_tracker(cluster), &kubo);
	return room_to_leave(&(struct room){
	    .follows_above = kubo.follows_above,
	    .disk_size = disk->size,
	    .repo_size = kubo.repo.repo_size,
	    .repo_max = kubo.repo.storage_max == KUBO_NO_LIMIT ? 0 : kubo.repo.storage_max });
}

int archive_peer_save(const struct archive_peer *peer, struct err *e)
{
	const struct cluster_options *opt = cluster_options(peer->cluster);
	struct peer_source state = { .peer = peer };
	const struct archive_source source = { .await_changes = await_changes,
					       .dump = dump,
					       .copy = copy,
					       .is_pinned = is_pinned,
					       .reserve = reserve,
					       .arg = &state };

	if (opt->read_only || !cluster_tracker(peer->cluster))
		return err_set(
		    e, -EROFS,
		    "a peer that is offline or read-only cannot save an archive; start it "
		    "normally, or save on another machine");
	return archive_save_run(peer->job, &source, e);
}

/* The guess of is_on would take two equal disks with the same files for one. */
int archive_peer_look(const struct archive_peer *peer, struct err *e)
{
	struct archive_findings *findings = &peer->job->findings;
	struct path content, resolved;
	const int r = archive_tickets_look(peer->job, e);

	findings->is_beside_content = r == 0 && findings->mount.drive != 0 &&
				      find_content(peer->cluster, &content) &&
				      ON_DISK(peer->job, realpath(content.s, resolved.s) != NULL) &&
				      archive_mount_find(resolved.s).drive == findings->mount.drive;
	return r;
}
