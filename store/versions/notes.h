/*
 * Notes are local facts about versions of folders in files/. A version is the state of a folder
 * at one moment, stored as a pin. A note is identified by its kind, the name of the folder, and the
 * CID of the version. Notes are not replicated. They survive an import, which replaces the pinset.
 * They are deleted when store_clean empties the whole store.
 *
 * Any thread may read notes, and gets a copy. Only the writer thread changes them.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "store/pinset.h"
#include "types/name.h"
#include "types/versions/version_vector.h"

enum note_kind {
	/* The version has left the pinset, but stays pinned in Kubo, because it may be this peer's
	 * last complete copy of the folder (history.h). */
	NOTE_LAST_VERSION,
	/* This peer has created the version, and no other member is known to have a copy of its
	 * content. */
	NOTE_UNSHARED,
};

#define NOTE_KEY_BYTES 38

/* A note about one version. */
struct note {
	enum note_kind kind;
	/* Time in Unix seconds at which the version was first stored in the cluster, as recorded in
	 * its pin. This time orders the versions of a name. */
	int64_t stored;
	/* Used only in a NOTE_LAST_VERSION. True if the version had the status "pinned" when it
	 * left the pinset, which means that Kubo has all its content. If false, Kubo probably has
	 * the content, but has not confirmed that since the pin last changed, or the copy is
	 * partial. */
	bool verified;
	/* True if this was the folder's last version when a user removed the folder. */
	bool removed;
	/* The name of the version's pin, escaped for use as a file name (types/name.h). */
	char folder[NAME_FOLDER_MAX + 1];
	struct cid cid;
};

/* A cursor for notes_next. A zeroed cursor is before the first note. */
struct note_place {
	uint8_t key[NOTE_KEY_BYTES];
};

/* Reads the next note of @kind, and advances @place. If @folder is not NULL, reads only notes whose
 * note.folder equals @folder. Otherwise reads the notes of all folders, one folder after another.
 * Returns 0, or -ENOENT at the end. */
int notes_next(const struct store_txn *txn, enum note_kind kind, const char *folder,
	       struct note_place *place, struct note *ret);

/* Finds a NOTE_LAST_VERSION of @cid, whatever its name is. Returns 0, -ENOENT if there is none, or
 * another -errno. */
int notes_find_last_version(const struct store_txn *txn, const struct cid *cid, struct note *ret);

/*
 * Reads the version vector of the version @cid of @folder into *ret. A peer needs it to merge
 * changes that were made on top of that version.
 *
 * The vector is stored with the version's NOTE_LAST_VERSION, although struct note has no field for
 * it. Returns 0, or -ENOENT if there is no such note or the version had no vector.
 *
 * A folder can show a last version that has its former name. If only such a note exists, the result
 * is its vector, or that of an origin with the former name.
 */
int notes_read_vector(const struct store_txn *txn, const char *folder, const struct cid *cid,
		      struct version_vector *ret);

/* Returns version_info.borrowed of the last version @note, or 0 if it is unknown. */
int64_t notes_borrowed(const struct store_txn *txn, const struct note *note);

/* Calls version_vector_of_origin for the escaped name @folder. Returns 0 or -ENOMEM. */
int notes_derive_vector(const char *folder, const struct cid *cid, struct version_vector *ret);

/* Stores @note, replacing any note with the same kind, name and CID. Returns 0 or -errno. */
int notes_put(struct store_txn *txn, const struct note *note);

/* Deletes the note with the kind, name and CID of @note. Returns 0, or -ENOENT if there is none. */
int notes_del(struct store_txn *txn, const struct note *note);

/* Deletes @note, and queues its CID to be unpinned in Kubo at the Unix time @due_ns. Returns 0, or
 * -ENOENT if there is no such note. */
int notes_unpin(struct store_txn *txn, const struct note *note, int64_t due_ns);

/* Deletes each NOTE_LAST_VERSION of @cid, and queues the CID to be unpinned in Kubo at once. Call
 * it when a user asks to drop that version. Returns 0, or -ENOENT if there is no such note. */
int notes_release(struct store_txn *txn, const struct cid *cid);

/* ---- private to store/ ---- */

/*
 * Decides whether the pin @row must remain pinned in Kubo after leaving the pinset. The pin must
 * remain if it is a version of a folder, and the local Kubo probably has its content, or a partial
 * copy with its root.
 *
 * If the pin must remain, fills the empty @ret with an encoded NOTE_LAST_VERSION and returns 1.
 * Returns 0 if the pin may be unpinned, or -errno.
 */
int notes_keeps(const struct store_txn *txn, const struct pin_row *row, struct buf *ret);

/* Stores the encoded notes at @data, which are the output of notes_keeps. Returns 0 or -errno. */
int notes_put_last_versions(struct store_txn *txn, const uint8_t *data, size_t n);

/* Stores a NOTE_LAST_VERSION for @pin, whose content Kubo probably has. Returns 0 or -errno. */
int notes_put_last_version(struct store_txn *txn, const struct pin *pin);

/* Deletes all notes. Returns 0 or -errno. */
int notes_clear(struct store_txn *txn);

/* Adds the notes that earlier releases have stored to the index by CID, at the start. After a
 * failure, searches by CID are only slower. */
void notes_index(struct store *store);
