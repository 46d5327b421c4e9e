/*
 * Splits a load (an imported pinset or a large batch) into log entries of kind ENTRY_PART, and
 * keeps them in a temporary file until they are proposed. The first stored entry is part 1, because
 * part 0 only opens the load and has no changes.
 *
 * The functions block. One thread at a time may use a spool, whose struct the caller provides.
 */
#pragma once

#include <stdint.h>

#include "consensus/raft/entries/entry.h"
#include "util/buf.h"
#include "util/spool.h"

struct load_spool {
	struct spool entries; /* The finished entries, each preceded by its length. */
	/* For the entry headers: @origin is this peer's ID in libraft, and @load identifies the
	 * load. */
	uint64_t origin, load;
	uint32_t parts;  /* Number of finished parts, including part 0. */
	uint32_t n;      /* Number of changes in @part. */
	struct buf part; /* The encoded changes that will form the next entry. */
};

/* Initialises an empty spool, whose temporary file will be in @folder. @origin is this peer's ID in
 * libraft. @load is the ID of the load, and must be unique among this peer's loads. */
void load_spool_init(struct load_spool *spool, const char *folder, uint64_t origin, uint64_t load);

/* Frees the spool's memory and its temporary file. */
void load_spool_deinit(struct load_spool *spool);

/* Appends a copy of one change. Returns 0 or -errno. */
int load_spool_add(struct load_spool *spool, const struct entry_change *change);

/* Turns the buffered changes into an entry, so that all changes can be read. The caller may add
 * more changes and seal the spool again. Returns 0 or -errno. */
int load_spool_seal(struct load_spool *spool);

/* Copies the entry at *offset into *ret, and advances the offset, which starts at 0. Returns 0,
 * -ENOENT after the last entry, or -ENOMEM. */
int load_spool_next(const struct load_spool *spool, uint64_t *offset, struct buf *ret);

/* Discards all changes, also after load_spool_seal. */
void load_spool_reset(struct load_spool *spool);
