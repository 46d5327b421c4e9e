/*
 * Tells the target of a command such as cp from its sources, for content/missing.h. Within the
 * mount, paths are only compared as texts, because a request to our own mount would deadlock. In
 * doubt, a file is no target.
 *
 * The function has no state, so any thread may call it.
 */
#pragma once

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

struct copy_command {
	const char *words;               /* the program and its arguments, each NUL-terminated */
	size_t n;                        /* the bytes of @words */
	const char *folder, *mountpoint; /* absolute paths; @folder is the working folder */
	/* Reads the symbolic link @path. Returns false if that is none, or cannot be read. */
	bool (*read_link)(const struct copy_command *command, const char *path, char ret[PATH_MAX]);
};

enum copy_role {
	COPY_MAYBE_SOURCE,
	COPY_TARGET, /* The entry is at or below the last operand, and not at or below another one.
		      */
	/* The target is the last operand itself, and its extension differs from that of the source.
	 * As in `cp bill.pdf taxes`, the user probably takes it for a folder. */
	COPY_MAYBE_FOLDER,
};

/* Returns the role of an entry. For files/site/index.html, @path is "/site/index.html". */
enum copy_role copy_command_role(const struct copy_command *command, const char *path);
