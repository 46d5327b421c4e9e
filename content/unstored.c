#include "content/unstored.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "content/content.h"
#include "content/convert.h"
#include "content/internal.h"
#include "content/publish.h"
#include "content/segments.h"
#include "types/problem_text.h"
#include "util/clock.h"
#include "util/path.h"
#include "util/quote.h"
#include "util/timer.h"

#define LOG_AREA "files"
#include "util/log.h"

#define SHOW_MS 100 /* how long a status query waits for the lock */
/* A name appears in health/problems when storing it has failed or hung for this long. */
#define STUCK_MS timer_ms("files_stuck", 60000)
#define NAMED_MAX 10 /* the largest number of names or files that one report lists */

static int add_line(struct buf *out, const char *line)
{
	int r = quote_append(out, line);

	return r < 0 ? r : buf_byte(out, '\n');
}

static const char *const flaws[] = {
	[DRAFT_SOUND] = "is unfinished, because a write failed or pinfs ended before it was closed",
	[DRAFT_CUT] = "has been cut short, because a write to it failed",
	[DRAFT_DAMAGED] = "may lack changes, because the log of this peer was damaged",
	[DRAFT_BASELESS] =
	    "was changed in part, and cannot be stored until a machine with its old bytes returns",
};

int unstored_explain_draft(struct content *content, const struct inode *draft, struct err *e)
{
	struct buf path = BUF_INIT(0);
	const bool has_path = overlay_path(&content->overlay, draft, &path) == 0;

	err_set(e, draft->draft.flaw == DRAFT_CUT ? -ENOSPC : -EIO,
		"%.300s %s: write it again, store it as it is with touch, or remove it",
		has_path ? (const char *)path.data : draft->name, flaws[draft->draft.flaw]);
	buf_deinit(&path);
	return e->code;
}

/* ---- a follower ---- */

static int stop_at_draft(void *arg, const struct change *change, const struct inode *draft)
{
	return 1;
}

/* Returns whether this peer is a follower whose log has changes that it would have to pin. Such
 * changes date from before the peer became a follower, or were written before release 0.2.0. */
static bool is_stuck_follower(struct content *content)
{
	if (!content->cluster.is_follower)
		return false;
	list_each_entry (const struct change, change, &content->overlay.changes.all, link)
		if (!change_is_safe(change) &&
		    (!change_is_pinned(change) || change_is_dirty(change)))
			return true;
	return overlay_each_draft(&content->overlay, DRAFTS_UNFINISHED, stop_at_draft, NULL) != 0;
}

static void report_follower(struct content *content, struct problems *problems)
{
	if (is_stuck_follower(content))
		problems_add(
		    problems, PROBLEM_FOLLOWER_HAS_CHANGES,
		    fact_text("log", path_in(content->data_folder, "files/log").s),
		    fact_text("discarded_log", path_in(content->data_folder, "discarded-log").s));
}

static int add_follower_advice(struct content *content, struct buf *out)
{
	struct problems problems = { .n = 0 };
	int r;

	report_follower(content, &problems);
	r = problems_write_lines(&problems, out);
	problems_deinit(&problems);
	return r;
}

/* ---- status/files ---- */

static const char *error_of(const struct change *change)
{
	return change->error ? change->error->msg : strerror(-change->status);
}

static enum storing state_of(struct content *content, const struct change *change)
{
	if (change_is_safe(change))
		return change_is_written(&content->overlay, change) ? STORING_OPEN : STORING_DONE;
	if (change->status < 0)
		return STORING_FAILED;
	return change_is_pinned(change) && !change_is_dirty(change) ? STORING_COPYING
								    : STORING_PENDING;
}

enum storing unstored_describe(struct content *content, const char *name, char *out, size_t cap,
			       struct err *failure)
{
	static const char *const texts[] = {
		[STORING_DONE] = "",
		[STORING_OPEN] = "stored, but a program has a file open for writing",
		[STORING_PENDING] = "not stored yet",
		[STORING_COPYING] = "stored, but no peer has all of its content yet",
		[STORING_FAILED] = "not stored yet: ",
	};
	const struct change *change = change_find(&content->overlay, name);
	const enum storing state = change ? state_of(content, change) : STORING_DONE;

	snprintf(out, cap, "%s%s", texts[state], state == STORING_FAILED ? error_of(change) : "");
	if (state == STORING_FAILED)
		err_set(failure, change->status, "%s", error_of(change));
	return state;
}

/* The text of status/files while it is built. */
struct report {
	struct content *content;
	struct buf *out;
};

