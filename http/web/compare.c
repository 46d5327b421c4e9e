/*
 * Compares states of a folder: what has changed between two of them, and which files were deleted.
 *
 * Only the subfolders whose CIDs differ are entered. Repeated links can still give a tiny folder
 * trillions of different paths, so each request has limits, and says whether it has reached one.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "http/web/files.h"
#include "http/web/web.h"
#include "util/clock.h"
#include "util/path.h"

#define COMPARED_MAX 20000 /* entries that one request looks at */
#define COMPARE_MS 10000
#define QUEUE_BYTES_MAX (1u << 20)
#define NAMED_MAX 100 /* paths in a reply for each kind of change */
#define DELETED_MAX 1000

struct comparison;

/* Receives an entry that differs, with its @path below the compared folders. One of @old and @new
 * may be NULL. Returns 1 to compare what the folder @old contains, or else 0 or -errno. */
typedef int (*difference_fn)(struct comparison *comparison, const char *path,
			     const struct client_entry *old, const struct client_entry *new);

struct comparison {
	struct job *job;
	const char *old_root, *new_root; /* the paths of the two states */
	difference_fn each;
	int64_t until_ms;
	size_t compared;
	bool has_stopped; /* A limit was reached. */
	bool has_gaps;    /* A part was left out. */
};

/* ---- the walk ---- */

static bool is_folder(const struct client_entry *entry)
{
	return entry && S_ISDIR(entry->mode);
}

/* Replaces the content of @ret by the C string "@folder/@name". Either part may be empty. */
static int join(struct buf *ret, const char *folder, const char *name)
{
	buf_reset(ret);
	return buf_printf(ret, "%s%s%s%c", folder, *folder && *name ? "/" : "", name, 0);
}

/* Converts the @result of a lookup to 1 if the entry exists, 0 if it does not, or -errno. */
static int found(int result)
{
	if (result == 0)
		return 1;
	return result == -ENOENT || result == -ENOTDIR ? 0 : result;
}

/* Finds @path below @root, and returns like found(). */
static int find_below(struct client *client, const char *root, const char *path,
		      struct client_entry *ret)
{
	struct buf whole = BUF_INIT(0);
	int r = join(&whole, root, path);

	if (r == 0)
		r = found(client_find(client, NULL, (const char *)whole.data, CLIENT_GUESS, ret));
	buf_deinit(&whole);
	return r;
}

/* An entry of the overlay has no CID, so its attributes decide. */
static bool is_same(const struct client_entry *old, const struct client_entry *new)
{
	if (cid_defined(&old->cid) && cid_defined(&new->cid))
		return cid_equal(&old->cid, &new->cid);
	return !is_folder(old) && old->mode == new->mode && old->size == new->size &&
	       old->mtime_ns == new->mtime_ns;
}

static bool must_stop(struct comparison *comparison)
{
	comparison->has_stopped |= ++comparison->compared > COMPARED_MAX ||
				   clock_mono_ms() >= comparison->until_ms ||
				   atomic_load(&comparison->job->client.is_interrupted);
	return comparison->has_stopped;
}

/* Returns @result, unless it concerns only one part of the tree, which is then left out. */
static int tolerate(struct comparison *comparison, int result)
{
	if (!files_is_gap(result) && result != -EINTR)
		return result;
	comparison->has_gaps = true;
	return 0;
}

/* Compares the entry at @path of two folders, and returns like a difference_fn. */
static int compare_entry(struct comparison *comparison, const char *path,
			 const struct client_entry *old_folder,
			 const struct client_entry *new_folder)
{
	struct client *client = &comparison->job->client;
	const char *name = path_name(path);
	struct client_entry old, new;
	const int has_old = found(client_lookup(client, old_folder, name, CLIENT_GUESS, &old));
	int has_new = 0;

	if (has_old < 0)
		return has_old;
	if (new_folder)
		has_new = found(client_lookup(client, new_folder, name, CLIENT_GUESS, &new));
	if (has_new < 0)
		return has_new;
	if (has_old == has_new && (!has_old || is_same(&old, &new)))
		return 0;
	return comparison->each(comparison, path, has_old ? &old : NULL, has_new ? &new : NULL);
}

/* Compares the entries of the @folder below both roots, and appends subfolders to the @queue. A
 * folder that the new state lacks counts as empty there. */
