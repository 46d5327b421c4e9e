/*
 * The internals of the reader for Badger, versions 1 and 3. Badger is one of the key-value stores
 * in which ipfs-cluster-service keeps its pins. Keys and small values are in tables (*.sst). Larger
 * values are in value logs (*.vlog), to which the tables point. Badger writes each change to a log
 * first, and to a table later. So the reader takes the latest changes from the value logs in
 * version 1, and from write-ahead logs (*.mem) in version 3. The manifest is a log of the tables
 * that were added and removed.
 *
 * To report an entry means to pass it to the scan (scan.h), which reads the store in two passes to
 * find the newest version of each key. To salvage means to skip damaged data with a warning instead
 * of failing.
 *
 * Unless stated otherwise, functions return 0, or an error that ends the reading. Only one thread
 * may use a struct badger. Each struct span points into a mapped file of the store, or into a
 * buffer of the struct badger.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "gostore/bytes.h"
#include "gostore/scan.h"
#include "types/hash.h"
#include "util/buf.h"
#include "util/err.h"

#define BADGER_NAME_MAX 32       /* the size of a buffer for a file name */
#define BADGER_BLOCK_MAX 4194304 /* the largest decompressed block of a table, in bytes */

/* A value log, with the number in its file name. */
struct badger_value_log {
	uint64_t id;
	struct span file; /* the mapped content */
};

/* The state of one pass over a store. */
struct badger {
	struct scan *scan;
	struct err *e;
	bool v1;                       /* true for format version 1, false for version 3 */
	char name[BADGER_NAME_MAX];    /* the name of the file that is being read */
	struct badger_value_log *logs; /* sorted by id */
	size_t n_logs;
	bool damaged; /* Damage has been found in this pass. */
	/* When salvaging, the reader also reads the old records of the value logs, whose changes
	 * are already in the tables. This flag is true meanwhile. The reader reports such a record
	 * as a duplicate of the table's entry (SCAN_COPY in scan.h). The scan uses the duplicate
	 * only if the value of the table's entry is unreadable. */
	bool only_values;
	struct buf key, block; /* the current key and block of a table */
	/* A position in the value logs. All changes before it are already in the tables. Only
	 * Badger 1 uses it. */
	struct {
		/* Badger stores this position as the value of its internal key "!badger!head". The
		 * store can have several entries for that key, and the newest counts. @version is
		 * the version number of the newest entry read so far, or 0 if none was read. */
		uint64_t version;
		uint64_t log, at; /* the ID of a value log, and the offset in it */
	} head;
};

/* The flags of an entry, as Badger stores them. */
enum badger_meta {
	BADGER_DELETED = 1,
	BADGER_POINTER = 2, /* The value is the position of a record in a value log. */
	BADGER_MERGE = 8,   /* The value is for Badger's merge operator, which is not supported. */
	BADGER_IN_TRANSACTION = 64,
	BADGER_END_OF_TRANSACTION = 128,
};

/* One version of a key, from a table or a log. */
struct badger_entry {
	struct span key; /* the key, followed by its version number */
	struct span value;
	uint64_t expiry; /* 0 if the key never expires; other values are not supported */
	uint8_t meta;    /* flags of enum badger_meta */
	/* True if the entry comes from a *.mem file. If the store was copied while Badger was
	 * running, such an entry may point to a value that the copied value log lacks. The entry is
	 * then ignored. */
	bool recent;
};

/* Reports @entry to the scan (scan.h). If @entry has the flag BADGER_POINTER, reads the real value
 * from the value log. */
int badger_report(struct badger *badger, const struct badger_entry *entry);

/* Handles damage in the file that is being read. Returns -EBADMSG with a message in @badger->e.
 * When salvaging, warns and returns 0 instead. */
int badger_damaged(struct badger *badger, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Handles an unsupported feature of the store. Returns -ENOTSUP with the message @why in
 * @badger->e. When salvaging, warns and returns 0 instead. */
int badger_refuse(struct badger *badger, const char *why);

/* One record of the manifest: the addition or the removal of the table with the number @id. */
struct badger_table {
	uint64_t id;
	uint32_t order; /* the position of this change in the manifest */
	bool removed;
	bool has_sum; /* @sum is the SHA-256 of the file. Only version 1 records it. */
	uint8_t sum[HASH_SHA256_BYTES];
};

/* The tables that are in use. For each table, @v has the manifest record that added it. */
struct badger_tables {
	struct badger_table *v; /* sorted by id; the caller frees it */
	size_t n;
	bool unfinished; /* The manifest ends in a partial record, so tables may be missing. */
};

/* Parses the manifest @file, sets @badger->v1, and lists the tables that are in use. */
int badger_read_manifest(struct badger *badger, struct span file, struct badger_tables *ret);

/* Reports all entries of a table of version 1. @sum is the expected SHA-256 of @file, or NULL. */
int badger_read_table1(struct badger *badger, struct span file, const uint8_t *sum);

/* Reports all entries of a table of version 3. */
int badger_read_table3(struct badger *badger, struct span file);

/*
 * Parses the record at the offset @at of a value log or *.mem file. Returns:
 * - 1 on success, with the entry in @ret and the offset after the record in *@end.
 * - 0 if the log ends at @at, or has only a partly written record there.
 * - -EBADMSG if the record is damaged.
 */
int badger_record(const struct badger *badger, struct span file, size_t at,
		  struct badger_entry *ret, size_t *end);

/* Reports all entries of a log from the offset @at on. Set @last for the newest log, which a crash
 * may have left with an incomplete record or transaction at the end. Without @last, an incomplete
 * end is treated as damage. */
int badger_read_log(struct badger *badger, struct span file, size_t at, bool last);