static int add_unfinished(void *arg, const struct change *change, const struct inode *draft)
{
	const struct report *report = arg;
	char line[NAME_MAX + sizeof(struct err) + 64];
	struct err e;

	unstored_explain_draft(report->content, draft, &e);
	snprintf(line, sizeof(line), "%s: not stored yet: %s", change->name, e.msg);
	return add_line(report->out, line);
}

/* A file that a program is writing from scratch. */
struct open_draft {
	const struct change *change;
	uint64_t number;
};

static int add_open_draft(void *drafts, const struct change *change, const struct inode *inode)
{
	const struct open_draft draft = { .change = change, .number = inode->number };

	return buf_append(drafts, &draft, sizeof(draft));
}

static int compare_changes(const void *a, const void *b)
{
	const struct open_draft *first = a, *second = b;

	return ((uintptr_t)first->change > (uintptr_t)second->change) -
	       ((uintptr_t)first->change < (uintptr_t)second->change);
}

/* Appends to @line which of the sorted @drafts the versions of @change leave out. */
static int add_left_out(const struct overlay *overlay, const struct change *change,
			const struct buf *drafts, struct buf *line)
{
	const struct open_draft *all = (const void *)drafts->data, key = { .change = change };
	const size_t n = drafts->len / sizeof(*all);
	const struct open_draft *first =
	    n > 0 ? bsearch(&key, all, n, sizeof(*all), compare_changes) : NULL;
	size_t count = 0;
	struct inode inode;
	int r = 0;

	if (!first)
		return 0;
	while (first > all && first[-1].change == change)
		first--;
	while (first + count < all + n && first[count].change == change)
		count++;
	for (size_t i = 0; r == 0 && i < count && i < NAMED_MAX; i++) {
		r = buf_str(line,
			    i > 0 ? ", " : "; its versions leave out what is being written to ");
		if (r == 0 && inode_find(overlay->log.map, ITEM_INODE, first[i].number, &inode))
			r = overlay_path(overlay, &inode, line);
	}
	return r == 0 && count > NAMED_MAX ? buf_printf(line, ", and %zu more", count - NAMED_MAX)
					   : r;
}

/* Appends to @line what @change is waiting for, unless the line has an error. */
static int add_cause(struct content *content, const struct change *change, struct buf *line)
{
	const struct content_cluster *cluster = &content->cluster;
	const size_t len = line->len;
	struct name_state state;
	int r;

	if (!cluster->explain_wait || change_is_safe(change) || change->status < 0)
		return 0;
	if (!change_is_pinned(change))
		return change->busy ? cluster->explain_wait(cluster->arg, NULL, line) : 0;
	if (!name_state_find(content->overlay.log.map, change->name, &state) ||
	    !cid_defined(&state.version))
		return 0;
	r = cluster->explain_wait(cluster->arg, &state.version, line);
	if (r == 0 && line->len == len && cluster->is_remote &&
	    cluster->is_remote(cluster->arg, &state.version))
		r = buf_str(line, "; " CONTENT_AWAITS_HOLDER);
	return r;
}

/* Appends the line of @change to @out, if there is something to report. */
static int add_name_line(struct content *content, const struct change *change,
			 const struct buf *drafts, struct buf *out)
{
	char state[sizeof(struct err) + 64];
	struct buf line = BUF_INIT(0);
	int r;

	if (unstored_describe(content, change->name, state, sizeof(state), NULL) == STORING_DONE)
		return 0;
	r = buf_printf(&line, "%s: %s", change->name, state);
	if (r == 0)
		r = add_left_out(&content->overlay, change, drafts, &line);
	if (r == 0)
		r = add_cause(content, change, &line);
	if (r == 0)
		r = buf_terminate(&line);
	if (r == 0)
		r = add_line(out, (const char *)line.data);
	buf_deinit(&line);
	return r;
}

static int add_name_lines(struct content *content, struct buf *out)
{
	struct buf drafts = BUF_INIT(0);
	int r = overlay_each_draft(&content->overlay, DRAFTS_IN_PROGRESS, add_open_draft, &drafts);

	if (drafts.len > 0)
		qsort(drafts.data, drafts.len / sizeof(struct open_draft),
		      sizeof(struct open_draft), compare_changes);
	list_each_entry (const struct change, change, &content->overlay.changes.all, link)
		if (r == 0)
			r = add_name_line(content, change, &drafts, out);
	buf_deinit(&drafts);
	return r;
}

