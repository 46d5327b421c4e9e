#include "content/overlay/repositories.h"

#include <string.h>

#include "util/container.h"
#include "util/order.h"

/* Tags in deeper folders count as work. This also limits the recursion. */
#define TAG_DEPTH_MAX 8

/* The parts of a repository, by what a fetch does to them. */
enum area {
	AREA_WORK,    /* A fetch changes nothing here. */
	AREA_FETCHED, /* A fetch can change anything here. */
	AREA_TAGS,    /* A fetch only adds entries here. */
	/* These folders contain several areas. */
	AREA_TOP,
	AREA_REFS,
	AREA_LOGS,
	AREA_LOGS_OF_REFS,
};

static const struct {
	enum area folder;
	enum area area;
	const char *name;
} layout[] = {
	{ AREA_TOP, AREA_FETCHED, "objects" },
	{ AREA_TOP, AREA_REFS, "refs" },
	{ AREA_TOP, AREA_LOGS, "logs" },
	{ AREA_REFS, AREA_FETCHED, "remotes" },
	{ AREA_REFS, AREA_TAGS, "tags" },
	{ AREA_LOGS, AREA_LOGS_OF_REFS, "refs" },
	{ AREA_LOGS_OF_REFS, AREA_FETCHED, "remotes" },
	{ AREA_LOGS_OF_REFS, AREA_TAGS, "tags" },
};

static enum area area_of(enum area folder, struct entry_name name)
{
	if (folder == AREA_TAGS)
		return AREA_TAGS;
	if (folder == AREA_TOP && git_file_is_trace(name))
		return AREA_FETCHED;
	for (size_t i = 0; i < ARRAY_LEN(layout); i++)
		if (layout[i].folder == folder &&
		    bytes_compare(name.p, name.n, layout[i].name, strlen(layout[i].name)) == 0)
			return layout[i].area;
	return AREA_WORK;
}

static int is_fetched(struct build *build, enum area area, unsigned depth,
		      const struct stamped_entry *old, const struct stamped_entry *new);

/* Returns 1 if a fetch explains all differences of two folders. @old can be absent. */
static int are_entries_fetched(struct build *build, enum area area, unsigned depth,
			       const struct stamped_entry *old, const struct stamped_entry *new)
{
	struct stamped_folder before, after = { .first = NULL };
	struct buf names = BUF_INIT(0);
	int r = stamped_open(build, old, &before);

	if (r < 0)
		goto out;
	r = stamped_open(build, new, &after);
	if (r < 0)
		goto out;
	r = stamped_differences(&before, &after, false, &names);
	if (r < 0)
		goto out;
	r = 1;
	for (size_t i = 0; r == 1 && i < names.len / sizeof(struct entry_name); i++) {
		const struct entry_name name = ((struct entry_name *)(void *)names.data)[i];
		struct stamped_entry was, is;

		r = stamped_find(&before, name, &was);
		if (r < 0)
			goto out;
		r = stamped_find(&after, name, &is);
		if (r < 0)
			goto out;
		r = is_fetched(build, area_of(area, name), depth + 1, &was, &is);
	}
out:
	stamped_close(&before);
	stamped_close(&after);
	buf_deinit(&names);
	return r;
}

/* Returns 1 if a fetch can have turned @old into @new. Both can be absent. */
static int is_fetched(struct build *build, enum area area, unsigned depth,
		      const struct stamped_entry *old, const struct stamped_entry *new)
{
	int r = 0;

	if (area == AREA_FETCHED || has_same_link(old, new) ||
	    (area == AREA_TAGS && !is_present(old)))
		return 1;
	if (!is_present(new))
		return 0;
	if (area != AREA_WORK && depth < TAG_DEPTH_MAX)
		r = stamped_is_folder(build, new);
	if (r == 1 && is_present(old))
		r = stamped_is_folder(build, old);
	if (r != 0)
		return r < 0 ? r : are_entries_fetched(build, area, depth, old, new);
	return is_present(old) ? stamped_same_content(build, (struct entry_name){ "", 0 }, old, new)
			       : 0;
}

int repository_was_only_fetched(struct build *build, const struct stamped_entry *old,
				const struct stamped_entry *new)
{
	int r = stamped_is_folder(build, new);

	if (r == 1)
		r = stamped_is_folder(build, old);
	return r == 1 ? are_entries_fetched(build, AREA_TOP, 0, old, new) : r;
}

int repository_read_work(struct build *build, const struct stamped_entry *repository,
			 struct stamp *ret)
{
	const struct stamp born = repository->stamps.born;
	struct stamps_reader mark;
	struct known_block *known;
	const uint8_t *field;
	size_t n;
	const int r = build_load(build, &repository->link, &known);

	if (r < 0)
		return r;
	*ret = born;
	if (!known->summary.is_folder)
		return 0;
	field = unixfs_extra(known->bytes, known->n, UNIXFS_STAMPS, &n);
	if (stamps_reader_init(&mark, field, n) == 0 && stamp_equal(mark.block.rest, born) &&
	    stamp_compare(mark.block.born, born) < 0)
		*ret = mark.block.born;
	return 0;
}

int repository_mark_work(struct build *build, struct stamped_entry *repository, struct stamp work)
{
	const struct block_stamps mark = { .born = work, .rest = repository->stamps.born };
	const struct link unmarked = repository->link;
	struct summary folder;
	const int r = stamped_summary(build, repository, &folder);
	const struct unixfs attr = { .mode = folder.mode,
				     .has_time = folder.has_time,
				     .mtime_ns = folder.mtime_ns };

	if (r < 0)
		return r;
	return build_stamped_folder(build, &unmarked, NULL, 0, &attr, &mark, &repository->link);
}
