/*
 * A *damage report* lists the holes of a member's copies (store/holes.h) that no reachable machine
 * can fill. It is a series of copies, each with its holes.
 *
 * Any thread may call these functions. A decoded value points into the input.
 * Source: "RPC types" in docs/dev/formats.md.
 */
#pragma once

#include "types/cid.h"
#include "types/peerid.h"
#include "util/buf.h"

#define DAMAGE_REPORT_MAX (3u << 20) /* the most bytes of one member's damage report */
#define DAMAGE_REPORT_AWAITED_MAX 4

/* The unread part of a damage report, or of the holes of one copy. The struct borrows the bytes. */
struct damage_report {
	const uint8_t *data;
	size_t len;
};

struct damage_report_copy {
	struct cid cid;
	bool is_present; /* It is a present version of files/. */
	bool has_root, is_usable;
	uint8_t n_machines; /* The machines that have its other files, or 0 if that is unknown. */
	uint8_t n_awaited;
	struct peerid awaited[DAMAGE_REPORT_AWAITED_MAX];
	struct damage_report holes;
};

struct damage_report_hole {
	struct cid cid;
	bool was_present, is_accepted, is_lost;
	const char *path; /* It is not terminated, and can have any bytes. */
	uint16_t path_len;
	uint64_t entry; /* see struct hole */
};

/* Returns what was appended to @buf. */
static inline struct damage_report damage_report_of(const struct buf *buf)
{
	return (struct damage_report){ buf->data, buf->len };
}

/* Appends @copy with its holes. Returns 0, or an error of @out, which is then unchanged. */
int damage_report_add_copy(struct buf *out, const struct damage_report_copy *copy);

/* Appends @hole to the holes of a copy. Returns the same values. */
int damage_report_add_hole(struct buf *out, const struct damage_report_hole *hole);

/* Moves the first copy of @rest to @ret. Returns false at the end, or at invalid bytes. */
bool damage_report_next_copy(struct damage_report *rest, struct damage_report_copy *ret);

/* Does the same for the holes of a copy. */
bool damage_report_next_hole(struct damage_report *rest, struct damage_report_hole *ret);

/* Returns whether all bytes of @damage_report can be decoded, and are within the limit. */
bool damage_report_is_valid(struct damage_report damage_report);
