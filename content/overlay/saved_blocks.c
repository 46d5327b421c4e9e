/*
 * Keeps the folder blocks of a pending version in the log. The overlay has its files, but only
 * these blocks say which version has written each of them. Without that, the files would count as
 * written again after Kubo has lost the version, and come back where another peer has removed them.
 *
 * The blocks are the bytes of extents whose ID is name_state.version_seq. Each block follows its
 * length, and its hash identifies it, so damage only makes it unavailable.
 */
#include <endian.h>
#include <string.h>

#include "content/overlay/internal.h"
#include "content/overlay/job.h"

/* Further blocks are left out. Those near the root come first. */
#define SAVED_BYTES_MAX ((size_t)32 << 20)

static int add_block(void *arg, struct known_block *known)
{
	struct job *job = arg;
	uint32_t length;
	int r;

	if (!known->summary.is_folder || known->is_saved ||
	    job->saved.len + sizeof(length) + known->n > SAVED_BYTES_MAX)
		return 0;
	known->is_saved = true;
	length = htole32((uint32_t)known->n);
	r = buf_append(&job->saved, &length, sizeof(length));
	if (r == 0)
		r = buf_append(&job->saved, known->bytes, known->n);
	return r < 0 ? r : 1;
}

/* Stamping has made or read each block that differs from the last safe version. */
int job_collect_blocks(struct job *job)
{
	return build_walk(&job->build, &job_root(job)->link, add_block, job);
}

void job_save_blocks(struct job *job)
{
	struct redo *log = &job->overlay->log;

	for (size_t at = 0; at < job->saved.len; at += BATCH_DATA_MAX) {
		const size_t left = job->saved.len - at;
		const size_t n = left < BATCH_DATA_MAX ? left : BATCH_DATA_MAX;

		if (!redo_has_room(log, n))
			return;
		redo_begin(log);
		redo_put_data(log, job->snapshot.seq, at, n);
		if (redo_commit(log, job->saved.data + at, n) < 0)
			return;
	}
}

/* Reads the extents with the ID @seq, up to the first one that is missing or unreadable. */
static int read_saved(const struct build *build, uint64_t seq, struct buf *ret)
{
	map_each (item, build->map, ITEM_EXTENT, seq) {
		const struct extent extent = extent_of(item);
		const size_t n = (size_t)(extent.end - extent.start);

		if (extent.start != ret->len || extent.end > SAVED_BYTES_MAX)
			break;
		if (buf_reserve(ret, n) < 0)
			return -ENOMEM;
		if (redo_read(build->log, &extent, extent.start, ret->data + ret->len, n) < 0)
			break;
		ret->len += n;
	}
	return 0;
}

int job_load_blocks(struct job *job)
{
	struct buf saved = BUF_INIT(0);
	struct name_state state;
	uint32_t length = 0;
	int r = 0;

	/* After a rename, the previous version belongs to the old name. */
	map_each_of_kind (item, job->build.map, ITEM_NAME) {
		name_state_of(item, &state);
		if (r == 0 && cid_equal(&state.version, &job->before.cid))
			r = read_saved(&job->build, state.version_seq, &saved);
	}
	for (size_t at = 0; r == 0 && saved.len - at > sizeof(length); at += length) {
		memcpy(&length, saved.data + at, sizeof(length));
		length = le32toh(length);
		at += sizeof(length);
		if (length == 0 || length > saved.len - at)
			break;
		r = build_add_known(&job->build,
				    &(struct buf){ .data = saved.data + at, .len = length });
	}
	buf_deinit(&saved);
	return r;
}
