/*
 * Each top-level file or folder of files/, called a *name*, is stored as a pin. Changing the
 * content creates a new pin, the next *version* of the name. This module reads and writes the
 * metadata keys of such pins.
 *
 * The keys begin with "pinfs.". The command `pin update` copies a pin's metadata to a pin with
 * another CID, for which the keys are then wrong. To detect such copies, the key "pinfs.cid" holds
 * the CID that the keys were written for. A pin *has its own keys* if this key holds the pin's own
 * CID. pinfs ignores the "pinfs." keys of other pins.
 *
 * An *earlier version* is one that was replaced or removed. Its pin remains in the pinset for a
 * *retention period*, and has the additional key "replaced". That key lacks the prefix "pinfs.",
 * because the versions that release 8444df97 has stored have it as their only key.
 *
 * Functions that change a pin allocate from its arena. Any thread may call these functions.
 * Source: "Versions of files/" in docs/dev/formats.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/peerid.h"
#include "types/pin.h"

/* The metadata key for the time when a version was replaced. */
#define VERSION_REPLACED_KEY "replaced"
/* The metadata key for the version vector (types/versions/version_vector.h). */
#define VERSION_VECTOR_KEY "pinfs.version"

/* Why a pin is no longer the current version of its name. */
enum version_end {
	VERSION_PRESENT,  /* the pin is still a current version */
	VERSION_REPLACED, /* a newer version has replaced the pin */
	VERSION_REMOVED,  /* the name was removed from files/ */
	VERSION_MOVED,    /* mv has moved the content to another place */
	/* The pin was a current version until a user imported a pinset that lacks it. */
	VERSION_DISPLACED,
};

/* The version metadata of a pin, decoded. All times are Unix seconds. */
struct version_info {
	bool has_own_keys; /* "pinfs.cid" equals the pin's CID, so its "pinfs." keys are valid */
	/*
	 * True if files/ must list this pin as NAME~CID, never as NAME. Of several pins with the
	 * same name, files/ lists the newest as NAME and the rest as NAME~CID.
	 *
	 * Suppose that files/ lists pin A as NAME and pin B as NAME~CID, and a user removes NAME. B
	 * is now the newest, so NAME would reappear with unrelated content. To prevent that, the
	 * peer sets this flag on B when it removes NAME. The peer does not set the flag if A and B
	 * have a common history, as when two peers have edited the same folder concurrently.
	 */
	bool suffixed;
	/*
	 * When the version was stored. This time orders the versions of a name. The pin's own
	 * timestamp cannot do that, because it is renewed when the pin's options or allocations
	 * change. If the metadata lacks this time, version_info_read uses the pin's timestamp.
	 */
	int64_t stored;

	/* The peer that stored the version through files/. If another program made the pin, the ID
	 * is empty, and the fields from @since to @untimed are zero. */
	struct peerid author;
	/*
	 * A version collects the edits made since the previous version. This is the time of the
	 * first of these edits; 0 if unknown.
	 */
	int64_t since;
	/*
	 * The ID of the clock from which @author read the time @since. Each peer has its own clock
	 * ID, and gets a new one when, for example, it restarts or its clock is set.
	 *
	 * The ID helps to decide the retention period, which is normally an hour for a
	 * *short-lived* version and days for others. A version is short-lived if both of these
	 * hold:
	 * - @since and the time at which the version is replaced are in the same calendar hour,
	 *   such as 14:00 to 14:59.
	 * - The peer that replaces the version has a clock ID equal to @clock. Otherwise the two
	 *   times come from different clocks, and cannot be compared.
	 */
	uint64_t clock;
	/*
	 * When content was last moved between this name and another; 0 if never. For example,
	 * `mv files/a/x files/b/` sets @borrowed to @stored in the new versions of both folders,
	 * and later versions inherit the value. If files/a is removed before it gets a new version,
	 * the removed version gets a value above @stored.
	 *
	 * Until a peer has fetched files/b, its only copy of x may be in an old version of files/a.
	 * These times tell which version that is (folders/versions/last_fate.h).
	 */
	int64_t borrowed;
	uint64_t size; /* total bytes of the version's blocks; 0 if unknown */
	/*
	 * If a change shrinks a name by more than a tenth, the version before the change gets a
	 * retention period of days, even if that version was short-lived (see @clock). pinfs makes
	 * this exception only once per name and calendar hour.
	 *
	 * @shrunk is true if the exception is used up for the hour in which this version was
	 * stored. The change that used it up created either this version or a previous one in the
	 * same hour.
	 *
	 * In a replaced version, @shrunk instead says that its successor has shrunk the name.
	 */
	bool shrunk;
	/*
	 * The modification time that files/ shows for those files and folders of the version whose
	 * blocks store no time, such as content from `ipfs add`. If @untimed is 0, files/ shows the
	 * pin's timestamp for them.
	 */
	int64_t untimed;

