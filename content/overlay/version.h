/*
 * Stores a top-level name in the cluster. A version goes through these steps, each of which can
 * fail and be repeated:
 *
 *   freeze   A snapshot of the overlay is taken. Its sequence number identifies the version.
 *   build    The blocks in which the snapshot differs from its bases go to Kubo, which holds them.
 *   stamp    If the folder can need a merge, what differs from the version before gets its stamp.
 *   note     The inodes get their new CIDs in inode.built, and the log is synced.
 *   pin      The pinset gets the version.
 *   retire   A member has all content: the CIDs become the bases, and the covered items are
 * dropped.
 */
#pragma once

#include "content/overlay/change.h"
#include "content/overlay/leaves.h"
#include "types/unixfs_write.h"

/* How the pinset has a CID, for a top-level name. */
enum name_use {
	NAME_SHOWS,   /* the CID is a present pin with this name */
	NAME_HAD,     /* it is an earlier version of this name */
	NAME_LACKS,   /* it is not pinned */
	NAME_CAN_GET, /* an earlier version of another name, or that was removed here, as mv does */
	NAME_TAKEN,   /* another name has it, and keeps it */
};

/* A name has new content, or is gone. */
struct version_pin {
	const char *name;
	const struct cid *cid;  /* undefined: the name is gone */
	const struct cid *base; /* the pin that was changed; undefined: the name is new */
	bool replaces;          /* @base is still the present version */
	bool moved;             /* the name is gone because of mv, not rm */
	bool anew;              /* the name was removed since @base, and made again */
	bool borrows;           /* it can have content that was under other names */
	bool partial;           /* the name is the NAME.partial-ID of a draft */
	uint64_t size;          /* of all blocks; 0: unknown */
	int64_t age_s;          /* since the first of its changes */
	struct change_caller caller;

	/* The pin that the content was moved or brought back from; undefined: there is none. */
	const struct cid *source;
	const struct lineage *lineage; /* NULL: the version has no stamps */
	bool abandons;                 /* it replaces @base without including it */
};

/* The root of an upload, which Kubo here pins until the version is safe. */
struct hold {
	uint8_t cid[36];
};
void hold_cid(const struct hold *hold, struct cid *ret);

/* Kubo, the cluster and the lock, for one attempt at a time. The functions return 0 or -errno, and
 * give their reasons in @error. */
struct version_io {
	void *arg;
	struct err *error;
	const struct own_writers *writers; /* they need no lock */
	void (*unlock)(void *arg);
	void (*lock)(void *arg); /* also sets the time of the overlay */

	/* These are called without the lock. */

	/* Replaces the content of @ret. It may ask other nodes. */
	int (*get_block)(void *arg, const struct cid *cid, struct buf *ret);
	unixfs_block_fn put_block; /* adds the block to the upload */
	/* Whether Kubo got the leaf early. If so, @holds has a struct hold that keeps it, which the
	 * version has to release. The function can be NULL. */
	bool (*take_leaf)(void *arg, const struct leaf *leaf, struct buf *holds, struct cid *ret,
			  size_t *ret_bytes);
	/* Returns when Kubo holds the blocks, and they are on its disk: 1; 0: there were none. */
	int (*end_upload)(void *arg, struct hold *ret);
	void (*cancel_upload)(void *arg);
	int (*check_hold)(void *arg, const struct hold *hold); /* -ENOENT: Kubo has lost it */
	int (*pin)(void *arg, const struct version_pin *pin);
	/* Whether a member to which the pin is allocated has all content: 1 or 0. It is 1 if the
	 * pin does not exist. -EIO: a member reports a failure. */
	int (*is_safe)(void *arg, const struct cid *cid);
	/* The same for any present version that covers @lineage: 1 or 0. */
	int (*has_safe_successor)(void *arg, const struct lineage *lineage);
	/* Returns when it is on disk that this member has used the stamp. @last: the number that
	 * its writer had before. -EBUSY: it has another one by now. */
	int (*record_stamp)(void *arg, struct stamp stamp, uint64_t last);

	/* These are called with the lock. */

	int (*sync_log)(void *arg); /* may release the lock */
	void (*release_hold)(void *arg, const struct hold *hold);
	enum name_use (*name_use)(void *arg, const char *name, const struct cid *cid);
	/* Whether this peer has made the pin, even if it has been renamed since. */
	bool (*is_own_pin)(void *arg, const struct cid *cid);
	bool (*wants_stamps)(void *arg); /* also for folders that have none yet */
	/* The last version of the name, if it is stamped, and its folder was removed under all
	 * names. Otherwise @ret stays empty. */
	int (*removed_lineage)(void *arg, const char *name, struct lineage *ret);
};

/* Takes the steps that are due for a name that change_next has returned. The caller holds the lock,
 * which the function releases while it waits. The result is also in @change->status. */
int version_attempt(struct overlay *overlay, struct change *change, const struct version_io *io);