static int add_progress(struct content *content, struct buf *out)
{
	int r = content->log.failure.code < 0 ? add_line(out, content->log.failure.msg) : 0;

	if (r == 0 && content->log.unconverted.code < 0)
		r = add_line(out, content->log.unconverted.msg);
	changes_sweep(&content->overlay);
	if (r == 0)
		r = add_follower_advice(content, out);
	if (r == 0)
		r = add_name_lines(content, out);
	return r < 0 ? r
		     : overlay_each_draft(&content->overlay, DRAFTS_UNFINISHED, add_unfinished,
					  &(struct report){ content, out });
}

int content_progress(struct content *content, struct buf *out)
{
	static const char busy[] = "not known at the moment: the disk of this peer is busy\n";
	const struct timespec until = clock_timespec(clock_now_ns() + SHOW_MS * NS_PER_MS);
	int r;

	if (pthread_mutex_timedlock(&content->lock, &until) != 0)
		return buf_str(out, busy);
	r = content->log.is_loaded ? add_progress(content, out) : buf_str(out, busy);
	pthread_mutex_unlock(&content->lock);
	return r;
}

bool content_has_unstored(struct content *content, const char *name)
{
	const struct timespec until = clock_timespec(clock_now_ns() + SHOW_MS * NS_PER_MS);
	const struct item *top;
	bool ret;

	if (pthread_mutex_timedlock(&content->lock, &until) != 0)
		return true;
	top = entry_find(content->overlay.log.map, OVERLAY_ROOT, name);
	ret = !content->log.is_loaded || (top && entry_of(top).child != 0);
	pthread_mutex_unlock(&content->lock);
	return ret;
}

bool content_is_resending(struct content *content)
{
	const struct timespec until = clock_timespec(clock_now_ns() + SHOW_MS * NS_PER_MS);
	bool ret;

	if (!content->data_folder)
		return false;
	if (pthread_mutex_timedlock(&content->lock, &until) != 0)
		return true;
	ret = !content->log.is_loaded;
	list_each_entry (const struct change, change, &content->overlay.changes.all, link)
		ret |=
		    change_has_version(change) && !change_has_blocks(change) && change->status == 0;
	pthread_mutex_unlock(&content->lock);
	return ret;
}

/* ---- health/problems ---- */

/* Returns why @change could not be stored for STUCK_MS, or NULL if it is not stuck. */
static const char *why_stuck(struct content *content, const struct change *change, int64_t now_ms)
{
	if (change_is_safe(change))
		return NULL;
	if (change->failing_ms && now_ms - change->failing_ms >= STUCK_MS)
		return error_of(change);
	return change->busy && now_ms - publish_progress_ms(content, change) >= STUCK_MS
		   ? "Kubo or the disk does not answer"
		   : NULL;
}

struct problem_search {
	struct content *content;
	struct problems *problems;
	int names; /* the number of affected names so far, including unlisted ones */
};

static int report_unfinished(void *arg, const struct change *change, const struct inode *draft)
{
	struct problem_search *search = arg;
	struct buf path = BUF_INIT(0);
	bool has_path;

	if (search->names++ >= NAMED_MAX)
		return 0;
	has_path = overlay_path(&search->content->overlay, draft, &path) == 0;
	problems_add(search->problems, PROBLEM_FILE_UNFINISHED,
		     fact_text("path", has_path ? (const char *)path.data : draft->name),
		     fact_text("reason", flaws[draft->draft.flaw]));
	buf_deinit(&path);
	return 0;
}

/* Reports damage to the redo log, until the user removes SEGMENTS_DAMAGED. */
static void report_damage(struct content *content, struct problems *problems)
{
	const struct path folder = path_in(content->data_folder, SEGMENTS_DAMAGED);
	const struct buf *files = &content->log.damaged; /* one path in each line */
	char path[PATH_MAX];

	content->log.is_damaged = content->log.is_damaged && !path_lacks(folder.s, ".");
	if (!content->log.is_damaged)
		return;
	problems_add(problems, PROBLEM_LOG_DAMAGED, fact_text("path", folder.s));
	for (size_t at = 0, named = 0; at < files->len && named < NAMED_MAX; named++) {
		const char *line = (const char *)files->data + at;
		const char *end = memchr(line, '\n', files->len - at);
		const size_t len = end ? (size_t)(end - line) : files->len - at;

		snprintf(path, sizeof(path), "%.*s", (int)len, line);
		problems_add_item(problems, fact_text("files", path));
		at += len + 1;
	}
}

static void report_failure(struct problem_search *search, enum problem_kind kind,
			   const struct err *failure)
{
	if (failure->code >= 0)
		return;
	search->names++;
	problems_add(search->problems, kind, fact_text("reason", failure->msg));
}

