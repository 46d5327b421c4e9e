/*
 * Lists the links of a block, which name the blocks directly below it. The module knows the codecs
 * raw, dag-pb and dag-cbor. Kubo can convert a block of any other codec to dag-cbor.
 *
 * Pure functions. Results point into the bytes of the block, which the caller owns.
 * Source: the specifications of dag-pb and dag-cbor at ipld.io; RFC 8949.
 */
#pragma once

#include "types/unixfs.h"

#define CODEC_DAG_CBOR 0x71

struct dag_link {
	const uint8_t *cid; /* a valid binary CID */
	size_t cid_len;
	/* The name of a folder's entry, which is not terminated. It is empty for other links. */
	const char *name;
	size_t name_len;
	/* The bytes of the linked block and of all blocks below it, as the parent claims them. It
	 * is 0 if the parent does not say. */
	uint64_t size;
	/* The codec or the sizes say that the linked block has no links. Sizes can be wrong. */
	bool is_leaf;
};

/* A cursor over the links of one block. The fields are private. */
struct dag_links {
	uint64_t codec;
	struct pb_reader rest;
	struct unixfs node; /* It is opaque unless the block is valid UnixFS. */
};

/* Returns whether dag_links_begin can read blocks with @codec. */
bool dag_links_knows(uint64_t codec);

/* Begins to read the @n bytes at @data as a block with @codec. Returns 0, or -EBADMSG if the block
 * is malformed or the codec is unknown. */
int dag_links_begin(struct dag_links *links, uint64_t codec, const uint8_t *data, size_t n);

/* Reads the next link. Returns 1 for a link, 0 at the end, or -EBADMSG. */
int dag_links_next(struct dag_links *links, struct dag_link *ret);

/* Returns the number of links in the @n bytes at @data, or -EBADMSG unless all can be read. */
int dag_links_count(uint64_t codec, const uint8_t *data, size_t n);

#define DAG_LINKS_HEAD_BYTES 11 /* dag_links_has_none needs no more than so many bytes. */

/* Returns true if the @n bytes at @head prove that a dag-pb block of @size bytes, which begins with
 * them, has no links. */
bool dag_links_has_none(const uint8_t *head, size_t n, uint64_t size);

/* Appends the head of a dag-cbor list that has @n items. Returns 0 or an error of @out. */
int dag_links_put_list(struct buf *out, size_t n);

/* Appends a dag-cbor link to the binary CID of @n bytes. Returns 0 or an error of @out. */
int dag_links_put_link(struct buf *out, const uint8_t *cid, size_t n);

/* Appends @text as a dag-cbor string. Returns 0 or an error of @out. */
int dag_links_put_text(struct buf *out, const char *text);

/* Gives @cid the raw codec. It then names the same block, without the blocks below it. */
void dag_links_exclude(struct cid *cid);
