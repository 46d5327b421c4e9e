/*
 * Sets all folders back to a time, or previews that. It does what copying files/~versions/TIME.json
 * to state/import or state/check does in the mount, with the same rights and limits.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/import/import.h"
#include "http/web/files.h"
#include "http/web/web.h"
#include "store/versions/past.h"
#include "types/name.h"
#include "types/versions/time_name.h"

#define PIECE_BYTES 65536

/* A folder that existed at the wanted time. */
struct past_folder {
	char name[NAME_FOLDER_MAX + 1];
	struct cid cid;
};

int files_read_rewind_time(struct job *job, const char *parameter, const char *by_default,
			   int64_t *ret_ms)
{
	const char *text = http_query_given(&job->query, parameter, by_default);

	if (job->client.is_guest) /* In the mount, the dump has the mode 0400. */
		return err_set(&job->client.error, -EACCES,
			       "Only the user who runs pinfs can set all folders back. Ask "
			       "that user, or restore single folders from their history.");
	if (time_name_parse(text, strlen(text), ret_ms) < 0)
		return err_set(&job->client.error, -EINVAL,
			       "The parameter \"%s\" is not a time. Write it in UTC, such as "
			       "2026-12-24T09:30:00Z.",
			       parameter);
	return 0;
}

int files_feed_import(struct job *job, struct import *import, const struct spool *dump)
{
	struct err *e = &job->client.error;
	int r = 0;

	for (size_t at = 0; r == 0 && at < dump->len; at += PIECE_BYTES)
		r = import_feed(import, dump->data + at,
				dump->len - at < PIECE_BYTES ? dump->len - at : PIECE_BYTES, e);
	return r < 0 ? r : import_finish(import, e);
}

int files_run_import(struct job *job, struct import *import, struct buf *ret)
{
	struct cluster_request *request = cluster_import_new(import, false);
	int r;

	if (!request) {
		import_free(import);
		return -ENOMEM;
	}
	r = job_ask(job, &request, JOB_NO_DEADLINE);
	if (r == 0 && ret)
		r = buf_append(ret, request->answer.data, request->answer.len);
	cluster_request_free(request);
	return r;
}

static int note_folder(void *folders, const char *name, const struct pin *pin, bool is_first)
{
	struct past_folder folder;

	name_shown(name, strlen(name), folder.name);
	cid_copy(&folder.cid, &pin->cid);
	return is_first ? buf_append(folders, &folder, sizeof(folder)) : 0;
}

/* Gives the dump of @time_ms to @import. Unless @folders is NULL, appends a struct past_folder to
 * it for each folder of that time. */
static int feed_dump(struct job *job, int64_t time_ms, struct import *import, struct buf *folders)
{
	struct store *store = cluster_store(job->cluster);
	const atomic_bool *abort = &job->client.is_interrupted;
	struct spool dump = { .folder = store_folder(store) };
	struct err *e = &job->client.error;
	struct store_txn *txn;
	int r = store_read(store, &txn);

	if (r < 0)
		return r;
	r = past_dump(txn, time_ms, abort, &dump);
	if (r == 0 && folders)
		r = past_each(txn, time_ms, abort, note_folder, folders);
	store_read_end(txn);
	if (r == 0 && dump.len == 0)
		r = err_set(
		    e, -ENODATA,
		    "This machine knows no folder that existed at that time. Choose a later "
		    "time.");
	if (r == 0)
		r = files_feed_import(job, import, &dump);
	spool_deinit(&dump);
	return r;
}

/* Imports the dump of the wanted time, and appends the JSON of the import's report to @ret. With
 * @folders, which feed_dump fills, it is a dry run. */
static int run_import(struct job *job, struct buf *folders, struct buf *ret)
{
	const long long allowed = strtoll(http_query_given(&job->query, "allow", "0"), NULL, 10);
	struct import *import;
	int64_t time_ms = 0;
	int r = files_read_rewind_time(job, "time", "", &time_ms);

	if (r < 0)
		return r;
	r = cluster_import_begin(job->cluster, folders != NULL, &import);
	if (r < 0)
		return r;
	import_set_rewind(import, time_ms);
	if (folders || allowed > 0)
		import_allow(import, folders ? UINT64_MAX : (uint64_t)allowed);
	r = feed_dump(job, time_ms, import, folders);
	if (r < 0) {
		import_free(import);
		return r;
	}
	return files_run_import(job, import, ret);
}

/* ---- POST /web/files/rewind ---- */

static int rewind_folders(struct job *job)
{
	return run_import(job, NULL, &job->reply);
}

void web_post_rewind(struct http_request *rq)
{
	job_start(rq, rewind_folders);
}

/* ---- POST /web/files/rewind/check ---- */

/* Sets the effect on each folder in the object @effects, whose keys are escaped names. The report
 * cuts its list of names, so the pins decide about the @folders that existed at that time. */
static int find_effects(struct job *job, const json_t *report, const struct buf *folders,
			json_t *effects)
{
	const struct past_folder *all = (const void *)folders->data;
	const json_t *set_back = json_object_get(report, "folders_set_back");
	int r = 0;

	for (size_t i = 0; r == 0 && i < json_array_size(set_back); i++) {
		json_t *name = files_escape(json_string_value(json_array_get(set_back, i)));

		if (json_object_set_new(effects, json_string_value(name), json_string("removed")) <
		    0)
			r = -ENOMEM;
		json_decref(name);
	}
	for (size_t i = 0; r == 0 && i < folders->len / sizeof(*all); i++) {
		json_t *name = files_escape(all[i].name);
		const char *key = json_string_value(name);
		struct client_top top;

		r = key ? client_describe_top(&job->client, all[i].name, &top) : -ENOMEM;
		if (r == 0 &&
		    (json_object_get(effects, key) || !cid_equal(&top.pin, &all[i].cid)) &&
		    json_object_set_new(
			effects, key,
			json_string(cid_defined(&top.pin) ? "set_back" : "restored")) < 0)
			r = -ENOMEM;
		json_decref(name);
	}
	return r;
}

static int preview_rewind(struct job *job)
{
	struct buf folders = BUF_INIT(0), text = BUF_INIT(0);
	json_t *report = NULL, *effects = json_object();
	int r = run_import(job, &folders, &text);

	if (r < 0)
		goto out;
	report = json_loadb((const char *)text.data, text.len, 0, NULL);
	r = find_effects(job, report, &folders, effects);
	if (r < 0)
		goto out;
	r = json_object_set(report, "folders", effects) < 0
		? -ENOMEM
		: job_reply_value(job, json_incref(report));
out:
	json_decref(effects);
	json_decref(report);
	buf_deinit(&text);
	buf_deinit(&folders);
	return r;
}

void web_post_rewind_check(struct http_request *rq)
{
	job_start(rq, preview_rewind);
}
