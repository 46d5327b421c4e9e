/* The single packs of an archive, for the files of archive/disk/. packs.h has the rules. */
#pragma once

#include "archive/disk/block_table.h"
#include "archive/disk/pack_format.h"
#include "archive/disk/pack_window.h"
#include "archive/disk/packs.h"
#include "types/hash.h"

#define PACKS_MAX 1000000
#define PACKS_OPEN_MAX 16 /* the files that stay open for reading */
/* The name of a pack is its SHA-256 in hexadecimal digits, and one of the suffixes. */
#define PACK_HASH_DIGITS (2 * HASH_SHA256_BYTES)
#define PACK_SUFFIX ".car"
#define PACK_DAMAGED_SUFFIX ".damaged"
#define PACK_NAME_MAX (PACK_HASH_DIGITS + 24)

enum pack_health {
	PACK_SOUND,        /* No damage is known. */
	PACK_FOUND_BAD,    /* This command has found damage. */
	PACK_NAMED_DAMAGED /* It has PACK_DAMAGED_SUFFIX. */
};

struct pack {
	char name[PACK_NAME_MAX];
	uint64_t size;
	enum pack_health health;
	bool is_hashed; /* It has been compared with its name. */
	bool is_new;    /* This command writes it, and @size counts the written bytes. */
	bool is_draft;  /* It is incomplete, and is not read: an rclone mount would refuse that. */
};

struct packs {
	struct archive_job *job;
	struct path path;
	struct pack *all; /* block_row.pack is an index into this array, which only grows. */
	uint32_t n;
	uint32_t n_found_bad;
	struct block_table table;
	struct pack_window window;
	/* The pack with the index I can be open at the place I % PACKS_OPEN_MAX. */
	struct open_pack {
		uint32_t pack; /* or BLOCK_NO_PACK */
		int fd;
	} open[PACKS_OPEN_MAX];
};

/* Receives a block of the pack @pack. A result other than 0 ends the listing. */
typedef int (*pack_entry_fn)(void *arg, uint32_t pack, const struct pack_entry *entry,
			     struct err *e);

/* Calls @fn for each block of a pack. Without a valid index, the pack is damaged, and is scanned.
 * Returns 0, the result of @fn, or -errno. */
int packs_each_entry(struct packs *packs, uint32_t pack, pack_entry_fn fn, void *arg,
		     struct err *e);

/* Returns the row of the copy that @entry of @pack describes, or NULL. */
struct block_row *packs_row_of(const struct packs *packs, uint32_t pack,
			       const struct pack_entry *entry);

/* Reads and hashes one copy of @cid. Returns 1, 0 if it is bad, or -errno. */
int packs_read_copy(struct packs *packs, const struct cid *cid, struct block_row *copy,
		    struct packed_block *block, struct err *e);

/* Compares a sound pack with its name, as sha256sum would, unless this command has done that or has
 * written it. The result is the health of the pack. Returns 0 or -errno. */
int packs_hash_file(struct packs *packs, uint32_t pack, struct err *e);

/* Records that a pack is damaged. */
void packs_note_damage(struct packs *packs, uint32_t pack);

/* Drops a pack from the page cache, so that the next read comes from the disk. */
void packs_drop_cache(struct packs *packs, uint32_t pack);

/* Closes a pack. Some file systems cannot rename or delete an open file, or keep its space. */
void packs_close_file(struct packs *packs, uint32_t pack);

/* Closes all packs. @packs may be NULL. */
void packs_close_files(struct packs *packs);

/* Adds the file @name to the list of packs, at its end. Returns 0 or -errno. */
int packs_add_file(struct packs *packs, const char *name, struct err *e);

/* Adds a copy to the table. @arg is the struct packs. Returns 0 or -errno. */
int packs_add_copy(void *arg, uint32_t pack, const struct pack_entry *entry, struct err *e);

/* Counts @cid once in the job if pinfs cannot compute its hash function. */
void packs_count_unhashed(struct packs *packs, const struct cid *cid);
