/*
 * The version vector of one version of a folder in files/. It lists, for each actor, the latest
 * stamp (types/versions/stamp.h) that the version includes, so that versions from different peers
 * can be merged. It is stored in the metadata of the version's pin, and repeats that pin's CID and
 * name.
 *
 * - An *edit* is a version with changes by users. A *merge* combines concurrent versions into one.
 * - A folder can begin as a pin without stamps, such as a pin that another program has made. That
 *   pin is the folder's *origin*. Its actor is computed from its CID and name.
 * - Any other folder begins with an edit, whose actor is a *founder*. A merge of two new folders
 *   with the same name has the founders of both.
 * - A version *includes* itself and all versions from which it was made by edits and merges.
 * - A vector *lists* a stamp if it has the stamp's actor with that number or a higher one. Edits
 *   *forget* old actors, so a version can include stamps that its vector does not list.
 * - A pin is *stamped* if its metadata contains a version vector that includes an edit, and that
 *   has the same CID and name as the pin.
 * docs/architecture.md defines the other terms.
 *
 * Invariant: no query claims that a version includes a stamp which it does not include. After
 * forgetting, a query can deny a stamp that the version does include.
 *
 * A vector owns heap memory until version_vector_deinit. A vector passed as @ret must be zeroed or
 * valid, and is replaced. Any thread may call these functions.
 * Source: "Stamps" in docs/dev/formats.md; docs/dev/merging.md.
 */
#pragma once

#include "types/pin.h"
#include "types/versions/stamp.h"

#define VERSION_VECTOR_BYTES_MAX (48 << 10)    /* maximum size of an encoded version vector */
#define VERSION_VECTOR_NAME_MAX 255            /* maximum bytes of the folder's name */
#define VERSION_VECTOR_HOST_MAX 48             /* maximum bytes of a peer's name */
#define VERSION_VECTOR_CONFLICTS_MAX 20        /* maximum number of listed conflict copies */
#define VERSION_VECTOR_CONFLICT_BYTES_MAX 8192 /* maximum bytes of all paths of conflict copies */
/* An edit forgets actors so that its vector lists at most this many. Merges do not forget. */
#define VERSION_VECTOR_EDIT_ACTORS_MAX 128
#define VERSION_VECTOR_FOUNDERS_MAX 32 /* An edit keeps this many founders and origins. */

/* One entry of a version vector. */
struct seen_actor {
	struct stamp last; /* the actor's latest stamp that the version includes */
	/* Each included version with this number or a higher one includes @last. */
	uint64_t since;
	/* The name of the actor's peer, sanitised for use in file names; "" if it is unknown. */
	char host[VERSION_VECTOR_HOST_MAX + 1];
};

/* A zeroed struct is the empty version vector, for a folder that has no version yet. Any other
 * vector has at least one actor of the kind ACTOR_EDIT or ACTOR_ORIGIN. */
struct version_vector {
	struct seen_actor *seen; /* the entries, sorted by actor ID */
	size_t n_seen;
	/* Each included version with this number or a higher one includes all forgotten stamps. */
	uint64_t floor;
	/* The stamps of the versions that created the top-level folder and last changed it. */
	struct entry_stamps root;
	struct stamp named; /* the stamp of the version that gave the folder its name */
	char name[VERSION_VECTOR_NAME_MAX + 1];
	/*
	 * The paths of the conflict copies, relative to the top-level folder, as zero-terminated
	 * strings.
	 *
	 * The empty path means that the whole pin is a conflict copy. For example, two peers write
	 * different content to files/a.txt. A file directly in files/ is a pin of its own, and so
	 * is its conflict copy. The version vector of the copy's pin lists the empty path.
	 */
	struct buf conflicts;
	bool has_more_conflicts; /* true if some conflict copies did not fit into @conflicts */
	struct cid cid;          /* the root CID of the version */
};

/* Frees the memory of a version vector, and leaves it empty. */
void version_vector_deinit(struct version_vector *vector);

/* Replaces @ret by a deep copy of @from. Returns 0 or -ENOMEM. */
int version_vector_copy(struct version_vector *ret, const struct version_vector *from);

/*
 * Derives a version vector for a pin that stores none, such as a pin made by another program. The
 * result depends only on the pin's @cid and its @name of @n bytes. So all peers derive the same
 * vector, and their first edits of the pin can be merged. Returns 0 or -ENOMEM.
 */
