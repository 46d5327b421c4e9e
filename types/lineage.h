/*
 * The lineage of a version of a folder in files/: which versions it includes, as a version vector,
 * and the stamps of its root. It is in the metadata of the pin. Pure functions.
 *
 * A pin is *stamped* if it has a lineage for its own CID and name. Versions are *related*, which
 * means of one folder, if they share a writer. One *covers* another if it has all of its edits.
 * Source: "Stamps" in docs/formats.md; docs/merging.md.
 */
#pragma once

#include "types/pin.h"
#include "types/stamp.h"

#define LINEAGE_BYTES_MAX (48 << 10) /* of its encoding */
#define LINEAGE_NAME_MAX 255
#define LINEAGE_HOST_MAX 48
#define LINEAGE_CONFLICTS_MAX 20
#define LINEAGE_CONFLICT_BYTES_MAX 8192 /* of all paths */
/* Only the latest writers of merges are kept. To forget one is safe: what it wrote counts as new.
 */
#define LINEAGE_MERGERS_MAX 32

struct seen_writer {
	struct stamp last;
	char host[LINEAGE_HOST_MAX + 1]; /* fit for a file name; "": unknown */
};

/* Zeros are the empty lineage, that of a folder which has no version yet. Any other one has a
 * writer that is not of the kind WRITER_MERGE. */
struct lineage {
	struct seen_writer *seen; /* sorted by writer */
	size_t n_seen;
	struct entry_stamps root;
	struct stamp named; /* of the version that gave the folder its name */
	char name[LINEAGE_NAME_MAX + 1];
	/* The paths of conflict copies below the root, each terminated. "" is the root itself. */
	struct buf conflicts;
	bool has_more_conflicts; /* that were not listed */
	struct cid cid;
};

/* Unless they say otherwise, functions that return int return 0 or -ENOMEM. Each @ret has to be a
 * valid lineage, which they replace. */

void lineage_deinit(struct lineage *lineage); /* makes it empty */
int lineage_copy(struct lineage *ret, const struct lineage *from);
/* The lineage that all members derive for a pin without stamps. @name: as the pin has it. */
int lineage_of_origin(const struct cid *cid, const char *name, size_t n, struct lineage *ret);

/* ---- questions ---- */

static inline bool lineage_is_empty(const struct lineage *lineage)
{
	return lineage->n_seen == 0;
}

/* Whether it is neither empty nor that of a pin without stamps. */
bool lineage_is_stamped(const struct lineage *lineage);
/* Whether the folder descends from a pin without stamps. */
bool lineage_has_origin(const struct lineage *lineage);
const struct seen_writer *lineage_find(const struct lineage *lineage,
				       uint64_t writer); /* or NULL */
bool lineage_has(const struct lineage *lineage, struct stamp stamp);
struct stamp lineage_stamp(const struct lineage *lineage); /* of the version itself: its latest */
bool lineage_related(const struct lineage *a, const struct lineage *b);
/* Whether @a has all edits of @b. Neither is empty. */
bool lineage_covers(const struct lineage *a, const struct lineage *b);
/* Whether @a makes @b needless: it covers @b, and is the later one if @b covers it too. */
bool lineage_supersedes(const struct lineage *a, const struct lineage *b);

/* ---- making a version ---- */

/* What a member knows of its own writers. */
struct own_writers {
	/* The last number that this member has given to @writer; 0: it is none of its own. */
	uint64_t (*last)(void *arg, uint64_t writer);
	uint64_t (*random)(void *arg); /* 64 bits */
	void *arg;
	const char *host;
};

/* The stamp of a version that follows @base. An own writer of this @kind continues only if @base
 * has its last number; otherwise a new one begins. The caller has to record the number durably
 * before the version is pinned. -E2BIG: the folder is at its limit of writers or of numbers. */
int lineage_next_stamp(const struct lineage *base, enum writer_kind kind, int64_t now_s,
		       const struct own_writers *own, struct stamp *ret);
/* Whether the version has the last edit that this member has made to the folder. */
bool lineage_has_own_edit(const struct lineage *lineage, const struct own_writers *own);
/* Adds a stamp to what was seen. @host can be any text. -E2BIG: there are too many writers, also
 * for the next function. */
int lineage_see(struct lineage *lineage, struct stamp stamp, const char *host);
/* Adds what @other has seen, and its conflict copies, and takes its name if that is the later one.
 */
int lineage_join(struct lineage *lineage, const struct lineage *other);
/* Lists a conflict copy, or notes that there are more than can be listed. */
int lineage_add_conflict(struct lineage *lineage, const char *path);
/* Gives a restored pin its lineage. @lineage has seen all versions that the restore undoes. The
 * result counts as writing every file with @stamp, so that no merge undoes the restore. */
int lineage_restore(struct lineage *lineage, const struct cid *cid, const char *name,
		    struct stamp stamp, const char *host);

#define lineage_each_conflict(path, lineage)                                                       \
	for (const char *(path) = (const char *)(lineage)->conflicts.data;                         \
	     (lineage)->conflicts.len > 0 &&                                                       \
	     (path) < (const char *)(lineage)->conflicts.data + (lineage)->conflicts.len;          \
	     (path) += strlen(path) + 1)

/* ---- lineage_codec.c ---- */

int lineage_encode(const struct lineage *lineage, struct buf *out); /* it is not empty */
/* -EBADMSG; @ret is then empty. */
int lineage_decode(const uint8_t *p, size_t n, struct lineage *ret);

/* 1: the pin is stamped, and @ret is its lineage. 0: it is not, and @ret is empty. */
int lineage_read(const struct pin *pin, struct lineage *ret);
/* The same, but a pin that is not stamped has the lineage of its origin. */
int lineage_of_pin(const struct pin *pin, struct lineage *ret);
/* Stamps a pin that has the CID and the name of @lineage. */
int lineage_write(struct pin *pin, const struct lineage *lineage);
