/*
 * Reads the data that the files in status/, peers/ and health/ show: facts about this peer, and the
 * status that each pin or pending unpin has on this peer. A pending unpin is a CID that has left
 * the pinset, and that this peer still has to unpin from Kubo.
 *
 * Private to fs/. Functions that take a struct call (one FUSE request, fs/call.h) run on the FUSE
 * thread. Their results point into the read transaction of the store that the call holds.
 */
#pragma once

#include "fs/text.h"
#include "store/status.h"
#include "tracker/kubo.h"
#include "tracker/tracker.h"

/* A pin, or a CID that is being unpinned, as status/ shows it. */
struct view_row {
	/* The store numbers its pins and its pending unpins. This is the number of the pin if
	 * @pinned is true, and otherwise the number of the unpin. */
	uint64_t serial;
	bool pinned; /* the CID is in the pinset, and @pin is set */
	struct pin_row pin;
	struct cid cid;
	enum status status;
	/* The error message, of @error_len bytes. It points into the call's read transaction or
	 * into @text. */
	const char *error;
	size_t error_len;
	/* @since_ns is the Unix time at which the status began. @retry_s is the Unix time of the
	 * next retry, or 0 if none is scheduled. */
	int64_t since_ns, retry_s;
	uint32_t attempts;           /* number of attempts to pin or unpin the CID so far */
	char text[STATUS_ERROR_MAX]; /* storage for an error text */
};

/* Finds the pin or pending unpin with this serial, its sequence number in the store. Returns 0,
 * -ESTALE if it no longer exists, or another -errno. */
int view_row(struct call *call, uint64_t serial, struct view_row *ret);

/* Finds the pin or pending unpin with the file name "<cid>.json". Returns 0, -ENOENT if there is
 * none, or another -errno. */
int view_find(struct call *call, const char *name, struct view_row *ret);

/* Fills @ret with @pin and its local status. Open the call's read transaction with call_view first.
 * Returns 0 or -errno. */
int view_of_pin(struct call *call, const struct pin_row *pin, struct view_row *ret);

/* Finds the next pin with @status after the cursor @place, in the order of the store, and advances
 * @place. Returns 0, -ENOENT after the last pin, or another -errno. */
int view_next_pin(struct call *call, enum status status, struct status_place *place,
		  struct view_row *ret);

/* Finds the next pending unpin after the serial @after. Only the first 1024 unpins are listed. Set
 * *end to 0 before the first call; the function stores there the serial at which the listing ends.
 * Returns 0, -ENOENT after the last unpin, or another -errno. */
int view_next_unpin(struct call *call, uint64_t after, uint64_t *end, struct view_row *ret);

/* The message for an attempt to delete a symbolic link to a pin. */
#define VIEW_LINKS_KEPT "links to pins cannot be deleted: to unpin, delete the file in pins/"

/* Fills @ret with the name and attributes of a symbolic link to the pin @cid. @ino is the link's
 * node ID. The link must be below status/by/ or by-name/. */
void view_link(struct call *call, uint64_t ino, const struct cid *cid, int64_t mtime_ns,
	       struct node_entry *ret);

/* Returns the name of this peer, or "" if it has none. */
const char *view_peername(struct fs *fs);

/* Fills @ret with the last known state of this peer's Kubo. Returns false, and leaves @ret
 * unchanged, if the peer runs in offline mode, which is without network and without Kubo. */
bool view_kubo(struct fs *fs, struct tracker_kubo *ret);

/* Returns whether the cluster has a member other than this peer. In raft mode, a member counts even
 * if it is down. In crdt mode, only peers that are alive count. */
bool view_others(struct fs *fs);

/* A formatted time, in a struct so that it can be returned by value. */
struct view_time {
	char s[40];
};

/* Formats @ns, in nanoseconds since the epoch, as RFC 3339 text. Returns "" if @ns is 0. */
struct view_time view_time(int64_t ns);
