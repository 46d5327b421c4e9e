/*
 * Searches the names below a folder of files/. A name matches if it contains each word of the text.
 * If too many names match, the search prefers names that contain the text in one piece.
 */
#include <errno.h>
#include <string.h>

#include "http/web/files.h"
#include "http/web/web.h"
#include "util/clock.h"
#include "util/fold.h"
#include "util/timer.h"

#define FOUND_MAX 200
#define SPACES " \t\r\n"
#define SEARCH_MS timer_ms("web_search", 10000)

struct search {
	struct client_walk walk;
	struct buf text, name; /* the wanted text and the name at hand, both folded */
	json_t *found;         /* the entries whose names contain the text in one piece */
	json_t *scattered;     /* the other matches; both lists together have at most FOUND_MAX */
	bool has_more;         /* A match was left out. */
	json_int_t searched, skipped;
	const char *stopped; /* the limit that was reached, or NULL */
};

int files_fold(struct buf *ret, const char *text)
{
	int r;

	buf_reset(ret);
	r = fold_text(ret, text, strlen(text));
	return r < 0 ? r : buf_terminate(ret);
}

bool files_has_all_words(const struct buf *name, const char *text)
{
	size_t n = 0;

	for (text += strspn(text, SPACES); *text; text += n + strspn(text + n, SPACES)) {
		n = strcspn(text, SPACES);
		if (!memmem(name->data, name->len, text, n))
			return false;
	}
	return n > 0;
}

/* Lists the entry at which the walk is, if there is room for it. */
static int add_match(struct job *job, struct search *search, bool is_in_one_piece)
{
	const size_t n_scattered = json_array_size(search->scattered);
	json_t *object;

	if (json_array_size(search->found) + n_scattered == FOUND_MAX) {
		search->has_more = true;
		if (n_scattered == 0)
			search->stopped = "results";
		if (n_scattered == 0 || !is_in_one_piece)
			return 0;
		json_array_remove(search->scattered, n_scattered - 1);
	}
	object = files_describe(job, &search->walk.entry);
	if (json_array_append_new(is_in_one_piece ? search->found : search->scattered, object) <
		0 ||
	    json_object_set_new(object, "name",
				files_escape((const char *)search->walk.path.data)) < 0)
		return -ENOMEM;
	return 0;
}

/* Lists the entry at which the walk is if its name matches, and enters it if it is a folder. */
static int visit(struct job *job, struct search *search)
{
	struct client_walk *walk = &search->walk;
	const char *text = (const char *)search->text.data;
	int r = walk->path.len < PATH_MAX ? files_fold(&search->name, walk->name) : -ENAMETOOLONG;

	if (r < 0)
		return r;
	search->searched++;
	if (strstr((const char *)search->name.data, text))
		r = add_match(job, search, true);
	else if (files_has_all_words(&search->name, text))
		r = add_match(job, search, false);
	if (r < 0 || search->stopped)
		return r;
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
	if (r < 0)
		return r;
	if (search->has_more && !search->stopped)
		search->stopped = "results";
	return json_array_extend(search->found, search->scattered) < 0 ? -ENOMEM : 0;
}

static int reply_found(struct job *job)
{
	struct search search = { .walk.wait = CLIENT_GUESS,
				 .found = json_array(),
				 .scattered = json_array() };
	struct buf path = BUF_INIT(0);
	struct client_entry folder;
	int r = files_fold(&search.text, http_query_given(&job->query, "text", ""));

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
	json_decref(search.scattered);
	buf_deinit(&search.text);
	buf_deinit(&search.name);
	buf_deinit(&path);
	return r;
}

void web_get_search(struct http_request *rq)
{
	job_start(rq, reply_found);
}
