/* The content of a CID, for the view "Pins". It is read like a folder in files/. */
#include <errno.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/members/members_json.h"
#include "cluster/safety/rights.h"
#include "http/web/files.h"
#include "http/web/web.h"
#include "store/pinset.h"
#include "types/cid_text.h"

/* These are the types of entries in the reply of Kubo's command "ls". */
enum {
	LS_FOLDER = 1,
	LS_FILE = 2,
	LS_LINK = 4,
};

/* Users who may not change pins see only the content of pins. False: an error was replied. */
static bool may_see(struct http_request *rq)
{
	struct err e = { 0 };
	struct store_txn *txn;
	struct pin_row row;
	struct cid cid;
	int r = cid_text_parse(rq->vars[0], strlen(rq->vars[0]), &cid, &e);

	if (r < 0) {
		http_fail(rq, 400, "%s", e.msg);
		return false;
	}
	r = store_read(cluster_store(rq->cluster), &txn);
	if (r == 0) {
		r = pinset_find(txn, &cid, &row);
		store_read_end(txn);
	}
	if (r < 0 && r != -ENOENT)
		http_fail_with(rq, r, NULL);
	return r == 0 || (r == -ENOENT && http_permit(rq, RIGHT_WRITE));
}

/* Finds what the CID and the parameter "path", which is not escaped, lead to. */
static int find(struct job *job, enum client_wait wait, struct client_entry *ret)
{
	struct buf path = BUF_INIT(0);
	struct cid cid;
	int r = cid_text_parse(job->variable, strlen(job->variable), &cid, &job->client.error);

	if (r == 0)
		r = files_clean_path(job, http_query_given(&job->query, "path", ""), &path);
	if (r == 0)
		r = client_find(&job->client, &cid, (const char *)path.data, wait, ret);
	buf_deinit(&path);
	if (r != -ENODATA && r != -ETIMEDOUT)
		return r;
	return err_set(&job->client.error, -ENODATA,
		       "This machine does not have the content, and no other one has sent it yet.");
}

/* Browsers have few connections to a peer, so a page with many sizes must not wait long for one. */
static int reply_info(struct job *job)
{
	struct client_entry entry;
	uint64_t size;
	int r = find(job, CLIENT_SOON, &entry);

	if (r < 0)
		return r;
	size = entry.size;
	if (S_ISDIR(entry.mode))
		r = client_measure(&job->client, &entry, &size);
	if (r < 0)
		return r;
	return job_reply_value(
	    job, json_pack("{sI,sb}", "size", (json_int_t)size, "folder", S_ISDIR(entry.mode)));
}

void web_get_content_info(struct http_request *rq)
{
	if (may_see(rq))
		job_start(rq, reply_info);
}

static int add_link(const struct client_walk *walk, json_t *links)
{
	int type = S_ISDIR(walk->entry.mode) ? LS_FOLDER : LS_FILE;

	if (S_ISLNK(walk->entry.mode))
		type = LS_LINK;
	if (json_array_append_new(links,
				  json_pack("{so,sI,si}", "Name", shown_text(walk->name), "Size",
					    (json_int_t)walk->entry.size, "Type", type)) < 0)
		return -ENOMEM;
	return 0;
}

static int reply_listing(struct job *job, const struct client_entry *folder)
{
	struct client_walk walk = { .wait = CLIENT_GUESS };
	json_t *links = json_array();
	int r = client_walk_enter(&job->client, &walk, folder);

	while (r == 0 && (r = client_walk_next(&job->client, &walk)) > 0)
		r = add_link(&walk, links);
	client_walk_end(&job->client, &walk);
	if (r == 0)
		r = job_reply_value(job, json_pack("{s[{sO}]}", "Objects", "Links", links));
	json_decref(links);
	return r;
}

static int reply_content(struct job *job)
{
	struct client_entry entry;
	const int r = find(job, CLIENT_EXACT, &entry);

	if (r < 0)
		return r;
	if (S_ISDIR(entry.mode) && http_query_get(&job->query, "list"))
		return reply_listing(job, &entry);
	return files_download(job, &entry,
			      http_query_given(&job->query, "name", cid_text(&entry.cid).s),
			      cid_text(&entry.cid).s);
}

void web_get_content(struct http_request *rq)
{
	if (may_see(rq))
		files_start_download(rq, reply_content);
}
