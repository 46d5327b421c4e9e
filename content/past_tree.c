#include "content/past_tree.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "content/internal.h"
#include "content/scheduler.h"
#include "content/task.h"
#include "content/threads.h"
#include "store/versions/gone.h"
#include "store/versions/past.h"
#include "types/versions/time_name.h"
#include "types/versions/version_info.h"
#include "util/clock.h"

#define DUMP_SUFFIX ".json"
#define VANISHED_SUFFIX ".vanished.json"

/* Returns the length of @name without @suffix, or its whole length if it has another end. */
static size_t length_without(const char *name, const char *suffix)
{
	const size_t n = strlen(name), n_suffix = strlen(suffix);

	return n > n_suffix && strcmp(name + n - n_suffix, suffix) == 0 ? n - n_suffix : n;
}

static bool is_vanished_dump(const char *name)
{
	return name[length_without(name, VANISHED_SUFFIX)] != '\0';
}

/* Sets @ret_ms to the time in the name of an entry of ~versions, and returns its role. */
static enum node_role parse_entry(const char *name, int64_t *ret_ms)
{
	const size_t n =
	    length_without(name, is_vanished_dump(name) ? VANISHED_SUFFIX : DUMP_SUFFIX);

	if (time_name_parse(name, n, ret_ms) < 0)
		return NODE_PLAIN;
	return name[n] != '\0' ? NODE_PAST_DUMP : NODE_PAST_STATE;
}

enum node_role past_tree_role(const char *name)
{
	int64_t time_ms;

	return parse_entry(name, &time_ms);
}

/* ---- the folders at one time ---- */

/* Describes @pin, and writes the name under which it appears. */
static void show_version(const char *folder, const struct pin *pin, bool is_first,
			 char ret_name[NAME_MAX + 1], struct named_pin *ret)
{
	struct version_info info;

	version_info_read(pin, &info);
	name_shown(folder, strlen(folder), ret_name);
	if (!is_first)
		name_add_suffix(ret_name, &pin->cid);
	*ret = (struct named_pin){ .time_ns =
				       clock_ns_of(info.untimed ? info.untimed : info.stored, 0) };
	cid_copy(&ret->cid, &pin->cid);
}

struct search {
	const char *name;
	struct named_pin *ret;
};

static int match_version(void *arg, const char *folder, const struct pin *pin, bool is_first)
{
	const struct search *search = arg;
	char name[NAME_MAX + 1];

	show_version(folder, pin, is_first, name, search->ret);
	return strcmp(name, search->name) == 0;
}

/* Searches the versions of the name that files/ shows as the first @n bytes of search->name. */
static int search_name(const struct store_txn *txn, int64_t time_ms, size_t n,
		       struct search *search)
{
	char shown[NAME_MAX + 1], name[NAME_MAX + 1], folder[NAME_FOLDER_MAX + 1];

	snprintf(shown, sizeof(shown), "%.*s", (int)n, search->name);
	name_folder(name, name_of_shown(shown, name), folder);
	return past_each_of(txn, folder, time_ms, match_version, search);
}

int past_tree_find(struct content *content, const char *time, const char *name,
		   struct named_pin *ret)
{
	const char *suffix = strrchr(name, '~');
	struct search search = { name, ret };
	struct store_txn *txn;
	int64_t time_ms;
	int r = parse_entry(time, &time_ms) == NODE_PAST_STATE ? store_read(content->store, &txn)
							       : -ENOENT;

	if (r < 0)
		return r;
	r = search_name(txn, time_ms, strlen(name), &search);
	if (r == 0 && suffix)
		r = search_name(txn, time_ms, (size_t)(suffix - name), &search);
	store_read_end(txn);
	if (r < 0)
		return r;
	return r == 1 ? 0 : -ENOENT;
}

/* ---- listings and dumps: a thread of their own ---- */

static int list_version(void *arg, const char *folder, const struct pin *pin, bool is_first)
{
	struct folder_listing *listing = arg;
	char name[NAME_MAX + 1];
	struct named_pin shown;

	show_version(folder, pin, is_first, name, &shown);
	return listing_add(listing, &listing->entries,
			   (struct listing_entry){ .cid_len = shown.cid.len,
						   .name_len = (uint16_t)strlen(name),
						   .pin_ns = shown.time_ns },
			   shown.cid.bytes, name);
}

