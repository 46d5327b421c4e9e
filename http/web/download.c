/*
 * Sends content to the browser: a file or a part of it, or a folder as an archive.
 *
 * Anybody can have written the content. So the browser gets it in a sandbox: without scripts, and
 * without the rights of the page. Nor does the page itself get scripts from there.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "http/headers.h"
#include "http/web/files.h"
#include "http/web/web.h"
#include "types/cid_set.h"
#include "util/base_enc.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/path.h"
#include "util/tar.h"
#include "util/utf8.h"

#define START_BYTES 1024 /* the first bytes of a file, which determine its media type */
#define READ_BYTES ((size_t)256 << 10)
/* A check of a whole tree for repeats would delay each large archive. So only this many steps
 * precede the archive. The whole check follows when it has had so many entries with a known CID. */
#define FIRST_CHECK_STEPS 1000
#define UNCHECKED_REPEATS 10000

/* ---- types ---- */

/* Detects the media type where browsers cannot. They recognise images and PDF, but not the encoding
 * of a text. For video and audio they request ranges, which do not reveal the type. */
static const char *media_type(const char *data, size_t n)
{
	static const struct {
		size_t at;
		const char *text, *type;
	} starts[] = {
		{ 4, "ftyphei", "" },       { 4, "ftypmif", "" },
		{ 4, "ftypavi", "" },       { 4, "ftypM4A", "audio/mp4" },
		{ 4, "ftyp", "video/mp4" }, { 0, "\x1a\x45\xdf\xa3", "video/webm" },
		{ 0, "ID3", "audio/mpeg" },
	};

	for (size_t i = 0; i < ARRAY_LEN(starts); i++)
		if (n > starts[i].at + strlen(starts[i].text) &&
		    memcmp(data + starts[i].at, starts[i].text, strlen(starts[i].text)) == 0)
			return starts[i].type;
	return "";
}

static const char *type_of(const struct buf *start)
{
	size_t n = start->len, valid = utf8_span(start->data, n);
	const char *data = (const char *)start->data;

	if ((n > 0 && memchr(data, 0, n)) ||
	    (valid < n && !utf8_is_start(start->data + valid, n - valid)))
		return media_type(data, n);
	while (n > 0 && strchr(" \t\r\n", *data))
		data++, n--;
	if (n > 14 &&
	    (strncasecmp(data, "<!doctype html", 14) == 0 || strncasecmp(data, "<html", 5) == 0))
		return "text/html; charset=utf-8";
	return n > 0 && *data == '<' && memmem(data, n, "<svg", 4) ? "image/svg+xml"
								   : "text/plain; charset=utf-8";
}

/* ---- conditions: RFC 9110, section 13 ---- */

/* The ETag of a file is its CID in quotes. Folders, links, and files with changes that are not
 * stored yet have none, and the text is empty. */
static struct files_etag etag_of(const struct client_entry *entry)
{
	struct files_etag etag = { "" };

	if (S_ISREG(entry->mode) && cid_defined(&entry->cid))
		snprintf(etag.s, sizeof(etag.s), "\"%s\"", cid_text(&entry->cid).s);
	return etag;
}

/* Returns whether the value of If-Match or If-None-Match is "*", or lists @etag. */
static bool lists_etag(const char *list, const struct files_etag *etag, bool accepts_weak)
{
	if (strcmp(list, "*") == 0)
		return true;
	for (const char *at = list; etag->s[0] && (at = strstr(at, etag->s)); at++)
		if (accepts_weak || at == list || at[-1] != '/')
			return true;
	return false;
}

/* Adds the ETag to the reply, and sets the status 304 if the client has the content already.
 * Returns 0 or -errno. Call it only if the client may read the content. */
