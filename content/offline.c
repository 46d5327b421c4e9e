#include "content/offline.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/internal.h"
#include "content/segments.h"
#include "ipfs/kubo_disk.h"

#define LOG_AREA "files"
#include "util/log.h"

/* ---- a log that is never written ---- */

/* Drops the records of repairs, so that they change only the map. Users change nothing, because
 * task_may_change refuses that. */
static int write_nothing(void *arg, uint32_t segment, enum redo_file file, uint64_t at,
			 const void *data, size_t n)
{
	return file == REDO_DATA ? -EROFS : 0;
}

static int truncate_nothing(void *arg, uint32_t segment, enum redo_file file, uint64_t size)
{
	return 0;
}

static int sync_nothing(void *arg, uint32_t segment)
{
	return 0;
}

static int remove_nothing(void *arg, uint32_t segment, enum redo_file file)
{
	return 0;
}

static void keep_nothing(void *arg, uint32_t segment)
{
}

static bool drop_nothing(void *arg)
{
	return false;
}

/* Does what a publisher does after a normal start: it compares the bytes of files with their
 * checksums. */
static int verify_log(struct overlay *overlay)
{
	struct buf damaged = BUF_INIT(0);
	int r = 0;

	for (size_t i = 0; r == 0 && i < overlay->log.n_segments; i++)
		if (overlay->log.segments[i].live > 0)
			r = redo_verify(&overlay->log, overlay->log.segments[i].number, &damaged);
	if (r == 0)
		r = overlay_end_check(overlay, (const struct redo_range *)(void *)damaged.data,
				      damaged.len / sizeof(struct redo_range));
	buf_deinit(&damaged);
	return r;
}

/* Gives each name a failed attempt that is never out of date, so that no task waits for a
 * version. */
static int fail_changes(struct overlay *overlay)
{
	list_each_entry (struct change, change, &overlay->changes.all, link) {
		change->error = malloc(sizeof(*change->error));
		if (!change->error)
			return -ENOMEM;
		change->status =
		    err_set(change->error, -EROFS, "this peer runs offline (option offline)");
		change->tried_ms = INT64_MAX;
	}
	return 0;
}

static int replay_log(struct content *content, struct err *e)
{
	int r = segments_open(&content->segments, false, e);

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	r = overlay_recover(&content->overlay, e);
	if (r < 0)
		return r;
	r = verify_log(&content->overlay);
	if (r == 0)
		r = fail_changes(&content->overlay);
	return r < 0 ? err_sys(e, r, "cannot read the log") : 0;
}

void offline_load_log(struct content *content)
{
	struct overlay *overlay = &content->overlay;
	struct err *problem = &content->offline.problem;
	struct err e = { 0 };
	const int r = replay_log(content, &e);

	overlay->error = NULL;
	if (r < 0) {
		err_set(problem, r, "files/ does not show the changes that are not stored: %s",
			e.msg);
		overlay_forget(overlay);
	} else if (overlay->was_damaged) {
		err_set(problem, -EIO,
			"the log of the changes in files/ is damaged, so some of them are missing, "
			"or are zeros: status/files names the files that are known to be affected");
	}
	overlay->log.synced =
	    UINT64_MAX; /* No thread syncs the log, so no task may wait for one. */
	if (problem->code < 0)
		log_warn("%s", problem->msg);
	atomic_store(&content->offline.has_problem, problem->code < 0);
}

void content_offline_problems(struct content *content, struct problems *problems)
{
	if (atomic_load(&content->offline.has_problem))
		problems_add(problems, PROBLEM_LOG_FAILED,
			     fact_text("reason", content->offline.problem.msg));
}

/* ---- blocks ---- */

int offline_read_block(const struct offline *offline, const struct cid *cid, uint8_t **ret,
		       size_t *ret_n, struct err *e)
{
	struct err failure = { 0 }, last;

	for (size_t i = 0; i < offline->n_repositories; i++) {
		const int r = kubo_disk_read(&offline->repositories[i], cid, ret, ret_n, &last);

		if (r == 0)
			return 0;
		if (r != -ENOENT && r != -ENOTDIR && failure.code != -EIO)
			failure = last;
	}
	if (failure.code == -EIO)
		return err_set(e, -EIO, "%s", failure.msg);
	if (failure.code < 0)
		return err_set(e, -ENETDOWN, "this peer runs offline, and %s", failure.msg);
	return err_set(e, -ENETDOWN,
		       "this peer runs offline, and the block %.100s is not in %.200s: set "
		       "IPFS_PATH if Kubo's repository is elsewhere, or start without -o offline",
		       cid_text(cid).s,
		       offline->n_repositories > 0 ? offline->repositories[0].s : "~/.ipfs");
}

void offline_init(struct content *content, const struct content_options *opt)
{
	struct offline *offline = &content->offline;

	offline->data_folder = content->segments.data_folder = opt->offline.data_folder;
	if (kubo_disk_default(&offline->repositories[0]))
		offline->n_repositories++;
	/* The home folder of another machine has both folders, as on a rescued disk. */
	if (opt->offline.config_folder)
		offline->repositories[offline->n_repositories++] =
		    path_in(opt->offline.config_folder, "../.ipfs");
	offline->disk = (struct redo_disk){ .list = segments_disk.list,
					    .read = segments_disk.read,
					    .write = write_nothing,
					    .truncate = truncate_nothing,
					    .sync = sync_nothing,
					    .remove = remove_nothing,
					    .keep = keep_nothing,
					    .free_bytes = segments_disk.free_bytes,
					    .drop_ballast = drop_nothing,
					    .is_read_only = true };
}
