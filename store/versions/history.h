/*
 * A version is the state of a top-level folder of files/ at one moment, stored as a pin that has
 * the folder's name. The history of a name lists the versions with that name, and says which of
 * them the local Kubo has. A version is called:
 * - "present" until a newer version replaces it, or the folder is removed;
 * - "earlier" after that, while its pin remains in the pinset, normally until the pin expires;
 * - "complete" if the local Kubo has all its content;
 * - "usable" if the local Kubo lacks only blocks for which no work waits (holes.h);
 * - "last" if it has left the pinset, but Kubo still protects it (NOTE_LAST_VERSION in notes.h).
 *
 * Invariant: while a folder exists, under whatever name, the expiry of a version takes no blocks
 * from this peer before a later version has a checked copy without a new hole, here or on the
 * holders to which the folder has moved. Otherwise all content could be lost, in these steps:
 * 1. Peer A pins a new version.
 * 2. A leaves the cluster before any other peer has copied the new version.
 * 3. The earlier versions expire, and the other peers unpin them.
 * So each version of which this peer has a whole or partial copy becomes a last version when it
 * leaves the pinset, until folders/versions/last_fate.h lets it go, or a user gives it up.
 *
 * history_resolve is the only rule for which of several pins has the name.
 *
 * The caller owns a history, which does not point into the store. Any thread may call these
 * functions.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/status.h"
#include "types/pin.h"
#include "types/versions/version_info.h"
#include "types/versions/version_vector.h"

/* Maximum number of pins that history_read reads for one name. It ignores further pins. */
#define HISTORY_PINS_MAX 100000
/* Maximum number of present pins that history_resolve reads for a viewer. It ignores further pins.
 */
#define HISTORY_VIEWED_MAX 10000
/* Only this many of the newest present pins have their version vectors compared. An older pin
 * counts as a head even if another one supersedes it. */
#define HISTORY_COMPARED_MAX 64

/* Whether the local Kubo has the content of a version. */
enum history_copy {
	/* Kubo is not known to have all of the content. */
	HISTORY_NO_COPY,
	/* Kubo probably has the content. Kubo had pinned all of it, but then the pin was changed,
	 * for example renamed. Since that change, the pin either waits for this peer to pin it in
	 * Kubo again, or is allocated only to other peers. A copy that has failed a check has this
	 * value too while Kubo pins it, since most of it is intact, and so has a usable one. */
	HISTORY_PROBABLE,
	/* Kubo has pinned all of the content. */
	HISTORY_COMPLETE,
};

/* The stage of a version in its life cycle. */
enum history_state {
	HISTORY_PRESENT,      /* the version has not been replaced or removed */
	HISTORY_EARLIER,      /* the version was replaced or removed, but is still in the pinset */
	HISTORY_LAST_VERSION, /* the version has left the pinset, but Kubo still pins it */
};

/* One version in a history. */
struct history_entry {
	enum history_state state;
	enum history_copy copy;
	/* The timestamp of the pin in Unix seconds. Several pins can have the same name, so a
	 * history can have several entries in HISTORY_PRESENT. This time orders them. */
	int64_t timestamp;
	/* Time in Unix seconds at which the version was first stored in the cluster, as recorded in
	 * its pin. This time orders the versions of a name. Unlike @timestamp, it does not change
	 * with the pin's options or allocations. */
	int64_t stored;
	/*
	 * True if files/ must list this pin as NAME~CID, and never as NAME.
	 *
	 * If several pins have the same name, files/ lists one as NAME and the others as NAME~CID.
	 * When a user removes NAME, the next pin would take its place, and NAME would reappear with
	 * unrelated content. The peer prevents that by setting this flag on the next pin.
	 */
	bool suffixed;
	bool made;       /* the pin was created through files/, not by another program */
	bool removed;    /* this was the folder's last version when a user removed the folder */
	bool remote;     /* the pin is allocated only to other peers */
	int64_t untimed; /* see version_info.untimed */
	uint64_t serial; /* the pin's row in the store; 0 if the entry was not read from a row */
	uint16_t cid_len;
	size_t cid_at; /* offset of the version's CID in history.cids */
};

/* The versions of one name, in no particular order. A zeroed struct is an empty history. */
struct history {
	struct history_entry *entries;
	size_t n;
	struct buf cids; /* the binary CIDs of all entries */
};

/* Frees the entries and leaves an empty history. */
void history_deinit(struct history *history);

/* Replaces the contents of *ret, which must be initialized, by the pins and last versions of one
 * name. @folder is that name, escaped for use as a file name by name_folder (types/name.h). Returns
 * 0, even if there are no versions, or -errno. */
int history_read(const struct store_txn *txn, const char *folder, struct history *ret);

