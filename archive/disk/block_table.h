/*
 * A temporary table with a row for each copy of a block in an archive. It is in mapped files, and
 * takes 32 bytes for a row and at most 16 for finding it. In place of a CID, a row has 96 bits of a
 * hash with a secret key, so two CIDs never share a row in practice. The two versions of a dag-pb
 * CID count as one.
 *
 * One thread at a time may use a table. Adding to it moves the rows.
 */
#pragma once

#include "types/cid.h"
#include "util/spool.h"

#define BLOCK_TABLE_ROWS_MAX ((uint32_t)1 << 31)
#define BLOCK_NO_PACK UINT32_MAX

struct block_row {
	uint64_t key;      /* private */
	uint32_t key_rest; /* private */
	uint32_t next;     /* private */
	/* Where the copy is. The only row of a block without a copy has BLOCK_NO_PACK. */
	uint32_t pack, offset, size;
	bool has_links;
	bool is_bad : 1;     /* A read has found this copy damaged. */
	bool is_kept : 1;    /* A prune has chosen this copy. */
	bool is_first : 1;   /* Only the first row of a block has the following fields. */
	bool was_read : 1;   /* A read has found an intact copy. */
	bool is_counted : 1; /* The block is among ARCHIVE_BLOCKS_UNHASHED. */
	uint8_t marks;       /* enum pack_mark */
};

/* The fields are private. */
struct block_table {
	struct spool rows;
	struct spool slots; /* the numbers of the first rows, counted from 1, with linear probing */
};

/* Sets up an empty table, whose files will be in @folder, which must outlive it. */
void block_table_init(struct block_table *table, const char *folder);

/* Frees the table. */
void block_table_deinit(struct block_table *table);

/* Returns the first row of @cid, or NULL. */
struct block_row *block_table_find(const struct block_table *table, const struct cid *cid);

/* Returns the next row of the same block, or NULL. The newest row follows the first one. */
struct block_row *block_table_next(const struct block_table *table, const struct block_row *row);

/* Returns the row @index of all rows, or NULL beyond the last one. */
struct block_row *block_table_at(const struct block_table *table, size_t index);

/* Gives a row of @cid with BLOCK_NO_PACK, and adds it if there is none. If @cid has a copy already,
 * the caller must fill the row. Returns 0, -EFBIG beyond BLOCK_TABLE_ROWS_MAX, or an error of
 * spool_reserve. */
int block_table_add(struct block_table *table, const struct cid *cid, struct block_row **ret);
