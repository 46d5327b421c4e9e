/*
 * What the routes below /web/files/ and /web/content/ share: how paths, entries and versions are
 * written in requests and replies. The job's thread.
 *
 * A name can have any bytes, but JSON has only UTF-8. So names and paths are escaped in both
 * directions: "%" and each byte that is not valid UTF-8 are written as %XX.
 */
#pragma once

#include "http/web/job.h"
#include "types/version_info.h"

#define FILES_NAMES_MAX 1000 /* A request can have so many names. */
#define FILES_BODY_MAX (1u << 20)

/* ---- paths.c ---- */

/* Appends a path in the form that client.h wants, terminated. -EINVAL: it has "..". */
int files_clean_path(struct job *job, const char *path, struct buf *ret);
/* The same for the escaped path in a parameter. A missing one is "". */
int files_read_path(struct job *job, const char *parameter, struct buf *ret);
/* Appends the names of the body, which is a JSON array, each terminated. */
int files_read_names(struct job *job, struct buf *ret);
/* These return NULL if memory is lacking. The second one makes an array of terminated texts. */
json_t *files_escape(const char *path);
json_t *files_escape_all(const struct buf *texts);

/* ---- entries.c ---- */

/* Describes an entry, without its name. NULL: out of memory. */
json_t *files_describe(struct job *job, const struct client_entry *entry);
/* Sets a key to a time. A time that RFC 3339 cannot express is left out. */
void files_set_time(json_t *object, const char *key, int64_t unix_s);

/* What the pinset says about a version. */
struct files_version {
	struct version_info info;
	int64_t stored;    /* This is the time of the pin if files/ has not made it. */
	int64_t expires;   /* It is INT64_MAX if the version has no end. */
	char machine[128]; /* This peer has stored it. It is "" if that is not known. */
};
/* -ENOENT: the pin is not in the pinset any more. */
int files_read_version(struct job *job, const struct cid *pin, struct files_version *ret);
/* Sets the keys "changed" and "machine". */
void files_set_version(json_t *object, const struct files_version *version);

/* ---- copies.c ---- */

/* Asks the peers for their copies of the @pins, which are struct cid, and sets "copies" and
 * "too_few" in the object at the same index of @objects. They stay unset if a peer is slow. */
void files_set_copies(struct job *job, const struct buf *pins, json_t *objects);

/* ---- download.c ---- */

/* Sends a file, or a folder as an archive. The browser saves it as @name. In the archive, the
 * folder is called @folder_name. */
int files_download(struct job *job, const struct client_entry *entry, const char *name,
		   const char *folder_name);
/* Starts a job that sends content, unless the browser would run that as a script. HTTP thread. */
void files_start_download(struct http_request *rq, job_work work);