/* Reads a history like history_read, but takes the unescaped pin name @name, of @n bytes. Returns 0
 * or -errno. */
int history_read_name(const struct store_txn *txn, const char *name, size_t n, struct history *ret);

/* Appends an entry for @pin, whose status on this peer is @status. Appends nothing if @pin has the
 * type PIN_TYPE_SHARD or PIN_TYPE_CLUSTERDAG, because such a pin is only one part of content that
 * was split into several pins. Returns 0 or -ENOMEM. */
int history_add_pin(struct history *history, const struct pin *pin,
		    const struct status_row *status);

/* Appends a copy of @entry with the CID @cid. Returns 0 or -ENOMEM. */
int history_add(struct history *history, const struct history_entry *entry, const struct cid *cid);

/* Copies the CID of @entry, which belongs to @history, to *ret. */
void history_cid(const struct history *history, const struct history_entry *entry, struct cid *ret);

/* Returns whether the local Kubo has the content of @pin, judging by its @status. The result is
 * always HISTORY_NO_COPY unless @pin is a recursive pin of type PIN_TYPE_DATA. */
enum history_copy history_copy_of(const struct pin *pin, const struct status_row *status);

/* Returns whether the pin @cid has a whole or usable copy here (holes.h), so that work can build on
 * it. A copy that is only being handed over does not count. */
bool history_is_usable(const struct store_txn *txn, const struct cid *cid);

/* Reads the version vector of @entry, which belongs to the @history of @folder. The vector is empty
 * if the version has no stamps, or cannot be decoded. Returns 0 or -ENOMEM. */
int history_read_vector(const struct store_txn *txn, const char *folder,
			const struct history *history, const struct history_entry *entry,
			struct version_vector *ret);

/* Returns whether @a was first stored after @b. The lowest CID wins a tie. */
bool history_is_stored_later(const struct history *history, const struct history_entry *a,
			     const struct history_entry *b);

/* Orders present pins by their timestamps, newest first. The lowest CID wins a tie. */
int history_compare_present(const struct history *history, const struct history_entry *a,
			    const struct history_entry *b);

/* ---- which pin has the name ---- */

/* The peer whose files/ shows a name. */
struct history_viewer {
	/* Sets @ret to the number of the peer's latest edit that @vector includes, or to 0 if it
	 * includes none. Returns 0 or -errno. */
	int (*last_edit)(void *arg, const struct version_vector *vector, uint64_t *ret);
	void *arg;
};

/* The result of history_resolve. The pointers lead to entries of @history. A zeroed struct is an
 * empty result. */
struct resolved {
	struct history history;
	/* The present pins, newest first. The lowest CID wins a tie. */
	const struct history_entry **present;
	size_t n_present;
	/* The present pins that no other one supersedes, in the same order. One exception lets
	 * programs see what they have written: if the first head has stamps, the unsuffixed head
	 * with the viewer's last edit precedes it, unless its root is lost. */
	const struct history_entry **heads;
	size_t n_heads;
	/* The pin that has the plain name: the first head, or NULL if there is none or if that head
	 * is suffixed. */
	const struct history_entry *shown;
	bool lacks_last_versions; /* a last version is damaged, so @history may lack some */
};

/*
 * Reads the history of a name like history_read, and decides which pins stand for the name.
 * Replaces the contents of *ret, which must be initialized. Returns 0, even if the name has no
 * pins, or -errno. After an error, *ret is empty.
 *
 * - For a decision that enters the pinset, pass NULL as @viewer, so that all peers agree. A pin
 *   or a last version that cannot be decoded is then an error.
 * - To show the name, pass the peer as @viewer. Such damage then hides no other pin: the pin is
 *   skipped, and a damaged last version only means that there is no fallback.
 */
int history_resolve(const struct store_txn *txn, const char *folder,
		    const struct history_viewer *viewer, struct resolved *ret);

/* Like history_resolve, but takes the unescaped pin name @name, of @n bytes. */
int history_resolve_name(const struct store_txn *txn, const char *name, size_t n,
			 const struct history_viewer *viewer, struct resolved *ret);

/* Reads the version vector of @entry into the empty @ret, which stays empty if the version has
 * none. Returns 0 or -errno. */
typedef int (*history_vector_fn)(void *arg, const struct history_entry *entry,
				 struct version_vector *ret);

/* Decides like history_resolve without a viewer, for pins that are not in a store. The caller has
 * added them to the history of the otherwise empty @resolved. Returns 0, -ENOMEM, or an error of
 * @read_vector. */
int history_resolve_added(struct resolved *resolved, history_vector_fn read_vector, void *arg);

/* Frees the contents of @resolved, and leaves an empty result. */
void resolved_deinit(struct resolved *resolved);
