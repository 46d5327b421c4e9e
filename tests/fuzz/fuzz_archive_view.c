/*
 * The view of any blocks as a snapshot: each call ends with a documented error and its message,
 * each listed name is valid on Linux, and a listing, the attributes and the reads of an entry
 * agree. archive_input.h describes the input, whose selection is a further path to visit.
 */
#include <errno.h>
#include <stdlib.h>

#include "archive/view/view.h"
#include "tests/fuzz/archive_input.h"
#include "types/unixfs_names.h"
#include "util/path.h"

/* A few blocks can describe a vast tree. */
#define VISITS_MAX 100
#define READ_BYTES 300

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static struct archive_view *view;
static struct err error;
static struct archive_view_node queue[VISITS_MAX];
static size_t n_queued;

static void require(bool holds)
{
	if (!holds)
		abort();
}

/* Checks that @r is no error, damage, or the error @other. */
static int checked(int r, int other)
{
	require(r >= 0 || (r == error.code && (r == -EIO || r == other)));
	error.code = 0;
	return r;
}

static int add_name(void *names, const char *name, mode_t type)
{
	require(unixfs_name_fits(name, strlen(name)));
	require(buf_printf(names, "%c%s%c", '0' + (type >> 12), name, '\0') == 0);
	return 0;
}

static void visit_folder(const struct archive_view_node *folder)
{
	struct buf names = BUF_INIT(0), rest = BUF_INIT(0);
	const int r = checked(archive_view_list(view, folder, 0, add_name, &names, &error), 0);
	const size_t skipped = names.len > 0 ? strlen((const char *)names.data) + 1 : 0;

	require(checked(archive_view_list(view, folder, 1, add_name, &rest, &error), 0) == r);
	require(rest.len == names.len - skipped);
	buf_each_text (name, &names) {
		const mode_t type = (mode_t)(name[0] - '0') << 12;
		struct archive_view_node *node = &queue[n_queued];
		struct archive_view_stat stat;

		if (n_queued == VISITS_MAX)
			break;
		/* An entry can be in the wrong shard. */
		if (checked(archive_view_lookup(view, folder, name + 1, node, &error),
			    cid_defined(&folder->cid) ? -ENOENT : 0) < 0)
			continue;
		n_queued++;
		/* A repeated name can stand for another entry, and a link can be too large. */
		if (checked(archive_view_stat(view, node, &stat, &error), 0) == 0 &&
		    folder->kind != ARCHIVE_VIEW_CONTENT && folder->kind != ARCHIVE_VIEW_FILES)
			require(type == 0 || type == (stat.mode & S_IFMT));
	}
	buf_deinit(&names);
	buf_deinit(&rest);
}

static void read_at(const struct archive_view_node *file, uint64_t size, uint64_t offset)
{
	char bytes[READ_BYTES];
	const int r = checked(archive_view_read(view, file, offset, bytes, READ_BYTES, &error), 0);

	require(r < 0 || r == (size - offset < READ_BYTES ? (int)(size - offset) : READ_BYTES));
}

static void visit(const struct archive_view_node *node)
{
	struct archive_view_stat stat;
	char target[PATH_MAX];
	int r;

	if (checked(archive_view_stat(view, node, &stat, &error), 0) < 0)
		return;
	require(stat.size <= INT64_MAX);
	if (S_ISDIR(stat.mode)) {
		visit_folder(node);
	} else if (S_ISLNK(stat.mode)) {
		r = checked(archive_view_readlink(view, node, target, &error), 0);
		require(r < 0 || ((uint64_t)r == stat.size && strlen(target) == stat.size));
	} else {
		read_at(node, stat.size, stat.size / 2);
		read_at(node, stat.size, 0);
		read_at(node, stat.size, stat.size);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	const struct archive_view_options opt = { crafted_folder(), crafted_folder() };
	struct buf path = write_archive(data, n);

	require(archive_view_new(&opt, &view, NULL) == 0 && archive_view_open(view, NULL) == 0);
	queue[0] = (struct archive_view_node){ .kind = ARCHIVE_VIEW_ROOT };
	n_queued = 1;
	if (buf_terminate(&path) == 0 &&
	    archive_view_find(view, path_in(CRAFTED_SNAPSHOT, (const char *)path.data).s, &queue[1],
			      NULL) == 0)
		n_queued++;
	for (size_t i = 0; i < n_queued; i++)
		visit(&queue[i]);
	archive_view_free(view);
	buf_deinit(&path);
	return 0;
}
