/*
 * Types and functions that the files of bulk loading share. This header is private to them. bulk.h
 * describes the threads and the ownership.
 *
 * A bulk load replaces the current pinset by a new one, as in an import. A row is a stored pin, its
 * serial is its number in the store, and its key is the sort key of its CID (sortkey.h). A spool is
 * a buffer that is backed by a temporary file (util/spool.h).
 */
#pragma once

#include "store/bulk.h"
#include "store/bulk_sort.h"
#include "store/rows.h"
#include "types/name.h"

#define BULK_SORT_BYTES (6u << 20)  /* memory for sorting the keys of pins */
#define BULK_NAMES_BYTES (6u << 20) /* memory for sorting the names of pins */
#define BULK_DUE_BYTES (1u << 20)   /* memory for sorting expiry times */
#define BULK_ABORT_EVERY 1024       /* keys between two checks of the abort flag */

/* The keys of TABLE_GONE ascend in steps of 2 from BULK_GONE_FIRST, and an odd key marks a CID that
 * was never pinned. The smaller keys in stores of older releases mark nothing. */
#define BULK_GONE_FIRST (1ull << 62)

/* The header of a CID in bulk_plan.gone. */
struct bulk_gone {
	uint16_t cid_len;
	uint16_t was_pinned; /* the result of status_was_pinned */
};

/* The header of a pin in bulk.records. The header is followed by the CID, the protobuf, and the
 * encoded name. The encoded name is the pin's name, escaped for use as the name of a folder in the
 * mount's by-name/ (name_folder). */
struct bulk_record {
	/* The header that the pin's row will have in the store. The numbers that identify the pin's
	 * key (head.kid) and its name (head.name) are not assigned yet. */
	struct pin_row_head head;
	uint64_t block; /* index of the pin's CRDT block, or BULK_NO_BLOCK */
	uint32_t value_len;
	/* The length of the encoded name in bytes. */
	uint16_t folder_len;
	uint16_t zero;
};

/* The header of a CRDT block in bulk.blocks. It is followed by the CID and the block's @len
 * bytes. */
struct bulk_block {
	uint64_t height;
	uint32_t len;
	uint16_t cid_len;
	uint16_t zero;
};

/* The new pinset while it is collected. */
struct bulk {
	struct spool records, blocks; /* the pins and the blocks, in the order of adding */
	struct sorter keys;           /* maps the sort key of each pin to its offset in @records */
	uint64_t n_blocks;
};

/* A parsed pin of bulk.records. The pointers are valid until another pin is added. */
struct bulk_view {
	struct bulk_record rec;
	const uint8_t *cid, *value;
	/* The encoded name of the pin, with rec.folder_len bytes. */
	const char *folder;
};

/* Parses the pin at the byte @offset of bulk->records. */
void bulk_view(const struct bulk *bulk, uint64_t offset, struct bulk_view *ret);

/* What the new pinset and the current one contain for one key. */
struct bulk_step {
	/* @is_new is true if the new pinset has a pin for the key. @is_old is true if the current
	 * pinset has a readable row for it. A row is unreadable if its value is not a valid pin, or
	 * its key is not a CID. */
	bool is_new, is_old;
	/* Offset in bulk.records of the last pin that was added for the key. */
	uint64_t record;
	/* Indexes of all new CRDT blocks that contain the key, in ascending order. */
	const uint64_t *blocks;
	size_t n_blocks;
	/* The current row, even if it is unreadable. Its serial is 0 if there is no row. */
	struct pin_row old;
	bool equal;    /* both pinsets have the same value */
	bool repeated; /* the key was added several times with differing values */
};

/* Calls @fn, in key order, for each key that is in @bulk or in the pinset that @txn reads, and
 * stores the numbers of differences in *ret. During a call of @fn, *ret covers only the earlier
 * keys. Returns 0, -ECANCELED if *abort was set, -ENOSPC if the disk is nearly full, the error of
 * @fn, or another -errno. */
int bulk_walk(const struct bulk *bulk, const struct store_txn *txn, const atomic_bool *abort,
	      int (*fn)(void *arg, const struct bulk_step *step), void *arg,
	      struct bulk_counts *ret);

/* The planned row of one pin of the new pinset. */
struct bulk_row {
	uint64_t record;  /* offset of the pin in bulk.records */
	int64_t since_ns; /* Unix time of the last change of the pin's status */
	/* @status is STATUS_PINNED or STATUS_PIN_QUEUED. @was_pinned is true if the pin had the
	 * status "pinned" before it was changed, for example by new allocations. Such a change can
	 * reset the status to STATUS_PIN_QUEUED; @was_pinned then says that Kubo probably still has
	 * the content. */
	uint8_t status, was_pinned;
	/* The low 3 bits are the row's PIN_ROW_* flags. The high 13 bits are a fraction of a
	 * second, in units of 1/8192 s, that is added to the time @changed_s. */
	uint16_t flags;
	uint32_t changed_s; /* Unix time of the pin's last change on this peer */
	/* A CID that was added several times can be in several CRDT blocks. This is the number of
	 * those blocks, not counting the last one. Their indexes follow this struct as uint64_t
	 * values. */
	uint32_t more_blocks;
};

/* Everything that a bulk load will write, computed before the first table is changed. */
struct bulk_plan {
	struct bulk *bulk;
	const struct store_txn *txn; /* snapshot of the current pinset; NULL after planning */
	/* The serial of the first row in @rows. The following rows get consecutive serials. The
	 * load also uses each row's serial as its pin_row.kid, the number that stands for the pin's
	 * CID in the tables of the CRDT. */
	uint64_t base;
	struct spool rows; /* one struct bulk_row per pin, in key order */
	struct spool gone; /* a struct bulk_gone and the CID of each pin that is to be unpinned */
	/* The pins that the load removes from the pinset, but does not unpin in Kubo. Each of them
	 * stores a version (the state at one moment) of a folder in the mount's files/, and the
	 * local Kubo has its content. That content may be this peer's last copy of the folder. Each
	 * entry is an encoded NOTE_LAST_VERSION: the record by which the store remembers such a pin
	 * (notes.h). */
	struct spool last_versions;
	/* For each row, the number that identifies its name in the name index, as a uint64_t. */
	struct spool name_of;
	struct sorter names, due; /* the entries of the name index and of the expiry index */
	struct bulk_counts counts;
	uint64_t export_bytes;         /* length of the dump of the new pinset */
	uint64_t by_status[STATUS_NR]; /* number of new rows with each status */
};

/* Fills the zeroed @plan by comparing @bulk with the pinset that @txn reads. Does not change the
 * store. The caller calls bulk_plan_clear even after a failure. Returns 0 or -errno, like
 * bulk_walk. */
int bulk_plan(struct bulk *bulk, const struct store_txn *txn, const atomic_bool *abort,
	      struct bulk_plan *plan);

/* Frees the memory and the temporary files of a plan. */
void bulk_plan_clear(struct bulk_plan *plan);
