/* The listings of the view "Files": the names in a folder, and the attributes of some of them. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster/context/options.h"
#include "cluster/damage/damaged.h"
#include "cluster/members/members_json.h"
#include "cluster/safety/complete.h"
#include "http/web/files.h"
#include "http/web/web.h"
#include "store/pinset.h"
#include "types/cid_text.h"
#include "types/versions/version_info.h"
#include "util/clock.h"
#include "util/path.h"
#include "util/rfc3339.h"

/* ---- entries and versions ---- */

/* An entry whose content is missing must not make the whole listing fail. */
static bool is_missing_content(int error)
{
	return error == -ETIMEDOUT || error == -ENODATA || error == -EIO || error == -EBADMSG;
}

bool files_is_gap(int error)
{
	return is_missing_content(error) || error == -ESTALE || error == -EACCES ||
	       error == -EFBIG || error == -ENAMETOOLONG;
}

int files_find_folder(struct job *job, const char *path, struct client_entry *ret)
{
	const int r = client_find(&job->client, NULL, path, CLIENT_EXACT, ret);

	if (r < 0)
		return r;
	if (!S_ISDIR(ret->mode))
		return err_set(&job->client.error, -ENOTDIR, "\"%s\" is a file. Name a folder.",
			       path_name(path));
	if (!client_may(&job->client, ret, R_OK | X_OK))
		return err_set(&job->client.error, -EACCES,
			       "The permissions of \"%s\" do not let you list it. Its owner can "
			       "change them with chmod in files/.",
			       path_name(path));
	return 0;
}

void files_set_time(json_t *object, const char *key, int64_t unix_s)
{
	char text[RFC3339_LEN];

	if (rfc3339_format(unix_s, text) == 0)
		json_object_set_new(object, key, json_stringn(text, sizeof(text)));
}

const char *files_type_name(mode_t mode)
{
	if (S_ISDIR(mode))
		return "folder";
	return S_ISLNK(mode) ? "link" : "file";
}

json_t *files_describe(struct job *job, const struct client_entry *entry)
{
	struct client *client = &job->client;
	const bool is_folder = S_ISDIR(entry->mode);
	const bool is_readable =
	    entry->is_guess || client_may(client, entry, is_folder ? R_OK | X_OK : R_OK);
	const bool is_writable = is_folder && job->may_write && !entry->is_read_only &&
				 client_may(client, entry, W_OK | X_OK);
	json_t *object = json_pack("{ss,sb,sb}", "type", files_type_name(entry->mode), "readable",
				   is_readable, "writable", is_writable);
	struct buf target = BUF_INIT(0);

	if (entry->node != CONTENT_ROOT)
		files_set_time(object, "time", clock_timespec(entry->mtime_ns).tv_sec);
	if (entry->is_guess)
		json_object_set_new(object, "unavailable", json_true());
	if (entry->has_hole)
		json_object_set_new(object, "incomplete", json_true());
	if (S_ISREG(entry->mode) && !(entry->is_guess && entry->size == KUBO_BLOCK_MAX))
		json_object_set_new(object, "size", json_integer((json_int_t)entry->size));
	if (S_ISLNK(entry->mode) && client_readlink(client, entry, &target) == 0)
		json_object_set_new(object, "target", files_escape((const char *)target.data));
	if (is_readable && cid_defined(&entry->cid))
		json_object_set_new(object, "cid", json_string(cid_text(&entry->cid).s));
	buf_deinit(&target);
	return object;
}

int files_read_version(struct job *job, const struct cid *cid, struct files_version *ret)
{
	struct store_txn *txn;
	struct pin pin;
	int r = store_read(cluster_store(job->cluster), &txn);

	if (r < 0)
		return r;
	pin_init(&pin);
	r = pinset_read(txn, cid, &pin, NULL);
	if (r == 0) {
		version_info_read(&pin, &ret->info);
		version_info_host(&pin, ret->machine, sizeof(ret->machine));
		ret->stored = ret->info.stored > 0 ? ret->info.stored : pin.timestamp;
		ret->replication_min = pin.replication_min;
		ret->replication_max = pin.replication_max;
		ret->expires = pin.expire_at == PIN_TIME_UNSET ? INT64_MAX : pin.expire_at;
	}
	pin_deinit(&pin);
	store_read_end(txn);
	return r;
}

void files_set_version(json_t *object, const struct files_version *version)
{
	if (version->stored > 0)
		files_set_time(object, "changed", version->stored);
	if (*version->machine)
		json_object_set_new(object, "machine", json_string(version->machine));
}

/* ---- the names directly in files/ ---- */

/* The stored top-level entries of a reply. Their copies are counted together. */
struct tops {
	struct buf pins; /* a struct cid for each of the @objects */
	json_t *objects;
};

static void add_storing(json_t *object, const struct client_top *top)
{
	static const char *const names[] = {
		[STORING_OPEN] = "open",
		[STORING_PENDING] = "pending",
		[STORING_COPYING] = "copying",
		[STORING_FAILED] = "failed",
	};

	if (top->storing == STORING_DONE)
		return;
	json_object_set_new(object, "unstored", shown_text(top->unstored));
	json_object_set_new(object, "storing", json_string(names[top->storing]));
	if (top->storing == STORING_FAILED)
		json_object_set_new(object, "failure", shown_text(top->failure.msg));
}

