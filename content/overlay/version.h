/*
 * Stores a top-level name (an entry directly in files/) in the cluster, as a new version. The
 * version is *safe* when a peer to which its pin is allocated stores all the version's blocks. A
 * *base* is the pinned content that changes apply to. overlay.h defines the other terms. A version
 * goes through these steps, each of which can fail and be retried:
 *
 *   freeze   Take a snapshot of the overlay. Its sequence number identifies the version.
 *   build    Build the blocks that differ from the bases, and upload them to Kubo.
 *   stamp    If the folder may have to be merged, stamp the changed entries (stamping.h).
 *   note     Record each new CID in its inode (inode.built), and sync the log.
 *   pin      Add the version to the pinset.
 *   flush    Once the version is safe, make its CIDs the bases, and drop the items it includes.
 *
 * An *attempt* is one call of version_attempt, which runs the steps that are due. Several threads
 * may run attempts, each for a different name and with its own struct version_io. The arguments of
 * callbacks are valid only during the call.
 */
#pragma once

#include "content/overlay/change.h"
#include "content/overlay/leaves.h"
#include "types/unixfs_write.h"

/* How a CID is pinned, from the viewpoint of one top-level name. The pinset has only one pin per
 * CID, so two names cannot pin the same CID. */
enum name_use {
	NAME_SHOWS, /* the CID is a current version of this name */
	NAME_HAD,   /* the CID is an earlier version of this name */
	NAME_LACKS, /* the CID is not pinned */
	/* The CID is pinned under another name, but this name can take the pin over. Either the pin
	 * is only an earlier version, or the other name was removed or renamed in the overlay. */
	NAME_CAN_GET,
	NAME_TAKEN, /* the CID is a current version of another name, which keeps it */
};

/* A request to the cluster to pin a new version of a top-level name, or to remove the name. */
struct version_pin {
	const char *name;
	const struct cid *cid;  /* the root of the version; undefined to remove the name */
	const struct cid *base; /* the pin that was edited; undefined if the name is new */
	/* @base is still the current version of the name. False if the name is new, or if @base was
	 * replaced, renamed or removed meanwhile. */
	bool replaces;
	bool moved; /* a removal is caused by mv, not by rm */
	bool anew;  /* the name was removed since @base, and created again */
	/* Content may have been moved between this top-level name and others. */
	bool borrows;
	bool partial;  /* the pin is an incompletely written file, named NAME.partial-ID */
	uint64_t size; /* total size of the version's blocks, in bytes; 0: unknown */
	int64_t age_s; /* seconds since the version's first change */
	struct change_caller caller;

	/* The pin that the content was moved or restored from, or undefined. */
	const struct cid *source;
	/* The version vector for merging; NULL if the version has no stamps. */
	const struct version_vector *vector;
	/* Makes the version replace @base regardless of their version vectors. Normally, a version
	 * whose @vector lacks some edits of @base has to be merged with @base instead. The flag is
	 * set if the overlay no longer has the version vector of @base under this name, so that
	 * @vector could not be derived from it. For example, a rename moves that vector to the new
	 * name. */
	bool abandons;
};

/* A temporary pin in the local Kubo, which protects the blocks of an upload from garbage collection
 * until their version is safe. */
struct hold {
	uint8_t cid[36]; /* binary CID of the upload's root */
};

/* Copies the CID that @hold pins to @ret. */
void hold_cid(const struct hold *hold, struct cid *ret);

/* A result of version_io.is_safe. */
#define VERSION_SAFE_IF_INTACT 2

/* What the members say about a block that the local Kubo has not fetched. */
enum block_fate {
	FATE_OPEN,    /* It may arrive soon, or this peer cannot tell, as when it is offline. */
	FATE_AWAITED, /* No reachable member has it, but one that is off may. */
	FATE_LOST,    /* No member can send it any more (store/holes.h). */
};

/* The callbacks through which one attempt uses Kubo, the cluster and the lock of the overlay. The
 * callbacks from @get_block to @record_stamp are called without the lock. The callbacks from
 * @sync_log on are called with the lock. All return 0 or -errno unless they say otherwise. */
struct version_io {
	void *arg;         /* first argument of all callbacks */
	struct err *error; /* receives the reason of a failure */
	const char *host;  /* this peer's name, for the version vector */

	/* Releases the lock of the overlay. */
	void (*unlock)(void *arg);

	/* Takes the lock of the overlay, and tells the overlay the current time. */
	void (*lock)(void *arg);

	/* Replaces the content of @ret by the block @cid, which may be fetched from other IPFS
	 * nodes. */
	int (*get_block)(void *arg, const struct cid *cid, struct buf *ret);
	/* Asks the members for a block that @get_block has missed. */
	enum block_fate (*ask_for_block)(void *arg, const struct cid *cid);
	/* Adds a block to the current upload. */
	unixfs_block_fn put_block;

	/* Returns whether the data block @leaf was already uploaded while its file was being
	 * written. If so, the callback sets @ret to the block's CID and *@ret_bytes to its size. It
	 * also adds the struct hold that protects the block to the array @holds, unless the array
	 * has that hold already. The attempt must release these holds later (@release_hold). The
	 * callback may be NULL. */
	bool (*take_leaf)(void *arg, const struct leaf *leaf, struct buf *holds, struct cid *ret,
			  size_t *ret_bytes);

