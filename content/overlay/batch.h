/*
 * The bytes of the log: the head of a segment, batches, and their records. Pure functions.
 * Source: "The log of files/" in docs/formats.md.
 */
#pragma once

#include "content/overlay/items.h"
#include "types/pb_wire.h"

#define REDO_FORMAT 1
#define BATCH_RECORDS_MAX ((size_t)4 << 20)
#define BATCH_DATA_MAX ((size_t)4 << 20)
#define SEGMENT_BYTES_MAX                                                                          \
	((uint64_t)32 << 20) /* the batch that passes this size is the last one                    \
			      */

/* The numbers of both heads are little-endian. */
struct segment_head {
	char magic[8];
	uint32_t format, inverted_format;
};

struct batch_head {
	uint64_t sum; /* the checksum of the rest of the head, and of the records */
	uint32_t magic;
	uint32_t records;       /* their bytes, which follow */
	uint32_t data, data_at; /* the bytes that the batch adds to the segment's data file */
	uint64_t data_sum;
	uint64_t seq;    /* 1 above that of the batch before */
	uint64_t synced; /* all batches up to this one were on disk when the batch was written */
};

struct segment_head segment_head_new(void);
/* The format version of the records file that begins with these bytes; 0: its head is unreadable.
 */
uint32_t segment_format(const uint8_t *file, size_t n);

uint64_t batch_checksum(const void *p, size_t n);
/* @batch begins with room for the head, and has the records. Writes @head there, with its magic
 * number and its checksum. */
void batch_seal(uint8_t *batch, struct batch_head head);

struct batch {
	struct batch_head head;
	struct pb_reader records;
	size_t start, end; /* in the file */
};
/* Finds the first intact batch that begins at or after @from. Its records are valid. */
bool batch_find(const uint8_t *file, size_t n, size_t from, struct batch *ret);

enum record_op {
	RECORD_PUT = 1, /* an extent also replaces what it overlaps */
	RECORD_DELETE,
	RECORD_DROP, /* deletes the items with this kind and id up to the sequence number */
};

struct record {
	enum record_op op;
	struct key key;
	uint64_t seq; /* in a put, 0 means the batch's sequence number */
	const uint8_t *value;
	size_t size;
	char name[NAME_MAX + 1]; /* record_next lets the key point to it */
};
int record_append(const struct record *record, struct buf *out);
/* 1; 0: there are no more; -EBADMSG. The value is not checked. */
int record_next(struct pb_reader *records, struct record *ret);
