/*
 * Each top-level file or folder of files/, called a *name*, is stored as a pin. Changing the
 * content creates a new pin, the next *version* of the name. This module reads and writes the
 * metadata keys of such pins.
 *
 * The keys begin with "pinfs.". A pin is *marked* if the value of its key "pinfs.cid" is the pin's
 * own CID. The "pinfs." keys of an unmarked pin are ignored, because `pin update` and older pinfs
 * releases copy metadata to pins of other CIDs.
 *
 * An *earlier version* is one that was replaced or removed. Its pin is kept for a *retention
 * period*, and also has the key "replaced". That key has no prefix: it dates from the first release
 * with files/, which wrote no other key.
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
	/*
	 * True if files/ must list this pin as NAME~CID, never as NAME. Of several pins with the
	 * same name, files/ lists the newest as NAME and the rest as NAME~CID.
	 *
	 * After a user removes NAME, the next newest pin would appear as NAME, with unrelated
	 * content. To prevent that, the removal sets this flag on that pin. The flag is not set if
	 * both pins are versions of one folder.
	 */
	bool suffixed;
	/* When the version was stored, which orders the versions of a name. Unlike the timestamp of
	 * the pin, it does not change with options or allocations. If the metadata lacks this time,
	 * the pin's timestamp is used. */
	int64_t stored;

	/* The peer that stored the version through files/. If another program made the pin, the ID
	 * is empty, and the fields from @since to @untimed are zero. */
	struct peerid writer;
	int64_t since; /* the time of the first change in this version; 0 if unknown */
	/*
	 * Identifies the clock from which @since was read. A peer's clock ID changes, for example,
	 * when the peer restarts or its clock is set.
	 *
	 * A version is *short-lived* if it begins (@since) and is replaced within one hour of the
	 * clock, such as 14:00 to 14:59. Its retention period is then an hour instead of days.
	 * Times of different clocks cannot be compared. So a version counts as short-lived only if
	 * the peer that replaces it has this clock ID.
	 */
	uint64_t clock;
	/*
	 * When content was last moved into this name from another name, as by `mv files/a/x
	 * files/b/`; 0 if never. Until a peer has fetched this version of files/b, its only copy of
	 * x may be in an old version of files/a. This time tells the peer to keep that copy
	 * meanwhile, even if the name files/a is gone.
	 */
	int64_t borrowed;
	uint64_t size; /* total bytes of the version's blocks; 0 if unknown */
	/*
	 * A change that shrinks the content by more than a tenth keeps the replaced version for
	 * days, even if that version was short-lived. This applies only to the first such change in
	 * each hour of the clock. The flag is true if that change has already happened in the hour
	 * in which this version began (cluster/versions/retention.h).
	 */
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
	/*
	 * The length in seconds of a retention period whose start is postponed; otherwise 0. The
	 * pin's expiry is normally computed from the *cluster time*, the median of the members'
	 * clocks (cluster/members/clocks.h). A peer may replace a version while it cannot determine
	 * that time, as when it is cut off. It then records the period here, and the expiry is
	 * computed later.
	 */
	int64_t pending_s;
	/*
	 * The start of the retention period, in cluster time. The pin's expiry was computed from
	 * this start. 0 if the pin has no expiry, or if the period has not begun.
	 */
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

/*
 * Returns whether the pin was made by writing to files/, or was turned into an earlier version by
 * pinfs. Ignores a metadata key "replaced" whose value is not a time, because a user has set such a
 * key.
 */
static inline bool version_is_of_files(const struct version_info *info)
{
	return version_is_made(info) || info->replaced > 0;
}

/*
 * Returns the later of two Unix times: when the pin became an earlier version (@info->replaced),
 * and when its retention period began (@info->dated).
 */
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

/*
 * Writes @info to the metadata of @pin, and marks the pin by setting "pinfs.cid" to its CID.
 * - If the pin was already marked, keeps unknown "pinfs." keys, which a newer release may have
 *   written. Otherwise removes all old "pinfs." keys.
 * - If @info describes an earlier version, sets the key "replaced". Otherwise leaves that key
 *   unchanged.
 *
 * Returns 0 or -ENOMEM.
 */
int version_info_write(struct pin *pin, const struct version_info *info);

/* Stores @text under VERSION_LINEAGE_KEY. @text is the version's lineage in base64. An unmarked pin
 * is marked first. Returns 0 or -ENOMEM. */
int version_info_set_lineage(struct pin *pin, const char *text);

/* Records @host, the peer name of the peer that stored the version. NULL removes that record. The
 * pin must be marked. A later version_info_write keeps the record. Returns 0 or -ENOMEM. */
int version_info_set_host(struct pin *pin, const char *host);

/* Copies the name of the peer that stored the version into the @cap bytes of @out, or "" if none is
 * recorded. */
void version_info_host(const struct pin *pin, char *out, size_t cap);

/* Returns when a user last set the folder's number of copies (its replication factors) through
 * status/copies, in Unix seconds, or 0 if never. The time tells which of two settings is newer. */
int64_t version_info_copies_time(const struct pin *pin);

/* Records when a user set the folder's number of copies, in Unix seconds. Does nothing if the pin
 * has no key "pinfs.cid"; the value of that key is not checked. On a marked pin, a later
 * version_info_write keeps the time. Returns 0 or -ENOMEM. */
int version_info_set_copies_time(struct pin *pin, int64_t time);

/* Removes the metadata key "replaced" and all keys that begin with "pinfs.". Returns 0 or
 * -ENOMEM. */
int version_info_clear(struct pin *pin);

/*
 * Preserves the version metadata when a user overwrites a pin, as by writing pins/CID.json. Copies
 * the "pinfs." keys from the existing pin @stored to the new pin @document. Does nothing if @stored
 * is not marked.
 * - An unnamed @document receives the name of @stored, if @stored was made through files/ or is an
 *   earlier version.
 * - An earlier version remains one only if @document is unnamed or contains the key "replaced".
 *   Otherwise the keys about its end and its retention period are dropped.
 * - Some other keys are dropped if @document overrides them. For example, a new expiry cancels a
 *   postponed retention period.
 *
 * @document borrows the copied texts from @stored. Returns 0 or -ENOMEM.
 */
int version_info_keep(const struct pin *stored, struct pin *document);