static bool lacks_files(struct job *job, const struct cid *pin)
{
	struct store_txn *txn;
	bool lacks;

	if (store_read(cluster_store(job->cluster), &txn) < 0)
		return false;
	lacks = damaged_has_pin(txn, pin);
	store_read_end(txn);
	return lacks;
}

static int describe_top(struct job *job, const char *name, const struct client_entry *entry,
			json_t *object, struct tops *tops)
{
	struct files_version version;
	struct client_top top;
	uint64_t size;
	const int r = client_describe_top(&job->client, name, &top);

	if (r < 0)
		return r;
	add_storing(object, &top);
	if (!cid_defined(&top.pin) || files_read_version(job, &top.pin, &version) < 0)
		return 0;
	files_set_version(object, &version);
	if (lacks_files(job, &top.pin))
		json_object_set_new(object, "incomplete", json_true());
	json_object_set_new(object, "replication",
			    json_pack("[ii]", version.replication_min, version.replication_max));
	size = version.info.size;
	if (S_ISDIR(entry->mode) &&
	    (size > 0 || (!entry->is_guess && client_measure(&job->client, entry, &size) == 0)))
		json_object_set_new(object, "size", json_integer((json_int_t)size));
	if (json_array_append(tops->objects, object) < 0)
		return -ENOMEM;
	return buf_append(&tops->pins, &top.pin, sizeof(top.pin));
}

/* ---- POST /web/files/entries ---- */

static int add_entry(struct job *job, const struct client_entry *folder, const char *name,
		     json_t *list, struct tops *tops)
{
	struct client_entry entry;
	const int r = client_lookup(&job->client, folder, name, CLIENT_GUESS, &entry);
	json_t *object;

	if (r < 0 && !is_missing_content(r))
		return r == -ENOENT ? 0 : r;
	object = r == 0 ? files_describe(job, &entry)
			: json_pack("{ss,sb,sb,sb,sb}", "type", "file", "readable", true,
				    "writable", false, "unavailable", true, "missing", r == -EIO);
	if (json_array_append_new(list, object) < 0 ||
	    json_object_set_new(object, "name", files_escape(name)) < 0)
		return -ENOMEM;
	if (r == 0 && folder->node == CONTENT_ROOT)
		return describe_top(job, name, &entry, object, tops);
	return 0;
}

static int reply_entries(struct job *job)
{
	struct buf path = BUF_INIT(0), names = BUF_INIT(0);
	struct tops tops = { .objects = json_array() };
	json_t *list = json_array();
	struct client_entry folder;
	size_t savepoint;
	int r = files_read_path(job, "path", &path);

	if (r < 0)
		goto out;
	r = files_read_names(job, &names);
	if (r < 0)
		goto out;
	r = client_find(&job->client, NULL, (const char *)path.data, CLIENT_EXACT, &folder);
	if (r < 0)
		goto out;
	savepoint = client_savepoint(&job->client);
	buf_each_text (name, &names) {
		r = add_entry(job, &folder, name, list, &tops);
		client_release(&job->client, savepoint);
		if (r < 0)
			goto out;
	}
	files_set_copies(job, &tops.pins, tops.objects);
	r = job_reply_value(job, json_pack("{sO}", "entries", list));
out:
	json_decref(list);
	json_decref(tops.objects);
	buf_deinit(&tops.pins);
	buf_deinit(&names);
	buf_deinit(&path);
	return r;
}

void web_post_entries(struct http_request *rq)
{
	job_start(rq, reply_entries);
}

/* ---- GET /web/files/list ---- */

static int reply_list(struct job *job)
{
	struct buf path = BUF_INIT(0), names = BUF_INIT(0);
	struct tops tops = { .objects = json_array() };
	const char *name;
	struct client_entry entry;
	json_t *object = NULL;
	bool is_partial = false;
	int r = files_read_path(job, "path", &path);

	if (r < 0)
		goto out;
	r = client_find(&job->client, NULL, (const char *)path.data, CLIENT_EXACT, &entry);
	if (r < 0)
		goto out;
	if (entry.node == CONTENT_ROOT) {
		r = cluster_complete(job->cluster, &job->client.error);
		job->status = r < 0 ? 503 : 0;
		if (r < 0)
			goto out;
	}
	if (S_ISDIR(entry.mode)) {
		r = client_list(&job->client, &entry, &names);
		is_partial = r == -EIO && names.len > 0;
		if (r < 0 && !is_partial)
			goto out;
	}
	name = path_name((const char *)path.data);
	object = files_describe(job, &entry);
	if (json_object_set_new(object, "name", files_escape(name)) < 0 ||
	    (S_ISDIR(entry.mode) &&
	     json_object_set_new(object, "names", files_escape_all(&names)) < 0)) {
		r = -ENOMEM;
		goto out;
	}
	if (is_partial)
		json_object_set_new(object, "partial", json_true());
	if (entry.node == CONTENT_ROOT)
		json_object_set_new(object, "rewindable",
				    json_boolean(job->may_write && !job->client.is_guest));
	if (*name && name == (const char *)path.data) {
		r = describe_top(job, name, &entry, object, &tops);
		if (r < 0)
			goto out;
	}
	files_set_copies(job, &tops.pins, tops.objects);
	r = job_reply_value(job, json_incref(object));
out:
	json_decref(object);
	json_decref(tops.objects);
	buf_deinit(&tops.pins);
	buf_deinit(&names);
	buf_deinit(&path);
	return r;
}

void web_get_list(struct http_request *rq)
{
	job_start(rq, reply_list);
}
