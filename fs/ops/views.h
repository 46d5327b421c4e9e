/* Shared by the files of status/, peers/ and health/. Private to fs/. */
#pragma once

#include "cluster/tracker/tracker.h"
#include "fs/text.h"
#include "store/status.h"

/* A pin, or a CID that is being unpinned, as status/ shows it. */
struct view_row {
	uint64_t serial; /* serial of the pin, or of the entry in the list of unpins */
	bool pinned;     /* the CID is in the pinset, and @pin is set */
	struct pin_row pin;
	struct cid cid;
	enum status status;
	const char *error; /* valid as long as the call's view and this row */
	size_t error_len;
	int64_t since_ns, retry_s;
	uint32_t attempts;
	char text[STATUS_ERROR_MAX]; /* storage for an error text */
};

/* Finds the row of a node by its serial. -ESTALE: it no longer exists. */
int view_row(struct call *c, uint64_t serial, struct view_row *ret);
/* Finds the row of a file name, "<cid>.json". -ENOENT. */
int view_find(struct call *c, const char *name, struct view_row *ret);
int view_of_pin(struct call *c, const struct pin_row *pin, struct view_row *ret);
/* The next pin with this status after @place, in the order of the store. -ENOENT. */
int view_next_pin(struct call *c, enum status status, struct status_place *place,
		  struct view_row *ret);
/* The next entry after @after in the part of the list of unpins that is shown. @end belongs to
 * the listing (l->u[0]) and is 0 at first. -ENOENT: no more. */
int view_next_unpin(struct call *c, uint64_t after, uint64_t *end, struct view_row *ret);
#define VIEW_LINKS_KEPT "links to pins cannot be deleted: to unpin, delete the file in pins/"
/* An entry that is a link to the pin: @ino is a KIND_STATUS_LINK or KIND_NAME_LINK. */
void view_link(struct call *c, uint64_t ino, const struct cid *cid, int64_t mtime_ns,
	       struct node_entry *ret);

/* This peer. */
const char *view_peername(struct fs *fs);
/* What is known about Kubo. False: the peer is offline. */
bool view_kubo(struct fs *fs, struct tracker_kubo *ret);
/* Whether there are other members to ask. */
bool view_others(struct fs *fs);
/* A time as RFC 3339 text; "" for 0. */
struct view_time {
	char s[40];
};
struct view_time view_time(int64_t ns);
