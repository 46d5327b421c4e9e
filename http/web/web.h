/*
 * The server side of pinfs's web page, which a browser gets at the path / on the same address as
 * the REST API. This module serves the page's static files, and the routes below /web/ for data
 * that the REST API lacks. The page uses the REST API for everything else.
 *
 * The functions run on the HTTP thread. Each handler replies to its request at once or later
 * (http/request.h). http/rest/rest.c lists the routes with their parameters.
 *
 * Some routes read their request body in pieces. The server calls the web_begin_* function of such
 * a route as soon as the request's headers have arrived, before the first piece.
 */
#pragma once

#include "cluster/context/request.h"
#include "http/request.h"

/* A static file of the page, which the build embeds from http/web/. */
struct web_file {
	/* The file name, the Content-Type, and a hash of the content that serves as the ETag. */
	const char *name, *type, *hash;
	/* The plain and the compressed content. They are never written, but libmicrohttpd takes no
	 * const pointers. */
	unsigned char *data, *gzip;
	size_t len, gzip_len;
};
extern const struct web_file web_files[]; /* ends with a row whose name is NULL */

/*
 * A parsed search for pins. A pin matches in either of two cases:
 *  - Each word of the search occurs in the pin's name, or is the pin's CID. The CID may be
 *    complete, or abbreviated to its first 7 characters, "...", and its last 6.
 *  - The whole search text is a CID with the same hash as the pin's CID. Their encodings may
 *    differ.
 */
struct web_search {
	struct buf text; /* the case-folded words, each terminated by a zero */
	struct cid cid;  /* the search text as a CID; cid.len is 0 if the text is no CID */
	struct buf name; /* case-folded name of the pin that was tested last */
};

/* Parses the query parameter "search" into @ret, which must be zeroed. Returns 0 or -errno. */
int web_search_read(const struct http_request *rq, struct web_search *ret);

/* Returns 1 if @pin matches the search, 0 if it does not, or -errno. */
int web_search_finds(struct web_search *search, const struct pin *pin);

/* Frees the buffers of the search. */
void web_search_deinit(struct web_search *search);

/* Returns the query parameter "limit", or @by_default if it is absent, clamped to the range from 1
 * to @max. */
size_t web_limit(const struct http_request *rq, size_t by_default, size_t max);

/* Waits for the threads that handle requests for content, such as uploads and downloads (the jobs
 * of job.h), and stops the readers of archives. Also frees the cache in which web_get_pins stores
 * the pin statuses of other members. Call this function after all requests have ended. */
void web_stop(struct http_server *server);

/* Handles GET / and GET /web/{file}: serves a static file of the page. */
void web_get_file(struct http_request *rq);

/* Handles GET /web/state: replies with the counters and problems of this peer. Every view polls it,
 * so it reads no pins, and asks no other peer. */
void web_get_state(struct http_request *rq);

/* Handles GET /web/machines: replies with what each machine lacks, the folders without a second
 * copy, and the changes in files/ that are not part of a version yet. */
void web_get_machines(struct http_request *rq);

/* Handles GET /web/events: lists the latest entries of the peer's event log. To get the entries
 * that follow, a client passes the key "next" of the reply as the parameter "after". */
void web_get_events(struct http_request *rq);

/*
 * Handles GET /web/pins: lists the pins that match the parameters "search" and "status". The
 * parameter "sort" orders them by time, name or status. With cids=true, the reply lists only the
 * CIDs.
 *
 * The reply gives each pin one status for the whole cluster: the most urgent status that any of the
 * pin's peers reports. For example, an error on one peer outweighs "pinned" on the others. The
 * statuses of other members come from a cache.
 */
void web_get_pins(struct http_request *rq);

/* Handles GET /web/content/{cid}: sends a file, or a folder as a tar archive. With the parameter
 * "list", lists a folder in the format of Kubo's ls instead. "path" selects an entry inside the
 * CID, and "name" names the download. A client without the right to change pins may only read CIDs
 * that are in the pinset. */
void web_get_content(struct http_request *rq);

/* Handles GET /web/content/{cid}/info: replies with the size of the content, and whether it is a
 * folder. A client without the right to change pins may only ask about CIDs that are in the
 * pinset. */