	/* Completes the upload, and waits until Kubo has the blocks. Kubo's disk is synced only if
	 * Kubo runs on this machine. Returns 1 with the hold of the upload in @ret, 0 if the upload
	 * was empty, or -errno. */
	int (*end_upload)(void *arg, struct hold *ret);

	/* Discards the current upload. */
	void (*cancel_upload)(void *arg);

	/* Returns 0 if Kubo still has @hold, -ENOENT if Kubo has lost it, or another -errno. */
	int (*check_hold)(void *arg, const struct hold *hold);

	/* Works like @check_hold, but always hashes all blocks of @hold. */
	int (*verify_hold)(void *arg, const struct hold *hold);

	/* Applies @pin to the pinset, and waits for the result. After an error, the change may
	 * still have been committed. */
	int (*pin)(void *arg, const struct version_pin *pin);

	/*
	 * Checks once whether the version @cid is safe; attempts poll this callback. Returns:
	 *
	 *   1       if a peer to which the pin is allocated stores all blocks of the pin, or if the
	 *           pin was removed, so that nothing is left to store;
	 *   2       (VERSION_SAFE_IF_INTACT) if it is safe provided that the local Kubo still has
	 *           the blocks that were made from the log: such a peer lacks only blocks that the
	 *           local Kubo lacks too, or the local Kubo has the only copy;
	 *   0       if the version is not safe yet;
	 *   -errno  after an error; -EIO means that a peer reports a failure.
	 */
	int (*is_safe)(void *arg, const struct cid *cid);

	/* Returns the result of @is_safe for a safe present version, under any name, that includes
	 * all edits of @vector, or 0 if there is none. This is needed because the version that
	 * @vector describes may never become safe itself. It can still contain files that other
	 * peers deleted long ago, and whose blocks no peer has any more. A merge with the versions
	 * of those peers drops these files, so the merged version can become safe. */
	int (*has_safe_successor)(void *arg, const struct version_vector *vector);

	/* Chooses the stamp for an edit of @base, as actors_take in content/actors.h does. */
	int (*take_stamp)(void *arg, const struct version_vector *base, int64_t now_s,
			  struct stamp *ret);

	/* Takes back the @stamp of an edit that has turned out to change nothing in @base. */
	void (*give_back_stamp)(void *arg, const struct version_vector *base, struct stamp stamp);

	/* Records durably that this peer has made the version with @stamp. */
	int (*record_stamp)(void *arg, struct stamp stamp);

	/* Makes all committed batches of the log durable. May release the lock. */
	int (*sync_log)(void *arg);

	/* Lets Kubo drop the temporary pin @hold. */
	void (*release_hold)(void *arg, const struct hold *hold);

	/* Returns whether an import has made @cid an earlier version. The callback may be NULL. */
	bool (*is_displaced)(void *arg, const struct cid *cid);

	/* Makes the @n @holds of the displaced @version outlast their release and restarts, until
	 * the holders have that version or its pin is removed. May release the lock. */
	void (*extend_holds)(void *arg, const struct cid *version, const struct hold *holds,
			     size_t n);

	/* Returns how @cid is pinned, from the viewpoint of the top-level name @name. */
	enum name_use (*name_use)(void *arg, const char *name, const struct cid *cid);

	/* Returns a number that changes with each reset of the pinset, or 0 if it is unknown. */
	uint64_t (*pinset_generation)(void *arg);

	/* Appends a struct cid for each present version that is related to @vector, and then for
	 * the version that the name of @vector shows. Returns -EAGAIN if they are not known yet. */
	int (*list_heads)(void *arg, const struct version_vector *vector, struct buf *ret);

	/* Makes the kernel forget @name in the inode @folder. For a top-level name, it also forgets
	 * all names below it. */
	void (*expire_name)(void *arg, uint64_t folder, const char *name);

	/* Requests overlay_relabel after the attempt, because the pin now has @pin_name. */
	void (*follow_rename)(void *arg, const char *pin_name);

	/* Returns whether this peer has created the pin @cid, even if it was renamed since. */
	bool (*is_own_pin)(void *arg, const struct cid *cid);

	/* Returns whether files/ has created the pin @cid, on any peer. */
	bool (*is_made_pin)(void *arg, const struct cid *cid);

	/* Returns whether the cluster wants new versions to have stamps, which merging needs. A
	 * folder that already has stamps gets them regardless of the result. */
	bool (*wants_stamps)(void *arg);

	/* Sets @ret to the version vector of the last version of the removed
	 * folder @name. A new folder with the same name continues that vector. @ret is left empty
	 * if no such version with stamps exists, or if the folder was only renamed, and so still
	 * exists. */
	int (*removed_vector)(void *arg, const char *name, struct version_vector *ret);
};

/* Runs the steps that are due for one top-level name. @change is the state of that name, and comes
 * from change_next, which picks the name that is due first. The caller holds the lock, which the
 * function releases while it waits. Returns 0 or -errno, and also stores that result in
 * @change->status. */
int version_attempt(struct overlay *overlay, struct change *change, const struct version_io *io);