int version_vector_of_origin(const struct cid *cid, const char *name, size_t n,
			     struct version_vector *ret);

/* ---- queries ---- */

/* Returns whether the version vector includes no version at all. */
static inline bool version_vector_is_empty(const struct version_vector *vector)
{
	return vector->n_seen == 0;
}

/*
 * Returns whether the version vector includes an edit, that is, a stamp of an ACTOR_EDIT actor. The
 * result is true for the vector of a stamped pin. It is false for the empty vector, and for a
 * vector that version_vector_of_origin has derived.
 */
bool version_vector_is_stamped(const struct version_vector *vector);

/* Returns whether the folder began as a pin without stamps, such as one that another program has
 * made. The version vector then has an actor of the kind ACTOR_ORIGIN. */
bool version_vector_has_origin(const struct version_vector *vector);

/* Returns an actor of the non-empty @vector that later versions do not forget: an origin or a
 * founder, or else the actor with the earliest edit. */
uint64_t version_vector_founder(const struct version_vector *vector);

/* Returns the entry of @actor in the version vector, or NULL if there is none. */
const struct seen_actor *version_vector_find(const struct version_vector *vector, uint64_t actor);

/* Returns whether the version vector lists @stamp. */
bool version_vector_has(const struct version_vector *vector, struct stamp stamp);

/* Returns whether @a certainly includes @stamp, which is a stamp that @b includes. That is so if @a
 * lists the stamp, or if @b shows that a version which both vectors list includes the stamp. */
bool version_vector_has_seen(const struct version_vector *a, const struct version_vector *b,
			     struct stamp stamp);

/* Returns the stamp of the version itself, which is the latest stamp in its version vector. */
struct stamp version_vector_stamp(const struct version_vector *vector);

/* Returns whether @a and @b share an actor, which makes them versions of the same folder. */
bool version_vector_related(const struct version_vector *a, const struct version_vector *b);

/* Returns whether @a is full, and has forgotten stamps that are later than all which @a and @b are
 * known to share. A merge of the two can then bring deleted files back. */
bool version_vector_has_outrun(const struct version_vector *a, const struct version_vector *b);

/*
 * Returns whether @a certainly includes all edits of @b. Ignores the ACTOR_MERGE stamps of @b,
 * because a merge only combines edits that have their own stamps. The result is false if a vector
 * is empty.
 *
 * If both have the same last edit, @a must also list no fewer edits than @b. Peers of 0.5.0 decide
 * so, and all peers must keep the same one of two equivalent versions.
 */
bool version_vector_covers(const struct version_vector *a, const struct version_vector *b);

/* Returns whether the version @a makes @b obsolete: @a covers @b, and has a later edit, more listed
 * edits, or a later stamp. The relation has no cycles, whatever the vectors contain. */
bool version_vector_supersedes(const struct version_vector *a, const struct version_vector *b);

/* ---- making a version ---- */

/* Gives access to the actors that this peer may continue. Those that another copy of the peer may
 * have continued must not be among them (content/actors.h). */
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
 *   latest version. If there is no such actor, the function creates a new actor ID, which is
 *   that of a founder if @base is empty.
 * - Number: the highest stamp number in @base plus 1, or the Unix time @now_s, whichever is higher.
 *
 * Before pinning the version, the caller must make @own->last return its number.
 *
 * Returns 0, or -E2BIG if the number would exceed STAMP_NUMBER_MAX.
 */
int version_vector_next_stamp(const struct version_vector *base, enum actor_kind kind,
			      int64_t now_s, const struct own_actors *own, struct stamp *ret);

/* Sets @ret to the last number that this peer has recorded for @actor, in any process, or to 0 if
 * the actor belongs to another peer. Returns 0 or -errno. */
typedef int (*version_vector_recorded_fn)(void *arg, uint64_t actor, uint64_t *ret);

/*
 * Sets @ret to the number of this peer's latest edit that @vector includes, or to 0 if it includes
 * none. Returns 0, or the first error of @recorded.
 *
 * When a folder has concurrent versions, files/ shows the one with the highest result, so that
 * users see their own changes. The other versions often include earlier actors of this peer.
 */
int version_vector_last_own_edit(const struct version_vector *vector,
				 version_vector_recorded_fn recorded, void *arg, uint64_t *ret);