/* Returns the number of affected names, or -errno. */
static int add_problems(struct content *content, struct problems *problems)
{
	struct problem_search search = { content, problems, 0 };
	const int64_t now_ms = clock_mono_ms();

	report_damage(content, problems);
	report_follower(content, problems);
	report_failure(&search, PROBLEM_LOG_FAILED, &content->log.failure);
	report_failure(&search, PROBLEM_CHANGES_UNCONVERTED, &content->log.unconverted);
	list_each_entry (const struct change, change, &content->overlay.changes.all, link) {
		const char *why = why_stuck(content, change, now_ms);

		if (why && search.names++ < NAMED_MAX)
			problems_add(problems, PROBLEM_FOLDER_UNSTORED,
				     fact_text("name", change->name), fact_text("reason", why),
				     fact_flag("lacks_space", store_lacks_space(change->status)));
	}
	problems_fail(problems, overlay_each_draft(&content->overlay, DRAFTS_UNFINISHED,
						   report_unfinished, &search));
	if (search.names > NAMED_MAX)
		problems_add(problems, PROBLEM_MORE_UNSTORED,
			     fact_number("name_count", search.names - NAMED_MAX));
	return problems->status < 0 ? problems->status : search.names;
}

int content_problems(struct content *content, struct problems *problems)
{
	int r;

	if (!content->data_folder)
		return -EROFS;
	if (pthread_mutex_trylock(&content->lock) != 0)
		return -EAGAIN;
	r = content->log.is_loaded ? add_problems(content, problems) : -EAGAIN;
	pthread_mutex_unlock(&content->lock);
	return r;
}

/* ---- shutdown ---- */

bool content_drain(struct content *content, int64_t began_ms)
{
	struct overlay *overlay = &content->overlay;
	bool done;

	if (pthread_mutex_trylock(&content->lock) != 0)
		return false;
	done = content->log.is_loaded;
	overlay->error = NULL;
	list_each_entry (struct change, change, &overlay->changes.all, link)
		if (change_await(overlay, change, redo_next(&overlay->log), began_ms) ==
		    OVERLAY_WAIT)
			done = false;
	if (!done)
		publish_wake(content);
	pthread_mutex_unlock(&content->lock);
	return done;
}

static int log_unfinished(void *arg, const struct change *change, const struct inode *draft)
{
	struct err e;

	if (unstored_explain_draft(arg, draft, &e) < 0)
		log_warn("files/%s", e.msg);
	return 0;
}

void unstored_end(struct content *content)
{
	list_each_entry (const struct change, change, &content->overlay.changes.all, link)
		if (!change_is_safe(change))
			log_warn(
			    "files/%s is not stored in the cluster%s%s. Its changes are only in "
			    "%s/files, and the next start stores them",
			    change->name, change->status < 0 ? ": " : "",
			    change->status < 0 ? error_of(change) : "", content->data_folder);
	overlay_each_draft(&content->overlay, DRAFTS_UNFINISHED, log_unfinished, content);
}

/* ---- a data folder, whether its peer runs or not ---- */

static int add_name(void *arg, const char *name, const struct cid *base)
{
	return buf_append(arg, name, strlen(name) + 1);
}

static int add_base(void *arg, const char *name, const struct cid *base)
{
	return cid_defined(base) ? buf_append(arg, base, sizeof(*base)) : 0;
}

/* Calls @each with each unstored top-level name and its base. With @origins, calls it a second time
 * with the pin to which the name's inodes refer, if that differs from the base. */
static int each_unstored(const char *data_folder, bool origins,
			 int (*each)(void *arg, const char *name, const struct cid *base),
			 void *arg)
{
	struct segments segments;
	struct map *names = NULL;
	int r;

	segments_init(&segments, data_folder);
	r = segments_open(&segments, false, NULL);
	if (r == 0)
		r = redo_read_names(&segments_disk, &segments, &names);
	segments_close(&segments);
	map_each_of_kind (item, names, ITEM_NAME) {
		struct name_state state = { .changed = 0 };

		name_state_of(item, &state);
		if (r == 0 && name_state_is_unstored(&state))
			r = each(arg, item->name, &state.base);
		if (r == 0 && name_state_is_unstored(&state) && origins &&
		    !cid_equal(&state.base, &state.origin))
			r = each(arg, item->name, &state.origin);
	}
	map_release(names);
	return r < 0 && r != -ENOENT ? r : convert_each_copy(data_folder, each, arg);
}

int content_unstored_names(const char *data_folder, struct buf *ret)
{
	return each_unstored(data_folder, false, add_name, ret);
}

int content_unstored_bases(const char *data_folder, struct buf *ret)
{
	return each_unstored(data_folder, true, add_base, ret);
}
