#include "tracker/space/repo_space.h"

#include <string.h>
#include <sys/stat.h>

#include "ipfs/kubo_disk.h"
#include "tracker/tracker_internal.h"
#include "util/disk_space.h"

/* ---- measuring: any thread ---- */

bool tracker_room_measure(struct tracker *tracker, struct room *ret)
{
	struct disk_space disk;
	struct path blocks;

	pthread_mutex_lock(&tracker->lock);
	*ret = tracker->space.state;
	ret->guarded = tracker->facts.is_guarded;
	strcpy(blocks.s, tracker->facts.blocks.s);
	pthread_mutex_unlock(&tracker->lock);
	ret->collections_wait = tracker_collections_wait(tracker);
	if (!blocks.s[0] || !disk_space_measure(blocks.s, &disk))
		return false;
	ret->disk_size = disk.size;
	ret->disk_free = disk.free;
	ret->inode_bytes = disk.inode_bytes;
	ret->is_inode_bound = disk.is_inode_bound;
	return true;
}

bool tracker_lacks_inodes(struct tracker *tracker)
{
	struct path blocks;

	if (!tracker)
		return false;
	pthread_mutex_lock(&tracker->lock);
	blocks = tracker->facts.blocks;
	pthread_mutex_unlock(&tracker->lock);
	return disk_space_lacks_inodes(blocks.s);
}

/* ---- the repository ---- */

/* Kubo may have reported its size before its path, so the space is announced again. */
static void set_block_store(struct tracker *tracker, const struct path *block_store)
{
	if (strcmp(tracker->space.block_store.s, block_store->s) == 0)
		return;
	tracker->space.block_store = *block_store;
	tracker_ask_repo(tracker);
}

void repo_space_locate(struct tracker *tracker)
{
	struct kubo_sync kubo = { .ipfs_path = tracker->monitor.ipfs_path };
	struct path repository, blocks = { "" }, block_store = { "" };
	struct stat own, theirs;
	bool found;

	memcpy(kubo.id, tracker->monitor.known.id, sizeof(kubo.id));
	found = kubo_sync_find(&kubo, &repository);
	if (found)
		kubo_disk_block_store(&repository, &block_store);
	found = found && kubo_disk_blocks(&repository, &blocks);
	pthread_mutex_lock(&tracker->lock);
	if (found)
		facts_set_repository(tracker, &repository, &blocks, kubo_disk_is_own(&repository));
	else
		facts_set_repository(tracker, NULL, NULL, false);
	tracker->space.shares_disk = found && stat(blocks.s, &theirs) == 0 &&
				     stat(store_folder(tracker->opt.store), &own) == 0 &&
				     own.st_dev == theirs.st_dev;
	pthread_mutex_unlock(&tracker->lock);
	lost_pins_locate(tracker, tracker->facts.is_guarded ? &repository : NULL);
	set_block_store(tracker, &block_store);
}

bool repo_space_is_unknown(const struct tracker *tracker)
{
	return facts_repository(tracker) && tracker->monitor.stat_call &&
	       (tracker->space.awaits_size || !tracker->monitor.known.repo_known);
}

void repo_space_await_size(struct tracker *tracker)
{
	tracker->space.awaits_size = true;
	tracker->space.size_is_old = tracker->monitor.stat_call != NULL;
	kubo_monitor_refresh_repo(tracker);
}

void repo_space_note_unpinned(struct tracker *tracker)
{
	pthread_mutex_lock(&tracker->lock);
	tracker->space.state.has_unpinned = true;
	pthread_mutex_unlock(&tracker->lock);
}

bool repo_space_is_watched(const struct op *op)
{
	return op->room.limit == FETCH_WATCHED && op->state == OP_PINNING && op->call &&
	       !op->is_obsolete;
}

bool repo_space_has_fetched(const struct op *op)
{
	return repo_space_is_watched(op) &&
	       (op->progress == PROGRESS_FETCHING || !op_is_stalled(op));
}

/* ---- the size ---- */

/* Returns how many bytes pins can still add, or INT64_MAX if the disk is unknown. Only a guarded
 * repository has a reserve. */
static int64_t measure_usable(struct tracker *tracker)
{
	struct disk_space disk;
	struct room room;

	if (tracker->facts.is_guarded && tracker_room_measure(tracker, &room))
		return room_for_pins(&room) > 0 ? room_for_pins(&room) : 0;
	if (tracker->space.block_store.s[0] &&
	    disk_space_measure(tracker->space.block_store.s, &disk) && disk.free < INT64_MAX)
		return (int64_t)disk.free;
	return INT64_MAX;
}

static void note_usable(struct tracker *tracker)
{
	const struct kubo_repo *repo = &tracker->monitor.known.repo;
	const int64_t in_limit = (int64_t)repo->storage_max - (int64_t)repo->repo_size;
	const int64_t usable = measure_usable(tracker);

	kubo_monitor_set_beyond_disk(tracker,
				     in_limit > usable ? (uint64_t)(in_limit - usable) : 0);
}

/* Reduces the passing bytes by what the repository has lost, whoever has collected it. The caller
 * has locked tracker.lock. */
static void forget_collected(struct tracker *tracker)
{
	const struct tracker_kubo *known = &tracker->monitor.known;
	const struct repo_space *space = &tracker->space;
	const uint64_t before = space->state.repo_size;
	const uint64_t lost = before > known->repo.repo_size ? before - known->repo.repo_size : 0;

	kubo_monitor_set_passing(tracker, lost < known->passing ? known->passing - lost : 0);
	/* The growth during a collection hides a part of the loss. */
	if (space->awaits_collected_size && !tracker->facts.runs_collection &&
	    !space->state.has_unpinned)
		kubo_monitor_set_passing(tracker, 0);
}

bool repo_space_note_size(struct tracker *tracker)
{
	struct repo_space *space = &tracker->space;
	struct room room;
	const bool is_measured = tracker_room_measure(tracker, &room);

	if (space->awaits_size && space->size_is_old) {
		repo_space_await_size(tracker);
		return false;
	}
	space->awaits_size = false;
	pthread_mutex_lock(&tracker->lock);
	forget_collected(tracker);
	space->state.repo_size = tracker->monitor.known.repo.repo_size;
	space->state.repo_max = tracker->monitor.known.repo.storage_max;
	space->state.inode_bytes = is_measured ? room.inode_bytes : room.collected_inode_bytes;
	if (tracker->monitor.known.repo_ns != 0)
		room_note_size(&space->state,
			       space->awaits_collected_size && !tracker->facts.runs_collection);
	space->awaits_collected_size = tracker->facts.runs_collection;
	pthread_mutex_unlock(&tracker->lock);
	note_usable(tracker);
	return true;
}
