/*
 * Maps the top-level names of files/ to pins.
 *
 * If several present pins have the name "site", the newest one appears as "site". The others appear
 * with a suffix, which is the end of their CID: "site~k3q7xyza". A present version does not
 * appear at all if another present version of that name includes all its edits.
 *
 * Earlier versions appear in the folder "site~versions", where each is named by the time at which
 * it was stored. A program can open that folder by name, but a listing of files/ omits it. It also
 * shows the versions that have vanished from the pinset while they were present, if this peer has
 * their records.
 *
 * A name shows the same version on all peers, with two exceptions:
 *
 *   - If a folder has concurrent versions that are not merged yet, each peer gives the plain
 *     name to the version that contains the last edit made on that peer.
 *   - If a peer cannot fetch the present version, it "falls back": it shows the last version of
 *     which it has a whole or usable copy (content/fallback.h). This can happen if the peer that
 *     wrote the present version is down, or if the fetch of a block has stalled or failed.
 *
 * Threads: functions that take a struct content need content.lock.
 */
#pragma once

#include "content/content.h"
#include "types/name.h"
#include "types/status.h"

/* The suffix of the folder that shows the earlier versions of a name. By itself, it is the name
 * of the folder that shows those of all names (past_tree.h). */
#define NAME_VERSIONS "~versions"

/* The pin that a name in files/ stands for. */
struct named_pin {
	struct cid cid;
	int64_t time_ns; /* the modification time to show for content that has none */
	/* For an earlier version, the Unix time at which it was replaced or removed. */
	int64_t replaced;
	/* Non-zero if the blocks of this version may be unavailable. That applies to a present
	 * version that was written through files/, and that has no whole or usable copy. The
	 * value is then a hash of @cid, which identifies the version if a fetch stalls. */
	uint64_t incomplete;
};

#define NAMES_CACHED 16
#define NAMES_STALLED 16

struct names {
	/* A direct-mapped cache of lookups. Every request resolves a top-level name. Without the
	 * cache, each of these lookups could read thousands of versions. */
	struct cached_name {
		char name[NAME_MAX + 1];
		uint64_t revision; /* the pinset revision of this result; 0 if the slot is empty */
		uint64_t serial;   /* the pin's row number in the store */
		struct peerid author; /* the peer that wrote the version; empty if unknown */
		struct named_pin pin;
	} cached[NAMES_CACHED];
	/* A ring buffer of the versions that lookups avoid, because the fetch of one of their
	 * blocks has stalled recently. */
	struct {
		uint64_t version; /* the value of named_pin.incomplete */
		int64_t until_ms; /* monotonic time at which the version is tried again */
	} stalled[NAMES_STALLED];
	unsigned next_stalled; /* the next slot of @stalled, modulo its size */
};

/* ---- lookups ---- */

/*
 * Finds the pin that appears as @name. Returns 0, -ENOENT, or an error of the store.
 *
 *   - To find a top-level name, pass NULL as @versions. If the present version cannot be fetched,
 *     the result may be the version to which the name falls back.
 *   - To find an earlier version, pass "NAME~versions" as @versions, and the version's name in that
 *     folder as @name.
 */
int name_find(struct content *content, const char *versions, const char *name,
	      struct named_pin *ret);

/* Finds the present pin of a top-level name, even if its content cannot be fetched. Returns 0,
 * -ENOENT, or an error of the store. */
int name_present(struct content *content, const char *name, struct named_pin *ret);

/* Returns how the CID @cid relates to the top-level @name: whether it is a version of that name,
 * belongs to another name, or is not pinned. */
enum name_use name_use(struct content *content, const char *name, const struct cid *cid);

/* Returns whether the pin @cid was written through files/ of this peer, whatever its name is. */
bool name_is_own_pin(struct content *content, const struct cid *cid);

/* Returns whether an import has made the pin @cid an earlier version. */
bool name_is_displaced_pin(struct content *content, const struct cid *cid);

/* Returns whether files/ has created the pin @cid, on any peer. */
bool name_is_made_pin(struct content *content, const struct cid *cid);

/* Returns the stored status of the pin @cid, or STATUS_UNDEFINED if it cannot be read. */
enum status name_status_here(struct content *content, const struct cid *cid);

/* Returns whether the stored status of the pin @cid says that the local Kubo has pinned it. */
bool name_is_pinned_here(struct content *content, const struct cid *cid);

/* Returns whether the pin @cid has a whole or usable copy here (store/holes.h). */
bool name_is_usable_here(struct content *content, const struct cid *cid);

/* Reports that @block is damaged, or that no node has sent it. @versions and @name select its pin,
 * as for name_find. */
void name_report_damage(struct content *content, const char *versions, const char *name,
			const struct cid *block);

/* Returns named_pin.incomplete for an incomplete version with this @root. */
uint64_t name_version_key(const struct cid *root);

/* Records that a block of a version cannot be fetched, so that name_find avoids that version for
 * five minutes. @incomplete is the version's named_pin.incomplete. Returns false if the version is
 * already being avoided. */
bool name_mark_stalled(struct content *content, uint64_t incomplete);

/* ---- listings ---- */

/* Receives a pin and the name under which files/ shows it. Returns 0 to continue the iteration. */
typedef int (*name_each)(void *arg, const char *name, const struct named_pin *pin);

/* Calls @each for the next few thousand top-level names, and advances the cursor *@at, which starts
 * at 0. Returns 1 if more names may follow, 0 at the end, or -errno. */
int names_page(struct content *content, uint64_t *at, name_each each, void *arg);

/* Calls @each for the earlier versions in @folder ("NAME~versions"), newest first. Returns 0, the
 * first non-zero result of @each, or -errno. */
int name_versions(struct content *content, const char *folder, name_each each, void *arg);

/* Returns whether @folder has the form "NAME~versions", and NAME has an earlier version. */
bool name_has_versions(struct content *content, const char *folder);

/* ---- parsing ---- */

/* Converts the top-level name @shown to the form in which the store has it (name_folder). */
void name_folder_of_shown(const char *shown, char ret[NAME_FOLDER_MAX + 1]);

/* Appends "~" and the end of @cid to @name, which must have room for 9 more bytes. Returns @name.
 */
char *name_add_suffix(char *name, const struct cid *cid);

/* Extracts NAME if @shown has the form "NAME~SUFFIX", and SUFFIX is the end of @cid. Otherwise
 * returns false. */
bool name_without_suffix(const char *shown, const struct cid *cid, char ret[NAME_MAX + 1]);

/* Extracts NAME from "NAME~versions". Returns false if @folder has another form. */
bool name_of_versions(const char *folder, char ret[NAME_MAX + 1]);

/* Extracts NAME from "NAME~stored". A reader of that virtual file waits until the cluster has
 * stored the changes of NAME. For the file "~stored", which stands for all names, sets @ret to "".
 * Returns false if @file has another form. */
bool name_of_stored(const char *file, char ret[NAME_MAX + 1]);
