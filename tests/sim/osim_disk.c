/* The files of the log in memory. Their argument is a struct osim_disk. */
#include <errno.h>

#include "tests/sim/osim.h"

static struct osim_disk_file *file_of(void *arg, uint32_t segment, enum redo_file file)
{
	assert_true(segment < OSIM_SEGMENTS);
	return &((struct osim_disk *)arg)->files[segment][file];
}

static void remove_file(struct osim_disk_file *file)
{
	buf_deinit(&file->bytes);
	*file = (struct osim_disk_file){ .exists = false };
}

static int list(void *arg, struct buf *ret)
{
	const struct osim_disk *disk = arg;

	for (uint32_t segment = disk->last; segment > 0; segment--)
		for (int file = 0; file < 2; file++)
			if (disk->files[segment][file].exists)
				assert_int_equal(0, buf_append(ret, &segment, sizeof(segment)));
	return 0;
}

static ssize_t read_file(void *arg, uint32_t segment, enum redo_file which, uint64_t at, void *p,
			 size_t n)
{
	const struct osim_disk_file *file = file_of(arg, segment, which);

	if (!file->exists)
		return -ENOENT;
	if (at >= file->bytes.len)
		return 0;
	n = n < file->bytes.len - at ? n : (size_t)(file->bytes.len - at);
	memcpy(p, file->bytes.data + at, n);
	return (ssize_t)n;
}

static int truncate_file(void *arg, uint32_t segment, enum redo_file which, uint64_t size)
{
	struct osim_disk_file *file = file_of(arg, segment, which);

	if (osim.is_dead)
		return -EIO;
	if (size < file->bytes.len)
		file->bytes.len = (size_t)size;
	if (size < file->synced)
		file->synced = (size_t)size;
	return 0;
}

static int write_file(void *arg, uint32_t segment, enum redo_file which, uint64_t at, const void *p,
		      size_t n)
{
	struct osim_disk_file *file = file_of(arg, segment, which);
	const bool fails = !osim.calm && osim.disk_is_full && sim_chance(50);
	struct osim_disk *disk = arg;

	if (osim.writes_left > 0 && --osim.writes_left == 0)
		osim.is_dead = true;
	if (osim.is_dead)
		return -EIO;
	assert_true(at >= file->synced);
	file->exists = true;
	disk->last = segment > disk->last ? segment : disk->last;
	while (file->bytes.len < at) /* damage can have shortened the file */
		assert_int_equal(0, buf_byte(&file->bytes, 0));
	file->bytes.len = (size_t)at;
	assert_int_equal(0, buf_append(&file->bytes, p, fails ? sim_roll((unsigned)n) : n));
	osim_counts.full_disks += fails;
	return fails ? -ENOSPC : 0;
}

static int sync_segment(void *arg, uint32_t segment)
{
	if (osim.is_dead)
		return -EIO;
	for (int which = 0; which < 2; which++) {
		struct osim_disk_file *file = file_of(arg, segment, which);

		file->synced = file->bytes.len;
		file->name_synced = file->exists;
	}
	if (arg == &osim.here.disk)
		osim_interleave();
	return 0;
}

static int remove_one(void *arg, uint32_t segment, enum redo_file which)
{
	if (osim.is_dead)
		return -EIO;
	remove_file(file_of(arg, segment, which));
	osim_counts.cleaned++;
	if (!osim.calm && sim_chance(3)) /* what allows the removal has to be on disk by now */
		osim.is_dead = osim.loses_power = true;
	return 0;
}

static void keep(void *arg, uint32_t segment)
{
	((struct osim_disk *)arg)->kept++;
}

static uint64_t free_bytes(void *arg)
{
	return UINT32_MAX;
}

static bool drop_ballast(void *arg)
{
	return sim_chance(30);
}

const struct redo_disk osim_disk_ops = { .list = list,
					 .read = read_file,
					 .write = write_file,
					 .truncate = truncate_file,
					 .sync = sync_segment,
					 .remove = remove_one,
					 .keep = keep,
					 .free_bytes = free_bytes,
					 .drop_ballast = drop_ballast };

void osim_disk_clear(struct osim_disk *disk)
{
	for (uint32_t segment = 0; segment <= disk->last; segment++)
		for (int which = 0; which < 2; which++)
			remove_file(&disk->files[segment][which]);
	disk->last = disk->kept = 0;
}

/* A file that is not synced can lack its name, its end, or a range in between. */
void osim_disk_lose_power(struct osim_disk *disk)
{
	for (uint32_t i = 0; i < 2 * (disk->last + 1); i++) {
		struct osim_disk_file *file = &disk->files[i / 2][i % 2];
		const size_t unsynced = file->bytes.len - file->synced;

		if (file->exists && !file->name_synced && sim_chance(20)) {
			remove_file(file);
			continue;
		}
		if (unsynced > 0 && sim_chance(30)) {
			const size_t sector = (file->synced + sim_roll((unsigned)unsynced)) / 512;

			for (size_t at = file->synced; at < file->bytes.len; at++)
				if (at / 512 == sector)
					file->bytes.data[at] = 0;
		}
		if (sim_chance(60))
			file->bytes.len = file->synced + sim_roll((unsigned)unsynced + 1);
		file->synced = file->bytes.len;
		file->name_synced = file->exists;
	}
}

size_t osim_disk_bytes(const struct osim_disk *disk)
{
	size_t bytes = 0;

	for (uint32_t i = 0; i < 2 * (disk->last + 1); i++)
		bytes += disk->files[i / 2][i % 2].bytes.len;
	return bytes;
}
