/*
 * The on-disk format of the redo log (redo.h). The log is a series of *segments*, each with two
 * files. The *data file* contains file content. The *records file* consists of a header and
 * batches. A *batch* is one atomic change: a header, and *records* that put or delete items of the
 * overlay's map (map.h).
 *
 * That map is the in-memory table of the local changes to files/. An *item* is one key with its
 * value, such as an inode or a folder entry. Each item also has a sequence number, normally that of
 * the batch that put it.
 *
 * Pure functions, for any thread. Decoded batches and records point into the caller's bytes.
 * Source: "The log of files/" in docs/dev/formats.md.
 */
#pragma once

#include "content/overlay/items.h"
#include "types/pb_wire.h"

/* The version of the log format that this release writes, and the highest that it reads. */
#define REDO_FORMAT 1

/* The maximum size of all records of one batch, in bytes. */
#define BATCH_RECORDS_MAX ((size_t)4 << 20)

/* The maximum number of bytes of file content in one batch. */
#define BATCH_DATA_MAX ((size_t)4 << 20)

/* Each log has a size limit for its segments, which depends on the size of the disk. That limit is
 * at most this many bytes. A segment can exceed the limit by its last batch. */
#define SEGMENT_BYTES_MAX ((uint64_t)32 << 20)

/* The header of a segment's records file. Its numbers are little-endian. */
struct segment_head {
	char magic[8];
	/* The format version, and its bitwise complement, which detects damage. */
	uint32_t format, inverted_format;
};

/* The header that precedes the records of a batch. Its numbers are little-endian. */
struct batch_head {
	uint64_t sum; /* checksum of the rest of the header and of the records */
	uint32_t magic;
	uint32_t records; /* size of the records that follow, in bytes */
	/* The size and the offset of the bytes that the batch adds to the segment's data file. */
	uint32_t data, data_at;
	uint64_t data_sum; /* checksum of the bytes in the data file */
	uint64_t seq;      /* sequence number: 1 above that of the previous batch */
	/* All batches up to this sequence number were on disk when this batch was written. If a
	 * replay cannot read one of those batches, the log is damaged. The loss of a later batch
	 * can be the normal result of a power failure. */
	uint64_t synced;
};

/* Returns the header for a new records file. */
struct segment_head segment_head_new(void);

/* Returns the format version of the records file that begins with the @n bytes at @file, or 0 if
 * its header is incomplete or damaged. */
uint32_t segment_format(const uint8_t *file, size_t n);

/* Returns the checksum of the @n bytes at @data. The fields batch_head.sum and batch_head.data_sum
 * use this checksum. */
uint64_t batch_checksum(const void *data, size_t n);

/* Completes the encoded batch in the buffer @batch, which contains space for a header and then the
 * records. Writes @head into that space, and fills in the magic number and the checksum. */
void batch_seal(uint8_t *batch, struct batch_head head);

/* A batch that was found in a records file. */
struct batch {
	struct batch_head head;
	struct pb_reader records;
	size_t start, end; /* byte range of the batch in the file */
};

/* Searches the @n bytes of a records file for the first intact batch at or after the offset @from.
 * An intact batch has the right checksum and only valid records. Returns false if there is none. */
bool batch_find(const uint8_t *file, size_t n, size_t from, struct batch *ret);

/* What a record does to the map. */
enum record_op {
	/* Adds or replaces an item. An extent (a byte range of a file) also replaces the parts of
	 * older extents that it overlaps. */
	RECORD_PUT = 1,
	RECORD_DELETE, /* deletes the item with the key */
	/* Deletes all items whose keys match record.key in the fields `kind` and `id`, such as all
	 * extents of one file. Items with a sequence number above record.seq are kept. */
	RECORD_DROP,
};

/* One decoded change of the map. */
struct record {
	enum record_op op;
	struct key key;
	/* For a put, the sequence number of the new item; 0 stands for that of the batch. For a
	 * drop, the highest sequence number to delete. */
	uint64_t seq;
	const uint8_t *value; /* the encoded value of a put, with @size bytes */
	size_t size;
	char name[NAME_MAX + 1]; /* storage for @key.name, used by record_next */
};

/* Appends the encoding of @record to @out. Returns 0, or the error of growing @out. */
int record_append(const struct record *record, struct buf *out);

/* Decodes the next record into @ret, without validating its value. Returns 1 on success, 0 if no
 * records are left, or -EBADMSG. */
int record_next(struct pb_reader *records, struct record *ret);