/* Lists @entry, unless the vector lists its stamp already. Sanitises its host. Returns 0, -ENOMEM,
 * or -E2BIG if the vector would have more than STAMP_ACTORS_MAX actors. */
int version_vector_list(struct version_vector *vector, const struct seen_actor *entry);

/* Adds the @stamp of a new version that includes @vector. @host is the name of the actor's peer. It
 * may be any text, because this function shortens it and sanitises it for file names. Returns what
 * version_vector_list returns. */
int version_vector_see(struct version_vector *vector, struct stamp stamp, const char *host);

/*
 * Prepares @vector for an edit by @actor: forgets the actors with the lowest seen_actor.since,
 * until it has room for @actor within @limit actors.
 *
 * Some actors stay, even if they exceed a small @limit:
 * - The origin and the founders, so that the version is related to all versions that it includes.
 * - The actor with the earliest edit, because the vectors that release 87ba3579 has stored mark no
 *   founders.
 * - The actor with the latest stamp, so that the edit covers its base.
 */
void version_vector_forget(struct version_vector *vector, uint64_t actor, size_t limit);

/*
 * Merges the entries and the list of conflict copies of @other into @vector. The more
 * recent folder name wins: if @other->named is a later stamp than @vector->named, the function
 * also copies the fields "name" and "named" from @other. Returns 0, -ENOMEM, or -E2BIG if there are
 * too many actors.
 *
 * The result describes no version until version_vector_see has added the stamp of one.
 */
int version_vector_join(struct version_vector *vector, const struct version_vector *other);

/* Adds @path to the list of conflict copies, or sets has_more_conflicts if the list is full.
 * Returns 0 or -ENOMEM. */
int version_vector_add_conflict(struct version_vector *vector, const char *path);

/*
 * Turns @vector into the version vector of a restore. A restore is a new version that sets a folder
 * back to an older version, for example when a user imports a backup of the pinset. @cid and @name
 * are those of the older version. @stamp is a new stamp for the restore, and @host is the name of
 * the restoring peer.
 *
 * The restore must supersede the newer versions that it undoes. So before the call, the caller must
 * add their vectors to @vector with version_vector_join.
 *
 * The function records @stamp as the version that created the folder and everything in it. To later
 * merges, the restored files then look newly written. Without that record, a merge would consider
 * the restored files outdated, and replace them with the files of an undone version.
 *
 * Returns 0, -ENOMEM or -E2BIG.
 */
int version_vector_restore(struct version_vector *vector, const struct cid *cid, const char *name,
			   struct stamp stamp, const char *host);

/* Loops over the listed conflict copies of @vector. Declares @path, a const char *. */
#define version_vector_each_conflict(path, vector)                                                 \
	for (const char *(path) = (const char *)(vector)->conflicts.data;                          \
	     (vector)->conflicts.len > 0 &&                                                        \
	     (path) < (const char *)(vector)->conflicts.data + (vector)->conflicts.len;            \
	     (path) += strlen(path) + 1)

/* ---- encoding and decoding (version_vector_codec.c) ---- */

/* Appends a version vector, which must not be empty, as a protobuf message. Returns 0, -ENOMEM or
 * -EFBIG. */
int version_vector_encode(const struct version_vector *vector, struct buf *out);

/* Decodes the protobuf message of a version vector. Returns 0, -ENOMEM or -EBADMSG. On failure,
 * @ret is empty. */
int version_vector_decode(const uint8_t *data, size_t n, struct version_vector *ret);

/*
 * Reads the version vector from the metadata of @pin into @ret. Returns:
 * - 1 if @pin has a valid vector.
 * - 0, with @ret empty, if the vector is missing, is malformed, or has another CID or name than
 *   @pin. The last case occurs when the metadata was copied from another pin.
 * - -ENOMEM.
 */
int version_vector_read(const struct pin *pin, struct version_vector *ret);

/* Reads the version vector of @pin and returns 1. If the pin has none, derives one with
 * version_vector_of_origin and returns 0. Can fail with -ENOMEM. */
int version_vector_of_pin(const struct pin *pin, struct version_vector *ret);

/* Stores @vector in the metadata of @pin, which must have the CID and the name of @vector.
 * Returns 0 or -ENOMEM. */
int version_vector_write(struct pin *pin, const struct version_vector *vector);
