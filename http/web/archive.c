/*
 * GET /web/archive: lists the folders of the daily archives, and sends their files.
 *
 * The path of an archive is the owner's secret. So no message of the view is passed on: explain()
 * words each error from its code alone.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "archive/archive.h"
#include "cluster/context/options.h"
#include "http/internal.h"
#include "http/web/archive_reader.h"
#include "http/web/files.h"
#include "http/web/web.h"
#include "types/hash.h"
#include "util/clock.h"
#include "util/path.h"

/* The attributes of each entry cost a block of up to a megabyte from the disk. */
#define PAGE_NAMES 100
#define TEXT_MAX 1024 /* bytes of the folded words of a filter */

/* A file, folder or link of an archive. */
struct archived {
	struct archive_view_node node;
	struct archive_view_stat stat;
};

/* ---- the reader's thread ---- */

struct finding {
	struct path path;
	struct archived entry;
};

/* -ENOMEDIUM: the archive itself is absent. */
static int find_path(struct archive_view *view, void *arg, struct buf *out)
{
	struct finding *finding = arg;
	int r = archive_view_open(view, NULL);

	if (r < 0)
		return r == -ENOENT || r == -ENOTDIR || r == -EINVAL ? -ENOMEDIUM : r;
	r = archive_view_find(view, finding->path.s, &finding->entry.node, NULL);
	return r < 0 ? r
		     : archive_view_stat(view, &finding->entry.node, &finding->entry.stat, NULL);
}

struct lookup {
	struct archive_view_node folder;
	char name[NAME_MAX + 1];
	struct archived entry;
};

static int look_up(struct archive_view *view, void *arg, struct buf *out)
{
	struct lookup *lookup = arg;
	struct archived *entry = &lookup->entry;
	const int r = archive_view_lookup(view, &lookup->folder, lookup->name, &entry->node, NULL);

	return r < 0 ? r : archive_view_stat(view, &entry->node, &entry->stat, NULL);
}

struct part {
	struct archived entry;
	uint64_t offset;
	size_t n;
};

/* The content of a link is its target. */
static int read_part(struct archive_view *view, void *arg, struct buf *out)
{
	const struct part *part = arg;
	char target[PATH_MAX];
	size_t start;
	int r;

	if (S_ISLNK(part->entry.stat.mode)) {
		r = archive_view_readlink(view, &part->entry.node, target, NULL);
		if (r < 0)
			return r;
		start = part->offset < (uint64_t)r ? (size_t)part->offset : (size_t)r;
		return buf_append(out, target + start, strnlen(target + start, part->n));
	}
	r = buf_reserve(out, part->n);
	if (r == 0)
		r = archive_view_read(view, &part->entry.node, part->offset, out->data, part->n,
				      NULL);
	if (r < 0)
		return r;
	out->len = (size_t)r;
	return 0;
}

/* The first names of a folder, in the order of compare_names, that follow @after and contain the
 * words of @text. A folder of any size needs only this memory. */
struct page {
	struct archive_view_node folder;
	char after[NAME_MAX + 1], text[TEXT_MAX];

	struct page_name {
		char s[NAME_MAX + 1];
		mode_t type;
	} names[PAGE_NAMES];
	size_t n_names;
	uint64_t n_matches; /* the names that would be listed if pages had no limit */
	bool is_partial;    /* Damage has taken some names. */
};

struct paging {
	struct page *page;
	struct buf *folded;
};

static int compare_names(const char *a, const char *b)
{
	const int order = strcasecmp(a, b);

	return order ? order : strcmp(a, b);
}

static int offer_name(void *arg, const char *name, mode_t type)
{
	const struct paging *paging = arg;
	struct page *page = paging->page;
	size_t at = page->n_names;

	if (compare_names(name, page->after) <= 0)
		return 0;
	if (page->text[0]) {
		const int r = files_fold(paging->folded, name);

		if (r < 0 || !files_has_all_words(paging->folded, page->text))
			return r;
	}
	page->n_matches++;
	while (at > 0 && compare_names(name, page->names[at - 1].s) < 0)
		at--;
	if (at == PAGE_NAMES)
		return 0;
	if (page->n_names < PAGE_NAMES)
		page->n_names++;
	memmove(&page->names[at + 1], &page->names[at],
		(page->n_names - 1 - at) * sizeof(page->names[0]));
	snprintf(page->names[at].s, sizeof(page->names[at].s), "%s", name);
	page->names[at].type = type;
	return 0;
}

