/*
 * Changes to a top-level folder in files/ are stored as a new pin, the folder's next *version*. A
 * lineage records the history of one version, so that versions from different peers can be merged.
 * The lineage is stored in the metadata of the version's pin, and repeats that pin's CID and name.
 *
 * - An *actor* is a random ID under which one process makes a series of versions (types/stamp.h).
 * - A *stamp* identifies a version. A stamp consists of an actor and an increasing number. Each
 *   file and subfolder carries the stamps of the versions that created it and last changed it.
 * - An *edit* is a version with changes by users. A *merge* combines concurrent versions into one.
 * - A folder can begin as a pin without stamps, such as a pin that another program has made. That
 *   pin is the folder's *origin*.
 * - Each actor has one of three kinds. An ACTOR_EDIT actor makes edits, and an ACTOR_MERGE actor
 *   makes merges. An ACTOR_ORIGIN actor belongs to no peer: its ID is computed from an origin's
 *   CID and name, in order to give the origin a stamp.
 * - A version *includes* itself and all versions from which it was made by edits and merges.
 * - The *version vector* lists, for each actor, the latest stamp that the version includes.
 * - If two versions have conflicting files or subfolders at one path, a merge keeps both. One of
 *   them gets a new name, and is called a *conflict copy*.
 * - A pin is *stamped* if its metadata contains a lineage that includes an edit, and that has the
 *   same CID and name as the pin.
 * - Two versions are *related*, that is, versions of one folder, if some actor occurs in both
 *   version vectors.
 * - Version A *covers* version B if A includes all edits of B.
 *
 * A lineage owns heap memory until lineage_deinit. A lineage passed as @ret must be zeroed or
 * valid, and is replaced. Any thread may call these functions.
 * Source: "Stamps" in docs/formats.md; docs/merging.md.
 */
#pragma once

#include "types/pin.h"
#include "types/stamp.h"

#define LINEAGE_BYTES_MAX (48 << 10)    /* maximum size of an encoded lineage */
#define LINEAGE_NAME_MAX 255            /* maximum bytes of the folder's name */
#define LINEAGE_HOST_MAX 48             /* maximum bytes of a peer's name */
#define LINEAGE_CONFLICTS_MAX 20        /* maximum number of listed conflict copies */
#define LINEAGE_CONFLICT_BYTES_MAX 8192 /* maximum bytes of all paths of conflict copies */
/*
 * Maximum number of ACTOR_MERGE actors in a version vector. Adding one more evicts the
 * ACTOR_MERGE actor with the oldest stamp.
 *
 * Eviction loses no changes by users, because the stamps of all edits stay in the vector. It has
 * one side effect. Suppose that version A has evicted an actor, and a file in version B still
 * carries a stamp of that actor. A merge of A and B does not find the stamp in A's vector. So the
 * merge treats the file as a change that is new to A, even if A was made from that change.
 */
#define LINEAGE_MERGERS_MAX 32

/* One entry of a version vector. */
struct seen_actor {
	struct stamp last; /* the actor's latest stamp that the version includes */
	/* The name of the actor's peer, sanitised for use in file names; "" if it is unknown. */
	char host[LINEAGE_HOST_MAX + 1];
};

/* A zeroed struct is the empty lineage, for a folder that has no version yet. Any other lineage has
 * at least one actor of the kind ACTOR_EDIT or ACTOR_ORIGIN. */
struct lineage {
	struct seen_actor *seen; /* the version vector, sorted by actor ID */
	size_t n_seen;
	/* The stamps of the versions that created the top-level folder and last changed it. */
	struct entry_stamps root;
	struct stamp named; /* the stamp of the version that gave the folder its name */
	char name[LINEAGE_NAME_MAX + 1];
	/*
	 * The paths of the conflict copies, relative to the top-level folder, as zero-terminated
	 * strings.
	 *
	 * The empty path means that the whole pin is a conflict copy. For example, two peers write
	 * different content to files/a.txt. A file directly in files/ is a pin of its own, and so
	 * is its conflict copy. The lineage of the copy's pin lists the empty path.
	 */
	struct buf conflicts;
	bool has_more_conflicts; /* true if some conflict copies did not fit into @conflicts */
	struct cid cid;          /* the root CID of the version */
};

