/*
 * Any bytes as the log of files/: the start succeeds unless a later release has written it, and
 * what it has repaired needs no repair at the next start. The builder and the cleaner may fail on
 * the result, but they end, and lose no inode.
 *
 * If the first byte is 0, the rest is a records file. Otherwise the rest is batches, each as a byte
 * with the length of its records and those records, and they get valid heads.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/overlay/build.h"
#include "types/hash.h"

#define SEGMENTS_MAX 8
#define CLEAN_STEPS_MAX 1000

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static struct buf files[SEGMENTS_MAX][2];

static void check(bool holds)
{
	if (!holds)
		abort();
}

static int list(void *arg, struct buf *ret)
{
	for (uint32_t segment = 1; segment < SEGMENTS_MAX; segment++)
		if (files[segment][REDO_RECORDS].len > 0)
			check(buf_append(ret, &segment, sizeof(segment)) == 0);
	return 0;
}

static ssize_t read_file(void *arg, uint32_t segment, enum redo_file which, uint64_t at, void *p,
			 size_t n)
{
	const struct buf *file = segment < SEGMENTS_MAX ? &files[segment][which] : NULL;

	if (!file || at >= file->len)
		return 0;
	n = n < file->len - at ? n : (size_t)(file->len - at);
	memcpy(p, file->data + at, n);
	return (ssize_t)n;
}

static int truncate_file(void *arg, uint32_t segment, enum redo_file which, uint64_t size)
{
	check(segment < SEGMENTS_MAX);
	if (size < files[segment][which].len)
		files[segment][which].len = (size_t)size;
	return 0;
}

static int write_file(void *arg, uint32_t segment, enum redo_file which, uint64_t at, const void *p,
		      size_t n)
{
	truncate_file(arg, segment, which, at);
	return buf_append(&files[segment][which], p, n);
}

static int sync_segment(void *arg, uint32_t segment)
{
	return 0;
}

static int remove_file(void *arg, uint32_t segment, enum redo_file which)
{
	return truncate_file(arg, segment, which, 0);
}

static void keep(void *arg, uint32_t segment)
{
}

static uint64_t free_bytes(void *arg)
{
	return UINT32_MAX;
}

static int get_block(void *arg, const struct cid *cid, struct buf *ret)
{
	return -ETIMEDOUT;
}

static int put_block(void *arg, const struct cid *cid, const void *p, size_t n)
{
	return 0;
}

static void changed(void *arg, struct change *change, bool is_first)
{
}

static void add_batches(struct buf *file, const uint8_t *p, size_t n)
{
	const struct segment_head head = segment_head_new();
	const struct batch_head room = { 0 };

	check(buf_append(file, &head, sizeof(head)) == 0);
	for (uint64_t seq = 1; n > 0; seq++) {
		const size_t records = p[0] < n - 1 ? p[0] : n - 1, at = file->len;

		check(buf_append(file, &room, sizeof(room)) == 0);
		check(buf_append(file, p + 1, records) == 0);
		batch_seal(file->data + at, (struct batch_head){ .records = (uint32_t)records,
								 .seq = seq,
								 .synced = seq - 1 });
		p += 1 + records;
		n -= 1 + records;
	}
}

static void build_and_clean(struct overlay *o)
{
	struct err e = { 0 };
	const struct version_io io = { .error = &e,
				       .get_block = get_block,
				       .put_block = put_block };

	list_each_entry (const struct change, change, &o->changes.all, link) {
		struct build build = {
			.log = &o->log, .map = o->log.map, .limits = &o->limits, .io = &io
		};

		build_name(&build, change->name);
		build_deinit(&build);
	}
	if (o->log.n_segments > 0)
		o->log.evacuate = o->log.segments[o->log.n_segments - 1].number;
	for (unsigned steps = 0; redo_clean(&o->log, false) == 1; steps++)
		check(steps < CLEAN_STEPS_MAX);
}

/* Returns the inodes of the overlay; -1: the log is that of a later release. */
static long start(void)
{
	static const struct redo_disk disk = { .list = list,
					       .read = read_file,
					       .write = write_file,
					       .truncate = truncate_file,
					       .sync = sync_segment,
					       .remove = remove_file,
					       .keep = keep,
					       .free_bytes = free_bytes };
	static const struct overlay_base base = { .changed = changed };
	static struct overlay o;
	struct overlay_limits limits = overlay_usual_limits;
	struct inode inode;
	long inodes = 0;
	int r;

	limits.leaf_bytes = 1024;
	overlay_init(&o, &limits, &base, NULL, &disk, NULL, SEGMENT_BYTES_MAX);
	o.now_ns = 1;
	r = overlay_recover(&o, NULL);
	check(r == 0 || r == -EPROTONOSUPPORT);
	check(r < 0 || overlay_end_check(&o, NULL, 0) == 0);
	map_each_of_kind (item, o.log.map, ITEM_INODE) {
		inode_of(item, &inode);
		check(r < 0 || change_of(&o, &inode) != NULL);
		inodes++;
	}
	if (r == 0)
		build_and_clean(&o);
	overlay_deinit(&o);
	return r < 0 ? -1 : inodes;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	long inodes;

	check(hash_init() == 0);
	if (n > 0 && data[0] == 0)
		check(buf_append(&files[1][REDO_RECORDS], data + 1, n - 1) == 0);
	else if (n > 0)
		add_batches(&files[1][REDO_RECORDS], data + 1, n - 1);
	inodes = start();
	check(start() == inodes);
	for (size_t i = 0; i < 2 * SEGMENTS_MAX; i++)
		buf_deinit(&files[i / 2][i % 2]);
	return 0;
}
