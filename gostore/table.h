/*
 * Reads the sorted tables (SSTables) of pebble and leveldb, which consist of data blocks, an index
 * and a footer. The caller maps the file. Any thread may call the functions.
 *
 * Entries are reported to a scan (scan.h), which finds the newest version of each key. To salvage
 * means to skip damaged data with a warning instead of failing.
 */
#pragma once

#include "gostore/lsm_entry.h"
#include "util/buf.h"

/* The versions of the table format. Each version includes the format changes of all lower versions.
 * Tables of RocksDB are read as TABLE_PEBBLE_1. */
enum {
	TABLE_LEVELDB = 0,
	TABLE_PEBBLE_1 = 1,
	/* An entry that sets a key (LSM_SET) has an extra byte before its value. The byte tells
	 * whether the actual value is stored outside the block. Blocks that are stored in columns
	 * have a column for this purpose instead. */
	TABLE_VALUE_PREFIX = 3,
	TABLE_COLUMNS = 5, /* Data and index blocks are stored in columns. */
	/* The metaindex block, which lists the table's metadata blocks, is stored in columns. */
	TABLE_COLUMNS_META = 6,
	/* The properties block, which has facts such as the index type, is stored in columns. */
	TABLE_COLUMNS_PROPERTIES = 7,
	TABLE_LAST = 7,
};

/* The size of the trailer of a block, which has its compression type and a checksum. */
#define TABLE_BLOCK_END 5u

/* The offset and length of a block in the file, without its trailer. */
struct table_place {
	uint64_t at, n;
};

/* The state of reading one table. */
struct table {
	const struct lsm_file *file;
	unsigned format; /* the version of the table format, such as TABLE_COLUMNS */
	unsigned levels; /* the depth of the index */
	struct table_place properties, index;
	struct buf key; /* the key of the current entry */
	/* Buffers for decompression: one for a data block, and one for each level of the index. */
	struct buf unpacked[3];
	/* Each element is 1 + the file offset of the block that was visited last, or 0 if none was
	 * visited yet. last[0] is for data blocks, and the other elements are for the levels of the
	 * index. A block whose offset does not increase is treated as damage, so a malformed index
	 * cannot make the reader visit one block many times. */
	uint64_t last[3];
};

/* Reports all entries of the table @file to @file->scan. The table's footer names the format
 * version. @format is only a fallback: the function assumes that version if the footer is missing
 * and the scan is salvaging. Returns 0 or -errno. */
int table_read(const struct lsm_file *file, unsigned format, struct err *e);

/* ---- shared by the files table*.c ---- */

/* Returns whether @file has a block with a correct checksum at @at. */
bool table_has_block(struct span file, struct table_place at);

/* Verifies the checksum of the block at @at, and decompresses the block into @unpacked if
 * necessary. Returns 1 with its content in @ret, 0 if the block is damaged and the scan is
 * salvaging, or -errno. */
int table_block(struct table *table, struct table_place at, struct buf *unpacked, struct span *ret,
		struct err *e);

/* Reports that the block at @at is damaged; @why completes the message, such as "is malformed".
 * Returns -EBADMSG, or 0 when salvaging. */
int table_damaged(const struct table *table, struct err *e, struct table_place at, const char *why);

/* Reports the entries of the data block at @at to the scan. Returns 0 or -errno. */
int table_data(struct table *table, struct table_place at, struct err *e);

/* Salvages a table without using its index: searches the file for data blocks, and reports their
 * entries. Returns 0 or -errno. */
int table_search(struct table *table, struct err *e);