/* Frees the memory of a lineage, and leaves it empty. */
void lineage_deinit(struct lineage *lineage);

/* Replaces @ret by a deep copy of @from. Returns 0 or -ENOMEM. */
int lineage_copy(struct lineage *ret, const struct lineage *from);

/*
 * Derives a lineage for a pin that stores none, such as a pin made by another program. The result
 * depends only on the pin's @cid and its @name of @n bytes. So all peers derive the same lineage,
 * and their first edits of the pin can be merged. Returns 0 or -ENOMEM.
 */
int lineage_of_origin(const struct cid *cid, const char *name, size_t n, struct lineage *ret);

/* ---- queries ---- */

/* Returns whether the lineage includes no version at all. */
static inline bool lineage_is_empty(const struct lineage *lineage)
{
	return lineage->n_seen == 0;
}

/*
 * Returns whether the lineage includes an edit, that is, a stamp of an ACTOR_EDIT actor. The
 * result is true for the lineage of a stamped pin. It is false for the empty lineage, and for a
 * lineage that lineage_of_origin has derived.
 */
bool lineage_is_stamped(const struct lineage *lineage);

/* Returns whether the folder began as a pin without stamps, such as one that another program has
 * made. The version vector then has an actor of the kind ACTOR_ORIGIN. */
bool lineage_has_origin(const struct lineage *lineage);

/* Returns the entry of @actor in the version vector, or NULL if there is none. */
const struct seen_actor *lineage_find(const struct lineage *lineage, uint64_t actor);

/* Returns whether the lineage includes the version that @stamp identifies. */
bool lineage_has(const struct lineage *lineage, struct stamp stamp);

/* Returns the stamp of the version itself, which is the latest stamp in its version vector. */
struct stamp lineage_stamp(const struct lineage *lineage);

/* Returns whether @a and @b share an actor, which makes them versions of the same folder. */
bool lineage_related(const struct lineage *a, const struct lineage *b);

/* Returns whether @a includes all edits of @b. Ignores the ACTOR_MERGE stamps of @b, because a
 * merge only combines edits that have their own stamps. Neither lineage may be empty. */
bool lineage_covers(const struct lineage *a, const struct lineage *b);

/* Returns whether the version @a makes @b obsolete: @a includes all edits of @b, and has either
 * more edits or a later stamp. */
bool lineage_supersedes(const struct lineage *a, const struct lineage *b);

/* ---- making a version ---- */

/* Gives access to the actor IDs that this process has begun. Those of earlier processes must not
 * be among them: the data of a peer can be restored or cloned, and another copy of the peer may
 * have continued them. */
struct own_actors {
	/* Returns the last stamp number that this process has used with @actor, or 0 if it has
	 * used none. */
	uint64_t (*last)(void *arg, uint64_t actor);
	uint64_t (*random)(void *arg); /* returns 64 random bits for a new actor ID */
	void *arg;                     /* passed to both callbacks */
	const char *host;              /* the name of this peer */
};

/*
 * Chooses the stamp for a new version that is made from @base.
 * - Actor: each version of an actor must include all earlier versions of that actor. So the
 *   function reuses an actor of @own with this @kind only if @base includes that actor's
 *   latest version. If there is no such actor, the function creates a new actor ID.
 * - Number: the highest stamp number in @base plus 1, or the Unix time @now_s, whichever is higher.
 *
 * Before pinning the version, the caller must record the stamp, so that @own->last returns its
 * number.
 *
 * Returns 0, or -E2BIG if the folder would have more than STAMP_ACTORS_MAX actors, or the number
 * would exceed STAMP_NUMBER_MAX.
 */
int lineage_next_stamp(const struct lineage *base, enum actor_kind kind, int64_t now_s,
		       const struct own_actors *own, struct stamp *ret);

/* Sets @ret to the last number that this peer has recorded for @actor, in any process, or to 0 if
 * the actor belongs to another peer. Returns 0 or -errno. */
