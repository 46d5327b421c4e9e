/*
 * Tells the target of a command such as cp from its sources, for content/missing.h. Within the
 * mount, paths are only compared as texts, because a request to our own mount would deadlock. In
 * doubt, a file is no target.
 *
 * The functions have no state, so any thread may call them.
 */
#pragma once

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

/* What the kernel's cache has at a path. */
enum copy_found {
	COPY_FOUND_UNKNOWN, /* There is a file, or the lookup has failed. */
	COPY_FOUND_NOTHING,
	COPY_FOUND_UNCACHED,
	COPY_FOUND_FOLDER,
	COPY_FOUND_MOUNT, /* This folder is cached even if its file system caches no names. */
};

struct copy_command {
	const char *words;  /* the program and its arguments, each NUL-terminated */
	size_t n;           /* the bytes of @words */
	const char *folder; /* the absolute working folder, or "" if it is unknown */
	const char *mountpoint;
	/* Reads the symbolic link @path. Returns false if that is none, or cannot be read. */
	bool (*read_link)(const struct copy_command *command, const char *path, char ret[PATH_MAX]);
	enum copy_found (*find)(const char *path);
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

/* Returns whether cp, which is opening the source @path, may then overwrite a file. cp has just
 * looked for that file, so the kernel's cache knows it. In doubt, the answer is true. */
bool copy_command_may_overwrite(const struct copy_command *command, const char *path);
