#include "fs/hidden_files.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "types/versions/time_name.h"
#include "util/buf.h"
#include "util/clock.h"
#include "util/path.h"

struct search {
	struct hidden_files *found;
	struct buf folders;      /* the paths of the folders, each with its terminating zero */
	char path[PATH_MAX + 1]; /* the folder that is being listed */
	size_t n_entries;
	bool has_found; /* The present one of the two top folders hides something. */
};

static int64_t ctime_ms(const struct stat *st)
{
	return clock_ns_of(st->st_ctim.tv_sec, st->st_ctim.tv_nsec) / NS_PER_MS;
}

static void note_change(struct hidden_files *found, int64_t time_ms)
{
	if (time_ms > found->changed_ms)
		found->changed_ms = time_ms;
}

static int add_entry(void *arg, int folder, const char *name)
{
	struct search *search = arg;
	struct hidden_files *found = search->found;
	const struct path path = path_in(search->path, name);
	struct stat st;

	if (++search->n_entries > HIDDEN_ENTRIES_MAX)
		return -E2BIG;
	if (fstatat(folder, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
		return -errno;
	note_change(found, ctime_ms(&st));
	if (S_ISDIR(st.st_mode))
		return buf_append(&search->folders, path.s, strlen(path.s) + 1);
	search->has_found = true;
	if (found->n++ == 0)
		snprintf(found->example, sizeof(found->example), "%.255s", path.s);
	return 0;
}

static int list_folder(struct search *search, int below)
{
	const int folder =
	    openat(below, search->path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	int r;

	if (folder < 0)
		return -errno;
	r = path_list_at(folder, add_entry, search);
	close(folder);
	return r;
}

/* Returns whether the folder @top hides something. Programs that follow a link of that name write
 * to a place that stays visible. */
static bool search_top(struct hidden_files *found, int below, const char *top)
{
	struct search search = { .found = found, .folders = BUF_INIT(0) };
	struct stat st;
	bool has_failed;

	if (fstatat(below, top, &st, AT_SYMLINK_NOFOLLOW) < 0) {
		has_failed = errno != ENOENT;
		found->is_incomplete |= has_failed;
		return has_failed;
	}
	if (!S_ISDIR(st.st_mode))
		return false;
	note_change(found, ctime_ms(&st));
	has_failed = buf_append(&search.folders, top, strlen(top) + 1) < 0;
	for (size_t at = 0; at < search.folders.len && search.n_entries <= HIDDEN_ENTRIES_MAX;) {
		const char *next = (const char *)search.folders.data + at;

		at += strlen(next) + 1;
		snprintf(search.path, sizeof(search.path), "%s", next);
		has_failed |= list_folder(&search, below) < 0;
	}
	buf_deinit(&search.folders);
	/* The rest can have new files, so a dismissal lasts only until the next start. */
	if (search.n_entries > HIDDEN_ENTRIES_MAX)
		note_change(found, clock_now_ns() / NS_PER_MS);
	found->is_incomplete |= has_failed;
	return search.has_found || has_failed;
}

void hidden_files_find(int below, struct hidden_files *ret)
{
	*ret = (struct hidden_files){ .n = 0 };
	ret->in_files = search_top(ret, below, "files");
	ret->in_dot_files = search_top(ret, below, ".files");
}

void hidden_files_report(const struct hidden_files *hidden, const char *mountpoint,
			 struct problems *problems)
{
	char time[TIME_NAME_MAX] = "files", folder[sizeof("pinfs-hidden-") + TIME_NAME_MAX];

	if (!hidden->in_files && !hidden->in_dot_files)
		return;
	time_name_format(hidden->changed_ms / 1000 * 1000, time);
	snprintf(folder, sizeof(folder), "pinfs-hidden-%s", time);
	problems_add(problems, PROBLEM_FILES_HIDDEN, fact_number("files", hidden->n),
		     fact_flag("more", hidden->n > 1),
		     fact_flag("incomplete", hidden->is_incomplete),
		     fact_text("path", hidden->example), fact_text("mountpoint", mountpoint),
		     fact_flag("in_files", hidden->in_files),
		     fact_flag("in_dot_files", hidden->in_dot_files), fact_text("folder", folder));
	problems_set_period(problems, hidden->changed_ms, hidden->changed_ms);
}