	/* Why the pin is an earlier version. With VERSION_PRESENT, the following fields are
	 * zero. */
	enum version_end end;
	/*
	 * When the pin became an earlier version, by the clock of the peer that replaced it. 0 if
	 * the value of the metadata key "replaced" is not a valid time.
	 */
	int64_t replaced;
	/*
	 * The length in seconds of a retention period whose start is postponed; otherwise 0.
	 *
	 * A peer that replaces a version normally sets the pin's expiry at once. For that it needs
	 * the *cluster time*, the median of the members' clocks (cluster/members/clocks.h). If the
	 * peer does not know that time, as when it cannot reach the other members, it only records
	 * the length of the period here. Later, a peer that knows the cluster time starts the
	 * period: it sets the expiry and @dated, and resets this field to 0.
	 */
	int64_t pending_s;
	/*
	 * The start of the retention period, in cluster time. The pin's expiry was computed from
	 * this start. 0 if the pin has no expiry, or if the period has not begun.
	 */
	int64_t dated;
};

/* Returns whether the metadata key begins with "pinfs.". */
bool version_is_reserved_key(const struct pin_text *key);

/* Returns whether @pin has the metadata of a version, even if that does not fit its CID, as after
 * damage to either. */
bool version_has_any_keys(const struct pin *pin);

/* Returns whether the pin was made by writing to files/, and not by another program. */
static inline bool version_is_made(const struct version_info *info)
{
	return info->author.len > 0;
}

/* Returns whether the pin is an earlier version: one that was replaced, removed, moved or displaced
 * by an import. */
static inline bool version_is_earlier(const struct version_info *info)
{
	return info->end != VERSION_PRESENT;
}

/*
 * Returns true in either of these cases:
 * - The pin was made by writing to files/.
 * - The pin is an earlier version, and the value of its key "replaced" is a time. pinfs always
 *   writes a time there, so any other value means that a user has set the key for another purpose.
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

/*
 * Tests quickly, without decoding, whether a pin may have version metadata. The @n bytes at @value
 * are the pin in its protobuf encoding. A result of false means that the pin certainly has no such
 * metadata.
 */
bool version_info_may_be_in(const uint8_t *value, size_t n);

/*
 * Writes @info to the metadata of @pin, and sets "pinfs.cid" to its CID.
 * - If the pin already had its own keys, keeps unknown "pinfs." keys, which a newer release may
 *   have written. Otherwise removes all old "pinfs." keys.
 * - If @info describes an earlier version, sets the key "replaced". Otherwise leaves that key
 *   unchanged.
 *
 * Returns 0 or -ENOMEM.
 */
int version_info_write(struct pin *pin, const struct version_info *info);

/*
 * Stores @text, the version's vector in base64, under VERSION_VECTOR_KEY. If @pin does not have its
 * own keys yet, the function also writes them, as version_info_write does. Returns 0 or -ENOMEM.
 */
int version_info_set_vector(struct pin *pin, const char *text);

/*
 * Records in @pin which peer stored the version. @host is that peer's name (the setting
 * "peername"), or NULL to remove the record. Call the function only for a pin with its own keys. A
 * later version_info_write keeps the record. Returns 0 or -ENOMEM.
 */
int version_info_set_host(struct pin *pin, const char *host);