static int fill_page(struct archive_view *view, void *arg, struct buf *out)
{
	struct paging paging = { .page = arg, .folded = out };
	const int r = archive_view_list(view, &paging.page->folder, 0, offer_name, &paging, NULL);

	paging.page->is_partial = r == -EIO && paging.page->n_matches > 0;
	return paging.page->is_partial ? 0 : r;
}

/* ---- listings ---- */

static int add_entry(struct archive_reading *reading, const struct page *page,
		     const struct page_name *name, json_t *entries)
{
	struct lookup lookup = { .folder = page->folder };
	const struct archive_view_stat *stat = &lookup.entry.stat;
	json_t *object;
	int r;

	memcpy(lookup.name, name->s, sizeof(lookup.name));
	r = archive_reading_call(reading, look_up, &lookup, sizeof(lookup), NULL);
	if (r == -ENOENT) /* A snapshot has just been removed. */
		return 0;
	if (r == -ETIMEDOUT || r == -EINTR || r == -ENOMEM)
		return r;
	object = json_pack("{so,ss}", "name", files_escape(name->s), "type",
			   files_type_name(r < 0 ? name->type : stat->mode));
	if (json_array_append_new(entries, object) < 0)
		return -ENOMEM;
	if (r < 0)
		return json_object_set_new(object, "missing", json_true()) < 0 ? -ENOMEM : 0;
	files_set_time(object, "time", clock_timespec(stat->mtime_ns).tv_sec);
	if (S_ISREG(stat->mode) &&
	    json_object_set_new(object, "size", json_integer((json_int_t)stat->size)) < 0)
		return -ENOMEM;
	return 0;
}

/* Reads the parameters "after" and "text". */
static int read_page_query(struct job *job, struct page *page)
{
	const char *text = http_query_given(&job->query, "text", "");
	struct buf after = BUF_INIT(0), words = BUF_INIT(0);
	int r = files_read_path(job, "after", &after);

	if (r == 0)
		r = files_fold(&words, text + strspn(text, " \t\r\n"));
	if (r == 0 && (after.len >= sizeof(page->after) || words.len >= sizeof(page->text)))
		r = err_set(&job->client.error, -EINVAL,
			    "\"after\" or \"text\" is longer than any name. Shorten it.");
	if (r == 0) {
		memcpy(page->after, after.data, after.len);
		memcpy(page->text, words.data, words.len);
	}
	buf_deinit(&after);
	buf_deinit(&words);
	return r;
}

static int reply_listing(struct job *job, struct archive_reading *reading,
			 const struct archived *folder)
{
	struct page page = { .folder = folder->node };
	json_t *entries, *next;
	int r = read_page_query(job, &page);

	if (r == 0)
		r = archive_reading_call(reading, fill_page, &page, sizeof(page), NULL);
	if (r < 0)
		return r;
	entries = json_array();
	for (size_t i = 0; r == 0 && i < page.n_names; i++)
		r = add_entry(reading, &page, &page.names[i], entries);
	if (r < 0) {
		json_decref(entries);
		return r;
	}
	next =
	    page.n_matches > PAGE_NAMES ? files_escape(page.names[PAGE_NAMES - 1].s) : json_null();
	return job_reply_value(job,
			       json_pack("{so,so,sI,sb}", "entries", entries, "next", next,
					 "remaining", (json_int_t)(page.n_matches - page.n_names),
					 "partial", page.is_partial));
}

/* ---- downloads ---- */

struct source {
	struct files_source base; /* must be first */
	struct archive_reading *reading;
	struct archived entry;
};

static int read_source(struct job *job, const struct files_source *base, uint64_t offset, size_t n,
		       struct buf *ret)
{
	const struct source *source = (const struct source *)(const void *)base;
	struct part part = { .entry = source->entry, .offset = offset, .n = n };
	const int r = archive_reading_call(source->reading, read_part, &part, sizeof(part), ret);

	return r == 0 && ret->len == 0 && offset < base->size ? -EIO : r;
}

/* The ETag lets browsers resume a download. A snapshot never changes, so the path identifies the
 * content. The size and the time guard against snapshots that a user has renamed. */
static int reply_file(struct job *job, struct archive_reading *reading, const struct finding *found)
{
	const struct archive_view_stat *stat = &found->entry.stat;
	struct source source = { .base = { .size = stat->size, .read = read_source },
				 .reading = reading,
				 .entry = found->entry };
	uint64_t hash[HASH_SHA256_BYTES / sizeof(uint64_t)];

	hash_sha256((uint8_t *)hash, found->path.s, strlen(found->path.s));
	snprintf(source.base.etag.s, sizeof(source.base.etag.s),
		 "\"%" PRIx64 "-%" PRIx64 "-%" PRIx64 "\"", hash[0], stat->size,
		 (uint64_t)stat->mtime_ns);
	return files_send(job, &source.base, path_name(found->path.s));
}

