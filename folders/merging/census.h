/*
 * A census is a snapshot of the folders of files/ that need attention: those with several current
 * versions ("splits"), and those with conflict copies.
 *
 * Private to folders/. Any thread may take a census, and owns it until census_deinit.
 */
#pragma once

#include "folders/versions/heads.h"
#include "folders/versions/present.h"
#include "util/err.h"

struct candidates_view;
struct cluster;

/* A present pin that shares its name or an actor with another pin, or that lists conflict
 * copies. */
struct census_pin {
	uint64_t serial;
	/* The pin's CID, name and version vector. The vector is empty if the pin is not stamped. */
	struct version_vector vector;
	int64_t timestamp;
	/* Some files and folders have no mtime in their blocks. files/ shows this Unix time as
	 * their mtime, or @timestamp if this field is 0. A new version inherits the time that
	 * files/ showed for the previous version, so an edit does not change the mtime of untouched
	 * files. */
	int64_t untimed;
	/* The pin was made by writing to files/, or an import has given it a version vector. */
	bool is_version;
	/* The pin has the option pin_update. ipfs-cluster-service sets it on a pin that is a new
	 * version of another one. The versions that release 8444df97 has stored have it too. */
	bool is_update;
	/* files/ must list this pin as NAME~CID, never as NAME. Normally, the newest of several
	 * pins with one name is listed as NAME. If a user removes that pin, NAME would reappear
	 * with the content of the next newest pin. To prevent this, the removal sets this flag on
	 * the next newest pin, unless both pins are versions of one folder. */
	bool suffixed;
	/* Whether this peer should hold a copy of the pin, and whether its copy is whole
	 * or usable (store/holes.h). */
	bool is_allocated, is_usable;
	bool has_holes, lacks_root; /* @lacks_root: the first block is lost. */

	const struct census_pin *successor; /* The head that covers this pin, or NULL. */
	/* The split that contains this pin, or NULL if the folder has no other present pin. */
	struct split *split;
	/* The monotonic time since which the pin has been one of several unmerged heads, or 0 if it
	 * is not. splits.c sets it. */
	int64_t apart_ms;
};

/* The timers and the last result of the attempts to merge a split. splits.c carries them over from
 * one census to the next. Times are values of clock_mono_ms. */
struct split_progress {
	/* When the split began. The time is reset whenever one of the heads turns out to include a
	 * newer merge than before. The members' turns (split.rank) are counted from this time. */
	int64_t since_ms;
	int64_t retry_ms; /* earliest time for the next attempt */
	int64_t pause_ms; /* current backoff between attempts */
	/* splits.c numbers its censuses. This is the number of the first census that is sure to
	 * include the result of the last attempt. The next attempt waits for that census. */
	uint64_t first_pass;
	/* Why the last attempt failed. The code -E2BIG is a refusal: the heads exceed a limit. */
	struct err error;
	uint64_t tried_heads; /* the split.heads_hash of the last attempt */
};

/* A split: a folder with several present stamped pins. To end the split, a peer has to merge the
 * heads, and to supersede the covered pins. */
struct split {
	/* The @n_heads heads, followed by the covered pins. The first head is the one on which
	 * this peer would base a merge. */
	struct census_pin **pins;
	size_t n_heads, n_pins;
	/* The number of heads whose root is not lost. These heads come first. */
	size_t n_mergeable;
	/* The ID of the folder: the smallest result of census_actor_of for any of the heads. */
	uint64_t actor;
	/* The logical timestamp of the latest merge that any head includes. */
	struct stamp last_merge;
	uint64_t heads_hash; /* a hash that changes when the heads change */
	/* A hash that changes with @heads_hash, with this peer's copies of the heads, and with
	 * the verdicts on their holes. */
	uint64_t state;
	/* The members take turns in trying to merge the heads. A member takes part if it is up and
	 * should hold a copy of at least one head. @rank is the number of members whose turn comes
	 * before this peer's. */
	unsigned rank;
	struct split_progress progress;
};

/* The pins and splits that need attention. A zeroed struct is an empty census. */
struct census {
	struct present_index index;
	struct census_pin *pins; /* sorted by serial */
	size_t n_pins;
	struct split *splits;
	size_t n_splits;
	struct census_pin **by_split; /* the array into which each split.pins points */
};

/*
 * Fills @census with its pins and splits. Before the call, the caller must build census->index with
 * present_update, and zero the other fields. @members is a snapshot of the cluster's members, from
 * which the function computes split.rank.
 *
 * Heads belong to the same split if their version vectors share an actor. If @is_in_step is true,
 * heads without a common actor also form a split if they have the same name (heads_find lists the
 * exceptions). The caller passes true if this peer has received all changes of the pinset that
 * other peers have announced.
 *
 * Returns 0 or a negative errno. The caller calls census_deinit in either case.
 */
int census_take(struct census *census, struct cluster *cluster,
		const struct candidates_view *members, bool is_in_step);

/* Frees the index, the pins and the splits, and leaves an empty census. */
void census_deinit(struct census *census);

/* Returns the pin with this @serial, or NULL if the census does not contain it. */
struct census_pin *census_find_pin(const struct census *census, uint64_t serial);

/* Returns the split in which a pin has @actor in its version vector, or NULL if there is none. */
struct split *census_find_split(const struct census *census, uint64_t actor);

/*
 * Returns the ID of a folder: the smallest actor in its @vector, or 0 if there is none. Peers
 * make merges under separate actors, of the kind ACTOR_MERGE; the function ignores those.
 *
 * The ID can change when the folder is merged with another folder, which may have a smaller actor.
 * The old ID is then still one of the actors in the merged version vector.
 */
uint64_t census_actor_of(const struct version_vector *vector);
