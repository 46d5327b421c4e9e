/*
 * The snapshots of a view. Their files can appear, be renamed and vanish at any moment. So a
 * snapshot has a number, which stands for its content as long as the view exists, and each lookup
 * of a name asks the disk. The rules of view.h apply.
 */
#pragma once

#include "archive/view/dumps.h"
#include "archive/view/listing.h"

struct view_snapshot {
	uint32_t number;
	int64_t time; /* the time of the dump, in Unix seconds */
	struct cid info_file;
	struct view_dump dump;
};

/* To create the set, zero the struct and set @source, which must outlive it. */
struct view_snapshots {
	struct view_source *source;

	/* private */
	struct view_snapshot **all;
	size_t n;
	struct hash_table files; /* which snapshot each file had when it was read */
};

/* Frees all snapshots. */
void view_snapshots_deinit(struct view_snapshots *snapshots);

/* Gives the snapshot that the root shows as @name. The name of its file works too. Returns 0,
 * -ENOENT without a message, or another -errno. */
int view_snapshots_find(struct view_snapshots *snapshots, const char *name,
			const struct view_snapshot **ret, struct err *e);

/* Returns the snapshot with this @number. */
struct view_snapshot *view_snapshots_at(const struct view_snapshots *snapshots, uint32_t number);

/* Adds the entries of the root to the empty @listing. Returns 0 or -errno. */
int view_snapshots_list(struct view_snapshots *snapshots, struct view_listing *listing,
			struct err *e);
