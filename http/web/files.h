/*
 * Helpers for the routes below /web/files/ and /web/content/, with which the web page accesses
 * files. They parse paths in requests, describe files and their versions as JSON, and send
 * downloads.
 *
 * Each request is served by a job (job.h), which has a thread of its own. Call the functions on
 * that thread, unless noted otherwise. The caller owns the returned JSON values.
 *
 * A name can have any bytes, but JSON has only UTF-8. So names and paths are escaped in both
 * requests and replies: "%" and each byte that is not valid UTF-8 are written as %XX.
 */
#pragma once

#include "http/web/job.h"
#include "types/name.h"
#include "types/versions/version_info.h"

#define FILES_NAMES_MAX 1000      /* maximum number of file names in a request body */
#define FILES_VERSIONS_MAX 1000   /* limit of earlier versions that are searched for a path */
#define FILES_BODY_MAX (1u << 20) /* size limit of a request body with file names */

struct import;
struct spool;

/* ---- paths.c ---- */

/* Normalises @path for the functions of content/client.h: removes "." segments, and leading,
 * trailing and repeated slashes. Writes the result to the empty buffer @ret as a C string. Returns
 * 0, -EINVAL if a segment is "..", or another -errno. */
int files_clean_path(struct job *job, const char *path, struct buf *ret);

/* Reads a path from the query parameter called @parameter: unescapes it, and writes it to @ret as
 * files_clean_path does. A missing parameter gives the empty path. Returns 0 or -errno. */
int files_read_path(struct job *job, const char *parameter, struct buf *ret);

/* Reads a name directly in files/ as files_read_path does. It can have spaces and line breaks.
 * @setting says in the error what only such a name has. Returns 0 or -errno. */
int files_read_top_name(struct job *job, const char *parameter, const char *setting,
			char ret[NAME_FOLDER_MAX + 1]);

/* Parses the request body, a JSON array of escaped file names. Appends each name to @ret, with a
 * terminating zero. Returns 0, -EINVAL or -ENOMEM. */
int files_read_names(struct job *job, struct buf *ret);

/* Returns @path as an escaped JSON string, or NULL if out of memory. */
json_t *files_escape(const char *path);

/* Returns a JSON array with the escaped form of each zero-terminated string in @texts, or NULL if
 * out of memory. */
json_t *files_escape_all(const struct buf *texts);

/* ---- entries.c ---- */

/* Finds the folder @path, and checks that the user may list it. Returns 0 or -errno. */
int files_find_folder(struct job *job, const char *path, struct client_entry *ret);

/* Returns whether @error concerns only one entry of a tree, so that a walk can go on without that
 * entry: it is missing, has just changed, is too large, or the user may not read it. */
bool files_is_gap(int error);

/* Returns a JSON object with the attributes of a file, folder or link, but without its name.
 * Returns NULL if out of memory. */
json_t *files_describe(struct job *job, const struct client_entry *entry);

/* Returns "folder", "link" or "file" for the type in @mode. */
const char *files_type_name(mode_t mode);

/* Sets @key in @object to the time @unix_s as RFC 3339 text. Does nothing if the time is out of
 * range. */
void files_set_time(json_t *object, const char *key, int64_t unix_s);

/* The metadata of a version. Each top-level file or folder of files/ is stored as a pin, and
 * changing its content creates a new pin. Each of these pins is a version of that file or
 * folder. */
struct files_version {
	struct version_info info;
	/* Unix time at which the version was stored. A pin that was not made by writing to files/,
	 * but for example with the REST API, does not record that time. @stored is then the pin's
	 * timestamp. */
	int64_t stored;
	int64_t expires; /* Unix time at which the version's pin expires; INT64_MAX if never */
	int32_t replication_min, replication_max; /* the wanted copies; -1 means every peer */
	char machine[128]; /* name of the peer that stored the version; "" if unknown */
};

/* Reads the metadata of the version with the CID @pin. Returns 0, -ENOENT if it is no longer
 * pinned, or another -errno. */
int files_read_version(struct job *job, const struct cid *pin, struct files_version *ret);

/* Sets the keys "changed" and "machine" in @object to when and where @version was stored, as far as
 * that is known. */
void files_set_version(json_t *object, const struct files_version *version);

/* ---- copies.c ---- */

/*
 * Asks the peers how many copies of each pin exist. @pins is an array of struct cid, and @objects
 * is a JSON array with one object per CID. Sets two keys in each object:
 *  - "copies" is an array of two numbers: how many complete copies exist on members that are up,
 *    and how many copies should exist.
 *  - "too_few" says whether the pin has too few copies.
 *  - "keep" says which machines are to keep the pin; pinfs-http(7) has its keys.
 * Sets only the last key if the peers do not answer in time.
 */
void files_set_copies(struct job *job, const struct buf *pins, json_t *objects);

/* ---- rewind.c ---- */

/* Checks that the user may set all folders back, and parses the time in the query @parameter, or
 * else in @by_default. Returns 0, -EACCES or -EINVAL. */
int files_read_rewind_time(struct job *job, const char *parameter, const char *by_default,
			   int64_t *ret_ms);

/* Gives the whole @dump to @import. Returns 0 or -errno. */
int files_feed_import(struct job *job, struct import *import, const struct spool *dump);

/* Runs and frees @import. Appends the JSON of its report to @ret, unless that is NULL. Returns 0 or
 * -errno. */
int files_run_import(struct job *job, struct import *import, struct buf *ret);

/* ---- find.c ---- */

/* Replaces the content of @ret by @text without case and accents, as a C string. Returns 0 or
 * -errno. Any thread may call it. */
int files_fold(struct buf *ret, const char *text);

/* Returns whether @text has words, and @name contains them all. Both are results of files_fold. Any
 * thread may call it. */
bool files_has_all_words(const struct buf *name, const char *text);

/* ---- download.c ---- */

/* The value of the header ETag, with its quotes, or "". */
struct files_etag {
	char s[CID_TEXT_MAX + 3];
};

/* A file that a download reads. */
struct files_source {
	uint64_t size;
	struct files_etag etag;
	/* Replaces the content of @ret by up to @n bytes at @offset. Returns 0 or -errno. */
	int (*read)(struct job *job, const struct files_source *source, uint64_t offset, size_t n,
		    struct buf *ret);
};

/* Sends @source as files_download sends a file, with the same headers. Returns 0 or -errno. */
int files_send(struct job *job, const struct files_source *source, const char *name);

/*
 * Sends @entry as a download with the file name @name:
 *  - For a file, sends the content.
 *  - For a symbolic link, sends the target path as text.
 *  - For a folder, sends a tar archive whose top folder is @folder_name, and adds ".tar" to @name.
 * Returns 0 or -errno.
 */
int files_download(struct job *job, const struct client_entry *entry, const char *name,
		   const char *folder_name);

/*
 * Starts a job that runs @work to send pinned content. Call it on the HTTP thread.
 *
 * A browser must never execute pinned content as code of pinfs's web page. So if the request header
 * Sec-Fetch-Dest says that the browser is loading a script or a worker, the function replies 403
 * and starts no job.
 */
void files_start_download(struct http_request *rq, job_work work);
