/* Lists what can be restored: the earlier states of a path, and the names that were removed. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/options.h"
#include "http/web/files.h"
#include "http/web/web.h"
#include "store/pinset.h"
#include "types/byte_map.h"
#include "types/name.h"
#include "types/versions/version_info.h"
#include "util/clock.h"

#define REMOVED_NAMES_MAX 1000
/* After this time, the search stops waiting for versions whose content is missing. */
#define SEARCH_MS 20000

/* ---- GET /web/files/history ---- */

/* The versions are visited from the newest to the oldest. Consecutive versions in which the path
 * has the same CID form one state. */
struct history {
	json_t *states;
	json_t *last;    /* state in the version visited last; NULL if the path is absent there */
	struct cid cid;  /* CID of @last, if it has one */
	int64_t expires; /* latest expiry time of the versions that contain @last */
	bool last_is_present;
};

static int begin_state(struct history *history, json_t *state, const struct cid *cid)
{
	history->last = state;
	history->last_is_present = false;
	history->expires = INT64_MIN;
	cid_copy(&history->cid, cid);
	return json_array_append_new(history->states, state) < 0 ? -ENOMEM : 0;
}

static int add_present(struct job *job, struct history *history, const char *path, const char *top)
{
	struct files_version version;
	struct client_entry entry;
	struct client_top state;
	int r = client_find(&job->client, NULL, path, CLIENT_GUESS, &entry);

	if (r < 0)
		return r == -EACCES || r == -EINTR ? r : 0;
	r = begin_state(history, files_describe(job, &entry), &entry.cid);
	if (r == 0)
		r = client_describe_top(&job->client, top, &state);
	if (r < 0)
		return r;
	history->last_is_present = true;
	json_object_set_new(history->last, "path", files_escape(path));
	json_object_set_new(history->last, "present", json_true());
	if (cid_defined(&entry.cid) && cid_defined(&state.pin) &&
	    files_read_version(job, &state.pin, &version) == 0) {
		files_set_version(history->last, &version);
		if (strcmp(path, top) == 0 && S_ISDIR(entry.mode) && version.info.size > 0)
			json_object_set_new(history->last, "size",
					    json_integer((json_int_t)version.info.size));
	}
	return 0;
}

/* @path is the path in the earlier version. @is_top is true if it names the whole version. */
static int add_earlier(struct job *job, struct history *history, const char *path, bool is_top,
		       const struct files_version *version)
{
	static const struct cid none = { .len = 0 };
	struct client_entry entry;
	int r = client_find(&job->client, NULL, path, CLIENT_GUESS, &entry);

	if (r == -ENOENT || r == -ENOTDIR || r == -EACCES) {
		history->last = NULL;
		return 0;
	}
	if (r == -ETIMEDOUT || r == -ENODATA)
		r = begin_state(history, json_pack("{ss,sb}", "type", "file", "unavailable", true),
				&none);
	else if (r == 0 && !(history->last && cid_equal(&history->cid, &entry.cid)))
		r = begin_state(history, files_describe(job, &entry), &entry.cid);
	if (r < 0)
		return r;
	json_object_del(history->last, "machine");
	files_set_version(history->last, version);
	if (history->last_is_present || version->expires <= history->expires)
		return 0;
	history->expires = version->expires;
	json_object_del(history->last, "kept_until");
	files_set_time(history->last, "kept_until", version->expires);
	if (is_top && !json_object_get(history->last, "size") && version->info.size > 0)
		json_object_set_new(history->last, "size",
				    json_integer((json_int_t)version->info.size));
	return json_object_set_new(history->last, "path", files_escape(path)) < 0 ? -ENOMEM : 0;
}

/* @rest follows the top-level name in the path. Returns 1 if older versions were left out. */
static int add_versions(struct job *job, struct history *history, const char *top, const char *rest)
{
	const int64_t until_ms = clock_mono_ms() + SEARCH_MS;
	const size_t savepoint = client_savepoint(&job->client);
	struct buf list = BUF_INIT(0), path = BUF_INIT(0);
	int has_more = client_list_versions(&job->client, top, FILES_VERSIONS_MAX, &list);
	const struct client_version *versions = (const void *)list.data;
	int r = has_more < 0 ? has_more : 0;

	for (size_t i = 0; r == 0 && i < list.len / sizeof(*versions); i++) {
		struct files_version version;

		if (clock_mono_ms() >= until_ms) {
			has_more = 1;
			break;
		}
		if (files_read_version(job, &versions[i].pin, &version) < 0)
			continue; /* The version has just expired. */
		buf_reset(&path);
		r = buf_printf(&path, "%s%s%c", versions[i].path, rest, 0);
		if (r == 0)
			r = add_earlier(job, history, (const char *)path.data, !*rest, &version);
		client_release(&job->client, savepoint);
	}
	buf_deinit(&path);
	buf_deinit(&list);
	return r < 0 ? r : has_more;
}

static int reply_history(struct job *job)
{
	struct history history = { .states = json_array() };
	struct buf text = BUF_INIT(0);
	char top[NAME_MAX + 1];
	const char *path;
	size_t top_len;
	int r = files_read_path(job, "path", &text);

	if (r < 0)
		goto out;
	path = (const char *)text.data;
	if (!*path) {
		r = err_set(&job->client.error, -EINVAL,
			    "Each folder in files/ has a history of its own. Name one of them.");
		goto out;
	}
	top_len = strcspn(path, "/");
	snprintf(top, sizeof(top), "%.*s", (int)top_len, path);
	r = add_present(job, &history, path, top);
	if (r < 0)
		goto out;
	r = add_versions(job, &history, top, path + top_len);
	if (r < 0)
		goto out;
	r = job_reply_value(job, json_pack("{sO,sb}", "versions", history.states, "more", r));
out:
	json_decref(history.states);
	buf_deinit(&text);
	return r;
}