/* Copies the name of the peer that stored the version into the @cap bytes of @out, or "" if none is
 * recorded. */
void version_info_host(const struct pin *pin, char *out, size_t cap);

/*
 * Returns when a user last set the number of copies (the replication factors) of the name to which
 * @pin belongs, by writing to the mount's file status/copies. The result is in Unix seconds, or 0
 * if never. The function reads the time even from a pin without its own keys.
 *
 * Each version carries its own such time, which it inherits from the version before it. So if
 * another peer stores a version without having seen a new number of copies, that version has an
 * older time. The peer on which the user set the number notices this, and sets the number again.
 */
int64_t version_info_copies_time(const struct pin *pin);

/*
 * Stores @time, in Unix seconds, as the time that version_info_copies_time returns for @pin.
 * Returns 0 or -ENOMEM. The effect depends on the pin's key "pinfs.cid":
 * - If the key is missing, the function does nothing.
 * - If the key has the pin's own CID, the function stores the time, and a later
 *   version_info_write keeps it.
 * - If the key has another value, the function stores the time, but a later version_info_write
 *   removes it.
 */
int version_info_set_copies_time(struct pin *pin, int64_t time);

/* Lowers the replication_factor_min of the earlier version @pin to at most @copies. The metadata
 * keeps the former minimum, which version_info_clear and version_info_revive put back, so that the
 * folder does not lose its number if a present version is made from @pin. Returns 0 or -ENOMEM. */
int version_info_lower_minimum(struct pin *pin, int32_t copies);

/* Gives the version @pin a new mark, which says that @peer has changed only its holders at @now_ns
 * (folders/versions/overridden.h). Other pins get none. Returns 0 or -ENOMEM. */
int version_info_mark_passed(struct pin *pin, const struct peerid *peer, int64_t now_ns);

/* Returns that mark, or 0. */
int64_t version_info_passed_mark(const struct pin *pin);

/* Removes that mark. Returns 0 or -ENOMEM. */
int version_info_unmark_passed(struct pin *pin);

/* Removes the allocations and that mark, and puts a former minimum back. Returns 0 or -ENOMEM. */
int version_info_forget_holders(struct pin *pin);

/* Removes the metadata key "replaced" and all keys that begin with "pinfs.". Returns 0 or
 * -ENOMEM. */
int version_info_clear(struct pin *pin);

/* Makes @pin a present version without an expiry, whether it is a present or an earlier one. A pin
 * that files/ did not make loses the keys of an earlier version. Returns 0 or -ENOMEM. */
int version_info_revive(struct pin *pin);

/* Removes all metadata of @pin, which is to replace @stored, except for the keys that make @stored
 * a version. Returns 0 or -ENOMEM. */
int version_info_drop_labels(const struct pin *stored, struct pin *pin);

/* Cancels a postponed retention period of @pin, so that its own expiry counts. Returns 0 or
 * -ENOMEM. */
int version_info_drop_pending(struct pin *pin);

/*
 * Preserves the version metadata when a user overwrites a pin, as by writing pins/CID.json. @stored
 * is the existing pin, and @document is the new pin as the user wrote it. If @stored does not have
 * its own keys, the function does nothing. Otherwise it replaces the "pinfs." keys of @document by
 * those of @stored.
 *
 * If the user gave no name, and @stored was made through files/ or is an earlier version, @document
 * also inherits the name of @stored.
 *
 * @stored can have the following properties. The function copies the keys for each property only if
 * @document meets the stated condition:
 * - Being an earlier version (version_info.end and .dated): @document must have the key "replaced",
 *   or inherit the name. Otherwise @document becomes a current version.
 * - A postponed retention period (version_info.pending_s): @document must remain an earlier
 *   version, have the key "pinfs.pending", and have the same expiry as @stored.
 * - Being listed as NAME~CID (version_info.suffixed): @document must have the key "pinfs.suffix",
 *   or inherit the name.
 *
 * @document borrows the copied texts from @stored. Returns 0 or -ENOMEM.
 */
int version_info_keep(const struct pin *stored, struct pin *document);
