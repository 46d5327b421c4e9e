/*
 * Any blocks as a snapshot, with its info.json, its dump and its content: a check and a prune end
 * with a documented error and a valid result, and a prune leaves an archive that it accepts again.
 * archive_input.h describes the input.
 */
#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <unistd.h>

#include "archive/disk/check.h"
#include "archive/disk/prune.h"
#include "tests/fuzz/archive_input.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

/* Syncs would take most of the time. */
int fsync(int fd)
{
	return 0;
}

static int run(enum archive_command command, const char *line)
{
	const struct archive_job_options opt = { command, line, NULL, crafted_folder() };
	struct buf text = BUF_INIT(0);
	struct err e = { .code = 0 };
	struct archive_job *job;
	json_t *result;
	int r = archive_job_new(&opt, &job, NULL);

	if (r < 0)
		return r;
	r = command == ARCHIVE_CHECK ? archive_check_run(job, &e) : archive_prune_run(job, &e);
	if (r != 0 && (r != e.code || (r != -EIO && r != -EINVAL && r != -ENOENT)))
		abort();
	archive_job_end(job, r, &e);
	archive_job_render(job, &text);
	result = json_loadb((const char *)text.data, text.len, JSON_ALLOW_NUL, NULL);
	if (!result)
		abort();
	json_decref(result);
	buf_deinit(&text);
	archive_job_unref(job);
	return r;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	const char *folder = crafted_folder();
	struct buf selection = write_archive(data, n);
	bool is_pruned;

	if (selection.len > 0 && buf_terminate(&selection) == 0)
		run(ARCHIVE_CHECK,
		    path_in(path_in(folder, CRAFTED_SNAPSHOT).s, (const char *)selection.data).s);
	else
		run(ARCHIVE_CHECK, folder);
	is_pruned = run(ARCHIVE_PRUNE, folder) == 0;
	if (is_pruned && run(ARCHIVE_PRUNE, folder) < 0)
		abort();
	buf_deinit(&selection);
	return 0;
}
