#include "archive/view/snapshots.h"

#include <assert.h>
#include <stdio.h>
#include <sys/stat.h>

#include "archive/disk/io.h"
#include "archive/disk/snapshot.h"
#include "types/hash.h"
#include "util/array.h"
#include "util/clock.h"

#define SUFFIX_LEN (sizeof(ARCHIVE_SNAPSHOT_SUFFIX) - 1)

/* The file of a snapshot is never changed, but another one can take its name. */
struct snapshot_file {
	struct hash_link link;
	struct file_identity {
		uint64_t inode, size;
		int64_t mtime_ns, ctime_ns;
	} identity;
	uint32_t snapshot;
	char name[];
};

void view_snapshots_deinit(struct view_snapshots *snapshots)
{
	for (size_t i = 0; i < snapshots->n; i++) {
		view_dump_deinit(&snapshots->all[i]->dump);
		free(snapshots->all[i]);
	}
	free(snapshots->all);
	hash_table_each (struct snapshot_file, file, &snapshots->files, link)
		free(file);
	hash_table_deinit(&snapshots->files);
}

struct view_snapshot *view_snapshots_at(const struct view_snapshots *snapshots, uint32_t number)
{
	assert(number < snapshots->n);
	return snapshots->all[number];
}

/* The folder on which a disk was mounted can stay, and must not look like an empty archive. */
static int check_present(const struct view_source *source, struct err *e)
{
	const int r =
	    ON_DISK(source->folder.job, path_find(source->folder.path.s, ARCHIVE_PACKS_FOLDER));

	if (r > 0)
		return 0;
	return view_fail(e, r < 0 ? r : -ENOENT);
}

/* ---- reading a snapshot's file ---- */

/* Gives the number of the snapshot with the content of @read. Returns 0 or -ENOMEM. */
static int find_number(struct view_snapshots *snapshots, const struct archive_snapshot *read,
		       int64_t time, uint32_t *ret)
{
	struct view_snapshot *snapshot;

	for (size_t i = 0; i < snapshots->n; i++) {
		snapshot = snapshots->all[i];
		if (snapshot->time == time && cid_equal(&snapshot->info_file, &read->info_file) &&
		    cid_equal(&snapshot->dump.root, &read->dump_file)) {
			*ret = snapshot->number;
			return 0;
		}
	}
	if (array_room(snapshots->all, snapshots->n) < 0)
		return -ENOMEM;
	snapshot = calloc(1, sizeof(*snapshot));
	if (!snapshot)
		return -ENOMEM;
	snapshot->number = (uint32_t)snapshots->n;
	snapshot->time = time;
	cid_copy(&snapshot->info_file, &read->info_file);
	cid_copy(&snapshot->dump.root, &read->dump_file);
	snapshots->all[snapshots->n++] = snapshot;
	*ret = snapshot->number;
	return 0;
}

/* Leaves the closed snapshot in @ret. */
static int try_open(struct view_source *source, const char *file, struct archive_snapshot *ret)
{
	const int r = archive_snapshot_open(ret, &source->folder, file, NULL);

	archive_snapshot_close(ret);
	return r;
}

/* Gives the number of the snapshot in @file. Returns 1, 0 if its info.json was unreadable, so that
 * the file must be read again next time, or -errno. */
static int read_file(struct view_snapshots *snapshots, const char *file, int64_t file_time,
		     uint32_t *ret, struct err *e)
{
	struct view_source *source = snapshots->source;
	struct archive_snapshot read;
	int64_t time;
	int r = source->folder.packs ? try_open(source, file, &read) : -EAGAIN;

	if (r < 0 || read.n_pins == 0) {
		r = view_source_recover(source, e);
		if (r < 0)
			return r;
		r = try_open(source, file, &read);
	}
	if (r == -EIO)
		return err_set(
		    e, r,
		    "the file %s is damaged, or is no snapshot; try another snapshot, or a "
		    "copy of the archive",
		    file);
	if (r == -EINVAL)
		return err_set(e, -EIO,
			       "the snapshot %s has a format that this pinfs does not know; use a "
			       "later release",
			       file);
	if (r < 0)
		return view_fail(e, r);
	time = read.n_pins > 0 ? read.time : archive_folder_time_of(file);
	r = find_number(snapshots, &read, time != 0 ? time : file_time, ret);
	return r < 0 ? view_fail(e, r) : read.n_pins > 0;
}

/* ---- names ---- */

