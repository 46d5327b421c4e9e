/*
 * Flushes Kubo's content to disk. Kubo does not sync its blocks, so a power failure could otherwise
 * destroy pinned content. What kubo_sync does depends on where Kubo is:
 *
 *  - If kubo_sync finds Kubo's repository, it syncs the file systems that hold the repository's
 *    data (syncfs). If some are out of reach, it also syncs all file systems (sync).
 *  - If it finds no repository, but Kubo may be running on this machine, it syncs all file systems.
 *  - If it finds no repository, and Kubo's address belongs to another machine, it does nothing.
 *
 * Syncing all file systems is the last resort, because it waits for every disk of the machine, and
 * even for a network file system that hangs. It also reports no errors.
 *
 * One thread at a time may use a struct kubo_sync. The loop thread must not call kubo_sync or
 * kubo_sync_read_back, because they wait for the disk and for DNS.
 */
#pragma once

#include "ipfs/kubo.h"
#include "ipfs/kubo_disk.h"
#include "util/path.h"

/* Whether Kubo runs on this machine. */
enum kubo_place {
	KUBO_PLACE_UNKNOWN,
	/* Kubo may be on this machine. Its address is local, or is reached through a virtual
	 * interface that can lead to a container. */
	KUBO_PLACE_HERE,
	KUBO_PLACE_ELSEWHERE,
};

/* What is known about one Kubo. The caller zeroes it, and sets the first three fields. */
struct kubo_sync {
	struct multiaddr address; /* the address of its RPC */
	char id[PEERID_TEXT_MAX]; /* its peer ID */
	struct path ipfs_path;    /* its IPFS_PATH (see kubo_ipfs_path), or "" if unknown */

	/* Whether Kubo is on this machine. kubo_sync sets it from @address when it cannot find the
	 * repository. */
	enum kubo_place place;
};

/* Flushes the content of this Kubo to disk as described above, and waits for that. Returns 0 or
 * -EIO. After an error of the disk, all calls fail until kubo_sync_read_back has closed the failure
 * (sync_failure.h). */
int kubo_sync(struct kubo_sync *kubo, struct err *e);

/* Tries to close the open failure: syncs, and reads the blocks that the failure concerns back from
 * the disk. Returns whether it has closed the failure, and otherwise records the reason there. Ends
 * early once *@stop is set. The caller zeroes @read_back, and passes it to each call. One thread
 * at a time may call this function. */
bool kubo_sync_read_back(struct kubo_sync *kubo, const atomic_bool *stop,
			 struct kubo_read_back *read_back);

/* Keeps the file systems of this Kubo open, so that kubo_sync also learns of a failed write that
 * Linux has reported to another program. They cannot be unmounted until kubo_sync_unwatch. Any
 * thread may call this function; it reads a few small files. */
void kubo_sync_watch(const struct kubo_sync *kubo);

/* Closes the file systems that kubo_sync_watch has opened. Any thread may call it. */
void kubo_sync_unwatch(void);

/* Finds the repository of this Kubo among @kubo->ipfs_path, $IPFS_PATH and ~/.ipfs. A repository
 * matches if its configuration has the peer ID @kubo->id, and a running Kubo holds its lock file.
 * Returns false if none matches. Any thread may call this function; it reads a few small files. */
bool kubo_sync_find(const struct kubo_sync *kubo, struct path *ret);
