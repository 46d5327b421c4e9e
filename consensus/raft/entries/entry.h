/*
 * Encodes and decodes the contents of raft log entries.
 *
 * Terms:
 * - A change sets or removes one pin.
 * - An operation is a list of changes that is applied atomically.
 * - A load is an imported pinset or a large batch of changes. It spans several entries, its parts.
 * - To stage a part means to store it without changing the pinset. Each peer stages the parts of a
 *   load, and a final ENTRY_COMMIT applies them.
 * - The proposer of an entry is the peer that asked the leader to append the entry.
 *
 * Every peer must apply the same bytes in the same way, so the meaning of an entry kind never
 * changes. The functions have no shared state, and any thread may call them.
 *
 * Source: "Entries of the raft log" in docs/dev/formats.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/cid.h"
#include "util/buf.h"
#include "util/err.h"

/* Maximum size of an entry. It has room for the largest pin, which has 1 MiB of JSON. */
#define ENTRY_BYTES_MAX (3u << 20)

/* Once an entry has reached this size, further operations go into the next entry. */
#define ENTRY_GROUP_BYTES (256u << 10)

#define ENTRY_ALIGN 8 /* Entries are padded to a multiple of this size, as libraft requires. */

/* The kinds of entries. The value 5 is unused: it was once assigned to a kind, but no version of
 * pinfs has written an entry of that kind. */
enum entry_kind {
	ENTRY_CHANGES = 1, /* Holds operations, each of which is applied atomically. */
	ENTRY_PART,        /* Stages one part of an imported pinset or of a large batch. */
	ENTRY_COMMIT,      /* Applies all staged parts to the pinset. */
	ENTRY_ABORT,       /* Discards the staged parts. */
};

/* Identifies an entry, so that duplicates can be detected. An entry is applied only if its number
 * is greater than that of the last applied entry from the same proposer. So an entry can be sent
 * again when its result is unknown, and is applied at most once. */
struct entry_id {
	uint64_t origin; /* The proposer's ID in libraft. */
	uint64_t number; /* A sequence number that grows with each entry of that peer. */
};

/* The decoded header of an entry. */
struct entry_head {
	enum entry_kind kind;
	struct entry_id id;
	/* The ID of the import or large batch that the entry belongs to. It is 0 in
	 * ENTRY_CHANGES. */
	uint64_t load;
	/* In ENTRY_PART, the position of the part, counted from 0. In ENTRY_COMMIT, the number of
	 * parts. */
	uint32_t part;
	/* In ENTRY_COMMIT, true if the parts replace the whole pinset, and false if they are
	 * changes to apply in order. */
	bool replace;
};

/* Sets or removes one pin. */
struct entry_change {
	bool unpin;
	/* The hash (entry_base) of the value that the proposer saw for this pin, or 0 if the CID
	 * was not pinned. If the pin has another value when the entry is applied, the whole
	 * operation has no effect. ENTRY_PART ignores this field. */
	uint64_t base;
	struct cid cid;
	/* The new pin as canonical protobuf; unused if @unpin is set. After decoding, it points
	 * into the entry's bytes. */
	const uint8_t *value;
	size_t value_len;
};

/* Returns the hash of a pin's encoded value for entry_change.base, which detects concurrent changes
 * of the pin. The result is never 0, because a base of 0 stands for "not pinned". */
uint64_t entry_base(const uint8_t *value, size_t n);

/* ---- encoding. Functions with a result return 0 or -ENOMEM ---- */

/* Starts an entry by writing the header @head to @out, which must be empty. */
int entry_begin(struct buf *out, const struct entry_head *head);

/* Starts an operation. The caller must then append exactly @n_changes changes. */
int entry_add_operation(struct buf *out, uint32_t n_changes);

/* Appends one change to the current operation. */
int entry_add_change(struct buf *out, const struct entry_change *change);

/* Completes the entry in @out: records its length and adds the padding. */
int entry_end(struct buf *out);

/* Overwrites the proposer's ID and the sequence number in the header of an encoded entry. */
void entry_set_id(struct buf *entry, const struct entry_id *id);

/* ---- decoding ---- */

/* A cursor over the operations and changes of an entry. It points into the entry's bytes. */
struct entry_reader {
	const uint8_t *p, *end;
	uint32_t operations; /* Number of operations that have not been read. */
	uint32_t changes;    /* Number of unread changes in the current operation. */
};

/* Validates the whole entry @data, decodes its header, and places the cursor *ret_reader before its
 * first operation. Returns 0 or -EBADMSG. */
int entry_read(const void *data, size_t n, struct entry_head *ret, struct entry_reader *ret_reader,
	       struct err *e);

/* Decodes the header of an entry without validating its operations. Returns 0 or -EBADMSG. */
int entry_read_head(const void *data, size_t n, struct entry_head *ret);

/* Advances to the next operation, and stores its number of changes in *ret_changes. An ENTRY_PART
 * has exactly one operation. Returns 1, or 0 at the end of the entry. */
int entry_next_operation(struct entry_reader *reader, uint32_t *ret_changes);

/* Reads the next change of the current operation. Returns 1, or 0 at the end of the operation. */
int entry_next_change(struct entry_reader *reader, struct entry_change *ret);