static struct snapshot_file *find_known(const struct view_snapshots *snapshots, const char *name)
{
	hash_table_each_match (struct snapshot_file, file, &snapshots->files,
			       hash_short(name, strlen(name)), link)
		if (strcmp(file->name, name) == 0)
			return file;
	return NULL;
}

/* Without memory, the file is only read again. */
static void remember(struct view_snapshots *snapshots, const char *name,
		     const struct file_identity *identity, uint32_t snapshot)
{
	struct snapshot_file *file = find_known(snapshots, name);

	if (!file) {
		file = calloc(1, sizeof(*file) + strlen(name) + 1);
		if (!file)
			return;
		strcpy(file->name, name);
		hash_table_add(&snapshots->files, &file->link, hash_short(name, strlen(name)));
	}
	file->identity = *identity;
	file->snapshot = snapshot;
}

static int identify(const struct view_source *source, const char *file, struct file_identity *ret)
{
	struct stat st;
	int r;

	if (strlen(file) > NAME_MAX || strchr(file, '/') || !archive_folder_is_snapshot(file))
		return -ENOENT;
	r = ON_DISK_ERRNO(source->folder.job, stat(path_in(source->folder.path.s, file).s, &st));
	if (r < 0)
		return r;
	*ret = (struct file_identity){ st.st_ino, (uint64_t)st.st_size,
				       clock_ns_of(st.st_mtim.tv_sec, st.st_mtim.tv_nsec),
				       clock_ns_of(st.st_ctim.tv_sec, st.st_ctim.tv_nsec) };
	return 0;
}

int view_snapshots_find(struct view_snapshots *snapshots, const char *name,
			const struct view_snapshot **ret, struct err *e)
{
	char with_suffix[NAME_MAX + sizeof(ARCHIVE_SNAPSHOT_SUFFIX)];
	const struct snapshot_file *known;
	struct file_identity identity;
	const char *file = with_suffix;
	uint32_t number = 0;
	int r;

	snprintf(with_suffix, sizeof(with_suffix), "%s" ARCHIVE_SNAPSHOT_SUFFIX, name);
	r = identify(snapshots->source, file, &identity);
	if (r == -ENOENT) {
		file = name;
		r = identify(snapshots->source, file, &identity);
	}
	if (r == -ENOENT)
		return check_present(snapshots->source, e) < 0 ? -EIO : r;
	if (r < 0)
		return view_fail(e, r);
	known = find_known(snapshots, file);
	if (known && memcmp(&known->identity, &identity, sizeof(identity)) == 0) {
		*ret = snapshots->all[known->snapshot];
		return 0;
	}
	r = read_file(snapshots, file, identity.mtime_ns / NS_PER_S, &number, e);
	if (r < 0)
		return r;
	if (r == 1)
		remember(snapshots, file, &identity, number);
	*ret = snapshots->all[number];
	return 0;
}

/* ---- the listing ---- */

struct dated_name {
	int64_t time;
	const char *name;
};

static int compare_names(const void *a, const void *b)
{
	const struct dated_name *first = a, *second = b;

	if (first->time != second->time)
		return first->time < second->time ? -1 : 1;
	return strcmp(first->name, second->name);
}

/* Another spelling of the suffix stays, since the lookup could not guess it. */
static int add_name(struct view_listing *listing, const char *file, struct err *e)
{
	const size_t n = strlen(file) - SUFFIX_LEN;
	char name[NAME_MAX + 1];

	snprintf(name, sizeof(name), "%s", file);
	if (strcmp(file + n, ARCHIVE_SNAPSHOT_SUFFIX) == 0)
		name[n] = '\0';
	return view_listing_add(listing, &(struct view_entry){ name, S_IFDIR }, e);
}

int view_snapshots_list(struct view_snapshots *snapshots, struct view_listing *listing,
			struct err *e)
{
	const struct archive_folder *folder = &snapshots->source->folder;
	struct buf files = BUF_INIT(0);
	struct dated_name *all = NULL;
	size_t n = 0;
	int r = archive_io_list(folder->job, folder->path.s, &files, NULL);

	buf_each_text (file, &files) {
		if (r < 0 || strlen(file) > NAME_MAX || !archive_folder_is_snapshot(file))
			continue;
		r = array_room(all, n);
		if (r == 0)
			all[n++] = (struct dated_name){ archive_folder_time_of(file), file };
	}
	r = r < 0 ? view_fail(e, r) : check_present(snapshots->source, e);
	if (n > 0)
		qsort(all, n, sizeof(*all), compare_names);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = add_name(listing, all[i].name, e);
	free(all);
	buf_deinit(&files);
	return r;
}
