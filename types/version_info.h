/*
 * What the metadata of a pin says about it as a version of a name in files/.
 *
 * The keys begin with "pinfs.". They count only while "pinfs.cid" has the CID of their pin, because
 * `pin update` and earlier releases copy metadata to other CIDs. An earlier version also has the
 * key "replaced", which is all that the first release with files/ wrote. Pure functions.
 * Source: "Versions of files/" in docs/formats.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/peerid.h"
#include "types/pin.h"

#define VERSION_REPLACED_KEY "replaced"
#define VERSION_LINEAGE_KEY "pinfs.version" /* see types/lineage.h */

/* Why a pin is an earlier version. */
enum version_end {
	VERSION_PRESENT, /* it is none */
	VERSION_REPLACED,
	VERSION_REMOVED,
	VERSION_MOVED,     /* mv has taken its content to another place */
	VERSION_DISPLACED, /* by an import */
};

/* Times are Unix seconds. */
struct version_info {
	bool marked; /* the pin has valid keys */
	/* The name was removed while this pin was listed as NAME~CID. It keeps that suffix. */
	bool suffixed;
	/* Orders the versions of a name. Unlike the timestamp of the pin, it does not change with
	 * options or allocations. */
	int64_t stored;

	/* Of a pin that files/ has made: */
	struct peerid writer; /* empty: another program has made the pin */
	int64_t since;        /* the time of its first change; 0: unknown */
	uint64_t clock;       /* identifies the clock by which @since was taken */
	int64_t borrowed; /* when the name last got content of other names, as by mv; 0: never */
	uint64_t size;    /* of all blocks; 0: unknown */
	bool shrunk; /* a version of the name was kept in the hour of @since, because it shrank */
	/* The time that files/ shows for its content that has none; 0: that of the pin. */
	int64_t untimed;

	/* Of an earlier version: */
	enum version_end end;
	int64_t replaced; /* by the clock of the member that replaced it; 0: unreadable */
	/* For how many seconds it is to stay once a member knows the cluster's time; 0: its expiry
	 * is decided. */
	int64_t pending_s;
	int64_t dated; /* the cluster's time from which its expiry was counted; 0: it has none */
};

static inline bool version_is_made(const struct version_info *v)
{
	return v->writer.len > 0;
}

static inline bool version_is_earlier(const struct version_info *v)
{
	return v->end != VERSION_PRESENT;
}

/* Whether files/ has made or replaced the pin. If "replaced" is no time, the key and the expiry are
 * those of a user. */
static inline bool version_is_of_files(const struct version_info *v)
{
	return version_is_made(v) || v->replaced > 0;
}

/* The later one of the two times that say since when the pin is an earlier version. */
static inline int64_t version_earlier_since(const struct version_info *v)
{
	return v->dated > v->replaced ? v->dated : v->replaced;
}

/* Values that cannot be read count as missing. */
void version_info_read(const struct pin *pin, struct version_info *ret);
/* The same as version_is_earlier, but quicker. */
bool version_pin_is_earlier(const struct pin *pin);
/* False: version_info_read finds nothing in the pin with this protobuf, which need not be decoded.
 */
bool version_info_may_be_in(const uint8_t *value, size_t n);

/* Sets the keys for the CID of @pin. Keys of later releases stay, and so does "replaced" unless @v
 * is an earlier version. -ENOMEM, as for the next four. */
int version_info_write(struct pin *pin, const struct version_info *v);
/* Marks the pin, if that is needed, and sets VERSION_LINEAGE_KEY. */
int version_info_set_lineage(struct pin *pin, const char *text);
/* Notes the peername of the writer in a marked pin. Later calls of version_info_write keep it.
 * @host may be NULL. */
int version_info_set_host(struct pin *pin, const char *host);
/* Writes that peername, or "" if files/ has not made the pin, or has noted none. */
void version_info_host(const struct pin *pin, char *out, size_t cap);
/* These two are for the time at which a user has last set the number of copies of the folder, or 0.
 * Only a marked pin gets it. Later calls of version_info_write keep it. */
int64_t version_info_copies_time(const struct pin *pin);
int version_info_set_copies_time(struct pin *pin, int64_t time);
/* Removes "replaced" and all keys that begin with "pinfs.". */
int version_info_clear(struct pin *pin);
/* Completes @document, which is to replace @stored. A marked pin keeps its keys. If the document
 * has no name, the version also keeps its name, and an earlier version remains one. Texts of
 * @stored are borrowed. */
int version_info_keep(const struct pin *stored, struct pin *document);
