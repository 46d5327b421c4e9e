/*
 * Distinguishes the pins of a newcomer from those of the cluster that it joins, after both are in
 * one pinset, and chooses new names for conflicting folders. The two sides are called "own" (the
 * newcomer, which is this peer) and "theirs" (the cluster).
 *
 * Private to folders/. The module has no state and does not write to the store, so any
 * thread may call it.
 */
#pragma once

#include <limits.h>

#include "store/pinset.h"
#include "types/name.h"

struct cluster;

/* The counters of the store and the Unix time at the moment when this peer first met another
 * member. They separate the newcomer's pins from those that arrived later. */
struct own_limits {
	/* The numbers that the store was going to give to the next pin and to the next CRDT block.
	 * The newcomer's pins and blocks have lower numbers. Both are 0 in raft mode, where a
	 * newcomer joins with an empty store and imports its pins afterwards. */
	uint64_t serial, block;
	int64_t time_s;
};

/* A transaction on the pinset, with the limits that identify the newcomer's pins in it. */
struct own_view {
	struct cluster *cluster;
	const struct store_txn *txn;
	struct own_limits limits;
};

/* The newcomer's pin and the cluster's pin for one CID. If a side has not pinned the CID, its pin
 * has an undefined CID. The strings in the pins, such as their names, point into the store's
 * memory, and are valid only during the transaction in which the pins were read. */
struct pin_sides {
	struct pin own, theirs;
};

/* Initialises both pins as empty. */
void pin_sides_init(struct pin_sides *sides);

/* Frees the memory of both pins. */
void pin_sides_deinit(struct pin_sides *sides);

/* Reads the newcomer's and the cluster's pin for the CID of @row into the initialised @ret. Returns
 * 0 or a negative errno. */
int own_pins_read(const struct own_view *view, const struct pin_row *row, struct pin_sides *ret);

/* Returns the pin of @sides that wins. The cluster's pin wins, unless it is missing, or is an
 * earlier version while the newcomer's pin is a present one. */
struct pin *own_pins_choose(struct pin_sides *sides);

/* A summary of the pins that the newcomer, or the cluster, has under one name. */
struct name_side {
	bool has_present, has_earlier;
	/* True if the name is managed through files/, and is not just the name of an ordinary pin.
	 * Any of the following shows that:
	 * - One of the pins was made by writing to files/.
	 * - pinfs has turned one of the pins into an earlier version.
	 * - The name has changes in files/ that are not stored yet (newcomer only). */
	bool is_of_files;
};

/* What the newcomer and the cluster each have under one name. */
struct name_sides {
	struct name_side own, theirs;
	bool are_related; /* The present pins of both sides are versions of one folder. */
	/* The CID of one of the newcomer's pins, a present one if possible. */
	struct cid sample;
};

/* Updates the summary @side to include @pin. */
void name_side_add(struct name_side *side, const struct pin *pin);

/* Summarises the pins that each side has under @shown, a name as files/ shows it. Returns 0 or a
 * negative errno. */
int own_pins_of_name(const struct own_view *view, const char *shown, struct name_sides *ret);

/* The store's index of names identifies each name by a number. Sets *ret_number to the number for
 * @shown, a name as files/ shows it. Returns 0, -ENOENT if no pin has the name, or another negative
 * errno. */
int own_pins_find_name(const struct store_txn *txn, const char *shown, uint64_t *ret_number);

/* Writes the name under which files/ shows @pin. */
void own_pins_shown_name(const struct pin *pin, char ret[NAME_FOLDER_MAX + 1]);

/* Renames @pin to @shown, also in the version metadata that merges use
 * (types/versions/version_vector.h), as if the pin had always had that name. Returns 0 or a
 * negative errno. */
int own_pins_rename(struct pin *pin, const char *shown);

/* ---- pure functions ---- */

/*
 * Returns whether the two sides conflict over a name, so that the newcomer's pins must be renamed.
 * The first matching rule applies:
 * 1. Both sides have present versions of the same folder (name_sides.are_related): false.
 * 2. Both sides use the name only for ordinary pins (neither has name_side.is_of_files): false.
 * 3. Both sides have a present pin, as when each has created its own folder files/photos: true.
 * 4. The newcomer has only earlier pins, and the cluster has a present or an earlier pin: true.
 *    Without a rename, the newcomer's pins would look like earlier versions of the cluster's
 *    folder.
 * 5. Otherwise: false.
 */
bool own_pins_clash(const struct name_sides *sides);

/*
 * Writes a valid replacement for the name @shown to @ret. @number is the number of the attempt to
 * find a free name, starting at 1. With the @host "bob-pc":
 *   - The folder "site" becomes "site.bob-pc", or "site.bob-pc-2" if @number is 2.
 *   - The file "notes.txt" (@is_file) becomes "notes.bob-pc.txt".
 */
void own_pins_new_name(const char *shown, bool is_file, const char *host, unsigned number,
		       char ret[NAME_FOLDER_MAX + 1]);
