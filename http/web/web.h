/*
 * The web page at / of the REST address: its files, and the routes under /web/ for data that the
 * REST API does not have. The page uses the REST API for everything else. HTTP thread.
 */
#pragma once

#include "cluster/context/request.h"
#include "http/request.h"

/* A file of the page; the build creates them from http/web/. */
struct web_file {
	const char *name, *type, *hash;
	unsigned char *data, *gzip; /* not const for libmicrohttpd, which only reads them */
	size_t len, gzip_len;
};
extern const struct web_file web_files[]; /* ends with a row whose name is NULL */

/* What people search for: words, of which each is part of the name, or the CID, also as the page
 * shortens it; or a CID in any form. */
struct web_search {
	struct buf text; /* the words, folded, each terminated by a zero */
	struct cid cid;  /* undefined: the text is none */
	struct buf name; /* of the last pin, folded */
};

/* Reads the option "search"; *ret has zeros before. */
int web_search_read(const struct http_request *rq, struct web_search *ret);
/* 1: the pin matches; 0: it does not. */
int web_search_finds(struct web_search *s, const struct pin *pin);
void web_search_deinit(struct web_search *s);
/* The option "limit": how many pins a list is to have, from 1 to @max. */
size_t web_limit(const struct http_request *rq, size_t by_default, size_t max);

void web_stop(struct http_server *server);
void web_get_file(struct http_request *rq);   /* GET / and /web/{file} */
void web_get_state(struct http_request *rq);  /* GET /web/state */
void web_get_events(struct http_request *rq); /* GET /web/events?after=POSITION */
void web_get_pins(
    struct http_request *rq); /* GET /web/pins?search=&status=&sort=&limit=&cids=&versions= */
/* GET /web/content/{cid}?name=&path=&list=: a file; a folder as an archive or, with "list", as
 * Kubo's "ls" lists it. "path" leads into the folder. */
void web_get_content(struct http_request *rq);
void web_get_content_info(struct http_request *rq); /* GET /web/content/{cid}/info?path= */

/* The view "Files", below /web/files/. docs/http.md describes the routes. */
void web_get_list(struct http_request *rq);
void web_post_entries(struct http_request *rq);
void web_get_download(struct http_request *rq);
void web_get_history(struct http_request *rq);
void web_get_removed(struct http_request *rq);
void web_get_conflicts(struct http_request *rq);
void web_begin_upload(struct http_request *rq);
void web_post_folder(struct http_request *rq);
void web_post_rename(struct http_request *rq);
void web_post_remove(struct http_request *rq);
void web_post_restore(struct http_request *rq);
void web_post_resolve(struct http_request *rq);

void web_post_invitation(struct http_request *rq); /* POST /web/invitation */
void web_get_sharing(struct http_request *rq);     /* GET /web/sharing */

/* Whether no pins can be changed here at all, in contrast to a moment without a leader. */
bool web_is_read_only(const struct http_request *rq);

/* Instead of GET /, for a browser that the guard refuses. The request must have the header Host. */
void web_refuse_page(struct http_request *rq);

/* The bytes in this peer's Kubo, and its limit. False: unknown. */
bool web_own_space(struct http_request *rq, json_int_t *ret_used, json_int_t *ret_total);

void web_get_peers(struct http_request *rq);   /* GET /web/peers */
void web_get_backups(struct http_request *rq); /* GET /web/backups */
void web_post_backup(struct http_request *rq); /* POST /web/backups */
void web_get_backup(struct http_request *rq);  /* GET /web/backup?name= */
/* POST /web/check and /web/restore, ?backup=NAME&allow=REMOVALS&since=SERIAL: pins that were made
 * after the check, which replies with "since", stay. */
void web_begin_dump(struct http_request *rq);
size_t web_take_dump(struct http_request *rq, const void *p, size_t n);
void web_post_dump(struct http_request *rq);

/* The number that an option of the query has, or 0. */
uint64_t web_number(const struct http_request *rq, const char *option);
bool web_may_allow(struct http_request *rq);
/* The reply to a request that changes pins; "change" names it for /web/undo. */
void web_on_changed(struct http_request *rq, struct cluster_request *cr, int status);
void web_get_changes(struct http_request *rq); /* GET /web/changes?before=POSITION&limit= */
void web_post_undo(struct http_request *rq);   /* POST /web/undo?change=&allow= */
void web_begin_batch(struct http_request *rq); /* POST /web/batch?edit=&allow=, and options */
size_t web_take_batch(struct http_request *rq, const void *p, size_t n);
void web_post_batch(struct http_request *rq);
