#include "fs/copy_command.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "types/unixfs_names.h"

#define LINKS_MAX 8 /* the symbolic links that are followed in one operand */

/* Returns the rest of @path if that is at or below @folder, and otherwise NULL. */
static const char *below(const char *path, const char *folder)
{
	const size_t n = strlen(folder);

	return strncmp(path, folder, n) == 0 && (!path[n] || path[n] == '/') ? path + n : NULL;
}

/* Appends the component @name of @n bytes to the absolute @path, in which the root is "". Returns
 * false if the result is too long. */
static bool descend(char path[PATH_MAX], const char *name, size_t n)
{
	const size_t len = strlen(path);
	char *slash = strrchr(path, '/');

	if (n == 2 && memcmp(name, "..", n) == 0) {
		if (slash)
			*slash = '\0';
		return true;
	}
	return n == 0 || (n == 1 && *name == '.') ||
	       snprintf(path + len, PATH_MAX - len, "/%.*s", (int)n, name) < (int)(PATH_MAX - len);
}

/* Makes @operand absolute, and follows its links outside the mount. Returns false at a limit. */
static bool resolve(const struct copy_command *command, const char *operand, char ret[PATH_MAX])
{
	char todo[PATH_MAX], target[PATH_MAX], joined[PATH_MAX];
	const char *rest = todo;
	unsigned n_links = 0;

	*ret = '\0';
	if (snprintf(todo, PATH_MAX, "%s/%s", *operand == '/' ? "" : command->folder, operand) >=
	    PATH_MAX)
		return false;
	while (*rest) {
		const size_t n = strcspn(rest, "/");

		if (!descend(ret, rest, n))
			return false;
		rest += n + (rest[n] == '/');
		if (below(ret, command->mountpoint) || !command->read_link(command, ret, target))
			continue;
		if (++n_links > LINKS_MAX ||
		    snprintf(joined, PATH_MAX, "%s/%s", target, rest) >= PATH_MAX)
			return false;
		rest = strcpy(todo, joined);
		if (*target == '/')
			*ret = '\0';
		else
			descend(ret, "..", 2);
	}
	return true;
}

/* Returns the rest of @path if that is at or below @operand, and otherwise NULL. */
static const char *below_operand(const struct copy_command *command, const char *operand,
				 const char *path)
{
	const char *in_mount, *in_files;
	char absolute[PATH_MAX];

	if (!resolve(command, operand, absolute))
		return NULL;
	in_mount = below(absolute, command->mountpoint);
	if (!in_mount)
		return NULL;
	in_files = below(in_mount, "/files");
	if (!in_files)
		in_files = below(in_mount, "/.files");
	return in_files ? below(path, in_files) : NULL;
}

static const char *extension_of(const char *path)
{
	const char *name = basename(path);

	return name + strlen(name) - unixfs_name_extension(name, strlen(name));
}

enum copy_role copy_command_role(const struct copy_command *command, const char *path)
{
	const char *end = command->words + command->n;
	const char *source = "", *last = "", *rest = NULL;
	bool has_options = true;

	if (command->n == 0 || end[-1] != '\0')
		return COPY_MAYBE_SOURCE;
	for (const char *word = command->words + strlen(command->words) + 1; word < end;
	     word += strlen(word) + 1) {
		if (has_options && word[0] == '-') {
			/* With -t or --target-directory, the last operand is a source. */
			if (word[1] == '-' ? word[2] == 't' : strchr(word, 't') != NULL)
				return COPY_MAYBE_SOURCE;
			has_options = strcmp(word, "--") != 0;
		} else if (rest) {
			return COPY_MAYBE_SOURCE;
		} else {
			source = last;
			last = word;
			rest = below_operand(command, word, path);
		}
	}
	if (!rest)
		return COPY_MAYBE_SOURCE;
	return *rest || strcmp(extension_of(source), extension_of(path)) == 0 ? COPY_TARGET
									      : COPY_MAYBE_FOLDER;
}
