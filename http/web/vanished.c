/*
 * Brings back the folders that have vanished, or lists them. It does what copying
 * files/~versions/TIME.vanished.json to state/import does in the mount, with the same rights.
 */
#include <errno.h>

#include "cluster/context/options.h"
#include "cluster/import/import.h"
#include "http/web/files.h"
#include "http/web/web.h"
#include "store/versions/gone.h"

static int add_folder(void *folders, const char *former_name, const char *name)
{
	json_t *folder =
	    json_pack("{soso}", "name", files_escape(name), "was", files_escape(former_name));

	return json_array_append_new(folders, folder) < 0 ? -ENOMEM : 0;
}

/* Makes the dump for the wanted time, and appends its folders to the array @folders. */
static int make_dump(struct job *job, json_t *folders, struct spool *ret)
{
	struct store *store = cluster_store(job->cluster);
	struct store_txn *txn;
	int64_t time_ms = 0;
	int r = files_read_rewind_time(job, "time", "", &time_ms);

	if (r == 0)
		r = store_read(store, &txn);
	if (r != 0)
		return r;
	ret->folder = store_folder(store);
	r = gone_dump(txn, time_ms, &job->client.is_interrupted, add_folder, folders, ret,
		      &job->client.error);
	store_read_end(txn);
	return r;
}

static int import_dump(struct job *job, const struct spool *dump)
{
	struct import *import;
	int r = cluster_import_begin(job->cluster, false, &import);

	if (r < 0)
		return r;
	r = files_feed_import(job, import, dump);
	if (r < 0) {
		import_free(import);
		return r;
	}
	return files_run_import(job, import, NULL);
}

static int reply_folders(struct job *job, bool imports)
{
	struct spool dump = { .len = 0 };
	json_t *folders = json_array();
	int r = make_dump(job, folders, &dump);

	if (r == 0 && imports)
		r = import_dump(job, &dump);
	if (r == 0)
		r = job_reply_value(job, json_pack("{sO}", "folders", folders));
	json_decref(folders);
	spool_deinit(&dump);
	return r;
}

static int list_vanished(struct job *job)
{
	return reply_folders(job, false);
}

void web_get_vanished(struct http_request *rq)
{
	job_start(rq, list_vanished);
}

static int restore_vanished(struct job *job)
{
	return reply_folders(job, true);
}

void web_post_vanished(struct http_request *rq)
{
	job_start(rq, restore_vanished);
}