void web_get_content_info(struct http_request *rq);

/* ---- the view "Files"; pinfs-http(7) describes its routes in detail ---- */

/* Handles GET /web/files/list: replies with the attributes, such as type, size and CID, of the file
 * or folder in files/ that the parameter "path" selects. For a folder, the reply also lists the
 * names of its entries. */
void web_get_list(struct http_request *rq);

/* Handles POST /web/files/entries: replies with the attributes of some of the entries of a folder.
 * The parameter "path" selects the folder, and the request body lists the names of the entries. */
void web_post_entries(struct http_request *rq);

/* Handles GET /web/files/content: sends a file, or a folder as a tar archive. */
void web_get_download(struct http_request *rq);

/* Handles GET /web/files/history: lists how a path has changed, newest state first. The cluster
 * stores earlier versions of each top-level name in files/. For the path NAME/SUBPATH, the handler
 * looks up SUBPATH in the current and the earlier versions of files/NAME. Consecutive versions in
 * which the path has the same CID give a single entry in the list. */
void web_get_history(struct http_request *rq);

/* Handles GET /web/files/changes: lists what the folder "path" has added, changed and removed in
 * comparison with the folder "from". Either can be in an earlier version. */
void web_get_folder_changes(struct http_request *rq);

/* Handles GET /web/files/deleted: lists the files and folders below the folder "path" that only its
 * earlier versions have, the latest deletion first. */
void web_get_deleted(struct http_request *rq);

/* Handles GET /web/files/search: lists the entries below the folder "path" whose names contain all
 * words of the parameter "text". */
void web_get_search(struct http_request *rq);

/* Handles GET /web/files/removed: lists the top-level names of files/ that were removed or moved. A
 * name is listed only while the cluster still stores an earlier version of it, from which the user
 * can restore it. */
void web_get_removed(struct http_request *rq);

/* Handles GET /web/files/conflicts: lists the conflict copies, each with its original. Such a copy
 * keeps one peer's content when two peers have changed the same file or folder concurrently. */
void web_get_conflicts(struct http_request *rq);

/* Begins PUT /web/files/content: starts a thread (a job of job.h) that stores the request body as a
 * file in files/. The thread also creates missing parent folders. It replaces an existing file only
 * if the request has the parameter replace=true. */
void web_begin_upload(struct http_request *rq);

/* Handles POST /web/files/folder: creates a folder and its missing parents. */
void web_post_folder(struct http_request *rq);

/* Handles POST /web/files/rename: moves a file or folder, unless the target exists. */
void web_post_rename(struct http_request *rq);

/* Handles POST /web/files/copy: copies a file or folder, unless the target exists. */
void web_post_copy(struct http_request *rq);

/* Handles POST /web/files/copies: sets the number of copies of a top-level name. */
void web_post_copies(struct http_request *rq);

/* Handles POST /web/files/choice: sets whether this peer keeps a top-level name. */
void web_post_choice(struct http_request *rq);

/* Handles POST /web/files/rewind: sets all folders back to the parameter "time", and replies with
 * the report of that import. "allow" has the same meaning as for POST /web/restore. */
void web_post_rewind(struct http_request *rq);

/* Handles POST /web/files/rewind/check, the dry run of POST /web/files/rewind. Its reply also says
 * what would happen to each folder. */
void web_post_rewind_check(struct http_request *rq);

/* Handles GET /web/files/rewind/times: lists the latest times up to the parameter "until" at which
 * folders have changed, each with these folders. */
void web_get_rewind_times(struct http_request *rq);

/* Handles GET /web/files/vanished: lists the folders that POST /web/files/vanished brings back. */
void web_get_vanished(struct http_request *rq);

/* Handles POST /web/files/vanished: brings back the folders that have vanished after the parameter
 * "time", and lists them. */
void web_post_vanished(struct http_request *rq);

/* Handles POST /web/files/remove: deletes the files and folders that the body names. */
void web_post_remove(struct http_request *rq);

/* Handles POST /web/files/restore: brings back a file or folder from an earlier version. The
 * parameter "path" has the form NAME~versions/TIME/SUBPATH. TIME selects a version of files/NAME.
 * The content of SUBPATH in that version replaces files/NAME/SUBPATH. */
