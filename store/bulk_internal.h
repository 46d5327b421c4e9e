/* Shared by the files of bulk loading. Private to them. */
#pragma once

#include "store/bulk.h"
#include "store/bulk_sort.h"
#include "store/rows.h"
#include "types/name.h"

#define BULK_SORT_BYTES (6u << 20) /* sorted run in memory */
#define BULK_NAMES_BYTES (6u << 20)
#define BULK_DUE_BYTES (1u << 20)
#define BULK_ABORT_EVERY 1024 /* keys between two checks of the abort flag */

/* Precedes a pin in the file of records: its row without the numbers, which are not assigned
 * yet. */
struct bulk_record {
	struct pin_row_head head;
	uint64_t block;
	uint32_t value_len;
	uint16_t folder_len;
	uint16_t zero;
	/* CID, value, folder of the name */
};

/* Precedes a block in the file of blocks. */
struct bulk_block {
	uint64_t height;
	uint32_t len;
	uint16_t cid_len;
	uint16_t zero;
	/* CID, bytes */
};

struct bulk {
	struct spool records, blocks;
	struct sorter keys; /* sort key -> offset of the record */
	uint64_t n_blocks;
};

/* Returns a record. */
struct bulk_view {
	struct bulk_record rec;
	const uint8_t *cid, *value;
	const char *folder;
};

void bulk_view(const struct bulk *b, uint64_t offset, struct bulk_view *ret);

/* One key of the new set, the present set, or both. */
struct bulk_step {
	/* The set has a pin under this key; an unreadable row does not count. */
	bool is_new, is_old;
	uint64_t record;        /* of the last pin of the key */
	const uint64_t *blocks; /* ascending indexes of all blocks that have the key */
	size_t n_blocks;
	struct pin_row old; /* set also for an unreadable row; serial 0 when there is no row */
	bool equal;         /* both sets have the same value */
	bool repeated;      /* the new set has several different pins under this key */
};

/* Calls @fn for every key of either set, in order. *ret counts the keys before the present one. */
int bulk_walk(const struct bulk *b, const struct store_txn *t, const atomic_bool *abort,
	      int (*fn)(void *arg, const struct bulk_step *st), void *arg, struct bulk_counts *ret);

/* bulk_plan.c: all decisions that are made before the first table is written. */
struct bulk_row {
	uint64_t record;
	int64_t since_ns;
	uint8_t status, held;
	uint16_t flags; /* of its pin_row_head, as changed_s */
	uint32_t changed_s;
	/* Number of indexes that follow: elements besides that of the record's own block. */
	uint32_t more_blocks;
};

struct bulk_plan {
	struct bulk *bulk;
	const struct store_txn *t;
	/* Number of the first row; row i has the serial and kid base + i. */
	uint64_t base;
	struct spool rows;    /* struct bulk_row in key order */
	struct spool gone;    /* length and CID of each pin that is to be unpinned */
	struct spool kept;    /* by notes_keeps: removed pins that Kubo keeps instead */
	struct spool name_of; /* number of the name of row i */
	struct sorter names, due;
	struct bulk_counts counts;
	uint64_t export_bytes;
	uint64_t by_status[STATUS_NR];
};

int bulk_plan(struct bulk *b, const struct store_txn *t, const atomic_bool *abort,
	      struct bulk_plan *p);
void bulk_plan_clear(struct bulk_plan *p);
