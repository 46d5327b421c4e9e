/* The conflict copies of status/conflicts, each with the file that it stands beside. */
#include <errno.h>
#include <string.h>

#include "cluster/members/members_json.h"
#include "folders/folders.h"
#include "http/web/files.h"
#include "http/web/web.h"
#include "util/path.h"

#define CONFLICTS_MAX 200

/* Sets *ret to the description of @path, or to NULL if it does not exist for this user. */
static int describe_path(struct job *job, const char *path, json_t **ret)
{
	const size_t savepoint = client_savepoint(&job->client);
	struct client_entry entry;
	const int r = client_find(&job->client, NULL, path, CLIENT_GUESS, &entry);

	*ret = NULL;
	if (r == -ENOENT || r == -ENOTDIR || r == -EACCES || r == -EINTR) {
		client_release(&job->client, savepoint);
		return r == -EINTR ? r : 0;
	}
	*ret = r == 0 ? files_describe(job, &entry)
		      : json_pack("{ss,sb}", "type", "file", "unavailable", true);
	client_release(&job->client, savepoint);
	if (json_object_set_new(*ret, "path", files_escape(path)) < 0 ||
	    json_object_set_new(*ret, "name", files_escape(path_name(path))) < 0)
		return -ENOMEM;
	return 0;
}

/* The pinset lists a copy until the version without it is stored, so the copy may have gone. */
static int add_conflict(struct job *job, const char *path, json_t *list)
{
	struct buf original_path = BUF_INIT(0);
	json_t *copy = NULL, *original = NULL;
	char machine[NAME_MAX + 1];
	int r = client_original_of(path, &original_path, machine);

	if (r == 0)
		r = describe_path(job, path, &copy);
	if (r == 0 && copy)
		r = describe_path(job, (const char *)original_path.data, &original);
	if (r == 0 && copy &&
	    (json_object_set_new(copy, "machine", shown_text(machine)) < 0 ||
	     json_array_append_new(list,
				   json_pack("{sO,sO?}", "copy", copy, "original", original)) < 0))
		r = -ENOMEM;
	json_decref(original);
	json_decref(copy);
	buf_deinit(&original_path);
	return r == -EINVAL ? 0 : r;
}

static int reply_conflicts(struct job *job)
{
	struct buf paths = BUF_INIT(0);
	json_t *list = json_array();
	int r = folders_conflict_paths(job->folders, &paths);
	bool has_more = r == 1;

	buf_each_text (path, &paths) {
		has_more |= json_array_size(list) == CONFLICTS_MAX;
		if (r >= 0 && json_array_size(list) < CONFLICTS_MAX)
			r = add_conflict(job, path, list);
	}
	if (r >= 0)
		r = job_reply_value(job, json_pack("{sO,sb}", "conflicts", list, "more", has_more));
	json_decref(list);
	buf_deinit(&paths);
	return r;
}

void web_get_conflicts(struct http_request *rq)
{
	job_start(rq, reply_conflicts);
}