void web_post_restore(struct http_request *rq);

/* Handles POST /web/files/restore/names: does the same for each entry of the folder "path" that the
 * body names, and stops at the first failure. */
void web_post_restore_names(struct http_request *rq);

/* Handles POST /web/files/resolve: resolves a conflict between the changes of two peers, by keeping
 * either the conflict copy or the original. */
void web_post_resolve(struct http_request *rq);

/* ---- this peer and the other members ---- */

/* Handles POST /web/invitation: replies with the command that lets another machine join. The
 * command contains the cluster secret, so a client gets 403 unless it runs as the same Unix user as
 * the peer. So does a page whose host name others can claim (http_guard_is_claimable). */
void web_post_invitation(struct http_request *rq);

/*
 * Handles GET /web/sharing: tells whether a public gateway can find the content of this peer's
 * Kubo. The key "mode" of the reply is one of:
 *  - "public": a gateway can find the content.
 *  - "private": Kubo is in a private network.
 *  - "open": Kubo is in the public network, but announces no content.
 *  - "unknown": Kubo could not be queried.
 */
void web_get_sharing(struct http_request *rq);

/* Returns true if the client lacks the right to change pins, or if the peer lets no client change
 * them. The latter applies to a read-only peer, and to one with the setting follower_mode. Ignores
 * temporary obstacles to a change, such as a missing raft leader. */
bool web_is_read_only(const struct http_request *rq);

/* Refuses a GET / with status 403 and a static error page. The server calls this function when it
 * does not trust the name in the Host header: a foreign web site may have made its own name resolve
 * to this peer (a DNS rebinding attack). The request must have a Host header. */
void web_refuse_page(struct http_request *rq);

/* Handles GET /web/peers: lists the peers of peers/list, with their free space. */
void web_get_peers(struct http_request *rq);

/* ---- disk space ---- */

/* Handles GET /web/space: replies with the last count of what fills Kubo's disk, and the progress
 * of the running one. It never counts. */
void web_get_space(struct http_request *rq);

/* Handles POST /web/space/count: counts, and then replies like GET /web/space. The count stops if
 * the client disconnects. */
void web_post_count(struct http_request *rq);

/* ---- backups ---- */

/* Handles GET /web/saves: the times and the verdict of this peer's last saves to an archive, and
 * the number of its daily archives. */
void web_get_saves(struct http_request *rq);

/* Handles GET /web/archive: lists a page of the folder "path" in the daily archive number "n", or
 * sends a file. Only the peer's owner on the same machine, or a client with a password, may ask. */
void web_get_archive(struct http_request *rq);

/* Handles GET /web/backups: lists the dumps in the folder backups/ of the mount. A dump is a JSON
 * file with all pins of the pinset. */
void web_get_backups(struct http_request *rq);

/* Handles POST /web/backups: writes a dump of the pinset to backups/kept-TIME.json. The peer also
 * writes dumps on its own, and deletes the oldest of those. It does not delete this dump
 * automatically. */
void web_post_backup(struct http_request *rq);

/* Handles GET /web/backup: sends a dump. With the parameter "name", it sends the file of that name
 * in backups/. Without the parameter, it sends a new dump of the current pinset, for which the
 * right to read is enough. */
void web_get_backup(struct http_request *rq);

/*
 * Begins POST /web/restore, which imports a dump, or POST /web/check, which is a dry run of the
 * import. An import adds the pins of the dump, and removes the pins that the dump lacks. The
 * parameters are:
 *  - "backup": the name of the dump in backups/. By default, the dump is the request body.
 *  - "allow": the number of removals that the user has confirmed. Normally, the peer refuses an
 *    import that removes too many pins (the mass-removal limit). That limit does not apply to an
 *    import that removes at most "allow" pins. A dry run ignores this parameter.
 *  - "since": the value of the key "since" in the reply to an earlier dry run. The import then does
 *    not remove pins that were made after that dry run, even though the dump lacks them.
 *  - "method": "add" only adds the absent pins, whatever the first line of the dump says.
 */