static int check_conditions(struct job *job, struct files_etag etag)
{
	const char *match = job->conditions[JOB_IF_MATCH];
	const char *none_match = job->conditions[JOB_IF_NONE_MATCH];

	if (match && !lists_etag(match, &etag, false)) {
		job->status = 412;
		return err_set(&job->client.error, -ESTALE,
			       "The content has changed. Download it again from the start.");
	}
	if (none_match && lists_etag(none_match, &etag, true))
		job->status = 304;
	return etag.s[0] ? headers_add(&job->headers, "ETag", etag.s) : 0;
}

/* Returns whether the client gets only the headers. They are sent with the first bytes, which the
 * server then leaves out. */
static bool wants_no_body(const struct job *job)
{
	return job->is_head || job->status == 304;
}

/* Returns the value of the header Range, or NULL if the whole file must be sent. A client that
 * resumes the download of another content gets the whole file. */
static const char *wanted_range(const struct job *job, const struct files_etag *etag)
{
	const char *known = job->conditions[JOB_IF_RANGE];

	if (wants_no_body(job) || (known && (!etag->s[0] || strcmp(known, etag->s) != 0)))
		return NULL;
	return job->conditions[JOB_RANGE];
}

/* ---- files ---- */

/* A file of files/, or of a pin. */
struct open_file {
	struct files_source source; /* must be first */
	struct content_open *open;
};

static int read_open_file(struct job *job, const struct files_source *source, uint64_t offset,
			  size_t n, struct buf *ret)
{
	const struct open_file *file = (const struct open_file *)(const void *)source;

	return client_read(&job->client, file->open, offset, n, ret);
}

static int open_file(struct job *job, const struct client_entry *entry, struct open_file *ret)
{
	ret->source = (struct files_source){ entry->size, etag_of(entry), read_open_file };
	return client_open(&job->client, entry, &ret->open);
}

static int send_range(struct job *job, const struct files_source *source, uint64_t offset,
		      uint64_t length, struct buf *bytes)
{
	while (length > 0) {
		int r = source->read(job, source, offset,
				     length < READ_BYTES ? (size_t)length : READ_BYTES, bytes);

		if (r == 0 && bytes->len == 0)
			r = err_set(&job->client.error, -ESTALE,
				    "A program has just shortened the file. Try again.");
		offset += bytes->len;
		length -= bytes->len;
		if (r == 0)
			r = job_send(job, bytes);
		if (r < 0)
			return r;
	}
	return 0;
}

/* Reads the header Range: "bytes=FIRST-LAST", "bytes=FIRST-" or "bytes=-LENGTH". Other forms are
 * ignored, as in RFC 9110. Media players need ranges to seek, and on iPhones to play at all. */
