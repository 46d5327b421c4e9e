/*
 * A *bulletin* lists the holes of a member's copies (store/holes.h) that no reachable machine can
 * fill. It is a series of copies, each with its holes.
 *
 * Any thread may call these functions. A decoded value points into the input.
 * Source: "RPC types" in docs/dev/formats.md.
 */
#pragma once

#include "types/cid.h"
#include "types/peerid.h"
#include "util/buf.h"

#define BULLETIN_MAX (3u << 20) /* the most bytes of one member's bulletin */
#define BULLETIN_AWAITED_MAX 4

/* The unread part of a bulletin, or of the holes of one copy. The struct borrows the bytes. */
struct bulletin {
	const uint8_t *data;
	size_t len;
};

struct bulletin_copy {
	struct cid cid;
	bool is_present; /* It is a present version of files/. */
	bool has_root, is_usable;
	uint8_t n_machines; /* The machines that have its other files, or 0 if that is unknown. */
	uint8_t n_awaited;
	struct peerid awaited[BULLETIN_AWAITED_MAX];
	struct bulletin holes;
};

struct bulletin_hole {
	struct cid cid;
	bool was_present, is_accepted, is_lost;
	const char *path; /* It is not terminated, and can have any bytes. */
	uint16_t path_len;
	uint64_t entry; /* see struct hole */
};

/* Returns what was appended to @buf. */
static inline struct bulletin bulletin_of(const struct buf *buf)
{
	return (struct bulletin){ buf->data, buf->len };
}

/* Appends @copy with its holes. Returns 0, or an error of @out, which is then unchanged. */
int bulletin_add_copy(struct buf *out, const struct bulletin_copy *copy);

/* Appends @hole to the holes of a copy. Returns the same values. */
int bulletin_add_hole(struct buf *out, const struct bulletin_hole *hole);

/* Moves the first copy of @rest to @ret. Returns false at the end, or at invalid bytes. */
bool bulletin_next_copy(struct bulletin *rest, struct bulletin_copy *ret);

/* Does the same for the holes of a copy. */
bool bulletin_next_hole(struct bulletin *rest, struct bulletin_hole *ret);

/* Returns whether all bytes of @bulletin can be decoded, and are within the limit. */
bool bulletin_is_valid(struct bulletin bulletin);
