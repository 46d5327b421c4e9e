/*
 * Lists the times at which folders have changed, from which a user chooses the time of a rewind.
 * Only the store is read. The page asks compare.c about the files of the changes that are in view.
 *
 * Changes of different folders in quick succession form one step. A first pass over the history
 * finds the steps, and a second pass describes only those of the reply.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/options.h"
#include "http/web/files.h"
#include "http/web/web.h"
#include "store/versions/past.h"
#include "types/versions/time_name.h"
#include "util/order.h"

#define PAUSE_MS 500  /* A pause of this length separates two steps. */
#define STEPS_MAX 200 /* steps in one reply */
#define NAMED_MAX 50  /* folders that are described for one step */

/* The fields of a struct past_change that decide about its step. */
struct change_time {
	int64_t time_ms, previous_ms;
};

struct step_list {
	int64_t until_ms;
	struct buf times; /* a struct change_time for each change */
	/* The start of each listed step, and its object in the reply, the latest step first. */
	int64_t starts_ms[STEPS_MAX];
	json_t *steps;
	bool has_more;
};

static json_t *time_json(int64_t time_ms)
{
	char name[TIME_NAME_MAX];

	return time_name_format(time_ms, name) < 0 ? json_null() : json_string(name);
}

/* The metadata of a version can claim any time, also one that has no name. */
static bool is_wanted(const struct step_list *list, const struct past_change *change)
{
	return change->time_ms > 0 && change->time_ms <= list->until_ms;
}

/* ---- the steps ---- */

static int note_time(void *arg, const struct past_change *change)
{
	const struct change_time time = { change->time_ms, change->previous_ms };
	struct step_list *list = arg;

	return is_wanted(list, change) ? buf_append(&list->times, &time, sizeof(time)) : 0;
}

static int compare_latest_first(const void *a, const void *b)
{
	const struct change_time *first = a, *second = b;

	return int64_compare(&second->time_ms, &first->time_ms);
}

/* Returns how many of the @n @times, which begin with the latest, form one step. A step never has
 * two changes of one folder, so that the state between them can be chosen. */
static size_t measure_step(const struct change_time *times, size_t n)
{
	int64_t border_ms = INT64_MIN;
	size_t i = 0;

	do {
		if (times[i].previous_ms > border_ms)
			border_ms = times[i].previous_ms;
		i++;
	} while (i < n && times[i].time_ms > border_ms &&
		 times[i - 1].time_ms - times[i].time_ms < PAUSE_MS);
	return i;
}

static int find_steps(struct step_list *list)
{
	struct change_time *times = (void *)list->times.data;
	const size_t n = list->times.len / sizeof(*times);
	size_t at = 0;

	if (n > 0)
		qsort(times, n, sizeof(*times), compare_latest_first);
	for (size_t i = 0; i < STEPS_MAX && at < n; i++) {
		const size_t count = measure_step(times + at, n - at);
		const int64_t start_ms = times[at + count - 1].time_ms;
		json_t *step =
		    json_pack("{so,so,sI,s[]}", "time", time_json(start_ms), "before",
			      time_json(start_ms - 1), "count", (json_int_t)count, "folders");

		if (json_array_append_new(list->steps, step) < 0)
			return -ENOMEM;
		list->starts_ms[i] = start_ms;
		at += count;
	}
	list->has_more = at < n;
	return 0;
}

/* ---- their folders ---- */

static json_t *describe_change(const struct past_change *change)
{
	static const char *const kinds[] = {
		[PAST_ADDED] = "added",       [PAST_OLDEST] = "oldest",
		[PAST_CHANGED] = "changed",   [PAST_REMOVED] = "removed",
		[PAST_SET_BACK] = "set_back", [PAST_RESTORED] = "restored",
	};
	char name[NAME_FOLDER_MAX + 1], machine[128] = "";

	name_shown(change->folder, strlen(change->folder), name);
	/* A version names the machine that has stored it, not one that removes or restores it. */
	if (change->kind == PAST_ADDED || change->kind == PAST_CHANGED)
		version_info_host(change->pin, machine, sizeof(machine));
	return json_pack("{so,ss,ss,ss,so,so,sI,sI}", "name", files_escape(name), "change",
			 kinds[change->kind], "machine", machine, "cid",
			 cid_text(&change->pin->cid).s, "before", time_json(change->time_ms - 1),
			 "after", time_json(change->complete_ms), "size_before",
			 (json_int_t)change->size_before, "size", (json_int_t)change->size);
}

static int add_to_step(void *arg, const struct past_change *change)
{
	const struct step_list *list = arg;
	const size_t n = json_array_size(list->steps);
	json_t *folders;
	size_t i = 0;

	while (i < n && list->starts_ms[i] > change->time_ms)
		i++;
	if (i == n || !is_wanted(list, change))
		return 0;
	folders = json_object_get(json_array_get(list->steps, i), "folders");
	if (json_array_size(folders) == NAMED_MAX)
		return 0;
	return json_array_append_new(folders, describe_change(change)) < 0 ? -ENOMEM : 0;
}

static int read_steps(struct job *job, struct step_list *list)
{
	const atomic_bool *abort = &job->client.is_interrupted;
	struct store_txn *txn;
	int r = store_read(cluster_store(job->cluster), &txn);

	if (r < 0)
		return r;
	r = past_changes(txn, abort, note_time, list);
	if (r < 0)
		goto out;
	r = find_steps(list);
	if (r < 0)
		goto out;
	r = past_changes(txn, abort, add_to_step, list);
out:
	store_read_end(txn);
	return r;
}

static int reply_times(struct job *job)
{
	struct step_list list = { .times = BUF_INIT(0) };
	int r = files_read_rewind_time(job, "until", "9999-12-31", &list.until_ms);

	if (r < 0)
		return r;
	list.steps = json_array();
	r = read_steps(job, &list);
	if (r == 0)
		r = job_reply_value(
		    job, json_pack("{sO,sb}", "times", list.steps, "more", list.has_more));
	json_decref(list.steps);
	buf_deinit(&list.times);
	return r;
}

void web_get_rewind_times(struct http_request *rq)
{
	job_start(rq, reply_times);
}
