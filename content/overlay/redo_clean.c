/*
 * The cleaner of the log. A data file is deleted as soon as no extent points into it. Records files
 * are deleted from the oldest one on, since a later one can delete what an earlier one has put.
 * While the garbage exceeds the live bytes, the items of the oldest segment are appended again.
 */
#include <errno.h>
#include <string.h>

#include "content/overlay/redo.h"

#define STEP_DATA_BYTES ((size_t)1 << 20)
#define IDLE_SLACK_SHARE 128 /* an idle log may keep 1/128 of a segment as garbage */

static bool is_in_snapshot(const struct redo *log, const struct segment *segment)
{
	list_each_entry (const struct redo_snapshot, snapshot, &log->snapshots, link)
		if (snapshot->seq < segment->dead_seq && snapshot->last_segment >= segment->number)
			return true;
	return false;
}

/* Syncs the log so that a file can be deleted. */
static int sync_step(struct redo *log)
{
	const uint64_t synced = log->synced, proven = log->proven;
	const int r = redo_sync(log);

	if (r < 0)
		return r;
	/* Without progress, the disk has no room even for an empty batch. */
	return log->synced > synced || log->proven > proven ? 1 : -ENOSPC;
}

/* A replay verifies the data of each batch that is not proven to be on disk, and ends at the first
 * one that fails. So the data file also has to stay until its last batch is proven. */
static int remove_data(struct redo *log, struct segment *segment)
{
	const uint32_t number = segment->number;
	int r;

	if (log->synced < segment->dead_seq || log->proven < segment->data_seq)
		return sync_step(log);
	r = log->disk->remove(log->arg, number, REDO_DATA);
	if (r < 0)
		return r;
	segment = redo_segment(log, number);
	segment->has_data_file = false;
	segment->size[REDO_DATA] = 0;
	return 1;
}

static int remove_first(struct redo *log)
{
	int r;

	if (log->segments->unused_seq == 0)
		log->segments->unused_seq = log->seq;
	if (log->synced < log->segments->unused_seq)
		return sync_step(log);
	r = log->disk->remove(log->arg, log->segments->number, REDO_RECORDS);
	if (r < 0)
		return r;
	memmove(log->segments, log->segments + 1, --log->n_segments * sizeof(*log->segments));
	return 1;
}

/* ---- moving live items ---- */

struct move {
	struct redo *log;
	struct buf data;
};

/* Moves the first part of an extent, as far as the step has room. */
static int move_extent(struct move *move, const struct item *item)
{
	const struct segment *last = &move->log->segments[move->log->n_segments - 1];
	const struct extent old = extent_of(item);
	const size_t room = STEP_DATA_BYTES - move->data.len;
	const size_t n = old.end - old.start < room ? (size_t)(old.end - old.start) : room;
	const struct extent new = { .start = old.start,
				    .end = old.start + n,
				    .segment = last->number,
				    .at = (uint32_t)(last->size[REDO_DATA] + move->data.len) };
	int r = buf_reserve(&move->data, n);

	if (r == 0)
		r = redo_read(move->log, &old, old.start, move->data.data + move->data.len, n);
	if (r < 0)
		return r;
	move->data.len += n;
	redo_put_extent(move->log, item->id, new, item->seq);
	return 0;
}

/* Adds a live item to the open batch. Returns 1 if the batch is full. */
static int move_item(void *arg, const struct item *item)
{
	struct move *move = arg;
	int r = 0;

	if (item->kind == ITEM_EXTENT && extent_of(item).segment != 0)
		r = move_extent(move, item);
	else
		redo_add(move->log, &(struct record){ .op = RECORD_PUT,
						      .key = item_key(item),
						      .seq = item->seq,
						      .value = item_value(item),
						      .size = item->size });
	if (r < 0)
		return r;
	return redo_is_full(move->log) || move->data.len == STEP_DATA_BYTES ||
	       move->data.len >= move->log->segment_bytes / 8;
}

static int move_oldest(struct redo *log)
{
	struct move move = { .log = log };
	int r;

	if (map_oldest(log->map) >= log->segments[log->n_segments - 1].number) {
		r = redo_rotate(log);
		return r < 0 ? r : 1;
	}
	redo_begin(log);
	r = log->batch_error;
	if (r == 0)
		r = map_visit(log->map, map_oldest(log->map), move_item, &move);
	if (r >= 0)
		r = redo_commit(log, move.data.data, move.data.len);
	buf_deinit(&move.data);
	return r < 0 ? r : 1;
}

/* Whether the segments that are still needed have so much garbage that moving their items pays.
 * What only a snapshot needs does not count: moving items would not free it. */
static bool is_wasteful(struct redo *log, bool idle)
{
	const struct segment *last = &log->segments[log->n_segments - 1];
	const uint64_t live = log->live_records + log->live_data;
	const uint32_t oldest = map_oldest(log->map);
	uint64_t used = 0;

	if (idle && log->live_data == 0 && last->size[REDO_DATA] > 0 && !log->map)
		return true; /* the content of files does not stay in an empty log */
	for (const struct segment *segment = log->segments; segment <= last; segment++) {
		if (segment->number < oldest && segment != last)
			continue;
		used += segment->size[REDO_RECORDS];
		if (segment->live > 0 || segment == last)
			used += segment->size[REDO_DATA];
	}
	if (!redo_has_room(log, log->segment_bytes))
		return used > live + live / 8 + log->segment_bytes / 2;
	return used >
	       2 * live + (idle ? log->segment_bytes / IDLE_SLACK_SHARE : 2 * log->segment_bytes);
}

/* A segment that has a batch always stays, so that the sequence numbers continue. */
static bool has_later_batch(const struct redo *log)
{
	for (size_t i = 1; i < log->n_segments; i++)
		if (log->segments[i].size[REDO_RECORDS] > 0)
			return true;
	return false;
}

int redo_clean(struct redo *log, bool idle)
{
	if (log->n_segments == 0 || log->unchecked)
		return 0;
	for (size_t i = 0; i + 1 < log->n_segments; i++) {
		struct segment *segment = &log->segments[i];

		if (segment->has_data_file && segment->live == 0 && !is_in_snapshot(log, segment))
			return remove_data(log, segment);
	}
	if (has_later_batch(log) && !log->segments->has_data_file &&
	    log->segments->number < map_oldest(log->map))
		return remove_first(log);
	if (log->evacuate >= log->segments[log->n_segments - 1].number ||
	    log->evacuate >= map_oldest(log->map) || is_wasteful(log, idle))
		return move_oldest(log);
	return 0;
}