static int compare_folder(struct comparison *comparison, const char *folder, struct buf *queue)
{
	struct client *client = &comparison->job->client;
	struct buf names = BUF_INIT(0), path = BUF_INIT(0);
	struct client_entry old, new;
	const struct client_entry *other;
	size_t savepoint;
	int r = find_below(client, comparison->old_root, folder, &old);

	if (r <= 0 || !is_folder(&old))
		return r < 0 ? r : 0;
	r = find_below(client, comparison->new_root, folder, &new);
	if (r < 0)
		return r;
	other = r == 1 && is_folder(&new) ? &new : NULL;
	r = client_list_different(client, &old, other, comparison->until_ms, &names);
	savepoint = client_savepoint(client);
	buf_each_text (name, &names) {
		if (r < 0 || must_stop(comparison))
			break;
		r = join(&path, folder, name);
		if (r == 0 && path.len > PATH_MAX)
			r = -ENAMETOOLONG;
		if (r == 0)
			r = compare_entry(comparison, (const char *)path.data, &old, other);
		if (r == 1)
			r = buf_append(queue, path.data, path.len);
		r = tolerate(comparison, r);
		client_release(client, savepoint);
	}
	buf_deinit(&path);
	buf_deinit(&names);
	return r;
}

/* Calls comparison->each for the differences, breadth first. */
static int compare(struct comparison *comparison)
{
	struct client *client = &comparison->job->client;
	const size_t savepoint = client_savepoint(client);
	struct buf queue = BUF_INIT(QUEUE_BYTES_MAX);
	char folder[PATH_MAX];
	int r = buf_byte(&queue, 0);

	for (size_t at = 0; r == 0 && at < queue.len && !must_stop(comparison);
	     at += strlen(folder) + 1) {
		snprintf(folder, sizeof(folder), "%s", (const char *)queue.data + at);
		r = tolerate(comparison, compare_folder(comparison, folder, &queue));
		client_release(client, savepoint);
	}
	buf_deinit(&queue);
	return r;
}

/* Reads the path of a folder from a query @parameter, and checks that the user may list it. */
static int read_folder(struct job *job, const char *parameter, struct buf *ret)
{
	struct client_entry folder;
	const int r = files_read_path(job, parameter, ret);

	if (r < 0)
		return r;
	if (ret->len == 0)
		return err_set(&job->client.error, -EINVAL,
			       "The parameter \"%s\" is empty. Name a folder in files/.",
			       parameter);
	return files_find_folder(job, (const char *)ret->data, &folder);
}

/* ---- GET /web/files/changes ---- */

enum kind {
	ADDED,
	CHANGED,
	REMOVED,
	KINDS
};

struct summary {
	struct comparison comparison; /* must be first */
	json_t *paths[KINDS];
	json_int_t counts[KINDS];
};

static int note_change(struct comparison *comparison, const char *path,
		       const struct client_entry *old, const struct client_entry *new)
{
	struct summary *summary = (struct summary *)(void *)comparison;
	enum kind kind = old ? CHANGED : ADDED;
	const struct client_entry *entry = new ? new : old;
	char text[PATH_MAX + 1];

	if (is_folder(old) && is_folder(new))
		return 1;
	if (!new)
		kind = REMOVED;
	if (summary->counts[kind]++ >= NAMED_MAX)
		return 0;
	snprintf(text, sizeof(text), "%s%s", path, is_folder(entry) ? "/" : "");
	return json_array_append_new(summary->paths[kind], files_escape(text)) < 0 ? -ENOMEM : 0;
}

static json_t *describe_kind(const struct summary *summary, enum kind kind)
{
	return json_pack("{sI,sO}", "count", summary->counts[kind], "paths", summary->paths[kind]);
}

static int reply_changes(struct job *job)
{
	struct buf path = BUF_INIT(0), from = BUF_INIT(0);
	struct summary summary = { .comparison = { .job = job, .each = note_change },
				   .paths = { json_array(), json_array(), json_array() } };
	struct comparison *comparison = &summary.comparison;
	int r = read_folder(job, "path", &path);

	if (r < 0)
		goto out;
	r = read_folder(job, "from", &from);
	if (r < 0)
		goto out;
	comparison->old_root = (const char *)from.data;
	comparison->new_root = (const char *)path.data;
	comparison->until_ms = clock_mono_ms() + COMPARE_MS;
	r = compare(comparison);
	if (r < 0)
		goto out;
	r = job_reply_value(job, json_pack("{so,so,so,sb}", "added", describe_kind(&summary, ADDED),
					   "changed", describe_kind(&summary, CHANGED), "removed",
					   describe_kind(&summary, REMOVED), "more",
					   comparison->has_stopped || comparison->has_gaps));
out:
	for (size_t i = 0; i < KINDS; i++)
		json_decref(summary.paths[i]);
	buf_deinit(&from);
	buf_deinit(&path);
	return r;
}

