/* The changes that the view "Files" makes. Each one is durable before its reply. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "http/web/files.h"
#include "http/web/web.h"
#include "util/clock.h"

static int reply_durable(struct job *job)
{
	const int r = client_sync(&job->client);

	return r < 0 ? r : job_reply_value(job, json_object());
}

/* ---- PUT /web/files/content ---- */

/* Returns 1 if the request gives the file a time. */
static int read_time(struct job *job, int64_t *ret_ns)
{
	const char *text = http_query_given(&job->query, "time", NULL);
	long long ms;
	char *end;

	if (!text)
		return 0;
	ms = strtoll(text, &end, 10);
	if (*end || ms > INT64_MAX / NS_PER_MS || ms < INT64_MIN / NS_PER_MS)
		return err_set(&job->client.error, -EINVAL,
			       "The parameter \"time\" must be the milliseconds since 1970.");
	*ret_ns = ms * NS_PER_MS;
	return 1;
}

static int upload_file(struct job *job)
{
	struct buf path = BUF_INIT(0), bytes = BUF_INIT(0);
	struct client_entry folder;
	struct client_upload upload = {
		.folder = &folder,
		.replaces = strcmp(http_query_given(&job->query, "replace", ""), "true") == 0,
	};
	int64_t mtime_ns = 0;
	const int has_time = read_time(job, &mtime_ns);
	int r = has_time < 0 ? has_time : files_read_path(job, "path", &path);

	if (r < 0)
		goto out;
	r = client_find_parent(&job->client, (const char *)path.data, true, &folder, &upload.name);
	if (r < 0)
		goto out;
	r = client_upload_begin(&job->client, &upload);
	if (r < 0)
		goto out;
	for (;;) {
		r = job_receive(job, &bytes);
		if (r < 0)
			goto out;
		if (bytes.len == 0)
			break;
		r = client_upload_append(&job->client, &upload, bytes.data, bytes.len);
		if (r < 0)
			goto out;
	}
	r = client_upload_commit(&job->client, &upload, has_time ? &mtime_ns : NULL);
out:
	client_upload_end(&job->client, &upload);
	buf_deinit(&bytes);
	buf_deinit(&path);
	return r < 0 ? r : reply_durable(job);
}

void web_begin_upload(struct http_request *rq)
{
	job_start(rq, upload_file);
}

/* ---- POST /web/files/folder, /web/files/rename and /web/files/copy ---- */

static int make_folder(struct job *job)
{
	struct buf path = BUF_INIT(0);
	struct client_entry parent;
	const char *name;
	int r = files_read_path(job, "path", &path);

	if (r == 0)
		r = client_find_parent(&job->client, (const char *)path.data, true, &parent, &name);
	if (r == 0)
		r = client_make_folder(&job->client, &parent, name);
	buf_deinit(&path);
	return r < 0 ? r : reply_durable(job);
}

void web_post_folder(struct http_request *rq)
{
	job_start(rq, make_folder);
}

/* The parameters "path" and "to", each with its folder and its last name. */
struct transfer {
	struct buf path, to_path;
	struct client_entry folder, to_folder;
	const char *name, *to_name;
};

/* Reads and finds both paths, and calls @act with them. */
static int run_transfer(struct job *job, int (*act)(struct client *, const struct transfer *))
{
	struct transfer transfer = { .name = NULL };
	struct client *client = &job->client;
	int r = files_read_path(job, "path", &transfer.path);

	if (r < 0)
		goto out;
	r = files_read_path(job, "to", &transfer.to_path);
	if (r < 0)
		goto out;
	r = client_find_parent(client, (const char *)transfer.path.data, false, &transfer.folder,
			       &transfer.name);
	if (r < 0)
		goto out;
	r = client_find_parent(client, (const char *)transfer.to_path.data, false,
			       &transfer.to_folder, &transfer.to_name);
	if (r < 0)
		goto out;
	r = act(client, &transfer);
out:
	buf_deinit(&transfer.to_path);
	buf_deinit(&transfer.path);
	return r < 0 ? r : reply_durable(job);
}

static int rename_entry(struct client *client, const struct transfer *transfer)
{
	return client_rename(client, &transfer->folder, transfer->name, &transfer->to_folder,
			     transfer->to_name);
}

static int rename_path(struct job *job)
{
	return run_transfer(job, rename_entry);
}

