/* Counts and sets the copies of the names in the view "Files", as status/copies does. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/rpc/query.h"
#include "cluster/shown.h"
#include "content/content.h"
#include "folders/copies/folder_copies.h"
#include "http/web/files.h"
#include "http/web/web.h"
#include "store/pinset.h"

#define PATIENCE_MS 2000 /* how long a listing waits for the replies of the peers */

/* ---- counting ---- */

void files_set_copies(struct job *job, const struct buf *pins, json_t *objects)
{
	const struct cid *cids = (const void *)pins->data;
	const size_t n = pins->len / sizeof(*cids);
	struct cluster_replies *replies = n > 0 ? job_query_pins(job, pins, PATIENCE_MS) : NULL;
	struct store_txn *txn;
	struct pin pin;

	if (!replies || store_read(cluster_store(job->cluster), &txn) < 0) {
		cluster_replies_free(replies);
		return;
	}
	pin_init(&pin);
	for (size_t i = 0; i < n; i++) {
		json_t *object = json_array_get(objects, i);
		struct cluster_copies copies;
		struct pin_row row;

		pin_reset(&pin);
		if (pinset_find(txn, &cids[i], &row) < 0 || pinset_decode(&row, &pin, NULL) < 0 ||
		    pin.type != PIN_TYPE_DATA ||
		    cluster_folder_copies(job->cluster, txn, &row, &pin, replies, &copies) < 0)
			continue;
		json_object_set_new(object, "copies",
				    json_pack("[ii]", (int)copies.present, (int)copies.wanted));
		json_object_set_new(object, "too_few", json_boolean(copies.too_few));
	}
	pin_deinit(&pin);
	store_read_end(txn);
	cluster_replies_free(replies);
}

/* ---- POST /web/files/copies ---- */

/* The name does not pass through the parser of lines, since it can have spaces and line breaks. */
static int read_line(struct job *job, struct copies_line *ret)
{
	const char *number = http_query_given(&job->query, "copies", "");
	struct buf lines = BUF_INIT(0), path = BUF_INIT(0);
	struct err ignored = { 0 };
	int r = copies_lines_parse(number, strlen(number), &lines, &ignored);

	if (r == 0 && lines.len == sizeof(*ret))
		memcpy(ret, lines.data, sizeof(*ret));
	if (r < 0 || lines.len != sizeof(*ret) || *ret->name) {
		r = err_set(
		    &job->client.error, -EINVAL,
		    "The number of copies is invalid. Give a number from 1 to %d, or \"all\".",
		    PIN_LIST_MAX);
		goto out;
	}
	r = files_read_path(job, "path", &path);
	if (r < 0)
		goto out;
	if (path.len == 0 || path.len > NAME_FOLDER_MAX || memchr(path.data, '/', path.len)) {
		r = err_set(
		    &job->client.error, -EINVAL,
		    "Only a name directly in files/ has a number of copies, which holds for "
		    "all that is in it. Give such a name.");
		goto out;
	}
	memcpy(ret->name, path.data, path.len + 1);
	ret->is_unstored = content_has_unstored(job->client.content, ret->name);
out:
	buf_deinit(&path);
	buf_deinit(&lines);
	return r;
}

static int change_copies(struct job *job)
{
	struct copies_line line = { .copies = 0 };
	struct cluster_request *request;
	int r = read_line(job, &line);

	if (r < 0)
		return r;
	request = folder_copies_change_new(job->folders, &line, 1);
	r = job_ask(job, &request, JOB_NO_DEADLINE);
	cluster_request_free(request);
	return r < 0 ? r : job_reply_value(job, json_object());
}

void web_post_copies(struct http_request *rq)
{
	job_start(rq, change_copies);
}
