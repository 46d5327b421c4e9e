/* Backups on the web page: lists, creates and downloads the files in backups/. Also checks or
 * restores such a file or an uploaded one, as if it were written to state/check or state/import. */
#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "archive/archive.h"
#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/import/import.h"
#include "cluster/safety/backup.h"
#include "cluster/safety/complete.h"
#include "cluster/safety/rights.h"
#include "http/internal.h"
#include "http/web/web.h"
#include "store/export.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/path.h"
#include "util/rfc3339.h"

#define PIECE_BYTES 65536

/* Returns the descriptor of a file in backups/, or -1 after replying with an error. */
static int web_open_backup(struct http_request *rq, const char *name)
{
	struct backups *all = cluster_backups(rq->cluster);
	struct backup backup;
	int r = backups_find(all, name, &backup);

	if (r == 0)
		r = backups_open_file(all, backup.serial);
	if (r == -ENOENT)
		http_fail(rq, 404, "the backup \"%s\" does not exist any more", name);
	else if (r < 0)
		http_fail_with(rq, r, NULL);
	return r < 0 ? -1 : r;
}

/* ---- the last saves to an archive ---- */

static json_t *time_or_null(int64_t unix_ms)
{
	char text[RFC3339_LEN + 1] = "";

	rfc3339_format(unix_ms / 1000, text);
	return unix_ms > 0 ? json_string(text) : json_null();
}

void web_get_saves(struct http_request *rq)
{
	const struct archive_saves saves = archive_saves(rq->front->opt.archive);

	http_reply_value(rq,
			 json_pack("{s:o,s:o,s:s,s:I}", "complete", time_or_null(saves.complete_ms),
				   "attempt", time_or_null(saves.attempt_ms), "verdict",
				   archive_state_name(saves.verdict), "daily",
				   (json_int_t)archive_daily_count(rq->front->opt.archive)));
}

/* ---- the list, and new backups ---- */

static json_t *web_backup_json(struct backups *all, const struct backup *backup)
{
	int64_t pins = backups_pins(all, backup->serial);
	char time[RFC3339_LEN + 1] = "";

	rfc3339_format(backup->time_ns / NS_PER_S, time);
	return json_pack("{s:s,s:s,s:I,s:o}", "name", backup->name, "time", time, "size",
			 (json_int_t)backup->size, "pins",
			 pins < 0 ? json_null() : json_integer(pins));
}

void web_get_backups(struct http_request *rq)
{
	struct backups *all = cluster_backups(rq->cluster);
	json_t *list = json_array();
	struct backup backup = { 0 };
	int r;

	while ((r = backups_next(all, backup.serial, &backup)) == 0)
		json_array_insert_new(list, 0, web_backup_json(all, &backup));
	if (r == -ENOENT) {
		http_reply_value(rq, list);
		return;
	}
	json_decref(list);
	http_fail_with(rq, r, NULL);
}

static void web_on_backup(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	struct backups *all = cluster_backups(rq->cluster);
	struct backup backup;

	if (status == 0 || status == -EEXIST) /* -EEXIST: the backup was made a moment ago */
		status = backups_find(all, peer_rq->backup.name, &backup);
	if (status < 0)
		http_fail_with(rq, status, &peer_rq->error);
	else
		http_reply_value(rq, web_backup_json(all, &backup));
}

/* Creates a backup with a custom name, so that it is not deleted automatically. */
void web_post_backup(struct http_request *rq)
{
	char time[RFC3339_LEN + 1] = "", name[BACKUP_NAME_MAX];

	rfc3339_format(clock_now_s(), time);
	snprintf(name, sizeof(name), "kept-%s.json", time);
	http_ask(rq, cluster_request_backup(name), web_on_backup);
}

/* ---- work in the thread pool ---- */

/* A job for the thread pool. It writes a dump for download, or finishes reading a dump that was
 * uploaded or is in backups/. */
struct web_dump {
	uv_work_t work;
	struct http_request *rq;
	struct store *store;
	atomic_bool left; /* the request has ended; cancels the work, which delays a shutdown */
	bool working;
	void (*done)(struct web_dump *dump); /* not called if the request has ended */
	int fd;                              /* the dump's file; -1: the client sends it */
	struct import *import;               /* NULL: the client gets the dump */
	int status;
	struct err error;
};

static void web_dump_free(struct web_dump *dump)
{
	import_free(dump->import);
	if (dump->fd >= 0)
		close(dump->fd);
	free(dump);
}

static void web_dump_detach(void *arg)
{
	struct web_dump *dump = arg;

	dump->left = true;
	if (!dump->working)
		web_dump_free(dump);
}

/* Takes ownership of @fd. If out of memory, replies with an error and returns NULL. */
static struct web_dump *web_dump_new(struct http_request *rq, int fd)
{
	struct web_dump *dump = http_arg_new(rq, sizeof(*dump), web_dump_detach);

	if (dump) {
		dump->rq = rq;
		dump->store = cluster_store(rq->cluster);
		dump->fd = fd;
	} else if (fd >= 0) {
		close(fd);
	}
	return dump;
}

static void web_dump_after(uv_work_t *work, int status)
{
	struct web_dump *dump = container_of(work, struct web_dump, work);

	dump->working = false;
	if (dump->left)
		web_dump_free(dump);
	else
		dump->done(dump);
}

static void web_dump_work(struct web_dump *dump, uv_work_cb work,
			  void (*done)(struct web_dump *dump))
{
	dump->working = true;
	dump->done = done;
	uv_queue_work(&dump->rq->front->loop, &dump->work, work, web_dump_after);
}

