/*
 * Reads folders with the stamps of their entries, and finds where two folders differ. Only the
 * blocks that an answer needs are read, so the work grows with the differences. What stamp_edit.c
 * and merge.c share.
 */
#pragma once

#include "content/overlay/stamping.h"
#include "types/unixfs_names.h"

/* Bytes in the memory of the build. */
struct entry_name {
	const char *p;
	size_t n;
};

struct stamped_entry {
	struct link link; /* it has no CID if the folder lacks the entry */
	struct entry_stamps stamps;
	bool inherits; /* its block has no stamps for it */
};

static inline bool is_present(const struct stamped_entry *entry)
{
	return entry->link.cid != NULL;
}

static inline bool has_same_link(const struct stamped_entry *a, const struct stamped_entry *b)
{
	return link_equal(&a->link, b->link.cid, b->link.cid_len);
}

/* The permissions of a folder whose block has this mode. */
static inline uint32_t folder_mode(uint32_t stored)
{
	return stored ? stored : 0755;
}

/* ---- one folder ---- */

struct stamped_folder {
	struct build *build;
	struct block_stamps stamps;
	struct summary summary;
	struct folder_block *first; /* NULL: the folder is absent, and has no entries */
	struct bump memory;
};

/* The caller closes the folder in any case. -ENOTDIR. */
int stamped_open(struct build *build, const struct stamped_entry *entry,
		 struct stamped_folder *ret);
void stamped_close(struct stamped_folder *folder);
int stamped_find(struct stamped_folder *folder, struct entry_name name, struct stamped_entry *ret);
/* Reads the first block of an entry that is present. */
int stamped_summary(struct build *build, const struct stamped_entry *entry, struct summary *ret);
/* The same for its type, which its stamps can tell: 1 or 0. */
int stamped_is_folder(struct build *build, const struct stamped_entry *entry);

/* ---- two folders ---- */

/* Appends a struct entry_name for the entries that can differ, sorted, each once. With @by_stamps,
 * those with equal links and other stamps differ too. */
int stamped_differences(struct stamped_folder *a, struct stamped_folder *b, bool by_stamps,
			struct buf *ret);
/* Whether two entries that are present have the same bytes, or as folders the same files, apart
 * from modes and times: 1 or 0. If @name is that of a repository, its index does not count. */
int stamped_same_content(struct build *build, struct entry_name name, const struct stamped_entry *a,
			 const struct stamped_entry *b);

/* ---- units ---- */

/* The files of a database count as one: X, X-wal, X-shm and X-journal. X is their stem. */
#define UNIT_FILES 4
extern const char *const unit_suffixes[UNIT_FILES]; /* The first one is "". */

/* Replaces the names by their stems, sorted, each once. */
void units_of_names(struct buf *names);
/* The name of a file of the unit. 0: the unit cannot have that file. */
int unit_file_name(struct build *build, struct entry_name stem, size_t file,
		   struct entry_name *ret);
/* Returns the name that programs see. A short form is written to @room. */
struct entry_name shown_name(struct entry_name name, char room[UNIXFS_SHORT_MAX]);
/* A folder with such a name counts as one file. So does each conflict copy of it. */
bool is_repository(struct entry_name name);

/* ---- results ---- */

/* The edit that gives the folder with these stamps the entry. */
int stamped_edit_of(struct build *build, const struct block_stamps *folder, struct entry_name name,
		    const struct stamped_entry *entry, struct folder_edit *ret);
/* Makes the version with the content @root. @lineage has its name, and what it has seen before.
 * Its list of conflict copies can have any length: the first ones that exist stay. */
int stamped_finish(const struct stamping *stamping, const struct stamped_entry *root,
		   struct lineage *lineage, struct link *ret_root);

/* ---- merge_copies.c ---- */

#define CONFLICT_MARK ".conflict-"

/* The part of a conflict copy's name that the original lacks. The pointers lead into that name. */
struct conflict_mark {
	const char *start, *end;
	const char *host; /* This peer has written the copy. */
	size_t host_len;
};
/* Finds the last mark in @name. False: there is none. */
bool conflict_mark_find(const char *name, struct conflict_mark *ret);