/* Adds the folder and the dump of one time. */
static int list_time(struct folder_listing *listing, int64_t time_ms)
{
	char name[TIME_NAME_MAX + sizeof(DUMP_SUFFIX)];
	struct listing_entry entry = { .type = S_IFDIR };
	int r;

	if (time_name_format(time_ms, name) < 0)
		return 0;
	entry.name_len = (uint16_t)strlen(name);
	r = listing_add(listing, &listing->entries, entry, NULL, name);
	entry = (struct listing_entry){ .name_len = (uint16_t)strlen(strcat(name, DUMP_SUFFIX)),
					.type = S_IFREG };
	return r < 0 ? r : listing_add(listing, &listing->entries, entry, NULL, name);
}

static int list_times(const struct store_txn *txn, const atomic_bool *abort,
		      struct folder_listing *listing)
{
	struct buf all = BUF_INIT(0);
	int r = past_times(txn, clock_now_ns() / NS_PER_MS, abort, &all);
	const int64_t *times = (const void *)all.data;

	for (size_t i = 0; r == 0 && i < all.len / sizeof(*times); i++)
		r = list_time(listing, times[i]);
	buf_deinit(&all);
	return r;
}

static int read_past(struct content *content, struct past_reading *reading)
{
	struct store_txn *txn;
	int r = store_read(content->store, &txn);

	if (r < 0)
		return r;
	if (reading->role == NODE_PAST)
		r = list_times(txn, &content->stopping, &reading->listing);
	else if (reading->role == NODE_PAST_STATE)
		r = past_each(txn, reading->time_ms, &content->stopping, list_version,
			      &reading->listing);
	else if (reading->is_of_vanished)
		r = gone_dump(txn, reading->time_ms, &content->stopping, NULL, NULL, &reading->dump,
			      &reading->error);
	else
		r = past_dump(txn, reading->time_ms, &content->stopping, &reading->dump);
	store_read_end(txn);
	return r;
}

static void run_reading(void *arg)
{
	struct content_task *task = arg;
	struct past_reading *reading = task->progress.past;

	reading->result = read_past(task->content, reading);
	task_resume_and_end_thread(task);
}

/* Reads the entry @name of ~versions, or that folder itself for NULL, into task->progress.past.
 * Returns 0, CONTENT_WAIT or -errno. */
static int await_reading(struct content_task *task, const char *name)
{
	struct past_reading *reading = task->progress.past;
	int r = task_may_wait(task);

	if (r < 0)
		return r;
	if (reading && reading->result == -ENODATA)
		return err_set(&task->error, reading->result, "%s", reading->error.msg);
	if (reading && reading->result < 0)
		return err_sys(&task->error, reading->result, "cannot read the history of files/");
	if (reading)
		return 0;
	reading = calloc(1, sizeof(*reading));
	if (!reading)
		return -ENOMEM;
	reading->role = name ? parse_entry(name, &reading->time_ms) : NODE_PAST;
	reading->is_of_vanished = name && is_vanished_dump(name);
	reading->dump.folder = store_folder(task->content->store);
	task->progress.past = reading;
	r = thread_start(task->content, run_reading, task);
	return r < 0 ? r : CONTENT_WAIT;
}

int past_tree_list(struct content_task *task, const char *time, struct folder_listing *listing)
{
	const int r = await_reading(task, time);

	if (r != 0)
		return r;
	listing_deinit(listing);
	*listing = task->progress.past->listing;
	task->progress.past->listing = (struct folder_listing){ .blocks_read = 0 };
	return 0;
}

int past_tree_open_dump(struct content_task *task, const struct node *node, struct spool *ret)
{
	const int r = await_reading(task, node->name);

	if (r != 0)
		return r;
	*ret = task->progress.past->dump;
	task->progress.past->dump = (struct spool){ .len = 0 };
	spool_seal(ret);
	return 0;
}