typedef int (*lineage_recorded_fn)(void *arg, uint64_t actor, uint64_t *ret);

/*
 * Sets @ret to the number of this peer's latest edit that @lineage includes, or to 0 if it includes
 * none. Returns 0, or the first error of @recorded.
 *
 * When a folder has concurrent versions, files/ shows the one with the highest result, so that
 * users see their own changes. The other versions often include earlier actors of this peer.
 */
int lineage_last_own_edit(const struct lineage *lineage, lineage_recorded_fn recorded, void *arg,
			  uint64_t *ret);

/* Adds @stamp to the version vector. @host is the name of the actor's peer. It may be any text,
 * because this function shortens it and sanitises it for file names. Returns 0, -ENOMEM, or -E2BIG
 * if there are too many actors. */
int lineage_see(struct lineage *lineage, struct stamp stamp, const char *host);

/*
 * Merges the version vector and the list of conflict copies of @other into @lineage. The more
 * recent folder name wins: if @other->named is a later stamp than @lineage->named, the function
 * also copies the fields "name" and "named" from @other. Returns 0, -ENOMEM, or -E2BIG if there are
 * too many actors.
 */
int lineage_join(struct lineage *lineage, const struct lineage *other);

/* Adds @path to the list of conflict copies, or sets has_more_conflicts if the list is full.
 * Returns 0 or -ENOMEM. */
int lineage_add_conflict(struct lineage *lineage, const char *path);

/*
 * Turns @lineage into the lineage of a restore. A restore is a new version that sets a folder back
 * to an older version, for example when a user imports a backup of the pinset. @cid and @name are
 * those of the older version. @stamp is a new stamp for the restore, and @host is the name of the
 * restoring peer.
 *
 * The restore must supersede the newer versions that it undoes. So before the call, the caller must
 * add their lineages to @lineage with lineage_join.
 *
 * The function records @stamp as the version that created the folder and everything in it. To later
 * merges, the restored files then look newly written. Without that record, a merge would consider
 * the restored files outdated, and replace them with the files of an undone version.
 *
 * Returns 0, -ENOMEM or -E2BIG.
 */
int lineage_restore(struct lineage *lineage, const struct cid *cid, const char *name,
		    struct stamp stamp, const char *host);

/* Loops over the listed conflict copies of @lineage. Declares @path, a const char *. */
#define lineage_each_conflict(path, lineage)                                                       \
	for (const char *(path) = (const char *)(lineage)->conflicts.data;                         \
	     (lineage)->conflicts.len > 0 &&                                                       \
	     (path) < (const char *)(lineage)->conflicts.data + (lineage)->conflicts.len;          \
	     (path) += strlen(path) + 1)

/* ---- encoding and decoding (lineage_codec.c) ---- */

/* Appends a lineage, which must not be empty, as a protobuf message. Returns 0, -ENOMEM or
 * -EFBIG. */
int lineage_encode(const struct lineage *lineage, struct buf *out);

/* Decodes the protobuf message of a lineage. Returns 0, -ENOMEM or -EBADMSG. On failure, @ret is
 * empty. */
int lineage_decode(const uint8_t *data, size_t n, struct lineage *ret);

/*
 * Reads the lineage from the metadata of @pin into @ret. Returns:
 * - 1 if @pin has a valid lineage.
 * - 0, with @ret empty, if the lineage is missing, is malformed, or has another CID or name than
 *   @pin. The last case occurs when the metadata was copied from another pin.
 * - -ENOMEM.
 */
int lineage_read(const struct pin *pin, struct lineage *ret);

/* Reads the lineage of @pin and returns 1. If the pin has none, derives one with lineage_of_origin
 * and returns 0. Can fail with -ENOMEM. */
int lineage_of_pin(const struct pin *pin, struct lineage *ret);

/* Stores @lineage in the metadata of @pin, which must have the CID and the name of @lineage.
 * Returns 0 or -ENOMEM. */
int lineage_write(struct pin *pin, const struct lineage *lineage);