/* ---- download ---- */

/* Takes ownership of @fd. @name is NULL for a new dump. */
static void web_dump_reply(struct http_request *rq, int fd, const char *name)
{
	char now[64], header[128];
	time_t now_s = time(NULL);
	struct stat st;
	struct tm tm;

	if (fstat(fd, &st) < 0) {
		http_fail_with(rq, -errno, NULL);
		close(fd);
		return;
	}
	strftime(now, sizeof(now), "pins-%Y-%m-%dT%H%M%SZ.json", gmtime_r(&now_s, &tm));
	snprintf(header, sizeof(header), "attachment; filename=\"%s\"", name ? name : now);
	http_reply_with(rq, 200, "application/json",
			MHD_create_response_from_fd64((uint64_t)st.st_size, fd));
	http_header(rq, "Content-Disposition", header);
}

/* Writes the dump to a file, so that a slow client does not keep a store transaction open. */
static void web_dump_write(uv_work_t *work) /* runs in the thread pool */
{
	struct web_dump *dump = container_of(work, struct web_dump, work);
	struct store_txn *txn;

	dump->fd = path_unnamed(store_folder(dump->store));
	dump->status = dump->fd < 0 ? dump->fd : store_read(dump->store, &txn);
	if (dump->status == 0) {
		dump->status = export_write(txn, dump->fd, &dump->left);
		store_read_end(txn);
	}
}

static void web_dump_written(struct web_dump *dump)
{
	int fd = dump->fd;

	if (dump->status < 0) {
		http_fail_with(dump->rq, dump->status, NULL);
		return;
	}
	dump->fd = -1;
	web_dump_reply(dump->rq, fd, NULL);
}

/* Refuses pages of other sites, even if they may read: they could request dump after dump. */
static bool web_may_dump(struct http_request *rq)
{
	const char *site = http_request_header(rq, "Sec-Fetch-Site");
	struct err why = { 0 };

	if (cluster_complete(rq->cluster, &why) < 0)
		http_fail(rq, 503, "%s", why.msg);
	else if (site && strstr(site, "-site"))
		http_fail(rq, 403, "pages of other sites may not make backups");
	else
		return true;
	return false;
}

void web_get_backup(struct http_request *rq)
{
	const char *name = http_query_get(&rq->query, "name");
	int fd = name && http_permit(rq, RIGHT_BACKUP) ? web_open_backup(rq, name) : -1;
	struct web_dump *dump = name || !web_may_dump(rq) ? NULL : web_dump_new(rq, -1);

	if (fd >= 0)
		web_dump_reply(rq, fd, name);
	else if (dump)
		web_dump_work(dump, web_dump_write, web_dump_written);
}

/* ---- check and restore ---- */

/* The HTTP thread receives an uploaded dump. The thread pool does the disk I/O: it finishes the
 * upload, or reads the whole dump from a file in backups/. Then the peer imports or compares the
 * dump. */
void web_begin_dump(struct http_request *rq)
{
	const char *name = http_query_get(&rq->query, "backup");
	bool check = strcmp(rq->path, "/web/check") == 0;
	const char *method = http_query_get(&rq->query, "method");
	struct web_dump *dump;
	int fd, r;

	if (method && strcmp(method, "add") != 0) {
		http_fail(rq, 400,
			  "the parameter method can only be add: write another method in the first "
			  "line of the dump");
		return;
	}
	fd = name ? web_open_backup(rq, name) : -1;
	dump = name && fd < 0 ? NULL : web_dump_new(rq, fd);
	if (!dump)
		return;
	r = cluster_import_begin(rq->cluster, check, &dump->import);
	if (r < 0) {
		http_fail_with(rq, r, NULL);
		return;
	}
	import_allow(dump->import, check ? UINT64_MAX : web_number(rq, "allow"));
	if (method)
		import_set_adding(dump->import);
	import_set_opened(dump->import, web_number(rq, "since"));
}

size_t web_take_dump(struct http_request *rq, const void *data, size_t n)
{
	const struct web_dump *dump = rq->arg;
	struct err e = { 0 };

	if (dump->fd < 0 && import_feed(dump->import, data, n, &e) < 0)
		http_fail_as(rq, 400, &e);
	return n;
}

static void web_dump_end(uv_work_t *work) /* runs in the thread pool */
{
	struct web_dump *dump = container_of(work, struct web_dump, work);
	char text[PIECE_BYTES];
	ssize_t n = 0;

	while (dump->fd >= 0 && !dump->left && dump->status == 0 &&
	       (n = read(dump->fd, text, sizeof(text))) > 0)
		dump->status = import_feed(dump->import, text, (size_t)n, &dump->error);
	if (n < 0)
		dump->status = err_sys(&dump->error, -errno, "could not read the backup");
	if (dump->status == 0 && !dump->left)
		dump->status = import_finish(dump->import, &dump->error);
}

static void web_dump_ended(struct web_dump *dump)
{
	struct cluster_request *peer_rq;

	if (dump->status < 0) {
		http_fail_as(dump->rq, 400, &dump->error);
		return;
	}
	peer_rq = cluster_import_new(dump->import, false);
	if (peer_rq)
		dump->import = NULL;
	http_ask(dump->rq, peer_rq, http_reply_answer);
}

void web_post_dump(struct http_request *rq)
{
	web_dump_work(rq->arg, web_dump_end, web_dump_ended);
}
