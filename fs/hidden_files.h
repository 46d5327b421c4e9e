/*
 * Finds the files that programs have saved to files/ or .files/ while pinfs was stopped. These
 * files are in the folder below the mount, so the mount hides them, and no copy or backup has them.
 *
 * The main thread searches once, when it mounts. Any thread may read the result afterwards. The
 * caller owns the struct, which is zeroed if nothing is hidden.
 */
#pragma once

#include "types/problem.h"

#define HIDDEN_ENTRIES_MAX 100000 /* A search ends after this many, since it delays the start. */

struct hidden_files {
	bool in_files, in_dot_files; /* Which of the two folders hide something. */
	uint64_t n;                  /* the number of entries that are no folders */
	bool is_incomplete;          /* There may be more, because of an error or of the limit. */
	char example[256];           /* the path of one of them, which may be cut */
	/* The latest ctime, which every further file changes, also one with an old mtime. */
	int64_t changed_ms;
};

/* Searches the open folder @below, on which the mount is. What cannot be read counts as hidden. */
void hidden_files_find(int below, struct hidden_files *ret);

/* Adds a problem if the mount on @mountpoint hides files. */
void hidden_files_report(const struct hidden_files *hidden, const char *mountpoint,
			 struct problems *problems);
