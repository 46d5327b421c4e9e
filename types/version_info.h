/*
 * Each top-level file or folder of files/, called a *name*, is stored as a pin. Changing it creates
 * a new pin, its next *version*. This module reads and writes the metadata keys of such pins.
 *
 * The keys begin with "pinfs.". A pin is *marked* if "pinfs.cid" equals its own CID. Otherwise the
 * keys are ignored, because `pin update` and older pinfs releases copy metadata to other CIDs.
 * An *earlier version* is one that was replaced or removed, and is kept for a while. It also has
 * the key "replaced". That key has no prefix: it dates from the first release with files/, which
 * wrote no other key.
 *
 * Functions that change a pin allocate from its arena. Any thread may call these functions.
 * Source: "Versions of files/" in docs/formats.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/peerid.h"
#include "types/pin.h"

/* The metadata key for the time when a version was replaced. */
#define VERSION_REPLACED_KEY "replaced"
/* The metadata key for the lineage, which records the versions from which this one was made
 * (types/lineage.h). */
#define VERSION_LINEAGE_KEY "pinfs.version"

/* Why a pin is no longer the current version of its name. */
enum version_end {
	VERSION_PRESENT,   /* the pin is still a current version */
	VERSION_REPLACED,  /* a newer version has replaced the pin */
	VERSION_REMOVED,   /* the name was removed from files/ */
	VERSION_MOVED,     /* mv has moved the content to another place */
	VERSION_DISPLACED, /* an import has replaced the pin */
};

/* The version metadata of a pin, decoded. All times are Unix seconds. */
struct version_info {
	bool marked; /* true if "pinfs.cid" equals the pin's CID, so its "pinfs." keys are valid */
	/* If several pins have the same name, files/ lists one as NAME and the others as NAME~CID.
	 * This flag is set on the others when NAME is removed, so that they keep their suffix and
	 * none of them appears as NAME. */
	bool suffixed;
	/* When the version was stored, which orders the versions of a name. Unlike the timestamp of
	 * the pin, it does not change with options or allocations. If the metadata lacks this time,
	 * the pin's timestamp is used. */
	int64_t stored;

	/* The peer that stored the version through files/. If another program made the pin, the ID
	 * is empty, and the fields from @since to @untimed are zero. */
	struct peerid writer;
	int64_t since; /* the time of the first change in this version; 0 if unknown */
	/* Identifies the clock from which @since was read. The ID changes, for example, when the
	 * peer restarts or its clock is set. If the ID differs when the version is replaced, the
	 * version's age is uncertain, so it is kept for days instead of an hour. */
	uint64_t clock;
	/* When this name last received content from another name, as by `mv files/a/x files/b/`; 0
	 * if never. This version may then depend on blocks of removed names, so a peer that is
	 * still fetching it does not evict its last copies of those names. */
	int64_t borrowed;
	uint64_t size; /* total bytes of the version's blocks; 0 if unknown */
	/* True if a change has already shrunk the content by more than a tenth in the clock hour
	 * that contains @since. The version before such a change is kept for days instead of an
	 * hour. This flag limits that to once per hour (cluster/versions/retention.h). */
	bool shrunk;
	/* The modification time that files/ shows for files and folders whose blocks store none,
	 * such as those from `ipfs add`. 0 means the timestamp of the pin. */
	int64_t untimed;

	/* Why the pin is an earlier version. With VERSION_PRESENT, the following fields are
	 * zero. */
	enum version_end end;
	/* When the pin became an earlier version, by the clock of the peer that replaced it; 0 if
	 * the value cannot be parsed. */
	int64_t replaced;
	/* For how many seconds this earlier version is to be kept, if its expiry is not set yet.
	 * Setting the expiry has to wait until a peer knows the cluster time, the median of the
	 * members' clocks (cluster/members/clocks.h). 0 once the expiry is decided. */
	int64_t pending_s;
	/* The start, in cluster time, of the period for which this earlier version is kept. The
	 * pin's expiry was computed from it. It is 0 if the pin has no expiry, or if no such period
	 * has begun. */
	int64_t dated;
};

/* Returns whether the pin was made by writing to files/, and not by another program. */
static inline bool version_is_made(const struct version_info *info)
{
	return info->writer.len > 0;
}

/* Returns whether the pin is an earlier version: one that was replaced, removed, moved or displaced
 * by an import. */
static inline bool version_is_earlier(const struct version_info *info)
{
	return info->end != VERSION_PRESENT;
}

/* Returns whether the pin was made by writing to files/, or was turned into an earlier version by
 * pinfs. A key "replaced" whose value is not a time does not count, because it is a user's own
 * metadata. */
static inline bool version_is_of_files(const struct version_info *info)
{
	return version_is_made(info) || info->replaced > 0;
}

/* Returns the Unix time from which the pin counts as an earlier version: when it was replaced
 * (@info->replaced), or when the countdown to its expiry began (@info->dated), whichever is
 * later. */
static inline int64_t version_earlier_since(const struct version_info *info)
{
	return info->dated > info->replaced ? info->dated : info->replaced;
}

/* Decodes the version metadata of @pin into @ret. Treats values that cannot be parsed as
 * missing. */
void version_info_read(const struct pin *pin, struct version_info *ret);

/* Returns whether @pin is an earlier version, without the cost of version_info_read. */
bool version_pin_is_earlier(const struct pin *pin);

/* Tests quickly whether the pin with the protobuf @value may have version metadata. If it returns
 * false, the pin has none, and the caller need not decode it. */
bool version_info_may_be_in(const uint8_t *value, size_t n);

/* Writes @info to the metadata of @pin, and sets "pinfs.cid" to the pin's CID. Unknown "pinfs."
 * keys, which a newer release may have written, are kept if "pinfs.cid" already had that value.
 * Sets "replaced" if @info is an earlier version, and otherwise leaves that key alone. Returns 0 or
 * -ENOMEM. */
int version_info_write(struct pin *pin, const struct version_info *info);

/* Stores @text, the version's history (types/lineage.h) in base64, under VERSION_LINEAGE_KEY, and
 * first sets "pinfs.cid" if necessary. Returns 0 or -ENOMEM. */
int version_info_set_lineage(struct pin *pin, const char *text);

/* Records @host as the name of the peer that stored the version; NULL removes the name. The pin
 * must have a valid "pinfs.cid". version_info_write keeps the name. Returns 0 or -ENOMEM. */
int version_info_set_host(struct pin *pin, const char *host);

/* Copies the name of the peer that stored the version into the @cap bytes of @out, or "" if none is
 * recorded. */
void version_info_host(const struct pin *pin, char *out, size_t cap);

/* Returns when a user last set the folder's number of copies (its replication factors) through
 * status/copies, in Unix seconds, or 0 if never. The time tells which of two settings is newer. */
int64_t version_info_copies_time(const struct pin *pin);

/* Records when a user set the folder's number of copies, in Unix seconds. Does nothing if the pin
 * lacks "pinfs.cid". version_info_write keeps the time. Returns 0 or -ENOMEM. */
int version_info_set_copies_time(struct pin *pin, int64_t time);

/* Removes the metadata key "replaced" and all keys that begin with "pinfs.". Returns 0 or
 * -ENOMEM. */
int version_info_clear(struct pin *pin);

/* Preserves the version metadata when a user overwrites a pin, as by writing pins/CID.json: copies
 * it from the existing pin @stored to the new pin @document. If @stored is a version and @document
 * has no name, the name is copied too, and an earlier version remains an earlier version. @document
 * borrows the copied texts from @stored. Returns 0 or -ENOMEM. */
int version_info_keep(const struct pin *stored, struct pin *document);
