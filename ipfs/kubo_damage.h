/*
 * Compares the blocks that pinfs gets from Kubo with their CIDs, and remembers those that are
 * damaged or lost. Kubo does not check the blocks that it reads from its disk. Each function of
 * ipfs/ that returns a block has checked it, so its callers do not. A block leaves the list when it
 * is read intact, and then counts as healed.
 *
 * A process has one Kubo, so it has one list. The list is only in memory, and has at most
 * KUBO_DAMAGE_MAX entries. Any thread may call the functions.
 */
#pragma once

#include <stdatomic.h>

#include "types/cid.h"
#include "types/problem.h"

#define KUBO_DAMAGE_MAX 1024
#define KUBO_DAMAGE_CID_MAX 160   /* enough for the longest digest that Kubo accepts */
#define KUBO_DAMAGE_WORDS_MAX 200 /* bytes of an error of Kubo that a message quotes */
/* The command of a supported Kubo that replaces wrong blocks. Messages use kubo_damage_command. */
#define KUBO_DAMAGE_COMMAND "ipfs repo verify --heal"
/* What the commands of kubo_damage_command destroy. Each advice to run them says so. */
#define KUBO_DAMAGE_HARM "deletes the damaged blocks, even if no other peer has them"

enum kubo_damage_kind {
	/* Kubo has wrong bytes, and so does not fetch the right ones. A garbage collection can take
	 * the block for one without links, and delete all that is below it. */
	KUBO_DAMAGE_WRONG,
	/* Kubo lacks a block that it should have, and can fetch it. */
	KUBO_DAMAGE_MISSING,
	/* Kubo has a lasting error for the block, and so does not fetch it. The bytes may be
	 * intact, as in a file that Kubo may not open, so pinfs never has such a block deleted. */
	KUBO_DAMAGE_UNREADABLE,
	/* The block is a part of a file of `ipfs add --nocopy`, which now has other bytes. It
	 * counts as unreadable. */
	KUBO_DAMAGE_CHANGED,
};

struct kubo_damage {
	enum kubo_damage_kind kind;
	/* The monotonic time at which the block got its kind, or was last found to be missing. */
	int64_t found_ms;
	uint64_t number;   /* The first block that the process has listed has the number 1. */
	bool is_abandoned; /* A copy that has needed the block is gone. */
	uint16_t cid_len;
	uint8_t cid[KUBO_DAMAGE_CID_MAX];
};

struct kubo_damage_counts {
	size_t wrong, missing, unreadable; /* the listed blocks of each kind */
	uint64_t healed;                   /* since the start of the process */
};

/* The list. Its fields are private. */
struct kubo_damage_list {
	struct kubo_damage entries[KUBO_DAMAGE_MAX];
	size_t n;
	uint64_t n_healed, last_number;
	char words[KUBO_DAMAGE_WORDS_MAX]; /* Kubo's last error for an unreadable block */
	atomic_bool lacks_verify_drop;     /* Kubo is older than KUBO_VERSION_VERIFY_DROP. */
};

/* Returns the list of this process. A program with several peers defines this function itself. */
struct kubo_damage_list *kubo_damage_list(void);

/* Hashes the @n bytes at @data, and adds @cid to the list or removes it. Returns 0, or -EIO if the
 * block is damaged (cid_block_is_damaged). */
int kubo_damage_check(const struct cid *cid, const void *data, size_t n, struct err *e);

/* Does the same for a block that the caller has hashed. */
int kubo_damage_note_check(const struct cid *cid, bool is_damaged, struct err *e);

/* Adds @cid to the list, or changes its kind. Returns -EIO with the message for such a block. */
int kubo_damage_add(const struct cid *cid, enum kubo_damage_kind kind, struct err *e);

/* Finds the kind of damage that the @words of Kubo mean, if they last and concern only one block.
 * Returns false if they name a cause outside the block, such as a lack of memory. */
bool kubo_damage_classify(const char *words, enum kubo_damage_kind *ret);

/* Works like kubo_damage_add for a block that Kubo answers with the error @words. */
int kubo_damage_add_error(const struct cid *cid, enum kubo_damage_kind kind, const char *words,
			  struct err *e);

/* Returns whether @cid is listed with @kind. */
bool kubo_damage_is(const struct cid *cid, enum kubo_damage_kind kind);

/* Sets is_abandoned in the entry of @cid, if there is one. */
void kubo_damage_abandon(const struct cid *cid);

/* Removes @cid from the list, although it was not healed. */
void kubo_damage_forget(const struct cid *cid);

/* Returns -EIO with the message for the block if @cid is in the list, and otherwise 0. */
int kubo_damage_find(const struct cid *cid, struct err *e);

/* Copies the entry @index of the list to @ret. Returns false if the list is shorter. */
bool kubo_damage_at(size_t index, struct kubo_damage *ret);

/* Copies the entry with the lowest number above @number to @ret. Returns false if there is none. */
bool kubo_damage_after(uint64_t number, struct kubo_damage *ret);

/* Copies the CID of @damage to @ret. */
void kubo_damage_cid(const struct kubo_damage *damage, struct cid *ret);

/* Counts the listed and the healed blocks. */
struct kubo_damage_counts kubo_damage_counts(void);

/* Reports the listed blocks, if there are any. */
void kubo_damage_problems(struct problems *problems);

/* ---- repairs, which depend on the version of Kubo ---- */

/* Remembers the version in Kubo's @agent. Until then, a supported version is assumed. */
void kubo_damage_note_agent(const char *agent);

/* Returns whether blocks of @kind are known to be wrong, but repo/verify does not delete them. */
bool kubo_damage_needs_block_rm(enum kubo_damage_kind kind);

/* Returns the shell command that makes this Kubo delete its wrong blocks. With @fetches, the
 * command also fetches them again, if Kubo can do that. */
const char *kubo_damage_command(bool fetches);