void web_get_history(struct http_request *rq)
{
	job_start(rq, reply_history);
}

/* ---- GET /web/files/removed ---- */

/* An earlier version that was the last one of its name, at least for a while. */
struct ending {
	int64_t time;
	struct cid pin;
	char name[NAME_FOLDER_MAX + 1];
};

struct search {
	struct buf endings;
	struct pin pin;
};

static int note_ending(void *arg, const struct pin_row *row)
{
	struct search *search = arg;
	char folder[NAME_FOLDER_MAX + 1];
	const struct pin *pin = &search->pin;
	struct version_info info;
	struct ending ending;

	pin_reset(&search->pin);
	if (!version_info_may_be_in(row->value, row->value_len) ||
	    pinset_decode(row, &search->pin, NULL) < 0 || pin->name.n == 0)
		return 0;
	version_info_read(pin, &info);
	if (!version_is_earlier(&info) || !version_is_of_files(&info) ||
	    (info.has_own_keys && info.end == VERSION_REPLACED))
		return 0;
	ending.time = info.replaced;
	cid_copy(&ending.pin, &pin->cid);
	name_shown(folder, name_folder(pin->name.p, pin->name.n, folder), ending.name);
	return buf_append(&search->endings, &ending, sizeof(ending));
}

static int compare_endings(const void *a, const void *b)
{
	const struct ending *first = a, *second = b;

	if (first->time != second->time)
		return first->time < second->time ? 1 : -1;
	return strcmp(first->name, second->name);
}

/* Finds the endings in the pinset, the latest one first. */
static int find_endings(struct job *job, struct search *search)
{
	struct store_txn *txn;
	uint64_t at = 0;
	int r = 1;

	while (r == 1 && (r = store_read(cluster_store(job->cluster), &txn)) == 0) {
		r = pinset_turn(txn, true, &at, note_ending, search);
		store_read_end(txn);
	}
	if (search->endings.len > 0)
		qsort(search->endings.data, search->endings.len / sizeof(struct ending),
		      sizeof(struct ending), compare_endings);
	return r;
}

/* Returns the version that a removed name had last, or NULL. @ending is the latest one of the name.
 * The result is the newest of the @versions, unless "Undo" had removed that one before. */
static const struct client_version *find_last(struct job *job, const struct buf *versions,
					      const struct ending *ending)
{
	const struct client_version *all = (const void *)versions->data;
	const size_t n = versions->len / sizeof(*all);
	struct files_version newest;

	if (n == 0 || files_read_version(job, &all[0].pin, &newest) < 0)
		return NULL;
	if (newest.info.end == VERSION_REMOVED && newest.info.replaced < ending->time)
		for (size_t i = 1; i < n; i++)
			if (cid_equal(&all[i].pin, &ending->pin))
				return &all[i];
	return &all[0];
}

/* Adds the name with its last version, unless it exists again. */
static int add_removed(struct job *job, const struct ending *ending, json_t *list)
{
	struct buf versions = BUF_INIT(0);
	const struct client_version *last;
	struct files_version version;
	struct client_top top;
	json_t *object;
	int r = client_describe_top(&job->client, ending->name, &top);

	if (r < 0 || top.exists)
		return r;
	r = client_list_versions(&job->client, ending->name, FILES_VERSIONS_MAX, &versions);
	last = find_last(job, &versions, ending);
	if (r >= 0 && last && files_read_version(job, &last->pin, &version) == 0) {
		object =
		    json_pack("{so,so,sb}", "name", files_escape(ending->name), "path",
			      files_escape(last->path), "moved", version.info.end == VERSION_MOVED);
		files_set_time(object, "removed", ending->time);
		files_set_time(object, "kept_until", version.expires);
		if (version.info.size > 0)
			json_object_set_new(object, "size",
					    json_integer((json_int_t)version.info.size));
		r = json_array_append_new(list, object) < 0 ? -ENOMEM : 0;
	}
	buf_deinit(&versions);
	return r < 0 ? r : 0;
}

static int reply_removed(struct job *job)
{
	struct search search = { .endings = BUF_INIT(0) };
	json_t *list = json_array();
	struct byte_map seen = { 0 };
	struct ending *endings;
	size_t i, n;
	int r;

	pin_init(&search.pin);
	r = find_endings(job, &search);
	endings = (void *)search.endings.data;
	n = search.endings.len / sizeof(*endings);
	for (i = 0; r == 0 && i < n && json_array_size(list) < REMOVED_NAMES_MAX; i++) {
		const char *name = endings[i].name;

		if (byte_map_get(&seen, name, strlen(name)))
			continue;
		r = byte_map_put(&seen, name, strlen(name), &endings[i]);
		if (r == 0)
			r = add_removed(job, &endings[i], list);
	}
	if (r == 0)
		r = job_reply_value(job, json_pack("{sO,sb}", "removed", list, "more", i < n));
	json_decref(list);
	byte_map_deinit(&seen);
	pin_deinit(&search.pin);
	buf_deinit(&search.endings);
	return r;
}

void web_get_removed(struct http_request *rq)
{
	job_start(rq, reply_removed);
}
