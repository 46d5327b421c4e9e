/*
 * Rewrites an uploaded CAR file (an archive of IPFS blocks) on its way to Kubo.
 *
 * When Kubo imports a CAR file, it pins the root CID that the header names. That pin would replace
 * any pin that a user of Kubo has on the same CID. And if the file has only a part of the tree,
 * Kubo would search the network for the rest without end. So Kubo gets the file without a root, and
 * then a second one whose root is a guard, as add_form.h has them for ordinary uploads.
 *
 * The guard is a chain of dag-cbor lists with a unique CID. They link to each block of the file
 * with the raw codec, which excludes its children. So the guard's pin covers exactly these blocks.
 *
 * The caller owns the structs, and uses them on one thread.
 *
 * Source: ipld.io/specs/transport/car.
 */
#pragma once

#include "types/cid.h"
#include "util/buf.h"

struct add_car {
	struct cid root, guard; /* the CAR file's own root, and the last list of its guard */
	uint64_t added;         /* size of the guard's blocks in bytes */
};

/* Builds the guard while the sections of a file pass. Each section is a length, a CID and a block.
 * Start with a zeroed struct. */
struct add_car_stream {
	struct add_car car;

	/* private */
	const char *secret;
	struct buf links; /* the elements of the next list */
	size_t n_links;
	uint64_t left; /* the rest of the section, or 0 while its length is being read */
	uint8_t
	    head[CID_BYTES_MAX]; /* the bytes of that length, and then the first ones after it */
	size_t n_head;
	bool is_invalid; /* A length was invalid, so Kubo reads no further. */
};

/* Begins a file with this @root, and appends a header without roots to @out. The random text
 * @secret is borrowed. Returns 0 or -errno. */
int add_car_begin(struct add_car_stream *stream, const struct cid *root, const char *secret,
		  struct buf *out);

/* Appends the next @n bytes of the file's sections to @out, with the full lists of the guard
 * between them. Kubo reports invalid sections. Returns 0 or -errno. */
int add_car_pass(struct add_car_stream *stream, const uint8_t *data, size_t n, struct buf *out);

/* Completes @stream->car, and appends the second CAR file to @out. Returns 0 or -errno. */
int add_car_end(struct add_car_stream *stream, struct buf *out);

/* Frees the memory of @stream. */
void add_car_deinit(struct add_car_stream *stream);