void web_begin_dump(struct http_request *rq);

/* Passes a piece of an uploaded dump to the import, and replies 400 if that fails. Returns @n. */
size_t web_take_dump(struct http_request *rq, const void *data, size_t n);

/* Handles POST /web/restore and POST /web/check once the request body is complete: runs the import
 * or its dry run, and replies with the result. */
void web_post_dump(struct http_request *rq);

/* ---- changes of pins ---- */

/* Returns the query parameter @option as a number, or 0 if it is absent, negative or no number. */
uint64_t web_number(const struct http_request *rq, const char *option);

/* Checks that the client may use the parameter "allow". Normally, the peer refuses a change that
 * removes too many pins (the mass-removal limit); "allow" overrides that limit. The parameter needs
 * RIGHT_BACKUP, the right to use the folders state/ and backups/ of the mount. If the client sends
 * "allow" without having that right, the function replies 403 and returns false. Otherwise it
 * returns true. */
bool web_may_allow(struct http_request *rq);

/*
 * Replies to @rq with the result of @peer_rq, a request to the cluster that changes pins. This
 * function is a callback for http_ask, which submits @peer_rq and later reports its result. The
 * reply depends on that result:
 *  - If the change has succeeded in a single transaction, and the audit log has recorded it, the
 *    reply has the key "change". A client can pass the value of that key to POST /web/undo.
 *  - If the change has succeeded, but was too large for a single transaction, the reply has the key
 *    "backup" in place of "change". Before such a change, the peer writes a dump of the pinset to
 *    backups/, and the value of "backup" is the name of that dump.
 *  - If the mass-removal limit refused the change, the status is 403. The reply tells which value
 *    of the parameter "allow" a retry needs.
 */
void web_on_changed(struct http_request *rq, struct cluster_request *peer_rq, int status);

/* Handles GET /web/changes: lists the latest changes of pins from the audit log. To get older
 * changes, a client passes the key "next" of the reply as the parameter "before". A change by
 * another peer has the key "machine" if it consists of new versions that the named machine has
 * stored. */
void web_get_changes(struct http_request *rq);

/* Handles POST /web/undo: reverts the change that the parameter "change" identifies. The handler
 * reads the previous state of the pins from the audit log. It replies 409 if the log no longer has
 * that state. A version of a folder that the change has added becomes an earlier version. */
void web_post_undo(struct http_request *rq);

/* Begins POST /web/batch, which changes many pins atomically. Each line of the body is one change,
 * such as "+CID" to pin or "-CID" to unpin (see `batch` in pinfs-tree(7)). Pin options in the query
 * are the defaults for those lines. With the parameter "edit", the batch creates no new pins: it
 * skips each line whose CID is not pinned. An unpin makes the present version of a folder an
 * earlier version (cluster_change.retains). */
void web_begin_batch(struct http_request *rq);

/* Parses a piece of the body of POST /web/batch, and replies 400 if that fails. Returns @n. */
size_t web_take_batch(struct http_request *rq, const void *data, size_t n);

/* Commits the batch once the request body is complete, and replies with the result. */
void web_post_batch(struct http_request *rq);

/* ---- reports.c ---- */

/* Handles GET /web/pins/CID/copies: asks the holders, and replies with the number of "copies" that
 * count. It is 0 for a CID that is not pinned. */
void web_get_pin_copies(struct http_request *rq);

/* Handles POST /web/faults. The body is an array with the error texts of statuses. The reply has an
 * entry for each: {"kind":"damaged","path":...}, {"kind":"awaits_kubo","error":...}, or null. */
void web_post_faults(struct http_request *rq);

/* Handles GET /web/files/garbage: names the folders whose records a garbage collection of the owner
 * would end. Those in "last_states" are not in the pinset any more, unlike "earlier_states".
 * "ends_records" says whether a collection of this client would end them. */
void web_get_garbage(struct http_request *rq);

/* Handles GET /web/free: describes the earlier versions of a name that POST /web/free gives up. */
void web_get_free(struct http_request *rq);

/* Handles POST /web/free: does what a write to ipfs/free does, for the owner of this peer. */
void web_post_free(struct http_request *rq);
