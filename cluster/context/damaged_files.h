/*
 * Keeps and reports the state files that the peer could not use (state_file.h). Such a file is *set
 * aside*: it gets the name NAME.damaged, or NAME.damaged.N if that exists, so that no later write
 * replaces it. pinfs never deletes it. A table in damaged_files.c says for each file what the peer
 * has lost. If the user has to act, that is a problem until the user removes the renamed file, also
 * after a restart.
 *
 * struct cluster owns the list of these files, which cluster.lock protects. Any thread may call the
 * functions, unless stated otherwise.
 */
#pragma once

#include <stdbool.h>

struct buf;
struct cluster;
struct problems;

/* A folder with state files. */
struct state_folder {
	const char *path;
	bool tolerates_failure; /* The peer continues without a file that the disk fails to read. */
	bool is_read_only;      /* Damage is only logged. */
};

/* Sets the file @name aside, and logs the @reason and the remedy. The @valid part of its content,
 * which may be NULL, takes its place. If that fails, the file stays, and the log says so. The
 * function blocks. */
void damaged_files_set_aside(struct state_folder folder, const char *name, const char *reason,
			     const struct buf *valid);

/* Makes the next tick look for renamed files. Call it after setting one aside while the peer runs.
 */
void damaged_files_note_change(struct cluster *cluster);

/* Adds a problem for each renamed file that needs the user's attention. */
void damaged_files_problems(struct cluster *cluster, struct problems *problems);

/* ---- the loop's thread ---- */

/* Allocates cluster.damaged_files. Returns 0 or -ENOMEM. */
int damaged_files_new(struct cluster *cluster);

/* Looks for renamed files: at the first tick, after a change, and as long as there are some. */
void damaged_files_tick(struct cluster *cluster);

/* Frees the state, which may be NULL. */
void damaged_files_free(struct cluster *cluster);
