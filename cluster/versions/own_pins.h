/*
 * Tells the pins of a newcomer from those of the cluster, after both are in one pinset, and chooses
 * new names. The functions only read, on any thread. Private to cluster/versions/.
 */
#pragma once

#include <limits.h>

#include "store/pinset.h"
#include "types/name.h"

struct cluster;

/* This is the moment at which the peer met its first member. */
struct own_limits {
	/* The store assigns numbers in ascending order, so what the peer had before has lower ones
	 * than these. They are 0 in raft mode, where a newcomer begins without pins. */
	uint64_t serial, block;
	int64_t time_s;
};

struct own_view {
	struct cluster *c;
	const struct store_txn *t;
	struct own_limits limits;
};

/* These are the values that the two sides have given to one CID. A side without a value has an
 * undefined CID. The texts point into the transaction. */
struct pin_sides {
	struct pin own, theirs;
};

void pin_sides_init(struct pin_sides *sides);
void pin_sides_deinit(struct pin_sides *sides);
int own_pins_read(const struct own_view *view, const struct pin_row *row, struct pin_sides *ret);
/* Returns the value that is to count, which is one of the two. */
struct pin *own_pins_choose(struct pin_sides *sides);

/* This is what one side has under a name. */
struct name_side {
	bool has_present, has_earlier;
	bool
	    is_of_files; /* files/ has made or replaced one of the pins, or has unstored changes. */
};

struct name_sides {
	struct name_side own, theirs;
	bool are_related;  /* The present pins of both sides are versions of one folder. */
	struct cid sample; /* It is an own pin, and a present one if there is any. */
};

void name_side_add(struct name_side *side, const struct pin *pin);
/* @shown is a name in files/. */
int own_pins_of_name(const struct own_view *view, const char *shown, struct name_sides *ret);
/* -ENOENT: no pin has the name. */
int own_pins_find_name(const struct store_txn *t, const char *shown, uint64_t *ret_number);
void own_pins_shown_name(const struct pin *pin, char ret[NAME_FOLDER_MAX + 1]);
/* Changes the name, also in the lineage, as if the pin had always had the new one. */
int own_pins_rename(struct pin *pin, const char *shown);

/* ---- pure functions ---- */

/* Whether the own side has to leave the name. */
bool own_pins_clash(const struct name_sides *sides);
/* Makes the valid name in files/ that @shown gets at the try @number, which begins with 1:
 * "site.bob-pc", "site.bob-pc-2", or for a file "notes.bob-pc.txt". */
void own_pins_new_name(const char *shown, bool is_file, const char *host, unsigned number,
		       char ret[NAME_FOLDER_MAX + 1]);
