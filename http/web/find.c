/* Searches the names below a folder of files/. */
#include <errno.h>
#include <string.h>

#include "http/web/files.h"
#include "http/web/web.h"
#include "util/clock.h"
#include "util/fold.h"
#include "util/timer.h"

#define FOUND_MAX 200
#define SEARCH_MS timer_ms("web_search", 10000)

struct search {
	struct client_walk walk;
	struct buf text, name; /* the wanted text and the name at hand, both folded */
	json_t *found;
	json_int_t searched, skipped;
	const char *stopped; /* the limit that was reached, or NULL */
};

static int fold(struct buf *ret, const char *text)
{
	int r;

	buf_reset(ret);
	r = fold_text(ret, text, strlen(text));
	return r < 0 ? r : buf_terminate(ret);
}

/* Lists the entry at which the walk is if its name matches, and enters it if it is a folder. */
static int visit(struct job *job, struct search *search)
{
	struct client_walk *walk = &search->walk;
	const int r = walk->path.len < PATH_MAX ? fold(&search->name, walk->name) : -ENAMETOOLONG;

	if (r < 0)
		return r;
	search->searched++;
	if (strstr((const char *)search->name.data, (const char *)search->text.data)) {
		json_t *object;

		if (json_array_size(search->found) == FOUND_MAX) {
			search->stopped = "results";
			return 0;
		}
		object = files_describe(job, &walk->entry);
		if (json_array_append_new(search->found, object) < 0 ||
		    json_object_set_new(object, "name",
					files_escape((const char *)walk->path.data)) < 0)
			return -ENOMEM;
	}
	return S_ISDIR(walk->entry.mode) ? client_walk_enter(&job->client, walk, &walk->entry) : 0;
}

static int search_below(struct job *job, const struct client_entry *folder, struct search *search)
{
	const int64_t until_ms = clock_mono_ms() + SEARCH_MS;
	int r = client_walk_enter(&job->client, &search->walk, folder);

	while (r >= 0 && !search->stopped) {
		r = client_walk_next(&job->client, &search->walk);
		if (r == CLIENT_END)
			break;
		if (r == CLIENT_ENTRY)
			r = visit(job, search);
		if (files_is_gap(r)) {
			search->skipped++;
			r = 0;
		}
		if (!search->stopped && clock_mono_ms() >= until_ms)
			search->stopped = "time";
	}
	client_walk_end(&job->client, &search->walk);
	return r < 0 ? r : 0;
}

static int reply_found(struct job *job)
{
	struct search search = { .walk.wait = CLIENT_GUESS, .found = json_array() };
	struct buf path = BUF_INIT(0);
	struct client_entry folder;
	int r = fold(&search.text, http_query_given(&job->query, "text", ""));

	if (r == 0 && search.text.len == 0)
		r = err_set(&job->client.error, -EINVAL,
			    "The text to search for is empty. Give a part of a name.");
	if (r < 0)
		goto out;
	r = files_read_path(job, "path", &path);
	if (r < 0)
		goto out;
	r = files_find_folder(job, (const char *)path.data, &folder);
	if (r < 0)
		goto out;
	r = search_below(job, &folder, &search);
	if (r < 0)
		goto out;
	r = job_reply_value(job, json_pack("{sO,sI,sI,ss*}", "found", search.found, "searched",
					   search.searched, "skipped", search.skipped, "stopped",
					   search.stopped));
out:
	json_decref(search.found);
	buf_deinit(&search.text);
	buf_deinit(&search.name);
	buf_deinit(&path);
	return r;
}

void web_get_search(struct http_request *rq)
{
	job_start(rq, reply_found);
}
