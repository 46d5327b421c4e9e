/*
 * What this peer notes for itself about versions of files/. Each note has a name and a CID. Notes
 * are not replicated; an import retains them, and a cleanup deletes them. Any thread reads them,
 * and the writer's thread changes them.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "store/pinset.h"
#include "types/lineage.h"
#include "types/name.h"

enum note_kind {
	/* The version has left the pinset, but Kubo still pins it: it may be the last complete one
	 * of its name here (history.h). It is not in the list of unpins. */
	NOTE_KEPT,
	/* This peer has stored the version, and no other member is known to have it. */
	NOTE_UNSHARED,
};

#define NOTE_KEY_BYTES 38

struct note {
	enum note_kind kind;
	int64_t stored; /* as in struct version_info */
	bool verified;  /* its status was pinned; otherwise Kubo only may have all of it */
	bool removed;   /* it was the last state of a removed name */
	char folder[NAME_FOLDER_MAX + 1]; /* its name as in by-name/ */
	struct cid cid;
};

/* A position among the notes. Zeros: before the first one. */
struct note_place {
	uint8_t key[NOTE_KEY_BYTES];
};

/* Reads the next note of a kind, and advances @place. Notes with the same name are adjacent.
 * @folder: only those with this name; NULL: all. -ENOENT at the end. */
int notes_next(const struct store_txn *t, enum note_kind kind, const char *folder,
	       struct note_place *place, struct note *ret);
/* The lineage that the kept version @cid had as a pin, so that a change of it can be merged.
 * -ENOENT: there is no such version, or it was not stamped. */
int notes_read_lineage(const struct store_txn *t, const char *folder, const struct cid *cid,
		       struct lineage *ret);
/* Replaces a note with the same kind, name and CID. */
int notes_put(struct store_txn *t, const struct note *note);
/* -ENOENT: there is no such note. */
int notes_del(struct store_txn *t, const struct note *note);
/* Moves a kept version to the list of unpins. -ENOENT: there is no such note. */
int notes_unpin(struct store_txn *t, const struct note *note, int64_t due_ns);
/* The same for the kept version @cid, which a user wants to be unpinned at once. */
int notes_release(struct store_txn *t, const struct cid *cid);

/* ---- private to store/ ---- */

/* Whether Kubo is to keep the pin @row when it leaves the pinset: 1, 0, or -errno. With 1, it
 * appends the value of its note to @ret. */
int notes_keeps(const struct store_txn *t, const struct pin_row *row, struct buf *ret);
/* Stores the notes that notes_keeps has appended to these bytes. */
int notes_put_kept(struct store_txn *t, const uint8_t *p, size_t n);
int notes_clear(struct store_txn *t);