void web_post_rename(struct http_request *rq)
{
	job_start(rq, rename_path);
}

static int copy_entry(struct client *client, const struct transfer *transfer)
{
	const struct buf *path = &transfer->path, *to = &transfer->to_path;
	struct client_entry source;
	int r;

	if (to->len > path->len && to->data[path->len] == '/' &&
	    memcmp(to->data, path->data, path->len) == 0)
		return err_set(&client->error, -EINVAL,
			       "\"%s\" cannot be copied into itself. Choose another folder.",
			       transfer->name);
	r = client_lookup(client, &transfer->folder, transfer->name, CLIENT_EXACT, &source);
	return r < 0 ? r
		     : client_copy_tree(client, &source, &transfer->to_folder, transfer->to_name);
}

static int copy_path(struct job *job)
{
	return run_transfer(job, copy_entry);
}

void web_post_copy(struct http_request *rq)
{
	job_start(rq, copy_path);
}

/* ---- POST /web/files/remove, /web/files/restore and /web/files/resolve ---- */

static int reply_undo(struct job *job, const struct buf *undo)
{
	return job_reply_value(job, json_pack("{so}", "undo", files_escape_all(undo)));
}

/* Calls @act with the folder "path" and the names in the body, and replies with its undo paths. */
static int change_names(struct job *job, int (*act)(struct client *client, const char *folder,
						    const struct buf *names, struct buf *undo))
{
	struct buf path = BUF_INIT(0), names = BUF_INIT(0), undo = BUF_INIT(0);
	int r = files_read_path(job, "path", &path);

	if (r == 0)
		r = files_read_names(job, &names);
	if (r == 0)
		r = act(&job->client, (const char *)path.data, &names, &undo);
	if (r == 0)
		r = reply_undo(job, &undo);
	buf_deinit(&undo);
	buf_deinit(&names);
	buf_deinit(&path);
	return r;
}

static int remove_names(struct job *job)
{
	return change_names(job, client_delete);
}

void web_post_remove(struct http_request *rq)
{
	job_start(rq, remove_names);
}

static int restore_path(struct job *job)
{
	struct buf source = BUF_INIT(0), path = BUF_INIT(0), undo = BUF_INIT(0);
	int r = files_read_path(job, "path", &source);

	if (r == 0)
		r = client_restore(&job->client, (const char *)source.data, &path, &undo);
	if (r == 0)
		r = job_reply_value(job, json_pack("{so,so}", "path",
						   files_escape((const char *)path.data), "undo",
						   files_escape_all(&undo)));
	buf_deinit(&undo);
	buf_deinit(&path);
	buf_deinit(&source);
	return r;
}

void web_post_restore(struct http_request *rq)
{
	job_start(rq, restore_path);
}

static int restore_each(struct client *client, const char *folder, const struct buf *names,
			struct buf *undo)
{
	const size_t savepoint = client_savepoint(client);

	buf_each_text (name, names) {
		struct buf source = BUF_INIT(0), path = BUF_INIT(0);
		int r = buf_printf(&source, "%s/%s%c", folder, name, 0);

		if (r == 0)
			r = client_restore(client, (const char *)source.data, &path, undo);
		client_release(client, savepoint);
		buf_deinit(&path);
		buf_deinit(&source);
		if (r != 0)
			return r;
	}
	return 0;
}

static int restore_names(struct job *job)
{
	return change_names(job, restore_each);
}

void web_post_restore_names(struct http_request *rq)
{
	job_start(rq, restore_names);
}

static int resolve_conflict(struct job *job)
{
	const char *keep = http_query_given(&job->query, "keep", "");
	const bool keeps_copy = strcmp(keep, "copy") == 0;
	struct buf copy = BUF_INIT(0), undo = BUF_INIT(0);
	int r;

	if (!keeps_copy && strcmp(keep, "original") != 0)
		return err_set(&job->client.error, -EINVAL,
			       "The parameter \"keep\" must be \"copy\" or \"original\".");
	r = files_read_path(job, "path", &copy);
	if (r == 0)
		r = client_resolve(&job->client, (const char *)copy.data, keeps_copy, &undo);
	if (r == 0)
		r = reply_undo(job, &undo);
	buf_deinit(&undo);
	buf_deinit(&copy);
	return r;
}

void web_post_resolve(struct http_request *rq)
{
	job_start(rq, resolve_conflict);
}