void web_get_folder_changes(struct http_request *rq)
{
	job_start(rq, reply_changes);
}

/* ---- GET /web/files/deleted ---- */

/* Each earlier version is compared with the next newer one, beginning at the present state. So each
 * path is found in the last version that had it. */
struct deletions {
	struct comparison comparison; /* must be first */
	const char *present;          /* the path of the folder */
	const struct cid *version;    /* the pin that contains comparison.old_root */
	json_t *list;
	json_t *seen; /* an object whose keys are the listed paths */
};

static int add_deleted(struct deletions *deletions, const char *path,
		       const struct client_entry *entry)
{
	struct comparison *comparison = &deletions->comparison;
	struct buf source = BUF_INIT(0);
	struct files_version version;
	json_t *object;
	int r = join(&source, comparison->old_root, path);

	/* SQLite removes its journals by itself, and one alone must not come back. */
	if (r < 0 || client_is_journal(&comparison->job->client, (const char *)source.data)) {
		buf_deinit(&source);
		return r;
	}
	object = files_describe(comparison->job, entry);
	if (json_array_append_new(deletions->list, object) < 0 ||
	    json_object_set_new_nocheck(deletions->seen, path, json_true()) < 0 ||
	    json_object_set_new(object, "name", files_escape(path)) < 0 ||
	    json_object_set_new(object, "path", files_escape((const char *)source.data)) < 0)
		r = -ENOMEM;
	if (r == 0 && files_read_version(comparison->job, deletions->version, &version) == 0) {
		if (version.info.replaced > 0)
			files_set_time(object, "removed", version.info.replaced);
		files_set_time(object, "kept_until", version.expires);
	}
	comparison->has_stopped |= json_array_size(deletions->list) == DELETED_MAX;
	buf_deinit(&source);
	return r;
}

static int note_deletion(struct comparison *comparison, const char *path,
			 const struct client_entry *old, const struct client_entry *new)
{
	struct deletions *deletions = (struct deletions *)(void *)comparison;
	struct client_entry present;
	int r;

	if (new)
		return is_folder(old) && is_folder(new);
	r = find_below(&comparison->job->client, deletions->present, path, &present);
	if (r != 0) /* A folder that exists again can still lack some of its files. */
		return r < 0 ? r : is_folder(old) && is_folder(&present);
	return json_object_get(deletions->seen, path) ? 0 : add_deleted(deletions, path, old);
}

static int search_versions(struct deletions *deletions)
{
	struct comparison *comparison = &deletions->comparison;
	const size_t top_len = strcspn(deletions->present, "/");
	const char *rest = deletions->present + top_len + (deletions->present[top_len] == '/');
	struct buf list = BUF_INIT(0), roots[2] = { BUF_INIT(0), BUF_INIT(0) };
	const struct client_version *versions;
	char top[NAME_MAX + 1];
	int r;

	snprintf(top, sizeof(top), "%.*s", (int)top_len, deletions->present);
	r = client_list_versions(&comparison->job->client, top, FILES_VERSIONS_MAX, &list);
	comparison->has_gaps = r == 1;
	comparison->new_root = deletions->present;
	versions = (const void *)list.data;
	for (size_t i = 0; r >= 0 && i < list.len / sizeof(*versions) && !comparison->has_stopped;
	     i++) {
		r = join(&roots[i % 2], versions[i].path, rest);
		comparison->old_root = (const char *)roots[i % 2].data;
		deletions->version = &versions[i].pin;
		if (r == 0)
			r = compare(comparison);
		comparison->new_root = comparison->old_root;
	}
	buf_deinit(&roots[0]);
	buf_deinit(&roots[1]);
	buf_deinit(&list);
	return r < 0 ? r : 0;
}

static int reply_deleted(struct job *job)
{
	struct buf path = BUF_INIT(0);
	struct deletions deletions = { .comparison = { .job = job, .each = note_deletion },
				       .list = json_array(),
				       .seen = json_object() };
	struct comparison *comparison = &deletions.comparison;
	int r = read_folder(job, "path", &path);

	deletions.present = (const char *)path.data;
	comparison->until_ms = clock_mono_ms() + COMPARE_MS;
	if (r == 0)
		r = search_versions(&deletions);
	if (r == 0)
		r = job_reply_value(job,
				    json_pack("{sO,sb}", "deleted", deletions.list, "more",
					      comparison->has_stopped || comparison->has_gaps));
	json_decref(deletions.seen);
	json_decref(deletions.list);
	buf_deinit(&path);
	return r;
}

void web_get_deleted(struct http_request *rq)
{
	job_start(rq, reply_deleted);
}
