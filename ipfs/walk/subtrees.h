/*
 * The memory of verified subtrees, which all fetches, checks and scrubs of a peer share
 * (docs/dev/decisions/0036-walks-share-a-memory-of-verified-subtrees.md). An *entry* says when a
 * block and all below it were read back from the disk and hashed. A walk skips such a subtree.
 *
 * Any program can start a collection, so an entry does not prove that the blocks are still there. A
 * *cover* does: it is a recursive pin in Kubo, from the start of a check of its root until the pin
 * may have had a break. An entry names the cover of the last check that has made or used it.
 *
 * Invariants:
 *   1. A block gets an entry only if each block below it has one. So no entry contains a block
 *      without an entry, unless the file has lost some.
 *   2. A walk uses an entry only if a pin has protected the subtree ever since it was hashed. That
 *      is the pin of the walk's own root, or a cover that Kubo has confirmed during the walk.
 *   3. An entry belongs to one *epoch*. A new scrub, a failed sync, and damage that an entry may
 *      contain begin the next one. A walk from an earlier epoch neither uses nor makes entries.
 *   4. A cover that has ended never returns. Any damage ends all covers, because a bad block can
 *      hide a subtree from a collection. So does a restart of Kubo or pinfs.
 *   5. Forgetting an entry or a cover costs only time.
 *
 * The entries are in a file, which only threads of libuv's pool use. The covers are in memory. Call
 * the functions on the loop's thread, except where noted. The owner embeds the struct.
 */
#pragma once

#include <pthread.h>
#include <stdatomic.h>

#include "ipfs/walk/subtree_file.h"

#define SUBTREES_COVERS_MAX 1024 /* A further cover ends the oldest one. */
#define SUBTREES_ROOT_MAX 78     /* A longer CID covers nothing. */

struct subtrees_cover {
	uint64_t number; /* It is 0 if the cover has ended. */
	/* Kubo has confirmed the pin to a question from this moment (subtrees_moment). */
	uint64_t confirmed_at;
	uint16_t root_len;
	uint8_t root[SUBTREES_ROOT_MAX];
};

struct subtrees_epoch {
	uint64_t number, salt;
};

/* The fields are private, except for the first. */
struct subtrees {
	/* Walks have noted the listed damage up to this number (kubo_damage.h). Jobs read it too.
	 */
	_Atomic uint64_t noted_damage;

	_Atomic uint64_t epoch;
	uint64_t salt;
	atomic_bool has_failed;

	pthread_mutex_t lock; /* It protects the next two fields. */
	struct subtree_file file;
	uint64_t file_epoch;

	uint64_t last_cover, last_moment;
	struct subtrees_cover covers[SUBTREES_COVERS_MAX];
};

/* Sets up the memory in the data @folder, which must outlive it. It has the entries that an earlier
 * process has made with the same @salt. */
void subtrees_init(struct subtrees *subtrees, const char *folder, uint64_t salt);

/* Closes the file, and removes it if its entries have ended. No walk may be using the memory. */
void subtrees_deinit(struct subtrees *subtrees);

/* ---- entries ---- */

/* Returns the present epoch. */
struct subtrees_epoch subtrees_epoch(const struct subtrees *subtrees);

/* Ends all entries and covers. After a crash, the entries can return, without their covers. */
void subtrees_forget(struct subtrees *subtrees);

/* Does the same, but no entry returns for a process that begins with this new @salt. */
void subtrees_renew(struct subtrees *subtrees, uint64_t salt);

/* Ends what a wrong or lost block makes doubtful. @had_entry says whether it had an entry. */
void subtrees_note_damage(struct subtrees *subtrees, bool had_entry);

/* Returns whether the file has failed during this epoch, so that it may lack entries. */
bool subtrees_have_failed(const struct subtrees *subtrees);

/* Completes @entry, whose key is set, and returns true if @epoch lasts and has it. Any thread may
 * call it, and waits for the disk. */
bool subtrees_get(struct subtrees *subtrees, struct subtrees_epoch epoch,
		  struct subtree_entry *entry);

/* Stores @entry if @epoch lasts. Any thread may call it, and waits for the disk. */
void subtrees_put(struct subtrees *subtrees, struct subtrees_epoch epoch,
		  const struct subtree_entry *entry);

/* ---- covers ---- */

/* Makes Kubo's recursive pin of @root a cover from now on. Returns its number, or 0. */
uint64_t subtrees_begin_cover(struct subtrees *subtrees, const struct cid *root);

/* Returns the cover @number, or NULL if it has ended. */
struct subtrees_cover *subtrees_find_cover(struct subtrees *subtrees, uint64_t number);

/* Ends the covers of @root, whose pin is or was gone, or is about to go. NULL means all roots. */
void subtrees_end_covers(struct subtrees *subtrees, const struct cid *root);

/* Returns a number that grows with each call, and so orders events without a clock. */
uint64_t subtrees_moment(struct subtrees *subtrees);