static int choose_part(struct job *job, const struct files_source *file, uint64_t *ret_first)
{
	const char *range = wanted_range(job, &file->etag);
	const uint64_t size = file->size;
	uint64_t first, last = size - 1;
	char value[80], *end;

	*ret_first = 0;
	job->length = size;
	headers_add(&job->headers, "Accept-Ranges", "bytes");
	if (!range || size == 0 || strncmp(range, "bytes=", 6) != 0 ||
	    range[6 + strspn(range + 6, "0123456789-")])
		return 0;
	range += 6;
	first = strtoull(range + (*range == '-'), &end, 10);
	if (*range == '-')
		first = first < size ? size - first : 0;
	else if (*end && end[1])
		last = strtoull(end + 1, NULL, 10);
	last = last < size ? last : size - 1;
	if (first > last) {
		snprintf(value, sizeof(value), "bytes */%" PRIu64, size);
		headers_add(&job->headers, "Content-Range", value);
		job->status = 416;
		return err_set(&job->client.error, -ERANGE, "The file has only %" PRIu64 " bytes.",
			       size);
	}
	*ret_first = first;
	job->length = last + 1 - first;
	job->status = 206;
	snprintf(value, sizeof(value), "bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64, first, last, size);
	return headers_add(&job->headers, "Content-Range", value);
}

static int send_source(struct job *job, const struct files_source *source, struct buf *bytes)
{
	uint64_t first = 0;
	int r = check_conditions(job, source->etag);

	if (r == 0)
		r = choose_part(job, source, &first);
	if (r == 0)
		r = source->read(job, source, 0, START_BYTES, bytes);
	if (r < 0)
		return r;
	job->type = type_of(bytes);
	return wants_no_body(job) ? job_send(job, bytes)
				  : send_range(job, source, first, job->length, bytes);
}

static int send_file(struct job *job, const struct client_entry *entry, struct buf *bytes)
{
	struct open_file file;
	int r = open_file(job, entry, &file);

	if (r < 0)
		return r;
	r = send_source(job, &file.source, bytes);
	client_close(&job->client, file.open);
	return r;
}

/* A link is never followed. Its target is sent as a text. */
static int send_link(struct job *job, const struct client_entry *link, struct buf *bytes)
{
	int r = client_readlink(&job->client, link, bytes);

	if (r == 0)
		r = check_conditions(job, etag_of(link));
	job->type = "text/plain; charset=utf-8";
	return r < 0 ? r : job_send(job, bytes);
}

/* ---- archives ---- */

static int archive_entry(struct job *job, const struct client_entry *entry, const char *path,
			 struct buf *bytes)
{
	struct tar_entry header = { .path = path,
				    .mode = entry->mode,
				    .size = entry->size,
				    .mtime_s = clock_timespec(entry->mtime_ns).tv_sec };
	struct buf target = BUF_INIT(0);
	struct open_file file = { .open = NULL };
	int r = 0;

	if (S_ISLNK(entry->mode)) {
		r = client_readlink(&job->client, entry, &target);
		header.target = (const char *)target.data;
	} else if (S_ISREG(entry->mode)) {
		r = open_file(job, entry, &file);
	}
	if (r < 0)
		goto out;
	r = tar_write_header(bytes, &header);
	if (r < 0)
		goto out;
	r = job_send(job, bytes);
	if (r < 0 || !file.open) /* Only regular files have content. */
		goto out;
	r = send_range(job, &file.source, 0, entry->size, bytes);
	if (r < 0)
		goto out;
	/* These zeros are sent with the next header. */
	r = tar_write_padding(bytes, entry->size);
out:
	if (file.open)
		client_close(&job->client, file.open);
	buf_deinit(&target);
	return r;
}

/* The CIDs of the entries of an archive, and how many entries had the CID of an earlier one. */
struct repeats {
	struct cid_set seen;
	uint64_t n;
};

/* Counts an @entry of the archive of @folder, and checks that folder at UNCHECKED_REPEATS. */
static int count_entry(struct job *job, const struct client_entry *folder,
		       const struct client_entry *entry, struct repeats *repeats)
{
	int r;

	if (repeats->n == UNCHECKED_REPEATS || !cid_defined(&entry->cid))
		return 0;
	r = cid_set_add(&repeats->seen, &entry->cid);
	if (r <= 0 || ++repeats->n < UNCHECKED_REPEATS)
		return r < 0 ? r : 0;
	return client_check_repeats(&job->client, folder, UINT64_MAX);
}

/* As with tar in the mount, changes during the download may or may not be in the archive. */
static int send_archive(struct job *job, const struct client_entry *folder, const char *name,
			struct buf *bytes)
{
	struct client_walk walk = { .wait = CLIENT_EXACT };
	struct buf path = BUF_INIT(0);
	struct repeats repeats = { .n = 0 };
	int r = client_check_tree(&job->client, folder, false);

	job->type = "application/x-tar";
	if (r == 0)
		r = check_conditions(job, etag_of(folder));
	if (r == 0)
		r = client_check_repeats(&job->client, folder, FIRST_CHECK_STEPS);
	if (r < 0)
		goto out;
	r = client_walk_enter(&job->client, &walk, folder);
	if (r < 0)
		goto out;
	r = archive_entry(job, folder, name, bytes);
	if (r < 0 || wants_no_body(job))
		goto out;
	while ((r = client_walk_next(&job->client, &walk)) > 0) {
		if (r == CLIENT_LEAVE)
			continue;
		r = count_entry(job, folder, &walk.entry, &repeats);
		if (r < 0)
			goto out;
		buf_reset(&path);
		r = buf_printf(&path, "%s/%s%c", name, (const char *)walk.path.data, 0);
		if (r < 0)
			goto out;
		r = archive_entry(job, &walk.entry, (const char *)path.data, bytes);
		if (r < 0)
			goto out;
		if (!S_ISDIR(walk.entry.mode))
			continue;
		r = client_walk_enter(&job->client, &walk, &walk.entry);
		if (r < 0)
			goto out;
	}
out:
	client_walk_end(&job->client, &walk);
	cid_set_deinit(&repeats.seen);
	buf_deinit(&path);
	if (r < 0)
		return r;
	r = tar_write_end(bytes);
	return r < 0 ? r : job_send(job, bytes);
}

/* ---- files and archives ---- */

static int add_headers(struct job *job, const char *name, bool is_folder)
{
	struct buf value = BUF_INIT(0);
	int r = buf_printf(&value, "%s; filename*=UTF-8''", is_folder ? "attachment" : "inline");

	if (r < 0)
		goto out;
	r = percent_encode(&value, name, strlen(name), "");
	if (r < 0)
		goto out;
	r = buf_printf(&value, "%s%c", is_folder ? ".tar" : "", 0);
	if (r < 0)
		goto out;
	r = headers_add(&job->headers, "Content-Disposition", (const char *)value.data);
	if (r < 0)
		goto out;
	r = headers_add(&job->headers, "Cache-Control", "private, no-cache");
	if (r < 0)
		goto out;
	r = headers_add(&job->headers, "Content-Security-Policy",
			"sandbox; default-src 'none'; style-src 'unsafe-inline'; "
			"img-src data:; media-src 'self'");
out:
	buf_deinit(&value);
	return r;
}

int files_download(struct job *job, const struct client_entry *entry, const char *name,
		   const char *folder_name)
{
	struct buf bytes = BUF_INIT(0);
	int r = add_headers(job, name, S_ISDIR(entry->mode));

	if (r < 0)
		return r;
	if (S_ISDIR(entry->mode))
		r = send_archive(job, entry, folder_name, &bytes);
	else if (S_ISLNK(entry->mode))
		r = send_link(job, entry, &bytes);
	else
		r = send_file(job, entry, &bytes);
	buf_deinit(&bytes);
	return r;
}

int files_send(struct job *job, const struct files_source *source, const char *name)
{
	struct buf bytes = BUF_INIT(0);
	int r = add_headers(job, name, false);

	if (r == 0)
		r = send_source(job, source, &bytes);
	buf_deinit(&bytes);
	return r;
}

void files_start_download(struct http_request *rq, job_work work)
{
	const char *destination = http_request_header(rq, "Sec-Fetch-Dest");

	if (destination && (strcmp(destination, "script") == 0 || strstr(destination, "worker")))
		http_fail(rq, 403, "The content of pins is no part of this page.");
	else
		job_start(rq, work);
}

static int download_path(struct job *job)
{
	struct buf path = BUF_INIT(0);
	struct client_entry entry;
	int r = files_read_path(job, "path", &path);

	if (r == 0)
		r = client_find(&job->client, NULL, (const char *)path.data, CLIENT_EXACT, &entry);
	if (r == 0) {
		const char *name = path_name((const char *)path.data);

		if (!*name)
			name = "files";
		r = files_download(job, &entry, name, name);
	}
	buf_deinit(&path);
	return r;
}

void web_get_download(struct http_request *rq)
{
	files_start_download(rq, download_path);
}