/* ---- the request ---- */

/* Gives the error @r its status and message, unless it has a message already. */
static int explain(struct job *job, int r)
{
	struct err *e = &job->client.error;

	if (r == 0 || e->code == r)
		return r;
	switch (-r) {
	case ENOMEDIUM:
		job->status = 503;
		return err_set(e, r,
			       "The disk of this backup is not plugged in, or not mounted. Connect "
			       "it to the machine that serves this page. If it is a new disk, "
			       "write its path to archive/daily once more.");
	case EBUSY:
		job->status = 503;
		return err_set(e, r,
			       "Too many requests are waiting for backups. Check that their disks "
			       "answer, and try again later.");
	case ETIMEDOUT:
		return err_set(
		    e, r,
		    "The disk of this backup does not answer, or is very slow. Check the "
		    "disk, and try again.");
	case ENOENT:
		return err_set(e, r,
			       "The backup has no such file or folder. Try another snapshot.");
	case ENOTDIR:
		return err_set(e, r,
			       "In this snapshot, that name is not a folder. Try another one.");
	case EIO:
		return err_set(e, r,
			       "This content is damaged or missing in the backup, or the disk has "
			       "failed. Try another snapshot.");
	default: /* Other codes would get the statuses of Kubo's errors. */
		return err_set(e, -EIO,
			       "The backup cannot be read: %s. Check its disk, and try again.",
			       strerror(-r));
	}
}

/* Finds the path of the archive that the parameter "n" selects. */
static int find_archive(struct job *job, struct path *ret)
{
	const char *text = http_query_given(&job->query, "n", "0");

	if (text[strspn(text, "0123456789")])
		return err_set(&job->client.error, -EINVAL,
			       "\"n\" is not a number. Give 0 for the first daily backup.");
	if (archive_daily_path(job->archive, strtoul(text, NULL, 10), ret) < 0)
		return err_set(&job->client.error, -ENOENT,
			       "There is no daily backup with this number. Writing the path of a "
			       "folder to archive/daily in the mount adds one.");
	return 0;
}

static int read_path(struct job *job, struct path *ret)
{
	struct buf path = BUF_INIT(0);
	int r = files_read_path(job, "path", &path);

	if (r == 0 && path.len >= sizeof(ret->s))
		r = err_set(&job->client.error, -ENAMETOOLONG, "A path can have at most %zu bytes.",
			    sizeof(ret->s) - 1);
	if (r == 0)
		memcpy(ret->s, path.data, path.len + 1);
	buf_deinit(&path);
	return r;
}

static int reply_path(struct job *job, struct archive_reading *reading, struct finding *finding)
{
	const int r = archive_reading_call(reading, find_path, finding, sizeof(*finding), NULL);

	if (r < 0)
		return r;
	if (S_ISDIR(finding->entry.stat.mode))
		return reply_listing(job, reading, &finding->entry);
	return http_query_get(&job->query, "list") ? -ENOTDIR : reply_file(job, reading, finding);
}

static int reply_archive(struct job *job)
{
	struct archive_reading reading = { .is_interrupted = &job->client.is_interrupted };
	struct finding finding = { .path.s = "" };
	struct path archive;
	int r = read_path(job, &finding.path);

	if (r == 0)
		r = find_archive(job, &archive);
	if (r == 0)
		r = archive_reading_begin(&reading, &archive,
					  cluster_options(job->cluster)->data_folder);
	if (r == 0) {
		r = reply_path(job, &reading, &finding);
		archive_reading_end(&reading);
	}
	return explain(job, r);
}

/* An archive has all files regardless of their modes, including files that were deleted long ago.
 * So no right of the mount suffices. If passwords are set, the server has admitted no client
 * without one.
 */
void web_get_archive(struct http_request *rq)
{
	const struct http_head head = http_request_head(rq);

	if (rq->server->config->credentials.n == 0 && !http_is_owner(rq))
		http_fail(rq, 403,
			  "Backups have the files of all users, so only the user who runs pinfs "
			  "can look into them, in a browser on the same machine. "
			  "basic_auth_credentials in api.restapi allows those with a password.");
	else if (http_guard_is_claimable(rq->server->config, &head))
		http_fail(
		    rq, 403,
		    "Backups have the files of all users, and anybody on the local network can "
		    "claim the host name of this page. Open the page by its IP address, or set "
		    "basic_auth_credentials in api.restapi.");
	else
		files_start_download(rq, reply_archive);
}
